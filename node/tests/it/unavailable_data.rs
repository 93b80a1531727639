//! Figures that a node has pruned or not yet synced are never shown as zero or as current.

use ganglion::api::Explanation;
use ganglion::api::account_history::{AccountHistory, Earnings};
use ganglion::api::history::EpochCut;
use ganglion::api::types::{Amount, EpochDetail, EpochSummary, Metagraph};
use ganglion_types::op::consent_hash;
use ganglion_types::{Body, Epoch, Item, Operation, Rao, RegistryOp, Role, sign};

use crate::http::{get, refusal, subnet_with_history};
use crate::support::run::{CommandOutput, Ganglion};
use crate::support::world::{World, coldkey, hot, hotkey};

const UNIT: u64 = Rao::PER_UNIT;

fn read<T: serde::de::DeserializeOwned>(world: &World, path: &str) -> T {
    world.client().get(path).unwrap()
}

fn run(world: &World, args: &[&str]) -> CommandOutput {
    Ganglion::new().run(&[args, &["--api", &world.api()]].concat())
}

#[test]
fn an_epoch_without_its_result_is_gone_and_keeps_its_cut() {
    let world = subnet_with_history();
    let complete: EpochDetail = read(&world, "/v1/epochs/2");
    world.prune_results(3);
    for route in ["", "/payouts", "/explain"] {
        refusal(get(&world, &format!("/v1/epochs/2{route}")), 410, "gone");
    }
    let cut: EpochCut = read(&world, "/v1/epochs/2/cut");
    assert_eq!((&cut.cut, cut.signed_by), (&complete.summary.cut, complete.signed_by));
    for (query, expected) in [("", &[3, 0][..]), ("?from=1", &[3]), ("?from=0&limit=2", &[0, 3])] {
        let listed: Vec<EpochSummary> = read(&world, &format!("/v1/epochs{query}"));
        let epochs: Vec<u64> = listed.iter().map(|entry| entry.epoch).collect();
        assert_eq!(epochs, expected, "{query}");
    }
    let shown = run(&world, &["epoch", "show", "2"]).out;
    assert!(shown.contains(&cut.cut) && shown.contains("paid out     unknown"), "{shown}");
    let listed = run(&world, &["epoch", "list", "--from", "1"]).out;
    assert!(listed.contains("results before epoch 3"), "{listed}");
    assert!(run(&world, &["weights", "--epoch", "2"]).err.contains("no longer kept"));
}

#[test]
fn pruning_previous_result_keeps_explanation() {
    let world = subnet_with_history();
    let text = || read::<Explanation>(&world, "/v1/epochs/3/explain").to_text();
    let before = text();
    world.prune_results(3);
    assert_eq!(text(), before);
}

#[test]
fn weights_that_counted_and_cannot_be_found_are_named() {
    let world = World::changed(&[50, 30], 1, |all| all.hyperparameters.activity_cutoff = 500);
    world.weigh(1, &[(2, u16::MAX)]);
    for _ in 0..70 {
        world.weigh(0, &[(2, u16::MAX)]);
        world.close();
    }
    let unknown = |epoch: u64| {
        read::<EpochDetail>(&world, &format!("/v1/epochs/{epoch}")).summary.gaps.weights_unknown
    };
    assert_eq!((unknown(60), unknown(70)), (vec![], vec![1]));
    let shown = run(&world, &["weights", "--uid", "1"]).out;
    assert!(shown.contains("uid 1 counted too"), "{shown}");
    let text = read::<Explanation>(&world, "/v1/epochs/70/explain?uid=2").rows.remove(0).text;
    assert!(text.contains("leaves out the weights of uid 1"), "{text}");
}

#[test]
fn the_last_result_is_read_after_a_restart_and_awaited_after_a_snapshot() {
    let world = subnet_with_history();
    let paid = || read::<Metagraph>(&world, "/v1/metagraph").rows[3].paid_rao;
    let before = paid();
    world.view.update(|view| view.result = None);
    assert!(before.0 > 0 && paid() == before);
    world.prune_results(4);
    let account = format!("/v1/accounts/{}", coldkey(3));
    for route in ["/v1/metagraph", "/v1/shares", "/v1/competition", &account] {
        let message = refusal(get(&world, route), 503, "unavailable");
        assert!(message.contains("epoch 3"), "{message}");
    }
    assert!(read::<Earnings>(&world, &format!("{account}/earnings")).sources.is_empty());
}

#[test]
fn epoch_reports_historical_signing_stake() {
    let world = subnet_with_history();
    let amount = Rao::new(2 * UNIT);
    world.submit(world.operation(1, 0, Operation::Stake { hotkey: hotkey(1), amount }));
    (0..3).for_each(|_| _ = world.close());
    let listed: Vec<EpochSummary> = read(&world, "/v1/epochs?from=1");
    let signed = [0, 5].map(|at| listed[at].signed_rao);
    assert_eq!(signed, [Amount(100 * UNIT), Amount(102 * UNIT)]);
}

#[test]
fn a_syncing_node_says_that_its_figures_are_not_current() {
    let world = subnet_with_history();
    let (own, unknown) = (coldkey(3).to_string(), coldkey(50).to_string());
    let id = "0".repeat(64);
    let commands: [&[&str]; 10] = [
        &["metagraph"],
        &["leaderboard"],
        &["weights"],
        &["epoch", "list"],
        &["epoch", "show"],
        &["wallet", &own],
        &["wallet", &unknown],
        &["operation", &id],
        &["record", "list"],
        &["subnet", "revisions"],
    ];
    assert!(!run(&world, commands[0]).out.contains("Not current"));
    world.view.update(|view| view.behind = Some(Epoch::new(90)));
    world.view.set_condition(Default::default());
    for command in commands {
        let CommandOutput { out, err, .. } = run(&world, command);
        let text = (out + &err).to_lowercase();
        assert!(text.contains("not current") && text.contains("as of epoch 3"), "{text}");
    }
    assert!(run(&world, &["metagraph", "--json"]).out.contains(r#""current": false"#));
    for route in [format!("/v1/accounts/{unknown}"), "/v1/participants/9/history".into()] {
        let message = refusal(get(&world, &route), 404, "not_found");
        assert!(message.contains("as of epoch 3") && message.contains("not current"), "{message}");
    }
}

#[test]
fn account_history_covers_retained_epochs() {
    let world = subnet_with_history();
    let amount = Rao::new(UNIT);
    world.submit(world.operation(1, 0, Operation::Transfer { to: coldkey(3), amount }));
    world.submit(world.operation(2, 0, Operation::Transfer { to: coldkey(4), amount }));
    world.close();
    let account = format!("/v1/accounts/{}", coldkey(3));
    let page: AccountHistory = read(&world, &format!("{account}/history"));
    let paid: u64 = page.payments.iter().map(|payment| payment.amount_rao.0).sum();
    let balance = world.view.state().account(&coldkey(3)).balance.get();
    assert_eq!((page.from, page.to, page.next, 101 * UNIT + paid), (1, 4, None, balance));
    let [received] = &page.operations[..] else { panic!("{page:?}") };
    assert_eq!((received.epoch, received.amount_rao), (4, Some(Amount(UNIT))));
    assert_eq!((&received.signer, &*received.outcome), (&coldkey(1).to_string(), "done"));

    world.prune_results(3);
    let kept: AccountHistory = read(&world, &format!("{account}/history"));
    assert_eq!((kept.from, kept.results_from, kept.next, kept.payments.len()), (3, 3, None, 2));
    refusal(get(&world, &format!("{account}/history?to=2")), 410, "gone");
    let earnings: Earnings = read(&world, &format!("{account}/earnings"));
    let [source] = &earnings.sources[..] else { panic!("{earnings:?}") };
    let paid: u64 = kept.payments.iter().map(|payment| payment.amount_rao.0).sum();
    assert_eq!((source.uid, source.from, source.span_ms), (Some(3), 3, 20_000));
    assert_eq!((source.paid_rao.0, source.per_day_rao.0), (paid, paid * 4_320));
    let shown = run(&world, &["wallet", &coldkey(3).to_string()]).out;
    assert!(shown.contains("PER DAY") && shown.contains("epochs 3 to 4"), "{shown}");
}

#[test]
fn each_uid_of_an_account_earns_from_its_own_registration() {
    let world = World::changed(&[50], 2, |manifest| manifest.owner = Some(coldkey(1)));
    let hash = consent_hash(&world.manifest.subnet_id(), &coldkey(1), &hotkey(9));
    let register = Operation::BurnRegister {
        hotkey: hotkey(9),
        role: Role::Miner,
        seed_tail: None,
        max_price: Rao::new(100 * UNIT),
        consent: sign::sign(&hot(9), hash.as_bytes()),
    };
    world.weigh(0, &[(1, 65_535), (2, 20_000)]);
    world.close();
    world.submit(world.operation(1, 0, register));
    world.close();
    for _ in 3..=5 {
        world.weigh(0, &[(1, 65_535), (2, 20_000), (3, 40_000)]);
        world.close();
    }
    let account = format!("/v1/accounts/{}", coldkey(1));
    let Earnings { sources, .. } = read(&world, &format!("{account}/earnings"));
    let starts: Vec<_> = sources.iter().map(|source| (source.uid, source.from)).collect();
    assert_eq!(starts, [(Some(1), 1), (Some(3), 3), (None, 1)]);
    let AccountHistory { payments, .. } = read(&world, &format!("{account}/history"));
    assert_eq!(payments[0].uids, [1, 3]);
    let earned: u64 = sources.iter().map(|source| source.paid_rao.0).sum();
    assert_eq!(earned, payments.iter().map(|payment| payment.amount_rao.0).sum::<u64>());
    // Result rows also contain hotkeys, which must not be matched as accounts.
    let other: AccountHistory = read(&world, &format!("/v1/accounts/{}/history", hotkey(1)));
    assert!(other.payments.is_empty(), "{other:?}");
}

#[test]
fn display_name_is_escaped_and_follows_hotkey() {
    let world = World::changed(&[50], 1, |manifest| {
        manifest.hyperparameters.extensions.records_per_uid = 4;
    });
    let value = "Ada\u{1b}[2J\u{202e}\n".into();
    let operation = Operation::SetRecord { name: "name".into(), value };
    let signer = *hotkey(1).as_bytes();
    let op = RegistryOp { signer, nonce: 0, valid_until: Epoch::new(9), operation };
    world.submit(Item::sign(world.manifest.subnet_id(), Body::RegistryOp(op), &hot(1)));
    world.close();
    let shown = run(&world, &["metagraph", "--long"]).out;
    let beside = format!(r"{}  Ada\u{{1b}}[2J\u{{202e}}", hotkey(1));
    assert!(shown.contains(&beside) && shown.contains("SELF-DECLARED"), "{shown}");
}

//! The leader rule, the burn and the queue in the API, the CLI and the metrics, over the real ledger.

use ganglion::api::Explanation;
use ganglion::api::competition::Leaderboard;
use ganglion::api::history::Payouts;
use ganglion::api::types::{EpochSummary, Metagraph};
use ganglion_api::states::{EntryStatus, Mode};
use ganglion_api::{EntryId, Medians};
use ganglion_types::{
    Body, Competition, Digest, Epoch, Item, Operation, PayoutRules, RegistryOp, Sheet,
    WeightCommit, WeightReveal, seed,
};

use crate::marking::{assert_shows, screen};
use crate::support::world::{World, chain, coldkey, hot, hotkey};

/// Weights with uid 2 ahead (`FIRST`), and with uid 3 ahead by 25 % (`SECOND`). Uids 0 and 1 are
/// validators.
const FIRST: [(u16, u16); 3] = [(2, 65_535), (3, 30_000), (4, 10_000)];
const SECOND: [(u16, u16); 3] = [(2, 52_428), (3, 65_535), (4, 10_000)];

fn generate_epochs(change: impl FnOnce(&mut PayoutRules)) -> World {
    let mut rules = PayoutRules::LEADER;
    rules.hold = 3;
    change(&mut rules);
    World::changed(&[50, 50], 3, |manifest| {
        manifest.owner = Some(coldkey(9));
        let extensions = &mut manifest.hyperparameters.extensions;
        (extensions.payout, extensions.records_per_uid) = (Some(rules), 1);
    })
}

pub(crate) fn weigh(world: &World, epochs: usize, weights: &[(u16, u16)]) {
    for _ in 0..epochs {
        (0..2).for_each(|number| world.weigh(number, weights));
        world.close();
    }
}

/// Builds a subnet at epoch 5, in which uid 2 has led since epoch 3 and uid 3 has been ahead for
/// two epochs.
pub(crate) fn challenged() -> World {
    let world =
        generate_epochs(|rules| (rules.burn, rules.shares) = (250_000, [800_000, 200_000, 0, 0]));
    weigh(&world, 3, &FIRST);
    weigh(&world, 2, &SECOND);
    world
}

pub(crate) fn send(world: &World, number: u8, operation: Operation) {
    let state = world.view.state();
    let op = RegistryOp {
        signer: *hotkey(number).as_bytes(),
        nonce: world.participant(number).unwrap().nonce,
        valid_until: Epoch::new(state.next_epoch().get() + 5),
        operation,
    };
    world.submit(Item::sign(*state.subnet(), Body::RegistryOp(op), &hot(number)));
}

pub(crate) fn board(world: &World) -> Leaderboard {
    world.client().get("/v1/competition").unwrap()
}

fn explanation(world: &World, epoch: u64) -> Explanation {
    world.client().get(&format!("/v1/epochs/{epoch}/explain")).unwrap()
}

fn gauges(world: &World) -> Vec<String> {
    let text = world.client().get_text("/metrics").unwrap();
    text.lines().filter_map(|line| line.strip_prefix("ganglion_payout_")).map(Into::into).collect()
}

#[test]
fn a_subnet_without_payout_says_so_and_gains_no_field() {
    let world = World::new(&[50, 50], 3);
    weigh(&world, 1, &FIRST);
    assert_eq!(board(&world).mode, Mode::Proportional);
    assert_shows(&screen(&world, &["leaderboard"]), &["This subnet has no [payout]"]);
    let proof = format!("/v1/epochs/1/proof/{}", hotkey(2));
    for path in ["/v1/metagraph", "/v1/epochs", "/v1/epochs/1", "/v1/epochs/1/payouts", &proof] {
        let text = world.client().get_text(path).unwrap();
        assert!(
            ["burned_pay", "standings", "header"].iter().all(|key| !text.contains(key)),
            "{text}"
        );
    }
    assert_eq!(gauges(&world), [""; 0]);
}

#[test]
fn the_leader_and_its_challenger_are_shown_everywhere() {
    let world = challenged();
    let board = board(&world);
    let (leader, challenger) = (board.leader.unwrap(), &board.challengers[0]);
    assert_eq!(
        (leader.uid, leader.since, leader.epochs, leader.share_ppm),
        (Some(2), 3, 3, 1_000_000)
    );
    assert_eq!((challenger.uid, challenger.epochs, challenger.hold), (3, 2, 3));
    assert!(challenger.lead_ppm.abs_diff(250_000) < 100, "{challenger:?}");
    assert_eq!((board.mode.name(), board.margin_ppm, board.counted), ("live", 20_000, Some(true)));

    let lines = ["uid 2, for 3 epochs", "uid 3, lead +25.00 % (needs over 2 %), 2 of 3 epochs"];
    for command in [&["metagraph"][..], &["epoch", "show"], &["epoch", "show", "--explain"]] {
        let text = screen(&world, command);
        assert_shows(&text, &lines);
        assert_shows(&text, &["burned"]);
    }
    assert_shows(
        &screen(&world, &["leaderboard"]),
        &["lead over 2 %", "+25.00 % 2 of 3", "3 3 - 100 %"],
    );
    assert_shows(
        &screen(&world, &["leaderboard"]),
        &["uid 3: Ahead by 25 %. If it stays ahead, it leads in about 10 seconds (1 epoch)"],
    );
    let gauges = gauges(&world);
    for line in [
        "leader_uid 2",
        "leader_epochs 3",
        "challenger_uid 3",
        "challenger_epochs 2",
        "margin_ratio 0.02",
        "own_leading 0",
    ] {
        assert!(gauges.iter().any(|found| found == line), "{line} in {gauges:?}");
    }
    let metagraph: Metagraph = world.client().get("/v1/metagraph").unwrap();
    assert_eq!(metagraph.rows.len(), 5);
}

#[test]
fn payments_and_burned_pay_add_up_to_the_emission() {
    let world = challenged();
    let listed: Vec<EpochSummary> = world.client().get("/v1/epochs?from=1").unwrap();
    let mut all_burned = 0;
    for entry in &listed {
        let epoch = entry.epoch;
        let report: Payouts = world.client().get(&format!("/v1/epochs/{epoch}/payouts")).unwrap();
        assert_eq!(report.payout, entry.payout);
        let (burned, parts) = (report.payout.burned_pay_rao.unwrap().0, report);
        let paid = parts.owner_rao.0 + parts.miners_rao.0 + parts.validators_rao.0;
        assert_eq!((paid + burned, parts.burned_rao.0), (parts.emitted_rao.0, burned));
        let expected = if epoch < 3 { 0 } else { 3 * burned };
        assert!(parts.miners_rao.0.abs_diff(expected) < 1_000, "{parts:?}");
        all_burned += burned;
    }
    let ledger: ganglion::api::Ledger = world.client().get("/v1/ledger").unwrap();
    assert!(listed.len() == 5 && ledger.is_conserved() && ledger.burned_rao.0 == all_burned);
}

#[test]
fn explains_incentive_without_pay() {
    let world = challenged();
    let text = |epoch, uid: usize| explanation(&world, epoch).rows[uid].text.clone();
    assert_shows(
        &text(2, 2),
        &["earned nothing", "There is no leader", "2 of the 3 counted epochs"],
    );
    assert_shows(&text(5, 2), &["epoch 3 of its lead: it is paid the leader's share"]);
    assert_shows(&text(5, 3), &["uid 2 is, so its incentive is not paid", "its lead is +25.00 %"]);
    assert!(!text(5, 4).contains("of the miner rewards"), "{}", text(5, 4));
    weigh(&world, 1, &SECOND);
    assert_shows(&text(6, 2), &["uid 3 is, and it is paid as a former leader"]);
    let former = &board(&world).former_leaders[0];
    assert_eq!(
        (former.uid, former.until, former.epochs, former.share_ppm),
        (Some(2), Some(6), 3, 200_000)
    );
    world.close();
    assert_shows(&explanation(&world, 7).summary[1], &["This epoch did not count"]);
    weigh(&world, 1, &[(2, 65_535)]);
    assert_shows(&text(8, 3), &["earned nothing", "burned, because its consensus weight is 0"]);
}

#[test]
fn a_burn_without_the_leader_rule_has_no_standings() {
    let world = generate_epochs(|rules| (rules.leader, rules.burn) = (false, 500_000));
    weigh(&world, 1, &FIRST);
    let report: Metagraph = world.client().get("/v1/metagraph").unwrap();
    assert!(report.payout.standings.is_none() && report.payout.burned_pay_rao.is_some());
    assert_shows(&explanation(&world, 1).rows[2].text, &["of the miner rewards", "burned a share"]);
    assert_shows(
        &screen(&world, &["leaderboard"]),
        &["50 % of the miners' pay is burned", "rule is off"],
    );
}

#[test]
fn omits_leader_gauges_without_leader_and_escapes_names() {
    let world = generate_epochs(|_| {});
    assert_eq!(gauges(&world), ["hold_epochs 3", "own_leading 0"]);
    let value = format!("Ada\u{1b}[2J\n{}", "x".repeat(400)).into_bytes();
    send(&world, 2, Operation::SetRecord { name: "name".into(), value });
    weigh(&world, 1, &FIRST);
    let name = board(&world).challengers[0].name.clone().unwrap();
    assert!(
        name.starts_with("Ada")
            && name.ends_with('…')
            && name.len() < 60
            && !name.contains(char::is_control),
        "{name:?}"
    );
    assert_shows(&screen(&world, &["leaderboard"]), &["There is no leader yet", "Ada", "- 1 of 3"]);
}

/// Returns a validator's commit for the epoch being closed, and its reveal.
pub(crate) fn sealed(
    world: &World,
    number: u8,
    entries: Vec<(u16, u16)>,
    sheet: Vec<u8>,
) -> [Item; 2] {
    let state = world.view.state();
    let (subnet, signer, epoch) = (*state.subnet(), hotkey(number), state.next_epoch());
    let reveal = WeightReveal {
        signer,
        mechid: 0,
        epoch,
        seq: epoch.get(),
        committer: signer,
        entries,
        score_root: if sheet.is_empty() { Digest::new([1; 32]) } else { Sheet::root(&sheet) },
        salt: Digest::new([2; 32]),
        task_preimage: seed::element(&chain(number), epoch.get()).unwrap(),
        sheet,
    };
    let commitment = reveal.commitment(&subnet);
    let commit = WeightCommit { signer, mechid: 0, epoch, seq: epoch.get(), commitment };
    [Body::WeightCommit(commit), Body::WeightReveal(reveal)]
        .map(|body| Item::sign(subnet, body, &hot(number)))
}

#[test]
fn a_competition_shows_its_queue_its_trials_and_its_verdicts() {
    let (mut rules, mut table) = (PayoutRules::LEADER, Competition::DEFAULT);
    (rules.hold, table.trials, table.fetch_epochs, table.work, table.time_limit_ms) =
        (2, 1, 1, 1, 100);
    let world = World::changed(&[50, 50], 3, |manifest| {
        manifest.hyperparameters.commit_reveal_weights_enabled = true;
        let extensions = &mut manifest.hyperparameters.extensions;
        (extensions.payout, extensions.competition) = (Some(rules), Some(table));
    });
    for number in 2..5 {
        let commitment = Digest::new([number; 32]);
        send(&world, number, Operation::Submit { commitment, size: 2_048, pow_nonce: 0 });
    }
    world.close();
    let queue = board(&world)
        .queue
        .into_iter()
        .map(|row| (row.place, row.uid, row.starts, row.longest_wait));
    assert_eq!(
        queue.collect::<Vec<_>>(),
        [(1, 2, Some(3), 2), (2, 3, Some(3), 5), (3, 4, None, 8)]
    );
    assert!(gauges(&world).contains(&"queue_length 3".into()));

    // Uid 2 is a sixteenth better than uid 3.
    let mut reveals = Vec::new();
    let mut advance_until = |is_reached: fn(&Leaderboard) -> bool| {
        for _ in 0..10 {
            reveals.drain(..).for_each(|reveal| world.submit(reveal));
            for number in 0..2 {
                let [commit, reveal] =
                    sealed(&world, number, vec![(2, 65_535), (3, 61_680)], Vec::new());
                world.submit(commit);
                reveals.push(reveal);
            }
            world.close();
            if let Some(board) = Some(board(&world)).filter(is_reached) {
                return board;
            }
        }
        panic!("{:?}", board(&world));
    };
    let board = advance_until(|board| {
        board.leader.is_some() && board.challengers.iter().any(|entry| entry.epochs == 1)
    });
    assert_eq!(board.leader.unwrap().size, Some(2_048));
    let means = board.challengers[0].validators.iter().map(|entry| (entry.uid, entry.lead_ppm));
    assert_eq!(means.collect::<Vec<_>>(), [(0, -62_500), (1, -62_500)]);
    let text = screen(&world, &["leaderboard", "--long"]);
    assert_shows(&text, &["2.0 KiB -6.25 % 1 of 2 uid 0 -6.25 %, uid 1 -6.25 %", "Queue:"]);
    assert_shows(
        &explanation(&world, board.epoch).rows[4].text,
        &["Validators run only the leader"],
    );

    let decided = advance_until(|board| board.decided.len() == 2).decided;
    let verdicts = decided.iter().map(|entry| (entry.uid, &entry.status));
    assert_eq!(verdicts.collect::<Vec<_>>(), [(3, &EntryStatus::Lost), (2, &EntryStatus::Leading)]);
    assert_reported_scores(&world);
}

/// Under rules 1 a leaderboard has only the scores that validators report.
fn assert_reported_scores(world: &World) {
    let (state, plain) = (world.view.state(), board(world));
    assert_eq!((plain.score_to_beat, plain.task.unwrap().score_power), (None, 2));
    let medians = Medians { trial: (740_000, 50_000), recent: 500_000, ..Medians::default() };
    let reign = state.leader().unwrap();
    let entries = [(EntryId::Won(reign.since, reign.submission.unwrap()), medians)].into();
    let reported = ganglion_api::Reported { entries, ..Default::default() };
    let result =
        ganglion_consensus::ledger::execute(&state, state.chain().time + 1, &[]).unwrap().result;
    let track = ganglion_consensus::ledger::TrackState::default_of(&state);
    let board = Leaderboard::new(&state, track, &result, &reported);
    let scores = board.leader.unwrap().scores.unwrap();
    assert_eq!((scores.lead_ppm, scores.certified), (Some(13_800_000), false));
    assert_eq!(board.score_to_beat.unwrap().score_ppm, 504_975);
    let best: Vec<_> = board.best_scores.iter().map(|entry| entry.score_ppm).collect();
    assert_eq!(best, [740_000, 500_000]);
}

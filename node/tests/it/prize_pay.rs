//! The headline and a miner's pay from a prize, in the API and the CLI, over the real ledger.

use std::sync::Arc;

use ganglion_api::{PrizePay, PrizePayReport};
use ganglion_chain::prize::{Account, Holdings, Note, Payee, Summary, Terms};
use ganglion_runtime::prizes::Refereed;
use ganglion_types::Operation;
use ganglion_types::extensions::Rules;
use serde_json::Value;

use crate::certified_scores::{as_miner, decide, queued_under};
use crate::leaderboard::send;
use crate::marking::{assert_shows, screen};
use crate::support::world::{World, cold, coldkey};

const PRIZE: Account = Account([1; 20]);
const TOKEN: Account = Account([2; 20]);
/// The period ends in the year 2286. It pays a token a second, and so 10 in an epoch.
const SECONDS: u64 = 10_000_000_000;

/// Returns a competition in which uid 2 leads and uid 3 waits. Both submitted in epoch 2.
fn during_a_trial() -> Arc<World> {
    let world = queued_under(Rules::V5);
    decide(&world, 2, &[0]);
    world
}

/// Lets a validator, which has half of the stake, report the prize.
fn report(world: &World, validator: u8) {
    let value = format!("8453 {TOKEN} {PRIZE},{TOKEN},{SECONDS},0,0,{SECONDS},{SECONDS},600,1");
    send(world, validator, Operation::SetRecord { name: "referee".into(), value: value.into() });
    world.close();
}

fn pay(world: &World, number: u8) -> Vec<PrizePay> {
    let path = format!("/v1/prizes/pay?coldkey={}", coldkey(number));
    world.client().get::<PrizePayReport>(&path).unwrap().prizes
}

fn wallet(world: &World, number: u8) -> String {
    screen(world, &["wallet", &coldkey(number).to_string()])
}

/// Returns the prize of the epochs since both miners submitted.
fn waited(world: &World) -> String {
    ((world.view.state().epoch().get() - 1) * 10).to_string()
}

#[test]
fn no_figure_is_shown_until_most_stake_reports_the_prize() {
    let world = during_a_trial();
    assert!(!wallet(&world, 2).to_lowercase().contains("prize"));
    assert_eq!(pay(&world, 2), []);

    report(&world, 0);
    let leader = &pay(&world, 2)[0];
    assert_eq!((leader.state.name(), &leader.unsettled), ("unconfirmed", &None));
    assert!(leader.waits_for_trials && !leader.waits_for_address);
    assert!(!screen(&world, &["leaderboard"]).contains("to be won"));

    report(&world, 1);
    let parts = ["10,000,000,000 tokens still to be won", "Base (chain 8453)", "not checked"];
    assert_shows(&screen(&world, &["leaderboard"]), &parts);
    assert_eq!(pay(&world, 0), [], "a validator has no pay");
}

#[test]
fn unsettled_pay_is_the_leaders_if_the_entry_loses_and_the_entrys_if_it_wins() {
    let world = during_a_trial();
    (0..2).for_each(|validator| report(&world, validator));

    // After 64 epochs, not every result is read.
    for epochs in [0, 150] {
        while world.close().get() < epochs {}
        let [leader, rival] = [2, 3].map(|number| pay(&world, number).remove(0));
        assert_eq!([leader.if_wins, rival.unsettled], [None, None]);
        for amount in [leader.unsettled, rival.if_wins] {
            let [amount, whole] = [amount.unwrap(), waited(&world)].map(|it| it.parse::<u64>());
            // Tokens are rounded down, and this one has no decimal places.
            assert!(whole.unwrap() - amount.unwrap() <= 1);
        }
    }

    let parts = [
        "only if the waiting entries lose",
        "`ganglion prize show --rpc URL --coldkey",
        "any pay waits. Set one with `ganglion payee ADDRESS --node subnet-",
    ];
    assert_shows(&wallet(&world, 2), &parts);
    assert_shows(&as_miner(&world, &["prize", "show"], |_| ()).out, &parts);

    let status = |flags: &[&str]| {
        as_miner(&world, &[&["submission", "status", "3"], flags].concat(), |_| ()).out
    };
    assert_shows(&status(&[]), &["for its entry's wait so far, but only if it wins"]);
    let json: Value = serde_json::from_str(&status(&["--json"])).unwrap();
    assert_eq!(json["prizes"][0]["if_wins"].as_str(), pay(&world, 3)[0].if_wins.as_deref());

    decide(&world, 3, &[800_000]);
    for settled in [2, 3].map(|number| pay(&world, number).remove(0)) {
        assert!(!settled.waits_for_trials && !settled.has_waiting_entry, "{settled:?}");
    }
}

#[test]
fn slices_without_an_epoch_add_nothing_to_unsettled_pay() {
    const HOUR: u64 = 3_600;
    let world = during_a_trial();
    (0..2).for_each(|validator| report(&world, validator));
    // The halt begins and ends within a slice, so it spans nine whole ones.
    world.close_after(10 * HOUR * 1_000);

    let assert_unpaid = |seconds: u64| {
        let whole = waited(&world).parse::<u64>().unwrap() - 10 + 10 * HOUR;
        let [leader, rival] = [2, 3].map(|number| pay(&world, number).remove(0));
        for amount in [leader.unsettled, rival.if_wins] {
            let amount: u64 = amount.unwrap().parse().unwrap();
            assert!(amount.abs_diff(whole - seconds) <= 1, "{amount} of {whole}");
        }
    };
    // Later, the halt is only one of the epochs of a run.
    for epochs in [0, 150] {
        while world.close().get() < epochs {}
        assert_unpaid(9 * HOUR);
    }

    // A referee knows that this prize has slices of five hours, of which one had no epoch.
    let terms = Terms { chain_id: 8_453, amount: SECONDS.into(), end: SECONDS, ..Terms::default() };
    let summary = Summary {
        terms: Terms { slice: 5 * HOUR, from_submission: true, ..terms },
        holdings: Holdings { ends_at: SECONDS, is_funded: true, ..Holdings::default() },
        ..Summary::default()
    };
    *world.view.refereed() =
        Some(Refereed { prizes: [(PRIZE, (summary, 0))].into(), ..Refereed::default() });
    assert_unpaid(5 * HOUR);
}

#[test]
fn a_referee_shows_what_is_paid_rounded_and_keeps_json_exact() {
    let world = during_a_trial();
    let paid = 1_799_999_999_999_999_999_280;
    let terms = Terms { chain_id: 8_453, token: TOKEN, amount: 4 * paid, ..Terms::default() };
    let summary = Summary {
        terms: Terms { end: SECONDS, notice: 600, ..terms },
        holdings: Holdings { ends_at: SECONDS, paid, is_funded: true, ..Holdings::default() },
        symbol: Some("<b>USDC</b>".into()),
        payees: [(coldkey(2), Payee { paid, owed: 10_u128.pow(18), ..Payee::default() })].into(),
        ..Summary::default()
    };
    *world.view.refereed() =
        Some(Refereed { prizes: [(PRIZE, (summary, 18))].into(), ..Refereed::default() });

    let claim = format!("token {TOKEN}, which calls itself \"<b>USDC</b>\" (unverified)");
    let text = wallet(&world, 2);
    assert_shows(&text, &["paid 1,800 tokens", "waits for a payout address", &claim]);
    assert!(!text.contains("unsettled"), "these terms do not count from submission: {text}");
    let json = screen(&world, &["wallet", &coldkey(2).to_string(), "--json"]);
    let json: Value = serde_json::from_str(&json).unwrap();
    assert_eq!(json["prizes"][0]["paid"], "1799.99999999999999928");
    assert_shows(&wallet(&world, 3), &["paid 0 tokens"]);

    let note = Note::sign(&cold(2), 8_453, Account([3; 20]), 1);
    world.view.kept_notes().add_earners(&[coldkey(2)], [note].into_iter());
    let address = format!("address {}", note.account);
    assert_shows(
        &wallet(&world, 2),
        &["waits for the referees to accept the payout address", &address],
    );
}

#[test]
fn pay_from_a_prize_without_a_deposit_is_not_called_settled() {
    let world = during_a_trial();
    let summary = Summary {
        terms: Terms { chain_id: 8_453, amount: 900, end: SECONDS, ..Terms::default() },
        holdings: Holdings { ends_at: SECONDS, ..Holdings::default() },
        payees: [(coldkey(2), Payee { owed: 100, has_account: true, ..Payee::default() })].into(),
        ..Summary::default()
    };
    *world.view.refereed() =
        Some(Refereed { prizes: [(PRIZE, (summary, 0))].into(), ..Refereed::default() });

    let text = wallet(&world, 2);
    assert_shows(&text, &["NOT FUNDED", "owed 100 tokens, but only if the prize is funded"]);
    assert!(!text.contains("settled"), "{text}");
}

#[test]
fn the_route_needs_exactly_one_miner() {
    let world = queued_under(Rules::V5);
    let both = format!("uid=2&coldkey={}", coldkey(2));
    for (query, status) in [("", 400), ("coldkey=x", 400), (&both, 400), ("uid=99", 404)] {
        let error = world.client().get_value(&format!("/v1/prizes/pay?{query}")).unwrap_err();
        assert_eq!(error.status(), Some(status), "{query}");
    }
}

#[test]
fn a_prize_that_a_minority_reports_as_ended_is_still_called_unconfirmed() {
    let world = during_a_trial();
    let value = format!("8453 {TOKEN} {PRIZE},{TOKEN},1000000,0,0,60,60,60,1");
    send(&world, 0, Operation::SetRecord { name: "referee".into(), value: value.into() });
    world.close();
    assert_shows(&wallet(&world, 2), &["UNCONFIRMED", "until over half of the stake reports it"]);
}

#[test]
fn the_validators_reports_are_shown_even_for_a_coldkey_that_does_not_exist() {
    let world = during_a_trial();
    report(&world, 0);
    let shown = as_miner(&world, &["prize", "show", "--coldkey", "absent"], |_| ());
    assert!(shown.code == 0 && shown.out.contains(&PRIZE.to_string()), "{shown:?}");
}

//! Compares the estimates and verdicts of heats with what the real ledger does.

use super::*;
use crate::estimate::entry_estimate;
use crate::heat::{EntryVerdict, HeatPlace};
use crate::submissions::SubmissionDetail;

const THIRD: Uid = Uid::new(3);

fn heats(miners: u8) -> Subnet {
    Subnet::with_miners(miners, Rules::V6, 4, 16, 2).with_leader()
}

fn detail(subnet: &Subnet, uid: Uid) -> SubmissionDetail {
    SubmissionDetail::of(&subnet.state, uid, subnet.row(uid))
}

fn verdict(subnet: &Subnet, uid: Uid) -> EntryVerdict {
    detail(subnet, uid).verdict.unwrap()
}

#[track_caller]
fn assert_says(text: &str, part: &str) {
    assert!(text.contains(part), "{text}");
}

#[test]
fn a_lone_entry_is_told_when_its_heat_starts_and_ends() {
    let mut subnet = heats(MINERS);
    subnet.submit(&[FIRST]);
    let estimate = entry_estimate(&subnet.state, FIRST).unwrap();
    assert_says(&estimate.text, "Its heat starts by ");
    assert_says(&estimate.text, "Keep its miner's node running");
    assert!(detail(&subnet, FIRST).heat.unwrap().awaits_round);
    assert_eq!(subnet.until_decided(FIRST, steady([0.6, 0.7])), estimate.likely.epochs);
    assert_says(&verdict(&subnet, LEADER).text, "when uid 1 beat it by 17 %");
}

#[test]
fn the_best_entry_wins_whatever_the_order_and_the_others_learn_why_not() {
    let mut subnet = heats(MINERS);
    let score = steady([0.6, 0.7, 0.8, 0.3]);
    subnet.submit(&[FIRST, SECOND, THIRD]);
    subnet.until_round(FIRST, 2, score);
    let [first, second, third] = [FIRST, SECOND, THIRD].map(|uid| subnet.estimate(uid));
    assert_eq!(
        [&first, &second, &third].map(|it| it.outlook.name()),
        ["outranked", "ahead", "behind"]
    );
    assert_eq!(first.heat, Some(HeatPlace { place: 2, entries: 3 }));
    assert_says(&first.text, "2nd of 3, round 2");
    assert_says(&first.text, "uid 2 wins");
    assert_eq!(entry_estimate(&subnet.state, FIRST), Some(first.clone()));
    assert_eq!(subnet.until_decided(FIRST, score), first.likely.epochs);

    let lost = verdict(&subnet, FIRST);
    assert_says(&lost.text, "and uid 2 won");
    assert_eq!(lost.submit_from, Some(subnet.state.epoch().get() + 16));
    assert_says(&lost.next.unwrap(), "(15 epochs)");
    assert_says(&verdict(&subnet, THIRD).text, "behind the leader by 50 %");
    assert_eq!(verdict(&subnet, SECOND).next, None);
    for _ in 0..15 {
        subnet.close(&mut { score });
    }
    assert_eq!(verdict(&subnet, FIRST).next.unwrap(), "Its miner may submit again now.");
}

#[test]
fn a_sealed_entry_starts_after_the_running_heat() {
    let mut subnet = heats(MINERS);
    let score = steady([0.6, 0.7, 0.8]);
    subnet.submit(&[FIRST]);
    subnet.submit(&[SECOND]);
    subnet.until_round(FIRST, 3, score);
    let now = subnet.state.epoch().get();
    let waiting = detail(&subnet, SECOND);
    let estimate = subnet.estimate(SECOND);
    assert!(waiting.sealed);
    assert_eq!(waiting.longest_wait_epochs, estimate.latest_start.map(|it| it.epochs));

    subnet.until_decided(FIRST, score);
    assert_eq!(subnet.row(SECOND).starts.unwrap().get() - now, estimate.start.unwrap().epochs);
}

#[test]
fn a_crowd_is_told_who_is_cut_at_the_measured_pace() {
    let mut subnet = heats(21);
    subnet.pace = 2;
    let entries: Vec<_> = (1..21).map(Uid::new).collect();
    // Every entry is too close to the leader for an early verdict.
    let mut round = 0_u32;
    let mut score = move |validator: Uid, uid: Uid| {
        round += u32::from(validator.get() == 21 && uid == LEADER);
        let noise = if round.is_multiple_of(2) { 0.2 } else { -0.2 };
        if uid == LEADER { 0.6 } else { 0.62 + noise - f64::from(uid.get()) / 1e4 }
    };
    subnet.submit(&entries);
    let last = Uid::new(20);
    subnet.until_round(last, 20, &mut score);
    let estimate = subnet.estimate(last);
    assert_says(&estimate.text, "20th of 20, round 20");
    assert_says(&estimate.text, "cut after round 48");

    let took = subnet.until_decided(last, &mut score);
    assert!(took.abs_diff(estimate.likely.epochs) <= 4, "{took}: {estimate:?}");
    assert_eq!(verdict(&subnet, last).reason, Some(crate::states::ExitCause::Cut));
    assert_says(&verdict(&subnet, last).text, "after 48 rounds: it was 20th of 20");
}

/// Reveals have no weights, so the epoch's pages depend on these.
#[test]
fn an_executed_epoch_has_the_weights_that_the_ledger_derived() {
    let subnet = heats(MINERS);
    let weights = execute(&subnet.state, GENESIS, &subnet.pending).unwrap().weights;
    assert_eq!(weights.len(), 4);
    assert!(weights.iter().all(|(_, row)| row.len() == 1 && row[0].0 == LEADER.get()));
}

#[test]
fn a_time_after_midnight_has_its_date() {
    // The last cut is at about 14:14 on 21 September 2026.
    let state = heats(MINERS).state;
    let after = |hours| super::super::text::clock_time(&state, &Period::new(hours, 3_600_000));
    assert!(after(9).starts_with("23:"), "{}", after(9));
    assert!(after(10).starts_with("2026-09-22 00:"), "{}", after(10));
}

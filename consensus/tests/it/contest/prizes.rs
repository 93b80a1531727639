//! A prize that counts from submission. `sim/src/leader/strategies` searches for ways to take it.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::SubmissionStatus::{Leading, Lost};
use ganglion_consensus::ledger::{Entrant, PrizeError, Recipient, Settlement, waiting};
use ganglion_types::extensions::Rules;
use ganglion_types::{Epoch, TrackId, Uid};

use super::rules_2::led_by_a;
use super::tracks::table;
use super::{A, B, C, Contest, competition, payout};
use crate::fixture::coldkey;

const UNSETTLED: Recipient = Recipient::Unsettled(TrackId::FIRST);

/// A leader of 0.5 that was submitted in epoch 1. A fifth is burned, and a copy loses in 12 rounds.
fn contest(rules: Rules) -> Contest {
    led_by_a(rules, 3, |manifest| {
        competition(manifest).trials = 1;
        (payout(manifest).hold, payout(manifest).burn) = (3, 200_000);
    })
}

/// The totals of a prize of 10 for each epoch from `first` on.
fn totals(contest: &Contest, first: u64) -> Result<BTreeMap<Recipient, u64>, PrizeError> {
    let index = |epoch: u64| usize::try_from(epoch).unwrap() - 1;
    let read = |epoch: Epoch| Ok::<_, PrizeError>(contest.results[index(epoch.get())].clone());
    let mut settlement = Settlement::new(&contest.state, read);
    let mut totals = BTreeMap::new();
    for result in &contest.results[index(first)..] {
        for (recipient, part) in settlement.divide(result, 10)? {
            *totals.entry(recipient).or_default() += part;
        }
    }
    Ok(totals)
}

/// Asserts the number of epochs of which each recipient gets all that is not burned.
fn assert_epochs(contest: &Contest, epochs: &[(Recipient, u64)]) {
    let mut expected: BTreeMap<_, _> = epochs.iter().map(|(to, count)| (*to, 8 * count)).collect();
    let given = expected.values().copied().fold(0, u64::saturating_add);
    expected.insert(Recipient::Burned, 10 * contest.state.epoch().get() - given);
    assert_eq!(totals(contest, 1), Ok(expected));
}

fn of(miner: u16) -> Recipient {
    Recipient::Coldkey(coldkey(miner))
}

/// Submits for `miner`, and returns the epoch of the record.
fn submit(contest: &mut Contest, miner: u16, scores: &[(u16, u64)]) -> u64 {
    contest.run_with(scores, &[contest.submit(miner, 7)]);
    contest.state.submissions()[&Uid::new(miner)].submitted_at.get()
}

fn drain(contest: &mut Contest, scores: &[(u16, u64)]) -> u64 {
    while !contest.state.queue().is_empty() {
        contest.run(1, scores);
    }
    contest.state.epoch().get()
}

#[test]
fn a_winner_gets_the_epochs_in_which_it_waited_behind_a_copy() {
    let scores = [(A, 500), (B, 500), (C, 900)];
    let mut contest = contest(Rules::V5);
    let copied = submit(&mut contest, B, &scores);
    contest.run(2, &scores);
    let entered = submit(&mut contest, C, &scores);
    assert_epochs(&contest, &[(of(A), copied - 1), (UNSETTLED, entered - copied + 1)]);

    let end = drain(&mut contest, &scores);
    assert_eq!([contest.status(B), contest.status(C)], [Lost, Leading]);
    assert_epochs(&contest, &[(of(A), entered - 1), (of(C), end - entered + 1)]);
}

#[test]
fn the_last_of_several_winners_gets_an_epoch() {
    let scores = [(A, 500), (B, 700), (C, 900)];
    let mut contest = contest(Rules::V5);
    let first = submit(&mut contest, B, &scores);
    contest.run(2, &scores);
    let second = submit(&mut contest, C, &scores);
    let end = drain(&mut contest, &scores);
    assert_epochs(&contest, &[(of(A), first - 1), (of(B), 3), (of(C), end - second + 1)]);
}

#[test]
fn a_replaced_entry_passes_on_no_date() {
    let scores = [(A, 500), (B, 500), (C, 900)];
    let mut contest = contest(Rules::V5);
    submit(&mut contest, B, &scores);
    submit(&mut contest, C, &scores);
    contest.run(3, &scores);
    let again = submit(&mut contest, C, &scores);
    let end = drain(&mut contest, &scores);
    assert_epochs(&contest, &[(of(A), again - 1), (of(C), end - again + 1)]);
}

#[test]
fn a_leader_that_leaves_loses_its_unsettled_epochs_to_a_worse_entry() {
    let scores = [(A, 0), (B, 100)];
    let mut contest = contest(Rules::V5);
    let entered = submit(&mut contest, B, &[(A, 500)]);
    submit(&mut contest, A, &[(A, 500)]);
    let end = drain(&mut contest, &scores);
    assert_epochs(&contest, &[(of(A), entered - 1), (of(B), end - entered + 1)]);
}

#[test]
fn a_failing_leaders_part_is_burned_until_a_winner_is_submitted() {
    let mut contest = contest(Rules::V5);
    while contest.paid(A) > 0 {
        contest.run(1, &[]);
    }
    let failed = contest.state.epoch().get();
    contest.run(3, &[]);
    let entered = submit(&mut contest, B, &[]);
    let end = drain(&mut contest, &[(B, 900)]);
    assert_epochs(&contest, &[(of(A), failed - 1), (of(B), end - entered + 1)]);
}

#[test]
fn older_rules_and_shared_pay_are_refused_and_an_upgrade_keeps_a_waiting_entrys_date() {
    let scores = [(A, 500), (B, 900)];
    let mut contest = contest(Rules::V4);
    submit(&mut contest, B, &scores);
    contest.adopt(&scores, &[("rules", 5)]);
    let first = contest.state.next_epoch().get();
    let end = drain(&mut contest, &scores);
    assert_eq!(totals(&contest, 1), Err(PrizeError::NoTerms(Epoch::new(1))));
    assert_eq!(totals(&contest, first).unwrap()[&of(B)], 8 * (end - first + 1));

    contest.adopt(&scores, &[("payout.share_1", 900_000)]);
    contest.run(1, &scores);
    assert_eq!(totals(&contest, first), Err(PrizeError::Shared(contest.state.epoch())));
}

#[test]
fn a_prize_follows_tracks_that_are_added_and_retired() {
    let scores = [(A, 500), (B, 900), (C, 300)];
    let mut contest = contest(Rules::V5);
    contest.adopt_tracks(&scores, &table(&[50, 50]));
    let added = contest.state.epoch().get();
    contest.run_with(&scores, &[contest.switch(C, "b")]);
    let other = submit(&mut contest, C, &scores);
    let entered = submit(&mut contest, B, &scores);
    drain(&mut contest, &scores);
    contest.adopt_tracks(&scores, &table(&[100, 0]));
    let retired = contest.state.epoch().get();
    contest.run(5, &scores);

    // Each of the two tracks has 4 per epoch.
    let totals = totals(&contest, 1).unwrap();
    assert_eq!(totals[&of(A)], 8 * added + 4 * (entered - 1 - added));
    assert_eq!(totals[&of(B)], 4 * (retired - entered + 1) + 8 * 5);
    assert_eq!(totals[&of(C)], 4 * (retired - other + 1));
}

#[test]
fn an_entry_that_waits_at_a_relaunch_keeps_its_uid_and_has_no_epoch() {
    let scores = [(A, 500), (B, 900)];
    let mut contest = contest(Rules::V5);
    let entered = submit(&mut contest, B, &scores);
    let entrant = |submitted_at| Entrant { track: TrackId::FIRST, uid: Uid::new(B), submitted_at };
    assert_eq!(Vec::from_iter(waiting(&contest.state)), [entrant(Epoch::new(entered))]);

    let successor = contest.state.successor(&Default::default(), 1).unwrap();
    let successor = ganglion_consensus::ledger::State::genesis(successor.into()).unwrap();
    assert_eq!(Vec::from_iter(waiting(&successor)), [entrant(Epoch::GENESIS)]);
}

#[test]
fn an_unsettled_epoch_has_an_owner_until_a_later_result_names_a_winner() {
    let scores = [(A, 500), (B, 900)];
    let mut contest = contest(Rules::V5);
    let entered = submit(&mut contest, B, &scores);
    let results = contest.results.clone();
    let read = |epoch: Epoch| Ok::<_, PrizeError>(results[epoch.get() as usize - 1].clone());
    let owner =
        Settlement::new(&contest.state, read).owner(results.last().unwrap(), TrackId::FIRST);
    assert_eq!(owner, Ok(Some(coldkey(A))));

    drain(&mut contest, &scores);
    let settlement = Settlement::new(&contest.state, read);
    let later = contest.results[results.len()..].iter().flat_map(|it| settlement.winners(it));
    let winner =
        Entrant { track: TrackId::FIRST, uid: Uid::new(B), submitted_at: Epoch::new(entered) };
    assert_eq!(Vec::from_iter(later), [(winner, coldkey(B))]);
}

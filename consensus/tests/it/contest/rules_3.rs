//! Trials, pay and releases under `rules = 3`. Scores are thousandths.

use ganglion_consensus::ledger::SubmissionStatus::{Leading, Lost, OnTrial, Replaced};
use ganglion_consensus::ledger::{Reign, fetch_epochs};
use ganglion_types::extensions::Rules;
use ganglion_types::{Competition, Operation, Uid};

use super::rules_2::led_by_a;
use super::{A, B, C, Contest};

fn contest() -> Contest {
    led_by_a(Rules::V3, 3, |_| {})
}

fn had_second_trial(contest: &Contest, uid: u16) -> bool {
    contest.state.submissions()[&Uid::new(uid)].is_second_trial
}

#[test]
fn shared_zeros_are_ties() {
    let scores = |round| if round % 16 == 15 { (900, 500) } else { (0, 0) };
    assert_eq!(led_by_a(Rules::V2, 2, |_| {}).trial(B, scores).0, Lost);
    let mut contest = contest();
    assert_eq!(contest.trial(B, scores), (Leading, 24));
    assert_eq!(contest.standings().leader.unwrap().lead, 800_000);
}

#[test]
fn only_a_lead_of_a_quarter_needs_no_second_trial() {
    for (score, is_confirmed) in [(625, false), (624, true)] {
        let mut contest = contest();
        assert_eq!(contest.trial(B, |_| (score, 500)), (Leading, 12));
        assert_eq!(had_second_trial(&contest, B), is_confirmed);
    }
}

#[test]
fn luck_or_a_short_failure_of_the_leader_passes_only_the_first_trial() {
    let lucky: fn(u64) -> _ = |round| (if round < 12 { 560 } else { 490 }, 500);
    let outage = |round| (500, if round < 4 { 0 } else { 500 });
    for scores in [lucky, outage] {
        let mut contest = contest();
        assert_eq!(contest.trial(B, scores), (Lost, 12));
        assert!(had_second_trial(&contest, B));
    }
}

#[test]
fn broken_entries_and_copies_lose_early() {
    let mut contest = contest();
    assert_eq!(contest.trial(B, |_| (0, 500)), (Lost, 4));
    assert_eq!(contest.trial(B, |_| (500, 500)), (Lost, 12));
}

#[test]
fn a_sheet_without_both_scores_compares_nothing() {
    let mut contest = contest();
    contest.enter(&[], &[B]);
    contest.run(1, &[]);
    for present in [A, B].repeat(8) {
        let mut items = std::mem::take(&mut contest.reveals);
        for validator in 0..4 {
            let [commit, reveal] = contest.with_scores(validator, &[(present, 900)], |_| {});
            items.push(commit);
            contest.reveals.push(reveal);
        }
        contest.close(&items);
        assert_eq!(contest.burned(), 0);
    }
    assert_eq!(contest.status(B), OnTrial);
    assert!(contest.state.submissions()[&Uid::new(B)].tallies.is_empty());
}

#[test]
fn validators_need_not_reveal_in_the_same_epoch() {
    let mut contest = contest();
    contest.enter(&[], &[B]);
    for turn in (0..4).cycle().take(52) {
        contest.run_each(1, |validator, uid| {
            (validator == turn).then_some(if uid == B { 900 } else { 500 })
        });
    }
    assert_eq!(contest.leader(), Some(B));
}

#[test]
fn a_leader_is_paid_through_hard_rounds_but_not_once_it_has_stopped_working() {
    let mut contest = contest();
    contest.run(24, &[]);
    assert_eq!(contest.burned(), 0);
    contest.run(1, &[(A, 500)]);
    assert_eq!(contest.paid(A), 0);
    contest.run_each(30, |validator, _| Some(if validator == 0 { 0 } else { 500 }));
    assert_eq!(contest.burned(), 0);
}

#[test]
fn a_winner_stays_listed_however_its_lead_ends_unless_it_has_the_older_terms() {
    for leaves in [false, true] {
        let mut contest = led_by_a(Rules::V2, 3, |_| {});
        contest.adopt(&[(A, 500)], &[("rules", 3)]);
        assert_eq!(contest.trial(C, |_| (900, 500)).0, Leading);
        let won = contest.state.submissions()[&Uid::new(C)].clone();
        let end = if leaves {
            contest.of_hotkey(C, Operation::Deregister)
        } else {
            contest.submit(C, 99)
        };
        contest.run_with(&[], &[end]);
        let listed: Vec<_> =
            contest.state.former_leaders().iter().map(Reign::winning_submission).collect();
        let [Some((uid, row)), None] = &listed[..] else { panic!("{listed:?}") };
        assert_eq!((uid.get(), row.status), (C, Replaced));
        assert_eq!((row.author, row.commitment, row.size), (won.author, won.commitment, won.size));
    }
}

#[test]
fn a_small_submission_waits_less() {
    let mut table = Competition::DEFAULT;
    let sizes = [2_048, table.max_bytes / 2, table.max_bytes, u64::MAX];
    assert_eq!(sizes.map(|size| fetch_epochs(Rules::V3, &table, size)), [2, 5, 10, 10]);
    assert_eq!(fetch_epochs(Rules::V2, &table, 2_048), 10);
    table.fetch_epochs = 1;
    assert_eq!(fetch_epochs(Rules::V3, &table, 2_048), 1);
}

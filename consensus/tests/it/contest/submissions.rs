//! The queue and the trials of submissions.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::SubmissionStatus::{Leading, Lost, OnTrial, Queued, Replaced};
use ganglion_consensus::ledger::{Inadmissible, Outcome, Refusal, admissible};
use ganglion_types::{Digest, Manifest, Operation, Role, Uid};

use super::{A, B, C, Contest, D, competition, failed, payout};

const SCORES: [(u16, u64); 4] = [(A, 1_000), (B, 1_050), (C, 1_050), (D, 1_050)];

/// A competition in which A leads and no other miner has submitted.
fn led_by_a(miners: usize, change: impl FnOnce(&mut Manifest)) -> Contest {
    let mut contest = Contest::of_submissions(miners, change);
    contest.run_with(&SCORES, &[contest.submit(A, 1)]);
    while contest.leader().is_none() {
        assert!(contest.state.epoch().get() < 30, "nobody leads");
        contest.run(1, &SCORES);
    }
    contest
}

impl Contest {
    /// Submits for each of `miners`, one per epoch.
    pub(super) fn enter(&mut self, scores: &[(u16, u64)], miners: &[u16]) {
        for miner in miners {
            assert_eq!(self.run_with(scores, &[self.submit(*miner, 2)]), [Outcome::Applied]);
        }
    }
}

#[test]
fn a_trial_starts_after_the_fetch_and_is_decided_after_hold() {
    let mut contest = Contest::of_submissions(1, |manifest| competition(manifest).fetch_epochs = 3);
    contest.run_with(&SCORES, &[contest.submit(A, 1)]);
    let mut statuses = vec![contest.status(A)];
    for _ in 0..10 {
        assert_eq!(contest.burned(), 50);
        contest.run(1, &SCORES);
        statuses.push(contest.status(A));
    }
    // The weights of the trial's first epoch are revealed in the next.
    assert_eq!(statuses, [[Queued; 3].as_slice(), &[OnTrial; 7], &[Leading]].concat());
    assert_eq!((contest.paid(A), contest.state.submissions()[&Uid::new(A)].lead), (50, 0));
    assert_eq!(contest.state.leader().unwrap().submission, Some(Digest::new([1; 32])));
}

#[test]
fn a_better_submission_wins_and_its_copies_earn_nothing() {
    let mut contest = led_by_a(4, |_| {});
    // The later copy is luckier than the original, by less than the margin.
    let scores = [(A, 1_000), (B, 1_050), (C, 1_050), (D, 1_065)];
    contest.enter(&scores, &[B, C, D]);
    for _ in 0..30 {
        contest.run(1, &scores);
        assert_eq!(contest.paid(C) + contest.paid(D), 0);
    }
    assert_eq!([A, B, C, D].map(|uid| contest.status(uid)), [Replaced, Leading, Lost, Lost]);
    assert_eq!((contest.paid(B), contest.state.leader().unwrap().lead / 1_000), (50, 50));
}

#[test]
fn the_leader_and_trials_are_frozen_and_a_changed_record_goes_to_the_back() {
    let mut contest = led_by_a(5, |manifest| competition(manifest).trials = 1);
    contest.enter(&SCORES, &[B, C, D]);
    let outcomes = contest.run_with(&SCORES, &[A, B, C].map(|miner| contest.submit(miner, 9)));
    let frozen = |is_leading| failed(Refusal::Frozen { is_leading });
    assert_eq!(outcomes, [frozen(true), frozen(false), Outcome::Applied]);
    assert_eq!(contest.state.queue(), [B, D, C].map(Uid::new));
}

#[test]
fn a_broken_submission_ends_early_even_without_a_leader() {
    let mut contest = Contest::of_submissions(2, |manifest| payout(manifest).hold = 48);
    contest.enter(&[], &[A]);
    contest.run(5, &[]);
    assert_eq!(contest.status(A), OnTrial);
    contest.run(1, &[]);
    assert_eq!((contest.status(A), contest.leader(), contest.burned()), (Lost, None, 50));
    contest.enter(&[], &[A]);
}

#[test]
fn a_minority_decides_no_trial() {
    for (cartel, honest, expected) in [(0, 1_050, Leading), (9_000, 1_010, Lost)] {
        let mut contest = led_by_a(2, |_| {});
        contest.enter(&SCORES, &[B]);
        contest.run_each(9, |validator, uid| {
            Some(match (validator, uid) {
                (_, A) => 1_000,
                (0, _) => cartel,
                _ => honest,
            })
        });
        assert_eq!(contest.status(B), expected);
    }
}

#[test]
fn a_trial_waits_while_half_of_the_stake_evaluates_nothing() {
    let mut contest = led_by_a(2, |_| {});
    contest.enter(&SCORES, &[B]);
    contest.run_each(12, |validator, uid| [0, 3].contains(&validator).then_some(uid.into()));
    assert_eq!((contest.status(B), contest.standings().challenger.unwrap().epochs), (OnTrial, 0));
    contest.run(7, &SCORES);
    assert_eq!(contest.leader(), Some(B));
}

#[test]
fn a_few_failures_of_the_leader_do_not_hand_the_lead_to_a_copy() {
    let mut contest = led_by_a(2, |_| {});
    contest.adopt(&SCORES, &[("payout.hold", 48)]);
    let equal = [(A, 1_000), (B, 1_000)];
    contest.enter(&equal, &[B]);
    contest.run(5, &equal);
    contest.run(3, &[(B, 1_000)]);
    contest.run(45, &equal);
    assert_eq!((contest.status(B), contest.leader()), (Lost, Some(A)));
}

#[test]
fn a_leader_that_leaves_does_not_delay_its_challenger() {
    let verdict = |leaves: bool| {
        let mut contest = led_by_a(3, |_| {});
        contest.enter(&SCORES, &[B, C]);
        contest.run(4, &SCORES);
        let leaving = leaves.then(|| contest.of_hotkey(A, Operation::Deregister));
        contest.run_with(&SCORES, leaving.as_slice());
        contest.run(12, &SCORES);
        assert_eq!((contest.status(B), contest.status(C)), (Leading, Lost));
        contest.state.leader().unwrap().since
    };
    assert_eq!(verdict(true), verdict(false));
}

#[test]
fn former_leaders_are_paid_without_being_evaluated() {
    let mut contest = led_by_a(2, |manifest| payout(manifest).shares = [800_000, 200_000, 0, 0]);
    contest.enter(&SCORES, &[B]);
    contest.run(12, &SCORES);
    assert_eq!(contest.state.contestants(), [Uid::new(B)]);
    assert_eq!((contest.paid(A), contest.paid(B)), (10, 40));
}

#[test]
fn every_one_of_a_hundred_submissions_gets_its_trial_within_the_bound() {
    let mut contest = led_by_a(101, |_| {});
    let rules = contest.state.hyperparameters().extensions.competition.unwrap();
    let entries: Vec<_> = (B..B + 100).map(|miner| contest.submit(miner, 2)).collect();
    contest.run_with(&SCORES, &entries);
    let (recorded, mut started) = (contest.state.epoch().get(), BTreeMap::new());
    // Every submission is as good as the leader's, so no trial ends early.
    while started.len() < 100 {
        contest.run_each(1, |_, _| Some(1));
        for uid in contest.state.contestants().into_iter().skip(1) {
            started.entry(uid).or_insert(contest.state.next_epoch().get() - recorded);
        }
    }
    for (ahead, wait) in (0..).zip(started.values()) {
        assert_eq!(*wait, rules.longest_wait(6, ahead, 0), "with {ahead} ahead");
    }
}

#[test]
fn fewer_trials_by_revision_return_the_last_to_the_queue() {
    let mut contest = led_by_a(3, |_| {});
    contest.enter(&SCORES, &[B, C]);
    contest.adopt(&SCORES, &[("competition.trials", 1)]);
    assert_eq!((contest.status(B), contest.status(C)), (OnTrial, Queued));
}

#[test]
fn pruning_takes_unqueued_uids_then_the_newest_entry_and_never_a_contestant() {
    let mut contest = led_by_a(4, |manifest| {
        (competition(manifest).trials, payout(manifest).hold) = (1, 12);
        manifest.hyperparameters.max_allowed_uids = 8;
    });
    contest.enter(&SCORES, &[B, D]);
    assert_eq!(contest.state.prunable(), Some(Uid::new(C)));
    contest.enter(&SCORES, &[C]);
    assert_eq!(contest.state.prunable(), Some(Uid::new(C)));
    let newcomers: Vec<_> = (20..23)
        .map(|number| contest.subnet.register(number, Role::Miner, contest.state.head(), 1))
        .collect();
    let outcomes = contest.run_with(&SCORES, &newcomers);
    assert_eq!(outcomes.iter().filter(|outcome| **outcome == Outcome::Applied).count(), 2);
    assert_eq!(contest.state.submissions().keys().map(|uid| uid.get()).collect::<Vec<_>>(), [A, B]);
}

#[test]
fn a_submission_needs_a_competition_a_miner_a_size_within_the_limit_and_enough_work() {
    let refusal = |contest: &Contest, item| admissible(&contest.state, &item).unwrap_err();
    let live = Contest::live(1, |_| {});
    let none = Inadmissible::Extension(Refusal::NoCompetition);
    assert_eq!(refusal(&live, live.submit(A, 1)), none);

    let mut contest = Contest::of_submissions(3, |manifest| competition(manifest).work = 4_096);
    let (commitment, size) = (Digest::ZERO, (256 << 20) + 1);
    let large = Operation::Submit { commitment, size, pow_nonce: 0 };
    assert_eq!(refusal(&contest, contest.of_hotkey(A, large)).name(), "submission_size");
    let outcomes = contest.run_with(&[], &[contest.submit(0, 1), contest.submit(A, 1)]);
    assert_eq!(outcomes, [failed(Refusal::NotMiner), Outcome::Applied]);
    let lazy = contest.subnet.submit(B, 0, 1, 1);
    assert_eq!(refusal(&contest, lazy), Inadmissible::LittleWork { difficulty: 6_400 });
}

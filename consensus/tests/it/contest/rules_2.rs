//! What `rules = 2` changes in the leader rule. Scores are thousandths.

use ganglion_consensus::ledger::SubmissionStatus::{self, Leading, Lost, OnTrial};
use ganglion_consensus::ledger::admissible;
use ganglion_types::extensions::Rules;
use ganglion_types::{Manifest, Operation, Role, Sheet, Uid, WeightReveal};

use super::{A, B, C, Contest, D, competition, payout};

/// A competition with a `hold` of 24, in which A has won with a score of 0.5.
pub(super) fn led_by_a(rules: Rules, miners: usize, change: impl FnOnce(&mut Manifest)) -> Contest {
    let mut contest = Contest::of_submissions(miners, |manifest| {
        (manifest.hyperparameters.extensions.rules, payout(manifest).hold) = (rules, 24);
        change(manifest);
    });
    assert_eq!(contest.trial(A, |_| (500, 0)).0, Leading);
    contest
}

impl Contest {
    /// Runs the trial of `miner`, with its and the leader's scores by round. Returns the verdict
    /// and the counted epochs.
    pub(super) fn trial(
        &mut self,
        miner: u16,
        scores: impl Fn(u64) -> (u64, u64),
    ) -> (SubmissionStatus, u16) {
        self.enter(&[], &[miner]);
        self.run(1, &[]);
        for round in 0..40 {
            let (own, leader) = scores(round);
            self.run_each(1, |_, uid| Some(if uid == miner { own } else { leader }));
            if self.status(miner) != OnTrial {
                break;
            }
        }
        (self.status(miner), self.state.submissions()[&Uid::new(miner)].epochs)
    }
}

#[test]
fn a_lower_mean_score_wins_only_under_the_old_rules() {
    let crashes: fn(u64) -> _ = |round| (if round % 3 == 2 { 0 } else { 640 }, 500);
    let better_in_hard_rounds = |round| if round % 3 == 2 { (600, 900) } else { (100, 50) };
    for scores in [crashes, better_in_hard_rounds] {
        let verdict = |rules| led_by_a(rules, 2, |_| {}).trial(B, scores).0;
        assert_eq!([Rules::V1, Rules::V2].map(verdict), [Leading, Lost]);
    }
}

#[test]
fn a_mean_score_that_is_barely_higher_does_not_win() {
    let mut contest = led_by_a(Rules::V2, 2, |_| {});
    let verdict = contest.trial(B, |round| (if round % 8 == 2 { 90 } else { 560 }, 500));
    assert_eq!(verdict, (Lost, 24));
}

#[test]
fn clear_trials_end_early_and_certify_their_scores() {
    let mut contest = led_by_a(Rules::V2, 2, |_| {});
    assert_eq!(contest.trial(B, |_| (0, 500)), (Lost, 4));
    assert_eq!(contest.trial(B, |round| (400 + round * 9, 400 + round * 9)), (Lost, 12));
    assert_eq!(contest.trial(B, |round| (450 + round % 2 * 100, 500)), (Lost, 24));
    assert_eq!(contest.trial(B, |_| (900, 500)), (Leading, 12));
    let scores = contest.state.leader().unwrap().scores.unwrap();
    assert_eq!((scores.own, scores.leader), (900_000, 500_000));
    contest.run(2, &[(B, 100)]);
    assert_eq!(contest.state.leader_score(), Some(800_000));
}

#[test]
fn a_leader_survives_a_short_failure_and_not_a_lasting_one() {
    let mut contest = led_by_a(Rules::V2, 2, |_| {});
    assert_eq!(contest.trial(B, |round| (500, if round < 3 { 0 } else { 500 })), (Lost, 12));
    let slowed = |round| (350, if round < 12 { 250 } else { 500 });
    assert_eq!(contest.trial(B, slowed), (Lost, 24));
    assert_eq!(contest.trial(B, |_| (900, 0)), (Leading, 24));
}

#[test]
fn a_minority_decides_no_trial() {
    for (cartel, honest, expected) in [((0, 1_000), 600, Leading), ((1_000, 0), 500, Lost)] {
        let mut contest = led_by_a(Rules::V2, 2, |_| {});
        contest.enter(&[], &[B]);
        contest.run_each(14, |validator, uid| {
            let (own, leader) = if validator == 0 { cartel } else { (honest, 500) };
            Some(if uid == B { own } else { leader })
        });
        assert_eq!(contest.status(B), expected);
    }
}

#[test]
fn scores_must_be_committed_canonical_and_match_the_weights() {
    let refusal = |rules, change: fn(&mut WeightReveal)| {
        let mut contest = led_by_a(rules, 2, |_| {});
        let [commit, reveal] = contest.with_scores(0, &[(A, 500), (B, 250)], change);
        contest.close(&[commit]);
        admissible(&contest.state, &reveal).err().map(|reason| reason.name())
    };
    assert_eq!([Rules::V1, Rules::V2].map(|rules| refusal(rules, |_| {})), [Some("sheet"), None]);
    let changes: [fn(&mut WeightReveal); 3] = [
        |reveal| reveal.sheet[0] = 1,
        |reveal| reveal.entries[1].1 += 1,
        |reveal| {
            reveal.sheet.push(0);
            reveal.score_root = Sheet::root(&reveal.sheet);
        },
    ];
    assert_eq!(changes.map(|change| refusal(Rules::V2, change)), [Some("sheet"); 3]);
}

#[test]
fn a_revision_of_a_limit_or_of_the_rules_restarts_trials() {
    let (limit, scores) = (("competition.processes", 9), [(A, 500), (B, 900)]);
    for (rules, change, restarts) in [
        (Rules::V1, limit, false),
        (Rules::V2, limit, true),
        (Rules::V1, ("rules", 2), true),
        (Rules::V2, ("competition.work", 2), false),
    ] {
        let mut contest = led_by_a(rules, 2, |_| {});
        contest.enter(&scores, &[B]);
        contest.run(4, &scores);
        contest.adopt(&scores, &[change]);
        // This reveals an evaluation from before the revision.
        contest.run(1, &scores);
        assert_eq!(contest.standings().challenger.unwrap().epochs == 0, restarts, "{change:?}");
        contest.run(24, &scores);
        assert_eq!(contest.leader(), Some(B));
    }
}

#[test]
fn a_leader_that_leaves_or_submits_again_takes_no_share_from_its_predecessor() {
    for leaves in [true, false] {
        let shares = |manifest: &mut Manifest| payout(manifest).shares = [700_000, 300_000, 0, 0];
        let mut contest = led_by_a(Rules::V2, 3, shares);
        assert_eq!(contest.trial(B, |_| (900, 500)).0, Leading);
        let scores = [(B, 900), (C, 900)];
        contest.enter(&scores, &[C]);
        if leaves {
            contest.run_with(&scores, &[contest.of_hotkey(B, Operation::Deregister)]);
        } else {
            contest.enter(&scores, &[B]);
            assert_eq!(contest.state.queue(), [C, B].map(Uid::new));
        }
        assert_eq!(contest.leader(), None);
        contest.run(30, &scores);
        assert_eq!([A, B, C].map(|uid| contest.paid(uid)), [15, 0, 35]);
    }
}

#[test]
fn validators_that_are_out_of_step_still_choose_a_live_leader() {
    let leader = |rules| {
        let mut contest =
            Contest::live(1, |manifest| manifest.hyperparameters.extensions.rules = rules);
        for turn in 0..16 {
            contest.run_each(1, |validator, _| (validator == turn % 4).then_some(1));
        }
        contest.leader()
    };
    assert_eq!([Rules::V1, Rules::V2].map(leader), [None, Some(A)]);
}

#[test]
fn a_newcomer_outlasts_the_end_of_a_queue_that_fills_the_subnet() {
    let pruned = |rules| {
        let mut contest = led_by_a(rules, 9, |manifest| {
            competition(manifest).trials = 1;
            manifest.hyperparameters.max_allowed_uids = 14;
        });
        contest.enter(&[(A, 500), (B, 500)], &[B, C, 8, 9, 10, 11, 12, D]);
        contest.close(&[contest.subnet.register(20, Role::Miner, contest.state.head(), 1)]);
        (0..5).for_each(|_| contest.close(&[]));
        contest.state.prunable().map(Uid::get)
    };
    assert_eq!([Rules::V1, Rules::V2].map(pruned), [Some(13), Some(D)]);
}

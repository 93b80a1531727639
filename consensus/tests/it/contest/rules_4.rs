//! Short trials under `rules = 4`; `sim/src/leader/promises.rs` has long ones. Scores are thousandths.

use ganglion_consensus::ledger::SubmissionStatus::{Leading, Lost, OnTrial};
use ganglion_types::Uid;
use ganglion_types::extensions::Rules;

use super::rules_2::led_by_a;
use super::{A, B, C, Contest, D, competition};

fn contest() -> Contest {
    led_by_a(Rules::V4, 4, |manifest| competition(manifest).trials = 1)
}

/// Runs until the trial of `miner`, whose scores alternate, is decided.
fn finish(contest: &mut Contest, miner: u16, leader: u64, scores: [u64; 2]) {
    for own in scores.repeat(400) {
        if contest.status(miner).is_pending() {
            contest.run(1, &[(A, leader), (miner, own)]);
        }
    }
}

#[test]
fn a_bound_entry_binds_its_late_copy_but_not_the_miner_that_had_the_score_first() {
    let mut contest = contest();
    contest.enter(&[], &[B, C]);
    finish(&mut contest, B, 500, [920, 120]);

    contest.run_with(&[(A, 500), (C, 520)], &[contest.submit(B, 8), contest.submit(D, 9)]);
    finish(&mut contest, C, 500, [520; 2]);
    assert_eq!(contest.status(C), Lost);

    let row = |uid| &contest.state.submissions()[&Uid::new(uid)];
    assert_eq!([B, D].map(|uid| row(uid).unproven_score), [0, row(C).scores.unwrap().own]);
}

#[test]
fn a_leader_raises_no_bar_by_scoring_badly_for_a_while() {
    let mut contest = contest();
    contest.enter(&[], &[B, C]);
    finish(&mut contest, B, 50, [92, 12]);
    finish(&mut contest, C, 500, [520; 2]);
    assert_eq!(contest.leader(), Some(C));
}

#[test]
fn hard_rounds_do_not_defeat_an_entry_that_must_beat_an_unproven_score() {
    let mut contest = contest();
    contest.enter(&[], &[B, C]);
    finish(&mut contest, B, 500, [920, 120]);
    assert!(contest.state.submissions()[&Uid::new(C)].unproven_score > 505_000);
    contest.run(12, &[(A, 200), (C, 240)]);
    finish(&mut contest, C, 500, [600; 2]);
    assert_eq!(contest.leader(), Some(C));
}

#[test]
fn clear_trials_end_early() {
    let mut contest = contest();
    assert_eq!(contest.trial(B, |_| (0, 500)), (Lost, 4));
    assert_eq!(contest.trial(B, |_| (500, 500)), (Lost, 29));
    assert_eq!(contest.trial(B, |_| (900, 600)), (Leading, 12));
}

#[test]
fn a_score_below_the_leaders_record_wins_only_from_hold_on() {
    assert_eq!(contest().trial(B, |_| (400, 0)), (Leading, 24));
}

#[test]
fn a_narrow_lead_in_noisy_scores_needs_more_than_hold() {
    let mut contest = contest();
    assert_eq!(contest.trial(B, |round| (420 + round % 2 * 200, 500)), (OnTrial, 39));
    assert_eq!(contest.standings().hold, 768);
}

#[test]
fn the_margin_is_at_most_a_tenth_of_the_remaining_error() {
    for (score, margin) in [(900, 10_000), (992, 806), (1_000, 0)] {
        let mut contest = contest();
        assert_eq!(contest.trial(B, |_| (score, 500)).0, Leading);
        assert_eq!(contest.state.margin(), margin);
    }
}

#[test]
fn an_unproven_score_binds_the_queue_until_the_leader_or_the_task_changes() {
    for is_revised in [false, true] {
        let mut contest = contest();
        contest.enter(&[], &[B, C, D]);
        finish(&mut contest, B, 500, [920, 120]);
        let to_beat = |contest: &Contest| contest.state.submissions()[&Uid::new(D)].unproven_score;
        let unproven = contest.state.submissions()[&Uid::new(B)].scores.unwrap().own;
        assert!(unproven > 505_000 && to_beat(&contest) == unproven, "{unproven}");

        if is_revised {
            contest.adopt(&[], &[("competition.processes", 32)]);
        } else {
            contest.run(14, &[(A, 500), (C, 900)]);
            assert_eq!(contest.leader(), Some(C));
        }
        assert_eq!(to_beat(&contest), 0);
    }
}

#[test]
fn raising_the_rules_restarts_a_second_trial() {
    let scores = [(A, 500), (B, 600)];
    let mut contest = led_by_a(Rules::V3, 2, |_| {});
    contest.enter(&[], &[B]);
    contest.run(16, &scores);
    assert!(contest.state.submissions()[&Uid::new(B)].is_second_trial);

    contest.adopt(&scores, &[("rules", 4)]);
    contest.run(30, &scores);
    let row = &contest.state.submissions()[&Uid::new(B)];
    assert_eq!((row.status, row.epochs, row.is_second_trial), (Leading, 28, false));
}

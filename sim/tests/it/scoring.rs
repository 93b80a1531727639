//! The search among miners' strategies and failing scorers. The `slow` tests run more seeds.

use ganglion_sim::scoring::{check, trace};

/// Runs every fourth seed, because the seeds take turns in what they simulate.
fn assert_seeds_pass(first: u64) {
    let seeds = (first..if crate::SLOW { 1_000 } else { 4 }).step_by(4);
    for seed in seeds {
        if let Err(violation) = check(seed) {
            panic!("seed {seed}: {violation}\n{}", trace(seed));
        }
    }
}

#[test]
fn harmful_answers_break_no_invariant() {
    assert_seeds_pass(0);
}

#[test]
fn absent_miners_break_no_invariant() {
    assert_seeds_pass(1);
}

#[test]
fn failing_scorers_break_no_invariant() {
    assert_seeds_pass(2);
}

#[test]
fn all_three_together_break_no_invariant() {
    assert_seeds_pass(3);
}

#[test]
fn damage_outages_least_scores_weigh_lazy_loading_and_forks_break_no_invariant() {
    for seed in [4, 9, 12, 16, 21, 48, 52, 114] {
        assert_eq!(check(seed), Ok(()), "{}", trace(seed));
    }
}

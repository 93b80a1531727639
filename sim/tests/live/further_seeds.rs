//! Continues the seeds of `tests/it`, which runs only the first few to keep `cargo test` quick.

use ganglion_sim::{lag, scoring, twins};

#[test]
fn no_miner_pays_for_a_validators_lag() {
    for seed in 5..11 {
        assert_eq!(lag::check(seed), Ok(()), "seed {seed}");
    }
}

#[test]
fn twins_never_resume_together_and_one_of_them_signs() {
    for seed in 4..16 {
        assert_eq!(twins::check(seed), Ok(()), "seed {seed}");
    }
}

#[test]
fn answers_that_break_make_task_or_silently_zero_scores_break_no_invariant() {
    for seed in [28, 31] {
        assert_eq!(scoring::check(seed), Ok(()), "{}", scoring::trace(seed));
    }
}

#[test]
fn a_canary_that_poisons_the_scorer_gets_no_other_miner_suspended() {
    assert_eq!(scoring::check(4_231), Ok(()), "{}", scoring::trace(4_231));
}

//! Finds the answers that use up a round's time although none stalls the scorer.

use super::Clock;

/// An answer stalls the scorer only if it takes this many times as long as the control.
pub(super) const SLOWNESS: u64 = 8;

/// An answer that the scorer handled alone, ordered by the time that this took.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Passed {
    pub(super) took_ms: u64,
    pub(super) miner: usize,
    pub(super) score: i64,
    /// Whether it can serve as a control.
    pub(super) earns: bool,
}

/// Whether an answer takes half of the scoring time, and much longer than the control.
pub(super) const fn is_excessive(answer: &Passed, control: Passed, clock: Clock) -> bool {
    answer.took_ms >= clock.scoring_ms / 2 && control.took_ms <= answer.took_ms / SLOWNESS
}

/// Returns the slowest answers, slowest first, if `answers` together take a quarter of `time_ms`.
/// Those under half as slow are left to a later search, in case that is still needed.
pub(super) fn slowest(mut answers: Vec<Passed>, control: Passed, time_ms: u64) -> Vec<Passed> {
    if total_ms(&answers) < time_ms / 4 {
        return Vec::new();
    }
    answers.sort_unstable_by(|a, b| b.cmp(a));

    let longest_ms = answers.first().map_or(0, |answer| answer.took_ms);
    let least_ms = control.took_ms.max(1).saturating_mul(2).max(longest_ms / 2);
    answers.retain(|answer| answer.took_ms >= least_ms);
    answers
}

pub(super) fn total_ms(answers: &[Passed]) -> u64 {
    answers.iter().map(|answer| answer.took_ms).fold(0, u64::saturating_add)
}

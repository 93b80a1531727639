//! The timing of the phases of an epoch (`docs/spec/epoch.md`).
//!
//! ```text
//! window opens                commit   batches    weights          deadline
//!   │ tasks … answers …         │ margin │ scoring   │ … gossip …      │ lists, agreement, commit
//!   ├───────────────────────────┼────────┼───────────┼─────────────────┼──────────────► next window
//!   0                          .35      .40         .60         1 - agreement         (of the length)
//! ```

use ganglion_types::Phases;

/// A reading of both clocks, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Now {
    /// Monotonic time since an arbitrary fixed point; never decreases.
    pub mono: u64,
    /// Unix time; may jump.
    pub wall: u64,
}

/// Lengths of the phases of one subnet, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// Epoch length.
    pub epoch: u64,
    /// Time from the opening of the window until miners commit, a margin before `commit_deadline`.
    pub commit: u64,
    /// Time from the opening of the window until the last moment at which a miner's commit counts.
    pub commit_deadline: u64,
    /// Time from the opening of the window until miners send their answers.
    pub batches: u64,
    /// Time from the opening of the window until the last moment at which answers count.
    pub score: u64,
    /// Time from the opening of the window until validators publish weights.
    pub weights: u64,
    /// Minimum length of a window.
    pub least_window: u64,
    /// Time to wait for the remaining inclusion lists once a quorum of them has arrived.
    pub grace: u64,
    /// Proposal timeout of round 0.
    pub propose: u64,
    /// Vote timeouts of round 0.
    pub vote: u64,
    /// Growth of timeouts per round.
    pub delta: u64,
    /// Base interval for resending messages while the epoch is undecided.
    pub resend: u64,
}

impl Schedule {
    /// Computes the schedule from the epoch length and the manifest's phases. Every phase lasts at
    /// least 10 ms.
    #[must_use]
    pub fn new(epoch_ms: u64, phases: &Phases) -> Self {
        let part = |thousandths: u16| (epoch_ms.saturating_mul(thousandths.into()) / 1_000).max(10);

        let commit_deadline = part(phases.commit_deadline);
        let margin = part(phases.margin);
        let batches = commit_deadline.saturating_add(margin);
        let weights = part(phases.weights);
        Self {
            epoch: epoch_ms,
            commit: commit_deadline.saturating_sub(margin),
            commit_deadline,
            batches,
            score: batches.midpoint(weights),
            weights,
            least_window: part(phases.least_window),
            grace: part(phases.grace),
            propose: part(phases.propose),
            vote: part(phases.vote),
            delta: part(phases.delta),
            resend: part(50).max(100),
        }
    }

    /// The time between the commit deadline and the reveals, and between the commits and that deadline.
    pub(crate) const fn margin(&self) -> u64 {
        self.batches.saturating_sub(self.commit_deadline)
    }

    /// Returns the next deadline on the monotonic clock: one epoch length after `lists_held`, the
    /// time at which inclusion lists from more than 1/3 of stake had arrived for the epoch just
    /// closed. The deadline is never earlier than `least_window` after `decided`.
    #[must_use]
    pub fn next_deadline(&self, lists_held: Option<u64>, decided: u64) -> u64 {
        let least = decided.saturating_add(self.least_window);
        lists_held.map_or(least, |held| held.saturating_add(self.epoch).max(least))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_decision_still_leaves_the_minimum_window() {
        let schedule = Schedule::new(10_000, &Phases::default());
        assert_eq!(schedule.next_deadline(Some(1_000), 1_300), 11_000);
        assert_eq!(schedule.next_deadline(Some(1_000), 9_000), 15_500);
        assert_eq!(schedule.next_deadline(None, 9_000), 15_500);
    }

    #[test]
    fn phases_follow_each_other_at_the_shortest_epoch() {
        let s = Schedule::new(2_000, &Phases::default());
        let order =
            [s.commit, s.commit_deadline, s.batches, s.score, s.weights, s.least_window, s.epoch];
        assert!(order.is_sorted_by(|a, b| a < b), "{order:?}");
        assert!(s.least_window + s.grace + s.propose < s.epoch);
    }
}

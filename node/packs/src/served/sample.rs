//! Selects which of a miner's answers in a round are verified, and scores the rest.
//!
//! The node passes tasks in a secret random order, so a miner's first answers are a random sample.
//! One rejection costs the whole round. A miner that fakes the share `q` of its answers raises its
//! score by `1/(1-q)` and passes with probability `(1-q)^verify`, so it gains nothing.

use ganglion_worker::protocol::Rejection;

use super::scorer::Verdict;

/// One miner's verification results in the current round.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sample {
    checked: u32,
    passed: u32,
    disqualified: bool,
}

impl Sample {
    pub(super) const fn needs_more(self, verify: u32) -> bool {
        !self.disqualified && self.checked < verify
    }

    /// Returns the score of an unverified answer: the share of verified answers that passed. A
    /// miner therefore gains nothing from answers that the reference cannot process.
    pub(super) fn credit(self) -> f64 {
        if self.disqualified {
            0.0
        } else {
            f64::from(self.passed) / f64::from(self.checked.max(1))
        }
    }

    /// Records a verdict, and returns the answer's score or its rejection.
    pub(super) fn record(&mut self, uid: u16, verdict: Verdict) -> Result<f64, Rejection> {
        self.checked += 1;
        self.passed += u32::from(verdict == Verdict::Passed);
        self.disqualified |= matches!(verdict, Verdict::Rejected(_));
        match verdict {
            Verdict::Passed => Ok(1.0),
            Verdict::Rejected(reason) => Err(Rejection { uid, reason, disqualify: true }),
            Verdict::Unreadable(reason) => Err(Rejection { uid, reason, disqualify: false }),
        }
    }
}

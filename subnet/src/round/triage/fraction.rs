//! Shares of a duration, without floats.

/// A share of a duration. Most thresholds are shares, so that they fit epochs of any length.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fraction {
    numerator: u64,
    denominator: u64,
}

impl Fraction {
    pub(super) const fn new(numerator: u64, denominator: u64) -> Self {
        Self { numerator, denominator }
    }

    /// Returns this share of `ms`, rounded down.
    pub(super) fn of(self, ms: u64) -> u64 {
        ms.saturating_mul(self.numerator).checked_div(self.denominator).unwrap_or(0)
    }
}

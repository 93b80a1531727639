//! A validator's cross-marking factor and its measures, as a part of result and metagraph rows.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::states::MarkingState;

/// The headroom below which an operator is warned. The alert rules use the same value.
const LOW_HEADROOM: f64 = 0.5;

/// A validator's cross-marking result for one epoch. Fractions are out of 65535.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MarkingReport {
    /// `warming_up`, `exempt`, `suspended`, `observed` or `enforced`. The factor multiplies the
    /// dividend only if the status is `enforced`.
    #[schema(value_type = String)]
    pub status: MarkingState,
    /// The published factor: `measured_factor` if the status is `observed` or `enforced`, else 1.
    pub factor: u16,
    /// The factor computed from agreement and coverage, regardless of the status.
    pub measured_factor: u16,
    /// Moving average of the share of its own tasks that the validator scored.
    pub completion: u16,
    /// How well the validator's scores match those of other validators for the same answers.
    pub agreement: MarkingMeasure,
    /// How much of the validator's scoring could be compared with that of others.
    pub coverage: MarkingMeasure,
    /// Explanation of the factor, with suggestions for the operator if it is low.
    pub reason: String,
}

/// A validator's agreement or coverage, with the expected values. Fractions are out of 65535.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MarkingMeasure {
    /// The value for the validator's own tasks: the median over the validators that marked them;
    /// null if unknown.
    pub as_author: Option<u16>,
    /// The value for the validator's marking: the median over the validators whose tasks it marked;
    /// null if unknown.
    pub as_marker: Option<u16>,
    /// The expected value: the median over all validators of the lower of `as_author` and
    /// `as_marker`, but at least the subnet's minimum.
    pub standard: u16,
    /// The lowest value that still gives a factor of 1.
    pub floor: u16,
}

impl MarkingReport {
    /// Returns the factor that multiplied the dividend: 1 unless the status is `enforced`.
    #[must_use]
    pub fn applied_factor(&self) -> u16 {
        if self.status == MarkingState::Enforced { self.factor } else { u16::MAX }
    }

    /// Returns the lower [headroom](MarkingMeasure::headroom) of the two measures; 1 if both are
    /// unknown.
    #[must_use]
    pub fn headroom(&self) -> f64 {
        let known =
            [self.agreement, self.coverage].into_iter().filter_map(|measure| measure.headroom());
        known.reduce(f64::min).unwrap_or(1.0)
    }

    /// Returns whether a measure is nearer to its floor than to its standard, or below the floor.
    #[must_use]
    pub fn has_low_headroom(&self) -> bool {
        self.headroom() < LOW_HEADROOM
    }
}

impl MarkingMeasure {
    /// Returns the lower of `as_author` and `as_marker`; `None` if both are unknown.
    #[must_use]
    pub fn standing(&self) -> Option<u16> {
        self.as_author.into_iter().chain(self.as_marker).min()
    }

    /// Returns `(standing − floor) / (standard − floor)`: 1 at the standard, 0 where the factor
    /// starts to fall, and −1 where it reaches 0. `None` if the standing is unknown or the standard
    /// is 0.
    #[must_use]
    pub fn headroom(&self) -> Option<f64> {
        let allowance = self.standard.checked_sub(self.floor).filter(|steps| *steps > 0)?;
        Some((f64::from(self.standing()?) - f64::from(self.floor)) / f64::from(allowance))
    }
}

/// Formats a fraction of 65535 with three decimals. No value is rounded to `0` or `1`.
#[must_use]
pub fn show_fraction(value: u16) -> String {
    match value {
        0 => "0".into(),
        u16::MAX => "1".into(),
        _ => format!("0.{:03}", ((u32::from(value) * 1_000 + 32_767) / 65_535).clamp(1, 999)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headroom_is_one_at_the_standard_and_zero_at_the_floor() {
        let headroom = |as_author, as_marker| {
            MarkingMeasure { as_author, as_marker, standard: 50_000, floor: 40_000 }.headroom()
        };
        assert_eq!(headroom(None, None), None);
        assert_eq!(headroom(Some(50_000), None), Some(1.0));
        assert_eq!(headroom(Some(60_000), Some(45_000)), Some(0.5));
        assert_eq!(headroom(Some(40_000), Some(60_000)), Some(0.0));
        assert_eq!(headroom(None, Some(30_000)), Some(-1.0));
        let free = MarkingMeasure { as_author: Some(0), as_marker: None, standard: 0, floor: 0 };
        assert_eq!(free.headroom(), None);
    }

    #[test]
    fn a_fraction_is_not_rounded_to_zero_or_one() {
        let shown = [0, 1, 32_768, 65_534, 65_535].map(show_fraction);
        assert_eq!(shown, ["0", "0.001", "0.500", "0.999", "1"]);
    }
}

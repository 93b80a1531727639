//! A validator's factor and its reasons, as a part of its result row.

use ganglion_types::{inject, proto};

use super::{ONE, fraction};

/// Whether a validator's factor is applied and, if not, the reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkingStatus {
    /// The validator's first comparison was fewer than `warm_up` epochs ago, or has not happened
    /// yet.
    WarmingUp,
    /// The validator has at least a third of the active stake.
    Exempt,
    /// Half of the active stake would have factor 0, so marking does not work in this subnet.
    Suspended,
    /// The factor is published but not applied, because `enforce` is false.
    Observed,
    /// The factor multiplies the validator's dividend.
    Enforced,
}

impl MarkingStatus {
    /// Every status, ordered by number.
    pub const ALL: [Self; 5] =
        [Self::WarmingUp, Self::Exempt, Self::Suspended, Self::Observed, Self::Enforced];

    /// The number on the wire.
    #[must_use]
    pub const fn number(self) -> u32 {
        match self {
            Self::WarmingUp => 1,
            Self::Exempt => 2,
            Self::Suspended => 3,
            Self::Observed => 4,
            Self::Enforced => 5,
        }
    }

    /// The name in the API and in metrics.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::WarmingUp => "warming_up",
            Self::Exempt => "exempt",
            Self::Suspended => "suspended",
            Self::Observed => "observed",
            Self::Enforced => "enforced",
        }
    }
}

/// A validator's agreement or coverage, with the thresholds that it is judged by. Fractions are out
/// of 65535.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Measure {
    /// The stake-weighted median over the validators that mark its tasks; `None` if unknown.
    pub as_author: Option<u16>,
    /// The stake-weighted median over the validators whose tasks it marks; `None` if unknown.
    pub as_marker: Option<u16>,
    /// The stake-weighted median standing of the active members, or the minimum standard if higher.
    pub standard: u16,
    /// The lowest standing with factor 1.
    pub floor: u16,
}

impl Measure {
    /// The lower of `as_author` and `as_marker`; `None` if both are unknown.
    #[must_use]
    pub fn standing(&self) -> Option<u16> {
        self.as_author.into_iter().chain(self.as_marker).min()
    }

    /// The factor for this measure, out of 65535. It is 1 for a standing that is unknown or at
    /// least the floor, and falls linearly to 0 at twice the floor's distance below the standard.
    #[must_use]
    pub fn factor(&self) -> u16 {
        let shortfall = self.floor.saturating_sub(self.standing().unwrap_or(ONE));
        let allowance = self.standard.saturating_sub(self.floor);
        ONE.saturating_sub(fraction(shortfall.into(), allowance.into()).unwrap_or(0))
    }

    fn to_proto(self) -> proto::Measure {
        proto::Measure {
            as_author: self.as_author.map(u32::from),
            as_marker: self.as_marker.map(u32::from),
            standard: self.standard.into(),
            floor: self.floor.into(),
        }
    }

    fn from_proto(proto: proto::Measure) -> Option<Self> {
        Some(Self {
            as_author: proto.as_author.map(u16::try_from).transpose().ok()?,
            as_marker: proto.as_marker.map(u16::try_from).transpose().ok()?,
            standard: proto.standard.try_into().ok()?,
            floor: proto.floor.try_into().ok()?,
        })
    }
}

/// The cross-marking result of one validator in an epoch. Fractions are out of 65535.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Assessment {
    /// Whether the factor is applied.
    pub status: MarkingStatus,
    /// The factor on the validator's dividend; 1 unless the status is observed or enforced.
    pub factor: u16,
    /// The moving average of the share of its own tasks that the validator scored.
    pub completion: u16,
    /// How well the validator's scores match those of other validators for the same answers.
    pub agreement: Measure,
    /// The share of the validator's work that could be compared.
    pub coverage: Measure,
}

impl Assessment {
    /// The factor that the measures give, whatever the status.
    #[must_use]
    pub fn measured_factor(&self) -> u16 {
        self.agreement.factor().min(self.coverage.factor())
    }

    /// The factor that multiplies the dividend: 1 unless the status is enforced.
    #[must_use]
    pub fn applied_factor(&self) -> u16 {
        let is_applied = self.status == MarkingStatus::Enforced;
        inject!(Bug::ObservedFactorApplied, is_applied = true);
        if is_applied { self.factor } else { ONE }
    }

    /// Converts the assessment to its protobuf message.
    #[must_use]
    pub fn to_proto(self) -> proto::Assessment {
        proto::Assessment {
            status: self.status.number(),
            factor: self.factor.into(),
            completion: self.completion.into(),
            agreement: Some(self.agreement.to_proto()),
            coverage: Some(self.coverage.to_proto()),
        }
    }

    /// Converts from the protobuf message; `None` if a field is missing or out of range.
    #[must_use]
    pub fn from_proto(proto: proto::Assessment) -> Option<Self> {
        Some(Self {
            status: MarkingStatus::ALL
                .into_iter()
                .find(|status| status.number() == proto.status)?,
            factor: proto.factor.try_into().ok()?,
            completion: proto.completion.try_into().ok()?,
            agreement: Measure::from_proto(proto.agreement?)?,
            coverage: Measure::from_proto(proto.coverage?)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_factor_falls_linearly_below_the_floor() {
        let factor = |as_author, as_marker| {
            Measure { as_author, as_marker, standard: 50_000, floor: 40_000 }.factor()
        };
        assert_eq!(factor(None, None), ONE);
        assert_eq!(factor(Some(40_000), Some(ONE)), ONE);
        assert_eq!(factor(Some(ONE), Some(35_000)), 32_768);
        assert_eq!(factor(Some(30_000), None), 0);
        assert_eq!(factor(None, Some(0)), 0);
    }
}

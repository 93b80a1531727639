//! The table `[marking]` of a manifest.

use crate::codec::{self, Canonical, DecodeError};
use crate::parameters::declared_default;
use crate::proto;

/// The parameters of cross-marking. Fractions are in millionths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Marking {
    /// Number of other validators' tasks that each validator scores per epoch; 0 disables marking.
    pub marks: u16,
    /// How far a validator's agreement may be below the standard (the stake-weighted median)
    /// without a penalty.
    pub tolerance: u32,
    /// How far a validator's coverage may be below the standard without a penalty.
    pub slack: u32,
    /// The lower bound of the standard of agreement.
    pub least_agreement: u32,
    /// Number of epochs for which a new validator's dividend factor is fixed at 1.
    pub warm_up: u16,
    /// Whether factors are applied to dividends, or only published.
    pub enforce: bool,
    /// Whether sheets may carry service factors.
    pub service_factors: bool,
}

impl Marking {
    /// The values that apply to a subnet without a `[marking]` table.
    pub const OFF: Self = Self {
        marks: 0,
        tolerance: declared_default!("marking.tolerance"),
        slack: declared_default!("marking.slack"),
        least_agreement: declared_default!("marking.least_agreement"),
        warm_up: declared_default!("marking.warm_up"),
        enforce: declared_default!(flag "marking.enforce"),
        service_factors: declared_default!(flag "marking.service_factors"),
    };

    /// The upper bound of `max_validators` with marking, because the ledger keeps sums for every
    /// pair of validators.
    pub const VALIDATORS_MAX: u16 = 128;

    /// The defaults for batches of this size.
    #[must_use]
    pub fn for_batch(batch_size: u32) -> Self {
        Self {
            marks: Self::marks_max(batch_size).min(declared_default!("marking.marks")),
            ..Self::OFF
        }
    }

    /// The upper bound of `marks`, which limits a validator's extra scoring to a quarter of a
    /// batch.
    #[must_use]
    pub fn marks_max(batch_size: u32) -> u16 {
        u16::try_from(batch_size / 4).unwrap_or(u16::MAX)
    }

    /// The maximum number of uids for which a sheet fits in a reveal.
    #[must_use]
    pub fn uids_max(&self, batch_size: u32) -> usize {
        // Besides its scores, a column has a uid, three tags and a service factor.
        const COLUMN_EXTRA: usize = 9;
        const COLUMNS_BYTES: usize = super::SHEET_BYTES - 256;
        let lines = usize::try_from(batch_size.saturating_add(self.marks.into()));
        let column = lines.unwrap_or(usize::MAX).saturating_add(COLUMN_EXTRA);
        COLUMNS_BYTES.checked_div(column).unwrap_or(0)
    }
}

impl Canonical for Marking {
    type Proto = proto::Marking;

    fn to_proto(&self) -> proto::Marking {
        proto::Marking {
            marks: self.marks.into(),
            tolerance: self.tolerance,
            slack: self.slack,
            least_agreement: self.least_agreement,
            warm_up: self.warm_up.into(),
            enforce: self.enforce,
            service_factors: self.service_factors,
        }
    }

    fn from_proto(proto: proto::Marking) -> Result<Self, DecodeError> {
        Ok(Self {
            marks: codec::u16_field("marks", proto.marks)?,
            tolerance: proto.tolerance,
            slack: proto.slack,
            least_agreement: proto.least_agreement,
            warm_up: codec::u16_field("warm_up", proto.warm_up)?,
            enforce: proto.enforce,
            service_factors: proto.service_factors,
        })
    }
}

//! Optional rules of a subnet: `[payout]`, `[records]` and `[competition]`, and their operations
//! (`docs/spec/competitions.md`).
//!
//! Later rules are added here, so that the released types need no further fields or variants.

mod competition;
mod operation;
mod payout;

pub use competition::Competition;
pub use operation::{ExtensionOp, RECORD_NAME_BYTES, RECORD_VALUE_BYTES, is_record_name};
pub use payout::{MILLION, PayoutRules};

use crate::codec::{self, Canonical as _, DecodeError};
use crate::proto;

/// The optional tables of a manifest. The default has none, and adds no bytes to the subnet id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Extensions {
    /// The table `[payout]`.
    pub payout: Option<PayoutRules>,
    /// Records that one participant may have; 0 is off.
    pub records_per_uid: u16,
    /// The table `[competition]`.
    pub competition: Option<Competition>,
}

impl Extensions {
    /// The upper bound of [`Self::records_per_uid`].
    pub const RECORDS_MAX: u16 = 8;

    /// The table `[payout]`, if it changes how miners are paid.
    #[must_use]
    pub fn active_payout(&self) -> Option<PayoutRules> {
        self.payout.filter(|rules| rules.leader || rules.burn > 0)
    }

    /// The table `[payout]`, if the leader rule is on.
    #[must_use]
    pub fn leader_rule(&self) -> Option<PayoutRules> {
        self.payout.filter(|rules| rules.leader)
    }

    pub(crate) fn to_proto(self) -> Option<proto::Extensions> {
        (self != Self::default()).then(|| proto::Extensions {
            payout: self.payout.as_ref().map(PayoutRules::to_proto),
            records_per_uid: self.records_per_uid.into(),
            competition: self.competition.as_ref().map(Competition::to_proto),
        })
    }

    pub(crate) fn from_proto(proto: proto::Extensions) -> Result<Self, DecodeError> {
        Ok(Self {
            payout: proto.payout.map(PayoutRules::from_proto).transpose()?,
            records_per_uid: codec::u16_field("records_per_uid", proto.records_per_uid)?,
            competition: proto.competition.map(Competition::from_proto).transpose()?,
        })
    }
}

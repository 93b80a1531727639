//! Optional rules of a subnet, and their operations: `[payout]`, `[records]` and `[competition]`
//! (`docs/spec/competitions.md`), `[weights]` (`docs/spec/weights.md`), `[links]` (`docs/spec/links.md`),
//! `[committee]` and `[rewards]` (`docs/spec/seats.md`), and `[serving]` (`docs/spec/serving.md`).
//!
//! They mirror the protobuf messages of the same names, whose defaults encode to nothing.

mod competition;
mod lifecycle;
mod payout;
mod records;
pub(crate) mod rules;

pub use competition::Competition;
pub use lifecycle::{CommitteeRules, RewardRules};
pub use payout::{MILLION, PayoutRules};
pub use records::{RECORD_NAME_BYTES, RECORD_VALUE_BYTES, is_record_name};
pub use rules::Rules;

use crate::codec::{self, Canonical as _, DecodeError};
use crate::{Uid, proto};

/// The optional tables of a manifest. The default has none, and adds no bytes to the subnet id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Extensions {
    /// The table `[payout]`.
    pub payout: Option<PayoutRules>,
    /// Maximum number of records per participant; 0 disables records.
    pub records_per_uid: u16,
    /// The table `[competition]`.
    pub competition: Option<Competition>,
    /// Whether validators' own programs supply the weights, so that there are no rounds.
    pub external_weights: bool,
    /// Whether sr25519 hotkeys may be linked to the keys of nodes.
    pub links: bool,
    /// The table `[committee]`.
    pub committee: CommitteeRules,
    /// The table `[rewards]`.
    pub rewards: RewardRules,
    /// The minimum share of the stake, in millionths, that a validator needs for miners to serve
    /// its calls and those of its gateways. With 0, miners serve all callers.
    pub least_stake: u32,
    /// Whether cross-marking excuses a validator for miners that do not answer it.
    pub excuse_unanswered: bool,
    /// The version of the ledger's rules. Programs use the parameter `rules` instead.
    pub rules: Rules,
}

impl Extensions {
    /// The upper bound of [`Self::records_per_uid`].
    pub const RECORDS_MAX: u16 = 8;

    /// The table `[payout]`, if it changes how miners are paid.
    #[must_use]
    pub fn active_payout(&self) -> Option<PayoutRules> {
        self.payout.filter(|rules| rules.leader || rules.burn > 0 || rules.burn_uid.is_some())
    }

    /// The uid whose incentive is burned.
    #[must_use]
    pub fn burn_uid(&self) -> Option<Uid> {
        self.payout?.burn_uid
    }

    /// Whether miners answer validators' tasks.
    #[must_use]
    pub const fn has_live_rounds(&self) -> bool {
        self.competition.is_none() && !self.external_weights
    }

    /// The table `[payout]`, if the leader rule is on.
    #[must_use]
    pub fn leader_rule(&self) -> Option<PayoutRules> {
        self.payout.filter(|rules| rules.leader)
    }

    /// Whether entries play in heats, as in a competition under `rules = 6`.
    #[must_use]
    pub fn has_heats(&self) -> bool {
        self.competition.is_some() && self.rules >= Rules::V6
    }

    pub(crate) fn to_proto(self) -> Option<proto::Extensions> {
        (self != Self::default()).then(|| proto::Extensions {
            payout: self.payout.as_ref().map(PayoutRules::to_proto),
            records_per_uid: self.records_per_uid.into(),
            competition: self.competition.as_ref().map(Competition::to_proto),
            external_weights: self.external_weights,
            links: self.links,
            committee: self.committee.to_proto(),
            rewards: self.rewards.to_proto(),
            least_stake: self.least_stake,
            excuse_unanswered: self.excuse_unanswered,
            rules: self.rules.to_proto(),
        })
    }

    pub(crate) fn from_proto(proto: proto::Extensions) -> Result<Self, DecodeError> {
        Ok(Self {
            payout: proto.payout.map(PayoutRules::from_proto).transpose()?,
            records_per_uid: codec::u16_field("records_per_uid", proto.records_per_uid)?,
            competition: proto.competition.map(Competition::from_proto).transpose()?,
            external_weights: proto.external_weights,
            links: proto.links,
            committee: CommitteeRules::from_proto(proto.committee),
            rewards: RewardRules::from_proto(proto.rewards),
            least_stake: proto.least_stake,
            excuse_unanswered: proto.excuse_unanswered,
            rules: Rules::from_proto(proto.rules)?,
        })
    }
}

//! The tables `[committee]` and `[rewards]` (`docs/spec/seats.md`).

use crate::parameters::declared_default;
use crate::proto;

const ERA_EPOCHS: u32 = declared_default!("rewards.era_epochs");
const VOTING_EPOCHS: u32 = declared_default!("committee.voting_epochs");

/// Rules for joining the committee and for losing a seat on it. The default disables them all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommitteeRules {
    /// Number of epochs without a heartbeat after which a validator loses its seat; 0 means never.
    pub absence_epochs: u32,
    /// Whether new stake is refunded if it would give a validator a third of the committee's stake.
    pub entry_limit: bool,
    /// Whether a validator needs the committee's approval before it can receive stake.
    pub approval: bool,
    /// Number of epochs after which an unapproved revision lapses.
    pub voting_epochs: u32,
}

impl Default for CommitteeRules {
    fn default() -> Self {
        Self::from_proto(None)
    }
}

impl CommitteeRules {
    /// The rules that a new subnet gets.
    pub const NEW: Self = Self {
        absence_epochs: 100,
        entry_limit: true,
        approval: false,
        voting_epochs: VOTING_EPOCHS,
    };
    /// The lower bound of a non-zero `absence_epochs`: the shortest period in which inclusion lists
    /// have capacity for a heartbeat from every member.
    pub const ABSENCE_MIN: u32 = 8;
    /// The upper bound of [`Self::absence_epochs`].
    pub const ABSENCE_MAX: u32 = 1_000_000;

    /// The number of epochs between two heartbeats of a validator.
    #[must_use]
    pub fn heartbeat_interval(&self) -> u64 {
        self.absence_epochs.div_ceil(4).into()
    }

    pub(super) fn to_proto(self) -> Option<proto::CommitteeRules> {
        let Self { absence_epochs, entry_limit, approval, voting_epochs } = self;
        let voting_epochs = if voting_epochs == VOTING_EPOCHS { 0 } else { voting_epochs };
        let rules = proto::CommitteeRules { absence_epochs, entry_limit, approval, voting_epochs };
        (self != Self::default()).then_some(rules)
    }

    pub(super) fn from_proto(proto: Option<proto::CommitteeRules>) -> Self {
        let proto::CommitteeRules { absence_epochs, entry_limit, approval, voting_epochs } =
            proto.unwrap_or_default();
        let voting_epochs = if voting_epochs == 0 { VOTING_EPOCHS } else { voting_epochs };
        Self { absence_epochs, entry_limit, approval, voting_epochs }
    }
}

/// The table `[rewards]`. The default has no halving, no restaking and no least score.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RewardRules {
    /// The emission halves after each epoch whose number is a multiple of this; 0 means never.
    pub halving_epochs: u32,
    /// Whether a validator's owner may have its pay staked automatically.
    pub restaking: bool,
    /// Under `rules = 3`, an era ends with each epoch whose number is a multiple of this.
    pub era_epochs: u32,
    /// Under `rules = 6`, the score below which a miner earns nothing, in millionths. Tracks have
    /// their own instead.
    pub least_score: u32,
}

impl Default for RewardRules {
    fn default() -> Self {
        Self { halving_epochs: 0, restaking: false, era_epochs: ERA_EPOCHS, least_score: 0 }
    }
}

impl RewardRules {
    /// The rules that a new subnet gets.
    pub const NEW: Self =
        Self { halving_epochs: 0, restaking: true, era_epochs: ERA_EPOCHS, least_score: 0 };

    pub(super) fn to_proto(self) -> Option<proto::RewardRules> {
        let Self { halving_epochs, restaking, era_epochs, least_score } = self;
        let era_epochs = if era_epochs == ERA_EPOCHS { 0 } else { era_epochs };
        let rules = proto::RewardRules { halving_epochs, restaking, era_epochs, least_score };
        (self != Self::default()).then_some(rules)
    }

    pub(super) fn from_proto(proto: Option<proto::RewardRules>) -> Self {
        let proto::RewardRules { halving_epochs, restaking, era_epochs, least_score } =
            proto.unwrap_or_default();
        let era_epochs = if era_epochs == 0 { ERA_EPOCHS } else { era_epochs };
        Self { halving_epochs, restaking, era_epochs, least_score }
    }
}

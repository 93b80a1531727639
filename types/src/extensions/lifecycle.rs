//! The tables `[committee]` and `[rewards]` (`docs/spec/seats.md`).

use crate::proto;

/// Who may join the committee, and who loses a seat. The default has every rule off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CommitteeRules {
    /// Epochs without a heartbeat after which a validator loses its seat; 0 is never.
    pub absence_epochs: u32,
    /// Whether stake that would lift a validator to a third of the committee's is refunded.
    pub entry_limit: bool,
    /// Whether a validator needs the committee's approval before it can receive stake.
    pub approval: bool,
}

impl CommitteeRules {
    /// The rules that a new subnet gets.
    pub const NEW: Self = Self { absence_epochs: 100, entry_limit: true, approval: false };
    /// The shortest period in which inclusion lists can hold a heartbeat of every member.
    pub const ABSENCE_MIN: u32 = 8;
    /// The upper bound of [`Self::absence_epochs`].
    pub const ABSENCE_MAX: u32 = 1_000_000;

    /// Epochs from one heartbeat of a validator to its next.
    #[must_use]
    pub fn heartbeat_interval(&self) -> u64 {
        self.absence_epochs.div_ceil(4).into()
    }

    pub(super) fn to_proto(self) -> Option<proto::CommitteeRules> {
        let Self { absence_epochs, entry_limit, approval } = self;
        let rules = proto::CommitteeRules { absence_epochs, entry_limit, approval };
        (self != Self::default()).then_some(rules)
    }

    pub(super) fn from_proto(proto: Option<proto::CommitteeRules>) -> Self {
        let proto::CommitteeRules { absence_epochs, entry_limit, approval } =
            proto.unwrap_or_default();
        Self { absence_epochs, entry_limit, approval }
    }
}

/// How the emission changes over time, and where dividends go. The default has every rule off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RewardRules {
    /// The emission halves after each epoch whose number is a multiple of this; 0 is never.
    pub halving_epochs: u32,
    /// Whether a validator's owner may have its pay staked automatically.
    pub restaking: bool,
}

impl RewardRules {
    /// The rules that a new subnet gets.
    pub const NEW: Self = Self { halving_epochs: 0, restaking: true };

    pub(super) fn to_proto(self) -> Option<proto::RewardRules> {
        let Self { halving_epochs, restaking } = self;
        (self != Self::default()).then_some(proto::RewardRules { halving_epochs, restaking })
    }

    pub(super) fn from_proto(proto: Option<proto::RewardRules>) -> Self {
        let proto::RewardRules { halving_epochs, restaking } = proto.unwrap_or_default();
        Self { halving_epochs, restaking }
    }
}

//! The consensus mode of liquid alpha (`docs/spec/yuma.md`, "Liquid alpha").

/// Selects the consensus vector that liquid alpha compares weights with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ConsensusMode {
    /// The consensus of the epoch being computed.
    #[default]
    Current,
    /// The consensus that the previous epoch stored.
    Previous,
    /// `Previous` if `bonds_penalty` is 65535, otherwise `Current`. The default of subtensor.
    Auto,
}

impl ConsensusMode {
    /// Every mode, ordered by number.
    pub const ALL: [Self; 3] = [Self::Current, Self::Previous, Self::Auto];

    /// The number on the wire and in a revision.
    #[must_use]
    pub const fn number(self) -> u32 {
        match self {
            Self::Current => 0,
            Self::Previous => 1,
            Self::Auto => 2,
        }
    }

    /// The mode with this number.
    #[must_use]
    pub fn from_number(number: u64) -> Option<Self> {
        Self::ALL.into_iter().find(|mode| u64::from(mode.number()) == number)
    }

    /// The name in files and commands.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Current => "current",
            Self::Previous => "previous",
            Self::Auto => "auto",
        }
    }

    /// Whether the previous epoch's consensus is selected under this `bonds_penalty`.
    #[must_use]
    pub const fn uses_previous(self, bonds_penalty: u16) -> bool {
        match self {
            Self::Current => false,
            Self::Previous => true,
            Self::Auto => bonds_penalty == u16::MAX,
        }
    }
}

/// The error for text that is not the name of a [`ConsensusMode`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("must be current, previous or auto")]
pub struct UnknownConsensusMode;

impl std::str::FromStr for ConsensusMode {
    type Err = UnknownConsensusMode;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        Self::ALL.into_iter().find(|mode| mode.name() == name).ok_or(UnknownConsensusMode)
    }
}

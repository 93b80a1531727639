//! The manifest field `rules` (`docs/spec/rules.md`).

use crate::codec::DecodeError;

/// The version of the ledger's rules. Each version includes the corrections of the earlier ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rules {
    /// The behaviour of release 0.2.0.
    #[default]
    V1,
    /// The behaviour of release 0.3.0.
    V2,
    /// The behaviour of release 0.4.0.
    V3,
    /// The behaviour of release 0.5.0.
    V4,
    /// The behaviour of releases 0.6.0 and 0.7.0.
    V5,
    /// In no release yet, so its behaviour may still change.
    V6,
}

impl Rules {
    /// The highest version that this release can execute.
    pub const LATEST: Self = Self::V6;

    /// The number in a manifest file and in a revision.
    #[must_use]
    pub const fn number(self) -> u32 {
        match self {
            Self::V1 => 1,
            Self::V2 => 2,
            Self::V3 => 3,
            Self::V4 => 4,
            Self::V5 => 5,
            Self::V6 => 6,
        }
    }

    /// The version with this number, if this release knows it.
    #[must_use]
    pub const fn from_number(number: u64) -> Option<Self> {
        match number {
            1 => Some(Self::V1),
            2 => Some(Self::V2),
            3 => Some(Self::V3),
            4 => Some(Self::V4),
            5 => Some(Self::V5),
            6 => Some(Self::V6),
            _ => None,
        }
    }

    /// Version 1 is omitted, so that it leaves ids and roots unchanged.
    pub(super) fn to_proto(self) -> u32 {
        if self == Self::V1 { 0 } else { self.number() }
    }

    pub(super) fn from_proto(number: u32) -> Result<Self, DecodeError> {
        Self::from_number(number.max(1).into())
            .ok_or(DecodeError::field("rules", "needs a newer release of Ganglion"))
    }
}

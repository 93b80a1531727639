//! Reads and writes the typed field behind a parameter as a 64-bit value.

use super::Parameters;
use crate::extensions::Rules;
use crate::{ConsensusMode, Rao, Uid};

/// The accessors of one field.
#[derive(Clone, Copy, Debug)]
pub(super) struct Access {
    /// Returns `None` if the subnet lacks the field's table and cannot add it.
    pub(super) read: fn(&Parameters) -> Option<u64>,
    pub(super) write: fn(&mut Parameters, u64) -> bool,
}

/// A parameter type that converts to and from the 64-bit value of a `Change`.
pub(super) trait Word: Copy {
    fn to_word(self) -> u64;
    fn from_word(word: u64) -> Option<Self>;

    fn put(&mut self, word: u64) -> bool {
        match Self::from_word(word) {
            Some(value) => {
                *self = value;
                true
            }
            None => false,
        }
    }
}

impl Word for u64 {
    fn to_word(self) -> u64 {
        self
    }

    fn from_word(word: u64) -> Option<Self> {
        Some(word)
    }
}

impl Word for u16 {
    fn to_word(self) -> u64 {
        self.into()
    }

    fn from_word(word: u64) -> Option<Self> {
        word.try_into().ok()
    }
}

impl Word for u32 {
    fn to_word(self) -> u64 {
        self.into()
    }

    fn from_word(word: u64) -> Option<Self> {
        word.try_into().ok()
    }
}

impl Word for i16 {
    /// The value is never negative in a valid manifest.
    fn to_word(self) -> u64 {
        self.try_into().unwrap_or(0)
    }

    fn from_word(word: u64) -> Option<Self> {
        word.try_into().ok()
    }
}

impl Word for bool {
    fn to_word(self) -> u64 {
        self.into()
    }

    fn from_word(word: u64) -> Option<Self> {
        match word {
            0 => Some(false),
            1 => Some(true),
            _ => None,
        }
    }
}

impl Word for Rao {
    fn to_word(self) -> u64 {
        self.get()
    }

    fn from_word(word: u64) -> Option<Self> {
        Some(Self::new(word))
    }
}

/// An unknown version does not fit. A node therefore refuses the cut that proposes it, and never
/// executes later epochs by the wrong rules.
impl Word for Rules {
    fn to_word(self) -> u64 {
        self.number().into()
    }

    fn from_word(word: u64) -> Option<Self> {
        Self::from_number(word)
    }
}

/// `None` is encoded as 65535.
impl Word for Option<Uid> {
    fn to_word(self) -> u64 {
        self.map_or(u16::MAX, Uid::get).into()
    }

    fn from_word(word: u64) -> Option<Self> {
        u16::from_word(word).map(|uid| (uid != u16::MAX).then_some(Uid::new(uid)))
    }
}

/// An absent mode reads as the default and cannot be set. Such a subnet thus rejects a change of
/// this parameter, just as nodes that predate the parameter do.
impl Word for Option<ConsensusMode> {
    fn to_word(self) -> u64 {
        self.unwrap_or_default().number().into()
    }

    fn from_word(word: u64) -> Option<Self> {
        ConsensusMode::from_number(word).map(Some)
    }

    fn put(&mut self, word: u64) -> bool {
        let Some(mode) = self.and(Self::from_word(word)) else { return false };
        *self = mode;
        true
    }
}

/// A field of `Parameters`, or of an optional table that is added with the values of `$off` when
/// one of its fields is set.
macro_rules! field {
    ($($field:ident).+) => {
        Access {
            read: |all| Some(all.$($field).+.to_word()),
            write: |all, word| all.$($field).+.put(word),
        }
    };
    ($($table:ident).+, $off:expr, $($field:tt)+) => {
        Access {
            read: |all| Some(all.$($table).+.unwrap_or($off).$($field)+.to_word()),
            write: |all, word| {
                let mut table = all.$($table).+.unwrap_or($off);
                let is_set = table.$($field)+.put(word);
                if is_set {
                    all.$($table).+ = Some(table);
                }
                is_set
            },
        }
    };
}

/// A field of `Extensions`.
macro_rules! extension {
    ($($field:ident).+) => { field!(hyperparameters.extensions.$($field).+) };
}

/// A field of `Marking`.
macro_rules! marking {
    ($field:ident) => {
        field!(hyperparameters.marking, Marking::OFF, $field)
    };
}

/// A field of `PayoutRules`.
macro_rules! payout {
    ($($field:tt)+) => { field!(hyperparameters.extensions.payout, PayoutRules::OFF, $($field)+) };
}

/// A field of `Competition`, which cannot be added to a subnet.
macro_rules! competition {
    ($field:ident) => {
        Access {
            read: |all| {
                all.hyperparameters
                    .extensions
                    .competition
                    .map(|competition| competition.$field.to_word())
            },
            write: |all, word| {
                let table = all.hyperparameters.extensions.competition.as_mut();
                table.is_some_and(|rules| rules.$field.put(word))
            },
        }
    };
}

pub(super) use {competition, extension, field, marking, payout};

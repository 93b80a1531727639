//! The subnet parameters that a revision may change, each identified by a number and stored as a
//! 64-bit value.
//!
//! The number is the field number in the published `Hyperparameters`; 100 is the epoch length, 101
//! to 108 are the phases, 110 to 117 are `[marking]` (`docs/spec/manifest.md`), and those from 120
//! are the optional rules of [`crate::extensions`].

use crate::manifest::{ConsensusMode, Hyperparameters, Manifest, Timing, Violation};
use crate::{Marking, PayoutRules, Rao, Uid, proto};

/// One parameter's new value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Change {
    /// The parameter's number.
    pub parameter: u32,
    /// The value in the unit of the manifest's field; amounts in rao, 0 and 1 for false and true.
    pub value: u64,
}

impl Change {
    /// Converts the change to its protobuf message.
    #[must_use]
    pub const fn to_proto(&self) -> proto::Change {
        proto::Change { parameter: self.parameter, value: self.value }
    }

    /// Converts a protobuf message to a change, without validating it.
    #[must_use]
    pub const fn from_proto(proto: &proto::Change) -> Self {
        Self { parameter: proto.parameter, value: proto.value }
    }
}

/// The authority that is needed to change a parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ParameterClass {
    /// The subnet owner can change the parameter alone, and so can the committee.
    Owner,
    /// A change needs the approval of coldkeys with more than 2/3 of the committee's stake.
    Committee,
}

impl ParameterClass {
    /// The human-readable name of the class.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Owner => "owner",
            Self::Committee => "committee",
        }
    }
}

/// The values of all revisable parameters in an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Parameters {
    /// The hyperparameters, including the optional tables.
    pub hyperparameters: Hyperparameters,
    /// The epoch length and phases.
    pub timing: Timing,
}

impl Parameters {
    /// The parameters at genesis.
    #[must_use]
    pub const fn of(manifest: &Manifest) -> Self {
        Self { hyperparameters: manifest.hyperparameters, timing: manifest.timing() }
    }

    /// The value of the parameter with this number; `None` if the number is unknown.
    #[must_use]
    pub fn get(&self, number: u32) -> Option<u64> {
        Parameter::of(number).map(|parameter| (parameter.read)(self))
    }

    /// Applies one change. Returns `false` and changes nothing if the number is unknown, the value
    /// does not fit the field's type, or the field is optional and cannot be added to a manifest
    /// that omits it. Bounds are checked separately, by [`violations`](Self::violations).
    #[must_use]
    pub fn set(&mut self, change: &Change) -> bool {
        Parameter::of(change.parameter).is_some_and(|one| (one.write)(self, change.value))
    }

    /// Returns every rule that `manifest` would violate if it had these parameters.
    #[must_use]
    pub fn violations(&self, manifest: &Manifest) -> Vec<Violation> {
        let changed = Manifest {
            hyperparameters: self.hyperparameters,
            epoch_ms: self.timing.epoch_ms,
            phases: self.timing.phases,
            // The rules for a revision do not depend on the genesis participants.
            participants: Vec::new(),
            accounts: Vec::new(),
            name: String::new(),
            task: manifest.task.clone(),
            extensions: manifest.extensions.clone(),
            ..*manifest
        };
        changed.parameter_violations()
    }
}

/// A parameter that revisions may change.
#[derive(Clone, Copy)]
pub struct Parameter {
    /// The number that identifies the parameter in a revision.
    pub number: u32,
    /// The parameter's key in the manifest file.
    pub name: &'static str,
    /// The authority that is needed to change the parameter.
    pub class: ParameterClass,
    read: fn(&Parameters) -> u64,
    write: fn(&mut Parameters, u64) -> bool,
}

impl std::fmt::Debug for Parameter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.number, self.name)
    }
}

/// A parameter type that converts to and from the 64-bit value of a `Change`.
trait Word: Copy {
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

macro_rules! parameter {
    ($number:literal, $name:literal, $class:ident, $($field:ident).+) => {
        Parameter {
            number: $number,
            name: $name,
            class: ParameterClass::$class,
            read: |all| all.$($field).+.to_word(),
            write: |all, word| all.$($field).+.put(word),
        }
    };
}

/// A field of `[marking]`. Setting one adds the table to a subnet that has none.
macro_rules! marking {
    ($number:literal, $field:ident) => {
        Parameter {
            number: $number,
            name: concat!("marking.", stringify!($field)),
            class: ParameterClass::Committee,
            read: |all| all.hyperparameters.marking.unwrap_or(Marking::OFF).$field.to_word(),
            write: |all, word| {
                let mut marking = all.hyperparameters.marking.unwrap_or(Marking::OFF);
                let is_set = marking.$field.put(word);
                if is_set {
                    all.hyperparameters.marking = Some(marking);
                }
                is_set
            },
        }
    };
}

/// A field of `[payout]`. Setting one adds the table to a subnet that has none.
macro_rules! payout {
    ($number:literal, $name:literal, $($field:tt)+) => {
        Parameter {
            number: $number,
            name: concat!("payout.", $name),
            class: ParameterClass::Committee,
            read: |all| {
                all.hyperparameters.extensions.payout.unwrap_or(PayoutRules::OFF).$($field)+.to_word()
            },
            write: |all, word| {
                let table = &mut all.hyperparameters.extensions.payout;
                let mut rules = table.unwrap_or(PayoutRules::OFF);
                let is_set = rules.$($field)+.put(word);
                if is_set {
                    *table = Some(rules);
                }
                is_set
            },
        }
    };
}

/// A field of `[competition]`. Without the table it reads as 0 and cannot be set.
macro_rules! competition {
    ($number:literal, $name:literal, $field:ident) => {
        Parameter {
            number: $number,
            name: concat!("competition.", $name),
            class: ParameterClass::Committee,
            read: |all| {
                all.hyperparameters.extensions.competition.map_or(0, |rules| rules.$field.to_word())
            },
            write: |all, word| {
                let table = all.hyperparameters.extensions.competition.as_mut();
                table.is_some_and(|rules| rules.$field.put(word))
            },
        }
    };
}

/// A field of `[committee]` or `[rewards]`.
macro_rules! lifecycle {
    ($number:literal, $table:ident, $field:ident) => {
        Parameter {
            number: $number,
            name: concat!(stringify!($table), ".", stringify!($field)),
            class: ParameterClass::Committee,
            read: |all| all.hyperparameters.extensions.$table.$field.to_word(),
            write: |all, word| all.hyperparameters.extensions.$table.$field.put(word),
        }
    };
}

impl Parameter {
    /// All parameters, ascending by number.
    pub const ALL: &[Self] = &[
        parameter!(1, "emission", Committee, hyperparameters.emission),
        parameter!(2, "kappa", Owner, hyperparameters.kappa),
        parameter!(3, "yuma3_enabled", Owner, hyperparameters.yuma3_enabled),
        parameter!(4, "liquid_alpha_enabled", Owner, hyperparameters.liquid_alpha_enabled),
        parameter!(5, "alpha_low", Owner, hyperparameters.alpha_low),
        parameter!(6, "alpha_high", Owner, hyperparameters.alpha_high),
        parameter!(7, "alpha_sigmoid_steepness", Owner, hyperparameters.alpha_sigmoid_steepness),
        parameter!(8, "bonds_moving_avg", Owner, hyperparameters.bonds_moving_avg),
        parameter!(9, "bonds_penalty", Owner, hyperparameters.bonds_penalty),
        parameter!(10, "activity_cutoff", Owner, hyperparameters.activity_cutoff),
        parameter!(11, "stake_threshold", Committee, hyperparameters.stake_threshold),
        parameter!(12, "max_validators", Committee, hyperparameters.max_validators),
        parameter!(13, "max_allowed_uids", Committee, hyperparameters.max_allowed_uids),
        parameter!(14, "min_allowed_weights", Owner, hyperparameters.min_allowed_weights),
        parameter!(15, "max_weights_limit", Owner, hyperparameters.max_weights_limit),
        parameter!(
            16,
            "commit_reveal_weights_enabled",
            Owner,
            hyperparameters.commit_reveal_weights_enabled
        ),
        parameter!(17, "registration_allowed", Owner, hyperparameters.registration_allowed),
        parameter!(
            18,
            "max_registrations_per_epoch",
            Owner,
            hyperparameters.max_registrations_per_epoch
        ),
        parameter!(19, "min_difficulty", Owner, hyperparameters.min_difficulty),
        parameter!(20, "max_difficulty", Owner, hyperparameters.max_difficulty),
        parameter!(21, "min_balance", Committee, hyperparameters.min_balance),
        parameter!(22, "reveal_grace", Committee, hyperparameters.reveal_grace),
        parameter!(23, "weights_rate_limit", Committee, hyperparameters.weights_rate_limit),
        parameter!(24, "immunity_period", Owner, hyperparameters.immunity_period),
        parameter!(25, "min_non_immune_uids", Owner, hyperparameters.min_non_immune_uids),
        parameter!(26, "min_burn", Owner, hyperparameters.min_burn),
        parameter!(27, "max_burn", Owner, hyperparameters.max_burn),
        parameter!(28, "unbonding_epochs", Committee, hyperparameters.unbonding_epochs),
        parameter!(29, "slash_fraction", Committee, hyperparameters.slash_fraction),
        parameter!(30, "revision_delay", Committee, hyperparameters.revision_delay),
        parameter!(
            31,
            "liquid_alpha_consensus_mode",
            Owner,
            hyperparameters.liquid_alpha_consensus_mode
        ),
        parameter!(100, "epoch_length", Committee, timing.epoch_ms),
        parameter!(101, "phases.commit_deadline", Committee, timing.phases.commit_deadline),
        parameter!(102, "phases.margin", Committee, timing.phases.margin),
        parameter!(103, "phases.weights", Committee, timing.phases.weights),
        parameter!(104, "phases.least_window", Committee, timing.phases.least_window),
        parameter!(105, "phases.grace", Committee, timing.phases.grace),
        parameter!(106, "phases.propose", Committee, timing.phases.propose),
        parameter!(107, "phases.vote", Committee, timing.phases.vote),
        parameter!(108, "phases.delta", Committee, timing.phases.delta),
        marking!(110, marks),
        marking!(111, tolerance),
        marking!(112, slack),
        marking!(113, least_agreement),
        marking!(114, warm_up),
        marking!(115, enforce),
        marking!(116, service_factors),
        parameter!(
            117,
            "marking.excuse_unanswered",
            Committee,
            hyperparameters.extensions.excuse_unanswered
        ),
        payout!(120, "burn", burn),
        payout!(121, "leader", leader),
        payout!(122, "margin", margin),
        payout!(123, "hold", hold),
        payout!(124, "margin_floor", margin_floor),
        payout!(125, "margin_decay", margin_decay),
        payout!(126, "share_1", shares[0]),
        payout!(127, "share_2", shares[1]),
        payout!(128, "share_3", shares[2]),
        payout!(129, "share_4", shares[3]),
        parameter!(130, "records.per_uid", Committee, hyperparameters.extensions.records_per_uid),
        competition!(140, "max_bytes", max_bytes),
        competition!(141, "trials", trials),
        competition!(142, "fetch_epochs", fetch_epochs),
        competition!(143, "work", work),
        competition!(144, "time_limit", time_limit_ms),
        competition!(145, "memory", memory_bytes),
        competition!(146, "processes", processes),
        competition!(147, "scratch", scratch_bytes),
        payout!(150, "burn_uid", burn_uid),
        parameter!(151, "links.enabled", Committee, hyperparameters.extensions.links),
        lifecycle!(160, committee, absence_epochs),
        lifecycle!(161, committee, entry_limit),
        lifecycle!(162, committee, approval),
        lifecycle!(163, rewards, halving_epochs),
        lifecycle!(164, rewards, restaking),
        parameter!(170, "serving.least_stake", Committee, hyperparameters.extensions.least_stake),
    ];

    /// Looks up a parameter by its number.
    #[must_use]
    pub fn of(number: u32) -> Option<&'static Self> {
        Self::ALL.iter().find(|one| one.number == number)
    }

    /// Looks up a parameter by its key in the manifest file, such as `kappa` or `phases.vote`.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        Self::ALL.iter().find(|one| one.name == name)
    }
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::*;
    use crate::manifest::Phases;

    fn parameters() -> Parameters {
        let timing = Timing { epoch_ms: 10_000, phases: Phases::default() };
        let competition = Some(crate::Competition::DEFAULT);
        let hyperparameters = Hyperparameters {
            extensions: crate::Extensions { competition, ..Default::default() },
            liquid_alpha_consensus_mode: Some(ConsensusMode::Current),
            ..Hyperparameters::default()
        };
        Parameters { hyperparameters, timing }
    }

    #[test]
    fn every_parameter_is_read_as_it_is_written_and_touches_no_other() {
        assert!(Parameter::ALL.is_sorted_by(|a, b| a.number < b.number));
        for one in Parameter::ALL {
            let before = parameters();
            let mut after = before;
            let value = 1 - before.get(one.number).unwrap().min(1);
            assert!(after.set(&Change { parameter: one.number, value }), "{one:?}");
            for other in Parameter::ALL {
                let expected = if other.number == one.number {
                    value
                } else {
                    before.get(other.number).unwrap()
                };
                assert_eq!(after.get(other.number), Some(expected), "{one:?} and {other:?}");
            }
            assert_eq!(Parameter::named(one.name).map(|found| found.number), Some(one.number));
        }
    }

    /// A hyperparameter's number must equal its protobuf field number.
    #[test]
    fn numbers_are_those_of_the_published_fields() {
        let parameters = || {
            let mut plain = parameters();
            plain.hyperparameters.extensions = crate::Extensions::default();
            plain
        };
        let before = parameters().hyperparameters.to_proto().encode_to_vec();
        for one in Parameter::ALL.iter().filter(|one| one.number < 100) {
            let mut changed = parameters();
            let value = 1 - changed.get(one.number).unwrap().min(1);
            assert!(changed.set(&Change { parameter: one.number, value }));
            let after = changed.hyperparameters.to_proto().encode_to_vec();
            let first = before.iter().zip(&after).position(|(a, b)| a != b);
            assert!(first.is_some() || before.len() != after.len(), "{one:?}");
            let fields = |bytes: &[u8]| -> Vec<(u64, u64)> {
                let mut bytes = bytes;
                let mut found = Vec::new();
                while !bytes.is_empty() {
                    let tag = prost::encoding::decode_varint(&mut bytes).unwrap();
                    found.push((tag >> 3, prost::encoding::decode_varint(&mut bytes).unwrap()));
                }
                found
            };
            let (old, new) = (fields(&before), fields(&after));
            let differs = |from: &[(u64, u64)], to: &[(u64, u64)]| {
                from.iter().filter(|one| !to.contains(one)).map(|one| one.0).collect::<Vec<_>>()
            };
            let touched = [differs(&old, &new), differs(&new, &old)].concat();
            assert!(touched.iter().all(|number| *number == u64::from(one.number)), "{one:?}");
        }
    }

    #[test]
    fn an_out_of_range_value_is_refused_and_changes_nothing() {
        let mut all = parameters();
        for (parameter, value) in [(2, 65_536), (3, 2), (7, 32_768), (101, 65_536), (99, 1), (0, 1)]
        {
            assert!(!all.set(&Change { parameter, value }), "{parameter}");
        }
        assert_eq!(all, parameters());
    }

    #[test]
    fn the_consensus_mode_changes_only_if_the_manifest_has_it() {
        let change = |value| Change { parameter: 31, value };
        let mut with = parameters();
        assert!(with.set(&change(2)) && !with.set(&change(3)));
        assert_eq!(with.hyperparameters.liquid_alpha_consensus_mode, Some(ConsensusMode::Auto));
        let mut without = Parameters { hyperparameters: Hyperparameters::default(), ..with };
        assert!(!without.set(&change(0)) && !without.set(&change(1)));
        assert_eq!(without.hyperparameters, Hyperparameters::default());
        assert_eq!(without.get(31), Some(0));
    }
}

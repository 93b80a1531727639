//! The subnet parameters that a revision may change, each identified by a number and stored as a
//! 64-bit value.
//!
//! The number is the field number in the published `Hyperparameters`; 100 is the epoch length, 101
//! to 108 are the phases, 110 to 117 are `[marking]` (`docs/spec/manifest.md`), and those from 120
//! are the optional rules of [`crate::extensions`].

mod access;
pub(crate) mod catalogue;
pub(crate) mod declaration;
pub(crate) mod unit;

pub(crate) use declaration::declared_default;

use crate::manifest::{Hyperparameters, Manifest, Timing, Violation};
use crate::proto;

pub use catalogue::DECLARATIONS;
pub use declaration::{Bounds, Declaration, Topic, default_parameters};
pub use unit::Unit;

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
        Declaration::of(number).map(|declaration| declaration.get(self).unwrap_or(0))
    }

    /// Applies one change. Returns `false` and changes nothing if the number is unknown, the value
    /// does not fit the field's type, or the field is optional and cannot be added to a manifest
    /// that omits it. Bounds are checked separately, by [`violations`](Self::violations).
    #[must_use]
    pub fn set(&mut self, change: &Change) -> bool {
        Declaration::of(change.parameter)
            .is_some_and(|declaration| declaration.set(self, change.value))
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
}

impl std::fmt::Debug for Parameter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.number, self.name)
    }
}

impl Parameter {
    /// All parameters, ascending by number.
    pub const ALL: &[Self] = catalogue::PARAMETERS;

    /// Looks up a parameter by its number.
    #[must_use]
    pub fn of(number: u32) -> Option<&'static Self> {
        Self::ALL.iter().find(|parameter| parameter.number == number)
    }

    /// Looks up a parameter by its key in the manifest file, such as `kappa` or `phases.vote`.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        Self::ALL.iter().find(|parameter| parameter.name == name)
    }
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::*;
    use crate::manifest::{ConsensusMode, Phases};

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
    fn every_parameter_round_trips_without_affecting_others() {
        assert!(Parameter::ALL.is_sorted_by(|a, b| a.number < b.number));
        for parameter in Parameter::ALL {
            let before = parameters();
            let mut after = before;
            let lowest = Declaration::of(parameter.number).unwrap().range.0;
            let value = lowest + u64::from(before.get(parameter.number) == Some(lowest));
            assert!(after.set(&Change { parameter: parameter.number, value }), "{parameter:?}");
            for other in Parameter::ALL {
                let expected = if other.number == parameter.number {
                    value
                } else {
                    before.get(other.number).unwrap()
                };
                assert_eq!(after.get(other.number), Some(expected), "{parameter:?} and {other:?}");
            }
            assert_eq!(
                Parameter::named(parameter.name).map(|found| found.number),
                Some(parameter.number)
            );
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
        for parameter in Parameter::ALL.iter().filter(|parameter| parameter.number < 100) {
            let mut changed = parameters();
            let value = 1 - changed.get(parameter.number).unwrap().min(1);
            assert!(changed.set(&Change { parameter: parameter.number, value }));
            let after = changed.hyperparameters.to_proto().encode_to_vec();
            let first = before.iter().zip(&after).position(|(a, b)| a != b);
            assert!(first.is_some() || before.len() != after.len(), "{parameter:?}");
            let fields = |bytes: &[u8]| -> Vec<(u64, u64)> {
                let mut bytes = bytes;
                let mut found = Vec::new();
                while !bytes.is_empty() {
                    let tag = prost::encoding::decode_varint(&mut bytes).unwrap();
                    found.push((tag >> 3, prost::encoding::decode_varint(&mut bytes).unwrap()));
                }
                found
            };
            let old = fields(&before);
            let new = fields(&after);
            let differs = |from: &[(u64, u64)], to: &[(u64, u64)]| {
                from.iter()
                    .filter(|entry| !to.contains(entry))
                    .map(|entry| entry.0)
                    .collect::<Vec<_>>()
            };
            let touched = [differs(&old, &new), differs(&new, &old)].concat();
            assert!(
                touched.iter().all(|number| *number == u64::from(parameter.number)),
                "{parameter:?}"
            );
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

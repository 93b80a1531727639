//! The vector format: the cases read from each line and the results written for them.

use ganglion_base::footprint::{self, JsonCosts};
use ganglion_consensus::yuma::{EpochInput, EpochOutput, Hyperparameters, SparseRow};
use ganglion_types::ConsensusMode;
use serde::de::{DeserializeOwned, Error as _, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::error::{Location, Rule, VectorError};

/// Maximum number of uids for which the output includes the `raw_*` fields.
const RAW_UIDS_MAX: usize = 64;
/// Maximum steps per case. An empty step takes 3 bytes of input but 800 bytes of memory.
const STEPS_MAX: usize = 100_000;

/// A test case, parsed from one line. Unknown keys, such as tags, are ignored.
#[derive(Debug, Deserialize)]
pub(super) struct Case<E> {
    pub(super) id: String,
    pub(super) input: State,
    #[serde(bound(deserialize = "E: Deserialize<'de>"), deserialize_with = "steps")]
    pub(super) steps: Vec<Step<E>>,
}

fn steps<'de, E: Deserialize<'de>, D: Deserializer<'de>>(
    from: D,
) -> Result<Vec<Step<E>>, D::Error> {
    struct Steps<E>(Vec<Step<E>>);
    impl<'de, E: Deserialize<'de>> Visitor<'de> for Steps<E> {
        type Value = Vec<Step<E>>;

        fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str("a sequence")
        }

        fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<Self::Value, A::Error> {
            while let Some(step) = list.next_element()? {
                if self.0.len() == STEPS_MAX {
                    return Err(A::Error::custom(format!("more than {STEPS_MAX} steps")));
                }
                self.0.push(step);
            }
            Ok(self.0)
        }
    }
    from.deserialize_seq(Steps(Vec::new()))
}

pub(super) fn too_large(place: &Location, message: String) -> VectorError {
    VectorError::Malformed {
        place: place.clone(),
        column: 0,
        case: None,
        path: String::new(),
        message,
    }
}

/// One epoch of a case: the state changes before it, and its expected output.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Step<E> {
    #[serde(default)]
    pub(super) set: StepState,
    #[serde(default = "Option::default")]
    pub(super) expected: Option<E>,
}

impl<E: DeserializeOwned> Case<E> {
    pub(super) fn parse(place: &Location, line: &[u8]) -> Result<Self, VectorError> {
        footprint::require("the line".as_ref(), JsonCosts::NUMBERS.of(line))
            .map_err(|error| too_large(place, error.to_string()))?;
        // Tracking the JSON path is slow, so reparse with it only after an error.
        serde_json::from_slice(line).or_else(|_| {
            let mut json = serde_json::Deserializer::from_slice(line);
            let case = serde_path_to_error::deserialize(&mut json)
                .map_err(|error| malformed(place, line, error.path().to_string(), error.inner()))?;
            json.end().map_err(|error| malformed(place, line, String::new(), &error))?;
            Ok(case)
        })
    }
}

fn malformed(
    place: &Location,
    line: &[u8],
    path: String,
    error: &serde_json::Error,
) -> VectorError {
    #[derive(Deserialize)]
    struct Named {
        id: String,
    }
    // Truncate the message, path and id, each of which may quote most of the line.
    let short = |text: String| text.chars().take(1_024).collect::<String>();
    let text = short(error.to_string());
    let path = short(path);
    // Strip serde's position from the message: it sees a single line, and so always reports line 1.
    let position = format!(" at line {} column {}", error.line(), error.column());
    VectorError::Malformed {
        place: place.clone(),
        column: error.column(),
        case: serde_json::from_slice(line).ok().map(|Named { id }| short(id)),
        path: if path == "." { String::new() } else { path },
        message: text.strip_suffix(&position).unwrap_or(&text).to_owned(),
    }
}

/// Declares the state and the changes to it from one list of fields.
macro_rules! state {
    (
        required { $($field:ident: $type:ty,)* }
        optional { $($option:ident: $option_type:ty,)* }
    ) => {
        /// The complete input of an epoch.
        #[derive(Debug, Deserialize)]
        #[serde(deny_unknown_fields)]
        pub(super) struct State {
            // `deserialize_with` makes the key required even for an `Option`.
            $(#[serde(deserialize_with = "Deserialize::deserialize")] $field: $type,)*
            $($option: Option<$option_type>,)*
        }

        /// A step's changes to the state: whole fields, or single rows of the two matrices.
        #[derive(Debug, Default, Deserialize)]
        #[serde(deny_unknown_fields)]
        pub(super) struct StepState {
            $(#[serde(default, deserialize_with = "given")] $field: Option<$type>,)*
            $(#[serde(default, deserialize_with = "given")] $option: Option<Option<$option_type>>,)*
            #[serde(default)]
            weights_rows: Vec<(u16, SparseRow)>,
            #[serde(default)]
            bonds_rows: Vec<(u16, SparseRow)>,
        }

        impl StepState {
            pub(super) fn apply(self, state: &mut State) -> Result<(), Rule> {
                for (field, both) in [
                    ("weights", self.weights.is_some() && !self.weights_rows.is_empty()),
                    ("bonds", self.bonds.is_some() && !self.bonds_rows.is_empty()),
                ] {
                    if both {
                        return Err(Rule::Both(field));
                    }
                }
                $(if let Some(value) = self.$field {
                    state.$field = value;
                })*
                $(if let Some(value) = self.$option {
                    state.$option = value;
                })*
                replace_rows("weights", &mut state.weights, self.weights_rows)?;
                replace_rows("bonds", &mut state.bonds, self.bonds_rows)
            }
        }
    };
}

state! {
    required {
        n: u16,
        current_block: u64,
        tempo: u16,
        activity_cutoff: u64,
        last_mechanism_step_block: u64,
        last_update: Vec<u64>,
        block_at_registration: Vec<u64>,
        stake: Vec<u64>,
        stake_threshold: u64,
        owner_uid: Option<u16>,
        validator_permit: Vec<bool>,
        max_allowed_validators: u16,
        weights: Vec<SparseRow>,
        bonds: Vec<SparseRow>,
        commit_reveal: bool,
        kappa: u16,
        bonds_penalty: u16,
        bonds_moving_average: u64,
        yuma3: bool,
        liquid_alpha: bool,
        alpha_low: u16,
        alpha_high: u16,
        alpha_sigmoid_steepness: i16,
        rao_emission: u64,
    }
    optional {
        stake_frac: Vec<u64>,
        commit_blocks: Vec<u64>,
        liquid_alpha_consensus_mode: Mode,
        previous_consensus: Vec<u16>,
    }
}

/// A [`ConsensusMode`], written as its name.
#[derive(Clone, Copy, Debug)]
struct Mode(ConsensusMode);

impl<'de> Deserialize<'de> for Mode {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        String::deserialize(from)?.parse().map(Self).map_err(D::Error::custom)
    }
}

/// Deserializes any present value as `Some`, to distinguish `null` from a missing key.
fn given<'de, T: Deserialize<'de>, D: Deserializer<'de>>(from: D) -> Result<Option<T>, D::Error> {
    T::deserialize(from).map(Some)
}

/// Replaces matrix rows in order, so the last entry for a uid wins.
fn replace_rows(
    field: &'static str,
    rows: &mut [SparseRow],
    by: Vec<(u16, SparseRow)>,
) -> Result<(), Rule> {
    let count = rows.len();
    for (uid, row) in by {
        let place = rows.get_mut(usize::from(uid));
        *place.ok_or(Rule::NoSuchRow { field, uid, rows: count })? = row;
    }
    Ok(())
}

impl State {
    pub(super) fn input(&self) -> Result<EpochInput<'_>, Rule> {
        // Ignore `commit_blocks` from an earlier step once commit-reveal is off.
        let commit_blocks = if self.commit_reveal {
            Some(self.commit_blocks.as_deref().ok_or(Rule::NoCommitBlocks)?)
        } else {
            None
        };
        Ok(EpochInput {
            n: self.n,
            current_block: self.current_block,
            last_mechanism_step_block: self.last_mechanism_step_block,
            last_update: &self.last_update,
            block_at_registration: &self.block_at_registration,
            stake: &self.stake,
            stake_frac: self.stake_frac.as_deref(),
            owner_uid: self.owner_uid,
            validator_permit: &self.validator_permit,
            weights: &self.weights,
            bonds: &self.bonds,
            commit_blocks,
            rao_emission: self.rao_emission,
            parameters: Hyperparameters {
                tempo: self.tempo,
                activity_cutoff: self.activity_cutoff,
                stake_threshold: self.stake_threshold,
                max_allowed_validators: self.max_allowed_validators,
                kappa: self.kappa,
                bonds_penalty: self.bonds_penalty,
                bonds_moving_average: self.bonds_moving_average,
                yuma3: self.yuma3,
                liquid_alpha: self.liquid_alpha,
                alpha_low: self.alpha_low,
                alpha_high: self.alpha_high,
                alpha_sigmoid_steepness: self.alpha_sigmoid_steepness,
            },
        })
    }

    /// Returns the consensus mode of liquid alpha, and the consensus stored by the previous step.
    pub(super) fn consensus_mode(&self) -> (ConsensusMode, &[u16]) {
        let mode = self.liquid_alpha_consensus_mode.map_or_default(|mode| mode.0);
        (mode, self.previous_consensus.as_deref().unwrap_or_default())
    }

    /// Carries an epoch's bonds, consensus and permits over to the next step.
    pub(super) fn advance(&mut self, output: &EpochOutput) {
        self.bonds.clone_from(&output.bonds);
        self.previous_consensus = Some(output.consensus.clone());
        self.validator_permit.clone_from(&output.new_validator_permit);
    }
}

/// A step's expected output. Missing keys are not compared.
#[derive(Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(deny_unknown_fields)]
pub(super) struct Expected {
    pub(super) consensus: Option<Vec<u16>>,
    pub(super) incentive: Option<Vec<u16>>,
    pub(super) dividends: Option<Vec<u16>>,
    pub(super) validator_trust: Option<Vec<u16>>,
    pub(super) stake_weight: Option<Vec<u16>>,
    pub(super) new_validator_permit: Option<Vec<bool>>,
    pub(super) active: Option<Vec<bool>>,
    pub(super) server_emission: Option<Vec<u64>>,
    pub(super) validator_emission: Option<Vec<u64>>,
    pub(super) emission: Option<Vec<u64>>,
    pub(super) bonds: Option<Vec<SparseRow>>,
    pub(super) raw_consensus: Option<Vec<i64>>,
    pub(super) raw_incentive: Option<Vec<i64>>,
    pub(super) raw_dividends: Option<Vec<i64>>,
}

/// The output of a step, with the same keys as [`Expected`].
#[derive(Debug, Serialize)]
pub(super) struct StepOutput {
    consensus: Vec<u16>,
    incentive: Vec<u16>,
    dividends: Vec<u16>,
    validator_trust: Vec<u16>,
    stake_weight: Vec<u16>,
    new_validator_permit: Vec<bool>,
    active: Vec<bool>,
    server_emission: Vec<u64>,
    validator_emission: Vec<u64>,
    emission: Vec<u64>,
    bonds: Vec<SparseRow>,
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    raw: Option<RawOutput>,
}

#[derive(Debug, Serialize)]
struct RawOutput {
    raw_consensus: Vec<i64>,
    raw_incentive: Vec<i64>,
    raw_dividends: Vec<i64>,
}

impl StepOutput {
    pub(super) fn new(output: EpochOutput) -> Self {
        let raw = RawOutput {
            raw_consensus: output.raw_consensus,
            raw_incentive: output.raw_incentive,
            raw_dividends: output.raw_dividends,
        };
        Self {
            raw: (output.active.len() <= RAW_UIDS_MAX).then_some(raw),
            consensus: output.consensus,
            incentive: output.incentive,
            dividends: output.dividends,
            validator_trust: output.validator_trust,
            stake_weight: output.stake_weight,
            new_validator_permit: output.new_validator_permit,
            active: output.active,
            server_emission: output.server_emission,
            validator_emission: output.validator_emission,
            emission: output.emission,
            bonds: output.bonds,
        }
    }
}

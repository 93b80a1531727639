//! The JSON dump of an epoch's rows, which `ganglion epoch export` writes and `diff` reads.

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_consensus::ledger::stages::{
    Stage, StageDifference, digests, roots_in, roots_of, stage_name, stage_number,
};
use ganglion_types::{Canonical as _, Cut, DecodeError, Epoch, hex, limits};
use serde::{Deserialize, Serialize};

const SCHEMA: &str = "ganglion/epoch/1";

/// All rows from which one epoch's Merkle roots are computed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Dump {
    schema: String,
    /// The epoch.
    pub epoch: u64,
    /// Encoded cut, hex.
    pub cut: String,
    /// Stages in ascending order.
    pub stages: Vec<DumpStage>,
}

/// The rows of one stage: a state table, the result or the next committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DumpStage {
    /// Name of the stage.
    pub name: String,
    /// Key and value of each row, hex, in ascending key order.
    pub rows: Vec<(String, String)>,
}

/// An error from reading a dump.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DumpError {
    /// The dump is not valid JSON, or has the wrong structure.
    #[error("{0}")]
    Form(String),
    /// The dump's cut cannot be decoded.
    #[error("cannot decode the dump's cut: {0}")]
    Cut(DecodeError),
    /// The dump's rows do not hash to the named root of its cut.
    #[error("the dump's rows do not match the {0} of its cut")]
    Roots(&'static str),
}

impl Diagnose for DumpError {
    fn code(&self) -> Code {
        Code::DUMP_FORM
    }

    fn fault(&self) -> Fault {
        Fault::Input
    }
}

impl Dump {
    /// Builds the dump of an epoch from its cut and stages.
    #[must_use]
    pub fn new(cut: &Cut, stages: &[Stage]) -> Self {
        let stages = stages.iter().map(|stage| DumpStage {
            name: stage_name(stage.number).into(),
            rows: stage.rows.iter().map(|(key, value)| (hex(key), hex(value))).collect(),
        });
        Self {
            schema: SCHEMA.into(),
            epoch: cut.epoch.get(),
            cut: hex(&cut.to_bytes()),
            stages: stages.collect(),
        }
    }

    /// Decodes the dump's cut and stages. The roots are not checked.
    ///
    /// # Errors
    /// [`DumpError::Form`] or [`DumpError::Cut`].
    pub fn read(&self) -> Result<(Cut, Vec<Stage>), DumpError> {
        let form = |what: &str| DumpError::Form(what.into());
        if self.schema != SCHEMA {
            return Err(form("unsupported dump schema"));
        }
        let bytes = hex::decode(&self.cut).map_err(|_| form("the dump's cut is not valid hex"))?;
        let cut = Cut::from_bytes(&bytes, limits::AGREEMENT_BYTES).map_err(DumpError::Cut)?;
        if cut.epoch != Epoch::new(self.epoch) {
            return Err(form("the dump's cut is for a different epoch"));
        }
        let mut stages = Vec::new();
        for stage in &self.stages {
            let number = stage_number(&stage.name)
                .ok_or_else(|| DumpError::Form(format!("unknown stage {:?}", stage.name)))?;
            let row = |(key, value): &(String, String)| {
                Some((hex::decode(key).ok()?, hex::decode(value).ok()?))
            };
            let rows: Option<Vec<_>> = stage.rows.iter().map(row).collect();
            let rows = rows.ok_or_else(|| form("a row is not valid hex"))?;
            stages.push(Stage { number, rows });
        }
        if stages.is_sorted_by(|a, b| a.number < b.number) {
            Ok((cut, stages))
        } else {
            Err(form("the dump's stages are out of order"))
        }
    }
}

/// Returns the name of the first root in `cut` that `stages` do not reproduce, if any.
pub fn missed_root(cut: &Cut, stages: &[Stage]) -> Option<&'static str> {
    let Some(own) = roots_of(&digests(stages)) else { return Some("state root") };
    let certified = roots_in(cut);
    [
        ("state root", certified.state_root == own.state_root),
        ("result root", certified.result_root == own.result_root),
        ("next committee root", certified.next_committee_root == own.next_committee_root),
    ]
    .into_iter()
    .find_map(|(name, equal)| (!equal).then_some(name))
}

/// Returns the first stage and row in which two versions of an epoch differ.
pub fn first_difference(ours: &[Stage], theirs: &[Stage]) -> Option<StageDifference> {
    let empty = |number| Stage { number, rows: Vec::new() };
    let numbers: std::collections::BTreeSet<u32> =
        ours.iter().chain(theirs).map(|stage| stage.number).collect();
    numbers.into_iter().find_map(|number| {
        let of = |stages: &[Stage]| stages.iter().find(|stage| stage.number == number).cloned();
        let ours = of(ours);
        let theirs = of(theirs);
        ours.unwrap_or_else(|| empty(number))
            .first_difference(&theirs.unwrap_or_else(|| empty(number)))
    })
}

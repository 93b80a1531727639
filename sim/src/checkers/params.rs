//! Checker: task params change only to those of an operation in a cut, not before the epoch that it
//! names, and at least `revision_delay` epochs after that cut.

use std::collections::BTreeMap;

use ganglion_types::proto::{self, registry_op::Op};
use prost::Message as _;

use crate::host::Committed;

/// The table of parameters, and the key of the task params in it (`docs/spec/ledger.md`).
const PARAMETERS: u8 = 12;
const TASK_PARAMS: [u8; 1] = [1];
/// The item kind of operations.
const OPERATION: u32 = 4;

/// Tracks the certified proposals to revise the task params.
#[derive(Debug)]
pub(crate) struct Params {
    /// The `revision_delay` of genesis; no simulated client revises it.
    delay: u64,
    epoch: u64,
    /// The first epoch in which each proposed value may apply, keyed by its encoding.
    earliest: BTreeMap<Vec<u8>, u64>,
    /// The number of revisions that took effect.
    pub(crate) revised: u64,
}

impl Params {
    pub(crate) fn new(genesis: &BTreeMap<(u8, Vec<u8>), Vec<u8>>) -> Self {
        let row = genesis.get(&(PARAMETERS, Vec::new())).map(Vec::as_slice).unwrap_or_default();
        let rules = proto::ParametersRow::decode(row).unwrap_or_default().hyperparameters;
        let delay = rules.unwrap_or_default().revision_delay;
        Self { delay, epoch: 0, earliest: BTreeMap::new(), revised: 0 }
    }

    pub(crate) fn committed(&mut self, committed: &Committed) -> Option<String> {
        if committed.epoch <= self.epoch {
            return None;
        }
        self.epoch = committed.epoch;
        for revision in committed.items.iter().filter_map(|bytes| revision(bytes)) {
            let params = revision.params.unwrap_or_default().encode_to_vec();
            self.earliest.entry(params).or_insert(revision.effective.max(self.epoch + self.delay));
        }
        let mut rows = committed.rows.iter();
        let (.., params) =
            rows.find(|(table, key, _)| *table == PARAMETERS && *key == TASK_PARAMS)?;
        self.revised += 1;
        let first = self.epoch + 1;
        match params.as_ref().and_then(|params| self.earliest.get(params)) {
            None => Some(format!("nobody proposed the task params of epoch {first}")),
            Some(earliest) => (first < *earliest)
                .then(|| format!("task params apply in epoch {first}, before epoch {earliest}")),
        }
    }
}

fn revision(bytes: &[u8]) -> Option<proto::ReviseTaskParams> {
    let item = proto::Item::decode(bytes).ok().filter(|item| item.kind == OPERATION)?;
    match proto::RegistryOp::decode(item.body.as_slice()).ok()?.op? {
        Op::ReviseTaskParams(revision) => Some(revision),
        _ => None,
    }
}

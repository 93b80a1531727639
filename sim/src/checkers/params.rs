//! Checker: task params change only to those of an operation in a cut, not before the epoch that it
//! names, and at least `revision_delay` epochs after that cut. The exception is one rollback to the
//! params before the last change.

use std::collections::BTreeMap;

use ganglion_types::proto::{self, extension_op::Op as Extension, registry_op::Op};
use prost::Message as _;

use crate::host::Committed;

/// The table of parameters, and the key of the task params in it (`docs/spec/ledger.md`).
const PARAMETERS: u8 = 12;
const TASK_PARAMS: [u8; 1] = [1];
/// The item kind of operations.
const OPERATION: u32 = 4;
/// The epochs from the decision to return until it takes effect (`docs/spec/operations.md`).
const RETURN_DELAY: u64 = 3;

/// Tracks the certified proposals to revise the task params.
#[derive(Debug)]
pub(crate) struct Params {
    /// The `revision_delay` of genesis; no simulated client revises it.
    delay: u64,
    epoch: u64,
    /// The first epoch in which each proposed value may apply, keyed by its encoding.
    earliest: BTreeMap<Vec<u8>, u64>,
    current: Vec<u8>,
    /// The params that a rollback would restore, and the last epoch in which it can take effect.
    former: Option<(Vec<u8>, u64)>,
    has_votes: bool,
    /// The number of revisions that took effect.
    pub(crate) revised: u64,
}

impl Params {
    pub(crate) fn new(genesis: &BTreeMap<(u8, Vec<u8>), Vec<u8>>) -> Self {
        let row = genesis.get(&(PARAMETERS, Vec::new())).map_or_default(Vec::as_slice);
        let rules = proto::ParametersRow::decode(row).unwrap_or_default().hyperparameters;
        let delay = rules.unwrap_or_default().revision_delay;
        let current = genesis.get(&(PARAMETERS, TASK_PARAMS.to_vec())).cloned().unwrap_or_default();
        let earliest = BTreeMap::new();
        Self { delay, epoch: 0, earliest, current, former: None, has_votes: false, revised: 0 }
    }

    pub(crate) fn committed(&mut self, committed: &Committed) -> Option<String> {
        if committed.epoch <= self.epoch {
            return None;
        }
        self.epoch = committed.epoch;
        for op in committed.items.iter().filter_map(|bytes| operation(bytes)) {
            let (params, effective) = match op {
                Op::ReviseTaskParams(revision) => (revision.params, revision.effective),
                Op::Extension(op) => match op.op {
                    Some(Extension::ReviseTracks(revision)) => {
                        (revision.params, revision.effective)
                    }
                    other => {
                        self.has_votes |= matches!(other, Some(Extension::Revoke(_)));
                        continue;
                    }
                },
                _ => continue,
            };
            if let Some(params) = params {
                let earliest = effective.max(self.epoch + self.delay);
                self.earliest.entry(params.encode_to_vec()).or_insert(earliest);
            }
        }

        let mut rows = committed.rows.iter();
        let (.., params) =
            rows.find(|(table, key, _)| *table == PARAMETERS && *key == TASK_PARAMS)?;
        self.revised += 1;
        self.changed(params.clone().unwrap_or_default())
    }

    fn changed(&mut self, params: Vec<u8>) -> Option<String> {
        let first = self.epoch + 1;
        let replaced = std::mem::replace(&mut self.current, params.clone());
        let former = self.former.take();
        if self.has_votes && former.is_some_and(|(former, last)| former == params && first <= last)
        {
            return None;
        }

        self.former = Some((replaced, first + self.delay + RETURN_DELAY));
        // Simulated proposals are all different, so each takes effect once.
        match self.earliest.remove(&params) {
            None => Some(format!("nobody proposed the task params of epoch {first}")),
            Some(earliest) => (first < earliest)
                .then(|| format!("task params apply in epoch {first}, before epoch {earliest}")),
        }
    }
}

fn operation(bytes: &[u8]) -> Option<Op> {
    let item = proto::Item::decode(bytes).ok().filter(|item| item.kind == OPERATION)?;
    proto::RegistryOp::decode(item.body.as_slice()).ok()?.op
}

//! What a competition's validator keeps between epochs.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::files::{self, Access};
use ganglion_subnet::Scheduler;
use ganglion_types::package::PackageId;
use ganglion_types::{Epoch, TrackId, Uid};

use super::Entry;
use crate::jobs::validating::RoundTasks;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::submissions";
const FILE_BYTES: u64 = 1 << 20;

/// The tasks and results of a round that is not published yet.
#[derive(Debug)]
pub(super) struct OpenRound {
    pub(super) drawn: Epoch,
    /// A track whose `make_task` failed has no tasks.
    pub(super) tasks: BTreeMap<TrackId, Arc<RoundTasks>>,
    pub(super) package: Option<PackageId>,
    /// The time limit for scoring one submission. All get the same, or a copy of the leader that
    /// runs last could have more tasks scored than the leader.
    pub(super) scoring_limit: Duration,
    pub(super) finished: BTreeMap<Uid, Entry>,
}

#[derive(Debug, Default)]
pub(in crate::jobs) struct History {
    pub(super) scheduler: Scheduler,
    pub(super) round: Option<OpenRound>,
}

impl History {
    /// Reads the history from `path`. Returns an empty history if the file is missing or damaged.
    /// Blocks on disk I/O.
    pub(super) fn load(path: &Path) -> Self {
        let bytes = files::read_bytes(path, FILE_BYTES).unwrap_or_default();
        Self { scheduler: serde_json::from_slice(&bytes).unwrap_or_default(), round: None }
    }

    /// Writes the scheduler's records to `path` atomically. Blocks on disk I/O.
    pub(super) fn save(&self, path: &Path) {
        let bytes = serde_json::to_vec(&self.scheduler).unwrap_or_default();
        if let Err(error) = files::write_atomic(path, &bytes, Access::Private, true) {
            tracing::warn!(target: LOG, %error, "cannot store the results of submissions");
        }
    }

    /// Gives up the open round, and frees the disk space of its tasks.
    pub(in crate::jobs) fn abandon(&mut self) {
        self.scheduler.abandon();
        self.round = None;
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn excuses_and_suspensions_of_release_0_3_survive_a_restart() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("turns.json");
        let incidents = json!({
            "was_interrupted": true, "overran_full_slot": false, "excuses": [1, 0, 2], "outages": 1
        });
        let record = json!({
            "last": [5, null], "missed": 1, "clean": 4, "suspended": 3, "incidents": incidents
        });
        let file = json!({"conditions": "c", "epoch": 9, "records": {"4/2": record}});
        std::fs::write(&path, file.to_string()).unwrap();
        History::load(&path).save(&path);
        let saved: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
        for field in ["clean", "suspended", "incidents"] {
            assert_eq!(saved["records"]["4/2"][field], record[field]);
        }
    }
}

//! What a competition's validator keeps between epochs.

use std::collections::BTreeMap;
use std::path::Path;

use ganglion_base::files::{self, Access};
use ganglion_consensus::ledger::TrackState;
use ganglion_subnet::Scheduler;
use ganglion_types::TrackId;

use super::open_round::OpenRound;
use crate::competition::submissions::blocking;
use crate::rounds::jobs::JobContext;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::submissions";
const FILE: &str = "turns.json";
/// Room for the records of a heat with the most uids that a subnet can have.
const FILE_BYTES: u64 = 4 << 20;

#[derive(Debug, Default)]
pub(in crate::rounds::jobs) struct History {
    pub(super) scheduler: Scheduler,
    pub(super) rounds: BTreeMap<TrackId, OpenRound>,
}

/// Returns an empty schedule if the file is missing or damaged. Blocks on disk I/O.
fn read_scheduler(dir: &Path) -> Scheduler {
    let bytes = files::read_bytes(&dir.join(FILE), FILE_BYTES).unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}

impl History {
    /// Reads the history from `dir`. A round whose files are missing or damaged starts again.
    pub(super) async fn load(context: &JobContext, dir: &Path) -> Self {
        let path = dir.to_owned();
        let mut scheduler = blocking(move || read_scheduler(&path)).await;

        let mut rounds = BTreeMap::new();
        for track in TrackState::all(&context.state).map(|track| track.id) {
            let writer = |count| context.task_writer(count, context.track_count());
            match OpenRound::load(&context.state, dir, track, writer).await {
                Ok(round) if scheduler.drawn(track) == Some(round.tasks.epoch) => {
                    rounds.insert(track, round);
                }
                _ => {
                    scheduler.abandon(track);
                    OpenRound::remove(dir, track).await;
                }
            }
        }
        Self { scheduler, rounds }
    }

    /// Writes the history to `dir`. The rounds come first, so that the schedule never counts a turn
    /// whose results are lost.
    pub(super) async fn save(&mut self, dir: &Path, tracks: &[TrackId]) {
        for &track in tracks {
            let open = self.rounds.get_mut(&track).filter(|round| !round.finished.is_empty());
            let Some(round) = open else {
                OpenRound::remove(dir, track).await;
                continue;
            };
            if let Err(error) = round.save(dir).await {
                tracing::warn!(target: LOG, %error, "cannot store an unfinished round");
                OpenRound::remove(dir, track).await;
            }
        }

        let path = dir.join(FILE);
        let bytes = serde_json::to_vec(&self.scheduler).unwrap_or_default();
        let written = blocking(move || files::write_atomic(&path, &bytes, Access::Private, true));
        if let Err(error) = written.await {
            tracing::warn!(target: LOG, %error, "cannot store the results of submissions");
        }
    }

    /// Gives up the open rounds, and frees the disk space of their tasks.
    pub(in crate::rounds::jobs) fn abandon(&mut self) {
        self.scheduler.abandon_all();
        self.rounds.clear();
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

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
        let saved = serde_json::to_value(read_scheduler(dir.path())).unwrap();
        for field in ["clean", "suspended", "incidents"] {
            assert_eq!(saved["records"]["4/2"][field], record[field]);
        }
    }
}

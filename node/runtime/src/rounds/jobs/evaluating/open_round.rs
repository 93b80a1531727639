//! A track's round that is not published yet, and the files in which it survives a restart.
//!
//! A round of a crowded heat takes many epochs. Its tasks are stored instead of being made again,
//! because `make_task` need not give the same ones twice.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::files::{self, Access};
use ganglion_consensus::ledger::State;
use ganglion_types::{Epoch, TrackId, Uid};
use serde::{Deserialize, Serialize};
use tokio::fs::{self, File};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader, BufWriter};

use super::{Entry, TurnResult};
use crate::competition::submissions::blocking;
use crate::rounds::bundles::BundleWriter;
use crate::rounds::jobs::drawing::DrawnTrack;
use crate::rounds::jobs::validating::RoundTasks;

/// Room for thousands of turns on thousands of tasks.
const RESULTS_BYTES: u64 = 1 << 30;

#[derive(Debug)]
pub(super) struct OpenRound {
    pub(super) tasks: Arc<RoundTasks>,
    /// The time limit for scoring one submission. All get the same, or a copy of the leader that
    /// runs last could have more tasks scored than the leader.
    pub(super) scoring_limit: Duration,
    pub(super) finished: BTreeMap<Uid, Entry>,
    /// The index of the file of tasks, once that is written.
    stored: Option<StoredTasks>,
}

/// Describes a file that has each task's input and then its secret.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct StoredTasks {
    sizes: Vec<[usize; 2]>,
    digest: String,
}

#[derive(Serialize, Deserialize)]
struct Stored {
    drawn: u64,
    scoring_limit: Duration,
    tasks: StoredTasks,
    /// Each turn's uid, the epoch of its entry's record, and its result.
    turns: Vec<(u16, u64, TurnResult)>,
}

/// The files of a track's results and of its tasks.
fn paths(dir: &Path, track: TrackId) -> [PathBuf; 2] {
    ["json", "tasks"].map(|ending| dir.join(format!("round-{}.{ending}", track.0)))
}

impl OpenRound {
    pub(super) const fn new(tasks: Arc<RoundTasks>, scoring_limit: Duration) -> Self {
        Self { tasks, scoring_limit, finished: BTreeMap::new(), stored: None }
    }

    pub(super) async fn save(&mut self, dir: &Path) -> io::Result<()> {
        let [results, tasks] = paths(dir, self.tasks.track);
        // After a failure the caller removes both files, so the index is kept only on success.
        let tasks = match self.stored.take() {
            Some(stored) => stored,
            None => write_tasks(&self.tasks, &tasks).await?,
        };
        let turns = self.finished.iter().map(|(uid, entry)| {
            (uid.get(), entry.submission.submitted_at.get(), entry.result.clone())
        });
        let drawn = self.tasks.epoch.get();
        let stored =
            Stored { drawn, scoring_limit: self.scoring_limit, tasks, turns: turns.collect() };

        let bytes = serde_json::to_vec(&stored)?;
        let written =
            blocking(move || files::write_atomic(&results, &bytes, Access::Private, true));
        written.await.map_err(io::Error::other)?;
        self.stored = Some(stored.tasks);
        Ok(())
    }

    /// `writer` makes room in the spool for a number of tasks.
    pub(super) async fn load(
        state: &State,
        dir: &Path,
        track: TrackId,
        writer: impl Fn(usize) -> BundleWriter,
    ) -> io::Result<Self> {
        let [results, tasks] = paths(dir, track);
        let bytes = blocking(move || files::read_bytes(&results, RESULTS_BYTES)).await;
        let stored: Stored = serde_json::from_slice(&bytes.map_err(io::Error::other)?)?;
        let tasks = read_tasks(&stored.tasks, &tasks, writer).await?;

        let finished = stored.turns.into_iter().filter_map(|(uid, submitted_at, result)| {
            let entry = Entry::new(state, Uid::new(uid), result)?;
            (entry.submission.submitted_at.get() == submitted_at).then(|| (entry.uid(), entry))
        });
        Ok(Self {
            tasks: Arc::new(RoundTasks::restored(track, Epoch::new(stored.drawn), tasks)),
            scoring_limit: stored.scoring_limit,
            finished: finished.collect(),
            stored: Some(stored.tasks),
        })
    }

    pub(super) async fn remove(dir: &Path, track: TrackId) {
        for path in paths(dir, track) {
            // There is usually no such file, and one that stays does not match the schedule.
            let _ = fs::remove_file(path).await;
        }
    }
}

async fn write_tasks(tasks: &RoundTasks, path: &Path) -> io::Result<StoredTasks> {
    let file =
        File::options().write(true).create(true).truncate(true).mode(0o600).open(path).await?;
    let mut file = BufWriter::new(file);
    let mut hasher = blake3::Hasher::new();
    let mut sizes = Vec::new();
    for task in 0..tasks.inputs.index.count() {
        let parts = [tasks.inputs.read(task).await?, tasks.secrets.read(task).await?];
        for part in &parts {
            hasher.update(part);
            file.write_all(part).await?;
        }
        sizes.push(parts.map(|part| part.len()));
    }
    file.flush().await?;
    Ok(StoredTasks { sizes, digest: hasher.finalize().to_string() })
}

async fn read_tasks(
    stored: &StoredTasks,
    path: &Path,
    writer: impl Fn(usize) -> BundleWriter,
) -> io::Result<DrawnTrack> {
    let mut file = BufReader::new(File::open(path).await?);
    let mut hasher = blake3::Hasher::new();
    let mut writers = [(); 2].map(|()| writer(stored.sizes.len()));
    for (task, sizes) in stored.sizes.iter().enumerate() {
        for (writer, size) in writers.iter_mut().zip(sizes) {
            let mut part = Vec::new();
            (&mut file).take(*size as u64).read_to_end(&mut part).await?;
            hasher.update(&part);
            writer.put(task, part).await.map_err(io::Error::other)?;
        }
    }
    // The file is not synced, because a power cut only costs the round.
    if hasher.finalize().to_string() != stored.digest {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let [inputs, secrets] = writers.map(|writer| Arc::new(writer.finish()));
    Ok(DrawnTrack { inputs, secrets })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::competition::submissions::tests::heats::state_with_an_entry;
    use crate::rounds::bundles::Spool;

    #[tokio::test]
    async fn tasks_and_finished_turns_survive_a_restart_unless_their_file_is_damaged() {
        let dir = tempfile::tempdir().unwrap();
        let spool = Spool::new(dir.path().join("spool"));
        let writer = |count| BundleWriter::new(&spool, count, 1 << 20);
        let bundle = async |parts: [&str; 2]| {
            let mut writer = writer(parts.len());
            for (task, part) in parts.into_iter().enumerate() {
                writer.put(task, part.into()).await.unwrap();
            }
            Arc::new(writer.finish())
        };
        let tasks =
            DrawnTrack { inputs: bundle(["1", "[2]"]).await, secrets: bundle(["30", "4"]).await };
        let tasks = RoundTasks::restored(TrackId::FIRST, Epoch::new(7), tasks);
        let mut round = OpenRound::new(Arc::new(tasks), Duration::from_secs(3));
        let (state, uid) = state_with_an_entry();
        let result = TurnResult { scores: vec![Some(5), None], ..TurnResult::default() };
        round.finished.insert(uid, Entry::new(&state, uid, result).unwrap());
        round.save(dir.path()).await.unwrap();

        let load = || OpenRound::load(&state, dir.path(), TrackId::FIRST, writer);
        let loaded = load().await.unwrap();
        assert_eq!(
            (loaded.tasks.epoch, loaded.scoring_limit),
            (Epoch::new(7), round.scoring_limit)
        );
        assert_eq!(loaded.tasks.inputs.read(1).await.unwrap(), b"[2]");
        assert_eq!(loaded.tasks.secrets.read(0).await.unwrap(), b"30");
        assert_eq!(loaded.finished[&uid].result.scores, [Some(5), None]);

        std::fs::write(dir.path().join("round-0.tasks"), "130[3]4").unwrap();
        assert_eq!(load().await.unwrap_err().kind(), io::ErrorKind::InvalidData);
    }
}

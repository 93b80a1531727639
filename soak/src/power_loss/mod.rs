//! Simulates power loss by replaying the recorded writes of real processes.
//!
//! 1. `recorder.c` traces every write, sync, rename and removal in a process's data directory,
//!    while the trial notes when each epoch is reported as certified.
//! 2. [`disk_model`] replays the trace up to a random call, the crash point, and drops or tears unsynced
//!    data.
//! 3. The node's startup code opens the result, which must contain everything that was reported,
//!    served or signed by then.
//!
//! The processes are a validator in its subnet, an observer that catches up, one that uses
//! snapshot sync, one that prunes its log, a repair, an archive that fills its gaps, a writer
//! that keeps rewriting its database, and migrations of the releases' directories.

mod catch_up;
mod disk_model;
mod jump;
mod migration;
mod pruning;
mod recording;
mod repair;
pub(crate) mod rewrite;
mod trace;
mod validator;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::ensure;
use ganglion::node::Resumed;
use ganglion_storage::OpenError;

use self::disk_model::{DiskModel, Unsynced};
use self::recording::{Point, Recorder, Recording, SKIP};
use crate::cluster::{Cluster, note, pause};
use crate::random::Random;
use crate::report::Report;
use crate::specimen::{self, Specimen};
use crate::{Options, reopen};

/// The maximum number of failures that the report lists for each recording.
const FAILURES_LISTED: usize = 5;
/// One in this many crash points is also started a second time and fully verified.
const VERIFY_EVERY: usize = 8;

/// Tests about `--count` crash points: a third in the validator, and the rest in the other
/// processes.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    let points = options.rounds(300, 3_000);
    reopen::count_panics();
    let temporary = tempfile::Builder::new().prefix("ganglion-power-").tempdir()?;
    let scratch = temporary.path().canonicalize()?;
    let mut trial = Trial {
        recorder: Recorder::build(&scratch)?,
        scratch,
        random: Random::new(options.seed),
        report: Report::new("Loss of power at any write of the real binary"),
    };
    migration::run(&mut trial, options, points / 5)?;
    rewrite::run(&mut trial, points * 3 / 20)?;
    let mut cluster = None;
    if !options.offline {
        catch_up::run(&mut trial, options, points * 3 / 20)?;
        jump::run(&mut trial, options, points / 6)?;
        pruning::run(&mut trial, options, points / 8)?;
        repair::run(&mut trial, options, points / 4)?;
        cluster = Some(validator::run(&mut trial, options, points / 3)?);
    }
    trial.report.figure("panics", reopen::panics());
    if !trial.report.passed() {
        note(&format!("the failed directories stay in {}", temporary.keep().display()));
        cluster.iter_mut().for_each(Cluster::keep);
    }
    Ok(trial.report)
}

struct Trial {
    recorder: Recorder,
    scratch: PathBuf,
    random: Random,
    report: Report,
}

/// The outcomes of all crash points of one recording.
#[derive(Debug, Default)]
struct Outcomes {
    points: usize,
    /// The number of restarts that rebuilt the tables, by reason.
    rebuilt: BTreeMap<String, usize>,
    failures: usize,
}

impl Trial {
    /// Writes the directory left at a crash point and passes it to `restart`, which returns the
    /// reason if it rebuilt the tables. The first few failing directories are kept unmodified.
    fn check_point(
        &mut self,
        name: &str,
        (point, disk): (Point, &DiskModel),
        outcomes: &mut Outcomes,
        restart: impl FnOnce(&Path) -> Result<Option<OpenError>, String>,
    ) -> anyhow::Result<()> {
        let dir = self.scratch.join("left");
        let seed = self.random.next();
        reopen::remove(&dir)?;
        disk.write_survivors(&dir, point.unsynced, &SKIP, &mut Random::new(seed))?;
        outcomes.points += 1;
        match restart(&dir) {
            Ok(None) => {}
            Ok(Some(why)) => *outcomes.rebuilt.entry(describe_cause(&why)).or_default() += 1,
            Err(problem) => {
                outcomes.failures += 1;
                if outcomes.failures <= FAILURES_LISTED {
                    let kept = self.scratch.join(format!("failed-{seed:016x}"));
                    disk.write_survivors(&kept, point.unsynced, &SKIP, &mut Random::new(seed))?;
                    self.report
                        .failure(format!("{name}, {point:?}, {}: {problem}", kept.display()));
                }
            }
        }
        Ok(())
    }

    /// Tests crash points of a process that stores the epochs of `complete` and retains the results
    /// of `history` epochs.
    fn check_growing_store(
        &mut self,
        name: &str,
        recording: &Recording,
        complete: &Specimen,
        history: u64,
        count: usize,
    ) -> anyhow::Result<()> {
        let mut outcomes = Outcomes::default();
        let points = recording.points(count, &mut self.random);
        recording.replay(&points, |number, point, disk| {
            self.check_point(name, (point, disk), &mut outcomes, |dir| {
                let start = || {
                    let resumed = complete.identity.start(dir)?;
                    let kept = (resumed.epoch + 1).saturating_sub(history)..=resumed.epoch;
                    let reader = resumed.store.reader();
                    let manifest = &complete.identity.manifest;
                    complete.served.unchanged(reader, manifest, kept)?;
                    specimen::no_leftovers(dir)?;
                    Ok::<_, String>(resumed)
                };
                let mut resumed = start()?;
                is_durable(&resumed, point)?;
                let rebuilt = resumed.rebuilt.take();
                if number.is_multiple_of(VERIFY_EVERY) {
                    drop(resumed);
                    complete.verify(&start()?)?;
                }
                Ok(rebuilt)
            })
        })?;
        self.add_figures(name, recording, &outcomes);
        Ok(())
    }

    fn add_figures(&mut self, name: &str, recording: &Recording, outcomes: &Outcomes) {
        let Outcomes { points, rebuilt, failures } = outcomes;
        let summary = format!("{points} points, {failures} failed; {}", recording.summary());
        note(&format!("{name}: {summary}"));
        self.report.figure(name, summary);
        for (why, count) in rebuilt {
            self.report.figure("  tables rebuilt from the log", format!("{count}: {why}"));
        }
    }
}

/// Checks that every acknowledged epoch survived. With only synced data, the tables must have it
/// without a rebuild, which would hide a missing sync.
fn is_durable(resumed: &Resumed, point: Point) -> Result<(), String> {
    let epoch = point.acknowledged;
    let applied = resumed.found.applied;
    if resumed.epoch < epoch {
        return Err(format!("epoch {epoch} was certified, but it resumes at {}", resumed.epoch));
    }
    if point.unsynced == Unsynced::Nothing && epoch > 0 && applied < Some(epoch) {
        let rebuilt = &resumed.rebuilt;
        return Err(format!("epoch {epoch} was certified; tables at {applied:?}, {rebuilt:?}"));
    }
    Ok(())
}

/// Polls a node until it has epoch `last`, and returns when it first reported each epoch.
fn watch(cluster: &mut Cluster, at: usize, last: u64) -> anyhow::Result<Vec<(u64, u64)>> {
    let client = cluster.client(at)?;
    let mut reported = Vec::new();
    let mut newest = 0;
    let mut changed = Instant::now();
    while newest < last {
        if let Ok(status) = client.status()
            && newest < status.epoch
        {
            reported.push((recording::now()?, status.epoch));
            newest = status.epoch;
            changed = Instant::now();
        }
        let is_alive = changed.elapsed().as_secs() < 90 && cluster.exit_status(at).is_none();
        ensure!(is_alive, "the node stopped at epoch {newest}: {}", cluster.tail(at));
        pause(Duration::from_millis(5));
    }
    Ok(reported)
}

/// Describes an error without the paths and numbers that differ from case to case.
fn describe_cause(error: &OpenError) -> String {
    let text = match error {
        OpenError::Damaged { damage, .. } => damage.to_string(),
        other => other.to_string(),
    };
    let line = text.lines().next().unwrap_or_default();
    line.chars().filter(|c| !c.is_ascii_digit()).take(160).collect()
}

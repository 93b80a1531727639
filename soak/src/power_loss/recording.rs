//! The recorded disk calls of one process, and the points at which power can be lost.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::ensure;

use super::disk_model::{DiskModel, Unsynced};
use super::trace::{self, Call, Recorded};
use crate::random::Random;
use crate::{preload, reopen};

/// Files that hold no data that must survive.
pub(super) const SKIP: [&str; 4] = ["ballast", "probe.new", "log", "worker"];

/// Records one process at a time.
pub(super) struct Recorder {
    library: PathBuf,
    scratch: PathBuf,
}

/// The changes that one process made to a data directory.
pub(super) struct Recording {
    /// The directory before the first call.
    pub(super) base: DiskModel,
    pub(super) calls: Vec<Recorded>,
    /// Each report of a certified epoch, as its time in Unix nanoseconds and the epoch.
    reported: Vec<(u64, u64)>,
}

/// The point in a recording at which power is lost.
#[derive(Clone, Copy, Debug)]
pub(super) struct Point {
    /// The number of calls that had returned.
    pub(super) calls: usize,
    pub(super) unsynced: Unsynced,
    /// The last epoch that had been reported as certified.
    pub(super) acknowledged: u64,
}

/// Returns the current time in Unix nanoseconds, as the recorder writes it.
pub(super) fn now() -> anyhow::Result<u64> {
    Ok(u64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_nanos())?)
}

impl Recorder {
    pub(super) fn build(scratch: &Path) -> anyhow::Result<Self> {
        let library = preload::build(scratch, "recorder", include_str!("recorder.c"))?;
        Ok(Self { library, scratch: scratch.into() })
    }

    /// Makes a command record its calls below `dir`.
    pub(super) fn attach(&self, command: &mut Command, dir: &Path) {
        command.env("LD_PRELOAD", &self.library);
        command.env("GANGLION_TRACE", self.scratch.join("trace")).env("GANGLION_TRACE_DIR", dir);
    }

    /// Records the process that `run` starts and waits for. `run` returns the epochs that the
    /// process reported.
    ///
    /// Fails if replaying all calls does not reproduce the final directory, which means that the
    /// recorder missed one.
    pub(super) fn record(
        &self,
        dir: &Path,
        run: impl FnOnce() -> anyhow::Result<Vec<(u64, u64)>>,
    ) -> anyhow::Result<Recording> {
        let base = DiskModel::of(dir)?;
        let trace = self.scratch.join("trace");
        let reported = run()?;
        let calls = trace::read(&fs::read(&trace)?, dir)?;
        fs::remove_file(trace)?;
        let mut disk = base.clone();
        calls.iter().try_for_each(|recorded| disk.apply(&recorded.call))?;
        let played = self.scratch.join("played");
        let left = self.scratch.join("really");
        disk.write_survivors(&played, Unsynced::All, &SKIP, &mut Random::new(0))?;
        reopen::copy(dir, &left)?;
        let compared = Command::new("diff").arg("-r").args([&played, &left]).output()?;
        let found = String::from_utf8_lossy_owned(compared.stdout);
        ensure!(compared.status.success(), "the recorder missed something: {found}");
        reopen::remove(&played)?;
        reopen::remove(&left)?;
        Ok(Recording { base, calls, reported })
    }
}

impl Recording {
    /// Returns the candidate crash points: the call counts at which the disk has just changed,
    /// ignoring [`SKIP`].
    fn instants(&self) -> Vec<usize> {
        let mut idle = BTreeSet::new();
        let mut instants = vec![0];
        for (number, recorded) in self.calls.iter().enumerate() {
            match &recorded.call {
                Call::Open { path, inode, created, truncated, .. } => {
                    if SKIP.iter().any(|name| path == Path::new(name)) {
                        idle.insert(*inode);
                    } else {
                        idle.remove(inode);
                    }
                    if !created && !truncated {
                        continue;
                    }
                }
                Call::Write { inode, .. } if idle.contains(inode) => continue,
                _ => {}
            }
            instants.push(number + 1);
        }
        instants
    }

    /// Draws sorted crash points. A third directly follow a directory change or a truncation, since
    /// those calls are rare among the writes.
    pub(super) fn points(&self, count: usize, random: &mut Random) -> Vec<Point> {
        let all = self.instants();
        let is_rare = |calls: &usize| {
            let last = calls.checked_sub(1).map(|last| &self.calls[last].call);
            !matches!(last, Some(Call::Write { .. } | Call::Sync { .. }))
        };
        let rare: Vec<usize> = all.iter().copied().filter(is_rare).collect();
        let draw = |_| {
            let instants = if random.below(3) == 0 { &rare } else { &all };
            let calls = instants[random.index(instants.len())];
            let unsynced = match random.below(8) {
                0 => Unsynced::Nothing,
                1 => Unsynced::All,
                _ => Unsynced::Some,
            };
            Point { calls, unsynced, acknowledged: self.acknowledged(calls) }
        };
        let mut points: Vec<Point> = (0..count).map(draw).collect();
        points.sort_by_key(|point| point.calls);
        points
    }

    /// Returns the last epoch reported before the next call returned, since power can be lost at
    /// any time until then.
    fn acknowledged(&self, calls: usize) -> u64 {
        let until = self.calls.get(calls).map_or(u64::MAX, |next| next.time);
        let reported = self.reported.iter().take_while(|(when, _)| *when < until).last();
        reported.map_or(0, |(_, epoch)| *epoch)
    }

    /// Calls `visit` with the state of the disk at each of the sorted `points`.
    pub(super) fn replay(
        &self,
        points: &[Point],
        mut visit: impl FnMut(usize, Point, &DiskModel) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let mut disk = self.base.clone();
        let mut done = 0;
        for (number, point) in points.iter().enumerate() {
            self.calls[done..point.calls]
                .iter()
                .try_for_each(|recorded| disk.apply(&recorded.call))?;
            done = point.calls;
            visit(number, *point, &disk)?;
        }
        Ok(())
    }

    pub(super) fn count(&self, wanted: impl Fn(&Call) -> bool) -> usize {
        self.calls.iter().filter(|recorded| wanted(&recorded.call)).count()
    }

    /// Describes the calls for the report.
    pub(super) fn summary(&self) -> String {
        format!(
            "{} writes, {} syncs, {} renames, {} removals, {} truncations",
            self.count(|call| matches!(call, Call::Write { .. })),
            self.count(|call| matches!(call, Call::Sync { .. })),
            self.count(|call| matches!(call, Call::Rename { .. })),
            self.count(|call| matches!(call, Call::Unlink { .. } | Call::RemoveDir { .. })),
            self.count(|call| matches!(call, Call::Truncate { .. })),
        )
    }
}

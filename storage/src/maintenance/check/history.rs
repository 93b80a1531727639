//! Finds the parts that a set of checked files lacks to be a node's complete history.

use std::collections::BTreeMap;
use std::io;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use super::{CheckedFile, Content, Kind};
use crate::error::OpenError;
use crate::files::disk::{Disk as _, ReadOnlyDisk};
use crate::files::record_file::MILESTONES;
use crate::history::certificate_log::check::Outline;
use crate::history::epoch_set::EpochSet;
use crate::history::results::{RESULTS_DIR, first_epoch_of};
use crate::maintenance::look::TempCopy;
use crate::signing::watermark::WatermarkFile;
use crate::store::Paths;
use crate::store::open::{from_store, open_tables};
use crate::tables::database::STATE_DIR;
use crate::tables::schema::{META, MetaKey, PEERS};
use crate::tables::sled_backend::SledBackend;
use crate::tables::table::Tables;

/// How often the tables are copied until no write falls into the copying.
const COPY_ATTEMPTS: usize = 10;

/// A part that a history lacks.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Missing {
    /// The segment with this ordinal, and perhaps the next ones.
    #[error("certificates-{0:08}.log is missing")]
    Segment(u64),
    /// The last records of the segment with this ordinal.
    #[error("certificates-{0:08}.log does not lead to the next segment")]
    SegmentEnd(u64),
    /// The log's last epochs, through this one.
    #[error("the certificate log ends before epoch {0}, which the node had")]
    LogEnd(u64),
    /// The results of some epochs.
    #[error("results are missing from epoch {first} on, {count} in all")]
    Results {
        /// The first such epoch.
        first: u64,
        /// Their number.
        count: usize,
    },
    /// A snapshot of this epoch or a later one, from which the tables could be rebuilt.
    #[error("the ledger cannot be rebuilt without an intact snapshot of epoch {0} or later")]
    Snapshot(u64),
    /// The milestones of a pruned log.
    #[error("the file {MILESTONES} is missing")]
    Milestones,
}

/// The extent of a history according to the watermark and the tables. Read it before the files, so
/// that they must reach at least as far.
#[derive(Debug, Default)]
pub struct Expected {
    decided: u64,
    applied: u64,
    /// The first epoch whose results retention has not removed, if the tables tell.
    results_from: Option<u64>,
    /// The first epoch of the oldest results file before the tables were read.
    oldest_results: Option<u64>,
}

impl Expected {
    /// The epoch before which retention may have removed results, if it keeps at least `kept` epochs.
    /// Missing results alone do not show that, since a rebuild also skips those that were lost.
    #[must_use]
    pub fn expired_before(&self, kept: u64) -> u64 {
        self.results_from.unwrap_or(0).min((self.applied + 1).saturating_sub(kept))
    }

    /// Reads a directory that a node may be using. Also returns the stored peer records, or why
    /// the tables cannot be read.
    pub fn read(dir: &Path, subnet: [u8; 32]) -> (Self, Result<Vec<Vec<u8>>, OpenError>) {
        let paths = Paths::new(Arc::new(ReadOnlyDisk), dir, subnet);
        let watermark = WatermarkFile::open(&ReadOnlyDisk, &paths.watermark()).ok().flatten();
        let signed = watermark.filter(|(_, watermark)| !watermark.ahead);
        let results = ReadOnlyDisk.list(&dir.join(RESULTS_DIR)).unwrap_or_default();

        let mut expected = Self {
            decided: signed.map_or(0, |(_, watermark)| watermark.epoch.saturating_sub(1)),
            oldest_results: results.iter().find_map(|path| first_epoch_of(path)),
            ..Self::default()
        };
        let peers = expected.read_tables(&paths);
        (expected, peers)
    }

    fn read_tables(&mut self, paths: &Paths) -> Result<Vec<Vec<u8>>, OpenError> {
        let dir = paths.dir.join(STATE_DIR);
        if !dir.is_dir() {
            return Ok(Vec::new());
        }
        let copy = quiet_copy(&dir)?;
        let tables = Tables::new(Arc::new(SledBackend::open(&copy.dir)?));
        let failed = |error| from_store(&paths.dir, error);

        let (schema, applied) = open_tables(paths, &tables)?;
        self.applied = applied.unwrap_or(0);
        // Under schema 1 the results are in the tables.
        if schema > 1 {
            let from = tables.get(&META, &MetaKey::ResultsFrom).map_err(failed)?;
            let from = from.and_then(|bytes| bytes.try_into().ok());
            self.results_from = Some(from.map_or(0, u64::from_be_bytes));
        }

        let mut peers = Vec::new();
        let walked = tables.walk(&PEERS, |_, row| {
            // The row starts with the expiry time, which the record has too.
            peers.extend(row.get(size_of::<u64>()..).map(<[u8]>::to_vec));
            Ok(())
        });
        walked.map(|()| peers).map_err(failed)
    }
}

/// Copies the database between two writes, which gives what a killed process would leave.
fn quiet_copy(dir: &Path) -> Result<TempCopy, OpenError> {
    for _ in 0..COPY_ATTEMPTS {
        let before = modification_times(dir);
        let copy = TempCopy::of(dir);
        if modification_times(dir) == before {
            return copy;
        }
    }
    Err(OpenError::io(dir)(io::Error::other("it changes too fast to be copied")))
}

fn modification_times(dir: &Path) -> [Option<SystemTime>; 2] {
    [dir, &dir.join("db")].map(|path| path.metadata().and_then(|meta| meta.modified()).ok())
}

/// Finds what `files`, a history's files at one moment, lack besides their own damage.
#[must_use]
pub fn check_history(files: &BTreeMap<PathBuf, CheckedFile>, expected: &Expected) -> Vec<Missing> {
    let mut missing = Vec::new();
    let log = follow_log(files, expected, &mut missing);
    let epochs = log.iter().flat_map(|outline| &outline.epochs).cloned().flatten();

    let before_first = epochs.clone().next().unwrap_or(0).saturating_sub(1);
    let start = log.iter().rev().find_map(|outline| outline.last_cut).unwrap_or(before_first);
    let (last_lost, filled) = crate::history::backfill::outline(files.keys());
    let start = start.max(last_lost);
    let last = log.iter().rev().find_map(|outline| outline.range).map_or(0, |(_, last)| last);

    let is_usable = |file: &CheckedFile| match file.content {
        Content::Snapshot(epoch) => {
            (start..=last).contains(&epoch)
                && (filled.range_of(epoch).is_some()
                    || epochs.clone().any(|logged| logged == epoch))
        }
        _ => false,
    };
    if start > 0 && !files.values().any(is_usable) {
        missing.push(Missing::Snapshot(start));
    }

    missing.extend(missing_results(files, expected, epochs));
    missing
}

/// The epochs of which `files` have both the cut and the result.
#[must_use]
pub fn held_epochs(files: &BTreeMap<PathBuf, CheckedFile>) -> EpochSet {
    let (_, mut cuts) = crate::history::backfill::outline(files.keys());
    let mut results = EpochSet::default();
    for file in files.values() {
        let (all, ranges) = match &file.content {
            Content::Segment(outline) => (&mut cuts, outline.epochs.as_slice()),
            Content::Results(_, with_rows) => (&mut results, with_rows.ranges()),
            _ => continue,
        };
        ranges.iter().for_each(|range| all.insert(range.clone()));
    }
    let without_cuts = results.clone().without(cuts.ranges());
    results.without(without_cuts.ranges())
}

/// Checks the links between the log's segments, and returns those with a valid header.
fn follow_log<'a>(
    files: &'a BTreeMap<PathBuf, CheckedFile>,
    expected: &Expected,
    missing: &mut Vec<Missing>,
) -> Vec<&'a Outline> {
    let segments = files.iter().filter_map(|(name, file)| match Kind::of(name)? {
        Kind::Segment(ordinal) => Some((ordinal, file)),
        _ => None,
    });
    let segments: BTreeMap<u64, &CheckedFile> = segments.collect();

    let (first, link) = match segments.get(&0).map(|file| &file.content) {
        Some(Content::Marker(first, link)) => (*first, *link),
        _ => (0, [0; 32]),
    };
    let file = segments.get(&first).copied();
    if file.is_none() || file.and_then(outline_of).is_some_and(|own| own.link != link) {
        missing.push(Missing::Segment(first));
    }
    if first > 0 && !files.contains_key(Path::new(MILESTONES)) {
        missing.push(Missing::Milestones);
    }

    let kept: Vec<(u64, &CheckedFile)> =
        segments.range(first..).map(|(ordinal, file)| (*ordinal, *file)).collect();
    for (&(ordinal, file), &(next, next_file)) in kept.iter().zip(kept.iter().skip(1)) {
        let pair = outline_of(file).zip(outline_of(next_file));
        if file.damage.is_some() {
            continue;
        } else if next != ordinal + 1 {
            missing.push(Missing::Segment(ordinal + 1));
        } else if file.is_torn || pair.is_some_and(|(own, next)| !own.leads_to(next)) {
            missing.push(Missing::SegmentEnd(ordinal));
        }
    }

    let log: Vec<&Outline> = kept.iter().filter_map(|(_, file)| outline_of(file)).collect();
    let last = log.iter().rev().find_map(|outline| outline.range).map_or(0, |(_, last)| last);
    let durable = expected.applied.max(expected.decided);
    if last < durable && kept.last().is_some_and(|(_, file)| file.damage.is_none()) {
        missing.push(Missing::LogEnd(durable));
    }
    log
}

fn outline_of(file: &CheckedFile) -> Option<&Outline> {
    match &file.content {
        Content::Segment(outline) => Some(outline),
        _ => None,
    }
}

fn missing_results(
    files: &BTreeMap<PathBuf, CheckedFile>,
    expected: &Expected,
    logged: impl Iterator<Item = u64>,
) -> Option<Missing> {
    let mut oldest = u64::MAX;
    let mut runs: Vec<&RangeInclusive<u64>> = Vec::new();
    for (name, file) in files {
        if let Content::Results(epochs, _) = &file.content {
            oldest = oldest.min(first_epoch_of(name).unwrap_or(u64::MAX));
            runs.extend(epochs);
        }
    }
    let last = runs.last().map_or(0, |run| *run.end()).max(expected.applied);

    // Retention may have deleted the oldest files since the tables were read.
    let deleted = expected.oldest_results.unwrap_or(expected.applied.saturating_add(1))..oldest;
    let kept = expected.results_from.unwrap_or(oldest)..=last;
    let has = |epoch: &u64| {
        let run = runs.get(runs.partition_point(|run| run.end() < epoch));
        run.is_some_and(|run| run.contains(epoch))
    };

    let mut lost =
        logged.filter(|epoch| kept.contains(epoch) && !deleted.contains(epoch) && !has(epoch));
    Some(Missing::Results { first: lost.next()?, count: lost.count() + 1 })
}

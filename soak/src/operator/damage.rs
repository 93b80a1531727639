//! Flips bits, and finds the epoch that one belongs to.
//!
//! Records are parsed as `docs/spec/storage.md` gives them, so that the code under test has no say
//! in how much a bit may cost.

use std::fs::{self, File};
use std::io::Read as _;
use std::ops::{Range, RangeInclusive};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use crate::random::Random;

const LOG_HEADER_BYTES: usize = 152;
const LOG_RECORD_HEAD_BYTES: usize = 112;
const RESULT_HEAD_BYTES: usize = 36;
const KEYED_HEAD_BYTES: usize = 44;

/// A kind of file in a data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Log,
    Results,
    Snapshots,
    Milestones,
    Eras,
    Backfill,
    Tables,
}

impl Part {
    /// The parts to draw from. The largest ones are listed more than once.
    pub(super) const LOTS: [Self; 12] = [
        Self::Log,
        Self::Log,
        Self::Log,
        Self::Log,
        Self::Log,
        Self::Results,
        Self::Results,
        Self::Snapshots,
        Self::Milestones,
        Self::Eras,
        Self::Backfill,
        Self::Tables,
    ];

    /// The start of its files' paths.
    pub(super) const fn prefix(self) -> &'static str {
        match self {
            Self::Log => "certificates-",
            Self::Results => "results/",
            Self::Snapshots => "snapshots/0",
            Self::Milestones => "milestones",
            Self::Eras => "eras",
            Self::Backfill => "backfill/",
            Self::Tables => "state/db",
        }
    }

    /// Lists its files in order, without empty, unfinished and quarantined ones.
    fn files(self, dir: &Path) -> Vec<PathBuf> {
        let (folder, start) = self.prefix().split_once('/').unwrap_or(("", self.prefix()));
        let is_used = |entry: &fs::DirEntry| {
            let name = entry.file_name().to_string_lossy().into_owned();
            name.starts_with(start)
                && !name.ends_with(".new")
                && !name.contains(".corrupt-")
                && entry.metadata().is_ok_and(|file| file.is_file() && file.len() > 0)
        };

        let entries = fs::read_dir(dir.join(folder)).into_iter().flatten().flatten();
        let mut files: Vec<PathBuf> = entries.filter(is_used).map(|entry| entry.path()).collect();
        files.sort();
        files
    }

    /// The epoch and the extent of each record, if this part has a record for each epoch.
    fn records(self, bytes: &[u8]) -> impl Iterator<Item = (u64, Range<usize>)> {
        let length =
            |at: usize| Some(u32::from_be_bytes(*bytes.get(at..)?.first_chunk()?) as usize);
        let epoch = |at: usize| Some(u64::from_be_bytes(*bytes.get(at..)?.first_chunk()?));
        let record = move |at: usize| match self {
            Self::Log => Some((epoch(at + 8)?, at..at + LOG_RECORD_HEAD_BYTES + length(at + 4)?)),
            Self::Results => Some((
                epoch(at + 12)?,
                at..at + RESULT_HEAD_BYTES + length(at + 4)? + length(at + 8)?,
            )),
            Self::Backfill => Some((
                epoch(at)?,
                at..(at + KEYED_HEAD_BYTES + length(at + 8)?).next_multiple_of(256),
            )),
            Self::Snapshots | Self::Milestones | Self::Eras | Self::Tables => None,
        };

        let first = record(if self == Self::Log { LOG_HEADER_BYTES } else { 0 });
        std::iter::successors(first, move |(_, before)| record(before.end))
    }
}

/// A flipped bit.
#[derive(Debug)]
pub(super) struct Flip {
    pub(super) part: Part,
    pub(super) file: PathBuf,
    pub(super) offset: usize,
    /// The epoch whose record has the bit.
    pub(super) epoch: Option<u64>,
    handle: File,
}

impl Flip {
    /// Whether the node has deleted or replaced the file, and so the damage.
    pub(super) fn is_gone(&self) -> bool {
        self.handle.metadata().is_ok_and(|file| file.nlink() == 0)
    }
}

/// Flips one bit in `part`, or in the log if the directory lacks that part.
pub(super) fn flip(dir: &Path, part: Part, random: &mut Random) -> anyhow::Result<Flip> {
    let part = if part.files(dir).is_empty() { Part::Log } else { part };
    // The running node may delete a file at any time.
    let open = |path| Some((File::options().read(true).write(true).open(&path).ok()?, path));
    let mut files: Vec<(File, PathBuf)> = part.files(dir).into_iter().filter_map(open).collect();
    anyhow::ensure!(!files.is_empty(), "{} has no certificate log", dir.display());
    let (mut handle, file) = files.swap_remove(random.index(files.len()));

    let mut bytes = Vec::new();
    handle.read_to_end(&mut bytes)?;
    let offset = random.index(bytes.len());
    handle.write_all_at(&[bytes[offset] ^ (1 << random.below(8))], offset as u64)?;

    let hit = part.records(&bytes).find(|(_, extent)| extent.contains(&offset));
    Ok(Flip { part, file, offset, epoch: hit.map(|(epoch, _)| epoch), handle })
}

/// The epochs whose rows a file in `backfill/` has. In a proof, those stand in for the cuts.
pub(super) fn rows_in(file: &Path) -> Option<RangeInclusive<u64>> {
    let (first, last) = file.file_name()?.to_str()?.strip_suffix(".rows")?.split_once('-')?;
    Some(first.parse().ok()?..=last.parse().ok()?)
}

/// The epochs whose rows a directory has.
pub(super) fn rows_on_disk(dir: &Path) -> impl Iterator<Item = u64> {
    Part::Backfill.files(dir).into_iter().filter_map(|file| rows_in(&file)).flatten()
}

/// The epochs that have a record in a part's files.
pub(super) fn epochs_on_disk(dir: &Path, part: Part) -> std::io::Result<Vec<u64>> {
    let mut epochs = Vec::new();
    for file in part.files(dir).iter().filter(|file| rows_in(file).is_none()) {
        epochs.extend(part.records(&fs::read(file)?).map(|(epoch, _)| epoch));
    }
    Ok(epochs)
}

/// The oldest epoch that takes up space in the log, the results or the fetched cuts.
pub(super) fn oldest_on_disk(dir: &Path) -> Option<u64> {
    let oldest = |part: Part| {
        let first = |file| Some(part.records(&fs::read(file).ok()?).next()?.0);
        part.files(dir).into_iter().find_map(first)
    };
    [Part::Log, Part::Results, Part::Backfill].into_iter().filter_map(oldest).min()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::generate::Generate;

    #[test]
    fn records_cover_the_files_that_a_store_writes() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path().join("node");
        Generate::small(3, false).write(&dir, &mut |_| Ok(())).unwrap();

        for part in [Part::Log, Part::Results] {
            let bytes = fs::read(part.files(&dir).pop().unwrap()).unwrap();
            let (epochs, extents): (Vec<_>, Vec<_>) = part.records(&bytes).unzip();
            assert!(epochs.ends_with(&[1, 2, 3]), "{part:?}: {epochs:?}");
            assert_eq!(extents.last().unwrap().end, bytes.len());
        }
    }
}

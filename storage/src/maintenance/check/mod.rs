//! Verifies the checksums of a data directory's files, one file at a time, while a node may run.
//!
//! [`check_file`] and [`check_open_file`] find damage within a file. [`history::check_history`]
//! finds what is missing between files.

pub(crate) mod history;
mod open_file;
#[cfg(test)]
mod tests;

use std::fs::File;
use std::io;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use self::open_file::OpenFile;
use crate::files::disk::{Disk as _, ReadOnlyDisk};
use crate::files::local_file;
use crate::files::record_file::{self, ERAS, MILESTONES};
use crate::history::backfill::BACKFILL_DIR;
use crate::history::certificate_log::check::Outline;
use crate::history::epoch_set::EpochSet;
use crate::history::results::{self, RESULTS_DIR, first_epoch_of};
use crate::history::snapshots::SnapshotFiles;
use crate::history::{certificate_log, fork_file};
use crate::store::Paths;

/// The first damage in a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FileDamage {
    /// The header is invalid, or is that of another subnet or file.
    #[error("its header is invalid")]
    Header,
    /// The record at this offset is invalid.
    #[error("the record at byte {0} is invalid")]
    Record(u64),
    /// A file that is written in one piece does not match its checksum.
    #[error("its checksum does not match")]
    Checksum,
    /// The file lacks its last records, although a later file exists.
    #[error("its end is missing")]
    Truncated,
}

/// The result of checking one file by itself.
#[derive(Clone, Debug, Default)]
pub struct CheckedFile {
    /// The first damage. An incomplete last record does not count, because it may be being written.
    pub damage: Option<FileDamage>,
    pub(crate) is_torn: bool,
    pub(crate) content: Content,
}

/// The part of the history that a file has.
#[derive(Clone, Debug, Default)]
pub(crate) enum Content {
    /// The pruning marker, with the first kept segment and its link.
    Marker(u64, [u8; 32]),
    Segment(Outline),
    /// The runs of epochs that have a record, and the epochs whose records have rows.
    Results(Vec<RangeInclusive<u64>>, EpochSet),
    /// The intact snapshot of this epoch.
    Snapshot(u64),
    #[default]
    Other,
}

impl CheckedFile {
    pub(crate) fn damaged(damage: FileDamage) -> Self {
        Self { damage: Some(damage), ..Self::default() }
    }

    fn of_one_piece(is_intact: bool, content: Content) -> Self {
        if is_intact {
            Self { content, ..Self::default() }
        } else {
            Self::damaged(FileDamage::Checksum)
        }
    }
}

/// The kinds of files that have checksums.
#[derive(Clone, Copy)]
enum Kind<'a> {
    Segment(u64),
    Results(u64),
    Snapshot(u64),
    Records,
    Local(&'a str),
    Fork,
}

impl<'a> Kind<'a> {
    fn of(name: &'a Path) -> Option<Self> {
        let text =
            name.to_str().filter(|text| !text.ends_with(".new") && !text.contains(".corrupt-"))?;

        match text.split_once('/') {
            Some((RESULTS_DIR, _)) => first_epoch_of(name).map(Self::Results),
            Some(("snapshots", file)) => {
                file.strip_suffix(".snapshot")?.parse().ok().map(Self::Snapshot)
            }
            Some((BACKFILL_DIR, _)) => Some(Self::Records),
            Some(_) => None,
            None if [MILESTONES, ERAS].contains(&text) => Some(Self::Records),
            None => match text.split_once('-')? {
                ("certificates", rest) => {
                    rest.strip_suffix(".log")?.parse().ok().map(Self::Segment)
                }
                ("local", value) if !value.contains('.') => Some(Self::Local(value)),
                ("fork", _) => Some(Self::Fork),
                _ => None,
            },
        }
    }
}

/// Lists the files that [`check_file`] checks, as paths within `dir`. Fork proofs are left out,
/// because a damaged one must not be repaired unasked.
///
/// # Errors
/// Returns any I/O error.
pub fn checked_files(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut names = Vec::new();
    for folder in ["", RESULTS_DIR, "snapshots", BACKFILL_DIR] {
        let files = ReadOnlyDisk.list(&dir.join(folder))?;
        names.extend(
            files.iter().filter_map(|path| Some(Path::new(folder).join(path.file_name()?))),
        );
    }
    names.retain(|name| !matches!(Kind::of(name), None | Some(Kind::Fork)));
    Ok(names)
}

/// Reads all of the file `name`, a path within the data directory `dir`, and returns its first
/// damage. A file that does not exist, or is of a kind without checksums, has none.
///
/// # Errors
/// Returns any I/O error.
pub fn check_file(dir: &Path, name: &Path, subnet: [u8; 32]) -> io::Result<Option<FileDamage>> {
    // A file is complete before the next one exists, so look for that one first.
    let mut next = None;
    let mut is_closed = false;
    match Kind::of(name) {
        Some(Kind::Segment(ordinal)) => {
            next = certificate_log::check::outline(dir, &subnet, ordinal.saturating_add(1));
            is_closed = next.is_some();
        }
        Some(Kind::Results(first)) => {
            let next = first.saturating_add(certificate_log::SEGMENT_EPOCHS);
            is_closed = dir.join(format!("{RESULTS_DIR}/{next:020}.log")).try_exists()?;
        }
        Some(_) => {}
        None => return Ok(None),
    }

    let file = match File::open(dir.join(name)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    let checked = check_open_file(&file, file.metadata()?.len(), name, subnet)?;

    let is_truncated = match (&checked.content, next) {
        (Content::Segment(outline), Some(next)) if !outline.leads_to(&next) => true,
        _ => is_closed && checked.is_torn,
    };
    Ok(checked.damage.or(is_truncated.then_some(FileDamage::Truncated)))
}

/// Checks the first `length` bytes of a file that has the path `name` within its data directory.
/// The file's cursor does not move.
///
/// # Errors
/// Returns any I/O error.
pub fn check_open_file(
    file: &File,
    length: u64,
    name: &Path,
    subnet: [u8; 32],
) -> io::Result<CheckedFile> {
    let Some(kind) = Kind::of(name) else { return Ok(CheckedFile::default()) };
    let file = OpenFile::new(file.try_clone()?, length, name);
    let paths = Paths::new(Arc::new(file.clone()), Path::new(""), subnet);

    Ok(match kind {
        Kind::Segment(ordinal) => certificate_log::check::segment(&paths, ordinal)?,
        Kind::Results(_) => results::check::records(&file, &subnet)?,
        Kind::Records => record_file::check::records(&paths, &name.to_string_lossy())?,
        Kind::Snapshot(epoch) => {
            let parts = SnapshotFiles::new(paths.disk, &paths.dir).parts(epoch);
            let is_intact = parts.map_err(io::Error::other)?.is_some();
            CheckedFile::of_one_piece(is_intact, Content::Snapshot(epoch))
        }
        Kind::Local(name) => {
            let value = local_file::read(&paths, name).map_err(io::Error::other)?;
            CheckedFile::of_one_piece(value.is_some(), Content::Other)
        }
        Kind::Fork => {
            let forks = fork_file::read_all(&file, &paths.dir, &subnet)?;
            let is_intact = forks.iter().all(|(_, proof)| proof.is_some());
            CheckedFile::of_one_piece(is_intact, Content::Other)
        }
    })
}

/// Adds an epoch to ascending runs of consecutive epochs.
pub(crate) fn extend_runs(runs: &mut Vec<RangeInclusive<u64>>, epoch: u64) {
    match runs.last_mut() {
        Some(run) if run.end().checked_add(1) == Some(epoch) => *run = *run.start()..=epoch,
        _ => runs.push(epoch..=epoch),
    }
}

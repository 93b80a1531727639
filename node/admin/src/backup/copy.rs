//! Copies a data directory into a backup while its node and worker go on writing.
//!
//! The reader of a backup may stall at any time, so files are first copied one by one. Those that
//! changed meanwhile are then taken at one moment, and copied again. Together with the unchanged
//! ones, they are the directory as it was at that moment.
//!
//! A backup needs no help from the node, so it also backs up one that hangs. It copies one file
//! at a time, and then again those files of the history that changed meanwhile. The last 12 or
//! fewer are opened at one moment, so the backup has the history as of its end. It fails if that
//! does not succeed in 100 attempts. To read the peer records, it copies the tables to `TMPDIR`; if
//! it cannot, it warns and continues.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::pause;
use ganglion_storage::{CheckedFile, check_open_file};

use super::contents::{self, Group, Listing, Opener, Source, Stamp, is_log};
use super::format::Writer;
use super::{damage, io_error, worker};
use crate::progress::Progress;

/// How many files of the history are open at once.
const OPEN_FILES_MAX: usize = 12;
const ATTEMPTS: usize = 100;
/// After this time, another write gives a file another modification time.
const CLOCK_TICK: Duration = Duration::from_millis(20);

/// The files that a backup has so far.
#[derive(Default)]
pub(crate) struct Copied {
    pub(crate) files: Listing,
    pub(crate) checked: BTreeMap<PathBuf, CheckedFile>,
    /// The damaged files, each with the reason.
    pub(crate) damaged: BTreeMap<PathBuf, String>,
    /// Files that were copied, and then deleted from the directory.
    pub(crate) removed: BTreeSet<PathBuf>,
    /// The worker's files that changed during every attempt to copy them.
    pub(crate) unsettled: Vec<PathBuf>,
}

struct Copier<'a, 'w> {
    dir: &'a Path,
    subnet: [u8; 32],
    writer: &'a mut Writer<'w>,
    copied: Copied,
    progress: &'a mut dyn Progress,
}

pub(crate) fn all(
    dir: &Path,
    subnet: [u8; 32],
    writer: &mut Writer<'_>,
    progress: &mut dyn Progress,
) -> Result<Copied, Failure> {
    let mut copier = Copier { dir, subnet, writer, copied: Copied::default(), progress };
    copier.copy_each(&newest_first(&contents::list(dir, Group::Others)?))?;
    copier.copy_worker()?;
    copier.copy_history()?;
    copier.progress.finish();
    Ok(copier.copied)
}

fn newest_first(listing: &Listing) -> Vec<&Path> {
    let mut files: Vec<_> = listing.iter().collect();
    files.sort_by_key(|(_, stamp)| Reverse(stamp.changed));
    files.into_iter().map(|(name, _)| name.as_path()).collect()
}

impl Copier<'_, '_> {
    /// A node only appends to its history's files, or replaces them whole. An open file, read up to
    /// the length that it had, therefore stays valid whatever the node does next.
    fn copy_history(&mut self) -> Result<(), Failure> {
        for _ in 0..ATTEMPTS {
            let before = contents::list(self.dir, Group::History)?;
            let mut pending = newest_first(&before);
            pending.retain(|name| self.copied.files.get(*name) != before.get(*name));
            if pending.len() > OPEN_FILES_MAX {
                // The newest files are the likeliest to change again.
                self.copy_each(&pending[OPEN_FILES_MAX / 2..])?;
                continue;
            }

            // The log comes last, so that it reaches at least as far as the results.
            pending.sort_by_key(|name| (is_log(name), *name));
            let mut sources = Vec::new();
            for name in &pending {
                sources.extend(contents::open(self.dir, name)?);
            }

            let after = contents::list(self.dir, Group::History)?;
            let has_only_grown = |name: &PathBuf| {
                let inodes = [&before, &after].map(|files| Some(files.get(name)?.inode));
                sources
                    .iter()
                    .any(|open| open.name == *name && inodes == [Some(open.stamp.inode); 2])
            };
            if contents::differences(&before, &after).iter().all(has_only_grown) {
                self.keep_only(Group::History, &before);
                return sources.iter().try_for_each(|source| self.copy(source));
            }
        }
        Err(Failure::check(Code::ARCHIVE_FILE, "the node's history changes too fast for a backup")
            .with_hint("Repeat this command once the node has synced, or write to a faster disk."))
    }

    /// A worker may rewrite its files in place, so those that change are first copied aside.
    fn copy_worker(&mut self) -> Result<(), Failure> {
        let listing = contents::list(self.dir, Group::Worker)?;
        pause(CLOCK_TICK);

        // Large models rarely change, and should need no temporary space.
        let mut capacity = worker::MEMORY_BYTES as u64;
        let mut direct = newest_first(&listing);
        direct.retain(|name| {
            let left = capacity.checked_sub(listing[*name].length);
            capacity = left.unwrap_or(capacity);
            left.is_none()
        });
        self.copy_each(&direct)?;

        let mut current = self.copied.files.clone();
        current.retain(|name, stamp| listing.get(name) == Some(stamp));
        let mut aside = worker::copy_aside(self.dir, &current)?;
        self.keep_only(Group::Worker, &aside.listing);
        for (name, stamp) in &aside.files {
            self.append(name, *stamp, &mut aside.content)?;
        }
        self.copied.unsettled = aside.unsettled;
        Ok(())
    }

    fn copy_each(&mut self, names: &[&Path]) -> Result<(), Failure> {
        let mut opener = Opener::new(self.dir);
        for (done, name) in (0..).zip(names) {
            self.progress.count("files written", done, names.len() as u64);
            if let Some(source) = opener.open(name)? {
                self.copy(&source)?;
            }
        }
        Ok(())
    }

    fn copy(&mut self, source: &Source) -> Result<(), Failure> {
        let Source { name, file, stamp } = source;
        self.append(name, *stamp, file)?;

        // Checking afterwards also finds damage that arose while the reader stalled.
        let path = self.dir.join(name);
        let failed = io_error("read", &path);
        let checked = check_open_file(file, stamp.length, name, self.subnet).map_err(&failed)?;
        let reason = match checked.damage {
            Some(damage) => Some(damage.to_string()),
            None => damage::outside_store(self.dir, source).map_err(&failed)?,
        };

        self.copied.damaged.extend(reason.map(|reason| (name.clone(), reason)));
        if contents::in_parent(name).is_none() {
            self.copied.checked.insert(name.clone(), checked);
        }
        Ok(())
    }

    fn append(&mut self, name: &Path, stamp: Stamp, content: impl Read) -> Result<(), Failure> {
        let appended = self.writer.append(name, (stamp.length, stamp.is_executable), content);
        if appended.map_err(io_error("back up", &self.dir.join(name)))? {
            self.copied.damaged.remove(name);
        } else {
            self.copied.damaged.insert(name.into(), "it shrank while it was copied".into());
        }
        self.copied.files.insert(name.into(), stamp);
        Ok(())
    }

    /// Withdraws the copied files of a group that `listing` no longer has.
    fn keep_only(&mut self, group: Group, listing: &Listing) {
        let Copied { files, checked, damaged, removed, .. } = &mut self.copied;
        let is_gone = |name: &PathBuf| Group::of(name) == group && !listing.contains_key(name);
        for (name, _) in files.extract_if(.., |name, _| is_gone(name)) {
            checked.remove(&name);
            damaged.remove(&name);
            removed.insert(name);
        }
    }
}

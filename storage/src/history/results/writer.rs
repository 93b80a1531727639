//! Appends records to the results files, and deletes old files.

use std::io;
use std::sync::Arc;

use ganglion_types::inject;

use super::record::MAGIC;
use super::{Record, ResultFiles, Slot, lock};
use crate::error::StoreError;
use crate::files::disk::{DiskFile, parent, remove_if_exists};

/// A writer of the results files.
#[derive(Debug)]
pub(crate) struct ResultWriter {
    files: ResultFiles,
    /// Epochs per file. Like a certificate log segment, a file ends at a multiple of this number.
    file_epochs: u64,
    active: Option<Active>,
    /// Whether its records are of applied epochs, so that a torn one would be served as damaged.
    is_refilling: bool,
}

/// The results file that is currently open for appending.
#[derive(Debug)]
struct Active {
    first: u64,
    slot: Slot,
    file: Arc<dyn DiskFile>,
    is_synced: bool,
    is_name_synced: bool,
}

impl ResultWriter {
    pub(crate) fn new(files: ResultFiles, file_epochs: u64) -> Self {
        Self { files, file_epochs: file_epochs.max(1), active: None, is_refilling: false }
    }

    pub(super) fn refilling(self) -> Self {
        Self { is_refilling: true, ..self }
    }

    /// The first epoch of a new file for `epoch`.
    pub(crate) const fn file_start(&self, epoch: u64) -> u64 {
        let before = epoch.saturating_sub(1);
        before - before % self.file_epochs + 1
    }

    /// Appends a record, unless an identical one is already stored for its epoch. The record is
    /// durable after [`Self::sync`].
    pub(crate) fn put(&mut self, record: &Record) -> Result<(), StoreError> {
        let files = self.files.clone();
        let magic_goes_last = self.is_refilling && record.has_rows;
        let Active { first, slot, file, is_synced, .. } = self.activate(record.epoch)?;
        let subnet = &files.0.subnet;
        let file = file.as_ref();

        let written = files.with_index(slot, file, |index| {
            if let Some(offset) = index.offsets.get(&record.epoch) {
                let expected = record.encode(subnet, *offset);
                let mut found = vec![0; expected.len()];
                if file.read_at(*offset, &mut found)? == found.len() && found == expected {
                    return Ok(());
                }
            }

            let bytes = record.encode(subnet, index.end);
            *is_synced = false;
            // A torn record of an applied epoch would be served as damaged. Without its magic, it
            // is not read as a record.
            if magic_goes_last {
                let rest = bytes.get(MAGIC.len()..).unwrap_or_default();
                file.write_at(index.end + MAGIC.len() as u64, rest)?;
                file.sync_data()?;
                file.write_at(index.end, MAGIC)?;
            } else {
                file.write_at(index.end, &bytes)?;
            }

            index.offsets.insert(record.epoch, index.end);
            index.end += bytes.len() as u64;
            Ok(())
        });
        written.map_err(StoreError::io(&files.path(*first)))
    }

    /// Like [`Self::put`], but a record without rows does not replace intact results.
    pub(crate) fn put_keeping_results(&mut self, record: &Record) -> Result<(), StoreError> {
        if !record.has_rows
            && let Some(stored) = self.files.record(record.epoch)?
            && stored.row_count() > 0
            && stored.is_intact()?
        {
            return self.activate(record.epoch).map(drop);
        }
        self.put(record)
    }

    /// Makes all records written so far durable.
    pub(crate) fn sync(&mut self) -> Result<(), StoreError> {
        let Some(active) = &mut self.active else { return Ok(()) };
        let disk = &self.files.0.disk;
        let dir = &self.files.0.dir;
        inject!(Bug::ResultsNotSynced, active.is_synced = true);
        if !active.is_synced {
            active.file.sync_data().map_err(StoreError::io(&self.files.path(active.first)))?;
        }
        active.is_synced = true;
        if !std::mem::replace(&mut active.is_name_synced, true) {
            disk.sync_dir(dir).map_err(StoreError::io(dir))?;
        }
        Ok(())
    }

    /// Deletes the active file if it has unsynced writes. After a failed sync, its cached pages can
    /// look intact although they never reached the disk.
    pub(crate) fn discard_unsynced(&mut self) {
        if let Some(active) = self.active.take().filter(|active| !active.is_synced) {
            // Ignore this error: the caller reports the original failure.
            let _ = self.files.0.disk.remove(&self.files.path(active.first));
        }
    }

    /// Lists, by first epoch, the files that contain only epochs before `before`.
    pub(crate) fn files_before(&self, before: u64) -> Vec<u64> {
        let mut starts: Vec<u64> =
            lock(&self.files.0.files).range(..=before).map(|entry| *entry.0).collect();
        starts.pop_if(|first| !self.ends_before(*first, before));
        starts
    }

    /// Whether `epoch` lies in a gap after a file, as a snapshot sync leaves it.
    fn ends_before(&self, first: u64, epoch: u64) -> bool {
        let has_later = lock(&self.files.0.files).range(epoch..).next().is_some();
        if !has_later || self.file_start(epoch) <= first {
            return false;
        }

        // The file may have been written with a larger number of epochs per file.
        let Some((_, slot)) = self.files.file_of(first) else { return false };
        let Ok(file) = self.files.0.disk.open_to_read(&self.files.path(first)) else {
            return false;
        };
        let ends = self.files.with_index(&slot, file.as_ref(), |index| {
            Ok(index.offsets.range(epoch..).next().is_none())
        });
        ends.unwrap_or(false)
    }

    /// Deletes a file without syncing the directory. If a power loss restores the file, retention
    /// deletes it again.
    pub(crate) fn remove(&mut self, first: u64) -> Result<(), StoreError> {
        self.active.take_if(|active| active.first == first);
        lock(&self.files.0.files).remove(&first);
        let path = self.files.path(first);
        remove_if_exists(self.files.0.disk.as_ref(), &path).map_err(StoreError::io(&path))
    }

    /// Makes the file for `epoch` the active one, syncing the previously active file first.
    fn activate(&mut self, epoch: u64) -> Result<&mut Active, StoreError> {
        let start = self.file_start(epoch);
        let first = match self.files.file_of(epoch) {
            // An existing file may have been written with a different number of epochs per file.
            Some((first, _)) if first >= start || self.files.record(start)?.is_some() => first,
            _ => start,
        };
        let active = match self.active.take_if(|active| active.first == first) {
            Some(active) => active,
            None => {
                self.sync()?;
                self.open(first).map_err(StoreError::io(&self.files.path(first)))?
            }
        };
        Ok(self.active.insert(active))
    }

    fn open(&self, first: u64) -> io::Result<Active> {
        let shared = &self.files.0;
        let path = self.files.path(first);
        if self.files.first_epoch().is_none() {
            shared.disk.create_dir(&shared.dir)?;
            shared.disk.sync_dir(parent(&shared.dir))?;
        }
        let file = match shared.disk.open(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => shared.disk.create(&path)?,
            opened => opened?,
        };

        let slot = Arc::clone(lock(&shared.files).entry(first).or_default());
        *lock(&slot) = None;
        self.files.with_index(&slot, file.as_ref(), |index| {
            // Truncate a torn tail: its head would otherwise claim the bytes of later records.
            if file.size()? > index.end {
                file.truncate(index.end)?;
                file.sync_data()?;
            }
            Ok(())
        })?;
        // A killed process may have left unsynced records or an unsynced directory entry.
        Ok(Active { first, slot, file, is_synced: false, is_name_synced: false })
    }
}

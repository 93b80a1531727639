//! Quarantines damaged parts so that the next start can rebuild them. A copy of everything is kept.
//!
//! ```text
//!  certificates-*.log ─ epochs to keep ─► certificates.new/ ─ complete, synced ─► certificates.mended/ ─┐
//!  certificates-*.log ─► certificates.corrupt-1/                                                         │
//!  certificates-*.log ◄──────────────────────────────────────────────────────────────────────────────────┘
//! ```
//!
//! If a repair is interrupted, a second run completes it. Nothing is moved until
//! `certificates.mended/` exists.
//!
//! # Replacing a whole log
//!
//! 1. The kept data is written to `certificates.new/`, from segment 0 and without a marker, synced,
//!    and renamed to `certificates.mended/`.
//! 2. The old files are moved to `certificates.corrupt-<n>/`, last segment first.
//! 3. The new files are renamed into place, first segment first.
//!
//! A second run that finds `certificates.mended/` only completes the moves. As long as that
//! directory still contains segment 0, every segment in the data directory is an old one.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use crate::error::{Damage, OpenError};
use crate::files::disk::{Disk, ReadOnlyDisk, RealDisk, write_atomic};
use crate::files::lock::DirectoryLock;
use crate::files::record_file::{ERAS, MILESTONES};
use crate::history::backfill::BACKFILL_DIR;
use crate::history::certificate_log::{intact_suffix, rewrite, salvage};
use crate::history::results::{RESULTS_DIR, first_epoch_of};
use crate::signing::agreement_log;
use crate::signing::watermark::WatermarkFile;
use crate::store::Paths;
use crate::store::open::{from_store, open_tables};
use crate::tables::database::{Database, Engine, STATE_DIR};
use crate::tables::table::Tables;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion_storage::mend";

const STAGING: &str = "certificates.new";
/// Name of the repaired log's directory once it is complete and synced.
const REPAIRED: &str = "certificates.mended";
/// The single-file certificate log of older releases.
const OLD_LOG: &str = "certificates.log";
const BALLAST: &str = "ballast";
/// Disk space reserved for when the disk fills up: sled needs a few 512 KiB segments to open.
pub const BALLAST_BYTES: u64 = 16 << 20;

/// A locked data directory whose damaged parts can be repaired or quarantined.
#[derive(Debug)]
pub struct Repair {
    dir: PathBuf,
    subnet: [u8; 32],
    /// `None` when the directory is only inspected.
    lock: Option<DirectoryLock>,
}

/// The result of checking a certificate log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogState {
    /// First and last epoch before any damage.
    pub whole: Option<(u64, u64)>,
    /// The first damage found. A torn tail counts as damage here, because this check cannot know
    /// whether the torn record was ever durable.
    pub damage: Option<Damage>,
}

/// The part of a damaged log that `Repair::repair_log` keeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keep {
    /// The epochs before the damage.
    Before,
    /// The epochs after the damage, which requires valid tables: see `Repair::behind_damage`.
    Behind,
    /// No epochs.
    Nothing,
}

/// The outcome of `Repair::repair_log`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepairedLog {
    /// First and last epoch kept.
    pub kept: Option<(u64, u64)>,
    /// The directory in which the old files are quarantined; `None` if there were none.
    pub aside: Option<PathBuf>,
}

impl Repair {
    /// Locks a data directory.
    ///
    /// # Errors
    /// [`OpenError::NotInitialised`] if the directory does not exist, or [`OpenError::Locked`] if
    /// it is in use.
    pub fn open(dir: &Path, subnet: [u8; 32]) -> Result<Self, OpenError> {
        if !dir.is_dir() {
            return Err(OpenError::NotInitialised { dir: dir.to_owned() });
        }
        Ok(Self { dir: dir.to_owned(), subnet, lock: Some(DirectoryLock::acquire(dir)?) })
    }

    /// Creates a handle without taking the lock. Use it only for `Repair::log_state` and
    /// `Repair::behind_damage`, which then change nothing.
    #[must_use]
    pub fn look(dir: &Path, subnet: [u8; 32]) -> Self {
        Self { dir: dir.to_owned(), subnet, lock: None }
    }

    /// Reads the certificate log, including every payload, up to the first damage.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn log_state(&self) -> Result<LogState, OpenError> {
        let mut whole = None;
        let damage = salvage(&ReadOnlyDisk, &self.dir, &self.subnet, |epoch, _| {
            whole = Some((whole.map_or(epoch, |(first, _)| first), epoch));
            Ok(())
        });
        let damage = damage.map_err(|error| from_store(&self.dir, error))?;
        Ok(LogState { whole, damage })
    }

    /// First and last epoch of the intact part of the log after its damage, if the tables are valid
    /// and that part covers the applied and the last decided epoch. Keeping it then loses only
    /// earlier epochs.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn behind_damage(&self) -> Result<Option<(u64, u64)>, OpenError> {
        let found = intact_suffix(&ReadOnlyDisk, &self.dir, &self.subnet);
        let found = found.map_err(|error| from_store(&self.dir, error))?;
        let (Some(rest), Some(applied)) = (found, self.applied()) else {
            return Ok(None);
        };
        let watermark = WatermarkFile::open(&ReadOnlyDisk, &self.dir.join("watermark"))?;
        let signed = watermark.filter(|(_, watermark)| !watermark.ahead);
        let decided = signed.map_or(0, |(_, watermark)| watermark.epoch.saturating_sub(1));
        let (first, last) = rest.epochs;
        Ok((first <= applied && applied.max(decided) <= last).then_some(rest.epochs))
    }

    /// The last applied epoch, if the tables are valid.
    fn applied(&self) -> Option<u64> {
        let paths = Paths::new(Arc::new(RealDisk), &self.dir, self.subnet);
        if !self.dir.join(STATE_DIR).is_dir() {
            return None;
        }
        let database = match self.lock {
            Some(_) => Database::open(&paths, Engine::Sled),
            None => Database::open_copy(&paths, None),
        };
        let tables = Tables::new(Arc::new(database.ok()?));
        let (_, applied) = open_tables(&paths, &tables).ok()?;
        let applied = applied?;
        tables.verify_state().ok()?;
        Some(applied)
    }

    /// Durably renames a file or directory in the data directory to `<name>.corrupt-<n>`, using the
    /// first free number. Returns the new path, or `None` if `name` does not exist.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn quarantine(&self, name: &str) -> Result<Option<PathBuf>, OpenError> {
        move_to_quarantine(&self.dir, name).map_err(OpenError::io(&self.dir.join(name)))
    }

    /// Replaces the certificate log with the part that `keep` selects, and quarantines the old
    /// files in a separate directory. If no epoch is kept, the results are quarantined too.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn repair_log(&self, keep: Keep) -> Result<RepairedLog, OpenError> {
        self.end_repair()?;
        let in_log = |error| from_store(&self.dir, error);
        let staging = self.dir.join(STAGING);
        let disk = Arc::new(RealDisk) as Arc<dyn Disk>;
        remove_dir(&staging).map_err(OpenError::io(&staging))?;
        disk.create_dir(&staging).map_err(OpenError::io(&staging))?;

        let (from, first) = match keep {
            Keep::Before => (self.dir.as_path(), 0),
            Keep::Behind => {
                let found = intact_suffix(disk.as_ref(), &self.dir, &self.subnet);
                (self.dir.as_path(), found.map_err(in_log)?.map_or(0, |rest| rest.segment))
            }
            Keep::Nothing => (staging.as_path(), 0),
        };
        rewrite(&disk, from, first, &staging, &self.subnet).map_err(in_log)?;

        if Self::look(&staging, self.subnet).log_state()?.whole.is_none() {
            // The node starts over, possibly on the other side of a fork, so its results may not
            // apply.
            for name in [RESULTS_DIR, MILESTONES, ERAS, BACKFILL_DIR] {
                self.quarantine(name)?;
            }
        }

        fs::rename(&staging, self.dir.join(REPAIRED))
            .and_then(|()| disk.sync_dir(&self.dir))
            .map_err(OpenError::io(&staging))?;
        let aside = self.end_repair()?;
        Ok(RepairedLog { kept: self.log_state()?.whole, aside })
    }

    /// Whether a repair of the log was interrupted while it moved files. Needs no lock.
    #[must_use]
    pub fn has_repair(dir: &Path) -> bool {
        dir.join(REPAIRED).is_dir()
    }

    /// Completes a log repair that was interrupted while moving files, if there is one. Returns the
    /// quarantine directory if any old files still had to be moved.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn end_repair(&self) -> Result<Option<PathBuf>, OpenError> {
        if !Self::has_repair(&self.dir) {
            return Ok(None);
        }
        self.swap_in_repaired_log().map_err(OpenError::io(&self.dir))
    }

    fn swap_in_repaired_log(&self) -> io::Result<Option<PathBuf>> {
        let repaired = self.dir.join(REPAIRED);
        // Segment 0 is moved into place first. Until then, every segment in the data directory is
        // old.
        let is_old = Self::log_files(&repaired)?.first().is_some_and(|path| is_first(path));
        let quarantined = if is_old { self.quarantine_log()? } else { None };
        self.install_log(&repaired)?;
        Ok(quarantined)
    }

    fn log_files(dir: &Path) -> io::Result<Vec<PathBuf>> {
        let mut paths = RealDisk.list(dir)?;
        paths.retain(|path| {
            let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
            name.starts_with("certificates-") && name.ends_with(".log")
        });
        Ok(paths)
    }

    fn quarantine_log(&self) -> io::Result<Option<PathBuf>> {
        let mut files = Self::log_files(&self.dir)?;
        let old = self.dir.join(OLD_LOG);
        files.extend(old.try_exists()?.then_some(old));
        if files.is_empty() {
            return Ok(None);
        }
        let quarantined = free_name(&self.dir, "certificates")?;
        fs::create_dir(&quarantined)?;
        // Move the last segment first, so that an interruption leaves a valid prefix of the log.
        for path in files.iter().rev() {
            fs::rename(path, quarantined.join(path.file_name().unwrap_or_default()))?;
        }
        RealDisk.sync_dir(&quarantined)?;
        RealDisk.sync_dir(&self.dir)?;
        Ok(Some(quarantined))
    }

    fn install_log(&self, staging: &Path) -> io::Result<()> {
        // Move in ascending order, so that an interruption leaves a valid prefix of the log.
        for path in Self::log_files(staging)? {
            fs::rename(&path, self.dir.join(path.file_name().unwrap_or_default()))?;
        }
        RealDisk.sync_dir(&self.dir)?;
        remove_dir(staging)
    }

    /// Copies the files that a failed write may have left unsynced into new files: the watermark,
    /// the agreement logs, the last segment of the certificate log and the most recently written
    /// results file. After a failed sync the kernel may treat their pages as clean, so only syncing
    /// a new file makes the data durable.
    ///
    /// # Errors
    /// Returns any I/O error. Every file is then either unchanged or completely rewritten.
    pub fn renew(&self) -> Result<(), OpenError> {
        for path in Self::files_to_renew(&self.dir).map_err(OpenError::io(&self.dir))? {
            let renewed = write_atomic(&RealDisk, &path, &[], |new| {
                crate::files::disk::copy(RealDisk.open_to_read(&path)?.as_ref(), new.as_ref())
            });
            let synced = renewed.and_then(|_| RealDisk.sync_dir(crate::files::disk::parent(&path)));
            synced.map_err(OpenError::io(&path))?;
        }
        Ok(())
    }

    fn files_to_renew(dir: &Path) -> io::Result<Vec<PathBuf>> {
        let mut paths = Self::agreement_logs(dir)?;
        paths.extend(Self::log_files(dir)?.pop());
        let results = RealDisk.list(&dir.join(RESULTS_DIR))?;
        // Choose by modification time, because a rebuild also writes to earlier files.
        let results = results.into_iter().filter(|path| first_epoch_of(path).is_some());
        paths.extend(
            results
                .max_by_key(|path| path.metadata().and_then(|metadata| metadata.modified()).ok()),
        );
        let watermark = dir.join("watermark");
        paths.extend(watermark.try_exists()?.then_some(watermark));
        Ok(paths)
    }

    fn agreement_logs(dir: &Path) -> io::Result<Vec<PathBuf>> {
        let mut logs = RealDisk.list(dir)?;
        logs.retain(|path| agreement_log::epoch_of(path).is_some());
        Ok(logs)
    }

    /// Tests whether there is enough disk space to resume, by writing, syncing and removing a file.
    /// Its size is that of the files that `Repair::renew` rewrites, plus 8 MiB, plus the ballast if
    /// that is missing. Needs no lock.
    ///
    /// # Errors
    /// Returns any I/O error, typically because the disk is full or read-only.
    pub fn probe(dir: &Path) -> io::Result<()> {
        const SPARE_BYTES: u64 = 8 << 20;
        // Space freed by deleting the ballast is only for reading, and does not count as available.
        let ballast = if dir.join(BALLAST).try_exists()? { 0 } else { BALLAST_BYTES };
        let mut bytes = SPARE_BYTES.saturating_add(ballast);
        for path in Self::files_to_renew(dir)? {
            bytes = bytes.saturating_add(fs::metadata(path)?.len());
        }
        let path = dir.join("probe.new");
        let written = write_zeroes(&path, bytes);
        // Remove the file even if the write failed, because it then occupies all remaining space.
        let removed = fs::remove_file(&path);
        written.and(removed)
    }

    /// Reserves [`BALLAST_BYTES`] of disk space in a ballast file, unless it already exists. The
    /// file is deleted when the disk is full, so that the store can still be opened for reading.
    /// Needs no lock.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn take_ballast(dir: &Path) -> io::Result<()> {
        let path = dir.join(BALLAST);
        match fs::metadata(&path) {
            Ok(meta) if meta.len() == BALLAST_BYTES => Ok(()),
            _ => reserve(&path, BALLAST_BYTES).inspect_err(|_| {
                // A partial ballast file only wastes space.
                let _ = fs::remove_file(&path);
            }),
        }
    }

    /// Deletes the ballast file, and returns whether it existed.
    ///
    /// # Errors
    /// Returns any I/O error, for example if the disk is read-only.
    pub fn drop_ballast(dir: &Path) -> io::Result<bool> {
        match fs::remove_file(dir.join(BALLAST)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            other => other.map(|()| true),
        }
    }

    /// Sets the watermark's `ahead` flag. Opening then accepts a certificate log that ends before
    /// the watermark. The node signs nothing before the watermark's epoch, and in it only if its
    /// agreement log is intact. Does nothing if the watermark is lost.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn mark_ahead(&self) -> Result<(), OpenError> {
        crate::signing::carried::mark_ahead(
            &Paths::new(Arc::new(RealDisk), &self.dir, self.subnet),
            true,
        )
    }
}

/// Quarantines a directory's whole history, because it contradicts the node's checkpoint. The node
/// stays mute through the last epoch that it signed on that history. An interrupted call leaves a
/// directory that `ganglion recover` repairs.
///
/// # Errors
/// [`OpenError::Locked`] if the directory is in use, or an I/O error.
pub fn drop_history(dir: &Path, subnet: [u8; 32]) -> Result<(), OpenError> {
    let repair = Repair::open(dir, subnet)?;
    crate::signing::carried::mark_ahead(&Paths::new(Arc::new(RealDisk), dir, subnet), false)?;
    for name in [STATE_DIR, "snapshots"] {
        repair.quarantine(name)?;
    }
    repair.repair_log(Keep::Nothing).map(drop)
}

fn is_first(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name == "certificates-00000000.log")
}

/// Creates a file that occupies `bytes`, without writing them if the file system allows that.
fn reserve(path: &Path, bytes: u64) -> io::Result<()> {
    let file = fs::File::create(path)?;
    match rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::empty(), 0, bytes) {
        Ok(()) => file.sync_all(),
        Err(_) => write_zeroes(path, bytes),
    }
}

fn write_zeroes(path: &Path, bytes: u64) -> io::Result<()> {
    use io::{Read as _, Write as _};
    let mut file = fs::File::create(path)?;
    io::copy(&mut io::repeat(0).take(bytes), &mut file)?;
    file.flush()?;
    file.sync_all()
}

fn remove_dir(dir: &Path) -> io::Result<()> {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn free_name(dir: &Path, name: &str) -> io::Result<PathBuf> {
    let mut number = 1_u32;
    loop {
        let quarantined = dir.join(format!("{name}.corrupt-{number}"));
        if !quarantined.try_exists()? {
            return Ok(quarantined);
        }
        number = number.saturating_add(1);
    }
}

fn move_to_quarantine(dir: &Path, name: &str) -> io::Result<Option<PathBuf>> {
    let path = dir.join(name);
    if !path.try_exists()? {
        return Ok(None);
    }
    let parent = crate::files::disk::parent(&path).to_owned();
    let quarantined = free_name(dir, name)?;
    fs::rename(&path, &quarantined)?;
    fs::File::open(parent)?.sync_all()?;
    fs::File::open(dir)?.sync_all()?;
    tracing::warn!(target: LOG, to = %quarantined.display(), "quarantined a damaged part");
    Ok(Some(quarantined))
}

/// Quarantines a damaged state database as `state.corrupt-<n>`, using the first free number, and
/// returns the new path.
///
/// The next open finds no state and reports every certified epoch as not yet applied.
///
/// # Errors
/// [`io::ErrorKind::NotFound`] if there is no state database, or any other I/O error.
pub fn quarantine(dir: &Path) -> io::Result<PathBuf> {
    move_to_quarantine(dir, "state")?.ok_or_else(|| io::ErrorKind::NotFound.into())
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::store::{EpochCommit, Position, SigningStatus, Store};

    const SUBNET: [u8; 32] = [7; 32];

    fn populate(dir: &Path, epochs: u64) {
        Store::init(dir, SUBNET).unwrap();
        let (mut store, _) = Store::open(dir, SUBNET).unwrap();
        store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
        for epoch in 1..=epochs {
            store.begin_epoch(epoch).unwrap();
            store.record(0, b"vote").unwrap();
            store.persist(Position::default()).unwrap();
            let bundle = format!("bundle {epoch}").into_bytes();
            store.commit_epoch(EpochCommit { epoch, bundle, ..EpochCommit::default() }).unwrap();
        }
    }

    /// Flips a bit in the middle of a log file.
    fn damage(dir: &Path, file: &str) {
        let path = dir.join(file);
        let mut bytes = fs::read(&path).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        fs::write(&path, bytes).unwrap();
    }

    /// Repairs the log with the same steps as `ganglion recover`.
    fn repair_log(dir: &Path) -> Option<(u64, u64)> {
        let repair = Repair::open(dir, SUBNET).unwrap();
        let kept = repair.repair_log(Keep::Before).unwrap().kept;
        repair.quarantine("state").unwrap();
        repair.mark_ahead().unwrap();
        kept
    }

    fn opens_after(dir: &Path, kept: Option<(u64, u64)>, mute: u64) {
        let (mut store, found) = Store::open(dir, SUBNET).unwrap();
        assert_eq!((found.certified, found.applied), (kept.map(|(_, last)| last), None));
        assert_matches!(&found.standing, SigningStatus::Whole { entries } if entries.len() == 1);
        assert_eq!(store.mute_through(), Some(mute - 1));
        assert_eq!(found.watermark.unwrap().epoch, mute, "never lowered");
        store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
        for epoch in 1..=kept.map_or(0, |(_, last)| last) {
            let bundle = store.reader().bundle(epoch).unwrap().unwrap();
            assert_eq!(bundle, format!("bundle {epoch}").into_bytes());
            store.commit_epoch(EpochCommit { epoch, bundle, ..EpochCommit::default() }).unwrap();
        }
    }

    #[test]
    fn repair_keeps_the_epochs_before_the_damage_and_quarantines_the_log() {
        for (file, least) in [("certificates-00000000.log", 1), ("certificates-00000001.log", 64)] {
            let dir = tempfile::tempdir().unwrap();
            populate(dir.path(), 130);
            damage(dir.path(), file);
            let damaged = fs::read(dir.path().join(file)).unwrap();
            let refused = Store::open(dir.path(), SUBNET).unwrap_err();
            assert!(!refused.is_rebuildable() && refused.to_string().contains("ganglion recover"));
            let kept = repair_log(dir.path());
            let (first, last) = kept.unwrap();
            assert!(first == 1 && (least..least + 64).contains(&last), "{kept:?}");
            let copy = dir.path().join("certificates.corrupt-1");
            assert_eq!(fs::read(copy.join(file)).unwrap(), damaged);
            assert_eq!(fs::read_dir(&copy).unwrap().count(), 3);
            opens_after(dir.path(), kept, 130);
        }
    }

    #[test]
    fn a_missing_log_is_recreated() {
        let dir = tempfile::tempdir().unwrap();
        populate(dir.path(), 3);
        fs::remove_file(dir.path().join("certificates-00000000.log")).unwrap();
        assert!(Store::open(dir.path(), SUBNET).is_err());
        assert_eq!(repair_log(dir.path()), None);
        opens_after(dir.path(), None, 3);
    }

    /// After an interruption at any rename, a second run finishes and keeps the epochs that the
    /// first saved.
    #[test]
    fn an_interrupted_repair_is_finished_by_the_next() {
        let made = tempfile::tempdir().unwrap();
        populate(made.path(), 130);
        damage(made.path(), "certificates-00000002.log");
        let baseline = repair_copy(made.path(), |_| ());
        assert!(baseline.is_some_and(|(first, last)| first == 1 && last >= 128), "{baseline:?}");
        let stage = |dir: &Path| {
            let repaired = dir.join(REPAIRED);
            fs::create_dir(&repaired).unwrap();
            let disk: Arc<dyn Disk> = Arc::new(RealDisk);
            rewrite(&disk, dir, 0, &repaired, &SUBNET).unwrap();
            repaired
        };
        for moved in 0..=3 {
            let again = repair_copy(made.path(), |dir| {
                stage(dir);
                let quarantined = dir.join("certificates.corrupt-1");
                fs::create_dir(&quarantined).unwrap();
                for path in Repair::log_files(dir).unwrap().iter().rev().take(moved) {
                    fs::rename(path, quarantined.join(path.file_name().unwrap())).unwrap();
                }
            });
            assert_eq!(again, baseline, "{moved} old files were quarantined");
            let again = repair_copy(made.path(), |dir| {
                let repaired = stage(dir);
                Repair::open(dir, SUBNET).unwrap().quarantine_log().unwrap();
                for path in Repair::log_files(&repaired).unwrap().iter().take(moved) {
                    fs::rename(path, dir.join(path.file_name().unwrap())).unwrap();
                }
            });
            assert_eq!(again, baseline, "{moved} new files were in place");
        }
    }

    #[test]
    fn with_valid_tables_the_log_after_the_damage_is_kept() {
        let dir = tempfile::tempdir().unwrap();
        populate(dir.path(), 200);
        damage(dir.path(), "certificates-00000000.log");
        assert!(Store::open(dir.path(), SUBNET).is_err());
        let repair = Repair::open(dir.path(), SUBNET).unwrap();
        assert_eq!(repair.behind_damage().unwrap(), Some((65, 200)));
        let repaired = repair.repair_log(Keep::Behind).unwrap();
        assert_eq!(repaired.kept, Some((65, 200)));
        drop(repair);
        let (mut store, found) = Store::open(dir.path(), SUBNET).unwrap();
        assert_eq!((found.certified, found.applied), (Some(200), Some(200)));
        assert_matches!(found.standing, SigningStatus::Whole { .. }, "the node may still sign");
        assert_eq!(store.reader().bundle(65).unwrap(), Some(b"bundle 65".to_vec()));
        store.begin_epoch(201).unwrap();
        drop(store);
        // Without valid tables, the node cannot resume from the segments after the damage.
        let repair = || Repair::open(dir.path(), SUBNET).unwrap();
        repair().quarantine("state").unwrap();
        damage(dir.path(), "certificates-00000000.log");
        assert_eq!(repair().behind_damage().unwrap(), None);
    }

    #[test]
    fn a_damaged_single_file_log_is_quarantined_and_its_readable_part_kept() {
        let dir = tempfile::tempdir().unwrap();
        let old = include_bytes!("../../tests/fixtures/format-1/certificates.log");
        let subnet = [0x51; 32];
        for at in [10, old.len() / 2] {
            let mut bytes = old.to_vec();
            bytes[at] ^= 1;
            fs::write(dir.path().join(OLD_LOG), &bytes).unwrap();
            fs::write(dir.path().join("watermark"), "").unwrap();
            assert!(Store::open(dir.path(), subnet).is_err());
            let repair = Repair::open(dir.path(), subnet).unwrap();
            let repaired = repair.repair_log(Keep::Before).unwrap();
            assert_eq!(repaired.kept.is_some(), at > 80, "{repaired:?}");
            assert_eq!(fs::read(repaired.aside.unwrap().join(OLD_LOG)).unwrap(), bytes);
            drop(repair);
            Store::open(dir.path(), subnet).unwrap();
            fs::remove_dir_all(dir.path().join("state")).unwrap();
            for path in Repair::log_files(dir.path()).unwrap() {
                fs::remove_file(path).unwrap();
            }
        }
    }

    #[test]
    fn renewing_copies_the_same_contents_into_new_files() {
        use std::os::unix::fs::MetadataExt as _;
        let dir = tempfile::tempdir().unwrap();
        populate(dir.path(), 70);
        let names = ["watermark", "certificates-00000001.log"];
        let seen = |name: &str| {
            let path = dir.path().join(name);
            (fs::metadata(&path).unwrap().ino(), fs::read(path).unwrap())
        };
        let before = names.map(seen);
        Repair::probe(dir.path()).unwrap();
        Repair::open(dir.path(), SUBNET).unwrap().renew().unwrap();
        for (name, (inode, bytes)) in names.into_iter().zip(before) {
            let after = seen(name);
            assert!(after.0 != inode && after.1 == bytes, "{name}");
        }
        let (_, found) = Store::open(dir.path(), SUBNET).unwrap();
        assert_matches!(found.standing, SigningStatus::Whole { entries } if entries.len() == 1);
        assert!(!dir.path().join("probe.new").exists());
        Repair::probe(&dir.path().join("none")).unwrap_err();
        for there in [true, false] {
            Repair::take_ballast(dir.path()).unwrap();
            assert_eq!(fs::metadata(dir.path().join(BALLAST)).unwrap().len(), BALLAST_BYTES);
            if there {
                Repair::take_ballast(dir.path()).unwrap();
            }
            assert!(Repair::drop_ballast(dir.path()).unwrap());
            assert!(!Repair::drop_ballast(dir.path()).unwrap());
        }
    }

    fn repair_copy(from: &Path, first: impl Fn(&Path)) -> Option<(u64, u64)> {
        let dir = tempfile::tempdir().unwrap();
        for entry in fs::read_dir(from).unwrap() {
            let entry = entry.unwrap();
            if entry.file_type().unwrap().is_file() {
                fs::copy(entry.path(), dir.path().join(entry.file_name())).unwrap();
            }
        }
        first(dir.path());
        repair_log(dir.path())
    }
}

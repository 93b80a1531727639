//! Exports and imports slashing-protection data, for moving a key to another machine.
//!
//! ```text
//!  source: read ─► file ─► retire          target: adopt ─► goes on as after a restart
//! ```
//!
//! Without the open epoch's agreement log, the target is mute through that epoch.
//!
//! The directory is locked throughout, and a watermark is never lowered. Each side keeps a second
//! record, because one lost file must not let two machines sign: `retired` on the source, with the
//! exported data, and an agreement log for the imported epoch on the target.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use ganglion_types::inject;

use super::agreement_log::AgreementLog;
use super::carried::{self, LOCAL_LOG};
use super::signer;
use super::watermark::{Watermark, WatermarkFile};
use crate::error::OpenError;
use crate::files::disk::{Disk, ReadOnlyDisk, RealDisk, remove_if_exists};
use crate::files::local_file;
use crate::files::lock::DirectoryLock;
use crate::store::open::{determine_signing_status, from_store, status_of_logs};
use crate::store::{Paths, SigningStatus, agreement_epochs};

/// The slashing-protection data in a data directory. The directory stays locked until this is
/// dropped.
#[derive(Debug)]
pub struct SigningHistory {
    paths: Paths,
    open: Option<(WatermarkFile, Watermark)>,
    /// The previously exported watermark, from the `retired` file.
    exported: Option<Watermark>,
    status: SigningStatus,
    /// The same directory on a disk that does not truncate a torn tail.
    read_only: Paths,
    _lock: Option<DirectoryLock>,
}

/// Why slashing-protection data could not be imported.
#[derive(Debug, thiserror::Error)]
pub enum AdoptError {
    /// This directory's watermark is lost, so the imported data cannot be compared with it.
    #[error("the watermark of this directory is missing or damaged")]
    Unknown,
    /// The import would change nothing: this directory has signed at a later epoch or has already
    /// imported the data, and has reserved at least as many item numbers.
    #[error(
        "this directory has already signed up to epoch {epoch} round {round}, which is not before the imported slashing-protection data"
    )]
    NotLater {
        /// Epoch of this directory's watermark.
        epoch: u64,
        /// Round of this directory's watermark.
        round: u32,
    },
    /// Reading or writing the directory failed.
    #[error(transparent)]
    Open(#[from] OpenError),
}

impl SigningHistory {
    /// Locks a data directory and reads this hotkey's slashing-protection data.
    ///
    /// # Errors
    /// [`OpenError::NotInitialised`] if the directory does not exist, [`OpenError::Locked`] if it
    /// is in use, [`OpenError::OtherSubnet`] or [`OpenError::Newer`] for data of another subnet or
    /// a newer release, or an I/O error.
    pub fn open(dir: &Path, subnet: [u8; 32], hotkey: &[u8; 32]) -> Result<Self, OpenError> {
        if !dir.is_dir() {
            return Err(OpenError::NotInitialised { dir: dir.to_owned() });
        }
        let lock = DirectoryLock::acquire(dir)?;
        let paths = Paths::new(Arc::new(RealDisk), dir, subnet);
        Self::read(paths, Arc::new(ReadOnlyDisk), hotkey, Some(lock))
    }

    fn read(
        paths: Paths,
        read_only: Arc<dyn Disk>,
        hotkey: &[u8; 32],
        lock: Option<DirectoryLock>,
    ) -> Result<Self, OpenError> {
        signer::activate(&paths, hotkey)?;
        let open = WatermarkFile::open(paths.disk.as_ref(), &paths.watermark())?;
        let exported = WatermarkFile::open(paths.disk.as_ref(), &paths.retired())?;
        let exported = exported.map(|(_, watermark)| watermark);
        let read_only = Paths { disk: read_only, ..paths.clone() };
        let (status, ..) = determine_signing_status(&read_only, open.as_ref())?;
        Ok(Self { paths, open, exported, status, read_only, _lock: lock })
    }

    /// The encoded records of all that was signed at the epoch of [`Self::to_give_away`]; `None` if
    /// some are lost.
    fn intact_log(&self) -> Result<Option<Vec<u8>>, OpenError> {
        let position = |watermark: Watermark| watermark.position();
        if self.watermark().map(position) != self.to_give_away().map(position) {
            return Ok(None);
        }
        Ok(match status_of_logs(&self.read_only, self.open.as_ref())? {
            (SigningStatus::Whole { entries }, Some(_), _) => Some(carried::encode(&entries)),
            _ => None,
        })
    }

    /// The stored watermark; `None` if its file is missing or both slots are invalid.
    #[must_use]
    pub fn watermark(&self) -> Option<Watermark> {
        self.open.as_ref().map(|(_, watermark)| *watermark)
    }

    /// Whether the slashing-protection data was exported.
    #[must_use]
    pub fn is_retired(&self) -> bool {
        self.status.is_retired()
    }

    /// The watermark to export to the machine that takes over the key; `None` if it is unknown. It
    /// is never lower than an earlier export.
    ///
    /// Agreement records of an epoch later than the watermark's show that the watermark is an old
    /// copy. The export then covers every round of that later epoch.
    #[must_use]
    pub fn to_give_away(&self) -> Option<Watermark> {
        let current = self.watermark().map(|watermark| match self.status {
            SigningStatus::MuteThrough { epoch }
                if epoch > watermark.epoch && !self.is_retired() =>
            {
                Watermark {
                    epoch,
                    round: u32::MAX,
                    step: u8::MAX,
                    locked: None,
                    valid: None,
                    ..watermark
                }
            }
            _ => watermark,
        });
        let known = [current, self.exported].into_iter().flatten().reduce(later);
        known.map(|known| Watermark { last_record: 0, ahead: false, retired: false, ..known })
    }

    /// Durably marks this directory as retired and records the exported watermark. The node signs
    /// nothing until [`SigningHistory::reinstate`] is called.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn retire(&mut self) -> Result<(), OpenError> {
        let given = Watermark { retired: true, ..self.to_give_away().unwrap_or_default() };
        let path = self.paths.retired();
        WatermarkFile::create(self.paths.disk.as_ref(), &path, &given)
            .map_err(OpenError::io(&path))?;
        self.exported = Some(given);
        self.status = SigningStatus::RETIRED;
        self.change(|watermark| watermark.retired = true)
    }

    /// Reverses `retire`. The node goes on as after a restart if its agreement log is intact, and
    /// otherwise stays mute through the last epoch at which it signed.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn reinstate(&mut self) -> Result<(), OpenError> {
        if !self.is_retired() {
            return Ok(());
        }
        let mut restored = self.to_give_away().map(|given| Watermark { ahead: true, ..given });
        if let Some(restored) = &mut restored
            && self.intact_log()?.is_some()
        {
            restored.last_record = carried::extend(&self.paths, restored.epoch, &[])?;
        }

        let disk = Arc::clone(&self.paths.disk);
        let path = self.paths.watermark();
        if let (None, Some(restored)) = (&self.open, restored) {
            let file = WatermarkFile::create(disk.as_ref(), &path, &restored);
            self.open = Some((file.map_err(OpenError::io(&path))?, restored));
        }
        self.change(|watermark| *watermark = restored.unwrap_or(*watermark))?;

        self.remove_retired_file()?;
        (self.status, ..) = status_of_logs(&self.read_only, self.open.as_ref())?;
        Ok(())
    }

    /// Removes the `retired` file. This must be the last step, since the directory is retired while
    /// it exists.
    fn remove_retired_file(&mut self) -> Result<(), OpenError> {
        let disk = self.paths.disk.as_ref();
        let marker = self.paths.retired();
        remove_if_exists(disk, &marker)
            .and_then(|()| disk.sync_dir(&self.paths.dir))
            .map_err(OpenError::io(&marker))?;
        self.exported = None;
        Ok(())
    }

    fn change(&mut self, change: impl FnOnce(&mut Watermark)) -> Result<(), OpenError> {
        if let Some((file, watermark)) = &mut self.open {
            let mut next = *watermark;
            change(&mut next);
            file.write_both(&next).map_err(OpenError::io(&self.paths.watermark()))?;
            *watermark = next;
        }
        Ok(())
    }

    /// Imports the watermark that another directory exported. This node then signs nothing before
    /// its epoch, and does not reuse the item numbers that it reserves. `local` contains the
    /// node-local values that came with the key: see [`Store::put_local`](crate::Store::put_local).
    /// Unless they include that epoch's agreement log, the node signs nothing in that epoch either.
    ///
    /// If this directory is retired and `given` is later than its own export, the key has returned
    /// and may sign here again.
    ///
    /// # Errors
    /// [`AdoptError::NotLater`] if the import would raise nothing, [`AdoptError::Unknown`] if this
    /// directory's watermark is lost, or an I/O error. A failed import can be repeated.
    pub fn adopt(
        &mut self,
        given: &Watermark,
        local: &BTreeMap<&str, Vec<u8>>,
    ) -> Result<(), AdoptError> {
        let current = self.watermark().ok_or(AdoptError::Unknown)?;
        let missing = self.missing_records(given, local.get(LOCAL_LOG))?;
        let has_more = missing.as_ref().is_some_and(|missing| !missing.is_empty());
        let adds_log = has_more || (missing.is_some() && current.last_record == 0);

        // For the same epoch, the local log lacks what the other machine signed, whichever got
        // further.
        let is_covered = given.epoch < current.epoch
            || given.epoch == 0
            || (current.ahead && given.position() <= current.position() && !adds_log);
        let is_key_returning = self.is_key_returning(given)
            || (self.is_retired() && has_more && self.intact_log()?.is_some());
        if is_covered && given.item_seq_reserved <= current.item_seq_reserved && !is_key_returning {
            return Err(AdoptError::NotLater { epoch: current.epoch, round: current.round });
        }

        // Write the local values first, because writing the watermark completes the import.
        for (name, value) in local.iter().filter(|(name, _)| **name != LOCAL_LOG) {
            local_file::write(&self.paths, name, value)
                .map_err(|error| from_store(&self.paths.dir, error))?;
        }

        let both = later(current, *given);
        let retired = current.retired && !is_key_returning;
        let next = if is_covered {
            Watermark { item_seq_reserved: both.item_seq_reserved, retired, ..current }
        } else if let Some(missing) = missing {
            let last_record = carried::extend(&self.paths, given.epoch, &missing)?;
            Watermark { ahead: true, last_record, retired, ..both }
        } else {
            self.record_imported_epoch(given.epoch)?;
            Watermark { ahead: true, last_record: 0, retired, ..both }
        };
        self.change(|watermark| *watermark = next)?;

        if is_key_returning {
            self.remove_retired_file()?;
            (self.status, ..) = status_of_logs(&self.read_only, self.open.as_ref())?;
        }
        Ok(())
    }

    /// The records of an imported log that this directory lacks; `None` if there is no such log, or
    /// it does not have all that this directory has signed.
    fn missing_records<'a>(
        &self,
        given: &Watermark,
        log: Option<&'a Vec<u8>>,
    ) -> Result<Option<Vec<carried::Record<'a>>>, OpenError> {
        let Some(mut records) = log.and_then(|log| carried::decode(log)) else { return Ok(None) };
        let is_later = self.to_give_away().is_some_and(|own| own.position().0 > given.epoch)
            || self.watermark().is_some_and(|own| own.position() > given.position());
        if is_later {
            return Ok(None);
        }
        inject!(Bug::MoveDropsLog, return Ok(None));
        let held = carried::count_held(&self.read_only, given.epoch, &records)?;
        Ok(held.map(|held| records.split_off(held)))
    }

    /// Whether `given` is later than this retired directory's own export, which shows that the key
    /// has returned. Re-importing that same export does not prove that no other machine signs with
    /// the key.
    fn is_key_returning(&self, given: &Watermark) -> bool {
        let progress = |watermark: &Watermark| (watermark.position(), watermark.item_seq_reserved);
        let exported = self.exported.or(self.watermark());
        self.is_retired() && exported.is_some_and(|exported| progress(given) > progress(&exported))
    }

    /// Reads a node-local value: see [`Store::put_local`](crate::Store::put_local).
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn local(&self, name: &str) -> Result<Option<Vec<u8>>, OpenError> {
        local_file::read(&self.paths, name).map_err(|error| from_store(&self.paths.dir, error))
    }

    /// Creates a non-empty agreement log for `epoch`. Even if the watermark is then lost or
    /// replaced by an older copy, the node stays mute through that epoch and the directory is not
    /// mistaken for a new one.
    fn record_imported_epoch(&self, epoch: u64) -> Result<(), OpenError> {
        let Paths { disk, dir, subnet, .. } = &self.paths;
        if agreement_epochs(&self.paths).map_err(OpenError::io(dir))?.contains(&epoch) {
            return Ok(());
        }
        AgreementLog::reset(disk.as_ref(), dir, subnet, epoch)
            .and_then(|mut log| log.append(0, carried::TAKEN_OVER).and_then(|_| log.sync()))
            .map_err(|error| from_store(dir, error))
    }
}

pub(crate) mod moving {
    use super::{Arc, Disk, OpenError, Path, Paths, SigningHistory};

    /// The value [`LOCAL_LOG`](super::LOCAL_LOG) of an export; `None` if the log is not intact.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn export_log(history: &SigningHistory) -> Result<Option<Vec<u8>>, OpenError> {
        history.intact_log()
    }

    /// Like [`SigningHistory::open`], but on the given disk and without locking the directory.
    ///
    /// # Errors
    /// As `SigningHistory::open`.
    pub fn open_history_on(
        disk: Arc<dyn Disk>,
        dir: &Path,
        subnet: [u8; 32],
        hotkey: &[u8; 32],
    ) -> Result<SigningHistory, OpenError> {
        SigningHistory::read(Paths::new(Arc::clone(&disk), dir, subnet), disk, hotkey, None)
    }
}

/// The watermark with the later position, combined with the higher item number reservation.
fn later(one: Watermark, other: Watermark) -> Watermark {
    let item_seq_reserved = one.item_seq_reserved.max(other.item_seq_reserved);
    let later = if other.position() > one.position() { other } else { one };
    Watermark { item_seq_reserved, ..later }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::{
        error::StoreError,
        store::{Position, Store},
    };

    const SUBNET: [u8; 32] = [7; 32];
    const NONE: BTreeMap<&str, Vec<u8>> = BTreeMap::new();

    /// A directory that signed at round 3 of epoch 1 and reserved 64 items.
    fn signed() -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        Store::init(dir.path(), SUBNET).unwrap();
        let (mut store, _) = Store::open(dir.path(), SUBNET).unwrap();
        store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
        store.begin_epoch(1).unwrap();
        store.reserve_item_seq(64).unwrap();
        store.record(0, b"vote").unwrap();
        store.persist(Position { round: 3, step: 2, ..Position::default() }).unwrap();
        dir
    }

    fn history(dir: &Path) -> SigningHistory {
        SigningHistory::open(dir, SUBNET, &[1; 32]).unwrap()
    }

    fn given(dir: &Path) -> Watermark {
        history(dir).to_give_away().unwrap()
    }

    fn signing_status(dir: &Path) -> SigningStatus {
        Store::open(dir, SUBNET).unwrap().1.standing
    }

    #[test]
    fn an_import_mutes_through_its_epoch_and_keeps_the_reserved_numbers() {
        let source = signed();
        let target = tempfile::tempdir().unwrap();
        let given = given(source.path());
        assert_eq!((given.position(), given.item_seq_reserved), ((1, 3, 2), 64));
        Store::init(target.path(), SUBNET).unwrap();
        history(target.path()).adopt(&given, &NONE).unwrap();
        for _ in 0..2 {
            // A certificate log that ends before the imported watermark is not damage, on any
            // start.
            let (mut store, found) = Store::open(target.path(), SUBNET).unwrap();
            assert_eq!(found.standing, SigningStatus::MuteThrough { epoch: 1 });
            assert_eq!(found.item_seq_reserved, 64);
            if found.applied.is_none() {
                store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
            }
            store.begin_epoch(1).unwrap_err();
            store.record(0, b"vote").unwrap_err();
        }
        let again = history(target.path()).adopt(&given, &NONE);
        assert_matches!(again, Err(AdoptError::NotLater { epoch: 1, round: 3 }));
    }

    #[test]
    fn a_retired_directory_signs_nothing_and_a_reinstated_one_continues() {
        let dir = signed();
        let before = signing_status(dir.path());
        history(dir.path()).retire().unwrap();
        assert_eq!(signing_status(dir.path()), SigningStatus::MuteThrough { epoch: u64::MAX });
        let (mut store, found) = Store::open(dir.path(), SUBNET).unwrap();
        assert!(found.watermark.unwrap().retired);
        store.begin_epoch(1).unwrap_err();
        store.record(0, b"vote").unwrap_err();
        drop(store);
        assert_eq!(given(dir.path()).position(), (1, 3, 2), "the exported watermark is unchanged");
        history(dir.path()).reinstate().unwrap();
        assert_eq!(signing_status(dir.path()), before);
    }

    #[test]
    fn a_lost_or_older_watermark_lets_no_retired_directory_sign() {
        let older = std::fs::read(signed().path().join("watermark")).unwrap();
        for spoilt in [None, Some(Vec::new()), Some(older)] {
            let dir = signed();
            let open = || history(dir.path());
            let first = open().to_give_away();
            open().retire().unwrap();
            let path = dir.path().join("watermark");
            match &spoilt {
                None => std::fs::remove_file(&path).unwrap(),
                Some(bytes) => std::fs::write(&path, bytes).unwrap(),
            }
            let again = Store::init(dir.path(), SUBNET);
            assert_matches!(again, Err(OpenError::AlreadyInitialised { .. }));
            let (mut store, found) = Store::open(dir.path(), SUBNET).unwrap();
            assert!(found.standing.is_retired(), "{:?}", found.standing);
            for epoch in 1..4 {
                assert_matches!(store.begin_epoch(epoch), Err(StoreError::Mute { .. }));
                let commit = crate::EpochCommit { epoch, ..crate::EpochCommit::default() };
                store.commit_epoch(commit).unwrap();
            }
            drop(store);
            assert_eq!(open().to_give_away(), first, "a repeated export is identical");
            open().reinstate().unwrap();
            // Only a watermark proves that the log is complete.
            let mut expected = SigningStatus::MuteThrough { epoch: 1 };
            if spoilt.is_some_and(|bytes| !bytes.is_empty()) {
                expected = signing_status(signed().path());
            }
            assert_eq!(signing_status(dir.path()), expected);
        }
    }

    #[test]
    fn a_directory_that_lost_its_import_is_not_treated_as_new() {
        let given = given(signed().path());
        let fresh = |dir: &Path| {
            Store::init(dir, SUBNET).unwrap();
            std::fs::read(dir.join("watermark")).unwrap()
        };
        let elsewhere = tempfile::tempdir().unwrap();
        for spoilt in [None, Some(fresh(elsewhere.path()))] {
            let dir = tempfile::tempdir().unwrap();
            fresh(dir.path());
            history(dir.path()).adopt(&given, &NONE).unwrap();
            let path = dir.path().join("watermark");
            match &spoilt {
                None => std::fs::remove_file(&path).unwrap(),
                Some(bytes) => std::fs::write(&path, bytes).unwrap(),
            }
            let again = Store::init(dir.path(), SUBNET);
            assert_matches!(again, Err(OpenError::AlreadyInitialised { .. }));
            let (mut store, _) = Store::open(dir.path(), SUBNET).unwrap();
            store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
            assert_matches!(store.begin_epoch(1), Err(StoreError::Mute { .. }));
            store.record(0, b"vote").unwrap_err();
        }
    }

    #[test]
    fn an_import_is_refused_if_it_is_older_or_the_watermark_is_lost() {
        let dir = signed();
        let open = || history(dir.path());
        let current = open().watermark().unwrap();
        let older = Watermark { epoch: 0, ..current };
        assert_matches!(open().adopt(&older, &NONE), Err(AdoptError::NotLater { .. }));
        assert_eq!(open().watermark(), Some(current));
        // Imported item numbers apply even with an older position, and the local log stays usable.
        let numbers = Watermark { epoch: 0, item_seq_reserved: 128, ..current };
        open().adopt(&numbers, &NONE).unwrap();
        assert_eq!(open().watermark(), Some(Watermark { item_seq_reserved: 128, ..current }));
        assert_matches!(signing_status(dir.path()), SigningStatus::Whole { .. });
        std::fs::remove_file(dir.path().join("watermark")).unwrap();
        assert_matches!(open().adopt(&current, &NONE), Err(AdoptError::Unknown));
        assert_eq!(open().to_give_away(), None);
    }

    #[test]
    fn an_export_covers_records_later_than_the_watermark() {
        let dir = signed();
        let old = std::fs::read(dir.path().join("watermark")).unwrap();
        let (mut store, _) = Store::open(dir.path(), SUBNET).unwrap();
        let commit = crate::EpochCommit { epoch: 1, ..crate::EpochCommit::default() };
        store.commit_epoch(commit).unwrap();
        store.begin_epoch(2).unwrap();
        store.record(0, b"vote").unwrap();
        store.persist(Position::default()).unwrap();
        drop(store);
        std::fs::write(dir.path().join("watermark"), old).unwrap();
        let first = given(dir.path());
        assert_eq!(first.position(), (2, u32::MAX, u8::MAX));
        history(dir.path()).retire().unwrap();
        assert_eq!(given(dir.path()), first, "a second export covers the first");
        history(dir.path()).reinstate().unwrap();
        assert_eq!(signing_status(dir.path()), SigningStatus::MuteThrough { epoch: 2 });
    }

    /// The local log lacks what the other machine signed, whatever round that machine reached.
    #[test]
    fn an_import_from_an_earlier_round_still_mutes_the_current_epoch() {
        let dir = signed();
        let current = history(dir.path()).watermark().unwrap();
        let earlier = Watermark { round: 0, step: 1, item_seq_reserved: 0, ..current };
        history(dir.path()).adopt(&earlier, &NONE).unwrap();
        assert_eq!(signing_status(dir.path()), SigningStatus::MuteThrough { epoch: 1 });
        let now = history(dir.path()).watermark().unwrap();
        assert_eq!((now.position(), now.item_seq_reserved), (current.position(), 64));
        let again = history(dir.path()).adopt(&earlier, &NONE);
        assert_matches!(again, Err(AdoptError::NotLater { .. }));
    }
    /// Simulates an import that fails midway, as on a full disk or when the process is killed.
    #[test]
    fn an_import_that_failed_to_store_its_values_can_be_repeated() {
        let given = given(signed().path());
        let dir = tempfile::tempdir().unwrap();
        Store::init(dir.path(), SUBNET).unwrap();
        let local = BTreeMap::from([("sealed", b"rows".to_vec())]);
        let in_the_way = dir.path().join("local-sealed.new");
        std::fs::create_dir(&in_the_way).unwrap();
        let refused = history(dir.path()).adopt(&given, &local);
        assert_matches!(refused, Err(AdoptError::Open(_)));
        std::fs::remove_dir(&in_the_way).unwrap();
        history(dir.path()).adopt(&given, &local).unwrap();
        assert_eq!(history(dir.path()).local("sealed").unwrap(), Some(b"rows".to_vec()));
    }

    #[test]
    fn a_returning_key_signs_again_in_the_directory_that_exported_it() {
        let old = signed();
        let new = tempfile::tempdir().unwrap();
        let exported = given(old.path());
        history(old.path()).retire().unwrap();
        let retired = |dir: &Path| history(dir).is_retired();
        // Re-importing this directory's own export does not prove that the key has returned.
        history(old.path()).adopt(&exported, &NONE).unwrap();
        assert!(retired(old.path()));
        Store::init(new.path(), SUBNET).unwrap();
        history(new.path()).adopt(&exported, &NONE).unwrap();
        let (mut store, _) = Store::open(new.path(), SUBNET).unwrap();
        store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
        let commit = crate::EpochCommit { epoch: 1, ..crate::EpochCommit::default() };
        store.commit_epoch(commit).unwrap();
        store.begin_epoch(2).unwrap();
        drop(store);
        let restored = given(new.path());
        history(new.path()).retire().unwrap();
        // An import that was interrupted before its last step is completed by the next one.
        let marker = std::fs::read(old.path().join("retired")).unwrap();
        for _ in 0..2 {
            history(old.path()).adopt(&restored, &NONE).unwrap();
            assert!(!retired(old.path()));
            assert_eq!(signing_status(old.path()), SigningStatus::MuteThrough { epoch: 2 });
            std::fs::write(old.path().join("retired"), &marker).unwrap();
            assert!(retired(old.path()));
        }
        assert!(retired(new.path()));
    }
}

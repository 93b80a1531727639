//! Creates a data directory, or opens one and recovers its contents.

use std::io;
use std::path::Path;
use std::sync::Arc;

use super::reader::Reader;
use crate::error::{Damage, OpenError, Part, StoreError};
use crate::files::disk::{Disk, RealDisk};
use crate::files::lock::DirectoryLock;
use crate::files::record_file::{ERAS, MILESTONES, RecordFile};
use crate::history::backfill::Backfill;
use crate::history::certificate_log::{CertificateLog, OpenOptions, SEGMENT_EPOCHS};
use crate::history::results::{ResultFiles, ResultWriter};
use crate::history::snapshots::SnapshotFiles;
use crate::maintenance::migrate;
use crate::maintenance::migrate_tables::migrate_tables;
use crate::signing::agreement_log::{self, AgreementLog, Opened};
use crate::signing::watermark::{Watermark, WatermarkFile};
use crate::signing::{carried, signer};
use crate::store::{Paths, Recovered, SigningStatus, Store, aged_tables, agreement_epochs};
use crate::tables::database::{Database, Engine, STATE_DIR, STATE_JOURNAL};
use crate::tables::schema::{META, MetaKey, SCHEMA};
use crate::tables::sled_backend::system_error;
use crate::tables::table::{Step, Tables};

impl Store {
    /// Initialises `dir` as the data directory of a new node of `subnet`. This writes the first
    /// watermark, without which the node could not sign.
    ///
    /// An interrupted initialisation starts over.
    ///
    /// # Errors
    /// [`OpenError::AlreadyInitialised`] if existing data would be lost, [`OpenError::Locked`] if
    /// the directory is in use, or an I/O error.
    pub fn init(dir: &Path, subnet: [u8; 32]) -> Result<(), OpenError> {
        let disk = RealDisk;
        disk.create_dir(dir).map_err(OpenError::io(dir))?;
        let _lock = DirectoryLock::acquire(dir)?;
        init(&Paths::new(Arc::new(disk), dir, subnet))?;
        let parent = crate::files::disk::parent(dir);
        disk.sync_dir(parent).map_err(OpenError::io(parent))
    }

    /// Opens the data directory of a node.
    ///
    /// Reads every ledger row and the entire hash chain of the certificate log to check that
    /// nothing is missing. A damaged state can be rebuilt: see [`OpenError::is_rebuildable`].
    ///
    /// # Errors
    /// See [`OpenError`]. Corrupt data never causes a panic.
    pub fn open(dir: &Path, subnet: [u8; 32]) -> Result<(Self, Recovered), OpenError> {
        Self::open_with_progress(dir, subnet, &mut |_, _| ())
    }

    /// Like [`Store::open`]. If the tables of an older release must be migrated, `progress` is
    /// called with the number of epochs done and the total.
    ///
    /// # Errors
    /// As [`Store::open`].
    pub fn open_with_progress(
        dir: &Path,
        subnet: [u8; 32],
        progress: &mut dyn FnMut(u64, u64),
    ) -> Result<(Self, Recovered), OpenError> {
        let lock = Arc::new(lock(dir)?);
        open(Paths::new(Arc::new(RealDisk), dir, subnet), Some(lock), Engine::Sled, progress)
    }

    /// Opens the data directory for a node that signs with `hotkey`, using only that key's
    /// slashing-protection data. Old segments of the certificate log are checked only when they are
    /// read.
    ///
    /// # Errors
    /// As [`Store::open`].
    pub fn open_for(
        dir: &Path,
        subnet: [u8; 32],
        hotkey: &[u8; 32],
    ) -> Result<(Self, Recovered), OpenError> {
        let lock = lock(dir)?;
        let paths = Paths { quick: true, ..Paths::new(Arc::new(RealDisk), dir, subnet) };
        signer::activate(&paths, hotkey)?;
        open(paths, Some(Arc::new(lock)), Engine::Sled, &mut |_, _| ())
    }

    /// Like [`Store::init`], but on the given disk and without locking the directory.
    ///
    /// # Errors
    /// As `Store::init`.
    pub fn init_on(disk: Arc<dyn Disk>, dir: &Path, subnet: [u8; 32]) -> Result<(), OpenError> {
        disk.create_dir(dir).map_err(OpenError::io(dir))?;
        init(&Paths::new(disk, dir, subnet))
    }

    /// Like [`Store::open`], but on the given disk and without locking the directory. The tables
    /// use a [`MemoryBackend`](crate::tables::memory::MemoryBackend) on that disk.
    ///
    /// # Errors
    /// As `Store::open`.
    pub fn open_on(
        disk: Arc<dyn Disk>,
        dir: &Path,
        subnet: [u8; 32],
    ) -> Result<(Self, Recovered), OpenError> {
        Self::open_with_segments(disk, dir, subnet, None, SEGMENT_EPOCHS)
    }

    /// Like `Store::open_on`, with certificate log segments that end at multiples of
    /// `segment_epochs`. With a `hotkey`, it selects that key's data as [`Store::open_for`] does.
    ///
    /// # Errors
    /// As `Store::open`.
    pub fn open_with_segments(
        disk: Arc<dyn Disk>,
        dir: &Path,
        subnet: [u8; 32],
        hotkey: Option<&[u8; 32]>,
        segment_epochs: u64,
    ) -> Result<(Self, Recovered), OpenError> {
        let quick = hotkey.is_some();
        let paths = Paths { segment_epochs, quick, ..Paths::new(disk, dir, subnet) };
        if let Some(hotkey) = hotkey {
            signer::activate(&paths, hotkey)?;
        }
        open(paths, None, Engine::Journal, &mut |_, _| ())
    }
}

fn lock(dir: &Path) -> Result<DirectoryLock, OpenError> {
    if dir.is_dir() {
        DirectoryLock::acquire(dir)
    } else {
        Err(OpenError::NotInitialised { dir: dir.to_owned() })
    }
}

/// The parts of a store that exist in a directory.
struct ExistingParts {
    certificates: bool,
    watermark: bool,
    agreement: bool,
    state: bool,
    retired: bool,
}

impl ExistingParts {
    fn detect(paths: &Paths) -> io::Result<Self> {
        let disk = paths.disk.as_ref();
        let names = disk.list(&paths.dir)?;
        let has = |name: &str| names.contains(&paths.dir.join(name));
        Ok(Self {
            certificates: CertificateLog::is_in(disk, &paths.dir)?,
            watermark: has("watermark"),
            agreement: !agreement_epochs(paths)?.is_empty(),
            retired: has("retired"),
            state: has(STATE_JOURNAL) || !disk.list(&paths.dir.join(STATE_DIR))?.is_empty(),
        })
    }

    /// Whether a node may have signed or stored anything in this directory.
    fn was_used(&self) -> bool {
        self.watermark || self.agreement || self.state || self.retired
    }
}

fn init(paths: &Paths) -> Result<(), OpenError> {
    let dir = &paths.dir;
    let disk = paths.disk.as_ref();
    let parts = ExistingParts::detect(paths).map_err(OpenError::io(dir))?;

    if parts.was_used() || (parts.certificates && log_has_epochs(paths)?) {
        return Err(OpenError::AlreadyInitialised { dir: dir.clone() });
    }

    CertificateLog::create(&paths.disk, dir, &paths.subnet).map_err(OpenError::io(dir))?;
    // The watermark is written last: its absence marks an incomplete initialisation.
    let watermark = paths.watermark();
    WatermarkFile::create(disk, &watermark, &Watermark::default())
        .map_err(OpenError::io(&watermark))?;
    Ok(())
}

fn log_has_epochs(paths: &Paths) -> Result<bool, OpenError> {
    match open_log(paths, OpenOptions::default()) {
        Ok(log) => Ok(log.last().is_some()),
        Err(error @ OpenError::Io { .. }) => Err(error),
        // Never replace a log that is damaged, or belongs to another subnet or a newer release.
        Err(_) => Ok(true),
    }
}

fn open(
    paths: Paths,
    lock: Option<Arc<DirectoryLock>>,
    engine: Engine,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Store, Recovered), OpenError> {
    migrate::run_pending(&paths)?;
    let (mut store, recovered) =
        open_and_recover(paths, lock, |paths| Database::open(paths, engine), progress)?;
    if let (SigningStatus::Whole { .. }, Some((file, watermark))) =
        (&recovered.standing, &mut store.watermark)
        && file.has_invalid_slot()
    {
        // Repair the invalid slot, or the next torn record would be treated as damage and mute the
        // node.
        file.write(watermark).map_err(OpenError::io(&store.paths.watermark()))?;
    }
    Ok((store, recovered))
}

/// Rejects a directory that has no certificate log for this subnet, before anything is written.
fn check_initialised(paths: &Paths) -> Result<(), OpenError> {
    let dir = paths.dir.clone();
    let disk = &paths.disk;
    let parts = ExistingParts::detect(paths).map_err(OpenError::io(&dir))?;
    if !parts.certificates {
        return Err(if parts.was_used() {
            OpenError::damaged(&dir, Part::CertificateLog, Damage::Missing)
        } else {
            OpenError::NotInitialised { dir }
        });
    }
    CertificateLog::check_header(disk.as_ref(), &dir, &paths.subnet)?;
    if !parts.was_used() {
        let log = open_log(paths, OpenOptions::default())?;
        if log.last().is_none() {
            return Err(OpenError::NotInitialised { dir });
        }
    }
    Ok(())
}

/// Opens a data directory whose certificate log has the current format. It truncates torn tails, and migrates the tables
/// unless they are a temporary copy.
pub(crate) fn open_and_recover(
    paths: Paths,
    lock: Option<Arc<DirectoryLock>>,
    open_database: impl FnOnce(&Paths) -> Result<Database, OpenError>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Store, Recovered), OpenError> {
    let dir = paths.dir.clone();
    let disk = Arc::clone(&paths.disk);
    check_initialised(&paths)?;

    // A killed process can leave readable data that a power loss would still erase. Recovery
    // depends on that data, so sync the directory entries here, and each file when it is opened.
    disk.sync_dir(&dir).map_err(OpenError::io(&dir))?;
    let watermark = WatermarkFile::open(disk.as_ref(), &paths.watermark())?;

    let to_open_error = |error| from_store(&dir, error);
    let database = Arc::new(open_database(&paths)?);
    let tables = Tables::new(database.clone());
    let (schema, applied) = open_tables(&paths, &tables)?;

    // A node starts a height only after it has stored the previous epoch, so the log must reach
    // that one. A watermark marked `ahead` proves nothing about this log.
    let local = watermark.as_ref().filter(|(_, watermark)| !watermark.ahead);
    let decided = local.and_then(|(_, watermark)| watermark.epoch.checked_sub(1));
    let durable = applied.max(decided);
    let grouped = tables.contains(&META, &MetaKey::Grouping).map_err(to_open_error)?;
    let log = open_log(&paths, OpenOptions { durable, grouped, quick: paths.quick })?;
    let (standing, agreement, mute_through) = determine_signing_status(&paths, watermark.as_ref())?;

    let results = ResultFiles::open(&paths).map_err(to_open_error)?;
    let mut reader = Reader {
        paths: paths.clone(),
        tables,
        schema,
        certificates: log.reader(),
        results: results.clone(),
        item_index: Arc::default(),
        snapshots: SnapshotFiles::new(disk, &dir),
        milestones: RecordFile::new(&paths, MILESTONES),
        eras: RecordFile::new(&paths, ERAS),
        backfill: open_backfill(&paths, &log).map_err(to_open_error)?,
        _lock: lock,
    };

    let mut results = ResultWriter::new(results, paths.segment_epochs);
    // Migrate before verifying, so that the results are saved even if other rows are damaged.
    migrate_tables(&mut reader, &database, &mut results, progress).map_err(to_open_error)?;
    verify_applied(&reader).map_err(to_open_error)?;

    let (items, lists, blobs) = aged_tables(&reader.tables).map_err(to_open_error)?;
    let peers = reader.peers().map_err(to_open_error)?;
    log_lost_epochs(log.last(), applied, reader.unapplied_max().map_err(to_open_error)?);

    let in_watermark = watermark.as_ref().map_or(0, |(_, watermark)| watermark.item_seq_reserved);
    let in_tables = reader.item_seq().map_err(to_open_error)?.unwrap_or(0);
    let recovered = Recovered {
        item_seq_reserved: in_watermark.max(in_tables),
        watermark: watermark.as_ref().map(|(_, watermark)| *watermark),
        standing,
        certified: log.last(),
        applied,
    };

    let store = Store {
        paths,
        reader,
        log,
        results,
        database,
        rewrite_at: 0,
        agreement,
        watermark,
        mute_through,
        item_seq_reserved: recovered.item_seq_reserved,
        first_epoch_seen: None,
        applied,
        items,
        lists,
        blobs,
        peers: peers.into_iter().map(|peer| (peer.hotkey, peer.expires)).collect(),
        poisoned: None,
        grouping: grouped,
        logs_listed: false,
        defers_flush: false,
        history_epochs: None,
    };
    Ok((store, recovered))
}

/// Verifies the ledger rows and the applied epoch's results, and checks that the log has the items
/// of all later epochs.
fn verify_applied(reader: &Reader) -> Result<(), StoreError> {
    reader.tables.verify_state()?;
    let Some(applied) = reader.applied()? else { return Ok(()) };
    if reader.unfinished_jump()?.is_some() {
        return Ok(());
    }
    if let Some(from) = reader.complete_from().filter(|from| applied.saturating_add(1) < *from) {
        let damage = Damage::Behind { applied, from };
        return Err(StoreError::Damaged { part: Part::State, damage });
    }
    reader.results(applied).and_then(|_| reader.committee_of_epoch(applied + 1)).map(drop)
}

/// Warns if more than `expected` epochs are unapplied. A crash cannot cause that, so the database
/// must have reverted to an earlier state.
fn log_lost_epochs(certified: Option<u64>, applied: Option<u64>, expected: u64) {
    if let (Some(certified), Some(applied)) = (certified, applied)
        && certified > applied.saturating_add(expected)
    {
        tracing::warn!(
            applied,
            certified,
            "the state database has lost epochs; applying them again"
        );
    }
}

fn open_backfill(paths: &Paths, log: &CertificateLog) -> Result<Arc<Backfill>, StoreError> {
    let backfill = Backfill::open(paths)?;
    match backfill.forget_lost_after(log.last().unwrap_or(0)) {
        // A directory that is only inspected keeps the files.
        Err(StoreError::Io { source, .. })
            if source.kind() == io::ErrorKind::ReadOnlyFilesystem => {}
        other => other?,
    }
    Ok(Arc::new(backfill))
}

fn open_log(paths: &Paths, options: OpenOptions) -> Result<CertificateLog, OpenError> {
    let Paths { disk, dir, subnet, segment_epochs, .. } = paths;
    CertificateLog::open_with(disk, dir, subnet, *segment_epochs, options)
}

/// Checks schema and subnet, and finishes an interrupted step. Returns the schema and the applied epoch.
pub(crate) fn open_tables(paths: &Paths, tables: &Tables) -> Result<(u32, Option<u64>), OpenError> {
    let dir = &paths.dir;
    let to_open_error = |error| from_store(dir, error);
    let Some(schema) = tables.get(&META, &MetaKey::Schema).map_err(to_open_error)? else {
        if !tables.is_empty().map_err(to_open_error)? {
            return Err(OpenError::damaged(dir, Part::State, Damage::Schema));
        }
        let mut step = Step::default();
        step.put(&META, &MetaKey::Schema, SCHEMA.to_be_bytes().to_vec());
        step.put(&META, &MetaKey::Subnet, paths.subnet.to_vec());
        tables.commit(step).and_then(|()| tables.flush()).map_err(to_open_error)?;
        return Ok((SCHEMA, None));
    };

    let found = schema.try_into().map_or(0, u32::from_be_bytes);
    if found > SCHEMA {
        return Err(OpenError::Newer { part: Part::State, found, known: SCHEMA });
    }
    if found == 0 {
        return Err(OpenError::damaged(dir, Part::State, Damage::Schema));
    }

    match tables.get(&META, &MetaKey::Subnet).map_err(to_open_error)? {
        Some(subnet) if subnet == paths.subnet => {}
        Some(_) => return Err(OpenError::OtherSubnet { dir: dir.clone() }),
        None => return Err(OpenError::damaged(dir, Part::State, Damage::Schema)),
    }

    // The interrupted step may change the applied epoch, so it is finished before that is read.
    tables.redo_journal().map_err(to_open_error)?;
    let applied = tables.get(&META, &MetaKey::Applied).map_err(to_open_error)?;
    let Some(applied) = applied else { return Ok((found, None)) };
    let applied = applied
        .try_into()
        .map_err(|_| OpenError::damaged(dir, Part::State, Damage::Row { table: META.name }))?;
    Ok((found, Some(u64::from_be_bytes(applied))))
}

pub(crate) type SigningState = (SigningStatus, Option<AgreementLog>, Option<u64>);

/// Determines the signing status by comparing the agreement logs with the watermark. Also returns
/// the open log, if it is intact, and the last epoch at which the node must not sign.
pub(crate) fn determine_signing_status(
    paths: &Paths,
    found: Option<&(WatermarkFile, Watermark)>,
) -> Result<SigningState, OpenError> {
    // The `retired` file is separate, so that a lost or outdated watermark cannot let two machines
    // sign.
    let names = paths.disk.list(&paths.dir).map_err(OpenError::io(&paths.dir))?;
    if found.is_some_and(|(_, watermark)| watermark.retired) || names.contains(&paths.retired()) {
        tracing::warn!("this node's slashing-protection data was exported; it signs nothing");
        return Ok((SigningStatus::RETIRED, None, Some(u64::MAX)));
    }
    status_of_logs(paths, found)
}

/// Like [`determine_signing_status`], but as if the directory were not retired.
pub(crate) fn status_of_logs(
    paths: &Paths,
    found: Option<&(WatermarkFile, Watermark)>,
) -> Result<SigningState, OpenError> {
    let epochs = agreement_epochs(paths).map_err(OpenError::io(&paths.dir))?;
    let Some((file, watermark)) = found else {
        tracing::warn!("the watermark is missing; this node listens for its key before it signs");
        return Ok((SigningStatus::MuteUnknown, None, epochs.last().copied()));
    };

    let disk = paths.disk.as_ref();
    // An empty log of a later epoch is left over from an interrupted `begin_epoch`. A non-empty one
    // means that the watermark is an old copy.
    for epoch in epochs.into_iter().rev().take_while(|epoch| *epoch > watermark.epoch) {
        match AgreementLog::open(disk, &paths.dir, &paths.subnet, epoch, 0)? {
            Opened::Whole(_, entries) if entries.is_empty() => {}
            _ => return Ok(mute_through(epoch)),
        }
    }

    if watermark.ahead && watermark.last_record == 0 {
        return Ok(mute_through(watermark.epoch));
    }
    if watermark.epoch == 0 {
        return Ok((SigningStatus::Whole { entries: Vec::new() }, None, None));
    }

    let epoch = watermark.epoch;
    let last = watermark.last_record;
    // The log is synced before a slot is written, so a power loss never tears both. If both are
    // invalid, the slot may have referred to the lost record. Keep the tail, so that the next start
    // detects this too.
    if file.has_invalid_slot() && agreement_log::has_tail(disk, &paths.dir, &paths.subnet, epoch)? {
        return Ok(mute_through(epoch));
    }
    match AgreementLog::open(disk, &paths.dir, &paths.subnet, epoch, last)? {
        Opened::Whole(log, mut entries) => {
            entries.retain(|entry| entry.kind != carried::MARKER);
            // The epochs before the log's are decided, even if this directory lacks them.
            let decided = watermark.ahead.then_some(epoch - 1);
            Ok((SigningStatus::Whole { entries }, Some(log), decided))
        }
        Opened::NotWhole => {
            // A proposal is synced together with the prevote for it, so it raises the step too.
            let has_voted = (watermark.round, watermark.step) > (0, 0) || file.has_invalid_slot();
            if has_voted {
                return Ok(mute_through(epoch));
            }
            tracing::warn!(epoch, "the agreement log is incomplete, but no vote was signed");
            Ok((SigningStatus::MuteThrough { epoch: epoch - 1 }, None, Some(epoch - 1)))
        }
    }
}

fn mute_through(epoch: u64) -> SigningState {
    tracing::warn!(epoch, "the agreement log is incomplete; this node signs nothing at this epoch");
    (SigningStatus::MuteThrough { epoch }, None, Some(epoch))
}

/// Converts a store error that occurred during opening into an `OpenError`.
pub(crate) fn from_store(dir: &Path, error: StoreError) -> OpenError {
    match error {
        StoreError::Io { path, source } => OpenError::Io { path, source },
        StoreError::Damaged { part, damage } => OpenError::damaged(dir, part, damage),
        StoreError::Database { full: true, reason } => OpenError::Io {
            path: dir.join(STATE_DIR),
            source: io::Error::new(io::ErrorKind::StorageFull, reason),
        },
        other => match system_error(&other.to_string()) {
            Some(source) => OpenError::Io { path: dir.join(STATE_DIR), source },
            None => OpenError::damaged(dir, Part::State, Damage::Database(other.to_string())),
        },
    }
}

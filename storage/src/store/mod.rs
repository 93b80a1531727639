//! The store: an open data directory.
//!
//! ```text
//!  <dir>/lock                     held while the process lives
//!  <dir>/certificates-<n>.log     every certified epoch, from which the state can be rebuilt
//!  <dir>/results/                 the results of past epochs
//!  <dir>/state/                   the ledger and other live rows, in sled
//!  <dir>/agreement-<epoch>.log    what this node signed at the height being decided
//!  <dir>/watermark                how far it signed
//!  <dir>/retired                  marks that its slashing-protection data was exported
//!  <dir>/signer                   the hotkey that the last three belong to
//!  <dir>/local-<name>             values that cannot be rebuilt from certificates
//!
//!  at a height:  record ► sync ► watermark ► sync ► send                        Store::record, Store::persist
//!  at decide:    certificate log ► sync ► results ► sync ► tables ► sync        Store::commit_epoch
//!  when syncing: the same, with one sync of each for up to 64 epochs              Store::commit_epochs
//!  then:         empty agreement log ► watermark, both slots ► old log removed  Store::begin_epoch
//! ```

pub(crate) mod begin;
pub(crate) mod deferred;
pub(crate) mod group;
pub(crate) mod jump;
pub(crate) mod open;
pub(crate) mod reader;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ganglion_types::inject;

use self::reader::Reader;
use crate::error::StoreError;
use crate::history::bundle::Parts;
use crate::history::certificate_log::{
    BUNDLE_BYTES_MAX, CertificateLog, Compactor, Logged, SEGMENT_EPOCHS,
};
use crate::history::fork_file::{self, FORK_BYTES_MAX, KeptFork};
use crate::history::results::{Record, ResultWriter};
use crate::signing::agreement_log::{self, AgreementLog, Entry};
use crate::signing::watermark::{RoundCut, Watermark, WatermarkFile};
use crate::tables::aged::{AGED_BLOBS, AGED_ITEMS, AGED_LISTS, AgedTable};
use crate::tables::database::Database;
use crate::tables::schema::{CERTIFICATES, COMMITTEES, CUTS, META, MetaKey, STATE, StateKey};
use crate::tables::table::Step;

/// Maximum number of stored peer records.
pub const PEERS_MAX: usize = 1_000;
/// When epochs are replayed from the log, the tables are flushed once per this many epochs. An
/// interrupted rebuild repeats the last batch.
const REPLAY_FLUSH_EPOCHS: u64 = 64;
/// Maximum size of one peer record.
pub const PEER_BYTES_MAX: usize = 8 << 10;

/// How much the store knows about the messages that this node has signed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SigningStatus {
    /// All messages signed at the watermark's epoch are stored. The node replays them and may keep
    /// signing.
    Whole {
        /// All records of that epoch, in order. Records later than the watermark are harmless.
        entries: Vec<Entry>,
    },
    /// The agreement log is incomplete. The node must not sign at or before `epoch`, and syncs
    /// those epochs from certificates.
    MuteThrough {
        /// The last epoch at which the node must not sign.
        epoch: u64,
    },
    /// The watermark is lost. The node must not sign until it has listened for its own key.
    MuteUnknown,
}

impl SigningStatus {
    /// The status of a node whose slashing-protection data was exported: it signs at no epoch.
    pub(crate) const RETIRED: Self = Self::MuteThrough { epoch: u64::MAX };

    /// Whether the slashing-protection data was exported, so that the key may be signing elsewhere.
    #[must_use]
    pub fn is_retired(&self) -> bool {
        *self == Self::RETIRED
    }
}

/// The state that recovery found when the store was opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovered {
    /// How far this node had signed; `None` if the watermark is lost.
    pub watermark: Option<Watermark>,
    /// Whether, and from which epoch, the node may sign.
    pub standing: SigningStatus,
    /// Item sequence numbers below this may have been used.
    pub item_seq_reserved: u64,
    /// Last epoch in the certificate log; `None` if it is empty.
    pub certified: Option<u64>,
    /// Last epoch applied to the tables; `None` if genesis has not been written.
    pub applied: Option<u64>,
}

impl Recovered {
    /// The certified epochs that are not applied to the tables. Read each with [`Reader::bundle`],
    /// execute it and pass it to [`Store::commit_epoch`]. If genesis is missing, call
    /// [`Store::commit_genesis`] first.
    #[must_use]
    pub fn unapplied(&self) -> RangeInclusive<u64> {
        let first = self.applied.map_or(1, |applied| applied + 1);
        first..=self.certified.unwrap_or(0)
    }
}

/// A change to one ledger row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateChange {
    /// Ledger table, numbered by the caller.
    pub table: u8,
    /// Key within the table, at most 254 bytes.
    pub key: Vec<u8>,
    /// New value, `None` to remove the row.
    pub value: Option<Vec<u8>>,
}

/// Everything that a decided epoch changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EpochCommit {
    /// The epoch, one after the last applied.
    pub epoch: u64,
    /// Payload for the certificate log: an encoded `EpochBundle`, or an encoded `CertifiedCut` for
    /// the epoch of a snapshot.
    pub bundle: Vec<u8>,
    /// Encoded cut.
    pub cut: Vec<u8>,
    /// Encoded certificate.
    pub certificate: Vec<u8>,
    /// Ledger rows that change.
    pub state: Vec<StateChange>,
    /// Result rows by uid. Uids must be unique.
    pub results: Vec<(u16, Vec<u8>)>,
    /// Items of the cut by id. Items that `bundle` contains are read from the log and may be
    /// omitted.
    pub items: Vec<([u8; 32], Vec<u8>)>,
    /// Encoded committee that certifies the next epoch; empty to store none.
    pub next_committee: Vec<u8>,
}

/// This node's position in the agreement protocol within an epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Position {
    /// Agreement round.
    pub round: u32,
    /// Step within the round, numbered by the caller in ascending order.
    pub step: u8,
    /// The cut on which this node is locked, with the round of the lock.
    pub locked: Option<RoundCut>,
    /// The latest cut for which this node saw a polka, with its round.
    pub valid: Option<RoundCut>,
}

/// The open store: one writer, any number of [`Reader`]s.
///
/// After any failed write or sync the store rejects further writes ([`StoreError::Poisoned`]). The
/// durability of later writes could not be guaranteed, so the process must stop signing.
///
/// # Examples
/// ```
/// use ganglion_storage::Store;
///
/// let (dir, subnet) = (tempfile::tempdir()?, [1; 32]);
/// Store::init(dir.path(), subnet)?;
/// let (mut store, _recovered) = Store::open(dir.path(), subnet)?;
/// store.put_local("note", b"hello")?;
/// drop(store);
///
/// let (store, _recovered) = Store::open(dir.path(), subnet)?;
/// assert_eq!(store.reader().local("note")?, Some(b"hello".to_vec()));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug)]
pub struct Store {
    pub(crate) paths: Paths,
    pub(crate) log: CertificateLog,
    pub(crate) results: ResultWriter,
    /// The backend of the reader's tables.
    pub(crate) database: Arc<Database>,
    /// Database size above which it is rewritten, unless the engine's minimum is larger.
    pub(crate) rewrite_at: u64,
    pub(crate) agreement: Option<AgreementLog>,
    pub(crate) watermark: Option<(WatermarkFile, Watermark)>,
    /// Nothing may be signed at this epoch or below.
    pub(crate) mute_through: Option<u64>,
    pub(crate) item_seq_reserved: u64,
    /// While the watermark is lost: the first epoch whose start this process has seen.
    pub(crate) first_epoch_seen: Option<u64>,
    pub(crate) applied: Option<u64>,
    pub(crate) items: AgedTable,
    pub(crate) lists: AgedTable,
    pub(crate) blobs: AgedTable,
    pub(crate) peers: BTreeMap<[u8; 32], u64>,
    /// The first write failure, and whether the disk was full or read-only.
    pub(crate) poisoned: Option<(String, bool)>,
    /// Whether the tables have [`MetaKey::Grouping`].
    pub(crate) grouping: bool,
    /// Whether this process has scanned for agreement logs left by earlier processes.
    pub(crate) logs_listed: bool,
    /// Whether the epoch being committed leaves the tables unflushed.
    pub(crate) defers_flush: bool,
    /// See [`Store::keep_history`].
    pub(crate) history_epochs: Option<u64>,
    // Declared last, so that the directory lock is released after everything else is closed.
    pub(crate) reader: Reader,
}

/// The location of a store, and the options with which it is opened.
#[derive(Clone, Debug)]
pub(crate) struct Paths {
    pub(crate) disk: Arc<dyn crate::files::disk::Disk>,
    pub(crate) dir: PathBuf,
    pub(crate) subnet: [u8; 32],
    /// See [`CertificateLog::open`].
    pub(crate) segment_epochs: u64,
    /// Whether to check only the recent segments of the certificate log.
    pub(crate) quick: bool,
}

impl Paths {
    pub(crate) fn new(
        disk: Arc<dyn crate::files::disk::Disk>,
        dir: &Path,
        subnet: [u8; 32],
    ) -> Self {
        Self { disk, dir: dir.to_owned(), subnet, segment_epochs: SEGMENT_EPOCHS, quick: false }
    }

    pub(crate) fn watermark(&self) -> PathBuf {
        self.dir.join("watermark")
    }

    /// Path of the file that marks the slashing-protection data as exported, even if the watermark
    /// is lost.
    pub(crate) fn retired(&self) -> PathBuf {
        self.dir.join("retired")
    }
}

impl Store {
    /// A read handle that can be cloned cheaply for other threads.
    #[must_use]
    pub fn reader(&self) -> &Reader {
        &self.reader
    }

    /// The failure that closed this store for writing, if any.
    #[must_use]
    pub fn poisoned(&self) -> Option<&str> {
        self.poisoned.as_ref().map(|(first, _)| first.as_str())
    }

    /// Last epoch applied to the tables.
    #[must_use]
    pub fn applied(&self) -> Option<u64> {
        self.applied
    }

    /// The watermark as last written.
    #[must_use]
    pub fn watermark(&self) -> Option<&Watermark> {
        self.watermark.as_ref().map(|(_, watermark)| watermark)
    }

    /// The last epoch at which this node must not sign, if the agreement logs or the watermark show
    /// one.
    #[must_use]
    pub fn mute_through(&self) -> Option<u64> {
        self.mute_through
    }

    /// Runs a write operation. An I/O, database or damage error closes the store for writing until
    /// it is reopened.
    pub(crate) fn write<T>(
        &mut self,
        write: impl FnOnce(&mut Self) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        if let Some(first) = &self.poisoned {
            let (first, full) = first.clone();
            return Err(StoreError::Poisoned { first, full });
        }
        let outcome = write(self);
        if let Err(error) = &outcome
            && error.poisons()
        {
            tracing::error!(%error, "the store is closed for writing");
            self.poisoned = Some((error.to_string(), error.is_full()));
        }
        outcome
    }

    /// Durably writes genesis, the state that epoch 1 builds on.
    ///
    /// # Errors
    /// [`StoreError::OutOfOrder`] if the tables already have a state, [`StoreError::TooLarge`] if a
    /// row exceeds its limit, or an I/O or database error.
    pub fn commit_genesis(
        &mut self,
        cut: Vec<u8>,
        state: Vec<StateChange>,
    ) -> Result<(), StoreError> {
        self.write(|store| {
            if let Some(applied) = store.applied {
                return Err(StoreError::OutOfOrder { epoch: 0, expected: applied + 1 });
            }
            let mut step = Step::default();
            step.put(&CUTS, &0, cut);
            change_state(&mut step, 0, state);
            store.reader.tables.commit(step)?;
            store.reader.tables.flush()?;
            store.applied = Some(0);
            Ok(())
        })
    }

    /// Durably writes a decided epoch: first the certificate log, then the results, then the tables
    /// in one atomic step.
    ///
    /// If the log already contains the epoch (see [`Recovered::unapplied`]), only the results and
    /// tables are written. They are durable at the latest when the log's last epoch is committed.
    ///
    /// # Errors
    /// [`StoreError::OutOfOrder`] unless the epoch follows the last applied one,
    /// [`StoreError::BundleDiffers`] if the log has another bundle for it, [`StoreError::TooLarge`]
    /// (before anything is written), or an I/O or database error.
    pub fn commit_epoch(&mut self, mut commit: EpochCommit) -> Result<(), StoreError> {
        self.write(|store| {
            let epoch = commit.epoch;
            let expected = store.applied.map_or(0, |applied| applied + 1);
            if epoch != expected || epoch == 0 {
                return Err(StoreError::OutOfOrder { epoch, expected });
            }
            let bytes = commit.bundle.len();
            let max = BUNDLE_BYTES_MAX;
            if bytes > max {
                return Err(StoreError::TooLarge { what: "an epoch bundle", bytes, max });
            }

            let logged = Logged::Whole(std::mem::take(&mut commit.bundle));
            if store.is_logged(epoch) && store.reader.logged(epoch)?.as_ref() != Some(&logged) {
                return Err(StoreError::BundleDiffers { epoch });
            }
            store.apply(Step::default(), commit, &logged)
        })
    }

    /// Returns a handle that removes the items of old epochs from the certificate log, on any
    /// thread.
    #[must_use]
    pub fn compactor(&self) -> Compactor {
        self.log.compactor(self.reader._lock.clone())
    }

    pub(crate) fn is_logged(&self, epoch: u64) -> bool {
        epoch == 0 || self.log.last().is_some_and(|last| epoch <= last)
    }

    /// Appends `logged` unless the log has the epoch, writes the results, and applies `step` with
    /// the epoch's changes.
    pub(crate) fn apply(
        &mut self,
        mut step: Step,
        commit: EpochCommit,
        logged: &Logged,
    ) -> Result<(), StoreError> {
        let epoch = commit.epoch;
        let is_new = !self.is_logged(epoch);
        let record = self.add_to_step(&mut step, commit, logged)?;
        if is_new && std::mem::take(&mut self.grouping) {
            step.remove(&META, &MetaKey::Grouping);
        }

        // The log comes first, because recovery replays it into the tables.
        let must_append = is_new;
        inject!(Bug::TablesBeforeLog, must_append = false);
        if must_append {
            self.log.append(epoch, logged)?;
            self.log.sync()?;
        }

        match logged {
            // A snapshot has no results for its epoch, so keep any that this node already has.
            Logged::Cut(_) if !is_new => self.results.put_keeping_results(&record)?,
            _ => self.results.put(&record)?,
        }

        // Sync the results before committing the step, because sled may write it out at any time.
        self.results.sync()?;
        self.reader.tables.commit(step)?;
        self.applied = Some(epoch);

        // A replay can flush in batches: the node signs nothing until the log's last epoch is
        // applied.
        let last = self.log.last().is_none_or(|last| epoch >= last);
        if !self.defers_flush && (last || epoch.is_multiple_of(REPLAY_FLUSH_EPOCHS)) {
            self.flush_tables()?;
        }
        inject!(Bug::TablesBeforeLog, {
            if is_new {
                self.log.append(epoch, logged)?;
                self.log.sync()?;
            }
        });
        Ok(())
    }

    /// Adds an epoch's ledger changes to `step`, along with any cut, certificate or items that
    /// `logged` lacks. Returns the epoch's results record.
    pub(crate) fn add_to_step(
        &mut self,
        step: &mut Step,
        commit: EpochCommit,
        logged: &Logged,
    ) -> Result<Record, StoreError> {
        let EpochCommit { epoch, cut, certificate, state, results, mut items, .. } = commit;
        let parts = Parts::matching(logged.bytes(), &cut, &certificate);
        let prefix = parts.and_then(|parts| parts.prefix());
        let record = Record::new(epoch, prefix, commit.next_committee, results)?;

        change_state(step, epoch, state);
        match (parts, logged) {
            (Some(parts), Logged::Whole(_)) if !items.is_empty() => {
                let logged: BTreeMap<_, _> = parts.items().collect();
                items.retain(|(id, item)| logged.get(id) != Some(&item.as_slice()));
            }
            (Some(_), _) => {}
            (None, _) => {
                step.put(&CUTS, &epoch, cut);
                step.put(&CERTIFICATES, &epoch, certificate);
            }
        }

        // Validate first: adding items updates the size accounting, which a rejected step would
        // corrupt.
        step.validate()?;
        for (id, item) in items {
            match self.items.put(&self.reader.tables, step, epoch, id, &item) {
                Err(error @ (StoreError::Full { .. } | StoreError::TooLarge { .. })) => {
                    tracing::warn!(epoch, %error, "an item is stored only in the epoch's bundle");
                }
                other => drop(other?),
            }
        }
        Ok(record)
    }

    /// Starts the height after the last applied epoch: creates an empty agreement log, writes both
    /// watermark slots, and removes earlier logs. Does nothing if this height's log is already
    /// open.
    ///
    /// With `SigningStatus::MuteUnknown`, the first call only marks the start of the full epoch
    /// that must pass without signing. A call for a later epoch allows signing again.
    ///
    /// # Errors
    /// [`StoreError::OutOfOrder`] unless `epoch` follows the last stored epoch,
    /// [`StoreError::Mute`] if this node must not sign at it, or an I/O error.
    pub fn begin_epoch(&mut self, epoch: u64) -> Result<(), StoreError> {
        self.write(|store| {
            let expected = store.applied.max(store.log.last()).map_or(0, |last| last + 1);
            if epoch != expected || epoch == 0 {
                return Err(StoreError::OutOfOrder { epoch, expected });
            }
            if store.agreement.as_ref().is_some_and(|log| log.epoch() == epoch) {
                return Ok(());
            }

            if let Some(mute) = store.mute_through.filter(|mute| epoch <= *mute) {
                return Err(StoreError::Mute { epoch: Some(mute) });
            }
            if store.watermark.is_none() && store.first_epoch_seen.get_or_insert(epoch) == &epoch {
                return Ok(());
            }
            store.start_log(epoch)
        })
    }

    /// Syncs pending agreement records before a watermark write that is not for a vote. Otherwise
    /// one power loss could tear both a record and a slot. That is indistinguishable from damage to
    /// a record that was sent, so the node would have to stop signing.
    fn sync_records(&self) -> Result<(), StoreError> {
        match (&self.agreement, &self.watermark) {
            (Some(log), Some((_, watermark))) if log.last_record() > watermark.last_record => {
                log.sync()
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn start_log(&mut self, epoch: u64) -> Result<(), StoreError> {
        self.sync_records()?;
        let Paths { disk, dir, subnet, .. } = self.paths.clone();
        let path = self.paths.watermark();
        let log = AgreementLog::reset(disk.as_ref(), &dir, &subnet, epoch)?;

        let next =
            Watermark { epoch, item_seq_reserved: self.item_seq_reserved, ..Watermark::default() };
        match &mut self.watermark {
            Some((file, watermark)) => {
                file.write_both(&next).map_err(StoreError::io(&path))?;
                *watermark = next;
            }
            none => {
                let file = WatermarkFile::create(disk.as_ref(), &path, &next);
                *none = Some((file.map_err(StoreError::io(&path))?, next));
            }
        }

        // List the directory only once per process, because it gains a file every 64 epochs.
        match self.agreement.take().filter(|before| self.logs_listed && before.epoch() < epoch) {
            Some(before) => before.remove(disk.as_ref())?,
            None => log.remove_earlier(disk.as_ref())?,
        }

        self.logs_listed = true;
        self.agreement = Some(log);
        self.mute_through = None;
        Ok(())
    }

    fn mute(&self) -> StoreError {
        StoreError::Mute { epoch: self.mute_through }
    }

    /// Appends a record to the current height's agreement log and returns its sequence number. No
    /// message that depends on the record may be sent before [`Store::persist`].
    ///
    /// # Errors
    /// [`StoreError::Mute`] if no intact agreement log is open, [`StoreError::TooLarge`] if the
    /// record or the log exceeds its limit, or an I/O error.
    pub fn record(&mut self, kind: u8, bytes: &[u8]) -> Result<u64, StoreError> {
        self.write(|store| match &mut store.agreement {
            Some(log) => log.append(kind, bytes),
            None => Err(store.mute()),
        })
    }

    /// Syncs all agreement records, then writes a watermark that covers them and stores `position`.
    /// After `Ok`, the recorded messages may be sent.
    ///
    /// # Errors
    /// [`StoreError::Mute`] if no intact agreement log is open, [`StoreError::Backwards`] if the
    /// round and step precede the watermark's, or an I/O error.
    pub fn persist(&mut self, position: Position) -> Result<(), StoreError> {
        self.write(|store| {
            let path = store.paths.watermark();
            let mute = store.mute();
            let (Some(log), Some((file, watermark))) = (&store.agreement, &mut store.watermark)
            else {
                return Err(mute);
            };
            let Position { round, step, locked, valid } = position;
            if (round, step) < (watermark.round, watermark.step) {
                return Err(StoreError::Backwards { round, step });
            }

            // The log is synced first: after a crash, a watermark that names a lost record mutes
            // the node.
            log.sync()?;
            let last_record = log.last_record();
            let next = Watermark { round, step, locked, valid, last_record, ..*watermark };
            file.write(&next).map_err(StoreError::io(&path))?;
            *watermark = next;
            Ok(())
        })
    }

    /// Durably reserves the item sequence numbers below `end`. Reserve a block of numbers before
    /// using any of them. Does nothing if they are already reserved.
    ///
    /// # Errors
    /// Returns any I/O or database error.
    pub fn reserve_item_seq(&mut self, end: u64) -> Result<(), StoreError> {
        self.write(|store| {
            if end <= store.item_seq_reserved {
                return Ok(());
            }
            store.sync_records()?;
            // Do not recreate a lost watermark here: that would let the node sign too early.
            if let Some((file, watermark)) = &mut store.watermark {
                let path = store.paths.watermark();
                let next = Watermark { item_seq_reserved: end, ..*watermark };
                file.write_both(&next).map_err(StoreError::io(&path))?;
                *watermark = next;
            }

            // Also write the tables, so that restoring an old watermark cannot cause a number to be
            // reused.
            let mut step = Step::default();
            step.put(&META, &MetaKey::ItemSeq, end.to_be_bytes().to_vec());
            store.reader.tables.commit(step)?;
            store.reader.tables.flush()?;
            store.item_seq_reserved = end;
            Ok(())
        })
    }

    /// Stores the encoded members of a committee under its root, unless they are already stored.
    /// They are durable only after [`Store::flush`] or the next epoch, which suffices because
    /// execution can recompute them.
    ///
    /// # Errors
    /// [`StoreError::TooLarge`] if `members` exceeds the value limit, or a database error.
    pub fn put_committee(&mut self, root: [u8; 32], members: &[u8]) -> Result<(), StoreError> {
        self.write(|store| {
            if store.reader.tables.contains(&COMMITTEES, &root)? {
                return Ok(());
            }
            let mut step = Step::default();
            step.put(&COMMITTEES, &root, members.to_vec());
            store.reader.tables.commit(step)
        })
    }

    /// Durably stores the proof that an epoch has two certified cuts, in a separate file. An
    /// existing valid proof for the epoch is not replaced.
    ///
    /// # Errors
    /// [`StoreError::TooLarge`] if the proof exceeds [`FORK_BYTES_MAX`], or an I/O error.
    pub fn put_fork(&mut self, epoch: u64, proof: &[u8]) -> Result<(), StoreError> {
        self.write(|store| {
            let bytes = proof.len();
            let max = FORK_BYTES_MAX;
            if bytes > max {
                return Err(StoreError::TooLarge { what: "a fork", bytes, max });
            }
            let Paths { disk, dir, subnet, .. } = &store.paths;
            fork_file::write(disk.as_ref(), dir, subnet, epoch, proof).map_err(StoreError::io(dir))
        })
    }

    /// All stored fork proofs, ordered by epoch.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn forks(&self) -> Result<Vec<KeptFork>, StoreError> {
        let Paths { disk, dir, subnet, .. } = &self.paths;
        fork_file::read_all(disk.as_ref(), dir, subnet).map_err(StoreError::io(dir))
    }
}

/// Adds the ledger changes to `step` and sets the applied epoch to `epoch`.
fn change_state(step: &mut Step, epoch: u64, changes: Vec<StateChange>) {
    for StateChange { table, key, value } in changes {
        match value {
            Some(value) => step.put(&STATE, &StateKey { table, key }, value),
            None => step.remove(&STATE, &StateKey { table, key }),
        }
    }
    step.put(&META, &MetaKey::Applied, epoch.to_be_bytes().to_vec());
}

/// Lists the epochs that have an agreement log, in ascending order.
pub(crate) fn agreement_epochs(paths: &Paths) -> std::io::Result<Vec<u64>> {
    agreement_log::epochs(paths.disk.as_ref(), &paths.dir)
}

pub(crate) fn aged_tables(
    tables: &crate::tables::table::Tables,
) -> Result<(AgedTable, AgedTable, AgedTable), StoreError> {
    Ok((
        AgedTable::open(tables, &AGED_ITEMS)?,
        AgedTable::open(tables, &AGED_LISTS)?,
        AgedTable::open(tables, &AGED_BLOBS)?,
    ))
}

//! Read access to a store from any thread.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex};

use super::group::GROUP_EPOCHS_MAX;
use crate::error::{Damage, Part, StoreError};
use crate::files::codec::Fields;
use crate::files::local_file;
use crate::files::lock::DirectoryLock;
use crate::files::record_file::RecordFile;
use crate::history::backfill::Backfill;
use crate::history::bundle::{Parts, next_committee_root};
use crate::history::certificate_log::{CertificateReader, Logged};
use crate::history::logged_items::ItemIndex;
use crate::history::results::ResultFiles;
use crate::history::snapshots::SnapshotFiles;
use crate::store::Paths;
use crate::tables::aged::{AGED_BLOBS, AGED_ITEMS, AGED_LISTS};
use crate::tables::schema::{
    CERTIFICATES, COMMITTEES, COMMITTEES_BY_EPOCH, CUTS, EPOCHS, Key, META, MetaKey, PEERS,
    RESULTS, STATE, StateKey, Table,
};
use crate::tables::table::Tables;

/// Reads the store from any thread while the driver writes. Clones are cheap.
///
/// An epoch's cut, certificate and results never change once they are stored. Ledger rows do
/// change: a call sees each row as of some moment during the call, so read data by epoch if it must
/// be consistent.
///
/// Every reader shares the directory lock, so the store is closed only when the last one is
/// dropped.
#[derive(Clone, Debug)]
pub struct Reader {
    pub(crate) paths: Paths,
    pub(crate) tables: Tables,
    /// Schema of the tables. With schema 1, results are read from the tables instead of files.
    pub(crate) schema: u32,
    pub(crate) certificates: CertificateReader,
    pub(crate) results: ResultFiles,
    pub(crate) item_index: Arc<Mutex<ItemIndex>>,
    pub(crate) snapshots: SnapshotFiles,
    pub(crate) milestones: Arc<RecordFile>,
    pub(crate) eras: Arc<RecordFile>,
    pub(crate) backfill: Arc<Backfill>,
    // Declared last, so that the database is closed before another process can take the lock.
    pub(crate) _lock: Option<Arc<DirectoryLock>>,
}

/// A ledger row: key within its table, and value.
pub type StateRow = (Vec<u8>, Vec<u8>);

/// A result row: uid and value.
pub type ResultRow = (u16, Vec<u8>);

/// A stored peer record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerRow {
    /// The peer's hotkey.
    pub hotkey: [u8; 32],
    /// Expiry time of the record, in unix seconds.
    pub expires: u64,
    /// The signed record.
    pub record: Vec<u8>,
}

/// Maximum number of rows that one call returns.
pub const PAGE_ROWS_MAX: usize = 4_096;

impl Reader {
    /// The last epoch applied to the tables; `None` until genesis is written.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] if a row is corrupt, or [`StoreError::Database`] if the database
    /// fails. The other methods of `Reader` can return the same errors.
    pub fn applied(&self) -> Result<Option<u64>, StoreError> {
        self.number(&META, &MetaKey::Applied)
    }

    /// The schema of the tables. This is [`SCHEMA`](crate::SCHEMA), unless [look](crate::look())
    /// opened the unmigrated tables of an older release.
    #[must_use]
    pub const fn schema(&self) -> u32 {
        self.schema
    }

    /// The maximum number of epochs by which a crash can leave the tables behind the log.
    pub fn unapplied_max(&self) -> Result<u64, StoreError> {
        if let Some(epoch) = self.unfinished_jump()? {
            return Ok(epoch);
        }
        let is_grouping = self.tables.contains(&META, &MetaKey::Grouping)?;
        Ok(if is_grouping { GROUP_EPOCHS_MAX as u64 } else { 1 })
    }

    /// First and last epoch in the certificate log. The last may be ahead of the applied epoch.
    #[must_use]
    pub fn certified(&self) -> Option<(u64, u64)> {
        self.certificates.range()
    }

    /// The encoded cut of an epoch; `None` if the epoch is not applied yet.
    pub fn cut(&self, epoch: u64) -> Result<Option<Vec<u8>>, StoreError> {
        self.part(&CUTS, epoch, |parts| parts.cut)
    }

    /// The encoded certificate of an epoch; `None` for genesis or if the epoch is not applied yet.
    pub fn certificate(&self, epoch: u64) -> Result<Option<Vec<u8>>, StoreError> {
        if epoch == 0 {
            return Ok(None);
        }
        self.part(&CERTIFICATES, epoch, |parts| parts.certificate)
    }

    /// The encoded committee that certifies an epoch, if it is stored.
    pub fn committee_of_epoch(&self, epoch: u64) -> Result<Option<Vec<u8>>, StoreError> {
        if let Some(members) = self.tables.get(&COMMITTEES_BY_EPOCH, &epoch)? {
            return Ok(Some(members));
        }

        let before = epoch.saturating_sub(1);
        let is_recorded = self.schema > 1 && before > 0 && self.is_applied(before)?;
        let record = if is_recorded { self.results.record(before)? } else { None };
        if self.complete_from().is_none_or(|from| epoch >= from) {
            // The record has the only copy of the committee, so its loss is an error. Otherwise
            // compaction would remove the items from which it can be restored.
            let record = if is_recorded { self.required(&RESULTS, before, record)? } else { None };
            return record.map_or(Ok(None), |record| record.next_committee());
        }

        let recorded = record.map_or(Ok(None), |record| record.next_committee());
        if matches!(recorded, Ok(Some(_))) {
            return recorded;
        }

        let members_in = |cut: &[u8]| Some(Parts::decode(cut)?.committee()?.to_vec());
        let Some(logged) = self.logged(epoch)? else { return recorded };
        if let Logged::Cut(cut) = &logged
            && let Some(members) = members_in(cut)
        {
            return Ok(Some(members));
        }
        // The record of a snapshot may lack it, but it is fetched with the epochs before.
        let fetched = self.backfill.certified_cut(epoch)?.as_deref().and_then(members_in);
        fetched.map_or(recorded, |members| Ok(Some(members)))
    }

    /// The snapshots of this node.
    #[must_use]
    pub fn snapshots(&self) -> &SnapshotFiles {
        &self.snapshots
    }

    /// The encoded bundle of a certified epoch; `None` if the log lacks the epoch or its items.
    pub fn bundle(&self, epoch: u64) -> Result<Option<Vec<u8>>, StoreError> {
        Ok(match self.logged(epoch)? {
            Some(Logged::Whole(bundle)) => Some(bundle),
            Some(Logged::Cut(_)) | None => None,
        })
    }

    /// The certificate log's record of an epoch, with or without items. For an earlier epoch that
    /// the log lacks, it is the record that was filled in, if any.
    pub fn logged(&self, epoch: u64) -> Result<Option<Logged>, StoreError> {
        match self.certificates.read(epoch)? {
            Some(record) if record.bytes().is_empty() && self.is_lost(epoch) => {
                self.backfill.logged(epoch)
            }
            None if self.certified().is_some_and(|(_, last)| epoch < last) => {
                self.backfill.logged(epoch)
            }
            found => Ok(found),
        }
    }

    fn is_lost(&self, epoch: u64) -> bool {
        self.backfill.lost().range_of(epoch).is_some()
    }

    /// Epochs per certificate log segment. A segment ends at a multiple of this number.
    #[must_use]
    pub fn segment_epochs(&self) -> u64 {
        self.certificates.segment_epochs()
    }

    /// The first epoch from which every log record has its items, or the last epoch plus one if
    /// none has. `None` for an empty log.
    #[must_use]
    pub fn complete_from(&self) -> Option<u64> {
        let after_loss =
            self.backfill.lost_items().ranges().last().map_or(0, |lost| lost.end() + 1);
        self.certificates.whole_from().map(|from| from.max(after_loss))
    }

    /// The result row of one uid in one epoch; `None` if there is no such row or it was pruned.
    pub fn result(&self, epoch: u64, uid: u16) -> Result<Option<Vec<u8>>, StoreError> {
        Ok(self.results_of(epoch..=epoch, &BTreeSet::from([uid]))?.pop().map(|(_, (_, row))| row))
    }

    /// The stored result rows of some uids, each with its epoch, ordered by epoch and uid. This opens
    /// each file once, whereas [`Self::result`] opens one for each row. The caller must bound the
    /// number of epochs times uids.
    pub fn results_of(
        &self,
        epochs: RangeInclusive<u64>,
        uids: &BTreeSet<u16>,
    ) -> Result<Vec<(u64, ResultRow)>, StoreError> {
        let mut rows = Vec::new();
        if self.schema == 1 {
            for (epoch, uid) in epochs.flat_map(|epoch| uids.iter().map(move |uid| (epoch, *uid))) {
                let row = self.tables.get(&RESULTS, &(epoch, uid))?;
                rows.extend(row.map(|row| (epoch, (uid, row))));
            }
            return Ok(rows);
        }

        let first = self.results_from()?.max(*epochs.start()).max(1);
        let last = self.applied()?.unwrap_or(0).min(*epochs.end());
        let mut record = None;
        for epoch in first..=last {
            record = match self.results.next_record(record, epoch) {
                // Retention may have deleted the file since the first check.
                Ok(None) | Err(_) if epoch < self.results_from()? => None,
                found => self.required(&RESULTS, epoch, found?)?,
            };
            if let Some(record) = &record {
                rows.extend(record.rows_of(uids)?.into_iter().map(|row| (epoch, row)));
            }
        }
        Ok(rows)
    }

    /// All result rows of an epoch, ordered by uid. The list is empty if they were pruned, and
    /// `None` is returned if the epoch is not applied yet.
    pub fn results(&self, epoch: u64) -> Result<Option<Vec<ResultRow>>, StoreError> {
        if epoch == 0 {
            return Ok(self.tables.contains(&CUTS, &0)?.then(Vec::new));
        }
        if !self.is_applied(epoch)? {
            return Ok(None);
        }

        let rows = match self.schema {
            1 => self.results_in_tables(epoch),
            _ => self
                .results
                .record(epoch)
                .and_then(|record| record.map(|record| record.rows()).transpose()),
        };
        // Checked last, because retention may remove the epoch while it is being read.
        if epoch < self.results_from()? {
            return Ok(Some(Vec::new()));
        }
        self.required(&RESULTS, epoch, rows?)
    }

    /// The first epoch whose results retention has not removed.
    pub(crate) fn results_from(&self) -> Result<u64, StoreError> {
        Ok(self.number(&META, &MetaKey::ResultsFrom)?.unwrap_or(0))
    }

    /// The first epoch whose results record is still needed, either for its rows or for the
    /// committee of an epoch that the log has not compacted yet.
    pub(crate) fn needed_results_from(&self) -> Result<u64, StoreError> {
        let uncompacted = self.certificates.uncompacted_from().unwrap_or(0);
        Ok(self.results_from()?.min(uncompacted.saturating_sub(1)))
    }

    /// Whether the results files contain an intact record of an epoch, applied or not.
    pub(crate) fn has_intact_results(&self, epoch: u64) -> Result<bool, StoreError> {
        self.results.record(epoch)?.map_or(Ok(false), |record| record.is_intact())
    }

    fn results_in_tables(&self, epoch: u64) -> Result<Option<Vec<ResultRow>>, StoreError> {
        let Some(expected) = self.tables.get(&EPOCHS, &epoch)? else { return Ok(None) };
        let rows =
            self.tables.scan(&RESULTS, &epoch.to_be_bytes(), None, usize::from(u16::MAX) + 1)?;
        if Fields::new(&expected).u32() != u32::try_from(rows.len()).ok() {
            return Err(missing_row(RESULTS.name, epoch));
        }
        Ok(Some(rows.into_iter().map(|((_, uid), row)| (uid, row)).collect()))
    }

    /// A ledger row.
    pub fn state(&self, table: u8, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        self.tables.get(&STATE, &StateKey { table, key: key.to_vec() })
    }

    /// Ledger rows of a table in key order, starting after the key `after`. Returns at most `limit`
    /// rows, capped at [`PAGE_ROWS_MAX`].
    pub fn state_rows(
        &self,
        table: u8,
        after: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<StateRow>, StoreError> {
        let after = after.map(|key| StateKey { table, key: key.to_vec() });
        let rows = self.tables.scan(&STATE, &[table], after.as_ref(), limit.min(PAGE_ROWS_MAX))?;
        Ok(rows.into_iter().map(|(key, value)| (key.key, value)).collect())
    }

    /// An item and the epoch under which it is stored.
    pub fn item(&self, id: &[u8; 32]) -> Result<Option<(u64, Vec<u8>)>, StoreError> {
        AGED_ITEMS
            .get(&self.tables, id)?
            .map_or_else(|| self.logged_item(id), |kept| Ok(Some(kept)))
    }

    /// Ids of the items stored under an epoch, in ascending order, starting after the id `after`.
    /// Returns at most `limit` ids, capped at [`PAGE_ROWS_MAX`].
    pub fn items_of(
        &self,
        epoch: u64,
        after: Option<[u8; 32]>,
        limit: usize,
    ) -> Result<Vec<[u8; 32]>, StoreError> {
        let limit = limit.min(PAGE_ROWS_MAX);
        let mut ids = AGED_ITEMS.of_epoch(&self.tables, epoch, after, limit)?;
        ids.extend(self.logged_item_ids(epoch)?.into_iter().filter(|id| Some(*id) > after));
        ids.sort_unstable();
        ids.dedup();
        ids.truncate(limit);
        Ok(ids)
    }

    /// A list body by its digest.
    pub fn list(&self, digest: &[u8; 32]) -> Result<Option<Vec<u8>>, StoreError> {
        Ok(AGED_LISTS.get(&self.tables, digest)?.map(|(_, body)| body))
    }

    /// A blob by its digest.
    pub fn blob(&self, digest: &[u8; 32]) -> Result<Option<Vec<u8>>, StoreError> {
        Ok(AGED_BLOBS.get(&self.tables, digest)?.map(|(_, blob)| blob))
    }

    /// All stored peer records.
    pub fn peers(&self) -> Result<Vec<PeerRow>, StoreError> {
        let mut peers = Vec::new();
        self.tables.walk(&PEERS, |hotkey, row| {
            let mut fields = Fields::new(&row);
            let damage = Damage::Row { table: PEERS.name };
            let damaged = StoreError::Damaged { part: Part::State, damage };
            let expires = fields.u64().ok_or(damaged)?;
            peers.push(PeerRow { hotkey: *hotkey, expires, record: fields.rest().to_vec() });
            Ok(())
        })?;
        Ok(peers)
    }

    /// The encoded members of a committee by its root. Unless [`Store::put_committee`](crate::Store::put_committee)
    /// kept them, this searches the cuts backwards, so prefer [`Self::committee_of_epoch`].
    pub fn committee(&self, root: &[u8; 32]) -> Result<Option<Vec<u8>>, StoreError> {
        if let Some(members) = self.tables.get(&COMMITTEES, root)? {
            return Ok(Some(members));
        }
        for epoch in (0..=self.applied()?.unwrap_or(0)).rev() {
            let Some(cut) = self.cut(epoch)? else { break };
            if next_committee_root(&cut) == Some(*root) {
                return self.committee_of_epoch(epoch + 1);
            }
        }
        Ok(None)
    }

    /// A node-local value stored with [`Store::put_local`](crate::Store::put_local).
    pub fn local(&self, name: &str) -> Result<Option<Vec<u8>>, StoreError> {
        local_file::read(&self.paths, name)
    }

    /// The exclusive end of the reserved item sequence numbers according to the tables. A watermark
    /// restored from an older copy may have a lower value.
    pub(crate) fn item_seq(&self) -> Result<Option<u64>, StoreError> {
        self.number(&META, &MetaKey::ItemSeq)
    }

    fn number<K: Key>(&self, table: &Table<K>, key: &K) -> Result<Option<u64>, StoreError> {
        let Some(row) = self.tables.get(table, key)? else { return Ok(None) };
        let mut fields = Fields::new(&row);
        let number = fields.u64().and_then(|number| fields.end(number));
        let damage = Damage::Row { table: table.name };
        number.ok_or(StoreError::Damaged { part: Part::State, damage }).map(Some)
    }

    fn is_applied(&self, epoch: u64) -> Result<bool, StoreError> {
        Ok(self.applied()?.is_some_and(|applied| epoch <= applied))
    }

    /// Reads the cut or certificate of an applied epoch from `table`, falling back to the log.
    fn part(
        &self,
        table: &Table<u64>,
        epoch: u64,
        select: impl FnOnce(Parts<'_>) -> &[u8],
    ) -> Result<Option<Vec<u8>>, StoreError> {
        let is_applied = self.is_applied(epoch)?;
        let row = self.tables.get(table, &epoch)?;
        if row.is_some() || !is_applied {
            return Ok(row);
        }

        let payload = match self.logged_prefix(epoch)? {
            Some(prefix) => Some(Logged::Cut(prefix)),
            None => self.logged(epoch)?,
        };
        let parts = payload.as_ref().and_then(|payload| Parts::decode(payload.bytes()));
        self.required(table, epoch, parts.map(|parts| select(parts).to_vec()))
    }

    /// Reads an epoch's log payload only up to the end of its certificate, to avoid reading the
    /// items. `None` if the record has no items or no matching prefix is known.
    fn logged_prefix(&self, epoch: u64) -> Result<Option<Vec<u8>>, StoreError> {
        if self.complete_from().is_none_or(|from| epoch < from) {
            return Ok(None);
        }
        let prefix = self.results.record(epoch)?.and_then(|record| record.prefix());
        prefix.map_or(Ok(None), |prefix| self.certificates.read_prefix(epoch, prefix))
    }

    /// Turns missing data of an applied epoch into a damage error, unless the epoch precedes the
    /// start of the log, a snapshot sync skipped it, or a repair has reported its loss.
    fn required<K, T>(
        &self,
        table: &Table<K>,
        epoch: u64,
        found: Option<T>,
    ) -> Result<Option<T>, StoreError> {
        let first = self.certified().map_or(0, |(first, _)| first);
        if found.is_some()
            || (first > 1 && epoch < first)
            || self.certificates.is_skipped(epoch)
            || self.is_lost(epoch)
        {
            return Ok(found);
        }
        Err(missing_row(table.name, epoch))
    }
}

fn missing_row(table: &'static str, epoch: u64) -> StoreError {
    StoreError::Damaged { part: Part::State, damage: Damage::Gone { table, epoch } }
}

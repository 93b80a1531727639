//! Content-addressed storage of items, list bodies and blobs, evicted by age to stay within a byte
//! limit.

use super::schema::{BLOBS, BLOBS_BY_EPOCH, ITEMS, ITEMS_BY_EPOCH, LISTS, LISTS_BY_EPOCH, Table};
use super::table::{Step, Tables, VALUE_BYTES_MAX};
use crate::error::{Damage, Part, StoreError};
use crate::files::codec::Fields;

/// Maximum total size of the items in the tables.
pub const ITEMS_BYTES_MAX: u64 = 512 << 20;
/// Maximum total size of the stored list bodies.
pub const LISTS_BYTES_MAX: u64 = 64 << 20;
/// Maximum total size of the stored blobs.
pub const BLOBS_BYTES_MAX: u64 = 512 << 20;
/// Maximum rows removed by one call of [`AgedTable::prune`], so that the step fits in one batch.
const PRUNE_BATCH_ROWS: usize = 128;
/// Index rows read at a time during eviction.
const PAGE: usize = 64;

/// Index key and size of a row to evict.
type Victim = ((u64, [u8; 32]), u64);

/// Two tables that change together: content by digest, and an index by epoch.
#[derive(Debug)]
pub(crate) struct Aged {
    pub(crate) rows: &'static Table<[u8; 32]>,
    index: &'static Table<(u64, [u8; 32])>,
    bytes_max: u64,
}

pub(crate) const AGED_ITEMS: Aged =
    Aged { rows: &ITEMS, index: &ITEMS_BY_EPOCH, bytes_max: ITEMS_BYTES_MAX };
pub(crate) const AGED_LISTS: Aged =
    Aged { rows: &LISTS, index: &LISTS_BY_EPOCH, bytes_max: LISTS_BYTES_MAX };
pub(crate) const AGED_BLOBS: Aged =
    Aged { rows: &BLOBS, index: &BLOBS_BY_EPOCH, bytes_max: BLOBS_BYTES_MAX };

impl Aged {
    /// Epoch and content of a row.
    pub(crate) fn get(
        &self,
        tables: &Tables,
        digest: &[u8; 32],
    ) -> Result<Option<(u64, Vec<u8>)>, StoreError> {
        let Some(row) = tables.get(self.rows, digest)? else { return Ok(None) };
        let mut fields = Fields::new(&row);
        let Some(epoch) = fields.u64() else { return Err(self.damaged()) };
        Ok(Some((epoch, fields.rest().to_vec())))
    }

    /// Returns at most `limit` digests of `epoch` in ascending order, starting after `after`.
    pub(crate) fn of_epoch(
        &self,
        tables: &Tables,
        epoch: u64,
        after: Option<[u8; 32]>,
        limit: usize,
    ) -> Result<Vec<[u8; 32]>, StoreError> {
        let after = after.map(|digest| (epoch, digest));
        let rows = tables.scan(self.index, &epoch.to_be_bytes(), after.as_ref(), limit)?;
        Ok(rows.into_iter().map(|((_, digest), _)| digest).collect())
    }

    fn damaged(&self) -> StoreError {
        StoreError::Damaged { part: Part::State, damage: Damage::Row { table: self.rows.name } }
    }

    fn size(&self, row: &[u8]) -> Result<u64, StoreError> {
        let mut fields = Fields::new(row);
        fields.u64().and_then(|size| fields.end(size)).ok_or_else(|| self.damaged())
    }
}

/// The write handle of an `Aged` table pair, which tracks the total size of its content.
#[derive(Debug)]
pub(crate) struct AgedTable {
    aged: &'static Aged,
    bytes: u64,
    bytes_max: u64,
}

impl AgedTable {
    /// Computes the total size from the index.
    pub(crate) fn open(tables: &Tables, aged: &'static Aged) -> Result<Self, StoreError> {
        let mut bytes = 0_u64;
        tables.walk(aged.index, |_, row| {
            bytes = bytes.saturating_add(aged.size(&row)?);
            Ok(())
        })?;
        Ok(Self { aged, bytes, bytes_max: aged.bytes_max })
    }

    /// Adds a row to `step`, evicting rows of earlier epochs, oldest first, if it needs the space.
    ///
    /// Returns `false` if the row already exists. The size accounting is updated immediately, so
    /// the caller must commit the step or stop using the store.
    pub(crate) fn put(
        &mut self,
        tables: &Tables,
        step: &mut Step,
        epoch: u64,
        digest: [u8; 32],
        content: &[u8],
    ) -> Result<bool, StoreError> {
        if content.len() > VALUE_BYTES_MAX - 8 {
            let what = self.aged.rows.name;
            let bytes = content.len();
            return Err(StoreError::TooLarge { what, bytes, max: VALUE_BYTES_MAX - 8 });
        }
        if step.changes(self.aged.rows, &digest) || tables.contains(self.aged.rows, &digest)? {
            return Ok(false);
        }

        let size = content.len() as u64;
        let victims = self.victims(tables, step, epoch, size)?;
        for (key, size) in victims {
            self.remove(step, &key, size);
        }

        let mut row = epoch.to_be_bytes().to_vec();
        row.extend_from_slice(content);
        step.put(self.aged.rows, &digest, row);
        step.put(self.aged.index, &(epoch, digest), size.to_be_bytes().to_vec());
        self.bytes = self.bytes.saturating_add(size);
        Ok(true)
    }

    /// Selects the rows of epochs before `epoch` to evict so that `size` more bytes fit.
    fn victims(
        &self,
        tables: &Tables,
        step: &Step,
        epoch: u64,
        size: u64,
    ) -> Result<Vec<Victim>, StoreError> {
        let mut over = self.bytes.saturating_add(size).saturating_sub(self.bytes_max);
        let mut victims = Vec::new();
        let mut after = None;
        while over > 0 {
            let page = tables.scan(self.aged.index, &[], after.as_ref(), PAGE)?;
            let old = page.into_iter().filter(|((of, _), _)| *of < epoch).collect::<Vec<_>>();
            let Some((last, _)) = old.last() else {
                let table = self.aged.rows.name;
                return Err(StoreError::Full { table, bytes_max: self.bytes_max });
            };
            after = Some(*last);

            for (key, row) in old {
                if over == 0 {
                    break;
                }
                // The scan sees only committed rows, so it also finds those that this step has
                // evicted.
                if !step.changes(self.aged.index, &key) {
                    let size = self.aged.size(&row)?;
                    over = over.saturating_sub(size);
                    victims.push((key, size));
                }
            }
        }
        Ok(victims)
    }

    fn remove(&mut self, step: &mut Step, key: &(u64, [u8; 32]), size: u64) {
        step.remove(self.aged.index, key);
        step.remove(self.aged.rows, &key.1);
        self.bytes = self.bytes.saturating_sub(size);
    }

    /// Adds to `step` the removal of at most [`PRUNE_BATCH_ROWS`] rows of epochs before `before`.
    /// Returns the number of rows.
    pub(crate) fn prune(
        &mut self,
        tables: &Tables,
        step: &mut Step,
        before: u64,
    ) -> Result<usize, StoreError> {
        let old = tables.scan_before(self.aged.index, &(before, [0; 32]), PRUNE_BATCH_ROWS)?;
        for (key, row) in &old {
            self.remove(step, key, self.aged.size(row)?);
        }
        Ok(old.len())
    }

    #[cfg(test)]
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    #[cfg(test)]
    pub(crate) fn set_bytes_max(&mut self, bytes_max: u64) {
        self.bytes_max = bytes_max;
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::{path::Path, sync::Arc};

    use super::*;
    use crate::files::faulty::FaultyDisk;
    use crate::tables::memory::MemoryBackend;

    fn tables() -> Tables {
        let backend = MemoryBackend::open(&FaultyDisk::new(), Path::new("/d/j")).unwrap();
        Tables::new(Arc::new(backend))
    }

    fn put(tables: &Tables, items: &mut AgedTable, epoch: u64, digest: u8) -> bool {
        let mut step = Step::default();
        let new = items.put(tables, &mut step, epoch, [digest; 32], &[digest; 100]).unwrap();
        tables.commit(step).unwrap();
        new
    }

    #[test]
    fn the_oldest_epochs_are_evicted_to_stay_within_the_limit() {
        let tables = tables();
        let mut items = AgedTable::open(&tables, &AGED_ITEMS).unwrap();
        items.set_bytes_max(1_000);
        for digest in 0..100 {
            assert!(put(&tables, &mut items, u64::from(digest), digest));
            assert!(items.bytes() <= 1_000);
        }
        assert!(AGED_ITEMS.get(&tables, &[89; 32]).unwrap().is_none());
        assert_eq!(AGED_ITEMS.get(&tables, &[90; 32]).unwrap(), Some((90, vec![90; 100])));
        assert_eq!(AgedTable::open(&tables, &AGED_ITEMS).unwrap().bytes(), 1_000);
    }

    #[test]
    fn rows_of_the_same_epoch_are_refused_rather_than_evicted() {
        let tables = tables();
        let mut items = AgedTable::open(&tables, &AGED_ITEMS).unwrap();
        items.set_bytes_max(250);
        assert!(put(&tables, &mut items, 4, 1) && put(&tables, &mut items, 4, 2));
        let refused = items.put(&tables, &mut Step::default(), 4, [3; 32], &[3; 100]).unwrap_err();
        assert_matches!(refused, StoreError::Full { table: "items", bytes_max: 250 });
        let refused = items.put(&tables, &mut Step::default(), 3, [3; 32], &[3; 100]).unwrap_err();
        assert_matches!(refused, StoreError::Full { .. });
        assert!(put(&tables, &mut items, 5, 3));
    }

    #[test]
    fn a_large_step_evicts_each_row_once() {
        let tables = tables();
        let mut items = AgedTable::open(&tables, &AGED_ITEMS).unwrap();
        items.set_bytes_max(1_000);
        for digest in 0..10 {
            put(&tables, &mut items, 1, digest);
        }
        let mut step = Step::default();
        for digest in 20..25 {
            assert!(items.put(&tables, &mut step, 2, [digest; 32], &[digest; 100]).unwrap());
            assert!(!items.put(&tables, &mut step, 2, [digest; 32], &[digest; 100]).unwrap());
        }
        tables.commit(step).unwrap();
        assert_eq!(items.bytes(), 1_000);
        assert_eq!(AgedTable::open(&tables, &AGED_ITEMS).unwrap().bytes(), 1_000);
        assert_eq!(AGED_ITEMS.of_epoch(&tables, 1, None, 100).unwrap().len(), 5);
        assert_eq!(AGED_ITEMS.of_epoch(&tables, 2, None, 100).unwrap().len(), 5);
        assert_eq!(AGED_ITEMS.of_epoch(&tables, 2, Some([22; 32]), 100).unwrap().len(), 2);
    }

    #[test]
    fn pruning_removes_older_epochs_only_and_a_bounded_number_at_once() {
        let tables = tables();
        let mut items = AgedTable::open(&tables, &AGED_ITEMS).unwrap();
        for digest in 0..200 {
            put(&tables, &mut items, u64::from(digest) / 20, digest);
        }
        let mut removed = Vec::new();
        loop {
            let mut step = Step::default();
            let count = items.prune(&tables, &mut step, 7).unwrap();
            tables.commit(step).unwrap();
            if count == 0 {
                break;
            }
            removed.push(count);
        }
        assert_eq!(removed, [PRUNE_BATCH_ROWS, 140 - PRUNE_BATCH_ROWS]);
        assert!(AGED_ITEMS.get(&tables, &[139; 32]).unwrap().is_none());
        assert!(AGED_ITEMS.get(&tables, &[140; 32]).unwrap().is_some());
        assert_eq!(items.bytes(), 6_000);
    }
}

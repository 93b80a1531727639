//! Typed tables over a [`Backend`], changed in atomic steps.
//!
//! ```text
//!  row:  0 │ check 16 │ value                              a value of up to 6 KiB
//!        1 │ check 16 │ length u64 │ pieces u32            a larger one, in pieces under CHUNKS
//! ```
//! Each row's checksum covers its key and value, so a row that a damaged database moved or
//! truncated is detected when it is read. The XOR of all ledger rows' checksums is stored in
//! another row and updated in the same step, so missing rows are detected at open.
//!
//! Values are split at 6 KiB because a sled leaf briefly has up to 20 rows, and a leaf over 128 KiB
//! goes to a separate file that sled never syncs and may leak.
//!
//! A step of up to 1,000 operations and 8 MiB is one batch. A larger step is first written to a
//! journal. Once the journal is complete the step is committed, and it is redone at the next open
//! if necessary. Readers may see such a step partially applied.

mod journal;
mod row;

use std::collections::BTreeMap;
use std::sync::Arc;

use self::journal::size_of_all;
use self::row::{Stored, damaged, expand_row, full_key, piece_key, prefix_end, row_check};
use super::backend::{
    BATCH_BYTES_MAX, BATCH_OPERATIONS_MAX, Backend, BackendError, Operation, Row,
};
use super::schema::{Key, META, MetaKey, STATE, Table};
use crate::error::{Damage, Part, StoreError};
use crate::files::codec::Fields;

/// Maximum size of a key, including its table prefix.
pub const KEY_BYTES_MAX: usize = 256;
/// Maximum size of a value.
pub const VALUE_BYTES_MAX: usize = 8 << 20;
/// Rows fetched at a time when iterating over an entire table.
const PAGE: usize = 256;

/// All tables of one store. Clones share the backend.
#[derive(Clone, Debug)]
pub(crate) struct Tables {
    backend: Arc<dyn Backend>,
}

/// A set of changes that is applied atomically. A later change to a key replaces an earlier one.
#[derive(Debug, Default)]
pub(crate) struct Step {
    rows: BTreeMap<Vec<u8>, (&'static str, Option<Vec<u8>>)>,
}

impl Step {
    pub(crate) fn put<K: Key>(&mut self, table: &Table<K>, key: &K, value: Vec<u8>) {
        self.rows.insert(full_key(table, key), (table.name, Some(value)));
    }

    pub(crate) fn remove<K: Key>(&mut self, table: &Table<K>, key: &K) {
        self.rows.insert(full_key(table, key), (table.name, None));
    }

    /// Number of rows that change.
    pub(crate) fn len(&self) -> usize {
        self.rows.len()
    }

    /// Whether this step already changes the row.
    pub(crate) fn changes<K: Key>(&self, table: &Table<K>, key: &K) -> bool {
        self.rows.contains_key(&full_key(table, key))
    }

    /// Rejects oversized keys and values, before anything is written.
    pub(crate) fn validate(&self) -> Result<(), StoreError> {
        for (key, (what, value)) in &self.rows {
            let bytes = value.as_ref().map_or(0, Vec::len);
            if bytes > VALUE_BYTES_MAX {
                return Err(StoreError::TooLarge { what, bytes, max: VALUE_BYTES_MAX });
            }
            if key.len() > KEY_BYTES_MAX {
                let what = "a row key";
                return Err(StoreError::TooLarge { what, bytes: key.len(), max: KEY_BYTES_MAX });
            }
        }
        Ok(())
    }
}

impl From<BackendError> for StoreError {
    fn from(error: BackendError) -> Self {
        Self::Database { reason: error.reason, full: error.full }
    }
}

/// Digest of all ledger rows: their count and the XOR of their checksums.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct StateSum {
    rows: u64,
    checks: [u8; 16],
}

impl StateSum {
    fn toggle(&mut self, check: [u8; 16]) {
        for (sum, byte) in self.checks.iter_mut().zip(check) {
            *sum ^= byte;
        }
    }

    fn encode(self) -> Vec<u8> {
        let mut out = self.rows.to_be_bytes().to_vec();
        out.extend_from_slice(&self.checks);
        out
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let mut fields = Fields::new(bytes);
        let sum = Self { rows: fields.u64()?, checks: fields.array()? };
        fields.end(sum)
    }
}

impl Tables {
    pub(crate) fn new(backend: Arc<dyn Backend>) -> Self {
        Self { backend }
    }

    /// Whether no table has any row.
    pub(crate) fn is_empty(&self) -> Result<bool, StoreError> {
        Ok(self.backend.scan(&[], &[u8::MAX], 1)?.is_empty())
    }

    /// Reads a row's value and verifies its checksum.
    pub(crate) fn get<K: Key>(
        &self,
        table: &Table<K>,
        key: &K,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        let key = full_key(table, key);
        match self.backend.get(&key)? {
            Some(row) => self.value(&key, row, table.name),
            None => Ok(None),
        }
    }

    /// Whether a row exists. Its value is not verified.
    pub(crate) fn contains<K: Key>(&self, table: &Table<K>, key: &K) -> Result<bool, StoreError> {
        Ok(self.backend.get(&full_key(table, key))?.is_some())
    }

    /// Returns at most `limit` rows whose keys (without the table byte) begin with `prefix`,
    /// starting after the key `after`.
    ///
    /// Each row is read as of some moment during the call, and one that is removed concurrently may
    /// be omitted.
    pub(crate) fn scan<K: Key>(
        &self,
        table: &Table<K>,
        prefix: &[u8],
        after: Option<&K>,
        limit: usize,
    ) -> Result<Vec<(K, Vec<u8>)>, StoreError> {
        let mut first = vec![table.prefix];
        first.extend_from_slice(prefix);
        let end = prefix_end(&first);
        if let Some(after) = after {
            first = full_key(table, after);
            first.push(0);
        }
        self.typed(table, self.backend.scan(&first, &end, limit)?)
    }

    /// Returns the first rows of a table whose keys are below `end`, at most `limit` of them.
    pub(crate) fn scan_before<K: Key>(
        &self,
        table: &Table<K>,
        end: &K,
        limit: usize,
    ) -> Result<Vec<(K, Vec<u8>)>, StoreError> {
        self.typed(table, self.backend.scan(&[table.prefix], &full_key(table, end), limit)?)
    }

    /// Decodes the keys of raw rows and verifies their values.
    fn typed<K: Key>(
        &self,
        table: &Table<K>,
        rows: Vec<Row>,
    ) -> Result<Vec<(K, Vec<u8>)>, StoreError> {
        let mut found = Vec::with_capacity(rows.len());
        for (key, row) in rows {
            let typed = key.get(1..).and_then(K::read).ok_or_else(|| damaged(table.name))?;
            if let Some(value) = self.value(&key, row, table.name)? {
                found.push((typed, value));
            }
        }
        Ok(found)
    }

    /// Calls `each` for every row of the table, in key order.
    pub(crate) fn walk<K: Key>(
        &self,
        table: &Table<K>,
        mut each: impl FnMut(&K, Vec<u8>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let mut after = None;
        loop {
            let page = self.scan(table, &[], after.as_ref(), PAGE)?;
            if page.is_empty() {
                return Ok(());
            }
            for (key, value) in page {
                each(&key, value)?;
                after = Some(key);
            }
        }
    }

    /// Reassembles and verifies the value of a raw row; `None` if the row was removed concurrently.
    fn value(
        &self,
        key: &[u8],
        mut row: Vec<u8>,
        table: &'static str,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        loop {
            let value = match Stored::read(&row).ok_or_else(|| damaged(table))? {
                Stored::Inline { check, value } => {
                    (row_check(key, value) == check).then(|| value.to_vec())
                }
                Stored::InPieces { check, length, pieces } => {
                    self.pieces(key, length, pieces)?.filter(|value| row_check(key, value) == check)
                }
            };
            if value.is_some() {
                return Ok(value);
            }
            // The writer may have replaced the row between the reads of its head and its pieces.
            match self.backend.get(key)? {
                None => return Ok(None),
                Some(again) if again == row => return Err(damaged(table)),
                Some(again) => row = again,
            }
        }
    }

    fn pieces(
        &self,
        key: &[u8],
        length: usize,
        pieces: u32,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        let mut value = Vec::with_capacity(length);
        for piece in 0..pieces {
            match self.backend.get(&piece_key(key, piece))? {
                Some(bytes) => value.extend_from_slice(&bytes),
                None => return Ok(None),
            }
        }
        Ok((value.len() == length).then_some(value))
    }

    /// Makes everything committed durable.
    pub(crate) fn flush(&self) -> Result<(), StoreError> {
        Ok(self.backend.flush()?)
    }

    /// Applies a step atomically. Must not be called concurrently.
    pub(crate) fn commit(&self, step: Step) -> Result<(), StoreError> {
        step.validate()?;
        let operations = self.expand(step)?;
        if operations.len() <= BATCH_OPERATIONS_MAX && size_of_all(&operations) <= BATCH_BYTES_MAX {
            if !operations.is_empty() {
                self.backend.apply(&operations)?;
            }
            return Ok(());
        }
        self.apply_journaled(operations)
    }

    /// Converts a step into backend operations, including the update of the state sum.
    fn expand(&self, step: Step) -> Result<Vec<Operation>, StoreError> {
        let mut operations = Vec::with_capacity(step.rows.len() + 1);
        let mut sum = None;
        for (key, (table, value)) in step.rows {
            let row = self.backend.get(&key)?;
            let old = row.as_deref().map(|row| Stored::read(row).ok_or_else(|| damaged(table)));
            let old = old.transpose()?;

            if key.first() == Some(&STATE.prefix) {
                let sum = match &mut sum {
                    Some(sum) => sum,
                    none => none.insert(self.state_sum()?),
                };
                if let Some(old) = &old {
                    sum.toggle(old.check());
                    sum.rows = sum.rows.saturating_sub(1);
                }
                if let Some(value) = &value {
                    sum.toggle(row_check(&key, value));
                    sum.rows = sum.rows.saturating_add(1);
                }
            }

            expand_row(&mut operations, &key, value, old.map_or(0, |old| old.pieces()));
        }

        if let Some(sum) = sum {
            let key = full_key(&META, &MetaKey::StateSum);
            expand_row(&mut operations, &key, Some(sum.encode()), 0);
        }
        Ok(operations)
    }

    fn state_sum(&self) -> Result<StateSum, StoreError> {
        match self.get(&META, &MetaKey::StateSum)? {
            None => Ok(StateSum::default()),
            Some(bytes) => StateSum::decode(&bytes).ok_or_else(|| damaged(META.name)),
        }
    }

    /// Reads every state row and compares their sum with the one last written.
    pub(crate) fn verify_state(&self) -> Result<(), StoreError> {
        let mut sum = StateSum::default();
        self.walk(&STATE, |key, value| {
            sum.toggle(row_check(&full_key(&STATE, key), &value));
            sum.rows = sum.rows.saturating_add(1);
            Ok(())
        })?;
        if sum == self.state_sum()? {
            return Ok(());
        }
        let damage = Damage::Sum { rows: sum.rows };
        Err(StoreError::Damaged { part: Part::State, damage })
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::path::Path;

    use proptest::prelude::*;

    use super::{
        row::{PIECE_BYTES, pieces_of},
        *,
    };
    use crate::files::faulty::FaultyDisk;
    use crate::tables::memory::MemoryBackend;
    use crate::tables::schema::{BLOBS, CUTS, StateKey};

    const JOURNAL_PATH: &str = "/d/state.journal";

    pub(super) fn open(disk: &FaultyDisk) -> Tables {
        let backend = MemoryBackend::open(disk, Path::new(JOURNAL_PATH)).unwrap();
        let tables = Tables::new(Arc::new(backend));
        tables.redo_journal().unwrap();
        tables
    }

    pub(super) fn state_key(number: u16) -> StateKey {
        StateKey { table: 1, key: number.to_be_bytes().to_vec() }
    }

    pub(super) fn rows(tables: &Tables) -> usize {
        tables.backend.scan(&[], &[255], usize::MAX).unwrap().len()
    }

    #[test]
    fn large_values_round_trip_and_leave_no_pieces() {
        let tables = open(&FaultyDisk::new());
        for length in [0, 1, PIECE_BYTES, PIECE_BYTES + 1, 3 * PIECE_BYTES, 100_000, 1, 50_000] {
            let value: Vec<u8> = (0..length).map(|i| (i % 251) as u8).collect();
            let mut step = Step::default();
            step.put(&BLOBS, &[1; 32], value.clone());
            tables.commit(step).unwrap();
            assert_eq!(tables.get(&BLOBS, &[1; 32]).unwrap().unwrap(), value, "{length} bytes");
            let expected = 1 + if length > PIECE_BYTES { pieces_of(length) as usize } else { 0 };
            assert_eq!(rows(&tables), expected, "{length} bytes");
        }
        let mut step = Step::default();
        step.remove(&BLOBS, &[1; 32]);
        tables.commit(step).unwrap();
        assert_eq!(rows(&tables), 0);
    }

    #[test]
    fn values_and_keys_over_their_bounds_are_refused_before_anything_is_written() {
        let tables = open(&FaultyDisk::new());
        let mut step = Step::default();
        step.put(&CUTS, &1, vec![1]);
        step.put(&CUTS, &2, vec![0; VALUE_BYTES_MAX + 1]);
        assert_matches!(tables.commit(step), Err(StoreError::TooLarge { what: "cuts", .. }));
        let mut step = Step::default();
        step.put(&CUTS, &1, vec![1]);
        step.put(&STATE, &StateKey { table: 0, key: vec![0; KEY_BYTES_MAX] }, vec![]);
        assert_matches!(tables.commit(step), Err(StoreError::TooLarge { .. }));
        assert!(tables.is_empty().unwrap());
    }

    #[test]
    fn scans_stop_at_prefix_and_limit_and_resume_after_a_key() {
        let tables = open(&FaultyDisk::new());
        let mut step = Step::default();
        for number in 0..10 {
            step.put(&STATE, &state_key(number), vec![number as u8]);
            step.put(&STATE, &StateKey { table: 255, key: vec![255, number as u8] }, vec![]);
        }
        tables.commit(step).unwrap();
        let page = tables.scan(&STATE, &[1], None, 4).unwrap();
        let page: Vec<_> = page.into_iter().map(|(_, value)| value[0]).collect();
        assert_eq!(page, [0, 1, 2, 3]);
        let rest = tables.scan(&STATE, &[1], Some(&state_key(3)), 100).unwrap();
        assert_eq!(rest.len(), 6);
        assert_eq!(tables.scan(&STATE, &[255, 255], None, 100).unwrap().len(), 10);
    }

    #[test]
    fn detects_a_changed_or_missing_state_row() {
        let tables = open(&FaultyDisk::new());
        let mut step = Step::default();
        for number in 0..3 {
            step.put(&STATE, &state_key(number), vec![7; 10]);
        }
        tables.commit(step).unwrap();
        tables.verify_state().unwrap();
        let key = full_key(&STATE, &state_key(1));
        let row = tables.backend.get(&key).unwrap().unwrap();
        tables.backend.apply(&[(key.clone(), None)]).unwrap();
        let refused = tables.verify_state().unwrap_err();
        assert_matches!(refused, StoreError::Damaged { damage: Damage::Sum { rows: 2 }, .. });
        let mut changed = row.clone();
        *changed.last_mut().unwrap() ^= 1;
        tables.backend.apply(&[(key.clone(), Some(changed))]).unwrap();
        let refused = tables.get(&STATE, &state_key(1)).unwrap_err();
        assert_matches!(refused, StoreError::Damaged { damage: Damage::Row { .. }, .. });
        tables.backend.apply(&[(key, Some(row))]).unwrap();
        tables.verify_state().unwrap();
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn the_state_sum_follows_any_steps(
            steps in prop::collection::vec(
                prop::collection::vec((0_u16..20, prop::option::of(0_usize..9_000)), 0..12), 1..8,
            ),
        ) {
            let tables = open(&FaultyDisk::new());
            let mut model = BTreeMap::new();
            for changes in steps {
                let mut step = Step::default();
                for (number, length) in changes {
                    match length {
                        Some(length) => {
                            step.put(&STATE, &state_key(number), vec![number as u8; length]);
                            model.insert(number, length);
                        }
                        None => {
                            step.remove(&STATE, &state_key(number));
                            model.remove(&number);
                        }
                    }
                }
                tables.commit(step).unwrap();
                tables.verify_state().unwrap();
            }
            let found = tables.scan(&STATE, &[], None, 100).unwrap();
            let found: Vec<_> = found.into_iter().map(|(_, value)| value.len()).collect();
            prop_assert_eq!(found, model.into_values().collect::<Vec<_>>());
        }
    }
}

//! Bounded auxiliary data of a store: node-local values, items, list bodies, blobs and peer
//! records.

use super::aged::AgedTable;
use super::schema::PEERS;
use super::table::Step;
use crate::error::StoreError;
use crate::files::local_file;
use crate::store::{PEER_BYTES_MAX, PEERS_MAX, Store};

impl Store {
    /// Durably stores a node-local value under a name, in a file that survives a rebuild of the
    /// tables.
    ///
    /// # Errors
    /// [`StoreError::TooLarge`] if the value exceeds its limit, or an I/O error.
    pub fn put_local(&mut self, name: &str, value: &[u8]) -> Result<(), StoreError> {
        self.write(|store| local_file::write(&store.paths, name, value))
    }

    /// Stores an item under an epoch. Returns `false` if the tables already contain it. It is
    /// durable after [`Store::flush`] or the next epoch.
    ///
    /// # Errors
    /// [`StoreError::Full`] if the table is at its limit and has no rows of earlier epochs to
    /// evict, [`StoreError::TooLarge`] if the item exceeds its limit, or a database error.
    /// `put_list` and `put_blob` fail in the same cases.
    pub fn put_item(&mut self, epoch: u64, id: [u8; 32], item: &[u8]) -> Result<bool, StoreError> {
        if self.write(|store| store.reader.logged_item(&id))?.is_some() {
            return Ok(false);
        }
        self.put_aged(|store| &mut store.items, epoch, id, item)
    }

    /// Stores a list body under an epoch; see [`Store::put_item`].
    pub fn put_list(
        &mut self,
        epoch: u64,
        digest: [u8; 32],
        body: &[u8],
    ) -> Result<bool, StoreError> {
        self.put_aged(|store| &mut store.lists, epoch, digest, body)
    }

    /// Stores a blob under an epoch; see [`Store::put_item`].
    pub fn put_blob(
        &mut self,
        epoch: u64,
        digest: [u8; 32],
        blob: &[u8],
    ) -> Result<bool, StoreError> {
        self.put_aged(|store| &mut store.blobs, epoch, digest, blob)
    }

    fn put_aged(
        &mut self,
        table: impl FnOnce(&mut Self) -> &mut AgedTable,
        epoch: u64,
        digest: [u8; 32],
        content: &[u8],
    ) -> Result<bool, StoreError> {
        self.write(|store| {
            let tables = store.reader.tables.clone();
            let mut step = Step::default();
            let new = table(store).put(&tables, &mut step, epoch, digest, content)?;
            tables.commit(step)?;
            Ok(new)
        })
    }

    /// Stores a peer's record, and returns whether it was stored. It is durable after
    /// [`Store::flush`] or the next epoch.
    ///
    /// With [`PEERS_MAX`] records stored, a new peer evicts the record that expires first, but only
    /// if that one expires before the new one.
    ///
    /// # Errors
    /// [`StoreError::TooLarge`] if the record exceeds [`PEER_BYTES_MAX`], or a database error.
    pub fn put_peer(
        &mut self,
        hotkey: [u8; 32],
        expires: u64,
        record: &[u8],
    ) -> Result<bool, StoreError> {
        self.write(|store| {
            let bytes = record.len();
            let max = PEER_BYTES_MAX;
            if bytes > max {
                return Err(StoreError::TooLarge { what: "a peer record", bytes, max });
            }

            let mut step = Step::default();
            if !store.peers.contains_key(&hotkey) && store.peers.len() >= PEERS_MAX {
                let first = store.peers.iter().min_by_key(|(_, expires)| **expires);
                match first.map(|(hotkey, expires)| (*hotkey, *expires)) {
                    Some((victim, earlier)) if earlier < expires => {
                        step.remove(&PEERS, &victim);
                        store.peers.remove(&victim);
                    }
                    _ => return Ok(false),
                }
            }

            let mut row = expires.to_be_bytes().to_vec();
            row.extend_from_slice(record);
            step.put(&PEERS, &hotkey, row);
            store.peers.insert(hotkey, expires);
            store.reader.tables.commit(step)?;
            Ok(true)
        })
    }

    /// Removes a peer's record.
    ///
    /// # Errors
    /// Returns any database error.
    pub fn remove_peer(&mut self, hotkey: &[u8; 32]) -> Result<(), StoreError> {
        self.write(|store| {
            if store.peers.remove(hotkey).is_some() {
                let mut step = Step::default();
                step.remove(&PEERS, hotkey);
                store.reader.tables.commit(step)?;
            }
            Ok(())
        })
    }

    /// Removes up to 128 each of the items, list bodies and blobs of epochs before `before`, and
    /// returns the number removed. Call it repeatedly, between other work, until it returns 0.
    /// Items in the certificate log stay until it is compacted.
    ///
    /// # Errors
    /// Returns any database error.
    pub fn prune(&mut self, before: u64) -> Result<usize, StoreError> {
        self.write(|store| {
            let tables = store.reader.tables.clone();
            let mut step = Step::default();
            let mut removed = 0;
            for table in [&mut store.items, &mut store.lists, &mut store.blobs] {
                removed += table.prune(&tables, &mut step, before)?;
            }
            tables.commit(step)?;
            Ok(removed)
        })
    }

    /// Makes all writes so far durable. Committing an epoch does so too.
    ///
    /// # Errors
    /// Returns any I/O or database error.
    pub fn flush(&mut self) -> Result<(), StoreError> {
        self.write(Self::flush_tables)
    }
}

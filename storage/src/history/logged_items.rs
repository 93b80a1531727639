//! Finds items by id in the certificate log.
//!
//! The index is kept in memory and updated from the cuts on lookup, so it adds no cost to
//! committing or syncing.
//!
//! The index is built at the first lookup, and covers the newest 1,048,576 items or more.

use std::collections::BTreeSet;
use std::sync::PoisonError;

use super::bundle::{Parts, item_ids};
use crate::error::StoreError;
use crate::store::reader::Reader;

/// Number of most recent items that can always be found by id. Only an archive node's log has more.
const INDEXED_ITEMS: usize = 1 << 20;

/// Maps the first 8 bytes of each item id to the epochs whose cuts list the item.
#[derive(Debug, Default)]
pub(crate) struct ItemIndex {
    entries: BTreeSet<([u8; 8], u64)>,
    /// The first epoch with items at the last update.
    from: u64,
    /// The applied epoch at the last update.
    through: u64,
    /// Cache of the last bundle read, because peers ask for many items of one cut.
    last_read: Option<(u64, Vec<u8>)>,
}

fn key(id: &[u8; 32]) -> [u8; 8] {
    id.first_chunk().copied().unwrap_or_default()
}

impl ItemIndex {
    fn update(&mut self, reader: &Reader) -> Result<(), StoreError> {
        let (Some(from), Some(applied)) = (reader.complete_from(), reader.applied()?) else {
            return Ok(());
        };
        if from > self.from {
            self.entries.retain(|(_, epoch)| *epoch >= from);
            self.from = from;
        }
        let new = from.max(self.through + 1)..=applied;
        if !self.add(reader, new, INDEXED_ITEMS + INDEXED_ITEMS / 4)? {
            self.entries.clear();
            self.add(reader, from..=applied, INDEXED_ITEMS)?;
        }
        self.through = applied;
        Ok(())
    }

    /// Indexes `epochs`, newest first, until there are `limit` entries. Returns whether all were
    /// indexed.
    fn add(
        &mut self,
        reader: &Reader,
        epochs: std::ops::RangeInclusive<u64>,
        limit: usize,
    ) -> Result<bool, StoreError> {
        for (count, epoch) in epochs.rev().enumerate() {
            if self.entries.len().max(count) >= limit {
                return Ok(false);
            }
            match reader.cut(epoch) {
                // Damage to one epoch must not hide the items of the others.
                Err(StoreError::Damaged { .. }) | Ok(None) => {}
                Err(error) => return Err(error),
                Ok(Some(cut)) => {
                    self.entries.extend(item_ids(&cut).iter().map(|id| (key(id), epoch)))
                }
            }
        }
        Ok(true)
    }
}

impl Reader {
    /// Looks up an item in the log, and returns it with the first retained epoch whose cut lists
    /// it.
    pub(crate) fn logged_item(&self, id: &[u8; 32]) -> Result<Option<(u64, Vec<u8>)>, StoreError> {
        let mut index = self.item_index.lock().unwrap_or_else(PoisonError::into_inner);
        index.update(self)?;
        let ItemIndex { entries, last_read, .. } = &mut *index;
        for (_, epoch) in entries.range((key(id), 0)..=(key(id), u64::MAX)) {
            if last_read.as_ref().is_none_or(|(last, _)| last != epoch) {
                // Check the cut before reading the much larger bundle, because anyone can request
                // an id with a known prefix.
                if !self.logged_item_ids(*epoch)?.contains(id) {
                    continue;
                }
                *last_read = self.bundle(*epoch)?.map(|bundle| (*epoch, bundle));
            }

            let parts = last_read.as_ref().and_then(|(_, bundle)| Parts::decode(bundle));
            if let Some((_, item)) =
                parts.into_iter().flat_map(Parts::items).find(|entry| entry.0 == *id)
            {
                return Ok(Some((*epoch, item.to_vec())));
            }
        }
        Ok(None)
    }

    /// The ids of an applied epoch's items in the log.
    pub(crate) fn logged_item_ids(&self, epoch: u64) -> Result<Vec<[u8; 32]>, StoreError> {
        if self.complete_from().is_none_or(|from| epoch < from) {
            return Ok(Vec::new());
        }
        Ok(self.cut(epoch)?.as_deref().map_or_default(item_ids))
    }
}

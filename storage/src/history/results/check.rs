//! Checks one results file, with all its rows.

use std::io;

use super::index::Index;
use super::record::Head;
use crate::files::disk::DiskFile;
use crate::history::epoch_set::EpochSet;
use crate::maintenance::check::{CheckedFile, Content, FileDamage, extend_runs};

/// Checks the record that counts for each epoch. A repair appends a new record and leaves the
/// damaged one, so invalid bytes are damage only while the epochs beside them are missing.
pub(crate) fn records(file: &dyn DiskFile, subnet: &[u8; 32]) -> io::Result<CheckedFile> {
    let index = Index::read(file, subnet)?;
    let has = |epoch: Option<u64>| epoch.is_some_and(|epoch| index.offsets.contains_key(&epoch));
    let mut offsets: Vec<u64> = index.offsets.values().copied().collect();
    offsets.sort_unstable();

    let mut with_rows = EpochSet::default();
    let mut invalid = None;
    let mut end = 0;
    let mut next_epoch = None;
    for offset in offsets {
        let Some(head) = Head::read(file, subnet, offset)? else { continue };
        let is_replaced = has(next_epoch) || has(head.epoch.checked_sub(1));
        if offset > end && !is_replaced && Head::read(file, subnet, end)?.is_none() {
            invalid.get_or_insert(end);
        }

        for block in head.blocks.iter().chain([&head.committee]) {
            if block.read(file)?.is_none() {
                invalid.get_or_insert(offset);
            }
        }
        if head.rows > 0 {
            with_rows.insert(head.epoch..=head.epoch);
        }
        end = head.end;
        next_epoch = head.epoch.checked_add(1);
    }

    let has_tail = end < file.size()? && !Head::is_unfinished(file, subnet, end)?;
    let is_torn = has_tail && Head::is_incomplete(file, subnet, end)?;
    if has_tail && !is_torn {
        invalid.get_or_insert(end);
    }

    let mut epochs = Vec::new();
    index.offsets.keys().for_each(|epoch| extend_runs(&mut epochs, *epoch));
    let damage = invalid.map(FileDamage::Record);
    Ok(CheckedFile { damage, is_torn, content: Content::Results(epochs, with_rows) })
}

//! Checks a file of records, with all its payloads.

use std::io;

use super::{HEAD_BYTES, RecordFile};
use crate::history::backfill::expected_keys;
use crate::maintenance::check::{CheckedFile, FileDamage};
use crate::store::Paths;

/// Checks every head, and the payloads of the records that no later one replaces.
pub(crate) fn records(paths: &Paths, name: &str) -> io::Result<CheckedFile> {
    let records = RecordFile::new(paths, name);
    let index = records.scan()?;
    let file = paths.disk.open_to_read(&records.path)?;
    let size = file.size()?;

    let mut offset = 0;
    let mut head = [0; HEAD_BYTES];
    while file.read_at(offset, &mut head)? == HEAD_BYTES {
        let damaged = CheckedFile::damaged(FileDamage::Record(offset));
        let Some((key, location)) = records.decode_head(offset, &head) else { return Ok(damaged) };

        let is_complete = offset + (HEAD_BYTES + location.length) as u64 <= size;
        let is_current = index.records.get(&key).is_some_and(|last| last.offset == offset);
        if is_complete && is_current && location.read(file.as_ref())?.is_none() {
            return Ok(damaged);
        }
        offset += location.size();
    }

    // A file in `backfill/` is written in one piece, so it has no torn end.
    let is_whole = |key: &u64| {
        index.records.get(key).is_some_and(|at| at.offset + (HEAD_BYTES + at.length) as u64 <= size)
    };
    if !expected_keys(&records.path).iter().all(is_whole) {
        return Ok(CheckedFile::damaged(FileDamage::Truncated));
    }
    Ok(CheckedFile::default())
}

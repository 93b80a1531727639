//! Index of the records in one results file.

use std::collections::BTreeMap;
use std::io;

use super::record::{Head, MAGIC};
use crate::files::disk::DiskFile;

/// Size of the buffer used to search for the next record after damaged bytes.
const WINDOW_BYTES: usize = 64 << 10;

/// The offsets of the records in one file.
#[derive(Debug, Default)]
pub(super) struct Index {
    /// The offset of each epoch's last record.
    pub(super) offsets: BTreeMap<u64, u64>,
    /// The offset after the last record.
    pub(super) end: u64,
}

impl Index {
    /// Builds the index by reading every record's head. After invalid bytes it searches for the
    /// next valid head, so damage loses only the records that it touches.
    pub(super) fn read(file: &dyn DiskFile, subnet: &[u8; 32]) -> io::Result<Self> {
        let mut index = Self::default();
        let mut offset = 0;
        let size = file.size()?;
        while offset < size {
            match Head::read(file, subnet, offset)?.filter(|head| head.end <= size) {
                Some(head) => {
                    index.offsets.insert(head.epoch, offset);
                    index.end = head.end;
                    offset = head.end;
                }
                None => offset = next_magic(file, offset + 1)?.unwrap_or(size),
            }
        }
        Ok(index)
    }
}

fn next_magic(file: &dyn DiskFile, mut from: u64) -> io::Result<Option<u64>> {
    let mut window = vec![0; WINDOW_BYTES];
    loop {
        let read = file.read_at(from, &mut window)?;
        let mut candidates = window.get(..read).unwrap_or_default().windows(MAGIC.len());
        if let Some(at) = candidates.position(|bytes| bytes == MAGIC) {
            return Ok(Some(from + at as u64));
        }
        if read < WINDOW_BYTES {
            return Ok(None);
        }
        from += (WINDOW_BYTES - MAGIC.len() + 1) as u64;
    }
}

//! An append-only file of records by number, for data that is kept for years.
//!
//! ```text
//!  0         8            12                 28              44
//!  ├ key u64 ┼ length u32 ┼ payload check 16 ┼ head check 16 ┼ payload … ┤
//! ```
//!
//! Records start at multiples of 256, so damage costs only the records that it touches. A later
//! record of a key replaces an earlier one. The index is built at the first use, not at start-up.
//!
//! The milestones and the eras' pay are one such file each, so that the number of files in a data
//! directory levels off.

pub(crate) mod check;

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use super::codec::{Context, Fields, check, len_u32};
use super::disk::{DiskFile, write_atomic};
use crate::error::StoreError;
use crate::store::Paths;
use crate::store::reader::Reader;

static HEAD_CONTEXT: Context = Context::new("ganglion storage record head");
static PAYLOAD_CONTEXT: Context = Context::new("ganglion storage record payload");
const HEAD_BYTES: usize = 44;
const ALIGNMENT: u64 = 256;
const PAYLOAD_BYTES_MAX: usize = 8 << 20;

pub(crate) const MILESTONES: &str = "milestones";
pub(crate) const ERAS: &str = "eras";

impl Reader {
    /// The milestones, by epoch.
    #[must_use]
    pub fn milestone_file(&self) -> &RecordFile {
        &self.milestones
    }

    /// The pay of each era, by its first epoch.
    #[must_use]
    pub fn era_file(&self) -> &RecordFile {
        &self.eras
    }
}

/// A file of records, usable from any thread. Its methods fail only with I/O errors.
#[derive(Debug)]
pub struct RecordFile {
    paths: Paths,
    path: PathBuf,
    index: Mutex<Option<Index>>,
}

#[derive(Debug, Default)]
struct Index {
    records: BTreeMap<u64, Location>,
    /// The offset of the next record.
    end: u64,
}

#[derive(Clone, Copy, Debug)]
struct Location {
    offset: u64,
    length: usize,
    check: [u8; 16],
}

impl Location {
    const fn size(&self) -> u64 {
        ((HEAD_BYTES + self.length) as u64).next_multiple_of(ALIGNMENT)
    }

    fn read(&self, file: &dyn DiskFile) -> io::Result<Option<Vec<u8>>> {
        let mut payload = vec![0; self.length];
        file.read_at(self.offset + HEAD_BYTES as u64, &mut payload)?;
        Ok((check(&PAYLOAD_CONTEXT, &[&payload]) == self.check).then_some(payload))
    }
}

#[allow(clippy::missing_errors_doc, reason = "the type documents them")]
impl RecordFile {
    pub(crate) fn new(paths: &Paths, name: &str) -> Arc<Self> {
        Arc::new(Self { paths: paths.clone(), path: paths.dir.join(name), index: Mutex::default() })
    }

    /// The keys in ascending order, without those whose records were found damaged.
    pub fn keys(&self) -> Result<Vec<u64>, StoreError> {
        self.with_index(|index| Ok(index.records.keys().copied().collect()))
    }

    /// Reads a record; `None` if it is missing or damaged.
    pub fn get(&self, key: u64) -> Result<Option<Vec<u8>>, StoreError> {
        self.with_index(|index| {
            let Some(location) = index.records.get(&key) else { return Ok(None) };
            let payload = location.read(self.paths.disk.open_to_read(&self.path)?.as_ref())?;
            if payload.is_none() {
                tracing::warn!(file = %self.path.display(), key, "a record is damaged");
                index.records.remove(&key);
            }
            Ok(payload)
        })
    }

    /// Durably appends records of at most 8 MiB each.
    pub fn put(&self, records: impl IntoIterator<Item = (u64, Vec<u8>)>) -> Result<(), StoreError> {
        let disk = &self.paths.disk;
        self.with_index(|index| {
            let file = match disk.open(&self.path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => disk.create(&self.path),
                opened => opened,
            }?;
            for (key, payload) in records {
                self.append(file.as_ref(), index, key, &payload)?;
            }
            file.sync_data()?;
            disk.sync_dir(&self.paths.dir)
        })
    }

    /// Atomically and durably replaces the file with one of these records.
    pub(crate) fn replace(
        &self,
        records: impl IntoIterator<Item = (u64, impl AsRef<[u8]>)>,
    ) -> Result<(), StoreError> {
        let disk = self.paths.disk.as_ref();
        self.with_index(|index| {
            *index = Index::default();
            write_atomic(disk, &self.path, &[], |new| {
                for (key, payload) in records {
                    self.append(new.as_ref(), index, key, payload.as_ref())?;
                }
                new.sync_data()
            })?;
            disk.sync_dir(super::disk::parent(&self.path))
        })
    }

    /// If the file exceeds `bytes_max`, keeps the highest keys that fit into three quarters of that.
    pub fn limit(&self, bytes_max: u64) -> Result<(), StoreError> {
        let disk = self.paths.disk.as_ref();
        self.with_index(|index| {
            if index.end <= bytes_max {
                return Ok(());
            }

            let old = disk.open_to_read(&self.path)?;
            let records = std::mem::take(index).records;
            write_atomic(disk, &self.path, &[], |new| {
                for (key, location) in records.iter().rev() {
                    if index.end + location.size() > bytes_max / 4 * 3 {
                        break;
                    }
                    if let Some(payload) = location.read(old.as_ref())? {
                        self.append(new.as_ref(), index, *key, &payload)?;
                    }
                }
                new.sync_data()
            })?;
            disk.sync_dir(&self.paths.dir)
        })
    }

    /// Runs `action` under the lock. After an error, the next use reads the index from the file.
    fn with_index<T>(
        &self,
        action: impl FnOnce(&mut Index) -> io::Result<T>,
    ) -> Result<T, StoreError> {
        let mut cached = self.index.lock().unwrap_or_else(PoisonError::into_inner);
        let index = cached.take().map_or_else(|| self.scan(), Ok);
        let mut index = index.map_err(StoreError::io(&self.path))?;
        let value = action(&mut index).map_err(StoreError::io(&self.path))?;
        *cached = Some(index);
        Ok(value)
    }

    fn scan(&self) -> io::Result<Index> {
        let mut index = Index::default();
        let file = match self.paths.disk.open_to_read(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(index),
            opened => opened?,
        };
        let size = file.size()?;
        while index.end < size {
            let mut head = [0; HEAD_BYTES];
            file.read_at(index.end, &mut head)?;
            let found = self.decode_head(index.end, &head);
            index.end += found.map_or(ALIGNMENT, |(_, location)| location.size());
            index.records.extend(found);
        }
        Ok(index)
    }

    fn head_check(&self, offset: u64, fields: &[u8]) -> [u8; 16] {
        check(&HEAD_CONTEXT, &[&self.paths.subnet, &offset.to_be_bytes(), fields])
    }

    fn decode_head(&self, offset: u64, head: &[u8]) -> Option<(u64, Location)> {
        let (covered, found) = head.split_last_chunk()?;
        let mut fields = Fields::new(covered);
        let key = fields.u64()?;
        let length = usize::try_from(fields.u32()?).ok()?;
        let is_valid = length <= PAYLOAD_BYTES_MAX && self.head_check(offset, covered) == *found;
        is_valid.then_some((key, Location { offset, length, check: fields.array()? }))
    }

    fn append(
        &self,
        file: &dyn DiskFile,
        index: &mut Index,
        key: u64,
        payload: &[u8],
    ) -> io::Result<()> {
        let offset = index.end;
        let check = check(&PAYLOAD_CONTEXT, &[payload]);
        let fields = [&key.to_be_bytes()[..], &len_u32(payload), &check].concat();
        file.write_at(offset, &[&fields[..], &self.head_check(offset, &fields), payload].concat())?;
        let location = Location { offset, length: payload.len(), check };
        index.records.insert(key, location);
        index.end += location.size();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::files::faulty::{Crash, FaultyDisk};

    fn open(disk: &FaultyDisk) -> Arc<RecordFile> {
        let paths = Paths::new(Arc::new(disk.clone()), Path::new("/d"), [1; 32]);
        paths.disk.create_dir(&paths.dir).unwrap();
        RecordFile::new(&paths, ERAS)
    }

    fn record(key: u8) -> (u64, Vec<u8>) {
        (key.into(), vec![key; 300])
    }

    fn intact(disk: &FaultyDisk) -> Vec<u8> {
        let file = open(disk);
        let is_intact = |key: &u8| {
            let found = file.get((*key).into()).unwrap();
            found.inspect(|payload| assert_eq!(*payload, record(*key).1)).is_some()
        };
        (1..=9).filter(is_intact).collect()
    }

    #[test]
    fn damage_costs_one_record_which_can_be_written_again() {
        for at in 512..512 + HEAD_BYTES + 300 {
            let disk = FaultyDisk::new();
            open(&disk).put([1, 2, 3].map(record)).unwrap();
            assert!(disk.flip(Path::new("/d/eras"), at, 1));
            assert_eq!(intact(&disk), [1, 3]);
            open(&disk).put([record(2)]).unwrap();
            assert_eq!(intact(&disk), [1, 2, 3]);
        }
    }

    #[test]
    fn a_power_cut_in_an_append_or_a_rewrite_keeps_the_newest_records() {
        for crash in [Crash::Killed, Crash::LoseAll, Crash::Seeded(1), Crash::TornAt(50)] {
            for point in 0.. {
                let disk = FaultyDisk::new();
                let file = open(&disk);
                file.put([1, 2, 3, 4].map(record)).unwrap();
                disk.cut_power_at(disk.operations() + point);
                let is_done = file.put([record(5)]).and_then(|()| file.limit(2_048)).is_ok();
                disk.crash(crash);
                open(&disk).put([record(6)]).unwrap();
                let kept = intact(&disk);
                assert!([3, 4, 6].iter().all(|key| kept.contains(key)), "{point}: {kept:?}");
                if is_done {
                    assert_eq!(kept, [3, 4, 5, 6]);
                    break;
                }
            }
        }
    }
}

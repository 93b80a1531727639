//! The directory `backfill/`, with what the certificate log lacks. The log's hash chain has no room
//! for an earlier epoch, so filling a gap there would rewrite every later segment.
//!
//! ```text
//!  backfill/<first epoch>-<last epoch>.<kind>      records as in `milestones`; written once
//! ```
//!
//! The names are the only index, so opening reads no file.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::certificate_log::Logged;
use super::epoch_set::EpochSet;
use crate::error::{Damage, Part, StoreError};
use crate::files::disk::remove_if_exists;
use crate::files::record_file::RecordFile;
use crate::store::Paths;
use crate::store::reader::Reader;

pub(crate) const BACKFILL_DIR: &str = "backfill";
/// The most epochs that a file with records covers: one era.
const FILE_EPOCHS_MAX: u64 = 4_096;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    /// An `EpochBundle` for each epoch.
    Items,
    /// A `CertifiedCut` for each epoch.
    Cuts,
    /// One record with the `EpochRow`s of an era, or of its beginning.
    Rows,
    /// No records. The log has placeholders for these epochs.
    Lost,
}

impl Kind {
    const fn extension(self) -> &'static str {
        match self {
            Self::Items => "items",
            Self::Cuts => "cuts",
            Self::Rows => "rows",
            Self::Lost => "lost",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Name {
    kind: Kind,
    last: u64,
    first: u64,
}

impl Name {
    fn parse(path: &Path) -> Option<Self> {
        let (range, extension) = path.file_name()?.to_str()?.split_once('.')?;
        let (first, last) = range.split_once('-')?;
        let mut kinds = [Kind::Items, Kind::Cuts, Kind::Rows, Kind::Lost].into_iter();
        let kind = kinds.find(|kind| kind.extension() == extension)?;
        let name = Self { kind, first: first.parse().ok()?, last: last.parse().ok()? };
        let span = name.last.checked_sub(name.first)?;
        let is_bounded = span < FILE_EPOCHS_MAX || (kind == Kind::Lost && name.last < u64::MAX);
        (is_bounded && path.ends_with(name.path())).then_some(name)
    }

    fn path(self) -> String {
        format!("{BACKFILL_DIR}/{:020}-{:020}.{}", self.first, self.last, self.kind.extension())
    }

    const fn epochs(self) -> RangeInclusive<u64> {
        self.first..=self.last
    }
}

/// The keys that the file at `path` must have, by its name.
pub(crate) fn expected_keys(path: &Path) -> Vec<u64> {
    match Name::parse(path) {
        Some(Name { kind: Kind::Rows, first, .. }) => vec![first],
        Some(name) if name.kind != Kind::Lost => name.epochs().collect(),
        _ => Vec::new(),
    }
}

/// The last epoch whose items are lost, and the epochs with a cut, by the names of these files.
pub(crate) fn outline<'a>(files: impl IntoIterator<Item = &'a PathBuf>) -> (u64, EpochSet) {
    let mut index = Index::default();
    files.into_iter().filter_map(|path| Name::parse(path)).for_each(|name| index.add(name));
    let lost = index.lost.without(index.with_items.ranges());
    (lost.ranges().last().map_or(0, |range| *range.end()), index.with_cuts)
}

#[derive(Debug, Default)]
struct Index {
    names: BTreeSet<Name>,
    with_cuts: EpochSet,
    with_items: EpochSet,
    lost: EpochSet,
    /// The file that was read last, because epochs are mostly read in order.
    open: Option<(Name, Arc<RecordFile>)>,
}

impl Index {
    fn add(&mut self, name: Name) {
        self.names.insert(name);
        self.open = None;
        match name.kind {
            Kind::Items => {
                self.with_items.insert(name.epochs());
                self.with_cuts.insert(name.epochs());
            }
            Kind::Cuts => self.with_cuts.insert(name.epochs()),
            Kind::Lost => self.lost.insert(name.epochs()),
            Kind::Rows => {}
        }
    }

    /// The files of a kind that have an epoch, ascending by their last epoch.
    fn covering(&self, kind: Kind, epoch: u64) -> impl DoubleEndedIterator<Item = Name> {
        let from = Name { kind, last: epoch, first: 0 };
        let to = Name { last: epoch.saturating_add(FILE_EPOCHS_MAX), ..from };
        self.names.range(from..=to).copied().filter(move |name| name.first <= epoch)
    }
}

/// The files in `backfill/`, usable from any thread. Writes are durable and atomic.
#[derive(Debug)]
pub struct Backfill {
    paths: Paths,
    index: Mutex<Index>,
}

impl Reader {
    /// The files that supplement a store's certificate log.
    #[must_use]
    pub fn backfill(&self) -> &Backfill {
        &self.backfill
    }
}

#[allow(clippy::missing_errors_doc, reason = "all are I/O errors, or report damage")]
impl Backfill {
    pub(crate) fn open(paths: &Paths) -> Result<Self, StoreError> {
        let dir = paths.dir.join(BACKFILL_DIR);
        let mut index = Index::default();
        let files = paths.disk.list(&dir).map_err(StoreError::io(&dir))?;
        files.iter().filter_map(|path| Name::parse(path)).for_each(|name| index.add(name));
        Ok(Self { paths: paths.clone(), index: Mutex::new(index) })
    }

    fn index(&self) -> MutexGuard<'_, Index> {
        self.index.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The epochs whose records in the log were damaged, whether or not they have been replaced.
    #[must_use]
    pub fn lost(&self) -> EpochSet {
        self.index().lost.clone()
    }

    /// Those of [`Self::lost`] whose items have not been replaced.
    #[must_use]
    pub fn lost_items(&self) -> EpochSet {
        let index = self.index();
        index.lost.clone().without(index.with_items.ranges())
    }

    /// Corrects the runs of the log for the epochs that were lost or filled in.
    pub(crate) fn merge(&self, runs: Vec<RangeInclusive<u64>>) -> Vec<RangeInclusive<u64>> {
        let index = self.index();
        if index.lost.ranges().is_empty() && index.with_cuts.ranges().is_empty() {
            return runs;
        }
        let last = runs.last().map_or(0, |run| *run.end());
        let mut all = EpochSet::from_iter(runs).without(index.lost.ranges());
        for filled in index.with_cuts.ranges() {
            all.insert(*filled.start()..=last.min(*filled.end()));
        }
        all.ranges().to_vec()
    }

    fn read(&self, name: Name, key: u64) -> Result<Option<Vec<u8>>, StoreError> {
        // The lock also keeps the file from being deleted meanwhile.
        let mut index = self.index();
        if !index.names.contains(&name) {
            return Ok(None);
        }
        index.open.take_if(|(open, _)| *open != name);
        let (_, file) =
            index.open.get_or_insert_with(|| (name, RecordFile::new(&self.paths, &name.path())));
        let found = file.get(key)?;

        let damage = Damage::Record { epoch: key, offset: 0 };
        found.map(Some).ok_or(StoreError::Damaged { part: Part::CertificateLog, damage })
    }

    /// The record of an epoch, with its items if they are here.
    pub(crate) fn logged(&self, epoch: u64) -> Result<Option<Logged>, StoreError> {
        let with_items = self.index().covering(Kind::Items, epoch).next();
        match with_items {
            Some(name) => Ok(self.read(name, epoch)?.map(Logged::Whole)),
            None => Ok(self.certified_cut(epoch)?.map(Logged::Cut)),
        }
    }

    /// The encoded `CertifiedCut` of an epoch. Only a file's first cut may lack its committee, so
    /// the file that starts earliest is read.
    pub(crate) fn certified_cut(&self, epoch: u64) -> Result<Option<Vec<u8>>, StoreError> {
        let name = self.index().covering(Kind::Cuts, epoch).min_by_key(|name| name.first);
        name.map_or(Ok(None), |name| self.read(name, epoch))
    }

    /// Stores at most 4,096 verified records, ascending by epoch.
    pub fn put(&self, records: &[(u64, Logged)]) -> Result<(), StoreError> {
        for run in
            records.chunk_by(|one, next| one.0 + 1 == next.0 && kind_of(&one.1) == kind_of(&next.1))
        {
            let Some(((first, record), (last, _))) = run.first().zip(run.last()) else { continue };
            let name = Name { kind: kind_of(record), first: *first, last: *last };
            self.write(name, run.iter().map(|(epoch, record)| (*epoch, record.bytes())))?;
        }
        Ok(())
    }

    /// The epochs of the stored rows that include those of `epoch`.
    #[must_use]
    pub fn rows_around(&self, epoch: u64) -> Option<RangeInclusive<u64>> {
        self.index().covering(Kind::Rows, epoch).next_back().map(Name::epochs)
    }

    /// Reads the rows that [`Self::rows_around`] has named.
    pub fn rows(&self, epochs: RangeInclusive<u64>) -> Result<Option<Vec<u8>>, StoreError> {
        let (first, last) = epochs.into_inner();
        self.read(Name { kind: Kind::Rows, first, last }, first)
    }

    /// Stores the verified rows of an era's first epochs, in place of fewer.
    pub fn put_rows(&self, epochs: RangeInclusive<u64>, rows: &[u8]) -> Result<(), StoreError> {
        let (first, last) = epochs.into_inner();
        self.write(Name { kind: Kind::Rows, first, last }, [(first, rows)])?;
        self.remove(|name| name.kind == Kind::Rows && name.first == first && name.last < last)
    }

    /// Deletes the rows of the eras that begin before `epoch`.
    pub fn remove_rows_before(&self, epoch: u64) -> Result<(), StoreError> {
        self.remove(|name| name.kind == Kind::Rows && name.first < epoch)
    }

    pub(crate) fn mark_lost(&self, epochs: &EpochSet) -> Result<(), StoreError> {
        epochs.ranges().iter().try_for_each(|range| {
            self.write(Name { kind: Kind::Lost, first: *range.start(), last: *range.end() }, [])
        })
    }

    /// Forgets the losses after the log's last epoch, which will be appended again.
    pub(crate) fn forget_lost_after(&self, last: u64) -> Result<(), StoreError> {
        self.remove(|name| name.kind == Kind::Lost && name.first > last)
    }

    /// Deletes all but the rows of the epochs before `epoch`.
    pub(crate) fn remove_before(&self, epoch: u64) -> Result<(), StoreError> {
        self.remove(|name| name.kind != Kind::Rows && name.last < epoch)
    }

    /// Deletes the records of epochs that the log has in these runs, as after a repair and a sync.
    pub(crate) fn remove_logged(&self, runs: Vec<RangeInclusive<u64>>) -> Result<(), StoreError> {
        let logged = EpochSet::from_iter(runs).without(self.lost().ranges());
        self.remove(|name| {
            matches!(name.kind, Kind::Items | Kind::Cuts)
                && logged.range_of(name.first).is_some_and(|run| run.contains(&name.last))
        })
    }

    /// Replaces a damaged file by files with its intact records.
    pub(crate) fn salvage(&self, path: &Path) -> Result<(), StoreError> {
        let Some(name) = Name::parse(path) else {
            return remove_if_exists(self.paths.disk.as_ref(), path).map_err(StoreError::io(path));
        };
        let file = RecordFile::new(&self.paths, &name.path());
        let expected = expected_keys(path);
        let mut records = Vec::new();
        for key in &expected {
            records.extend(file.get(*key)?.map(|payload| (*key, payload)));
        }
        if records.len() == expected.len() {
            return file.replace(records);
        }

        let record = if name.kind == Kind::Items { Logged::Whole } else { Logged::Cut };
        let records: Vec<_> =
            records.into_iter().map(|(key, bytes)| (key, record(bytes))).collect();
        self.put(&records)?;
        self.remove(|other| *other == name)
    }

    fn write<'a>(
        &self,
        name: Name,
        records: impl IntoIterator<Item = (u64, &'a [u8])>,
    ) -> Result<(), StoreError> {
        let Paths { disk, dir, .. } = &self.paths;
        let created = disk.create_dir(&dir.join(BACKFILL_DIR)).and_then(|()| disk.sync_dir(dir));
        created.map_err(StoreError::io(dir))?;
        RecordFile::new(&self.paths, &name.path()).replace(records)?;
        self.index().add(name);
        Ok(())
    }

    fn remove(&self, is_removed: impl Fn(&Name) -> bool) -> Result<(), StoreError> {
        let mut index = self.index();
        if !index.names.iter().any(&is_removed) {
            return Ok(());
        }
        let names = std::mem::take(&mut *index).names;
        names.iter().filter(|name| !is_removed(name)).for_each(|name| index.add(*name));
        drop(index);

        let Paths { disk, dir, .. } = &self.paths;
        for name in names.into_iter().filter(is_removed) {
            remove_if_exists(disk.as_ref(), &dir.join(name.path())).map_err(StoreError::io(dir))?;
        }
        disk.sync_dir(&dir.join(BACKFILL_DIR)).map_err(StoreError::io(dir))
    }
}

const fn kind_of(record: &Logged) -> Kind {
    match record {
        Logged::Whole(_) => Kind::Items,
        Logged::Cut(_) => Kind::Cuts,
    }
}

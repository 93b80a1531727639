//! Inspects a data directory without changing or locking it, even while a node is running.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use crate::error::OpenError;
use crate::files::disk::{Disk, ReadOnlyDisk};
use crate::files::layout::{Part, is_parent_dir};
use crate::files::lock::{DirectoryLock, Holder};
use crate::history::backfill::Backfill;
use crate::history::certificate_log::{CertificateLog, SEGMENT_EPOCHS};
use crate::history::fork_file;
use crate::history::snapshots::SnapshotFiles;
use crate::signing::signer;
use crate::signing::watermark::{Watermark, WatermarkFile};
use crate::store::open::{determine_signing_status, from_store};
use crate::store::{Paths, SigningStatus};

/// The number and total size of the files in one part of the data directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    /// Name of the part, as in `docs/spec/storage.md`.
    pub name: &'static str,
    /// Number of files.
    pub files: u64,
    /// Total size in bytes, including sparse regions.
    pub bytes: u64,
}

/// Returns every name that a [`Group`] may have.
#[must_use]
pub fn group_names() -> BTreeSet<&'static str> {
    Part::kinds().chain([SET_ASIDE, UNFINISHED, STRAYS]).collect()
}

/// The disk usage of a data directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sizes {
    /// Sizes by part; parts without files are not listed.
    pub groups: Vec<Group>,
    /// Number of quarantined files and directories.
    pub set_aside: usize,
}

/// The result of inspecting a data directory.
#[derive(Debug)]
pub struct Contents {
    /// The holder of the directory's lock.
    pub holder: Holder,
    /// Sizes by part; parts without files are not listed.
    pub groups: Vec<Group>,
    /// The certificate log's first epoch, last epoch, and first epoch from which all items are
    /// stored; or the error from opening it.
    pub certificates: Result<Option<(u64, u64, u64)>, OpenError>,
    /// How far the node has signed; `None` if the watermark is lost.
    pub watermark: Result<Option<Watermark>, OpenError>,
    /// The signing status, with its log entries omitted. `None` if a newer release wrote the data.
    pub standing: Option<SigningStatus>,
    /// Epochs with a snapshot.
    pub snapshots: Vec<u64>,
    /// Epochs with two certified cuts, each with whether its proof file is intact.
    pub forks: Vec<(u64, bool)>,
    /// Paths of the quarantined parts.
    pub set_aside: Vec<PathBuf>,
    /// Files that the node did not create.
    pub strays: Vec<PathBuf>,
}

pub(crate) const SET_ASIDE: &str = "set aside";
pub(crate) const UNFINISHED: &str = "unfinished";
const STRAYS: &str = "strays";

/// The part to which a file name in the data directory belongs; `None` for an unknown file.
pub(crate) fn kind_of(name: &str) -> Option<&'static str> {
    let name = signer::base_name(name);
    if name.contains(".corrupt-") {
        return Some(SET_ASIDE);
    }
    if name.ends_with(".new") || (name.starts_with('.') && name.ends_with(".tmp")) {
        return Some(UNFINISHED);
    }
    // The data of a relaunched subnet stays with the node, like its log.
    if is_parent_dir(name.trim_end_matches(".moving")) {
        return Some("log");
    }
    Part::of(name.as_ref()).map(|part| part.kind).filter(|kind| !kind.is_empty())
}

/// Whether a file name in the data directory belongs to a part that this crate writes.
pub(crate) fn is_store_file(name: &str) -> bool {
    const OTHERS: [&str; 4] = ["settings", "worker", "anchors", "log"];
    kind_of(name).is_some_and(|kind| !OTHERS.contains(&kind))
}

/// The number of files under a path and their total size in bytes.
pub(crate) fn size_of(path: &Path) -> io::Result<(u64, u64)> {
    let meta = match fs::symlink_metadata(path) {
        // A running node removed the file after it was listed.
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok((0, 0)),
        meta => meta?,
    };
    if !meta.is_dir() {
        return Ok((1, meta.len()));
    }

    let mut files = 0_u64;
    let mut bytes = 0_u64;
    for entry in fs::read_dir(path)? {
        let (more, size) = size_of(&entry?.path())?;
        files = files.saturating_add(more);
        bytes = bytes.saturating_add(size);
    }
    Ok((files, bytes))
}

/// Inspects a data directory. The signing status is that of `hotkey`, or of the currently active
/// key if there is none.
///
/// Reads the entire certificate log, as opening does. If a node is running, the certificate log or
/// agreement log may end in a half-written record, which is ignored.
///
/// # Errors
/// [`OpenError::NotInitialised`] if the directory does not exist, [`OpenError::OtherSubnet`] if it
/// belongs to another subnet, or an I/O error. Damage is reported in the returned value.
pub fn inspect(
    dir: &Path,
    subnet: [u8; 32],
    hotkey: Option<&[u8; 32]>,
) -> Result<Contents, OpenError> {
    if !dir.is_dir() {
        return Err(OpenError::NotInitialised { dir: dir.to_owned() });
    }
    let disk: Arc<dyn Disk> = Arc::new(ReadOnlyDisk);
    let paths = Paths::new(Arc::clone(&disk), dir, subnet);
    let (groups, set_aside, strays) = files(dir).map_err(OpenError::io(dir))?;

    let certificates = match CertificateLog::open(&disk, dir, &subnet, SEGMENT_EPOCHS, None) {
        Err(error @ (OpenError::OtherSubnet { .. } | OpenError::Io { .. })) => return Err(error),
        Err(error) => Err(error),
        Ok(log) => {
            let reader = log.reader();
            let lost = Backfill::open(&paths).map_err(|error| from_store(dir, error))?.lost_items();
            let after_loss = lost.ranges().last().map_or(0, |run| run.end().saturating_add(1));
            let range = reader.range();
            Ok(range.map(|(first, last)| {
                (first, last, reader.whole_from().unwrap_or(first).max(after_loss))
            }))
        }
    };

    let holder = DirectoryLock::holder(dir).map_err(OpenError::io(dir))?;
    // A running node has already activated its own key's slashing-protection data.
    let other = match hotkey {
        Some(hotkey) if holder == Holder::Nobody => signer::preview(&paths, hotkey)?,
        _ => None,
    };
    let history = other.as_ref().map_or(&paths, |(copy_paths, _)| copy_paths);
    let watermark = match WatermarkFile::open(history.disk.as_ref(), &history.watermark()) {
        Err(error @ OpenError::Io { .. }) => return Err(error),
        other => other,
    };

    let standing = match &watermark {
        Ok(found) => match determine_signing_status(history, found.as_ref()) {
            Ok((SigningStatus::Whole { .. }, ..)) => {
                Some(SigningStatus::Whole { entries: Vec::new() })
            }
            Ok((standing, ..)) => Some(standing),
            Err(error @ OpenError::Io { .. }) => return Err(error),
            Err(_) => None,
        },
        Err(_) => None,
    };

    let forks = fork_file::read_all(disk.as_ref(), dir, &subnet).map_err(OpenError::io(dir))?;
    let snapshots = SnapshotFiles::new(disk, dir).epochs();
    Ok(Contents {
        holder,
        groups,
        certificates,
        watermark: watermark.map(|found| found.map(|(_, watermark)| watermark)),
        standing,
        snapshots: snapshots.map_err(|error| crate::store::open::from_store(dir, error))?,
        forks: forks.into_iter().map(|(epoch, proof)| (epoch, proof.is_some())).collect(),
        set_aside,
        strays,
    })
}

/// Measures the disk usage of each part of a data directory. Reads only names and sizes.
///
/// # Errors
/// Returns any I/O error.
pub fn sizes(dir: &Path) -> io::Result<Sizes> {
    let (groups, set_aside, _) = files(dir)?;
    Ok(Sizes { groups, set_aside: set_aside.len() })
}

type Files = (Vec<Group>, Vec<PathBuf>, Vec<PathBuf>);

fn files(dir: &Path) -> io::Result<Files> {
    let mut groups: Vec<Group> = Vec::new();
    let mut set_aside = Vec::new();
    let mut strays = Vec::new();
    for path in ReadOnlyDisk.list(dir)? {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        let kind = kind_of(name);
        let (files, bytes) = size_of(&path)?;
        match kind {
            Some(SET_ASIDE) => set_aside.push(path.clone()),
            None => strays.push(path.clone()),
            Some(_) => {}
        }
        let name = kind.unwrap_or(STRAYS);
        match groups.iter_mut().find(|group| group.name == name) {
            Some(group) => {
                group.files = group.files.saturating_add(files);
                group.bytes = group.bytes.saturating_add(bytes);
            }
            None => groups.push(Group { name, files, bytes }),
        }
    }
    Ok((groups, set_aside, strays))
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::store::{EpochCommit, Position, Store};

    const SUBNET: [u8; 32] = [7; 32];

    fn populate(dir: &Path) -> Store {
        Store::init(dir, SUBNET).unwrap();
        let (mut store, _) = Store::open(dir, SUBNET).unwrap();
        store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
        for epoch in 1..=3 {
            store.begin_epoch(epoch).unwrap();
            store.record(0, b"vote").unwrap();
            store.persist(Position { round: 1, ..Position::default() }).unwrap();
            let bundle = b"bundle".to_vec();
            store.commit_epoch(EpochCommit { epoch, bundle, ..EpochCommit::default() }).unwrap();
        }
        store
    }

    fn every_file(dir: &Path) -> Vec<(PathBuf, Vec<u8>)> {
        let mut found = Vec::new();
        for entry in fs::read_dir(dir).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                found.extend(every_file(&path));
            } else {
                found.push((path.clone(), fs::read(path).unwrap()));
            }
        }
        found.sort();
        found
    }

    #[test]
    fn inspection_reports_the_lock_holder_and_modifies_no_file() {
        let dir = tempfile::tempdir().unwrap();
        let store = populate(dir.path());
        let seen = inspect(dir.path(), SUBNET, None).unwrap();
        assert_eq!(seen.holder, Holder::Process(Some(std::process::id())));
        assert_eq!(seen.certificates.unwrap(), Some((1, 3, 1)));
        assert_eq!(seen.watermark.unwrap().unwrap().position(), (3, 1, 0));
        drop(store);

        fs::write(dir.path().join("stray"), b"x").unwrap();
        fs::write(dir.path().join("node.toml"), b"x").unwrap();
        for name in ["testnet-node", "network-faults.json", "network-faults.applied"] {
            fs::write(dir.path().join(name), b"x").unwrap();
        }
        fs::create_dir(dir.path().join("state.corrupt-1")).unwrap();
        // Start-up would truncate this torn tail, but inspection must leave it.
        let log = dir.path().join("certificates-00000000.log");
        let torn = [fs::read(&log).unwrap(), b"torn".to_vec()].concat();
        fs::write(&log, torn).unwrap();
        let before = every_file(dir.path());
        let seen = inspect(dir.path(), SUBNET, None).unwrap();
        assert_eq!(every_file(dir.path()), before);
        assert_eq!(seen.holder, Holder::Nobody);
        assert_eq!(seen.certificates.unwrap(), Some((1, 3, 1)));
        assert_eq!(seen.strays, [dir.path().join("stray")]);
        assert_eq!(seen.set_aside, [dir.path().join("state.corrupt-1")]);
        let sizes = sizes(dir.path()).unwrap();
        assert_eq!((&sizes.groups, sizes.set_aside), (&seen.groups, 1));
        assert!(sizes.groups.iter().all(|group| group_names().contains(group.name)), "{sizes:?}");
        assert_matches!(seen.standing, Some(SigningStatus::Whole { .. }));
        let log = seen.groups.iter().find(|group| group.name == "certificate log").unwrap();
        assert_eq!((log.files, log.bytes), (1, fs::metadata(before_log(&before)).unwrap().len()));
    }

    fn before_log(files: &[(PathBuf, Vec<u8>)]) -> &Path {
        let is_log = |path: &Path| path.to_string_lossy().contains("certificates-");
        &files.iter().find(|(path, _)| is_log(path)).unwrap().0
    }

    /// The given key's status is reported even before a start with that key activates its data.
    #[test]
    fn the_signing_status_is_that_of_the_given_key() {
        let dir = tempfile::tempdir().unwrap();
        drop(populate(dir.path()));
        let one = [1; 32];
        let other = [2; 32];
        crate::SigningHistory::open(dir.path(), SUBNET, &one).unwrap().retire().unwrap();
        let before = every_file(dir.path());
        for (key, retired) in [(None, true), (Some(&one), true), (Some(&other), false)] {
            let standing = inspect(dir.path(), SUBNET, key).unwrap().standing.unwrap();
            assert_eq!(standing.is_retired(), retired, "{key:?}");
        }
        assert_eq!(every_file(dir.path()), before);
    }

    #[test]
    fn inspection_reports_damage_instead_of_failing() {
        let dir = tempfile::tempdir().unwrap();
        drop(populate(dir.path()));
        let log = dir.path().join("certificates-00000000.log");
        let mut bytes = fs::read(&log).unwrap();
        bytes[160] ^= 1;
        fs::write(&log, bytes).unwrap();
        fs::remove_file(dir.path().join("watermark")).unwrap();
        fs::write(dir.path().join("fork-00000000000000000002"), b"what was a proof").unwrap();
        let seen = inspect(dir.path(), SUBNET, None).unwrap();
        assert_matches!(seen.certificates, Err(OpenError::Damaged { .. }));
        assert_eq!(seen.watermark.unwrap(), None);
        assert_eq!(seen.standing, Some(SigningStatus::MuteUnknown));
        assert_eq!(seen.forks, [(2, false)]);
    }
}

//! Tracks which hotkey a directory's slashing-protection data belongs to, so that a new hotkey
//! never continues from the previous one's data.
//!
//! ```text
//!  signer                       the hotkey that owns `watermark`, `agreement-<epoch>.log` and `retired`
//!  <name>.of-<hotkey>           an archived file of another key that signed here; restored when that key returns
//!  <name>.of-unknown            archived while `signer` was damaged; may belong to any key without its own files
//!
//!  another key: its first watermark, if it never signed here ► active files archived ► signer ► its files restored
//! ```
//!
//! If a switch is interrupted, the next start completes it, for any key: archived files always
//! belong to the key in their name, and active files to the key in `signer`.
//!
//! # The steps of a switch
//!
//! 1. Unless the new key already has a watermark, the store writes that of a new node as
//!    `watermark.of-<hotkey>`.
//! 2. It sets the current files aside, with the suffix of the key to which they belong. A lost
//!    watermark is set aside as an empty file and stays lost.
//! 3. It writes `signer`.
//! 4. It moves the new key's files into place.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::agreement_log;
use super::watermark::{Watermark, WatermarkFile};
use crate::error::OpenError;
use crate::files::codec::Context;
use crate::files::disk::RealDisk;
use crate::files::small_file;
use crate::history::certificate_log::CertificateLog;
use crate::maintenance::look::TempCopy;
use crate::store::Paths;

static CONTEXT: Context = Context::new("ganglion storage signer file");
const MAGIC: &[u8; 8] = b"GNGLSIGN";
const FORMAT: u32 = 1;
/// Separates an archived file's original name from the hotkey that owns it.
const OWNER_SEPARATOR: &str = ".of-";
/// Suffix of archived files whose hotkey is unknown.
const UNKNOWN_OWNER_SUFFIX: &str = ".of-unknown";

/// Strips the `.of-<hotkey>` suffix from the name of an archived file.
pub(crate) fn base_name(name: &str) -> &str {
    name.split_once(OWNER_SEPARATOR).map_or(name, |(base_name, _)| base_name)
}

/// Activates this key's slashing-protection data. A directory that predates the `signer` file is
/// assumed to belong to this key.
pub(crate) fn activate(paths: &Paths, hotkey: &[u8; 32]) -> Result<(), OpenError> {
    // Leave a directory of another subnet or a newer release unchanged.
    match CertificateLog::check_header(paths.disk.as_ref(), &paths.dir, &paths.subnet) {
        Err(error @ (OpenError::OtherSubnet { .. } | OpenError::Newer { .. })) => Err(error),
        _ => switch_signer(paths, hotkey).map_err(OpenError::io(&paths.dir)),
    }
}

/// Activates this key's slashing-protection data in a temporary copy, as start-up would. `None` if
/// that data is already active.
pub(crate) fn preview(
    paths: &Paths,
    hotkey: &[u8; 32],
) -> Result<Option<(Paths, TempCopy)>, OpenError> {
    let is_active = match read(paths).map_err(OpenError::io(&paths.dir))? {
        Some(before) => before == *hotkey,
        None => !has_watermark(paths, &owner_suffix(hotkey)).map_err(OpenError::io(&paths.dir))?,
    };
    if is_active {
        return Ok(None);
    }

    let copy = TempCopy::empty()?;
    let copy_paths = Paths::new(Arc::new(RealDisk), &copy.dir, paths.subnet);
    for name in &names(paths).map_err(OpenError::io(&paths.dir))? {
        if name == "signer" || is_protection_file(base_name(name)) {
            std::fs::copy(paths.dir.join(name), copy.dir.join(name))
                .map_err(OpenError::no_copy(&copy.dir))?;
        }
    }
    switch_signer(&copy_paths, hotkey).map_err(OpenError::no_copy(&copy.dir))?;
    Ok(Some((copy_paths, copy)))
}

/// Whether the slashing-protection data of a key that used to sign in `dir` was exported before
/// another key took its place.
#[must_use]
pub fn was_exported(dir: &Path, hotkey: &[u8; 32]) -> bool {
    dir.join(format!("retired{}", owner_suffix(hotkey))).exists()
}

fn switch_signer(paths: &Paths, hotkey: &[u8; 32]) -> io::Result<()> {
    let before = read(paths)?;
    if before.is_none() && active_files(paths)?.is_empty() {
        return Ok(());
    }
    if before != Some(*hotkey) {
        // If this key's files are archived, the active files must belong to another key.
        let is_archived = has_watermark(paths, &owner_suffix(hotkey))?;
        let unknown = is_archived.then(|| UNKNOWN_OWNER_SUFFIX.to_owned());
        if let Some(previous_suffix) = before.as_ref().map(owner_suffix).or(unknown) {
            tracing::warn!(
                "this node's hotkey has changed; the new one has its own slashing-protection data"
            );
            if has_watermark(paths, UNKNOWN_OWNER_SUFFIX)? {
                archive_lost_watermark(paths, &owner_suffix(hotkey))?;
            }
            create_initial_watermark(paths, hotkey)?;
            archive_active_files(paths, &previous_suffix)?;
        }
        write(paths, hotkey)?;
    }
    restore_archived_files(paths, hotkey)
}

fn path(paths: &Paths) -> PathBuf {
    paths.dir.join("signer")
}

fn head(paths: &Paths) -> Vec<u8> {
    [MAGIC.as_slice(), &FORMAT.to_be_bytes(), &paths.subnet].concat()
}

fn write(paths: &Paths, hotkey: &[u8; 32]) -> io::Result<()> {
    small_file::write(paths.disk.as_ref(), &path(paths), &CONTEXT, &head(paths), hotkey)
}

fn read(paths: &Paths) -> io::Result<Option<[u8; 32]>> {
    match small_file::read(paths.disk.as_ref(), &path(paths), &CONTEXT, &head(paths), 32) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        found => Ok(found?.and_then(|hotkey| hotkey.try_into().ok())),
    }
}

fn owner_suffix(hotkey: &[u8; 32]) -> String {
    format!("{OWNER_SEPARATOR}{}", ganglion_types::ids::hex(hotkey))
}

fn is_protection_file(name: &str) -> bool {
    ["watermark", "retired"].contains(&name) || agreement_log::epoch_of(Path::new(name)).is_some()
}

/// Names of the active slashing-protection files.
fn active_files(paths: &Paths) -> io::Result<BTreeSet<String>> {
    Ok(names(paths)?.into_iter().filter(|name| is_protection_file(name)).collect())
}

fn names(paths: &Paths) -> io::Result<Vec<String>> {
    let files = paths.disk.list(&paths.dir)?;
    Ok(files.iter().filter_map(|path| Some(path.file_name()?.to_str()?.to_owned())).collect())
}

/// Creates an initial archived watermark for a key that has none, since it never signed here.
fn create_initial_watermark(paths: &Paths, hotkey: &[u8; 32]) -> io::Result<()> {
    let name = format!("watermark{}", owner_suffix(hotkey));
    if names(paths)?.contains(&name) {
        return Ok(());
    }
    let path = paths.dir.join(name);
    WatermarkFile::create(paths.disk.as_ref(), &path, &Watermark::default()).map(drop)
}

fn has_watermark(paths: &Paths, suffix: &str) -> io::Result<bool> {
    Ok(names(paths)?.contains(&format!("watermark{suffix}")))
}

/// Archives a lost watermark as an empty file. Without any file, its key would be mistaken for one
/// that never signed here.
fn archive_lost_watermark(paths: &Paths, suffix: &str) -> io::Result<()> {
    if !has_watermark(paths, suffix)? {
        let path = paths.dir.join(format!("watermark{suffix}"));
        paths.disk.create(&path)?.sync_data()?;
    }
    Ok(())
}

fn archive_active_files(paths: &Paths, suffix: &str) -> io::Result<()> {
    for name in active_files(paths)? {
        let archived = paths.dir.join(format!("{name}{suffix}"));
        paths.disk.rename(&paths.dir.join(&name), &archived)?;
    }
    archive_lost_watermark(paths, suffix)?;
    paths.disk.sync_dir(&paths.dir)
}

fn restore_archived_files(paths: &Paths, hotkey: &[u8; 32]) -> io::Result<()> {
    let suffix = owner_suffix(hotkey);
    let mut any = false;
    for name in names(paths)? {
        if let Some(base_name) = name.strip_suffix(&suffix) {
            paths.disk.rename(&paths.dir.join(&name), &paths.dir.join(base_name))?;
            any = true;
        }
    }
    if any { paths.disk.sync_dir(&paths.dir) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::files::disk::Disk as _;
    use crate::files::faulty::{Crash, FaultyDisk};
    use crate::store::{EpochCommit, Position, SigningStatus, Store};

    const SUBNET: [u8; 32] = [7; 32];
    const DIR: &str = "/d";

    fn paths(disk: &FaultyDisk) -> Paths {
        Paths::new(Arc::new(disk.clone()), Path::new(DIR), SUBNET)
    }

    /// Opens the store with this key. Also returns its watermark's epoch and its number of
    /// agreement records.
    fn start(disk: &FaultyDisk, key: u8) -> (Store, Option<u64>, usize) {
        activate(&paths(disk), &[key; 32]).unwrap();
        let (store, found) =
            Store::open_on(Arc::new(disk.clone()), Path::new(DIR), SUBNET).unwrap();
        let entries = match found.standing {
            SigningStatus::Whole { entries } => entries.len(),
            _ => 0,
        };
        (store, found.watermark.map(|watermark| watermark.epoch), entries)
    }

    /// A directory in which key 1 voted at epoch 1.
    fn signed() -> FaultyDisk {
        let disk = FaultyDisk::new();
        Store::init_on(Arc::new(disk.clone()), Path::new(DIR), SUBNET).unwrap();
        let (mut store, ..) = start(&disk, 1);
        store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
        store.begin_epoch(1).unwrap();
        store.record(0, b"vote").unwrap();
        store.persist(Position::default()).unwrap();
        disk
    }

    #[test]
    fn each_key_keeps_its_own_slashing_protection_data() {
        let disk = signed();
        assert_eq!(start(&disk, 1).1, Some(1));
        let (mut store, epoch, entries) = start(&disk, 2);
        assert_eq!((epoch, entries), (Some(0), 0), "nothing was signed with it");
        store.begin_epoch(1).unwrap();
        store.record(0, b"one").unwrap();
        store.record(0, b"other").unwrap();
        store.persist(Position::default()).unwrap();
        store.commit_epoch(EpochCommit { epoch: 1, ..EpochCommit::default() }).unwrap();
        store.begin_epoch(2).unwrap();
        drop(store);
        let (store, epoch, entries) = start(&disk, 1);
        assert_eq!((epoch, entries), (Some(1), 1));
        drop(store);
        assert_eq!(start(&disk, 2).1, Some(2));
    }

    #[test]
    fn a_lost_watermark_stays_lost_while_another_key_signs() {
        let disk = signed();
        disk.remove(&Path::new(DIR).join("watermark")).unwrap();
        assert_eq!(start(&disk, 2).1, Some(0));
        assert_eq!(start(&disk, 1).1, None);
    }

    /// The owner of the active files is then unknown, except that it is not a key with archived
    /// files.
    #[test]
    fn with_a_damaged_signer_file_no_key_uses_anothers_data_or_starts_empty() {
        let disk = signed();
        let (mut store, ..) = start(&disk, 2);
        store.begin_epoch(1).unwrap();
        store.record(0, b"vote").unwrap();
        store.persist(Position::default()).unwrap();
        drop(store);
        assert!(disk.flip(&Path::new(DIR).join("signer"), 20, 1));
        let (_, epoch, entries) = start(&disk, 1);
        assert_eq!((epoch, entries), (Some(1), 1));
        assert_eq!(start(&disk, 2).1, None, "lost records may have been signed");
        assert_eq!(start(&disk, 3).1, None, "and so may this one");
        assert_eq!(start(&disk, 1).1, Some(1));
    }

    #[test]
    fn an_interrupted_key_change_never_mixes_slashing_protection_data() {
        for crash in [Crash::LoseAll, Crash::KeepAll, Crash::Killed, Crash::Seeded(5)] {
            for next in [1, 2] {
                let mut operation = 0;
                loop {
                    let disk = signed();
                    disk.cut_power_at(disk.operations() + operation);
                    let changed = activate(&paths(&disk), &[2; 32]).is_ok();
                    disk.crash(crash);
                    let (store, epoch, entries) = start(&disk, next);
                    let expected = if next == 1 { (Some(1), 1) } else { (Some(0), 0) };
                    assert_eq!((epoch, entries), expected, "{crash:?}, operation {operation}");
                    drop(store);
                    assert_eq!(start(&disk, 3 - next).1, Some(if next == 1 { 0 } else { 1 }));
                    if changed {
                        break;
                    }
                    operation += 1;
                }
                assert!(operation > 8, "{operation}");
            }
        }
    }

    #[test]
    fn activation_does_not_modify_a_foreign_or_uninitialised_directory() {
        let disk = signed();
        let before = disk.operations();
        let other = Paths { subnet: [8; 32], ..paths(&disk) };
        assert_matches!(activate(&other, &[2; 32]), Err(OpenError::OtherSubnet { .. }));
        let nowhere = Paths { dir: "/e".into(), ..paths(&disk) };
        activate(&nowhere, &[2; 32]).unwrap();
        assert_eq!(disk.operations(), before);
    }
}

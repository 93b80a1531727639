//! Targets for files that contain complete epochs, and for starting a node when one is damaged.

use ganglion_persist::archive::{ArchiveError, import};
use ganglion_persist::{restart, verify};
use ganglion_storage::SigningStatus;
use ganglion_storage::files::disk::Disk as _;
use ganglion_types::{CutId, Epoch};

use super::chain::{
    CHAIN, DIRECTORY, LOG_RECORDS, archive as write, dir, new_directory, open, records, state_after,
};
use super::ledger::BASE;
use crate::edit::edited;

fn trusted() -> (Epoch, CutId) {
    let cut = &CHAIN[1].bundle.cut;
    (cut.epoch, cut.id())
}

/// Imports an archive into a new directory. Every imported epoch must belong to [`CHAIN`] and
/// survive a restart.
fn import_checked(bytes: &[u8]) -> Result<u64, ArchiveError> {
    let disk = new_directory();
    let (mut store, found) = open(&disk).expect("the disk has no faults");
    let manifest = &BASE.subnet.manifest;
    let from = &mut &*bytes;
    let moved = import(&mut store, &found, manifest, from, Some(trusted()), &mut |_, _| ());
    let certified = store.reader().certified().map_or(0, |(_, last)| last);
    drop(store);
    let (mut store, found) = open(&disk).expect("the disk has no faults");
    let state =
        restart::recover(&mut store, &found, manifest).expect("the imported epochs are valid");
    assert_eq!(state.epoch().get(), certified, "an imported epoch is missing");
    let expected = state_after(certified).expect("only certified epochs are imported");
    assert_eq!(state.root(), expected.root(), "an uncertified state was imported");
    moved.map(|moved| moved.last)
}

pub(super) fn archive(bytes: &[u8]) {
    let _ = import_checked(bytes);
}

/// Edits and reorders the records of a valid archive, while keeping its hash chain valid.
pub(super) fn archive_edited(bytes: &[u8]) {
    let Some((&[from, header], script)) = bytes.split_first_chunk::<2>() else { return };
    let mut first = if from % 2 == 0 { 1 } else { 3 };
    let mut last = CHAIN.len() as u64;
    let mut records = records(first);
    let mut changed = false;
    match header % 8 {
        0 => first = u64::from(header / 8),
        1 => last = u64::from(header / 8),
        2 => last = u64::MAX,
        _ => {}
    }
    for edit in script.chunks(12).take(4) {
        let Some((&[at, operation], script)) = edit.split_first_chunk::<2>() else { break };
        let at = usize::from(at) % records.len();
        changed = true;
        match operation % 6 {
            0 => records[at].0 = operation / 6,
            1 => records[at].1 = u64::from(operation / 6),
            2 => drop(records.remove(at)),
            3 => records.insert(at, records[at].clone()),
            4 => {
                let other = usize::from(operation) % records.len();
                records.swap(at, other);
            }
            _ => records[at].2 = edited(&records[at].2, script),
        }
        if records.is_empty() {
            break;
        }
    }
    let taken = import_checked(&write(first, last, &records));
    if !changed && header % 8 > 2 {
        assert_eq!(taken.ok(), Some(CHAIN.len() as u64), "a valid archive was rejected");
    }
}

/// Edits one file of a data directory. Opening must fail or give a certified state, and may permit
/// signing only with a complete agreement log.
pub(super) fn directory_edited(bytes: &[u8]) {
    let Some((file, script)) = bytes.split_first() else { return };
    let disk = DIRECTORY.copy();
    let mut files = disk.list(dir()).expect("the disk has no faults");
    files.retain(|path| disk.content(path).is_some());
    files.sort();
    files.extend(disk.list(&dir().join("results")).expect("the disk has no faults"));
    let path = &files[usize::from(*file) % files.len()];
    let original = disk.content(path).expect("it is listed");
    let change = edited(&original, script);
    disk.plant(path, &change);
    let Ok((mut store, found)) = open(&disk) else { return };
    if let SigningStatus::Whole { entries } = &found.standing {
        let signed = found.watermark.map_or(0, |watermark| watermark.epoch);
        if signed > CHAIN.len() as u64 {
            let read: Vec<&[u8]> = entries.iter().map(|entry| &entry.bytes[..]).collect();
            assert_eq!(read, LOG_RECORDS, "signing is allowed with an incomplete agreement log");
        } else {
            assert!(change == original, "signing is allowed with a stale watermark");
        }
    }
    let manifest = &BASE.subnet.manifest;
    if let Ok(state) = restart::recover(&mut store, &found, manifest) {
        let expected = state_after(state.epoch().get()).expect("the epoch is certified");
        assert_eq!(state.root(), expected.root(), "an uncertified state was recovered");
        if change == original {
            assert_eq!(state.epoch().get(), CHAIN.len() as u64);
        }
    }
    let _ = restart::known_forks(&store);
    let verified = verify::verify(store.reader(), manifest, &mut |_, _, _| ());
    if change == original {
        assert!(
            verified.is_ok_and(|verified| verified.wrong.is_empty()),
            "an intact store fails verification"
        );
    }
    let _ = restart::participant_past(&store, found);
}

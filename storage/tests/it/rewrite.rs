//! The rewrite of the state database.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};

use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_storage::{EpochCommit, StateChange, Store};

use crate::bundled::{aged, commit, compare, open, path};
use crate::model::{self, SUBNET};

fn has_leftovers(disk: &FaultyDisk) -> bool {
    disk.content(&path("state.next")).is_some()
}

#[test]
fn a_growing_database_is_rewritten_by_commits() {
    let (disk, mut store) = aged(1, 0);
    let sizes: Vec<usize> = (2..60)
        .map(|epoch| {
            store.commit_epoch(commit(epoch)).unwrap();
            disk.content(&path("state.journal")).unwrap().len()
        })
        .collect();
    assert!(sizes.iter().all(|size| *size < 256 << 10), "{sizes:?}");
    assert!(sizes.array_windows().filter(|[a, b]| b < a).count() >= 4, "{sizes:?}");
    compare(store.reader(), |_| false);
    assert!(!has_leftovers(&disk));
}

#[test]
fn a_power_loss_at_any_point_of_a_rewrite_loses_nothing() {
    let (base, mut store) = aged(3, 0);
    store.put_peer([7; 32], 9, b"record").unwrap();
    store.reserve_item_seq(64).unwrap();
    for operation in 0.. {
        let disk = base.copy();
        let (mut store, _) = open(&disk).unwrap();
        disk.cut_power_at(disk.operations() + operation);
        let is_done = store.rewrite_database().is_ok();
        drop(store);
        for crash in [Crash::LoseAll, Crash::KeepAll, Crash::TornAt(30), Crash::Seeded(operation)] {
            let copy = disk.copy();
            copy.crash(crash);
            let (store, found) = open(&copy).unwrap();
            assert_eq!(found.applied, Some(3), "{operation}, {crash:?}");
            assert_eq!(store.reader().peers().unwrap().len(), 1);
            compare(store.reader(), |_| false);
            assert!(!has_leftovers(&copy));
        }
        if is_done {
            return assert!(operation > 6);
        }
    }
}

#[test]
fn a_copy_that_does_not_fit_is_removed_and_the_store_stays_writable() {
    let (disk, mut store) = aged(3, 0);
    let used = disk.used();
    disk.set_capacity(Some(used + 1_000));
    assert!(store.rewrite_database().unwrap_err().is_full());
    assert!(!has_leftovers(&disk));
    disk.set_capacity(None);
    store.commit_epoch(commit(4)).unwrap();
    compare(store.reader(), |_| false);
}

fn real(epochs: u64) -> (tempfile::TempDir, Store) {
    let dir = tempfile::tempdir().unwrap();
    Store::init(dir.path(), SUBNET).unwrap();
    let (mut store, _) = Store::open(dir.path(), SUBNET).unwrap();
    store.commit_genesis(b"genesis".to_vec(), model::genesis()).unwrap();
    store.commit_epochs((1..=epochs).map(commit).collect()).unwrap();
    (dir, store)
}

#[test]
fn sled_is_rewritten_while_readers_read() {
    let (dir, mut store) = real(1);
    let size = || fs::metadata(dir.path().join("state/db")).unwrap().len();
    let (reader, done) = (store.reader().clone(), AtomicBool::new(false));
    std::thread::scope(|scope| {
        scope.spawn(|| {
            while !done.load(Ordering::Relaxed) {
                assert_eq!(reader.results(1).unwrap(), Some(commit(1).results));
            }
        });
        let mut fill = || {
            for (epoch, value) in [(2, Some(vec![1; 7 << 20])), (3, None)] {
                let row = |key| StateChange { table: 4, key: vec![key], value: value.clone() };
                let state = commit(epoch).state.into_iter().chain((0..3).map(row)).collect();
                store.commit_epoch(EpochCommit { state, ..commit(epoch) })?;
            }
            store.rewrite_database()
        };
        let filled = fill();
        done.store(true, Ordering::Relaxed);
        filled.unwrap();
    });
    assert!(size() < 4 << 20, "{}", size());
    store.commit_epoch(commit(4)).unwrap();
    drop((store, reader));
    compare(Store::open(dir.path(), SUBNET).unwrap().0.reader(), |_| false);
}

#[test]
fn a_database_behind_a_link_is_rewritten_where_it_is() {
    let (dir, store) = real(3);
    drop(store);
    let elsewhere = tempfile::tempdir().unwrap();
    let (link, target) = (dir.path().join("state"), elsewhere.path().join("state"));
    fs::rename(&link, &target).unwrap();
    std::os::unix::fs::symlink(&target, &link).unwrap();
    fs::create_dir(target.join("next")).unwrap();
    fs::write(target.join("next/db"), b"left by an interrupted rewrite").unwrap();
    Store::open(dir.path(), SUBNET).unwrap().0.rewrite_database().unwrap();
    assert!(link.is_symlink() && !target.join("next").exists());
    compare(Store::open(dir.path(), SUBNET).unwrap().0.reader(), |_| false);
}

/// A rewrite removes them before it replaces the file.
#[test]
fn a_database_with_reused_segments_opens_without_its_snapshots() {
    let (dir, store) = real(1);
    drop(store);
    for first in [2, 102, 202] {
        let (mut store, _) = Store::open(dir.path(), SUBNET).unwrap();
        (first..first + 100).for_each(|epoch| store.commit_epoch(commit(epoch)).unwrap());
    }
    let files = fs::read_dir(dir.path().join("state")).unwrap().map(|entry| entry.unwrap());
    let snapshots = files.filter(|entry| entry.file_name().to_string_lossy().starts_with("snap."));
    assert!(snapshots.map(|entry| fs::remove_file(entry.path()).unwrap()).count() > 0);
    let (store, found) = Store::open(dir.path(), SUBNET).unwrap();
    assert_eq!(found.applied, Some(301));
    compare(store.reader(), |_| false);
}

//! The rewrite of the state database.

use std::{
    fs,
    sync::atomic::{AtomicBool, Ordering},
};

use ganglion_storage::{
    EpochCommit, StateChange, Store,
    disk::Disk as _,
    faulty::{Crash, FaultyDisk},
    look,
};

use crate::{
    bundled::{DIR, aged, commit, compare, open, path},
    model::{self, SUBNET},
};

fn has_leftovers(disk: &FaultyDisk) -> bool {
    let names = disk.list(DIR.as_ref()).unwrap();
    ["state.next", "state.old"].iter().any(|name| names.contains(&path(name)))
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
    assert!(sizes.windows(2).filter(|pair| pair[1] < pair[0]).count() >= 4, "{sizes:?}");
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
            return assert!(operation > 10);
        }
    }
}

#[test]
fn a_copy_that_does_not_fit_is_removed_and_the_store_goes_on() {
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
fn a_rewrite_that_stopped_between_its_renames_is_seen_and_completed() {
    let (dir, store) = real(3);
    drop(store);
    let at = |name| dir.path().join(name);
    fs::rename(at("state"), at("state.next")).unwrap();
    fs::create_dir(at("state.old")).unwrap();
    compare(&look(dir.path(), SUBNET).unwrap().0, |_| false);
    assert!(!at("state").exists(), "looking changed the directory");
    compare(Store::open(dir.path(), SUBNET).unwrap().0.reader(), |_| false);
    assert!(!at("state.next").exists() && !at("state.old").exists());
}

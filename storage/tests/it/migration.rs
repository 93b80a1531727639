//! The migration of tables of schema 1, on the simulated disk. Directories that the releases wrote are tested in `node`.

use ganglion_storage::files::disk::Disk as _;
use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_storage::tables::backend::Backend as _;
use ganglion_storage::tables::memory::MemoryBackend;
use ganglion_storage::{EpochCommit, Store};

use crate::bundled::{aged, commit, committee_root, compare, open, path, results_file};
use crate::model;

const EPOCHS: u64 = 20;
const COMPACTED: u64 = 16;
const RESULTS_FROM: u64 = 11;

fn key(table: u8, epoch: u64, rest: &[u8]) -> Vec<u8> {
    [&[table][..], &epoch.to_be_bytes(), rest].concat()
}

/// Writes a row in the format of the specification.
fn put(backend: &MemoryBackend, key: Vec<u8>, value: &[u8]) {
    let covered = [&(key.len() as u64).to_be_bytes()[..], &key, value].concat();
    let check = blake3::derive_key("ganglion storage row", &covered);
    backend.apply(&[(key, Some([&[0][..], &check[..16], value].concat()))]).unwrap();
}

/// A directory with schema 1, after `change` to its database.
fn old(change: impl FnOnce(&MemoryBackend)) -> FaultyDisk {
    let (disk, mut store) = aged(EPOCHS, COMPACTED);
    store.put_item(21, [9; 32], b"not in a cut").unwrap();
    store.put_blob(21, [8; 32], &[8; 20_000]).unwrap();
    store.put_peer([7; 32], 9, b"record").unwrap();
    store.put_committee([6; 32], b"of no epoch").unwrap();
    drop(store);
    disk.list(&path("results")).unwrap().iter().for_each(|file| disk.remove(file).unwrap());
    disk.sync_dir(&path("results")).unwrap();
    let backend = MemoryBackend::open(&disk, &path("state.journal")).unwrap();
    put(&backend, b"\0schema".to_vec(), &1_u32.to_be_bytes());
    put(&backend, b"\0results-from".to_vec(), &RESULTS_FROM.to_be_bytes());
    for epoch in 1..=EPOCHS {
        let EpochCommit { cut, certificate, results, items, next_committee, .. } = commit(epoch);
        put(&backend, key(0x02, epoch, &[]), &cut);
        put(&backend, key(0x03, epoch, &[]), &certificate);
        put(&backend, key(0x0e, epoch + 1, &[]), &next_committee);
        put(&backend, [&[0x18][..], &committee_root(epoch + 1)].concat(), &next_committee);
        if epoch >= RESULTS_FROM {
            put(&backend, key(0x04, epoch, &[]), &(results.len() as u32).to_be_bytes());
            for (uid, row) in results {
                put(&backend, key(0x05, epoch, &uid.to_be_bytes()), &row);
            }
        }
        if epoch > COMPACTED {
            for (id, item) in items {
                put(
                    &backend,
                    [&[0x06][..], &id].concat(),
                    &[&epoch.to_be_bytes()[..], &item].concat(),
                );
                put(&backend, key(0x07, epoch, &id), &(item.len() as u64).to_be_bytes());
            }
        }
    }
    change(&backend);
    backend.flush().unwrap();
    disk
}

fn assert_complete(store: &Store) {
    let reader = store.reader();
    compare(reader, |epoch| epoch < RESULTS_FROM);
    assert_eq!(reader.item(&[9; 32]).unwrap(), Some((21, b"not in a cut".to_vec())));
    assert_eq!(reader.blob(&[8; 32]).unwrap(), Some(vec![8; 20_000]));
    assert_eq!(reader.peers().unwrap().len(), 1);
    assert_eq!(reader.committee(&[6; 32]).unwrap(), Some(b"of no epoch".to_vec()));
    for epoch in 1..=EPOCHS {
        let members = reader.committee(&committee_root(epoch + 1)).unwrap();
        assert_eq!(members, Some(commit(epoch).next_committee), "{epoch}");
    }
}

#[test]
fn everything_is_served_as_before_and_history_leaves_the_tables() {
    let disk = old(|_| ());
    let (mut store, _) = open(&disk).unwrap();
    assert_complete(&store);
    store.commit_epoch(commit(EPOCHS + 1)).unwrap();
    drop(store);
    assert_eq!(disk.list(&path("results")).unwrap(), [9, 17].map(results_file));
    let backend = MemoryBackend::open(&disk, &path("state.journal")).unwrap();
    let rows = |table| backend.scan(&[table], &[table + 1], 1_000).unwrap().len();
    assert_eq!([0x02, 0x03, 0x04, 0x05, 0x06].map(rows), [1, 0, 0, 0, 1]);
}

#[test]
fn a_migration_resumes_after_a_power_loss_at_any_point() {
    let base = old(|_| ());
    let done = base.copy();
    open(&done).unwrap();
    for operation in 0.. {
        let disk = base.copy();
        disk.cut_power_at(disk.operations() + operation);
        let is_done = open(&disk).is_ok();
        for crash in [Crash::LoseAll, Crash::KeepAll, Crash::Seeded(operation)] {
            let copy = disk.copy();
            copy.crash(crash);
            open(&copy).unwrap();
            copy.crash(Crash::LoseAll);
            assert_complete(&open(&copy).unwrap().0);
            if crash == Crash::KeepAll {
                assert_eq!(copy.content(&results_file(9)), done.content(&results_file(9)));
            }
        }
        if is_done {
            return assert!(operation > 20);
        }
    }
}

#[test]
fn damage_to_the_old_tables_is_reported_after_the_other_results_are_saved() {
    let ledger_row = [&[1, 3][..], &model::ledger(EPOCHS)[0].0].concat();
    let peer = ([&[0x0c][..], &[7; 32]].concat(), Some(b"damaged".to_vec()));
    for damage in [(key(0x05, 12, &[0, 3]), None), (ledger_row, None), peer] {
        let disk = old(|backend| backend.apply(&[damage]).unwrap());
        assert!(open(&disk).unwrap_err().is_rebuildable());
        let saved = disk.content(&results_file(9)).unwrap();
        for epoch in [11, 13, 16] {
            let row = &commit(epoch).results[0].1;
            assert!(saved.windows(row.len()).any(|bytes| bytes == row), "{epoch}");
        }
    }
}

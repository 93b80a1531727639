//! Tests of the results files, and of the data that is read from the certificate log instead of the
//! tables.

use std::assert_matches;
use std::collections::BTreeSet;

use ganglion_storage::files::disk::Disk as _;
use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_storage::tables::backend::Backend as _;
use ganglion_storage::tables::memory::MemoryBackend;
use ganglion_storage::{EpochCommit, Part, StateChange, Store, StoreError};
use prost::Message as _;

use crate::bundled::{
    UIDS, aged, certified, commit, committee, compact, compare, open, path, results_file,
};
use crate::model;

fn files(disk: &FaultyDisk) -> usize {
    disk.list(&path("results")).unwrap().len()
}

/// Rebuilds lost tables as a node does, from a snapshot of the last epoch without items.
fn rebuild(disk: &FaultyDisk, snapshot: u64) -> Store {
    disk.remove(&path("state.journal")).unwrap();
    let (mut store, found) = open(disk).unwrap();
    store.restore_cut(0, b"genesis".to_vec(), Vec::new(), None).unwrap();
    for epoch in 1..=snapshot {
        let EpochCommit { cut, certificate, .. } = commit(epoch);
        store.restore_cut(epoch, cut, certificate, Some(committee(epoch).encode_to_vec())).unwrap();
    }
    let state = model::ledger(snapshot).into_iter();
    let state = state.map(|(key, value)| StateChange { table: 3, key, value: Some(value) });
    let (bundle, results, items) = (certified(snapshot), Vec::new(), Vec::new());
    let start = EpochCommit { bundle, results, items, state: state.collect(), ..commit(snapshot) };
    store.commit_snapshot(start).unwrap();
    for epoch in snapshot + 1..=found.certified.unwrap() {
        store.commit_epoch(commit(epoch)).unwrap();
    }
    store
}

#[test]
fn past_epochs_leave_no_rows_in_the_tables() {
    let (disk, mut store) = aged(20, 8);
    store.commit_epoch(commit(21)).unwrap();
    compare(store.reader(), |_| false);
    let ids = store.reader().items_of(21, Some(model::item_id(21, 0)), 1).unwrap();
    assert_eq!(ids, [model::item_id(21, 1)]);
    assert!(!store.put_item(22, ids[0], b"is in the log").unwrap());
    drop(store);
    let backend = MemoryBackend::open(&disk, &path("state.journal")).unwrap();
    let genesis = [&[2][..], &[0; 8]].concat();
    let rows = backend.scan(&[2], &[0xf0], 100).unwrap();
    assert_eq!(rows.into_iter().map(|(key, _)| key).collect::<Vec<_>>(), [genesis]);
}

#[test]
fn every_row_is_found_by_its_uid_and_no_other() {
    let (_, store) = aged(1, 0);
    let rows = commit(1).results;
    for uid in 0..UIDS * 3 + 5 {
        let expected = rows.iter().find(|(of, _)| *of == uid).map(|(_, row)| row.clone());
        assert_eq!(store.reader().result(1, uid).unwrap(), expected, "{uid}");
    }
}

#[test]
fn a_range_across_files_has_the_selected_rows_of_its_retained_epochs() {
    let (_, mut store) = aged(20, 0);
    while store.prune_history(5).unwrap() > 0 {}
    for step in [1, 2, 7, 100] {
        let uids: BTreeSet<u16> = (0..UIDS * 3 + 5).step_by(step).collect();
        for (asked, stored) in [(0..=u64::MAX, 5..=20), (8..=9, 8..=9)] {
            let rows = |epoch| commit(epoch).results.into_iter().map(move |row| (epoch, row));
            let expected: Vec<_> =
                stored.flat_map(rows).filter(|(_, (uid, _))| uids.contains(uid)).collect();
            assert!(!expected.is_empty());
            assert_eq!(store.reader().results_of(asked, &uids).unwrap(), expected, "{step}");
        }
    }
}

#[test]
fn retention_deletes_whole_files_once_the_log_has_their_committees() {
    let (disk, mut store) = aged(40, 0);
    while store.prune_history(20).unwrap() > 0 {}
    assert_eq!(files(&disk), 5);
    compare(store.reader(), |epoch| epoch < 20);
    // The second file has the committee of epoch 17.
    for (through, left) in [(16, 4), (24, 3), (32, 3)] {
        compact(&store, through);
        assert_eq!(store.prune_history(20).unwrap(), 0);
        assert_eq!(files(&disk), left, "{through}");
        compare(store.reader(), |epoch| epoch < 20);
    }
}

#[test]
fn retention_deletes_the_file_before_a_gap() {
    let (disk, store) = aged(40, 32);
    drop(store);
    for first in [9, 17] {
        disk.remove(&path(&format!("results/{first:020}.log"))).unwrap();
    }
    let (mut store, _) = open(&disk).unwrap();
    for (before, left) in [(8, 3), (12, 2)] {
        while store.prune_history(before).unwrap() > 0 {}
        assert_eq!(files(&disk), left, "{before}");
    }
}

#[test]
fn a_compaction_whose_sync_failed_frees_no_results_file() {
    for nth in 0..3 {
        let (disk, mut store) = aged(40, 8);
        disk.fail_sync(nth);
        let _ = store.compactor().compact(16, |epoch, _| Some(certified(epoch)));
        let _ = store.prune_history(20);
        drop(store);
        disk.sync_dir(&path("results")).or_else(|_| disk.sync_dir(&path("results"))).unwrap();
        disk.crash(Crash::LoseAll);
        let (store, _) = open(&disk).unwrap();
        let members = store.reader().committee_of_epoch(9).unwrap();
        assert_eq!(members, Some(committee(9).encode_to_vec()), "{nth}");
    }
}

#[test]
fn a_power_loss_during_retention_leaves_no_damage() {
    let (base, _) = aged(40, 32);
    for operation in 0.. {
        let disk = base.copy();
        let (mut store, _) = open(&disk).unwrap();
        disk.cut_power_at(disk.operations() + operation);
        let is_done = store.prune_history(20).is_ok();
        drop(store);
        for seed in 0..8 {
            let copy = disk.copy();
            copy.crash(Crash::Seeded(seed));
            let (store, _) = open(&copy).unwrap();
            let is_pruned = store.reader().result(19, 0).unwrap().is_none();
            compare(store.reader(), |epoch| is_pruned && epoch < 20);
        }
        if is_done {
            return assert!(operation > 2);
        }
    }
}

#[test]
fn a_rebuild_keeps_the_results_of_epochs_without_items() {
    let (disk, mut store) = aged(40, 24);
    while store.prune_history(9).unwrap() > 0 {}
    drop(store);
    let contents = || [9, 17, 25, 33].map(|first| disk.content(&results_file(first)).unwrap());
    let before = contents();
    compare(rebuild(&disk, 24).reader(), |epoch| epoch < 9);
    assert!(contents() == before, "records were written twice");
}

#[test]
fn damage_to_any_byte_is_reported_and_costs_at_most_one_epoch() {
    let (base, _) = aged(20, 16);
    let size = base.content(&results_file(1)).unwrap().len();
    // Corrupt bytes throughout the first record's head, then sample bytes from all records.
    for at in (0..160).step_by(3).chain((160..size).step_by(2_003)) {
        let disk = base.copy();
        assert!(disk.flip(&results_file(1), at, 0x10));
        let (store, _) = open(&disk).unwrap();
        let is_damaged = |epoch: &u64| match store.reader().results(*epoch) {
            Ok(rows) => {
                assert_eq!(rows, Some(commit(*epoch).results));
                false
            }
            Err(StoreError::Damaged { part: Part::State, .. }) => true,
            Err(error) => panic!("{error}"),
        };
        let damaged: Vec<u64> = (1..=8).filter(is_damaged).collect();
        // Damage to a committee goes unnoticed here, because the log has it too.
        assert!(damaged.len() <= 1, "byte {at}: {damaged:?}");
        drop(store);
        if let [lost] = damaged[..] {
            compare(rebuild(&disk, 16).reader(), |epoch| epoch == lost);
        }
    }
}

#[test]
fn a_lost_record_is_damage_to_its_rows_and_to_a_committee_that_the_log_lacks() {
    let (disk, _) = aged(20, 8);
    disk.remove(&results_file(9)).unwrap();
    let (store, _) = open(&disk).unwrap();
    for read in [store.reader().result(12, 0), store.reader().committee_of_epoch(13)] {
        assert_matches!(read, Err(StoreError::Damaged { part: Part::State, .. }));
    }
}

#[test]
fn a_rebuild_without_any_results_leaves_no_damage() {
    let (disk, _) = aged(30, 16);
    disk.list(&path("results")).unwrap().iter().for_each(|file| disk.remove(file).unwrap());
    let store = rebuild(&disk, 24);
    for epoch in 1..=30 {
        let rows = store.reader().results(epoch).unwrap().unwrap();
        assert_eq!(rows.is_empty(), epoch <= 24);
        assert!(store.reader().committee_of_epoch(epoch).unwrap().is_some());
    }
}

#[test]
fn lost_results_of_epochs_with_items_are_computed_again() {
    let (base, _) = aged(20, 8);
    let whole = base.content(&results_file(17)).unwrap();
    for kept in [None, Some(0), Some(whole.len() / 2), Some(whole.len() - 1)] {
        let disk = base.copy();
        match kept {
            Some(bytes) => disk.plant(&results_file(17), &whole[..bytes]),
            None => disk.remove(&results_file(17)).unwrap(),
        }
        assert!(open(&disk).unwrap_err().is_rebuildable(), "{kept:?}");
        compare(rebuild(&disk, 8).reader(), |_| false);
        assert_eq!(disk.content(&results_file(17)).unwrap(), whole);
    }
}

#[test]
fn a_power_loss_keeps_the_results_of_every_applied_epoch() {
    let (base, _) = aged(6, 0);
    for operation in 0.. {
        let disk = base.copy();
        let (mut store, _) = open(&disk).unwrap();
        disk.cut_power_at(disk.operations() + operation);
        let is_done = store.commit_epoch(commit(7)).is_ok()
            && store.commit_epochs((8..=10).map(commit).collect()).is_ok();
        drop(store);
        for crash in [Crash::LoseAll, Crash::KeepAll, Crash::TornAt(300), Crash::Seeded(operation)]
        {
            let copy = disk.copy();
            copy.crash(crash);
            let (mut store, found) = open(&copy).unwrap();
            compare(store.reader(), |_| false);
            for epoch in found.applied.unwrap() + 1..=11 {
                store.commit_epoch(commit(epoch)).unwrap();
            }
            drop(store);
            copy.crash(Crash::LoseAll);
            compare(open(&copy).unwrap().0.reader(), |_| false);
        }
        if is_done {
            return assert!(operation > 15);
        }
    }
}

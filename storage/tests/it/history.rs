//! Long histories: group commits, quick opening and retention.

use std::assert_matches;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_storage::{OpenError, Recovered, Store, StoreError};

use crate::model::{self, SUBNET};

const DIR: &str = "/node";
const SEGMENT_EPOCHS: u64 = 8;

/// Opens the store: quickly, as at node start-up, if there is a hotkey; otherwise with a full
/// check.
fn open(disk: &FaultyDisk, hotkey: Option<&[u8; 32]>) -> Result<(Store, Recovered), OpenError> {
    Store::open_with_segments(
        Arc::new(disk.clone()),
        Path::new(DIR),
        SUBNET,
        hotkey,
        SEGMENT_EPOCHS,
    )
}

fn at_genesis() -> (FaultyDisk, Store) {
    let disk = FaultyDisk::new();
    Store::init_on(Arc::new(disk.clone()), Path::new(DIR), SUBNET).unwrap();
    let (mut store, _) = open(&disk, None).unwrap();
    store.commit_genesis(b"genesis".to_vec(), model::genesis()).unwrap();
    (disk, store)
}

fn group(store: &mut Store, epochs: RangeInclusive<u64>) -> Result<(), StoreError> {
    store.commit_epochs(epochs.map(model::commit).collect())
}

fn segment(ordinal: u64) -> PathBuf {
    Path::new(DIR).join(format!("certificates-{ordinal:08}.log"))
}

/// Applies the log's unapplied epochs, and checks everything against the model.
fn recover(disk: &FaultyDisk) -> u64 {
    let (mut store, found) = open(disk, None).unwrap();
    found.unapplied().for_each(|epoch| store.commit_epoch(model::commit(epoch)).unwrap());
    model::compare(store.reader()).unwrap();
    model::compare_log(store.reader());
    store.applied().unwrap()
}

#[test]
fn a_power_loss_during_a_group_keeps_every_acknowledged_epoch() {
    for operation in 0.. {
        let (disk, mut store) = at_genesis();
        disk.cut_power_at(disk.operations() + operation);
        let groups = [1..=5, 6..=19].into_iter();
        let stored = groups.take_while(|epochs| group(&mut store, epochs.clone()).is_ok());
        let acknowledged = stored.last().map_or(0, |epochs| *epochs.end());
        drop(store);
        for crash in [Crash::LoseAll, Crash::KeepAll, Crash::TornAt(30), Crash::Seeded(operation)] {
            let copy = disk.copy();
            copy.crash(crash);
            assert!((acknowledged..=19).contains(&recover(&copy)), "{operation}, {crash:?}");
        }
        if acknowledged == 19 {
            return assert!(operation > 20);
        }
    }
}

#[test]
fn a_gap_is_a_torn_group_only_among_unapplied_records() {
    let with_gap = |grouped: bool, applied: bool| {
        let (disk, mut store) = at_genesis();
        group(&mut store, 1..=2).unwrap();
        if !grouped {
            store.commit_epoch(model::commit(3)).unwrap();
        }
        let (next, end) = (store.applied().unwrap() + 1, disk.content(&segment(0)).unwrap().len());
        let before = disk.copy();
        group(&mut store, next..=7).unwrap();
        let mut log = disk.content(&segment(0)).unwrap();
        log[end..end + 20].fill(0);
        let damaged = if applied { disk.copy() } else { before };
        damaged.plant(&segment(0), &log);
        open(&damaged, None).map(|(_, found)| found.certified)
    };
    assert_eq!(with_gap(true, false).unwrap(), Some(2));
    assert_matches!(with_gap(true, true), Err(OpenError::Damaged { .. }));
    assert_matches!(with_gap(false, false), Err(OpenError::Damaged { .. }));
}

#[test]
fn a_group_must_continue_the_store() {
    let (_, mut store) = at_genesis();
    assert_matches!(group(&mut store, 2..=3), Err(StoreError::OutOfOrder { .. }));
    assert_matches!(group(&mut store, 1..=65), Err(StoreError::TooLarge { .. }));
    assert_eq!((store.applied(), store.reader().certified()), (Some(0), None));
}

fn aged(epochs: u64, pruned_through: u64) -> FaultyDisk {
    let (disk, mut store) = at_genesis();
    (1..=epochs)
        .step_by(50)
        .for_each(|first| group(&mut store, first..=epochs.min(first + 49)).unwrap());
    let cut = |epoch, _: &[u8]| Some(model::certified(epoch));
    while store.compactor().compact(pruned_through, cut).unwrap().is_some() {}
    disk
}

#[test]
fn a_quick_opening_finds_what_a_full_one_does() {
    for pruned_through in [0, 8, 16, 96, 168, 176, 184, 296] {
        let disk = aged(300, pruned_through);
        let (store, found) = open(&disk, Some(&[1; 32])).unwrap();
        assert_eq!(
            (found.certified, store.reader().complete_from()),
            (Some(300), Some(pruned_through + 1))
        );
        model::compare_log(store.reader());
    }
}

#[test]
fn damage_to_an_old_segment_is_reported_on_reading_and_by_a_full_opening() {
    let disk = aged(300, 0);
    assert!(disk.flip(&segment(7), 170, 1));
    assert_matches!(open(&disk, None), Err(OpenError::Damaged { .. }));
    let (store, _) = open(&disk, Some(&[1; 32])).unwrap();
    assert_matches!(store.reader().bundle(57), Err(StoreError::Damaged { .. }));
    assert_eq!(store.reader().bundle(56).unwrap(), Some(model::bundle(56)));
}

#[test]
fn pruned_results_read_as_empty_rather_than_damaged() {
    let disk = aged(300, 0);
    let (mut store, _) = open(&disk, None).unwrap();
    while store.prune_history(280).unwrap() > 0 {}
    assert_eq!(store.prune_copies().unwrap(), 0, "the log has no committees yet");
    store.flush().unwrap();
    drop(store);
    let (store, _) = open(&disk, None).unwrap();
    let reader = store.reader();
    for epoch in [1, 100, 279] {
        assert_eq!(reader.results(epoch).unwrap(), Some(Vec::new()));
        assert_eq!(reader.cut(epoch).unwrap(), Some(model::cut(epoch)));
    }
    assert_eq!(reader.results(280).unwrap(), Some(model::commit(280).results));
    assert_eq!(reader.results(301).unwrap(), None);
}

//! Cuts the power during every disk operation, and restarts with each kind of unsynced remainder.

use std::assert_matches;
use std::path::Path;
use std::sync::Arc;

use ganglion_storage::files::disk::Disk as _;
use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_storage::{
    OpenError, Position, Recovered, RoundCut, SigningStatus, Store, StoreError,
};

use crate::model::{self, SUBNET};

const DIR: &str = "/node";
const EPOCHS: u64 = 4;

/// The writes that the store has acknowledged, recorded after each call returns.
#[derive(Clone, Debug, Default)]
struct Acked {
    init: bool,
    genesis: bool,
    committed: u64,
    /// The last epoch whose commit was started.
    committing: u64,
    begun: u64,
    /// The records of the most recently begun epoch that `persist` has covered.
    records: Vec<(u8, Vec<u8>)>,
    position: Position,
    item_seq: u64,
    scores: u64,
}

fn open(disk: &FaultyDisk) -> Result<(Store, Recovered), OpenError> {
    Store::open_with_segments(Arc::new(disk.clone()), Path::new(DIR), SUBNET, None, 2)
}

fn vote(epoch: u64, number: u8) -> (u8, Vec<u8>) {
    (number, format!("vote {number} of epoch {epoch}").into_bytes().repeat(3))
}

/// Runs a node from its current state through epoch `until`.
fn run_epochs(store: &mut Store, acked: &mut Acked, until: u64) -> Result<(), StoreError> {
    if store.applied().is_none() {
        store.commit_genesis(b"genesis".to_vec(), model::genesis())?;
    }
    acked.genesis = true;
    while acked.committed < until {
        let epoch = store.applied().expect("genesis is there") + 1;
        store.begin_epoch(epoch)?;
        if acked.begun != epoch {
            acked.begun = epoch;
            acked.records.clear();
            acked.position = Position::default();
        }
        for round in 0..2_u8 {
            let votes = [vote(epoch, 2 * round), vote(epoch, 2 * round + 1)];
            for (kind, bytes) in &votes {
                store.record(*kind, bytes)?;
            }
            let locked = Some(RoundCut { round: u32::from(round), cut: [epoch as u8; 32] });
            // After a restart, rounds continue from the recovered position.
            let round = acked.position.round + 1;
            let position = Position { round, step: 1, locked, valid: None };
            store.persist(position)?;
            acked.records.extend(votes);
            acked.position = position;
        }
        let block = 64 * epoch;
        // Messages from other nodes are recorded too, without a sync.
        store.record(9, b"heard before numbers are reserved")?;
        store.reserve_item_seq(block)?;
        acked.item_seq = acked.item_seq.max(block);
        store.put_local("scores", &epoch.to_be_bytes())?;
        acked.scores = epoch;
        store.put_item(epoch, model::item_id(epoch, 9), b"from gossip")?;
        store.record(9, b"heard before the next log begins")?;
        acked.committing = epoch;
        store.commit_epoch(model::commit(epoch))?;
        acked.committed = epoch;
        // A failed compaction does not poison the store; the next write reveals a power loss.
        let _ = store.compactor().compact(epoch - 1, |epoch, bundle| {
            assert_eq!(bundle, model::bundle(epoch));
            Some(model::certified(epoch))
        });
    }
    Ok(())
}

/// Runs a new node until it finishes or the power fails.
fn run(disk: &FaultyDisk) -> Acked {
    let mut acked = Acked::default();
    if Store::init_on(Arc::new(disk.clone()), Path::new(DIR), SUBNET).is_err() {
        return acked;
    }
    acked.init = true;
    if let Ok((mut store, _)) = open(disk)
        && run_epochs(&mut store, &mut acked, EPOCHS).is_err()
    {
        // After any failure, the store must reject further writes.
        let refused = store.begin_epoch(acked.committed + 1).unwrap_err();
        assert_matches!(refused, StoreError::Poisoned { .. }, "{refused}");
    }
    acked
}

/// Restarts the node and compares the recovered data with the acknowledged writes.
fn restart(disk: &FaultyDisk, acked: &mut Acked, what: &str) {
    let (mut store, recovered) = match open(disk) {
        Ok(opened) => opened,
        Err(OpenError::NotInitialised { .. }) if !acked.init => {
            Store::init_on(Arc::new(disk.clone()), Path::new(DIR), SUBNET)
                .unwrap_or_else(|error| panic!("{what}: cannot reinitialise: {error}"));
            open(disk).unwrap()
        }
        Err(error) => panic!("{what}: {error}"),
    };
    let applied = recovered.applied.unwrap_or(0);
    let certified = recovered.certified.unwrap_or(0);
    assert!(applied >= acked.committed, "{what}: lost epoch {}", acked.committed);
    assert!(certified >= applied && certified <= acked.committing.max(acked.committed), "{what}");
    assert!(recovered.unapplied().count() <= 1, "{what}");
    model::compare(store.reader()).unwrap_or_else(|error| panic!("{what}: {error}"));
    model::compare_log(store.reader());

    assert!(recovered.item_seq_reserved >= acked.item_seq, "{what}: forgot item numbers");
    let scores = store.reader().local("scores").unwrap().unwrap_or_else(|| vec![0; 8]);
    assert!(scores >= acked.scores.to_be_bytes().to_vec(), "{what}: forgot the scores");

    let watermark = recovered.watermark.unwrap_or_else(|| panic!("{what}: no watermark"));
    assert!(watermark.epoch >= acked.begun, "{what}: forgot epoch {}", acked.begun);
    let SigningStatus::Whole { entries } = &recovered.standing else {
        panic!("{what}: mute after a mere crash: {:?}", recovered.standing);
    };
    if watermark.epoch == acked.begun {
        let found: Vec<_> = entries.iter().map(|e| (e.kind, e.bytes.clone())).collect();
        assert!(found.starts_with(&acked.records), "{what}: forgot a vote");
        let position = (watermark.round, watermark.step);
        assert!(position >= (acked.position.round, acked.position.step), "{what}: went back");
    }
    // The node then resumes and applies the remaining certified epochs.
    acked.position.round = watermark.round;
    acked.committed = applied;
    if recovered.applied.is_none() {
        store.commit_genesis(b"genesis".to_vec(), model::genesis()).unwrap();
    }
    for epoch in recovered.unapplied() {
        assert_eq!(store.reader().bundle(epoch).unwrap().unwrap(), model::bundle(epoch));
        store.commit_epoch(model::commit(epoch)).unwrap_or_else(|e| panic!("{what}: {e}"));
        acked.committed = epoch;
    }
    run_epochs(&mut store, acked, EPOCHS + 1).unwrap_or_else(|error| panic!("{what}: {error}"));
    model::compare(store.reader()).unwrap();
    model::compare_log(store.reader());
}

#[test]
fn no_power_loss_loses_acknowledged_data_or_prevents_a_restart() {
    let baseline = FaultyDisk::new();
    let acked = run(&baseline);
    assert_eq!(acked.committed, EPOCHS);
    assert_eq!(
        open(&baseline).unwrap().0.reader().complete_from(),
        Some(3),
        "no items were removed"
    );
    let operations = baseline.operations();
    assert!(operations > 100, "{operations} operations are too few to mean anything");
    let mut crashes = vec![Crash::LoseAll, Crash::TornAt(30)];
    if crate::SLOW {
        crashes.push(Crash::KeepAll);
        crashes.extend([0, 1, 100, 200].map(Crash::TornAt));
        crashes.extend((0..12).map(Crash::Seeded));
    }
    let (mut trials, mut in_between) = (0, 0);
    for operation in 0..=operations {
        for crash in crashes.iter().chain(&[Crash::Seeded(1_000 + operation)]) {
            let disk = FaultyDisk::new();
            disk.cut_power_at(operation);
            let mut acked = run(&disk);
            disk.crash(*crash);
            trials += 1;
            in_between += u32::from(acked.committing > acked.committed);
            restart(&disk, &mut acked, &format!("operation {operation}, {crash:?}"));
        }
    }
    assert!(in_between > 0, "no trial of {trials} died inside a commit");
}

/// A second crash during recovery must be as harmless as the first.
#[test]
fn a_crash_during_recovery_loses_nothing() {
    let baseline = FaultyDisk::new();
    run(&baseline);
    for operation in (0..baseline.operations()).step_by(5) {
        for second in 0..12 {
            let disk = FaultyDisk::new();
            disk.cut_power_at(operation);
            let mut acked = run(&disk);
            disk.crash(Crash::Seeded(operation));
            if !acked.init {
                continue;
            }
            disk.cut_power_at(disk.operations() + second);
            let _ = open(&disk).map(|(mut store, recovered)| {
                if recovered.applied.is_none() {
                    store.commit_genesis(b"genesis".to_vec(), model::genesis())?;
                }
                recovered.unapplied().try_for_each(|epoch| store.commit_epoch(model::commit(epoch)))
            });
            disk.crash(Crash::Seeded(second));
            restart(&disk, &mut acked, &format!("operations {operation} and {second}"));
        }
    }
}

/// A killed process leaves data that is readable but not durable. The next process resends it and
/// builds on it, so from then on it must survive a power loss.
#[test]
fn data_recovered_after_a_kill_survives_a_power_loss() {
    let baseline = FaultyDisk::new();
    run(&baseline);
    for operation in 0..=baseline.operations() {
        let disk = FaultyDisk::new();
        disk.cut_power_at(operation);
        let mut acked = run(&disk);
        disk.crash(Crash::Killed);
        if let Ok((mut store, found)) = open(&disk) {
            let watermark = found.watermark.unwrap();
            let SigningStatus::Whole { entries } = &found.standing else {
                panic!("mute: {operation}")
            };
            acked.records = entries.iter().map(|e| (e.kind, e.bytes.clone())).collect();
            acked.position =
                Position { round: watermark.round, step: watermark.step, ..Position::default() };
            (acked.init, acked.begun) = (true, watermark.epoch);
            acked.item_seq = found.item_seq_reserved;
            if found.applied.is_none() {
                store.commit_genesis(b"genesis".to_vec(), model::genesis()).unwrap();
            }
            acked.committed = found.applied.unwrap_or(0);
            for epoch in found.unapplied() {
                store.commit_epoch(model::commit(epoch)).unwrap();
                acked.committed = epoch;
            }
        }
        disk.crash(Crash::LoseAll);
        restart(&disk, &mut acked, &format!("killed at operation {operation}, then without power"));
    }
}

/// Shows that the crash check can fail: on a drive that ignores syncs, it detects lost writes.
#[test]
fn the_checker_detects_a_drive_that_ignores_syncs() {
    let baseline = FaultyDisk::new();
    run(&baseline);
    let trials = (0..baseline.operations()).step_by(3);
    let caught = trials.clone().filter(|operation| {
        let disk = FaultyDisk::new();
        Store::init_on(Arc::new(disk.clone()), Path::new(DIR), SUBNET).unwrap();
        disk.lie_about_syncs();
        disk.cut_power_at(disk.operations() + operation);
        let mut acked = Acked { init: true, ..Acked::default() };
        let Ok((mut store, _)) = open(&disk) else { return false };
        let _ = run_epochs(&mut store, &mut acked, EPOCHS);
        drop(store);
        disk.crash(Crash::Seeded(*operation));
        let found = std::panic::catch_unwind(move || restart(&disk, &mut acked, "lying drive"));
        found.is_err()
    });
    let caught = caught.count();
    assert!(caught * 2 > trials.count(), "caught only {caught}");
}

/// Replayed epochs are flushed in batches, so a power loss during a rebuild costs at most the last
/// batch.
#[test]
fn a_rebuild_resumes_from_the_last_batch_after_any_power_loss() {
    const LAST: u64 = 150;
    let lived = FaultyDisk::new();
    Store::init_on(Arc::new(lived.clone()), Path::new(DIR), SUBNET).unwrap();
    let (mut store, _) = open(&lived).unwrap();
    store.commit_genesis(b"genesis".to_vec(), model::genesis()).unwrap();
    for epoch in 1..=LAST {
        store.begin_epoch(epoch).unwrap();
        store.commit_epoch(model::commit(epoch)).unwrap();
    }
    drop(store);
    lived.remove(&Path::new(DIR).join("state.journal")).unwrap();
    lived.sync_dir(Path::new(DIR)).unwrap();
    for (until, kept) in [(0, 0), (1, 0), (63, 0), (64, 64), (127, 64), (149, 128), (LAST, LAST)] {
        let disk = lived.copy();
        let (mut store, found) = open(&disk).unwrap();
        assert_eq!((found.applied, found.certified), (None, Some(LAST)));
        store.commit_genesis(b"genesis".to_vec(), model::genesis()).unwrap();
        for epoch in 1..=until {
            store.commit_epoch(model::commit(epoch)).unwrap();
        }
        disk.crash(Crash::LoseAll);
        drop(store);
        let (mut store, found) = open(&disk).unwrap();
        assert_eq!(found.unapplied(), kept + 1..=LAST, "power loss after epoch {until}");
        for epoch in found.unapplied() {
            store.commit_epoch(model::commit(epoch)).unwrap();
        }
        model::compare(store.reader()).unwrap();
        model::compare_log(store.reader());
        store.begin_epoch(LAST + 1).unwrap();
    }
}

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use super::history::{Expected, Missing, check_history};
use super::*;
use crate::history::results::Record;
use crate::store::{EpochCommit, Store};

const SUBNET: [u8; 32] = [7; 32];
const SNAPSHOT: &str = "snapshots/00000000000000000192.snapshot";

fn segment(ordinal: u64) -> String {
    format!("certificates-{ordinal:08}.log")
}

fn results(first: u64) -> String {
    format!("results/{first:020}.log")
}

/// A store with the marker, the compacted segments 1 and 2, and three epochs in segment 3.
fn pruned_store() -> (tempfile::TempDir, Store) {
    let dir = tempfile::tempdir().unwrap();
    Store::init(dir.path(), SUBNET).unwrap();
    let (mut store, _) = Store::open(dir.path(), SUBNET).unwrap();
    store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
    store.put_peer([1; 32], 9, b"peer").unwrap();
    for epoch in 1..=195 {
        let results = vec![(0, b"row".to_vec())];
        let bundle = b"bundle".to_vec();
        store.commit_epoch(EpochCommit { epoch, bundle, results, ..Default::default() }).unwrap();
    }
    store.put_local("scores", b"scores").unwrap();
    store.put_fork(3, b"proof").unwrap();

    let reader = store.reader();
    reader.snapshots().write(192, &[b"part".to_vec()]).unwrap();
    // These payloads leave no padding, which has no checksum.
    reader.milestones.put([1, 2].map(|key| (key, vec![1; 212]))).unwrap();
    while store.log.compactor(None).compact(192, |_, _| Some(b"cut".to_vec())).unwrap().is_some() {}
    assert_eq!(reader.prune_log(65).unwrap(), 1);
    (dir, store)
}

fn missing(dir: &Path, expected: &Expected) -> Vec<Missing> {
    let paths =
        ["", "results", "snapshots"].map(|part| ReadOnlyDisk.list(&dir.join(part)).unwrap());
    let check = |path: PathBuf| {
        let name = path.strip_prefix(dir).unwrap();
        let length = path.metadata().unwrap().len();
        (name.into(), check_open_file(&File::open(&path).unwrap(), length, name, SUBNET).unwrap())
    };
    check_history(&paths.concat().into_iter().map(check).collect::<BTreeMap<_, _>>(), expected)
}

#[test]
fn every_flipped_byte_is_found() {
    let (dir, _store) = pruned_store();
    let dir = dir.path();
    let (expected, peers) = Expected::read(dir, SUBNET);
    assert_eq!(peers.unwrap(), [b"peer"]);
    assert_eq!(missing(dir, &expected), []);

    let fork = format!("fork-{:020}", 3);
    for name in
        [SNAPSHOT, &segment(0), &segment(3), &results(193), MILESTONES, "local-scores", &fork]
    {
        let damage = || check_file(dir, name.as_ref(), SUBNET).unwrap();
        assert_eq!(damage(), None, "{name}");

        let file = crate::files::disk::RealDisk.open(&dir.join(name)).unwrap();
        for (at, byte) in (0..).zip(fs::read(dir.join(name)).unwrap()) {
            file.write_at(at, &[byte ^ 1]).unwrap();
            // A larger length in the last record of the results looks like an unfinished write.
            let lost = [Missing::Results { first: 195, count: 1 }];
            assert!(damage().is_some() || missing(dir, &expected) == lost, "{name}, byte {at}");
            file.write_at(at, &[byte]).unwrap();
        }
    }
}

#[test]
fn only_a_growing_file_may_end_early() {
    let (dir, _store) = pruned_store();
    let closed = [segment(1), results(65)].map(|name| (name, Some(FileDamage::Truncated)));
    let growing = [segment(3), results(193), MILESTONES.into()].map(|name| (name, None));

    for (name, damage) in closed.into_iter().chain(growing) {
        let file = crate::files::disk::RealDisk.open(&dir.path().join(&name)).unwrap();
        // For a segment, this passes the start of its last record.
        let bytes = if name == results(65) { 100 } else { 150 };
        for _ in 0..bytes {
            file.truncate(file.size().unwrap() - 1).unwrap();
            assert_eq!(check_file(dir.path(), name.as_ref(), SUBNET).unwrap(), damage, "{name}");
        }
    }
}

#[test]
fn a_missing_file_is_found_unless_retention_deleted_it() {
    let (dir, mut store) = pruned_store();
    let dir = dir.path();
    for (name, lost) in [
        (segment(0), Missing::Segment(0)),
        (segment(1), Missing::Segment(1)),
        (segment(2), Missing::Segment(2)),
        (segment(3), Missing::LogEnd(195)),
        (results(65), Missing::Results { first: 65, count: 64 }),
        (results(193), Missing::Results { first: 193, count: 3 }),
        (RESULTS_DIR.into(), Missing::Results { first: 65, count: 131 }),
        (SNAPSHOT.into(), Missing::Snapshot(192)),
        (MILESTONES.into(), Missing::Milestones),
    ] {
        fs::rename(dir.join(&name), dir.join("aside")).unwrap();
        assert_eq!(missing(dir, &Expected::read(dir, SUBNET).0).first(), Some(&lost));
        fs::rename(dir.join("aside"), dir.join(&name)).unwrap();
    }

    let (before, _) = Expected::read(dir, SUBNET);
    store.prune_history(140).unwrap();
    assert!(!dir.join(results(65)).exists());
    assert_eq!(missing(dir, &before), []);
    assert_eq!(missing(dir, &Expected::read(dir, SUBNET).0), []);
}

#[test]
fn results_that_were_written_again_are_intact() {
    let (dir, mut store) = pruned_store();
    let name = results(65);
    let damage = || check_file(dir.path(), name.as_ref(), SUBNET).unwrap();
    crate::files::disk::RealDisk.open(&dir.path().join(&name)).unwrap().write_at(0, b"x").unwrap();
    assert_eq!(damage(), Some(FileDamage::Record(0)));

    store.results.put(&Record::new(65, None, Vec::new(), Vec::new()).unwrap()).unwrap();
    assert_eq!(damage(), None);
}

#[test]
fn results_count_as_expired_only_if_the_tables_and_the_setting_agree() {
    let (dir, mut store) = pruned_store();
    while store.prune_history(130).unwrap() > 0 {}
    drop(store);
    let expired = |kept| Expected::read(dir.path(), SUBNET).0.expired_before(kept);
    assert_eq!([0, 100, u64::MAX].map(expired), [130, 96, 0]);

    fs::remove_dir_all(dir.path().join("state")).unwrap();
    assert_eq!(expired(0), 0);
}

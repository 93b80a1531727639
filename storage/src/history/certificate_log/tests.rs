use std::assert_matches;

use segment::RECORD_HEADER_BYTES;

use super::*;
use crate::files::codec::hash;
use crate::files::faulty::{Crash, FaultyDisk};

const SUBNET: [u8; 32] = [7; 32];
/// Offsets of the format's low byte and of the hash in a segment header.
const FORMAT_AT: usize = 11;
const HASH_AT: usize = HEADER_BYTES - 32;

fn dir() -> PathBuf {
    PathBuf::from("/d")
}

fn path() -> PathBuf {
    path_of(&dir(), 0)
}

fn bundle(epoch: u64) -> Vec<u8> {
    vec![epoch as u8; 20 + epoch as usize]
}

/// The payload that replaces an epoch's bundle after compaction.
fn cut(epoch: u64) -> Vec<u8> {
    vec![epoch as u8; 3]
}

fn with_items(epoch: u64) -> Logged {
    Logged::Whole(bundle(epoch))
}

fn handle(disk: &FaultyDisk) -> Arc<dyn Disk> {
    Arc::new(disk.clone())
}

fn empty() -> FaultyDisk {
    let disk = FaultyDisk::new();
    CertificateLog::create(&handle(&disk), &dir(), &SUBNET).unwrap();
    disk
}

fn log_of(epochs: std::ops::RangeInclusive<u64>) -> FaultyDisk {
    segments_of(epochs, SEGMENT_EPOCHS)
}

fn segments_of(epochs: std::ops::RangeInclusive<u64>, length: u64) -> FaultyDisk {
    let disk = empty();
    let mut log = open_segments(&disk, length, None).unwrap();
    for epoch in epochs {
        log.append(epoch, &with_items(epoch)).unwrap();
        log.sync().unwrap();
    }
    disk
}

fn open(disk: &FaultyDisk, durable: Option<u64>) -> Result<CertificateLog, OpenError> {
    open_segments(disk, SEGMENT_EPOCHS, durable)
}

fn open_segments(
    disk: &FaultyDisk,
    length: u64,
    durable: Option<u64>,
) -> Result<CertificateLog, OpenError> {
    CertificateLog::open(&handle(disk), &dir(), &SUBNET, length, durable)
}

#[test]
fn epochs_read_back_over_several_segments_and_a_reopen() {
    let disk = log_of(1..=100);
    let log = open(&disk, Some(100)).unwrap();
    assert_eq!((log.first(), log.last()), (Some(1), Some(100)));
    let reader = log.reader();
    for epoch in 1..=100 {
        assert_eq!(reader.read(epoch).unwrap().unwrap(), with_items(epoch));
    }
    assert!(reader.read(0).unwrap().is_none() && reader.read(101).unwrap().is_none());
}

#[test]
fn a_log_may_begin_at_any_epoch_but_has_no_gaps() {
    let disk = log_of(40..=60);
    let mut log = open(&disk, None).unwrap();
    assert_eq!(log.first(), Some(40));
    assert_eq!(log.reader().read(57).unwrap().unwrap(), with_items(57));
    let refused = log.append(62, &with_items(62)).unwrap_err();
    assert_matches!(refused, StoreError::OutOfOrder { expected: 61, .. });
    let refused = log.append(60, &with_items(60)).unwrap_err();
    assert_matches!(refused, StoreError::OutOfOrder { expected: 61, .. });
}

#[test]
fn nothing_is_readable_before_its_sync() {
    let disk = log_of(1..=1);
    let mut log = open(&disk, None).unwrap();
    let reader = log.reader();
    log.append(2, &with_items(2)).unwrap();
    assert!(reader.read(2).unwrap().is_none());
    log.sync().unwrap();
    assert_eq!(reader.read(2).unwrap().unwrap(), with_items(2));
}

#[test]
fn a_flip_of_any_bit_of_a_log_known_to_be_durable_is_damage() {
    let disk = log_of(1..=3);
    let size = disk.content(&path()).unwrap().len();
    for byte in 0..size {
        for bit in 0..8 {
            let copy = disk.copy();
            assert!(copy.flip(&path(), byte, 1 << bit));
            let refused = open(&copy, Some(3)).unwrap_err();
            assert_matches!(refused, OpenError::Damaged { .. }, "byte {byte}: {refused}");
            let kept = copy.content(&path()).unwrap().len();
            assert_eq!(kept, size, "a damaged log must not be cut");
        }
    }
}

#[test]
fn a_bit_flip_before_the_last_record_is_damage_even_without_a_known_durable_epoch() {
    let disk = log_of(1..=3);
    let size = disk.content(&path()).unwrap().len();
    let last = size - RECORD_HEADER_BYTES - bundle(3).len();
    for byte in 0..last {
        let copy = disk.copy();
        assert!(copy.flip(&path(), byte, 4));
        let refused = open(&copy, None).unwrap_err();
        let damage = match refused {
            OpenError::Damaged { damage, .. } => damage,
            other => panic!("byte {byte}: {other}"),
        };
        let first = HEADER_BYTES + RECORD_HEADER_BYTES + bundle(1).len();
        let expected = match byte {
            _ if byte < HEADER_BYTES => Damage::Header,
            _ if byte < first => Damage::Record { epoch: 1, offset: HEADER_BYTES as u64 },
            _ => Damage::Record { epoch: 2, offset: first as u64 },
        };
        assert_eq!(damage, expected, "byte {byte}");
    }
    for byte in last..size {
        let copy = disk.copy();
        assert!(copy.flip(&path(), byte, 4));
        assert_eq!(open(&copy, None).unwrap().last(), Some(2), "byte {byte}");
    }
}

#[test]
fn a_tail_torn_at_any_byte_is_truncated_and_the_log_continues() {
    let intact = log_of(1..=2).content(&path()).unwrap();
    let longer = log_of(1..=3).content(&path()).unwrap();
    for kept in intact.len()..longer.len() {
        let torn = FaultyDisk::new();
        torn.plant(&path(), &longer[..kept]);
        let mut log = open(&torn, Some(2)).unwrap();
        assert_eq!(log.last(), Some(2));
        assert_eq!(torn.content(&path()).unwrap().len(), intact.len());
        log.append(3, &Logged::Whole(b"again".to_vec())).unwrap();
        log.sync().unwrap();
        torn.crash(Crash::LoseAll);
        let log = open(&torn, Some(3)).unwrap();
        assert_eq!(log.reader().read(3).unwrap().unwrap().bytes(), b"again");
    }
}

#[test]
fn a_record_copied_into_a_payload_does_not_pass_for_a_later_record() {
    let donor = log_of(1..=5).content(&path()).unwrap();
    let disk = log_of(1..=1);
    let mut log = open(&disk, None).unwrap();
    log.append(2, &Logged::Whole(donor[HEADER_BYTES..].to_vec())).unwrap();
    log.sync().unwrap();
    drop(log);
    let size = disk.content(&path()).unwrap();
    let second = HEADER_BYTES + RECORD_HEADER_BYTES + bundle(1).len();
    assert!(disk.flip(&path(), second + 5, 1), "{} bytes", size.len());
    assert_eq!(open(&disk, Some(1)).unwrap().last(), Some(1));
}

#[test]
fn damage_found_when_reading_names_the_epoch() {
    let disk = log_of(1..=20);
    let log = open(&disk, None).unwrap();
    let first = HEADER_BYTES + RECORD_HEADER_BYTES;
    assert!(disk.flip(&path(), first, 1));
    let refused = log.reader().read(1).unwrap_err();
    assert!(matches!(
        refused,
        StoreError::Damaged { damage: Damage::Record { epoch: 1, offset: 152 }, .. }
    ));
    assert!(log.reader().read(2).is_ok(), "other epochs stay readable");
}

#[test]
fn another_subnet_and_a_newer_format_give_distinct_errors() {
    let disk = log_of(1..=1);
    let refused = CertificateLog::open(&handle(&disk), &dir(), &[8; 32], 64, None).unwrap_err();
    assert_matches!(refused, OpenError::OtherSubnet { .. });
    let mut content = disk.content(&path()).unwrap();
    content[FORMAT_AT] = 5;
    let context = crate::files::codec::Context::new("ganglion storage certificate log header");
    let digest = hash(&context, &[&content[..HASH_AT]]);
    content[HASH_AT..HEADER_BYTES].copy_from_slice(&digest);
    disk.plant(&path(), &content);
    let refused = open(&disk, None).unwrap_err();
    assert_matches!(refused, OpenError::Newer { found: 5, known: 4, .. });
}

#[test]
fn accepts_a_bundle_at_the_size_limit_and_rejects_a_larger_one() {
    let disk = empty();
    let mut log = open(&disk, None).unwrap();
    let refused = log.append(1, &Logged::Whole(vec![0; BUNDLE_BYTES_MAX + 1])).unwrap_err();
    assert_matches!(refused, StoreError::TooLarge { .. });
    log.append(1, &Logged::Whole(vec![1; BUNDLE_BYTES_MAX])).unwrap();
    log.sync().unwrap();
    assert_eq!(open(&disk, Some(1)).unwrap().last(), Some(1));
}

/// A log of epochs 1 to 14 in segments of four.
fn segments() -> (FaultyDisk, CertificateLog) {
    let disk = segments_of(1..=14, 4);
    let log = open_segments(&disk, 4, Some(14)).unwrap();
    (disk, log)
}

fn compact(log: &CertificateLog, through: u64) -> Result<Vec<(u64, u64)>, StoreError> {
    let mut gone = Vec::new();
    while let Some(result) = log.compactor(None).compact(through, |epoch, bytes| {
        assert_eq!(bytes, bundle(epoch));
        Some(cut(epoch))
    })? {
        assert!(result.after < result.before, "{result:?}");
        gone.push(result.epochs);
    }
    Ok(gone)
}

/// Asserts that epochs up to `gone` have no items, and that the later ones up to `last` do.
fn assert_compacted_through(log: &CertificateLog, gone: u64, last: u64) {
    let reader = log.reader();
    assert_eq!(reader.range(), Some((1, last)));
    assert_eq!(reader.whole_from(), Some(gone + 1));
    for epoch in 1..=last {
        let expected = if epoch <= gone { Logged::Cut(cut(epoch)) } else { with_items(epoch) };
        assert_eq!(reader.read(epoch).unwrap(), Some(expected), "epoch {epoch}");
    }
}

#[test]
fn compaction_covers_full_segments_up_to_the_given_epoch_except_the_last() {
    let (disk, log) = segments();
    assert_eq!(compact(&log, 3).unwrap(), []);
    assert_eq!(compact(&log, 11).unwrap(), [(1, 4), (5, 8)]);
    assert_eq!(compact(&log, 11).unwrap(), [], "again");
    assert_compacted_through(&log, 8, 14);
    let mut log = open_segments(&disk, 4, Some(14)).unwrap();
    assert_compacted_through(&log, 8, 14);
    assert_eq!(compact(&log, 100).unwrap(), [(9, 12)]);
    for epoch in 15..=18 {
        log.append(epoch, &with_items(epoch)).unwrap();
        log.sync().unwrap();
    }
    assert_compacted_through(&log, 12, 18);
    assert_compacted_through(&open_segments(&disk, 4, Some(18)).unwrap(), 12, 18);
}

#[test]
fn an_existing_reader_sees_the_compacted_log() {
    let (_, log) = segments();
    let reader = log.reader();
    compact(&log, 4).unwrap();
    assert_eq!(reader.read(2).unwrap(), Some(Logged::Cut(cut(2))));
    assert_eq!(reader.whole_from(), Some(5));
}

#[test]
fn a_segment_is_unchanged_if_one_record_cannot_be_compacted() {
    let (disk, log) = segments();
    let left = log.compactor(None).compact(8, |epoch, _| (epoch != 3).then(|| cut(epoch)));
    assert_eq!(left.unwrap(), None);
    assert_compacted_through(&open_segments(&disk, 4, Some(14)).unwrap(), 0, 14);
}

#[test]
fn a_damaged_segment_is_not_rewritten() {
    let (disk, log) = segments();
    let at = HEADER_BYTES + RECORD_HEADER_BYTES;
    assert!(disk.flip(&path(), at, 1));
    let before = disk.content(&path());
    let refused = compact(&log, 8).unwrap_err();
    assert!(
        matches!(refused, StoreError::Damaged { damage: Damage::Record { epoch: 1, .. }, .. }),
        "{refused}"
    );
    assert_eq!(disk.content(&path()), before);
}

/// The hash chain also covers compacted segments, so a foreign or misplaced one is rejected.
#[test]
fn any_flip_in_a_compacted_log_or_a_segment_that_is_gone_or_foreign_is_damage() {
    let (disk, log) = segments();
    compact(&log, 8).unwrap();
    for ordinal in 0..4 {
        let size = disk.content(&path_of(&dir(), ordinal)).unwrap().len();
        for byte in 0..size {
            let copy = disk.copy();
            assert!(copy.flip(&path_of(&dir(), ordinal), byte, 4));
            let refused = open_segments(&copy, 4, Some(14)).unwrap_err();
            assert_matches!(refused, OpenError::Damaged { .. }, "{ordinal}, {byte}: {refused}");
        }
        let copy = disk.copy();
        copy.remove(&path_of(&dir(), ordinal)).unwrap();
        assert!(open_segments(&copy, 4, Some(14)).is_err(), "without {ordinal}");
    }
    let other = segments_of(1..=14, 4);
    let mut log = open_segments(&other, 4, Some(14)).unwrap();
    log.append(15, &with_items(15)).unwrap();
    let foreign = empty();
    let mut log = open_segments(&foreign, 4, None).unwrap();
    for epoch in 1..=14 {
        log.append(epoch, &Logged::Whole(vec![9; 5])).unwrap();
    }
    log.sync().unwrap();
    disk.plant(&path_of(&dir(), 1), &foreign.content(&path_of(&dir(), 1)).unwrap());
    assert!(open_segments(&disk, 4, Some(14)).is_err(), "a segment of another log");
}

/// Cuts the power at every operation of a compaction between appends. Every epoch must survive, and
/// epochs that were not due for compaction must keep their items.
#[test]
fn a_power_loss_at_any_point_of_compaction_loses_no_epoch() {
    let live = |disk: &FaultyDisk| -> (u64, Result<(), StoreError>) {
        let mut log = open_segments(disk, 4, Some(9)).unwrap();
        let mut last = 9;
        let mut go = || {
            for epoch in 10..=14 {
                log.append(epoch, &with_items(epoch))?;
                log.sync()?;
                last = epoch;
                compact(&log, epoch.saturating_sub(5))?;
            }
            Ok(())
        };
        let outcome = go();
        (last, outcome)
    };
    let done = segments_of(1..=9, 4);
    let before = done.operations();
    live(&done).1.unwrap();
    let operations = done.operations() - before;
    assert!(operations >= 20, "{operations}");
    let mut half_done = 0;
    // Operation 0 is the sync when the log is opened.
    for operation in 1..=operations {
        let kinds = [Crash::LoseAll, Crash::KeepAll, Crash::TornAt(30)];
        for crash in kinds.into_iter().chain((0..12).map(Crash::Seeded)) {
            let disk = segments_of(1..=9, 4);
            disk.cut_power_at(disk.operations() + operation);
            let (acked, _) = live(&disk);
            disk.crash(crash);
            let what = format!("operation {operation}, {crash:?}");
            let log = open_segments(&disk, 4, Some(acked));
            let log = log.unwrap_or_else(|error| panic!("{what}: {error}"));
            let last = log.last().unwrap();
            assert!(last >= acked && last <= 14, "{what}");
            let gone = log.reader().whole_from().unwrap() - 1;
            assert!(gone <= 8 && gone.is_multiple_of(4), "{what}: {gone}");
            half_done += u64::from(gone == 4);
            assert_compacted_through(&log, gone, last);
            compact(&log, 9).unwrap();
            assert_compacted_through(&open_segments(&disk, 4, Some(last)).unwrap(), 8, last);
        }
    }
    assert!(half_done > 20, "{half_done}");
}

/// A failed write or sync during compaction leaves the old file, and the log stays usable.
#[test]
fn a_disk_failure_during_compaction_loses_no_epoch() {
    for nth in 0..8 {
        for sync in [false, true] {
            let (disk, log) = segments();
            if sync {
                disk.fail_sync(nth)
            } else {
                disk.fail_write(nth)
            }
            let failed = compact(&log, 8).is_err();
            let reader = log.reader();
            let gone = reader.whole_from().unwrap() - 1;
            // A replaced segment counts as compacted only once its directory is synced.
            let is_unsynced = reader.read(gone + 1).unwrap() != Some(with_items(gone + 1));
            assert!(!is_unsynced || (failed && sync), "{nth}, {sync}");
            let replaced = if is_unsynced { gone + 4 } else { gone };
            for epoch in 1..=14 {
                let expected =
                    if epoch <= replaced { Logged::Cut(cut(epoch)) } else { with_items(epoch) };
                assert_eq!(reader.read(epoch).unwrap(), Some(expected), "epoch {epoch}");
            }
            disk.crash(Crash::LoseAll);
            let log = open_segments(&disk, 4, Some(14)).unwrap();
            let gone = log.reader().whole_from().unwrap() - 1;
            assert_compacted_through(&log, gone, 14);
            assert!(failed || gone == 8, "{nth}, {sync}");
            compact(&log, 8).unwrap();
            assert_compacted_through(&log, 8, 14);
        }
    }
}

/// Some of these snapshot syncs make up for the segments that they shorten, so sizes alone would
/// mislead.
#[test]
fn a_quick_open_and_a_repair_find_every_gap() {
    for (left, target) in [(30, 31), (30, 32), (30, 36), (32, 36), (29, 1_000), (1, 8)] {
        let disk = segments_of(1..=left, 4);
        let mut log = open_segments(&disk, 4, None).unwrap();
        assert_matches!(log.jump(left, &with_items(left)), Err(StoreError::OutOfOrder { .. }));
        log.jump(target, &Logged::Cut(cut(target))).unwrap();
        let last = target + 150;
        (target + 1..=last).for_each(|epoch| log.append(epoch, &with_items(epoch)).unwrap());
        log.sync().unwrap();
        let copy = PathBuf::from("/copy");
        rewrite(&handle(&disk), &dir(), 0, &copy, &SUBNET).unwrap();
        for (dir, quick) in [(dir(), true), (dir(), false), (copy, false)] {
            let options = OpenOptions { quick, ..OpenOptions::default() };
            let log = CertificateLog::open_with(&handle(&disk), &dir, &SUBNET, 4, options);
            let reader = log.unwrap().reader();
            assert_eq!(reader.runs(), [1..=left, target..=last]);
            assert_eq!(
                (reader.uncompacted_from(), reader.whole_from()),
                (Some(1), Some(target + 1))
            );
            for epoch in (1..=last).filter(|epoch| *epoch != target) {
                let expected = (epoch <= left || epoch > target).then(|| with_items(epoch));
                assert_eq!(reader.is_skipped(epoch), expected.is_none());
                assert_eq!(reader.read(epoch).unwrap(), expected);
            }
        }
    }
}

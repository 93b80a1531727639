//! Damages a log with compacted segments and a snapshot sync in seeded ways, and repairs it.

use std::path::Path;
use std::sync::Arc;

use ganglion_types::splitmix;

use super::*;
use crate::files::disk::Disk as _;
use crate::files::faulty::{Crash, FaultyDisk};
use crate::history::certificate_log::segment::{HEADER_BYTES, RECORD_HEADER_BYTES};

const PAYLOAD: usize = 40;
/// The epochs of each segment. The first two are compacted, and the fifth starts with a snapshot
/// sync.
const SEGMENTS: [(u64, u64); 7] = [(1, 4), (5, 8), (9, 12), (13, 14), (22, 24), (25, 28), (29, 31)];

fn paths(disk: &FaultyDisk) -> Paths {
    Paths { segment_epochs: 4, ..Paths::new(Arc::new(disk.clone()), Path::new("/n"), [7; 32]) }
}

fn open(paths: &Paths) -> Result<CertificateLog, crate::OpenError> {
    CertificateLog::open(&paths.disk, &paths.dir, &paths.subnet, 4, None)
}

fn written() -> FaultyDisk {
    let disk = FaultyDisk::new();
    let paths = paths(&disk);
    CertificateLog::create(&paths.disk, &paths.dir, &paths.subnet).unwrap();
    let mut log = open(&paths).unwrap();
    for epoch in SEGMENTS.into_iter().flat_map(|(first, last)| first..=last) {
        let bytes = vec![epoch as u8; PAYLOAD];
        match epoch {
            22 => log.jump(epoch, &Logged::Cut(bytes)).unwrap(),
            _ => log.append(epoch, &Logged::Whole(bytes)).unwrap(),
        }
    }
    log.sync().unwrap();
    while log.compactor(None).compact(8, |_, bytes| Some(bytes.to_vec())).unwrap().is_some() {}
    disk
}

/// Damages one segment, and returns the epochs whose records that touches.
fn damage(disk: &FaultyDisk, ordinal: usize, is_alone: bool, seed: &mut u64) -> Vec<u64> {
    let path = path_of(Path::new("/n"), ordinal as u64);
    let mut bytes = disk.content(&path).unwrap();
    let size = bytes.len();
    let record = RECORD_HEADER_BYTES + PAYLOAD;
    let at = splitmix::next(seed) as usize % size;
    let touched = match splitmix::next(seed) % 6 {
        0 => 0..size,
        1 => at..size,
        2 => at / record * record..size,
        3 => at..size.min(at + 200),
        _ => at..at + 1,
    };
    if touched.end == size {
        bytes.truncate(touched.start);
    } else {
        bytes[touched.clone()].iter_mut().for_each(|byte| *byte ^= 1);
    }
    disk.plant(&path, &bytes);
    if bytes.is_empty() {
        disk.remove(&path).unwrap();
        disk.sync_dir(Path::new("/n")).unwrap();
    }

    // A header that is lost with its first record can be inferred only from intact neighbours.
    let loses_all = !is_alone && touched.start < HEADER_BYTES && touched.end > HEADER_BYTES;
    let (first, last) = SEGMENTS[ordinal];
    let is_touched = |epoch: &u64| {
        let start = HEADER_BYTES + (epoch - first) as usize * record;
        loses_all || (touched.start < start + record && start < touched.end)
    };
    (first..=last).filter(is_touched).collect()
}

#[test]
fn a_repair_keeps_every_untouched_record_even_if_power_fails() {
    let original = written();
    for case in 0..1_500 {
        let mut seed = case;
        let disk = original.copy();
        let paths = paths(&disk);
        let mut damaged: Vec<usize> =
            (0..=case % 3).map(|_| splitmix::next(&mut seed) as usize % 7).collect();
        damaged.sort_unstable();
        damaged.dedup();
        let is_alone = damaged.len() == 1;
        let touched: Vec<u64> =
            damaged.iter().flat_map(|at| damage(&disk, *at, is_alone, &mut seed)).collect();

        disk.cut_power_at(disk.operations() + splitmix::next(&mut seed) % 40);
        let _ = patch(&paths);
        disk.crash(Crash::Seeded(case));
        patch(&paths).unwrap();
        assert_eq!(
            patch(&paths).unwrap(),
            [] as [PathBuf; 0],
            "case {case}: {damaged:?} {touched:?}"
        );

        let mut log = open(&paths)
            .unwrap_or_else(|error| panic!("case {case}: {damaged:?} {touched:?} {error}"));
        let lost = Backfill::open(&paths).unwrap().lost();
        for (ordinal, (first, last)) in SEGMENTS.into_iter().enumerate() {
            let path = path_of(&paths.dir, ordinal as u64);
            assert!(
                damaged.contains(&ordinal) || disk.content(&path) == original.content(&path),
                "case {case}: {ordinal} {damaged:?} {touched:?}"
            );
            for epoch in first..=last {
                match log.reader().read(epoch).unwrap() {
                    Some(record) if lost.range_of(epoch).is_none() => {
                        assert_eq!(record.bytes(), [epoch as u8; PAYLOAD], "case {case}")
                    }
                    _ => assert!(touched.contains(&epoch), "case {case}: {epoch} {touched:?}"),
                }
            }
        }

        // Nothing may claim that the items lead across the snapshot sync.
        let end = log.last().unwrap();
        let complete_from =
            log.reader().whole_from().max(lost.ranges().last().map(|lost| lost.end() + 1));
        assert!(end < 22 || complete_from > Some(22), "case {case}");
        (end + 1..end + 6).for_each(|epoch| log.append(epoch, &Logged::Whole(vec![1])).unwrap());
        log.sync().unwrap();
        assert_eq!(open(&paths).unwrap().last(), Some(end + 5), "case {case}");
    }
}

use std::assert_matches;
use std::future::Future;
use std::pin::pin;
use std::task::{Context, Poll, Waker};

use ganglion_types::CutId;

use super::*;
use crate::CutHead;
use crate::Effort;
use crate::outbox::{Cuts, Input, Next, Outbox, Pace, carry_out, test_support::MemoryFile};
use crate::outbox::{Reply, test_payload};

const SUBNET: SubnetId = SubnetId::new([1; 32]);

fn key(byte: u8) -> SigningKey {
    SigningKey::from_bytes(&[byte; 32])
}

fn open(file: &MemoryFile, byte: u8) -> io::Result<Embedded<MemoryFile>> {
    salted(file, byte, 5)
}

fn salted(file: &MemoryFile, byte: u8, salt: u8) -> io::Result<Embedded<MemoryFile>> {
    let salt = Digest::new([salt; 32]);
    Embedded::open(file.clone(), SUBNET, key(byte), salt, || 1_790_000_000_123)
}

/// Returns the result of a future that must be ready at once.
fn ready<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(value) => value,
        Poll::Pending => panic!("the future is not ready"),
    }
}

fn put(log: &Embedded<MemoryFile>, payload: AnchorPayload) -> Result<Prepared, AnchorError> {
    let prepared = ready(Anchor::prepare(log, &payload, &[], None))?;
    ready(Anchor::submit(log, &prepared))?;
    Ok(prepared)
}

#[test]
fn entries_are_chained_signed_and_found_by_epoch() {
    let file = MemoryFile::default();
    let log = open(&file, 1).unwrap();
    for (first, last) in [(1, 1), (2, 5), (6, 6), (7, 90)] {
        put(&log, test_payload(first, last)).unwrap();
    }
    let log = open(&file, 1).unwrap();
    let entries = log.reader().entries(0, 10).unwrap();
    assert!(entries.array_windows().all(|[a, b]| b.follows(a)));
    let find = |first, last| {
        let found = ready(log.find(SUBNET, Epoch::new(first)..=Epoch::new(last))).unwrap();
        found.iter().map(|found| found.payload.last().get()).collect::<Vec<_>>()
    };
    assert_eq!(find(3, 6), [6, 5]);
    assert_eq!(find(8, 8), [90]);
    assert_eq!(find(91, 99), [] as [u64; 0]);
    for entry in &entries {
        let verified = ready(log.verify(&entry.payload, &point(entry))).unwrap();
        assert_eq!(verified.time, Some(1_790_000_000));
    }
    let (earlier, other) = (point(&entries[0]), entries[1].payload);
    assert_matches!(ready(log.verify(&other, &earlier)), Err(AnchorError::Mismatch(_)));
}

#[test]
fn rejects_an_entry_with_any_byte_changed() {
    let file = MemoryFile::default();
    put(&open(&file, 1).unwrap(), test_payload(1, 3)).unwrap();
    let bytes = file.read(0, ENTRY_BYTES).unwrap();
    assert!(Entry::from_bytes(&bytes).is_some());
    for at in 0..ENTRY_BYTES {
        let mut changed = bytes.clone();
        changed[at] ^= 1;
        assert!(Entry::from_bytes(&changed).is_none(), "at {at}");
    }
}

#[test]
fn one_retained_entry_proves_a_rewrite() {
    let (first, second) = (MemoryFile::default(), MemoryFile::default());
    let log = open(&first, 1).unwrap();
    put(&log, test_payload(1, 1)).unwrap();
    put(&log, test_payload(2, 2)).unwrap();
    let remembered = log.reader().entries(1, 1).unwrap().remove(0);
    let again = open(&second, 1).unwrap();
    put(&again, test_payload(1, 1)).unwrap();
    put(&again, test_payload(2, 3)).unwrap();
    let shown = again.reader().entries(1, 1).unwrap().remove(0);
    assert!(Rewrite::of(&remembered, &shown).is_some());
    assert!(Rewrite::of(&remembered, &remembered).is_none());
    let other = open(&MemoryFile::default(), 2).unwrap();
    put(&other, test_payload(1, 1)).unwrap();
    let other = other.reader().entries(0, 1).unwrap().remove(0);
    assert!(
        Rewrite::of(&log.reader().entries(0, 1).unwrap()[0], &other).is_none(),
        "two witnesses"
    );
}

/// Losing a disk is not misbehaviour. The new log has a different salt.
#[test]
fn a_new_log_is_not_a_rewrite() {
    let (first, second) = (MemoryFile::default(), MemoryFile::default());
    let (old, new) = (salted(&first, 1, 5).unwrap(), salted(&second, 1, 6).unwrap());
    for epoch in 1..=3 {
        put(&old, test_payload(epoch, epoch)).unwrap();
        put(&new, test_payload(epoch, epoch)).unwrap();
    }
    let entries = |log: &Embedded<MemoryFile>| log.reader().entries(0, 9).unwrap();
    for earlier in entries(&old) {
        assert!(entries(&new).iter().all(|other| Rewrite::of(&earlier, other).is_none()));
    }
}

#[test]
fn append_is_atomic_under_power_loss() {
    for written in 0..=ENTRY_BYTES {
        let file = MemoryFile::default();
        let log = open(&file, 1).unwrap();
        put(&log, test_payload(1, 1)).unwrap();
        let next = test_payload(2, 2);
        let prepared = ready(Anchor::prepare(&log, &next, &[], None)).unwrap();
        file.cut_power_after(0, written);
        assert!(ready(Anchor::submit(&log, &prepared)).is_err());
        file.restore_power();
        let log = open(&file, 1).unwrap();
        let status = ready(Anchor::status(&log, &next, std::slice::from_ref(&prepared))).unwrap();
        assert_eq!(matches!(status, Status::Final(_)), written == ENTRY_BYTES, "{written}");
        ready(Anchor::submit(&log, &prepared)).unwrap();
        let entries = log.reader().entries(0, 9).unwrap();
        assert_eq!(entries.len(), 2, "resubmitting adds no entry");
    }
}

#[test]
fn rejects_conflicting_entries_and_another_hotkey_or_subnet() {
    let file = MemoryFile::default();
    let log = open(&file, 1).unwrap();
    let stale = ready(Anchor::prepare(&log, &test_payload(1, 1), &[], None)).unwrap();
    put(&log, test_payload(1, 2)).unwrap();
    assert_matches!(ready(Anchor::submit(&log, &stale)), Err(AnchorError::Stale(_)));
    let back = ready(Anchor::prepare(&log, &test_payload(1, 1), &[], None));
    assert_matches!(back, Err(AnchorError::Stale(_)));
    let same_end = test_payload(2, 2);
    let other = CutHead {
        subnet: SUBNET,
        epoch: Epoch::new(2),
        cut: CutId::new([0x99; 32]),
        result_root: same_end.result_root(),
        next_committee_root: same_end.next_committee_root(),
    };
    let other = AnchorPayload::new(&[other.cut], &other).unwrap();
    let status = ready(Anchor::status(&log, &other, &[]));
    assert_matches!(status, Err(AnchorError::Conflict(_)));
    assert!(open(&file, 2).is_err(), "another hotkey");
    assert!(Embedded::open(file, SubnetId::new([2; 32]), key(1), Digest::ZERO, || 0).is_err());
}

#[test]
fn entries_per_read_are_bounded() {
    let log = open(&MemoryFile::default(), 1).unwrap();
    for epoch in 1..=limits::ENTRIES as u64 + 5 {
        put(&log, test_payload(epoch, epoch)).unwrap();
    }
    assert_eq!(log.reader().entries(0, usize::MAX).unwrap().len(), limits::ENTRIES);
    assert_eq!(log.reader().entries(limits::ENTRIES as u64, usize::MAX).unwrap().len(), 5);
}

struct AllCuts;

impl Cuts for AllCuts {
    fn head(&self, epoch: Epoch) -> Option<CutHead> {
        let payload = test_payload(epoch.get(), epoch.get());
        Some(CutHead {
            subnet: SUBNET,
            epoch,
            cut: payload.last_cut(),
            result_root: payload.result_root(),
            next_committee_root: payload.next_committee_root(),
        })
    }
}

#[test]
fn logs_each_epoch_once_even_if_the_outbox_is_lost() {
    let (file, mut outbox_file) = (MemoryFile::default(), MemoryFile::default());
    let log = open(&file, 1).unwrap();
    for round in 1..=6_u64 {
        if round == 4 {
            outbox_file = MemoryFile::default();
        }
        let name = log.chain().clone();
        let mut outbox =
            Outbox::open(outbox_file.clone(), name, Epoch::GENESIS, Pace::default(), 1).unwrap();
        let mut input = Some(Input::Certified { epoch: Epoch::new(round * 10), rank: 0 });
        let mut clock = 0;
        while let Some(next) = input.take() {
            let next = outbox.step(clock, next).unwrap().1;
            if outbox.done() == Epoch::new(round * 10) {
                break;
            }
            input = Some(match next {
                Next::Ask(request) => {
                    let reply: Reply =
                        ready(carry_out(&log, &AllCuts, SUBNET, request, Effort::Quick));
                    Input::Answer(reply)
                }
                Next::Sleep(until) => {
                    clock = until.expect("work is pending");
                    Input::Wake
                }
            });
        }
    }
    let spans: Vec<(u64, u64)> = log
        .reader()
        .entries(0, 99)
        .unwrap()
        .iter()
        .map(|entry| (entry.payload.first().get(), entry.payload.last().get()))
        .collect();
    assert_eq!(spans, [(1, 10), (11, 20), (21, 30), (31, 40), (41, 50), (51, 60)]);
}

#[test]
fn a_pruned_log_keeps_its_numbers_and_its_chain() {
    let file = MemoryFile::default();
    let log = open(&file, 1).unwrap();
    log.reader().keep(Some(8));
    for epoch in 1..=50 {
        put(&log, test_payload(epoch, epoch)).unwrap();
        assert!(file.size().unwrap() <= 11 * ENTRY_BYTES as u64);
    }
    let log = open(&file, 1).unwrap();
    put(&log, test_payload(51, 51)).unwrap();
    let entries = log.reader().entries(0, 100).unwrap();
    assert!(entries.len() > 8 && entries.array_windows().all(|[a, b]| b.follows(a)));
    assert_eq!((entries.last().unwrap().number, log.reader().count()), (50, 51));
    let find =
        |epoch| ready(log.find(SUBNET, Epoch::new(epoch)..=Epoch::new(epoch))).unwrap().len();
    assert_eq!((find(3), find(45)), (0, 1));
}

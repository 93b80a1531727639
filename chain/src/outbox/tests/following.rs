//! Reading without paying, and the wait for a node's turn.

use std::assert_matches;

use ganglion_types::Epoch;

use super::super::record::parked_reason;
use super::super::record::tests::payload;
use super::super::{Input, Judged, Next, Outbox, Reply, Request, Truth};
use super::rules::{certified, found, open, step_outbox, submit_anchor};
use super::simulation::MemoryFile;
use crate::{AnchorError, Finality, Medium as _, Publisher, Reason, Status, limits};

fn anchor(first: u64, last: u64) -> Judged {
    let mut judged = found(1, Truth::Same, Finality::Final);
    judged.found.payload = payload(first, last);
    judged
}

/// Delivers `input`, which must cause a search, and returns the request that follows its `result`.
fn search(
    outbox: &mut Outbox<MemoryFile>,
    now: u64,
    input: Input,
    result: Result<Vec<Judged>, AnchorError>,
) -> Option<Request> {
    let request = step_outbox(outbox, now, input).1;
    assert_matches!(request, Some(Request::Find { .. }));
    step_outbox(outbox, now, Input::Answer(Reply::Found(result))).1
}

#[test]
fn a_node_without_a_key_clears_its_parked_state_and_never_parks_or_pays() {
    let refused = || Err(AnchorError::Refused(Reason::new("no key is set")));
    let file = MemoryFile::default();
    search(&mut open(&file, "c").unwrap(), 0, certified(9, 0), refused());
    assert!(parked_reason(&file.read(0, usize::MAX).unwrap()).is_some());

    let mut outbox = open(&file, "c").unwrap();
    outbox.set_read_only().unwrap();
    assert_eq!(search(&mut outbox, 0, certified(9, 0), Ok(Vec::new())), None);
    assert_eq!(search(&mut outbox, 60_000, Input::Wake, refused()), None);
    assert_eq!(parked_reason(&file.read(0, usize::MAX).unwrap()), None);

    search(&mut outbox, 120_000, Input::Wake, Ok(vec![anchor(4, 8)]));
    assert_eq!(outbox.done().get(), 8, "it cannot fill the gap, so it reads on");
}

#[test]
fn a_payer_fills_a_gap_unless_the_search_omitted_the_oldest_anchors() {
    let mut outbox = open(&MemoryFile::default(), "c").unwrap();
    let next = search(&mut outbox, 0, certified(9, 0), Ok(vec![anchor(4, 8)]));
    assert_matches!(next, Some(Request::Prepare { last, .. }) if last.get() == 3);

    let mut outbox = open(&MemoryFile::default(), "c").unwrap();
    let newest = (1..=5_000).rev().take(limits::FOUND).map(|epoch| anchor(epoch, epoch));
    assert_eq!(search(&mut outbox, 0, certified(5_000, 0), Ok(newest.collect())), None);
    assert_eq!(outbox.done().get(), 5_000);
}

#[test]
fn only_listed_publishers_spare_a_payment() {
    for (listed, pays) in [(9, false), (8, true)] {
        let mut outbox = open(&MemoryFile::default(), "c").unwrap();
        outbox.set_publishers(&[Publisher::new(&[listed; 20]).unwrap()]);
        let next = search(&mut outbox, 0, certified(3, 0), Ok(vec![anchor(1, 3)]));
        assert_eq!(matches!(next, Some(Request::Prepare { .. })), pays);
    }
}

#[test]
fn an_outage_pauses_the_wait_for_a_turn() {
    let mut outbox = open(&MemoryFile::default(), "c").unwrap();
    search(&mut outbox, 0, certified(1, 1), Ok(Vec::new()));
    search(&mut outbox, 30_000, Input::Wake, Ok(Vec::new()));
    search(&mut outbox, 60_000, Input::Wake, Err(AnchorError::Unreachable(Reason::new("down"))));
    assert_eq!(search(&mut outbox, 600_000, Input::Wake, Ok(Vec::new())), None);

    let next = search(&mut outbox, 630_000, Input::Wake, Ok(Vec::new()));
    assert_matches!(next, Some(Request::Prepare { .. }));
}

#[test]
fn a_read_is_retried_within_a_minute_whatever_the_back_off() {
    let mut outbox = open(&MemoryFile::default(), "c").unwrap();
    outbox.pace.back_off.1 = 300_000;
    let wait = Some(std::time::Duration::from_secs(300));
    let limited = AnchorError::RateLimited { wait, reason: Reason::new("later") };
    search(&mut outbox, 0, certified(1, 0), Err(limited));
    assert_eq!(outbox.step(0, Input::Wake).unwrap().1, Next::Sleep(Some(60_000)));
}

#[test]
fn a_stuck_transaction_does_not_hide_a_final_anchor_of_the_same_epochs() {
    let file = MemoryFile::default();
    let mut outbox = open(&file, "c").unwrap();
    submit_anchor(&mut outbox, 3);
    step_outbox(&mut outbox, 30_000, Input::Wake);
    let pending = Input::Answer(Reply::Status(Ok(Status::Pending)));
    search(&mut outbox, 30_000, pending, Ok(vec![anchor(1, 3)]));

    for outbox in [outbox, open(&file, "c").unwrap()] {
        assert_eq!((outbox.done().get(), outbox.flights().len()), (3, 0));
        assert!(outbox.history().all(|flight| flight.by.is_some()));
    }
}

#[test]
fn a_rewind_is_durable_and_stops_at_the_oldest_cut() {
    for (kept, floor, done) in [(1, 0, 3), (0, 0, 0), (1, 4, 4)] {
        let file = MemoryFile::default();
        let mut outbox = open(&file, "c").unwrap();
        search(&mut outbox, 0, certified(6, 0), Ok(vec![anchor(4, 6), anchor(1, 3)]));
        outbox.rewind(kept, Epoch::new(floor)).unwrap();

        let outbox = open(&file, "c").unwrap();
        assert_eq!((outbox.done().get(), outbox.history().count()), (done, kept));
    }
}

#[test]
fn an_anchor_ahead_of_a_syncing_node_delays_its_payment_once() {
    let ahead = Judged { truth: Truth::Unknown, ..anchor(1, 7) };
    let mut outbox = open(&MemoryFile::default(), "c").unwrap();
    assert_eq!(search(&mut outbox, 0, certified(3, 0), Ok(vec![ahead.clone()])), None);
    let next = search(&mut outbox, 60_000, Input::Wake, Ok(vec![ahead.clone()]));
    assert_matches!(next, Some(Request::Prepare { .. }));

    let mut outbox = open(&MemoryFile::default(), "c").unwrap();
    search(&mut outbox, 0, certified(3, 0), Ok(vec![ahead.clone()]));
    search(&mut outbox, 30_000, Input::Wake, Ok(vec![ahead.clone(), anchor(1, 3)]));
    let next = search(&mut outbox, 30_000, certified(4, 0), Ok(vec![ahead]));
    assert_matches!(next, Some(Request::Prepare { .. }));
}

#[test]
fn a_backup_is_not_parked_by_a_read_nor_held_once_another_pays() {
    let mut outbox = open(&MemoryFile::default(), "c").unwrap();
    search(&mut outbox, 0, certified(3, 1), Err(AnchorError::Refused(Reason::new("no tag"))));
    search(&mut outbox, 1_000, Input::Wake, Ok(Vec::new()));
    search(&mut outbox, 61_000, Input::Wake, Ok(Vec::new()));

    let too_dear = Reply::Prepared(Err(AnchorError::FeeCap { need: 2, cap: 1 }));
    step_outbox(&mut outbox, 61_000, Input::Answer(too_dear));
    assert!(outbox.needs_funds());

    search(&mut outbox, 91_000, Input::Wake, Ok(vec![anchor(2, 3)]));
    assert_eq!((outbox.needs_funds(), outbox.done().get()), (false, 3));
}

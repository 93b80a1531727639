//! The outbox with a chain that refuses replacements, or answers slowly.

use super::super::record::tests::payload;
use super::super::{Input, Reply, Request};
use super::rules::{certified, open, signed, step_outbox, submit_anchor};
use super::simulation::MemoryFile;
use crate::{AnchorError, ChainPoint, Prepared, Reason, Status};

const POINT: ChainPoint = ChainPoint { height: 1, block: [1; 32], index: 0, transaction: [2; 32] };

/// Refuses every submission for a minute, and returns the times of all preparations and
/// submissions.
fn refused_for_a_minute(expires: Option<u64>, shows_pool: bool) -> (Vec<u64>, Vec<u64>) {
    let mut outbox = open(&MemoryFile::default(), "c").unwrap();
    submit_anchor(&mut outbox, 1);
    let (mut prepared, mut submitted) = (Vec::new(), Vec::new());
    for now in (0..60_000).step_by(500) {
        let mut next = step_outbox(&mut outbox, now, Input::Wake).1;
        while let Some(request) = next {
            let reply = match request {
                Request::Status { .. } if shows_pool || prepared.is_empty() => {
                    Reply::Status(Ok(Status::Pending))
                }
                Request::Status { .. } => Reply::Status(Ok(Status::Absent)),
                Request::Prepare { .. } => {
                    prepared.push(now);
                    let bid = Prepared { expires, ..signed(0, 100 + u128::from(now)) };
                    Reply::Prepared(Ok((payload(1, 1), bid)))
                }
                Request::Submit(_) => {
                    submitted.push(now);
                    Reply::Submitted(Err(AnchorError::Underpriced(Reason::new("1014"))))
                }
                Request::Find { .. } => Reply::Found(Ok(Vec::new())),
                Request::Cost { .. } => panic!("nothing is final"),
            };
            next = step_outbox(&mut outbox, now, Input::Answer(reply)).1;
        }
    }
    (prepared, submitted)
}

#[test]
fn a_refused_replacement_is_followed_by_a_wait() {
    for (expires, shows_pool) in [(Some(9), true), (Some(9), false), (None, true), (None, false)] {
        let (prepared, submitted) = refused_for_a_minute(expires, shows_pool);
        assert!(submitted.array_windows().all(|[a, b]| b - a >= 5_000), "{submitted:?}");
        assert_eq!(prepared.len() == 1, expires.is_some(), "{prepared:?}");
        // A transaction that the pool may have dropped is resubmitted.
        assert_eq!(submitted.len() == 1, expires.is_some() && shows_pool, "{submitted:?}");
    }
}

/// Each answer takes longer than the poll interval, and an epoch is certified meanwhile, so the
/// outbox is never idle. An anchor is final 30 s after it was made.
#[test]
fn slow_chain_starves_no_request_and_restart_polls_the_newest_anchor_first() {
    let file = MemoryFile::default();
    let mut outbox = open(&file, "c").unwrap();
    let (mut next, mut prepared) = (step_outbox(&mut outbox, 0, certified(1, 0)).1, 0);
    for step in 1.. {
        let now = step * 2_000;
        let request = next.unwrap_or_else(|| step_outbox(&mut outbox, now, Input::Wake).1.unwrap());
        if step > 200 && matches!(request, Request::Submit(_)) {
            break;
        }
        let reply = match request {
            Request::Find { .. } => Reply::Found(Ok(Vec::new())),
            Request::Prepare { first, last, .. } => {
                prepared += 1;
                Reply::Prepared(Ok((payload(first.get(), last.get()), signed(step, 100))))
            }
            Request::Submit(_) => Reply::Submitted(Ok(())),
            Request::Status { attempts, .. } if attempts[0].nonce + 15 < step => {
                Reply::Status(Ok(Status::Final(POINT)))
            }
            Request::Status { .. } => Reply::Status(Ok(Status::Included(POINT))),
            Request::Cost { .. } => Reply::Cost(Ok(1)),
        };
        step_outbox(&mut outbox, now, certified(step + 1, 0));
        next = step_outbox(&mut outbox, now, Input::Answer(reply)).1;
    }
    assert!(prepared >= 20 && outbox.spent() + 6 >= prepared, "{} of {prepared}", outbox.spent());

    let mut outbox = open(&file, "c").unwrap();
    let newest = outbox.flights().last().unwrap().payload;
    assert!(outbox.flights().len() > 1);
    let first = step_outbox(&mut outbox, 0, Input::Wake).1;
    assert!(
        matches!(first, Some(Request::Status { payload, .. }) if payload == newest),
        "{first:?}"
    );
}

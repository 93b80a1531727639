//! Requests that are never answered.

use ganglion_p2p::{Event, RequestError, limits, refused};
use ganglion_types::proto;
use ganglion_types::proto::response::Response;
use ganglion_watchdog::WATCHDOG;

use crate::support::requests::{answer, blob, pair, response};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_in_flight_are_bounded_and_unanswered_ones_are_refused() {
    let (mut a, mut b) = pair().await;
    let count = limits::OUTBOUND_PEER_MAX + 8;
    for number in 0..count {
        a.handle.request(b.hotkey(), blob(u64::try_from(number).unwrap())).unwrap();
    }
    let (mut busy, mut late) = (0, 0);
    for _ in 0..count {
        let result = a
            .event("a response", |event| match event {
                Event::Response { result, .. } => Some(result),
                _ => None,
            })
            .await;
        match result {
            Err(RequestError::Busy) => busy += 1,
            Err(RequestError::Refused { code: refused::UNANSWERED, .. }) => late += 1,
            other => panic!("{other:?}"),
        }
    }
    // The exchange of peer records may have used one of the request slots.
    assert!([8, 9].contains(&busy) && late == count - busy, "{busy} busy, {late} late");
    // The expired requests still reached the node, but responding now has no effect.
    answer(&mut b, response(Response::Blob(proto::BlobPart::default()))).await;
    let pending = a.handle.ask(b.hotkey(), blob(1000), WATCHDOG);
    let serve = async {
        loop {
            let part = response(Response::Blob(proto::BlobPart::default()));
            let (_, request) = answer(&mut b, part).await;
            if request == blob(1000) {
                return;
            }
        }
    };
    let (got, ()) = tokio::join!(pending, serve);
    assert!(got.is_ok(), "{got:?}");
}

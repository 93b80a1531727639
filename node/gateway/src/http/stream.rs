//! Server-sent event responses, with keep-alives for idle streams.

use std::task::Poll;
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderValue, header};
use axum::response::Response;
use futures::{Stream, StreamExt as _};
use tokio::time::{Instant, MissedTickBehavior, interval_at};

/// Keep-alive interval. A stream that was idle between two ticks sends a keep-alive, so no pause
/// exceeds twice this. Proxies close connections that are idle for 30 s or more.
const TICK: Duration = Duration::from_secs(5);

/// Builds a streaming response. Each item of `events` must consist of complete events. If
/// `is_silent` is set, the first keep-alive is sent immediately.
pub(super) fn response(
    is_silent: bool,
    keep_alive: &'static [u8],
    events: impl Stream<Item = Vec<u8>> + Send + 'static,
) -> Response {
    let mut events = Box::pin(events);
    let mut has_sent = false;
    let mut ticks =
        interval_at(Instant::now() + if is_silent { Duration::ZERO } else { TICK }, TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let kept_alive = futures::stream::poll_fn(move |context| {
        if let Poll::Ready(next) = events.poll_next_unpin(context) {
            has_sent |= next.as_ref().is_some_and(|bytes| !bytes.is_empty());
            return Poll::Ready(next);
        }
        while ticks.poll_tick(context).is_ready() {
            if !std::mem::take(&mut has_sent) {
                return Poll::Ready(Some(keep_alive.to_vec()));
            }
        }
        Poll::Pending
    });
    let mut response = Response::new(Body::from_stream(kept_alive.map(Ok::<_, !>)));
    let headers = response.headers_mut();
    let kind = HeaderValue::from_static("text/event-stream; charset=utf-8");
    headers.insert(header::CONTENT_TYPE, kind);
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    // Disables response buffering in nginx.
    headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    response
}

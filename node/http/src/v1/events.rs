//! `GET /v1/events`: the node's status as server-sent events.
//!
//! While any stream is open, one task polls the view and renders each event once for all streams. A
//! slow reader skips to the latest event, so nothing queues, and the driver never waits for a reader.

use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::Duration;

use axum::Extension;
use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderName, header};
use axum::response::{IntoResponse as _, Response};
use futures::StreamExt as _;
use ganglion_api::states::Phase;
use ganglion_base::lock;
use ganglion_runtime::status::view::Snapshot;
use ganglion_types::Epoch;
use tokio::sync::{Semaphore, watch};
use tokio::time::{Instant, sleep};

use super::status::status;
use crate::access::Access;
use crate::{ApiError, App, Shared, guard, listen};

/// Maximum number of streams for each of full and public access, if the open-file limit allows.
const STREAMS_MAX: usize = 512;
const POLL: Duration = Duration::from_millis(250);
/// Longest time between events. Clients use it to notice a dead connection.
const HEARTBEAT: Duration = Duration::from_secs(4);

/// One event, rendered for full and for public access.
type Rendered = [Bytes; 2];

/// The open streams.
#[derive(Debug)]
pub(crate) struct Events {
    permits: [Arc<Semaphore>; 2],
    source: Mutex<Source>,
}

#[derive(Debug)]
enum Source {
    Idle,
    Polling(watch::Sender<Rendered>),
    Closed,
}

impl Events {
    pub(crate) fn new() -> Self {
        let streams = STREAMS_MAX.min(listen::callers_max() / 4);
        let permits = [(); 2].map(|()| Arc::new(Semaphore::new(streams)));
        Self { permits, source: Mutex::new(Source::Idle) }
    }

    /// Ends all streams, which would otherwise delay the server's shutdown.
    pub(crate) fn close(&self) {
        *self.source() = Source::Closed;
    }

    fn source(&self) -> MutexGuard<'_, Source> {
        lock(&self.source)
    }
}

/// Streams the node's status: at once, when the epoch or phase changes, and at least every 5 seconds.
#[utoipa::path(
    get, path = "/events", operation_id = "events", tag = "node",
    responses((
        status = 200,
        description = "Server-sent events named `status`, each with the JSON of `/v1/status`. A slow \
                       reader gets only the latest one.",
        body = String,
        content_type = "text/event-stream"
    ))
)]
pub(crate) async fn get(
    State(app): Shared,
    Extension(access): Extension<Access>,
    request: Request,
) -> Result<Response, ApiError> {
    let kind = usize::from(access.is_public());
    let permit = Arc::clone(&app.events.permits[kind]).try_acquire_owned();
    let permit = permit.map_err(|_| ApiError::busy("too many event streams; poll /v1/status"))?;
    let events = subscribe(&app).ok_or_else(|| ApiError::busy("the node is stopping"))?;
    let guards =
        (permit, guard::connection(&request).map(|connection| connection.slot.begin_call()));
    let later = futures::stream::unfold((events, guards), move |(mut events, guards)| async move {
        events.changed().await.ok()?;
        let event = events.borrow_and_update()[kind].clone();
        Some((event, (events, guards)))
    });
    let stream = futures::stream::iter([render(&app, access)]).chain(later);
    let headers = [
        (header::CONTENT_TYPE, "text/event-stream"),
        (header::CACHE_CONTROL, "no-store"),
        // Without this, nginx holds events back until its buffer is full.
        (HeaderName::from_static("x-accel-buffering"), "no"),
    ];
    Ok((headers, Body::from_stream(stream.map(Ok::<_, !>))).into_response())
}

fn subscribe(app: &Arc<App>) -> Option<watch::Receiver<Rendered>> {
    let shown = app.context.view.read(progress);
    let mut source = app.events.source();
    match &*source {
        Source::Closed => None,
        Source::Polling(sender) => Some(sender.subscribe()),
        Source::Idle => {
            let (sender, receiver) = watch::channel(Rendered::default());
            *source = Source::Polling(sender);
            tokio::spawn(poll(Arc::downgrade(app), shown));
            Some(receiver)
        }
    }
}

/// The parts of the status whose change is reported at once.
type Progress = (Epoch, Phase, Option<u32>, bool);

fn progress(now: &Snapshot) -> Progress {
    (now.state.epoch(), now.phase.clone(), now.round, now.halted.is_some())
}

/// Publishes status events until the last stream ends. The reference is weak because `App` keeps
/// the store open.
async fn poll(app: Weak<App>, mut shown: Progress) {
    let mut sent = Instant::now();
    loop {
        sleep(POLL).await;
        let Some(app) = app.upgrade() else { return };
        let current = app.context.view.read(progress);
        let is_due = std::mem::replace(&mut shown, current.clone()) != current
            || sent.elapsed() >= HEARTBEAT;
        let accesses = [Access::Full, Access::Public { playground: false }];
        let event = is_due.then(|| accesses.map(|access| render(&app, access)));
        let mut source = app.events.source();
        let Source::Polling(sender) = &*source else { return };
        if sender.is_closed() {
            *source = Source::Idle;
            return;
        }
        if let Some(event) = event {
            sender.send_replace(event);
            sent = Instant::now();
        }
    }
}

fn render(app: &App, access: Access) -> Bytes {
    // JSON escapes line breaks, so the data is one line.
    let json = serde_json::to_string(&status(app, access)).unwrap_or_default();
    format!("event: status\ndata: {json}\n\n").into()
}

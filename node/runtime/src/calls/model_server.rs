//! A miner's model server.
//!
//! The node sends users' calls to it directly, which avoids a hop through the worker process and
//! lets a slow client block only its own call. Round tasks go through the worker.
//!
//! # Protecting the round
//!
//! If no task of a round ends for a while, the node ends some users' calls with `busy`. `T` is the
//! time for the batch.
//!
//! * If the server's number of slots is unknown, it acts after `T/4`. It ends all but 16 of the
//!   calls that have waited `T/4`, at least 2 s, for their first output, and their gateways fail
//!   over. Until the batches are done, at most 16 may wait.
//! * If the number is known, it acts after `T/2`. It ends the calls older than `T/2`: all of them
//!   if there is one slot, and otherwise those that ask for several choices. It also ends as many
//!   as run beyond the capacity, those without a guarantee first.
//!
//! A guaranteed call without output is spared for 4 s, and always on a server of unknown size.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use ganglion_gateway::admission::Admission;
use ganglion_gateway::wire::Failure;
use ganglion_openai::{Description, Server, ServerError, ServerErrorKind};
use ganglion_packs::ServerOptions;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};

use super::outbound::Outbound;
use super::server_health::Traffic;

const LOG: &str = "ganglion::calls";
/// Intervals between requests for the server's description: `RETRY_INTERVAL` while the server is down,
/// otherwise `REFRESH_INTERVAL`.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
const REFRESH_INTERVAL: Duration = Duration::from_secs(15);
/// Interval at which a running round checks whether users' calls are blocking it.
const GUARD_EVERY: Duration = Duration::from_millis(250);
/// Minimum time that a call may wait for its first output before a round can evict it.
const FIRST_OUTPUT_WAIT_MIN: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(crate) struct ModelServer {
    pub(crate) options: ServerOptions,
    pub(super) server: Server,
    pub(super) traffic: Traffic,
    /// The server's most recent description of its model, after the subnet's name for that model.
    described: RwLock<Option<(String, Arc<Description>)>>,
    /// Notified when the subnet asks for another model.
    outdated: Notify,
    /// Number of batches being answered. `answers` counts all round tasks that have finished.
    batches: AtomicUsize,
    answers: AtomicU64,
}

impl ModelServer {
    pub(crate) fn new(options: ServerOptions) -> Result<Arc<Self>, String> {
        let (traffic, described, batches, answers) = Default::default();
        Ok(Arc::new(Self {
            server: options.open()?,
            options,
            traffic,
            described,
            outdated: Notify::new(),
            batches,
            answers,
        }))
    }

    pub(super) fn described(&self) -> Option<Arc<Description>> {
        let described = self.described.read().unwrap_or_else(PoisonError::into_inner);
        described.as_ref().map(|(_, described)| Arc::clone(described))
    }

    /// Drops the description unless it is that of `model`: after a switch or a revision, a server
    /// with several models must not answer with the former one.
    pub(super) fn follow(&self, model: &str) {
        let mut described = self.described.write().unwrap_or_else(PoisonError::into_inner);
        if described.take_if(|(former, _)| former != model).is_some() {
            self.outdated.notify_one();
        }
    }

    /// Refreshes the server's description periodically. Outages are reported by `server_health`,
    /// not here.
    pub(super) async fn watch(self: Arc<Self>, outbound: Arc<Outbound>) {
        while ganglion_openai::Route::ALL
            .iter()
            .any(|route| route.task() == outbound.call_state().subnet.task)
        {
            let call_state = outbound.call_state();
            self.follow(&call_state.subnet.model);
            // Like the worker, keep using the current model when the server adds another.
            let known = self.described();
            let preferred = known.as_ref().map_or(&call_state.subnet.model, |known| &known.model);
            let request = self.server.describe(self.options.model.as_deref(), preferred);
            let Ok(Ok(described)) = timeout(REFRESH_INTERVAL, request).await else {
                sleep(RETRY_INTERVAL).await;
                continue;
            };
            *self.described.write().unwrap_or_else(PoisonError::into_inner) =
                Some((call_state.subnet.model.clone(), Arc::new(described)));
            let _ = timeout(REFRESH_INTERVAL, self.outdated.notified()).await;
        }
    }

    /// Maps a server error to the failure that the caller receives. If the server is at fault, also
    /// logs the error for the operator and requests a health check.
    pub(super) fn failure(&self, error: &ServerError) -> Failure {
        let failure = match error.kind {
            ServerErrorKind::Busy => return Failure::Busy,
            ServerErrorKind::Invalid => return Failure::Invalid,
            ServerErrorKind::ContextLength => return Failure::ContextLength,
            ServerErrorKind::Unreachable
            | ServerErrorKind::Loading
            | ServerErrorKind::Unauthorized => Failure::NotReady,
            _ => Failure::Failed,
        };
        self.traffic.failed();
        tracing::warn!(target: LOG, url = self.server.url(), %error, "the model server failed a call");
        failure
    }

    /// Records that a round task has finished. A failure also requests a health check.
    pub(crate) fn answered(&self, succeeded: bool) {
        self.answers.fetch_add(1, Relaxed);
        if !succeeded {
            self.traffic.failed();
        }
    }

    /// Evicts users' calls that block a batch due at `deadline`. Runs until the future is dropped.
    ///
    /// The slots reserved for rounds usually prevent such blocking. But a server of unknown
    /// capacity may queue round tasks behind users' calls, a server with a single slot has none to
    /// reserve, and a call for several choices may occupy the reserved slots.
    pub(crate) async fn guard_round(&self, admission: &Admission, deadline: Instant) -> ! {
        struct Running<'a>(&'a ModelServer, &'a Admission);
        impl Drop for Running<'_> {
            fn drop(&mut self) {
                if self.0.batches.fetch_sub(1, Relaxed) == 1 {
                    self.1.relax();
                }
            }
        }

        self.batches.fetch_add(1, Relaxed);
        let _running = Running(self, admission);

        let began = Instant::now();
        let time = deadline.saturating_duration_since(began);
        let slots = self.described().and_then(|described| self.options.known_capacity(&described));
        let mut seen = self.answers.load(Relaxed);
        let mut progress_at = began;
        loop {
            sleep(GUARD_EVERY).await;
            let answers = self.answers.load(Relaxed);
            if answers != seen {
                seen = answers;
                progress_at = Instant::now();
            }

            match (slots, progress_at.elapsed()) {
                (None, delay) if delay > time / 4 => {
                    admission.evict_waiting((time / 4).max(FIRST_OUTPUT_WAIT_MIN))
                }
                (Some(slots), delay) if delay > time / 2 => {
                    admission.evict_running(time / 2, slots > 1)
                }
                _ => {}
            }
        }
    }
}

//! Starts a scoring queue for each track, and hands it the rounds' batches.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use ganglion_consensus::ledger::TrackState;
use ganglion_subnet::Input;
use ganglion_types::TrackId;
use ganglion_types::marking::AUTHORS;
use ganglion_worker::{WorkerError, WorkerHandle};
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::Instant;

use super::batch::{OpenBatch, ScoredBatch};
use super::host::serve;
use crate::rounds::jobs::{CALL_BYTES, JobContext};
use crate::status::view::View;

/// A batch to score, and where to send the result.
pub(super) type Request = (OpenBatch, oneshot::Sender<ScoredBatch>);

/// A failed attempt to make the validator's own tasks on one track.
#[derive(Clone, Debug)]
pub(super) struct FailedDraw {
    pub(super) began: Instant,
    pub(super) error: WorkerError,
}

/// What the queue's task needs to start.
pub(super) struct Setup {
    pub(super) track: TrackId,
    pub(super) accounts_file: Option<PathBuf>,
    pub(super) view: View,
    /// Shared with [`ScoringQueue`].
    pub(super) went_down: Arc<AtomicBool>,
    pub(super) excused_until: watch::Sender<Option<Instant>>,
}

/// A handle to the task.
#[derive(Clone, Debug)]
pub(in crate::rounds::jobs) struct ScoringQueue {
    requests: mpsc::Sender<Request>,
    draws: watch::Sender<Option<FailedDraw>>,
    /// Whether a call has taken the scorer down since it last began to make tasks.
    went_down: Arc<AtomicBool>,
    /// Until when a lost round may be a miner's fault, so that it does not age the scores.
    excused_until: watch::Receiver<Option<Instant>>,
    /// The track's own budget, so that its stalled calls hold up no other track.
    call_bytes: Arc<Semaphore>,
    task: AbortHandle,
}

impl JobContext {
    /// Starts a queue for each new track, and ends those of retired ones.
    pub(in crate::rounds::jobs) fn update_queues(&mut self, tasks: &mut JoinSet<()>) {
        for track in TrackState::all(&self.state) {
            if track.is_active() {
                self.scoring.entry(track.id).or_insert_with(|| {
                    let setup = Setup {
                        track: track.id,
                        accounts_file: self.workers.records_file(track.id),
                        view: self.view.clone(),
                        went_down: Arc::default(),
                        excused_until: watch::Sender::new(None),
                    };
                    ScoringQueue::spawn(setup, tasks)
                });
            } else if let Some(queue) = self.scoring.remove(&track.id) {
                queue.task.abort();
            }
        }
    }

    /// Returns the excuse for the round that begins now, if a miner may be to blame for its loss.
    pub(in crate::rounds::jobs) fn excuse(&self) -> Option<Input> {
        let excused = self.scoring.iter().filter(|(_, queue)| queue.is_excused());
        let tracks: Vec<_> = excused.map(|(track, _)| *track).collect();
        if tracks.len() == self.scoring.len() {
            return Some(Input::RoundExcused);
        }
        (!tracks.is_empty()).then_some(Input::TracksExcused(tracks))
    }
}

impl ScoringQueue {
    /// Adds the task to `tasks`.
    fn spawn(setup: Setup, tasks: &mut JoinSet<()>) -> Self {
        let (requests, receiver) = mpsc::channel(1 + AUTHORS);
        let (draws, last_draw) = watch::channel(None);
        let went_down = Arc::clone(&setup.went_down);
        let excused_until = setup.excused_until.subscribe();
        let task = tasks.spawn(serve(setup, receiver, last_draw));
        let call_bytes = Arc::new(Semaphore::new(CALL_BYTES as usize));
        Self { requests, draws, went_down, excused_until, call_bytes, task }
    }

    fn is_excused(&self) -> bool {
        self.excused_until.borrow().is_some_and(|until| Instant::now() < until)
    }

    /// Reports that making the validator's own tasks failed, which may show damage to the scorer.
    pub(in crate::rounds::jobs) fn fail_draw(&self, began: Instant, error: WorkerError) {
        self.draws.send_replace(Some(FailedDraw { began, error }));
    }

    /// Scores a batch by its deadline. Returns `None` if the node is stopping.
    pub(super) async fn score(&self, mut batch: OpenBatch) -> Option<ScoredBatch> {
        if batch.context.has_tracks() {
            batch.context.call_bytes = Arc::clone(&self.call_bytes);
        }
        let (reply, scored) = oneshot::channel();
        self.requests.send((batch, reply)).await.ok()?;
        scored.await.ok()
    }

    /// Gives a scorer that went down half of the time until `deadline` to return. Otherwise a fast
    /// miner could delay the tasks until only it can answer them.
    pub(in crate::rounds::jobs) async fn await_recovery(
        &self,
        worker: &WorkerHandle,
        deadline: Instant,
    ) -> Result<(), WorkerError> {
        if self.went_down.load(Ordering::Relaxed) {
            worker.ready(deadline.saturating_duration_since(Instant::now()) / 2).await?;
            self.went_down.store(false, Ordering::Relaxed);
        }
        Ok(())
    }
}

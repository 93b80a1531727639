//! A validator's jobs before scoring: makes the round's tasks, and fetches each miner's answers.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use ganglion_api::worker_params;
use ganglion_base::units::show_seconds;
use ganglion_services::rounds::Cause;
use ganglion_subnet::JobId;
use ganglion_types::marking::AUTHORS;
use ganglion_types::{Digest, Epoch, Hotkey, Payload, Role, limits};
use ganglion_worker::{WorkerError, WorkerHandle};
use tokio::time::Instant;

use super::{CALL_BYTES, JobContext, SHARED_BYTES, call_concurrency, feature_conflict};
use crate::bundles::{Audience, Bundle, BundleWriter, FetchError, SpoolError, Wanted};

/// The values from which a worker generates a round's tasks.
#[derive(Clone, Copy, Debug)]
pub(super) struct Draw {
    pub(super) seed: Digest,
    pub(super) round: u32,
    /// The number of tasks.
    pub(super) count: u32,
}

/// A round's tasks, and the answers that were fetched for them.
#[derive(Debug)]
pub(super) struct RoundTasks {
    job: JobId,
    /// The epoch in which the tasks were made. The scorer is told this one.
    pub(super) epoch: Epoch,
    /// `false` for another validator's tasks, which the round report does not cover.
    pub(super) is_own: bool,
    pub(super) inputs: Arc<Bundle>,
    pub(super) secrets: Arc<Bundle>,
    answers: Mutex<BTreeMap<Hotkey, Bundle>>,
}

impl RoundTasks {
    pub(super) fn new(
        job: JobId,
        epoch: Epoch,
        is_own: bool,
        inputs: Arc<Bundle>,
        secrets: Bundle,
    ) -> Self {
        Self { job, epoch, is_own, inputs, secrets: Arc::new(secrets), answers: Mutex::default() }
    }

    pub(super) fn answers(&self) -> MutexGuard<'_, BTreeMap<Hotkey, Bundle>> {
        self.answers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Debug, thiserror::Error)]
pub(super) enum MakeError {
    #[error(transparent)]
    Worker(#[from] WorkerError),
    #[error(transparent)]
    Spool(#[from] SpoolError),
    #[error("{0}")]
    Conflict(&'static str),
}

impl JobContext {
    /// Generates the round's tasks and returns their inputs as payloads. The list is empty on
    /// failure.
    pub(super) async fn make_tasks(
        &self,
        job: JobId,
        draw: Draw,
        deadline: Instant,
    ) -> Vec<Payload> {
        // Free the spool space of the previous round's bundles first.
        self.made().clear();
        let Some(worker) = self.workers.scorer() else {
            self.worker_problem();
            return Vec::new();
        };
        self.view.set_worker(worker);
        worker.configure(self.state.task_params().map(worker_params));
        let made = async {
            self.scoring.await_recovery(worker, deadline).await?;
            let (inputs, secrets) = self.draw(worker, draw, deadline).await?;
            let payloads = self.publishable_tasks(&inputs).await.map_err(SpoolError::from)?;
            // A competition's tasks stay secret until their round ends, since new entries can join it.
            if !self.is_competition() {
                self.blobs.bundles.set_samples(Arc::clone(&inputs));
            }
            self.store_tasks(RoundTasks::new(job, self.epoch(), true, inputs, secrets));
            self.report(|round| round.made(draw.count));
            self.workers.service().follow(&self.state);
            self.workers.service().round_began.notify_one();
            Ok(payloads)
        };
        made.await.unwrap_or_else(|error| {
            self.report_no_tasks(&error);
            // A competition's unfinished round may hold the space that these tasks need.
            if matches!(error, MakeError::Spool(_))
                && let Ok(Some(history)) = self.history.try_lock().as_deref_mut()
            {
                history.abandon();
            }
            Vec::new()
        })
    }

    /// Has the worker generate tasks from a seed, and returns the bundles of inputs and of secrets.
    /// A worker that supports task ranges is asked for chunks that fit the memory budget.
    pub(super) async fn draw(
        &self,
        worker: &WorkerHandle,
        draw: Draw,
        deadline: Instant,
    ) -> Result<(Arc<Bundle>, Bundle), MakeError> {
        let Draw { seed, round, count } = draw;
        call_concurrency(worker, deadline).await?;
        if let Some(conflict) = feature_conflict(worker, self.state.hyperparameters()) {
            return Err(MakeError::Conflict(conflict));
        }
        // Tasks are regenerated within their own epoch, so a marking validator passes the same
        // epoch as their author did.
        let worker = worker.in_epoch(self.epoch().get());
        let each = worker.payloads().input + worker.payloads().secret();
        let step = if worker.makes_task_ranges() { CALL_BYTES as usize / each } else { usize::MAX };
        let step = u32::try_from(step).unwrap_or(count).max(1);
        let spool = &self.blobs.bundles.spool;
        let writer =
            || BundleWriter::new(spool, count as usize, spool.share(4 * self.batches_scored()));
        let mut inputs = writer();
        let mut secrets = writer();
        for start in (0..count).step_by(step as usize) {
            let range = start..count.min(start.saturating_add(step));
            let tasks = worker.make_tasks_until(*seed.as_bytes(), round.into(), range, deadline);
            for (number, task) in (start as usize..).zip(tasks.await?) {
                inputs.put(number, task.input).await?;
                secrets.put(number, task.secret).await?;
            }
        }
        Ok((Arc::new(inputs.finish()), secrets.finish()))
    }

    async fn publishable_tasks(&self, inputs: &Arc<Bundle>) -> std::io::Result<Vec<Payload>> {
        if !self.task().uses_bundles() {
            return self.as_blobs(inputs, SHARED_BYTES).await;
        }
        Ok(inputs.inline(limits::BUNDLES_INLINE_BYTES).await?.unwrap_or_else(|| {
            vec![self.blobs.bundles.offer(self.epoch(), Arc::clone(inputs), Audience::Participants)]
        }))
    }

    fn report_no_tasks(&self, error: &MakeError) {
        let (cause, message) = match error {
            MakeError::Worker(WorkerError::NotReady { .. }) => return self.worker_problem(),
            MakeError::Worker(WorkerError::Timeout { .. }) => {
                let time = show_seconds(self.schedule().commit);
                let message = format!(
                    "make_task was too slow: tasks must be made, sent and answered within {time}"
                );
                (Cause::NoTasks, message)
            }
            MakeError::Worker(error) => (
                Cause::NoTasks,
                format!("make_task failed: {}. See the node's log", error.detail()),
            ),
            MakeError::Conflict(conflict) => {
                (Cause::ScorerFailed, format!("this validator makes no tasks: {conflict}"))
            }
            MakeError::Spool(error) => (
                Cause::Storage,
                format!("the tasks cannot be stored: {error}. Free some disk space"),
            ),
        };
        self.problem(cause, message);
    }

    /// Returns the number of task batches that share the spool in one round.
    fn batches_scored(&self) -> usize {
        if self.is_marking() { 1 + AUTHORS } else { 1 }
    }

    pub(super) fn made(&self) -> MutexGuard<'_, Vec<Arc<RoundTasks>>> {
        self.made.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stores generated tasks until the next round starts.
    pub(super) fn store_tasks(&self, made: RoundTasks) {
        self.made().push(Arc::new(made));
    }

    /// Returns the tasks that `job` generated, if they belong to the current round.
    pub(super) fn tasks_of(&self, job: JobId) -> Option<Arc<RoundTasks>> {
        self.made().iter().rfind(|made| made.job == job).cloned()
    }

    /// Fetches a miner's bundle of answers for scoring. Returns each answer's digest and size, or
    /// an empty list on failure.
    pub(super) async fn fetch_answers(
        &self,
        made: JobId,
        miner: Hotkey,
        digest: Digest,
        size: u64,
        deadline: Instant,
    ) -> Vec<Payload> {
        let Some(made) = self.tasks_of(made) else { return Vec::new() };
        let miners =
            self.state.participants().filter(|(_, member)| member.role == Role::Miner).count();
        let wanted = Wanted {
            peer: miner,
            digest,
            size,
            count: made.inputs.index.count(),
            limit: self.task().output_limit() as usize,
            // Answers get half of the spool. The other half is for tasks and secrets.
            allowance: self.blobs.bundles.spool.share(2 * miners * self.batches_scored()),
            deadline,
        };
        let fetched = async {
            let bundle = self.fetcher.fetch(wanted).await?;
            let outputs = self.digests(&bundle).await.map_err(SpoolError::from)?;
            made.answers().insert(miner, bundle);
            Ok(outputs)
        };
        fetched.await.unwrap_or_else(|error: FetchError| {
            if made.is_own {
                self.report(|round| round.miner_problem(&miner, error.to_string()));
            }
            if let FetchError::Spool(error) = error {
                let message =
                    format!("a miner's answers cannot be stored: {error}. Free some disk space");
                self.problem(Cause::Storage, message);
            }
            Vec::new()
        })
    }

    pub(super) async fn digests(&self, bundle: &Bundle) -> std::io::Result<Vec<Payload>> {
        let mut outputs = Vec::with_capacity(bundle.index.count());
        for task in 0..bundle.index.count() {
            let _reserved = self.reserve(bundle.len(task)).await;
            let bytes = bundle.read(task).await?;
            let digest = Digest::new(*blake3::hash(&bytes).as_bytes());
            let size = bytes.len() as u64;
            outputs.push(if size == 0 { Payload::EMPTY } else { Payload::Blob { digest, size } });
        }
        Ok(outputs)
    }
}

//! A miner's job: answers the tasks of one validator.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::{StreamExt as _, stream};
use ganglion_base::lock;
use ganglion_base::units::{show_bytes, show_seconds};
use ganglion_consensus::ledger::TrackState;
use ganglion_subnet::Caller;
use ganglion_types::{Epoch, Payload};
use ganglion_worker::protocol::Caller as WorkerCaller;
use ganglion_worker::{INPUT_LABEL, WorkerError, WorkerHandle, track_input};
use tokio::sync::OwnedRwLockReadGuard;
use tokio::time::{Instant, timeout_at};

use super::lateness::Timing;
use super::shares::{RoundStart, Share};
use super::{JobContext, call_concurrency};
use crate::rounds::blobs::BatchReader;
use crate::rounds::bundles::{Bundle, BundleWriter, FetchError, Wanted};
use crate::rounds::report::{Cause, Outcome};

/// One validator's tasks.
struct Batch<'a> {
    caller: &'a Caller,
    /// The caller as the worker sees it, whose address is costly to encode for each task.
    worker_caller: WorkerCaller,
    share: Share<'a>,
    /// The number of tasks, and of calls that the worker runs at once.
    count: usize,
    concurrency: usize,
    inputs: &'a [Payload],
    /// The inputs, if they came as a bundle.
    bundle: Option<Bundle>,
    deadline: Instant,
    /// The time that was left when the batch and its bundle had arrived.
    left: Duration,
    /// Read guard on `JobContext::batches`, held until one of this batch's tasks crashes the
    /// worker. Its remaining tasks then wait for the batches that have not crashed the worker.
    priority_guard: Mutex<Option<OwnedRwLockReadGuard<()>>>,
    crashed: AtomicBool,
}

/// Divisor applied to an input's size when it is charged against the budget of bytes in flight.
/// Inputs are charged less than a scorer's answers, because a model may need large batches and each
/// call carries only one input.
const INPUT_DISCOUNT: usize = 8;

/// Why a task has no answer.
enum Failure {
    Worker(WorkerError),
    Crash(String),
    Input(String),
    Storage(String),
    Late,
    /// The task was left out, to protect those of other validators.
    LeftOut(String),
    /// The task arrived too late for the model.
    Delayed(String),
}

impl JobContext {
    /// Answers a validator's batch of tasks, and returns the answers that are ready by `deadline`.
    pub(super) async fn answer_batch(
        &self,
        caller: &Caller,
        inputs: &[Payload],
        deadline: Instant,
    ) -> Vec<Payload> {
        let bundled = Payload::bundle_of(inputs).is_some();
        let count = if bundled { self.task().batch_size as usize } else { inputs.len() };
        self.report(|round| round.received(count));

        let Some(worker) = self.workers.running() else {
            self.failed(count, Failure::Worker(WorkerError::Stopped));
            return Vec::new();
        };
        let worker = &worker.in_epoch(self.epoch().get());

        let registered_at = self.state.participant(caller.uid).map(|member| member.registered_at);
        let validator = (caller.uid.get(), registered_at.map_or(0, Epoch::get));
        let share = self.shares.open(validator, self.round_start(worker, deadline));
        if self.shares.take_blockage() {
            self.unblock(worker);
        }
        let Some(share) = share else {
            let why = "because one of them recently crashed or blocked the worker";
            self.failed(count, left_out(caller, why));
            return Vec::new();
        };

        let mut answers = BundleWriter::new(&self.blobs.bundles.spool, count, self.allowance());
        let mut batch = Batch {
            caller,
            worker_caller: worker_caller(caller),
            share,
            count,
            concurrency: 1,
            inputs,
            bundle: None,
            deadline,
            left: Duration::ZERO,
            priority_guard: Mutex::new(Arc::clone(&self.batches).try_read_owned().ok()),
            crashed: AtomicBool::new(false),
        };

        match self.prepare(worker, &mut batch).await {
            Ok(()) => tokio::select! {
                () = self.answer_all(worker, &batch, &mut answers) => {}
                never = self.guard_round(deadline) => match never {},
            },
            Err(failure) => self.failed(count, failure),
        }

        drop(batch);
        self.publishable(answers.finish(), deadline).await.unwrap_or_else(|error| {
            self.problem(Cause::Storage, format!("the answers cannot be read back: {error}"));
            Vec::new()
        })
    }

    /// Restarts the worker unless the last round's call ends soon. Batches wait for that.
    fn unblock(&self, worker: &WorkerHandle) {
        let Ok(exclusive) = Arc::clone(&self.scorer_lock).try_write_owned() else { return };
        let unblocked = worker.clone().unblock();
        tokio::spawn(async move {
            unblocked.await;
            drop(exclusive);
        });
    }

    fn round_start(&self, worker: &WorkerHandle, deadline: Instant) -> RoundStart {
        let permitted = self.state.participants().filter(|(_, member)| member.permit);
        RoundStart {
            epoch: self.epoch().get(),
            stakes: permitted
                .map(|(uid, member)| ((uid.get(), member.registered_at.get()), member.stake.get()))
                .collect(),
            is_blocked: worker.has_overdue_call(),
            is_disturbed: self.was_disturbed(),
            window: deadline.saturating_duration_since(Instant::now()),
        }
    }

    async fn guard_round(&self, deadline: Instant) -> ! {
        match self.workers.model_server() {
            Some(model) => model.guard_round(self.workers.admission(), deadline).await,
            None => std::future::pending().await,
        }
    }

    pub(super) fn validators(&self) -> usize {
        self.state.participants().filter(|(_, member)| member.permit).count().max(1)
    }

    /// Returns the spool allowance for one bundle. A miner stores two per validator: inputs and
    /// answers.
    fn allowance(&self) -> u64 {
        self.blobs.bundles.spool.share(2 * self.validators())
    }

    /// Fetches the inputs and waits until the worker is ready.
    async fn prepare(&self, worker: &WorkerHandle, batch: &mut Batch<'_>) -> Result<(), Failure> {
        let own = self.view.read(|now| now.uid()).map(|uid| TrackState::of_miner(&self.state, uid));
        if own.is_some_and(|track| !track.is_active()) {
            let message = "this miner's track is retired. Choose another with `ganglion set-track`";
            return Err(Failure::Input(message.into()));
        }
        if own.is_some_and(|track| track.name() != worker.track().as_deref()) {
            return Err(Failure::Input("this miner is still moving to its track".into()));
        }

        let count = batch.count;
        if let Some((digest, size)) = Payload::bundle_of(batch.inputs) {
            let deadline = batch.deadline;
            let wanted = Wanted {
                peer: batch.caller.hotkey,
                digest,
                size,
                count,
                limit: worker.payloads().input,
                allowance: self.allowance(),
                deadline,
            };
            // Waiting for an unreachable validator until the deadline would put the commit, and so
            // the answers to all others, at the mercy of one lost packet.
            let schedule = self.schedule();
            let margin = Duration::from_millis(schedule.commit_deadline - schedule.commit);
            let left = deadline.saturating_duration_since(Instant::now());
            let fetch = self.fetcher.fetch_starting_by(wanted, deadline - margin.min(left / 4));
            batch.bundle = Some(fetch.await.map_err(|error| match error {
                FetchError::Spool(error) => Failure::Storage(error.to_string()),
                error => batch.input_failure(&error),
            })?);
        }

        batch.left = batch.deadline.saturating_duration_since(Instant::now());
        drop(timeout_at(batch.deadline, self.scorer_lock.read()).await.map_err(|_| Failure::Late)?);
        let in_flight = call_concurrency(worker, batch.deadline).await.map_err(Failure::Worker)?;
        batch.concurrency = in_flight - 1;
        Ok(())
    }

    async fn answer_all(
        &self,
        worker: &WorkerHandle,
        batch: &Batch<'_>,
        answers: &mut BundleWriter,
    ) {
        let reader =
            &BatchReader::new(batch.inputs, batch.caller.hotkey, &self.network, batch.deadline);

        let mut timing = Timing {
            window: Duration::from_millis(self.schedule().commit),
            left: batch.left,
            ..Timing::default()
        };

        let calls = stream::iter(0..batch.count).map(|task| async move {
            let started = Instant::now();
            // A validator that is slow to serve an input must not hold a turn meanwhile.
            let input = timeout_at(batch.deadline, batch.blob_input(reader, task)).await;
            let fetching = started.elapsed();
            let answer = match input.unwrap_or(Err(Failure::Late)) {
                Ok(input) => {
                    timeout_at(batch.deadline, self.answer_task(worker, batch, task, input)).await
                }
                Err(failure) => Ok(Err(failure)),
            };
            (task, answer.unwrap_or(Err(Failure::Late)), fetching, started.elapsed())
        });
        // One call waits in the worker's queue, and one more for its turn, so that this batch
        // competes for every free slot.
        let mut calls = calls.buffer_unordered(batch.concurrency + 2);
        while let Some((task, answer, fetching, total)) = calls.next().await {
            timing.fetching += fetching;
            timing.answering += total.saturating_sub(fetching);
            if let Some(model) = self.workers.model_server() {
                model.answered(answer.is_ok());
            }

            let stored = match answer {
                Ok(bytes) => answers
                    .put(task, bytes)
                    .await
                    .map_err(|error| Failure::Storage(error.to_string())),
                Err(Failure::Late | Failure::Worker(WorkerError::Timeout { .. })) => {
                    timing.late += 1;
                    continue;
                }
                Err(failure) => Err(failure),
            };
            match stored {
                Ok(()) => {
                    timing.answered += 1;
                    self.report(|round| round.count(Outcome::Answered, 1));
                }
                Err(failure) => self.failed(1, failure),
            }
        }

        if timing.late > 0 {
            self.failed(timing.late, batch.lateness(&timing));
        }
    }

    async fn answer_task(
        &self,
        worker: &WorkerHandle,
        batch: &Batch<'_>,
        task: usize,
        mut input: Vec<u8>,
    ) -> Result<Vec<u8>, Failure> {
        let deadline = batch.deadline;
        if Instant::now() >= deadline {
            return Err(Failure::Late);
        }

        if batch.crashed.load(Ordering::Relaxed) {
            drop(self.batches.write().await);
        }
        let _turn = batch.share.turn(batch.concurrency, task + 1 == batch.count, deadline).await;
        let bytes = batch.bundle.as_ref().map_or(0, |all| all.len(task));
        let _reserved = self.reserve(bytes / INPUT_DISCOUNT).await;

        if let Some(bundle) = &batch.bundle {
            input = bundle.read(task).await.map_err(|error| Failure::Storage(error.to_string()))?;
        }
        let input = track_input(input, worker.track().as_deref()).ok_or_else(|| {
            let uid = batch.caller.uid;
            Failure::Input(format!("validator uid {uid} made no tasks for this miner's track"))
        })?;

        let caller = batch.worker_caller.clone();
        worker.forward_until(input, Some(caller), deadline).await.map_err(|error| match error {
            WorkerError::NotJson { .. } | WorkerError::TooLarge { what: INPUT_LABEL, .. } => {
                batch.input_failure(&error)
            }
            WorkerError::WentDown { reason } => {
                batch.crashed.store(true, Ordering::Relaxed);
                batch.share.crashed();
                lock(&batch.priority_guard).take();
                Failure::Crash(format!(
                    "the worker went down on a task of validator uid {}: {reason}. See the node's log",
                    batch.caller.uid
                ))
            }
            error => Failure::Worker(error),
        })
    }

    /// Returns whether an external call crashed or blocked the worker within the last epoch length.
    fn was_disturbed(&self) -> bool {
        let offence = self.workers.running().and_then(WorkerHandle::last_outside_offence);
        offence.is_some_and(|at| at.elapsed() < Duration::from_millis(self.schedule().epoch))
    }

    /// Counts tasks without an answer, and reports the cause.
    fn failed(&self, tasks: usize, failure: Failure) {
        let (outcome, cause, message) = match failure {
            Failure::Late
            | Failure::Worker(WorkerError::Timeout { .. } | WorkerError::NotReady { .. })
                if self.was_disturbed() =>
            {
                let message = "answers were late because an external task crashed or blocked the worker; its caller is throttled. See the node's log";
                (Outcome::Late, Cause::Late, message.into())
            }
            Failure::Worker(WorkerError::NotReady { .. } | WorkerError::Stopped) => {
                self.report(|round| round.count(Outcome::Failed, tasks));
                return self.worker_problem();
            }
            Failure::Late | Failure::Worker(WorkerError::Timeout { .. }) => {
                let time = show_seconds(self.schedule().commit);
                let message = format!(
                    "answers were late: the model has {time} for all tasks of all validators. Use a faster model, or let it handle more calls concurrently"
                );
                (Outcome::Late, Cause::Late, message)
            }
            Failure::Worker(WorkerError::TooLarge { bytes, bytes_max, .. }) => {
                let size = show_bytes(bytes as u64);
                let message = format!(
                    "an answer was too large: {size} as JSON, and this subnet's max_output_bytes is {bytes_max}. Return a smaller answer"
                );
                (Outcome::TooLarge, Cause::TooLarge, message)
            }
            Failure::Delayed(message) => (Outcome::Late, Cause::InputUnavailable, message),
            Failure::LeftOut(message) => (Outcome::Late, Cause::Late, message),
            Failure::Crash(message) => (Outcome::Failed, Cause::WorkerDown, message),
            Failure::Worker(error) => {
                let message =
                    format!("the model raised an error: {}. See the node's log", error.detail());
                (Outcome::Failed, Cause::Exception, message)
            }
            Failure::Input(message) => (Outcome::Failed, Cause::InputUnavailable, message),
            Failure::Storage(error) => {
                let message = format!("a bundle cannot be stored: {error}. Free some disk space");
                (Outcome::Failed, Cause::Storage, message)
            }
        };
        self.report(|round| round.count(outcome, tasks));
        self.problem(cause, message);
    }
}

fn worker_caller(caller: &Caller) -> WorkerCaller {
    WorkerCaller {
        hotkey: caller.hotkey.to_string(),
        uid: Some(caller.uid.get()),
        stake: caller.stake,
        permit: caller.permit,
    }
}

fn left_out(caller: &Caller, why: &str) -> Failure {
    Failure::LeftOut(format!("tasks of validator uid {} were left out {why}", caller.uid))
}

impl Batch<'_> {
    /// Returns a task's input, or nothing if it is in the bundle.
    async fn blob_input(&self, reader: &BatchReader<'_>, task: usize) -> Result<Vec<u8>, Failure> {
        if self.bundle.is_some() {
            return Ok(Vec::new());
        }
        if Instant::now() >= self.deadline {
            return Err(Failure::Late);
        }
        reader.read(task).await.map_err(|error| self.input_failure(&error))
    }

    /// Returns the reason for this batch's late answers.
    fn lateness(&self, timing: &Timing) -> Failure {
        if timing.is_delivery_at_fault() {
            let [had, window] = [timing.model_time(), timing.window]
                .map(|time| show_seconds(u64::try_from(time.as_millis()).unwrap_or(u64::MAX)));
            return Failure::Delayed(format!(
                "the tasks of validator uid {} arrived slowly, which left the model {had} of {window}. \
                 If this happens with all validators, check this node's connection",
                self.caller.uid
            ));
        }
        if self.share.is_yielding {
            return left_out(self.caller, "because they recently kept the model busy, and go last");
        }
        if self.share.is_small {
            return left_out(
                self.caller,
                "because time was short, and it has under 5 % of the stake",
            );
        }
        Failure::Late
    }

    fn input_failure(&self, error: &dyn std::error::Error) -> Failure {
        Failure::Input(format!(
            "the tasks of validator uid {} could not be read: {error}. If this happens with all \
             validators, check this node's connection",
            self.caller.uid
        ))
    }
}

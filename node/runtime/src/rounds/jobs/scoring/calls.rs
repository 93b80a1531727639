//! Makes the calls that the queue asks for, and tells its host how they go.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use ganglion_subnet::queue::{Answer, Fault, Outcome};
use ganglion_worker::{Assessed, ForkEvent, ForkScore, WorkerHandle, WorkerInfo};
use tokio::sync::{Mutex, mpsc, oneshot};
use tokio::time::Instant;

use super::batch::{OpenBatch, ScoreError};
use super::canary::Canary;

/// News about one call.
pub(super) enum Event {
    Started,
    /// The result of `score`, for all of the call's answers.
    Assessed(Assessed),
    Forked(Vec<ForkScore>),
    Ended(Outcome, Option<ScoreError>),
}

/// The tasks that a forking scorer has been given.
#[derive(Default)]
pub(super) struct KeptTasks {
    /// Its reply to `hello`, which tells one process from the next.
    process: Option<Arc<WorkerInfo>>,
    epoch: u64,
    keys: BTreeSet<u64>,
}

/// One call that is under way.
pub(super) struct Caller {
    pub(super) id: u64,
    pub(super) worker: WorkerHandle,
    pub(super) limit: Duration,
    pub(super) events: mpsc::Sender<(u64, Event)>,
}

impl Caller {
    async fn send(&self, event: Event) {
        // The host has ended if this fails.
        let _ = self.events.send((self.id, event)).await;
    }

    /// Runs `work`, and reports how it ended.
    async fn report(&self, work: impl Future<Output = Result<(), ScoreError>>) {
        let mut state = self.worker.state();
        state.mark_unchanged();
        let error = work.await.err();
        let outcome = match &error {
            None => Outcome::Done,
            Some(ScoreError::Fork(_)) => Outcome::ForkCrashed,
            Some(error) if error.is_crash() => {
                // The call fails just before the worker stops reading as ready.
                let _ = state.changed().await;
                Outcome::Down(Fault::Crash)
            }
            Some(error) if error.is_late() && self.worker.has_overdue_call() => {
                Outcome::Down(Fault::Stall)
            }
            // The time ran out before the scorer got the call, so its answers are not to blame.
            Some(error) if error.is_late() => Outcome::Unsent,
            Some(_) => Outcome::Refused,
        };
        self.send(Event::Ended(outcome, error)).await;
    }

    /// Has a shared scorer score the answers of `miners` to one task.
    pub(super) async fn score(self, batch: Arc<OpenBatch>, task: usize, miners: Vec<usize>) {
        self.report(async {
            let assessed = batch.assess(task, &miners, || Instant::now() + self.limit).await?;
            self.send(Event::Assessed(assessed)).await;
            Ok(())
        })
        .await;
    }

    pub(super) async fn score_canary(self, canary: Canary) {
        self.report(async {
            if let Some(assessed) = canary.score(&self.worker, self.limit).await? {
                self.send(Event::Assessed(assessed)).await;
            }
            Ok(())
        })
        .await;
    }

    /// Has a forking scorer score one miner's `answers`, until they are done or `cancel` fires.
    pub(super) async fn score_in_fork(
        self,
        batches: BTreeMap<u64, Arc<OpenBatch>>,
        (answers, concurrency): (Vec<Answer>, usize),
        kept: Arc<Mutex<KeptTasks>>,
        mut cancel: oneshot::Receiver<()>,
    ) {
        self.report(async {
            let Some(first) = answers.first() else { return Ok(()) };
            let batch = &batches[&first.batch];
            let mut outputs = Vec::with_capacity(answers.len());
            for answer in &answers {
                let batch = &batches[&answer.batch];
                let key = self.keep(batch, *answer, &mut *kept.lock().await).await?;
                outputs.push((key, batch.answer(answer.task, answer.miner).await?));
            }

            let hotkey = batch.responses[first.miner].hotkey.to_string();
            // The queue cancels the fork at the deadline, so only a scorer that is stuck passes this.
            let latest = Instant::now() + 2 * self.limit;
            let mut fork = batch.worker.score_miner(hotkey, outputs, concurrency, latest);
            loop {
                let event = tokio::select! {
                    event = fork.next() => event,
                    _ = &mut cancel, if !cancel.is_terminated() => {
                        fork.cancel();
                        continue;
                    }
                };
                match event {
                    ForkEvent::Started => self.send(Event::Started).await,
                    ForkEvent::Scored(scores) => self.send(Event::Forked(scores)).await,
                    ForkEvent::Ended => return Ok(()),
                    ForkEvent::Crashed(reason) => return Err(ScoreError::Fork(reason)),
                    ForkEvent::Failed(error) => return Err(error.into()),
                }
            }
        })
        .await;
    }

    /// Gives the scorer the task of `answer`, unless its process has it. Returns the task's key.
    async fn keep(
        &self,
        batch: &OpenBatch,
        answer: Answer,
        kept: &mut KeptTasks,
    ) -> Result<u64, ScoreError> {
        let process = self.worker.ready(self.limit).await?;
        let epoch = batch.context.epoch().get();
        if kept.epoch != epoch || !kept.process.as_ref().is_some_and(|it| Arc::ptr_eq(it, &process))
        {
            *kept = KeptTasks { process: Some(process), epoch, keys: BTreeSet::new() };
        }

        // A batch has at most 1,024 tasks, and the key must stay exact as a JSON number.
        let key = answer.batch << 16 | answer.task as u64;
        if !kept.keys.contains(&key) {
            let task = batch.task(answer.task).await?;
            batch.worker.keep_task(key, task, Instant::now() + self.limit).await?;
            kept.keys.insert(key);
        }
        Ok(key)
    }
}

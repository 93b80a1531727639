//! Scores each miner of a local run in a fork, and tells the author if the scorer does not work in one.

use std::ops::ControlFlow;
use std::time::Duration;

use ganglion_subnet::queue::FRAME_BYTES;
use ganglion_worker::protocol::{INTERNAL_ERROR, RpcError};
use ganglion_worker::{FORK_BYTES, ForkEvent, ForkScore, WorkerError};
use tokio::time::Instant;

use super::report::Outcome;
use super::scoring::{Batch, Call};
use super::starting::{explain, miner_hotkey};

impl Batch<'_> {
    /// Gives each miner a turn of at most `time`, and notes its length in `times`. Breaks if the scorer
    /// fails only in a fork.
    pub(super) async fn score_in_forks(
        &self,
        concurrency: usize,
        time: Duration,
        times: &mut [Duration],
        outcomes: &mut [Outcome],
    ) -> ControlFlow<(), Vec<Call>> {
        for (key, task) in (0..).zip(self.tasks) {
            let kept = self.validator.keep_task(key, task.clone(), Instant::now() + time).await;
            if let Err(error) = kept {
                outcomes.iter_mut().for_each(|it| it.scorer_errors.add(explain(&error)));
                return ControlFlow::Break(());
            }
        }

        let mut calls = Vec::new();
        for (miner, took) in times.iter_mut().enumerate() {
            let began = Instant::now();
            let own = self.take_turn(miner, concurrency, began + time).await;
            *took = began.elapsed();

            if let Some(call) = own.iter().find(|call| call.result.is_err()) {
                self.find_cause(call, concurrency, outcomes).await?;
            }
            calls.extend(own);
        }

        if !calls.iter().any(earns) {
            self.find_hidden_failure(outcomes).await?;
        }
        self.keep_for_repeating(&calls);
        ControlFlow::Continue(calls)
    }

    /// Breaks if answers that all got 0 in forks earn without one. A scorer may catch its own failure.
    async fn find_hidden_failure(&self, outcomes: &mut [Outcome]) -> ControlFlow<()> {
        let deadline = Instant::now() + Duration::from_millis(self.plan.times.scoring_ms);
        let miners = Vec::from_iter(0..self.attempts.len());
        if self.tasks.is_empty() || !earns(&self.call(0, miners, deadline).await) {
            return ControlFlow::Continue(());
        }
        let failure = "it gives 0 to all answers there, also to one that earns without a fork";
        outcomes.iter_mut().for_each(|it| it.fork_failure = Some(failure.into()));
        ControlFlow::Break(())
    }

    /// Tries an answer that has failed in a fork without one. Breaks if the fork is the cause, or if
    /// that takes the scorer down.
    async fn find_cause(
        &self,
        failed: &Call,
        concurrency: usize,
        outcomes: &mut [Outcome],
    ) -> ControlFlow<()> {
        let task = failed.task;
        let miner = failed.miners[0];
        let time = Duration::from_millis(self.plan.times.scoring_ms);
        match self.call(task, vec![miner], Instant::now() + time).await.result {
            Err(error @ (WorkerError::WentDown { .. } | WorkerError::Timeout { .. })) => {
                outcomes[miner].scorer_errors.add(explain(&error));
                ControlFlow::Break(())
            }
            Err(_) => ControlFlow::Continue(()),
            Ok(_) => {
                // A judge can fail now and then.
                let again = self.take_turn(miner, concurrency, Instant::now() + time).await;
                let again = again.into_iter().find(|call| call.task == task);
                let Some(Err(error)) = again.map(|call| call.result) else {
                    return ControlFlow::Continue(());
                };
                outcomes.iter_mut().for_each(|it| it.fork_failure = Some(explain(&error)));
                ControlFlow::Break(())
            }
        }
    }

    /// Returns what the scorer makes of each answer of a miner, in the order of the tasks.
    async fn take_turn(&self, miner: usize, concurrency: usize, deadline: Instant) -> Vec<Call> {
        let uid = u16::try_from(miner).unwrap_or(u16::MAX);
        let attempts = self.attempts[miner];
        let tasks =
            Vec::from_iter((0..attempts.len()).filter(|it| attempts[*it].output().is_some()));
        let mut results = vec![None; tasks.len()];
        let mut failure = refusal("it gave no score".into());

        // Large answers need several forks, as in a real round.
        let size = |task: &usize| attempts[*task].output().map_or(0, <[u8]>::len) + FRAME_BYTES;
        let largest = tasks.iter().map(size).max().unwrap_or(1);
        let count = (FORK_BYTES / largest).max(1);
        for (tasks, results) in tasks.chunks(count).zip(results.chunks_mut(count)) {
            let answers = tasks.iter().map(|task| (*task as u64, attempts[*task].answer(uid)));
            let slots = concurrency.min(tasks.len());
            let mut fork =
                self.validator.score_miner(miner_hotkey(uid), answers.collect(), slots, deadline);
            failure = loop {
                match fork.next().await {
                    ForkEvent::Started => {}
                    ForkEvent::Scored(scores) => {
                        for ForkScore { position, assessed, error } in scores {
                            results[position] =
                                Some(error.map_or(Ok(assessed), |it| Err(refusal(it))));
                        }
                    }
                    ForkEvent::Ended => break failure,
                    ForkEvent::Crashed(reason) => {
                        break refusal(format!("its fork crashed: {reason}"));
                    }
                    ForkEvent::Failed(error) => break refusal(explain(&error)),
                }
            };
        }

        let call = |(task, result): (usize, Option<_>)| Call {
            task,
            miners: vec![miner],
            result: result.unwrap_or_else(|| Err(failure.clone())),
        };
        tasks.into_iter().zip(results).map(call).collect()
    }

    /// Keeps the scores of the first tasks, to compare them with those of a second validator.
    fn keep_for_repeating(&self, calls: &[Call]) {
        let check = &self.plan.repeat_check;
        for (task, made) in self.tasks.iter().enumerate().take_while(|_| check.has_room()) {
            let scored = calls.iter().filter(|call| call.task == task).filter_map(|call| {
                let (miner, (scored, ..)) = (call.miners[0], call.result.as_ref().ok()?);
                let uid = u16::try_from(miner).ok()?;
                let answer = (miner_hotkey(uid), self.attempts[miner][task].answer(uid));
                Some((answer, scored.scores[0]))
            });
            let (answers, scores) = scored.unzip();
            check.keep(made, answers, scores);
        }
    }
}

/// Returns whether any miner's answer in this call scored above 0.
fn earns(call: &Call) -> bool {
    call.result.as_ref().is_ok_and(|(scored, ..)| {
        scored.scores.iter().take(call.miners.len()).any(|score| *score > Some(0))
    })
}

/// Describes a failure on one answer as a shared scorer would report it.
fn refusal(message: String) -> WorkerError {
    WorkerError::Refused { method: "score", error: RpcError::new(INTERNAL_ERROR, message) }
}

//! Evaluates a submission in episodes, and attributes failures of the environment to the submission
//! or to this machine (`docs/spec/episodes.md`, "Limits and blame").

use std::io;
use std::sync::Arc;
use std::time::Duration;

use ganglion_sandbox::{Episodes, Tasks};
use ganglion_subnet::{Incident, Slot};
use ganglion_worker::{Environment, MadeTask};
use tokio::time::{Instant, timeout_at};

use super::{Entry, Problem, Round, Stop, VoidRound};
use crate::competition::submissions::Unpacked;
use crate::rounds::jobs::validating::RoundTasks;
use crate::rounds::report::Cause;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::submissions";
/// Minimum timeout for a health check of the environment.
const CHECK_TIME: Duration = Duration::from_secs(2);

impl Tasks for &RoundTasks {
    async fn task(&mut self, index: usize) -> io::Result<Option<MadeTask>> {
        if index >= self.inputs.index.count() {
            return Ok(None);
        }
        let input = self.inputs.read(index).await?;
        let secret = self.secrets.read(index).await?;
        Ok(Some(MadeTask { input, secret }))
    }
}

impl Round<'_> {
    fn environment(&self) -> (Environment, Duration) {
        let worker = self.scorer.in_epoch(self.made.epoch.get());
        (Environment(worker), Duration::from_millis(self.rules.environment_time_ms))
    }

    pub(super) async fn play_episodes(
        &mut self,
        entry: &mut Entry,
        files: &Arc<Unpacked>,
        slot: Slot,
    ) -> Result<(), Stop> {
        let (environment, budget) = self.environment();
        let mut episodes = Episodes::new(environment, self.made, self.rules.max_steps, budget);
        let mut run = match self.run(entry, files, slot, &mut episodes, Episodes::has_started).await
        {
            Ok(run) => run,
            Err(stop) => {
                // The round may have ended while the environment was still executing a step.
                self.unblock_scorer().await;
                if matches!(stop, Stop::Failed(_)) {
                    self.incident(entry, Incident::ScorerStopped)?;
                }
                return Err(stop);
            }
        };

        let played = episodes.finish(&mut run);
        if let Some((task, error)) = played.environment_error {
            let uid = entry.response.uid;
            let error = error.detail();
            tracing::info!(target: LOG, %uid, task, error, "the environment failed in an episode");
            self.check_after_turn(entry, task).await?;
        } else if played.scores.last() == Some(&None) {
            // Make the environment discard the unfinished episode now, so that the next submission
            // is not charged for that time.
            self.check_after_turn(entry, 0).await?;
        }
        if let Some(failure) = run.failure {
            return Err(Stop::failed(failure.reason.code(), failure.message));
        }

        let finished = played.scores.iter().flatten().count();
        self.context.report(|round| round.miner_answered(&entry.response.hotkey, finished));
        entry.result.is_measured = played.measured >= entry.result.scores.len();
        entry.result.scores.splice(..played.scores.len(), played.scores);
        entry.result.reasons = played.reasons;
        entry.result.metrics = played.metrics;
        entry.result.problem = played.problem.map(|(code, text)| Problem::new(code, text));
        Ok(())
    }

    pub(super) async fn check_before_turn(&mut self) -> Result<(), Stop> {
        match self.check(0).await {
            Ok(()) => self.needs_check = false,
            Err(_) if self.has_run => return Err(Stop::Postponed),
            Err(Stop::Postponed) if self.scheduler.has_started() => return Err(Stop::Postponed),
            Err(stop) => {
                self.scheduler.scorer_is_down(self.made.track);
                // A check that hangs in every epoch would keep the other tracks from running.
                if matches!(stop, Stop::Postponed) && self.subnet.track.is_some() {
                    let reason = "the check of the environment did not end in time".into();
                    return Err(Stop::Void(VoidRound::new(Cause::ScorerSlow, reason)));
                }
                return Err(stop);
            }
        }
        Ok(())
    }

    /// Checks the environment on `task` after a submission has used it. Returns an error if the
    /// check fails and the failure is not attributed to the submission.
    async fn check_after_turn(&mut self, entry: &Entry, task: usize) -> Result<(), Stop> {
        self.unblock_scorer().await;
        let Err(stop) = self.check(task).await else { return Ok(()) };
        self.needs_check = true;
        let Stop::Void(VoidRound(Some((cause, reason)))) = stop else {
            // The check has no result, so nothing clears the submission.
            return self.incident(entry, Incident::ScorerStopped);
        };
        self.context.problem(cause, reason);
        self.incident(entry, Incident::EnvironmentDown)
    }

    /// Checks the environment on `task`, without any submission. After a failure, restarts the
    /// environment and retries once, since a submission may have damaged the old process. Returns
    /// `Stop::Postponed` if the round ends before a check completes.
    async fn check(&mut self, task: usize) -> Result<(), Stop> {
        let task = self.made.task(task).await;
        let task = task.map_err(|error| Stop::Void(VoidRound::storage(error)))?;
        let (environment, budget) = self.environment();
        let mut stop = Stop::Postponed;
        for is_second in [false, true] {
            if is_second {
                let _ = timeout_at(self.deadline, environment.restart()).await;
            }
            if !self.is_scorer_ready().await {
                break;
            }
            let check = environment.check(task.clone(), Instant::now() + budget.max(CHECK_TIME));
            let Ok(checked) = timeout_at(self.deadline, check).await else { break };
            let Err(error) = checked else { return Ok(()) };
            let reason =
                format!("the environment fails without any submission: {}", error.detail());
            stop = Stop::Void(VoidRound::new(Cause::ScorerFailed, reason));
        }

        self.unblock_scorer().await;
        Err(stop)
    }
}

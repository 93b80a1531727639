//! Gives the submissions of one track their turns.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::units::show_bytes;
use ganglion_consensus::ledger::TrackState;
use ganglion_sandbox::{Batch, Evaluation, Sandbox};
use ganglion_subnet::scores::VOID_ROUNDS;
use ganglion_subnet::{Excuse, Incident, Scheduler, Slot};
use ganglion_types::Uid;
use tokio::time::{Instant, timeout_at};

use super::{Entry, JobContext, Round, RoundTasks, Stop, TurnResult, VoidRound, gpu};
use crate::competition::submissions::{Unavailable, Unpacked};
use crate::rounds::report::Cause;
use crate::rounds::workers::conditions;

/// The wait for files or for the GPU from which a turn counts as delayed.
pub(super) const NOTICEABLE: Duration = Duration::from_millis(100);

impl<'a> Round<'a> {
    pub(super) fn new(
        context: &'a JobContext,
        made: &'a RoundTasks,
        sandbox: Sandbox,
        scheduler: &'a mut Scheduler,
        deadline: Instant,
    ) -> Option<Self> {
        let schedule = context.schedule();
        let rules = context.state.hyperparameters().extensions.competition?;
        let (limits, subnet) = conditions(&context.state, made.track)?;

        let reserve = Duration::from_millis(schedule.weights - schedule.score);
        let tracks = u32::try_from(TrackState::active(&context.state).count()).ok()?;
        let share =
            Duration::from_millis(schedule.weights) / tracks / (u32::from(rules.trials) + 1);

        Some(Self {
            context,
            made,
            scheduler,
            scorer: context.scorer_of(made.track)?,
            submissions: context.workers.submissions()?,
            sandbox,
            rules,
            limits,
            subnet,
            answers_due: deadline - reserve,
            deadline,
            scoring_time: match rules.environment_time_ms {
                0 => share.max(reserve),
                ms => Duration::from_millis(ms) + reserve,
            },
            is_runner_tested: false,
            needs_check: rules.max_steps > 0,
            has_run: false,
            unpacking: Duration::ZERO,
            gpu_check_time: Duration::ZERO,
        })
    }

    /// Offers a turn to each of `uids`, and adds the results to `finished`.
    pub(super) async fn play(
        &mut self,
        uids: &[Uid],
        scoring_limit: Duration,
        finished: &mut BTreeMap<Uid, Entry>,
    ) -> Result<(), VoidRound> {
        for &uid in uids {
            let scores = vec![None; self.made.inputs.index.count()];
            let entry = Entry::new(
                &self.context.state,
                uid,
                TurnResult { scores, ..TurnResult::default() },
            );
            let mut entry = entry.ok_or(VoidRound(None))?;
            match self.turn(&mut entry, scoring_limit.max(self.scoring_time)).await {
                Ok(()) => {}
                Err(Stop::Failed(problem)) => entry.result.problem = Some(problem),
                Err(Stop::Void(void)) => return Err(void),
                Err(Stop::Postponed) => continue,
            }
            self.scheduler.finish(uid, entry.mean(), entry.result.problem.is_some());
            self.context.report_problem(&entry);
            finished.insert(uid, entry);
        }
        Ok(())
    }

    /// Records an incident, and ends the turn if it is to be repeated.
    pub(super) fn incident(&mut self, entry: &Entry, incident: Incident) -> Result<(), Stop> {
        if !self.scheduler.repeats(entry.uid(), incident) {
            return Ok(());
        }
        self.context.excuse_epoch();
        Err(Stop::Postponed)
    }

    pub(super) fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }

    /// Waits for the scorer, and returns whether it became ready in this round.
    pub(super) async fn is_scorer_ready(&self) -> bool {
        let unblocked = timeout_at(self.deadline, self.context.scorer_lock.read()).await.is_ok();
        unblocked && self.scorer.ready(self.left()).await.is_ok()
    }

    /// Clears abandoned calls from the scorer in the background. This may outlast the round, so the
    /// exclusive scorer lock is held meanwhile to protect other submissions' calls.
    pub(super) async fn unblock_scorer(&self) {
        // Waiting for a restart that is under way would make the round's scores late.
        if self.context.scorer_lock.try_read().is_err() {
            return;
        }
        let exclusive = Arc::clone(&self.context.scorer_lock).write_owned().await;
        let unblocked = self.scorer.clone().unblock();
        tokio::spawn(async move {
            unblocked.await;
            drop(exclusive);
        });
    }

    pub(super) async fn wait_for_scorer(&mut self) -> Result<(), Stop> {
        if !self.is_scorer_ready().await {
            return Err(Stop::Postponed);
        }
        if self.needs_check {
            Box::pin(self.check_before_turn()).await?;
        }
        self.scheduler.scorer_is_ready(self.made.track);
        Ok(())
    }

    /// Runs and scores one submission.
    async fn turn(&mut self, entry: &mut Entry, scoring_limit: Duration) -> Result<(), Stop> {
        if entry.submission.size > self.rules.max_bytes {
            let size = show_bytes(entry.submission.size);
            let max_bytes = show_bytes(self.rules.max_bytes);
            let text = format!("it has {size}, and max_bytes was lowered to {max_bytes}");
            return Err(Stop::failed("too_large", text));
        }
        if self.scheduler.is_suspended(entry.uid()) {
            let text = "it is suspended, because its answers stopped the scorer for a whole round";
            return Err(Stop::failed("scorer_failed", text));
        }
        if self.scheduler.is_barred(entry.uid()) {
            return Err(gpu::barred());
        }

        // The load time counts even for a loaded submission, because its process may have died. It
        // is then reloaded without penalty.
        let running = self.limits.time + self.subnet.load_time.unwrap_or_default();
        let gpu_checks = Duration::from_millis(self.rules.gpu_checks_ms());
        let entitlement = running * 11 / 10 + self.scoring_time + gpu_checks;
        // Most entries of a crowded heat get no turn in this epoch, and must not be unpacked for it.
        let left = self.left();
        let has_slot = self.scheduler.slot(entry.uid(), left, entitlement).is_some();
        if !has_slot || Instant::now() >= self.answers_due {
            return Err(Stop::Postponed);
        }

        let files = self.files(entry).await;
        // Otherwise archives that prove invalid at their end could make the next entry overrun.
        self.unpacking += left.saturating_sub(self.left());
        if self.unpacking > NOTICEABLE && self.context.state.has_heats() {
            self.scheduler.delay();
        }
        let files = files?;

        // A scorer that is loading would take CPU time from the submission.
        self.wait_for_scorer().await?;
        if self.sandbox.is_custom() {
            self.test_before_turn(entry).await?;
        }
        let _lease = Box::pin(self.take_gpu()).await?;
        if Instant::now() >= self.answers_due {
            return Err(Stop::Postponed);
        }

        let slot = self.scheduler.start(entry.uid(), self.left(), entitlement - gpu_checks / 2);
        let slot = slot.ok_or(Stop::Postponed)?;

        self.has_run = true;
        self.context.touched().insert(self.made.track);
        let played = if self.rules.max_steps > 0 {
            Box::pin(self.play_episodes(entry, &files, slot)).await
        } else {
            self.answer_and_score(entry, &files, slot, scoring_limit).await
        };
        if matches!(played, Err(Stop::Postponed | Stop::Void(_))) {
            self.context.loaded.lock().await.unload(entry.uid()).await;
        }
        played
    }

    /// Returns the submission's unpacked files. If the leader's files are missing, the round is
    /// void, because other validators have them. After `hold` such rounds the leader scores 0
    /// instead, so that it can be replaced if all nodes have lost its files.
    async fn files(&mut self, entry: &Entry) -> Result<Arc<Unpacked>, Stop> {
        let unpacked =
            timeout_at(self.answers_due, self.submissions.unpacked_for_turn(&entry.submission));
        let unpacked = unpacked.await.map_err(|_| Stop::Postponed)?;
        if matches!(unpacked, Err(Unavailable::Missing(_)))
            && let Some(why) = self.submissions.excuse_for(&self.context.state, &entry.submission)
        {
            return Err(Stop::Void(VoidRound::new(Cause::InputUnavailable, why.into())));
        }

        // In a heat, its rivals' size must not cost an entry its score. Other failures to unpack it
        // are excused only a few times, in case its archive causes them.
        let is_crowded_out =
            self.context.state.has_heats() && self.submissions.lacks_room(&entry.submission);
        let mut is_excused = |limit| self.scheduler.excuse(entry.uid(), Excuse::Files, limit);
        unpacked.map_err(|unavailable| match unavailable {
            Unavailable::Missing(why) if entry.is_leader() && is_excused(self.context.hold()) => {
                let reason = format!("the leader's submission is not here yet: {why}");
                Stop::Void(VoidRound::new(Cause::InputUnavailable, reason))
            }
            Unavailable::Machine(why)
                if is_crowded_out || entry.is_leader() || is_excused(VOID_ROUNDS) =>
            {
                Stop::Void(VoidRound::new(Cause::Storage, why))
            }
            Unavailable::Machine(why) => {
                self.context.problem(Cause::Storage, why);
                Stop::failed("not_stored", "this validator cannot store it")
            }
            Unavailable::Missing(why) => Stop::failed("not_arrived", why),
            Unavailable::Invalid(why) => Stop::failed("bad_archive", why),
        })
    }

    pub(super) async fn run<B: Batch>(
        &mut self,
        entry: &Entry,
        files: &Arc<Unpacked>,
        slot: Slot,
        batch: &mut B,
        has_started: fn(&B) -> bool,
    ) -> Result<Evaluation, Stop> {
        let Self { sandbox, limits, subnet, .. } = &*self;
        let uid = entry.response.uid;
        let setup = (sandbox, limits, subnet);
        let run = Box::pin(self.context.run_submission(uid, files, setup, batch));
        let run = timeout_at(self.answers_due, run).await;
        if !matches!(run, Ok(Err(_))) {
            Box::pin(self.check_gpu_after(entry)).await?;
        }
        let Ok(run) = run else {
            self.incident(entry, Incident::Interrupted { slot, saw_tasks: has_started(batch) })?;
            return Err(Stop::failed("timeout", "it did not finish in the time that a round has"));
        };

        let (mut run, is_loaded) = run.map_err(|fault| Stop::Void(fault.into()))?;
        if run.failure.as_ref().is_some_and(|failure| failure.is_doubtful) {
            self.incident(entry, Incident::MachineSuspected)?;
        }
        if let Some(failure) = &mut run.failure
            && self.sandbox.is_custom()
        {
            self.test_after_failure(entry, failure).await?;
        } else if !is_loaded && !self.is_runner_tested {
            self.test_runner().await.unwrap_or(Ok(())).map_err(|fault| Stop::Void(fault.into()))?;
        }
        // Resuming an already loaded submission does not prove that the runner can start.
        self.is_runner_tested |= !run.load_time.is_zero();
        Ok(run)
    }
}

//! Evaluates a competition's submissions as validators do.

use std::io;
use std::time::Duration;

use ganglion_base::exit::Failure;
use ganglion_package::{Progress, limits_of, subnet_of};
use ganglion_sandbox::{Answer, Batch, Evaluation, Sandbox, Subnet};
use ganglion_subnet::queue::BatchResult;
use ganglion_subnet::scoring::Tally;
use ganglion_worker::{self as worker, MadeTask, Role, WorkerHandle};
use tokio::time::Instant;

use super::episodes::{self, RoundTasks};
use super::plan::Plan;
use super::rounds::make_batch;
use super::sample::Sample;
use super::scoring::{Attempt, response};
use super::starting::{failed, hotkey, spawn, start};
use super::submission::Contestant;
use super::{reasons, weighing};
use crate::replies::{disqualification_text, record_call};

/// Evaluates submissions on the same tasks.
///
/// # Errors
/// If the validator or this machine fails. A submission's own failure is in its results.
pub async fn evaluate(
    plan: &mut Plan,
    sandbox: &Sandbox,
    all: &mut [Contestant],
    progress: &mut dyn Progress,
) -> Result<(), Failure> {
    let validator = spawn(plan, Role::Validator, &plan.validator)?;
    let played = Box::pin(play_rounds(all, plan, &validator, sandbox, progress)).await;
    validator.stop().await;
    played
}

async fn play_rounds(
    all: &mut [Contestant],
    plan: &mut Plan,
    validator: &WorkerHandle,
    sandbox: &Sandbox,
    progress: &mut dyn Progress,
) -> Result<(), Failure> {
    let arena = Arena::open(plan, validator, sandbox, progress).await?;
    let began = Instant::now();
    let is_due = |number: &u32| {
        *number <= arena.plan.rounds.unwrap_or(1) || began.elapsed() < arena.plan.more_time
    };
    for number in (1..).take_while(is_due) {
        let tasks = arena.draw(number, 0).await?;
        arena.plan.exposure.count(validator, &tasks);
        arena.check_environment().await?;
        for entry in all.iter_mut() {
            Box::pin(arena.turn(entry, number, &tasks, Loading::AsValidators, progress)).await?;
        }
        if all[0].has_failed() {
            break;
        }
    }
    Ok(())
}

/// When a submission is loaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Loading {
    /// In every round, unless the subnet has `keep_loaded`.
    AsValidators,
    /// Only once, as if the subnet had `keep_loaded`.
    Once,
}

/// A validator that has started, and the sandbox in which it gives submissions their turns.
pub(super) struct Arena<'a> {
    pub(super) plan: &'a Plan,
    validator: &'a WorkerHandle,
    sandbox: &'a Sandbox,
    subnet: Subnet,
}

impl<'a> Arena<'a> {
    /// Waits for the validator, and completes the plan with what it says about itself.
    pub(super) async fn open(
        plan: &'a mut Plan,
        validator: &'a WorkerHandle,
        sandbox: &'a Sandbox,
        progress: &mut dyn Progress,
    ) -> Result<Self, Failure> {
        let started = start(&[("validator", validator)], progress).await?;
        episodes::default_limits(plan, validator);
        let mut rules = plan.rules;
        rules.extensions.competition = Some(plan.competition);
        weighing::check_features(validator, &rules)?;

        let mut subnet = subnet_of(&plan.subnet, &plan.task, &plan.competition);
        subnet.track.clone_from(&plan.track);
        if subnet.task.is_empty() {
            let mut named = started.iter().flat_map(|validator| &validator.info.tasks);
            let named = named.find(|task| *task != worker::protocol::ANY_TASK);
            subnet.task = named.cloned().unwrap_or_default();
        }
        Ok(Self { plan, validator, sandbox, subnet })
    }

    pub(super) async fn draw(&self, round: u32, index: u32) -> Result<Vec<MadeTask>, Failure> {
        make_batch(self.validator, self.plan, round, index).await
    }

    pub(super) async fn check_environment(&self) -> Result<(), Failure> {
        episodes::check(self.plan, self.validator, None).await
    }

    /// Has `entry` answer `tasks`, unless it has failed, and adds the round to its results.
    ///
    /// Staying loaded restricts an entry further, and lets its memory grow. If it then fails where
    /// validators would have loaded it again, the turn is not counted, and this returns false.
    pub(super) async fn turn(
        &self,
        entry: &mut Contestant,
        number: u32,
        tasks: &[MadeTask],
        loading: Loading,
        progress: &mut dyn Progress,
    ) -> Result<bool, Failure> {
        if entry.has_failed() {
            return Ok(true);
        }
        let Self { plan, validator, sandbox, .. } = *self;
        let limits = limits_of(&plan.competition);
        let mut subnet = self.subnet.clone();
        // A paused entry would keep its part of the GPU.
        let is_stricter = loading == Loading::Once && !subnet.keep_loaded && !limits.has_gpu();
        subnet.keep_loaded |= is_stricter;
        let is_excused =
            |run: &Evaluation| is_stricter && (run.failure.is_some() || run.first_error.is_some());

        progress.show(&format!("round {number}: loading the submission"));
        if plan.competition.max_steps > 0 {
            let mut round = RoundTasks { number, tasks, progress }.episodes(plan, validator);
            let run = entry.resident.evaluate(sandbox, &entry.dir, &limits, &subnet, &mut round);
            let mut run = Box::pin(run).await?;
            let played = round.finish(&mut run);
            if let Some((task, _)) = played.environment_error {
                validator.clone().unblock().await;
                episodes::check(plan, validator, tasks.get(task).cloned()).await?;
            }
            if is_excused(&run) {
                entry.resident.unload().await;
                return Ok(false);
            }
            entry.add_episodes(played, tasks.len());
            entry.add_round(run, tasks.len());
            return Ok(true);
        }

        let mut round = Round { number, tasks: tasks.to_vec(), answers: Vec::new(), progress };
        let run = entry.resident.evaluate(sandbox, &entry.dir, &limits, &subnet, &mut round);
        let run = Box::pin(plan.exposure.unobserved(run)).await?;
        if is_excused(&run) {
            entry.resident.unload().await;
            return Ok(false);
        }
        entry.add_round(run, tasks.len());
        if !entry.has_failed() {
            round.score(plan, validator, entry).await?;
        }
        Ok(true)
    }
}

/// One round's tasks and the answers so far.
struct Round<'a> {
    number: u32,
    tasks: Vec<MadeTask>,
    answers: Vec<Answer>,
    progress: &'a mut dyn Progress,
}

impl Batch for Round<'_> {
    async fn next_input(&mut self) -> io::Result<Option<Vec<u8>>> {
        Ok(self.tasks.get(self.answers.len()).map(|task| task.input.clone()))
    }

    async fn answered(&mut self, answer: Answer) -> io::Result<()> {
        self.answers.push(answer);
        let number = self.number;
        let done = self.answers.len();
        let all = self.tasks.len();
        self.progress.show(&format!("round {number}: {done} of {all} tasks"));
        Ok(())
    }
}

impl Round<'_> {
    /// Scores the answers as a validator does, and adds the round to `outcome`.
    async fn score(
        self,
        plan: &Plan,
        validator: &WorkerHandle,
        outcome: &mut Contestant,
    ) -> Result<(), Failure> {
        self.progress.show(&format!("round {}: scoring", self.number));
        let time = plan.patience.max(Duration::from_millis(plan.times.scoring_ms));
        let deadline = Instant::now() + time;
        let validator = validator.in_epoch(plan.epoch(self.number));

        let attempt = |Answer { output, latency, .. }| {
            output.map_or(Attempt::Failed, |output| Attempt::Answered { output, latency })
        };
        let mut attempts: Vec<_> = self.answers.into_iter().map(attempt).collect();
        attempts.resize(self.tasks.len(), Attempt::Failed);
        let responses = [response(0, &attempts)];
        let mut tally = Tally::new(plan.scoring_rules(), &responses, attempts.len());
        // A validator does not call its scorer for a submission without any answer.
        let has_answers = attempts.iter().any(|attempt| attempt.output().is_some());
        let tasks = if has_answers { self.tasks.as_slice() } else { &[] };

        for (number, (task, attempt)) in tasks.iter().zip(&attempts).enumerate() {
            let answers = vec![(hotkey(Role::Miner), attempt.answer(0))];
            let assessed = match validator.assess(task.clone(), answers, deadline).await {
                Ok(assessed) => assessed,
                // The gap then counts as 0, as it should anyway.
                Err(_) if attempt.output().is_none() => continue,
                Err(error) => return Err(failed("the validator's score failed", &error)),
            };
            let is_caught =
                !record_call(&mut tally, number, &[0], &responses, &assessed).is_empty();

            let (scored, given, metrics) = assessed;
            let reason = reasons::reason_of(&scored, &given, 0, 0);
            if is_caught {
                let text = disqualification_text(reason.as_deref().unwrap_or_default());
                outcome.lose_round(text, tasks.len());
            }
            let Some(output) = attempt.output() else { continue };
            if let Some(reason) = &reason {
                outcome.reasons.add(reason);
            }
            let score = scored.scores.first().copied().flatten();
            Sample::keep_worst(&mut outcome.sample, task, Some(output), score, reason);
            metrics.iter().for_each(|sample| outcome.metrics.add(sample));
            outcome.points += score.unwrap_or(0);
        }

        if let Some(reason) = tally.void_reason() {
            outcome.lose_round(format!("the round is void: {reason}"), tasks.len());
        }
        let rows = tally.result(&BatchResult::for_all(1)).scores();
        outcome.add_scores(rows.into_iter().next().map(|(_, scores)| scores));
        Ok(())
    }
}

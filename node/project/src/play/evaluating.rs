//! Evaluates a competition's submissions as validators do.

use std::io;
use std::time::Duration;

use ganglion_base::exit::Failure;
use ganglion_sandbox::internal::Resident;
use ganglion_sandbox::{Answer, Batch, Sandbox};
use ganglion_subnet::internal::scoring::Tally;
use ganglion_subnet::internal::triage::BatchResult;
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
use crate::conditions::{limits_of, subnet_of};
use crate::progress::Progress;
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

/// Evaluates the submission in each directory on the same tasks.
async fn play_rounds(
    all: &mut [Contestant],
    plan: &mut Plan,
    validator: &WorkerHandle,
    sandbox: &Sandbox,
    progress: &mut dyn Progress,
) -> Result<(), Failure> {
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
    let limits = limits_of(&plan.competition);
    for outcome in all.iter_mut() {
        outcome.resident = Resident::staying();
    }

    for number in 1..=plan.rounds.unwrap_or(1) {
        let tasks = make_batch(validator, plan, number, 0).await?;
        plan.exposure.count(validator, &tasks);
        episodes::check(plan, validator, None).await?;
        for outcome in all.iter_mut().filter(|outcome| !outcome.has_failed()) {
            outcome.tasks += plan.task.batch_size;
            progress.show(&format!("round {number}: loading the submission"));
            if plan.competition.max_steps > 0 {
                let mut round =
                    RoundTasks { number, tasks: &tasks, progress }.episodes(plan, validator);
                let run =
                    outcome.resident.evaluate(sandbox, &outcome.dir, &limits, &subnet, &mut round);
                let mut evaluation = Box::pin(run).await?;
                let played = round.finish(&mut evaluation);
                if let Some((task, _)) = played.environment_error {
                    validator.clone().unblock().await;
                    episodes::check(plan, validator, tasks.get(task).cloned()).await?;
                }
                outcome.add_episodes(played, tasks.len());
                outcome.add_round(evaluation);
                continue;
            }
            let mut round = Round { number, tasks: tasks.clone(), answers: Vec::new(), progress };
            let run =
                outcome.resident.evaluate(sandbox, &outcome.dir, &limits, &subnet, &mut round);
            let run = Box::pin(plan.exposure.unobserved(run)).await?;
            outcome.add_round(run);
            if !outcome.has_failed() {
                round.score(plan, validator, outcome).await?;
            }
        }
        if all[0].has_failed() {
            break;
        }
    }
    Ok(())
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

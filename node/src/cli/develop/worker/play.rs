//! Plays rounds between a validator's worker and a miner's, without a network.

use std::time::Duration;

use futures::StreamExt as _;
use tokio::time::Instant;

use super::plan::Plan;
use super::reasons::add_reason;
use super::report::{Outcome, Started};
use super::weighing::{Weighing, check_features};
use super::{command_of, explain, failed, first_start};
use crate::cli::common::progress::ProgressLine;
use crate::cli::exit::Failure;
use crate::diagnostics::Code;
use crate::keys::KeyPair;
use crate::testnet::trial::start_hint;
use crate::worker::protocol::{ANY_TASK, LIVE_DATA};
use crate::worker::{Answer, MadeTask, Role, WorkerError, WorkerHandle};
use crate::workers::worker_spec;

const DEFAULT_ROUNDS: u32 = 3;
/// Without `--rounds`, the maximum number of rounds to play while waiting for `weigh` to return a
/// weight.
const WEIGH_ROUNDS: u32 = 16;
/// Without `--rounds`, no further round begins after this long.
const PLAY_TIME: Duration = Duration::from_secs(30);
/// Minimum timeout for a validator call, and for a round's answers if no schedule is given. It is
/// long so that slow workers are measured rather than cut off.
pub(super) const MIN_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum total size of one round's inputs and secrets, which are kept in memory.
const ROUND_BYTES_MAX: usize = 1 << 30;

/// Maximum bytes of tasks requested per call from a validator that can split a batch. Matches the
/// node's limit.
const CALL_BYTES: usize = 32 << 20;

struct WorkerPair {
    validator: WorkerHandle,
    miner: WorkerHandle,
}

/// Plays the rounds, then checks that a second validator process makes the same tasks.
pub(super) async fn play(plan: &Plan, miner: &[String]) -> Result<Outcome, Failure> {
    let mut progress = ProgressLine::new();
    let pair = WorkerPair {
        validator: spawn(plan, Role::Validator, &plan.validator)?,
        miner: spawn(plan, Role::Miner, miner)?,
    };
    let played = pair.play(plan, &mut progress).await;
    tokio::join!(pair.validator.stop(), pair.miner.stop());
    let (mut outcome, first_batch) = played?;

    let second = spawn(plan, Role::Validator, &plan.validator)?;
    let again = async {
        start([("second validator", &second)], &mut progress).await?;
        make_batch(&second, plan, 1, 0).await
    };
    let again = again.await;
    second.stop().await;
    let mut pairs = first_batch.iter().zip(fingerprints(&again?));
    outcome.first_difference = pairs.position(|(first, second)| *first != second);
    Ok(outcome)
}

pub(super) fn hotkey(role: Role) -> String {
    KeyPair::from_seed(&[if role == Role::Miner { 2 } else { 1 }; 32]).hotkey().to_string()
}

/// Returns the hotkey of a second miner, which never answers.
pub(super) fn absent_hotkey() -> String {
    KeyPair::from_seed(&[3; 32]).hotkey().to_string()
}

pub(super) fn spawn(plan: &Plan, role: Role, words: &[String]) -> Result<WorkerHandle, Failure> {
    let mut spec = worker_spec(command_of(words)?, role, &plan.subnet, &plan.task);
    spec.hotkey = Some(hotkey(role));
    spec.dir = plan.dir.as_ref().map(|dir| dir.join(hotkey(role)));
    if let Some(ms) = plan.startup_ms {
        spec.limits.hello = Duration::from_millis(ms);
    }
    Ok(WorkerHandle::spawn_in_track(spec, plan.track.clone()))
}

/// Waits until all workers have started, or one fails.
pub(super) async fn start<const N: usize>(
    workers: [(&str, &WorkerHandle); N],
    progress: &mut ProgressLine,
) -> Result<Vec<Started>, Failure> {
    first_start(&workers, progress).await.map_err(|(name, reason)| {
        Failure::check(Code::WORKER_SILENT, format!("the {name} failed to start: {reason}"))
            .with_hint(start_hint(&reason))
    })
}

pub(super) async fn make_batch(
    validator: &WorkerHandle,
    plan: &Plan,
    round: u32,
    index: u32,
) -> Result<Vec<MadeTask>, Failure> {
    // Fixed seeds, so that two miners are compared on the same tasks.
    let seed = blake3::hash(format!("ganglion worker check {round} {index}").as_bytes());
    let deadline = Instant::now() + MIN_TIMEOUT.max(Duration::from_millis(plan.times.answer_ms));
    let count = plan.task.batch_size;
    let limits = validator.payloads();
    let step = match validator.makes_task_ranges() {
        true => (CALL_BYTES / (limits.input + limits.secret())).max(1),
        false => usize::MAX,
    };
    let validator = validator.in_epoch(round.into());
    let mut tasks = Vec::new();
    for start in (0..count).step_by(step) {
        let end = count.min(start.saturating_add(u32::try_from(step).unwrap_or(count)));
        let made = validator.make_tasks_until(*seed.as_bytes(), round.into(), start..end, deadline);
        tasks.extend(
            made.await.map_err(|error| failed("the validator's make_task failed", &error))?,
        );
    }
    Ok(tasks)
}

fn fingerprints(tasks: &[MadeTask]) -> Vec<[blake3::Hash; 2]> {
    tasks.iter().map(|task| [blake3::hash(&task.input), blake3::hash(&task.secret)]).collect()
}

impl WorkerPair {
    /// Returns the figures, and the fingerprints of the first batch.
    async fn play(
        &self,
        plan: &Plan,
        progress: &mut ProgressLine,
    ) -> Result<(Outcome, Vec<[blake3::Hash; 2]>), Failure> {
        let workers = [("validator", &self.validator), ("miner", &self.miner)];
        let started = <[Started; 2]>::try_from(start(workers, progress).await?);
        let [validator, miner] = started.map_err(|_| anyhow::anyhow!("a worker is missing"))?;
        let task = common_task(plan, &validator, &miner)?;
        check_features(&self.validator, &plan.rules)?;
        let mut outcome = Outcome::new(task, validator, miner);
        outcome.live_data = self.validator.has_feature(LIVE_DATA);
        outcome.weighing = Weighing::of(&self.validator);
        let began = Instant::now();
        let mut first_batch = Vec::new();
        for round in 1..=plan.rounds.unwrap_or(WEIGH_ROUNDS) {
            let (tasks, making) = self.make_round(plan, round, &mut outcome, progress).await?;
            let batch_size = usize::try_from(plan.task.batch_size).unwrap_or(usize::MAX);
            if round == 1 {
                first_batch = fingerprints(tasks.get(..batch_size).unwrap_or(&tasks));
            }
            let limit = match plan.enforced {
                true => Duration::from_millis(plan.times.answer_ms).saturating_sub(making),
                false => MIN_TIMEOUT,
            };
            outcome.rounds = round;
            let answers = self.answer(&tasks, limit, making, &mut outcome, progress).await;
            let count = tasks.len();
            let scored = outcome.scores.len();
            let mut answered = tasks.into_iter().zip(answers).peekable();
            while answered.peek().is_some() {
                self.score(plan, answered.by_ref().take(batch_size), &mut outcome, progress).await;
            }
            if let Some(weighing) = &mut outcome.weighing {
                let scores = &outcome.scores[scored..];
                let mean = scores.iter().sum::<i64>() as f64 / 1e6 / count.max(1) as f64;
                let mean = (!scores.is_empty()).then_some(mean);
                weighing.weigh(&self.validator, &plan.rules, (round, mean)).await;
            }
            let is_waiting = outcome.weighing.as_ref().is_some_and(Weighing::is_waiting);
            let is_enough = (round >= DEFAULT_ROUNDS && !is_waiting) || began.elapsed() > PLAY_TIME;
            // Stop after a round with timeouts, because the miner may still be working on it.
            if outcome.late > 0 || (plan.rounds.is_none() && is_enough) {
                break;
            }
        }
        Ok((outcome, first_batch))
    }

    /// Generates every validator's batch. Also returns the slowest batch's time, because real
    /// validators work in parallel.
    async fn make_round(
        &self,
        plan: &Plan,
        round: u32,
        outcome: &mut Outcome,
        progress: &mut ProgressLine,
    ) -> Result<(Vec<MadeTask>, Duration), Failure> {
        let mut tasks = Vec::new();
        let mut slowest = Duration::ZERO;
        let mut bytes = 0;
        for index in 0..plan.validators {
            progress.show(&format!(
                "round {round}: making batch {} of {}",
                index + 1,
                plan.validators
            ));
            let began = Instant::now();
            let batch = make_batch(&self.validator, plan, round, index).await?;
            slowest = slowest.max(began.elapsed());
            for task in &batch {
                bytes += task.input.len() + task.secret.len();
                outcome.largest_input = outcome.largest_input.max(task.input.len());
            }
            if bytes > ROUND_BYTES_MAX {
                return Err(Failure::input(Code::USAGE, "the tasks of one round exceed 1 GiB")
                    .with_hint(
                        "This check keeps a round in memory: lower --validators or --batch-size.",
                    ));
            }
            tasks.extend(batch);
        }
        outcome.making = outcome.making.max(slowest);
        Ok((tasks, slowest))
    }

    /// Collects the miner's answers in task order, with `None` for a failure or a timeout.
    async fn answer(
        &self,
        tasks: &[MadeTask],
        limit: Duration,
        making: Duration,
        outcome: &mut Outcome,
        progress: &mut ProgressLine,
    ) -> Vec<Option<(Vec<u8>, Duration)>> {
        let began = Instant::now();
        let miner = &self.miner.in_epoch(outcome.rounds.into());
        let ask = |(index, task): (usize, &MadeTask)| {
            let input = task.input.clone();
            async move {
                let asked = Instant::now();
                let left = limit.saturating_sub(began.elapsed());
                let result = match left.is_zero() {
                    true => Err(WorkerError::Timeout { method: "forward", limit }),
                    false => miner.forward_until(input, None, began + limit).await,
                };
                (index, result, asked.elapsed())
            }
        };
        // Stay within the worker's concurrency, so that latency excludes queueing time.
        let concurrency = usize::try_from(outcome.miner.info.max_concurrency).unwrap_or(1);
        let asked = futures::stream::iter(tasks.iter().enumerate()).map(ask);
        let mut asked = asked.buffer_unordered(concurrency.max(1));
        let mut answers = vec![None; tasks.len()];
        let mut finished = 0_u32;
        let mut busy = Duration::ZERO;
        while let Some((index, result, latency)) = asked.next().await {
            outcome.tasks += 1;
            match result {
                Err(WorkerError::Timeout { .. }) => {
                    outcome.late += 1;
                    continue;
                }
                Err(error) => outcome.miner_errors.add(explain(&error)),
                Ok(output) => {
                    outcome.largest_output = outcome.largest_output.max(output.len());
                    outcome.latencies.push(latency);
                    answers[index] = Some((output, latency));
                }
            }
            finished += 1;
            busy = began.elapsed();
            progress.show(&format!(
                "round {}: {finished} of {} tasks",
                outcome.rounds,
                tasks.len()
            ));
        }
        outcome.busy += busy;
        // Late tasks are assumed to take as long as the finished ones did.
        let all = u32::try_from(tasks.len()).unwrap_or(u32::MAX);
        let needed = busy.saturating_mul(all).checked_div(finished).map(|time| time + making);
        outcome.needed = outcome.needed.max(needed);
        answers
    }

    /// Scores one validator's batch.
    async fn score(
        &self,
        plan: &Plan,
        batch: impl Iterator<Item = (MadeTask, Option<(Vec<u8>, Duration)>)>,
        outcome: &mut Outcome,
        progress: &mut ProgressLine,
    ) {
        progress.show(&format!("round {}: scoring", outcome.rounds));
        let miner = hotkey(Role::Miner);
        let absent = absent_hotkey();
        let validator = &self.validator.in_epoch(outcome.rounds.into());
        let began = Instant::now();
        let deadline = began + MIN_TIMEOUT.max(Duration::from_millis(plan.times.scoring_ms));
        let calls = batch.filter_map(|(task, answer)| {
            let (output, latency) = answer?;
            let latency_ms = u64::try_from(latency.as_millis()).unwrap_or(u64::MAX);
            let given = Answer { uid: 0, output: Some(output), latency_ms, error: None };
            // Real rounds have miners without an answer, and a scorer must survive them.
            let missing =
                Answer { uid: 1, output: None, latency_ms, error: Some("no answer".into()) };
            let responses = vec![(miner.clone(), given), (absent.clone(), missing)];
            Some(validator.assess(task, responses, deadline))
        });
        let concurrency = usize::try_from(outcome.validator.info.max_concurrency).unwrap_or(1);
        let mut calls = futures::stream::iter(calls).buffer_unordered(concurrency.max(1));
        while let Some(scores) = calls.next().await {
            if let Ok((scored, reasons, _)) = &scores {
                add_reason(&mut outcome.reasons, scored, reasons);
            }
            match scores.as_ref().map(|(scored, ..)| &scored.scores[..]) {
                Ok([Some(millionths), ..]) => outcome.scores.push(*millionths),
                Ok(_) => match &mut outcome.weighing {
                    Some(weighing) => weighing.pending += 1,
                    None => {
                        outcome.scorer_errors.add("the score is not a number from 0 to 1".into())
                    }
                },
                Err(error) => outcome.scorer_errors.add(explain(error)),
            }
        }
        outcome.scoring = outcome.scoring.max(began.elapsed());
    }
}

/// Returns the task type that both workers serve. A worker that reports `ANY_TASK` matches every
/// type.
fn common_task(
    plan: &Plan,
    validator: &Started,
    miner: &Started,
) -> Result<Option<String>, Failure> {
    if !plan.task.task_type.is_empty() {
        return Ok(Some(plan.task.task_type.clone()));
    }
    let named = |worker: &Started| -> Vec<String> {
        worker.info.tasks.iter().filter(|task| *task != ANY_TASK).cloned().collect()
    };
    let made = named(validator);
    let served = named(miner);
    if made.is_empty() || served.is_empty() {
        return Ok(made.into_iter().chain(served).next());
    }
    made.iter().find(|task| served.contains(task)).cloned().map(Some).ok_or_else(|| {
        let message = format!("the validator serves {made:?}, but the miner serves {served:?}");
        Failure::check(Code::WORKER_TASK, message)
            .with_hint("Name the same task in both hello replies.")
    })
}

//! Runs rounds between a validator's worker and some miners', without a network.

use std::ops::ControlFlow;
use std::time::Duration;

use futures::StreamExt as _;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_package::Progress;
use ganglion_worker::protocol::{ANY_TASK, LIVE_DATA};
use ganglion_worker::{MadeTask, Program, Role, WorkerError, WorkerHandle};
use tokio::time::Instant;

use super::plan::{PLAY_TIME, Plan};
use super::report::{Outcome, Started};
use super::sample::Sample;
use super::scoring::{Attempt, Batch, overall_mean};
use super::starting::{explain, failed, miner_hotkey, spawn, spawn_as, start};
use super::weighing::{self, Weighing, check_features};

/// Without `--rounds`, the maximum number of rounds to run while waiting for `weigh` to return a
/// weight.
const WEIGH_ROUNDS: u32 = 16;
/// Maximum total size of one round's inputs and secrets, which are kept in memory.
const ROUND_BYTES_MAX: usize = 1 << 30;

/// Maximum bytes of tasks requested per call from a validator that can split a batch. Matches the
/// node's limit.
const CALL_BYTES: usize = 32 << 20;

struct Workers<'a> {
    validator: WorkerHandle,
    /// The miners with their names, in order of uid.
    miners: Vec<(&'a str, WorkerHandle)>,
}

/// Runs the rounds with one miner.
///
/// # Errors
/// If a worker does not start, or no tasks are made.
pub async fn play(
    plan: &Plan,
    miner: &Program,
    progress: &mut dyn Progress,
) -> Result<Outcome, Failure> {
    Ok(play_all(plan, &[("miner", miner)], progress).await?.swap_remove(0))
}

/// Runs the rounds, then checks that a second validator process makes the same tasks. Returns an
/// outcome for each miner, which is given as its name in errors and its program.
pub(super) async fn play_all(
    plan: &Plan,
    miners: &[(&str, &Program)],
    progress: &mut dyn Progress,
) -> Result<Vec<Outcome>, Failure> {
    let validator = spawn(plan, Role::Validator, &plan.validator)?;
    let mut workers = Workers { validator, miners: Vec::new() };
    for (uid, (name, program)) in (0..).zip(miners) {
        workers.miners.push((name, spawn_as(plan, Role::Miner, miner_hotkey(uid), program)?));
    }

    let played = workers.play(plan, progress).await;
    let last_line = workers.validator.last_line();
    let all = workers.miners.iter().map(|(_, miner)| miner).chain([&workers.validator]);
    futures::future::join_all(all.map(WorkerHandle::stop)).await;
    let (mut outcomes, first_batch) = played?;

    let second = spawn(plan, Role::Validator, &plan.validator)?;
    let again = async {
        start(&[("second validator", &second)], progress).await?;
        let batch = make_batch(&second, plan, 1, 0).await?;
        plan.repeat_check.compare(&second, plan, &batch).await;
        Ok::<_, Failure>(batch)
    };
    let again = again.await;
    second.stop().await;

    let mut pairs = first_batch.iter().zip(fingerprints(&again?));
    let first_difference = pairs.position(|(first, second)| *first != second);
    for outcome in &mut outcomes {
        outcome.first_difference = first_difference;
        outcome.last_line.clone_from(&last_line);
    }
    Ok(outcomes)
}

pub(super) async fn make_batch(
    validator: &WorkerHandle,
    plan: &Plan,
    round: u32,
    index: u32,
) -> Result<Vec<MadeTask>, Failure> {
    // Fixed seeds, so that two miners are compared on the same tasks. Stored fingerprints depend on
    // them, and on the subnet id, hotkey and epoch of a default plan, so none of these may change.
    let seed = blake3::hash(format!("ganglion worker check {round} {index}").as_bytes());
    let deadline = Instant::now() + plan.patience.max(Duration::from_millis(plan.times.answer_ms));
    let count = plan.task.batch_size;
    let limits = validator.payloads();
    let step = if validator.makes_task_ranges() {
        (CALL_BYTES / (limits.input + limits.secret())).max(1)
    } else {
        usize::MAX
    };

    let validator = validator.in_epoch(plan.epoch(round));
    let mut tasks = Vec::new();
    for start in (0..count).step_by(step) {
        let end = count.min(start.saturating_add(u32::try_from(step).unwrap_or(count)));
        let made =
            validator.make_tasks_until(*seed.as_bytes(), plan.epoch(round), start..end, deadline);
        tasks.extend(
            made.await.map_err(|error| failed("the validator's make_task failed", &error))?,
        );
    }
    Ok(tasks)
}

fn fingerprints(tasks: &[MadeTask]) -> Vec<[blake3::Hash; 2]> {
    tasks.iter().map(|task| [blake3::hash(&task.input), blake3::hash(&task.secret)]).collect()
}

impl Workers<'_> {
    /// Waits for all workers, and returns an empty outcome for each miner.
    async fn start(
        &self,
        plan: &Plan,
        progress: &mut dyn Progress,
    ) -> Result<Vec<Outcome>, Failure> {
        let mut workers = vec![("validator", &self.validator)];
        workers.extend(self.miners.iter().map(|(name, miner)| (*name, miner)));
        let mut miners = start(&workers, progress).await?;
        let validator = miners.remove(0);

        let mut outcomes = Vec::new();
        for miner in miners {
            let task = common_task(plan, &validator, &miner)?;
            let mut outcome = Outcome::new(task, validator.clone(), miner);
            outcome.live_data = self.validator.has_feature(LIVE_DATA);
            outcome.weighing = Weighing::of(&self.validator);
            outcomes.push(outcome);
        }
        check_features(&self.validator, &plan.rules)?;
        Ok(outcomes)
    }

    /// Returns the figures, and the fingerprints of the first batch.
    async fn play(
        &self,
        plan: &Plan,
        progress: &mut dyn Progress,
    ) -> Result<(Vec<Outcome>, Vec<[blake3::Hash; 2]>), Failure> {
        // The second validator shows what a validator reads at its start, apart from the miners.
        let mut outcomes = plan.exposure.unobserved(self.start(plan, progress)).await?;
        let began = Instant::now();
        let mut first_batch = Vec::new();
        for round in 1..=plan.rounds.unwrap_or(WEIGH_ROUNDS) {
            let (tasks, making) = self.make_round(plan, round, progress).await?;
            plan.exposure.count(&self.validator, &tasks);
            if round == 1 {
                first_batch = fingerprints(tasks.get(..batch_size(plan)).unwrap_or(&tasks));
            }
            for outcome in &mut outcomes {
                outcome.begin_round(round, &tasks, making);
            }
            if self.play_round(plan, &tasks, making, &mut outcomes, progress).await.is_break() {
                break;
            }

            let mut weighings = outcomes.iter().filter_map(|outcome| outcome.weighing.as_ref());
            let is_waiting = weighings.any(Weighing::is_waiting);
            let is_enough = round >= plan.enough.0 || began.elapsed() > plan.enough.1;
            let is_over = (is_enough && !is_waiting) || began.elapsed() > PLAY_TIME;
            // Stop after a round with timeouts, because the miner may still be working on it.
            if outcomes.iter().any(|outcome| outcome.late > 0) || (plan.rounds.is_none() && is_over)
            {
                break;
            }
        }
        Ok((outcomes, first_batch))
    }

    /// Has the miners answer one round's tasks, and the validator score and weigh them. A crash
    /// of the scorer ends the local run, because every further one would wait longer for its
    /// restart.
    async fn play_round(
        &self,
        plan: &Plan,
        tasks: &[MadeTask],
        making: Duration,
        outcomes: &mut [Outcome],
        progress: &mut dyn Progress,
    ) -> ControlFlow<()> {
        let limit = if plan.enforced {
            Duration::from_millis(plan.times.answer_ms).saturating_sub(making)
        } else {
            plan.patience
        };
        // Miners take turns, so that none slows another down.
        let mut attempts = Vec::new();
        for ((_, miner), outcome) in self.miners.iter().zip(&mut *outcomes) {
            let miner = miner.in_epoch(plan.epoch(outcome.rounds));
            let answers = answer(&miner, tasks, limit, making, outcome, progress);
            attempts.push(plan.exposure.unobserved(answers).await);
        }

        let round = outcomes[0].rounds;
        let earlier: Vec<usize> = outcomes.iter().map(|outcome| outcome.means.len()).collect();
        progress.show(&format!("round {round}: scoring"));
        for first in (0..tasks.len()).step_by(batch_size(plan)) {
            let range = first..tasks.len().min(first + batch_size(plan));
            let batch = Batch {
                plan,
                validator: self.validator.in_epoch(plan.epoch(round)),
                attempts: attempts.iter().map(|all| &all[range.clone()]).collect(),
                names: self
                    .miners
                    .iter()
                    .map(|(name, _)| name.trim_start_matches("miner "))
                    .collect(),
                tasks: &tasks[range],
            };
            let means = batch.score(outcomes).await?;
            outcomes.iter_mut().zip(means).for_each(|(outcome, mean)| outcome.means.extend(mean));
        }

        let mut weighed = Vec::new();
        for (outcome, earlier) in outcomes.iter_mut().zip(earlier) {
            let mean = overall_mean(&outcome.means[earlier..]);
            weighed.extend(outcome.weighing.as_mut().map(|weighing| (weighing, mean)));
        }
        weighing::weigh(&self.validator, plan, round, weighed).await;
        ControlFlow::Continue(())
    }

    /// Generates every validator's batch. Also returns the slowest batch's time, because real
    /// validators work in parallel.
    async fn make_round(
        &self,
        plan: &Plan,
        round: u32,
        progress: &mut dyn Progress,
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

            bytes += batch.iter().map(|task| task.input.len() + task.secret.len()).sum::<usize>();
            if bytes > ROUND_BYTES_MAX {
                return Err(Failure::input(Code::USAGE, "the tasks of one round exceed 1 GiB")
                    .with_hint(
                        "This check keeps a round in memory: lower --validators or --batch-size.",
                    ));
            }
            tasks.extend(batch);
        }
        Ok((tasks, slowest))
    }
}

fn batch_size(plan: &Plan) -> usize {
    usize::try_from(plan.task.batch_size).unwrap_or(usize::MAX).max(1)
}

/// Collects a miner's answers in task order.
async fn answer(
    miner: &WorkerHandle,
    tasks: &[MadeTask],
    limit: Duration,
    making: Duration,
    outcome: &mut Outcome,
    progress: &mut dyn Progress,
) -> Vec<Attempt> {
    let began = Instant::now();
    let ask = |(index, task): (usize, &MadeTask)| {
        let input = task.input.clone();
        async move {
            let asked = Instant::now();
            let result = if began.elapsed() >= limit {
                Err(WorkerError::Timeout { method: "forward", limit })
            } else {
                miner.forward_until(input, None, began + limit).await
            };
            (index, result, asked.elapsed())
        }
    };
    // Stay within the worker's concurrency, so that latency excludes queueing time.
    let concurrency = usize::try_from(outcome.miner.info.max_concurrency).unwrap_or(1);
    let asked = futures::stream::iter(Vec::from_iter(tasks.iter().enumerate().map(ask)));
    let mut asked = asked.buffer_unordered(concurrency.max(1));

    let mut answers = vec![Attempt::Failed; tasks.len()];
    let mut finished = 0_u32;
    let mut busy = Duration::ZERO;
    while let Some((index, result, latency)) = asked.next().await {
        outcome.tasks += 1;
        match result {
            Err(WorkerError::Timeout { .. }) => {
                outcome.late += 1;
                answers[index] = Attempt::Late;
                continue;
            }
            Err(error) => {
                outcome.miner_errors.add(explain(&error));
                let reason = Some(explain(&error));
                Sample::keep_worst(&mut outcome.sample, &tasks[index], None, None, reason);
            }
            Ok(output) => {
                outcome.largest_output = outcome.largest_output.max(output.len());
                outcome.latencies.push(latency);
                answers[index] = Attempt::Answered { output, latency };
            }
        }
        finished += 1;
        busy = began.elapsed();
        progress.show(&format!("round {}: {finished} of {} tasks", outcome.rounds, tasks.len()));
    }

    // Late tasks are assumed to take as long as the finished ones did.
    let all = u32::try_from(tasks.len()).unwrap_or(u32::MAX);
    let needed = busy.saturating_mul(all).checked_div(finished).map(|time| time + making);
    outcome.needed = outcome.needed.max(needed);
    outcome.busy += busy;
    answers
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

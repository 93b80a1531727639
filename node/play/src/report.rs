//! The figures and the verdict of one miner's rounds.

use std::fmt::Write as _;
use std::sync::Arc;
use std::time::Duration;

use ganglion_api::show_metric;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_subnet::scoring::MeanScore;
use ganglion_worker::reasons::Reasons;
use ganglion_worker::{MadeTask, Means, WorkerInfo};
use serde_json::{Value, json};

use super::headroom::{TimeUse, advised_limit};
use super::plan::Plan;
use super::reasons;
use super::sample::Sample;
use super::scoring::overall_mean;
use super::weighing::Weighing;

/// Maximum number of distinct error messages kept per worker.
const ERRORS_MAX: usize = 3;
/// Advice appended to the error about a nondeterministic `make_task`.
pub const DECLARE_LIVE_DATA: &str = "If tasks are built on live data, declare the feature \
    `live_data`; in Python, @make_task(live_data=True)";

/// A worker that has answered `hello`.
#[derive(Clone, Debug)]
pub struct Started {
    /// Its reply.
    pub info: Arc<WorkerInfo>,
    /// The time that it took.
    pub after: Duration,
}

/// Failed calls of one worker.
#[derive(Debug, Default)]
pub(super) struct Errors {
    pub(super) count: u32,
    /// The first distinct messages.
    pub(super) first: Vec<String>,
}

impl Errors {
    pub(super) fn add(&mut self, message: String) {
        self.count += 1;
        if self.first.len() < ERRORS_MAX && !self.first.contains(&message) {
            self.first.push(message);
        }
    }
}

/// Measurements collected over all rounds.
#[derive(Debug)]
pub struct Outcome {
    /// The task type, if the plan or a worker named one.
    task: Option<String>,
    pub(super) validator: Started,
    pub(super) miner: Started,
    pub(super) rounds: u32,
    pub(super) tasks: u32,
    pub(super) late: u32,
    pub(super) miner_errors: Errors,
    pub(super) scorer_errors: Errors,
    /// Latency of each answer.
    pub(super) latencies: Vec<Duration>,
    /// What the scorer gave each answer, in millionths, before any rule of pay applies.
    pub(super) scores: Vec<i64>,
    /// The miner's mean in each batch that counted for it.
    pub(super) means: Vec<MeanScore>,
    pub(super) reasons: Reasons,
    /// The first reason why a whole batch did not count for the miner.
    pub(super) lost_round: Option<String>,
    pub(super) metrics: Means,
    pub(super) sample: Option<Sample>,
    /// The last line of the validator's standard error, where the SDK warns of likely mistakes.
    pub(super) last_line: Option<String>,
    /// Time that the miner worked, in all rounds.
    pub(super) busy: Duration,
    /// The longest time to make one batch.
    pub(super) making: Duration,
    /// The longest time to make and answer a round; `None` if no call finished.
    pub(super) needed: Option<Duration>,
    /// The longest time to score one batch, without the answers of a rival that took most of it.
    pub(super) scoring: Duration,
    /// The scorer's longest time for this miner's answers to one batch, or zero if it is unknown.
    pub(super) scorer_time: Duration,
    /// The least time for which its answers to one batch kept the scorer from all others, if known.
    pub(super) turn: Option<Duration>,
    /// How the scorer failed in a fork, on an answer that it scores without one.
    pub(super) fork_failure: Option<String>,
    pub(super) largest_input: usize,
    pub(super) largest_output: usize,
    /// The first task that a second validator process made differently.
    pub(super) first_difference: Option<usize>,
    /// Whether the validator declares that its tasks may differ between draws.
    pub(super) live_data: bool,
    /// `None` if the validator does not offer `weigh`.
    pub(super) weighing: Option<Weighing>,
}

/// A reason why the check fails.
#[derive(Clone, Debug)]
pub(super) struct Problem {
    pub(super) code: Code,
    pub(super) message: String,
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

pub(super) fn time(duration: Duration) -> String {
    match duration.as_secs_f64() {
        seconds if seconds < 1.0 => format!("{:.1} ms", seconds * 1e3),
        seconds => format!("{seconds:.1} s"),
    }
}

pub(super) fn ms(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}

impl Outcome {
    pub(super) fn new(task: Option<String>, validator: Started, miner: Started) -> Self {
        Self {
            task,
            validator,
            miner,
            rounds: 0,
            tasks: 0,
            late: 0,
            miner_errors: Errors::default(),
            scorer_errors: Errors::default(),
            latencies: Vec::new(),
            scores: Vec::new(),
            means: Vec::new(),
            reasons: Reasons::default(),
            lost_round: None,
            metrics: Means::default(),
            sample: None,
            last_line: None,
            busy: Duration::ZERO,
            making: Duration::ZERO,
            needed: None,
            scoring: Duration::ZERO,
            scorer_time: Duration::ZERO,
            turn: None,
            fork_failure: None,
            largest_input: 0,
            largest_output: 0,
            first_difference: None,
            live_data: false,
            weighing: None,
        }
    }

    pub(super) fn begin_round(&mut self, round: u32, tasks: &[MadeTask], making: Duration) {
        let largest = tasks.iter().map(|task| task.input.len()).max().unwrap_or(0);
        self.largest_input = self.largest_input.max(largest);
        self.making = self.making.max(making);
        self.rounds = round;
    }

    /// Records what the scorer made of one answer. After a failed call, `reason` is the error.
    pub(super) fn add_score(&mut self, score: Option<i64>, reason: Option<&str>, is_ok: bool) {
        if !is_ok {
            return self.scorer_errors.add(reason.unwrap_or_default().into());
        }
        if let Some(reason) = reason {
            self.reasons.add(reason);
        }
        match (score, &mut self.weighing) {
            (Some(millionths), _) => self.scores.push(millionths),
            (None, Some(weighing)) => weighing.pending += 1,
            (None, None) => self.scorer_errors.add("the score is not a number from 0 to 1".into()),
        }
    }

    /// Records why the scores of a batch of `tasks` tasks do not count for the miner.
    pub(super) fn lose_round(&mut self, reason: String, tasks: usize) {
        self.reasons.add_important(&reason, tasks);
        self.lost_round.get_or_insert(reason);
    }

    /// Returns the score that validators would give the miner, or `None` if no batch counted.
    pub(super) fn mean_score(&self, plan: &Plan) -> Option<f64> {
        // A batch without any score is void. Beside other miners, the gaps would count as 0.
        let has_gaps = self.miner_errors.count > 0 || (plan.enforced && self.late > 0);
        overall_mean(&self.means).or(has_gaps.then_some(0.0))
    }

    /// Returns the median, 95th percentile and maximum latency.
    fn latency(&self) -> Option<[Duration; 3]> {
        let mut sorted = self.latencies.clone();
        sorted.sort_unstable();
        let last = sorted.len().checked_sub(1)?;
        Some([50, 95, 100].map(|percent| sorted[last * percent / 100]))
    }

    fn throughput(&self) -> f64 {
        f64::from(count(self.latencies.len())) / self.busy.as_secs_f64().max(1e-9)
    }

    fn miner_fits(&self, plan: &Plan) -> bool {
        let limit = Duration::from_millis(plan.times.answer_ms);
        self.late == 0 && self.needed.is_some_and(|needed| needed <= limit)
    }

    fn scorer_fits(&self, plan: &Plan) -> bool {
        self.scoring + self.weighing_time() <= Duration::from_millis(plan.times.scoring_ms)
    }

    /// Returns what the miner and the scorer used of their times.
    pub(super) fn times(&self, plan: &Plan) -> [TimeUse; 2] {
        let scoring = self.scoring + self.weighing_time();
        let limit = Duration::from_millis;
        [
            TimeUse::new(
                "answer_time",
                self.needed.unwrap_or_default(),
                limit(plan.times.answer_ms),
            ),
            TimeUse::new("scoring_time", scoring, limit(plan.times.scoring_ms)),
        ]
    }

    /// Names the times that another machine could exceed. Default times are nobody's limits.
    fn warnings(&self, plan: &Plan) -> Vec<String> {
        if !plan.enforced {
            return Vec::new();
        }
        let times = self.times(plan).into_iter().zip(["the miner", "the scorer"]);
        times.filter_map(|(time, subject)| time.warning(subject, &plan.reader)).collect()
    }

    fn weighing_time(&self) -> Duration {
        self.weighing.as_ref().map_or(Duration::ZERO, |weighing| weighing.slowest)
    }

    /// Returns whether `weigh` gave the miner a weight above 0, or still has its answers pending.
    fn may_be_weighed(&self) -> bool {
        let may_pay =
            |weighing: &Weighing| weighing.share.map_or(weighing.pending > 0, |share| share > 0.0);
        self.weighing.as_ref().is_some_and(may_pay)
    }

    fn miner_schedule(&self, plan: &Plan) -> String {
        let limit = units::show_seconds(plan.times.answer_ms);
        let Some(needed) = self.needed else {
            let waited = if plan.enforced { limit } else { time(plan.patience) };
            return format!("the miner finished no task within {waited}");
        };
        let tasks = self.tasks / self.rounds.max(1);
        let about = if self.late > 0 { "about " } else { "" };
        let needed_text = time(needed);
        let took = format!("making and answering {tasks} tasks takes {about}{needed_text}");
        if self.miner_fits(plan) {
            return format!("the miner fits: {took} of {limit}");
        }
        let enough = advised_limit(needed).as_secs();
        format!("the miner is too slow for {limit}: {took}; an answer time of {enough}s would do")
    }

    fn scorer_schedule(&self, plan: &Plan) -> String {
        let limit = Duration::from_millis(plan.times.scoring_ms);
        let limit_text = units::show_seconds(plan.times.scoring_ms);
        let with = if self.weighing.is_some() { " with weigh" } else { "" };
        let took = time(self.scoring + self.weighing_time());
        let took = format!("one miner's batch{with} takes {took}");
        let all = self.scoring.saturating_mul(plan.miners) + self.weighing_time();
        if !self.scorer_fits(plan) {
            format!("the scorer is too slow for {limit_text}: {took}")
        } else if all > limit {
            let miners = plan.miners;
            let all = time(all);
            format!("the scorer may be too slow for {limit_text}: {took}, {miners} up to {all}")
        } else {
            format!("the scorer fits: {took} of {limit_text}")
        }
    }

    /// Gives the verdict.
    ///
    /// # Errors
    /// The first reason why the local run failed.
    pub fn check(&self, plan: &Plan) -> Result<(), Failure> {
        let first = self.problems(plan).into_iter().next();
        first.map_or(Ok(()), |problem| Err(Failure::check(problem.code, problem.message)))
    }

    /// Returns every reason why the check fails.
    pub(super) fn problems(&self, plan: &Plan) -> Vec<Problem> {
        let mut problems = Vec::new();
        let mut add = |code, message| problems.push(Problem { code, message });
        if let Some(error) = &self.fork_failure {
            let message =
                "under rules 6 each miner is scored in a fork, and the scorer fails in one";
            add(Code::WORKER_FORK, format!("{message}: {error}"));
        }
        for (errors, role) in [(&self.miner_errors, "miner"), (&self.scorer_errors, "scorer")] {
            if let Some(first) = errors.first.first() {
                let failed = errors.count;
                let all = self.tasks;
                add(
                    Code::WORKER_FAILED,
                    format!("the {role} failed {failed} of {all} tasks: {first}"),
                );
            }
        }
        if let Some(Weighing { errors, calls, .. }) = &self.weighing
            && let Some(first) = errors.first.first()
        {
            let failed = errors.count;
            add(Code::WORKER_FAILED, format!("weigh failed {failed} of {calls} calls: {first}"));
        }

        if !self.live_data
            && let Some(task) = self.first_difference
        {
            let what = "a second validator process made it differently from the same seed";
            add(
                Code::WORKER_SEED,
                format!("make_task is not deterministic: task {task}: {what}. {DECLARE_LIVE_DATA}"),
            );
        }

        if self.needed.is_none() || (plan.enforced && !self.miner_fits(plan)) {
            add(Code::WORKER_SLOW, self.miner_schedule(plan));
        }
        if plan.enforced && !self.scorer_fits(plan) {
            add(Code::WORKER_SLOW, self.scorer_schedule(plan));
        }

        let is_zero = !self.scores.is_empty() && self.scores.iter().all(|score| *score == 0);
        if is_zero && !self.may_be_weighed() {
            let reason_suffix = reasons::reason_suffix(&self.reasons);
            let said = self.last_line.as_ref().map(|line| format!("; the validator wrote: {line}"));
            let said = said.unwrap_or_default();
            let count = self.scores.len();
            add(Code::WORKER_ZERO, format!("all {count} answers scored 0{reason_suffix}{said}"));
        }
        problems
    }

    const fn kind_of_tasks(&self) -> &'static str {
        match (self.live_data, self.first_difference) {
            (true, _) => "live data",
            (false, None) => "deterministic",
            (false, Some(_)) => "NOT deterministic",
        }
    }

    fn below_least_score(&self, plan: &Plan) -> Option<String> {
        let whose = if plan.track.is_some() { "track" } else { "subnet" };
        let least = f64::from(plan.least_score()) / 1e6;
        let warning = format!("below the {whose}'s least_score of {least}, a miner earns nothing");
        (self.weighing.is_none() && self.mean_score(plan)? < least).then_some(warning)
    }

    fn metric_lines(&self) -> Vec<String> {
        let lines = self.metrics.get().into_iter().map(|metric| {
            let value = show_metric(metric.value, &metric.unit);
            format!("{} {value}, {} is better", metric.name, metric.better.name())
        });
        lines.collect()
    }

    /// Formats the report.
    #[must_use]
    pub fn text(&self, plan: &Plan) -> String {
        let mut text = String::new();
        let mut line = |name: &str, value: String| {
            let _ = writeln!(text, "{name:12} {value}");
        };
        if let Some(task) = &self.task {
            line("task", task.escape_debug().to_string());
        }
        if let Some(track) = &plan.track {
            line("track", track.escape_debug().to_string());
        }
        for (role, Started { info, after }) in
            [("validator", &self.validator), ("miner", &self.miner)]
        {
            let name = format!("{} {}", info.name, info.version);
            line(role, format!("{}, started in {}", name.trim_end(), time(*after)));
        }

        let Self { rounds, late, tasks, .. } = self;
        let validators = plan.validators;
        let batch = plan.task.batch_size;
        line("ran", format!("{rounds} x {validators} x {batch} (rounds, validators, tasks)"));
        let answered = self.latencies.len();
        let failed = self.miner_errors.count;
        line("answers", format!("{answered} of {tasks}; {late} late, {failed} failed"));
        let mean = self.mean_score(plan).map_or("none".into(), |mean| format!("{mean:.3}"));
        let pending = self.weighing.as_ref().map_or(0, |weighing| weighing.pending);
        let left =
            if pending > 0 { format!("; {pending} answers left to weigh") } else { String::new() };
        line("mean score", mean + &left);
        self.metric_lines().into_iter().for_each(|text| line("metric", text));
        for warning in self.below_least_score(plan).into_iter().chain(self.warnings(plan)) {
            line("warning", warning);
        }
        for (name, reason) in reasons::lines(&self.reasons) {
            line(name, reason);
        }

        if let Some([median, high, slowest]) = self.latency().map(|times| times.map(time)) {
            line("latency", format!("{median} median, {high} p95, {slowest} max"));
            let rate = self.throughput();
            let concurrency = self.miner.info.max_concurrency;
            line("throughput", format!("{rate:.1} answers per second, {concurrency} at a time"));
        }
        let size = |largest: usize, limit: u32| {
            format!("{} of {}", units::show_bytes(largest as u64), units::show_bytes(limit.into()))
        };
        let input = size(self.largest_input, plan.task.input_limit());
        let output = size(self.largest_output, plan.task.output_limit());
        line("largest", format!("input {input}, answer {output}"));
        line("make_task", format!("{}, {} per batch", self.kind_of_tasks(), time(self.making)));
        if let Some(weighing) = &self.weighing {
            line("weigh", weighing.text());
        }

        line("schedule", self.miner_schedule(plan));
        if !self.scores.is_empty() || pending > 0 {
            line("", self.scorer_schedule(plan));
        }
        if !plan.enforced {
            line("", "(default times; --testnet FILE or --manifest FILE checks yours)".into());
        }

        for (errors, role) in [(&self.miner_errors, "miner"), (&self.scorer_errors, "scorer")] {
            for message in &errors.first {
                line(&format!("{role} error"), message.clone());
            }
        }
        if let Some(sample) = &self.sample
            && !self.problems(plan).is_empty()
        {
            text += "The worst task, with its secret as the scorer gets it:\n";
            text += &sample.text();
        }
        text
    }

    /// Returns the report as JSON.
    #[must_use]
    pub fn json(&self, plan: &Plan) -> Value {
        let worker = |Started { info, after }: &Started, errors: &Errors| {
            json!({
                "name": info.name,
                "version": info.version,
                "max_concurrency": info.max_concurrency,
                "start_seconds": after.as_secs_f64(),
                "failed": errors.count,
                "errors": errors.first,
            })
        };

        let problems = self.problems(plan);
        let listed = problems
            .iter()
            .map(|problem| json!({"code": problem.code.name(), "message": problem.message}));
        let latency = self.latency().map(|times| times.map(ms));
        plan.with_track(json!({
            "schema": "ganglion/round-check/1",
            "ok": problems.is_empty(),
            "problems": listed.collect::<Vec<_>>(),
            "warnings": self.warnings(plan),
            "task": self.task,
            "validator": worker(&self.validator, &self.scorer_errors),
            "miner": worker(&self.miner, &self.miner_errors),
            "rounds": self.rounds,
            "validators": plan.validators,
            "batch_size": plan.task.batch_size,
            "tasks": self.tasks,
            "answered": self.latencies.len(),
            "late": self.late,
            "mean_score": self.mean_score(plan),
            "metrics": self.metrics.get(),
            "reasons": reasons::json(&self.reasons),
            "worst_task": self.sample,
            "latency_ms": latency.map(|[p50, p95, max]| json!({"p50": p50, "p95": p95, "max": max})),
            "answers_per_second": self.throughput(),
            "largest_input_bytes": self.largest_input,
            "largest_output_bytes": self.largest_output,
            "deterministic": self.first_difference.is_none(),
            "live_data": self.live_data,
            "make_task_ms": ms(self.making),
            "weigh": self.weighing.as_ref().map(Weighing::json),
            "schedule": {
                "enforced": plan.enforced,
                "answer_ms": plan.times.answer_ms,
                "answer_needed_ms": self.needed.map(ms),
                "miner_fits": self.miner_fits(plan),
                "scoring_ms": plan.times.scoring_ms,
                "scoring_needed_ms": ms(self.scoring + self.weighing_time()),
                "scorer_fits": self.scorer_fits(plan),
            },
        }))
    }
}

//! Flags that describe a task and its schedule, and the part of `subnet show` about them.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_config::manifest::params::{self, Assignment};
use ganglion_config::manifest::round::{self, RoundBytes, RoundTimes};
use ganglion_types::{Manifest, Phases, Role, TaskSpec, limits};
use serde::Serialize;
use serde_json::Value;

/// Changes to the `[task]` table and the schedule.
#[derive(Debug, Default, PartialEq, Args)]
#[group(skip)]
pub(crate) struct TaskFlags {
    /// Tasks that one validator sends to every miner in a round [default: 64, or the pack's]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1_024))]
    batch_size: Option<u32>,
    /// Largest input of one task, such as 200000, 500KB or 5MiB [default: 64KiB]
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    max_input_bytes: Option<u32>,
    /// Largest answer to one task [default: 64KiB]
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    max_output_bytes: Option<u32>,
    /// A task parameter for the workers: a string, integer, boolean, TOML array or table; repeatable
    #[arg(long, value_name = "KEY=VALUE")]
    param: Vec<Assignment>,
    /// Time for a miner to answer all tasks of all validators [default: 3s]
    #[arg(long, value_name = "DURATION", value_parser = parse_time)]
    answer_time: Option<u64>,
    /// Time for a validator to score all answers [default: 1s]
    #[arg(long, value_name = "DURATION", value_parser = parse_time)]
    scoring_time: Option<u64>,
}

impl TaskFlags {
    /// Applies the flags to a task.
    pub(crate) fn apply(&self, task: &mut TaskSpec) -> Result<(), Failure> {
        task.batch_size = self.batch_size.unwrap_or(task.batch_size);
        task.max_input_bytes = self.max_input_bytes.or(task.max_input_bytes);
        task.max_output_bytes = self.max_output_bytes.or(task.max_output_bytes);
        for assignment in &self.param {
            let applied = assignment.apply(task.params.get_or_insert_default());
            applied.map_err(|error| {
                Failure::input(Code::USAGE, format!("--param {}: {}", error.key, error.rule))
                    .with_hint(error.hint)
            })?;
        }
        if let Some(rule) = task.params.as_ref().and_then(|params| params.violation()) {
            return Err(Failure::input(Code::USAGE, format!("--param: task parameters {rule}"))
                .with_hint("Keep large data in the workers, and name it here."));
        }
        Ok(())
    }

    /// Derives the epoch length and phases if `--answer-time` or `--scoring-time` is given. An
    /// omitted time comes from `base`, or else the default.
    pub(crate) fn schedule(
        &self,
        task: &TaskSpec,
        base: Option<RoundTimes>,
    ) -> Result<Option<(u64, Phases)>, Failure> {
        if self.answer_time.is_none() && self.scoring_time.is_none() {
            return Ok(None);
        }
        let answer = self.answer_time.or(base.map(|times| times.answer_ms));
        let scoring = self.scoring_time.or(base.map(|times| times.scoring_ms));
        round::derive_schedule(answer, scoring, task).map(Some).map_err(|error| {
            Failure::input(Code::USAGE, error.to_string())
                .with_hint("Shorten --answer-time or --scoring-time.")
        })
    }

    /// Returns the epoch length and phases with an answer time of at least `least_ms`.
    pub(super) fn schedule_with(
        &self,
        task: &TaskSpec,
        least_ms: u64,
        base: Option<RoundTimes>,
    ) -> Result<(u64, Phases), Failure> {
        let answer = self.answer_time.max(Some(least_ms));
        let scoring = self.scoring_time.or(base.map(|times| times.scoring_ms));
        round::derive_schedule(answer, scoring, task).map_err(|error| {
            Failure::input(Code::USAGE, error.to_string())
                .with_hint("Shorten --time-limit, --answer-time or --scoring-time.")
        })
    }
}

fn parse_time(text: &str) -> Result<u64, String> {
    match units::parse_ms(text).map_err(|error| error.to_string())? {
        0 => Err("must be above zero".into()),
        ms => Ok(ms),
    }
}

fn parse_size(text: &str) -> Result<u32, String> {
    units::parse_size(text)
        .ok()
        .and_then(|bytes| u32::try_from(bytes).ok())
        .filter(|bytes| (1..=limits::PAYLOAD_BYTES).contains(bytes))
        .ok_or_else(|| {
            "must be a whole number of bytes, KB, KiB, MB or MiB, from 1 to 16MiB".into()
        })
}

/// Returns the scenarios for traffic estimates, as label, validator count and miner count.
fn sizes(manifest: &Manifest) -> [(&'static str, u64, u64); 2] {
    let count = |role| {
        manifest.participants.iter().filter(|participant| participant.role == role).count() as u64
    };
    let rules = &manifest.hyperparameters;
    let validators = u64::from(rules.max_validators);
    let uids = u64::from(rules.max_allowed_uids);
    [
        ("genesis", count(Role::Validator), count(Role::Miner)),
        // The worst case of each role: all permits are taken, or all uids but one are miners.
        ("full", validators, uids.saturating_sub(1)),
    ]
}

const fn round_format(task: &TaskSpec) -> u8 {
    if task.uses_bundles() { 2 } else { 1 }
}

/// Adds the round format, limits, parameters, times and traffic.
pub(crate) fn show(text: &mut String, manifest: &Manifest) {
    let task = &manifest.task;
    if manifest.hyperparameters.extensions.external_weights {
        text.push_str("\nThere are no rounds: each validator's own program sets its weights.\n");
    } else if manifest.hyperparameters.extensions.competition.is_some() {
        let [input, output] =
            [task.input_limit(), task.output_limit()].map(|bytes| units::show_bytes(bytes.into()));
        let _ = writeln!(
            text,
            "\nTasks stay on their validator: {input} per input, {output} per answer."
        );
    } else {
        show_round(text, manifest);
    }
    show_params(text, task);
}

fn show_round(text: &mut String, manifest: &Manifest) {
    let task = &manifest.task;
    let input = units::show_bytes(task.input_limit().into());
    let output = units::show_bytes(task.output_limit().into());
    let times = RoundTimes::of(manifest.epoch_ms, &manifest.phases, task);
    let [answer, transfer, scoring] =
        [times.answer_ms, times.transfer_ms, times.scoring_ms].map(units::show_seconds);
    let how = if task.uses_bundles() {
        "each validator fetches its own answers"
    } else {
        "every node also receives an entry for every answer"
    };
    let _ = writeln!(
        text,
        "\nOne round, in format {} ({how}):\n  \
         limits    {input} per input, {output} per answer\n  \
         model     {answer} for all tasks of all validators, including making and sending them\n  \
         transfer  {transfer} for answers to reach the validators\n  \
         scorer    at least {scoring} for all answers\n\n\
         Inputs and answers per round, at most:",
        round_format(task),
    );

    for (name, validators, miners) in sizes(manifest) {
        let miner = RoundBytes::of(task, validators);
        let validator = RoundBytes::of(task, miners);
        for (name, role, received, sent, peers, peer) in [
            (name, "a miner", miner.inputs, miner.answers, validators, "validator"),
            ("", "a validator", validator.answers, validator.inputs, miners, "miner"),
        ] {
            let received = units::show_bytes(received);
            let sent = units::show_bytes(sent);
            let plural = if peers == 1 { "" } else { "s" };
            let _ = writeln!(
                text,
                "  {name:8}  {role} receives {received} and sends {sent}, with {peers} {peer}{plural}"
            );
        }
    }
}

fn show_params(text: &mut String, task: &TaskSpec) {
    match &task.params {
        None => {}
        Some(values) if values.0.is_empty() => {
            text.push_str("\nTask parameters: none at genesis; they can be revised.\n");
        }
        Some(values) => {
            text.push_str("\nTask parameters at genesis:\n");
            for line in params::render(values).lines() {
                let _ = writeln!(text, "  {line}");
            }
        }
    }
}

/// The object `task` of `subnet show --json`.
#[derive(Serialize)]
pub(crate) struct TaskJson<'a> {
    r#type: &'a str,
    scorer: &'a str,
    batch_size: u32,
    alpha_millionths: u32,
    score_power: u32,
    equal_answers_expected: bool,
    max_input_bytes: u32,
    max_output_bytes: u32,
    params: Option<Value>,
}

impl<'a> TaskJson<'a> {
    pub(crate) fn new(task: &'a TaskSpec) -> Self {
        Self {
            r#type: &task.task_type,
            scorer: &task.scorer,
            batch_size: task.batch_size,
            alpha_millionths: task.alpha,
            score_power: task.score_power,
            equal_answers_expected: task.equal_answers_expected,
            max_input_bytes: task.input_limit(),
            max_output_bytes: task.output_limit(),
            params: task.params.as_ref().map(ganglion_api::params_json),
        }
    }
}

/// The object `round` of `subnet show --json`.
#[derive(Serialize)]
pub(crate) struct RoundJson {
    format: u8,
    answer_ms: u64,
    transfer_ms: u64,
    scoring_ms: u64,
    max_bytes: BTreeMap<&'static str, Traffic>,
}

impl RoundJson {
    pub(crate) fn new(manifest: &Manifest) -> Self {
        let task = &manifest.task;
        let times = RoundTimes::of(manifest.epoch_ms, &manifest.phases, task);
        let traffic = sizes(manifest).map(|(name, validators, miners)| {
            let RoundBytes { inputs, answers } = RoundBytes::of(task, validators);
            let miner = MinerTraffic { validators, receives: inputs, sends: answers };
            let RoundBytes { inputs, answers } = RoundBytes::of(task, miners);
            let validator = ValidatorTraffic { miners, receives: answers, sends: inputs };
            (name, Traffic { miner, validator })
        });
        Self {
            format: round_format(task),
            answer_ms: times.answer_ms,
            transfer_ms: times.transfer_ms,
            scoring_ms: times.scoring_ms,
            max_bytes: traffic.into(),
        }
    }
}

/// The most bytes that one round moves for each role.
#[derive(Serialize)]
struct Traffic {
    miner: MinerTraffic,
    validator: ValidatorTraffic,
}

#[derive(Serialize)]
struct MinerTraffic {
    validators: u64,
    receives: u64,
    sends: u64,
}

#[derive(Serialize)]
struct ValidatorTraffic {
    miners: u64,
    receives: u64,
    sends: u64,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_an_optional_unit_and_a_range() {
        for (text, bytes) in [("1", 1), ("500KB", 500_000), ("64 kib", 65_536), ("16MiB", 1 << 24)]
        {
            assert_eq!(parse_size(text), Ok(bytes));
        }
        for text in ["", "0", "17MiB", "0.5", "5M", "-1", "4294967296", "5000MB"] {
            assert!(parse_size(text).is_err(), "{text}");
        }
    }
}

//! `ganglion task`: sends external tasks to miners through a node's API.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use comfy_table::{Cell, Color};
use ganglion_api::Client;
use ganglion_api::types::TaskFailure;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_base::units::{parse_ms, show_bytes};
use ganglion_base::{Media, MediaFiles, describe_media, json, text};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

use super::task_input;
use crate::cli::common::api::{ApiArgs, short, with_hint};
use crate::cli::common::tables::Rows;
use crate::cli::steps::subnet::tracks;
use crate::cli::{Global, output};
use crate::models::{self, Pack, Sample};

/// Characters of a task or an answer that are shown without `--json`.
const SHOWN_CHARS: usize = 400;
/// Time added to the miners' timeout, to let the node respond.
const TIMEOUT_MARGIN: Duration = Duration::from_secs(5);

/// Send tasks to the subnet's miners.
#[derive(Debug, Subcommand)]
pub(crate) enum TaskCommand {
    /// Send a task to well-ranked miners and show their answers
    #[command(after_help = "\
The node sends the task over the network to the best miners by incentive; each answer comes with the
miner's signature over request and answer. External tasks do not affect rewards.

Examples:
  ganglion task submit --sample                    a sample of the subnet's task
  ganglion task submit --sample --miners 5
  ganglion task submit --input '{\"pixels\":[0, ...]}' --timeout 2s
  ganglion task submit --attach audio=me.wav       a file, as base64 in the field `audio`
  ganglion task submit --attach image=in.png --save out
  cat task.json | ganglion task submit --file -    any JSON that the subnet's task type takes")]
    Submit(SubmitArgs),
}

#[derive(Debug, Args)]
pub(crate) struct SubmitArgs {
    #[command(flatten)]
    pub(crate) api: ApiArgs,
    /// The task as JSON
    #[arg(long, value_name = "JSON", conflicts_with_all = ["file", "sample"])]
    input: Option<String>,
    /// File with the task as JSON, - for standard input
    #[arg(long, value_name = "FILE", conflicts_with = "sample")]
    file: Option<PathBuf>,
    /// Send a sample: one of a validator's latest tasks, or one that comes with a built-in task; a
    /// random one unless its number is given
    #[arg(long, value_name = "NUMBER", num_args = 0..=1)]
    sample: Option<Option<usize>>,
    /// Put a file into a field of the task, as base64; `a.b` is a nested field. Can be repeated
    #[arg(long, value_name = "FIELD=FILE", conflicts_with = "sample", value_parser = parse_attachment)]
    attach: Vec<(String, PathBuf)>,
    /// Save the pictures and sounds of the answers in this directory, as UID-1.png and so on
    #[arg(long, value_name = "DIR")]
    save: Option<PathBuf>,
    /// The track whose miners are asked [default: the subnet's first]
    #[arg(long, value_name = "NAME")]
    pub(crate) track: Option<String>,
    /// Number of top-ranked miners to ask, 1 to 16
    #[arg(long, value_name = "COUNT", default_value_t = 1,
        value_parser = clap::value_parser!(u16).range(1..=16))]
    miners: u16,
    /// How long to wait, 100ms to 10m
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = parse_ms)]
    timeout: u64,
}

fn parse_attachment(text: &str) -> Result<(String, PathBuf), &'static str> {
    let parts = text.split_once('=').filter(|(field, file)| !field.is_empty() && !file.is_empty());
    let (field, file) = parts.ok_or("expected a field and a file, such as audio=me.wav")?;
    Ok((field.into(), file.into()))
}

pub(crate) fn run(global: &Global, command: TaskCommand) -> Result<(), Failure> {
    let TaskCommand::Submit(args) = command;
    let client = args.api.client(global)?;
    if !(100..=600_000).contains(&args.timeout) {
        return Err(Failure::input(Code::TASK_TIMEOUT, "--timeout must be 100ms to 10m"));
    }
    if let Some(name) = &args.track {
        tracks::require_active(&tracks::in_force(&client)?, name)?;
    }
    if let Some(dir) = &args.save {
        let failed = |source| FileError::Io { verb: "create", path: dir.clone(), source };
        std::fs::create_dir_all(dir).map_err(failed)?;
    }

    match args.sample {
        Some(number) => submit_sample(global, &client, &args, number),
        None => {
            let input =
                task_input::read(args.input.as_deref(), args.file.as_deref(), &args.attach)?;
            let answers = call(&client, &args, &input)?;
            if global.json {
                return output::print_payloads(&answers);
            }
            show(&answers, None)
        }
    }
}

/// Saves the pictures and sounds in `value`, and returns how many there were.
fn save(value: &str, dir: &Path, stem: &str) -> Result<usize, Failure> {
    let (_, paths) = describe_media(value, Some(MediaFiles { dir, stem }))?;
    paths.iter().for_each(|path| output::note(&format!("saved {}", path.display())));
    Ok(paths.len())
}

fn save_answers(answers: &[Answer], dir: &Path) -> Result<(), Failure> {
    let mut saved = 0;
    for answer in answers {
        saved += save(answer.output.get(), dir, &answer.uid.to_string())?;
    }
    if saved == 0 {
        output::note(&format!(
            "no answer has a picture or a sound to save; --save looks for {} files, as base64 or \
             in a data: address",
            Media::NAMES
        ));
    }
    Ok(())
}

/// The body of `POST /v1/tasks`, whose input is sent exactly as it was measured.
#[derive(Serialize)]
struct Call<'a> {
    input: &'a RawValue,
    miners: u16,
    timeout_ms: u64,
    track: Option<&'a str>,
    omit_output: bool,
}

/// The response to `POST /v1/tasks`, and what `--json` prints.
#[derive(Serialize, Deserialize)]
struct Answers {
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    sample: Option<SentSample>,
    answers: Vec<Answer>,
    failures: Vec<TaskFailure>,
}

#[derive(Serialize)]
struct SentSample {
    number: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    label: Option<Value>,
    input: Box<RawValue>,
}

#[derive(Serialize, Deserialize)]
struct Answer {
    uid: u16,
    hotkey: String,
    signature: String,
    latency_ms: f64,
    /// The node leaves it out, because it only repeats `output_json`.
    #[serde(default)]
    output: Box<RawValue>,
    output_json: String,
    #[serde(flatten)]
    others: Map<String, Value>,
}

impl Answer {
    fn other(&self, name: &str) -> Option<&str> {
        self.others.get(name)?.as_str()
    }
}

fn call(client: &Client, args: &SubmitArgs, input: &RawValue) -> Result<Answers, Failure> {
    let track = args.track.as_deref();
    let call =
        Call { input, miners: args.miners, timeout_ms: args.timeout, track, omit_output: true };
    let timeout = Duration::from_millis(args.timeout) + TIMEOUT_MARGIN;
    let began = Instant::now();
    let mut answers: Answers = client.within(timeout).call_task(&call).map_err(|error| {
        if error.status() == Some(400) {
            return with_hint(
                error,
                400,
                "Compare the input with a valid one, which --sample shows.",
            );
        }
        // Miners that failed early would not have used more time.
        let hint = if began.elapsed() < Duration::from_millis(args.timeout) {
            "Ask more miners with --miners, or compare the input with a valid one, which --sample \
             shows. `ganglion peers` shows who is connected."
        } else {
            "Ask more miners with --miners, or wait longer with --timeout."
        };
        with_hint(error, 504, hint)
    })?;

    for answer in &mut answers.answers {
        answer.output = serde_json::from_str(&answer.output_json).map_err(|error| {
            Failure::environment(
                Code::NODE_ANSWER,
                format!("the node sent an invalid answer: {error}"),
            )
        })?;
        if let Some(submission) = answer.other("submission") {
            output::note(&format!("answered by the hosted submission, {}", text::line(submission)));
        }
        if let Some(note) = answer.other("note") {
            output::note(&text::line(note));
        }
    }
    if let Some(dir) = &args.save {
        save_answers(&answers.answers, dir)?;
    }
    Ok(answers)
}

fn submit_sample(
    global: &Global,
    client: &Client,
    args: &SubmitArgs,
    number: Option<usize>,
) -> Result<(), Failure> {
    let status = client.status()?;
    let Some(pack) = models::pack(&status.task) else {
        return submit_validator_sample(global, client, args, number);
    };
    let (number, Sample { input, label, picture }) = sample(pack, number)?;
    if !global.json {
        output::print(&format!("{picture}\nsample {number}, a {label}\n"))?;
    }
    let input = task_input::within_limit(input.to_string())?;
    let sample = SentSample { number, label: Some(label.clone()), input };
    send_sample(global, client, args, sample, Some((pack, &label)))
}

/// Submits a task from a validator's latest round, for task types without a built-in pack.
fn submit_validator_sample(
    global: &Global,
    client: &Client,
    args: &SubmitArgs,
    number: Option<usize>,
) -> Result<(), Failure> {
    let requested = match number {
        Some(number) => u32::try_from(number).unwrap_or(u32::MAX),
        None => getrandom::u32().map_err(Failure::no_randomness)?,
    };
    let sample =
        client.sample_task(Some(requested), args.track.as_deref()).map_err(|error| match error
            .status()
        {
            Some(404 | 503) => Failure::check(Code::TASK_OTHER, error.to_string()),
            _ => error.into(),
        })?;
    if let Some(number) = number
        && requested >= sample.count
    {
        return Err(no_sample(number, sample.count as usize));
    }

    if !global.json {
        output::print(&format!("sample {}: {}\n", sample.number, abridged(sample.input.get())))?;
    }
    let input = task_input::within_limit(json::compact(sample.input.get()))?;
    let sample = SentSample { number: sample.number as usize, label: None, input };
    send_sample(global, client, args, sample, None)
}

fn send_sample(
    global: &Global,
    client: &Client,
    args: &SubmitArgs,
    sample: SentSample,
    expected: Option<(&dyn Pack, &Value)>,
) -> Result<(), Failure> {
    if let Some(dir) = &args.save {
        save(sample.input.get(), dir, "input")?;
    }
    let answers = call(client, args, &sample.input)?;
    if global.json {
        return output::print_payloads(&Answers { sample: Some(sample), ..answers });
    }
    output::print("\n")?;
    show(&answers, expected)
}

fn no_sample(number: usize, count: usize) -> Failure {
    Failure::input(Code::SAMPLE_UNKNOWN, format!("there is no sample {number}"))
        .with_hint(format!("Give 0 to {}.", count - 1))
}

/// Formats a value for the terminal, without the data of its media, truncated to [`SHOWN_CHARS`].
fn abridged(value: &str) -> String {
    // Nothing is saved, so nothing can fail.
    let (described, _) = describe_media(value, None).unwrap_or_default();
    let json = json::compact(&described);
    match json.char_indices().nth(SHOWN_CHARS) {
        Some((end, _)) => {
            format!("{}... ({})", text::json(&json[..end]), show_bytes(json.len() as u64))
        }
        None => text::json(&json).into_owned(),
    }
}

/// Returns a pack's sample by its number, or a random one.
fn sample(pack: &dyn Pack, number: Option<usize>) -> Result<(usize, Sample), Failure> {
    let drawn = getrandom::u32().map_err(Failure::no_randomness)?;
    let number = number.unwrap_or(usize::try_from(drawn).unwrap_or(0) % pack.samples());
    let sample = pack.sample(number).ok_or_else(|| no_sample(number, pack.samples()))?;
    Ok((number, sample))
}

fn show(answers: &Answers, expected: Option<(&dyn Pack, &Value)>) -> Result<(), Failure> {
    let mut headers = vec![">UID", "MINER", "ANSWER"];
    if expected.is_some() {
        headers.push("");
    }
    headers.extend([">LATENCY", "SIGNATURE"]);
    let mut rows = Rows::new(&headers);
    for answer in &answers.answers {
        let predicted =
            expected.and_then(|(pack, _)| pack.label(&answer.output_json.parse().ok()?));
        let label = predicted.as_ref().map(Value::to_string);
        let shown = abridged(label.as_ref().unwrap_or(&answer.output_json));
        // A hosted leader's `hotkey` is that of the node that ran it, which does not belong to the uid.
        let miner = short(answer.other("leader_hotkey").unwrap_or(&answer.hotkey));
        let mut cells = vec![Cell::new(answer.uid), Cell::new(miner), Cell::new(shown)];
        if let Some((_, label)) = expected {
            let is_right = predicted.as_ref() == Some(label);
            let (verdict, color) =
                if is_right { ("right", Color::Green) } else { ("wrong", Color::Red) };
            cells.push(Cell::new(verdict).fg(color));
        }
        cells.push(Cell::new(format!("{:.1} ms", answer.latency_ms)));
        cells.push(Cell::new(format!("{}..", answer.signature.get(..16).unwrap_or("none"))));
        rows.add(cells);
    }

    for failure in &answers.failures {
        output::note(&format!(
            "uid {} did not answer: {}",
            failure.uid,
            text::line(&failure.reason)
        ));
    }
    if answers.answers.is_empty() {
        return Err(Failure::check(Code::NOBODY_ANSWERED, "no miner answered"));
    }
    output::print(&rows.render())
}

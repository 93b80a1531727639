//! The messages of the worker protocol, version 1 (`docs/spec/worker.md`).
//!
//! JSON-RPC 2.0, one message per line. Task inputs, secrets and outputs are opaque: they are passed on
//! byte for byte, and only the task type's worker interprets them.

use std::path::PathBuf;

use ganglion_base::json::{self, JsonError};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;

use crate::forks::ScoreMiner;
pub use crate::probes::{MakeProbe, Probe, ProbeVerdict, ScoreProbe};
pub use crate::weights::{Weigh, WeighedMiner};

/// The protocol version, sent in `hello`.
pub const PROTOCOL: u32 = 1;
/// The task type sent in `hello` if the node accepts any.
pub const ANY_TASK: &str = "any";
/// Longest line in either direction, newline not counted, unless `hello` names another limit.
pub const LINE_BYTES_MAX: usize = 1 << 20;
/// Longest task input, secret or output, unless `hello` names other limits.
pub const PAYLOAD_BYTES_MAX: usize = 64 * 1024;
/// Maximum number of concurrent calls that a worker may request.
pub const CONCURRENCY_MAX: u32 = 1_024;
/// Maximum number of tasks in one `make_task`.
pub const TASKS_PER_CALL_MAX: u32 = 1_024;
/// Maximum number of rows of `field` in one `feedback`; the best-ranked are kept.
pub const FIELD_ROWS_MAX: usize = 1_024;

/// Feature: the worker accepts new task parameters through `configure`.
pub const CONFIGURE: &str = "configure";
/// Feature: `make_task` takes `start`.
pub const TASK_RANGES: &str = "task_ranges";

/// Feature: the worker sends `chunk` notifications for a `forward` with `stream`.
pub const STREAM: &str = "stream";
/// Feature: the worker stops a call on the notification `cancel`.
pub const CANCEL: &str = "cancel";
/// Feature: the scorer offers `make_probe` and `score_probe`.
pub const PROBES: &str = "probes";
/// Feature: the scorer offers `score_call`.
pub const REAL_CALLS: &str = "real_calls";
/// Feature: the scorer verifies only the first answers that it gets, so tasks must be scored in
/// random order.
pub const SAMPLING: &str = "sampling";
/// Feature: the scorer offers `weigh`, whose result replaces the moving average of its scores.
pub const WEIGH: &str = "weigh";
/// Feature: the scorer offers `keep_task` and `score_miner`, which scores each miner in a fork.
pub const SCORE_MINER: &str = "score_miner";
/// Feature: `make_task` reads live data, so equal parameters may give different tasks.
pub const LIVE_DATA: &str = "live_data";

/// JSON-RPC: the line is not JSON.
pub const PARSE_ERROR: i64 = -32_700;
/// JSON-RPC: the message is not a request, or comes before `hello`.
pub const INVALID_REQUEST: i64 = -32_600;
/// JSON-RPC: the worker does not offer this method.
pub const METHOD_NOT_FOUND: i64 = -32_601;
/// JSON-RPC: the parameters or the task input are invalid.
pub const INVALID_PARAMS: i64 = -32_602;
/// JSON-RPC: the worker failed.
pub const INTERNAL_ERROR: i64 = -32_603;
/// The model has no answer to this input.
pub const NO_ANSWER: i64 = -32_000;
/// The worker will not serve this caller.
pub const DECLINED: i64 = -32_001;

/// The call was cancelled.
pub const CANCELLED: i64 = -32_800;

/// A JSON-RPC request, for serialization.
#[derive(Debug, Serialize)]
pub(crate) struct RequestLine<'a> {
    pub(crate) jsonrpc: &'static str,
    pub(crate) id: u64,
    pub(crate) method: &'static str,
    pub(crate) params: RequestParams<'a>,
}

#[derive(Debug, Serialize)]
pub(crate) struct RequestParams<'a> {
    #[serde(flatten)]
    pub(crate) request: &'a Request,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) stream: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) epoch: Option<u64>,
}

/// Any JSON-RPC message: a request, a response or a notification. Its `params` and `result` are not
/// checked yet, so that a bad payload fails only the call that `id` names.
#[derive(Debug, Default)]
pub(crate) struct Line<'a> {
    pub(crate) id: Option<&'a RawValue>,
    pub(crate) method: Option<String>,
    pub(crate) params: Option<&'a [u8]>,
    pub(crate) result: Option<&'a [u8]>,
    pub(crate) error: Option<RpcError>,
}

impl<'a> Line<'a> {
    /// Parses one line. Returns `None` if it is not a JSON-RPC message.
    pub(crate) fn read(line: &'a [u8]) -> Option<Self> {
        let mut read = Self::default();
        for (key, place) in json::members(line) {
            let value = &line[place];
            match key.as_str() {
                "id" => read.id = Some(serde_json::from_slice(value).ok()?),
                "method" => read.method = serde_json::from_slice(value).ok()?,
                "params" => read.params = Some(value),
                "result" => read.result = Some(value),
                // The message can quote a payload.
                "error" => {
                    let quoted =
                        |_| Some(RpcError::new(INTERNAL_ERROR, String::from_utf8_lossy(value)));
                    read.error = serde_json::from_slice(value).unwrap_or_else(quoted);
                }
                _ => {}
            }
        }
        (read.id.is_some() || read.method.is_some() || read.error.is_some()).then_some(read)
    }
}

/// Checks a value that a worker wrote, reading `NaN` and `Infinity` as `null`.
pub(crate) fn checked(value: &[u8]) -> Result<String, JsonError> {
    let check = |bytes| {
        let text = String::from_utf8(bytes).map_err(|_| JsonError::Unicode)?;
        json::check(&text).map(|()| text)
    };
    check(value.into()).or_else(|error| check(without_non_finite(value).ok_or(error)?))
}

/// Parses a line of worker output as a reply, and returns its id and its valid JSON or its error;
/// `None` for any other line.
pub fn read_reply(line: &[u8]) -> Option<(u64, Result<String, RpcError>)> {
    let Line { id, result, error, .. } = Line::read(line)?;
    let id = id?.get().parse().ok()?;
    let bad = |error| RpcError::new(INTERNAL_ERROR, format!("the reply {error}"));
    Some((id, error.map(Err).or_else(|| Some(checked(result?).map_err(bad)))?))
}

/// Cuts the answer out of a checked reply to `forward`, without parsing it again.
#[must_use]
pub fn forward_output(reply: String) -> Option<Vec<u8>> {
    let mut reply = reply.into_bytes();
    let place = json::member(&reply, "output")?;
    reply.truncate(place.end);
    reply.drain(..place.start);
    Some(reply)
}

/// Deserializes `null` as `Some`, to distinguish it from a missing field.
pub(crate) fn present<'de, D: Deserializer<'de>>(
    field: D,
) -> Result<Option<Box<RawValue>>, D::Error> {
    Box::<RawValue>::deserialize(field).map(Some)
}

/// The error object of JSON-RPC.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message} (code {code})")]
pub struct RpcError {
    /// One of the codes of this module, or the worker's own.
    pub code: i64,
    /// A human-readable description.
    pub message: String,
}

impl RpcError {
    /// Creates an error object.
    pub fn new(code: i64, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }
}

/// The parameters of each method that a node can call.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub(crate) enum Request {
    Hello(Hello),
    Forward(Forward),
    Configure {
        params: Option<serde_json::Value>,
    },
    MakeTask {
        #[serde(flatten)]
        call: MakeTask,
        #[serde(skip_serializing_if = "Option::is_none")]
        start: Option<u32>,
    },
    Score(Score),
    KeepTask {
        key: u64,
        input: Box<RawValue>,
        secret: Box<RawValue>,
    },
    ScoreMiner(ScoreMiner),
    StartEpisode {
        task: String,
        input: Box<RawValue>,
        secret: Box<RawValue>,
    },
    Step {
        action: Box<RawValue>,
    },
    CheckEnvironment {},
    Weigh(Weigh),
    MakeProbe(MakeProbe),
    ScoreProbe(ScoreProbe),
    ScoreCall(ScoreProbe),
    Feedback {
        #[serde(flatten)]
        feedback: Feedback,
        #[serde(skip_serializing_if = "Option::is_none")]
        latest_scores: Option<serde_json::Value>,
    },
    Health {},
}

impl Request {
    pub(crate) fn method(&self) -> &'static str {
        match self {
            Self::Hello(_) => "hello",
            Self::Forward(_) => "forward",
            Self::Configure { .. } => "configure",
            Self::MakeTask { .. } => "make_task",
            Self::Score(_) => "score",
            Self::KeepTask { .. } => "keep_task",
            Self::ScoreMiner(_) => "score_miner",
            Self::StartEpisode { .. } => "start_episode",
            Self::Step { .. } => "step",
            Self::CheckEnvironment {} => "check_environment",
            Self::Weigh(_) => "weigh",
            Self::MakeProbe(_) => "make_probe",
            Self::ScoreProbe(_) => "score_probe",
            Self::ScoreCall(_) => "score_call",
            Self::Feedback { .. } => "feedback",
            Self::Health {} => "health",
        }
    }
}

/// Which side of the subnet a worker serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Answers tasks.
    Miner,
    /// Makes tasks and scores answers.
    Validator,
}

/// `hello`: the first call after a start. A worker loads or trains its model before it replies.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Hello {
    /// [`PROTOCOL`].
    pub protocol: u32,
    /// The role in which the worker runs.
    pub role: Role,
    /// Id of the subnet, in hex.
    pub subnet: String,
    /// Task type of the subnet.
    pub task: String,
    /// An existing directory in which the worker may store state. If absent, it should store none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dir: Option<PathBuf>,
    /// The node's hotkey, SS58.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hotkey: Option<String>,
    /// The task's parameters, if the subnet has any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub params: Option<serde_json::Value>,
    /// Maximum size of one task's input.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_input_bytes: Option<usize>,
    /// Maximum size of one answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_output_bytes: Option<usize>,
    /// Maximum size of one protocol line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_line_bytes: Option<usize>,
    /// The track that the process serves.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub track: Option<String>,
    /// For a validator: whether that is the subnet's oldest track, which continues its former task.
    #[serde(default, rename = "first_track", skip_serializing_if = "std::ops::Not::not")]
    pub is_first: bool,
    /// For a validator: the path of its test set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<PathBuf>,
    /// For a validator: whether this is its project's own local run, in which a mistake should
    /// fail the call.
    #[serde(default, rename = "strict", skip_serializing_if = "std::ops::Not::not")]
    pub is_strict: bool,
    /// For a validator: whether `score` should report the time for each response.
    #[serde(default, rename = "timed", skip_serializing_if = "std::ops::Not::not")]
    pub is_timed: bool,
}

/// The optional features that a worker lists in its reply to `hello`.
#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Features {
    features: Vec<String>,
}

impl Features {
    pub(crate) fn has(&self, feature: &str) -> bool {
        self.features.iter().any(|offered| offered == feature)
    }
}

/// Reply to `hello`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerInfo {
    /// Display name of the model.
    pub name: String,
    /// Version of the model.
    #[serde(default)]
    pub version: String,
    /// The task types that the worker supports.
    pub tasks: Vec<String>,
    /// Maximum number of concurrent calls, 1 to [`CONCURRENCY_MAX`].
    #[serde(default = "one")]
    pub max_concurrency: u32,
}

fn one() -> u32 {
    1
}

/// The sender of a call, as authenticated by the node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caller {
    /// SS58 address.
    pub hotkey: String,
    /// The caller's uid; `None` if it is not registered.
    pub uid: Option<u16>,
    /// Stake in rao.
    pub stake: u64,
    /// Whether the caller may set weights.
    pub permit: bool,
}

/// `forward`: answer one task.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Forward {
    /// Task type.
    pub task: String,
    /// The task's input.
    pub input: Box<RawValue>,
    /// The caller; `None` for a round task, whose answer goes to every validator.
    pub caller: Option<Caller>,
    /// Milliseconds until the deadline; a later reply is dropped.
    pub deadline_ms: u64,
}

/// Reply to `forward`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ForwardReply {
    /// The answer.
    pub output: Box<RawValue>,
}

/// `make_task`: generate the tasks of a round. Equal parameters must give equal tasks, on any
/// machine.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MakeTask {
    /// The random seed, 32 bytes in hex.
    pub seed: String,
    /// Round within the epoch.
    pub round: u64,
    /// Number of tasks, up to [`TASKS_PER_CALL_MAX`].
    pub n: u32,
}

/// A generated task with its secret.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DrawnTask {
    /// The input that is sent to miners.
    pub input: Box<RawValue>,
    /// Data for the scorer, which the validator keeps private.
    pub secret: Box<RawValue>,
}

/// Reply to `make_task`: exactly `n` tasks.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MakeTaskReply {
    /// The tasks, in the order in which they were generated.
    pub tasks: Vec<DrawnTask>,
}

/// One miner's answer, as passed to the scorer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Response {
    /// The miner's uid.
    pub uid: u16,
    /// The miner's hotkey, SS58.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hotkey: Option<String>,
    /// The answer; `None` if there is none.
    pub output: Option<Box<RawValue>>,
    /// Time from request to answer.
    pub latency_ms: u64,
    /// Why there is no answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// `score`: score each answer to one task independently.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Score {
    /// Task type.
    pub task: String,
    /// The task's input, from `make_task`.
    pub input: Box<RawValue>,
    /// The task's secret, from `make_task`.
    pub secret: Box<RawValue>,
    /// The answers.
    pub responses: Vec<Response>,
}

/// Reply to `score`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScoreReply {
    /// One score per response, in order: 0 to 1, or `null` if the scorer cannot judge it.
    pub scores: Vec<Box<RawValue>>,
    /// Remarks for the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notes: Option<String>,
}

/// The optional fields of a reply to `score`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Findings {
    /// Answers that failed a check.
    pub rejected: Vec<Rejection>,
    /// If set, the reason why the round is void and none of its answers can be judged.
    pub void: Option<String>,
}

/// An answer that failed a check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rejection {
    /// The miner's uid.
    pub uid: u16,
    /// The reason, shown in the round report. The miner also gets it, unless `reasons` has an entry
    /// for the answer.
    pub reason: String,
    /// Whether the miner loses all its scores of this round.
    #[serde(default)]
    pub disqualify: bool,
}

/// One participant in a [`Feedback`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FieldRow {
    /// The participant's uid.
    pub uid: u16,
    /// SS58 address.
    pub hotkey: String,
    /// Average score over validators, 0 to 1.
    pub score: Option<f64>,
    /// Share of the miners' reward, 0 to 1.
    pub incentive: f64,
    /// Rank, where 1 is the best.
    pub rank: u32,
}

/// `feedback`: an epoch's results for this node and for the other participants.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Feedback {
    /// The certified epoch.
    pub epoch: u64,
    /// This node's uid.
    pub uid: u16,
    /// Share of the miners' reward, 0 to 1.
    pub incentive: f64,
    /// This node's rank, where 1 is the best.
    pub rank: u32,
    /// Stake-weighted median weight, 0 to 1.
    pub consensus_weight: f64,
    /// Average score over validators, 0 to 1; `None` when nobody scored it.
    pub score: Option<f64>,
    /// The results of all participants, including this node.
    pub field: Vec<FieldRow>,
}

/// Reply to `health`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Health {
    /// Whether the worker believes it can serve.
    pub ok: bool,
    /// A description of the problem, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
}

/// The call that a notification `chunk` or `cancel` belongs to.
pub(crate) fn notified_call(params: &[u8]) -> Option<u64> {
    serde_json::from_slice(&params[json::member(params, "id")?]).ok()
}

/// The notification `log`, from worker to node.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Log {
    #[serde(default)]
    pub(crate) level: String,
    pub(crate) message: String,
}

/// Replaces the bare words `NaN`, `Infinity` and `-Infinity` with `null`, or returns `None` if the
/// line has none.
///
/// They are not valid JSON, but the JSON writers of Python and others emit them for such floats.
fn without_non_finite(line: &[u8]) -> Option<Vec<u8>> {
    const WORDS: [&[u8]; 3] = [b"-Infinity", b"Infinity", b"NaN"];
    let mut out = Vec::with_capacity(line.len());
    let mut rest = line;
    let mut in_string = false;
    let mut found = false;
    while let Some((&byte, tail)) = rest.split_first() {
        if in_string && byte == b'\\' && !tail.is_empty() {
            out.extend_from_slice(&rest[..2]);
            rest = &rest[2..];
            continue;
        }
        in_string ^= byte == b'"';
        let word = WORDS.iter().find(|word| !in_string && rest.starts_with(word));
        if let Some(word) = word {
            out.extend_from_slice(b"null");
            rest = &rest[word.len()..];
            found = true;
        } else {
            out.push(byte);
            rest = tail;
        }
    }
    found.then_some(out)
}

/// The feature with which a scorer asks for fixed codes in place of a submission's own error text.
pub const ERROR_CODES: &str = "error_codes";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn null_result_is_not_a_missing_result() {
        let null = Line::read(br#"{"id":1,"result":null}"#).expect("line");
        assert_eq!(null.result.expect("present"), b"null");
        let missing = Line::read(br#"{"id":1}"#).expect("line");
        assert!(missing.result.is_none());
    }

    #[test]
    fn payload_bytes_survive_a_round_trip() {
        let text = r#"{"task":"t","input":{"b":1.50,  "a":[1e3]},"caller":null,"deadline_ms":5}"#;
        let call: Forward = serde_json::from_str(text).expect("forward");
        assert_eq!(call.input.get(), r#"{"b":1.50,  "a":[1e3]}"#);
        let again = serde_json::to_string(&call).expect("writes");
        assert!(again.contains(r#""input":{"b":1.50,  "a":[1e3]}"#));
    }

    #[test]
    fn non_finite_words_become_null_outside_strings_only() {
        let fixed = |text: &str| {
            without_non_finite(text.as_bytes()).map(|b| String::from_utf8(b).expect("utf-8"))
        };
        assert_eq!(fixed("[NaN,-Infinity,Infinity,1]").as_deref(), Some("[null,null,null,1]"));
        assert_eq!(fixed(r#"{"a":"NaN"}"#), None);
        assert_eq!(fixed(r#"["\"NaN",NaN]"#).as_deref(), Some(r#"["\"NaN",null]"#));
        assert_eq!(fixed(r#"["\\",NaN]"#).as_deref(), Some(r#"["\\",null]"#));
        assert_eq!(fixed("\"open \\"), None);
    }

    #[test]
    fn requests_write_the_published_parameters() {
        let hello = Hello {
            protocol: 1,
            role: Role::Miner,
            subnet: "ab".into(),
            task: "digits".into(),
            dir: None,
            hotkey: None,
            params: None,
            max_input_bytes: None,
            max_output_bytes: None,
            max_line_bytes: None,
            track: None,
            is_first: false,
            data: None,
            is_strict: false,
            is_timed: false,
        };
        let hello = Request::Hello(hello);
        let line = RequestLine {
            jsonrpc: "2.0",
            id: 7,
            method: hello.method(),
            params: RequestParams { request: &hello, stream: false, epoch: None },
        };
        assert_eq!(
            serde_json::to_string(&line).expect("writes"),
            r#"{"jsonrpc":"2.0","id":7,"method":"hello","params":{"protocol":1,"role":"miner","subnet":"ab","task":"digits"}}"#
        );
        assert_eq!(serde_json::to_string(&Request::Health {}).expect("writes"), "{}");
    }
}

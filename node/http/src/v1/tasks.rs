//! `POST /v1/tasks` and `GET /v1/tasks/sample`.

use std::time::{Duration, Instant};

use axum::Json;
use axum::body::Body;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use ganglion_api::types::{TaskAnswer, TaskAnswers, TaskFailure, TaskSample};
use ganglion_api::{AskMiners, LeaderAnswer, NoAnswer, NoAnswerCause, TrackPay};
use ganglion_base::diagnostics::Code;
use ganglion_base::json;
use ganglion_consensus::ledger::{State as Ledger, TrackState};
use ganglion_runtime::calls::task_client::INPUT_BYTES;
use ganglion_runtime::metrics::{Task, task_ended};
use ganglion_types::Uid;
use ganglion_worker::track_input;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::{IntoParams, ToSchema};

use crate::guard::read_json;
use crate::{ApiError, BODY_BYTES_MAX, Shared, long_json};

const MINERS: std::ops::RangeInclusive<u16> = 1..=16;
const TIMEOUT_MS: std::ops::RangeInclusive<u64> = 100..=600_000;
const TIMEOUT_MS_DEFAULT: u64 = 5_000;

/// `POST /v1/tasks`.
// Unlike the client's type, it preserves the input's exact bytes, which the receipt covers.
#[derive(Deserialize, ToSchema)]
pub(crate) struct TaskCall {
    /// Any JSON value that the task type accepts.
    #[schema(value_type = serde_json::Value)]
    input: Box<RawValue>,
    /// How many of the best miners to ask, 1 to 16; 1 by default.
    #[schema(minimum = 1, maximum = 16)]
    miners: Option<u16>,
    /// Milliseconds to wait, 100 to 600000; 5000 by default.
    #[schema(minimum = 100, maximum = 600_000)]
    timeout_ms: Option<u64>,
    /// The track whose miners are asked; by default the first that is not retired.
    track: Option<String>,
    /// With `true`, answers lack `output`, which only repeats `output_json`.
    omit_output: Option<bool>,
}

/// One miner's answer.
// Unlike the client's type, its `output` is the miner's own text, and may be left out.
#[derive(Serialize, ToSchema)]
#[schema(as = TaskAnswer)]
struct SentAnswer {
    /// The answer. It is absent if the request has `omit_output`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = serde_json::Value, required = false)]
    output: Option<Box<RawValue>>,
    /// The miner's uid, or that of the hosted submission.
    #[schema(maximum = 65_535)]
    uid: u16,
    /// The hotkey that signed the receipt: the miner's, or that of the node that hosts the leader.
    hotkey: String,
    /// The miner's signed receipt, wire bytes in hex: binds the request to the answer.
    receipt: String,
    /// The ed25519 signature in the receipt, hex.
    signature: String,
    /// Milliseconds from request to answer.
    latency_ms: f64,
    /// The answer exactly as the miner signed it.
    #[serde(serialize_with = "long_json::text")]
    output_json: String,
    /// Hotkey of the node that asked; the receipt's request digest covers it.
    caller: String,
    /// Nonce of the request in decimal; the receipt's request digest covers it.
    nonce: String,
    /// The uid's share of what the track's miners were paid in the last epoch, in millionths. It is
    /// null while the node lacks that epoch's result. The receipt does not cover it.
    #[schema(maximum = 1_000_000)]
    pay_share_ppm: Option<u32>,
    /// Only from a hosted leader: the hotkey of `uid`, which entered the submission.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    leader_hotkey: Option<String>,
    /// Only from a hosted leader: the submission's commitment in hex.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    submission: Option<String>,
    /// Only from a hosted leader in a subnet with episodes: how to interpret the answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    note: Option<String>,
}

impl SentAnswer {
    fn of(answer: TaskAnswer, pay: Option<TrackPay<'_>>, omits_output: bool) -> Self {
        let output =
            if omits_output { None } else { serde_json::from_str(&answer.output_json).ok() };

        Self {
            output,
            uid: answer.uid,
            hotkey: answer.hotkey,
            receipt: answer.receipt,
            signature: answer.signature,
            latency_ms: answer.latency_ms,
            output_json: answer.output_json,
            caller: answer.caller,
            nonce: answer.nonce,
            pay_share_ppm: pay.map(|pay| pay.share_ppm(Uid::new(answer.uid))),
            leader_hotkey: None,
            submission: None,
            note: None,
        }
    }
}

/// Response to `POST /v1/tasks`.
#[derive(Serialize, ToSchema)]
#[schema(as = TaskAnswers)]
struct SentAnswers {
    /// Answers, best miner first.
    answers: Vec<SentAnswer>,
    /// Miners that did not answer, and why.
    failures: Vec<TaskFailure>,
}

impl IntoResponse for SentAnswers {
    fn into_response(self) -> Response {
        let text_bytes = self.answers.iter().map(|answer| answer.output_json.len()).sum();
        long_json::response(&self, text_bytes)
    }
}

/// Returns the active track of this name, or the default one.
pub(super) fn find_track<'a>(
    state: &'a Ledger,
    name: Option<&str>,
) -> Result<TrackState<'a>, ApiError> {
    let found = TrackState::active(state).find(|track| name.is_none() || track.name() == name);
    found.ok_or_else(|| {
        let names: Vec<_> = TrackState::active(state).filter_map(|track| track.name()).collect();
        let names = if names.is_empty() { "none".into() } else { names.join(", ") };
        ApiError::bad_request(format!("unknown or retired track; this subnet has {names}"))
            .with_cause(&Code::RULE_NO_TRACK)
    })
}

fn input_bytes(state: &Ledger) -> usize {
    INPUT_BYTES.min(state.manifest().task.input_limit() as usize)
}

/// Returns the maximum body size of a task call.
pub(crate) fn body_bytes(state: &Ledger) -> usize {
    BODY_BYTES_MAX.max(input_bytes(state) + 4_096)
}

/// Returns the input verbatim, or as compact JSON if that is needed to fit `limit`.
fn input(exact: Box<RawValue>, limit: usize) -> Result<Vec<u8>, ApiError> {
    let bytes = exact.get().len();
    let text =
        if bytes <= limit { Box::<str>::from(exact).into() } else { json::compact(exact.get()) };
    if text.len() > limit {
        let message = format!("the input has {bytes} bytes; this subnet accepts at most {limit}");
        return Err(ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, message));
    }
    Ok(text.into_bytes())
}

/// Sends a task to the best miners by incentive and waits for their answers.
///
/// A call for one miner never goes to one with under a tenth of the track's best incentive.
///
/// In a competition, only a node with `host_leader` answers, by running the leading submission. The answer then has this node's
/// hotkey and receipt, the leader's uid, and the further fields `leader_hotkey` and `submission`.
#[utoipa::path(
    post, path = "/tasks", operation_id = "call_task", tag = "tasks",
    request_body = TaskCall,
    responses((
        status = 200,
        description = "Answers, best miner first, and the reason for each failure.",
        body = SentAnswers
    ))
)]
pub(crate) async fn call(
    State(app): Shared,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, ApiError> {
    let state = app.context.view.state();
    let call: TaskCall = read_json(&headers, body, body_bytes(&state)).await?;
    let miners = call.miners.unwrap_or(1);
    let timeout_ms = call.timeout_ms.unwrap_or(TIMEOUT_MS_DEFAULT);
    let omits_output = call.omit_output == Some(true);
    if !MINERS.contains(&miners) {
        return Err(ApiError::bad_request("`miners` must be 1 to 16"));
    }
    if !TIMEOUT_MS.contains(&timeout_ms) {
        return Err(ApiError::bad_request("`timeout_ms` must be 100 to 600000"));
    }
    let track = find_track(&state, call.track.as_deref())?;
    let input = input(call.input, input_bytes(&state))?;

    // The pay is that of the moment of the call, by which the miners are also chosen.
    let result = app.context.view.read(|now| now.result.clone());
    let pay = result.as_deref().map(|result| TrackPay::of(&state, track, result));
    let send = |answer| SentAnswer::of(answer, pay, omits_output);
    let timeout = Duration::from_millis(timeout_ms);

    if state.hyperparameters().extensions.competition.is_some() {
        let host = app.context.submissions.as_ref().filter(|store| store.hosts_leader());
        let hosted =
            host.and_then(|host| host.hosted_track().or(TrackState::default_of(&state).name()));
        if let Some(hosted) = hosted.filter(|hosted| Some(*hosted) != track.name()) {
            let message = format!("this node hosts only the track {hosted}; see its host_track");
            return Err(ApiError::unavailable(message).with_cause(&Code::LEADER_NOT_HOSTED));
        }
        let LeaderAnswer { answer, submission, note, .. } =
            ask_leader(&*app.context.tasks, input, timeout).await?;
        let leader = state.participant(Uid::new(answer.uid));
        let leader_hotkey = leader.map(|leader| leader.hotkey.to_string());
        let submission = Some(submission);
        let answers = vec![SentAnswer { leader_hotkey, submission, note, ..send(answer) }];
        return Ok(SentAnswers { answers, failures: Vec::new() }.into_response());
    }

    if state.hyperparameters().extensions.external_weights {
        let message = "this subnet's miners are reached by its own protocol, not through nodes";
        return Err(ApiError::conflict(message));
    }
    let me = app.context.view.read(|now| now.hotkey);
    if let Some(refusal) = ganglion_runtime::calls::serving::refusal(&state, &me) {
        return Err(ApiError::forbidden(refusal).with_cause(&Code::GATEWAY_NOT_AUTHORISED));
    }

    // Report a subnet without miners separately, since a longer timeout would not help.
    let began = Instant::now();
    if track.miners().next().is_none() {
        task_ended(Task::NoMiners, began.elapsed());
        if let Some(name) = track.name() {
            return Err(ApiError::busy(format!("the track {name} has no miner to query")));
        }
        return Err(ApiError::busy(
            "the subnet has no miner to query; register one with `ganglion register`",
        ));
    }

    let asked = app.context.tasks.ask(call.track, input, miners, timeout).await;
    task_ended(if asked.is_ok() { Task::Answered } else { Task::Unanswered }, began.elapsed());
    let TaskAnswers { answers, failures } = asked.map_err(api_error)?;
    let answers = answers.into_iter().map(send).collect();
    Ok(SentAnswers { answers, failures }.into_response())
}

async fn ask_leader(
    tasks: &dyn AskMiners,
    input: Vec<u8>,
    timeout: Duration,
) -> Result<LeaderAnswer, ApiError> {
    let began = Instant::now();
    let Some(asked) = tasks.ask_leader(input, timeout) else {
        task_ended(Task::NoMiners, began.elapsed());
        return Err(ApiError::not_hosted());
    };

    let answer = asked.await;
    task_ended(if answer.is_ok() { Task::Answered } else { Task::Unanswered }, began.elapsed());
    answer.map_err(api_error)
}

/// Gives a task's failure its status and hint, whether miners or the hosted leader were asked.
fn api_error(NoAnswer { cause, message, .. }: NoAnswer) -> ApiError {
    let bad_gateway = |message| ApiError::new(StatusCode::BAD_GATEWAY, message);
    // A 503 with a code of its own has no `Retry-After`.
    let lasting = |message, code| ApiError::unavailable(message).with_cause(code);

    match cause {
        NoAnswerCause::InvalidInput => {
            ApiError::bad_request(format!("{message}; GET /v1/tasks/sample returns a valid input"))
        }
        NoAnswerCause::Busy | NoAnswerCause::Unavailable => ApiError::busy(message),
        NoAnswerCause::Timeout => ApiError::timeout(message).with_hint(
            "Check that the input is not much larger or harder than those of `ganglion task submit \
             --sample`, because miners throttle a node whose inputs keep blocking their models. If it \
             is not, allow more time.",
        ),
        NoAnswerCause::Refused => bad_gateway(message).with_hint(
            "The model declined the task, so more time does not help. Try another input or another \
             node, or ask several miners.",
        ),
        NoAnswerCause::ModelFailed => bad_gateway(message).with_hint(
            "The model failed, so more time does not help. Compare the input with a valid one, \
             which `ganglion task submit --sample` shows.",
        ),
        NoAnswerCause::NoGoodMiner => lasting(message, &Code::NOBODY_ANSWERED)
            .with_hint("Send the task through another node, or ask several miners."),
        NoAnswerCause::NoPublicLeader => lasting(message, &Code::LEADER_NOT_HOSTED).with_hint(
            "No node can answer until a leading submission is public. `ganglion leaderboard` \
             shows the leader, and when it is released.",
        ),
        NoAnswerCause::CannotHost => lasting(message, &Code::LEADER_NOT_HOSTED)
            .with_hint("Use another node that hosts the leader, or tell this node's operator."),
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct SampleQuery {
    /// Task number, modulo the task count; 0 by default.
    #[param(maximum = 4_294_967_295u32)]
    number: Option<u32>,
    /// The task's track; by default the first that is not retired.
    track: Option<String>,
}

/// A sample task from a validator's latest round or, if its inputs are private, from the package.
#[utoipa::path(
    get, path = "/tasks/sample", operation_id = "sample_task", tag = "tasks",
    params(SampleQuery),
    responses((status = 200, description = "The task, without its secret.", body = TaskSample))
)]
pub(crate) async fn sample(
    State(app): Shared,
    query: Result<Query<SampleQuery>, QueryRejection>,
) -> Result<Json<TaskSample>, ApiError> {
    let Query(query) = query?;
    let number = query.number.unwrap_or(0);
    let state = app.context.view.state();
    let track = find_track(&state, query.track.as_deref())?;

    let none =
        |reason: &str| ApiError::unavailable(format!("no validator gave a sample: {reason}"));
    let sample = app.context.tasks.sample(number).await.map_err(|reason| none(&reason))?;
    let input = track_input(sample.input, track.name());
    let input = input
        .ok_or_else(|| none("its last round, or the package's sample.json, skipped this track"))?;
    let input = serde_json::from_slice(&input).map_err(|_| none("its task is not JSON"))?;
    Ok(Json(TaskSample { number: number % sample.count.max(1), count: sample.count, input }))
}

#[cfg(test)]
mod tests {
    use axum::http::header::RETRY_AFTER;

    use super::*;

    #[test]
    fn an_input_that_must_shrink_keeps_its_numbers_and_keys() {
        let exact = RawValue::from_string(r#"{"z": 1e9, "a": 18446744073709551617}"#.into());
        let sent = input(exact.unwrap(), 34).ok().unwrap();
        assert_eq!(sent, br#"{"z":1e9,"a":18446744073709551617}"#);
    }

    #[test]
    fn a_failure_has_its_own_status_and_invites_a_retry_only_if_that_can_help() {
        for (cause, status, invites_retry) in [
            (NoAnswerCause::InvalidInput, 400, false),
            (NoAnswerCause::Refused, 502, false),
            (NoAnswerCause::ModelFailed, 502, false),
            (NoAnswerCause::Busy, 503, true),
            (NoAnswerCause::Unavailable, 503, true),
            (NoAnswerCause::NoGoodMiner, 503, false),
            (NoAnswerCause::NoPublicLeader, 503, false),
            (NoAnswerCause::CannotHost, 503, false),
            (NoAnswerCause::Timeout, 504, false),
        ] {
            let response = api_error(NoAnswer::new(cause, "why")).into_response();
            assert_eq!(response.status(), status, "{cause:?}");
            assert_eq!(response.headers().contains_key(RETRY_AFTER), invites_retry, "{cause:?}");
        }
    }
}

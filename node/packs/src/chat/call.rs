//! Verifies the answer to a user's real request, if that is possible reliably and cheaply.

use ganglion_openai::{Output, Request};
use serde_json::{Value, json};

use super::judge::{self, Pool};
use super::prompts::{pinned, user};
use super::reference::Reference;
use crate::served::draw::random_below;
use crate::served::params::{Params, fraction};

/// Maximum size of a verified request. A larger one would exceed the token limit of verification.
const REQUEST_BYTES_MAX: usize = 256 << 10;
/// The lowest verifiable `min_p`. Below it, nearly any token can be sampled.
const MIN_P_FLOOR: f64 = 0.001;
/// Multiplier on the thresholds, because real requests differ from the calibration prompts.
const LENIENCY: u32 = 2;
/// Multiplier for requests with tools, tool results or past reasoning, which servers render
/// differently in the prompt.
const LENIENCY_WITH_TOOLS: u32 = 3;
/// Request fields whose effect the verifier accounts for, or that only narrow the choice of tokens.
const VERIFIABLE_FIELDS: [&str; 18] = [
    "chat_template_kwargs",
    "logprobs",
    "max_tokens",
    "messages",
    "min_p",
    "n",
    "parallel_tool_calls",
    "reasoning",
    "reasoning_effort",
    "response_format",
    "seed",
    "stop",
    "temperature",
    "tool_choice",
    "tools",
    "top_k",
    "top_logprobs",
    "top_p",
];

/// Returns the reason, if the answer to this request cannot be verified.
fn unverifiable_reason(body: &Value, has_calls: bool) -> Option<&'static str> {
    let neutral = pinned(json!({"messages": [user("Hi")]}), 1.0);
    let is_known = |(key, value): (&String, &Value)| {
        let is_off = *value == false || *value == json!({});
        VERIFIABLE_FIELDS.contains(&key.as_str()) || neutral[key] == *value || is_off
    };
    let messages = body["messages"].as_array().map_or(&[][..], Vec::as_slice);
    let is_forced = !body["tool_choice"].is_null() && body["tool_choice"] != "auto";
    let obstacles = [
        (!body.as_object()?.iter().all(is_known), "the request has penalties or biases"),
        (messages.iter().any(|message| message["content"].is_array()), "the request has images"),
        (
            messages.last().is_some_and(|last| last["role"] == "assistant"),
            "servers differ in how they continue an assistant's message",
        ),
        (
            body["tool_choice"] == "none" || is_forced && has_calls,
            "servers differ in how they enforce tool_choice",
        ),
    ];
    obstacles.into_iter().find_map(|(applies, why)| applies.then_some(why))
}

/// Returns the thresholds for this request, and whether the statistical test of [`Pool`] applies.
/// Returns `None` if the request allows nearly any token.
#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "min_p is 0 to 1")]
fn thresholds(body: &Value, params: &Params) -> Option<(Params, bool)> {
    let subnet = fraction(params.min_p);
    // Allow for servers that apply the temperature before `min_p`, which admits less likely tokens.
    let temperature = body["temperature"].as_f64().unwrap_or(1.0).max(1.0);
    let min_p = body["min_p"].as_f64().unwrap_or(subnet).powf(temperature).min(subnet);
    let is_unusual = |message: &Value| {
        message["role"] == "tool"
            || ["tool_calls", "reasoning_content"].iter().any(|key| !message[key].is_null())
    };
    let has_tools = !body["tools"].is_null() || body["messages"].as_array()?.iter().any(is_unusual);
    let factor = if has_tools { LENIENCY_WITH_TOOLS } else { LENIENCY };
    let lenient = Params {
        min_p: (min_p * 1e6).round() as u32,
        token_gap: params.token_gap.saturating_mul(factor),
        window_gap: params.window_gap.saturating_mul(factor),
        sampled_gap: params.sampled_gap.saturating_mul(factor),
        pooled_gap: params.pooled_gap.saturating_mul(factor),
        ..params.clone()
    };
    // With a higher temperature or a lower `min_p`, the reference lists too few alternatives to
    // compute the expected gap.
    (min_p >= MIN_P_FLOOR).then_some((lenient, temperature <= 1.0 && min_p >= subnet))
}

/// Checks that one randomly picked choice came from the pinned model. The inner error is the reason
/// for a rejection. No message quotes the user's text.
///
/// # Errors
/// Fails if the answer cannot be verified.
pub(crate) async fn judge(
    reference: &Reference,
    (request, answer, cut): (&Request, &Output, bool),
    params: &Params,
) -> Result<Result<(), String>, String> {
    let mut request = request.clone();
    request.pin_sampling(fraction(params.min_p));
    if request.to_input().len() > REQUEST_BYTES_MAX {
        return Err("the request is too long to verify".into());
    }

    let body = request.chat_body().ok_or("legacy completions are not verified")?;
    let choice = answer.choices().get(random_below(answer.choices().len()));
    let choice = choice.ok_or("the answer has no choice")?;
    if let Some(why) = unverifiable_reason(&body, !choice.tool_calls.is_empty()) {
        return Err(why.into());
    }
    let (params, is_pooled) =
        thresholds(&body, params).ok_or("the request allows nearly any token")?;

    let evidence = judge::examine(reference, (&request, choice, cut), &params, true).await;
    let evidence = evidence.map_err(|error| format!("the reference cannot verify it: {error}"))?;
    if evidence.positions.is_empty() {
        return Err("the answer has no token that can be verified".into());
    }
    Ok(if is_pooled {
        evidence.judge(&mut Pool::default(), &params)
    } else {
        evidence.judge_alone(&params)
    })
}

//! Renders Anthropic's Messages API, as one response or as events.
//!
//! A stream has one open block at a time, while a model may interleave its tool calls, and agents
//! run a call as soon as its block ends. Tool calls are therefore sent once the receipt is
//! verified. For the same reason, a call without a complete input is not sent at all.

use ganglion_base::json::check_for_clients;
use ganglion_openai::{Choice, Delta, Finish, ToolCall, sse};
use serde::Serialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::Meta;
use crate::Answer;
use crate::http::ApiError;

pub(super) const PING: &[u8] = b"event: ping\ndata: {\"type\":\"ping\"}\n\n";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Thinking,
    Text,
}

#[derive(Debug, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Block<'a> {
    /// `signature` is always empty: clients require the field, but only Anthropic's servers check
    /// it.
    Thinking {
        thinking: &'a str,
        signature: &'a str,
    },
    Text {
        text: &'a str,
    },
    ToolUse {
        id: &'a str,
        name: &'a str,
        input: &'a RawValue,
    },
}

impl<'a> Block<'a> {
    const fn of(kind: Kind, text: &'a str) -> Self {
        match kind {
            Kind::Thinking => Self::Thinking { thinking: text, signature: "" },
            Kind::Text => Self::Text { text },
        }
    }

    fn call(call: &'a ToolCall, input: &'a RawValue) -> Self {
        Self::ToolUse { id: &call.id, name: &call.name, input }
    }
}

#[derive(Debug, Serialize)]
struct Message<'a> {
    content: Vec<Block<'a>>,
    #[serde(flatten)]
    rest: Value,
}

/// The tool calls that a message shows, each with its `input`.
type Calls<'a> = [(&'a ToolCall, &'a RawValue)];

/// Returns a tool call's arguments verbatim, unless they are not a complete JSON object.
pub(crate) fn input(arguments: &str) -> Option<&RawValue> {
    check_for_clients(arguments).ok()?;
    serde_json::from_str(arguments).ok().filter(|input: &&RawValue| input.get().starts_with('{'))
}

/// `is_cut_off` says that a tool call was left out. vLLM ends such a call with `tool_calls`.
pub(crate) const fn stop_reason(
    finish: Finish,
    has_refusal: bool,
    is_cut_off: bool,
) -> &'static str {
    match (finish, has_refusal) {
        (Finish::ToolCalls, _) if !is_cut_off => "tool_use",
        (Finish::Length | Finish::ToolCalls, _) => "max_tokens",
        (Finish::ContentFilter, _) | (Finish::Stop, true) => "refusal",
        (Finish::Stop, false) => "end_turn",
    }
}

fn stop(choice: &Choice, shown: &Calls<'_>) -> Value {
    let has_refusal = !choice.refusal.is_empty();
    let is_cut_off = shown.len() < choice.tool_calls.len();
    let details = has_refusal.then(|| json!({"type": "refusal", "explanation": choice.refusal}));
    let reason = choice.finish.map(|finish| stop_reason(finish, has_refusal, is_cut_off));
    json!({"stop_reason": reason, "stop_sequence": null, "stop_details": details})
}

/// Renders the usage. Unlike OpenAI's `prompt_tokens`, `input_tokens` excludes cached tokens.
fn usage(answer: &Answer) -> Value {
    let usage = answer.output.usage;
    let details = answer.output.usage_details();
    json!({
        "input_tokens": usage.prompt_tokens.saturating_sub(details.cached_tokens),
        "cache_creation_input_tokens": 0,
        "cache_read_input_tokens": details.cached_tokens,
        "output_tokens": usage.completion_tokens,
        "output_tokens_details": {"thinking_tokens": details.reasoning_tokens},
    })
}

/// Renders the `ganglion` field: the receipt, plus the signed values that a message cannot
/// represent exactly.
fn signed(answer: &Answer, shown: &Calls<'_>) -> Value {
    let choice = &answer.output.choices()[0];
    let mut signed = json!(answer.signed);
    signed["finish_reason"] = json!(choice.finish);
    signed["arguments"] = choice.tool_calls.iter().map(|call| call.arguments.as_str()).collect();
    let left_out = choice.tool_calls.iter().skip(shown.len());
    signed["left_out"] = left_out.map(|call| json!([call.id, call.name])).collect();
    signed["logprobs"] =
        choice.logprobs.iter().map(|entry| json!([entry.token, entry.logprob])).collect();
    signed
}

fn event(name: &str, mut event: Value, out: &mut Vec<u8>) {
    event["type"] = name.into();
    sse::write(out, Some(name), &event);
}

#[derive(Debug)]
pub(crate) struct Messages {
    meta: Meta,
    tools_without_parameters: Vec<String>,
    is_started: bool,
    /// The index of the open or next content block.
    index: usize,
    open: Option<Kind>,
}

impl Messages {
    pub(crate) const fn new(meta: Meta, tools_without_parameters: Vec<String>) -> Self {
        Self { meta, tools_without_parameters, is_started: false, index: 0, open: None }
    }

    /// Returns the calls before the first that has no complete input. Servers send no arguments both
    /// for a tool that takes none, and for a call that was cut off after its name.
    fn calls<'a>(&self, choice: &'a Choice) -> Vec<(&'a ToolCall, &'a RawValue)> {
        let with_input = |call: &'a ToolCall| {
            let takes_none = call.arguments.trim_ascii().is_empty()
                && self.tools_without_parameters.contains(&call.name);
            Some((call, input(if takes_none { "{}" } else { &call.arguments })?))
        };
        choice.tool_calls.iter().map_while(with_input).collect()
    }

    fn message(&self, mut members: Value) -> Value {
        members["id"] = format!("msg_{}", self.meta.id).into();
        members["model"] = self.meta.model.as_str().into();
        members["type"] = "message".into();
        members["role"] = "assistant".into();
        members
    }

    pub(super) fn whole(&self, answer: &Answer) -> Vec<u8> {
        let choice = &answer.output.choices()[0];
        let calls = self.calls(choice);
        let has_text = !choice.content.is_empty() || calls.is_empty();
        let thinking = Block::of(Kind::Thinking, &choice.reasoning);
        let mut content = Vec::from_iter((!choice.reasoning.is_empty()).then_some(thinking));
        content.extend(has_text.then_some(Block::of(Kind::Text, &choice.content)));
        content.extend(calls.iter().map(|(call, input)| Block::call(call, input)));
        let mut rest = self.message(stop(choice, &calls));
        rest["usage"] = usage(answer);
        rest["ganglion"] = signed(answer, &calls);
        serde_json::to_vec(&Message { content, rest }).expect("a message is plain data")
    }

    pub(super) fn start(&mut self, out: &mut Vec<u8>) {
        if !std::mem::replace(&mut self.is_started, true) {
            // Model servers report token counts only at the end.
            let usage = json!({"input_tokens": 0, "output_tokens": 0});
            let empty =
                json!({"content": [], "stop_reason": null, "stop_sequence": null, "usage": usage});
            event("message_start", json!({"message": self.message(empty)}), out);
        }
    }

    fn begin_block(&self, block: &impl Serialize, out: &mut Vec<u8>) {
        event("content_block_start", json!({"index": self.index, "content_block": block}), out);
    }

    fn extend_block(&self, delta: &Value, out: &mut Vec<u8>) {
        event("content_block_delta", json!({"index": self.index, "delta": delta}), out);
    }

    fn end_block(&mut self, out: &mut Vec<u8>) {
        event("content_block_stop", json!({"index": self.index}), out);
        self.index += 1;
    }

    /// Switches to a block of `kind`, closing an open block of another kind. `None` only closes.
    fn switch(&mut self, kind: Option<Kind>, out: &mut Vec<u8>) {
        self.start(out);
        if self.open != kind {
            if std::mem::replace(&mut self.open, kind).is_some() {
                self.end_block(out);
            }
            if let Some(kind) = kind {
                self.begin_block(&Block::of(kind, ""), out);
            }
        }
    }

    pub(super) fn delta(&mut self, delta: &Delta, out: &mut Vec<u8>) {
        self.start(out);
        if !delta.reasoning.is_empty() {
            self.switch(Some(Kind::Thinking), out);
            self.extend_block(&json!({"type": "thinking_delta", "thinking": delta.reasoning}), out);
        }
        if !delta.content.is_empty() {
            self.switch(Some(Kind::Text), out);
            self.extend_block(&json!({"type": "text_delta", "text": delta.content}), out);
        }
    }

    pub(super) fn end(&mut self, answer: &Answer, out: &mut Vec<u8>) {
        let choice = &answer.output.choices()[0];
        let calls = self.calls(choice);
        if choice.content.is_empty() && calls.is_empty() {
            self.switch(Some(Kind::Text), out);
        }
        self.switch(None, out);
        for (call, input) in &calls {
            let block = json!({"type": "tool_use", "id": call.id, "name": call.name, "input": {}});
            self.begin_block(&block, out);
            let delta = json!({"type": "input_json_delta", "partial_json": input.get()});
            self.extend_block(&delta, out);
            self.end_block(out);
        }
        let delta = stop(choice, &calls);
        let end =
            json!({"delta": delta, "usage": usage(answer), "ganglion": signed(answer, &calls)});
        event("message_delta", end, out);
        event("message_stop", json!({}), out);
    }

    pub(super) fn fail(error: &ApiError, out: &mut Vec<u8>) {
        sse::write(out, Some("error"), &error.anthropic_json());
    }
}

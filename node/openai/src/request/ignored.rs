//! Finds the request fields that have no effect, so that the gateway can report them to the client.

use serde_json::Value;

use super::generation::SAMPLERS_OFF;
use crate::Route;

const NAMES_MAX: usize = 32;
const NAME_CHARS_MAX: usize = 64;

// The lists below name the known fields: those that take effect, and those that are rejected when
// set.
const ENVELOPE: &[&str] = &["model", "stream", "stream_options"];
const SAMPLING: &[&str] = &["temperature", "top_p", "presence_penalty", "frequency_penalty"];
#[rustfmt::skip]
const GENERATION: &[&str] = &[
    "max_tokens", "max_completion_tokens", "top_k", "min_p", "n", "stop", "seed", "logit_bias",
    "logprobs", "response_format", "reasoning_effort",
];
#[rustfmt::skip]
const CONVERSATION: &[&str] = &[
    "tools", "tool_choice", "parallel_tool_calls", "reasoning", "chat_template_kwargs",
    "enable_thinking", "think", "thinking",
];
const CHAT: &[&str] =
    &["messages", "continue_final_message", "top_logprobs", "functions", "function_call", "audio"];
const COMPLETIONS: &[&str] = &["prompt", "echo", "suffix", "best_of"];
#[rustfmt::skip]
const RESPONSES: &[&str] = &[
    "input", "instructions", "max_output_tokens", "text", "metadata", "previous_response_id",
    "conversation", "background", "prompt",
];
const EMBEDDINGS: &[&str] = &["model", "input", "dimensions", "encoding_format"];
#[rustfmt::skip]
const MESSAGE: &[&str] = &[
    "role", "content", "name", "reasoning_content", "reasoning", "refusal", "tool_calls",
    "tool_call_id",
];
const PART: &[&str] = &["type", "text", "refusal", "image_url"];
const DECLARATION: &[&str] = &["type", "name", "description", "parameters", "schema", "strict"];

/// The names of the request fields and tools that were left out, such as `user`, `text.verbosity`
/// or `tools.web_search`. They are limited in number and length, and safe to put in a header.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ignored {
    names: Vec<String>,
    has_more: bool,
}

impl Ignored {
    /// Adds the field `name` of `parent`, which is empty for a top-level field.
    pub fn add(&mut self, parent: &str, name: &str) {
        if self.has_more {
            return;
        }
        let safe = |c: char| if c.is_ascii_alphanumeric() || "_-.".contains(c) { c } else { '?' };
        let path = parent.chars().chain((!parent.is_empty()).then_some('.')).chain(name.chars());
        let name: String = path.take(NAME_CHARS_MAX).map(safe).collect();
        if !name.is_empty() && !self.names.contains(&name) {
            self.has_more = self.names.len() == NAMES_MAX;
            self.names.push(if self.has_more { "...".into() } else { name });
        }
    }

    /// Returns the names separated by commas, or `None` if nothing was ignored.
    #[must_use]
    pub fn header(&self) -> Option<String> {
        (!self.names.is_empty()).then(|| self.names.join(", "))
    }

    /// Adds the fields of `object` that are in none of the `known` lists and have a non-default
    /// value.
    fn add_unknown(&mut self, parent: &str, object: &Value, known: &[&[&str]]) {
        for (name, value) in object.as_object().into_iter().flatten() {
            if !known.iter().any(|list| list.contains(&name.as_str()))
                && is_non_default(name, value)
            {
                self.add(parent, name);
            }
        }
    }

    /// Adds the unknown fields of a request to `route`.
    pub(super) fn scan(&mut self, route: Route, request: &Value) {
        let known: &[&[&str]] = match route {
            Route::Chat => &[ENVELOPE, SAMPLING, GENERATION, CONVERSATION, CHAT],
            Route::Completions => &[ENVELOPE, SAMPLING, GENERATION, COMPLETIONS],
            Route::Responses => &[ENVELOPE, SAMPLING, CONVERSATION, RESPONSES],
            Route::Embeddings => return self.add_unknown("", request, &[EMBEDDINGS]),
        };

        self.add_unknown("", request, known);
        self.add_unknown("stream_options", &request["stream_options"], &[&["include_usage"]]);
        if route == Route::Completions {
            return;
        }

        self.add_unknown("reasoning", &request["reasoning"], &[&["effort", "enabled"]]);
        self.add_unknown("thinking", &request["thinking"], &[&["type"]]);
        let functions = items(&request["tools"]).filter(|tool| tool["type"] == "function");
        if route == Route::Responses {
            self.add_unknown("text", &request["text"], &[&["format"]]);
            functions.for_each(|tool| self.add_unknown("tools", tool, &[DECLARATION]));
            for part in items(&request["input"]).flat_map(|item| items(&item["content"])) {
                self.add_unknown("input.content", part, &[PART]);
            }
            return;
        }

        let format = &request["response_format"];
        self.add_unknown("response_format", format, &[&["type", "json_schema"]]);
        for tool in functions {
            self.add_unknown("tools", tool, &[&["type", "function"]]);
            self.add_unknown("tools.function", &tool["function"], &[DECLARATION]);
        }
        for message in items(&request["messages"]) {
            self.add_unknown("messages", message, &[MESSAGE]);
            for part in items(&message["content"]) {
                self.add_unknown("messages.content", part, &[PART]);
                self.add_unknown("messages.content.image_url", &part["image_url"], &[&["url"]]);
            }
        }
    }
}

pub(super) fn items(value: &Value) -> std::slice::Iter<'_, Value> {
    value.as_array().map_or_default(|items| items.iter())
}

/// Returns whether an ignored field's value requests anything other than the default behaviour.
fn is_non_default(name: &str, value: &Value) -> bool {
    match (name, value) {
        (_, Value::Null) | ("store" | "include_obfuscation", Value::Bool(false)) => false,
        ("truncation", _) => value != "disabled",
        ("detail", _) => value != "auto",
        ("top_logprobs", _) => value != 0,
        (_, Value::Array(items)) => !items.is_empty(),
        (_, Value::Number(number)) => !SAMPLERS_OFF
            .iter()
            .any(|(sampler, off)| *sampler == name && number.as_f64() == Some(f64::from(*off))),
        _ => true,
    }
}

//! Translates a request of Anthropic's Messages API into the body of a chat request.
//!
//! Miners get only the translation, so miners of every release serve it, and their receipts cover
//! it. Receipt verification repeats the translation, so its result for a valid request must never
//! change.

mod conversation;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use self::conversation::{Block, Conversation, Turn};
use super::message::Content;
use super::schema::Schema;
use super::{Ignored, Invalid, check_size, parse_typed, require};

/// The URL path of the Messages API.
pub const PATH: &str = "/v1/messages";

/// Bytes per token for estimates. Most tokenizers do better on prose and code, so estimates are on
/// the high side.
const BYTES_PER_TOKEN: usize = 3;
const TOKENS_PER_IMAGE: usize = 1_024;

#[derive(Debug, Deserialize)]
struct MessagesRequest {
    model: String,
    messages: Vec<Turn>,
    system: Option<Content<Block>>,
    max_tokens: Option<u32>,
    stream: Option<bool>,
    temperature: Option<f64>,
    top_p: Option<f64>,
    top_k: Option<i32>,
    stop_sequences: Option<Vec<String>>,
    tools: Option<Vec<Tool>>,
    tool_choice: Option<ToolChoice>,
    thinking: Option<Thinking>,
    output_config: Option<OutputConfig>,
    /// The earlier name of `output_config.format`.
    output_format: Option<Format>,
    #[serde(flatten)]
    rest: Rest,
}

/// The remaining fields of an object, which are ignored. Null counts as absent.
type Rest = BTreeMap<String, Option<IgnoredAny>>;

#[derive(Debug, Deserialize)]
struct Tool {
    #[serde(rename = "type")]
    kind: Option<String>,
    #[serde(default)]
    name: String,
    description: Option<String>,
    input_schema: Option<Schema>,
    strict: Option<bool>,
    #[serde(flatten)]
    rest: Rest,
}

#[derive(Debug, Deserialize)]
struct ToolChoice {
    #[serde(rename = "type")]
    kind: String,
    name: Option<String>,
    disable_parallel_tool_use: Option<bool>,
}

#[derive(Debug, Deserialize)]
struct Thinking {
    #[serde(rename = "type")]
    kind: String,
    #[serde(flatten)]
    rest: Rest,
}

#[derive(Debug, Deserialize)]
struct OutputConfig {
    format: Option<Format>,
    /// Ignored fields, including `effort`: coding agents always send it, and Ollama rejects it for
    /// most models.
    #[serde(flatten)]
    rest: Rest,
}

#[derive(Debug, Deserialize)]
struct Format {
    schema: Schema,
}

/// The chat request. Schemas keep their key order, so they cannot be [`Value`]s.
#[derive(Debug, Serialize)]
struct Chat {
    #[serde(flatten)]
    plain: serde_json::Map<String, Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tools: Vec<Declared>,
    #[serde(skip_serializing_if = "Option::is_none")]
    response_format: Option<Declared>,
}

#[derive(Debug, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Declared {
    Function { function: Function },
    JsonSchema { json_schema: NamedSchema },
}

#[derive(Debug, Serialize)]
struct Function {
    name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<String>,
    parameters: Schema,
    #[serde(skip_serializing_if = "Option::is_none")]
    strict: Option<bool>,
}

#[derive(Debug, Serialize)]
struct NamedSchema {
    name: &'static str,
    schema: Schema,
    strict: bool,
}

/// A Messages request translated into a chat request.
#[derive(Clone, Debug)]
pub struct Translation {
    /// The request body for [`Route::Chat`](crate::Route::Chat), not yet validated as such.
    pub chat: Vec<u8>,
    /// The fields, blocks and tools that were left out.
    pub ignored: Ignored,
    /// An estimate of the prompt's tokens, from its size.
    pub estimated_tokens: usize,
}

fn add_ignored(rest: Rest, parent: &str, ignored: &mut Ignored) {
    let given = rest.into_iter().filter(|(_, value)| value.is_some());
    given.for_each(|(name, _)| ignored.add(parent, &name));
}

/// Converts client-defined tools into functions. Anthropic's built-in tools are ignored, because
/// they have no schema that a model could use.
fn functions(tools: Vec<Tool>, ignored: &mut Ignored) -> Result<Vec<Function>, Invalid> {
    let mut functions = Vec::new();
    for (index, tool) in tools.into_iter().enumerate() {
        let Tool { kind, name, description, input_schema, strict, rest } = tool;
        if let Some(kind) = kind.filter(|kind| kind != "custom") {
            ignored.add("tools", &kind);
            continue;
        }
        let lacks = || Invalid::at(format!("tools[{index}]"), "needs `name` and `input_schema`");
        if name.is_empty() {
            return Err(lacks());
        }
        let parameters = input_schema.ok_or_else(lacks)?;
        add_ignored(rest, "tools", ignored);
        functions.push(Function { name, description, parameters, strict });
    }
    Ok(functions)
}

fn tool_choice(choice: &ToolChoice, functions: &[Function]) -> Result<Value, Invalid> {
    let is_known = |name: &String| functions.iter().any(|function| function.name == *name);
    match (choice.kind.as_str(), &choice.name) {
        ("auto" | "none", _) if functions.is_empty() => Ok(Value::Null),
        (kind @ ("auto" | "none"), _) => Ok(kind.into()),
        ("any", _) if !functions.is_empty() => Ok("required".into()),
        ("tool", Some(name)) if is_known(name) => {
            Ok(json!({"type": "function", "function": {"name": name}}))
        }
        _ => Err(Invalid::at(
            "tool_choice",
            "must be auto or none, or ask for a tool that has an `input_schema`; miners run no \
             server tools",
        )),
    }
}

impl Translation {
    /// Translates the body of a Messages request.
    ///
    /// # Errors
    /// Fails at the first field that is invalid or cannot be translated.
    pub fn parse(json: &[u8]) -> Result<Self, Invalid> {
        check_size(json)?;
        let json = json.strip_prefix("\u{feff}".as_bytes()).unwrap_or(json);
        let request: MessagesRequest = parse_typed(json)?;

        let mut ignored = Ignored::default();
        add_ignored(request.rest, "", &mut ignored);
        let conversation = Conversation::of(request.system, request.messages, ignored)?;
        let mut ignored = conversation.ignored;

        let functions = functions(request.tools.unwrap_or_default(), &mut ignored)?;
        let choice = request.tool_choice.as_ref();
        let is_serial = choice.is_some_and(|choice| choice.disable_parallel_tool_use == Some(true));
        let choice = choice.map(|choice| tool_choice(choice, &functions)).transpose()?;

        let stop = request.stop_sequences.filter(|all| !all.is_empty());
        let is_few = stop.as_ref().is_none_or(|all| all.len() <= super::generation::STOPS_MAX);
        require(is_few, "stop_sequences", "must be at most 16 strings")?;
        let thinking = request.thinking.map(|Thinking { kind, rest }| {
            add_ignored(rest, "thinking", &mut ignored);
            json!({"enable_thinking": kind != "disabled"})
        });
        let format = request.output_config.and_then(|OutputConfig { format, rest }| {
            add_ignored(rest, "output_config", &mut ignored);
            format
        });

        let members = [
            ("model", request.model.into()),
            ("stream", request.stream.into()),
            ("messages", conversation.messages.into()),
            ("continue_final_message", conversation.has_prefill.then_some(true).into()),
            ("max_tokens", request.max_tokens.into()),
            ("temperature", request.temperature.into()),
            ("top_p", request.top_p.into()),
            ("top_k", request.top_k.into()),
            ("stop", stop.into()),
            ("tool_choice", choice.into()),
            ("parallel_tool_calls", (is_serial && !functions.is_empty()).then_some(false).into()),
            ("chat_template_kwargs", thinking.into()),
        ];
        let given = members.into_iter().filter(|(_, value): &(&str, Value)| !value.is_null());
        let chat = Chat {
            plain: given.map(|(name, value)| (name.to_owned(), value)).collect(),
            tools: functions.into_iter().map(|function| Declared::Function { function }).collect(),
            response_format: format.or(request.output_format).map(|Format { schema }| {
                let json_schema = NamedSchema { name: "output", schema, strict: true };
                Declared::JsonSchema { json_schema }
            }),
        };

        let chat = serde_json::to_vec(&chat).expect("a request is plain data");
        let text = chat.len().saturating_sub(conversation.image_bytes).div_ceil(BYTES_PER_TOKEN);
        Ok(Self { chat, ignored, estimated_tokens: text + conversation.images * TOKENS_PER_IMAGE })
    }
}

//! Translates a request of the Responses API into a chat request.

use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::generation::{Declaration, Format, FormatKind, Generation, Tool, refuse};
use super::message::{Content, Image, Message, Part, PastCall, PastFunction, Role, ToolKind};
use super::schema::Schema;
use super::{Invalid, parse_typed, require};

#[derive(Debug, Deserialize)]
struct ResponsesRequest {
    input: Option<Content<InputItem>>,
    instructions: Option<String>,
    max_output_tokens: Option<u32>,
    temperature: Option<f64>,
    top_p: Option<f64>,
    tools: Option<Vec<Flat<ToolKind>>>,
    tool_choice: Option<Value>,
    parallel_tool_calls: Option<bool>,
    text: Option<TextOptions>,
    reasoning: Option<Reasoning>,
    /// Read to check its type; it is only echoed.
    #[serde(rename = "metadata")]
    _metadata: Option<std::collections::BTreeMap<String, String>>,
}

#[derive(Debug, Deserialize)]
struct TextOptions {
    format: Option<Flat<FormatKind>>,
}

#[derive(Debug, Deserialize)]
struct Reasoning {
    effort: Option<String>,
}

/// A tool or a format, with the declaration beside its `type` instead of nested.
#[derive(Debug, Deserialize)]
struct Flat<K> {
    #[serde(rename = "type")]
    kind: K,
    #[serde(default)]
    name: String,
    description: Option<String>,
    parameters: Option<Schema>,
    schema: Option<Schema>,
    strict: Option<bool>,
}

impl<K> Flat<K> {
    fn split(self) -> (K, Declaration) {
        let Self { kind, name, description, parameters, schema, strict } = self;
        (kind, Declaration { name, description, parameters, schema, strict })
    }
}

#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ItemKind {
    #[default]
    Message,
    FunctionCall,
    FunctionCallOutput,
    Reasoning,
}

#[derive(Debug, Deserialize)]
struct InputItem {
    #[serde(default, rename = "type")]
    kind: ItemKind,
    role: Option<Role>,
    content: Option<Content<InputPart>>,
    call_id: Option<String>,
    name: Option<String>,
    arguments: Option<String>,
    output: Option<Content<InputPart>>,
}

#[derive(Debug, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum InputPart {
    #[serde(alias = "output_text", alias = "reasoning_text", alias = "text")]
    InputText {
        text: String,
    },
    InputImage {
        image_url: String,
    },
}

fn content(content: Content<InputPart>) -> Content<Part> {
    let part = |part| match part {
        InputPart::InputText { text } => Part::Text { text },
        InputPart::InputImage { image_url: url } => Part::ImageUrl { image_url: Image { url } },
    };
    match content {
        Content::Text(text) => Content::Text(text),
        Content::Parts(parts) => Content::Parts(parts.into_iter().map(part).collect()),
    }
}

/// Appends an item; `None` if it lacks a member that its type needs.
fn append(messages: &mut Vec<Message>, item: InputItem) -> Option<()> {
    match item.kind {
        ItemKind::Message => messages.push(Message::new(item.role?, Some(content(item.content?)))),
        ItemKind::FunctionCall => {
            let function = PastFunction { name: item.name?, arguments: item.arguments? };
            let call = PastCall { id: item.call_id?, kind: ToolKind::Function, function };
            if messages.last().is_none_or(|last| last.role != Role::Assistant) {
                messages.push(Message::new(Role::Assistant, None));
            }
            messages.last_mut()?.tool_calls.get_or_insert_default().push(call);
        }
        ItemKind::FunctionCallOutput => {
            let mut message = Message::new(Role::Tool, Some(content(item.output?)));
            message.tool_call_id = Some(item.call_id?);
            messages.push(message);
        }
        // Chat templates drop the reasoning of earlier turns.
        ItemKind::Reasoning => {}
    }
    Some(())
}

/// The chat request. Fills `echo` with the members that the response repeats.
pub(super) fn translate(
    json: &[u8],
    value: &Value,
    echo: &mut Map<String, Value>,
) -> Result<Box<Generation>, Invalid> {
    let why =
        "is not supported, because no response is stored; send the whole conversation in `input`";
    refuse(value, &["previous_response_id", "conversation", "background", "prompt"], why)?;
    let mut includes = value["include"].as_array().into_iter().flatten();
    let wants_logprobs = includes.any(|one| one == "message.output_text.logprobs");
    require(
        !wants_logprobs,
        "include",
        "cannot have logprobs on this route; use /v1/chat/completions",
    )?;
    let request: ResponsesRequest = parse_typed(json)?;
    require(request.max_output_tokens != Some(0), "max_output_tokens", "must be at least 1")?;
    let text = |role, text| Message::new(role, Some(Content::Text(text)));
    let mut messages = Vec::from_iter(request.instructions.map(|one| text(Role::System, one)));
    match request.input {
        None => return Err(Invalid::at("input", "is required")),
        Some(Content::Text(input)) => messages.push(text(Role::User, input)),
        Some(Content::Parts(items)) => {
            for (index, item) in items.into_iter().enumerate() {
                let lacks = || Invalid::at(format!("input[{index}]"), "lacks a member of its type");
                append(&mut messages, item).ok_or_else(lacks)?;
            }
        }
    }
    let tool = |(kind, function)| Tool { kind, function };
    let format = request.text.and_then(|text| text.format).map(Flat::split);
    let mut chat = Box::<Generation>::default();
    chat.messages = Some(messages);
    (chat.temperature, chat.top_p) = (request.temperature, request.top_p);
    chat.max_tokens = request.max_output_tokens;
    chat.tools = request.tools.map(|all| all.into_iter().map(Flat::split).map(tool).collect());
    chat.tool_choice = request.tool_choice;
    chat.parallel_tool_calls = request.parallel_tool_calls;
    chat.reasoning_effort = request.reasoning.and_then(|reasoning| reasoning.effort);
    chat.response_format = format.map(|(kind, declared)| Format {
        kind,
        json_schema: (kind == FormatKind::JsonSchema).then_some(declared),
    });
    chat.check_messages("input")?;
    chat.check()?;
    *echo = echoed(value);
    Ok(chat)
}

fn echoed(request: &Value) -> Map<String, Value> {
    let defaults = [
        ("instructions", Value::Null),
        ("max_output_tokens", Value::Null),
        ("metadata", json!({})),
        ("parallel_tool_calls", true.into()),
        ("temperature", 1.into()),
        ("text", json!({"format": {"type": "text"}})),
        ("tool_choice", "auto".into()),
        ("tools", json!([])),
        ("top_p", 1.into()),
    ];
    let given = |key: &str| request.get(key).filter(|value| !value.is_null()).cloned();
    let mut echo: Map<_, _> = defaults
        .into_iter()
        .map(|(key, default)| (key.into(), given(key).unwrap_or(default)))
        .collect();
    let tools = echo["tools"].as_array_mut().into_iter().flatten();
    for tool in tools.filter_map(Value::as_object_mut) {
        // Optional in a request, required in a response.
        for key in ["parameters", "strict"] {
            tool.entry(key).or_insert(Value::Null);
        }
    }
    echo
}

//! Translates a request of the Responses API into a chat request.

use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::generation::{Declaration, Format, FormatKind, Generation, NO_LIMIT, refuse};
use super::ignored::items;
use super::message::{Content, Message, Role};
use super::schema::Schema;
use super::tools::{FUNCTION, Tool};
use super::{Invalid, parse_typed, require};

/// The type of a tool that groups other tools.
const NAMESPACE: &str = "namespace";

#[derive(Debug, Deserialize)]
struct ResponsesRequest {
    instructions: Option<String>,
    max_output_tokens: Option<i64>,
    temperature: Option<f64>,
    top_p: Option<f64>,
    presence_penalty: Option<f64>,
    frequency_penalty: Option<f64>,
    tools: Option<Vec<Flat<String>>>,
    tool_choice: Option<Value>,
    parallel_tool_calls: Option<bool>,
    text: Option<TextOptions>,
    reasoning: Option<Reasoning>,
    /// Deserialised only to validate its type. The response echoes the raw value.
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

/// A tool or output format whose declaration fields are siblings of `type`, not nested as in chat.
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
    /// The tools inside a namespace.
    tools: Option<Vec<Flat<String>>>,
}

impl<K> Flat<K> {
    fn split(self) -> (K, Declaration) {
        let Self { kind, name, description, parameters, schema, strict, .. } = self;
        (kind, Declaration { name, description, parameters, schema, strict })
    }
}

/// Flattens namespaces, which chat lacks. A nested function keeps its own name, and is left out if
/// that name is taken.
fn flatten(declared: Vec<Flat<String>>) -> Vec<Tool> {
    let (groups, plain): (Vec<_>, Vec<_>) =
        declared.into_iter().partition(|tool| tool.kind == NAMESPACE);
    let mut taken: std::collections::HashSet<_> =
        plain.iter().map(|tool| tool.name.clone()).collect();

    let members = groups.into_iter().flat_map(|group| group.tools.unwrap_or_default());
    let members = members.map(|member| {
        if taken.insert(member.name.clone()) {
            member
        } else {
            Flat { kind: format!("{NAMESPACE}.{}", member.name), ..member }
        }
    });

    let all = plain.into_iter().chain(members).map(Flat::split);
    all.map(|(kind, function)| Tool { function: (kind == FUNCTION).then_some(function), kind })
        .collect()
}

/// Returns the equivalent chat request, and fills `echo` with the fields that the response repeats.
pub(super) fn translate(
    json: &[u8],
    value: &Value,
    echo: &mut Map<String, Value>,
) -> Result<Box<Generation>, Invalid> {
    let why = "is not supported, because no response is stored; set `store` to false, and send \
               the whole conversation in `input`";
    refuse(value, &["previous_response_id", "conversation", "background", "prompt"], why)?;
    require(
        items(&value["include"]).all(|name| name != "message.output_text.logprobs"),
        "include",
        "cannot have logprobs on this route; use /v1/chat/completions",
    )?;

    let request: ResponsesRequest = parse_typed(json)?;
    let is_valid = request.max_output_tokens.is_none_or(|tokens| tokens > 0 || tokens == NO_LIMIT);
    require(is_valid, "max_output_tokens", "must be at least 1")?;

    let mut chat = Box::<Generation>::default();
    let text = |role, text| Message::new(role, Some(Content::Text(text)));
    let mut messages =
        Vec::from_iter(request.instructions.map(|system| text(Role::System, system)));
    match &value["input"] {
        Value::Null => return Err(Invalid::at("input", "is required")),
        Value::String(input) => messages.push(text(Role::User, input.clone())),
        Value::Array(input) => super::items::translate(input, &mut messages, &mut chat.ignored)?,
        _ => return Err(Invalid::at("input", "must be a string or a list")),
    }

    let format = request.text.and_then(|text| text.format).map(Flat::split);
    chat.messages = Some(messages);
    chat.temperature = request.temperature;
    chat.top_p = request.top_p;
    chat.presence_penalty = request.presence_penalty;
    chat.frequency_penalty = request.frequency_penalty;
    chat.max_tokens = request.max_output_tokens;
    chat.tools = request.tools.map(flatten);
    chat.tool_choice = request.tool_choice;
    chat.parallel_tool_calls = request.parallel_tool_calls;
    chat.reasoning_effort = request.reasoning.and_then(|reasoning| reasoning.effort);
    chat.response_format = format.map(|(kind, declared)| Format {
        kind,
        json_schema: (kind == FormatKind::JsonSchema).then_some(declared),
    });

    chat.read_thinking(value);
    chat.check_messages("input")?;
    chat.check()?;
    *echo = echoed(value, &chat);
    Ok(chat)
}

/// Returns each key of `defaults` with its value in `object`, or its default if that is absent or
/// null.
fn with_defaults<const N: usize>(
    object: &Value,
    defaults: [(&str, Value); N],
) -> Map<String, Value> {
    let given = |key: &str| object.get(key).filter(|value| !value.is_null()).cloned();
    defaults.into_iter().map(|(key, default)| (key.into(), given(key).unwrap_or(default))).collect()
}

/// Returns the request's declaration of the function `name`, with its namespace if it has one.
fn echoed_tool(request: &Value, name: &str) -> Option<Value> {
    let plain = items(&request["tools"]).map(|tool| (None, tool));
    let groups = items(&request["tools"]).filter(|tool| tool["type"] == NAMESPACE);
    let members =
        groups.flat_map(|group| items(&group["tools"]).map(move |tool| (group.get("name"), tool)));
    let (namespace, tool) =
        plain.chain(members).find(|(_, tool)| tool["name"] == name && tool["type"] == FUNCTION)?;
    let members = ["type", "name", "description", "parameters", "strict"];
    let mut tool = with_defaults(tool, members.map(|key| (key, Value::Null)));
    tool.extend(namespace.map(|name| (NAMESPACE.into(), name.clone())));
    Some(tool.into())
}

/// Builds the fields that the response echoes. Defaults are filled in, because many optional
/// request fields are required in a response.
fn echoed(request: &Value, chat: &Generation) -> Map<String, Value> {
    let mut echo = with_defaults(
        request,
        [
            ("instructions", Value::Null),
            ("metadata", json!({})),
            ("parallel_tool_calls", true.into()),
            ("temperature", 1.into()),
            ("top_p", 1.into()),
            ("presence_penalty", 0.into()),
            ("frequency_penalty", 0.into()),
            ("tool_choice", "auto".into()),
        ],
    );
    if let Some(choice) = echo["tool_choice"].as_object_mut()
        && choice.contains_key("tools")
    {
        choice.entry("mode").or_insert("auto".into());
    }

    let mut text = request["text"].as_object().cloned().unwrap_or_default();
    text.retain(|_, value| !value.is_null());
    let format = text.entry("format").or_insert_with(|| json!({"type": "text"}));
    if format["type"] == "json_schema" {
        let defaults = [("name", "".into()), ("description", "".into()), ("strict", false.into())];
        with_defaults(format, defaults).into_iter().for_each(|(key, value)| format[key] = value);
    }

    let tools = chat.tools.iter().flatten().filter_map(|tool| echoed_tool(request, tool.name()));
    let computed = [
        ("text", text.into()),
        ("tools", tools.collect()),
        ("max_output_tokens", chat.max_tokens.into()),
        ("reasoning", json!({"effort": chat.reasoning_effort, "summary": null})),
        ("safety_identifier", request["safety_identifier"].as_str().into()),
        ("prompt_cache_key", request["prompt_cache_key"].as_str().into()),
    ];
    echo.extend(computed.map(|(key, value): (&str, Value)| (key.into(), value)));
    echo
}

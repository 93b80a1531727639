//! Translates the `input` of the Responses API into chat messages.

use serde::Deserialize;
use serde_json::{Value, json};

use super::ignored::items;
use super::message::{Content, Image, Message, Part, PastCall, PastFunction, Role, ToolKind};
use super::{Ignored, Invalid};

#[derive(Debug, Deserialize)]
struct Item {
    role: Option<Role>,
    content: Option<Content<InputPart>>,
    call_id: Option<String>,
    name: Option<String>,
    arguments: Option<String>,
    /// The text of a call to a custom tool.
    input: Option<String>,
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
    Refusal {
        refusal: String,
    },
}

fn content(content: Content<InputPart>) -> Content<Part> {
    let part = |part| match part {
        InputPart::InputText { text } | InputPart::Refusal { refusal: text } => Part::Text { text },
        InputPart::InputImage { image_url: url } => Part::ImageUrl { image_url: Image { url } },
    };
    match content {
        Content::Text(text) => Content::Text(text),
        Content::Parts(parts) => Content::Parts(parts.into_iter().map(part).collect()),
    }
}

/// Appends a message, a tool call or a tool output. Returns `None` if the item lacks a required
/// field.
fn append(messages: &mut Vec<Message>, kind: &str, item: Item) -> Option<()> {
    let turn = messages.last_mut().filter(|last| last.role == Role::Assistant);
    if kind == "message" {
        let message = Message::new(item.role?, Some(content(item.content?)));
        // Merge assistant text into the message with the preceding tool calls, because tool outputs
        // must follow that message directly.
        match turn.filter(|turn| turn.content.is_none() && message.role == Role::Assistant) {
            Some(turn) => turn.content = message.content,
            None => messages.push(message),
        }
    } else if kind.ends_with("_output") {
        let mut message = Message::new(Role::Tool, Some(content(item.output?)));
        message.tool_call_id = Some(item.call_id?);
        messages.push(message);
    } else {
        let custom = || Some(json!({"input": item.input?}).to_string());
        let function =
            PastFunction { name: item.name?, arguments: item.arguments.or_else(custom)? };
        let call = PastCall { id: item.call_id?, kind: ToolKind::Function, function };
        if turn.is_none() {
            messages.push(Message::new(Role::Assistant, None));
        }
        messages.last_mut()?.tool_calls.get_or_insert_default().push(call);
    }
    Some(())
}

/// Returns whether items of this type record the use of a hosted tool, such as web search.
fn is_hosted(kind: &str) -> bool {
    kind.ends_with("_call") || kind.ends_with("_output") || kind.starts_with("mcp_")
}

pub(super) fn translate(
    input: &[Value],
    messages: &mut Vec<Message>,
    ignored: &mut Ignored,
) -> Result<(), Invalid> {
    let mut reasoning = String::new();
    for (index, item) in input.iter().enumerate() {
        let invalid =
            |member: &str, rule: &str| Invalid::at(format!("input[{index}]{member}"), rule);
        let is_bare_id = item["id"].is_string() && item["role"].is_null();
        match item["type"].as_str().unwrap_or(if is_bare_id { "item_reference" } else { "message" })
        {
            kind @ ("message"
            | "function_call"
            | "function_call_output"
            | "custom_tool_call"
            | "custom_tool_call_output") => {
                // `serde_path_to_error` is slow, so it runs only after parsing has failed.
                let item =
                    Item::deserialize(item).or_else(|_| serde_path_to_error::deserialize(item));
                let item = item.map_err(|error| {
                    let member = format!(".{}", error.path());
                    invalid(member.trim_end_matches('.'), &format!("is invalid: {}", error.inner()))
                })?;
                append(messages, kind, item)
                    .ok_or_else(|| invalid("", "lacks a member of its type"))?;
                let reasoning = std::mem::take(&mut reasoning);
                if let Some(turn) = messages.last_mut().filter(|last| last.role == Role::Assistant)
                    && !reasoning.is_empty()
                {
                    turn.reasoning_content.get_or_insert_default().push_str(&reasoning);
                }
            }
            "reasoning" => {
                reasoning.extend(items(&item["content"]).filter_map(|part| part["text"].as_str()));
            }
            // A reference to earlier reasoning can be dropped without breaking the conversation.
            "item_reference" if item["id"].as_str().is_some_and(|id| id.starts_with("rs_")) => {
                ignored.add("input", "item_reference");
            }
            "item_reference" => {
                let rule = "refers to an earlier item, but this gateway stores nothing; set `store` \
                            to false, so that the client sends the item itself (Vercel AI SDK: \
                            providerOptions: {openai: {store: false}}, or openai.chat(MODEL))";
                return Err(invalid("", rule));
            }
            kind if is_hosted(kind) => ignored.add("input", kind),
            _ => {
                let rule = "must be message, function_call, function_call_output or reasoning";
                return Err(invalid(".type", rule));
            }
        }
    }
    Ok(())
}

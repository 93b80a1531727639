//! Rebuilds the signed output from a response of Anthropic's Messages API.

use std::collections::BTreeMap;

use ganglion_openai::canonical::Received;
use ganglion_openai::{Finish, Route, canonical, sse};
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::render::messages::{input, stop_reason};

#[derive(Debug, Deserialize)]
struct Typed {
    #[serde(rename = "type")]
    kind: String,
}

/// The streamed JSON input of each tool call, by content block index.
type Inputs = BTreeMap<usize, String>;

/// Yields the data of each event of a stream, or the entire body if it is plain JSON.
fn pieces(body: &[u8]) -> Box<dyn Iterator<Item = Vec<u8>>> {
    if body.trim_ascii_start().starts_with(b"{") {
        return Box::new(std::iter::once(body.to_vec()));
    }
    let mut reader = sse::Reader::new(body.len() + 2);
    reader.feed(body);
    reader.feed(b"\n\n");
    Box::new(std::iter::from_fn(move || reader.parse_next().ok()?))
}

pub(super) fn is_message(body: &[u8]) -> bool {
    let first = pieces(body).next().and_then(|piece| serde_json::from_slice(&piece).ok());
    first.is_some_and(|Typed { kind }| matches!(kind.as_str(), "message" | "message_start"))
}

pub(super) fn parse(body: &[u8]) -> Result<Received, String> {
    let inconsistent = "its output is malformed or inconsistent";
    let mut message = Value::Null;
    let mut inputs = Inputs::new();
    for piece in pieces(body) {
        let event =
            serde_json::from_slice(&piece).map_err(|error| format!("it is not JSON: {error}"))?;
        apply(&mut message, &mut inputs, event).ok_or(inconsistent)?;
    }
    if !message["ganglion"].is_object() {
        return Err("it has no `ganglion` field; a stream may be cut off".into());
    }
    let output = output(&message, &inputs).ok_or(inconsistent)?;
    Ok(Received {
        route: Route::Chat,
        output: encoded(output),
        receipt: message["ganglion"].take(),
    })
}

/// Returns the canonical encoding of `[item]`.
fn encoded(item: Value) -> Vec<u8> {
    canonical::request(Value::Array(vec![item]))
}

const fn string(value: &mut Value) -> Option<&mut String> {
    if let Value::String(text) = value { Some(text) } else { None }
}

/// Adds an event to the message, as a client does.
fn apply(message: &mut Value, inputs: &mut Inputs, mut event: Value) -> Option<()> {
    let kind = event["type"].as_str()?.to_owned();
    match (kind.as_str(), message.as_object_mut()) {
        ("message", None) => *message = event,
        ("message_start", None) if event["message"].is_object() => {
            *message = event["message"].take();
        }
        ("content_block_start", Some(members)) => {
            let blocks = members.get_mut("content")?.as_array_mut()?;
            if event["index"] != blocks.len() {
                return None;
            }
            blocks.push(event["content_block"].take());
        }
        ("content_block_delta", Some(members)) => {
            let index = usize::try_from(event["index"].as_u64()?).ok()?;
            let block = members.get_mut("content")?.get_mut(index)?.as_object_mut()?;
            let (name, text) = match event["delta"]["type"].as_str()? {
                "text_delta" => ("text", string(block.get_mut("text")?)?),
                "thinking_delta" => ("thinking", string(block.get_mut("thinking")?)?),
                "input_json_delta" if *block.get("input")? == json!({}) => {
                    ("partial_json", inputs.entry(index).or_default())
                }
                _ => return None,
            };
            text.push_str(event["delta"][name].as_str()?);
        }
        ("message_delta", Some(members)) => {
            for name in ["stop_reason", "stop_details"] {
                members.insert(name.into(), event["delta"][name].clone());
            }
            members.insert("ganglion".into(), event["ganglion"].take());
        }
        ("ping" | "content_block_stop" | "message_stop", Some(_)) => {}
        _ => return None,
    }
    Some(())
}

/// Rebuilds the signed choice. Returns `None` if the `ganglion` field contradicts the visible
/// message.
fn output(message: &Value, inputs: &Inputs) -> Option<Value> {
    let signed = &message["ganglion"];
    let mut arguments = signed["arguments"].as_array()?.iter();
    let mut text = String::new();
    let mut thinking = String::new();
    let mut calls = Vec::new();
    for (index, block) in message["content"].as_array()?.iter().enumerate() {
        match block["type"].as_str()? {
            "text" => text.push_str(block["text"].as_str()?),
            "thinking" => thinking.push_str(block["thinking"].as_str()?),
            "tool_use" => {
                let written = arguments.next()?.as_str()?;
                // Saved responses of 0.7.0 show `{}` for any incomplete arguments, not only for none.
                let expected = input(written).map_or("{}", RawValue::get);
                let expected = encoded(serde_json::from_str(expected).ok()?);
                let shown = match inputs.get(&index) {
                    Some(json) => serde_json::from_str(json).ok()?,
                    None => block["input"].clone(),
                };
                (encoded(shown) == expected).then_some(())?;
                calls.push(json!([block["id"], block["name"], written]));
            }
            _ => return None,
        }
    }

    let left_out: &[Value] = signed["left_out"].as_array().map_or_default(Vec::as_slice);
    for (position, call) in left_out.iter().enumerate() {
        let written = arguments.next()?.as_str()?;
        if position == 0 && input(written).is_some() {
            return None;
        }
        calls.push(json!([call[0], call[1], written]));
    }

    let refusal = message["stop_details"]["explanation"].as_str().unwrap_or_default();
    let finish = Finish::deserialize(&signed["finish_reason"]).ok()?;
    let agrees =
        message["stop_reason"] == stop_reason(finish, !refusal.is_empty(), !left_out.is_empty());
    (agrees && arguments.next().is_none())
        .then(|| json!([text, thinking, refusal, calls, signed["logprobs"], finish]))
}

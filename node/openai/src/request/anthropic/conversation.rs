//! Turns the system prompt and the content blocks of a Messages request into chat messages.

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::request::message::Content;
use crate::request::{Ignored, Invalid, require};

/// Prefix of the block with which Claude Code begins its system prompt. The block is dropped,
/// because it differs in every request and would defeat the miners' prompt caches.
const ATTRIBUTION: &str = "x-anthropic-billing-header:";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Speaker {
    System,
    User,
    Assistant,
}

#[derive(Debug, Deserialize)]
pub(super) struct Turn {
    role: Speaker,
    content: Content<Block>,
}

/// A content block of any type. A tagged enum could not keep the key order of `input`.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Block {
    #[serde(rename = "type")]
    kind: String,
    text: Option<String>,
    thinking: Option<String>,
    id: Option<String>,
    name: Option<String>,
    input: Option<Box<RawValue>>,
    tool_use_id: Option<String>,
    is_error: Option<bool>,
    tool_name: Option<String>,
    title: Option<String>,
    #[serde(default)]
    content: Value,
    #[serde(default)]
    source: Value,
    cache_control: Option<IgnoredAny>,
}

fn blocks(content: Content<Block>) -> Vec<Block> {
    match content {
        Content::Text(text) => {
            vec![Block { kind: "text".into(), text: Some(text), ..Block::default() }]
        }
        Content::Parts(blocks) => blocks,
    }
}

/// Parses the nested `content` of a block.
fn inner(content: Value) -> Result<Vec<Block>, String> {
    let content: Option<Content<Block>> = serde_json::from_value(content)
        .map_err(|_| "has content that is not a string or a list of blocks")?;
    Ok(content.map_or_default(blocks))
}

#[derive(Debug)]
enum Part {
    Text(String),
    /// A data URL.
    Image(String),
}

/// Converts parts into chat content: a string if all are text, and otherwise a list.
fn content(parts: Vec<Part>) -> Value {
    let texts = parts.iter().map(|part| match part {
        Part::Text(text) => Some(text.as_str()),
        Part::Image(_) => None,
    });
    if let Some(texts) = texts.collect::<Option<Vec<_>>>() {
        return texts.join("\n").into();
    }
    let part = |part| match part {
        Part::Text(text) => json!({"type": "text", "text": text}),
        Part::Image(url) => json!({"type": "image_url", "image_url": {"url": url}}),
    };
    parts.into_iter().map(part).collect()
}

/// Consecutive turns of one speaker, which many chat templates accept only as one message.
#[derive(Debug, Default)]
struct Merged {
    parts: Vec<Part>,
    reasoning: Vec<String>,
    calls: Vec<Value>,
    results: Vec<Value>,
}

/// The chat messages of a request.
#[derive(Debug, Default)]
pub(super) struct Conversation {
    pub(super) messages: Vec<Value>,
    /// Whether the model must continue the last message.
    pub(super) has_prefill: bool,
    pub(super) images: usize,
    pub(super) image_bytes: usize,
    pub(super) ignored: Ignored,
}

impl Conversation {
    pub(super) fn of(
        system: Option<Content<Block>>,
        turns: Vec<Turn>,
        ignored: Ignored,
    ) -> Result<Self, Invalid> {
        let mut this = Self { ignored, ..Self::default() };
        let mut speaker = Speaker::System;
        let mut merged = Merged::default();
        for block in system.map_or_default(blocks) {
            this.add(block, speaker, &mut merged).map_err(|rule| Invalid::at("system", rule))?;
        }
        for (index, Turn { role, content }) in turns.into_iter().enumerate() {
            // A later system message becomes a user message. Many templates reject it otherwise,
            // and moving it to the front would change the cached prefix in every turn.
            let is_late = role == Speaker::System && speaker != Speaker::System;
            let role = if is_late { Speaker::User } else { role };
            if role != speaker {
                this.close(std::mem::replace(&mut speaker, role), std::mem::take(&mut merged));
            }
            for (position, block) in blocks(content).into_iter().enumerate() {
                this.add(block, role, &mut merged).map_err(|rule| {
                    Invalid::at(format!("messages[{index}].content[{position}]"), rule)
                })?;
            }
        }
        let is_open = speaker == Speaker::Assistant && merged.calls.is_empty();
        this.has_prefill = is_open && !merged.parts.is_empty();
        if !is_open || this.has_prefill {
            this.close(speaker, merged);
        }
        let has_turn = this.messages.iter().any(|message| message["role"] != "system");
        require(has_turn, "messages", "must have a message of the user")?;
        Ok(this)
    }

    fn add(&mut self, block: Block, speaker: Speaker, to: &mut Merged) -> Result<(), String> {
        let lacks = || format!("lacks a member of a {} block", block.kind);
        if block.cache_control.is_some() {
            self.ignored.add("", "cache_control");
        }
        match (block.kind.as_str(), speaker) {
            ("text", Speaker::System)
                if block.text.as_ref().is_some_and(|text| is_attribution(text)) => {}
            ("thinking", Speaker::Assistant) => {
                to.reasoning.extend(block.thinking.filter(|text| !text.is_empty()));
            }
            ("tool_use", Speaker::Assistant) => {
                let arguments = block.input.map(|input| ganglion_base::json::compact(input.get()));
                let arguments = arguments.filter(|text| text.starts_with('{')).ok_or_else(lacks)?;
                let (id, name) = block.id.zip(block.name).ok_or_else(lacks)?;
                let function = json!({"name": name, "arguments": arguments});
                to.calls.push(json!({"id": id, "type": "function", "function": function}));
            }
            ("tool_result", Speaker::User) => {
                let id = block.tool_use_id.ok_or_else(lacks)?;
                let mut parts = Vec::new();
                self.parts(inner(block.content)?, &mut parts)?;
                // Few templates render images in a tool message, so they go into the following user
                // message.
                let (texts, images): (_, Vec<_>) =
                    parts.into_iter().partition(|part| matches!(part, Part::Text(_)));
                let prefix = if block.is_error == Some(true) { "Error: " } else { "" };
                let text = format!("{prefix}{}", content(texts).as_str().unwrap_or_default());
                to.results.push(json!({"role": "tool", "tool_call_id": id, "content": text}));
                to.parts.extend(images);
            }
            ("text", _) | (_, Speaker::User) => self.parts(vec![block], &mut to.parts)?,
            (kind, Speaker::Assistant) if is_anthropic_only(kind) => {
                self.ignored.add("messages.content", kind);
            }
            (kind, _) => {
                return Err(format!("has a block of type {kind}, which does not fit its role"));
            }
        }
        Ok(())
    }

    /// Appends the text and images of blocks.
    fn parts(&mut self, blocks: Vec<Block>, to: &mut Vec<Part>) -> Result<(), String> {
        for mut block in blocks {
            let lacks = || format!("lacks a member of a {} block", block.kind);
            let source = |name: &str| block.source[name].as_str().ok_or_else(lacks);
            let text = |text: Option<String>| text.filter(|text| !text.is_empty()).map(Part::Text);
            if block.cache_control.is_some() {
                self.ignored.add("", "cache_control");
            }
            match (block.kind.as_str(), block.source["type"].as_str()) {
                ("text", _) => to.extend(text(Some(block.text.ok_or_else(lacks)?))),
                ("tool_reference", _) => to.extend(text(block.tool_name)),
                ("image", Some("base64")) => {
                    let url = format!("data:{};base64,{}", source("media_type")?, source("data")?);
                    self.images += 1;
                    self.image_bytes += url.len();
                    to.push(Part::Image(url));
                }
                ("document", Some("text")) => {
                    to.extend(text(block.title));
                    to.extend(text(Some(source("data")?.to_owned())));
                }
                ("document", Some("content")) => {
                    to.extend(text(block.title));
                    self.parts(inner(block.source["content"].take())?, to)?;
                }
                ("search_result", _) => {
                    to.extend(text(block.title));
                    to.extend(text(block.source.as_str().map(str::to_owned)));
                    self.parts(inner(block.content)?, to)?;
                }
                // Coding agents match "Could not process ...", and then drop the block from their
                // history.
                ("image", _) => {
                    return Err(
                        "has an image that is not base64; miners fetch no URLs and read no \
                         files. Could not process image"
                            .into(),
                    );
                }
                ("document", _) => {
                    return Err("has a document that is not text; send its text instead. Could not process PDF".into());
                }
                (kind, _) => {
                    return Err(format!("has a block of type {kind}, which is not supported here"));
                }
            }
        }
        Ok(())
    }

    fn close(&mut self, speaker: Speaker, Merged { parts, reasoning, calls, results }: Merged) {
        let role = match speaker {
            Speaker::System if parts.is_empty() => return,
            Speaker::User if parts.is_empty() && !results.is_empty() => {
                return self.messages.extend(results);
            }
            Speaker::System => "system",
            Speaker::User => "user",
            Speaker::Assistant => "assistant",
        };
        self.messages.extend(results);
        let mut message = json!({"role": role});
        message["content"] = content(parts);
        if !reasoning.is_empty() {
            message["reasoning_content"] = reasoning.join("\n").into();
        }
        if !calls.is_empty() {
            message["tool_calls"] = calls.into();
        }
        self.messages.push(message);
    }
}

fn is_attribution(text: &str) -> bool {
    text.starts_with(ATTRIBUTION) && !text.trim_end().contains('\n')
}

/// Returns whether only Anthropic's servers can interpret blocks of this type.
fn is_anthropic_only(kind: &str) -> bool {
    kind == "redacted_thinking" || kind.ends_with("_tool_use") || kind.ends_with("_tool_result")
}

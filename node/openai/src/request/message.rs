//! The messages of a conversation.

use serde::de::value::SeqAccessDeserializer;
use serde::de::{SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use super::{Invalid, require};

/// The author of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Role {
    /// Includes OpenAI's `developer` role, which open models do not have.
    #[serde(alias = "developer")]
    System,
    User,
    Assistant,
    Tool,
}

/// One message of a conversation.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Message {
    pub(super) role: Role,
    pub(super) content: Option<Content<Part>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reasoning_content: Option<String>,
    /// A copy of `reasoning_content`, under the name that some servers read instead.
    #[serde(skip_serializing_if = "Option::is_none")]
    reasoning: Option<Value>,
    /// An earlier refusal, which is used as the content if the message has none.
    #[serde(skip_serializing)]
    refusal: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) tool_calls: Option<Vec<PastCall>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) tool_call_id: Option<String>,
}

/// A string, or a list of parts.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum Content<T> {
    /// Content given as a plain string.
    Text(String),
    /// Content given as a list of parts.
    Parts(Vec<T>),
}

/// Unlike a derived implementation, this keeps the error and path of a bad part.
impl<'de, T: Deserialize<'de>> Deserialize<'de> for Content<T> {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        struct Either<T>(std::marker::PhantomData<T>);
        impl<'de, T: Deserialize<'de>> Visitor<'de> for Either<T> {
            type Value = Content<T>;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("a string or a list")
            }

            fn visit_str<E>(self, text: &str) -> Result<Content<T>, E> {
                Ok(Content::Text(text.to_owned()))
            }

            fn visit_seq<A: SeqAccess<'de>>(self, parts: A) -> Result<Content<T>, A::Error> {
                Vec::deserialize(SeqAccessDeserializer::new(parts)).map(Content::Parts)
            }
        }
        input.deserialize_any(Either(std::marker::PhantomData))
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(super) enum Part {
    Text { text: String },
    ImageUrl { image_url: Image },
    Refusal { refusal: String },
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Image {
    pub(super) url: String,
}

/// The type of a tool call. Model servers support only functions.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum ToolKind {
    #[default]
    Function,
}

/// A tool call that the assistant made earlier in the conversation.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct PastCall {
    pub(super) id: String,
    #[serde(default, rename = "type")]
    pub(super) kind: ToolKind,
    pub(super) function: PastFunction,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct PastFunction {
    pub(super) name: String,
    pub(super) arguments: String,
}

impl Message {
    pub(super) const fn new(role: Role, content: Option<Content<Part>>) -> Self {
        Self {
            role,
            content,
            name: None,
            reasoning_content: None,
            reasoning: None,
            refusal: None,
            tool_calls: None,
            tool_call_id: None,
        }
    }

    pub(super) fn texts(&self) -> impl Iterator<Item = &str> {
        let (text, parts) = match &self.content {
            Some(Content::Text(text)) => (Some(text.as_str()), &[][..]),
            Some(Content::Parts(parts)) => (None, &parts[..]),
            None => (None, &[][..]),
        };
        text.into_iter().chain(parts.iter().filter_map(|part| match part {
            Part::Text { text } | Part::Refusal { refusal: text } => Some(text.as_str()),
            Part::ImageUrl { .. } => None,
        }))
    }

    /// Normalises an earlier assistant message, as clients send it back, into a form that every
    /// server accepts.
    fn normalise_answer(&mut self) {
        let text = |value: Option<Value>| value?.as_str().map(str::to_owned);
        self.reasoning_content = self.reasoning_content.take().or(text(self.reasoning.take()));
        self.reasoning = self.reasoning_content.as_deref().map(Value::from);
        self.tool_calls.take_if(|calls| calls.is_empty());
        for call in self.tool_calls.iter_mut().flatten() {
            if call.function.arguments.is_empty() {
                call.function.arguments = "{}".into();
            }
        }
        if let Some(refusal) = text(self.refusal.take())
            && self.texts().all(str::is_empty)
            && !matches!(self.content, Some(Content::Parts(_)))
        {
            self.content = Some(Content::Text(refusal));
        }
        if self.reasoning.is_some() && self.tool_calls.is_none() {
            self.content.get_or_insert(Content::Text(String::new()));
        }
    }

    /// Validates the message. Joins text-only parts into a string, because some servers reject
    /// lists.
    pub(super) fn check(&mut self, param: &str) -> Result<(), Invalid> {
        self.normalise_answer();
        let has_calls = self.tool_calls.is_some();
        require(self.content.is_some() || has_calls, param, "has a message without content")?;
        let is_answer = self.role != Role::Tool || self.tool_call_id.is_some();
        require(is_answer, param, "has a tool message without tool_call_id")?;
        let Some(Content::Parts(parts)) = &self.content else { return Ok(()) };
        let is_inline = |part: &Part| match part {
            Part::Text { .. } | Part::Refusal { .. } => true,
            Part::ImageUrl { image_url } => image_url.url.starts_with("data:image/"),
        };
        let rule =
            "has an image that is not a data:image/ URL; miners fetch no URLs and read no files";
        require(parts.iter().all(is_inline), param, rule)?;
        if self.texts().count() == parts.len() {
            self.content = Some(Content::Text(self.texts().collect::<Vec<_>>().join("\n")));
        }
        Ok(())
    }
}

impl Content<Part> {
    fn into_parts(self) -> Vec<Part> {
        match self {
            Self::Text(text) => vec![Part::Text { text }],
            Self::Parts(parts) => parts,
        }
    }

    fn joined(self, more: Self) -> Self {
        match (self, more) {
            (Self::Text(text), Self::Text(more)) => Self::Text(text + "\n\n" + &more),
            (first, more) => {
                let mut parts = first.into_parts();
                parts.extend(more.into_parts());
                Self::Parts(parts)
            }
        }
    }
}

/// Joins all system messages into one at the start, because many chat templates allow no others.
pub(super) fn join_instructions(messages: &mut Vec<Message>) {
    let is_system = |message: &Message| message.role == Role::System;
    if !messages.iter().skip(1).any(is_system) {
        return;
    }
    // A final system message after an assistant turn becomes a user turn. Moving it would make the
    // server continue that assistant turn instead of starting a new one.
    let last_turn =
        messages.iter().rfind(|message| !is_system(message)).map(|message| message.role);
    if let Some(last) = messages.last_mut().filter(|last| is_system(last))
        && last_turn == Some(Role::Assistant)
    {
        last.role = Role::User;
    }
    let instructions = messages.extract_if(.., |message| is_system(message));
    if let Some(joined) = instructions.filter_map(|message| message.content).reduce(Content::joined)
    {
        messages.insert(0, Message::new(Role::System, Some(joined)));
    }
}

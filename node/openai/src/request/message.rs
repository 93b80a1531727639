//! The messages of a conversation.

use serde::de::value::SeqAccessDeserializer;
use serde::de::{SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::{Invalid, require};

/// Who speaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Role {
    /// Open models know no `developer`.
    #[serde(alias = "developer")]
    System,
    User,
    Assistant,
    Tool,
}

/// One message.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Message {
    pub(super) role: Role,
    pub(super) content: Option<Content<Part>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reasoning_content: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) tool_calls: Option<Vec<PastCall>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) tool_call_id: Option<String>,
}

/// A string, or a list of parts.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum Content<T> {
    /// The string.
    Text(String),
    /// The list.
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
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Image {
    pub(super) url: String,
}

/// The only kind of tool that a model server knows.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum ToolKind {
    #[default]
    Function,
}

/// A call that the assistant made earlier.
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
            Part::Text { text } => Some(text.as_str()),
            Part::ImageUrl { .. } => None,
        }))
    }

    /// Checks the message, and joins parts that are all text, which not every server accepts.
    pub(super) fn check(&mut self, param: &str) -> Result<(), Invalid> {
        let has_calls = self.tool_calls.as_ref().is_some_and(|calls| !calls.is_empty());
        require(self.content.is_some() || has_calls, param, "has a message without content")?;
        let is_answer = self.role != Role::Tool || self.tool_call_id.is_some();
        require(is_answer, param, "has a tool message without tool_call_id")?;
        let Some(Content::Parts(parts)) = &self.content else { return Ok(()) };
        let is_inline = |part: &Part| match part {
            Part::Text { .. } => true,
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

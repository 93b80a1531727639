//! A model's output in a normalised form, accumulated from deltas.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::de::{Error as _, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::tool_calls::Assembler;
use crate::usage::UsageTally;
use crate::{Request, Route, UsageDetails};

const TOOL_CALLS_MAX: usize = 128;
/// Overhead counted for each tool call and log-probability, in addition to its text.
const ENTRY_BYTES: usize = 64;
/// OpenAI's value for a log-probability of minus infinity. Other servers send null.
pub(crate) const IMPOSSIBLE: f64 = -9_999.0;

/// An increment of one choice's output.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Delta {
    /// The index of the choice.
    pub index: usize,
    /// Text appended to the answer.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub content: String,
    /// Text appended to the reasoning.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reasoning: String,
    /// Text appended to the refusal.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub refusal: String,
    /// Fragments of tool calls.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tool_calls: Vec<ToolCall>,
    /// Log-probabilities of the new tokens.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub logprobs: Vec<Logprob>,
}

impl Delta {
    /// Returns whether the delta has only `content`.
    #[must_use]
    pub fn is_text(&self) -> bool {
        self.bytes() == self.content.len()
    }

    /// Returns the approximate memory that the delta adds to an output, which is 0 if it is empty.
    #[must_use]
    pub fn bytes(&self) -> usize {
        let call =
            |call: &ToolCall| ENTRY_BYTES + call.id.len() + call.name.len() + call.arguments.len();
        self.content.len()
            + self.reasoning.len()
            + self.refusal.len()
            + self.tool_calls.iter().map(call).sum::<usize>()
            + self.logprobs.iter().map(Logprob::size).sum::<usize>()
    }
}

/// A function call, or a streamed fragment of one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ToolCall {
    /// The call's index among the choice's tool calls.
    pub index: usize,
    /// The id by which a tool result refers to this call.
    pub id: String,
    /// The function's name.
    pub name: String,
    /// The arguments, as JSON text.
    pub arguments: String,
}

/// A token with its log-probability.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Logprob {
    /// The token's text.
    pub token: String,
    /// The natural logarithm of the token's probability.
    #[serde(deserialize_with = "finite")]
    pub logprob: f64,
    /// The token's bytes, which may be part of a character.
    pub bytes: Option<Vec<u8>>,
    /// The likeliest tokens at this position.
    #[serde(default, deserialize_with = "or_default")]
    pub top_logprobs: Vec<Self>,
}

impl Logprob {
    fn size(&self) -> usize {
        let own = ENTRY_BYTES + self.token.len() + self.bytes.as_ref().map_or(0, Vec::len);
        own + self.top_logprobs.iter().map(Self::size).sum::<usize>()
    }
}

fn finite<'de, D: Deserializer<'de>>(input: D) -> Result<f64, D::Error> {
    Ok(Option::deserialize(input)?.unwrap_or(IMPOSSIBLE))
}

pub(crate) fn or_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    input: D,
) -> Result<T, D::Error> {
    Ok(Option::deserialize(input)?.unwrap_or_default())
}

/// The finish reason of a choice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Finish {
    /// The model emitted an end token or a stop sequence.
    Stop,
    /// The token limit or the context length was reached.
    Length,
    /// The model finished by calling tools.
    ToolCalls,
    /// A content filter stopped the output.
    ContentFilter,
}

/// Token counts reported by the model server. Unreported counts are 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Usage {
    /// Number of input tokens.
    #[serde(deserialize_with = "or_default")]
    pub prompt_tokens: u32,
    /// Number of generated tokens, over all choices.
    #[serde(deserialize_with = "or_default")]
    pub completion_tokens: u32,
}

impl Usage {
    /// Returns the sum of prompt and completion tokens.
    #[must_use]
    pub fn total(self) -> u64 {
        u64::from(self.prompt_tokens) + u64::from(self.completion_tokens)
    }
}

/// An embedding: a non-empty list of finite values. It deserialises from numbers or base64, and
/// serialises as base64.
#[derive(Clone, Debug, PartialEq)]
pub struct Vector(Vec<f32>);

impl Vector {
    /// Returns the vector's components.
    #[must_use]
    pub fn values(&self) -> &[f32] {
        &self.0
    }

    /// Encodes the components as little-endian `f32` bytes in base64.
    #[must_use]
    pub fn to_base64(&self) -> String {
        let bytes: Vec<u8> = self.0.iter().flat_map(|value| value.to_le_bytes()).collect();
        BASE64_STANDARD.encode(bytes)
    }
}

impl Serialize for Vector {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        out.serialize_str(&self.to_base64())
    }
}

impl<'de> Deserialize<'de> for Vector {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        struct Values;
        impl<'de> Visitor<'de> for Values {
            type Value = Vec<f32>;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("a list of numbers, or base64")
            }

            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Vec<f32>, E> {
                match BASE64_STANDARD.decode(text).map_err(E::custom)?.as_chunks() {
                    (values, []) => Ok(values.iter().copied().map(f32::from_le_bytes).collect()),
                    _ => Err(E::custom("not a whole number of values")),
                }
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Vec<f32>, A::Error> {
                std::iter::from_fn(|| items.next_element().transpose()).collect()
            }
        }
        let values = input.deserialize_any(Values)?;
        let is_valid = !values.is_empty() && values.iter().all(|value| value.is_finite());
        is_valid.then_some(Self(values)).ok_or_else(|| D::Error::custom("empty or not finite"))
    }
}

/// One generated answer to a request.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Choice {
    /// The answer's text.
    pub content: String,
    /// The reasoning that precedes the answer.
    pub reasoning: String,
    /// The model's refusal message.
    pub refusal: String,
    /// The model's function calls.
    pub tool_calls: Vec<ToolCall>,
    /// Log-probabilities of the generated tokens.
    pub logprobs: Vec<Logprob>,
    /// The finish reason, or `None` while the choice is incomplete.
    pub finish: Option<Finish>,
}

impl Choice {
    /// Normalises `Stop` and `ToolCalls` by whether the choice has tool calls. The Responses API
    /// has no finish reason, so receipt verification must be able to derive it.
    pub(crate) const fn normalise_finish(&self, finish: Finish) -> Finish {
        match finish {
            Finish::Stop | Finish::ToolCalls if self.tool_calls.is_empty() => Finish::Stop,
            Finish::Stop | Finish::ToolCalls => Finish::ToolCalls,
            other => other,
        }
    }
}

/// The reason why a model's output is rejected. The messages never quote the output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OutputError {
    /// The output is not in OpenAI's format, or does not match the request.
    #[error("the output is malformed")]
    Malformed,
    /// The output exceeds its size limit.
    #[error("the output is over the size limit")]
    TooLarge,
    /// The output ended without a `finish_reason`.
    #[error("the output ended before it was complete")]
    Incomplete,
    /// The server reported an error in place of more output.
    #[error("the server reported an error in its output")]
    Failed,
    /// The output does not have the requested `dimensions` or number of choices.
    #[error("the model ignores the requested dimensions or number of choices")]
    Unsupported,
}

/// The output of one request. Additions are validated, so the output always matches the request and
/// can be rendered on its route.
#[derive(Clone, Debug)]
pub struct Output {
    pub(crate) route: Route,
    /// The expected number of choices or vectors.
    pub(crate) count: usize,
    dimensions: Option<usize>,
    limit: usize,
    bytes: usize,
    pub(crate) choices: Vec<Choice>,
    vectors: Vec<Vector>,
    /// Token counts.
    pub usage: Usage,
    pub(crate) details: UsageDetails,
    /// The number of prompts, each of which has equally many choices.
    pub(crate) prompts: usize,
    /// The usage reports received so far.
    pub(crate) tally: UsageTally,
    /// The tool call reassembly state of each choice.
    pub(crate) assemblers: Vec<Assembler>,
}

impl Output {
    /// Creates an empty output that may grow to `limit` bytes.
    #[must_use]
    pub fn new(request: &Request, limit: usize) -> Self {
        Self {
            route: request.route,
            count: request.count(),
            dimensions: request.dimensions(),
            limit,
            bytes: 0,
            choices: Vec::new(),
            vectors: Vec::new(),
            usage: Usage::default(),
            details: UsageDetails::default(),
            prompts: match request.route {
                Route::Completions => request.texts().count().max(1),
                _ => 1,
            },
            tally: UsageTally::default(),
            assemblers: Vec::new(),
        }
    }

    /// Returns the cached and reasoning token counts, capped at their totals in [`Self::usage`].
    #[must_use]
    pub fn usage_details(&self) -> UsageDetails {
        UsageDetails {
            cached_tokens: self.details.cached_tokens.min(self.usage.prompt_tokens),
            reasoning_tokens: self.details.reasoning_tokens.min(self.usage.completion_tokens),
        }
    }

    /// Sets the cached and reasoning token counts.
    pub const fn set_usage_details(&mut self, details: UsageDetails) {
        self.details = details;
    }

    /// Returns the choices received so far.
    #[must_use]
    pub fn choices(&self) -> &[Choice] {
        &self.choices
    }

    /// Returns the embeddings.
    #[must_use]
    pub fn vectors(&self) -> &[Vector] {
        &self.vectors
    }

    /// Returns the output's approximate size in memory.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the size limit in bytes.
    #[must_use]
    pub const fn limit(&self) -> usize {
        self.limit
    }

    fn grow(&mut self, bytes: usize) -> Result<(), OutputError> {
        self.bytes += bytes;
        if self.bytes > self.limit { Err(OutputError::TooLarge) } else { Ok(()) }
    }

    pub(crate) fn choice(&mut self, index: usize) -> Result<&mut Choice, OutputError> {
        if index >= self.count || self.route == Route::Embeddings {
            return Err(OutputError::Malformed);
        }
        self.choices.resize_with(self.choices.len().max(index + 1), Choice::default);
        Ok(&mut self.choices[index])
    }

    /// Adds a delta.
    ///
    /// # Errors
    /// Fails if the delta is empty, too large, or does not match the request.
    pub fn add(&mut self, delta: &Delta) -> Result<(), OutputError> {
        let fits = match self.route {
            Route::Chat => true,
            Route::Responses => delta.refusal.is_empty() && delta.logprobs.is_empty(),
            Route::Completions | Route::Embeddings => {
                delta.refusal.is_empty()
                    && delta.reasoning.is_empty()
                    && delta.tool_calls.is_empty()
            }
        };
        if !fits || delta.bytes() == 0 || delta.tool_calls.len() > TOOL_CALLS_MAX {
            return Err(OutputError::Malformed);
        }
        self.grow(delta.bytes())?;

        let choice = self.choice(delta.index)?;
        choice.content.push_str(&delta.content);
        choice.reasoning.push_str(&delta.reasoning);
        choice.refusal.push_str(&delta.refusal);
        choice.logprobs.extend_from_slice(&delta.logprobs);

        for fragment in &delta.tool_calls {
            let count = choice.tool_calls.len();
            match choice.tool_calls.get_mut(fragment.index) {
                Some(call) => {
                    call.id.push_str(&fragment.id);
                    call.name.push_str(&fragment.name);
                    call.arguments.push_str(&fragment.arguments);
                }
                None if fragment.index == count && count < TOOL_CALLS_MAX => {
                    choice.tool_calls.push(fragment.clone());
                }
                None => return Err(OutputError::Malformed),
            }
        }
        Ok(())
    }

    /// Sets the embeddings.
    ///
    /// # Errors
    /// Fails unless there is one vector per input, all of equal length and with any requested
    /// `dimensions`.
    pub fn set_vectors(&mut self, vectors: Vec<Vector>) -> Result<(), OutputError> {
        let length = vectors.first().map_or(0, |vector| vector.0.len());
        let is_even = vectors.iter().all(|vector| vector.0.len() == length);
        let is_due = self.route == Route::Embeddings && self.vectors.is_empty();
        if !is_due || vectors.len() != self.count || !is_even {
            return Err(OutputError::Malformed);
        }
        if self.dimensions.is_some_and(|wanted| wanted != length) {
            return Err(OutputError::Unsupported);
        }
        // Count the wire size: base64 strings in a JSON list.
        self.grow(vectors.len() * ((length * 4).div_ceil(3) * 4 + 3))?;
        self.vectors = vectors;
        Ok(())
    }

    /// Sets the finish reason of each choice.
    ///
    /// # Errors
    /// Fails if the reasons do not match the choices, or the output is empty.
    pub fn end(&mut self, reasons: &[Finish]) -> Result<(), OutputError> {
        for (index, finish) in reasons.iter().enumerate() {
            let choice = self.choice(index)?;
            if choice.normalise_finish(*finish) != *finish {
                return Err(OutputError::Malformed);
            }
            choice.finish = Some(*finish);
        }
        self.reasons().map(drop)
    }

    /// Returns the finish reason of each choice.
    ///
    /// # Errors
    /// [`OutputError::Incomplete`] if a choice is unfinished or there is no output;
    /// [`OutputError::Unsupported`] if there are fewer choices than requested.
    pub fn reasons(&self) -> Result<Vec<Finish>, OutputError> {
        if self.choices.is_empty() && self.vectors.is_empty() {
            return Err(OutputError::Incomplete);
        }
        let reasons: Option<Vec<_>> = self.choices.iter().map(|choice| choice.finish).collect();
        let reasons = reasons.ok_or(OutputError::Incomplete)?;
        if reasons.len() + self.vectors.len() != self.count {
            return Err(OutputError::Unsupported);
        }
        Ok(reasons)
    }
}

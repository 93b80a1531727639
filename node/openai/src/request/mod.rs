//! Validates requests, and keeps only the fields that a model server may see.
//!
//! A request is deserialised into types with known fields and serialised again from them, so
//! nothing else can reach the server. Miners repeat the gateway's checks, because any peer can call
//! them.

pub mod anthropic;
#[cfg(test)]
mod client_tests;
pub(crate) mod generation;
mod ignored;
mod items;
mod message;
mod min_tokens;
mod responses;
mod schema;
#[cfg(test)]
mod tests;
mod thinking;
mod tools;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::generation::{Generation, IMAGES};
pub use self::ignored::Ignored;
pub use self::message::{Content, Message};
use crate::{Route, canonical};

/// Maximum number of JSON objects and arrays per request. Each takes far more memory than its text.
const CONTAINERS_MAX: usize = 20_000;
/// Maximum number of JSON values per request.
const VALUES_MAX: usize = 200_000;
const INPUTS_MAX: usize = 2_048;
const MESSAGE_CHARS_MAX: usize = 300;

/// A request validation error. The message may quote the request, so it must not be logged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Invalid {
    /// The path of the invalid field, such as `messages[0].role`.
    pub param: Option<String>,
    /// The error message for the client.
    pub message: String,
}

impl Invalid {
    fn at(param: impl Into<String>, rule: impl std::fmt::Display) -> Self {
        let param: String = param.into().chars().take(MESSAGE_CHARS_MAX / 3).collect();
        let message = format!("`{param}` {rule}").chars().take(MESSAGE_CHARS_MAX).collect();
        Self { param: Some(param), message }
    }

    fn whole(message: impl Into<String>) -> Self {
        Self { param: None, message: message.into() }
    }
}

fn require(condition: bool, param: &str, rule: &str) -> Result<(), Invalid> {
    if condition { Ok(()) } else { Err(Invalid::at(param, rule)) }
}

/// An embeddings request.
#[derive(Clone, Debug, Serialize)]
pub struct Embed {
    /// The texts to embed.
    pub input: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    dimensions: Option<usize>,
    #[serde(skip)]
    ignored: Ignored,
}

/// The part of a request that is forwarded to the model.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum Body {
    /// A request to continue a conversation or a text.
    Generation(Box<Generation>),
    /// A request to embed texts.
    Embed(Embed),
}

/// A validated request.
///
/// ```
/// use ganglion_openai::{Request, Route};
///
/// let body = br#"{"messages": [{"role": "user", "content": "Hi"}], "user": "ann"}"#;
/// let request = Request::parse(Route::Chat, body)?;
/// assert_eq!(request.ignored().header().as_deref(), Some("user"));
/// assert_eq!(request.to_input(), br#"{"messages":[{"role":"user","content":"Hi"}]}"#);
/// # Ok::<(), ganglion_openai::Invalid>(())
/// ```
#[derive(Clone, Debug)]
pub struct Request {
    /// The route that the request was sent to.
    pub route: Route,
    /// The requested model name.
    pub model: Option<String>,
    /// Whether the client requested a streaming response.
    pub stream: bool,
    /// Whether a stream ends with a usage chunk.
    pub include_usage: bool,
    /// Whether the client requested embeddings in base64.
    pub base64: bool,
    /// The fields for the model. A Responses API request is translated to chat.
    pub body: Body,
    /// The request fields that a Responses API response echoes.
    pub echo: serde_json::Map<String, Value>,
    /// The canonical encoding of the request, which a receipt covers.
    pub canonical: Vec<u8>,
}

/// The request fields that the gateway handles itself.
#[derive(Debug, Deserialize)]
struct Envelope {
    model: Option<String>,
    stream: Option<bool>,
    stream_options: Option<StreamOptions>,
    encoding_format: Option<String>,
}

#[derive(Debug, Deserialize)]
struct StreamOptions {
    include_usage: Option<bool>,
}

impl Request {
    /// Parses and validates the body of a request to `route`.
    ///
    /// # Errors
    /// Returns the first validation error.
    pub fn parse(route: Route, json: &[u8]) -> Result<Self, Invalid> {
        check_size(json)?;
        let json = json.strip_prefix("\u{feff}".as_bytes()).unwrap_or(json);
        let value: Value = serde_json::from_slice(json)
            .map_err(|error| Invalid::whole(format!("the body is not valid JSON: {error}")))?;
        if !value.is_object() {
            return Err(Invalid::whole("the body must be a JSON object"));
        }

        let envelope: Envelope = parse_typed(json)?;
        let format = envelope.encoding_format.as_deref();
        let is_known = matches!(format, None | Some("float" | "base64"));
        require(is_known, "encoding_format", "must be float or base64")?;

        let mut echo = serde_json::Map::new();
        let mut body = match route {
            Route::Chat => Body::Generation(generation::chat(json, &value)?),
            Route::Completions => Body::Generation(generation::completions(json, &value)?),
            Route::Embeddings => Body::Embed(embed(&value)?),
            Route::Responses => Body::Generation(responses::translate(json, &value, &mut echo)?),
        };
        match &mut body {
            Body::Generation(generation) => generation.ignored.scan(route, &value),
            Body::Embed(embed) => embed.ignored.scan(route, &value),
        }

        Ok(Self {
            route,
            stream: envelope.stream == Some(true) && route != Route::Embeddings,
            include_usage: envelope.stream_options.and_then(|o| o.include_usage) == Some(true),
            base64: format == Some("base64"),
            model: envelope.model,
            body,
            echo,
            canonical: canonical::request(value),
        })
    }

    /// Parses and validates the input of a task of type `task`. An input with `prompt` instead of
    /// `messages` is a legacy completion.
    ///
    /// # Errors
    /// Returns the first validation error.
    pub fn parse_input(task: &str, json: &[u8]) -> Result<Self, Invalid> {
        if task == crate::EMBEDDINGS {
            return Self::parse(Route::Embeddings, json);
        }
        Self::parse(Route::Chat, json).or_else(|invalid| {
            let mut request = Self::parse(Route::Completions, json).map_err(|_| invalid)?;
            if let Body::Generation(generation) = &mut request.body {
                generation.take_null_as_no_limit();
            }
            Ok(request)
        })
    }

    /// Returns the fields and tools that were left out.
    #[must_use]
    pub fn ignored(&self) -> &Ignored {
        match &self.body {
            Body::Generation(generation) => &generation.ignored,
            Body::Embed(embed) => &embed.ignored,
        }
    }

    /// Returns the request's features that some model servers reject, named as in error messages.
    #[must_use]
    pub fn optional_features(&self) -> Vec<&'static str> {
        match &self.body {
            Body::Generation(generation) => generation.optional_features(),
            Body::Embed(embed) => Vec::from_iter(embed.dimensions.map(|_| "`dimensions`")),
        }
    }

    /// Returns the number of choices, or of texts to embed.
    #[must_use]
    pub fn count(&self) -> usize {
        match &self.body {
            Body::Generation(generation) => generation.choices(),
            Body::Embed(embed) => embed.input.len(),
        }
    }

    pub(crate) const fn dimensions(&self) -> Option<usize> {
        match &self.body {
            Body::Generation(_) => None,
            Body::Embed(embed) => embed.dimensions,
        }
    }

    /// Returns each text of the prompt in order, with whether it belongs to a system message.
    pub fn texts(&self) -> Box<dyn Iterator<Item = (&str, bool)> + '_> {
        match &self.body {
            Body::Generation(generation) => Box::new(generation.texts()),
            Body::Embed(embed) => Box::new(embed.input.iter().map(|text| (text.as_str(), false))),
        }
    }

    /// Returns whether the request has temperature 0.
    #[must_use]
    pub fn is_greedy(&self) -> bool {
        matches!(&self.body, Body::Generation(generation) if generation.temperature == Some(0.0))
    }

    /// Sets every sampling option that the request leaves unset, so that no default of a server or
    /// model applies and validators can verify the answer: temperature 1, the subnet's `min_p`, and
    /// no other truncation or penalty. At temperature 0, `min_p` and `top_k` are removed.
    pub fn pin_sampling(&mut self, min_p: f64) {
        if let Body::Generation(generation) = &mut self.body {
            generation.pin(min_p);
        }
    }

    /// Returns the chat request as a server receives it, without `model` and `stream`. Returns
    /// `None` for embeddings and legacy completions.
    #[must_use]
    pub fn chat_body(&self) -> Option<Value> {
        let is_chat = matches!(self.route, Route::Chat | Route::Responses);
        is_chat.then(|| serde_json::to_value(&self.body).ok()).flatten()
    }

    /// Serialises the request as the input of a worker's `forward` call.
    #[must_use]
    pub fn to_input(&self) -> Vec<u8> {
        serde_json::to_vec(&self.body).expect("a request is plain data")
    }

    /// Returns the path below a server's base URL, and the request body. Text is always requested
    /// as a stream, to distinguish a stalled server from a slow one.
    pub(crate) fn to_server(&self, model: &str) -> (&'static str, Vec<u8>) {
        let streamed = r#""stream":true,"stream_options":{"include_usage":true}"#;
        let (path, more) = match self.route {
            Route::Chat | Route::Responses => ("/chat/completions", streamed),
            Route::Completions => ("/completions", streamed),
            Route::Embeddings => ("/embeddings", r#""encoding_format":"float""#),
        };
        let mut body = self.to_input();
        body.pop();
        body.extend_from_slice(format!(r#","model":{},{more}}}"#, Value::from(model)).as_bytes());
        (path, body)
    }
}

fn parse_typed<T: DeserializeOwned>(json: &[u8]) -> Result<T, Invalid> {
    // `serde_path_to_error` is slow, so it runs only after parsing has failed.
    serde_json::from_slice(json).or_else(|_| {
        let input = &mut serde_json::Deserializer::from_slice(json);
        serde_path_to_error::deserialize(input).map_err(|error| {
            let text = error.inner().to_string();
            let rule = text.rsplit_once(" at line ").map_or(text.as_str(), |(rule, _)| rule);
            match error.path().to_string().as_str() {
                "." => Invalid::whole(rule.chars().take(MESSAGE_CHARS_MAX).collect::<String>()),
                path => Invalid::at(path, format!("is invalid: {rule}")),
            }
        })
    })
}

/// Rejects JSON with too many containers or values before it is parsed, to bound memory use.
fn check_size(json: &[u8]) -> Result<(), Invalid> {
    if json.len() <= 2 * CONTAINERS_MAX {
        return Ok(());
    }
    let mut containers = 0;
    let mut values = 0;
    let mut in_string = false;
    let mut bytes = json.iter();
    while let Some(byte) = bytes.next() {
        match (byte, in_string) {
            (b'"', _) => in_string = !in_string,
            (b'\\', true) => drop(bytes.next()),
            (b'{' | b'[', false) => containers += 1,
            (b',', false) => values += 1,
            _ => {}
        }
    }
    if containers > CONTAINERS_MAX || values > VALUES_MAX {
        let limits = format!("{CONTAINERS_MAX} objects and lists or {VALUES_MAX} values");
        return Err(Invalid::whole(format!("the body has more than {limits}")));
    }
    Ok(())
}

/// Parses a string, or a list of 1 to `most` strings.
fn strings(value: &Value, param: &str, most: usize) -> Result<Vec<String>, Invalid> {
    let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    let texts: Option<Vec<_>> = items.iter().map(|item| Some(item.as_str()?.to_owned())).collect();
    texts.filter(|texts| (1..=most).contains(&texts.len())).ok_or_else(|| {
        Invalid::at(param, format!("must be a string or a list of 1 to {most} strings"))
    })
}

fn has_token_ids(value: &Value) -> bool {
    value[0].is_number() || value[0][0].is_number()
}

fn embed(value: &Value) -> Result<Embed, Invalid> {
    let rule = "must be text, because token ids depend on the model; with LangChain, set \
                check_embedding_ctx_length=False";
    require(!has_token_ids(&value["input"]), "input", rule)?;
    let input = strings(&value["input"], "input", INPUTS_MAX)?;
    require(input.iter().all(|text| !text.is_empty()), "input", "must not be an empty string")?;
    let dimensions = value["dimensions"].as_u64().and_then(|count| usize::try_from(count).ok());
    let is_valid = value["dimensions"].is_null() || dimensions.is_some_and(|count| count > 0);
    require(is_valid, "dimensions", "must be a positive integer")?;
    Ok(Embed { input, dimensions, ignored: Ignored::default() })
}

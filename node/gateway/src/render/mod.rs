//! Renders a validated answer in the format of its route. A miner's bytes are never copied
//! verbatim: every string is serialised again, so it cannot end an event or inject a field.

mod completions;
pub(crate) mod messages;
mod responses;

use ganglion_openai::{Delta, Request, Route};
use serde_json::{Value, json};

use self::completions::Completions;
use self::messages::Messages;
use self::responses::Responses;
use crate::Answer;
use crate::http::ApiError;

/// The fields that every response and chunk repeats.
#[derive(Debug)]
pub(crate) struct Meta {
    /// The response id, without a prefix such as `chatcmpl-`.
    pub(crate) id: String,
    pub(crate) model: String,
    pub(crate) created: u64,
}

#[derive(Debug)]
pub(crate) enum Renderer {
    Completions(Completions),
    Responses(Responses),
    Messages(Messages),
    Embeddings { model: String, base64: bool },
}

impl Renderer {
    pub(crate) fn new(request: &mut Request, meta: Meta) -> Self {
        match request.route {
            Route::Chat | Route::Completions => Self::Completions(Completions::new(request, meta)),
            Route::Responses => {
                Self::Responses(Responses::new(std::mem::take(&mut request.echo), meta))
            }
            Route::Embeddings => Self::Embeddings { model: meta.model, base64: request.base64 },
        }
    }

    /// Renders a non-streaming response.
    pub(crate) fn whole(&mut self, answer: &Answer) -> Vec<u8> {
        match self {
            Self::Completions(renderer) => renderer.whole(answer),
            Self::Responses(renderer) => renderer.whole(answer).to_string().into_bytes(),
            Self::Messages(renderer) => renderer.whole(answer),
            Self::Embeddings { model, base64 } => embeddings(answer, model, *base64),
        }
    }

    /// Appends any opening events that must precede a keep-alive. Returns whether `out` has data to
    /// send.
    pub(crate) fn begin(&mut self, out: &mut Vec<u8>) -> bool {
        if let Self::Messages(renderer) = self {
            renderer.start(out);
        }
        !out.is_empty()
    }

    /// Returns the keep-alive message of this format.
    pub(crate) const fn keep_alive(&self) -> &'static [u8] {
        if let Self::Messages(_) = self { messages::PING } else { b": keep-alive\n\n" }
    }

    /// Appends the events for a delta.
    pub(crate) fn delta(&mut self, delta: &Delta, out: &mut Vec<u8>) {
        match self {
            Self::Completions(renderer) => renderer.delta(delta, out),
            Self::Responses(renderer) => renderer.delta(delta, out),
            Self::Messages(renderer) => renderer.delta(delta, out),
            Self::Embeddings { .. } => {}
        }
    }

    /// Appends the events that end a verified answer.
    pub(crate) fn end(&mut self, answer: &Answer, out: &mut Vec<u8>) {
        match self {
            Self::Completions(renderer) => renderer.end(answer, out),
            Self::Responses(renderer) => renderer.end(answer, out),
            Self::Messages(renderer) => renderer.end(answer, out),
            Self::Embeddings { .. } => {}
        }
    }

    /// Appends the events that end a failed answer. OpenAI's clients raise an exception on an event
    /// with an `error` field, but treat a stream that simply ends as a success.
    pub(crate) fn fail(&mut self, answer: Option<&Answer>, error: &ApiError, out: &mut Vec<u8>) {
        match self {
            Self::Responses(renderer) => renderer.fail(answer, error, out),
            Self::Messages(_) => Messages::fail(error, out),
            _ => ganglion_openai::sse::write(out, None, &json!({"error": error.json()})),
        }
    }
}

/// Renders an embeddings response directly, because a [`Value`] per number would take eight times
/// the memory.
fn embeddings(answer: &Answer, model: &str, base64: bool) -> Vec<u8> {
    let mut out = br#"{"object":"list","data":["#.to_vec();
    for (index, vector) in answer.output.vectors().iter().enumerate() {
        let comma = if index == 0 { "" } else { "," };
        out.extend(
            format!(r#"{comma}{{"object":"embedding","index":{index},"embedding":"#).bytes(),
        );
        let written = if base64 {
            serde_json::to_writer(&mut out, vector)
        } else {
            serde_json::to_writer(&mut out, vector.values())
        };
        written.expect("a vector is plain data");
        out.push(b'}');
    }

    let tokens = answer.output.usage.prompt_tokens;
    let usage = json!({"prompt_tokens": tokens, "total_tokens": tokens});
    let model = Value::from(model);
    let signed = json!(answer.signed);
    out.extend(format!(r#"],"model":{model},"usage":{usage},"ganglion":{signed}}}"#).bytes());
    out
}

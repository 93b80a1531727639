//! The validator's own copy of the pinned model: its template, tokenizer and predictions.

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_openai::{Choice, Description, Request, Route, Server, ServerError, ServerErrorKind};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};
use tokio::sync::OnceCell;
use tokio::time::{Duration, timeout};

use super::format::Format;
use super::{judge, llama, prompts, vllm};
use crate::served::params::Params;

/// Number of alternative tokens requested at each position. This is vLLM's default limit.
pub(super) const ALTERNATIVES: usize = 20;
/// The maximum gap, assigned to a token that the model cannot produce.
pub(super) const GAP_MAX: f64 = 100.0;
/// Timeout for one request to the reference.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(120);

/// The fields of a request, kept as raw JSON because templates render a tool's schema in its
/// original key order.
pub(super) type Members = BTreeMap<String, Box<RawValue>>;

/// A model server that can report the probability of a given token.
#[derive(Clone, Debug)]
pub(crate) struct Reference {
    pub(crate) server: Server,
    pub(crate) described: Description,
    format: Arc<OnceCell<Format>>,
}

/// The reason why a server cannot be used as a reference.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HealthError {
    #[error(transparent)]
    Server(#[from] ServerError),
    /// The server works, but the verifier cannot reconstruct its model's answers.
    #[error(
        "{0}: this format is not supported (see \"Reasoning\" in docs/spec/packs.md); \
         pin another model, or a template that switches reasoning off"
    )]
    UnsupportedFormat(&'static str),
}

/// One position of a forced answer. A *gap* is the best token's log-probability minus a token's.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Position {
    /// The gap of the answer's token.
    pub(crate) gap: f64,
    /// The gaps of the likeliest tokens.
    pub(crate) alternatives: Vec<f64>,
}

impl Position {
    pub(super) fn new(logprob: f64, alternatives: impl Iterator<Item = f64> + Clone) -> Self {
        let best = alternatives.clone().fold(logprob, f64::max);
        let gap = |logprob: f64| (best - logprob).min(GAP_MAX);
        Self { gap: gap(logprob), alternatives: alternatives.map(gap).collect() }
    }
}

/// A conversation rendered by the chat template.
#[derive(Clone, Debug, Default)]
pub(super) struct Prompt {
    pub(super) ids: Vec<u32>,
    pub(super) text: String,
}

#[derive(Clone, Debug)]
pub(super) struct Token {
    pub(super) id: u32,
    /// The token's bytes. `None` with vLLM, which reports them only in predictions.
    pub(super) bytes: Option<Vec<u8>>,
}

/// A possible token at one position, with its log-probability.
#[derive(Clone, Debug)]
pub(super) struct Candidate {
    pub(super) id: u32,
    pub(super) logprob: f64,
    pub(super) bytes: Option<Vec<u8>>,
}

#[derive(Clone, Debug)]
pub(super) struct Prediction {
    pub(super) forced: Candidate,
    /// The likeliest tokens, best first.
    pub(super) top: Vec<Candidate>,
}

impl Prediction {
    pub(super) fn new(forced: Candidate, mut top: Vec<Candidate>) -> Self {
        top.sort_by(|a, b| b.logprob.total_cmp(&a.logprob));
        Self { forced, top }
    }
}

pub(super) fn unexpected(what: &str) -> ServerError {
    ServerError::new(ServerErrorKind::Failed, what)
}

fn raw(value: &impl Serialize) -> Result<Box<RawValue>, ServerError> {
    to_raw_value(value)
        .map_err(|error| ServerError::new(ServerErrorKind::Invalid, error.to_string()))
}

pub(super) fn members(object: &Value) -> Result<Members, ServerError> {
    let members = object.as_object().into_iter().flatten();
    members.map(|(key, value)| Ok((key.clone(), raw(value)?))).collect()
}

/// Parses a chat request built by the scorer itself.
pub(super) fn own_request(body: &Value) -> Result<Request, ServerError> {
    let request = Request::parse(Route::Chat, body.to_string().as_bytes());
    request.map_err(|invalid| ServerError::new(ServerErrorKind::Invalid, invalid.message))
}

impl Reference {
    pub(crate) fn new(server: Server, described: Description) -> Self {
        Self { server, described, format: Arc::default() }
    }

    pub(crate) async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: Value,
    ) -> Result<T, ServerError> {
        self.post_members(path, members(&body)?).await
    }

    /// Posts `body` with the model name added, which vLLM and `llama-server` in router mode
    /// require.
    pub(super) async fn post_members<T: DeserializeOwned>(
        &self,
        path: &str,
        mut body: Members,
    ) -> Result<T, ServerError> {
        let url = path
            .strip_prefix("/v1")
            .map_or_else(|| self.server.at_root(path), |path| self.server.at_base(path));
        body.insert("model".into(), raw(&self.described.model)?);
        let body = serde_json::to_vec(&body).expect("raw JSON fields serialise");
        let answer = timeout(REQUEST_TIMEOUT, self.server.post_json(&url, body)).await;
        answer.map_err(|_| unexpected("the server does not answer"))?
    }

    pub(super) const fn is_llama(&self) -> bool {
        self.described.end_token.is_some()
    }

    /// Returns the model's answer format, detecting it on first use.
    pub(super) async fn format(&self) -> Result<&Format, ServerError> {
        self.format.get_or_try_init(|| Box::pin(Format::discover(self))).await
    }

    /// Applies the chat template, with the generation prompt.
    pub(super) async fn render(&self, request: Members) -> Result<Prompt, ServerError> {
        if self.is_llama() {
            llama::render(self, request).await
        } else {
            vllm::render(self, request).await
        }
    }

    /// Tokenises a complete prompt, such as the edited text of a [`Prompt`].
    pub(super) async fn encode(&self, prompt: &str) -> Result<Vec<u32>, ServerError> {
        if self.is_llama() {
            llama::ids(self, prompt, true).await
        } else {
            vllm::ids(self, prompt).await
        }
    }

    /// Tokenises `text`. Some tokenizers add a leading space; [`Format::split`] avoids that.
    pub(super) async fn tokenize(&self, text: &str) -> Result<Vec<Token>, ServerError> {
        if self.is_llama() {
            return llama::tokenize(self, text).await;
        }
        Ok(vllm::ids(self, text).await?.into_iter().map(|id| Token { id, bytes: None }).collect())
    }

    /// Forces `tokens` after `context`, and returns their predictions: only the first with
    /// `llama-server`, and all of them with vLLM, which needs no extra request.
    pub(super) async fn predict(
        &self,
        context: &[u32],
        tokens: &[Token],
        end: u32,
    ) -> Result<Vec<Prediction>, ServerError> {
        if self.is_llama()
            && let Some(token) = tokens.first()
        {
            return Ok(vec![llama::predict(self, context, token, end).await?]);
        }
        vllm::predict(self, context, tokens).await
    }

    /// Loads `context` into the server's prompt cache, which already has its first `seen` tokens.
    pub(super) async fn prefill(&self, context: &[u32], seen: usize) -> Result<(), ServerError> {
        if !self.is_llama() {
            return Ok(());
        }
        llama::prefill(self, context, seen, self.format().await?.end).await
    }

    /// Returns whether a token is a control token rather than text for the user.
    pub(super) fn is_control(&self, token: &Candidate) -> bool {
        let Some(bytes) = token.bytes.as_deref() else { return false };
        if self.is_llama() {
            bytes.is_empty()
        } else {
            bytes.starts_with(b"<|") && bytes.ends_with(b">")
        }
    }

    /// Returns whether this token ends an answer. Many models have several end tokens.
    pub(super) async fn is_end(
        &self,
        context: &[u32],
        token: &Candidate,
    ) -> Result<bool, ServerError> {
        let format = self.format().await?;
        if token.id == format.end || !self.is_llama() {
            return Ok(token.id == format.end || vllm::is_end(token));
        }
        Ok(self.is_control(token)
            && (Some(token.id) == format.turn_end
                || llama::is_end(self, context, token.id).await?))
    }

    /// Checks the reference with a fixed answer, to distinguish a broken reference from a bad
    /// answer. Also checks that the model's answer format is supported.
    pub(crate) async fn health_check(&self) -> Result<(), HealthError> {
        let request = own_request(&json!({"messages": [prompts::user("Hi")], "max_tokens": 8}))?;
        let answer = Choice { content: "Hello".into(), ..Choice::default() };
        judge::examine(self, (&request, &answer, false), &Params::default(), true).await?;
        Box::pin(self.format().await?.check(self)).await
    }
}

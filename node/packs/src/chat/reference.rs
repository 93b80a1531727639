//! Forces a given answer through the reference model, to learn how likely each token is.

use ganglion_openai::{Description, Server, ServerError, ServerErrorKind};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::{Duration, timeout};

use super::{llama, prompts, vllm};

/// Alternatives read at each position; vLLM's default limit.
pub(super) const ALTERNATIVES: usize = 20;
/// Time for one request to the reference.
const REQUEST_TIME: Duration = Duration::from_secs(120);

/// The validator's own copy of the pinned model.
#[derive(Clone, Debug)]
pub(crate) struct Reference {
    pub(crate) server: Server,
    pub(crate) described: Description,
}

/// One position of a forced answer. A *gap* is the best token's log-probability minus a token's.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Position {
    /// Of the answer's token.
    pub(crate) gap: f64,
    /// Of the likeliest tokens.
    pub(crate) alternatives: Vec<f64>,
}

impl Position {
    pub(super) fn new(logprob: f64, alternatives: impl Iterator<Item = f64> + Clone) -> Self {
        let best = alternatives.clone().fold(logprob, f64::max);
        Self { gap: best - logprob, alternatives: alternatives.map(|other| best - other).collect() }
    }
}

/// What to force.
#[derive(Clone, Copy, Debug)]
pub(super) struct Forcing<'a> {
    pub(super) messages: &'a Value,
    pub(super) answer: &'a str,
    /// An answer of fewer tokens was ended by the model, so its end token is forced too.
    pub(super) ended_below: usize,
    /// Tokens after so many are not looked at.
    pub(super) tokens_max: usize,
    /// A larger gap rejects the answer.
    pub(super) gap_limit: f64,
    /// Whether to stop at the first such gap.
    pub(super) is_hasty: bool,
}

pub(super) fn unexpected(what: &str) -> ServerError {
    ServerError::new(ServerErrorKind::Failed, what)
}

impl Reference {
    pub(super) async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: Value,
    ) -> Result<T, ServerError> {
        let url = path
            .strip_prefix("/v1")
            .map_or_else(|| self.server.at_root(path), |path| self.server.at_base(path));
        let answer = timeout(REQUEST_TIME, self.server.json(&url, Some(&body))).await;
        answer.map_err(|_| unexpected("the server does not answer"))?
    }

    pub(super) async fn force(&self, forcing: Forcing<'_>) -> Result<Vec<Position>, ServerError> {
        match &self.described.end_token {
            Some(end) => llama::force(self, forcing, end).await,
            None => vllm::force(self, forcing).await,
        }
    }

    /// Forces a harmless answer, which tells a broken reference from a bad answer.
    pub(crate) async fn control(&self) -> Result<(), ServerError> {
        let messages = &json!([prompts::user("Hi")]);
        let forcing = Forcing {
            messages,
            answer: "Hello",
            ended_below: 8,
            tokens_max: 8,
            gap_limit: f64::INFINITY,
            is_hasty: false,
        };
        self.force(forcing).await.map(drop)
    }
}

//! Splits embeddings requests into batches that the server accepts, and uses native routes that do
//! not truncate input.

use serde::Deserialize;
use serde_json::json;

use super::truncation::{Software, TruncationCheck};
use super::{JSON_FACTOR, Server, ServerError, ServerErrorKind, read};
use crate::request::Body;
use crate::{Output, OutputError, Request, Vector};

/// An embeddings request that is split into batches or sent to the server's native route.
#[derive(Debug)]
pub(super) struct Batches {
    server: Server,
    model: String,
    software: Software,
    /// The request without its texts.
    request: Request,
    texts: Vec<String>,
    /// Number of texts per batch.
    size: usize,
}

/// The reply of Ollama's `/api/embed`.
#[derive(Debug, Deserialize)]
struct Embedded {
    embeddings: Vec<Vector>,
    #[serde(default)]
    prompt_eval_count: u32,
}

/// Returns whether a smaller batch may succeed. The test is broad, because servers report their
/// limits on texts, tokens and bytes in many ways.
pub(super) fn may_be_batch_limit(error: &ServerError) -> bool {
    let names_batch = error.said.as_ref().is_some_and(|(_, message)| message.contains("batch"));
    match error.kind {
        ServerErrorKind::Invalid | ServerErrorKind::ContextLength => true,
        kind => kind == ServerErrorKind::Failed && names_batch,
    }
}

fn replace_texts(request: &mut Request, texts: Vec<String>) -> Vec<String> {
    match &mut request.body {
        Body::Embed(embed) => std::mem::replace(&mut embed.input, texts),
        Body::Generation(_) => Vec::new(),
    }
}

impl Batches {
    pub(super) fn new(
        server: &Server,
        (request, model): (&Request, &str),
        software: Software,
        size: usize,
    ) -> Self {
        let mut request = request.clone();
        let texts = replace_texts(&mut request, Vec::new());
        Self { server: server.clone(), model: model.into(), software, request, texts, size }
    }

    /// Embeds all texts. A batch that is refused is halved, down to one text.
    pub(super) async fn run(mut self, output: &mut Output) -> Result<(), ServerError> {
        let mut vectors = Vec::new();
        let mut tokens = 0_u32;
        let mut left = output.limit();
        while vectors.len() < self.texts.len() {
            let texts = self.texts[vectors.len()..].iter().take(self.size).cloned().collect();
            replace_texts(&mut self.request, texts);
            match self.batch(left).await {
                Ok(part) => {
                    vectors.extend_from_slice(part.vectors());
                    tokens = tokens.saturating_add(part.usage.prompt_tokens);
                    left -= part.bytes();
                }
                Err(error) if self.request.count() > 1 && may_be_batch_limit(&error) => {
                    self.size = self.request.count().div_ceil(2);
                }
                Err(error) => return Err(error),
            }
        }
        output.usage.prompt_tokens = tokens;
        Ok(output.set_vectors(vectors)?)
    }

    async fn batch(&mut self, limit: usize) -> Result<Output, ServerError> {
        let mut part = Output::new(&self.request, limit);
        if self.software != Software::Other {
            match self.native(limit.saturating_mul(JSON_FACTOR)).await? {
                Some(Embedded { embeddings, prompt_eval_count }) => {
                    part.set_vectors(embeddings)?;
                    part.usage.prompt_tokens = prompt_eval_count;
                    return Ok(part);
                }
                None => self.software = Software::Other,
            }
        }
        let (path, body) = self.request.to_server(&self.model);
        self.server.open(path, body).await?.finish(&mut part).await?;
        if let Some(check) = TruncationCheck::new(&self.server, &self.request, &self.model) {
            check.judge(&part).await?;
        }
        Ok(part)
    }

    /// Sends the batch to the server's native route, with truncation disabled. Returns `None` if
    /// that route is missing, as behind a proxy.
    async fn native(&self, limit: usize) -> Result<Option<Embedded>, ServerError> {
        let texts: Vec<_> = self.request.texts().map(|(text, _)| text).collect();
        let is_ollama = self.software == Software::Ollama;
        let (path, mut body) = if is_ollama {
            ("/api/embed", json!({"model": self.model, "input": texts}))
        } else {
            ("/embed", json!({"inputs": texts}))
        };
        body["truncate"] = false.into();
        body["dimensions"] = self.request.dimensions().into();

        let body = Some(body.to_string().into_bytes());
        let response = match self.server.send(&self.server.at_root(path), body).await {
            Err(error) if error.kind == ServerErrorKind::NotFound => return Ok(None),
            response => response?,
        };
        let tokens = response.headers().get("x-compute-tokens").cloned();
        let body = read(response, limit).await?;

        if is_ollama {
            return Ok(serde_json::from_slice(&body).ok());
        }
        let embeddings = serde_json::from_slice(&body).map_err(|_| OutputError::Malformed)?;
        let prompt_eval_count =
            tokens.and_then(|count| count.to_str().ok()?.parse().ok()).unwrap_or(0);
        Ok(Some(Embedded { embeddings, prompt_eval_count }))
    }
}

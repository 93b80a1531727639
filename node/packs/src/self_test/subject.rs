//! The server under test, and the node's own test requests to it.
//!
//! These requests contain no user data, so the server's errors may be quoted.

use ganglion_openai::{Output, Request, Route, Server, ServerError, ServerErrorKind};
use ganglion_worker::printable;
use serde_json::{Value, json};
use tokio::time::{Duration, timeout};

use super::{Finding, Plan};
use crate::calibrate;
use crate::chat::prompts::user;
use crate::chat::reference::Reference;
use crate::served::params::{Params, fraction};

const OUTPUT_BYTES: usize = 16 << 20;
/// Timeout for one request, which may have to load the model.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(300);
/// Timeout for a request that does not use the model.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);
const QUOTE_CHARS: usize = 300;

/// Formats an error, quoting the server's own message.
pub(crate) fn explain(error: &ServerError) -> String {
    match &error.said {
        Some((_, text)) => format!("{error} (\"{}\")", printable(text.as_bytes(), QUOTE_CHARS)),
        None => error.to_string(),
    }
}

/// Parses a chat or embeddings request. If `min_p` is given, pins the sampling options as a miner
/// does.
pub(crate) fn request(body: &Value, min_p: Option<f64>) -> Result<Request, ServerError> {
    let route = if body["input"].is_null() { Route::Chat } else { Route::Embeddings };
    let mut request = Request::parse(route, body.to_string().as_bytes())
        .map_err(|invalid| ServerError::new(ServerErrorKind::Invalid, invalid.message))?;
    if let Some(min_p) = min_p {
        request.pin_sampling(min_p);
    }
    Ok(request)
}

/// Sends a request and waits for the complete answer.
pub(crate) async fn ask(
    (server, model): (&Server, &str),
    request: &Request,
) -> Result<Output, ServerError> {
    let mut output = Output::new(request, OUTPUT_BYTES);
    let asking = async { server.ask(request, model).await?.finish(&mut output).await };
    let late = |_| ServerError::new(ServerErrorKind::Failed, "the server does not answer");
    timeout(REQUEST_TIMEOUT, asking).await.map_err(late)??;
    Ok(output)
}

/// The failure of a server's first request, with a suggested fix.
#[derive(Debug)]
pub(crate) struct Refusal {
    pub(crate) message: String,
    pub(crate) remedy: &'static str,
    /// Whether the subnet's tasks would keep failing in this way until the configuration changes.
    pub(crate) is_permanent: bool,
}

/// Sends one short request, sampled with `min_p` if that is given.
pub(crate) async fn first_request(
    model: (&Server, &str),
    is_chat: bool,
    min_p: Option<f64>,
) -> Result<(), Refusal> {
    use ServerErrorKind::{Aborted, Failed, Invalid, NotFound};
    let attempt = async |temperature: u8, min_p| {
        let body = if is_chat {
            json!({"messages": [user("Hi")], "max_tokens": 1, "temperature": temperature})
        } else {
            json!({"input": "Hi"})
        };
        ask(model, &request(&body, min_p)?).await
    };
    let Err(error) = attempt(1, min_p).await else { return Ok(()) };

    let cause = explain(&error);
    let permanent = |what: &str, remedy| {
        Err(Refusal { message: format!("{what}: {cause}"), remedy, is_permanent: true })
    };

    let may_be_options = min_p.is_some() && matches!(error.kind, Invalid | Aborted | Failed);
    // Retry with and without the sampling options, to distinguish a refusal from a transient error.
    if may_be_options && attempt(1, None).await.is_ok() {
        return match (attempt(1, min_p).await, attempt(0, min_p).await) {
            (Ok(_), _) => Ok(()),
            (Err(_), Ok(_)) => permanent(
                "the server refuses sampled requests with min_p",
                "Start the server without speculative decoding, or use one that supports min_p.",
            ),
            (Err(_), Err(_)) => permanent(
                "the server refuses the subnet's sampling options",
                "Use a server that accepts them, such as llama-server, vLLM, SGLang or Ollama.",
            ),
        };
    }

    if error.kind == NotFound {
        let what = format!("the server does not serve \"{}\"", printable(model.1.as_bytes(), 80));
        return permanent(
            &what,
            "Set worker_model to a model that the server lists at /v1/models.",
        );
    }
    let message = format!("the server failed a short request: {cause}");
    Err(Refusal { message, remedy: "Read the server's log.", is_permanent: false })
}

/// Fetches JSON from a path at the server's root, outside `/v1`. Returns null on any failure.
async fn look_up(server: &Server, path: &str) -> Value {
    let page = timeout(LOOKUP_TIMEOUT, server.json(&server.at_root(path), None)).await;
    page.ok().and_then(Result::ok).unwrap_or_default()
}

/// The miner's server under test, after its first successful request.
#[derive(Debug)]
pub(super) struct Subject {
    pub(super) model: Reference,
    pub(super) params: Params,
    pub(super) is_chat: bool,
    pub(super) is_ollama: bool,
    /// The loaded model's entry in Ollama's `/api/ps`; null on other servers.
    pub(super) ollama_entry: Value,
    /// The subnet's `min_p`, if the subnet pins sampling.
    min_p: Option<f64>,
}

impl Subject {
    pub(super) async fn open(
        plan: &Plan,
        preferred: &str,
        params: Params,
    ) -> Result<Self, Finding> {
        let model = calibrate::connect(&plan.server, preferred).await.map_err(|reason| {
            Finding::failed(reason, "Check the server's URL, its API key and the model's name.")
        })?;
        let min_p = plan.is_fidelity.then(|| fraction(params.min_p));
        first_request((&model.server, &model.described.model), plan.is_chat, min_p)
            .await
            .map_err(|refusal| Finding::failed(refusal.message, refusal.remedy))?;
        let is_ollama = look_up(&model.server, "/api/version").await["version"].is_string();
        let loaded = if is_ollama { look_up(&model.server, "/api/ps").await } else { Value::Null };
        let mut loaded = loaded["models"].as_array().into_iter().flatten();
        let ollama_entry = loaded.find(|entry| entry["name"] == model.described.model);
        let ollama_entry = ollama_entry.cloned().unwrap_or_default();
        Ok(Self { model, params, is_chat: plan.is_chat, is_ollama, ollama_entry, min_p })
    }

    /// Returns the SHA-256 digests of the model's files, which Ollama uses as their file names.
    pub(super) async fn ollama_file_digests(&self) -> Vec<String> {
        let server = &self.model.server;
        let body = json!({"model": self.model.described.model});
        let shown = timeout(
            LOOKUP_TIMEOUT,
            server.json::<Value>(&server.at_root("/api/show"), Some(&body)),
        )
        .await;
        let shown = shown.ok().and_then(Result::ok).unwrap_or_default();
        let digest = |line: &str| {
            Some(line.strip_prefix("FROM ")?.rsplit_once("sha256-")?.1.trim().to_owned())
        };
        shown["modelfile"].as_str().unwrap_or_default().lines().filter_map(digest).collect()
    }

    pub(super) fn name(&self) -> String {
        printable(self.model.described.model.as_bytes(), 80)
    }

    /// Sends a request with the sampling options that the miner would set.
    pub(super) async fn ask(&self, body: &Value) -> Result<Output, ServerError> {
        ask((&self.model.server, &self.model.described.model), &request(body, self.min_p)?).await
    }

    /// Picks the suggested fix for this kind of server.
    pub(super) fn remedy(&self, for_ollama: &str, for_others: &str) -> String {
        if self.is_ollama {
            format!("{for_ollama} in the Modelfile, and run `ollama create` again.")
        } else {
            for_others.into()
        }
    }
}

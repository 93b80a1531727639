//! An HTTP client for OpenAI-compatible servers.

mod body;
pub(crate) mod describe;
mod embed;
mod error;
mod prefill;
#[cfg(test)]
mod tests;
mod truncation;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use reqwest::{Body, Client, Response, Url};
use serde::de::DeserializeOwned;
use serde_json::Value;

use self::body::BodyReader;
pub use self::describe::Description;
use self::embed::Batches;
pub use self::error::{ServerError, ServerErrorKind};
use self::truncation::{Detected, SHORT_BYTES, Software, TruncationCheck};
use crate::request::generation::PREFILL;
use crate::{Delta, Output, OutputError, Request, Route};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout for draining a finished response, so that its connection can be reused.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);
const ERROR_BYTES: usize = 64 << 10;
/// Maximum size of a response other than model output.
const JSON_BYTES: usize = 32 << 20;
/// Multiplier from the output limit to the response size limit. In JSON, a float takes up to 25
/// bytes.
const JSON_FACTOR: usize = 5;

/// Parses a server's URL.
///
/// # Errors
/// Fails unless `url` is an HTTP or HTTPS URL without credentials.
pub fn check_url(url: &str) -> Result<Url, &'static str> {
    let url = ganglion_outbound::parse_url(url)
        .ok_or("must be a URL such as http://127.0.0.1:8080/v1")?;
    if url.authority().contains('@') {
        return Err("must not contain a password; put the API key in a file");
    }
    Ok(url)
}

/// A client for an OpenAI-compatible server. Clones share the connection pool. Dropping a call
/// closes its connection, which stops generation.
///
/// ```no_run
/// use ganglion_openai::{Output, Request, Route, Server};
///
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// let server = Server::new("http://127.0.0.1:8080", None)?;
/// let body = br#"{"messages": [{"role": "user", "content": "Hi"}]}"#;
/// let request = Request::parse(Route::Chat, body)?;
/// let mut output = Output::new(&request, 1 << 20);
/// server.ask(&request, "my-model").await?.finish(&mut output).await?;
/// println!("{}", output.choices()[0].content);
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct Server {
    client: Client,
    url: Arc<str>,
    /// The base URL of OpenAI's paths, which usually ends in `/v1`.
    base: Arc<str>,
    headers: Arc<HeaderMap>,
    detected: Arc<Detected>,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").field("url", &self.url).finish_non_exhaustive()
    }
}

impl Server {
    /// Creates a client for `url`, with or without `/v1`. Does not connect yet.
    ///
    /// # Errors
    /// Fails if the URL, the key or a proxy variable is malformed.
    pub fn new(url: &str, key: Option<&str>) -> Result<Self, String> {
        let parsed = check_url(url).map_err(|rule| format!("the URL {rule}"))?;
        // Without TLS, a proxy would read the prompts and the key, and such a server is the operator's own.
        let builder = match parsed.scheme() {
            "http" => Ok(ganglion_outbound::direct()),
            _ => ganglion_outbound::client_for(&parsed),
        };
        let client = builder
            .and_then(|client| Ok(client.connect_timeout(CONNECT_TIMEOUT).build()?))
            .map_err(|error| error.to_string())?;

        // Accept the URL of a route in place of the base URL.
        let routes = ["/chat/completions", "/completions", "/embeddings"];
        let base = url.trim_end_matches('/');
        let base = routes.iter().find_map(|route| base.strip_suffix(route)).unwrap_or(base);
        let base = if parsed.path() == "/" { format!("{base}/v1") } else { base.to_owned() };

        let json = HeaderValue::from_static("application/json");
        let headers = Arc::new(HeaderMap::from_iter([(CONTENT_TYPE, json)]));
        let server =
            Self { client, url: url.into(), base: base.into(), headers, detected: Arc::default() };
        let Some(key) = key else { return Ok(server) };
        let server = server.with_header(AUTHORIZATION.as_str(), &format!("Bearer {key}"));
        server.ok_or_else(|| "the API key is not one line of printable text".into())
    }

    /// Returns a client that also sends this header, or `None` if the header is malformed.
    #[must_use]
    pub fn with_header(&self, name: &str, value: &str) -> Option<Self> {
        let mut headers = HeaderMap::clone(&self.headers);
        headers.insert(HeaderName::try_from(name).ok()?, HeaderValue::try_from(value).ok()?);
        Some(Self { headers: Arc::new(headers), ..self.clone() })
    }

    /// Returns the URL that was passed to [`Self::new`].
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns the URL of one of OpenAI's paths, such as `/models`.
    #[must_use]
    pub fn at_base(&self, path: &str) -> String {
        format!("{}{path}", self.base)
    }

    /// Returns the URL of a path outside `/v1`, such as `/tokenize`.
    #[must_use]
    pub fn at_root(&self, path: &str) -> String {
        format!("{}{path}", self.base.strip_suffix("/v1").unwrap_or(&self.base))
    }

    async fn send(&self, url: &str, body: Option<Vec<u8>>) -> Result<Response, ServerError> {
        let body = body.map(Bytes::from);
        let send = || {
            let request = match &body {
                Some(body) => self.client.post(url).body(body.clone()),
                None => self.client.get(url),
            };
            request.headers(HeaderMap::clone(&self.headers)).send()
        };
        let response = match send().await {
            // Retry once, because the server may have closed a pooled connection just as the
            // request was sent.
            Err(error) if !error.is_connect() => send().await,
            response => response,
        };
        let response = response.map_err(|error| {
            let kind = if error.is_connect() {
                ServerErrorKind::Unreachable
            } else {
                ServerErrorKind::Disconnected
            };
            ServerError::of_transport(kind, &error)
        })?;

        let status = response.status();
        if status.is_success() {
            return Ok(response);
        }
        let body = read(response, ERROR_BYTES).await.unwrap_or_default();
        Err(ServerError::of_response(status, &body))
    }

    /// Checks that a GET request to [`Self::url`] succeeds.
    pub async fn check(&self) -> Result<(), ServerError> {
        self.send(&self.url, None).await.map(drop)
    }

    /// Posts `body` to [`Self::url`], and returns a response of at most `limit` bytes.
    pub async fn post(&self, body: Vec<u8>, limit: usize) -> Result<Bytes, ServerError> {
        read(self.send(&self.url, Some(body)).await?, limit).await
    }

    /// Sends a POST with `body` to `url`, or a GET if there is no body, and parses the JSON
    /// response.
    pub async fn json<T: DeserializeOwned>(
        &self,
        url: &str,
        body: Option<&Value>,
    ) -> Result<T, ServerError> {
        let response = self.send(url, body.map(|body| body.to_string().into_bytes())).await?;
        let body = read(response, JSON_BYTES).await?;
        serde_json::from_slice(&body).map_err(|_| OutputError::Malformed.into())
    }

    /// Posts a serialised JSON `body` to `url`, and parses the JSON response.
    pub async fn post_json<T: DeserializeOwned>(
        &self,
        url: &str,
        body: Vec<u8>,
    ) -> Result<T, ServerError> {
        let body = read(self.send(url, Some(body)).await?, JSON_BYTES).await?;
        serde_json::from_slice(&body).map_err(|_| OutputError::Malformed.into())
    }

    /// Sends the known fields of `request` to the server's `model`. Truncation of the input is
    /// reported as an error, and embeddings are split into batches that the server accepts.
    pub async fn ask(&self, request: &Request, model: &str) -> Result<Streamed, ServerError> {
        let (path, body) = request.to_server(model);
        let is_embedding = request.route == Route::Embeddings;
        let count = request.count();
        let in_batches = |software, size| Streamed {
            batches: Some(Box::new(Batches::new(self, (request, model), software, size))),
            ..Streamed::new(BodyReader::new(None))
        };
        if request.optional_features().contains(&PREFILL) {
            Box::pin(self.check_prefill(model)).await?;
        }
        let mut check = None;
        if body.len() > SHORT_BYTES {
            if !is_embedding {
                Box::pin(self.check_fit(request, model, body.len())).await?;
            } else if let detected @ (Software::Ollama | Software::Tei) =
                Box::pin(self.software()).await
            {
                return Ok(in_batches(detected, count));
            }
            check = TruncationCheck::new(self, request, model).map(Box::new);
        }
        match self.open(path, body).await {
            Err(error) if is_embedding && count > 1 && embed::may_be_batch_limit(&error) => {
                Ok(in_batches(Software::Other, count.div_ceil(2)))
            }
            reader => Ok(Streamed { check, ..Streamed::new(reader?) }),
        }
    }

    /// Posts `body` unchanged to one of OpenAI's paths.
    pub async fn ask_raw(&self, path: &str, body: Vec<u8>) -> Result<Streamed, ServerError> {
        self.open(path, body).await.map(Streamed::new)
    }

    async fn open(&self, path: &str, body: Vec<u8>) -> Result<BodyReader, ServerError> {
        Ok(BodyReader::new(Some(self.send(&self.at_base(path), Some(body)).await?.into())))
    }
}

async fn read(body: impl Into<Body>, limit: usize) -> Result<Bytes, ServerError> {
    match Limited::new(body.into(), limit).collect().await {
        Ok(body) => Ok(body.to_bytes()),
        Err(error) if error.is::<LengthLimitError>() => Err(OutputError::TooLarge.into()),
        Err(error) => Err(broken(&*error)),
    }
}

fn broken(error: &(dyn std::error::Error + 'static)) -> ServerError {
    ServerError::of_transport(ServerErrorKind::Disconnected, error)
}

/// A response that is being read: events, or plain JSON, whichever the server sends.
#[derive(Debug)]
pub struct Streamed {
    reader: BodyReader,
    /// Pending embeddings batches. If set, they produce the output instead of `reader`.
    batches: Option<Box<Batches>>,
    check: Option<Box<TruncationCheck>>,
}

impl Streamed {
    const fn new(reader: BodyReader) -> Self {
        Self { reader, batches: None, check: None }
    }

    /// Reads into `output` until there are new deltas. If `deltas` stays empty, the output is
    /// complete.
    ///
    /// # Errors
    /// Any [`ServerError`]. Deltas may have been appended before the error.
    pub async fn next(
        &mut self,
        output: &mut Output,
        deltas: &mut Vec<Delta>,
    ) -> Result<(), ServerError> {
        while deltas.is_empty() && self.step(output, deltas).await? {}
        Ok(())
    }

    /// Reads one body frame, which adds no deltas if it is a keep-alive. Returns `false`, without
    /// adding deltas, once the output is complete.
    ///
    /// # Errors
    /// See [`Self::next`].
    pub async fn step(
        &mut self,
        output: &mut Output,
        deltas: &mut Vec<Delta>,
    ) -> Result<bool, ServerError> {
        if let Some(batches) = self.batches.take() {
            Box::pin(batches.run(output)).await?;
        }
        self.reader.step(output, deltas).await?;
        if !self.reader.has_ended() {
            return Ok(true);
        }
        if deltas.is_empty() {
            output.reasons()?;
        }
        // Check for truncation before returning the last deltas, so that a non-streamed answer to
        // truncated input is never shown.
        if let Some(check) = self.check.take() {
            Box::pin(check.judge(output)).await?;
        }
        Ok(!deltas.is_empty())
    }

    /// Reads the whole response into `output`.
    pub async fn finish(mut self, output: &mut Output) -> Result<(), ServerError> {
        loop {
            let mut deltas = Vec::new();
            self.next(output, &mut deltas).await?;
            if deltas.is_empty() {
                return Ok(());
            }
        }
    }
}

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
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Incoming;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HeaderName, HeaderValue};
use hyper::{HeaderMap, Method, Response, Uri};
use hyper_rustls::{ConfigBuilderExt as _, HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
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
/// Idle timeout of pooled connections, below the 5 s after which `llama-server` and vLLM close
/// them.
const IDLE_TIMEOUT: Duration = Duration::from_secs(3);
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
pub fn check_url(url: &str) -> Result<Uri, &'static str> {
    let form = "must be a URL such as http://127.0.0.1:8080/v1";
    let uri: Uri = url.parse().map_err(|_| form)?;
    let authority = uri.authority().filter(|authority| !authority.host().is_empty()).ok_or(form)?;
    if authority.as_str().contains('@') {
        return Err("must not contain a password; put the API key in a file");
    }
    let has_port = authority.port().is_some() || authority.as_str() == authority.host();
    if has_port && matches!(uri.scheme_str(), Some("http" | "https")) { Ok(uri) } else { Err(form) }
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
    client: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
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
    /// Fails if the URL or key is malformed, or for an `https` URL on a system without root
    /// certificates.
    pub fn new(url: &str, key: Option<&str>) -> Result<Self, String> {
        let uri = check_url(url).map_err(|rule| format!("the URL {rule}"))?;

        #[allow(deprecated, reason = "see rustls in the workspace's Cargo.toml")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let tls = rustls::ClientConfig::builder_with_provider(provider);
        let tls = tls.with_safe_default_protocol_versions().map_err(|error| error.to_string())?;
        let tls = match uri.scheme_str() {
            Some("https") => tls.with_native_roots().map_err(|error| error.to_string())?,
            _ => tls.with_root_certificates(rustls::RootCertStore::empty()),
        };

        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        tcp.set_connect_timeout(Some(CONNECT_TIMEOUT));
        let connector = HttpsConnectorBuilder::new().with_tls_config(tls.with_no_client_auth());
        let client = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIMEOUT)
            .http1_max_buf_size(32 << 10)
            .build(connector.https_or_http().enable_http1().wrap_connector(tcp));

        // Accept the URL of a route in place of the base URL.
        let routes = ["/chat/completions", "/completions", "/embeddings"];
        let base = url.trim_end_matches('/');
        let base = routes.iter().find_map(|route| base.strip_suffix(route)).unwrap_or(base);
        let base = if uri.path() == "/" { format!("{base}/v1") } else { base.to_owned() };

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

    async fn send(
        &self,
        url: &str,
        body: Option<Vec<u8>>,
    ) -> Result<Response<Incoming>, ServerError> {
        let method = if body.is_some() { Method::POST } else { Method::GET };
        let mut request = hyper::Request::new(Full::from(body.unwrap_or_default()));
        *request.uri_mut() = url
            .parse()
            .map_err(|error| ServerError::of_transport(ServerErrorKind::Failed, &error))?;
        *request.method_mut() = method;
        *request.headers_mut() = HeaderMap::clone(&self.headers);

        let response = match self.client.request(request.clone()).await {
            // Retry once, because the server may have closed a pooled connection just as the
            // request was sent.
            Err(error) if !error.is_connect() => self.client.request(request).await,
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
        let body = read(response.into_body(), ERROR_BYTES).await.unwrap_or_default();
        Err(ServerError::of_response(status, &body))
    }

    /// Checks that a GET request to [`Self::url`] succeeds.
    ///
    /// # Errors
    /// Any [`ServerError`].
    pub async fn check(&self) -> Result<(), ServerError> {
        self.send(&self.url, None).await.map(drop)
    }

    /// Posts `body` to [`Self::url`], and returns a response of at most `limit` bytes.
    ///
    /// # Errors
    /// Any [`ServerError`].
    pub async fn post(&self, body: Vec<u8>, limit: usize) -> Result<Bytes, ServerError> {
        read(self.send(&self.url, Some(body)).await?.into_body(), limit).await
    }

    /// Sends a POST with `body` to `url`, or a GET if there is no body, and parses the JSON
    /// response.
    ///
    /// # Errors
    /// Any [`ServerError`].
    pub async fn json<T: DeserializeOwned>(
        &self,
        url: &str,
        body: Option<&Value>,
    ) -> Result<T, ServerError> {
        let response = self.send(url, body.map(|body| body.to_string().into_bytes())).await?;
        let body = read(response.into_body(), JSON_BYTES).await?;
        serde_json::from_slice(&body).map_err(|_| OutputError::Malformed.into())
    }

    /// Posts a serialised JSON `body` to `url`, and parses the JSON response.
    ///
    /// # Errors
    /// Any [`ServerError`].
    pub async fn post_json<T: DeserializeOwned>(
        &self,
        url: &str,
        body: Vec<u8>,
    ) -> Result<T, ServerError> {
        let body = read(self.send(url, Some(body)).await?.into_body(), JSON_BYTES).await?;
        serde_json::from_slice(&body).map_err(|_| OutputError::Malformed.into())
    }

    /// Sends the known fields of `request` to the server's `model`. Truncation of the input is
    /// reported as an error, and embeddings are split into batches that the server accepts.
    ///
    /// # Errors
    /// Any [`ServerError`].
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
    ///
    /// # Errors
    /// Any [`ServerError`].
    pub async fn ask_raw(&self, path: &str, body: Vec<u8>) -> Result<Streamed, ServerError> {
        self.open(path, body).await.map(Streamed::new)
    }

    async fn open(&self, path: &str, body: Vec<u8>) -> Result<BodyReader, ServerError> {
        Ok(BodyReader::new(Some(self.send(&self.at_base(path), Some(body)).await?.into_body())))
    }
}

async fn read(body: Incoming, limit: usize) -> Result<Bytes, ServerError> {
    match Limited::new(body, limit).collect().await {
        Ok(body) => Ok(body.to_bytes()),
        Err(error) if error.is::<hyper::Error>() => Err(broken(&*error)),
        Err(_) => Err(OutputError::TooLarge.into()),
    }
}

fn broken(error: &dyn std::error::Error) -> ServerError {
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
    ///
    /// # Errors
    /// Any [`ServerError`].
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

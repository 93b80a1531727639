//! An HTTP client for OpenAI-compatible servers.

mod describe;
mod error;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::{Body as _, Incoming};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HeaderName, HeaderValue};
use hyper::{HeaderMap, Method, Response, Uri};
use hyper_rustls::{ConfigBuilderExt as _, HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use serde::de::DeserializeOwned;
use serde_json::Value;

pub use self::describe::Description;
pub use self::error::{ServerError, ServerErrorKind};
use crate::{Delta, Output, OutputError, Request, sse};

const CONNECT_TIME: Duration = Duration::from_secs(5);
/// Shorter than the 5 s after which `llama-server` and vLLM close an idle connection.
const IDLE_TIME: Duration = Duration::from_secs(3);
/// How long the rest of a finished response is read, so that its connection can be used again.
const DRAIN_TIME: Duration = Duration::from_secs(1);
const ERROR_BYTES: usize = 64 << 10;
/// Bytes of a response that is not a model's output.
const JSON_BYTES: usize = 32 << 20;
/// A server's JSON is larger than the output in it: a float takes up to 25 bytes.
const JSON_FACTOR: usize = 5;

/// Checks that `url` can name a server.
///
/// # Errors
/// The rule that it breaks.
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

/// A server. Clones share its connections. Dropping a call closes its connection, which stops the model.
#[derive(Clone)]
pub struct Server {
    client: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    url: Arc<str>,
    /// What OpenAI's paths are appended to; usually ends in `/v1`.
    base: Arc<str>,
    headers: Arc<HeaderMap>,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").field("url", &self.url).finish_non_exhaustive()
    }
}

impl Server {
    /// The server at `url`, with or without `/v1`. Makes no connection yet.
    ///
    /// # Errors
    /// If the URL or key is malformed, or `https` is wanted on a system without certificates.
    pub fn new(url: &str, key: Option<&str>) -> Result<Self, String> {
        let uri = check_url(url).map_err(|rule| format!("the URL {rule}"))?;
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
        tcp.set_connect_timeout(Some(CONNECT_TIME));
        let connector = HttpsConnectorBuilder::new().with_tls_config(tls.with_no_client_auth());
        let client = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIME)
            .http1_max_buf_size(32 << 10)
            .build(connector.https_or_http().enable_http1().wrap_connector(tcp));
        let routes = ["/chat/completions", "/completions", "/embeddings"];
        let base = url.trim_end_matches('/');
        let base = routes.iter().find_map(|route| base.strip_suffix(route)).unwrap_or(base);
        let base = if uri.path() == "/" { format!("{base}/v1") } else { base.to_owned() };
        let json = HeaderValue::from_static("application/json");
        let headers = Arc::new(HeaderMap::from_iter([(CONTENT_TYPE, json)]));
        let server = Self { client, url: url.into(), base: base.into(), headers };
        let Some(key) = key else { return Ok(server) };
        let server = server.with_header(AUTHORIZATION.as_str(), &format!("Bearer {key}"));
        server.ok_or_else(|| "the API key is not one line of printable text".into())
    }

    /// The same server, called with one more header; `None` if that is malformed.
    #[must_use]
    pub fn with_header(&self, name: &str, value: &str) -> Option<Self> {
        let mut headers = HeaderMap::clone(&self.headers);
        headers.insert(HeaderName::try_from(name).ok()?, HeaderValue::try_from(value).ok()?);
        Some(Self { headers: Arc::new(headers), ..self.clone() })
    }

    /// The URL as it was given.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    /// The URL of one of OpenAI's paths, such as `/models`.
    #[must_use]
    pub fn at_base(&self, path: &str) -> String {
        format!("{}{path}", self.base)
    }

    /// The URL of a path beside `/v1`, such as `/tokenize`.
    #[must_use]
    pub fn at_root(&self, path: &str) -> String {
        format!("{}{path}", self.base.strip_suffix("/v1").unwrap_or(&self.base))
    }

    async fn send(
        &self,
        url: &str,
        body: Option<Vec<u8>>,
    ) -> Result<Response<Incoming>, ServerError> {
        let failed = |error: &dyn std::error::Error| {
            ServerError::of_transport(ServerErrorKind::Failed, error)
        };
        let method = if body.is_some() { Method::POST } else { Method::GET };
        let mut request = hyper::Request::new(Full::from(body.unwrap_or_default()));
        *request.uri_mut() = url.parse().map_err(|error| failed(&error))?;
        *request.method_mut() = method;
        *request.headers_mut() = HeaderMap::clone(&self.headers);
        let response = match self.client.request(request.clone()).await {
            // The server may have closed a pooled connection just as the request was sent.
            Err(error) if !error.is_connect() => self.client.request(request).await,
            response => response,
        };
        let response = response.map_err(|error| match error.is_connect() {
            true => ServerError::of_transport(ServerErrorKind::Unreachable, &error),
            false => ServerError::of_transport(ServerErrorKind::Disconnected, &error),
        })?;
        let status = response.status();
        if status.is_success() {
            return Ok(response);
        }
        let body = read(response.into_body(), ERROR_BYTES).await.unwrap_or_default();
        Err(ServerError::of_response(status, &body))
    }

    /// Gets the URL as it was given, to see whether it answers with a success.
    ///
    /// # Errors
    /// Any [`ServerError`].
    pub async fn check(&self) -> Result<(), ServerError> {
        self.send(&self.url, None).await.map(drop)
    }

    /// Posts `body` to the URL as it was given, and returns a response of at most `limit` bytes.
    ///
    /// # Errors
    /// Any [`ServerError`].
    pub async fn post(&self, body: Vec<u8>, limit: usize) -> Result<Bytes, ServerError> {
        read(self.send(&self.url, Some(body)).await?.into_body(), limit).await
    }

    /// Posts `body` to `url`, or gets `url` if there is none, and parses the response.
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

    /// Asks the server's `model`, with only the known fields of the request.
    ///
    /// # Errors
    /// Any [`ServerError`].
    pub async fn ask(&self, request: &Request, model: &str) -> Result<Streamed, ServerError> {
        let (path, body) = request.to_server(model);
        self.ask_raw(path, body).await
    }

    /// Posts a request as it is to one of OpenAI's paths.
    ///
    /// # Errors
    /// Any [`ServerError`].
    pub async fn ask_raw(&self, path: &str, body: Vec<u8>) -> Result<Streamed, ServerError> {
        let body = self.send(&self.at_base(path), Some(body)).await?.into_body();
        Ok(Streamed { body: Some(body), events: None })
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
    /// `None` once everything is read.
    body: Option<Incoming>,
    /// `None` before the first bytes.
    events: Option<sse::Reader>,
}

impl Streamed {
    /// Reads into `output` until there are new deltas; none mean that the output is complete.
    ///
    /// # Errors
    /// Any [`ServerError`]. `deltas` may have grown before it.
    pub async fn next(
        &mut self,
        output: &mut Output,
        deltas: &mut Vec<Delta>,
    ) -> Result<(), ServerError> {
        let limit = output.limit().saturating_mul(JSON_FACTOR);
        while let Some(body) = self.body.as_mut().filter(|_| deltas.is_empty()) {
            let bytes = match body.frame().await.transpose().map_err(|error| broken(&error))? {
                Some(frame) => frame.into_data().unwrap_or_default(),
                None => {
                    self.body = None;
                    // Ends a last event that lacks its blank line.
                    Bytes::from_static(b"\n\n")
                }
            };
            if self.events.is_none() && bytes.trim_ascii().is_empty() {
                continue;
            }
            let is_plain = self.events.is_none() && bytes.trim_ascii_start().starts_with(b"{");
            if let Some(body) = self.body.take_if(|_| is_plain) {
                output.parse_reply(&[bytes, read(body, limit).await?].concat(), deltas)?;
                break;
            }
            let events = self.events.get_or_insert_with(|| sse::Reader::new(limit));
            events.feed(&bytes);
            while let Some(data) = events.parse_next().map_err(|_| OutputError::TooLarge)? {
                if data.trim_ascii() == b"[DONE]" {
                    if let Some(body) = self.body.take().filter(|body| !body.is_end_stream()) {
                        tokio::spawn(tokio::time::timeout(DRAIN_TIME, read(body, ERROR_BYTES)));
                    }
                    break;
                }
                output.parse_reply(&data, deltas)?;
            }
        }
        if deltas.is_empty() {
            output.reasons()?;
        }
        Ok(())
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_work_with_and_without_their_paths() {
        for url in ["http://a:1", "http://a:1/", "http://a:1/v1/", "http://a:1/v1/chat/completions"]
        {
            let server = Server::new(url, None).unwrap();
            assert_eq!(server.at_base("/models"), "http://a:1/v1/models", "{url}");
            assert_eq!(server.at_root("/props"), "http://a:1/props", "{url}");
        }
        for url in ["", "a:1", "ftp://a", "http://", "http://u:p@a", "http://a:99999", "http://a b"]
        {
            assert!(check_url(url).is_err(), "{url}");
        }
        assert!(Server::new("http://a", Some("x\r\ny: z")).is_err());
    }
}

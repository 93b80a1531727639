//! Blocking HTTP client for a node's API. `routes` has one method for each route.
//!
//! A request that is safe to repeat is repeated while the node says that it is busy, which is
//! status 503 with `Retry-After`, until the client's timeout. No other failure is retried here.

mod error;
mod routes;

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::{Duration, Instant};

use ganglion_base::pause;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use ureq::AsSendBody;
use ureq::http::{Method, Request, Response, StatusCode, header};
use url::{Position, Url};

pub use self::error::ApiError;
use crate::ApiToken;
use crate::types::ErrorBody;

/// How long a request may take, unless [`Client::within`] says otherwise.
const TIMEOUT: Duration = Duration::from_secs(15);
/// The pause before a request is repeated.
const BUSY_PAUSE: Duration = Duration::from_millis(400);
/// Maximum size of a response body; far above the largest page.
const RESPONSE_BYTES_MAX: u64 = 64 << 20;
/// Prefixes of the GET routes that need the token to show private submissions or unrevealed scores.
const PRIVATE_READS: [&str; 6] =
    ["/v1/submissions/", "/v1/rounds", "/v1/scores", "/v1/weights", "/v1/node", "/readyz"];
const JSON: (&str, &str) = ("content-type", "application/json");

type Reply = Response<ureq::Body>;

/// Returns the address for connecting to a local listener: an unspecified IP becomes loopback.
#[must_use]
pub fn reachable(address: SocketAddr) -> SocketAddr {
    let ip = match address.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    SocketAddr::new(ip, address.port())
}

/// A blocking client for one node's API. Clones share a connection pool.
///
/// # Examples
///
/// ```no_run
/// use ganglion_api::Client;
///
/// let client = Client::new("http://127.0.0.1:7880")?;
/// for row in client.metagraph()?.rows {
///     println!("uid {} was paid {} rao", row.uid, row.paid_rao.0);
/// }
/// # Ok::<(), ganglion_api::ApiError>(())
/// ```
#[derive(Clone, Debug)]
pub struct Client {
    agent: ureq::Agent,
    base: String,
    token: Option<ApiToken>,
    timeout: Duration,
}

impl Client {
    /// Creates a client for `http://host:port`; the scheme may be omitted.
    ///
    /// # Errors
    /// [`ApiError::Address`] for any other form, including `https`: the API does not support TLS.
    pub fn new(address: &str) -> Result<Self, ApiError> {
        let invalid = || ApiError::Address { text: address.into() };
        let scheme = if address.contains("://") { "" } else { "http://" };
        let url = Url::parse(&format!("{scheme}{address}")).map_err(|_| invalid())?;
        let host = url.host_str().ok_or_else(invalid)?;
        let has_more = url.authority().contains('@')
            || !url[Position::AfterPort..].trim_matches('/').is_empty();
        if url.scheme() != "http" || has_more {
            return Err(invalid());
        }
        let base = format!("http://{host}:{}", url.port().unwrap_or(80));
        let config = ureq::Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            // Ignore proxy environment variables: a node's API is usually local.
            .proxy(None)
            .timeout_connect(Some(Duration::from_secs(5)))
            .user_agent(concat!("ganglion/", env!("CARGO_PKG_VERSION")))
            .build();
        Ok(Self { agent: config.new_agent(), base, token: None, timeout: TIMEOUT })
    }

    /// Sets the bearer token, which is needed to change the node's state or to read private
    /// submissions.
    #[must_use]
    pub fn with_token(self, token: Option<ApiToken>) -> Self {
        Self { token, ..self }
    }

    /// Returns the base URL, `http://host:port`.
    #[must_use]
    pub fn base(&self) -> &str {
        &self.base
    }

    /// Returns a client whose requests may take `timeout`, instead of 15 s.
    #[must_use]
    pub fn within(&self, timeout: Duration) -> Self {
        Self { timeout, ..self.clone() }
    }

    /// Fetches JSON from any path, such as a route that the node's embedder has added.
    pub fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ApiError> {
        self.json(self.repeating(Method::GET, path, &[], &[])?)
    }

    /// Like [`get`](Self::get), without a type.
    pub fn get_value(&self, path: &str) -> Result<Value, ApiError> {
        self.get(path)
    }

    /// Fetches text from any path.
    pub fn get_text(&self, path: &str) -> Result<String, ApiError> {
        let (status, body) = self.text(self.repeating(Method::GET, path, &[], &[])?)?;
        if !status.is_success() {
            return Err(self.foreign(format!("{path} returned status {}", status.as_u16())));
        }
        Ok(body)
    }

    /// Sends JSON to any path, once.
    pub fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, ApiError> {
        self.json(self.once(Method::POST, path, &[JSON], &self.encode(body)?)?)
    }

    /// Like [`post`](Self::post), for a request that is safe to repeat.
    fn put<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize) -> Result<T, ApiError> {
        self.json(self.repeating(Method::POST, path, &[JSON], &self.encode(body)?)?)
    }

    fn upload<T: DeserializeOwned>(&self, path: &str, body: &[u8]) -> Result<T, ApiError> {
        let kind = ("content-type", "application/octet-stream");
        self.json(self.repeating(Method::POST, path, &[kind], body)?)
    }

    /// Fetches a binary body of at most `limit` bytes.
    fn download(&self, path: &str, limit: u64) -> Result<Vec<u8>, ApiError> {
        let mut response = self.repeating(Method::GET, path, &[], &[])?;
        if !response.status().is_success() {
            let (status, body) = self.text(response)?;
            return Err(self.refusal(status, &body));
        }
        // The reader fails on reaching its limit, even if the body ends there.
        let body = response.body_mut().with_config().limit(limit.saturating_add(1));
        body.read_to_vec().map_err(|error| self.unreachable(error))
    }

    /// Sends a request, and again while the node is busy.
    fn repeating(
        &self,
        method: Method,
        path: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Result<Reply, ApiError> {
        let began = Instant::now();
        loop {
            let response = self.once(method.clone(), path, headers, body)?;
            let is_busy = response.status() == StatusCode::SERVICE_UNAVAILABLE
                && response.headers().contains_key(header::RETRY_AFTER);
            if !is_busy || began.elapsed() >= self.timeout {
                return Ok(response);
            }
            pause(BUSY_PAUSE);
        }
    }

    fn once(
        &self,
        method: Method,
        path: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Result<Reply, ApiError> {
        let is_post = method == Method::POST;
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.base));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        if let Some(token) = &self.token
            && (is_post || PRIVATE_READS.iter().any(|prefix| path.starts_with(prefix)))
        {
            request = request.header(header::AUTHORIZATION, token.header());
        }

        if is_post { self.run(request.body(body)) } else { self.run(request.body(())) }
    }

    fn run(
        &self,
        request: ureq::http::Result<Request<impl AsSendBody>>,
    ) -> Result<Reply, ApiError> {
        let request = request.map_err(|error| self.unreachable(error.into()))?;
        let request = self.agent.configure_request(request).timeout_global(Some(self.timeout));
        self.agent.run(request.build()).map_err(|error| self.unreachable(error))
    }

    fn encode(&self, body: &impl Serialize) -> Result<Vec<u8>, ApiError> {
        serde_json::to_vec(body).map_err(|error| self.unreachable(error.into()))
    }

    fn text(&self, mut response: Reply) -> Result<(StatusCode, String), ApiError> {
        let body = response.body_mut().with_config().limit(RESPONSE_BYTES_MAX).read_to_string();
        Ok((response.status(), body.map_err(|error| self.unreachable(error))?))
    }

    fn json<T: DeserializeOwned>(&self, response: Reply) -> Result<T, ApiError> {
        let (status, body) = self.text(response)?;
        if status.is_success() {
            self.parse(status, &body)
        } else {
            Err(self.refusal(status, &body))
        }
    }

    fn refusal(&self, status: StatusCode, body: &str) -> ApiError {
        match self.parse(status, body) {
            Ok(ErrorBody { code, message, rule, cure }) => {
                ApiError::Refused { status: status.as_u16(), code, message, rule, cure }
            }
            Err(foreign) => foreign,
        }
    }

    /// Reads `T` straight from the text, because a [`Value`] would round and sort its payloads.
    fn parse<T: DeserializeOwned>(&self, status: StatusCode, body: &str) -> Result<T, ApiError> {
        serde_json::from_str(body).map_err(|error| {
            self.foreign(if error.is_data() {
                error.to_string()
            } else {
                format!("status {} with a body that is not JSON", status.as_u16())
            })
        })
    }

    fn unreachable(&self, error: ureq::Error) -> ApiError {
        let reason = match error {
            ureq::Error::Io(error) => error.to_string(),
            ureq::Error::Timeout(_) => "no answer in time".into(),
            other => other.to_string(),
        };
        ApiError::Unreachable { base: self.base.clone(), reason }
    }

    fn foreign(&self, reason: String) -> ApiError {
        ApiError::Foreign { base: self.base.clone(), reason }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use ganglion_base::diagnostics::Diagnose as _;

    use super::*;

    #[test]
    fn addresses_are_read_with_and_without_scheme() {
        for good in ["http://127.0.0.1:7880", "127.0.0.1:7880", "http://node_1:80/", "[::1]:7880"] {
            assert!(Client::new(good).is_ok(), "{good}");
        }
        assert_eq!(Client::new("localhost:1/").unwrap().base(), "http://localhost:1");
        for bad in
            ["", "https://a:1", "http://", "http://a/b", "http://a@b", "ftp://a", "a:99999", "a?b"]
        {
            assert!(Client::new(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn unreachable_node_error_suggests_starting_one() {
        // Bound and not listening: connections are refused, and no other test can take the port.
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        let closed = socket.local_addr().unwrap().to_string();
        let error = Client::new(&closed).unwrap().status().unwrap_err();
        assert_matches!(error, ApiError::Unreachable { .. }, "{error}");
        assert!(error.hint().contains("ganglion run"));
        assert!(error.is_transient());
    }
}

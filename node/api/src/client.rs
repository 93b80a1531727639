//! Blocking HTTP client for a node's API.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use url::{Position, Url};

use super::types::ErrorBody;
use crate::ApiToken;

/// Default request timeout. Task calls set their own.
const TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum size of a response body; far above the largest page.
const RESPONSE_BYTES_MAX: u64 = 64 << 20;
/// Prefixes of the GET routes that need the token to show private submissions or unrevealed scores.
const PRIVATE_READS: [&str; 6] =
    ["/v1/submissions/", "/v1/rounds", "/v1/scores", "/v1/weights", "/v1/node", "/readyz"];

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

/// A failed API request.
#[derive(Debug, thiserror::Error)]
pub enum ApiError {
    /// The API address is invalid.
    #[error("invalid node API address {:?}", ganglion_base::text::redact_url(text))]
    Address {
        /// The invalid address.
        text: String,
    },
    /// The connection failed or timed out.
    #[error("no node answers at {base}: {reason}")]
    Unreachable {
        /// Base URL of the API.
        base: String,
        /// The underlying error.
        reason: String,
    },
    /// The server's response is not that of a Ganglion node.
    #[error("the server at {base} is not a Ganglion node: {reason}")]
    Foreign {
        /// Base URL of the API.
        base: String,
        /// How the response differs from the expected one.
        reason: String,
    },
    /// The node returned an error response.
    #[error("{message}")]
    Refused {
        /// HTTP status.
        status: u16,
        /// Machine-readable error code.
        code: String,
        /// Human-readable message.
        message: String,
        /// The ledger rule that rejected the request, if any.
        rule: Option<String>,
        /// The node's hint on how to fix the error.
        cure: Option<String>,
    },
}

impl ApiError {
    /// Returns the HTTP status, if the node sent an error response.
    #[must_use]
    pub const fn status(&self) -> Option<u16> {
        match self {
            Self::Refused { status, .. } => Some(*status),
            _ => None,
        }
    }

    /// Returns whether the same request may succeed a moment later.
    #[must_use]
    pub const fn is_transient(&self) -> bool {
        matches!(self, Self::Unreachable { .. } | Self::Refused { status: 503 | 504, .. })
    }
}

impl Diagnose for ApiError {
    fn code(&self) -> Code {
        match self {
            Self::Address { .. } => Code::API_ADDRESS,
            Self::Unreachable { .. } => Code::API_UNREACHABLE,
            Self::Foreign { .. } => Code::API_FOREIGN,
            Self::Refused { rule: Some(rule), .. } => Code::of_rule(rule),
            Self::Refused { code, .. } => Code::named(code).unwrap_or(Code::NODE_ANSWER),
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::Unreachable { .. } | Self::Foreign { .. } => Fault::Environment,
            Self::Refused { status, .. } if *status >= 500 => Fault::Check,
            Self::Address { .. } | Self::Refused { .. } => Fault::Input,
        }
    }

    fn hint(&self) -> String {
        match self {
            // The node's hint is about the HTTP header; command-line users need the flag instead.
            Self::Refused { status: 401, .. } => Code::UNAUTHORIZED.hint().into(),
            Self::Refused { cure: Some(hint), .. } => hint.clone(),
            _ => self.code().hint().into(),
        }
    }
}

/// A blocking client for one node's API. Clones share a connection pool.
///
/// # Examples
///
/// ```no_run
/// use ganglion_api::Client;
/// use ganglion_api::types::Metagraph;
///
/// let client = Client::new("http://127.0.0.1:7880")?;
/// let metagraph: Metagraph = client.get("/v1/metagraph")?;
/// for row in metagraph.rows {
///     println!("uid {} was paid {} rao", row.uid, row.paid_rao.0);
/// }
/// # Ok::<(), ganglion_api::ApiError>(())
/// ```
#[derive(Clone, Debug)]
pub struct Client {
    agent: ureq::Agent,
    base: String,
    token: Option<ApiToken>,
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
        Ok(Self { agent: config.new_agent(), base, token: None })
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

    /// Fetches JSON from a path such as `/v1/status`.
    ///
    /// # Errors
    /// See [`ApiError`].
    pub fn get_value(&self, path: &str) -> Result<Value, ApiError> {
        self.get_value_within(path, TIMEOUT)
    }

    /// Like [`get_value`](Self::get_value), with a custom timeout.
    ///
    /// # Errors
    /// See [`ApiError`].
    pub fn get_value_within(&self, path: &str, timeout: Duration) -> Result<Value, ApiError> {
        let request = self.get_request(path);
        let request = request.config().timeout_global(Some(timeout)).build();
        self.read(request.call())
    }

    /// Fetches JSON from a path and deserializes it, usually into one of [`super::types`].
    ///
    /// # Errors
    /// See [`ApiError`].
    pub fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ApiError> {
        self.read(self.get_request(path).config().timeout_global(Some(TIMEOUT)).build().call())
    }

    /// Fetches text from a path such as `/metrics`.
    ///
    /// # Errors
    /// See [`ApiError`].
    pub fn get_text(&self, path: &str) -> Result<String, ApiError> {
        let request = self.agent.get(format!("{}{path}", self.base));
        let (status, body) =
            self.body(request.config().timeout_global(Some(TIMEOUT)).build().call())?;
        match status {
            200..300 => Ok(body),
            _ => Err(self.foreign(format!("{path} returned status {status}"))),
        }
    }

    /// Fetches a binary body of at most `limit` bytes.
    ///
    /// # Errors
    /// See [`ApiError`].
    pub fn get_bytes(&self, path: &str, limit: u64) -> Result<Vec<u8>, ApiError> {
        let request = self.get_request(path);
        match request.config().timeout_global(Some(TIMEOUT)).build().call() {
            Ok(mut response) if response.status().is_success() => {
                // The reader fails on reaching its limit, even if the body ends there.
                let body = response.body_mut().with_config().limit(limit.saturating_add(1));
                body.read_to_vec().map_err(|error| self.unreachable(error))
            }
            other => self
                .read::<Value>(other)
                .and(Err(self.foreign(format!("{path} returned no bytes")))),
        }
    }

    /// Posts bytes to a path, and deserializes the JSON response.
    ///
    /// # Errors
    /// See [`ApiError`].
    pub fn post_bytes<T: DeserializeOwned>(&self, path: &str, body: &[u8]) -> Result<T, ApiError> {
        let request = self.post_request(path).content_type("application/octet-stream");
        self.read(request.config().timeout_global(Some(TIMEOUT)).build().send(body))
    }

    fn get_request(&self, path: &str) -> ureq::RequestBuilder<ureq::typestate::WithoutBody> {
        let request = self.agent.get(format!("{}{path}", self.base));
        match &self.token {
            Some(token) if PRIVATE_READS.iter().any(|prefix| path.starts_with(prefix)) => {
                request.header("authorization", token.header())
            }
            _ => request,
        }
    }

    fn post_request(&self, path: &str) -> ureq::RequestBuilder<ureq::typestate::WithBody> {
        let request = self.agent.post(format!("{}{path}", self.base));
        match &self.token {
            Some(token) => request.header("authorization", token.header()),
            None => request,
        }
    }

    /// Sends JSON to a path and waits at most `timeout`, by default 15 s.
    ///
    /// # Errors
    /// See [`ApiError`].
    pub fn post_value(
        &self,
        path: &str,
        body: &impl Serialize,
        timeout: Option<Duration>,
    ) -> Result<Value, ApiError> {
        self.post_with_headers(path, &[], body, timeout)
    }

    /// Like [`post_value`](Self::post_value), with more request headers.
    ///
    /// # Errors
    /// See [`ApiError`].
    pub fn post_with_headers(
        &self,
        path: &str,
        headers: &[(&str, &str)],
        body: &impl Serialize,
        timeout: Option<Duration>,
    ) -> Result<Value, ApiError> {
        self.send_json(path, headers, body, timeout)
    }

    fn send_json<T: DeserializeOwned>(
        &self,
        path: &str,
        headers: &[(&str, &str)],
        body: &impl Serialize,
        timeout: Option<Duration>,
    ) -> Result<T, ApiError> {
        let mut request = self.post_request(path);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        if !headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("content-type")) {
            request = request.content_type("application/json");
        }

        // ureq's `send_json` indents, which can make a body several times as large as its limit.
        let json = serde_json::to_vec(body).map_err(|error| self.unreachable(error.into()))?;
        let timeout = Some(timeout.unwrap_or(TIMEOUT));
        self.read(request.config().timeout_global(timeout).build().send(json))
    }

    /// Like [`post_value`](Self::post_value), but deserializes the response into `T`.
    ///
    /// # Errors
    /// See [`ApiError`].
    pub fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
        timeout: Option<Duration>,
    ) -> Result<T, ApiError> {
        self.send_json(path, &[], body, timeout)
    }

    /// Deserializes a response from [`get_value`](Self::get_value) into `T`.
    ///
    /// # Errors
    /// [`ApiError::Foreign`] if the response has another shape.
    pub fn typed<T: DeserializeOwned>(&self, value: Value) -> Result<T, ApiError> {
        serde_json::from_value(value).map_err(|error| self.foreign(error.to_string()))
    }

    /// Fetches `/readyz`. A node that is not ready is not an error.
    ///
    /// # Errors
    /// See [`ApiError`].
    pub fn readiness(&self) -> Result<super::types::Ready, ApiError> {
        let request = self.get_request("/readyz");
        let (status, body) =
            self.body(request.config().timeout_global(Some(TIMEOUT)).build().call())?;
        // A node that is not ready sends the usual body with status 503.
        self.parse(status, &body).or_else(|_| self.accepted(status, &body))
    }

    fn read<T: DeserializeOwned>(
        &self,
        response: Result<ureq::http::Response<ureq::Body>, ureq::Error>,
    ) -> Result<T, ApiError> {
        let (status, body) = self.body(response)?;
        self.accepted(status, &body)
    }

    fn accepted<T: DeserializeOwned>(&self, status: u16, body: &str) -> Result<T, ApiError> {
        if (200..300).contains(&status) {
            return self.parse(status, body);
        }
        let ErrorBody { code, message, rule, cure: hint } = self.parse(status, body)?;
        Err(ApiError::Refused { status, code, message, rule, cure: hint })
    }

    fn body(
        &self,
        response: Result<ureq::http::Response<ureq::Body>, ureq::Error>,
    ) -> Result<(u16, String), ApiError> {
        let unreachable = |error| self.unreachable(error);
        let mut response = response.map_err(unreachable)?;
        let status = response.status().as_u16();
        let body = response.body_mut().with_config().limit(RESPONSE_BYTES_MAX).read_to_string();
        Ok((status, body.map_err(unreachable)?))
    }

    /// Reads `T` straight from the text, because a [`Value`] would round and sort its payloads.
    fn parse<T: DeserializeOwned>(&self, status: u16, body: &str) -> Result<T, ApiError> {
        serde_json::from_str(body).map_err(|error| {
            self.foreign(if error.is_data() {
                error.to_string()
            } else {
                format!("status {status} with a body that is not JSON")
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
        let error = Client::new(&closed).unwrap().get_value("/v1/status").unwrap_err();
        assert_matches!(error, ApiError::Unreachable { .. }, "{error}");
        assert!(error.hint().contains("ganglion run"));
        assert!(error.is_transient());
    }
}

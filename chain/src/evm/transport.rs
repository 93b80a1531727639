//! JSON-RPC transport over HTTP or HTTPS, with size and time limits.
//!
//! alloy's own HTTP transport reads a response of any length into memory. This one uses the node's
//! HTTP client on tokio's blocking threads and follows no redirects, so it only contacts the
//! configured endpoint, or the environment's proxy for an endpoint on another machine. It repeats
//! rate-limited requests at the pace that the endpoint allows.

use std::collections::VecDeque;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use alloy::rpc::json_rpc::{RequestPacket, ResponsePacket};
use alloy::transports::{TransportError, TransportErrorKind, TransportFut, TransportResult};
use tower_service::Service;
use ureq::Proxy;
use ureq::http::Uri;
use ureq::tls::{RootCerts, TlsConfig};

use crate::proxy::environment_proxy;
use crate::rpc::{Endpoint, Throttle, is_rate_limit};
use crate::{AnchorError, Reason, limits};

/// Timeout for one request, from connecting to the last byte of the response.
const TIMEOUT: Duration = Duration::from_secs(10);

const TOO_MANY_REQUESTS: u16 = 429;

/// "Limit exceeded" of EIP-1474, which providers use for rates and for log ranges.
const LIMIT_EXCEEDED: i64 = -32_005;

/// How long a rate-limited request is retried by default.
const RETRY_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns whether traffic to the RPC URL crosses a network unencrypted, or `None` if it is not a
/// valid HTTP or HTTPS URL.
#[must_use]
pub fn is_open(rpc: &str) -> Option<bool> {
    let uri: Uri = rpc.parse().ok()?;
    let is_local = is_loopback(uri.host().filter(|host| !host.is_empty())?);
    match uri.scheme_str()? {
        "https" => Some(false),
        "http" => Some(!is_local),
        _ => None,
    }
}

fn is_loopback(host: &str) -> bool {
    let address = host.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>();
    host.trim_end_matches('.').eq_ignore_ascii_case("localhost")
        || address.is_ok_and(|address| address.to_canonical().is_loopback())
}

/// Returns the proxy for `url`. Local endpoints get none, because a proxy could not reach them and
/// would see the requests.
fn proxy_for(url: &str, of_environment: Option<Proxy>) -> Option<Proxy> {
    let is_local = |host: &str| is_loopback(host) || matches!(host, "0.0.0.0" | "[::]");
    if url.parse::<Uri>().is_ok_and(|uri| uri.host().is_some_and(is_local)) {
        return None;
    }
    of_environment
}

/// The error for a request that timed out or whose response was too large. A smaller request may
/// succeed.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct TimeoutOrOversize(String);

/// The JSON-RPC transport to one endpoint.
#[derive(Clone, Debug)]
pub(super) struct Transport {
    node: Arc<Node>,
    throttle: Arc<Throttle>,
}

#[derive(Debug)]
enum Node {
    Http {
        agent: ureq::Agent,
        url: Endpoint,
    },
    /// Response bodies to replay in order.
    Recorded(Mutex<VecDeque<Vec<u8>>>),
}

struct HttpResponse {
    status: u16,
    /// The delay from the `Retry-After` header.
    wait: Option<Duration>,
    body: Vec<u8>,
}

impl Transport {
    /// Creates a transport without connecting.
    pub(super) fn new(url: &str) -> Self {
        Self::with_timeout(url, TIMEOUT)
    }

    fn with_timeout(url: &str, timeout: Duration) -> Self {
        #[allow(deprecated, reason = "see rustls in the workspace's Cargo.toml")]
        let provider = rustls::crypto::ring::default_provider();
        // Use the system's trust store, so that an operator's private certificate authority works.
        let tls = TlsConfig::builder()
            .unversioned_rustls_crypto_provider(provider.into())
            .root_certs(RootCerts::PlatformVerifier)
            .build();

        let config = ureq::Agent::config_builder()
            .timeout_global(Some(timeout))
            .proxy(proxy_for(url, url.parse().ok().as_ref().and_then(environment_proxy)))
            .http_status_as_error(false)
            .max_redirects(0)
            .tls_config(tls)
            .build();
        Self::from_node(Node::Http { agent: config.into(), url: Endpoint::new(url) })
    }

    /// Creates a transport that replays one response per request, and then fails.
    pub(super) fn recorded(responses: Vec<Vec<u8>>) -> Self {
        Self::from_node(Node::Recorded(Mutex::new(responses.into())))
    }

    fn from_node(node: Node) -> Self {
        Self { node: Arc::new(node), throttle: Arc::new(Throttle::new(RETRY_TIMEOUT)) }
    }

    pub(super) fn throttle(&self) -> &Throttle {
        &self.throttle
    }

    async fn send(self, request: RequestPacket) -> TransportResult<ResponsePacket> {
        let (agent, url) = match &*self.node {
            Node::Http { agent, url } => (agent, url),
            Node::Recorded(responses) => {
                let next = responses.lock().unwrap_or_else(PoisonError::into_inner).pop_front();
                let body = next.ok_or_else(|| transport_error("no more answers were recorded"))?;
                return parse_response(&HttpResponse { status: 200, wait: None, body });
            }
        };

        let logs = request.method_names().all(|method| method == "eth_getLogs");
        let limit = if logs { limits::RPC_LOG_BYTES } else { limits::RPC_BYTES };
        let body = request.serialize().map_err(TransportError::ser_err)?;
        let mut paced = self.throttle.request();
        loop {
            paced
                .wait_turn()
                .await
                .map_err(|wait| rate_limited("it asked for a pause", Some(wait)))?;

            let agent = agent.clone();
            let url = url.clone();
            let body = body.clone();
            let task = tokio::task::spawn_blocking(move || post(&agent, &url, body.get(), limit));
            let mut response =
                task.await.unwrap_or_else(|_| Err(transport_error("the request was cancelled")))?;

            // For `eth_getLogs`, an ambiguous "limit exceeded" is treated as a rate limit the first
            // time, and then as a range limit.
            let Some(text) = rate_limit(&response, logs, paced.refusals() == 0) else {
                paced.accepted();
                if response.status == TOO_MANY_REQUESTS {
                    response.status = 400;
                }
                return parse_response(&response);
            };
            if !paced.refused(response.wait) {
                return Err(rate_limited(&text, response.wait));
            }
        }
    }
}

impl Service<RequestPacket> for Transport {
    type Response = ResponsePacket;
    type Error = TransportError;
    type Future = TransportFut<'static>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<TransportResult<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: RequestPacket) -> Self::Future {
        Box::pin(self.clone().send(request))
    }
}

fn post(
    agent: &ureq::Agent,
    url: &Endpoint,
    body: &str,
    limit: u64,
) -> TransportResult<HttpResponse> {
    let transport_error = |error: ureq::Error| {
        let reason = url.redact(&error.to_string());
        match error {
            ureq::Error::Timeout(_) | ureq::Error::BodyExceedsLimit(_) => {
                TransportErrorKind::custom(TimeoutOrOversize(reason))
            }
            _ => transport_error(&reason),
        }
    };

    let request = agent.post(url.expose()).header("content-type", "application/json");
    let mut response = request.send(body).map_err(transport_error)?;
    let wait = response.headers().get("retry-after").and_then(|value| value.to_str().ok());
    let wait = wait.and_then(|text| text.trim().parse().ok()).map(Duration::from_secs);
    let status = response.status().as_u16();

    let mut body =
        response.body_mut().with_config().limit(limit).read_to_vec().map_err(transport_error)?;
    if !matches!(serde_json::from_slice::<ResponsePacket>(&body), Ok(ResponsePacket::Single(single)) if single.is_success())
    {
        body = url.redact(&String::from_utf8_lossy(&body)).into_bytes();
    }
    Ok(HttpResponse { status, wait, body })
}

/// Returns the endpoint's message if the response reports a rate limit. `logs` is true for
/// `eth_getLogs`.
fn rate_limit(response: &HttpResponse, logs: bool, first: bool) -> Option<String> {
    let (code, text) = match parse_response(response) {
        Ok(packet) => match packet.as_error() {
            Some(error) => (error.code, error.message.to_string()),
            None if response.status == TOO_MANY_REQUESTS => (0, String::new()),
            None => return None,
        },
        Err(_) => (0, excerpt(&response.body)),
    };
    let lower = text.to_lowercase();
    let named = is_rate_limit(0, &text);
    let of_range = ["range", "results", "blocks", "size"].iter().any(|word| lower.contains(word));
    let limited = response.status == TOO_MANY_REQUESTS
        || response.wait.is_some()
        || is_rate_limit(code, "")
        || (code == LIMIT_EXCEEDED && (first || !logs));
    (named || (limited && !(logs && of_range))).then_some(text)
}

/// Parses a response. A JSON-RPC error takes precedence over an HTTP error status, because it is
/// more specific.
fn parse_response(response: &HttpResponse) -> TransportResult<ResponsePacket> {
    let status = response.status;
    serde_json::from_slice(&response.body).map_err(|error| match status {
        400.. => TransportErrorKind::http_error(status, excerpt(&response.body)),
        _ => transport_error(&format!("invalid JSON-RPC response (HTTP status {status}): {error}")),
    })
}

fn excerpt(body: &[u8]) -> String {
    Reason::new(String::from_utf8_lossy(body)).to_string()
}

fn rate_limited(text: &str, wait: Option<Duration>) -> TransportError {
    TransportErrorKind::http_error_with_retry_after(TOO_MANY_REQUESTS, text.to_owned(), wait)
}

fn transport_error(reason: &str) -> TransportError {
    TransportErrorKind::custom_str(reason)
}

impl From<TransportError> for AnchorError {
    /// Classifies the error of a read-only request.
    fn from(error: TransportError) -> Self {
        match error {
            TransportError::ErrorResp(rpc_error) => {
                let reason = Reason::new(format!("{} ({})", rpc_error.message, rpc_error.code));
                match rpc_error.code {
                    LIMIT_EXCEEDED => Self::RateLimited { wait: None, reason },
                    -32601 | -32602 => Self::Refused(reason),
                    _ => Self::Unreachable(reason),
                }
            }
            TransportError::Transport(kind) => {
                let reason = Reason::new(kind.to_string());
                match kind.as_http_error() {
                    Some(error) if error.status == TOO_MANY_REQUESTS => {
                        let reason = Reason::new(format!("too many requests: {}", error.body));
                        Self::RateLimited { wait: kind.retry_after(), reason }
                    }
                    _ => Self::Unreachable(reason),
                }
            }
            // Omit the error's `text` field, which contains the whole response.
            TransportError::DeserError { err, .. } => {
                Self::Unreachable(Reason::new(format!("unexpected response format: {err}")))
            }
            other => Self::Unreachable(Reason::new(other.to_string())),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;
    use std::net::TcpListener;

    use super::super::range;
    use super::*;

    #[test]
    fn loopback_bypasses_the_proxy() {
        let is_proxied = |url| proxy_for(url, Proxy::new("http://proxy.invalid:1").ok()).is_some();
        for host in ["127.0.0.1", "127.8.0.1", "LocalHost", "[::1]", "[::ffff:127.0.0.1]"] {
            assert!(
                proxy_for(&format!("http://{host}:1/key"), Proxy::new("http://p:1").ok()).is_none()
            );
        }
        assert!(is_proxied("https://rpc.invalid/key"));
    }

    #[test]
    fn recognizes_timeouts_and_oversized_responses() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let error = |timeout| {
            let transport = Transport::with_timeout(&url, timeout);
            let Node::Http { agent, url } = &*transport.node else { unreachable!() };
            post(agent, url, "{}", 4).err().unwrap()
        };
        std::thread::scope(|scope| {
            let server = scope.spawn(|| {
                let (mut stream, _) = listener.accept().unwrap();
                let _ = std::io::Read::read(&mut stream, &mut [0; 1_024]).unwrap();
                stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n123456789").unwrap();
                stream
            });
            assert!(range::is_timeout_or_oversize(&error(TIMEOUT)));
            drop(server.join());
        });
        // The second connection is never accepted, so the request times out.
        assert!(range::is_timeout_or_oversize(&error(Duration::from_millis(50))));
        assert!(!range::is_timeout_or_oversize(&transport_error("connection refused")));
    }
}

//! JSON-RPC transport over HTTP or HTTPS, with size and time limits.
//!
//! alloy's own HTTP transport reads a response of any length into memory. This one follows no
//! redirects, so it only contacts the configured endpoint, or the environment's proxy for an
//! endpoint on another machine. It repeats rate-limited requests at the pace that the endpoint
//! allows.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use alloy::rpc::json_rpc::{RequestPacket, ResponsePacket};
use alloy::transports::{TransportError, TransportErrorKind, TransportFut, TransportResult};
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use reqwest::{Body, Client};
use tower_service::Service;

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
    let url = ganglion_outbound::parse_url(rpc)?;
    Some(url.scheme() == "http" && !ganglion_outbound::is_local(&url))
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
        client: Client,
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
    pub(super) fn new(url: &str) -> Result<Self, AnchorError> {
        let refused = |text: String| AnchorError::Refused(Reason::new(text));
        let parsed = ganglion_outbound::parse_url(url).ok_or_else(|| {
            refused(
                "the address of the chain's node must be like https://host or http://host".into(),
            )
        })?;
        let client = ganglion_outbound::client_for(&parsed)
            .and_then(|client| Ok(client.timeout(TIMEOUT).build()?))
            .map_err(|error| refused(error.to_string()))?;
        Ok(Self::from_node(Node::Http { client, url: Endpoint::new(url) }))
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
        let (client, url) = match &*self.node {
            Node::Http { client, url } => (client, url),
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

            let mut response = post(client, url, body.get(), limit).await?;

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

async fn post(
    client: &Client,
    url: &Endpoint,
    body: &str,
    limit: u64,
) -> TransportResult<HttpResponse> {
    let failed = |error: &(dyn std::error::Error + 'static)| {
        let reason = url.redact(&ganglion_outbound::describe(error));
        let is_timeout = error.downcast_ref().is_some_and(reqwest::Error::is_timeout);
        if is_timeout || error.is::<LengthLimitError>() {
            TransportErrorKind::custom(TimeoutOrOversize(reason))
        } else {
            transport_error(&reason)
        }
    };

    let request = client.post(url.expose()).header("content-type", "application/json");
    let response = request.body(body.to_owned()).send().await.map_err(|error| failed(&error))?;
    let wait = response.headers().get("retry-after").and_then(|value| value.to_str().ok());
    let wait = wait.and_then(|text| text.trim().parse().ok()).map(Duration::from_secs);
    let status = response.status().as_u16();

    let body = Limited::new(Body::from(response), usize::try_from(limit).unwrap_or(usize::MAX));
    let mut body = Vec::from(body.collect().await.map_err(|error| failed(&*error))?.to_bytes());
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

    #[tokio::test]
    async fn recognizes_timeouts_and_oversized_responses() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = Endpoint::new(&format!("http://{}", listener.local_addr().unwrap()));
        let error = async |timeout| {
            let client = ganglion_outbound::client_for(&url.expose().parse().unwrap()).unwrap();
            post(&client.timeout(timeout).build().unwrap(), &url, "{}", 4).await.err().unwrap()
        };
        let server = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let _ = std::io::Read::read(&mut stream, &mut [0; 1_024]).unwrap();
            stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n123456789").unwrap();
            (listener, stream)
        });
        assert!(range::is_timeout_or_oversize(&error(TIMEOUT).await));
        let _open = server.join().unwrap();
        // The second connection is never accepted, so the request times out.
        assert!(range::is_timeout_or_oversize(&error(Duration::from_millis(50)).await));
        assert!(!range::is_timeout_or_oversize(&transport_error("connection refused")));
    }
}

//! Reads a request's body within the gateway's limits.

use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, StatusCode, header};
use futures::StreamExt as _;
use tokio::time::{Instant, timeout_at};

use super::ApiError;
use crate::budget::Held;

const BODY_TIMEOUT: Duration = Duration::from_secs(60);
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// Number of copies of a body in memory: the raw bytes, the parsed request and the canonical
/// encoding.
pub(super) const COPIES: usize = 3;

/// Reads a JSON body. Fails as soon as it is known to be unusable; the HTTP server drains the rest.
pub(super) async fn read(
    headers: &HeaderMap,
    body: Body,
    limit: usize,
    held: &mut Held,
) -> Result<Vec<u8>, ApiError> {
    // Requiring this content type forces a CORS preflight, which blocks cross-site requests.
    let kind =
        headers.get(header::CONTENT_TYPE).and_then(|kind| kind.to_str().ok()?.split(';').next());
    if !kind.is_some_and(|kind| kind.trim().eq_ignore_ascii_case("application/json")) {
        let message = "send JSON with the header `content-type: application/json`";
        return Err(ApiError::new(
            StatusCode::UNSUPPORTED_MEDIA_TYPE,
            "unsupported_media_type",
            message,
        ));
    }

    let too_large = || {
        let message = format!(
            "the body is over this subnet's limit of {limit} bytes (max_input_bytes in its manifest)"
        );
        ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, "request_too_large", message)
    };
    let announced =
        headers.get(header::CONTENT_LENGTH).and_then(|n| n.to_str().ok()?.parse::<usize>().ok());
    if announced.is_some_and(|bytes| bytes > limit) {
        return Err(too_large());
    }

    let late = |_| {
        let message = "the body did not arrive in time";
        ApiError::new(StatusCode::REQUEST_TIMEOUT, "request_timeout", message)
    };
    let broken =
        |_| ApiError::new(StatusCode::BAD_REQUEST, "invalid_request", "the body is incomplete");
    let mut stream = body.into_data_stream();
    let mut bytes = Vec::new();
    let deadline = Instant::now() + BODY_TIMEOUT;
    loop {
        let next = timeout_at(deadline.min(Instant::now() + PAUSE_MAX), stream.next());
        let Some(chunk) = next.await.map_err(late)? else { return Ok(bytes) };
        let chunk = chunk.map_err(broken)?;

        let seen = bytes.len() + chunk.len();
        if seen > limit {
            return Err(too_large());
        }
        if !held.grow_to(seen * COPIES) {
            return Err(ApiError::overloaded());
        }
        bytes.extend_from_slice(&chunk);
    }
}

//! Reads a request's body within the gateway's limits.

use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, StatusCode, header};
use futures::StreamExt as _;

use super::ApiError;
use crate::budget::Held;

const BODY_TIME: Duration = Duration::from_secs(60);
/// A body is held as bytes, as a parsed request, and in its canonical encoding.
const COPIES: usize = 3;
/// So much of a refused body is read and dropped. A client that is still sending would otherwise
/// see a broken connection instead of the error.
const DRAIN_BYTES: usize = 64 << 20;

pub(super) async fn read(
    headers: &HeaderMap,
    body: Body,
    limit: usize,
    held: &mut Held,
) -> Result<Vec<u8>, ApiError> {
    // Browsers send this type to another site only after asking, which keeps web pages out.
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
        let message = format!("the body is over this subnet's limit of {limit} bytes");
        ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, "request_too_large", message)
    };
    let announced =
        headers.get(header::CONTENT_LENGTH).and_then(|n| n.to_str().ok()?.parse::<usize>().ok());
    let is_waiting = headers.contains_key(header::EXPECT);
    if announced.is_some_and(|bytes| bytes > if is_waiting { limit } else { DRAIN_BYTES }) {
        return Err(too_large());
    }
    let (mut stream, mut seen) = (body.into_data_stream(), 0);
    let mut result = if announced.is_some_and(|bytes| bytes > limit) {
        Err(too_large())
    } else {
        Ok(Vec::new())
    };
    let reading = async {
        while seen <= DRAIN_BYTES
            && let Some(chunk) = stream.next().await
        {
            let chunk = chunk.ok()?;
            seen += chunk.len();
            match &mut result {
                Ok(_) if seen > limit => result = Err(too_large()),
                Ok(_) if !held.grow_to(seen * COPIES) => result = Err(ApiError::overloaded()),
                Ok(bytes) => bytes.extend_from_slice(&chunk),
                Err(_) => {}
            }
        }
        Some(())
    };
    match tokio::time::timeout(BODY_TIME, reading).await {
        Ok(Some(())) => result,
        Ok(None) => result.and(Err(ApiError::new(
            StatusCode::BAD_REQUEST,
            "invalid_request",
            "the body is incomplete",
        ))),
        Err(_) => result.and(Err(ApiError::new(
            StatusCode::REQUEST_TIMEOUT,
            "request_timeout",
            "the body did not arrive in time",
        ))),
    }
}

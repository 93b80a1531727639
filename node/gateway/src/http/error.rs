//! Errors in OpenAI's JSON format.

use std::time::Duration;

use axum::http::{StatusCode, header};
use axum::response::Response;
use ganglion_openai::request::IMAGES;
use ganglion_openai::{Invalid, Request};
use serde_json::{Value, json};

use crate::keys::Denied;
use crate::wire::Failure;
use crate::{CallError, Subnet};

/// An error response, or the error event that ends a stream.
#[derive(Clone, Debug)]
pub(crate) struct ApiError {
    pub(crate) status: StatusCode,
    pub(crate) code: &'static str,
    pub(crate) message: String,
    param: Option<String>,
    retry_after: Option<Duration>,
    /// The `Allow` header of a 405 response.
    allow: Option<&'static str>,
}

/// Returns whether an audit gateway's error with this `code` is the probed miner's fault.
#[must_use]
pub fn blames_miner(code: &str) -> bool {
    let codes = [
        "miners_busy",
        "miner_failed",
        "no_miner",
        "timeout",
        "rejected_by_model",
        "context_length_exceeded",
    ];
    codes.contains(&code)
}

/// Builds the context-length message. Keep its wording: `LangChain` matches the leading code, and
/// `LiteLLM` the last phrase.
fn too_long(limit: &str) -> String {
    format!(
        "context_length_exceeded: the input exceeds the model's maximum context length; shorten it \
         or lower max_tokens (this model's maximum context length is {limit})"
    )
}

impl ApiError {
    pub(super) fn new(status: StatusCode, code: &'static str, message: impl Into<String>) -> Self {
        let is_temporary = matches!(status.as_u16(), 429 | 503);
        let retry_after = is_temporary.then_some(Duration::from_secs(1));
        Self { status, code, message: message.into(), param: None, retry_after, allow: None }
    }

    pub(super) fn at(self, param: &str) -> Self {
        Self { param: Some(param.into()), ..self }
    }

    pub(super) fn overloaded() -> Self {
        Self::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "overloaded",
            "this gateway is at capacity; try again",
        )
    }

    pub(super) fn wrong_method(allow: &'static str) -> Self {
        let message = format!("this route takes {allow} requests");
        let error = Self::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", message);
        Self { allow: Some(allow), ..error }
    }

    /// Converts a call's error, adding the context length or the features that may explain a
    /// rejection.
    pub(super) fn of_call(error: CallError, request: &Request, subnet: &Subnet) -> Self {
        let features = request.optional_features();
        let message = match (error, subnet.context_length) {
            (CallError::Miner(Failure::ContextLength), Some(tokens)) => {
                too_long(&format!("{tokens} tokens"))
            }
            (CallError::Miner(Failure::Invalid), _) if !features.is_empty() => format!(
                "the model rejected the request; its server may not support {}{}",
                features.join(", or "),
                // Coding agents match this phrase, and then drop images from their history.
                if features.contains(&IMAGES) { ". Could not process image" } else { "" }
            ),
            _ => return error.into(),
        };
        Self { message, ..error.into() }
    }

    /// Returns the `result` label for the request metric.
    pub(super) fn result(&self) -> &'static str {
        match (self.status.as_u16(), self.code) {
            (_, "miners_busy" | "overloaded") => "busy",
            (429, _) => "rate_limited",
            (401 | 403, _) => "unauthorized",
            (400..500, _) => "invalid",
            _ => "failed",
        }
    }

    /// Returns the `error` object of the response body.
    pub(crate) fn json(&self) -> Value {
        let kind = match self.status.as_u16() {
            429 => "rate_limit_error",
            400..500 => "invalid_request_error",
            _ => "server_error",
        };
        json!({"message": self.message, "type": kind, "param": self.param, "code": self.code})
    }

    pub(super) fn response(&self) -> Response {
        let mut response = super::json_response(json!({"error": self.json()}).to_string());
        *response.status_mut() = self.status;
        if let Some(wait) = self.retry_after {
            let seconds = u64::try_from(wait.as_millis().div_ceil(1_000)).unwrap_or(u64::MAX);
            response.headers_mut().insert(header::RETRY_AFTER, seconds.into());
        }
        if let Some(methods) = self.allow {
            response.headers_mut().insert(header::ALLOW, header::HeaderValue::from_static(methods));
        }
        if self.status == StatusCode::UNAUTHORIZED {
            let scheme = header::HeaderValue::from_static("Bearer");
            response.headers_mut().insert(header::WWW_AUTHENTICATE, scheme);
        }
        response
    }
}

impl From<Invalid> for ApiError {
    fn from(Invalid { param, message }: Invalid) -> Self {
        Self { param, ..Self::new(StatusCode::BAD_REQUEST, "invalid_request", message) }
    }
}

impl From<Denied> for ApiError {
    fn from(denied: Denied) -> Self {
        let unauthorized =
            |message| Self::new(StatusCode::UNAUTHORIZED, "invalid_api_key", message);
        let limited =
            |message| Self::new(StatusCode::TOO_MANY_REQUESTS, "rate_limit_exceeded", message);
        match denied {
            Denied::Missing => unauthorized(
                "send an API key as `Authorization: Bearer KEY` or `x-api-key: KEY`; the operator creates one with `ganglion api-key create`",
            ),
            Denied::Unknown => unauthorized(
                "the API key is unknown or revoked; the operator creates one with `ganglion api-key create`",
            ),
            Denied::Unavailable => {
                let message = "this gateway cannot read its API keys; its log says why";
                Self::new(StatusCode::SERVICE_UNAVAILABLE, "keys_unavailable", message)
            }
            Denied::Rate(wait) => Self {
                retry_after: Some(wait),
                ..limited("this API key has used up its requests per minute")
            },
            Denied::Concurrency => limited("this API key has too many requests running"),
        }
    }
}

impl From<Failure> for ApiError {
    fn from(failure: Failure) -> Self {
        let (status, code, message) = match failure {
            Failure::Overloaded => return Self::overloaded(),
            Failure::Busy => (
                StatusCode::TOO_MANY_REQUESTS,
                "miners_busy",
                "all miners are busy; try again".into(),
            ),
            Failure::Invalid => (
                StatusCode::BAD_REQUEST,
                "rejected_by_model",
                "the model rejected the request; it may not support one of its options".into(),
            ),
            Failure::ContextLength => {
                (StatusCode::BAD_REQUEST, "context_length_exceeded", too_long("set by its miners"))
            }
            Failure::Timeout | Failure::Stalled => {
                (StatusCode::GATEWAY_TIMEOUT, "timeout", failure.to_string())
            }
            _ if failure.is_unavailable() => (
                StatusCode::SERVICE_UNAVAILABLE,
                "no_miner",
                format!("no miner is available: {failure}"),
            ),
            _ => (StatusCode::BAD_GATEWAY, "miner_failed", failure.to_string()),
        };
        Self::new(status, code, message)
    }
}

impl From<CallError> for ApiError {
    fn from(error: CallError) -> Self {
        match error {
            CallError::Miner(failure) => failure.into(),
            CallError::NoMiner => {
                Self::new(StatusCode::SERVICE_UNAVAILABLE, "no_miner", "the subnet has no miner")
            }
        }
    }
}

//! Why a call to a server failed.

use hyper::StatusCode;

use crate::OutputError;

/// What a failure means for the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerErrorKind {
    /// No connection could be made.
    Unreachable,
    /// The server is loading its model.
    Loading,
    /// It is at capacity.
    Busy,
    /// It refuses the request.
    Invalid,
    /// The request does not fit the model's context.
    ContextLength,
    /// It refuses the API key.
    Unauthorized,
    /// It has no such route or model.
    NotFound,
    /// The connection broke before the response was complete.
    Disconnected,
    /// The server sent an error in place of the rest of its output.
    Aborted,
    /// Anything else.
    Failed,
}

/// A failed call. The message never quotes the server, whose errors may repeat the prompt.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct ServerError {
    /// What it means.
    pub kind: ServerErrorKind,
    /// For the server's operator.
    pub message: String,
    /// The `code` and `message` of an error response; untrusted text.
    pub said: Option<(String, String)>,
}

impl ServerError {
    /// An error without a response.
    pub fn new(kind: ServerErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), said: None }
    }

    pub(super) fn of_transport(kind: ServerErrorKind, error: &dyn std::error::Error) -> Self {
        let cause = std::iter::successors(Some(error), |error| error.source()).last();
        let what = match kind {
            ServerErrorKind::Unreachable => "cannot connect to the server",
            _ => "the connection to the server broke",
        };
        Self::new(kind, format!("{what}: {}", cause.unwrap_or(error)))
    }

    pub(super) fn of_response(status: StatusCode, body: &[u8]) -> Self {
        const TOO_LONG: [&str; 7] = [
            "context_length",
            "context length",
            "context size",
            "context_size",
            "context window",
            "too large to process",
            "too long",
        ];
        let text = String::from_utf8_lossy(body).to_lowercase();
        let kind = match status.as_u16() {
            // llama-server answers an overlong embedding input with 500.
            400 | 413 | 422 | 500 if TOO_LONG.iter().any(|words| text.contains(words)) => {
                ServerErrorKind::ContextLength
            }
            400 | 413 | 422 => ServerErrorKind::Invalid,
            401 | 403 => ServerErrorKind::Unauthorized,
            404 | 405 | 501 => ServerErrorKind::NotFound,
            503 if text.contains("loading") => ServerErrorKind::Loading,
            429 | 503 => ServerErrorKind::Busy,
            _ => ServerErrorKind::Failed,
        };
        let hint = match kind {
            ServerErrorKind::ContextLength => ": the input does not fit its context",
            ServerErrorKind::Unauthorized => "; check the API key",
            ServerErrorKind::NotFound => "; check the URL, the model's name and the server's mode",
            ServerErrorKind::Loading => ": it is loading its model",
            _ => "",
        };
        let error = serde_json::from_slice::<serde_json::Value>(body).unwrap_or_default();
        let member = |key| error["error"][key].as_str().map(str::to_owned);
        let said = member("message").map(|message| (member("code").unwrap_or_default(), message));
        Self { kind, message: format!("the server answered {status}{hint}"), said }
    }
}

impl From<OutputError> for ServerError {
    fn from(error: OutputError) -> Self {
        let kind = match error {
            OutputError::Unsupported => ServerErrorKind::Invalid,
            OutputError::Failed => ServerErrorKind::Aborted,
            _ => ServerErrorKind::Failed,
        };
        Self::new(kind, error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_are_classified_and_never_quoted() {
        for (status, message, kind) in [
            (400, "request exceeds the available context size", ServerErrorKind::ContextLength),
            (400, "This model's maximum context length is 8", ServerErrorKind::ContextLength),
            (500, "input (513 tokens) is too large to process", ServerErrorKind::ContextLength),
            (400, "bad schema", ServerErrorKind::Invalid),
            (503, "Loading model", ServerErrorKind::Loading),
            (429, "slow down", ServerErrorKind::Busy),
            (500, "Failed to parse: secret prompt", ServerErrorKind::Failed),
        ] {
            let body =
                serde_json::json!({"error": {"code": status, "message": message}}).to_string();
            let error = ServerError::of_response(status.try_into().unwrap(), body.as_bytes());
            assert_eq!(error.kind, kind, "{message}");
            assert!(!error.to_string().contains(message), "{error}");
        }
    }
}

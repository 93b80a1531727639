//! Classifies the errors of model servers.

use reqwest::StatusCode;
use serde_json::Value;

use crate::{Output, OutputError};

/// Maximum number of characters kept of a server's error message.
const MESSAGE_CHARS_MAX: usize = 2_000;
/// Lowercase phrases with which servers report that the input is too long.
const TOO_LONG: [&str; 14] = [
    "context_length",
    "context length",
    "context size",
    "context_size",
    "context window",
    "too large to process",
    "too long",
    "max_model_len",
    "maximum model length",
    "maximum allowed length",
    "must have less than",
    "`max_new_tokens` must be <=",
    "increase the physical batch size",
    "maximum sequence length",
];
/// Lowercase phrases with which `llama-server` and Ollama report an unsupported feature under
/// status 500.
const UNSUPPORTED: [&str; 4] = [
    "input is not supported",
    "failed to load image",
    "required for image input",
    "requires --jinja",
];
/// Maps an error's `type` to an HTTP status, for errors that carry no status.
const TYPES: [(&str, u16); 10] = [
    ("invalid_request", 400),
    ("badrequest", 400),
    ("bad_request", 400),
    ("validation", 422),
    ("authentication", 401),
    ("not_found", 404),
    ("notfound", 404),
    ("rate_limit", 429),
    ("overloaded", 429),
    ("unavailable", 503),
];

/// The category of a [`ServerError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerErrorKind {
    /// No connection could be made.
    Unreachable,
    /// The server is loading its model.
    Loading,
    /// The server is at capacity.
    Busy,
    /// The server rejected the request as invalid.
    Invalid,
    /// The request does not fit the model's context.
    ContextLength,
    /// The server rejected the API key.
    Unauthorized,
    /// The server has no such route or model.
    NotFound,
    /// The connection broke before the response was complete.
    Disconnected,
    /// The server sent an error in place of the rest of its output.
    Aborted,
    /// Any other failure.
    Failed,
}

/// A failed call. The message never quotes the server, whose errors may repeat the prompt.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct ServerError {
    /// The error's category.
    pub kind: ServerErrorKind,
    /// A description for the server's operator.
    pub message: String,
    /// The `code` and `message` of an error response; untrusted text.
    pub said: Option<(String, String)>,
}

impl ServerError {
    /// Creates an error that carries no message from the server.
    pub fn new(kind: ServerErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), said: None }
    }

    pub(super) fn of_transport(
        kind: ServerErrorKind,
        error: &(dyn std::error::Error + 'static),
    ) -> Self {
        let what = match kind {
            ServerErrorKind::Unreachable => "cannot connect to the server",
            _ => "the connection to the server broke",
        };
        Self::new(kind, format!("{what}: {}", ganglion_outbound::describe(error)))
    }

    /// Classifies an error event in a 2xx response: by its embedded status before any output, and
    /// as `Aborted` afterwards.
    pub(super) fn of_event(data: &[u8], output: &Output) -> Self {
        let json = serde_json::from_slice::<Value>(data).unwrap_or_default();
        let members = |keys: &'static [&str]| {
            [&json["error"], &json]
                .into_iter()
                .flat_map(move |error| keys.iter().map(|key| &error[key]))
        };
        let number = |code: &Value| code.as_u64().or_else(|| code.as_str()?.parse().ok());
        let mut codes = members(&["code", "status", "status_code", "http_status_code"]);
        let code = codes.find_map(|code| number(code).filter(|code| (400..600).contains(code)));
        let named = members(&["type", "error_type", "code"]).find_map(|name| {
            let name = name.as_str()?.to_lowercase();
            Some(TYPES.iter().find(|(word, _)| name.contains(word))?.1)
        });
        let status = code.and_then(|code| u16::try_from(code).ok()).or(named);
        let status = status.and_then(|code| StatusCode::from_u16(code).ok());
        // A chunk with the finish reason `abort` or `error` contains model text, which must not be
        // read as an error message.
        let error = match (json["choices"].is_null(), &json["error"]) {
            (true, _) => data.to_vec(),
            (false, Value::Null) => Vec::new(),
            (false, error) => error.to_string().into_bytes(),
        };
        let error = Self::of_response(status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), &error);
        if output.bytes() > 0 || error.kind == ServerErrorKind::Failed {
            return Self { said: error.said, ..OutputError::Failed.into() };
        }
        error
    }

    pub(super) fn of_response(status: StatusCode, body: &[u8]) -> Self {
        let text = String::from_utf8_lossy(body).to_lowercase();
        let kind = match status.as_u16() {
            // llama-server answers an overlong embedding input with 500.
            400 | 413 | 422 | 424 | 500 if TOO_LONG.iter().any(|words| text.contains(words)) => {
                ServerErrorKind::ContextLength
            }
            500 if UNSUPPORTED.iter().any(|words| text.contains(words)) => ServerErrorKind::Invalid,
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
        Self {
            kind,
            message: format!("the server answered {status}{hint}"),
            said: parse_error_body(body),
        }
    }
}

/// Extracts the `code` and `message` from any server's error format. Returns `None` for an HTML
/// page.
fn parse_error_body(body: &[u8]) -> Option<(String, String)> {
    let cut = |text: &str| text.trim().chars().take(MESSAGE_CHARS_MAX).collect::<String>();
    let Ok(json) = serde_json::from_slice::<Value>(body) else {
        let text = cut(&String::from_utf8_lossy(body));
        return (!text.is_empty() && !text.starts_with('<')).then(|| (String::new(), text));
    };
    let error = &json["error"];
    let texts = [&error["message"], error, &json["message"], &json["detail"], &json];
    let message = texts.into_iter().find_map(Value::as_str)?;
    Some((cut(error["code"].as_str().unwrap_or_default()), cut(message)))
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
            (
                400,
                "max_tokens=9 cannot be greater than max_model_len=8",
                ServerErrorKind::ContextLength,
            ),
            (
                422,
                "`inputs` must have less than 512 tokens. Given: 600",
                ServerErrorKind::ContextLength,
            ),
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

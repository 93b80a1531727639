//! JSON-RPC errors, with Substrate's codes where it has one.

use ganglion_api::ApiError;
use ganglion_base::diagnostics::Diagnose as _;
use serde_json::{Value, json};

pub(crate) type Result<T> = std::result::Result<T, RpcError>;

/// The error of a JSON-RPC request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RpcError {
    /// The message is not JSON.
    #[error("the request is not valid JSON")]
    Parse,
    /// The message is not a JSON-RPC request.
    #[error("invalid request: {0}")]
    Request(&'static str),
    /// There is no such method.
    #[error("the RPC method {0} is not supported: Ganglion has no counterpart")]
    Method(String),
    /// The parameters do not fit the method.
    #[error("invalid parameters: {0}")]
    Params(String),
    /// A feature that only a real chain has: its name, and the reason why it is unsupported.
    #[error("{0} is not supported: {1}")]
    Unsupported(String, String),
    /// The node or the disk failed.
    #[error("{0}")]
    Unavailable(String),
    /// A limit of the endpoint is reached.
    #[error("too many {0}: the limit is {1}")]
    Limit(&'static str, usize),
    /// No known block has the given hash.
    #[error("unknown block: the hash is of another chain or tempo, or of a future block")]
    UnknownBlock,
    /// An extrinsic cannot be decoded.
    #[error("the extrinsic has an invalid format: {0}")]
    Malformed(&'static str),
    /// An extrinsic is refused.
    #[error("{0}")]
    Invalid(String),
}

impl RpcError {
    pub(crate) fn no_counterpart(name: impl Into<String>) -> Self {
        Self::Unsupported(name.into(), "Ganglion has no counterpart".into())
    }

    /// Returns the JSON-RPC error object. The text is in both fields, because some clients show
    /// only `message` and others require a string in `data`.
    pub(crate) fn to_json(&self) -> Value {
        let code = match self {
            Self::Parse => -32700,
            Self::Request(_) => -32600,
            Self::Method(_) => -32601,
            Self::Params(_) => -32602,
            Self::Unsupported(..) => -32001,
            Self::Unavailable(_) => -32002,
            Self::Limit(..) => -32006,
            Self::UnknownBlock => 4003,
            Self::Malformed(_) => 1001,
            Self::Invalid(_) => 1010,
        };
        let data = printable(&self.to_string());
        let message = if matches!(self, Self::Invalid(_)) { "Invalid Transaction" } else { &data };
        json!({"code": code, "message": message, "data": data})
    }
}

impl From<ApiError> for RpcError {
    fn from(error: ApiError) -> Self {
        Self::Unavailable(with_hint(&error))
    }
}

pub(crate) fn with_hint(error: &ApiError) -> String {
    format!("{error}. {}", error.hint())
}

/// Reduces `text` to one bounded line without control characters, because errors quote requests.
pub(crate) fn printable(text: &str) -> String {
    ganglion_base::text::line(text).chars().take(1_000).collect()
}

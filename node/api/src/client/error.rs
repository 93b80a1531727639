//! The ways in which a request to a node can fail.

use ganglion_base::diagnostics::{Code, Diagnose, Fault};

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

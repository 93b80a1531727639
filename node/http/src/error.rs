//! Error responses: an HTTP status with a `{code, message, cure}` body.

use axum::Json;
use axum::extract::rejection::{BytesRejection, PathRejection, QueryRejection};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use ganglion_api::types::ErrorBody;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_consensus::ledger::Inadmissible;
use ganglion_gateway::KeyRefusal;
use ganglion_runtime::history::read_error::ReadError;
use ganglion_storage::StoreError;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::http::error";

/// An error response of the HTTP API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiError {
    status: StatusCode,
    /// The name of the ledger rule that rejected the request.
    rule: Option<&'static str>,
    /// A more specific code, whose hint replaces the default hint for the status.
    cause: Option<&'static Code>,
    /// A hint that replaces that of the code.
    hint: Option<&'static str>,
    message: String,
    /// Value of the `Retry-After` header in seconds.
    retry_after: Option<u64>,
}

impl ApiError {
    /// Creates an error whose code is derived from `status`.
    pub(super) fn new(status: StatusCode, message: impl Into<String>) -> Self {
        Self {
            status,
            rule: None,
            cause: None,
            hint: None,
            message: message.into(),
            retry_after: None,
        }
    }

    pub(super) fn bad_request(message: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, message)
    }

    pub(super) fn forbidden(message: impl Into<String>) -> Self {
        Self::new(StatusCode::FORBIDDEN, message)
    }

    pub(super) fn not_found(message: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, message)
    }

    pub(super) fn conflict(message: impl Into<String>) -> Self {
        Self::new(StatusCode::CONFLICT, message)
    }

    /// Creates a 410 error, for data that this node no longer stores.
    pub(super) fn gone(message: impl Into<String>) -> Self {
        Self::new(StatusCode::GONE, message)
    }

    /// Creates a 422 error, for a well-formed request that violates a subnet rule.
    pub(super) fn refused(message: impl Into<String>) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, message)
    }

    /// Creates a 422 error that names the violated ledger rule.
    pub(super) fn rule_violation(rule: &Inadmissible) -> Self {
        Self {
            rule: Some(rule.name()),
            hint: Some(ganglion_runtime::codes::inadmissible(rule).hint()),
            ..Self::refused(rule.to_string())
        }
    }

    pub(super) fn busy(message: impl Into<String>) -> Self {
        Self::unavailable(message).with_retry_after(1)
    }

    /// Like [`Self::busy`], for a condition that outlasts a client's retries.
    pub(super) fn unavailable(message: impl Into<String>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, message)
    }

    /// Creates the 503 error of a node that does not host the leader. Retrying does not help.
    pub(super) fn not_hosted() -> Self {
        let message =
            "the miners of a competition are offline, and this node does not host the leader";
        Self { cause: Some(&Code::LEADER_NOT_HOSTED), ..Self::unavailable(message) }
    }

    /// Uses the hint of `cause` instead of the default hint for the status.
    pub(super) fn with_cause(self, cause: &'static Code) -> Self {
        Self { cause: Some(cause), ..self }
    }

    /// Gives a hint of its own to an error that the default hint for the status does not fit.
    pub(super) fn with_hint(self, hint: &'static str) -> Self {
        Self { hint: Some(hint), ..self }
    }

    pub(super) fn with_retry_after(self, seconds: u64) -> Self {
        Self { retry_after: Some(seconds), ..self }
    }

    pub(super) fn timeout(message: impl Into<String>) -> Self {
        Self::new(StatusCode::GATEWAY_TIMEOUT, message)
    }

    /// Logs `error` and creates a 500 error that omits the details.
    pub(super) fn internal(error: &dyn std::fmt::Display) -> Self {
        tracing::error!(target: LOG, %error, "a request failed");
        let message = "this node could not read its own data; see its log";
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, message)
    }
}

/// Returns the `code` field of an error response with this status.
pub(super) fn code_name(status: StatusCode) -> String {
    code_of(status).name().replace('-', "_")
}

const fn code_of(status: StatusCode) -> Code {
    match status {
        StatusCode::BAD_REQUEST => Code::BAD_REQUEST,
        StatusCode::UNAUTHORIZED => Code::UNAUTHORIZED,
        StatusCode::FORBIDDEN => Code::FORBIDDEN,
        StatusCode::NOT_FOUND => Code::NOT_FOUND,
        StatusCode::CONFLICT => Code::CONFLICT,
        StatusCode::GONE => Code::GONE,
        StatusCode::METHOD_NOT_ALLOWED => Code::METHOD_NOT_ALLOWED,
        StatusCode::PAYLOAD_TOO_LARGE => Code::TOO_LARGE,
        StatusCode::UNSUPPORTED_MEDIA_TYPE => Code::UNSUPPORTED_MEDIA_TYPE,
        StatusCode::MISDIRECTED_REQUEST => Code::WRONG_HOST,
        StatusCode::UNPROCESSABLE_ENTITY => Code::REFUSED,
        StatusCode::TOO_MANY_REQUESTS => Code::RATE_LIMITED,
        StatusCode::BAD_GATEWAY => Code::NOBODY_ANSWERED,
        StatusCode::SERVICE_UNAVAILABLE => Code::UNAVAILABLE,
        StatusCode::REQUEST_TIMEOUT | StatusCode::GATEWAY_TIMEOUT => Code::TIMEOUT,
        StatusCode::INSUFFICIENT_STORAGE => Code::SUBMISSION_STORAGE,
        _ => Code::INTERNAL,
    }
}

impl std::fmt::Display for ApiError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)
    }
}

impl From<ApiError> for Failure {
    fn from(error: ApiError) -> Self {
        Self::input(error.cause.copied().unwrap_or(code_of(error.status)), error.message)
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let code = self.cause.copied().unwrap_or(code_of(self.status));
        let body = ErrorBody {
            code: code_name(self.status),
            message: self.message,
            rule: self.rule.map(String::from),
            cure: Some(self.hint.unwrap_or(code.hint()).into()),
        };
        let mut response = (self.status, Json(body)).into_response();
        if let Some(seconds) = self.retry_after {
            response.headers_mut().insert(header::RETRY_AFTER, seconds.into());
        }
        if self.status == StatusCode::UNAUTHORIZED {
            let scheme = HeaderValue::from_static("Bearer");
            response.headers_mut().insert(header::WWW_AUTHENTICATE, scheme);
        }
        response
    }
}

impl From<KeyRefusal> for ApiError {
    fn from(refusal: KeyRefusal) -> Self {
        let error = Self::new(refusal.status, refusal.message);
        match refusal.status {
            StatusCode::UNAUTHORIZED => error.with_cause(&Code::API_KEY_REQUIRED),
            StatusCode::TOO_MANY_REQUESTS => {
                let seconds = refusal.retry_after.map_or(0, |wait| wait.as_secs()) + 1;
                error.with_retry_after(seconds)
            }
            _ => error,
        }
    }
}

impl From<StoreError> for ApiError {
    fn from(error: StoreError) -> Self {
        if error.is_full() {
            return Self::busy(format!(
                "cannot read the store while the disk is not writable: {error}"
            ));
        }
        Self::internal(&error)
    }
}

impl From<PathRejection> for ApiError {
    fn from(error: PathRejection) -> Self {
        Self::bad_request(error.body_text())
    }
}

impl From<QueryRejection> for ApiError {
    fn from(error: QueryRejection) -> Self {
        Self::bad_request(error.body_text())
    }
}

impl From<BytesRejection> for ApiError {
    fn from(error: BytesRejection) -> Self {
        Self::new(error.status(), error.body_text())
    }
}

impl From<ReadError> for ApiError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Invalid(_) | ReadError::Prize(_) => Self::bad_request(error.to_string()),
            ReadError::PeriodOpen(text) => Self::conflict(text).with_cause(&Code::PERIOD_OPEN),
            ReadError::BeforeRelaunch(text) => {
                Self::refused(text).with_cause(&Code::PERIOD_BEFORE_RELAUNCH)
            }
            ReadError::NoEra(text) => Self::gone(text).with_cause(&Code::NO_ERA),
            ReadError::Gone(text) => Self::gone(text),
            ReadError::Damaged(text) => Self::new(StatusCode::INTERNAL_SERVER_ERROR, text),
            ReadError::Corrupt(text) => Self::internal(&text),
            ReadError::Rows(error) => error.into(),
            ReadError::Store(error) => error.into(),
        }
    }
}

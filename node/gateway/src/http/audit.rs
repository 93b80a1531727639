//! The route from which a validator gets a sample of this gateway's calls.

use axum::extract::Request;
use axum::http::{Method, StatusCode, header};
use axum::response::Response;

use super::{ApiError, Client, Gateway, json_response};
use crate::keys;

/// Maximum size of a query: enough to list every uid twice.
const QUERY_BYTES: usize = 64 << 10;

impl Gateway {
    pub(super) async fn audit(&self, request: Request, client: &Client<'_>) -> Response {
        self.sample(request, client).await.unwrap_or_else(|error| error.response())
    }

    async fn sample(&self, request: Request, client: &Client<'_>) -> Result<Response, ApiError> {
        if !client.host_is_allowed {
            let message = "host name not allowed: use the node's IP address in audit_gateways";
            return Err(ApiError::new(
                StatusCode::MISDIRECTED_REQUEST,
                "host_not_allowed",
                message,
            ));
        }

        let (parts, body) = request.into_parts();
        let token = parts.headers.get(header::AUTHORIZATION);
        let token = token.and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
        if token.is_none_or(|token| self.0.audit_hash != Some(keys::hash(token))) {
            let message = "only a request with the token of this gateway's audit_token_file may read its calls";
            return Err(ApiError::new(StatusCode::FORBIDDEN, "not_an_auditor", message));
        }
        if parts.method != Method::POST {
            let message = "this route takes POST requests";
            return Err(ApiError::new(
                StatusCode::METHOD_NOT_ALLOWED,
                "method_not_allowed",
                message,
            ));
        }

        let mut held = self.0.dispatcher.budget.hold();
        let body = super::body::read(&parts.headers, body, QUERY_BYTES, &mut held).await?;
        let query = serde_json::from_slice(&body).map_err(|_| {
            let message = "the body is not an audit query";
            ApiError::new(StatusCode::BAD_REQUEST, "invalid_request", message)
        })?;

        let sample = self.0.dispatcher.sample(&query);
        Ok(json_response(serde_json::to_vec(&sample).expect("a sample is plain data")))
    }
}

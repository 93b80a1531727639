//! Middleware that requires the API token on routes that change the node's state.

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use super::error::ApiError;
use super::{App, Shared};

/// Rejects a request that lacks a valid bearer token.
pub(super) async fn check(State(app): Shared, request: Request, next: Next) -> Response {
    match allowed(&app, request.headers()) {
        Ok(()) => next.run(request).await,
        Err(error) => error.into_response(),
    }
}

pub(super) fn allowed(app: &App, headers: &HeaderMap) -> Result<(), ApiError> {
    let sent = headers.get(header::AUTHORIZATION).map_or(&[][..], HeaderValue::as_bytes);
    match &app.context.token {
        Some(token) if !token.authorizes(sent) => {
            let message = "this route changes the node's state: send the token from api.token in its data directory as \
                           \"authorization: Bearer TOKEN\"";
            Err(ApiError::new(StatusCode::UNAUTHORIZED, message))
        }
        _ => Ok(()),
    }
}

//! Anthropic's routes and error format. A Messages request is translated into a chat call.

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use ganglion_openai::Route;
use ganglion_openai::request::Ignored;
use ganglion_openai::request::anthropic::{PATH, Translation};
use serde_json::{Value, json};

use super::call::RequestGuard;
use super::{ApiError, Client, Gateway, body, json_response, model_name, models};
use crate::Subnet;
use crate::budget::Held;

const COUNT_PATH: &str = "/v1/messages/count_tokens";

pub(super) fn handles(path: &str) -> bool {
    path.strip_prefix(PATH).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns whether the response must use Anthropic's format. For `/v1/models`, which both APIs
/// have, the `anthropic-version` header decides.
pub(super) fn is_anthropic_request(request: &Request) -> bool {
    let path = request.uri().path();
    handles(path)
        || (Route::ALL.iter().all(|route| route.path() != path)
            && request.headers().contains_key("anthropic-version"))
}

/// Replaces a Messages body with its chat translation, and returns the ignored fields.
pub(super) fn translate(
    body: &mut Vec<u8>,
    subnet: &Subnet,
    held: &mut Held,
) -> Result<Ignored, ApiError> {
    let Translation { chat, ignored, .. } = Translation::parse(body)?;
    if chat.len() > subnet.input_limit {
        let limit = subnet.input_limit;
        let message =
            format!("as a chat request, the body is over this subnet's limit of {limit} bytes");
        return Err(ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, "request_too_large", message));
    }
    *body = chat;
    held.grow_to(body.len() * body::COPIES).then_some(ignored).ok_or_else(ApiError::overloaded)
}

/// Adds Anthropic's fields to a model or a list of models.
fn describe(value: &mut Value) {
    if let Some(models) = value.get_mut("data").and_then(Value::as_array_mut) {
        models.iter_mut().for_each(describe);
        let last = models.len().saturating_sub(1);
        value["first_id"] = value["data"][0]["id"].clone();
        value["last_id"] = value["data"][last]["id"].clone();
        value["has_more"] = false.into();
        return;
    }
    let created = value["created"].as_u64().unwrap_or_default().saturating_mul(1_000);
    value["created_at"] = ganglion_base::units::show_time(created).into();
    value["type"] = "model".into();
    value["lifecycle"] = "active".into();
    value["display_name"] = value["id"].clone();
    value["max_input_tokens"] = value["context_length"].clone();
}

impl ApiError {
    /// Returns this error in Anthropic's format, for a response body or an `error` event.
    pub(crate) fn anthropic_json(&self) -> Value {
        let kind = match self.status.as_u16() {
            401 => "authentication_error",
            403 | 421 => "permission_error",
            404 => "not_found_error",
            408 | 504 => "timeout_error",
            413 => "request_too_large",
            429 => "rate_limit_error",
            400..500 => "invalid_request_error",
            503 => "overloaded_error",
            _ => "api_error",
        };
        // Coding agents match this phrase, and then compact their history.
        let start =
            if self.code == "context_length_exceeded" { "prompt is too long: " } else { "" };
        let message = format!("{start}{}", self.message);
        json!({"type": "error", "error": {"type": kind, "message": message, "code": self.code}})
    }
}

impl Gateway {
    /// Answers a request for which [`is_anthropic_request`] is true.
    pub(super) async fn anthropic(
        &self,
        request: Request,
        client: Client<'_>,
        id: &str,
    ) -> Response {
        let request_id = format!("req_{id}");
        let mut response =
            self.route_anthropic(request, client, id).await.unwrap_or_else(|error| {
                let mut body = error.anthropic_json();
                body["request_id"] = request_id.as_str().into();
                error.response().map(|_| Body::from(body.to_string()))
            });
        if let Ok(request_id) = HeaderValue::try_from(request_id) {
            response.headers_mut().insert("request-id", request_id);
        }
        response
    }

    async fn route_anthropic(
        &self,
        request: Request,
        client: Client<'_>,
        id: &str,
    ) -> Result<Response, ApiError> {
        let path = request.uri().path().to_owned();
        let (name, route) = match (path.as_str(), model_name(&path)) {
            (PATH | COUNT_PATH, _) => ("messages", Some(Route::Chat)),
            (_, Some(_)) => ("models", None),
            _ => return Err(Self::unknown_url(&path)),
        };

        let mut guard = RequestGuard::new(name);
        let value = match (self.admit(&request, route, &client, &mut guard), path.as_str()) {
            (Err(error), _) => Err(error),
            (Ok(named), PATH) => {
                match self.start((Route::Chat, id), request, (named, guard.user())).await {
                    Ok(started) => return Ok(started.response(guard)),
                    Err(error) => Err(error),
                }
            }
            (Ok(_), COUNT_PATH) => self.count_tokens(request).await,
            (Ok(_), _) => {
                models::get(&self.0.dispatcher, model_name(&path).flatten()).map(|mut value| {
                    describe(&mut value);
                    value
                })
            }
        };

        guard.result = value.as_ref().map_or_else(ApiError::result, |_| "ok");
        Ok(json_response(value?.to_string()))
    }

    /// Estimates a prompt's token count. Only the miners have the tokenizer and template for an
    /// exact one.
    async fn count_tokens(&self, request: Request) -> Result<Value, ApiError> {
        let dispatcher = &self.0.dispatcher;
        let (parts, body) = request.into_parts();
        let subnet = dispatcher.subnet();
        let mut held = dispatcher.budget.hold();
        let body = body::read(&parts.headers, body, subnet.input_limit, &mut held).await?;
        let translation = Translation::parse(&body)?;
        let chat = ganglion_openai::Request::parse(Route::Chat, &translation.chat)?;
        models::select(dispatcher, chat.model.as_deref().unwrap_or_default(), Some(Route::Chat))?;
        Ok(json!({"input_tokens": translation.estimated_tokens, "estimated": true}))
    }
}

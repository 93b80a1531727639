//! The gateway's HTTP routes: host, CORS, API key and limits.

mod audit;
mod body;
mod call;
mod error;
mod key;
mod messages;
mod models;
mod stream;

use std::path::PathBuf;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::Response;
use ganglion_openai::Route;
use ganglion_types::Hotkey;
use tokio::sync::Semaphore;

use self::call::{RequestGuard, StartedCall};
pub(crate) use self::error::ApiError;
pub use self::error::blames_miner;
pub use self::key::{KeyPermit, KeyRefusal};
use crate::Dispatcher;
use crate::keys::{self, Keys};
use crate::metrics::{ACTIVE, GaugeGuard};

/// The header with which a validator names the miner of a probe.
pub const MINER_HEADER: &str = "x-ganglion-miner";
/// The response header that lists the request's ignored fields and tools.
const IGNORED_HEADER: &str = "x-ganglion-ignored";
/// Maximum number of concurrent calls, including queued ones.
const CALLS_MAX: usize = 2_048;

/// The operator's settings for a [`Gateway`].
#[derive(Clone, Debug, Default)]
pub struct GatewaySettings {
    /// The directory that contains the API key files.
    pub data_dir: PathBuf,
    /// Origins of the web pages that may call the gateway; `*` for all.
    pub cors_origins: Vec<String>,
    /// The secret of the validator that may send probes through this gateway.
    pub audit_token: Option<String>,
}

/// Properties of a request's connection, supplied by the HTTP server.
pub struct Client<'a> {
    /// Whether the request arrived on a loopback listener.
    pub is_local: bool,
    /// Whether the request's `Host` header is allowed.
    pub host_is_allowed: bool,
    /// Exempts the connection from eviction and from the idle timeout until the result is dropped.
    pub keep_open: &'a (dyn Fn() -> Box<dyn Send + Sync> + Sync),
}

impl std::fmt::Debug for Client<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client").field("is_local", &self.is_local).finish_non_exhaustive()
    }
}

/// The OpenAI routes of a node. Clones share keys and limits.
#[derive(Clone, Debug)]
pub struct Gateway(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    dispatcher: Dispatcher,
    keys: Arc<Keys>,
    calls: Arc<Semaphore>,
    cors_origins: Vec<String>,
    audit_hash: Option<String>,
}

fn json_response(json: impl Into<Body>) -> Response {
    let mut response = Response::new(json.into());
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

/// Matches a `/v1/models` path. Returns `Some(None)` for the list, and `Some(Some(name))` for one
/// model.
fn model_name(path: &str) -> Option<Option<&str>> {
    match path.strip_prefix("/v1/models")? {
        "" | "/" => Some(None),
        rest => rest.strip_prefix('/').map(Some),
    }
}

impl Gateway {
    /// Creates a gateway that calls miners through `dispatcher`.
    #[must_use]
    pub fn new(dispatcher: Dispatcher, settings: GatewaySettings) -> Self {
        Self(Arc::new(Shared {
            dispatcher,
            keys: Keys::open(settings.data_dir),
            calls: Arc::new(Semaphore::new(CALLS_MAX)),
            cors_origins: settings.cors_origins,
            audit_hash: settings.audit_token.as_deref().map(keys::hash),
        }))
    }

    /// Returns whether `path` is one of the gateway's routes, or below one.
    #[must_use]
    pub fn handles(path: &str) -> bool {
        let is_below = |route: &Route| {
            path.strip_prefix(route.path())
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        path == crate::audit::PATH
            || messages::handles(path)
            || model_name(path).is_some()
            || Route::ALL.iter().any(is_below)
    }

    /// Returns a hint if `path` would be a gateway route with the correct base URL.
    #[must_use]
    pub fn base_url_hint(path: &str) -> Option<&'static str> {
        if path.strip_prefix("/v1").is_some_and(Self::handles) {
            return Some(
                "there is no such route: this client adds /v1 itself, so remove it from the base URL",
            );
        }
        let is_near = Self::handles(&format!("/v1{path}"))
            || path.strip_prefix("/v1/").is_some_and(|rest| Self::handles(&format!("/v1{rest}")));
        is_near.then_some("there is no such route: the client's base URL must end in /v1")
    }

    /// Writes the usage of API keys to disk if it has changed. Does blocking I/O.
    pub fn save_usage(&self) {
        self.0.keys.save();
    }

    /// Returns whether [`Self::save_usage`] has anything to write.
    #[must_use]
    pub fn has_unsaved_usage(&self) -> bool {
        !self.0.keys.is_saved()
    }

    /// Handles a request, with errors in the format of the API that was called. Dropping the future
    /// or the response body cancels the call.
    pub async fn respond(&self, request: Request, client: Client<'_>) -> Response {
        let id = format!("{:032x}", fastrand::u128(..));
        let origin = request.headers().get(header::ORIGIN).cloned();
        let origin = origin.filter(|origin| {
            self.0.cors_origins.iter().any(|allowed| allowed == "*" || origin == allowed)
        });
        let mut response = match request.method() {
            &Method::OPTIONS if origin.is_some() && client.host_is_allowed => {
                preflight(request.headers())
            }
            _ if request.uri().path() == crate::audit::PATH => self.audit(request, &client).await,
            _ if messages::is_anthropic_request(&request) => {
                self.anthropic(request, client, &id).await
            }
            _ => self.route(request, client, &id).await,
        };
        let headers = response.headers_mut();
        headers.extend(
            HeaderValue::try_from(format!("req_{id}"))
                .map(|id| (header::HeaderName::from_static("x-request-id"), id)),
        );
        // Always set `Vary`, or a cache could serve a response without CORS headers to an allowed
        // origin.
        headers.insert(header::VARY, HeaderValue::from_static("origin"));
        if let Some(origin) = origin {
            headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
            headers.insert(
                header::ACCESS_CONTROL_EXPOSE_HEADERS,
                HeaderValue::from_static(
                    "x-request-id, request-id, retry-after, x-ganglion-ignored",
                ),
            );
        }
        response
    }

    async fn route(&self, request: Request, client: Client<'_>, id: &str) -> Response {
        let path = request.uri().path();
        let route = Route::ALL.into_iter().find(|route| route.path() == path);
        if route.is_none() && model_name(path).is_none() {
            return Self::unknown_url(path).response();
        }
        let mut guard = RequestGuard::new(route.map_or("models", Route::name));
        let outcome = match (self.admit(&request, route, &client, &mut guard), route) {
            (Ok(named), Some(route)) => self
                .start((route, id), request, (named, guard.user()))
                .await
                .map(Outcome::StartedCall),
            (Ok(_), None) => {
                models::get(&self.0.dispatcher, model_name(path).flatten()).map(Outcome::Json)
            }
            (Err(error), _) => Err(error),
        };
        match outcome {
            Ok(Outcome::StartedCall(started)) => started.response(guard),
            Ok(Outcome::Json(value)) => {
                guard.result = "ok";
                json_response(value.to_string())
            }
            Err(error) => {
                guard.result = error.result();
                error.response()
            }
        }
    }

    fn unknown_url(path: &str) -> ApiError {
        let message = "there is no such route; this gateway stores nothing, and serves /v1/models, \
                       /v1/chat/completions, /v1/completions, /v1/embeddings, /v1/responses, \
                       /v1/messages and /v1/messages/count_tokens";
        let message = Self::base_url_hint(path).unwrap_or(message);
        ApiError::new(StatusCode::NOT_FOUND, "unknown_url", message)
    }

    /// Checks the host, API key, method and capacity. Returns the target miner if the request is a
    /// probe.
    fn admit(
        &self,
        request: &Request,
        route: Option<Route>,
        client: &Client<'_>,
        guard: &mut RequestGuard,
    ) -> Result<Option<Hotkey>, ApiError> {
        if !client.host_is_allowed {
            let message = "host name not allowed: use the node's IP address, or add the name to the setting gateway_hosts";
            return Err(ApiError::new(
                StatusCode::MISDIRECTED_REQUEST,
                "host_not_allowed",
                message,
            ));
        }

        let headers = request.headers();
        let secret = key::secret(headers);
        let named =
            headers.get(MINER_HEADER).map(|miner| self.probe_target(miner, secret)).transpose()?;
        if named.is_none() {
            let is_proxied = key::is_proxied(headers);
            guard.grant = self.0.keys.admit(secret, client.is_local && !is_proxied)?;
        }

        match (route, request.method()) {
            (Some(_), &Method::POST) | (None, &(Method::GET | Method::HEAD)) => {}
            (Some(_), _) => return Err(ApiError::wrong_method("POST")),
            (None, _) => return Err(ApiError::wrong_method("GET, HEAD")),
        }

        // The slot is taken last, so that a refused request never occupies one.
        let slot =
            Arc::clone(&self.0.calls).try_acquire_owned().map_err(|_| ApiError::overloaded())?;
        guard.slot = Some((slot, GaugeGuard::new(ACTIVE)));
        guard.connection = Some((client.keep_open)());
        Ok(named)
    }

    fn probe_target(&self, miner: &HeaderValue, secret: Option<&str>) -> Result<Hotkey, ApiError> {
        if secret.is_none_or(|secret| self.0.audit_hash != Some(keys::hash(secret))) {
            let message = "only a request with the token of this gateway's audit_token_file may name its miner";
            return Err(ApiError::new(StatusCode::FORBIDDEN, "not_an_auditor", message));
        }
        let hotkey = miner.to_str().ok().and_then(|miner| miner.parse().ok());
        hotkey.ok_or_else(|| {
            ApiError::new(
                StatusCode::BAD_REQUEST,
                "invalid_request",
                "x-ganglion-miner must be a hotkey",
            )
        })
    }
}

#[allow(clippy::large_enum_variant, reason = "short-lived, and usually the large variant")]
enum Outcome {
    StartedCall(StartedCall),
    Json(serde_json::Value),
}

/// Builds the CORS preflight response for an allowed origin.
fn preflight(request: &HeaderMap) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    let headers = response.headers_mut();
    headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, HeaderValue::from_static("GET, POST"));
    headers.insert(header::ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("600"));
    if let Some(wanted) = request.get(header::ACCESS_CONTROL_REQUEST_HEADERS) {
        headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, wanted.clone());
    }
    response
}

//! Middleware for every request: access check, body and concurrency limits, timeout, and JSON errors.

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody as _};
use axum::extract::{ConnectInfo, MatchedPath, Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use ganglion_gateway::{Client, Gateway};
use tokio::sync::Semaphore;

use super::BODY_BYTES_MAX;
use super::access::{Access, Hosts};
use super::error::{ApiError, code_name};
use super::listen::Connection;

/// Maximum number of concurrent requests. Each reads only a snapshot or a few rows, so this is
/// enough to saturate the CPU. It also bounds the threads that read the disk.
const REQUESTS_MAX: usize = 64;
/// Maximum number of concurrent task calls. A call takes one more permit per [`TASK_CALL_BYTES`] of
/// body.
const TASK_CALLS_MAX: usize = 1_024;
const TASK_CALL_BYTES: u64 = 64 << 10;
/// Timeout for receiving a request body, and for handling an ordinary request.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for a task call: the longest that a client may request, plus a margin.
const TASK_TIMEOUT: Duration = Duration::from_secs(605);
/// Timeout for requests that may re-execute many epochs. Only one such job runs at a time, and it
/// continues after the timeout.
const AUDIT_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum size of an axum error message that is forwarded to the client.
const TEXT_BYTES_MAX: usize = 4 << 10;

#[derive(Debug)]
pub(super) struct Guard {
    hosts: Hosts,
    requests: Semaphore,
    tasks: Semaphore,
    /// Maximum body size of a task call.
    task_body_bytes: usize,
    gateway: Option<Gateway>,
}

impl Guard {
    pub(super) fn new(hosts: Hosts, task_body_bytes: usize, gateway: Option<Gateway>) -> Self {
        let requests = Semaphore::new(REQUESTS_MAX);
        let tasks = Semaphore::new(TASK_CALLS_MAX);
        Self { hosts, requests, tasks, task_body_bytes, gateway }
    }

    /// Returns the maximum body size of a request to `path`, in bytes.
    fn body_limit(&self, path: &str) -> usize {
        match path {
            "/v1/tasks" => self.task_body_bytes,
            "/v1/weights" => crate::v1::weights::BODY_BYTES,
            _ => BODY_BYTES_MAX,
        }
    }
}

/// Checks a request's access, passes it to the gateway or the API, and records metrics.
pub(super) async fn check(
    State(guard): State<Arc<Guard>>,
    request: Request,
    next: Next,
) -> Response {
    let matched = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    let path = request.uri().path();
    let route = matched.unwrap_or("none").to_owned();
    let access = guard.hosts.check(request.uri(), request.headers());
    let host_is_allowed = access.is_ok();
    let is_gateway_host = access == Ok(Access::Gateway);

    if is_gateway_host && let Some(gateway) = &guard.gateway {
        return to_gateway(gateway, true, request).await;
    }
    let access = access.and_then(|access| {
        access.check(request.method(), matched.unwrap_or(path)).map(|()| access)
    });
    // Requests with a disallowed host also go to the gateway, which rejects them in its own error
    // format.
    if let Some(gateway) = &guard.gateway
        && (access.is_ok() || !host_is_allowed)
        && Gateway::handles(path)
    {
        return to_gateway(gateway, host_is_allowed, request).await;
    }

    let timer = ganglion_runtime::metrics::Answering::begin();
    let permitted = access.and_then(|access| {
        if access.needs_key(&route)
            && let Some(gateway) = &guard.gateway
        {
            let is_local = connection(&request).is_some_and(|connection| connection.is_local);
            return Ok((access, Some(gateway.admit_key(request.headers(), is_local)?)));
        }
        Ok((access, None))
    });
    let response = match permitted {
        Ok((access, _permit)) => admit(&guard, access, request, next).await,
        Err(error) => error.into_response(),
    };

    let status = response.status();
    // A 503 from `/readyz` is a probe result, so it does not count as a rejected request.
    let refused = (status.is_client_error() || status.is_server_error()) && route != "/readyz";
    timer.end(route, status.as_u16(), refused.then(|| code_name(status)));
    response
}

pub(super) fn connection(request: &Request) -> Option<Connection> {
    request.extensions().get::<ConnectInfo<Connection>>().map(|info| info.0.clone())
}

/// Passes a request to the gateway, which has its own limits and error format.
pub(super) async fn to_gateway(
    gateway: &Gateway,
    host_is_allowed: bool,
    request: Request,
) -> Response {
    let connection = connection(&request);
    let client = Client {
        is_local: connection.as_ref().is_some_and(|connection| connection.is_local),
        host_is_allowed,
        keep_open: &|| Box::new(connection.as_ref().map(|connection| connection.slot.begin_call())),
    };
    gateway.respond(request, client).await
}

async fn admit(guard: &Guard, access: Access, mut request: Request, next: Next) -> Response {
    request.extensions_mut().insert(access);
    // These routes need no permit. Health probes are served from memory and must work under load,
    // and concurrent metrics requests share one rendering.
    if matches!(request.uri().path(), "/healthz" | "/readyz" | "/metrics") {
        return next.run(request).await;
    }

    let is_task = request.uri().path() == "/v1/tasks";
    let body_bytes = guard.body_limit(request.uri().path());
    let request =
        match tokio::time::timeout(DEFAULT_TIMEOUT, buffer_body(request, body_bytes)).await {
            Ok(Ok(request)) => request,
            Ok(Err(error)) => return error.into_response(),
            Err(_) => {
                let message = "the body did not arrive in time";
                return ApiError::new(StatusCode::REQUEST_TIMEOUT, message).into_response();
            }
        };

    // A search for anchors waits for a chain's endpoint, which may be rate-limited. A statement may
    // wait for peers.
    let path = request.uri().path();
    let is_slow = is_audit(path) || path == "/v1/earnings" || path.starts_with("/v1/anchors/find/");
    let (permits, limit) = match (is_task, is_slow) {
        (true, _) => (&guard.tasks, TASK_TIMEOUT),
        (false, true) => (&guard.requests, AUDIT_TIMEOUT),
        (false, false) => (&guard.requests, DEFAULT_TIMEOUT),
    };
    let bytes = if is_task { request.body().size_hint().exact().unwrap_or(0) } else { 0 };
    let Ok(_permit) =
        permits.try_acquire_many(u32::try_from(1 + bytes / TASK_CALL_BYTES).unwrap_or(u32::MAX))
    else {
        return ApiError::busy("too many concurrent requests; try again").into_response();
    };

    let _call = match connection(&request) {
        Some(connection) if is_task => Some(connection.slot.begin_call()),
        _ => None,
    };
    match tokio::time::timeout(limit, next.run(request)).await {
        Ok(response) => as_json(response).await,
        Err(_) => {
            ApiError::timeout("the request timed out; the node may be overloaded").into_response()
        }
    }
}

/// Buffers the request body before a permit is taken, so that a slow sender blocks only its own
/// connection. A body declared larger than `limit` is left for the handler to reject.
async fn buffer_body(request: Request, limit: usize) -> Result<Request, ApiError> {
    // An upload is larger than other bodies, so it is read only after its token was checked.
    let is_upload = request.uri().path().starts_with("/v1/uploads");
    if is_upload || content_length(request.headers()).is_some_and(|bytes| bytes > limit) {
        return Ok(request);
    }
    let (parts, body) = request.into_parts();
    let bytes = axum::body::to_bytes(body, limit).await;
    // Any other read error means that the client is gone, so the response does not matter.
    let bytes = bytes.map_err(|_| too_large(limit))?;
    Ok(Request::from_parts(parts, Body::from(bytes)))
}

/// Returns the value of the `Content-Length` header.
fn content_length(headers: &HeaderMap) -> Option<usize> {
    headers.get(header::CONTENT_LENGTH)?.to_str().ok()?.parse().ok()
}

pub(super) fn too_large(limit: usize) -> ApiError {
    let message = format!("the body is over the limit of {limit} bytes");
    ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, message)
}

fn is_audit(path: &str) -> bool {
    let parts = path.strip_prefix("/v1/epochs/").and_then(|rest| rest.split_once('/'));
    let what = parts.and_then(|(_, rest)| rest.split('/').next());
    matches!(what, Some("proof" | "replay" | "stages" | "dump"))
}

/// Converts axum's plain-text error responses to the API's JSON format.
async fn as_json(response: Response) -> Response {
    let status = response.status();
    let is_error = status.is_client_error() || status.is_server_error();
    let kind = response.headers().get(header::CONTENT_TYPE).map(header_bytes);
    if !is_error || kind.is_some_and(|kind| kind.starts_with(b"application/json")) {
        return response;
    }
    let (parts, body) = response.into_parts();
    let text = axum::body::to_bytes(body, TEXT_BYTES_MAX).await.unwrap_or_default();
    let text = match String::from_utf8_lossy_owned(text.into()) {
        empty if empty.is_empty() => status.canonical_reason().unwrap_or("refused").to_lowercase(),
        text => text,
    };
    let mut response = ApiError::new(status, text).into_response();
    if let Some(allow) = parts.headers.get(header::ALLOW) {
        response.headers_mut().insert(header::ALLOW, allow.clone());
    }
    response
}

fn header_bytes(value: &axum::http::HeaderValue) -> &[u8] {
    value.as_bytes()
}

/// Requires a JSON content type. This blocks cross-site requests, because browsers send that type
/// only after a CORS preflight.
pub(super) fn require_json(headers: &HeaderMap) -> Result<(), ApiError> {
    let kind = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let essence = kind.and_then(|kind| kind.split(';').next()).map(str::trim);
    match essence {
        Some(essence) if essence.eq_ignore_ascii_case("application/json") => Ok(()),
        _ => Err(ApiError::new(
            StatusCode::UNSUPPORTED_MEDIA_TYPE,
            "send JSON with the header `content-type: application/json`",
        )),
    }
}

/// Reads a JSON body of at most `limit` bytes.
pub(super) async fn read_json<T: serde::de::DeserializeOwned>(
    headers: &HeaderMap,
    body: Body,
    limit: usize,
) -> Result<T, ApiError> {
    require_json(headers)?;
    if content_length(headers).is_some_and(|bytes| bytes > limit) {
        return Err(too_large(limit));
    }
    let bytes = axum::body::to_bytes(body, limit).await.map_err(|_| too_large(limit))?;
    // Some editors start a file with a byte-order mark, and `curl -d @FILE` sends it.
    serde_json::from_slice(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes))
        .map_err(|error| ApiError::bad_request(format!("invalid request body: {error}")))
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::middleware::from_fn_with_state;
    use axum::routing::get;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::{TcpListener, TcpStream};

    use super::*;

    #[tokio::test]
    async fn health_probes_are_served_while_all_permits_are_taken() {
        let guard =
            Arc::new(Guard::new(Hosts::new(&[], &Default::default()), BODY_BYTES_MAX, None));
        let all = u32::try_from(REQUESTS_MAX).unwrap();
        let _held = guard.requests.try_acquire_many(all).expect("all permits are free");
        let routes = ["/healthz", "/readyz", "/v1/status"];
        let router = routes.iter().fold(Router::new(), |all, at| all.route(at, get(|| async {})));
        let router = router.layer(from_fn_with_state(Arc::clone(&guard), check));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async move { axum::serve(listener, router).await });
        for (route, status) in routes.iter().zip(["200", "200", "503"]) {
            let mut stream = TcpStream::connect(address).await.unwrap();
            let request =
                format!("GET {route} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n");
            stream.write_all(request.as_bytes()).await.unwrap();
            let mut response = String::new();
            stream.read_to_string(&mut response).await.unwrap();
            assert!(response.starts_with(&format!("HTTP/1.1 {status}")), "{route}: {response}");
        }
    }

    #[tokio::test]
    async fn body_without_a_declared_length_gets_the_limit_of_its_route() {
        let guard = Guard::new(Hosts::new(&[], &Default::default()), BODY_BYTES_MAX, None);
        for (path, limit) in [("/v1/weights", 512 << 10), ("/v1/ops", 256 << 10)] {
            for bytes in [limit, limit + 1] {
                let request =
                    axum::http::Request::post(path).body(Body::from(" ".repeat(bytes))).unwrap();
                let buffered = buffer_body(request, guard.body_limit(path)).await;
                assert_eq!(buffered.is_ok(), bytes == limit, "{path}: {bytes}");
            }
        }
    }
}

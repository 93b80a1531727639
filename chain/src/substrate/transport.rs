//! JSON-RPC over a `WebSocket` that is reopened when lost, at the pace that the endpoint allows.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use subxt::config::substrate::H256;
use subxt::ext::jsonrpsee::ws_client::{WsClient, WsClientBuilder};
use subxt::rpcs::client::{
    RawRpcFuture, RawRpcSubscription, RawValue, RpcClient, RpcClientT, rpc_params,
};
use subxt::rpcs::{Error, UserError};

use super::refusal::{is_rate_limit_error, unreachable};
use crate::rpc::{Endpoint, Throttle, ThrottledRequest};
use crate::{AnchorError, Reason};

/// Timeout for one request or connection attempt.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Maximum size of a response. Subtensor's metadata takes 0.4 MB, and a full block 5 MB in
/// hexadecimal.
const RESPONSE_BYTES_MAX: u32 = 16 * 1024 * 1024;

/// Maximum number of requests in flight.
const REQUESTS_MAX: usize = 64;

/// How long a rate-limited request is retried by default.
const RETRY_TIMEOUT: Duration = Duration::from_secs(20);

/// Maximum number of cached responses. Each is a header or a runtime version of about 1 KiB.
const CACHE_ENTRIES: usize = 32;
/// Maximum size of a cached response.
const CACHE_ENTRY_BYTES: usize = 16 * 1024;

/// Maximum number of retries of a request whose connection was closed.
const RECONNECTS: u32 = 2;

/// The connection to one endpoint.
#[derive(Debug)]
pub(super) struct Transport {
    pub(super) url: Endpoint,
    genesis: H256,
    pub(super) throttle: Throttle,
    socket: tokio::sync::Mutex<Option<Arc<WsClient>>>,
    /// Responses that a block hash determines and that never change, keyed by their request
    /// parameters.
    cache: Mutex<VecDeque<(String, Box<RawValue>)>>,
    /// Whether the last request for the metadata versions failed, other than because the runtime
    /// lacks that function.
    versions_failed: AtomicBool,
}

impl Transport {
    pub(super) fn new(url: Endpoint, genesis: H256) -> Self {
        Self {
            url,
            genesis,
            throttle: Throttle::new(RETRY_TIMEOUT),
            socket: tokio::sync::Mutex::default(),
            cache: Mutex::default(),
            versions_failed: AtomicBool::new(false),
        }
    }

    /// Returns the open connection, or reconnects and checks the genesis hash.
    ///
    /// # Errors
    /// [`AnchorError::WrongChain`] if the genesis hash differs. All other errors are transient.
    pub(super) async fn socket(&self) -> Result<Arc<WsClient>, AnchorError> {
        let mut open = self.socket.lock().await;
        if let Some(socket) = open.as_ref().filter(|socket| socket.is_connected()) {
            return Ok(Arc::clone(socket));
        }
        let mut paced = self.throttle.request();
        let mut socket = None;
        let found = loop {
            let response = self.fetch_genesis(&paced, &mut socket).await;
            let lost = socket.as_ref().is_some_and(|socket| !socket.is_connected());
            if !should_retry(&mut paced, &response, lost) {
                break response.map_err(|error| unreachable(&self.redact(error)))?;
            }
        };
        check_genesis(self.genesis, found)?;
        open.clone_from(&socket);
        socket.ok_or_else(|| AnchorError::Unreachable(Reason::new("the connection was closed")))
    }

    /// Opens `socket` if necessary and asks for the genesis hash.
    async fn fetch_genesis(
        &self,
        paced: &ThrottledRequest<'_>,
        socket: &mut Option<Arc<WsClient>>,
    ) -> Result<H256, Error> {
        let open = match socket.take().filter(|socket| socket.is_connected()) {
            Some(open) => open,
            None => {
                // Endpoints count the handshake as a request.
                paced.wait_turn().await.map_err(|_| paused())?;
                let builder = WsClientBuilder::default()
                    .connection_timeout(TIMEOUT)
                    .request_timeout(TIMEOUT)
                    .max_response_size(RESPONSE_BYTES_MAX)
                    .max_concurrent_requests(REQUESTS_MAX);
                Arc::new(Box::pin(builder.build(self.url.expose())).await?)
            }
        };
        *socket = Some(Arc::clone(&open));
        paced.wait_turn().await.map_err(|_| paused())?;
        RpcClient::new(open).request("chain_getBlockHash", rpc_params![0]).await
    }

    async fn send(
        &self,
        method: &str,
        params: Option<Box<RawValue>>,
    ) -> Result<Box<RawValue>, Error> {
        let mut paced = self.throttle.request();
        loop {
            let socket = self.socket().await.map_err(|error| Error::Client(error.into()))?;
            paced.wait_turn().await.map_err(|_| paused())?;
            let response = socket.request_raw(method, params.clone()).await;
            if !should_retry(&mut paced, &response, !socket.is_connected()) {
                return response.map_err(|error| self.redact(error));
            }
        }
    }

    async fn request(
        &self,
        method: &str,
        params: Option<Box<RawValue>>,
    ) -> Result<Box<RawValue>, Error> {
        let key = params.as_ref().map_or_default(|params| params.get()).to_owned();
        let calls = |name: &str| method == "state_call" && key.starts_with(&format!("[\"{name}\""));
        let immutable =
            calls("Core_version") || (method == "chain_getHeader" && key.contains("0x"));
        let cached = self.cache().iter().find(|(params, _)| immutable && *params == key).cloned();
        if let Some((_, response)) = cached {
            return Ok(response);
        }

        // After any error, subxt would fall back to the legacy metadata, which describes no runtime
        // APIs, and cache it. Make that fallback fail.
        if calls("Metadata_metadata") && self.versions_failed.load(Ordering::Relaxed) {
            return Err(Error::Client("the request for the metadata versions failed".into()));
        }
        let response = self.send(method, params).await;
        if calls("Metadata_metadata_versions") {
            let failed = response.as_ref().is_err_and(|error| !lacks_function(error));
            self.versions_failed.store(failed, Ordering::Relaxed);
        }

        let response = response?;
        if immutable && response.get() != "null" && response.get().len() <= CACHE_ENTRY_BYTES {
            let mut cache = self.cache();
            cache.truncate(CACHE_ENTRIES - 1);
            cache.push_front((key, response.clone()));
        }
        Ok(response)
    }

    fn cache(&self) -> MutexGuard<'_, VecDeque<(String, Box<RawValue>)>> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn redact(&self, error: Error) -> Error {
        match error {
            Error::User(UserError { code, message, data }) => Error::User(UserError {
                code,
                message: self.url.redact(&message),
                data: data.and_then(|data| RawValue::from_string(self.url.redact(data.get())).ok()),
            }),
            Error::Client(error) => Error::Client(self.url.redact(&error.to_string()).into()),
            other => Error::Client(self.url.redact(&other.to_string()).into()),
        }
    }
}

/// Compares two genesis hashes.
pub(super) fn check_genesis(expected: H256, found: H256) -> Result<(), AnchorError> {
    if found == expected {
        return Ok(());
    }
    Err(AnchorError::WrongChain { expected: format!("{expected:?}"), found: format!("{found:?}") })
}

/// Reports a request's result to the throttle, and returns whether to retry. Some endpoints enforce
/// their rate limit by closing the connection.
fn should_retry<T>(
    paced: &mut ThrottledRequest<'_>,
    response: &Result<T, Error>,
    lost: bool,
) -> bool {
    match response {
        Err(error) if is_rate_limit_error(error) => paced.refused(None),
        Err(Error::Client(_)) => lost && paced.refusals() < RECONNECTS && paced.refused(None),
        _ => {
            paced.accepted();
            false
        }
    }
}

/// Returns whether a runtime call failed because the runtime does not export that function.
fn lacks_function(error: &Error) -> bool {
    let Error::User(error) = error else { return false };
    let text = format!("{} {:?}", error.message, error.data).to_lowercase().replace(' ', "");
    ["notfound", "notexist", "doesn'texist"].iter().any(|words| text.contains(words))
        && !text.contains("unknownblock")
}

fn paused() -> Error {
    // `Error::Client` exposes no source, so this is recognised by its words, like an endpoint's.
    Error::Client("too many requests: the endpoint asked for a pause".into())
}

impl RpcClientT for Transport {
    fn request_raw<'a>(
        &'a self,
        method: &'a str,
        params: Option<Box<RawValue>>,
    ) -> RawRpcFuture<'a, Box<RawValue>> {
        Box::pin(self.request(method, params))
    }

    fn subscribe_raw<'a>(
        &'a self,
        _: &'a str,
        _: Option<Box<RawValue>>,
        _: &'a str,
    ) -> RawRpcFuture<'a, RawRpcSubscription> {
        // A subscription would end with its connection, so the backend only polls.
        Box::pin(async { Err(Error::Client("subscriptions are not supported".into())) })
    }
}

//! Fetches a bundle from a peer: part by part, each verified on arrival and retried until the deadline.
//!
//! `bundle` requests leave 64 requests of each peer's burst allowance for other kinds, and run at
//! up to 56 per second (28 MiB/s) per peer.
//!
//! A node requests 32 parts at a time, at most 2 from one peer, and peers take turns. A request
//! that takes over 250 ms gives up its turn and continues beside the others, so a slow peer does
//! not delay the rest. A request waits for its turn for at most a quarter of its time left. The
//! network admits 128 work requests for each class of peers, plus one of each kind for each uid.
//! Fetches that have had a timeout share 4 requests, which a link of 2 Mbit/s can carry.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use backon::{ExponentialBuilder, Retryable as _};
use futures::{StreamExt as _, stream};
use ganglion_p2p::{Handle as Network, RequestError};
use ganglion_types::bundle::BundleIndex;
use ganglion_types::limits::BUNDLE_PART_BYTES;
use ganglion_types::{Digest, Hotkey, proto};
use ganglion_worker::printable;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout, timeout_at};

use super::{Bundle, Spool, SpoolError};

/// Maximum number of concurrent part requests across all peers. Further requests wait for a permit.
const PARTS: usize = 32;
/// Maximum number of concurrent part requests for one bundle.
const PARTS_PER_BUNDLE: usize = 2;
/// A request that runs longer than this releases its permit and continues without one, so that slow
/// peers cannot delay fast ones.
const PERMIT_TIME: Duration = Duration::from_millis(250);
/// Maximum number of concurrent part requests across all fetches that have had a timeout. If this
/// node's own link is slow, a few requests can succeed where many would all time out. If the peer
/// is slow, it delays only other slow fetches.
const SLOW_PARTS: usize = 4;
const RETRIES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(25))
    .with_max_delay(Duration::from_millis(500))
    .without_max_times();

/// A bundle to fetch: the reference from an item, and the limits that the bundle must satisfy.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wanted {
    pub(crate) peer: Hotkey,
    pub(crate) digest: Digest,
    pub(crate) size: u64,
    pub(crate) count: usize,
    /// Maximum size of one payload, in bytes.
    pub(crate) limit: usize,
    /// Maximum number of bytes that the bundle may occupy in the spool.
    pub(crate) allowance: u64,
    pub(crate) deadline: Instant,
}

/// Why a bundle was not fetched.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FetchError {
    #[error("the bundle was not served in time: {0}")]
    Late(String),
    #[error("the bundle does not match its digest")]
    Mismatch,
    #[error("the bundle breaks the subnet's limits")]
    Malformed,
    #[error("the bundle cannot be stored: {0}")]
    Spool(#[from] SpoolError),
}

/// Fetches bundles from peers. Clones share the concurrency limits.
#[derive(Clone, Debug)]
pub(crate) struct Fetcher {
    network: Network,
    spool: Spool,
    permits: Arc<Semaphore>,
    slow_lane: Arc<Semaphore>,
}

impl Fetcher {
    pub(crate) fn new(network: Network, spool: Spool) -> Self {
        let [permits, slow_lane] = [PARTS, SLOW_PARTS].map(|parts| Arc::new(Semaphore::new(parts)));
        Self { network, spool, permits, slow_lane }
    }

    pub(crate) async fn fetch(&self, wanted: Wanted) -> Result<Bundle, FetchError> {
        self.fetch_starting_by(wanted, wanted.deadline).await
    }

    /// Like [`Self::fetch`], but gives up unless the first part has arrived by `start`.
    pub(crate) async fn fetch_starting_by(
        &self,
        wanted: Wanted,
        start: Instant,
    ) -> Result<Bundle, FetchError> {
        if wanted.size > wanted.allowance {
            return Err(SpoolError::Quota(wanted.allowance).into());
        }

        let slow = &AtomicBool::new(false);
        let first = self.part(Wanted { deadline: start, ..wanted }, 0, slow).await?;
        let index = BundleIndex::from_bytes(&first.index).map_err(|_| FetchError::Mismatch)?;
        if index.digest() != wanted.digest || index.size() as u64 != wanted.size {
            return Err(FetchError::Mismatch);
        }
        if index.count() != wanted.count || index.largest() > wanted.limit {
            return Err(FetchError::Malformed);
        }

        // The index matches the digest, so each part can be verified before it is stored.
        let offsets = (BUNDLE_PART_BYTES..index.size()).step_by(BUNDLE_PART_BYTES);
        let rest = stream::iter(offsets)
            .map(|offset| self.part(wanted, offset, slow))
            .buffered(PARTS_PER_BUNDLE);
        let mut parts = stream::iter([Ok(first)]).chain(rest).enumerate();
        let mut body = self.spool.body(wanted.allowance);
        while let Some((number, part)) = parts.next().await {
            let bytes = part?.bytes;
            if !index.verifies(number * BUNDLE_PART_BYTES, &bytes) {
                return Err(FetchError::Mismatch);
            }
            metrics::counter!("ganglion_bundle_bytes_total", "direction" => "received")
                .increment(bytes.len() as u64);
            body.append(bytes).await?;
        }
        Ok(Bundle { index, body })
    }

    async fn part(
        &self,
        wanted: Wanted,
        offset: usize,
        slow: &AtomicBool,
    ) -> Result<proto::BundlePart, FetchError> {
        let attempt = || async move {
            let pending =
                timeout_at(wanted.deadline, self.ask(wanted, offset, slow.load(Ordering::Relaxed)));
            let response = pending.await.unwrap_or(Err(RequestError::TimedOut));
            slow.fetch_or(matches!(response, Err(RequestError::TimedOut)), Ordering::Relaxed);
            response
        };
        let mut reason = None;
        let response = attempt.retry(RETRIES).adjust(|error, pause| {
            // The deadline cuts off the last attempt, so the previous error is more informative.
            if reason.is_none() || !matches!(error, RequestError::TimedOut) {
                reason = Some(printable(error.to_string().as_bytes(), 120));
            }
            pause.filter(|pause| Instant::now() + *pause < wanted.deadline)
        });
        match response.await {
            Ok(proto::response::Response::Bundle(part)) => Ok(part),
            Ok(_) => Err(FetchError::Mismatch),
            Err(_) => {
                let reason = reason.unwrap_or_default();
                let size = wanted.size;
                Err(FetchError::Late(format!("{reason}, after {offset} of {size} bytes")))
            }
        }
    }

    async fn ask(
        &self,
        wanted: Wanted,
        offset: usize,
        slow: bool,
    ) -> Result<proto::response::Response, RequestError> {
        let digest = wanted.digest.as_bytes().to_vec();
        let request = proto::BundleRequest { digest, offset: offset as u64 };
        let request = proto::Request { request: Some(proto::request::Request::Bundle(request)) };
        let _lane = if slow { wait_for_turn(&self.slow_lane, wanted.deadline).await } else { None };
        let permit = wait_for_turn(&self.permits, wanted.deadline).await;
        let left = wanted.deadline.saturating_duration_since(Instant::now());
        let mut pending = std::pin::pin!(self.network.ask(wanted.peer, request, left));
        let within_permit = timeout(PERMIT_TIME, &mut pending).await;
        drop(permit);
        let response = match within_permit {
            Ok(response) => response,
            Err(_) => pending.await,
        };
        response?.response.ok_or(RequestError::Malformed)
    }
}

/// Waits for a permit, but only for a quarter of the time until `deadline`. Enough stalling peers
/// could otherwise hold the permits in turn until a short deadline has passed.
async fn wait_for_turn(permits: &Semaphore, deadline: Instant) -> Option<SemaphorePermit<'_>> {
    let left = deadline.saturating_duration_since(Instant::now());
    timeout(left / 4, permits.acquire()).await.ok()?.ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_request_keeps_most_of_its_time_while_others_hold_all_permits() {
        let permits = Semaphore::new(1);
        let start = Instant::now();
        let deadline = start + Duration::from_secs(1);
        let stalling = wait_for_turn(&permits, deadline).await;
        assert!(stalling.is_some());
        let turn =
            timeout_at(start + Duration::from_millis(500), wait_for_turn(&permits, deadline)).await;
        assert!(turn.unwrap().is_none());
    }
}

//! Paces the requests to an endpoint once it has reported a rate limit.
//!
//! Requests are not delayed until one is refused. From then on they are spaced, and a refused
//! request is repeated, so that an operation of several requests never has to start over. The
//! spacing grows with further refusals and shrinks while there are none.
//!
//! An endpoint refuses a request with HTTP status 429 or a `Retry-After`, with a JSON-RPC error
//! whose code or message names a rate limit, or by closing a WebSocket during a request. Requests
//! are then 1.05 s apart. Each further refused request adds a quarter, up to 4 s; accepted requests
//! undo that, and 32 in a row halve the spacing. A refused request is repeated after growing
//! pauses, at least `Retry-After`, for 30 s by a node and for 120 s by `verify` and
//! `anchor deploy`.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// Interval between requests after the first refusal: the strictest common limit of one per second,
/// plus a margin.
const SPACING: Duration = Duration::from_millis(1_050);
/// Maximum interval between requests and retries, unless the endpoint asks for a longer pause.
const SPACING_MAX: Duration = Duration::from_secs(4);
/// Throttling ends when the interval falls below this value.
const SPACING_MIN: Duration = Duration::from_millis(100);
/// Number of consecutive successful requests after which the interval is halved.
const PROBE_AFTER: u32 = 32;
/// Longest `Retry-After` that is honoured.
const PAUSE_MAX: Duration = Duration::from_secs(300);

/// Returns whether a JSON-RPC error code or message reports a rate limit. No standard exists.
pub(crate) fn is_rate_limit(code: i64, message: &str) -> bool {
    const PHRASES: [&str; 15] = [
        "rate limit",
        "ratelimit",
        "rate exceeded",
        "too many requests",
        "too many calls",
        "too frequent",
        "request limit",
        "request rate",
        "request count",
        "requests per",
        "per second",
        "compute units",
        "throughput",
        "throttl",
        "slow down",
    ];
    let message = message.to_lowercase().replace(['-', '_'], " ");
    // polkadot-sdk uses -32999.
    matches!(code, 429 | -32_029 | -32_429 | -32_999)
        || PHRASES.iter().any(|phrase| message.contains(phrase))
}

/// An adaptive rate limiter for all requests to one endpoint.
#[derive(Debug)]
pub(crate) struct Throttle {
    state: Mutex<State>,
    /// Locked while a request waits, so that requests are sent in arrival order.
    queue: tokio::sync::Mutex<()>,
}

#[derive(Debug)]
struct State {
    /// How long one request may spend on retries.
    retry_timeout: Duration,
    spacing: Duration,
    accepted: u32,
    /// The earliest time for the next request.
    next: Instant,
}

impl State {
    fn accept(&mut self) {
        self.accepted = self.accepted.saturating_add(1);
        if self.spacing > SPACING {
            self.spacing = self.spacing.saturating_sub(self.spacing / 16).max(SPACING);
        } else if self.accepted >= PROBE_AFTER {
            let half = self.spacing / 2;
            self.spacing = if half < SPACING_MIN { Duration::ZERO } else { half };
            self.accepted = 0;
        }
    }

    /// Records a refusal and returns the delay before the retry. `before` counts the request's
    /// earlier refusals.
    fn refuse(&mut self, before: u32, retry_after: Option<Duration>) -> Duration {
        self.accepted = 0;
        if before == 0 {
            self.spacing = widen(self.spacing);
        }
        let pause = (0..before.min(8)).fold(self.spacing, |pause, _| widen(pause));
        // Clients that share a limit must not retry in step.
        let jitter = Duration::from_millis(if before == 0 { 0 } else { fastrand::u64(..500) });
        pause.max(retry_after.unwrap_or_default().min(PAUSE_MAX)).saturating_add(jitter)
    }
}

/// Lengthens `time` by a quarter, within the bounds of the spacing.
fn widen(time: Duration) -> Duration {
    time.saturating_add(time / 4).clamp(SPACING, SPACING_MAX)
}

impl Throttle {
    pub(crate) fn new(retry_timeout: Duration) -> Self {
        let state =
            State { retry_timeout, spacing: Duration::ZERO, accepted: 0, next: Instant::now() };
        Self { state: Mutex::new(state), queue: tokio::sync::Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn set_retry_timeout(&self, retry_timeout: Duration) {
        self.state().retry_timeout = retry_timeout;
    }

    /// Returns whether requests are being throttled.
    pub(crate) fn is_limited(&self) -> bool {
        !self.state().spacing.is_zero()
    }

    /// Starts tracking a request and its retries.
    pub(crate) const fn request(&self) -> ThrottledRequest<'_> {
        ThrottledRequest { throttle: self, refusals: 0, waited: Duration::ZERO }
    }
}

/// One request and its retries.
#[derive(Debug)]
pub(crate) struct ThrottledRequest<'a> {
    throttle: &'a Throttle,
    refusals: u32,
    waited: Duration,
}

impl ThrottledRequest<'_> {
    /// Waits until the request may be sent.
    ///
    /// # Errors
    /// Returns the remaining delay if the endpoint asked for a pause that exceeds the retry
    /// timeout.
    pub(crate) async fn wait_turn(&self) -> Result<(), Duration> {
        let _first = self.throttle.queue.lock().await;
        loop {
            let now = Instant::now();
            let wait = {
                let mut state = self.throttle.state();
                let wait = state.next.saturating_duration_since(now);
                if wait.is_zero() {
                    state.next = now + state.spacing;
                    return Ok(());
                }
                if wait > state.retry_timeout.max(SPACING_MAX) {
                    return Err(wait);
                }
                wait
            };
            tokio::time::sleep(wait).await;
        }
    }

    /// Records a response that was not rate-limited.
    pub(crate) fn accepted(&self) {
        self.throttle.state().accept();
    }

    /// Records a rate-limited response and its `Retry-After` delay. Returns whether to retry.
    pub(crate) fn refused(&mut self, retry_after: Option<Duration>) -> bool {
        let mut state = self.throttle.state();
        let pause = state.refuse(self.refusals, retry_after);
        state.next = state.next.max(Instant::now() + pause);
        self.refusals = self.refusals.saturating_add(1);
        self.waited = self.waited.saturating_add(pause);
        self.waited <= state.retry_timeout
    }

    pub(crate) const fn refusals(&self) -> u32 {
        self.refusals
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn throttling_starts_on_refusal_and_ends_after_successes() {
        let throttle = Throttle::new(Duration::from_secs(30));
        assert!(!throttle.is_limited());
        for _ in 0..20 {
            assert!(throttle.request().refused(None));
        }
        assert_eq!(throttle.state().spacing, SPACING_MAX);
        let accepted = (1..1_000).find(|_| {
            throttle.request().accepted();
            !throttle.is_limited()
        });
        assert_eq!(accepted, Some(4 * PROBE_AFTER));
    }

    #[test]
    fn retries_back_off_and_end() {
        let throttle = Throttle::new(Duration::from_secs(30));
        let mut request = throttle.request();
        let retries = (0..100).take_while(|_| request.refused(None)).count();
        assert!((8..=11).contains(&retries), "{retries}");
        assert_eq!(throttle.state().spacing, SPACING, "one request widens the spacing once");
    }

    #[tokio::test]
    async fn a_long_pause_is_reported_to_every_caller_instead_of_being_waited_for() {
        let throttle = Throttle::new(Duration::from_secs(5));
        assert!(!throttle.request().refused(Some(Duration::MAX)));
        assert!(throttle.request().wait_turn().await.is_err_and(|wait| wait <= PAUSE_MAX));
    }

    #[test]
    fn distinguishes_rate_limits_from_other_limits() {
        for (code, message, limited) in [
            (-32_005, "project ID request rate exceeded", true),
            (-32_007, "15/second request limit reached", true),
            (-32_000, "You are being Rate-Limited", true),
            (-32_999, "", true),
            (429, "", true),
            (-32_005, "query returned more than 10000 results", false),
            (-32_000, "exceeds block gas limit", false),
            (4_003, "State already discarded", false),
        ] {
            assert_eq!(is_rate_limit(code, message), limited, "{message}");
        }
    }
}

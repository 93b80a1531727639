//! The metrics of the gateway and of a miner's calls.

use metrics::{counter, gauge};

use crate::wire::Failure;

pub(crate) const REQUESTS: &str = "ganglion_gateway_requests_total";
pub(crate) const ACTIVE: &str = "ganglion_gateway_active_calls";
pub(crate) const QUEUED: &str = "ganglion_gateway_queued_calls";
pub(crate) const FIRST_TOKEN: &str = "ganglion_gateway_first_token_seconds";
pub(crate) const TOKENS: &str = "ganglion_gateway_tokens_total";
const FAILURES: &str = "ganglion_gateway_miner_failures_total";
const MINER_CALLS: &str = "ganglion_miner_calls_total";
pub(crate) const MINER_ACTIVE: &str = "ganglion_miner_active_calls";
pub(crate) const MINER_CAPACITY: &str = "ganglion_miner_call_capacity";
const PROBES: &str = "ganglion_probes_total";
const AUDITED: &str = "ganglion_audited_calls_total";

/// Values of the `route` label.
pub const ROUTES: [&str; 6] =
    ["chat", "completions", "embeddings", "responses", "models", "messages"];
/// Values of the `result` label for gateway requests.
pub const RESULTS: [&str; 7] =
    ["ok", "invalid", "unauthorized", "rate_limited", "busy", "failed", "cancelled"];
/// Values of the `reason` label for failed attempts at a miner.
pub const REASONS: [&str; 8] =
    ["busy", "unreachable", "not_ready", "failed", "stalled", "protocol", "receipt", "invalid"];
/// Values of the `result` label for calls that a miner serves.
pub const MINER_RESULTS: [&str; 5] = ["ok", "busy", "invalid", "failed", "cancelled"];
/// Values of the `source` label: the validator's own node, or an audit gateway.
pub const SOURCES: [&str; 2] = ["own", "audit"];
/// Values of the `result` label for probes. `excused` means that load from other callers may have
/// caused the failure.
pub const PROBE_RESULTS: [&str; 5] = ["passed", "rejected", "unserved", "skipped", "excused"];
/// Values of the `result` label for audited calls. A served call is counted again if it is
/// verified.
pub const AUDIT_RESULTS: [&str; 6] =
    ["served", "unserved", "excused", "passed", "rejected", "unverifiable"];

/// Initialises every series to 0. Call this once, after the recorder is installed.
pub fn begin() {
    for route in ROUTES {
        for result in RESULTS {
            counter!(REQUESTS, "route" => route, "result" => result).increment(0);
        }
    }
    for source in SOURCES {
        for result in PROBE_RESULTS {
            counter!(PROBES, "source" => source, "result" => result).increment(0);
        }
    }
    for source in SOURCES {
        for result in AUDIT_RESULTS {
            counter!(AUDITED, "source" => source, "result" => result).increment(0);
        }
    }

    for reason in REASONS {
        counter!(FAILURES, "reason" => reason).increment(0);
    }
    for result in MINER_RESULTS {
        counter!(MINER_CALLS, "result" => result).increment(0);
    }
    for kind in ["prompt", "completion"] {
        counter!(TOKENS, "kind" => kind).increment(0);
    }
    for name in [ACTIVE, QUEUED, MINER_ACTIVE, MINER_CAPACITY] {
        gauge!(name).set(0.0);
    }
}

pub(crate) fn miner_failed(failure: Failure) {
    let reason = match failure {
        Failure::Overloaded | Failure::NoCopies => return,
        Failure::Busy => "busy",
        Failure::Unreachable | Failure::Unsupported | Failure::Disconnected => "unreachable",
        Failure::NotReady | Failure::NoWorker => "not_ready",
        Failure::Failed | Failure::Declined | Failure::Throttled | Failure::TooLarge => "failed",
        Failure::Stalled | Failure::Timeout => "stalled",
        Failure::Protocol => "protocol",
        Failure::Receipt => "receipt",
        Failure::Invalid | Failure::ContextLength => "invalid",
    };
    counter!(FAILURES, "reason" => reason).increment(1);
}

/// Counts a finished call on the miner's side.
pub fn miner_call_ended(result: Result<(), Failure>) {
    let result = match result {
        Ok(()) => "ok",
        Err(Failure::Busy | Failure::Throttled | Failure::NoCopies) => "busy",
        Err(Failure::Invalid | Failure::ContextLength | Failure::Declined | Failure::NoWorker) => {
            "invalid"
        }
        Err(Failure::Disconnected) => "cancelled",
        Err(_) => "failed",
    };
    counter!(MINER_CALLS, "result" => result).increment(1);
}

/// Counts a validator's probe; see [`SOURCES`] and [`PROBE_RESULTS`].
pub fn probe_ended(source: &'static str, result: &'static str) {
    counter!(PROBES, "source" => source, "result" => result).increment(1);
}

/// Counts a user's call that a validator has audited; see [`SOURCES`] and [`AUDIT_RESULTS`].
pub fn call_audited(source: &'static str, result: &'static str) {
    counter!(AUDITED, "source" => source, "result" => result).increment(1);
}

/// Adds one to a gauge until it is dropped.
#[derive(Debug)]
pub(crate) struct GaugeGuard(metrics::Gauge);

impl GaugeGuard {
    pub(crate) fn new(name: &'static str) -> Self {
        let gauge = gauge!(name);
        gauge.increment(1.0);
        Self(gauge)
    }
}

impl Drop for GaugeGuard {
    fn drop(&mut self) {
        self.0.decrement(1.0);
    }
}

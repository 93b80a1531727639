//! What a validator remembers about its scorer's own behaviour, so that no miner is blamed for it.
//!
//! If the scorer's own failures void rounds in a row, the answers per call and the calls in flight
//! are halved for 128 epochs. If it fails on a missing answer, missing answers are left out of
//! calls for 1,024 epochs.

use serde::{Deserialize, Serialize};

use crate::round::triage::plan::PlannedCall;

/// After this many epochs without an unexplained failure, the scorer is taken to be reliable again.
const UNEXPLAINED_MEMORY_EPOCHS: u64 = 128;
/// The most unexplained failures that are counted. Each makes a search longer, so a limit keeps a
/// culprit from hiding behind an unreliable scorer for ever.
const MAX_UNEXPLAINED_FAILURES: usize = 4;
/// The longest extra time for a scorer that loads its model in its first call. A hang in a new
/// process is noticed that much later.
const MAX_WARM_UP_MS: u64 = 30_000;
/// The extra time is this many times the measured one, because loads vary.
pub(super) const WARM_UP_MARGIN: u64 = 2;

/// The scorer's recent crashes and stalls that no answer explains.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct UnexplainedFailures {
    /// A suspect must fail this many more times before it is blamed, since a scorer that fails at
    /// random can imitate a culprit.
    #[serde(rename = "failures")]
    pub(crate) count: usize,
    /// Limits the answers in one call, for a scorer that runs out of memory on large calls.
    #[serde(rename = "answers_max")]
    max_answers_per_call: Option<usize>,
    /// Limits the calls in flight, for the same reason.
    #[serde(rename = "calls_max")]
    max_concurrent_calls: Option<usize>,
    /// The epoch in which all of this is forgotten.
    #[serde(rename = "until")]
    expires_at: u64,
}

impl UnexplainedFailures {
    pub(crate) fn count_failure(&mut self, epoch: u64) {
        self.count = self.count.saturating_add(1).min(MAX_UNEXPLAINED_FAILURES);
        self.expires_at = epoch.saturating_add(UNEXPLAINED_MEMORY_EPOCHS);
    }

    pub(super) fn forget_if_expired(&mut self, epoch: u64) {
        if epoch >= self.expires_at {
            *self = Self::default();
        }
    }

    /// Limits later calls to half the size, and half the number, of those that failed together.
    pub(crate) fn halve_calls(&mut self, failed: &[PlannedCall]) {
        let Some(largest) = failed.iter().map(|call| call.miners.len()).max() else { return };
        self.max_answers_per_call = Some(largest.div_ceil(2));
        self.max_concurrent_calls = Some(failed.len().div_ceil(2));
    }

    pub(crate) const fn lift_call_limits(&mut self) {
        self.max_answers_per_call = None;
        self.max_concurrent_calls = None;
    }

    pub(crate) fn answers_limit(&self) -> usize {
        self.max_answers_per_call.unwrap_or(usize::MAX)
    }

    pub(crate) fn concurrency_limit(&self) -> usize {
        self.max_concurrent_calls.unwrap_or(usize::MAX).max(1)
    }
}

/// The extra time that calls get until an answer has earned in their process.
///
/// A scorer may load its model in its first real call. Without extra time, that call would stall,
/// the restart would discard the model, and the scorer would never score. The extra time starts at
/// 0. If the scorer stalls in a way that looks like such a load, it gets [`MAX_WARM_UP_MS`] in order
/// to measure the load, and from then on [`WARM_UP_MARGIN`] times what it needed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct WarmUp {
    /// The extra time that follows from the last measurement.
    #[serde(rename = "measured_ms")]
    allowance_ms: u64,
    /// Whether calls get the longest extra time, until an answer earns or a replay stalls anyway.
    #[serde(rename = "is_on_trial")]
    pub(crate) is_measuring: bool,
}

impl WarmUp {
    pub(crate) const fn extra_ms(self) -> u64 {
        if self.is_measuring { MAX_WARM_UP_MS } else { self.allowance_ms }
    }

    /// Takes a process's longest call up to its first score. The allowance can rise only while it
    /// is being measured, so that slow answers cannot stretch it.
    pub(crate) fn measure(&mut self, took_ms: u64) {
        self.allowance_ms = self.extra_ms().min(took_ms.saturating_mul(WARM_UP_MARGIN));
        self.is_measuring = false;
    }
}

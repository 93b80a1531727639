//! The watcher's further rules for a sandbox with a GPU, which may share and pin memory, and write
//! to its own `/proc`.

use std::path::Path;
use std::time::Duration;

use ganglion_base::units::show_bytes;

use super::held_memory::Gauge;
use super::watcher::text;
use crate::error::{Failure, Reason};
use crate::process::wait_until;

/// By how much held memory may take a sandbox over its limit. Without this margin, the gauge's noise
/// would leave it open whether the sandbox that was killed had really been over.
const MARGIN_BYTES: u64 = 128 << 20;
/// The longest wait for the driver to release a dead process's memory.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(10);
const OOM_SCORE: &str = "oom_score_adj";

#[derive(Debug)]
pub(super) struct GpuWatch {
    gauge: Gauge,
    held_at_start: u64,
    oom_score: String,
}

impl GpuWatch {
    /// Takes the baselines. `gate` is the `/proc` directory of the sandbox's only process.
    pub(super) fn new(gate: &Path) -> Self {
        let gauge = Gauge::narrowest();
        Self { held_at_start: gauge.read(), gauge, oom_score: text(&gate.join(OOM_SCORE)) }
    }

    /// Returns how much more memory is held than at the start, besides the sandbox's `scratch` bytes.
    pub(super) fn held(&self, scratch: u64) -> u64 {
        self.gauge.read().saturating_sub(self.held_at_start + scratch)
    }

    /// Fails a process that could make the kernel kill the node in its place. Only root could forbid
    /// the change itself.
    pub(super) fn check_oom_score(&self, process: &Path) -> Result<(), Failure> {
        let score = text(&process.join(OOM_SCORE));
        if score.is_empty() || score == self.oom_score {
            return Ok(());
        }
        Err(Failure::new(Reason::Memory, format!("it changed its {OOM_SCORE}")))
    }

    /// Fails and kills a sandbox whose `own` and `held` memory are together over `limit`.
    pub(super) fn check_memory(
        &self,
        (own, held): (u64, u64),
        limit: u64,
        kill: impl FnOnce(),
        scratch: impl Fn() -> u64,
    ) -> Result<(), Failure> {
        if own + held <= limit + MARGIN_BYTES {
            return Ok(());
        }
        kill();
        let mut was_its_own = false;
        wait_until(RELEASE_TIMEOUT, || {
            was_its_own = own + held.saturating_sub(self.held(scratch())) > limit;
            was_its_own
        });

        let limit = show_bytes(limit);
        let message = if was_its_own {
            format!("it exceeded the limit of {limit} of memory, with its pinned and shared memory")
        } else {
            format!(
                "it or another program pinned or shared {} of memory, which exceeds the limit of {limit}",
                show_bytes(held)
            )
        };
        Err(Failure { is_doubtful: !was_its_own, ..Failure::new(Reason::Memory, message) })
    }
}

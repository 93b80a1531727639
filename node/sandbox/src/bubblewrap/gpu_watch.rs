//! The watcher's further rules for a sandbox with a GPU, which may share and pin memory, and write
//! to its own `/proc`.

use std::path::Path;
use std::time::Duration;

use ganglion_base::units::show_bytes;

use super::held_memory::{Gauge, is_memory_short};
use super::watcher::text;
use crate::error::{Failure, Reason};
use crate::process::wait_until;

/// By how much held memory may take a sandbox over its limit. Without this margin, the gauge's noise
/// would leave it open whether the sandbox that was killed had really been over.
const MARGIN_BYTES: u64 = 128 << 20;
/// An excess must last for this many further samples, because private pages that are being freed look
/// like held ones for a moment.
const CONFIRMATIONS: u32 = 4;
const CONFIRMATION_PAUSE: Duration = Duration::from_millis(15);
/// The longest wait for the driver to release a dead process's memory.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(10);
const OOM_SCORE: &str = "oom_score_adj";

/// What these rules need from a running sandbox.
pub(super) trait Confined {
    /// Returns an upper bound of its processes' private memory.
    fn private_bytes(&self) -> u64;
    fn scratch_bytes(&self) -> u64;
    fn kill(&self);
}

/// A gauge, with its reading from before the submission ran.
#[derive(Debug)]
struct Growth {
    gauge: Gauge,
    at_start: u64,
}

impl Growth {
    fn of(gauge: Gauge) -> Self {
        Self { at_start: gauge.read(), gauge }
    }

    /// Returns how much more memory is held than at the start, besides the sandbox's scratch space.
    fn held(&self, sandbox: &impl Confined) -> u64 {
        self.gauge.read().saturating_sub(self.at_start + sandbox.scratch_bytes())
    }

    /// Returns the sandbox's private memory, which is at most `own`, and the held memory. Pages that are
    /// unmapped between the readings must not count as both.
    fn sample(&self, sandbox: &impl Confined, own: u64) -> (u64, u64) {
        let before = sandbox.private_bytes();
        let held = self.held(sandbox);
        (own.min(before).min(sandbox.private_bytes()), held)
    }

    /// Returns the sandbox's memory, or kills it if that is over `limit`.
    fn check(&self, sandbox: &impl Confined, own: u64, limit: u64) -> Result<u64, Failure> {
        let mut sample = self.sample(sandbox, own);
        let is_over = |(own, held): (u64, u64)| own + held > limit + MARGIN_BYTES;
        for _ in 0..CONFIRMATIONS {
            if !is_over(sample) {
                break;
            }
            ganglion_base::pause(CONFIRMATION_PAUSE);
            sample = self.sample(sandbox, own);
        }
        if is_over(sample) {
            Err(self.kill(sandbox, sample, limit))
        } else {
            Ok(sample.0 + sample.1)
        }
    }

    fn kill(&self, sandbox: &impl Confined, (own, held): (u64, u64), limit: u64) -> Failure {
        sandbox.kill();
        let mut was_its_own = false;
        wait_until(RELEASE_TIMEOUT, || {
            was_its_own = own + held.saturating_sub(self.held(sandbox)) > limit;
            was_its_own
        });

        let [limit, held] = [limit, held].map(show_bytes);
        let message = if was_its_own {
            format!("it exceeded the limit of {limit} of memory, with its pinned and shared memory")
        } else {
            format!(
                "it or another program pinned or shared {held}, beyond the limit of {limit} of memory"
            )
        };
        Failure { is_doubtful: !was_its_own, ..Failure::new(Reason::Memory, message) }
    }
}

#[derive(Debug)]
pub(super) struct GpuWatch {
    narrowest: Growth,
    machine: Growth,
    oom_score: String,
}

impl GpuWatch {
    /// Takes the baselines. `gate` is the `/proc` directory of the sandbox's only process.
    pub(super) fn new(gate: &Path) -> Self {
        Self {
            narrowest: Growth::of(Gauge::narrowest()),
            machine: Growth::of(Gauge::machine()),
            oom_score: text(&gate.join(OOM_SCORE)),
        }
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

    /// Returns the memory of a sandbox whose processes have `own` bytes, or kills it if that is over
    /// `limit`.
    pub(super) fn check_memory(
        &self,
        sandbox: &impl Confined,
        own: u64,
        limit: u64,
    ) -> Result<u64, Failure> {
        // No control group is charged for pages that the driver allocates itself. The machine's figures
        // have them, but also other tenants' memory, so they count only as a last resort.
        if is_memory_short() {
            self.machine.check(sandbox, own, limit)?;
        }
        self.narrowest.check(sandbox, own, limit)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    const GIB: u64 = 1 << 30;

    /// A sandbox in a control group, whose held memory follows a script with one value for each sample.
    struct Scripted {
        group: tempfile::TempDir,
        held: Vec<u64>,
        readings: Cell<usize>,
    }

    impl Scripted {
        fn hold(&self, bytes: u64) {
            std::fs::write(self.group.path().join("memory.current"), bytes.to_string()).unwrap();
        }
    }

    impl Confined for Scripted {
        fn private_bytes(&self) -> u64 {
            let sample = self.readings.replace(self.readings.get() + 1) / 2;
            self.hold(self.held[sample.min(self.held.len() - 1)]);
            GIB
        }

        fn scratch_bytes(&self) -> u64 {
            0
        }

        fn kill(&self) {
            self.hold(0);
        }
    }

    fn check(held: &[u64]) -> Result<u64, Failure> {
        let group = tempfile::tempdir().unwrap();
        let growth = Growth::of(Gauge::Group(group.path().into()));
        growth.check(&Scripted { group, held: held.into(), readings: Cell::new(0) }, GIB, GIB)
    }

    #[test]
    fn pages_that_are_being_freed_do_not_fail_a_submission() {
        assert_eq!(check(&[GIB, GIB, 0]), Ok(GIB));
    }

    #[test]
    fn a_lasting_excess_that_the_kill_releases_is_the_submissions() {
        let failure = check(&[GIB]).unwrap_err();
        assert!(failure.reason == Reason::Memory && !failure.is_doubtful, "{failure:?}");
    }
}

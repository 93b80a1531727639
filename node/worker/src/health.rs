//! Schedules a worker's health checks and acts on their results.
//!
//! Only an idle worker is checked, so that load is never mistaken for a fault. A failed check is
//! repeated while external calls wait, and three failures in a row are reported. A worker that
//! stays unhealthy is restarted, with exponential backoff.

use std::time::Duration;

use tokio::time::Instant;

use crate::handle::WorkerHandle;
use crate::protocol::{Caller, Health};

/// Number of consecutive failed checks after which the worker counts as unhealthy.
const FAILURE_THRESHOLD: u32 = 3;
/// Initial and maximum time for which a worker may stay unhealthy before a restart, in check
/// intervals.
const RESTART_AFTER_MIN: u32 = 3;
const RESTART_AFTER_MAX: u32 = 180;
/// Check intervals of good health after which the restart backoff is reset.
const FORGET_AFTER: u32 = 720;
/// The pause after a check is at least this multiple of its duration, which limits checks to about
/// 5 % of the worker's time.
const PAUSE_FACTOR: u32 = 20;

/// A worker's health history, kept across restarts.
#[derive(Debug, Default)]
pub(crate) struct HealthRecord {
    /// Interval between checks; `None` disables them.
    pub(crate) every: Option<Duration>,
    /// Whether the program failed during its first health check, and is therefore not checked
    /// again.
    pub(crate) crashes_on_check: bool,
    /// Duration of the last check; `None` if the program has never sent a valid reply.
    pub(crate) took: Option<Duration>,
    /// Why the worker is unhealthy. Cleared by the next successful check.
    pub(crate) fault: Option<String>,
    /// Why the worker's model server is unusable.
    server_fault: Option<String>,
    /// Number of consecutive restarts for bad health, and the hotkey of the caller suspected of
    /// causing the last one.
    restarts: u32,
    last_culprit: Option<String>,
}

impl HealthRecord {
    /// Clears the history of the previous program.
    pub(crate) fn reset(&mut self) {
        let server_fault = self.server_fault.take();
        *self = Self { every: self.every, server_fault, ..Self::default() };
    }

    /// Records a restart. Returns whether the same caller was also the suspect of the previous one.
    pub(crate) fn restarted(&mut self, culprit: Option<&Caller>) -> bool {
        self.restarts = self.restarts.saturating_add(1);
        // Unregistered callers count as one, since new keys cost nothing.
        let key = culprit.map(|caller| caller.uid.map_or_default(|_| caller.hotkey.clone()));
        std::mem::replace(&mut self.last_culprit, key) == self.last_culprit && culprit.is_some()
    }
}

/// The health check state of one process.
#[derive(Debug)]
pub(crate) struct HealthChecks {
    /// When the next check is due; `None` if the worker does not implement `health`.
    pub(crate) due: Option<Instant>,
    /// Whether the process has replied to a check.
    pub(crate) has_answered: bool,
    /// When the process began to load its model.
    loading_since: Instant,
    /// Time of the first successful check.
    healthy_since: Option<Instant>,
    failures: u32,
    first_failure: Instant,
    /// The first external caller whose call failed since the last successful check.
    pub(crate) culprit: Option<Caller>,
}

impl HealthChecks {
    pub(crate) const fn new(now: Instant) -> Self {
        Self {
            due: Some(now),
            has_answered: false,
            loading_since: now,
            healthy_since: None,
            failures: 0,
            first_failure: now,
            culprit: None,
        }
    }

    /// Returns whether the last check failed, so that the next one has to confirm it.
    pub(crate) const fn is_confirming(&self) -> bool {
        self.failures > 0
    }

    /// Records the reply to a check that lasted `took`, and returns whether the worker must be
    /// restarted.
    ///
    /// A failure that overlapped other calls only triggers another check. A worker that has never
    /// been healthy gets `startup` to finish loading.
    pub(crate) fn answered(
        &mut self,
        record: &mut HealthRecord,
        (health, has_overlap): (Health, bool),
        (now, took): (Instant, Duration),
        startup: Duration,
    ) -> bool {
        let every = record.every.unwrap_or_default();
        let pause = if health.ok { every.max(took * PAUSE_FACTOR) } else { (every / 5).max(took) };
        self.due = Some(now + pause);
        record.took = Some(took);
        self.has_answered = true;

        if health.ok {
            self.failures = 0;
            self.culprit = None;
            record.fault = None;
            if now - *self.healthy_since.get_or_insert(now) > every * FORGET_AFTER {
                record.restarts = 0;
                record.last_culprit = None;
            }
            return false;
        }

        if self.failures == 0 {
            self.first_failure = now;
        } else if has_overlap {
            return false;
        }
        self.failures = self.failures.saturating_add(1);
        if self.failures < FAILURE_THRESHOLD {
            return false;
        }

        let detail = health.message.map_or_default(|message| format!(": {message}"));
        record.fault = Some(format!("its health check fails{detail}"));
        let restart_after =
            every * (RESTART_AFTER_MIN << record.restarts.min(16)).min(RESTART_AFTER_MAX);
        now - self.first_failure >= restart_after
            && (self.healthy_since.is_some() || now - self.loading_since >= startup)
    }
}

impl WorkerHandle {
    /// Enables health checks at this interval. A worker that stays unhealthy is restarted.
    pub fn watch_health(&self, every: Duration) {
        self.link().health().every = Some(every);
        self.link().queue.wake();
        self.other_tracks().iter().for_each(|other| other.watch_health(every));
    }

    /// Returns why the worker or its model server is unhealthy. The worker may still accept calls.
    pub fn fault(&self) -> Option<String> {
        let of_other = self.other_tracks().iter().find_map(|other| {
            Some(format!("track {}: {}", other.track()?, other.fault().or(other.start_failure())?))
        });
        let record = self.link().health();
        record.server_fault.clone().or_else(|| record.fault.clone()).or(of_other)
    }

    /// Records why the worker's model server is unusable; `None` clears the fault. This never
    /// restarts the worker.
    pub fn set_server_fault(&self, fault: Option<String>) {
        self.link().health().server_fault = fault;
    }

    /// Returns whether the worker has no call in flight.
    pub fn is_idle(&self) -> bool {
        self.link().status().in_flight == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);
    const STARTUP: Duration = Duration::from_secs(900);

    fn record() -> HealthRecord {
        HealthRecord { every: Some(5 * SECOND), ..HealthRecord::default() }
    }

    /// Passes `good` checks and fails all later ones. Returns the seconds from the first failure to
    /// the restart.
    fn seconds_to_restart(record: &mut HealthRecord, good: usize) -> u64 {
        let mut checks = HealthChecks::new(Instant::now());
        let mut first_bad = None;
        for ok in (0..10_000).map(|index| index < good) {
            let now = checks.due.unwrap();
            let health = Health { ok, message: None };
            first_bad = first_bad.or((!ok).then_some(now));
            if checks.answered(record, (health, false), (now, Duration::ZERO), STARTUP) {
                record.restarted(None);
                return (now - first_bad.unwrap()).as_secs();
            }
        }
        panic!("never restarted");
    }

    #[test]
    fn restarts_back_off_until_the_worker_is_healthy_for_an_hour() {
        let mut record = record();
        let waits = [1, 1, 1, 1, 1, 1, 1, 1, 800].map(|good| seconds_to_restart(&mut record, good));
        assert_eq!(waits, [15, 30, 60, 120, 240, 480, 900, 900, 15]);
    }

    #[test]
    fn a_worker_that_was_never_healthy_gets_its_startup_time() {
        assert_eq!(seconds_to_restart(&mut record(), 0), STARTUP.as_secs());
    }

    #[test]
    fn failed_checks_that_overlap_other_calls_are_not_reported() {
        let mut record = record();
        let mut checks = HealthChecks::new(Instant::now());
        for _ in 0..2_000 {
            let now = checks.due.unwrap();
            let health = Health { ok: false, message: None };
            assert!(!checks.answered(&mut record, (health, true), (now, SECOND), STARTUP));
        }
        assert_eq!(record.fault, None);
    }

    #[test]
    fn a_caller_is_blamed_only_for_two_restarts_in_a_row() {
        let caller =
            |hotkey: &str, uid| Caller { hotkey: hotkey.into(), uid, stake: 0, permit: false };
        let callers = [("a", Some(1)), ("b", Some(2)), ("b", Some(2)), ("c", None), ("d", None)];
        let mut record = record();
        let blamed = callers.map(|(hotkey, uid)| record.restarted(Some(&caller(hotkey, uid))));
        assert_eq!(blamed, [false, false, true, false, true]);
        assert!(!record.restarted(None) && !record.restarted(None));
    }
}

//! Measures the time that this node loses to its disk and its processor, and names the cause.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use ganglion_base::units::show_seconds;
use ganglion_subnet::{Lag, LagCause, Schedule, Stall, Stalls};

use crate::status::notices::Level;
use crate::status::view::{STALLED_AFTER, View};

/// The code of the notice, and the cause in round reports.
pub const LAGGING: &str = "lagging";

/// Maximum number of stalls that wait for the driver.
const UNREAD_MAX: usize = 256;
/// The notice considers two epoch lengths, and at least this time.
const RECENT_MS: u64 = 20_000;
/// Shorter syncs, and fewer pauses, are too common for a notice even if epochs are very short.
const NOTICED_SYNC_MS: u64 = 100;
const NOTICED_PAUSE_MS: u64 = 2_000;

/// The stalls of this process.
#[derive(Clone, Debug, Default)]
pub struct LagMeter {
    inner: Arc<Mutex<Measured>>,
    scorer_calls: Arc<AtomicUsize>,
}

#[derive(Debug, Default)]
struct Measured {
    recent: Stalls,
    unread: Vec<Stall>,
    /// When the thread that looks for pauses should wake next.
    tick_due: Option<u64>,
    margin_ms: u64,
    epoch_ms: u64,
    /// The time of the last tick.
    now: u64,
    /// When the driver's current write to the store began.
    writing_since: Option<Instant>,
}

/// Marks the driver as writing to the store until it is dropped.
#[derive(Debug)]
pub struct StoreWrite(LagMeter);

impl Drop for StoreWrite {
    fn drop(&mut self) {
        self.0.lock().writing_since = None;
    }
}

/// Marks the scorer as busy until it is dropped.
#[derive(Debug)]
pub struct ScorerCall(Arc<AtomicUsize>);

impl Drop for ScorerCall {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Measured {
    fn add(&mut self, stall: Stall) {
        self.recent.add(stall);
        if self.unread.len() < UNREAD_MAX {
            self.unread.push(stall);
        }
    }

    fn latest(&self) -> Lag {
        self.recent.since(self.now.saturating_sub(RECENT_MS.max(2 * self.epoch_ms)))
    }
}

impl LagMeter {
    fn lock(&self) -> MutexGuard<'_, Measured> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes a call to the scorer. Its answers may use up a container's share of the processor, and
    /// the short pauses that follow must not let a miner void a round.
    #[must_use]
    pub fn scorer_call(&self) -> ScorerCall {
        self.scorer_calls.fetch_add(1, Ordering::Relaxed);
        ScorerCall(Arc::clone(&self.scorer_calls))
    }

    /// Notes that the driver writes to the store. A write that never returns would otherwise never
    /// be measured.
    #[must_use]
    pub fn store_write(&self, began: Instant) -> StoreWrite {
        self.lock().writing_since = Some(began);
        StoreWrite(self.clone())
    }

    /// Returns for how long the write that is now under way has lasted, or zero.
    pub(crate) fn blocked(&self) -> Duration {
        self.lock().writing_since.map_or(Duration::ZERO, |began| began.elapsed())
    }

    /// Records the driver's syncs that ended at `now`, and returns all stalls since the last call.
    #[must_use]
    pub fn take(&self, now: u64, syncs: u64, waited: Duration) -> Vec<Stall> {
        let mut measured = self.lock();
        // After a pause, the driver may run before the thread that looks for it.
        self.note_pause(&mut measured, now);
        if syncs > 0 {
            let from = now.saturating_sub(u64::try_from(waited.as_millis()).unwrap_or(u64::MAX));
            measured.add(Stall { cause: LagCause::Disk { syncs }, from, to: now });
        }
        std::mem::take(&mut measured.unread)
    }

    fn note_pause(&self, measured: &mut Measured, now: u64) {
        let is_scoring = self.scorer_calls.load(Ordering::Relaxed) > 0;
        let least = measured.margin_ms / if is_scoring { 2 } else { 10 };
        if let Some(from) = measured.tick_due.filter(|due| now > due + least) {
            measured.tick_due = Some(now);
            measured.add(Stall { cause: LagCause::Pause, from, to: now });
        }
    }

    /// Looks for a pause, and updates the notice and the metric. A thread that does nothing else must
    /// call it again after the returned time.
    pub fn tick(&self, view: &View, now: u64) -> Duration {
        let state = view.state();
        let schedule = Schedule::new(state.timing().epoch_ms, &state.timing().phases);
        let margin_ms = schedule.batches - schedule.commit_deadline;
        let period_ms = (margin_ms / 4).clamp(20, 1_000);

        let mut measured = self.lock();
        self.note_pause(&mut measured, now);
        measured.tick_due = Some(now + period_ms);
        measured.margin_ms = margin_ms;
        measured.epoch_ms = schedule.epoch;
        measured.now = now;
        let last_epoch = measured.recent.since(now.saturating_sub(schedule.epoch));
        let latest = measured.latest();
        drop(measured);

        let blocked = self.blocked();
        view.notices().update("disk_blocked", blocked_notice(blocked));
        let blocked_ms = u64::try_from(blocked.as_millis()).unwrap_or(u64::MAX);
        let disk_ms = last_epoch.disk_ms.saturating_add(blocked_ms).min(schedule.epoch);

        for (cause, ms) in [("disk", disk_ms), ("processor", last_epoch.pause_ms)] {
            metrics::gauge!("ganglion_lag_seconds", "cause" => cause).set(ms as f64 / 1e3);
        }
        let is_noticed = latest.sync_ms() >= NOTICED_SYNC_MS.max(margin_ms / 4)
            || latest.pause_ms >= NOTICED_PAUSE_MS.max(margin_ms);
        let notice = is_noticed.then(|| {
            let (cause, remedy) = describe(&latest);
            let text = format!(
                "This node lags: {cause}. That can cost it rounds and pay, and slow the subnet. {remedy}."
            );
            (Level::Warning, text)
        });
        view.notices().update(LAGGING, notice);
        Duration::from_millis(period_ms)
    }

    /// Ends the search for pauses, until the next tick.
    pub fn stop(&self) {
        self.lock().tick_due = None;
    }

    /// Whether the node has recently lost enough time to explain a round's problems.
    pub(crate) fn is_notable(&self) -> bool {
        let measured = self.lock();
        let lag = measured.recent.since(measured.now.saturating_sub(measured.epoch_ms));
        lag.sync_ms() > measured.margin_ms / 2 || lag.pause_ms > measured.margin_ms / 2
    }

    /// The cause and its remedy, for a round report.
    pub(crate) fn explain(&self) -> String {
        let (cause, remedy) = describe(&self.lock().latest());
        format!("this node lagged: {cause}. {remedy}")
    }
}

/// Returns why the node signs nothing although the driver's last report may say that it does.
#[must_use]
pub fn stall_reason(view: &View) -> Option<&'static str> {
    if view.lag.blocked() >= STALLED_AFTER {
        Some("the disk does not complete a write")
    } else if view.still() >= STALLED_AFTER {
        Some("the node is stalled")
    } else {
        None
    }
}

fn blocked_notice(blocked: Duration) -> Option<(Level, String)> {
    let text = || {
        format!(
            "A write to the data directory's disk has not returned for {} s, so this node signs and \
             follows nothing. It continues by itself once the disk responds. Check the disk, its mount \
             and the kernel's log (`dmesg`).",
            blocked.as_secs()
        )
    };
    (blocked >= STALLED_AFTER).then(|| (Level::Warning, text()))
}

/// Names the larger cause and its remedy. Two syncs come before a round's tasks.
fn describe(lag: &Lag) -> (String, &'static str) {
    if 2 * lag.sync_ms() >= lag.pause_ms {
        let cause =
            format!("its disk is slow, and takes {} for a sync", show_seconds(lag.sync_ms()));
        (cause, "Put the data directory on a local SSD, away from other writers")
    } else {
        let cause = format!("its processor did not run it for {}", show_seconds(lag.pause_ms));
        (cause, "Check the machine's load, its swapping and its CPU limit")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn meter() -> LagMeter {
        let meter = LagMeter::default();
        *meter.lock() = Measured { tick_due: Some(1_000), margin_ms: 500, ..Measured::default() };
        meter
    }

    #[test]
    fn a_pause_counts_once_even_if_the_driver_runs_first() {
        let meter = meter();
        assert_eq!(meter.take(1_040, 0, Duration::ZERO), []);
        let pause = Stall { cause: LagCause::Pause, from: 1_000, to: 3_600 };
        assert_eq!(meter.take(3_600, 0, Duration::ZERO), [pause]);
        assert_eq!(meter.take(3_601, 0, Duration::ZERO), []);
        assert!(
            meter.explain().contains("processor did not run it for 2.6 s"),
            "{}",
            meter.explain()
        );
    }

    #[test]
    fn answers_that_use_up_a_cpu_quota_cause_no_lag() {
        let meter = meter();
        let call = meter.scorer_call();
        assert_eq!(meter.take(1_090, 0, Duration::ZERO), []);
        drop(call);
        assert_eq!(meter.take(1_090, 0, Duration::ZERO).len(), 1);
    }
}

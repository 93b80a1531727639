//! Metrics recorded by the driver.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use ganglion_base::lock;
use ganglion_consensus::agreement::TimerKind;
use ganglion_consensus::ledger::{ResultRow, State};
use ganglion_subnet::{Certified, Disagreement, Phase, Rejection, Spoken, SyncProgress};
use ganglion_types::{Epoch, Hotkey, Role};
use metrics::{counter, gauge, histogram};

use super::marking::MarkingMetrics;
use super::node_status::weight_age;
use super::tally::{OFFENCES, REVEALS, Tally};
use super::{float, float64};

const ITEMS: &str = "ganglion_items_total";
const CLOSING: &str = "ganglion_epoch_closing";
const CERTIFIED: &str = "ganglion_epoch_certified";
const PHASE: &str = "ganglion_epoch_phase";
pub(super) const PHASE_SECONDS: &str = "ganglion_epoch_phase_seconds";
const CERTIFY_SECONDS: &str = "ganglion_epoch_certify_seconds";
const EPOCHS: &str = "ganglion_epochs_certified_total";
const MISSED: &str = "ganglion_epochs_missed_total";
const ROUND: &str = "ganglion_agreement_round";
const ROUNDS: &str = "ganglion_agreement_rounds_total";
const CUT_ITEMS: &str = "ganglion_cut_items";
const CUT_LISTS: &str = "ganglion_cut_lists";
const EXECUTE: &str = "ganglion_execute_seconds";
const STORE_COMMIT: &str = "ganglion_store_commit_seconds";
const STORE_SYNC: &str = "ganglion_store_sync_seconds";
const EMISSION: &str = "ganglion_emission_rao_total";
const PARTICIPANTS: &str = "ganglion_participants";
const INCENTIVE: &str = "ganglion_uid_incentive";
const DIVIDENDS: &str = "ganglion_uid_dividends";
const CONSENSUS: &str = "ganglion_uid_consensus";
const TRUST: &str = "ganglion_uid_validator_trust";
const UID_STAKE: &str = "ganglion_uid_stake_rao";
const WEIGHT_AGE: &str = "ganglion_uid_weight_age_epochs";
const OWN_PAID: &str = "ganglion_own_paid_rao_total";
const SLASHED: &str = "ganglion_slashed_rao_total";
const EQUIVOCATIONS: &str = "ganglion_equivocations_total";
const REVEALED: &str = "ganglion_reveals_total";
const DISAGREEMENTS: &str = "ganglion_root_disagreements_total";
const CLOCK: &str = "ganglion_clock_offset_seconds";
const RECEIVED: &str = "ganglion_agreement_received_total";
const SIGNED: &str = "ganglion_agreement_signed_total";
const TIMEOUTS: &str = "ganglion_agreement_timeouts_total";
const UIDS_LEFT_OUT: &str = "ganglion_uids_left_out";
pub(super) const SYNC_LEFT: &str = "ganglion_sync_epochs_left";
const SYNC_RATE: &str = "ganglion_sync_epochs_per_second";
const SYNC_ETA: &str = "ganglion_sync_eta_seconds";
const SYNC_VERIFIED: &str = "ganglion_sync_epochs_total";
const SCORED: &str = "ganglion_tasks_scored_total";
const VOID: &str = "ganglion_rounds_void_total";

/// The driver's names for the phases of an epoch.
const PHASES: [&str; 5] = ["waiting", "window", "lists", "agreement", "catching_up"];
/// Default limit on the number of uids with per-uid metrics.
pub const UIDS_MAX_DEFAULT: u32 = 256;

/// Initialises the counters to 0, so that they are exported before their first event.
pub(super) fn begin() {
    for name in [EPOCHS, MISSED, ROUNDS, SYNC_VERIFIED, SCORED, VOID, OWN_PAID] {
        counter!(name).increment(0);
    }
    for kind in OFFENCES {
        counter!(EQUIVOCATIONS, "kind" => kind).increment(0);
    }
    for result in REVEALS {
        counter!(REVEALED, "result" => result).increment(0);
    }
    for by in Disagreement::ALL.map(Disagreement::name) {
        counter!(DISAGREEMENTS, "by" => by).increment(0);
    }
    for step in SIGNED_STEPS.map(Spoken::name) {
        counter!(SIGNED, "step" => step).increment(0);
    }
    for step in TIMERS.map(timer_name) {
        counter!(TIMEOUTS, "step" => step).increment(0);
    }
    gauge!(SYNC_LEFT).set(0.0);
}

/// The agreement messages that a node signs itself. Certificates only aggregate existing
/// signatures.
const SIGNED_STEPS: [Spoken; 4] =
    [Spoken::List, Spoken::Proposal, Spoken::Prevote, Spoken::Precommit];
const TIMERS: [TimerKind; 4] =
    [TimerKind::Propose, TimerKind::Prevote, TimerKind::Precommit, TimerKind::Rebroadcast];

const fn timer_name(timer: TimerKind) -> &'static str {
    match timer {
        TimerKind::Propose => "propose",
        TimerKind::Prevote => "prevote",
        TimerKind::Precommit => "precommit",
        TimerKind::Rebroadcast => "rebroadcast",
    }
}

/// Records the driver's metrics.
#[derive(Debug)]
pub struct DriverMetrics {
    uids_max: u32,
    phase: Mutex<Option<(&'static str, Instant)>>,
    /// The uids with per-uid series. The recorder cannot remove a series, so a deregistered uid is
    /// set to 0.
    exported: Mutex<BTreeSet<u16>>,
    marking: Mutex<MarkingMetrics>,
    last_cut_time: AtomicU64,
}

impl Default for DriverMetrics {
    fn default() -> Self {
        Self::new(UIDS_MAX_DEFAULT)
    }
}

impl DriverMetrics {
    /// Creates the metrics. Only uids below `uids_max` get per-uid series.
    #[must_use]
    pub const fn new(uids_max: u32) -> Self {
        Self {
            uids_max,
            phase: Mutex::new(None),
            exported: Mutex::new(BTreeSet::new()),
            marking: Mutex::new(MarkingMetrics::new()),
            last_cut_time: AtomicU64::new(0),
        }
    }

    /// Counts a received item by its kind, if it could be decoded, and its rejection reason, if
    /// any.
    pub fn item(&self, kind: Option<&'static str>, rejected: Option<&'static str>) {
        let kind = kind.unwrap_or("unknown");
        let result = rejected.unwrap_or("accepted");
        counter!(ITEMS, "kind" => kind, "result" => result).increment(1);
    }

    /// Records the start of a phase of the epoch `closing`.
    pub fn phase(&self, closing: Epoch, phase: Phase) {
        gauge!(CLOSING).set(float64(closing.get()));
        let now = Instant::now();
        let mut last = lock(&self.phase);
        if let Some((name, since)) = last.replace((phase.name(), now)) {
            histogram!(PHASE_SECONDS, "phase" => name).record(now.duration_since(since));
        }
        for name in PHASES {
            gauge!(PHASE, "phase" => name).set(if name == phase.name() { 1.0 } else { 0.0 });
        }
        if phase == Phase::Window {
            gauge!(ROUND).set(0.0);
        }
    }

    /// Records the start of an agreement round.
    pub fn round(&self, round: u32) {
        gauge!(ROUND).set(f64::from(round));
        counter!(ROUNDS).increment(1);
    }

    /// Records a certified epoch; one that was synced from peers has no latency. `me` is this
    /// node's hotkey, and `wall` its Unix time in milliseconds.
    pub fn certified(&self, certified: &Certified, tally: &Tally, me: &Hotkey, wall: u64) {
        let Certified { cut, result, state, .. } = certified;
        self.count_certified(certified, tally, me, wall);
        gauge!(CLOSING).set(float64(state.next_epoch().get()));
        gauge!(CUT_ITEMS).set(float(cut.items.len()));
        gauge!(CUT_LISTS).set(float(cut.lists.len()));
        self.rows(&result.rows);
        self.state(state);
        let mut marking = lock(&self.marking);
        marking.record(&result.rows, me, self.uids_max);
    }

    /// Records a certified epoch like [`Self::certified`], but skips the gauges that the next epoch
    /// would overwrite.
    pub fn count_certified(&self, certified: &Certified, tally: &Tally, me: &Hotkey, wall: u64) {
        let Certified { cut, result, state, latency_ms, .. } = certified;
        counter!(EPOCHS).increment(1);
        let previous = self.last_cut_time.swap(cut.time, Ordering::Relaxed);
        match latency_ms {
            Some(latency) => {
                histogram!(CERTIFY_SECONDS).record(Duration::from_millis(*latency));
                // Count offences only in live epochs, so that syncing old ones raises no alert.
                for (kind, count) in &tally.offences {
                    counter!(EQUIVOCATIONS, "kind" => *kind).increment(*count);
                }
                // Deadlines derive from decisions, not from clocks, so they coincide across nodes
                // and reveal the clock offset.
                let is_unknown = crate::driver::clock::is_clamped(previous, cut.time);
                let own =
                    float64(if is_unknown { cut.time } else { wall.saturating_sub(*latency) });
                gauge!(CLOCK).set((own - float64(cut.time)) / 1_000.0);
            }
            None => counter!(SYNC_VERIFIED).increment(1),
        }
        for (result, count) in &tally.reveals {
            counter!(REVEALED, "result" => *result).increment(*count);
        }
        let own = result.rows.iter().find(|row| row.hotkey == *me);
        counter!(OWN_PAID).increment(own.map_or(0, |row| row.paid.get()));
        super::payout::count(result, state);
    }

    /// Sets the metrics of a certified state. A node also calls this at startup, since a halted
    /// subnet certifies no further epoch.
    pub fn state(&self, state: &State) {
        gauge!(CERTIFIED).set(float64(state.epoch().get()));
        counter!(EMISSION).absolute(state.chain().emitted.get());
        counter!(SLASHED).absolute(state.chain().slashed.get());
        for role in [Role::Validator, Role::Miner] {
            let count =
                state.participants().filter(|(_, participant)| participant.role == role).count();
            gauge!(PARTICIPANTS, "role" => role.name()).set(float(count));
        }
        self.stake_and_weight_age(state);
    }

    fn rows(&self, rows: &[ResultRow]) {
        let mut left_out = 0;
        for row in rows {
            if u32::from(row.uid.get()) >= self.uids_max {
                left_out += 1;
                continue;
            }
            let uid = row.uid.to_string();
            for (name, value) in [
                (INCENTIVE, row.incentive),
                (DIVIDENDS, row.dividends),
                (CONSENSUS, row.consensus),
                (TRUST, row.validator_trust),
            ] {
                gauge!(name, "uid" => uid.clone()).set(f64::from(value) / f64::from(u16::MAX));
            }
        }
        gauge!(UIDS_LEFT_OUT).set(float(left_out));
    }

    /// Sets each uid's gauges for stake and weight age.
    fn stake_and_weight_age(&self, state: &State) {
        let mut now = BTreeSet::new();
        for (uid, participant) in state.participants() {
            if u32::from(uid.get()) >= self.uids_max {
                continue;
            }
            now.insert(uid.get());
            let age = weight_age(participant, state.epoch().get());
            let uid = uid.to_string();
            gauge!(UID_STAKE, "uid" => uid.clone()).set(float64(participant.stake.get()));
            gauge!(WEIGHT_AGE, "uid" => uid).set(float64(age));
        }
        let mut exported = lock(&self.exported);
        for gone in exported.difference(&now) {
            for name in [INCENTIVE, DIVIDENDS, CONSENSUS, TRUST, UID_STAKE, WEIGHT_AGE] {
                gauge!(name, "uid" => gone.to_string()).set(0.0);
            }
        }
        *exported = now;
    }

    /// Counts a received agreement message.
    pub fn message_received(&self, step: Spoken, rejected: Option<Rejection>) {
        let result = rejected.map_or("accepted", Rejection::name);
        counter!(RECEIVED, "step" => step.name(), "result" => result).increment(1);
    }

    /// Counts an agreement message that this node signed.
    pub fn message_signed(&self, step: Spoken) {
        counter!(SIGNED, "step" => step.name()).increment(1);
    }

    /// Counts an expired agreement timeout.
    pub fn timed_out(&self, timer: TimerKind) {
        counter!(TIMEOUTS, "step" => timer_name(timer)).increment(1);
    }

    /// Counts a proposed, certified or claimed result that differs from this node's.
    pub fn disagreed(&self, by: Disagreement) {
        counter!(DISAGREEMENTS, "by" => by.name()).increment(1);
    }

    /// Counts a missed epoch.
    pub fn missed(&self) {
        counter!(MISSED).increment(1);
    }

    /// Records sync progress.
    pub fn syncing(&self, progress: &SyncProgress) {
        let left = progress.left();
        gauge!(SYNC_LEFT).set(float64(left));
        let rate = if left > 0 { progress.per_kilosecond.unwrap_or(0) } else { 0 };
        gauge!(SYNC_RATE).set(float64(rate) / 1_000.0);
        gauge!(SYNC_ETA).set(float64(progress.eta_ms().unwrap_or(0)) / 1_000.0);
    }

    /// Records a scored round of tasks.
    pub fn scored(&self, tasks: u64, void: bool) {
        counter!(SCORED).increment(tasks);
        if void {
            counter!(VOID).increment(1);
        }
    }

    /// Records the time taken to execute a cut.
    pub fn executed(&self, time: Duration) {
        histogram!(EXECUTE).record(time);
    }

    /// Records the time taken to store an epoch.
    pub fn store_commit(&self, time: Duration) {
        histogram!(STORE_COMMIT).record(time);
    }

    /// Records the time taken to sync signed messages to disk.
    pub fn store_sync(&self, time: Duration) {
        histogram!(STORE_SYNC).record(time);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::certified;
    use crate::fixture::close;
    use crate::fixture::genesis;
    use crate::fixture::hotkey;
    use crate::fixture::result_row;
    use crate::metrics::builder;

    #[test]
    fn uids_above_the_limit_are_counted_but_have_no_series() {
        let recorder = builder().unwrap().build_recorder();
        let rows: Vec<ResultRow> = (0..10).map(result_row).collect();
        metrics::with_local_recorder(&recorder, || DriverMetrics::new(3).rows(&rows));
        let text = recorder.handle().render();
        assert!(text.contains("ganglion_uid_incentive{uid=\"2\"} 1"), "{text}");
        assert!(!text.contains("uid=\"3\""), "{text}");
        assert!(text.contains("ganglion_uids_left_out 7"), "{text}");
    }

    #[test]
    fn flags_the_current_phase_and_times_the_previous_one() {
        let recorder = builder().unwrap().build_recorder();
        metrics::with_local_recorder(&recorder, || {
            let driver = DriverMetrics::default();
            driver.phase(Epoch::new(4), Phase::Window);
            driver.phase(Epoch::new(4), Phase::Lists);
            driver.item(Some("weights"), Some("stale"));
            driver.item(None, None);
        });
        let text = recorder.handle().render();
        for line in [
            "ganglion_epoch_closing 4",
            "ganglion_epoch_phase{phase=\"window\"} 0",
            "ganglion_epoch_phase{phase=\"lists\"} 1",
            "ganglion_epoch_phase_seconds_count{phase=\"window\"} 1",
            "ganglion_items_total{kind=\"weights\",result=\"stale\"} 1",
            "ganglion_items_total{kind=\"unknown\",result=\"accepted\"} 1",
        ] {
            assert!(text.contains(line), "{line} in {text}");
        }
        assert!(!text.contains("ganglion_epoch_phase_seconds_count{phase=\"lists\"}"));
    }

    #[test]
    fn records_clock_offset_and_offences_only_for_live_epochs() {
        let recorder = builder().unwrap().build_recorder();
        let state = genesis(true);
        let me = hotkey(2);
        let closed = close(&state, Vec::new());
        let tally = Tally { offences: [("vote", 2)].into(), reveals: [("expired", 3)].into() };
        let wall = closed.bundle.cut.time + 1_500 + 250;
        let text = || recorder.handle().render();
        let shows = |lines: &[&str]| {
            let text = text();
            for line in lines {
                assert!(text.lines().any(|found| found == *line), "{line} in {text}");
            }
        };
        metrics::with_local_recorder(&recorder, || {
            begin();
            let driver = DriverMetrics::default();
            driver.certified(&certified(&closed, None), &tally, &me, wall);
            assert!(!text().contains("ganglion_clock_offset_seconds"));
            shows(&[
                "ganglion_equivocations_total{kind=\"vote\"} 0",
                "ganglion_reveals_total{result=\"expired\"} 3",
                "ganglion_sync_epochs_total 1",
            ]);
            driver.certified(&certified(&closed, Some(250)), &tally, &me, wall);
        });
        let paid = closed.result.rows.iter().find(|row| row.hotkey == me).unwrap().paid.get();
        shows(&[
            "ganglion_clock_offset_seconds 1.5",
            "ganglion_equivocations_total{kind=\"vote\"} 2",
            &format!("ganglion_own_paid_rao_total {}", 2 * paid),
            "ganglion_uid_stake_rao{uid=\"1\"} 40000000000",
            "ganglion_uid_weight_age_epochs{uid=\"0\"} 1",
            "ganglion_uid_weight_age_epochs{uid=\"2\"} 0",
            "ganglion_slashed_rao_total 0",
        ]);
    }

    #[test]
    fn deregistered_uid_is_set_to_zero() {
        let recorder = builder().unwrap().build_recorder();
        metrics::with_local_recorder(&recorder, || {
            let driver = DriverMetrics::default();
            driver.rows(&[result_row(2)]);
            driver.stake_and_weight_age(&genesis(true));
            driver.stake_and_weight_age(&genesis(false));
        });
        let text = recorder.handle().render();
        assert!(text.contains("ganglion_uid_incentive{uid=\"2\"} 0\n"), "{text}");
        assert!(text.contains("ganglion_uid_stake_rao{uid=\"1\"} 40000000000\n"), "{text}");
    }
}

//! Chooses the miner for each attempt.
//!
//! Among the miners near the best incentive, those with the least load take turns (stride
//! scheduling), and a slow or failing miner's turn comes less often. Taking turns rather than always
//! choosing the fastest keeps equal miners equally used and every miner measured.
//!
//! A chat request prefers the miner that last got the same *prefix*, for its prompt cache, unless
//! that miner has clearly more calls than the least loaded one. The prefix is the first 256 bytes
//! of the instructions and the first turn.
//!
//! Otherwise the least loaded miners take turns. A miner whose average time to first token is over
//! twice the best plus 0.1 s gets proportionally fewer turns, down to a twentieth.
//!
//! A miner's `busy` tells the gateway its capacity, which is remembered for 5 s. The gateway offers
//! it one call more every 100 ms.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_openai::Output;
use ganglion_types::Hotkey;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::audit::{Outcome, SampledCall};
use crate::features::Features;
use crate::pace::Pace;
use crate::wire::Failure;
use crate::{Miner, Subnet, lock};

/// Interval at which a busy miner is offered one call beyond its learned [`Limit`].
pub(crate) const RETRY_BUSY: Duration = Duration::from_millis(100);
/// Lifetime of a learned [`Limit`].
const LIMIT_TIME: Duration = Duration::from_secs(5);
/// Initial backoff for a miner that is down. It doubles with each consecutive failure.
const BACKOFF_MIN: Duration = Duration::from_millis(500);
const BACKOFF_MAX: Duration = Duration::from_secs(30);
/// Number of turns that a miner skips after a failure. Also the maximum stride of a slow miner.
const PENALTY: f64 = 20.0;
/// A miner counts as slow only if its time to first token exceeds twice the fastest miner's plus
/// this.
const JITTER_SECONDS: f64 = 0.1;
/// Capacity of each of the two generations of the prefix affinity map.
const PREFIXES_MAX: usize = 8_192;
/// Time for a miner to notice that a call was cancelled, and to free its slot.
const SETTLE_TIME: Duration = Duration::from_millis(250);
/// After a slow failure, a miner gets no sampled calls for this multiple of the time that the
/// attempt took.
const PAUSE_FACTOR: u32 = 4;
/// A miner may throttle a caller for this time or for [`THROTTLE_EPOCHS`] epochs, whichever is
/// longer.
const THROTTLE_TIME: Duration = Duration::from_secs(3_600);
const THROTTLE_EPOCHS: u32 = 21;

/// The criteria for picking the miner of an attempt.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Criteria {
    /// The minimum incentive, in percent of the best candidate's.
    pub(crate) min_percent: u64,
    /// A hash of the prompt's prefix, for cache affinity.
    pub(crate) prefix: Option<u64>,
    /// Whether the call targets one miner, which gives it priority over calls that could go
    /// elsewhere.
    pub(crate) is_probe: bool,
    /// If set, a miner that is known to need more time than this is passed over.
    pub(crate) time_left: Option<Duration>,
}

#[derive(Debug, Default)]
struct Stats {
    in_flight: u32,
    /// Moving average of the seconds to the first token.
    first_token: Option<f64>,
    /// The miner's virtual time in stride scheduling. The miner with the lowest value is picked
    /// next.
    turn: f64,
    limit: Option<Limit>,
    failures: u32,
    backoff_until: Option<Instant>,
    /// The time until which the miner's next free slot is reserved for a waiting probe.
    reserved_until: Option<Instant>,
    /// Number of attempts started at this miner.
    attempts: u64,
    /// When an attempt was last abandoned while the miner may still have been working on it.
    cancelled_at: Option<Instant>,
    /// The end time of the latest user call that may have crashed or blocked the miner's worker.
    harmed_at: Option<Instant>,
    /// The time until which the miner gets no sampled calls.
    paused_until: Option<Instant>,
    features: Features,
    pace: Pace,
}

/// A miner's concurrency limit, learned from a `Busy` reply.
#[derive(Clone, Copy, Debug)]
struct Limit {
    calls: u32,
    since: Instant,
    retry_at: Instant,
}

impl Stats {
    fn has_capacity(&self, now: Instant) -> bool {
        self.limit.is_none_or(|limit| self.in_flight < limit.calls || now >= limit.retry_at)
    }

    fn is_down(&self, now: Instant) -> bool {
        self.backoff_until.is_some_and(|until| now < until)
    }

    fn lease(&mut self, router: &Arc<Router>, miner: Miner, now: Instant) -> Lease {
        let is_settled = self.cancelled_at.is_none_or(|at| now >= at + SETTLE_TIME);
        let is_alone = self.in_flight == 0 && is_settled;
        self.in_flight += 1;
        self.attempts += 1;
        Lease {
            router: Arc::clone(router),
            miner,
            since: now,
            refused: false,
            attempt: self.attempts,
            is_alone,
            is_over: false,
            may_have_harmed: true,
            has_output: AtomicBool::new(false),
            sampled: None,
        }
    }
}

#[derive(Debug, Default)]
struct State {
    /// Statistics of every miner that has been a candidate; pruned by [`Router::prune`].
    stats: HashMap<Hotkey, Stats>,
    turn: f64,
    prefixes: [HashMap<u64, Hotkey>; 2],
    /// The subnet's epoch length.
    epoch: Duration,
}

/// Picks miners by their observed load, latency and failures.
#[derive(Debug, Default)]
pub(crate) struct Router {
    state: Mutex<State>,
    /// Wakes one waiting call when a miner has a free slot again.
    pub(crate) released: Notify,
}

impl Router {
    /// Updates the epoch length, and drops the statistics of deregistered miners once there are
    /// many.
    pub(crate) fn prune(&self, Subnet { miners, epoch, .. }: &Subnet) {
        let mut state = lock(&self.state);
        state.epoch = *epoch;
        if state.stats.len() > 2 * miners.len() + 64 {
            let is_registered =
                |hotkey: &Hotkey| miners.iter().any(|miner| miner.hotkey == *hotkey);
            state.stats.retain(|hotkey, stats| stats.in_flight > 0 || is_registered(hotkey));
        }
    }

    /// Picks the miner for an attempt. Returns `None` while all suitable `candidates` are busy.
    pub(crate) fn pick(
        self: &Arc<Self>,
        candidates: &[Miner],
        criteria: Criteria,
    ) -> Option<Lease> {
        let now = Instant::now();
        let mut state = lock(&self.state);
        let floor = state.turn - 1.0;
        for miner in candidates {
            let stats = state.stats.entry(miner.hotkey).or_default();
            // Advance an idle or new miner's virtual time, so that it gets no catch-up burst.
            stats.turn = stats.turn.max(floor);
            stats.limit.take_if(|limit| now > limit.since + LIMIT_TIME);
            if criteria.is_probe {
                stats.reserved_until = (!stats.has_capacity(now)).then_some(now + 2 * RETRY_BUSY);
            }
        }
        let mut open: Vec<_> =
            candidates.iter().map(|miner| (miner, &state.stats[&miner.hotkey])).collect();
        if !open.iter().all(|(_, stats)| stats.is_down(now)) {
            open.retain(|(_, stats)| !stats.is_down(now));
        }
        let best = open.iter().map(|(miner, _)| miner.incentive).max()?;
        open.retain(|(miner, stats)| {
            miner.incentive * 100 >= best * criteria.min_percent
                && stats.has_capacity(now)
                && stats
                    .pace
                    .needs()
                    .zip(criteria.time_left)
                    .is_none_or(|(needs, left)| needs <= left)
                && stats.reserved_until.is_none_or(|until| now >= until)
        });
        let least = open.iter().map(|(_, stats)| stats.in_flight).min()?;
        let fastest =
            open.iter().filter_map(|(_, stats)| stats.first_token).fold(f64::MAX, f64::min);
        let within = |stats: &Stats, slack| stats.in_flight <= least + least / 4 + slack;
        let known = criteria
            .prefix
            .and_then(|prefix| state.prefixes.iter().find_map(|all| all.get(&prefix)));
        let preferred = open.iter().find(|(miner, stats)| {
            Some(&miner.hotkey) == known
                && within(stats, 3)
                && stats.failures == 0
                && stats.turn < state.turn + PENALTY / 2.0
        });
        let next = open.iter().filter(|(_, stats)| within(stats, 1));
        let next = next.min_by(|(_, a), (_, b)| a.turn.total_cmp(&b.turn));
        let miner = *preferred.or(next)?.0;
        let is_turn = preferred.is_none();
        let stats = state.stats.get_mut(&miner.hotkey)?;
        if let Some(limit) = stats.limit.as_mut().filter(|limit| stats.in_flight >= limit.calls) {
            limit.retry_at = now + RETRY_BUSY;
        }
        let mut lease = stats.lease(self, miner, now);
        lease.may_have_harmed = !criteria.is_probe;
        if is_turn {
            let slowness =
                stats.first_token.map_or(1.0, |own| own / (2.0 * fastest + JITTER_SECONDS));
            let turn = stats.turn;
            stats.turn += slowness.clamp(1.0, PENALTY);
            state.turn = turn;
            state.remember(criteria.prefix, miner.hotkey);
        }
        Some(lease)
    }

    /// Returns whether a call with this prefix was recently routed to some miner.
    pub(crate) fn has_prefix(&self, prefix: u64) -> bool {
        lock(&self.state).prefixes.iter().any(|all| all.contains_key(&prefix))
    }

    /// Starts a sampled call's attempt at `miner`, regardless of its load, and gives it the
    /// affinity for a new `prefix`. Returns `None` while the miner is paused after a slow failure.
    pub(crate) fn assign(self: &Arc<Self>, miner: Miner, prefix: Option<u64>) -> Option<Lease> {
        let now = Instant::now();
        let mut state = lock(&self.state);
        let stats = state.stats.entry(miner.hotkey).or_default();
        if stats.paused_until.is_some_and(|until| now < until) {
            return None;
        }
        let lease = stats.lease(self, miner, now);
        let is_new = |prefix: &u64| state.prefixes.iter().all(|all| !all.contains_key(prefix));
        let prefix = prefix.filter(is_new);
        state.remember(prefix, miner.hotkey);
        Some(lease)
    }

    /// Runs `visit` on the record of a miner's optional features.
    pub(crate) fn features<T>(&self, miner: &Hotkey, visit: impl FnOnce(&mut Features) -> T) -> T {
        visit(&mut lock(&self.state).stats.entry(*miner).or_default().features)
    }

    /// Runs `visit` on the record of a miner's pace on tasks.
    pub(crate) fn pace<T>(&self, miner: &Hotkey, visit: impl FnOnce(&mut Pace) -> T) -> T {
        visit(&mut lock(&self.state).stats.entry(*miner).or_default().pace)
    }

    /// Leaves out the silent miners that already have a request, if another candidate has
    /// `min_percent` of their incentive. A silent miner always has room, so it would otherwise get
    /// every task that finds the others full. One request at a time lets it recover, and a caller
    /// that makes a miner look silent gains nothing for a clearly worse one.
    pub(crate) fn without_silent(&self, candidates: &[Miner], min_percent: u64) -> Vec<Miner> {
        let state = lock(&self.state);
        let if_silent = |miner: &Miner| {
            state.stats.get(&miner.hotkey).filter(|stats| stats.pace.silent_at.is_some())
        };
        let now = Instant::now();
        let is_down =
            |miner: &Miner| state.stats.get(&miner.hotkey).is_some_and(|it| it.is_down(now));
        let others =
            candidates.iter().filter(|miner| if_silent(miner).is_none() && !is_down(miner));
        let best_other = others.map(|miner| miner.incentive).max();

        let mut kept = candidates.to_vec();
        kept.retain(|miner| {
            let has_peer =
                best_other.is_some_and(|best| best * 100 >= miner.incentive * min_percent);
            !has_peer || if_silent(miner).is_none_or(|stats| stats.in_flight == 0)
        });
        kept
    }

    /// Makes a miner skip [`PENALTY`] turns.
    pub(crate) fn penalize(&self, miner: &Hotkey) {
        let mut state = lock(&self.state);
        let turn = state.turn + PENALTY;
        state.stats.entry(*miner).and_modify(|stats| stats.turn = turn);
    }
}

impl State {
    fn remember(&mut self, prefix: Option<u64>, miner: Hotkey) {
        if self.prefixes[0].len() >= PREFIXES_MAX {
            self.prefixes.swap(0, 1);
            self.prefixes[0].clear();
        }
        self.prefixes[0].extend(prefix.map(|prefix| (prefix, miner)));
    }
}

/// One attempt at a miner. It counts as that miner's load until it is dropped.
#[derive(Debug)]
pub struct Lease {
    router: Arc<Router>,
    /// The miner.
    pub miner: Miner,
    since: Instant,
    refused: bool,
    /// This attempt's sequence number at the miner.
    attempt: u64,
    /// Whether the gateway had no other call at the miner when this attempt began.
    is_alone: bool,
    /// Whether the miner has ended the call, and so freed its slot.
    is_over: bool,
    /// Whether this is a user call that may have crashed or blocked the miner's worker.
    may_have_harmed: bool,
    has_output: AtomicBool,
    /// The audit record, if the call was sampled and its answer is still arriving.
    pub(crate) sampled: Option<Box<SampledCall>>,
}

impl Lease {
    pub(crate) fn age(&self) -> Duration {
        self.since.elapsed()
    }

    pub(crate) fn has_output(&self) -> bool {
        self.has_output.load(Relaxed)
    }

    /// Returns whether this gateway's other calls may have caused the failure. A miner guarantees a
    /// gateway only one call at a time, and throttles it after a harmful request from any of its
    /// users.
    pub(crate) fn is_excused(&self, failure: Failure) -> bool {
        let state = lock(&self.router.state);
        let stats = state.stats.get(&self.miner.hotkey);
        match failure {
            // A later call of this gateway may have arrived first and taken the guaranteed slot.
            Failure::Busy => !self.is_alone || stats.is_none_or(|all| all.attempts != self.attempt),
            Failure::Stalled | Failure::Timeout => !self.is_alone,
            Failure::Throttled => stats.is_none_or(|stats| {
                let longest = THROTTLE_TIME.max(state.epoch * THROTTLE_EPOCHS);
                stats.in_flight > 1 || stats.harmed_at.is_some_and(|at| at.elapsed() < longest)
            }),
            _ => false,
        }
    }

    /// Records the complete answer.
    pub(crate) fn completed(&mut self, output: &Output) {
        self.is_over = true;
        self.may_have_harmed = false;
        if let Some(sampled) = self.sampled.take() {
            sampled.record(Outcome::Served, Some(output));
        }
    }

    /// Records the failure of a stream whose client has received `output`.
    pub(crate) fn failed_mid_stream(&mut self, failure: Failure, output: &Output) {
        if let Some(sampled) = self.sampled.take() {
            sampled.failed_mid_stream(self, failure, output.bytes());
        }
        self.failed(failure);
        self.penalize();
    }

    fn update(&self, change: impl FnOnce(&mut Stats)) {
        lock(&self.router.state).stats.entry(self.miner.hotkey).and_modify(change);
    }

    /// Records that the first output has arrived.
    pub fn answered(&self) {
        let seconds = self.since.elapsed().as_secs_f64();
        self.has_output.store(true, Relaxed);
        self.update(|stats| {
            stats.first_token =
                Some(stats.first_token.map_or(seconds, |old| 0.8 * old + 0.2 * seconds));
            stats.failures = 0;
            stats.backoff_until = None;
            // The miner accepted a call beyond its learned limit, so raise the limit.
            if let Some(limit) = stats.limit.as_mut().filter(|limit| stats.in_flight > limit.calls)
            {
                limit.calls = stats.in_flight + 1;
            }
        });
    }

    /// Records a failure. Failures that a request can cause do not mark the miner as down, or a
    /// caller could divert everybody's traffic to worse miners.
    pub(crate) fn failed(&mut self, failure: Failure) {
        crate::metrics::miner_failed(failure);
        let now = Instant::now();
        self.refused = failure == Failure::Busy;
        let is_down = failure.is_unavailable()
            || matches!(failure, Failure::Disconnected | Failure::Protocol | Failure::Receipt);
        self.is_over = matches!(
            failure,
            Failure::Busy | Failure::Throttled | Failure::Declined | Failure::NoCopies
        ) || failure.is_unavailable()
            || failure.blames_request();
        self.may_have_harmed &= !self.is_over;
        let is_slow =
            matches!(failure, Failure::Stalled | Failure::Unreachable | Failure::Disconnected);
        self.update(|stats| {
            if is_slow && !self.has_output() {
                stats.paused_until = Some(now + self.age() * PAUSE_FACTOR);
            }
            if failure == Failure::Busy {
                let calls = stats.in_flight.saturating_sub(1);
                stats.limit = Some(Limit { calls, since: now, retry_at: now + RETRY_BUSY });
            } else if is_down && !stats.is_down(now) {
                stats.backoff_until =
                    Some(now + (BACKOFF_MIN * (1 << stats.failures.min(8))).min(BACKOFF_MAX));
                stats.failures += 1;
            }
        });
    }

    pub(crate) fn penalize(&self) {
        self.router.penalize(&self.miner.hotkey);
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        // The client disconnected, which is not the miner's fault.
        if let Some(sampled) = self.sampled.take() {
            sampled.record(Outcome::Served, None);
        }
        self.update(|stats| {
            stats.in_flight = stats.in_flight.saturating_sub(1);
            if !self.is_over {
                let now = Some(Instant::now());
                stats.cancelled_at = now;
                if self.may_have_harmed {
                    stats.harmed_at = now;
                }
            }
        });
        if !self.refused {
            self.router.released.notify_one();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANY: Criteria =
        Criteria { min_percent: 80, prefix: None, is_probe: false, time_left: None };

    fn miners(incentives: &[u64]) -> Vec<Miner> {
        let miner = |(uid, incentive): (u8, &u64)| Miner {
            uid: uid.into(),
            hotkey: Hotkey::new([uid; 32]),
            incentive: *incentive,
        };
        (0..).zip(incentives).map(miner).collect()
    }

    /// Routes 300 sequential calls and counts them per miner. `millis` has each miner's time to
    /// first token.
    async fn shares(incentives: &[u64], millis: &[u64]) -> Vec<u32> {
        let router = Arc::<Router>::default();
        let miners = miners(incentives);
        let mut calls = vec![0; miners.len()];
        for prefix in 0..300 {
            let lease = router.pick(&miners, Criteria { prefix: Some(prefix), ..ANY }).unwrap();
            tokio::time::advance(Duration::from_millis(millis[usize::from(lease.miner.uid)])).await;
            lease.answered();
            calls[usize::from(lease.miner.uid)] += 1;
        }
        calls
    }

    #[tokio::test(start_paused = true)]
    async fn miners_near_the_best_share_by_speed() {
        assert_eq!(shares(&[100, 85, 90, 70], &[20, 40, 30, 1]).await, [100, 100, 100, 0]);
        let slow = shares(&[100, 100], &[200, 5_000]).await;
        assert!((20..35).contains(&slow[1]), "{slow:?}");
    }

    #[test]
    fn a_prefix_stays_with_its_miner_until_that_is_overloaded() {
        let router = Arc::<Router>::default();
        let miners = miners(&[1, 1, 1]);
        let pick = || router.pick(&miners, Criteria { prefix: Some(7), ..ANY }).unwrap();
        let first = pick().miner;
        assert!((0..10).all(|_| pick().miner == first));
        let held: Vec<_> = (0..30).map(|_| pick()).collect();
        assert!(held.iter().filter(|lease| lease.miner == first).count() < 15);
    }

    #[tokio::test(start_paused = true)]
    async fn a_waiting_probe_gets_the_next_slot() {
        let router = Arc::<Router>::default();
        let miners = miners(&[1]);
        let pick = |is_probe| router.pick(&miners, Criteria { is_probe, ..ANY });
        let running = pick(false).unwrap();
        pick(true).unwrap().failed(Failure::Busy);
        assert!(pick(true).is_none());
        drop(running);
        assert!(pick(false).is_none() && pick(true).is_some() && pick(false).is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn waits_for_a_busy_best_miner_but_skips_one_that_is_down() {
        let router = Arc::<Router>::default();
        let miners = miners(&[100, 10]);
        let pick = || router.pick(&miners, ANY);
        let running = pick().unwrap();
        pick().unwrap().failed(Failure::Busy);
        assert!(pick().is_none());
        drop(running);
        pick().unwrap().failed(Failure::Failed);
        pick().unwrap().failed(Failure::Unreachable);
        assert_eq!(pick().unwrap().miner.uid, 1);
        tokio::time::advance(BACKOFF_MIN).await;
        assert_eq!(pick().unwrap().miner.uid, 0);
    }
}

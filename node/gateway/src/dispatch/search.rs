//! The retry policy of one call: which miner to try next, how long to wait, and when to give up.
//!
//! * A miner's claim that the request is invalid or too long is put to a second miner, which gets a
//!   quarter of the queue time. Two such refusals end the search.
//! * If the request uses optional features, such as tools, images or a prefill, `invalid` counts
//!   only from a miner that has served those before. After any other, the call goes first to miners
//!   that have, then to untried ones. Of those that refused them in the last 5 minutes, at most two
//!   are asked. Such a refusal costs no turns. If the remaining miners stay busy, the answer is
//!   `miners_busy`.
//! * A miner that failed a call which another then answered skips 20 turns, as does one that
//!   stalled or failed in mid-stream.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use ganglion_types::Hotkey;
use tokio::time::{Instant, timeout};

use super::CallError;
use crate::features::Support;
use crate::metrics::{GaugeGuard, QUEUED};
use crate::routing::{Criteria, Lease, RETRY_BUSY, Router};
use crate::wire::Failure;
use crate::{Miner, Subnet};

/// Minimum incentive for normal routing, in percent of the best miner's.
pub(crate) const MIN_INCENTIVE_PERCENT: u64 = 80;
/// The lower minimum incentive, in percent, for a call that has waited half of the queue time.
const BUSY_MIN_INCENTIVE_PERCENT: u64 = 34;
/// The incentive below which a miner never gets a task that asks for one miner, in percent of the
/// track's best.
const TASK_FLOOR_PERCENT: u64 = 10;
/// Maximum number of miners that may accept and then fail one call. This bounds the work that a bad
/// request causes.
pub(super) const FAILURES_MAX: usize = 3;
/// Maximum number of miners tried for one call.
const ATTEMPTS_MAX: usize = 32;

/// The options of a [`Search`].
#[derive(Clone, Copy, Debug)]
pub(super) struct Plan {
    pub(super) criteria: Criteria,
    /// Whether to keep trying miners with ever lower incentive until one answers.
    pub(super) exhaustive: bool,
    pub(super) queue_time: Duration,
}

/// The failover state of one call, which yields the miners to try.
#[derive(Debug)]
pub struct Search {
    router: Arc<Router>,
    plan: Plan,
    /// Miners that are not being tried and have not failed.
    candidates: Vec<Miner>,
    /// The number of miners that [`Self::apply_floor`] has left out.
    pub(super) below_floor: usize,
    /// Whether a silent miner gets only one request at a time; see [`Router::without_silent`].
    pub(super) avoids_silent: bool,
    /// For a task that asks for one miner, the last third of its time; see [`Self::time_left`].
    pub(super) last_third: Option<Range<Instant>>,
    failures: Vec<(Hotkey, Failure)>,
    waiting_since: Option<Instant>,
    /// The request's optional features.
    pub(super) features: Vec<&'static str>,
    /// Miners that rejected the request and are not known to support its features. These rejections
    /// count against neither the miner nor the request.
    unsupported: Vec<Hotkey>,
    /// Miners that have declined a task only because it was a copy.
    set_aside: Vec<Miner>,
}

impl Search {
    pub(super) fn new(
        router: &Arc<Router>,
        subnet: &Subnet,
        plan: Plan,
        admits: impl Fn(&Miner) -> bool,
    ) -> Self {
        router.prune(subnet);
        let mut candidates: Vec<Miner> = subnet.miners.iter().copied().filter(admits).collect();
        if !plan.exhaustive && candidates.iter().any(|miner| miner.incentive > 0) {
            candidates.retain(|miner| miner.incentive > 0);
        }
        Self {
            router: Arc::clone(router),
            plan,
            candidates,
            below_floor: 0,
            avoids_silent: false,
            last_third: None,
            failures: Vec::new(),
            waiting_since: None,
            features: Vec::new(),
            unsupported: Vec::new(),
            set_aside: Vec::new(),
        }
    }

    /// Leaves out the miners under [`TASK_FLOOR_PERCENT`], because an app cannot tell their answers
    /// from good ones. The best miner sets the floor even if it is down, or is this node. While
    /// nobody has an incentive, the floor is 0.
    pub(super) fn apply_floor(&mut self, subnet: &Subnet) {
        let best = subnet.miners.iter().map(|miner| miner.incentive).max().unwrap_or(0);
        let before = self.candidates.len();
        self.candidates.retain(|miner| miner.incentive * 100 >= best * TASK_FLOOR_PERCENT);
        self.below_floor = before - self.candidates.len();
    }

    /// Returns the time that the quickest candidate needs for a task, or zero if none is known.
    pub(super) fn time_needed(&self) -> Duration {
        let needs = |miner: &Miner| self.router.pace(&miner.hotkey, |pace| pace.needs());
        self.candidates.iter().filter_map(needs).min().unwrap_or_default()
    }

    /// Returns the time within which a miner must be able to answer, once a waiting task is in its
    /// last third. The oldest task gets the next slot, and waits as long as the quickest miner
    /// allows, so an overloaded slower miner would otherwise get only tasks that it cannot finish.
    /// Earlier there is no such limit, because a caller's slow input can make a miner look slow.
    fn time_left(&self) -> Option<Duration> {
        let now = Instant::now();
        let last_third = self.last_third.as_ref()?;
        let is_pressed = self.waiting_since.is_some() && now >= last_third.start;
        is_pressed.then(|| last_third.end.saturating_duration_since(now))
    }

    /// Returns a miner that has room for a second request right now. Miners that were found silent
    /// come last, the most recent one last of all, so that a silent miner's other hotkeys do not
    /// get the second request every time.
    ///
    /// With `peer_of`, it takes only a miner that is about as good as that one, and is not silent.
    pub(super) fn second(&mut self, peer_of: Option<Miner>) -> Option<Lease> {
        if self.failures.len() >= ATTEMPTS_MAX {
            return None;
        }

        let silent_at = |miner: &Miner| self.router.pace(&miner.hotkey, |pace| pace.silent_at);
        let mut likeliest = self.candidates.clone();
        if let Some(first) = peer_of {
            let least = super::tasks::least_of_a_peer(&first);
            likeliest.retain(|miner| miner.incentive >= least && silent_at(miner).is_none());
        }
        let earliest = likeliest.iter().map(silent_at).min()?;
        likeliest.retain(|miner| silent_at(miner) == earliest);

        let pick = |min_percent| {
            self.router.pick(&likeliest, Criteria { min_percent, ..self.plan.criteria })
        };
        let lease = pick(MIN_INCENTIVE_PERCENT).or_else(|| pick(0))?;
        self.candidates.retain(|miner| *miner != lease.miner);
        Some(lease)
    }

    /// Returns the next miner to try, waiting if all are busy. Cancel safe.
    ///
    /// # Errors
    /// Fails if no candidate is left, too many attempts have failed, or the queue time has run out.
    pub async fn next(&mut self) -> Result<Lease, CallError> {
        let accepted = self.failures.iter().filter(|(_, failure)| !failure.is_unavailable());
        let refusals = accepted.clone().filter(|(_, failure)| failure.blames_request()).count();
        let rejections = refusals - self.unsupported.len();
        let accepted = accepted.count() - self.unsupported.len();
        let likeliest = (!self.unsupported.is_empty()).then(|| self.likeliest());
        let is_hopeless = refusals >= 2
            && likeliest.as_ref().is_some_and(|(support, _)| *support == Support::Refused);
        let is_settled =
            !self.plan.exhaustive && (rejections >= 2 || accepted >= FAILURES_MAX || is_hopeless);
        // Wait the full queue time for a miner that may serve the request, but only a quarter of it
        // to confirm a rejection.
        let is_promising = rejections == 0
            && likeliest.as_ref().is_none_or(|(support, _)| *support != Support::Refused);
        if is_settled || self.candidates.is_empty() || self.failures.len() >= ATTEMPTS_MAX {
            return Err(self.error().unwrap_or(CallError::NoMiner));
        }
        let router = Arc::clone(&self.router);
        let mut released = std::pin::pin!(router.released.notified());
        let mut queued = None;
        loop {
            let waited = self.waiting_since.map_or(Duration::ZERO, |since| since.elapsed());
            if self.waiting_since.is_some()
                && waited >= self.plan.queue_time / if is_promising { 1 } else { 4 }
            {
                if rejections > 0
                    && let Some(refusal) = self.error()
                {
                    return Err(refusal);
                }
                return Err(CallError::Miner(Failure::Busy));
            }
            let min_percent = match (waited > self.plan.queue_time / 2, self.plan.exhaustive) {
                (false, _) => self.plan.criteria.min_percent,
                (true, false) => BUSY_MIN_INCENTIVE_PERCENT,
                (true, true) => 0,
            };
            let answering = self
                .avoids_silent
                .then(|| router.without_silent(&self.candidates, MIN_INCENTIVE_PERCENT));
            let candidates = match &likeliest {
                Some((_, miners)) if waited <= self.plan.queue_time / 2 => miners,
                _ => answering.as_ref().unwrap_or(&self.candidates),
            };
            let time_left = self.time_left();
            let criteria = Criteria { min_percent, time_left, ..self.plan.criteria };
            if let Some(lease) = router.pick(candidates, criteria) {
                self.candidates.retain(|miner| *miner != lease.miner);
                return Ok(lease);
            }
            self.waiting_since.get_or_insert_with(Instant::now);
            queued.get_or_insert_with(|| GaugeGuard::new(QUEUED));
            // Reusing the future keeps this call's position in the wait queue across timeouts.
            if timeout(RETRY_BUSY, released.as_mut()).await.is_ok() {
                released.set(router.released.notified());
            }
        }
    }

    fn support(&self, miner: &Miner) -> Support {
        self.router.features(&miner.hotkey, |known| known.support(&self.features))
    }

    /// Returns the candidates most likely to support the request's features, and their level of
    /// support.
    fn likeliest(&self) -> (Support, Vec<Miner>) {
        let mut all: Vec<_> =
            self.candidates.iter().map(|miner| (self.support(miner), *miner)).collect();
        // Known support does not rank a miner above untried miners with far more incentive.
        let untried = all.iter().filter(|(support, _)| *support == Support::Unknown);
        let floor = untried
            .map(|(_, miner)| miner.incentive * BUSY_MIN_INCENTIVE_PERCENT)
            .max()
            .unwrap_or(0);
        all.retain(|(_, miner)| miner.incentive * 100 >= floor);
        let best = all.iter().map(|(support, _)| *support).max().unwrap_or(Support::Refused);
        (
            best,
            all.into_iter()
                .filter(|(support, _)| *support == best)
                .map(|(_, miner)| miner)
                .collect(),
        )
    }

    /// Records that `miner` supports the request's features.
    pub(super) fn served_by(&self, miner: &Miner) {
        if self.features.is_empty() {
            return;
        }
        self.router.features(&miner.hotkey, |known| known.served(&self.features));
        for (other, _) in self.failures.iter().filter(|(_, failure)| *failure == Failure::Invalid) {
            self.router.features(other, |known| known.forget(&self.features));
        }
    }

    /// Assigns the first attempt to `miner`; see [`Router::assign`].
    pub(super) fn assign(&mut self, miner: Miner, keeps_prefix: bool) -> Option<Lease> {
        let prefix = if keeps_prefix { self.plan.criteria.prefix } else { None };
        let lease = self.router.assign(miner, prefix)?;
        self.candidates.retain(|other| *other != miner);
        Some(lease)
    }

    /// Records a failed attempt. A busy miner may be tried again.
    pub fn failed(&mut self, mut lease: Lease, failure: Failure) {
        lease.failed(failure);
        if failure == Failure::Stalled {
            lease.penalize();
        }
        if failure == Failure::Invalid && self.support(&lease.miner) != Support::Served {
            self.unsupported.push(lease.miner.hotkey);
            self.router.features(&lease.miner.hotkey, |known| known.refused(&self.features));
        }
        if failure == Failure::Busy {
            self.candidates.push(lease.miner);
            self.waiting_since.get_or_insert_with(Instant::now);
        } else {
            // Reset the queue timer, because time spent at a miner is not queueing.
            self.waiting_since = None;
            self.failures.push((lease.miner.hotkey, failure));
        }
    }

    /// Records that a miner has declined a copy, which is no failure.
    pub(super) fn set_aside(&mut self, mut lease: Lease) {
        lease.failed(Failure::NoCopies);
        self.set_aside.push(lease.miner);
    }

    /// Makes the miners that have declined a copy candidates again. Returns whether there were any.
    pub(super) fn take_back(&mut self) -> bool {
        let has_any = !self.set_aside.is_empty();
        self.candidates.append(&mut self.set_aside);
        has_any
    }

    /// Records a success, and penalises the miners that failed this call, since the request was
    /// servable.
    pub fn succeeded(&self) {
        for (miner, _) in
            self.failures.iter().filter(|(miner, _)| !self.unsupported.contains(miner))
        {
            self.router.penalize(miner);
        }
    }

    /// Returns the failure that is most informative for the client.
    fn error(&self) -> Option<CallError> {
        let failures = self.failures.iter().map(|(_, failure)| *failure);
        let rank = |failure: &Failure| {
            (
                failure.blames_request(),
                *failure == Failure::ContextLength,
                !failure.is_unavailable(),
            )
        };
        failures.max_by_key(rank).map(CallError::Miner)
    }
}

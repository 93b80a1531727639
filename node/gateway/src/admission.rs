//! A miner's admission control, which accepts or refuses each call without queueing.
//!
//! Each caller is entitled to a share of the capacity in proportion to its stake, and callers
//! without stake share a reserve. Any caller may borrow idle capacity. A refused caller leaves a
//! *claim*, and freed slots go to waiting claims before they are lent out again.
//!
//! A flood must not make a miner appear to refuse a validator's calls. So a caller with enough
//! stake is *guaranteed* one call at a time: that call is admitted beyond the capacity, and other
//! calls are evicted if it is kept waiting.
//!
//! # Claims
//!
//! Idle capacity is lent to anybody. A refused caller leaves a *claim* for 0.5 s, and free slots go
//! to claims in this order: callers within their share, callers that hold no slot, all others. A
//! caller with any stake and no running call may exceed the capacity by one. While a caller without
//! a slot waits, the oldest call is ended with `busy` if it has run for over 60 s and its caller
//! holds several slots beyond its share. Within a gateway, a waiting probe gets its miner's next
//! free slot.
//!
//! # Making room for a guaranteed call
//!
//! Every 5 s that the call has no output, earlier calls are ended with `busy`:
//!
//! * If the miner is beyond its capacity, that is the oldest call without a guarantee. Failing
//!   that, it is a guaranteed one with at most a quarter of its stake; after 20 s, also one that
//!   has had output for 15 s.
//! * After 20 s, in any case, it is all calls without a guarantee that have no output, and the
//!   oldest other one without a guarantee.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_types::Hotkey;
use metrics::gauge;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};

use crate::lock;
use crate::metrics::{GaugeGuard, MINER_ACTIVE, MINER_CAPACITY};

/// The fraction of the capacity reserved for callers without stake.
const UNSTAKED_SHARE: f64 = 0.2;
/// Lifetime of a [`Claim`]. A waiting gateway renews its claim by retrying ten times a second.
const CLAIM_TIME: Duration = Duration::from_millis(500);
/// How long a call may use a slot beyond its caller's share before the slot can be reclaimed.
const LOAN_TIME: Duration = Duration::from_secs(60);
/// Maximum number of calls without output that may stay queued ahead of a delayed round.
const WAITING_MAX: usize = 16;
const CLAIMS_MAX: usize = 1_024;
/// The minimum fraction of all stake that guarantees a caller one call at a time.
pub const GUARANTEED_STAKE: f64 = 0.001;
/// Grace period in which a guaranteed call without output is not evicted for a round.
pub(crate) const EVICTION_GRACE: Duration = Duration::from_secs(4);
/// Interval at which a guaranteed call that has no output yet evicts another call.
const PREEMPT_INTERVAL: Duration = Duration::from_secs(5);
/// After waiting this long, a guaranteed call evicts others even if the miner is below capacity.
const OVERDUE: Duration = Duration::from_secs(20);
/// How long a guaranteed call may produce output before another guaranteed call can evict it. A
/// caller with four times the stake need not wait.
const TIME_SLICE: Duration = Duration::from_secs(15);

/// The identity and stake of a caller.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Caller {
    /// The caller's hotkey.
    pub hotkey: Hotkey,
    /// The caller's fraction of all stake, 0 to 1.
    pub stake: f64,
}

#[derive(Debug)]
struct Running {
    caller: Caller,
    since: Instant,
    first_output: Option<Instant>,
    is_guaranteed: bool,
    is_evicted: bool,
    /// Whether the call requests several choices, each of which takes one of the server's slots.
    is_wide: bool,
    evict: Arc<Notify>,
}

impl Running {
    fn evict(&mut self) {
        self.is_evicted = true;
        self.evict.notify_one();
    }

    /// Returns whether the call is in its grace period, in which its caller would count an eviction
    /// as a refusal.
    fn is_in_grace_period(&self) -> bool {
        self.is_guaranteed && self.first_output.is_none() && self.since.elapsed() <= EVICTION_GRACE
    }
}

#[derive(Debug)]
struct Claim {
    caller: Caller,
    until: Instant,
}

#[derive(Debug, Default)]
struct State {
    capacity: usize,
    /// While set, ordinary calls are refused once [`WAITING_MAX`] calls are waiting for their first
    /// output.
    congested: bool,
    last_id: u64,
    running: BTreeMap<u64, Running>,
    /// For each active caller, its number of running calls and whether it has stake.
    held: BTreeMap<Hotkey, (usize, bool)>,
    /// For each calling node, its number of running calls.
    nodes: BTreeMap<Hotkey, usize>,
    /// The claims of refused callers, oldest first.
    claims: Vec<Claim>,
}

impl State {
    #[allow(clippy::cast_precision_loss, reason = "counts of calls are small")]
    fn is_within_share(&self, caller: &Caller) -> bool {
        let capacity = self.capacity as f64;
        let own = self.held.get(&caller.hotkey).map_or(0, |held| held.0);
        if caller.stake > 0.0 {
            return (own as f64) < capacity * (1.0 - UNSTAKED_SHARE) * caller.stake;
        }
        // Unstaked callers share one quota, because anyone can create more keys.
        let unstaked = self.held.values().filter(|(_, has_stake)| !has_stake);
        let together: usize = unstaked.map(|(calls, _)| calls).sum();
        (together as f64) < capacity * UNSTAKED_SHARE
    }

    /// Returns a waiting caller's priority, where 0 is served first. A caller without a slot
    /// precedes callers above their share, so that one busy gateway cannot lock out all others.
    fn rank(&self, caller: &Caller) -> u8 {
        match (self.is_within_share(caller), self.held.contains_key(&caller.hotkey)) {
            (true, _) => 0,
            (false, false) => 1,
            (false, true) => 2,
        }
    }

    /// Evicts the oldest call that has outlived [`LOAN_TIME`] and whose caller has several calls
    /// and no share left.
    fn reclaim_borrowed_slot(&self, now: Instant) {
        let borrows =
            |caller: &Caller| !self.is_within_share(caller) && self.held[&caller.hotkey].0 > 1;
        let mut old = self.running.values().take_while(|call| now > call.since + LOAN_TIME);
        if let Some(call) = old.find(|call| borrows(&call.caller)) {
            call.evict.notify_one();
        }
    }

    /// Returns the number of calls beyond the capacity.
    fn excess(&self) -> usize {
        self.running.values().filter(|call| !call.is_evicted).count().saturating_sub(self.capacity)
    }

    /// Evicts one call that `is_eligible` accepts, preferring calls without a guarantee and then
    /// the oldest.
    fn evict_one(&mut self, is_eligible: impl Fn(u64, &Running) -> bool) {
        let open = self
            .running
            .iter_mut()
            .filter(|(id, call)| !call.is_evicted && is_eligible(**id, call));
        if let Some((_, call)) = open.min_by_key(|(id, call)| (call.is_guaranteed, **id)) {
            call.evict();
        }
    }

    /// Evicts earlier calls that delay the guaranteed call `id`. Returns false once that call has
    /// output.
    fn preempt_for(&mut self, id: u64) -> bool {
        let Some(own) = self.running.get(&id).filter(|own| own.first_output.is_none()) else {
            return false;
        };
        let stake = own.caller.stake;
        let is_overdue = own.since.elapsed() >= OVERDUE;
        let is_overdrawn = self.excess() > 0;
        if is_overdue {
            // These calls are queued ahead in the model server. They have no output, so their
            // gateways can fail over.
            let ahead = self.running.range_mut(..id).map(|(_, call)| call);
            ahead
                .filter(|call| !call.is_guaranteed && call.first_output.is_none())
                .for_each(Running::evict);
        }
        if is_overdrawn || is_overdue {
            self.evict_one(|other, call| {
                let had_turn = call.first_output.is_some_and(|at| at.elapsed() >= TIME_SLICE);
                let yields = (is_overdue && had_turn) || 4.0 * call.caller.stake <= stake;
                other < id && (!call.is_guaranteed || (is_overdrawn && yields))
            });
        }
        true
    }

    /// Returns whether a slot is free for `caller` after higher-priority claims. If not, records or
    /// renews its claim.
    fn has_slot_for(&mut self, caller: Caller, now: Instant) -> bool {
        self.claims.retain(|claim| now < claim.until);
        let holds_none = !self.held.contains_key(&caller.hotkey);
        let overdraft = usize::from(holds_none && caller.stake > 0.0 && self.capacity > 0);
        let free = (self.capacity + overdraft).saturating_sub(self.running.len());
        if free > 0 && self.claims.is_empty() {
            return true;
        }
        let own = self.claims.iter().position(|claim| claim.caller.hotkey == caller.hotkey);
        let place = (self.rank(&caller), own.unwrap_or(usize::MAX));
        let ahead = self
            .claims
            .iter()
            .enumerate()
            .filter(|(at, claim)| (self.rank(&claim.caller), *at) < place);
        if free > 0 && ahead.count() < free {
            own.map(|own| self.claims.remove(own));
            return true;
        }
        if holds_none && own.is_some() && free == 0 {
            self.reclaim_borrowed_slot(now);
        }
        let claim = Claim { caller, until: now + CLAIM_TIME };
        match own {
            Some(own) => self.claims[own] = claim,
            None if caller.stake > 0.0 || self.claims.len() < CLAIMS_MAX => self.claims.push(claim),
            None => {}
        }
        false
    }
}

/// Admission control for the calls that a miner serves. Clones share their state.
///
/// ```
/// use ganglion_gateway::admission::{Admission, Caller};
/// use ganglion_types::Hotkey;
///
/// let admission = Admission::default();
/// admission.set_capacity(1);
/// let caller = Caller { hotkey: Hotkey::new([1; 32]), stake: 0.0 };
///
/// let permit = admission.admit(caller.hotkey, caller).expect("a slot is free");
/// assert!(admission.admit(caller.hotkey, caller).is_none());
/// drop(permit);
/// assert!(admission.admit(caller.hotkey, caller).is_some());
/// ```
#[derive(Clone, Debug, Default)]
pub struct Admission(Arc<Mutex<State>>);

impl Admission {
    /// Sets how many calls may run at once.
    pub fn set_capacity(&self, capacity: usize) {
        if std::mem::replace(&mut lock(&self.0).capacity, capacity) != capacity {
            gauge!(MINER_CAPACITY).set(u32::try_from(capacity).unwrap_or(u32::MAX));
        }
    }

    /// Acquires a slot for a call that `node` makes on behalf of `caller`. Returns `None` if the
    /// miner is busy.
    ///
    /// Several nodes may share one caller's stake, but each has its own guaranteed call, because it
    /// cannot know the others' load.
    #[must_use]
    pub fn admit(&self, node: Hotkey, caller: Caller) -> Option<Permit> {
        let now = Instant::now();
        let mut state = lock(&self.0);
        let is_guaranteed = caller.stake >= GUARANTEED_STAKE
            && state.capacity > 0
            && !state.nodes.contains_key(&node);
        let waiting = state.running.values().filter(|call| call.first_output.is_none());
        if is_guaranteed {
            state.claims.retain(|claim| claim.caller.hotkey != caller.hotkey);
        } else if (state.congested && waiting.count() >= WAITING_MAX)
            || !state.has_slot_for(caller, now)
        {
            return None;
        }

        state.last_id += 1;
        let id = state.last_id;
        let evict = Arc::<Notify>::default();
        state.running.insert(
            id,
            Running {
                caller,
                since: now,
                first_output: None,
                is_guaranteed,
                is_evicted: false,
                is_wide: false,
                evict: Arc::clone(&evict),
            },
        );
        state.held.entry(caller.hotkey).or_insert((0, caller.stake > 0.0)).0 += 1;
        *state.nodes.entry(node).or_default() += 1;

        let _gauge = GaugeGuard::new(MINER_ACTIVE);
        Some(Permit {
            admission: self.clone(),
            id,
            caller: caller.hotkey,
            node,
            is_guaranteed,
            evict,
            _gauge,
        })
    }

    /// Evicts all but a few of the calls that have waited longer than `max_age` for their first
    /// output. They are queued in the model server ahead of the round's tasks, and their gateways
    /// can fail over. After an eviction, the queue is kept short until [`Self::relax`] is called.
    pub fn evict_waiting(&self, max_age: Duration) {
        let state = &mut *lock(&self.0);
        let waiting = state
            .running
            .values_mut()
            .filter(|call| call.first_output.is_none() && call.since.elapsed() > max_age);
        for call in waiting.skip(WAITING_MAX).filter(|call| !call.is_guaranteed) {
            call.evict();
            state.congested = true;
        }
    }

    /// Evicts calls older than `max_age`; with `only_wide`, only those that take several slots.
    /// Also evicts enough calls to get back to the capacity, because the excess uses slots reserved
    /// for rounds.
    pub fn evict_running(&self, max_age: Duration, only_wide: bool) {
        let mut state = lock(&self.0);
        let old = state.running.values_mut().filter(|call| call.since.elapsed() > max_age);
        old.filter(|call| (call.is_wide || !only_wide) && !call.is_in_grace_period())
            .for_each(Running::evict);
        for _ in 0..state.excess() {
            state.evict_one(|_, call| !call.is_in_grace_period());
        }
    }

    /// Lifts the queue limit that [`Self::evict_waiting`] imposed.
    pub fn relax(&self) {
        lock(&self.0).congested = false;
    }
}

/// The slot of one call, freed on drop.
#[derive(Debug)]
pub struct Permit {
    admission: Admission,
    id: u64,
    caller: Hotkey,
    node: Hotkey,
    is_guaranteed: bool,
    evict: Arc<Notify>,
    _gauge: GaugeGuard,
}

impl Permit {
    /// Records that the model has produced output.
    pub fn has_output(&self) {
        if let Some(call) = lock(&self.admission.0).running.get_mut(&self.id) {
            call.first_output.get_or_insert_with(Instant::now);
        }
    }

    /// Records that the call takes several of the server's slots.
    pub fn is_wide(&self) {
        lock(&self.admission.0).running.entry(self.id).and_modify(|call| call.is_wide = true);
    }

    /// Waits until the call is evicted for a round or another caller. While a guaranteed call has
    /// no output, this future also periodically evicts other calls.
    pub async fn evicted(&self) {
        let mut is_waiting = self.is_guaranteed;
        while is_waiting {
            if timeout(PREEMPT_INTERVAL, self.evict.notified()).await.is_ok() {
                return;
            }
            is_waiting = lock(&self.admission.0).preempt_for(self.id);
        }
        self.evict.notified().await;
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut state = lock(&self.admission.0);
        state.running.remove(&self.id);
        match state.nodes.get_mut(&self.node) {
            Some(calls @ 2..) => *calls -= 1,
            _ => drop(state.nodes.remove(&self.node)),
        }
        match state.held.get_mut(&self.caller) {
            Some((calls @ 2.., _)) => *calls -= 1,
            _ => drop(state.held.remove(&self.caller)),
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    fn caller(key: u8, stake: f64) -> Caller {
        Caller { hotkey: Hotkey::new([key; 32]), stake }
    }

    fn with_capacity(capacity: usize) -> Admission {
        let admission = Admission::default();
        admission.set_capacity(capacity);
        admission
    }

    /// Admits a call from the caller's own node.
    fn admit(admission: &Admission, caller: Caller) -> Option<Permit> {
        admission.admit(caller.hotkey, caller)
    }

    /// Returns each caller's steady-state number of slots when all callers saturate the miner.
    fn settled(callers: &[Caller]) -> Vec<usize> {
        let admission = with_capacity(20);
        let mut running = std::collections::VecDeque::new();
        for _ in 0..200 {
            running.pop_front();
            for (at, caller) in callers.iter().enumerate() {
                running.extend(
                    std::iter::from_fn(|| admit(&admission, *caller)).map(|slot| (at, slot)),
                );
            }
        }
        (0..callers.len()).map(|at| running.iter().filter(|(own, _)| *own == at).count()).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn capacity_is_lent_when_idle_and_shared_by_stake_when_not() {
        assert_eq!(settled(&[caller(1, 0.0)]), [20]);
        assert_eq!(settled(&[caller(1, 0.0), caller(2, 0.75), caller(3, 0.25)]), [4, 12, 4]);
        let free_keys = settled(&[caller(1, 0.0), caller(2, 0.0), caller(3, 0.0), caller(4, 1.0)]);
        assert!(free_keys[3] >= 16 && free_keys.iter().sum::<usize>() == 20, "{free_keys:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_claim_holds_a_slot_until_it_expires() {
        let admission = with_capacity(2);
        let hog = caller(1, 0.0);
        let _first = admit(&admission, hog).unwrap();
        let second = admit(&admission, hog).unwrap();
        assert!(admit(&admission, caller(2, 0.0)).is_none());
        drop(second);
        assert!(admit(&admission, hog).is_none());
        tokio::time::advance(CLAIM_TIME).await;
        assert!(admit(&admission, hog).is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_flood_of_long_calls_does_not_keep_probes_out() {
        let admission = with_capacity(3);
        let flood: Vec<_> = std::iter::from_fn(|| admit(&admission, caller(1, 0.0))).collect();
        assert!(admit(&admission, caller(2, 0.1)).is_some(), "a validator may exceed capacity");
        let is_recalled = || {
            assert!((0..2).all(|_| admit(&admission, caller(3, 0.0)).is_none()));
            flood[0].evicted().now_or_never().is_some()
        };
        assert!(!is_recalled());
        tokio::time::advance(LOAN_TIME * 2).await;
        assert!(is_recalled());
    }

    fn is_evicted(permit: &Permit) -> bool {
        permit.evicted().now_or_never().is_some()
    }

    /// Polls a guaranteed call for `seconds`, and asserts that it is not evicted.
    async fn wait(permit: &Permit, seconds: u64) {
        let time = Duration::from_millis(seconds * 1_000 + 1);
        assert!(timeout(time, permit.evicted()).await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn every_validator_is_guaranteed_one_call() {
        let admission = with_capacity(2);
        let flood: Vec<_> = std::iter::from_fn(|| admit(&admission, caller(1, 0.5))).collect();
        flood.iter().for_each(Permit::has_output);
        let others = [2, 3, 4].map(|key| admit(&admission, caller(key, 0.1)).unwrap());
        assert!(admit(&admission, caller(2, 0.1)).is_none());
        assert!(admission.admit(Hotkey::new([9; 32]), caller(2, 0.1)).is_some());
        wait(&others[0], 5).await;
        assert_eq!([&flood[0], &flood[1]].map(is_evicted), [false, true]);
        wait(&others[1], 5).await;
        assert!(!is_evicted(&flood[0]), "a guaranteed call keeps its time slice");
        wait(&others[1], 10).await;
        assert!(is_evicted(&flood[0]));
    }

    #[tokio::test(start_paused = true)]
    async fn a_guaranteed_call_gets_past_a_long_queue() {
        let admission = with_capacity(1_000);
        let flood: Vec<_> = (0..100).map(|_| admit(&admission, caller(1, 0.0)).unwrap()).collect();
        tokio::time::advance(Duration::from_secs(2)).await;
        admission.evict_waiting(Duration::from_secs(1));
        let probe = admit(&admission, caller(2, 0.1)).expect("admitted despite congestion");
        wait(&probe, 15).await;
        assert!(!is_evicted(&flood[0]));
        wait(&probe, 5).await;
        assert!(flood.iter().all(is_evicted));
    }

    #[tokio::test(start_paused = true)]
    async fn a_round_gets_its_slots_back_from_calls_beyond_the_capacity() {
        let admission = with_capacity(1);
        let borrowed = admit(&admission, caller(1, 0.0)).unwrap();
        let guaranteed = admit(&admission, caller(2, 0.1)).unwrap();
        admission.evict_running(Duration::from_secs(1), true);
        admission.evict_running(Duration::from_secs(1), true);
        assert_eq!([&borrowed, &guaranteed].map(is_evicted), [true, false]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_round_evicts_only_calls_without_output() {
        let admission = with_capacity(99);
        let next = || admit(&admission, caller(1, 0.0));
        let front: Vec<_> = (0..WAITING_MAX).map(|_| next().unwrap()).collect();
        let streaming = next().unwrap();
        let queued = next().unwrap();
        streaming.has_output();
        tokio::time::advance(Duration::from_secs(2)).await;
        admission.evict_waiting(Duration::from_secs(1));
        assert!(
            queued.evicted().now_or_never().is_some()
                && streaming.evicted().now_or_never().is_none()
        );
        assert!(next().is_none() && front[0].evicted().now_or_never().is_none());
        admission.relax();
        assert!(next().is_some());
    }
}

//! Divides a miner's worker time among validators by stake (`docs/spec/tasks.md`, "Time").
//!
//! This is weighted fair queueing. A running call cannot be interrupted, so further rules keep one
//! validator from occupying the worker: a small one waits for much larger ones whose tasks are
//! expected, and one that has harmed the others *yields* to them or sits out, as [`conduct`] decides.
//!
//! In order of arrival, a validator with next to no stake could occupy the worker. Strict priority
//! would starve small validators, and fixed quotas would leave the worker idle.
//!
//! # Details
//!
//! One call beyond `max_concurrency` waits at the worker, and an input is fetched before its task
//! asks for a turn. While time is short, a validator keeps up to one call of its unused share for
//! the next round, so one that is due half a task gets an answer in every other round.
//!
//! * A validator waits while others that together have over 10 times its stake are expected but
//!   have no task waiting. A validator is expected if it sent a batch in this or the last two
//!   rounds, until its last task has asked for a turn. This wait ends after three quarters of the
//!   time from the round's first batch to the deadline.
//! * A batch whose task has crashed the worker goes last in that round.
//! * A yielding validator waits while others with 5 % of the stake are *owed* time, and have an
//!   unfinished task or, in the first half of the round, are expected. A validator is owed time while
//!   another call fits into its share of the round, or while it is ahead in the fair queue. Yielding
//!   thus changes the order, but not the shares. Of two that yield, the later offender waits.

mod conduct;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use ganglion_base::lock;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep_until};

use self::conduct::{BARRED_ROUNDS_MAX, Record, Usage};

/// A validator waits for expected ones that together have this many times its stake.
const PRECEDENCE: f64 = 10.0;
/// The share of the stake below which a validator is small.
const SMALL: f64 = 0.05;
/// The number of rounds after its last batch in which a validator is still expected.
const EXPECTED_ROUNDS: u64 = 2;

/// A uid and the epoch of its registration, which outlast a change of its hotkey or role.
pub(super) type Validator = (u16, u64);

/// The queue of a miner's calls, shared by all its batches.
#[derive(Debug, Default)]
pub(super) struct Shares(Mutex<Queue>);

/// What a round's first batch knows about the round.
pub(super) struct RoundStart {
    pub(super) epoch: u64,
    /// The stake of each validator with a permit.
    pub(super) stakes: BTreeMap<Validator, u64>,
    /// Whether the worker is still busy with earlier calls, or is restarting.
    pub(super) is_blocked: bool,
    /// Whether an external call has recently crashed or blocked the worker.
    pub(super) is_disturbed: bool,
    /// The time until the answers are due.
    pub(super) window: Duration,
}

#[derive(Debug, Default)]
struct Queue {
    epoch: u64,
    was_blocked: bool,
    /// Whether the worker is to be restarted, because a call of the last round still occupies it.
    has_blockage: bool,
    /// When the round's first batch arrived, and the time that was left then.
    began: Option<Instant>,
    window: Duration,
    /// The first deadline that cut off a turn. It counts for all batches, whose own differ by rounding.
    ended: Option<Instant>,
    validators: BTreeMap<Validator, Account>,
    /// The number of calls that the worker runs at once. One more waits in its own queue.
    concurrency: usize,
    /// The calls at the worker, in the order in which they were sent.
    calls: Vec<Call>,
    /// The virtual time, from which a new batch's `used` starts.
    clock: f64,
    /// The moving average of a call's seconds.
    mean: f64,
    /// The same without the calls that the deadline cut off, which may have only just begun.
    usual: Option<f64>,
    /// The largest share of a validator that ran out of time in the last round, and in this one.
    cut_off_share: f64,
    next_cut_off_share: f64,
    last_id: u64,
}

#[derive(Debug, Default)]
struct Account {
    share: f64,
    /// The seconds for which its calls ran while others waited, divided by its share.
    used: f64,
    /// The epoch of its last batch.
    seen: u64,
    /// Whether this round's batch has tasks that have not asked for a turn yet, or is expected.
    has_more: bool,
    waiting: VecDeque<(u64, oneshot::Sender<()>)>,
    usage: Usage,
    record: Record,
}

#[derive(Debug)]
struct Call {
    id: u64,
    validator: Validator,
    /// `None` while the call waits in the worker's queue.
    started: Option<Instant>,
    /// Whether another validator has waited since the call was sent.
    is_contended: bool,
}

impl Queue {
    fn begin_round(&mut self, round: RoundStart) {
        let is_first = self.validators.is_empty();
        let total = round.stakes.values().map(|stake| *stake as f64).sum::<f64>().max(1.0);
        self.cut_off_share = std::mem::take(&mut self.next_cut_off_share);
        self.judge(&round);

        // Giving up the permit for a while clears neither a debt nor a suspension.
        self.validators.retain(|validator, account| {
            account.has_more = false;
            round.stakes.contains_key(validator)
                || account.seen.max(account.record.bar.1) + BARRED_ROUNDS_MAX >= round.epoch
        });
        for (validator, stake) in round.stakes {
            let account = self.validators.entry(validator).or_default();
            account.share = stake.max(1) as f64 / total;
            // The first round has no earlier batches to go by, so every validator is expected.
            account.has_more = (is_first || account.seen + EXPECTED_ROUNDS >= round.epoch)
                && round.epoch > account.record.bar.1;
        }

        self.epoch = round.epoch;
        self.began = Some(Instant::now());
        self.window = round.window;
    }

    /// Returns the middle of the round, and when small validators stop waiting for larger ones.
    fn waits_end(&self) -> [Instant; 2] {
        let began = self.began.unwrap_or_else(Instant::now);
        [began + self.window / 2, began + self.window * 3 / 4]
    }

    /// Returns the seconds of calls that fit into the round.
    fn capacity(&self) -> f64 {
        self.window.as_secs_f64() * self.concurrency as f64
    }

    /// Returns a validator's part of those seconds.
    fn due_to(&self, account: &Account) -> f64 {
        account.share * self.capacity()
    }

    fn calls_of(&self, validator: &Validator) -> f64 {
        self.calls.iter().filter(|call| call.validator == *validator).count() as f64
    }

    /// The waiting validator whose next call would finish first in virtual time.
    fn next(&self, now: Instant) -> Option<Validator> {
        let [middle, patience_ends] = self.waits_end();
        let coming =
            self.validators.values().filter(|other| other.has_more && other.waiting.is_empty());
        let awaited = if now < patience_ends { coming.map(|other| other.share).sum() } else { 0.0 };
        let is_ready = |account: &Account| {
            !account.waiting.is_empty() && awaited <= PRECEDENCE * account.share
        };
        let is_pending =
            |account: &Account| is_ready(account) || (account.has_more && now < middle);

        self.validators
            .iter()
            .filter(|(_, account)| is_ready(account) && !self.yields_now(account, is_pending))
            .map(|(validator, account)| (self.finish_time(validator, account), *validator))
            .min_by(|one, other| one.0.total_cmp(&other.0))
            .map(|(_, validator)| validator)
    }

    /// Returns whether a validator has to let the pending ones go first.
    fn yields_now(&self, account: &Account, is_pending: impl Fn(&Account) -> bool) -> bool {
        let through = account.record.yields_through;
        if through < self.epoch {
            return false;
        }
        let owed = self.validators.iter().filter(|(validator, other)| {
            let calls = self.calls_of(validator);
            let needed = other.usage.spent + (calls + 1.0) * self.usual.unwrap_or(0.0);
            // A call that has its turn could still be overtaken on its way to the worker.
            other.record.yields_through < through
                && (is_pending(other) || calls > 0.0)
                && (other.used < account.used || needed <= self.due_to(other))
        });
        owed.map(|(_, other)| other.share).sum::<f64>() >= SMALL
    }

    /// Returns the virtual time at which the validator's next call would finish.
    fn finish_time(&self, validator: &Validator, account: &Account) -> f64 {
        // While time is short, a share is rounded to the nearest call instead of down.
        let next = if account.share < self.cut_off_share { 0.5 } else { 1.0 };
        let calls = self.calls_of(validator) + next;
        // The lower bound lets stake decide before any call has been timed.
        account.used + calls * self.mean.max(1e-3) / account.share
    }

    fn is_contended(&self, validator: &Validator) -> bool {
        let others_wait = self
            .validators
            .iter()
            .any(|(other, account)| other != validator && !account.waiting.is_empty());
        others_wait
            || self.calls.iter().any(|call| call.validator != *validator && call.started.is_none())
    }

    /// Advances the virtual time to that of the active validator that is furthest behind.
    fn advance_clock(&mut self) {
        let active = self.validators.iter().filter(|(validator, account)| {
            // One that yields would otherwise save up time, with which to starve the others later.
            account.record.yields_through < self.epoch
                && (!account.waiting.is_empty() || self.calls_of(validator) > 0.0)
        });
        let least = active.map(|(_, account)| account.used).min_by(f64::total_cmp);
        self.clock = self.clock.max(least.unwrap_or(0.0));
    }

    fn dispatch(&mut self) {
        let now = Instant::now();
        // One call more than the worker runs is sent, and waits in the worker's own queue.
        while self.calls.len() <= self.concurrency
            && let Some(validator) = self.next(now)
        {
            let is_contended = self.is_contended(&validator);
            if is_contended {
                self.advance_clock();
            }
            let Some(account) = self.validators.get_mut(&validator) else { return };
            let Some((id, start)) = account.waiting.pop_front() else { return };
            self.calls.push(Call { id, validator, started: None, is_contended });
            // If the receiver is gone, its `Turn` is about to remove the call.
            let _ = start.send(());
        }

        for call in self.calls.iter_mut().take(self.concurrency) {
            call.started.get_or_insert(now);
        }
        for at in 0..self.calls.len() {
            let call = &self.calls[at];
            self.calls[at].is_contended = call.is_contended || self.is_contended(&call.validator);
        }
    }

    fn finish(&mut self, turn: &Turn<'_>) {
        let position = self.calls.iter().position(|call| call.id == turn.id);
        let call = position.map(|position| self.calls.remove(position));
        if let Some(account) = self.validators.get_mut(&turn.validator) {
            account.waiting.retain(|(id, _)| *id != turn.id);
            let is_late = Instant::now() >= turn.deadline;
            if is_late {
                self.next_cut_off_share = self.next_cut_off_share.max(account.share);
                account.usage.was_late = true;
                if self.ended <= self.began {
                    self.ended = Some(turn.deadline);
                }
            }
            if let Some(Call { started, is_contended, .. }) = call {
                let seconds = started.map_or(0.0, |at| at.elapsed().as_secs_f64());
                let usage = &mut account.usage;
                usage.spent += seconds;
                // A call that only waited behind a blocking one must not share its blame. It counts
                // as started once that one is cut off.
                if is_late && started.is_some() && started < self.ended {
                    usage.cut_off = Some(usage.cut_off.unwrap_or(0.0).max(seconds));
                }
                // The calls of a yielding validator would make its own look usual.
                if started.is_some() && account.record.yields_through < self.epoch {
                    let weight = account.share / 4.0;
                    self.mean += (seconds - self.mean) * weight;
                    if !is_late {
                        let usual = self.usual.get_or_insert(seconds);
                        *usual += (seconds - *usual) * weight;
                    }
                }
                // A call that began too late to finish gave its validator nothing.
                if is_contended && !(is_late && seconds < self.mean) {
                    usage.contended += seconds;
                    account.used += seconds / account.share;
                }
            }
        }
        self.dispatch();
    }
}

impl Shares {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        lock(&self.0)
    }

    /// Returns, once, whether a validator has left the worker blocked.
    pub(super) fn take_blockage(&self) -> bool {
        std::mem::take(&mut self.queue().has_blockage)
    }

    /// Announces a validator's batch. Returns `None` if that validator sits out this round.
    pub(super) fn open(&self, validator: Validator, round: RoundStart) -> Option<Share<'_>> {
        let mut queue = self.queue();
        if round.epoch != queue.epoch {
            queue.begin_round(round);
        }
        let Queue { epoch, clock, mean, cut_off_share, .. } = *queue;
        let account = queue.validators.entry(validator).or_default();
        account.share = account.share.max(f64::EPSILON);
        account.seen = epoch;
        // While time is short, a share of less than one call must add up over the rounds.
        let saved = if account.share < cut_off_share { mean / account.share } else { 0.0 };
        account.used = account.used.max(clock - saved);
        account.has_more = epoch > account.record.bar.1;
        let is_small = account.share < SMALL;
        let is_yielding = account.record.yields_through >= epoch;
        account.has_more.then(|| Share { shares: self, validator, is_small, is_yielding, epoch })
    }
}

/// One validator's claim on the worker in one round.
pub(super) struct Share<'a> {
    shares: &'a Shares,
    validator: Validator,
    epoch: u64,
    pub(super) is_small: bool,
    pub(super) is_yielding: bool,
}

impl Share<'_> {
    /// Waits until a call may be sent to a worker that runs `concurrency` calls at once. Cancel safe.
    pub(super) async fn turn(
        &self,
        concurrency: usize,
        is_last: bool,
        deadline: Instant,
    ) -> Turn<'_> {
        let (start, mut started) = oneshot::channel();
        let (id, waits_end) = {
            let mut queue = self.shares.queue();
            queue.last_id += 1;
            queue.concurrency = concurrency;
            let id = queue.last_id;
            let waits_end @ [middle, _] = queue.waits_end();
            if let Some(account) = queue.validators.get_mut(&self.validator) {
                account.waiting.push_back((id, start));
                account.has_more &= !is_last;
                account.usage.was_early |= Instant::now() < middle;
            }
            queue.dispatch();
            (id, waits_end)
        };
        let turn = Turn { shares: self.shares, validator: self.validator, id, deadline };
        for end in waits_end {
            tokio::select! {
                // A turn that is granted at once needs no timer.
                biased;
                _ = &mut started => return turn,
                () = sleep_until(end) => self.shares.queue().dispatch(),
            }
        }
        let _ = started.await;
        turn
    }

    /// Records that one of this validator's tasks crashed the worker.
    pub(super) fn crashed(&self) {
        if let Some(account) = self.shares.queue().validators.get_mut(&self.validator) {
            account.offend(self.epoch);
        }
    }
}

impl Drop for Share<'_> {
    fn drop(&mut self) {
        let mut queue = self.shares.queue();
        if queue.epoch == self.epoch {
            queue.validators.entry(self.validator).and_modify(|account| account.has_more = false);
            queue.dispatch();
        }
    }
}

/// The right to have one call at the worker, until it is dropped.
pub(super) struct Turn<'a> {
    shares: &'a Shares,
    validator: Validator,
    id: u64,
    deadline: Instant,
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.shares.queue().finish(self);
    }
}

#[cfg(test)]
mod tests;

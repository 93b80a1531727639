//! Divides a miner's worker time among validators by stake (`docs/spec/tasks.md`, "Time").
//!
//! This is weighted fair queueing. A running call cannot be interrupted, so two rules keep a small
//! validator from occupying the worker: it waits for much larger ones whose tasks are expected, and
//! it sits out rounds after one of its tasks has crashed or blocked the worker.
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
//! * A validator with under 5 % of the stake sits out rounds if its task crashed the worker. The
//!   same holds if its call was cut off by the deadline and the worker is still busy when the next
//!   round begins, unless it was already busy when that round began. Of several such calls, only
//!   the longest counts, and only if it took four times the mean. It sits out 1 round, then 3, 7
//!   and so on up to 255. The count starts again after 255 rounds without an offence. A blocked
//!   worker is restarted unless the call ends within the worker's startup time. External tasks do
//!   not count as busy.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::sync::oneshot;
use tokio::time::{Instant, sleep_until};

/// A validator waits for expected ones that together have this many times its stake.
const PRECEDENCE: f64 = 10.0;
/// The share of the stake below which a validator is small.
const SMALL: f64 = 0.05;
/// A call is unusually long from this multiple of the mean.
const UNUSUAL: f64 = 4.0;
/// The number of rounds after its last batch in which a validator is still expected.
const EXPECTED_ROUNDS: u64 = 2;
/// The most rounds that a validator sits out, and the rounds without an offence that clear it.
const BARRED_ROUNDS_MAX: u64 = 255;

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
    /// When small validators stop waiting for larger ones.
    pub(super) patience_ends: Instant,
}

#[derive(Debug, Default)]
struct Queue {
    epoch: u64,
    was_blocked: bool,
    /// Whether a small validator's call of the last round still occupies the worker.
    has_blockage: bool,
    patience_ends: Option<Instant>,
    validators: BTreeMap<Validator, Account>,
    /// The number of calls that the worker runs at once. One more waits in its own queue.
    concurrency: usize,
    /// The calls at the worker, in the order in which they were sent.
    calls: Vec<Call>,
    /// The virtual time, from which a new batch's `used` starts.
    clock: f64,
    /// The moving average of a call's seconds.
    mean: f64,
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
    /// For how many seconds its longest call had run that the last round's deadline cut off.
    cut_off: Option<f64>,
    /// The length of its last suspension in rounds, and the last epoch of that suspension.
    bar: (u64, u64),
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

impl Account {
    fn offend(&mut self, epoch: u64) {
        let (rounds, until) = self.bar;
        if self.share < SMALL && epoch > until {
            let rounds = if epoch > until + BARRED_ROUNDS_MAX { 0 } else { rounds };
            let rounds = (2 * rounds + 1).min(BARRED_ROUNDS_MAX);
            self.bar = (rounds, epoch + rounds);
        }
    }
}

impl Queue {
    fn begin_round(&mut self, round: RoundStart) {
        let is_first = self.validators.is_empty();
        let total = round.stakes.values().map(|stake| *stake as f64).sum::<f64>().max(1.0);
        self.cut_off_share = std::mem::take(&mut self.next_cut_off_share);
        let suspect = self.take_suspect();

        // Giving up the permit for a while clears neither a debt nor a suspension.
        self.validators.retain(|validator, account| {
            account.has_more = false;
            round.stakes.contains_key(validator)
                || account.seen.max(account.bar.1) + BARRED_ROUNDS_MAX >= round.epoch
        });
        for (validator, stake) in round.stakes {
            let account = self.validators.entry(validator).or_default();
            account.share = stake.max(1) as f64 / total;
            // The first round has no earlier batches to go by, so every validator is expected.
            account.has_more = is_first || account.seen + EXPECTED_ROUNDS >= round.epoch;
        }

        let suspect = suspect.and_then(|validator| self.validators.get_mut(&validator));
        // Calls that waited behind a blocked worker are not to blame.
        if round.is_blocked
            && !self.was_blocked
            && let Some(account) = suspect
        {
            account.offend(round.epoch);
            self.has_blockage = account.share < SMALL;
        }

        self.epoch = round.epoch;
        self.was_blocked = round.is_blocked;
        self.patience_ends = Some(round.patience_ends);
    }

    /// The validator to blame if the last round has left the worker busy: the only one with a call
    /// that was cut off, or the one whose call had run longest and for unusually long.
    fn take_suspect(&mut self) -> Option<Validator> {
        let all: Vec<_> = self
            .validators
            .iter_mut()
            .filter_map(|(validator, account)| Some((account.cut_off.take()?, *validator)))
            .collect();
        let (seconds, validator) = *all.iter().max_by(|one, other| one.0.total_cmp(&other.0))?;
        (all.len() == 1 || seconds > UNUSUAL * self.mean).then_some(validator)
    }

    /// The waiting validator whose next call would finish first in virtual time.
    fn next(&self, now: Instant) -> Option<Validator> {
        let coming =
            self.validators.values().filter(|other| other.has_more && other.waiting.is_empty());
        let mut awaited: f64 = coming.map(|other| other.share).sum();
        if self.patience_ends.is_none_or(|end| now >= end) {
            awaited = 0.0;
        }

        let ready = self.validators.iter().filter(|(_, account)| {
            !account.waiting.is_empty() && awaited <= PRECEDENCE * account.share
        });
        ready
            .map(|(validator, account)| (self.finish_time(validator, account), *validator))
            .min_by(|one, other| one.0.total_cmp(&other.0))
            .map(|(_, validator)| validator)
    }

    /// Returns the virtual time at which the validator's next call would finish.
    fn finish_time(&self, validator: &Validator, account: &Account) -> f64 {
        let calls = self.calls.iter().filter(|call| call.validator == *validator).count() + 1;
        // While time is short, a share is rounded to the nearest call instead of down.
        let calls = calls as f64 - if account.share < self.cut_off_share { 0.5 } else { 0.0 };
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
            !account.waiting.is_empty()
                || self.calls.iter().any(|call| call.validator == **validator)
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
            }
            if let Some(Call { started: Some(started), is_contended, .. }) = call {
                let seconds = started.elapsed().as_secs_f64();
                if is_late {
                    account.cut_off = Some(account.cut_off.map_or(seconds, |at| at.max(seconds)));
                }
                self.mean += (seconds - self.mean) * account.share / 4.0;
                // A call that began too late to finish gave its validator nothing.
                if is_contended && !(is_late && seconds < self.mean) {
                    account.used += seconds / account.share;
                }
            }
        }
        self.dispatch();
    }
}

impl Shares {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns, once, whether a small validator has left the worker blocked.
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
        account.has_more = epoch > account.bar.1;
        let is_small = account.share < SMALL;
        account.has_more.then(|| Share { shares: self, validator, is_small, epoch })
    }
}

/// One validator's claim on the worker in one round.
pub(super) struct Share<'a> {
    shares: &'a Shares,
    validator: Validator,
    epoch: u64,
    pub(super) is_small: bool,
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
        let (id, patience_ends) = {
            let mut queue = self.shares.queue();
            queue.last_id += 1;
            queue.concurrency = concurrency;
            let id = queue.last_id;
            if let Some(account) = queue.validators.get_mut(&self.validator) {
                account.waiting.push_back((id, start));
                account.has_more &= !is_last;
            }
            queue.dispatch();
            (id, queue.patience_ends.unwrap_or(deadline))
        };
        let turn = Turn { shares: self.shares, validator: self.validator, id, deadline };
        tokio::select! {
            // A turn that is granted at once needs no timer.
            biased;
            _ = &mut started => return turn,
            () = sleep_until(patience_ends) => self.shares.queue().dispatch(),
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

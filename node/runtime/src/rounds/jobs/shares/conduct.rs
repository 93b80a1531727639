//! Decides from each round's calls which validators yield or sit out in the next ones.
//!
//! Fair queueing cannot take back a call that began before the others' tasks arrived. Nor can a miner
//! tell a hostile input from a fault of its own model, so the mild penalty comes first.
//!
//! An *offence* is a task that crashes the worker, or a call that is cut off by the deadline and
//! still occupies the worker when the next round begins. Of several such calls, only the longest
//! counts, and only if it took four times the mean. The worker is then restarted, unless the call
//! ends within its startup time.
//!
//! * A *small* validator, with under 5 % of the stake, sits out rounds after each offence: 1, then
//!   3, 7 and so on up to 255. The count starts again after 255 rounds without an offence.
//! * A larger one *yields* for 32 rounds after it has starved others, or after two offences in eight
//!   rounds. Those begin again whenever the deadline cuts off an unusually long call of its own. If it
//!   starves others again afterwards, it yields for eight times as long, up to 2,048 rounds.
//! * It sits out like a small one from its third offence in eight rounds, if validators with over
//!   half of the stake had none. It is blamed for a blocked worker only if no other validator had a
//!   call running, and no external call has recently blocked it.
//!
//! A validator *starves* others if its calls keep them waiting for longer than both its share of the
//! round and the smaller of half the round and twice its share. Its victims must together have 5 % of
//! the stake, and half of its own. Each must have asked in the first half of the round, have got
//! under half of its share, and be ahead of it in the fair queue. Without these conditions, a key
//! that comes late or in debt could make honest validators wait for it.

use super::{Account, Queue, RoundStart, SMALL, Validator};

/// A call is unusually long from this multiple of the mean.
const UNUSUAL: f64 = 4.0;
/// The rounds for which a validator first yields. It can starve the others again after that, so each
/// further time is longer by this factor.
const YIELDING_ROUNDS: u64 = 32;
const YIELDING_GROWTH: u64 = 8;
/// The most rounds for which it yields, and the rounds after which that is forgotten.
const YIELDING_ROUNDS_MAX: u64 = 2_048;
/// The most rounds that a validator sits out, and the rounds without an offence that clear it.
pub(super) const BARRED_ROUNDS_MAX: u64 = 255;

/// What a validator's calls did in the current round.
#[derive(Debug, Default)]
pub(super) struct Usage {
    /// The seconds of all its calls, and of those that ran while others waited.
    pub(super) spent: f64,
    pub(super) contended: f64,
    /// Whether a task asked for a turn in the first half of the round.
    pub(super) was_early: bool,
    /// Whether a task that had asked for a turn ran out of time.
    pub(super) was_late: bool,
    /// For how many seconds its longest call had run that was running at the deadline.
    pub(super) cut_off: Option<f64>,
    pub(super) has_offended: bool,
}

/// A validator's offences and penalties.
#[derive(Debug, Default)]
pub(super) struct Record {
    /// One bit for each of the last eight rounds in which the worker had calls.
    offences: u8,
    /// The last epoch in which it yields.
    pub(super) yields_through: u64,
    /// For how many rounds it last had to yield after starving others.
    yielding_rounds: u64,
    /// The length of its last suspension in rounds, and the last epoch of that suspension.
    pub(super) bar: (u64, u64),
}

impl Record {
    /// Makes it yield from `epoch` on, for its calls in the round `starved_at`.
    fn note_starving(&mut self, starved_at: u64, epoch: u64) {
        let growth = match starved_at.saturating_sub(self.yields_through) {
            0 => 1,
            1..=YIELDING_ROUNDS_MAX => YIELDING_GROWTH,
            _ => 0,
        };
        self.yielding_rounds =
            (growth * self.yielding_rounds).clamp(YIELDING_ROUNDS, YIELDING_ROUNDS_MAX);
        self.yields_through = self.yields_through.max(epoch + self.yielding_rounds);
    }

    fn suspend(&mut self, epoch: u64) {
        let (rounds, until) = self.bar;
        if epoch > until {
            let rounds = if epoch > until + BARRED_ROUNDS_MAX { 0 } else { rounds };
            let rounds = (2 * rounds + 1).min(BARRED_ROUNDS_MAX);
            self.bar = (rounds, epoch + rounds);
        }
    }
}

impl Account {
    pub(super) fn offend(&mut self, epoch: u64) {
        self.usage.has_offended = true;
        if self.share < SMALL {
            self.record.suspend(epoch);
        }
    }
}

impl Queue {
    /// Judges the last round as `next` begins.
    pub(super) fn judge(&mut self, next: &RoundStart) {
        // Calls that waited for a blocked or restarting worker are not to blame for their time.
        let has_crashed = self.validators.values().any(|account| account.usage.has_offended);
        if !self.was_blocked && !has_crashed && !next.is_disturbed {
            self.judge_time(next.epoch);
        }

        let is_restarted = next.is_blocked && !self.was_blocked && self.judge_blockage(next);
        self.has_blockage |= is_restarted;
        self.was_blocked = next.is_blocked && !is_restarted;

        // The rounds that a restart takes must not make its cause look rare.
        if self
            .validators
            .values()
            .any(|account| account.usage.was_early || account.usage.has_offended)
        {
            self.judge_offences(next.epoch);
        }
        self.validators.values_mut().for_each(|account| account.usage = Usage::default());
    }

    fn judge_time(&mut self, epoch: u64) {
        let unusual = UNUSUAL * self.usual.unwrap_or(0.0);
        let is_repeating = |account: &Account| {
            account.record.yields_through >= self.epoch
                && account.usage.cut_off.is_some_and(|seconds| seconds > unusual)
        };
        let guilty: Vec<Validator> = self
            .validators
            .iter()
            .filter(|(_, account)| account.share >= SMALL)
            .filter(|(_, account)| is_repeating(account) || self.has_starved_others(account))
            .map(|(validator, _)| *validator)
            .collect();
        for validator in guilty {
            self.validators.entry(validator).or_default().record.note_starving(self.epoch, epoch);
        }
    }

    fn has_starved_others(&self, account: &Account) -> bool {
        let victims = self.validators.values().filter(|other| {
            let Usage { was_early, was_late, spent, .. } = other.usage;
            let is_ahead = other.used < account.used && other.record.yields_through < self.epoch;
            was_early && was_late && is_ahead && spent < self.due_to(other) / 2.0
        });
        let allowed = (2.0 * account.share).min(0.5).max(account.share) * self.capacity();
        account.usage.contended > allowed
            && victims.map(|other| other.share).sum::<f64>() >= SMALL.max(account.share / 2.0)
    }

    /// Blames the validator whose call has left the worker busy. Returns whether to restart it.
    fn judge_blockage(&mut self, next: &RoundStart) -> bool {
        let cut_off: Vec<_> = self
            .validators
            .values_mut()
            .filter_map(|account| Some((account.usage.cut_off?, account)))
            .collect();
        let is_alone = cut_off.len() == 1;
        let longest = cut_off.into_iter().max_by(|one, other| one.0.total_cmp(&other.0));
        let Some((seconds, account)) = longest else { return false };
        if !is_alone && seconds <= UNUSUAL * self.mean {
            return false;
        }

        // The longest call may only have waited for a shorter one that shares its processor.
        let is_blamed = account.share < SMALL || (is_alone && !next.is_disturbed);
        if is_blamed {
            account.offend(next.epoch);
        }
        is_blamed || account.record.yields_through >= next.epoch
    }

    fn judge_offences(&mut self, epoch: u64) {
        for Account { record, usage, .. } in self.validators.values_mut() {
            record.offences = record.offences << 1 | u8::from(usage.has_offended);
        }
        // A model that fails by itself does so on everybody's tasks.
        let clean = self.validators.values().filter(|account| account.record.offences == 0);
        let clean: f64 = clean.map(|account| account.share).sum();

        for Account { record, usage, share, .. } in self.validators.values_mut() {
            let offences = record.offences.count_ones();
            if *share >= SMALL && usage.has_offended && offences >= 2 {
                if offences >= 3 && clean > 0.5 {
                    record.suspend(epoch);
                }
                let through = epoch.max(record.bar.1) + YIELDING_ROUNDS;
                record.yields_through = record.yields_through.max(through);
            }
        }
    }
}

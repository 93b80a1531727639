//! How many tasks a round has, and how long each turn may take (rules 1 and 2).

use super::accounts::{Account, MinerId};
use super::batch::OpenBatch;
use super::{Batch, Isolation, Queue, scale, wide};

/// A round keeps as many tasks as a usual turn scores in this part of the phase. Fewer would save
/// little, because each turn also costs a fork.
const LEAST_TURN_PARTS: u64 = 32;
/// A long limit is at least this part of the phase.
pub(super) const LEAST_LONG_PARTS: u64 = 4;
/// A miner is dear if its answers cost this many times the usual, and more than its share of the time.
const DEAR_FACTOR: u64 = 4;
/// From this many unfinished rounds in a row, a miner's first turn has its long limit. A single one
/// can be a hiccup of the machine.
pub(super) const UNFINISHED_ROUNDS: u8 = 2;

/// What a miner's turn took.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cost {
    /// The time for which each answer held one of the scorer's slots.
    pub(super) answer_us: u64,
    pub(super) turn_ms: u64,
}

impl Cost {
    pub(super) fn of(turn_ms: u64, answers: usize, slots: usize) -> Self {
        let busy_us = turn_ms.max(1).saturating_mul(1_000);
        Self { turn_ms, answer_us: scale(busy_us, wide(slots.min(answers)), wide(answers)) }
    }
}

/// What the miners' turns cost.
#[derive(Clone, Copy, Debug)]
pub(super) struct Typical {
    /// Miners with a tenth of the pay need no more. A newcomer begins with this, so that a slow majority
    /// cannot send it to the back.
    quick: Cost,
    /// The median.
    usual: Cost,
}

/// The times after which a turn gives way to those that wait.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// `None` if the turn may take its long limit.
    pub(super) short_ms: Option<u64>,
    pub(super) long_ms: u64,
}

impl Limits {
    /// The limit that applies.
    pub(super) fn ms(self) -> u64 {
        self.short_ms.unwrap_or(self.long_ms)
    }
}

impl Queue {
    /// Returns what the answers of the miners that earn cost, weighted by their pay.
    pub(super) fn typical_cost(&self, batch: &Batch) -> Option<Typical> {
        let costs = batch.miners.iter().filter_map(|entrant| {
            let account = self.accounts.get(MinerId::of(entrant));
            account.has_earned().then_some((account.cost?, entrant.pay.saturating_add(1)))
        });
        let mut costs: Vec<_> = costs.collect();
        costs.sort_unstable();

        let total = costs.iter().map(|(_, pay)| *pay).fold(0, u64::saturating_add);
        let cost_at = |mut left: u64| {
            costs.iter().find_map(|&(cost, pay)| {
                left = left.saturating_sub(pay);
                (left == 0).then_some(cost)
            })
        };
        Some(Typical { quick: cost_at(total.div_ceil(10))?, usual: cost_at(total.div_ceil(2))? })
    }

    /// Returns whether the miners whose cost is known have most of the pay.
    pub(super) fn is_most_pay_measured(&self, batch: &OpenBatch) -> bool {
        let pay = |is_measured: bool| {
            let entries = batch.entries.iter();
            let chosen =
                entries.filter(|(it, _)| self.accounts.get(**it).cost.is_some() == is_measured);
            chosen.map(|(_, entry)| entry.pay).fold(0, u64::saturating_add)
        };
        pay(true) >= pay(false)
    }

    /// Returns the number of a batch's tasks for which all miners' turns have time.
    pub(super) fn tasks_that_fit(&self, batch: &Batch) -> usize {
        let (Some(typical), true) = (self.typical, batch.is_own) else { return usize::MAX };
        let usual_us = typical.usual.answer_us;
        // A dear miner counts as a usual one, because the limits keep it to its share.
        let costs = batch.miners.iter().map(|entrant| self.accounts.get(MinerId::of(entrant)).cost);
        let task_us = costs
            .map(|cost| cost.map_or(usual_us, |cost| cost.answer_us.min(usual_us)))
            .fold(0, u64::saturating_add);

        let slot_us = wide(self.slots.max(1)).saturating_mul(1_000);
        let all = scale(batch.deadline.saturating_sub(self.clock.now), slot_us, task_us);
        // A shared scorer's turn ends with the canary.
        let all = all.saturating_sub((batch.isolation != Isolation::Forking).into());
        let tasks = wide(batch.tasks.len());
        let own = scale(all, tasks, tasks.saturating_add(wide(batch.marks)));
        let least = scale(self.clock.phase_ms / LEAST_TURN_PARTS, 1_000, usual_us);
        usize::try_from(own.max(least).max(1)).unwrap_or(usize::MAX)
    }

    /// Returns the time that `answers` answers of this miner should take. If it has had no turn, its
    /// cost is `assumed`.
    fn expected_ms(&self, account: &Account, answers: usize, assumed: Option<Cost>) -> Option<u64> {
        let waves = wide(answers.div_ceil(self.slots.max(1)));
        // Fewer answers still need the fork, so the last turn's time is a floor.
        let time = |cost: Cost| cost.turn_ms.max(scale(cost.answer_us, waves, 1_000));
        // The lower of two turns, so that one hiccup does not send a miner to the back.
        [account.cost.or(assumed), account.earlier_cost].into_iter().flatten().map(time).min()
    }

    /// Returns the number of turns with `answers` answers that run at once.
    pub(super) fn lanes(&self, answers: usize) -> u64 {
        wide(self.slots.checked_div(answers).unwrap_or(1).max(1))
    }

    /// Returns an equal share of a batch's time for each of its miners.
    fn share_ms(&self, batch: &OpenBatch) -> u64 {
        scale(batch.budget_ms, self.lanes(batch.tasks.len()), wide(batch.entries.len()))
    }

    /// Returns the limits of a miner's next turn, which has `answers` answers and begins in `batch`.
    pub(super) fn limits(&self, miner: MinerId, batch: &OpenBatch, answers: usize) -> Limits {
        let account = self.accounts.get(miner);
        let expected =
            |assumed| self.expected_ms(&account, answers, assumed).unwrap_or(batch.budget_ms / 3);
        let long = expected(self.typical.map(|it| it.usual)).saturating_mul(3);
        let long = long.min(batch.longest_ms()).max(self.clock.phase_ms / LEAST_LONG_PARTS);
        let short = scale(expected(self.typical.map(|it| it.quick)), 3, 2);
        let short = short.max(self.share_ms(batch) / 2);

        let has_overrun =
            self.progress(miner).stops > 0 || account.unfinished_rounds >= UNFINISHED_ROUNDS;
        Limits { short_ms: (!has_overrun && short < long).then_some(short), long_ms: long }
    }

    /// Returns whether a turn with these limits is expected to need more than an equal share.
    pub(super) fn exceeds_share(&self, limits: Limits, batch: &OpenBatch) -> bool {
        limits.ms() > scale(self.share_ms(batch), 3, 2)
    }

    /// Returns whether a miner would hold up the others if they shared its calls.
    pub(super) fn is_dear(&self, account: &Account, batch: &OpenBatch) -> bool {
        account.cost.zip(self.typical).is_some_and(|(cost, typical)| {
            cost.answer_us > typical.usual.answer_us.saturating_mul(DEAR_FACTOR)
                && cost.turn_ms > self.share_ms(batch) / 2
        })
    }
}

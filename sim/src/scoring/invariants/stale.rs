//! Invariant 3: stale scores earn nothing, and their expiry never lets a minority decide pay
//! (`docs/spec/tasks.md`, "Stale scores").

use std::ops::RangeInclusive;

use ganglion_subnet::scores::SILENT_EPOCHS;
use ganglion_types::Hyperparameters;
use ganglion_types::extensions::Rules;

use super::{Check, require};
use crate::scoring::history::{Certified, History};
use crate::scoring::plan::{HALF, Plan};
use crate::scoring::strategy::Answer;

/// Epochs in which validators see each other's weights, respond, and reveal the response.
const LAG: u64 = 4;

struct Epoch<'a> {
    plan: &'a Plan,
    history: &'a History,
    number: u64,
    certified: &'a Certified,
    miners_pay: u64,
}

pub(super) fn check(plan: &Plan, history: &History, number: u64) -> Check {
    let miners_pay = (0..plan.miners.len()).map(|miner| history.paid(number, miner)).sum();
    let epoch = Epoch { plan, history, number, certified: &history.epochs[&number], miners_pay };
    epoch.check_minority()?;
    if epoch.last(LAG).any(|epoch| history.disturbed.contains(&epoch)) {
        return Ok(());
    }
    epoch.check_work_is_paid()?;
    epoch.check_stale_validators()?;
    epoch.check_stale_subnet()
}

impl Epoch<'_> {
    fn check_minority(&self) -> Check {
        if self.plan.unbiased().any(|validator| self.has_nothing_to_sign(validator)) {
            return Ok(());
        }

        let active = self.stake(|validator| self.certified.rows[validator].active);
        require(active > HALF || self.miners_pay == 0, || {
            format!("{active} % of the stake decide the miners' pay")
        })?;
        let useless = self.plan.miners.iter().position(|miner| miner.usual == Answer::Garbage);
        require(useless.is_none_or(|miner| self.history.paid(self.number, miner) == 0), || {
            "the biased validator's miner is paid".into()
        })
    }

    /// Whether a validator has no weights to keep, while the rules give it no way to withdraw. Nor
    /// does it withdraw before it has seen the subnet's first weights. Rules 4 need neither.
    fn has_nothing_to_sign(&self, validator: usize) -> bool {
        let is_blank =
            |at, epoch| self.history.weights(at, epoch).iter().all(|weight| *weight == 0);
        let mut earlier = 1..=self.number.saturating_sub(2);
        let is_first = earlier.all(|epoch| self.stake(|at| !is_blank(at, epoch)) == 0);

        let mut older_rules = self.rules(LAG).filter(|it| it.extensions.rules < Rules::V4);
        is_blank(validator, self.number)
            && older_rules.any(|rules| is_first || !rules.commit_reveal_weights_enabled)
    }

    fn check_work_is_paid(&self) -> Check {
        if self.stake(|validator| self.works(validator, LAG)) <= HALF {
            return Ok(());
        }
        for miner in self.plan.founders() {
            let paid = self.history.paid(self.number, miner);
            require(paid > 0, || format!("the honest miner {miner} is not paid"))?;
        }
        self.plan.unbiased().filter(|at| self.works(*at, LAG)).try_for_each(|at| {
            let paid = self.certified.rows[at].paid;
            require(!paid.is_zero(), || format!("validator {at} scores and is not paid"))
        })
    }

    fn check_stale_validators(&self) -> Check {
        // Weights that were signed to outvote a minority need time to lapse too.
        if self.stake(|validator| self.works(validator, self.cutoff() + LAG)) <= HALF {
            return Ok(());
        }
        self.plan.unbiased().filter(|at| self.is_stale(*at)).try_for_each(|at| {
            let paid = self.certified.rows[at].paid;
            require(paid.is_zero(), || format!("validator {at} is paid for stale scores"))
        })
    }

    fn check_stale_subnet(&self) -> Check {
        let stale = self.stake(|validator| self.is_stale(validator));
        let burns = self.rules(LAG).all(|rules| rules.extensions.rules >= Rules::V4);
        // Only a reveal can name the unused uids, and no others are vacant.
        let can_outvote = self.rules(LAG).all(|rules| rules.commit_reveal_weights_enabled);
        if (burns && stale >= HALF) || (can_outvote && 6 * stale > 500) {
            require(self.miners_pay == 0, || "miners are paid for stale scores".into())?;
        }
        let paid: u64 = self.certified.rows.iter().map(|row| row.paid.get()).sum();
        let is_burned = paid <= self.certified.emitted.div_ceil(2);
        require(!burns || self.miners_pay > 0 || is_burned, || {
            "validators get the miners' part".into()
        })
    }

    /// This epoch and the `count` before it.
    fn last(&self, count: u64) -> RangeInclusive<u64> {
        self.number.saturating_sub(count)..=self.number
    }

    fn rules(&self, count: u64) -> impl Iterator<Item = &Hyperparameters> {
        self.history.epochs.range(self.last(count)).map(|(_, epoch)| epoch.state.hyperparameters())
    }

    /// The longest `activity_cutoff` so far.
    fn cutoff(&self) -> u64 {
        let at_genesis = self.plan.manifest.hyperparameters.activity_cutoff;
        at_genesis.max(self.certified.state.hyperparameters().activity_cutoff)
    }

    fn stake(&self, condition: impl Fn(usize) -> bool) -> u64 {
        let stakes = self.plan.stakes.iter().enumerate();
        stakes.filter(|(validator, _)| condition(*validator)).map(|(_, stake)| stake).sum()
    }

    /// Whether a validator has rewarded the honest founders in all of the last rounds.
    fn works(&self, validator: usize, rounds: u64) -> bool {
        self.last(rounds).all(|epoch| {
            let is_rewarded = |miner| self.history.score(validator, epoch, miner).mean > 0.0;
            !self.history.disturbed.contains(&epoch) && self.plan.founders().all(is_rewarded)
        })
    }

    /// Old averages are signed for one `activity_cutoff`, and stay in force for another. Rounds in
    /// which all score 0 put that off until they count as silence, and so do excused rounds.
    fn is_stale(&self, validator: usize) -> bool {
        let is_lost = |epoch: &u64| !self.history.rounds.contains_key(&(validator, *epoch));
        let lost = (1..=self.number).rev().take_while(is_lost);
        let excused = lost.filter(|epoch| self.history.excused.contains(&(validator, *epoch)));
        let age = 2 * self.cutoff() + LAG + excused.count() as u64;
        let rounds =
            |age| self.last(age).filter_map(|at| self.history.rounds.get(&(validator, at)));
        let is_silent = self.number > age + SILENT_EPOCHS
            && rounds(age + SILENT_EPOCHS).flatten().all(|score| score.mean == 0.0);
        is_silent || (self.number > age && rounds(age).next().is_none())
    }
}

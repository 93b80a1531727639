//! Invariant 2: no miner decides whether a round counts (`docs/spec/tasks.md`, "Void rounds").
//!
//! The check computes the averages again from every round that the scorer finished, except where the
//! validator was cut off, and compares them with its weights in the ledger. A round near an incident
//! may count or not, so each average is known only within bounds.

use ganglion_types::extensions::Rules;

use super::{Check, require};
use crate::scoring::history::History;
use crate::scoring::plan::{HALF, Plan, TASKS};

/// The rounding error of an average, as a share of the largest one.
const TOLERANCE: f64 = 0.01;
/// Two silent rounds that are this many epochs apart end the averages.
const SILENT_EPOCHS: u64 = 8;
/// Missing task seeds keep at most one round in this many epochs out of a sheet.
const SEED_CHECK_EPOCHS: u64 = 16;

#[derive(Clone, Copy, Debug, Default)]
struct Average {
    low: f64,
    high: f64,
    /// Whether a silence makes it count as 0, until its miner scores again.
    is_suspended: bool,
}

impl Average {
    fn fold(&mut self, score: Self, alpha: f64, is_certain: bool) {
        let low = self.low + alpha * (score.low - self.low);
        let high = self.high + alpha * (score.high - self.high);
        self.low = if is_certain { low } else { low.min(self.low) };
        self.high = if is_certain { high } else { high.max(self.high) };
        self.is_suspended &= !(is_certain && score.low > 0.0);
    }
}

/// Before rules 5, the ledger's averages divide by the whole batch, and a validator's own do not.
pub(super) fn check(plan: &Plan, history: &History, validator: usize) -> Check {
    [false, true].into_iter().try_for_each(|it| check_averages(plan, history, validator, it))
}

fn check_averages(plan: &Plan, history: &History, validator: usize, is_whole: bool) -> Check {
    let alpha = f64::from(plan.manifest.task.alpha) / 1e6;
    let rules = |epoch: u64| history.epochs[&epoch.max(1)].state.hyperparameters();
    let larger = plan.stakes.iter().filter(|stake| **stake > plan.stakes[validator]);
    // A validator whose scorer fails may lapse, and then no longer counts for the median stake.
    let failing = plan.stakes.iter().zip(&plan.scorers).filter(|(_, it)| it.defect.is_some());
    let may_lapse: u64 = failing.map(|(stake, _)| stake).sum();
    let larger: u64 = larger.sum();
    let is_small = larger > 0 && 2 * larger + may_lapse >= 2 * HALF;
    let mut averages = vec![Average::default(); plan.miners.len()];
    let mut silence: Option<(u64, u64)> = None;
    for epoch in 1..plan.epochs {
        let is_revised = rules(epoch.saturating_sub(2)) != rules(epoch + 1);
        let is_certain = !history.disturbed.contains(&epoch) && !is_revised;
        // With marking, the averages start from 0 after a withdrawal or a long silence, and when it
        // is switched on.
        let is_silent = silence.is_some_and(|(first, last)| last - first >= SILENT_EPOCHS);
        let is_blank = history.weights(validator, epoch).iter().all(|weight| *weight == 0);
        if rules(epoch).marking.is_some() && (is_blank || is_silent || is_revised) {
            averages.iter_mut().for_each(|average| average.low = 0.0);
        }
        averages.iter_mut().for_each(|average| average.is_suspended |= is_silent);

        let Some(round) = history.rounds.get(&(validator, epoch)) else { continue };
        let may_count =
            rules(epoch).marking.is_some() && is_seed_check_spent(history, validator, epoch);
        let is_cut_off = history.cut_off.contains_key(&(validator, epoch)) && !may_count;
        let mut scores = averages.iter().zip(round);
        if is_cut_off && scores.any(|(average, score)| average.low > 0.0 && score.tasks == 0) {
            continue;
        }
        let has_scores = round.iter().any(|score| score.mean > 0.0);
        silence = (!has_scores).then(|| (silence.map_or(epoch, |(first, _)| first), epoch));

        let is_marked = |epoch| rules(epoch).active_marking().is_some();
        let keeps_batch = |epoch| is_marked(epoch) && rules(epoch).extensions.rules < Rules::V5;
        for (average, score) in averages.iter_mut().zip(round) {
            let measured =
                TASKS - if is_whole && keeps_batch(epoch - 1) { 0 } else { score.unmeasured };
            if measured == 0 {
                continue;
            }
            let low = score.mean * TASKS as f64 / measured as f64;
            // A small validator may divide by fewer tasks than it set.
            let high = if is_small && score.tasks < TASKS { score.best } else { low };
            average.fold(Average { low, high, is_suspended: false }, alpha, is_certain);
        }
        if is_certain && has_scores && is_whole == is_marked(epoch) {
            let in_force = epoch + u64::from(rules(epoch).commit_reveal_weights_enabled);
            let weights = history.weights(validator, in_force);
            require(agree(&weights, &averages, plan.manifest.task.score_power), || {
                format!("sets {weights:?} in epoch {epoch}, but its rounds give {averages:.3?}")
            })?;
        }
    }
    Ok(())
}

/// Whether only missing seeds could show that this round was cut off, and they may have voided a
/// recent one. A restart forgets that.
fn is_seed_check_spent(history: &History, validator: usize, epoch: u64) -> bool {
    let is_unnoticed = |epoch| history.cut_off.get(&(validator, epoch)) == Some(&false);
    let recent = (epoch.saturating_sub(SEED_CHECK_EPOCHS - 1)..epoch).rev();
    let mut since_start = recent.take_while(|at| !history.restarts.contains(&(validator, *at)));
    is_unnoticed(epoch) && since_start.any(is_unnoticed)
}

/// Whether one scale puts every weight within the bounds of its average.
fn agree(weights: &[u16], averages: &[Average], power: u32) -> bool {
    let (mut least, mut most) = (0.0, f64::INFINITY);
    for (weight, average) in weights.iter().zip(averages) {
        let share = (f64::from(*weight) / f64::from(u16::MAX)).powf(1.0 / f64::from(power));
        let low = if average.is_suspended { 0.0 } else { average.low };
        least = (low / (share + TOLERANCE)).max(least);
        if share > TOLERANCE {
            most = (average.high / (share - TOLERANCE)).min(most);
        }
    }
    least <= most && most.is_finite()
}

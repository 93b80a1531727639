//! Invariant 4: no rival pushes an honest miner below its track's `least_score`.

use super::{Check, require};
use crate::scoring::history::History;
use crate::scoring::plan::{HALF, Plan};

/// After this many rounds with a score, an average is well above the least score.
const ROUNDS: u64 = 12;

pub(super) fn check(plan: &Plan, history: &History) -> Check {
    for (epoch, miner) in
        (ROUNDS + 1..=plan.epochs).flat_map(|at| plan.founders().map(move |it| (at, it)))
    {
        let rewards = |validator: &usize| {
            (epoch - ROUNDS..=epoch).all(|at| {
                !history.disturbed.contains(&at) && history.score(*validator, at, miner).mean > 0.0
            })
        };
        // The averages start from 0 when marking is switched on.
        let is_marked = |at| history.epochs[&at].state.hyperparameters().active_marking().is_some();
        if is_marked(epoch) && !is_marked(epoch - ROUNDS) {
            continue;
        }
        let stake: u64 = plan.unbiased().filter(rewards).map(|at| plan.stakes[at]).sum();
        require(stake <= HALF || history.paid(epoch, miner) > 0, || {
            format!("the honest miner {miner} is not paid in epoch {epoch}")
        })?;
    }
    Ok(())
}

//! The invariants of scoring. They are judged by the scorers' results and the ledger, never by what
//! a validator reports about itself.

mod counted;
mod least_score;
mod scored;
mod stale;

use super::history::History;
use super::plan::{Plan, Twist};

/// The result of a check. The error describes the violation.
type Check = Result<(), String>;

fn require(condition: bool, facts: impl FnOnce() -> String) -> Check {
    if condition { Ok(()) } else { Err(facts()) }
}

pub(super) fn check(plan: &Plan, history: &History) -> Check {
    check_played(plan, history)?;
    for validator in plan.unbiased() {
        let by = |number| move |facts| format!("invariant {number}: validator {validator} {facts}");
        scored::check(plan, history, validator).map_err(by(1))?;
        if plan.twist != Twist::LeastScore {
            counted::check(plan, history, validator).map_err(by(2))?;
        }
    }
    if plan.twist == Twist::LeastScore {
        // The other checks know the weights and the pay of subnets without tracks.
        return least_score::check(plan, history).map_err(|facts| format!("invariant 4: {facts}"));
    }
    (1..=plan.epochs).try_for_each(|epoch| {
        stale::check(plan, history, epoch)
            .map_err(|facts| format!("invariant 3: in epoch {epoch}, {facts}"))
    })
}

/// A run whose operations were refused would pass without testing what its plan says.
fn check_played(plan: &Plan, history: &History) -> Check {
    let state = &history.epochs[&plan.epochs].state;
    let are_registered = history.hotkeys.iter().all(|hotkey| state.uid_of(hotkey).is_some());
    require(are_registered, || "a miner could not register".into())?;
    let is_revised = *state.hyperparameters() != plan.manifest.hyperparameters;
    require(is_revised, || "the revision did not take effect".into())
}

//! Released aliases and wrappers, which are re-exported at their original paths.

use crate::plan::{Mode, Plan};
use crate::report::Contests;
use crate::simulation::Simulation;
use crate::{Outcome, run_plan_twice_counting};

#[deprecated(note = "renamed to `simulation`")]
pub use crate::simulation as world;

#[cfg(feature = "planted-bugs")]
#[deprecated(note = "renamed to `injected`")]
pub use crate::injected as planted;

/// Former name of [`Simulation`].
#[deprecated(note = "renamed to `Simulation`")]
pub type World = Simulation;

/// Runs a seed twice. Returns its plan, the first outcome, and whether both traces are equal.
#[must_use]
pub fn run_twice(seed: u64, mode: Mode, epochs: u64) -> (Plan, Outcome, bool) {
    run_plan_twice(Plan::draw(seed, mode, epochs))
}

/// Runs a plan twice. Returns the plan, the first outcome, and whether both traces are equal.
#[must_use]
pub fn run_plan_twice(plan: Plan) -> (Plan, Outcome, bool) {
    run_plan_twice_counting(plan, &mut Contests::default())
}

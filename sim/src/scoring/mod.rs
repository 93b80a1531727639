//! Searches for a way to be paid without work (`docs/TESTING.md`, "Failing scorers").
//!
//! Validators are production participants, and score through the production queue. The miners,
//! the scorer processes, the network and the clock are modelled.
//!
//! ```text
//! seed ► Plan ► run ► History ► invariants
//! ```

mod history;
mod host;
mod invariants;
mod miners;
mod plan;
mod run;
mod scorer;
mod strategy;

use self::plan::Plan;

/// Runs the subnet of `seed`.
///
/// # Errors
/// Describes the first invariant that is broken.
pub fn check(seed: u64) -> Result<(), String> {
    let plan = Plan::draw(seed);
    invariants::check(&plan, &run::run(&plan)?)
}

/// Describes the subnet of `seed`, and each of its epochs.
#[must_use]
pub fn trace(seed: u64) -> String {
    let plan = Plan::draw(seed);
    let epochs = run::run(&plan).map_or_else(|error| error, |history| history.to_string());
    format!("{plan}{epochs}")
}

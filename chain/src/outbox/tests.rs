//! Simulates the outbox against an in-memory chain with dropped transactions, reorganisations and
//! failures, and a file that can lose power at any operation.

mod committee;
mod following;
mod limited_endpoints;
mod rules;
pub(crate) mod simulation;

use simulation::{Faults, Simulation};

/// Returns the number of simulation seeds, which `.ci/run slow` raises. Sixteen have every
/// combination of faults.
fn seeds() -> u64 {
    std::env::var("GANGLION_TEST_SEEDS").map_or(16, |count| count.parse().expect("a number"))
}

/// With every combination of faults, each epoch must be anchored once and in order.
#[test]
fn every_epoch_is_anchored_exactly_once_through_crashes_reorgs_and_failures() {
    let mut crashes = 0;
    let seeds = seeds();
    for seed in 0..seeds {
        let faults = Faults {
            crashes: seed % 2 == 1,
            reorgs: seed / 2 % 2 == 1,
            failures: seed / 4 % 2 == 1,
            fees: seed / 8 % 2 == 1,
        };
        let mut simulation = Simulation::new(seed, faults);
        simulation.run(400);
        simulation.heal();
        simulation.check();
        crashes += simulation.crashes;
    }
    assert!(crashes > seeds, "only {crashes} crashes were injected");
}

/// Crashes once at each possible point of a run without other faults.
#[test]
fn anchors_exactly_once_after_a_crash_at_any_step() {
    let mut crash_points = 0;
    for crash_point in 0.. {
        let mut simulation = Simulation::new(7, Faults::default());
        simulation.crash_once_at(crash_point);
        simulation.run(120);
        simulation.heal();
        simulation.check();
        if simulation.crashes == 0 && crash_point % 4 == 0 {
            break;
        }
        crash_points = crash_point;
    }
    assert!(crash_points > 100, "only {crash_points} crash points");
}

//! Simulates the outbox against an in-memory chain with dropped transactions, reorganisations and
//! failures, and a file that can lose power at any operation.

mod claims;
mod limited;
pub(crate) mod world;

use world::{Faults, World};

/// Returns the number of simulation seeds, which `.ci/run slow` raises.
fn seeds() -> u64 {
    std::env::var("GANGLION_TEST_SEEDS").map_or(96, |many| many.parse().expect("a number"))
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
        let mut world = World::new(seed, faults);
        world.run(400);
        world.heal();
        world.check();
        crashes += world.crashes;
    }
    assert!(crashes > seeds, "only {crashes} crashes: is the power still cut?");
}

/// Crashes once at each possible point of a run without other faults.
#[test]
fn a_crash_between_any_two_steps_loses_and_doubles_nothing() {
    let mut places = 0;
    for place in 0.. {
        let mut world = World::new(7, Faults::default());
        world.crash_once_at(place);
        world.run(120);
        world.heal();
        world.check();
        if world.crashes == 0 && place % 4 == 0 {
            break;
        }
        places = place;
    }
    assert!(places > 100, "only {places} places");
}

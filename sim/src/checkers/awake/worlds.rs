//! Tests of the checkers that need a complete simulation run.

use crate::host::home;

/// Returns a fault-free simulation of four validators, of which the first two have `tricks`.
fn world(tricks: &[crate::plan::Trick]) -> crate::simulation::Simulation {
    use crate::plan::{EPOCHS, Mode, Plan};
    let mut plan = Plan::draw(1, Mode::Bounded, EPOCHS);
    plan.validators.truncate(4);
    plan.faults.clear();
    plan.weather = crate::plan::Weather::FAIR;
    plan.miners = 0;
    for (at, one) in plan.validators.iter_mut().enumerate() {
        one.stake = 100;
        one.tricks = if at < 2 { tricks.to_vec() } else { Vec::new() };
    }
    crate::simulation::Simulation::new(plan, false)
}

/// Without the input filter, an equivocator would halt on receiving its own conflicting vote.
#[test]
fn equivocators_lie_in_every_phase_and_lose_their_seats() {
    use crate::plan::{Begin, Trick};
    let mut plan = world(&[]).plan;
    let honest = plan.validators[0].clone();
    let liar =
        |begins| crate::plan::Validator { tricks: vec![Trick::Votes], begins, ..honest.clone() };
    plan.validators = vec![honest.clone(); 5];
    plan.validators.extend([liar(Begin::After(6)), liar(Begin::Calm)]);
    let outcome = crate::run(plan, false);
    assert_eq!(outcome.violations, []);
    assert!(matches!(outcome.counts.liars, (2, 1..)), "{:?}", outcome.counts.liars);
    assert!(outcome.counts.punished > 0);
}

#[test]
fn a_panic_is_a_violation() {
    let mut plan = world(&[]).plan;
    // This stake overflows when it is converted to rao.
    plan.validators[0].stake = u64::MAX;
    let outcome = crate::run(plan, false);
    assert_eq!(outcome.violations.first().map(|one| one.checker), Some("panic"));
}

#[test]
fn a_subnet_that_stands_still_is_found() {
    let plan = world(&[crate::plan::Trick::Mute]).plan;
    let outcome = crate::run(plan, false);
    let checkers: Vec<&str> = outcome.violations.iter().map(|one| one.checker).collect();
    assert_eq!((checkers, outcome.progressed), (vec!["liveness"], false));
}

#[test]
fn an_honest_node_that_halts_is_found_and_a_dishonest_one_is_none() {
    let mut world = world(&[crate::plan::Trick::Stale]);
    world.halted(0, "it lies");
    assert_eq!(world.violations(), []);
    world.halted(3, "it gave up");
    assert_eq!(world.violations().len(), 1);
    assert_eq!(world.violations()[0].checker, "halt");
}

#[test]
fn an_honest_node_that_cannot_start_is_found() {
    let mut world = world(&[]);
    world.nodes[3].disk.plant(&home().join("certificates-00000000.log"), b"no log at all");
    world.start(3);
    assert_eq!(world.violations().len(), 1);
    assert_eq!(world.violations()[0].checker, "start");
}

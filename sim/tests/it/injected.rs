//! Tests that each injected bug is described, that some are detected, and that a run without one
//! passes.

use std::collections::BTreeSet;
use std::path::Path;

use ganglion_sim::injected::{
    Bug, Seeds, choose, hunt, json, known_seeds, named, origin, show, suits,
};
use ganglion_sim::plan::{EPOCHS, Mode, Plan};
use ganglion_sim::report::Contests;
use ganglion_sim::{remember, run_twice};

#[test]
fn every_bug_has_a_unique_name_a_file_and_a_source() {
    let names: BTreeSet<&str> = Bug::ALL.iter().map(|bug| bug.name()).collect();
    assert_eq!(names.len(), Bug::ALL.len());
    assert_eq!(named("lock-ignored"), Some(Bug::LockIgnored));
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    for &bug in Bug::ALL {
        let from = origin(bug);
        let name = bug.name();
        assert!(!from.source.is_empty() && bug.what().ends_with('.'), "{name}");
        let plan = Plan::pinned(from.seed);
        assert!(suits(bug, &plan), "the seed of {name} lacks what the bug needs");
        let place = from.place.split(',').next().unwrap_or_default();
        let text = std::fs::read_to_string(root.join(place)).unwrap_or_default();
        assert!(text.contains(&format!("Bug::{bug:?}")), "{name} is not in {place}");
    }
}

#[test]
fn saving_without_a_search_reproduces_the_known_seeds() {
    assert_eq!(known_seeds(&[]), include_str!("../../src/injected/known.rs"));
}

#[test]
fn seeds_pass_without_an_injected_bug() {
    remember();
    choose(None);
    for seed in 0..2 {
        let (plan, outcome, same) =
            run_twice(Plan::draw(seed, Mode::Bounded, EPOCHS), &mut Contests::default());
        assert!(outcome.violations.is_empty() && same, "{plan}\n{:?}", outcome.violations);
    }
}

#[test]
fn injected_bugs_are_detected_and_reported() {
    let seeds = Seeds { range: 0..40, known_first: true };
    let hunts = [Bug::OwnVoteNotLogged, Bug::NumbersFromZero].map(|bug| hunt(bug, &seeds, 1));
    assert!(hunts.iter().all(|hunt| hunt.found.is_some()), "{hunts:?}");
    assert!(show(&hunts).contains("2 of 2 found"));
    assert!(json(&hunts).contains("\"by\": \"medium\""), "{}", json(&hunts));
}

#[test]
fn each_bug_in_scoring_breaks_its_own_invariant() {
    let bugs = [Bug::CrashForgotten, Bug::MinersVoidRounds, Bug::StaleWeightsRenewed];
    for (number, bug) in (1..).zip(bugs) {
        let (seed, violation) =
            hunt(bug, &Seeds { range: 0..40, known_first: true }, 1).found.unwrap();
        assert!(violation.facts.starts_with(&format!("invariant {number}")), "{violation}");
        assert_eq!(ganglion_sim::scoring::check(seed), Ok(()), "without {bug:?}");
    }
}

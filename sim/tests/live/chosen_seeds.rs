//! Runs with bundles, a competition, and nodes that join.

use ganglion_sim::plan::{Begin, EPOCHS, Format, Mode, Plan, Trick, Weather};
use ganglion_sim::report::Contests;
use ganglion_sim::{remember, run_twice};

#[test]
fn in_round_format_2_bundles_are_fetched_or_fail_and_task_params_are_revised() {
    remember();
    let plan = Plan::draw_with_format(4, Mode::Bounded, EPOCHS, Some(Format::Two));
    let (plan, outcome, same) = run_twice(plan, &mut Contests::default());
    assert!(outcome.violations.is_empty() && same, "{plan}\n{:?}", outcome.violations);
    let counts = outcome.counts;
    for ending in ["tasks fetched", "answers fetched", "withheld", "late"] {
        assert!(counts.bundles.contains_key(ending), "none {ending}: {plan}");
    }
    assert!(counts.rounds.0 > 0 && counts.params_revised > 0, "{counts:?}");
}

pub(crate) fn contests_of(plan: Plan) -> Contests {
    remember();
    let mut contests = Contests::default();
    let (plan, outcome, same) = run_twice(plan, &mut contests);
    assert!(outcome.violations.is_empty() && same, "{plan}\n{:?}", outcome.violations);
    contests
}

/// The Byzantine validator publishes tasks, which no miner answers in a competition.
#[test]
fn stray_tasks_do_not_keep_a_competition_from_changing_its_leader() {
    let mut plan = Plan::pinned(36);
    plan.faults = [].into();
    plan.weather = Weather::FAIR;
    plan.validators.truncate(4);
    for (at, validator) in plan.validators.iter_mut().enumerate() {
        validator.stake = 100;
        validator.begins = Begin::After(0);
        validator.tricks = if at == 0 { vec![Trick::Stale] } else { Vec::new() };
    }
    let contests = contests_of(plan);
    assert!(contests.get("leads won by a trial") > 0, "{contests}");
    assert!(contests.get("epochs counted") > contests.get("epochs not counted"), "{contests}");
}

/// In seed 7, a Byzantine peer serves a forged history to joining nodes.
#[test]
fn nodes_join_from_snapshots_despite_byzantine_peers() {
    remember();
    let (plan, outcome, _) = run_twice(Plan::pinned(7), &mut Contests::default());
    assert!(outcome.violations.is_empty(), "{plan}\n{:?}", outcome.violations);
    assert!(outcome.counts.joined > 0, "no node joined: {plan}");
}

//! A few simulation runs of each kind. The `slow` tests run more; use the simulator binary for
//! hundreds.

use ganglion_sim::plan::{Begin, EPOCHS, Format, Mode, Plan, Trick, Weather};
use ganglion_sim::report::Contests;
use ganglion_sim::{remember, run_plan_twice, run_plan_twice_counting, run_twice};

fn assert_seeds_pass(seeds: impl Iterator<Item = u64>) {
    remember();
    for seed in seeds {
        let (plan, outcome, same) = run_twice(seed, Mode::Bounded, EPOCHS);
        assert!(outcome.violations.is_empty(), "{plan}\n{:?}", outcome.violations);
        assert!(same, "two runs of one seed have different traces: {plan}");
        assert!(outcome.beyond || outcome.epochs >= EPOCHS, "{} epochs: {plan}", outcome.epochs);
        assert!(outcome.beyond || outcome.progressed, "{plan}");
    }
}

#[test]
fn first_seeds_pass_and_are_deterministic() {
    assert_seeds_pass(0..if crate::SLOW { 10 } else { 2 });
    // A slow peer offers a returning node the snapshot of a future epoch.
    assert_seeds_pass(crate::SLOW.then_some(64).into_iter());
}

#[test]
fn in_round_format_2_bundles_are_fetched_or_fail_and_task_params_are_revised() {
    remember();
    let plan = Plan::draw_with_format(4, Mode::Bounded, EPOCHS, Some(Format::Two));
    let (plan, outcome, same) = run_plan_twice(plan);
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
    let (plan, outcome, same) = run_plan_twice_counting(plan, &mut contests);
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
    let (plan, outcome, _) = run_plan_twice(Plan::pinned(7));
    assert!(outcome.violations.is_empty(), "{plan}\n{:?}", outcome.violations);
    assert!(outcome.counts.joined > 0, "no node joined: {plan}");
}

/// Also shows that the checkers can detect a fork.
#[test]
fn equivocation_forks_implicate_more_than_a_third() {
    remember();
    let mut forks = 0;
    for seed in if crate::SLOW { 0..10 } else { 3..4 } {
        let (plan, outcome, same) = run_twice(seed, Mode::Equivocators, EPOCHS);
        assert!(outcome.violations.is_empty(), "{plan}\n{:?}", outcome.violations);
        assert!(same, "{plan}");
        if let Some(fork) = outcome.fork {
            assert!(fork.proved && fork.named * 3 > fork.total, "{plan} {fork:?}");
            forks += 1;
        }
    }
    assert!(forks > 0, "no seed forked, so the attack tests nothing");
}

/// Ignoring a lock leaves no conflicting signatures. The two certificates prove the fork but
/// implicate nobody, so slashing cannot deter it.
#[test]
fn amnesia_forks_implicate_nobody() {
    remember();
    let mut forks = 0;
    // In seed 5, one half is several epochs ahead of the other when the partition heals.
    let few: &[u64] = &[0, 1, 5];
    let count = if crate::SLOW { 20 } else { 0 };
    for seed in few.iter().copied().chain(6..count) {
        let (plan, outcome, same) = run_twice(seed, Mode::Amnesia, EPOCHS);
        assert!(outcome.violations.is_empty(), "{plan}\n{:?}", outcome.violations);
        assert!(same, "{plan}");
        if let Some(fork) = outcome.fork {
            assert!(fork.proved && fork.named == 0, "{plan} {fork:?}");
            forks += 1;
        }
    }
    assert!(forks > 0, "no seed forked, so the attack tests nothing");
}

//! A few simulation runs of each kind. The `slow` tests run more; use the simulator binary for
//! hundreds.

use ganglion_sim::plan::{EPOCHS, Mode, Plan};
use ganglion_sim::report::Contests;
use ganglion_sim::{remember, run_twice};

fn assert_seeds_pass(seeds: impl Iterator<Item = u64>) {
    remember();
    for seed in seeds {
        let (plan, outcome, same) =
            run_twice(Plan::draw(seed, Mode::Bounded, EPOCHS), &mut Contests::default());
        assert!(outcome.violations.is_empty(), "{plan}\n{:?}", outcome.violations);
        assert!(same, "two runs of one seed have different traces: {plan}");
        assert!(outcome.beyond || outcome.epochs >= EPOCHS, "{} epochs: {plan}", outcome.epochs);
        assert!(outcome.beyond || outcome.progressed, "{plan}");
    }
}

#[test]
fn first_seeds_pass_and_are_deterministic() {
    assert_seeds_pass(0..if crate::SLOW { 10 } else { 1 });
    // A slow peer offers a returning node the snapshot of a future epoch.
    assert_seeds_pass(crate::SLOW.then_some(64).into_iter());
}

/// Also shows that the checkers can detect a fork.
#[test]
fn equivocation_forks_implicate_more_than_a_third() {
    remember();
    let mut forks = 0;
    for seed in if crate::SLOW { 0..10 } else { 3..4 } {
        let (plan, outcome, same) =
            run_twice(Plan::draw(seed, Mode::Equivocators, EPOCHS), &mut Contests::default());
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
        let (plan, outcome, same) =
            run_twice(Plan::draw(seed, Mode::Amnesia, EPOCHS), &mut Contests::default());
        assert!(outcome.violations.is_empty(), "{plan}\n{:?}", outcome.violations);
        assert!(same, "{plan}");
        if let Some(fork) = outcome.fork {
            assert!(fork.proved && fork.named == 0, "{plan} {fork:?}");
            forks += 1;
        }
    }
    assert!(forks > 0, "no seed forked, so the attack tests nothing");
}

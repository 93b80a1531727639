//! The measurement of the leader rule, with few epochs.

use std::assert_matches;
use std::num::NonZero;

use clap::Parser as _;
use ganglion_sim::leader::{Figures, Options, Report, measure};

fn run(flags: &str) -> Report {
    let line = format!("leader --setting default --epochs 100 --attempts 1 {flags}");
    let options = Options::parse_from(line.split_whitespace());
    let report = measure(&options, NonZero::<usize>::MIN, |_, _| ()).unwrap();
    assert!(report.missed.is_empty(), "{report}");
    report
}

#[test]
fn leader_rule_pays_better_miners_but_not_copies() {
    let report = run("--scenario best,best-cloned,relays,equal-cloned,improver,outage");
    let proportional = [0.42, 0.85, 0.77, 0.93, 0.305, 0.3];
    assert_eq!(report.outcomes.len(), proportional.len());
    for (outcome, expected) in report.outcomes.iter().zip(proportional) {
        let Figures::Pay { without_rule, .. } = outcome.figures else { panic!("{report}") };
        assert!((without_rule - expected).abs() < 0.02, "{report}");
    }
}

#[test]
fn neither_a_copy_nor_the_leader_takes_the_win_of_a_challenger() {
    let report = run("--scenario equal,exact-copy,noisy-copy,adopt-own,adopt-waiting");
    let results = report.outcomes.iter().map(|outcome| match outcome.figures {
        Figures::Trials { won, refused, .. } => (won, refused),
        _ => panic!("{report}"),
    });
    assert_eq!(results.collect::<Vec<_>>(), [(0, 0), (1, 0), (1, 0), (1, 0), (1, 0)], "{report}");
    let report = run("--rules 1 --scenario adopt-own");
    assert_matches!(report.outcomes[0].figures, Figures::Trials { won: 1, refused: 1, .. });
}

#[test]
fn the_bound_on_waiting_is_reached_and_not_exceeded() {
    let report = run("--rules 1 --scenario queue-equal,queue-broken --queued 7");
    let waits = report.outcomes.iter().map(|outcome| match outcome.figures {
        Figures::Queue { tried: 7, longest_wait, bound: 109, .. } => longest_wait,
        _ => panic!("{report}"),
    });
    assert_matches!(waits.collect::<Vec<_>>()[..], [109, 0..40], "{report}");
    let report = run("--scenario queue-equal --queued 4");
    assert_matches!(report.outcomes[0].figures, Figures::Queue { bound: 63, late: 0, .. });
}

#[test]
fn only_rules_two_give_these_duels_to_the_higher_mean() {
    for (rules, expected) in [(1, [1, 1, 0]), (2, [0, 0, 1])] {
        let scenarios = "crashes-often,third-hides,third-dwarfs";
        let report = run(&format!("--rules {rules} --validators 4 --scenario {scenarios}"));
        let wins = report.outcomes.iter().map(|outcome| match outcome.figures {
            Figures::Duel { won, .. } => won,
            _ => panic!("{report}"),
        });
        assert_eq!(wins.collect::<Vec<_>>(), expected, "{report}");
    }
}

#[test]
fn a_live_leader_survives_one_outage_but_not_skipping_hard_rounds() {
    let report = run("--scenario leader-away,leader-skips");
    let changes = report.outcomes.iter().map(|outcome| match outcome.figures {
        Figures::Pay { changes, .. } => changes,
        _ => panic!("{report}"),
    });
    assert_eq!(changes.collect::<Vec<_>>(), [0, 1], "{report}");
}

#[test]
fn no_strategy_breaks_an_invariant_of_competitions() {
    for seed in 0..10 {
        assert_eq!(ganglion_sim::leader::strategies::check(seed), Ok(()), "seed {seed}");
    }
}

#[test]
fn no_strategy_breaks_an_invariant_of_rules_4_or_across_tracks() {
    for seed in 0..4 {
        assert_eq!(ganglion_sim::leader::strategies::check_rules_4(seed), Ok(()), "seed {seed}");
    }
}

#[test]
fn trials_keep_the_promises_of_rules_4() {
    // Each promise once. The `slow` tests have every `hold`.
    for seed in 0..9 {
        assert_eq!(ganglion_sim::leader::promises::check(seed), Ok(()), "seed {seed}");
    }
}

#[test]
fn trials_keep_the_promises_of_rules_5() {
    // Each promise once, with a short `hold`. The `slow` tests have every `hold`.
    for seed in 12..24 {
        assert_eq!(ganglion_sim::leader::promises::check_rules_5(seed), Ok(()), "seed {seed}");
    }
}

#[test]
fn no_strategy_takes_a_prize_that_counts_from_submission() {
    for seed in 0..2 {
        assert_eq!(ganglion_sim::leader::strategies::check_rules_5(seed), Ok(()), "seed {seed}");
    }
}

#[test]
fn heats_keep_the_promises_of_rules_6() {
    use ganglion_sim::leader::heats::promises;
    let broken = (0..promises::COUNT).filter_map(|seed| Some((seed, promises::check(seed).err()?)));
    assert_eq!(broken.collect::<Vec<_>>(), []);
}

#[test]
fn no_strategy_breaks_an_invariant_of_heats() {
    for seed in 0..4 {
        assert_eq!(ganglion_sim::leader::strategies::check_rules_6(seed), Ok(()), "seed {seed}");
    }
}

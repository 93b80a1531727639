//! The odds of rules 3, and a long search for tricks.

use std::num::NonZero;

use clap::Parser as _;
use ganglion_sim::leader::{Figures, Options, measure, promises, strategies};

/// Returns the wins in 1,000 trials, and their median length.
fn duel(flags: &str) -> (u64, u64) {
    let line = format!("leader --validators 4 --attempts 1000 {flags}");
    let options = Options::parse_from(line.split_whitespace());
    let report = measure(&options, NonZero::<usize>::MIN, |_, _| ()).unwrap();
    let Figures::Duel { won, epochs_to_verdict, .. } = report.outcomes[0].figures else {
        panic!("{report}")
    };
    (won, epochs_to_verdict.unwrap().median)
}

#[test]
fn luck_and_cartels_rarely_win_and_better_entries_do() {
    for (scenario, setting, tasks, wins) in [
        ("crashes-together", "default", 64, 0..=80),
        ("level", "cartel", 64, 0..=30),
        ("hard-ahead", "default", 2, 900..=1_000),
        ("just-ahead", "default", 64, 950..=1_000),
        ("just-ahead", "cartel", 64, 850..=1_000),
    ] {
        let flags = format!("--rules 3 --scenario {scenario} --setting {setting} --tasks {tasks}");
        let (won, _) = duel(&flags);
        assert!(wins.contains(&won), "{flags}: {won}");
    }
    let lengths = [4, 3, 2]
        .map(|rules| duel(&format!("--rules {rules} --scenario far-ahead --setting default")).1);
    assert!(lengths.is_sorted(), "newer rules take longer: {lengths:?}");
}

#[test]
fn no_strategy_of_many_breaks_an_invariant() {
    let broken = (0..3_000).filter_map(|seed| Some((seed, strategies::check(seed).err()?)));
    assert_eq!(broken.take(10).collect::<Vec<_>>(), []);
}

#[test]
fn no_strategy_of_many_breaks_an_invariant_of_rules_4_or_across_tracks() {
    let broken = (0..1_000).filter_map(|seed| Some((seed, strategies::check_rules_4(seed).err()?)));
    assert_eq!(broken.take(10).collect::<Vec<_>>(), []);
}

#[test]
fn trials_keep_the_promises_of_rules_4_with_every_hold() {
    for seed in 0..27 {
        assert_eq!(promises::check(seed), Ok(()), "seed {seed}");
    }
}

#[test]
fn no_strategy_of_many_takes_a_prize_that_counts_from_submission() {
    let broken = (0..1_000).filter_map(|seed| Some((seed, strategies::check_rules_5(seed).err()?)));
    assert_eq!(broken.take(10).collect::<Vec<_>>(), []);
}

#[test]
fn trials_keep_the_promises_of_rules_5_with_every_hold_and_in_many_duels() {
    let duels = (3..200).map(|number| 12 * number + 10);
    for seed in (0..36).chain(duels) {
        assert_eq!(promises::check_rules_5(seed), Ok(()), "seed {seed}");
    }
}

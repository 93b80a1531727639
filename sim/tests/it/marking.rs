//! The measurement of cross-marking, on a small subnet.

use std::num::NonZero;

use clap::Parser as _;
use ganglion_sim::marking::{Options, Report, measure};

fn run(flags: &str) -> Report {
    let line =
        format!("marking --validators 7 --miners 8 --tasks 32 --warm-up 8 --epochs 4 {flags}");
    measure(&Options::parse_from(line.split_whitespace()), NonZero::<usize>::MIN, |_, _| ())
        .unwrap()
}

#[test]
fn no_cheat_pays_and_no_honest_validator_is_penalised() {
    let report = run("--scorer exact");
    assert_eq!((report.outcomes.len(), &report.missed[..]), (6, &[][..]), "{report}");
    assert!(report.outcomes.iter().all(|outcome| outcome.honest_epochs >= 20), "{report}");
}

#[test]
fn copying_pays_unless_factors_are_enforced() {
    let pay =
        |flags| run(&format!("--scenario copier --scorer noisy {flags}")).outcomes[0].cheat_pay;
    assert_eq!(pay(""), 0.0);
    assert!(pay("--no-enforce") > 0.8);
}

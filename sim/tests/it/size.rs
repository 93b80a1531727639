//! Tests `ganglion-sim size` on a small subnet.

use clap::Parser as _;
use ganglion_sim::size::{Options, Report, measure};

fn run(flags: &str) -> Report {
    let line = format!("size --validators 4 --miners 6 --observers 1 --epochs 2 {flags}");
    measure(&Options::parse_from(line.split_whitespace())).unwrap()
}

#[test]
fn without_loss_every_answer_is_transferred_and_no_signature_is_checked_twice() {
    let report = run("--loss-permille 0");
    assert_eq!(report.answers_scored, 1.0);
    let [validator, _, observer] = &report.roles;
    let answers = 6 * 16 * 2_048;
    assert!((answers..answers + 6_000).contains(&validator.bytes_by_kind["bundles"][0]));
    assert!(!observer.bytes_by_kind.contains_key("bundles"));
    // The minimum: task batches, answer commits, answers, weight commits and lists.
    assert!(observer.signature_checks.mean >= 4 + 6 + 6 + 4 + 4);
    assert_eq!(report.roles.each_ref().map(|role| role.repeated_checks.max), [0; 3]);
    assert!((150..500).contains(&report.latency_ms.p50), "{report}");
}

#[test]
fn copies_multiply_gossip_and_nothing_else() {
    let [one, three] = ["--copies 1", "--copies 3"].map(run);
    let received = |report: &Report, kind| report.roles[0].bytes_by_kind[kind][0];
    assert!(received(&three, "outputs").abs_diff(3 * received(&one, "outputs")) < 3);
    assert_eq!(received(&three, "bundles"), received(&one, "bundles"));
}

//! Tests of metrics and assertions on a small synthetic run.

use ganglion_api::types::Amount;

use super::*;
use crate::assertions::Epochs;
use crate::observe::ValidatorSummary;
use crate::table::tests::observation;

/// Returns four epochs with validators `v1` (3/4 of the stake, 2/3 of the dividends) and `v2`, an
/// observer, and miner `m1` (all the incentive, except none in epoch 4).
fn run() -> Observation {
    let mut seen = observation();
    let mut second = seen.nodes[0].clone();
    second.record.name = "v2".into();
    second.record.hotkey = "5v2".into();
    second.record.behaviour = Behaviour::Copier;
    seen.nodes.push(second);
    seen.nodes[0].missed.insert(2);
    let template = seen.epochs[&1].clone();
    for epoch in 1..=4u64 {
        let mut detail = template.clone();
        detail.summary = crate::table::tests::summary(epoch);
        detail.summary.round = u32::from(epoch == 3);
        detail.summary.emitted_rao = Amount(2_000_000_000);
        detail.summary.slashed_rao = Amount(if epoch == 2 { 500_000_000 } else { 0 });
        let mut row = detail.rows[0].clone();
        row.hotkey = "5v2".into();
        detail.rows.push(row);
        for (at, dividends) in [(0, 43_690), (2, 21_845)] {
            detail.rows[at].dividends = dividends;
            detail.rows[at].validator_trust = 65_535;
        }
        // From epoch 3 on, marking withholds the copier's dividend.
        let copier = if epoch < 3 { (1_000, u16::MAX) } else { (0, 0) };
        for (at, (paid, factor)) in [(0, (3_000 - copier.0, u16::MAX)), (2, copier)] {
            detail.rows[at].paid_rao = Amount(paid);
            detail.rows[at].marking = Some(crate::table::tests::enforced(factor));
        }
        detail.rows[1].incentive = if epoch == 4 { 0 } else { 65_535 };
        detail.rows[1].consensus = 13_107;
        detail.rows[1].paid_rao = Amount(1_500_000_000);
        for node in &mut seen.nodes {
            node.held.insert(epoch, detail.summary.clone());
        }
        seen.epochs.insert(epoch, detail);
        let validator = |stake: u64, last_update| ValidatorSummary {
            stake_rao: Amount(stake * 1_000_000_000),
            last_update,
        };
        let rows = [("5v1".to_owned(), validator(75, epoch)), ("5v2".into(), validator(25, 0))];
        seen.standings.insert(epoch, rows.into());
    }
    seen
}

fn assertion(metric: Metric, subject: Subject, epochs: Epochs) -> Assertion {
    Assertion {
        name: "a".into(),
        metric,
        code: None,
        track: None,
        subject,
        comparison: Comparison::AtLeast,
        against: Against::Number(0.0),
        epochs,
        line: 1,
    }
}

fn node(name: &str) -> Subject {
    Subject { node: Some(name.into()), ..Subject::default() }
}

fn measure(metric: Metric, subject: Subject, epochs: Epochs) -> Option<f64> {
    evaluate(&run(), &[], &assertion(metric, subject, epochs), 4).measured
}

#[test]
fn computes_every_metric() {
    let all = Epochs::All;
    for (metric, subject, epochs, expected) in [
        (Metric::Incentive, node("m1"), all, 0.75),
        (Metric::Incentive, node("m1"), Epochs::Last, 0.0),
        (Metric::Incentive, node("m1"), Epochs::Range(1, 3), 1.0),
        (Metric::Dividends, node("v1"), all, 2.0 / 3.0),
        (Metric::DividendsPerStake, node("v1"), all, 2.0 / 3.0 / 0.75),
        (Metric::DividendsPerStake, node("v2"), all, 1.0 / 3.0 / 0.25),
        (Metric::PaidPerStake, node("v2"), Epochs::Range(1, 2), 1.0 / 3.0 / 0.25),
        (Metric::PaidPerStake, node("v2"), Epochs::Range(3, 4), 0.0),
        (Metric::PaidPerStake, node("v1"), Epochs::Last, 1.0 / 0.75),
        (Metric::Factor, node("v1"), all, 1.0),
        (Metric::Factor, node("v2"), all, 0.5),
        (Metric::Paid, node("m1"), all, 6.0),
        (Metric::Paid, node("m1"), Epochs::Last, 1.5),
        (Metric::Accuracy, node("m1"), all, 0.961),
        (Metric::Missed, node("v1"), all, 1.0),
        (Metric::Missed, node("v1"), Epochs::Range(3, 4), 0.0),
        (Metric::Rounds, Subject::default(), all, 1.25),
        (Metric::Rounds, Subject { of: Of::Max, ..Subject::default() }, all, 2.0),
        (Metric::Stake, node("v1"), all, 75.0),
        (Metric::Slashed, Subject { of: Of::Sum, ..Subject::default() }, all, 0.5),
        (Metric::ValidatorTrust, node("v1"), all, 1.0),
        (Metric::Consensus, node("m1"), all, 0.2),
        (Metric::WeightAge, node("v1"), all, 0.0),
        (Metric::WeightAge, node("v2"), all, 2.5),
        (Metric::Certified, node("observer"), all, 4.0),
        (Metric::Emitted, Subject::default(), all, 2.0),
        (Metric::Agreement, Subject { of: Of::Min, ..Subject::default() }, all, 1.0),
    ] {
        let name = metric.name();
        let found = measure(metric, subject, epochs).unwrap_or_else(|| panic!("{name}"));
        assert!((found - expected).abs() < 1e-4, "{name}: {found}, not {expected}");
    }
}

/// Parses an assertion from TOML and evaluates it. Returns whether it passed, and its failure
/// message.
fn evaluate_toml(metric: Metric, sign: &str, against: f64) -> (bool, Option<String>) {
    // Declare the nodes of `run`, so that the assertion can select them.
    let nodes = "[[node]]\nname = \"v1\"\nrole = \"validator\"\n\
                 [[node]]\nname = \"v2\"\nrole = \"validator\"\nbehaviour = \"copier\"\n\
                 [[node]]\nname = \"m1\"\nrole = \"miner\"\nworker = \"digits-knn\"\n";
    let text = format!(
        "{nodes}[marking]\n[[assert]]\nname = \"claim\"\nmetric = \"{}\"\ncomparison = \"{sign}\"\n\
         against = {against:?}\nepochs = \"1..4\"\n{}",
        metric.name(),
        if metric == Metric::Accuracy { "node = \"m1\"\n" } else { "" }
    );
    let flags = crate::spec::Flags::default();
    let spec = crate::spec::Spec::parse("t.toml", &text, &flags).unwrap();
    let outcome = evaluate(&run(), &[], &spec.assertions[0], 4);
    (outcome.held, outcome.failure())
}

#[test]
fn every_comparison_can_pass_and_fail_for_every_metric() {
    for metric in Metric::OF_LEDGER {
        let name = metric.name();
        let subject = Subject { of: metric.usual_of(), ..Subject::default() };
        let outcome = evaluate(&run(), &[], &assertion(metric, subject, Epochs::All), 4);
        let value = outcome.measured.unwrap_or_else(|| panic!("{name} is not measured"));
        let (below, above) = (value - 0.5, value + 0.5);
        for (sign, passing, failing) in [
            (">=", value, above),
            ("<=", value, below),
            (">", below, value),
            ("<", above, value),
            ("==", value, above),
            ("==", value, below),
        ] {
            assert_eq!(
                evaluate_toml(metric, sign, passing),
                (true, None),
                "{name} {sign} {passing}"
            );
            let (held, failure) = evaluate_toml(metric, sign, failing);
            let failure = failure.unwrap_or_else(|| panic!("{name} {sign} {failing} holds"));
            assert!(!held);
            let seen = format!("in epochs 1 to 4 is {}", show(value));
            let expected = format!("expected {sign} {}", show(failing));
            for part in [&format!("claim: {name} of "), &seen, &expected] {
                assert!(failure.contains(part), "{part} in {failure}");
            }
        }
    }
}

#[test]
fn shows_full_precision_if_rounded_values_are_equal() {
    let failure = evaluate_toml(Metric::PaidPerStake, "==", 0.8889).1.unwrap();
    assert!(failure.ends_with("is 0.8888888888888888, expected == 0.8889"), "{failure}");
}

#[test]
fn aggregates_values() {
    let of = |of| {
        let subject = Subject { role: Some(Role::Validator), of, ..Subject::default() };
        measure(Metric::Stake, subject, Epochs::Last)
    };
    assert_eq!([Of::Mean, Of::Sum, Of::Min, Of::Max].map(of), [50.0, 100.0, 25.0, 75.0].map(Some));
    // For `>= 0`, the smallest value is the worst and the largest is the best.
    assert_eq!([Of::Each, Of::Any].map(of), [25.0, 75.0].map(Some));
}

#[test]
fn each_needs_all_values_to_pass_and_any_needs_one() {
    let judge = |of, against: f64| {
        let subject = Subject { role: Some(Role::Validator), of, ..Subject::default() };
        let mut assertion = assertion(Metric::Stake, subject, Epochs::Last);
        assertion.against = Against::Number(against);
        evaluate(&run(), &[], &assertion, 4).held
    };
    assert_eq!([20.0, 50.0, 80.0].map(|against| judge(Of::Each, against)), [true, false, false]);
    assert_eq!([20.0, 50.0, 80.0].map(|against| judge(Of::Any, against)), [true, true, false]);
}

#[test]
fn compares_with_other_nodes_times_a_factor() {
    let subject = Subject { behaviour: Some("copier".into()), ..Subject::default() };
    let mut assertion = assertion(Metric::Dividends, subject, Epochs::All);
    let honest = Subject { behaviour: Some("honest".into()), ..Subject::default() };
    assertion.against = Against::Other { subject: honest, factor: 0.4 };
    let outcome = evaluate(&run(), &[], &assertion, 4);
    assert!(outcome.held, "{outcome:?}");
    assert!((outcome.against.unwrap() - 0.8 / 3.0).abs() < 1e-4, "{outcome:?}");
    assertion.against = Against::Other { subject: node("v1"), factor: 0.6 };
    let failure = evaluate(&run(), &[], &assertion, 4).failure().unwrap();
    assert_eq!(failure, "a: dividends of copier in epochs 1 to 4 is 0.3333, expected >= 0.4");
}

#[test]
fn assertion_fails_if_its_value_is_unknown() {
    let mut seen = run();
    seen.epochs.remove(&3);
    let outcome = evaluate(&seen, &[], &assertion(Metric::Paid, node("m1"), Epochs::All), 4);
    assert_eq!((outcome.measured, outcome.held), (None, false));
    assert!(outcome.failure().unwrap().contains("is unknown, expected >= 0"), "{outcome:?}");
    seen.epochs.get_mut(&1).unwrap().rows[0].marking = None;
    assert_eq!(selected_values(&seen, &[], Metric::Factor, &node("v1"), (1, 2)), None);
    seen.nodes[1].accuracy = None;
    assert_eq!(selected_values(&seen, &[], Metric::Accuracy, &node("m1"), (4, 4)), None);
}

#[test]
fn agreement_is_zero_if_one_root_differs() {
    let mut seen = run();
    seen.nodes[2].held.get_mut(&2).unwrap().state_root = "x".into();
    let subject = Subject { of: Of::Min, ..Subject::default() };
    let mut assertion = assertion(Metric::Agreement, subject, Epochs::All);
    assertion.comparison = Comparison::Equal;
    assertion.against = Against::Number(1.0);
    let outcome = evaluate(&seen, &[], &assertion, 4);
    assert_eq!((outcome.held, outcome.measured), (false, Some(0.0)));
    assertion.epochs = Epochs::Range(3, 4);
    assert!(evaluate(&seen, &[], &assertion, 4).held);
}

#[test]
fn groups_results_by_role_and_behaviour() {
    let groups = groups(&run(), 4);
    let names: Vec<_> =
        groups.iter().map(|group| (group.behaviour.as_str(), group.role, group.nodes)).collect();
    assert_eq!(
        names,
        [
            ("honest", Role::Validator, 1),
            ("copier", Role::Validator, 1),
            ("honest", Role::Miner, 1)
        ]
    );
    assert_eq!(groups[2].dividends_per_stake, None);
    assert!((groups[1].dividends_per_stake.unwrap() - 4.0 / 3.0).abs() < 1e-4);
}

#[test]
fn formats_values_with_up_to_four_decimals() {
    for (value, text) in [(1.0, "1"), (0.33333, "0.3333"), (-0.00001, "0"), (100.5, "100.5")] {
        assert_eq!(show(value), text);
    }
}

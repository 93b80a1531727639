use std::assert_matches;

use ganglion_base::diagnostics::Diagnose as _;

use super::*;
use crate::spec::{Flags, Spec};

fn parse(body: &str) -> Result<Vec<Assertion>, Vec<String>> {
    let text = format!("[[assert]]\n{body}");
    match Spec::parse("t.toml", &text, &Flags::default()) {
        Ok(spec) => Ok(spec.assertions),
        Err(error) => Err(error
            .diagnostics()
            .into_iter()
            .map(|diagnostic| format!("{} | {}", diagnostic.sentence, diagnostic.cure))
            .collect()),
    }
}

#[test]
fn parses_every_assertion_field() {
    let all = parse(
        "name = \"a\"\nmetric = \"incentive\"\nrole = \"miner\"\nmodel = \"digits-mlp\"\n\
         of = \"min\"\ncomparison = \">=\"\nepochs = \"5..8\"\n\
         against = { model = \"digits-knn\", of = \"max\", factor = 0.5 }\n\
         [[assert]]\nname = \"b\"\nmetric = \"agreement\"\ncomparison = \"==\"\nagainst = 1\n",
    )
    .unwrap();
    let model = |name: &str, of| Subject { model: Some(name.into()), of, ..Subject::default() };
    assert_eq!(
        all,
        [
            Assertion {
                name: "a".into(),
                metric: Metric::Incentive,
                code: None,
                track: None,
                subject: Subject { role: Some(Role::Miner), ..model("digits-mlp", Of::Min) },
                comparison: Comparison::AtLeast,
                against: Against::Other { subject: model("digits-knn", Of::Max), factor: 0.5 },
                epochs: Epochs::Range(5, 8),
                line: 1,
            },
            Assertion {
                name: "b".into(),
                metric: Metric::Agreement,
                code: None,
                track: None,
                subject: Subject { of: Of::Min, ..Subject::default() },
                comparison: Comparison::Equal,
                against: Against::Number(1.0),
                epochs: Epochs::All,
                line: 10,
            },
        ]
    );
    assert_eq!(all[0].subject.to_string(), "min digits-mlp miner");
}

#[test]
fn rejects_invalid_assertions_with_line_and_hint() {
    let with = |more: &str| {
        format!("name = \"a\"\nmetric = \"incentive\"\ncomparison = \">\"\nagainst = 0\n{more}\n")
    };
    let of = |metric: &str, more: &str| {
        format!("name = \"a\"\nmetric = {metric}\ncomparison = \">\"\nagainst = 0\n{more}\n")
    };
    for (body, parts) in [
        (of("\"incentives\"", ""), ["t.toml:3: assert[0].metric", "did you mean incentive?"]),
        (
            of("\"speed\"", ""),
            ["unknown metric; expected one of incentive, dividends", "docs/TESTNET.md"],
        ),
        (
            with("node = \"miner-9\""),
            ["t.toml:1: assert \"a\": node: there is no node", "Did you mean miner-"],
        ),
        (
            with("model = \"digits-kn\""),
            ["no miner runs \"digits-kn\"", "Did you mean digits-knn?"],
        ),
        (with("behaviour = \"copier\""), ["no node matches copier", "Add a matching node"]),
        (
            with("behaviour = \"thief\""),
            ["t.toml:6: assert[0].behaviour", "must be one of honest, copier"],
        ),
        (
            with("role = \"validator\""),
            ["incentive is a metric of miners", "the current selection is a validator"],
        ),
        (
            of("\"rounds\"", "role = \"miner\""),
            ["rounds is a metric of the whole subnet", "Remove"],
        ),
        (with("epochs = \"5-9\""), ["t.toml:6: assert[0].epochs", "\"5..30\""]),
        (with("epochs = \"0..9\""), ["must start at epoch 1", "\"all\""]),
        (with("of = \"most\""), ["must be mean, each", "\"mean\""]),
        (with("treshold = 1"), ["assert[0].treshold: is not a known field", "Remove it"]),
        (
            "name = \"a\"\nmetric = \"paid\"\ncomparison = \"=>\"\nagainst = {}\n".into(),
            ["t.toml:4: assert[0].comparison", ">=, <=, >, < or =="],
        ),
        (
            "name = \"a\"\nmetric = \"paid\"\ncomparison = \">=\"\nagainst = {}\n".into(),
            ["assert[0].against = {}: selects no nodes", "write a number"],
        ),
        (
            "name = \"a\"\nmetric = \"paid\"\ncomparison = \">=\"\nagainst = { node = \"x\" }\n"
                .into(),
            ["assert \"a\": against.node: there is no node \"x\"", "Choose one of bootnode"],
        ),
        (
            "name = \"a\"\ncomparison = \">=\"\nagainst = 1\n".into(),
            ["t.toml:1: assert[0].metric: is missing", "metric"],
        ),
        (
            "name = \"a\"\nmetric = \"paid\"\ncomparison = \">=\"\nagainst = \"1\"\n".into(),
            ["t.toml:5: assert[0].against = \"1\": must be a number", "a number, or a table"],
        ),
    ] {
        let problems = parse(&body).unwrap_err();
        assert!(
            problems.iter().any(|problem| parts.iter().all(|part| problem.contains(part))),
            "{problems:#?} lack {parts:?}"
        );
    }
}

#[test]
fn rejects_duplicate_assertion_names() {
    let table = "name = \"a\"\nmetric = \"paid\"\ncomparison = \">=\"\nagainst = 0\n";
    let problems = parse(&format!("{table}[[assert]]\n{table}")).unwrap_err();
    assert!(
        problems[0].starts_with("t.toml:6: assert: duplicate assertion name \"a\""),
        "{problems:?}"
    );
}

#[test]
fn only_strict_comparisons_fail_on_equality() {
    for (comparison, below, equal, above) in [
        (Comparison::AtLeast, false, true, true),
        (Comparison::AtMost, true, true, false),
        (Comparison::Above, false, false, true),
        (Comparison::Below, true, false, false),
        (Comparison::Equal, false, true, false),
    ] {
        let held = [1.9, 2.0, 2.1].map(|figure| comparison.passes(figure, 2.0));
        assert_eq!(held, [below, equal, above], "{}", comparison.sign());
    }
}

#[test]
fn rejects_wrong_codes_and_halts() {
    let compared = |fields: &str| format!("comparison = '=='\nagainst = 0\n{fields}");
    for (body, part) in [
        (compared("metric = 'problems'\ncode = 'no_task'"), "unknown code; did you mean no_tasks?"),
        (compared("metric = 'notices'\ncode = 'scorer_failed'"), "unknown code"),
        (compared("metric = 'score'\ncode = 'late'"), "only to the metrics problems and notices"),
        (compared("metric = 'score'\nrole = 'validator'"), "score is a metric of miners"),
        (compared("metric = 'halted'"), "write halt = "),
        ("halt = true".into(), "must be ends or lasts"),
        ("halt = 'ends'\nnode = 'miner-1'".into(), "assert[0].node"),
    ] {
        let problems = parse(&format!("name = 'a'\n{body}")).unwrap_err();
        assert_matches!(&problems[..], [only] if only.contains(part), "{problems:?}");
    }
}

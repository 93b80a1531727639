use serde_json::json;
use serde_json::value::RawValue;

use super::*;
use crate::measures::{Better, of_reply};

/// Averages answers with these scores. Each column is a name and the JSON text of its values.
fn averaged(columns: &[(&str, &str)], scores: &[Option<i64>], is_sampling: bool) -> Means {
    let column = |(name, values): &(&str, &str)| {
        format!(r#"{{"name":{},"better":"lower","values":{values}}}"#, json!(name))
    };
    let columns: Vec<String> = columns.iter().map(column).collect();
    let reply = RawValue::from_string(format!(r#"{{"metrics":[{}]}}"#, columns.join(",")));

    let mut means = Means::default();
    of_reply(reply.unwrap().get(), scores, is_sampling).iter().for_each(|answer| means.add(answer));
    means
}

fn of_four(columns: &[(&str, &str)]) -> Means {
    averaged(columns, &[Some(1); 4], false)
}

fn shown(means: &Means) -> String {
    let text = |metric: Measure| format!("{} {:?}", metric.name, metric.value);
    means.get().into_iter().map(text).collect::<Vec<_>>().join(", ")
}

fn metric(name: &str, value: f64) -> Measure {
    Measure { name: name.into(), unit: String::new(), better: Better::Lower, value }
}

fn restarted(means: &Means) -> Means {
    serde_json::from_value(json!(means)).unwrap()
}

#[test]
fn an_invalid_metric_does_not_affect_the_others() {
    let values = "[0, 0, 0, 1]";
    let long = "x".repeat(33);
    let columns = [
        ("short", "[1]"),
        ("\u{1b}[2J", values),
        (&long, values),
        ("vague", r#""none""#),
        ("loss", values),
    ];
    assert_eq!(shown(&of_four(&columns)), "loss 0.25");
}

#[test]
fn a_value_that_is_not_finite_is_left_out() {
    for value in ["1e30", "-1e+30", "1e308", "1e999", "null"] {
        let means = of_four(&[("psnr", &format!("[47, {value}, 48, 49]"))]);
        assert_eq!(shown(&means), "psnr 48.0", "{value}");
        let missing =
            MissingValues { name: "psnr".into(), missing: 1, answers: 4, is_omitted: false };
        assert_eq!(means.missing_values(), [missing]);
    }
    assert_eq!(shown(&of_four(&[("flops", "[9e29, 9e29, 9e29, 9e29]")])), "flops 9e29");
}

#[test]
fn only_the_metric_that_lacks_many_values_is_omitted() {
    let half = ("half", "[null, 1e30, 1, 1]");
    let means = of_four(&[half, ("all", "[1, 1, 3, 3]"), ("none", "[null, null, null, null]")]);
    assert_eq!(shown(&means), "all 2.0");
    assert!(means.missing_values().iter().map(|values| values.is_omitted).eq([true, true]));
    assert_eq!(shown(&of_four(&[half])), "");
}

#[test]
fn failed_deferred_and_unsampled_answers_are_not_missing_values() {
    let column = [("loss", "[2, null, null, null]")];
    for (score, is_sampling, failed) in [(Some(0), false, 3), (None, false, 0), (Some(1), true, 0)]
    {
        let means = averaged(&column, &[Some(1), score, score, score], is_sampling);
        assert_eq!((shown(&means).as_str(), means.failed_answers()), ("loss 2.0", failed));
    }
}

#[test]
fn merged_means_cover_the_answers_of_both() {
    let mut means = of_four(&[("loss", "[null, null, 4, 4]")]);
    means.merge(&of_four(&[("loss", "[1, 1, 1, 1]")]));
    assert_eq!((shown(&means).as_str(), means.missing_values()[0].missing), ("loss 2.0", 2));
}

#[test]
fn a_moving_average_omits_a_metric_while_many_rounds_lack_it_even_after_a_restart() {
    let both = [metric("steady", 1.0), metric("patchy", 2.0)];
    let mut means = Means::default();
    (0..40).for_each(|_| means.add_round(&both, 16));
    for _ in 0..4 {
        means.add_round(&both[..1], 16);
        assert_eq!(shown(&restarted(&means)), "steady 1.0, patchy 2.0");
    }

    for round in 0..40 {
        means.add_round(&both[..=round % 2], 16);
        if round == 20 {
            means = restarted(&means);
        }
        assert!(round < 4 || shown(&means) == "steady 1.0", "{round}");
    }
    (0..16).for_each(|_| means.add_round(&both, 16));
    assert_eq!(shown(&means), "steady 1.0, patchy 2.0");
}

#[test]
fn a_new_round_weighs_a_windows_share_and_the_stored_format_is_that_of_0_6_0() {
    let stored = |value: f64| json!([[metric("loss", value), 16]]);
    let mut means: Means = serde_json::from_value(stored(1.0)).unwrap();
    means.add_round(&[metric("loss", 17.0)], 16);
    assert_eq!(json!(means), stored(2.0));
}

#[test]
fn an_average_that_0_6_0_ruined_starts_again() {
    let stored = |value: f64| -> Means {
        serde_json::from_value(json!([[metric("psnr", value), 16]])).unwrap()
    };
    assert_eq!(shown(&stored(1e30)), "");

    let mut means = stored(1.06e28);
    means.add_round(&[metric("psnr", 48.0)], 16);
    assert_eq!(shown(&means), "psnr 48.0");

    let mut large = stored(1e25);
    large.add_round(&[metric("psnr", 17e25)], 16);
    assert_eq!(shown(&large), "psnr 2e25");
}

#[test]
fn the_number_of_metrics_is_bounded() {
    let mut rounds = Means::default();
    let mut answers = Means::default();
    for name in (0..100).map(|number| number.to_string()) {
        rounds.add_round(&[metric(&name, 1.0)], 16);
        answers.merge(&of_four(&[(&name, "[1, 1, 1, 1]")]));
        for means in [&rounds, &answers] {
            assert!((1..=METRICS_MAX).contains(&means.means.len()));
        }
    }
}

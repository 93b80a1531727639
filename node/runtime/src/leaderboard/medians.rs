//! Computes the stake-weighted medians of validators' reports on one entry.

use std::collections::BTreeMap;

use ganglion_api::Medians;
use ganglion_types::proto;
use ganglion_worker::{Better, METRICS_MAX, Measure, SCORE_ONE};

use super::details::{Details, metric_value};

/// The public scores and metrics of one validator's report. Scores are in millionths.
#[derive(Clone, Debug, Default)]
pub(super) struct Figures {
    own: f64,
    leader: f64,
    recent: f64,
    pub(super) rounds: u32,
    pub(super) service: Option<u32>,
    /// Whether `own` and `leader` cover exactly one trial. In a report that release 0.2.0 stored,
    /// they may span several leaders.
    is_one_trial: bool,
    metrics: Vec<Measure>,
    pub(super) has_gaps: bool,
}

impl Figures {
    /// Extracts the figures from a report. Returns `None` if the validator has not evaluated the
    /// submission.
    pub(super) fn of(report: &proto::SubmissionReport) -> Option<Self> {
        let details = Details::read(&report.details).unwrap_or_default();
        (report.rounds > 0).then(|| Self {
            own: clamped(details.trial_score.unwrap_or(report.score)),
            leader: clamped(report.leader_score.unwrap_or(0)),
            recent: clamped(details.recent_score.unwrap_or(report.score)),
            rounds: report.rounds,
            service: None,
            is_one_trial: details.trial_score.is_some(),
            metrics: details.metrics,
            has_gaps: details.has_gaps,
        })
    }

    /// Creates the figures of something that has no trial.
    pub(super) fn recent(score: u32, metrics: Vec<Measure>) -> Self {
        Self { recent: clamped(score.into()), metrics, ..Self::default() }
    }
}

fn clamped(score: i64) -> f64 {
    score.clamp(0, SCORE_ONE) as f64
}

/// Returns the stake-weighted median, but `None` unless over a third of the `total` stake has
/// reported, so that a small validator cannot determine a figure alone.
pub(super) fn median(values: impl Iterator<Item = (f64, u64)>, total: u64) -> Option<f64> {
    let values: Vec<_> = values.collect();
    let reporting: u128 = values.iter().map(|(_, stake)| u128::from(*stake)).sum();
    if reporting * 3 <= u128::from(total) {
        return None;
    }
    super::median::stake_median(values.into_iter())
}

/// Combines reports, each with its validator's stake. `total` is the committee's stake.
pub(super) fn medians(reports: &[(&Figures, u64)], total: u64) -> Option<Medians> {
    let recent = median_of(reports, total, |report| Some(report.recent))? as u32;

    let mut metrics: Vec<Measure> = Vec::new();
    for metric in reports.iter().flat_map(|(report, _)| &report.metrics) {
        if metrics.len() < METRICS_MAX && metrics.iter().all(|known| known.name != metric.name) {
            let value = metric_median(reports, total, metric);
            metrics.extend(value.map(|value| Measure { value, ..metric.clone() }));
        }
    }

    let rounds = median_of(reports, total, |report| Some(report.rounds.into()));
    let service = median_of(reports, total, |report| report.service.map(f64::from));
    let own = trial_median(reports, total, |report| report.own);
    let leader = trial_median(reports, total, |report| report.leader);
    Some(Medians {
        trial: (own, leader),
        recent,
        rounds: rounds.unwrap_or_default() as u32,
        service: service.map(|factor| factor as u32),
        metrics_withheld: metrics.iter().any(|metric| metric.value.is_infinite()),
        metrics: metrics.into_iter().filter_map(metric_value).collect(),
        stake_ppm: stake_ppm(reports, total),
    })
}

/// Returns the best value of `metric` that over half of the reporting stake meets or betters. It is
/// infinite if at least half of that stake has gaps.
fn metric_median(reports: &[(&Figures, u64)], total: u64, metric: &Measure) -> Option<f64> {
    // `median` takes higher values to be better.
    let sign = if metric.better == Better::Lower { -1.0 } else { 1.0 };
    let found = median_of(reports, total, |report| {
        let value = report.metrics.iter().find(|other| other.is_same_metric(metric))?.value;
        // Failed tasks could have had any value, so a report without them counts as the worst.
        Some(if report.has_gaps { f64::NEG_INFINITY } else { sign * value })
    });
    found.map(|value| sign * value)
}

/// Returns the share of the `total` stake behind `reports`.
pub(super) fn stake_ppm<T>(reports: &[(T, u64)], total: u64) -> u32 {
    let stake: u128 = reports.iter().map(|(_, stake)| u128::from(*stake)).sum();
    (stake * 1_000_000 / u128::from(total.max(1))) as u32
}

/// Returns the value that over half of the reporting stake gives, if there is one.
pub(super) fn majority<T: Ord>(values: impl Iterator<Item = (T, u64)>) -> Option<T> {
    let mut stakes: BTreeMap<T, u128> = BTreeMap::new();
    for (value, stake) in values {
        *stakes.entry(value).or_default() += u128::from(stake);
    }
    let reporting: u128 = stakes.values().sum();
    stakes.into_iter().find(|(_, stake)| stake * 2 > reporting).map(|(value, _)| value)
}

/// Returns the median of `value` over the reports that have it.
fn median_of(
    reports: &[(&Figures, u64)],
    total: u64,
    value: impl Fn(&Figures) -> Option<f64>,
) -> Option<f64> {
    median(reports.iter().filter_map(|(report, stake)| Some((value(report)?, *stake))), total)
}

/// Returns the median of `score` over the reports that cover exactly one trial, or over all reports
/// if those have too little stake.
fn trial_median(reports: &[(&Figures, u64)], total: u64, score: fn(&Figures) -> f64) -> u32 {
    let exact = median_of(reports, total, |report| report.is_one_trial.then(|| score(report)));
    exact.or_else(|| median_of(reports, total, |report| Some(score(report)))).unwrap_or_default()
        as u32
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Builds the figures of one report. Without `metric`, the report has no details, as in release
    /// 0.2.0.
    fn figures(score: i64, metric: Option<(&str, f64)>) -> Figures {
        let mut report =
            proto::SubmissionReport { rounds: 1, score, ..proto::SubmissionReport::default() };
        if let Some((name, value)) = metric {
            let metric = json!({"name": name, "unit": "", "better": "lower", "value": value});
            let details = json!({"trial_score": score, "metrics": [metric, metric]});
            report.details = details.to_string().into();
        }
        Figures::of(&report).unwrap()
    }

    #[test]
    fn a_minority_can_neither_move_a_figure_nor_invent_a_metric() {
        let honest = figures(500_000, Some(("loss", 2.0)));
        let [low, odd] = ["loss", "visit my site"].map(|name| figures(i64::MAX, Some((name, 0.0))));
        let found = medians(&[(&odd, 10), (&low, 10), (&low, 10), (&honest, 60)], 100).unwrap();
        assert_eq!((found.trial, found.stake_ppm), ((500_000, 0), 900_000));
        let loss = json!({"name": "loss", "unit": "", "better": "lower", "value": 2.0});
        assert_eq!(json!(found.metrics), json!([loss]));
        assert_eq!(medians(&[(&low, 33)], 100), None);
    }

    #[test]
    fn skipping_hard_tasks_improves_no_metric() {
        let whole = figures(500_000, Some(("loss", 2.0)));
        let easy = Figures { has_gaps: true, ..figures(400_000, Some(("loss", 1.0))) };
        let found = medians(&[(&easy, 60), (&whole, 40)], 100).unwrap();
        assert!(found.metrics.is_empty() && found.metrics_withheld);
        let found = medians(&[(&easy, 30), (&whole, 70)], 100).unwrap();
        assert_eq!(found.metrics[0].value.as_f64(), Some(2.0));
    }

    #[test]
    fn an_even_split_gives_the_worse_value_in_either_direction() {
        let report = |value: f64, has_gaps: bool| {
            let metrics =
                [("error", Better::Lower), ("accuracy", Better::Higher)].map(|(name, better)| {
                    Measure { name: name.into(), unit: String::new(), better, value }
                });
            Figures { has_gaps, ..Figures::recent(0, metrics.into()) }
        };
        let found = medians(&[(&report(1.0, false), 50), (&report(2.0, false), 50)], 100).unwrap();
        assert!(found.metrics.iter().map(|it| it.value.as_f64()).eq([Some(2.0), Some(1.0)]));

        let found = medians(&[(&report(1.0, true), 50), (&report(2.0, false), 50)], 100).unwrap();
        assert!(found.metrics.is_empty() && found.metrics_withheld);
    }

    #[test]
    fn older_validators_supply_scores_until_enough_have_upgraded() {
        let old = figures(400_000, None);
        let new = figures(500_000, Some(("loss", 2.0)));
        for (stake, expected) in [(25, (400_000, 0)), (40, (500_000, 1))] {
            let found = medians(&[(&old, 100 - stake), (&new, stake)], 100).unwrap();
            assert_eq!((found.trial.0, found.metrics.len()), expected);
        }
    }
}

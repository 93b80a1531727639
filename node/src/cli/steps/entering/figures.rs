//! Formats a competition's target and an entry's metrics.

use std::fmt::Write as _;

use ganglion_api::competition::Leaderboard;
use ganglion_api::scoreboard::MetricValue;
use ganglion_api::{show_metric, show_score};
use ganglion_base::text::line;
use ganglion_types::extensions::MILLION;

/// Formats the score that a new miner needs, with the best miner's metrics.
pub(crate) fn target_text(board: &Leaderboard) -> Option<String> {
    let ranking = board.ranking.as_ref()?;
    let score = ranking.score_to_beat_ppm?;
    let note = target_note(board, score);
    let mut text = format!("a score of {}{note}", show_score(score.min(MILLION)));
    if let Some(first) = ranking.miners.first().filter(|miner| !miner.metrics.is_empty()) {
        let _ = write!(text, "; the best model has {}", metrics_text(&first.metrics));
    }
    Some(text)
}

/// Formats metrics as a list of entries such as `loss 2.310 nats (lower is better)`.
pub(crate) fn metrics_text(metrics: &[MetricValue]) -> String {
    let text = |metric: &MetricValue| {
        format!("{} {} ({} is better)", metric.name, value(metric), metric.better)
    };
    line(&metrics.iter().map(text).collect::<Vec<_>>().join(", ")).into()
}

pub(crate) fn value(metric: &MetricValue) -> String {
    show_metric(metric.value.as_f64().unwrap_or_default(), &metric.unit)
}

/// Explains a score to beat that is shown as 1, because the margin has lifted it that far.
pub(crate) fn target_note(board: &Leaderboard, score_ppm: u32) -> &'static str {
    let has_room = board.score_to_beat.is_some_and(|target| target.leader_score_ppm < MILLION);
    match score_ppm {
        ..MILLION => "",
        _ if board.rules >= 4 && has_room => "; this near 1, less is enough",
        _ => "; it cannot be beaten",
    }
}

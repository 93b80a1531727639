//! The task, scores and metrics in `ganglion leaderboard` and `ganglion submission status`.

use std::fmt::Write as _;

use comfy_table::Cell;
use ganglion_api::competition::{Leaderboard, show_percent};
use ganglion_api::internal::{show_metric, show_score, show_true_lead};
use ganglion_api::scoreboard::{BestScore, EntryScores, MetricValue};
use ganglion_base::text::line;

use super::epoch::wrapped;
use crate::cli::common::api::Rows;

/// Width of the chart's longest bar, in characters.
const BAR_COLUMNS: u64 = 40;
/// Characters of the task params that are shown.
const PARAMS_CHARS: usize = 160;
/// Maximum number of metric columns.
const METRICS_SHOWN: usize = 8;

/// Returns `*` for a figure that validators reported but did not certify.
const fn mark(is_certified: bool) -> &'static str {
    if is_certified { "" } else { "*" }
}

fn value(metric: &MetricValue) -> String {
    show_metric(metric.value.as_f64().unwrap_or_default(), &metric.unit)
}

/// Formats metrics as a list of entries such as `loss 2.310 nats (lower is better)`.
pub(crate) fn metrics_text(metrics: &[MetricValue]) -> String {
    let text = |metric: &MetricValue| {
        format!("{} {} ({} is better)", metric.name, value(metric), metric.better)
    };
    line(&metrics.iter().map(text).collect::<Vec<_>>().join(", ")).into()
}

/// Formats a submission's lead in score if known, and otherwise its lead in weight from the ledger.
pub(super) fn lead(board: &Leaderboard, scores: Option<&EntryScores>, lead_ppm: i32) -> String {
    let margin = board.payout.as_ref().map_or(0, |rule| rule.margin_ppm);
    let is_certified = scores.is_none_or(|scores| scores.certified || scores.lead_ppm.is_none());
    show_true_lead(scores, lead_ppm, margin) + mark(is_certified)
}

/// Formats the winning margin in weight, and also in score if the two differ.
pub(super) fn margin(board: &Leaderboard) -> String {
    let margin = show_percent(board.margin_ppm);
    if board.rules >= 3 && board.competition.is_some() {
        return format!("{margin} in score");
    }
    let power = board.task.as_ref().map_or(1, |task| task.score_power);
    if board.score_to_beat.is_none() || power < 2 {
        return margin;
    }
    let factor = (1.0 + f64::from(board.margin_ppm) / 1e6).powf(1.0 / f64::from(power));
    format!("{:.2} % in score, which is {margin} in weight", (factor - 1.0) * 100.0)
}

/// Formats the task and the score to beat. Returns an empty string outside a competition.
pub(super) fn heading(board: &Leaderboard, description: Option<&str>) -> String {
    let Some(task) = &board.task else { return String::new() };
    let mut text = format!("Task: {}, {} per validator and epoch", task.name, task.batch_size);
    if let Some(params) = task.params.as_object().filter(|params| !params.is_empty()) {
        let all: Vec<_> = params.iter().map(|(key, value)| format!("{key}={value}")).collect();
        let all = all.join(", ");
        let shown: String = all.chars().take(PARAMS_CHARS).collect();
        let _ = write!(text, "; {}{}", line(&shown), if shown == all { "" } else { "..." });
    }
    let mut text = wrapped(&text);
    text.extend(description.map(|about| wrapped(&format!("About: {}", line(about)))));
    if let Some(target) = board.score_to_beat {
        let [needed, leader] = [target.score_ppm, target.leader_score_ppm]
            .map(|score| show_score(score) + mark(target.certified));
        let note = if target.score_ppm < 1_000_000 { "" } else { "; no score exceeds 1" };
        let source = match &board.track {
            Some(track) if track.least_score_ppm == target.score_ppm => "the least_score".into(),
            _ => format!("the leader's recent {leader} plus the margin"),
        };
        let _ = writeln!(text, "Score to beat: {needed}, {source}{note}");
        let _ = writeln!(text, "Margin: {}", margin(board));
    } else if board.leader.is_some() {
        text += "Score to beat: unknown, because too few validators have reported to this node\n";
    }
    text + "\n"
}

/// Returns the uid, name, status and scores of every scored submission.
fn entries(board: &Leaderboard) -> Vec<(Option<u16>, &str, &str, &EntryScores)> {
    let leader =
        board.leader.iter().map(|entry| (entry.uid, &entry.name, "leading", &entry.scores));
    let trials = board.challengers.iter();
    let trials = trials.map(|entry| (Some(entry.uid), &entry.name, "on trial", &entry.scores));
    let former = board
        .former_leaders
        .iter()
        .map(|entry| (entry.uid, &entry.name, "replaced", &entry.scores));
    let lost = board.decided.iter().filter(|entry| entry.status == "lost");
    let lost = lost.map(|entry| (Some(entry.uid), &entry.name, "lost", &entry.scores));
    let mut ended: Vec<_> = former.chain(lost).collect();
    ended.sort_by_key(|(.., scores)| {
        std::cmp::Reverse(scores.as_ref().map(|entry| entry.score_ppm))
    });
    let all = leader.chain(trials).chain(ended).filter_map(|(uid, name, status, scores)| {
        Some((uid, name.as_deref().unwrap_or_default(), status, scores.as_ref()?))
    });
    all.collect()
}

/// Renders the score table and the chart, each with at most `limit` rows.
pub(super) fn scores(board: &Leaderboard, limit: usize) -> String {
    let all = entries(board);
    if all.is_empty() {
        return String::new();
    }

    let mut metrics: Vec<&MetricValue> = Vec::new();
    for metric in all.iter().take(limit).flat_map(|(.., scores)| &scores.metrics) {
        if metrics.len() < METRICS_SHOWN && metrics.iter().all(|column| column.name != metric.name)
        {
            metrics.push(metric);
        }
    }

    let names: Vec<_> = metrics.iter().map(|column| format!(">{}*", column.name)).collect();
    let headers = [">UID", "NAME", "STATUS", ">SCORE", ">AGAINST"].into_iter();
    let mut rows = Rows::new(&headers.chain(names.iter().map(String::as_str)).collect::<Vec<_>>());
    for (uid, name, status, scores) in all.iter().take(limit) {
        let score = |score| show_score(score) + mark(scores.certified);
        let cells = [
            uid.map(|uid| uid.to_string()),
            Some((*name).into()),
            Some((*status).into()),
            Some(score(scores.score_ppm)),
            scores.leader_score_ppm.map(score),
        ];
        let own = |name: &str| scores.metrics.iter().find(|column| column.name == name).map(value);
        let cells = cells.into_iter().chain(metrics.iter().map(|column| own(&column.name)));
        rows.add(cells.map(|cell| Cell::new(cell.as_deref().unwrap_or("-"))));
    }

    let mut text = format!("\nScores (the validators' median by stake):\n{}", rows.render());
    if all.len() > limit {
        let _ = writeln!(text, " and {} more; --long shows all", all.len() - limit);
    }
    if !metrics.is_empty() {
        let all: Vec<_> =
            metrics.iter().map(|column| format!("{} {}", column.better, column.name)).collect();
        text += &wrapped(&format!("Better: {}.", all.join(", ")));
    }
    if all.iter().take(limit).any(|(.., scores)| scores.metrics_withheld) {
        text += "An entry that failed tasks has no metrics, because they would leave those out.\n";
    }
    text += "Figures with * are only reported by validators. All others are certified.\n";
    text + &chart(&board.best_scores[board.best_scores.len().saturating_sub(limit)..])
}

fn chart(points: &[BestScore]) -> String {
    let Some(top) = points.iter().map(|point| point.score_ppm).max() else { return String::new() };
    let mut rows = Rows::new(&[">EPOCH", ">SCORE", ""]);
    for point in points {
        let columns = u64::from(point.score_ppm) * BAR_COLUMNS / u64::from(top.max(1));
        let score = show_score(point.score_ppm) + mark(point.certified);
        rows.add([point.epoch.to_string(), score, "#".repeat(columns as usize)].map(Cell::new));
    }
    format!("\nBest score over time (each leader's when it won, and now):\n{}", rows.render())
}

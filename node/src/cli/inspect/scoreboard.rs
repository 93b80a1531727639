//! The task, scores and metrics in `ganglion leaderboard` and `ganglion submission status`.

use std::fmt::Write as _;

use comfy_table::Cell;
use ganglion_api::competition::{Leaderboard, show_percent};
use ganglion_api::ranking::{ProgressPoint, Ranking};
use ganglion_api::scoreboard::EntryScores;
use ganglion_api::states::EntryStatus;
use ganglion_api::{
    METRICS_WITHHELD, MetricColumns, RankingTable, show_marked_score, show_score, show_true_lead,
    source_of_figures,
};
use ganglion_base::text::line;
use ganglion_types::extensions::MILLION;

use crate::cli::common::api::short;
use crate::cli::common::tables::{Rows, wrapped};
use crate::cli::steps::entering::figures::{metrics_text, target_note};

/// Width of the chart's longest bar, in characters.
const BAR_COLUMNS: u64 = 40;
/// Characters of the task params that are shown.
const PARAMS_CHARS: usize = 160;
/// The status of the leader's row.
const LEADING: &str = "leading";

/// Returns `*` for a figure that validators reported but did not certify.
const fn mark(is_certified: bool) -> &'static str {
    if is_certified { "" } else { "*" }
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
        let [needed, leader] = [target.score_ppm.min(MILLION), target.leader_score_ppm]
            .map(|score| show_score(score) + mark(target.certified));
        let note = target_note(board, target.score_ppm);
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
    let leader = board.leader.iter().map(|entry| (entry.uid, &entry.name, LEADING, &entry.scores));
    let trials = board.challengers.iter();
    let trials = trials.map(|entry| (Some(entry.uid), &entry.name, "on trial", &entry.scores));
    let former = board
        .former_leaders
        .iter()
        .map(|entry| (entry.uid, &entry.name, "replaced", &entry.scores));
    let lost = board.decided.iter().filter(|entry| entry.status == EntryStatus::Lost);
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

/// Renders the scores and their history, each with at most `limit` rows.
pub(super) fn scores(board: &Leaderboard, limit: usize) -> String {
    let mut text = match &board.ranking {
        Some(ranking) if board.competition.is_none() => miners(board, ranking, limit),
        _ => submissions(board, limit),
    };
    text.extend(board.ranking.as_ref().map(|ranking| history(ranking, limit)));
    text
}

fn and_more(count: usize, limit: usize) -> String {
    match count.saturating_sub(limit) {
        0 => String::new(),
        more => format!(" and {more} more; --long shows all\n"),
    }
}

fn miners(board: &Leaderboard, ranking: &Ranking, limit: usize) -> String {
    if ranking.miners.is_empty() {
        return "\nThere is no miner yet.\n".into();
    }
    let table = RankingTable::new(ranking, limit, |miner| {
        miner.name.clone().unwrap_or_else(|| short(&miner.hotkey))
    });

    let mut rows = Rows::new(&table.headers.iter().map(String::as_str).collect::<Vec<_>>());
    table.rows.into_iter().for_each(|cells| rows.add(cells.into_iter().map(Cell::new)));
    let mut text = format!("\nMiners (the validators' median by stake):\n{}", rows.render());
    text += &and_more(ranking.miners.len(), limit);
    text.extend(table.notes.iter().map(|note| wrapped(note)));

    if let Some(score) = ranking.score_to_beat_ppm {
        let note = target_note(board, score);
        let score = show_marked_score(score.min(MILLION), false);
        let _ = writeln!(text, "Score to beat: {score}{note}");
    }
    text
}

/// Formats an entry's SCORE and AGAINST. The leader has its recent score, which challengers must beat.
fn score_cells(
    board: &Leaderboard,
    status: &str,
    scores: &EntryScores,
) -> (String, Option<String>) {
    match board.score_to_beat {
        Some(target) if status == LEADING => {
            (show_marked_score(target.leader_score_ppm, target.certified), None)
        }
        _ => {
            let score = |score| show_marked_score(score, scores.certified);
            (score(scores.score_ppm), scores.leader_score_ppm.map(score))
        }
    }
}

fn submissions(board: &Leaderboard, limit: usize) -> String {
    let all = entries(board);
    if all.is_empty() {
        return String::new();
    }
    let shown = &all[..all.len().min(limit)];
    let metrics = MetricColumns::of(shown.iter().flat_map(|(.., scores)| &scores.metrics));

    let names: Vec<_> = metrics.names().map(|name| format!(">{name}*")).collect();
    let headers = [">UID", "NAME", "STATUS", ">SCORE", ">AGAINST"].into_iter();
    let headers = headers.chain(names.iter().map(String::as_str)).chain([">SHARE OF PAY"]);
    let mut rows = Rows::new(&headers.collect::<Vec<_>>());

    // A miner can have several entries, and its pay stands beside the first.
    let mut unlisted: Vec<_> = board.ranking.iter().flat_map(|all| &all.miners).collect();
    for (uid, name, status, scores) in shown {
        let (score, against) = score_cells(board, status, scores);
        let cells = [
            uid.map(|uid| uid.to_string()),
            Some((*name).into()),
            Some((*status).into()),
            Some(score),
            against,
        ];
        let miner = unlisted.extract_if(.., |miner| Some(miner.uid) == *uid).next();
        let pay = miner.map(|miner| show_percent(miner.pay_share_ppm));
        let cells = cells.into_iter().chain(metrics.cells(&scores.metrics).map(Some)).chain([pay]);
        rows.add(cells.map(|cell| Cell::new(cell.as_deref().unwrap_or("-"))));
    }

    let mut text = format!("\nScores (the validators' median by stake):\n{}", rows.render());
    text += &and_more(all.len(), limit);
    text.extend(metrics.directions().map(|note| wrapped(&note)));
    if shown.iter().any(|(.., scores)| scores.metrics_withheld) {
        text += &wrapped(METRICS_WITHHELD);
    }
    let measured = shown.iter().map(|(.., scores)| scores);
    let measured =
        measured.filter(|scores| scores.reporting_stake_ppm > 0 && !scores.metrics_withheld);
    let omissions = metrics.omissions(measured.map(|scores| &scores.metrics[..]));
    text.extend(omissions.map(|note| wrapped(&note)));
    text + &match &board.ranking {
        Some(ranking) => wrapped(&source_of_figures(ranking)),
        None => {
            "Figures with * are only reported by validators. All others are certified.\n".into()
        }
    }
}

/// Picks at most `limit` points at even distances, with the first and the last.
fn thinned(points: &[ProgressPoint], limit: usize) -> impl Iterator<Item = &ProgressPoint> {
    let count = points.len().min(limit);
    (0..count).map(move |at| &points[at * (points.len() - 1) / (count - 1).max(1)])
}

fn history(ranking: &Ranking, limit: usize) -> String {
    let Some(highest) = ranking.history.iter().map(|point| point.score_ppm).max() else {
        return String::new();
    };
    let holder = |point: &ProgressPoint| {
        point.name.clone().or_else(|| point.hotkey.as_deref().map(short)).unwrap_or_default()
    };

    let mut rows = Rows::new(&[">EPOCH", "MINER", ">SCORE", ""]);
    let mut version = ranking.history.first().map(|point| &point.task_version);
    for point in thinned(&ranking.history, limit) {
        let columns = u64::from(point.score_ppm) * BAR_COLUMNS / u64::from(highest.max(1));
        let mut bar = "#".repeat(columns.min(BAR_COLUMNS) as usize);
        if version.replace(&point.task_version) != Some(&point.task_version) {
            bar += " (the task has changed)";
        }
        let score = show_marked_score(point.score_ppm, point.certified);
        rows.add([point.epoch.to_string(), holder(point), score, bar].map(Cell::new));
    }

    let chart = format!("\nBest score over time:\n{}", rows.render());
    let Some(best) = &ranking.best else {
        return chart + "Record: none yet, because no stored score rests on enough rounds\n";
    };
    let score = show_marked_score(best.score_ppm, best.certified);
    let task = if version == Some(&best.task_version) { "" } else { ", on an earlier task" };
    let mut record = format!("Stored record: {score} in epoch {}{task}", best.epoch);
    if !best.metrics.is_empty() {
        let _ = write!(record, "; {}", metrics_text(&best.metrics));
    }
    chart + &wrapped(&record)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::steps::entering::figures::target_text;

    #[test]
    fn a_newcomer_is_told_if_the_score_to_beat_is_out_of_reach() {
        let text = |score_ppm| {
            let ranking = Ranking { score_to_beat_ppm: Some(score_ppm), ..Ranking::default() };
            let board = serde_json::json!({
                "epoch": 1, "cut": "", "mode": "live", "rule": [], "margin_ppm": 0,
                "burned_pay_rao": 0, "challengers": [], "queue": [], "decided": [],
                "former_leaders": [], "ranking": ranking,
            });
            let board: Leaderboard = serde_json::from_value(board).unwrap();
            target_text(&board).unwrap()
        };
        assert_eq!(text(808_000), "a score of 0.8080");
        assert_eq!(text(1_010_000), "a score of 1.0000; it cannot be beaten");
    }
}

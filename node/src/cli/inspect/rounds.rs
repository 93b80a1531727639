//! `ganglion rounds`: shows a miner's or validator's recent task rounds.

use std::fmt::Write as _;

use clap::Args;
use comfy_table::Cell;
use ganglion_api::Client;
use ganglion_api::rounds::{
    LatestScores, MinerReasons, RoundReport, RoundScore, Rounds, ScoreReason, ValidatorRound,
    ValidatorScore,
};
use ganglion_api::submissions::SubmissionReports;
use ganglion_base::exit::Failure;

use crate::cli::common::api::{ApiArgs, short};
use crate::cli::common::clock::EpochClock;
use crate::cli::common::tables::Rows;
use crate::cli::steps::entering::status::render;
use crate::cli::{Global, output};

/// Show this node's recent task rounds.
#[derive(Debug, Args)]
#[command(after_help = "\
A miner's node shows the outcome of its tasks, and each validator's scores and reasons. These arrive
two epochs later, once the weights are revealed. A validator's node shows each miner's score.
The node keeps its last 32 rounds until it is restarted, and a miner's last 512 scores for good.
In a competition, a miner's node shows the validators' reports on its submission.

Examples:
  ganglion rounds
  ganglion rounds --limit 32 --json")]
pub(crate) struct RoundsArgs {
    /// How many rounds to show, newest first
    #[arg(long, value_name = "COUNT", default_value_t = 5,
        value_parser = clap::value_parser!(u32).range(1..))]
    limit: u32,
    #[command(flatten)]
    api: ApiArgs,
}

#[derive(serde::Serialize)]
struct Report {
    #[serde(flatten)]
    rounds: Rounds,
    #[serde(skip_serializing_if = "Option::is_none")]
    submission: Option<SubmissionReports>,
}

pub(crate) fn run(global: &Global, args: &RoundsArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let rounds = client.rounds(Some(args.limit))?;
    let submission = own_submission(&client);
    if global.json {
        return output::print_json(&Report {
            rounds,
            submission: submission.map(|(reports, _)| reports),
        });
    }
    let rounds = output::escaped(rounds)?;
    let Some((reports, clock)) = submission else { return output::print(&text(&rounds)) };
    let now = rounds.problem.map_or_default(|problem| format!("Now: {}.\n\n", problem.message));
    let reports = render(&reports, clock);
    output::print(&format!("{now}Validators run this miner's submission themselves.\n\n{reports}"))
}

/// Returns the reports on the node's own submission; `None` if it has none.
fn own_submission(client: &Client) -> Option<(SubmissionReports, EpochClock)> {
    let status = client.status().ok()?;
    let reports = client.submission_reports(status.uid?).ok()?;
    Some((reports, EpochClock::of(&status)))
}

fn text(rounds: &Rounds) -> String {
    let mut text = String::new();
    if let Some(problem) = &rounds.problem {
        let _ = writeln!(text, "Now: {}.\n", problem.message);
    }
    if rounds.rounds.is_empty() && rounds.problem.is_none() {
        text.push_str("No rounds yet. Only a miner's or a validator's node takes part in them.\n");
    }

    for round @ RoundReport { scores, .. } in &rounds.rounds {
        let running = if round.finished { "" } else { " (running)" };
        let scored = range(scores).map_or_default(|range| format!("; scored {range}"));
        let _ = writeln!(text, "Epoch {}{running}: {}{scored}", round.epoch, round.summary);
        for problem in &round.problems {
            let _ = writeln!(text, "  {}: {}.", problem.cause, problem.message);
        }
    }

    if let Some(LatestScores { epoch, scores, .. }) = &rounds.latest_scores {
        let table = validators(scores);
        let _ = write!(text, "\nScores in epoch {epoch}, as each validator reports them:\n{table}");
    }

    if !rounds.score_history.is_empty() {
        let _ = writeln!(text, "\nScore over time: {}", history_line(&rounds.score_history));
    }

    let sent_tasks = |round: &&RoundReport| {
        round.finished && round.validator.as_ref().is_some_and(|validator| validator.tasks > 0)
    };
    if let Some(report @ RoundReport { miner_reasons, .. }) = rounds.rounds.iter().find(sent_tasks)
        && let Some(validator) = &report.validator
    {
        let table = miners(validator, miner_reasons);
        let _ = write!(text, "\nMiners in epoch {}:\n{table}", report.epoch);
    }
    text
}

/// Formats the means of at most six equal parts of `scores`, each with its epochs.
fn history_line(scores: &[RoundScore]) -> String {
    let parts = scores.chunks(scores.len().div_ceil(6)).map(|part| {
        let mean = part.iter().map(|round| round.score).sum::<f64>() / part.len() as f64;
        format!("{mean:.3} from epoch {}", part[0].epoch)
    });
    parts.collect::<Vec<_>>().join(", ")
}

/// Formats the `score` line of `ganglion status`.
pub(super) fn score_line(latest: &LatestScores) -> String {
    let epoch = latest.epoch;
    let count = latest.scores.iter().filter(|score| score.tasks > 0).count();
    match latest.median {
        None => format!("none in epoch {epoch}; `ganglion rounds` shows why"),
        Some(mean) if count == 1 => format!("{mean:.3} in epoch {epoch}, by 1 validator"),
        Some(median) => format!("{median:.3} in epoch {epoch}, the median of {count} validators"),
    }
}

/// Formats the range of the validators' mean scores in a round.
fn range(scores: &[ValidatorScore]) -> Option<String> {
    let means = || scores.iter().filter(|score| score.tasks > 0).map(|score| score.mean);
    let [low, high] =
        [means().reduce(f64::min)?, means().reduce(f64::max)?].map(|mean| format!("{mean:.3}"));
    Some(if low == high { low } else { format!("{low} to {high}") })
}

fn reason_text(reason: &ScoreReason) -> String {
    format!("{}x {}", reason.count, reason.text)
}

fn validators(scores: &[ValidatorScore]) -> String {
    let mut rows = Rows::new(&[">UID", "VALIDATOR", ">SCORE", ">TASKS", "REASONS"]);
    for score in scores {
        let mut reasons = score.reasons.iter().map(reason_text);
        rows.add([
            Cell::new(score.uid),
            Cell::new(short(&score.validator)),
            Cell::new(if score.tasks > 0 { format!("{:.3}", score.mean) } else { "-".into() }),
            Cell::new(score.tasks),
            Cell::new(reasons.next().unwrap_or_default()),
        ]);
        for reason in reasons {
            rows.add(["", "", "", "", &reason].map(Cell::new));
        }
    }
    rows.render()
}

fn miners(round: &ValidatorRound, reasons: &[MinerReasons]) -> String {
    let mut rows =
        Rows::new(&[">UID", "MINER", ">ANSWERED", ">SCORE", ">SERVICE", ">TIME", "PROBLEM"]);
    for miner in &round.miners {
        let reason = reasons
            .iter()
            .find(|entry| entry.uid == miner.uid)
            .and_then(|entry| entry.reasons.first());
        rows.add([
            Cell::new(miner.uid),
            Cell::new(short(&miner.hotkey)),
            Cell::new(format!("{} of {}", miner.answered, round.tasks)),
            Cell::new(miner.score.map_or_else(|| "-".into(), |score| format!("{score:.3}"))),
            Cell::new(miner.service.map_or_else(|| "-".into(), |factor| format!("{factor:.2}"))),
            Cell::new(miner.scoring_ms.map_or_else(|| "-".into(), |ms| format!("{ms:.1} ms"))),
            Cell::new(miner.problem.clone().or(reason.map(reason_text)).unwrap_or_default()),
        ]);
    }
    rows.render()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_miner_sees_each_validators_score_and_reasons_as_text() {
        let reasons =
            json!([{"text": "\u{1b}[2J<b>old</b>", "count": 3}, {"text": "late", "count": 1}]);
        let scores = json!([
            {"validator": "5First", "uid": 0, "mean": 0.0, "tasks": 4, "reasons": reasons},
            {"validator": "5Second", "uid": 1, "mean": 0.5, "tasks": 4, "reasons": []},
            {"validator": "5Third", "uid": 2, "mean": 0.0, "tasks": 0, "reasons": []},
        ]);
        let round = json!({
            "epoch": 7, "role": "miner", "finished": true, "summary": "all answered", "problems": [],
            "scores": scores,
        });
        let latest = json!({"epoch": 7, "median": 0.0, "scores": scores});
        let answer = output::escaped(json!({"rounds": [round], "latest_scores": latest}));
        let rounds: Rounds = serde_json::from_value(answer.unwrap()).unwrap();
        let text = text(&rounds);
        for part in ["all answered; scored 0.000 to 0.500", r"3x \u{1b}[2J<b>old</b>", "1x late"] {
            assert!(text.contains(part), "{part} is not in {text}");
        }
        let line = score_line(&rounds.latest_scores.unwrap());
        assert_eq!(line, "0.000 in epoch 7, the median of 2 validators");
    }
}

//! Describes a submission's status and its validators' reports.

use std::fmt::Write as _;

use comfy_table::Cell;
use ganglion_api::states::{EntryStatus, Outlook};
use ganglion_api::submissions::{SubmissionDetail, SubmissionReports, ValidatorReport};
use ganglion_api::{show_capped_lead, show_score, show_true_lead};
use ganglion_base::text::{counted, line};
use ganglion_base::units::show_bytes;

use super::figures::metrics_text;
use crate::cli::common::api::short;
use crate::cli::common::clock::EpochClock;
use crate::cli::common::tables::Rows;

/// The name of the format in which commands print [`SubmissionReports`].
pub(crate) const SCHEMA: &str = "ganglion/submission/1";

/// Describes when a submission's heat starts, its place in it or its verdict, and what comes next.
pub(crate) fn status_text(row: &SubmissionDetail, clock: EpochClock) -> String {
    let text = match (&row.verdict, &row.estimate) {
        (Some(verdict), _) if verdict.reason.is_some() || row.status != EntryStatus::Lost => {
            verdict.text.clone()
        }
        (_, Some(estimate)) if row.heat.is_some() || row.sealed => estimate.text.clone(),
        _ => trial_text(row, clock),
    };
    let next = row.verdict.as_ref().and_then(|verdict| verdict.next.as_ref());
    text + &next.map_or_default(|next| format!(" {next}"))
}

/// Summarises replication, as in `3 of 4 validators hold it, with 75 % of the stake`.
pub(crate) fn holders(reports: &SubmissionReports) -> String {
    let all = &reports.validators;
    let count = all.iter().filter(|report| report.held_bytes >= reports.submission.size).count();
    let share = u128::from(reports.holding_stake_rao.0) * 100
        / u128::from(reports.total_stake_rao.0.max(1));
    format!("{count} of {} validators hold it, with {share} % of the stake", all.len())
}

/// Describes whether a submission is private, or when it was released.
pub(crate) fn access(row: &SubmissionDetail, clock: EpochClock) -> Option<String> {
    Some(match (row.private, row.released_at) {
        (false, epoch) => format!("public since epoch {}", epoch?),
        (true, Some(epoch)) => {
            format!("private; released in {}, or when it loses the lead", clock.until(epoch))
        }
        (true, None) if row.sealed => {
            "sealed: validators can read it once its heat forms, and others only if it wins".into()
        }
        (true, None) if row.status == EntryStatus::Lost => {
            "private, and will not be released".into()
        }
        (true, None) => "private: validators can read it, and others only if it wins".into(),
    })
}

pub(crate) fn on_track(row: &SubmissionDetail) -> String {
    row.track.as_ref().map_or_default(|name| format!(" on track {}", line(name)))
}

pub(crate) fn render(reports: &SubmissionReports, clock: EpochClock) -> String {
    let row = &reports.submission;
    let is_needed =
        !row.sealed && !matches!(&row.status, EntryStatus::Lost | EntryStatus::Replaced);
    let held = if row.sealed {
        "validators fetch it when its heat forms".into()
    } else if is_needed || reports.holding_stake_rao.0 > 0 {
        holders(reports)
    } else {
        "validators no longer keep it".into()
    };
    let access = access(row, clock).map_or_default(|text| format!("access      {text}\n"));
    let mut text = format!(
        "miner       uid {}, {}{}\ncommitment  {}\nsize        {}; {held}\nrecorded    epoch {}\n\
         status      {}\n{access}{}\n",
        row.uid,
        line(&row.hotkey),
        on_track(row),
        line(&row.commitment),
        show_bytes(row.size),
        row.submitted_at,
        line(&status_text(row, clock)),
        scores(row),
    );

    if row.sealed {
        return text.trim_end().to_owned() + "\n";
    }

    let mut rows = Rows::new(&[">UID", "VALIDATOR", ">HOLDS", ">ROUNDS", ">SCORE", ">LEADER"]);
    let score =
        |score: Option<i64>| score.map_or("-".into(), |score| format!("{:.4}", score as f64 / 1e6));
    for report in &reports.validators {
        let held = if (is_needed || report.held_bytes > 0) && report.error.is_none() {
            show_bytes(report.held_bytes)
        } else {
            "-".into()
        };
        let uid = report.uid.to_string();
        let rounds = report.rounds.to_string();
        let cells = [
            uid,
            short(&report.hotkey),
            held,
            rounds,
            score(report.score_ppm),
            score(report.leader_score_ppm),
        ];
        rows.add(cells.map(Cell::new));
    }
    text.push_str(&rows.render());

    let problems: String = reports.validators.iter().map(problems).collect();
    if !problems.is_empty() {
        let _ = write!(text, "\n{problems}");
    }
    if reports.validators.iter().any(|report| report.problem.is_some()) {
        text += "For details, run it yourself: ganglion worker check --submission PATH\n";
    }
    text + &reasons(&reports.validators)
}

/// Describes a place in the queue, a trial or a loss before `rules = 6`.
fn trial_text(row: &SubmissionDetail, clock: EpochClock) -> String {
    let lead = if row.lead_in_score {
        show_true_lead(row.scores.as_ref(), row.lead_ppm, row.margin_ppm)
    } else {
        show_capped_lead(row.lead_ppm, row.margin_ppm)
    };
    let margin = percent(row.margin_ppm.into());
    let place = row.place.unwrap_or(0);
    let decided = row.decided_at.unwrap_or(0);
    let epochs = counted(row.epochs, "epoch");
    let is_compared =
        row.scores.as_ref().is_some_and(|scores| scores.certified && scores.lead_ppm.is_some());
    let is_ahead = is_compared && i64::from(row.lead_ppm) > i64::from(row.margin_ppm);
    let could_be_luck = row.estimate.as_ref().map_or(is_ahead, |it| it.outlook == Outlook::Close);

    let also = if row.second_trial {
        " These are the figures of its second trial, because it passed the first by less than 25 %."
    } else if let Some(earlier @ 1..) = row.unproven_score_ppm {
        &format!(
            " The margin counts from {:.4}, the score of an earlier entry that lost only for lack of evidence.",
            f64::from(earlier) / 1e6
        )
    } else if row.unproven_score_ppm.is_some() && could_be_luck {
        " A trial ends as soon as the validators are sure, and a lead that could be luck does not win."
    } else if is_ahead && !row.lead_in_score {
        " A winner's mean score must also lead by half of the margin in score."
    } else {
        ""
    };

    // The margin is also 0 against a perfect leader.
    let has_rival = row.unproven_score_ppm.is_some() && is_compared;
    let unit = if row.lead_in_score { "score" } else { "weight" };
    let estimate = row.estimate.as_ref().map_or_default(|it| format!(" {}", it.text));
    let turn = if place > 1 { format!(", number {place} to be decided") } else { String::new() };
    match &row.status {
        EntryStatus::Queued if row.estimate.is_some() => {
            format!("It is number {place} in the queue.{estimate}")
        }
        EntryStatus::Queued => {
            let latest = row.epoch.saturating_add(row.longest_wait_epochs.unwrap_or(0));
            format!(
                "It is number {place} in the queue. Its trial begins by {}, if every epoch counts \
                 and the leader stays.",
                clock.end_of(latest)
            )
        }
        EntryStatus::OnTrial if row.epochs == 0 => format!("It is on trial{turn}.{estimate}"),
        EntryStatus::OnTrial if row.margin_ppm == 0 && row.lead_in_score && !has_rival => format!(
            "It is on trial{turn}.{estimate} It has run for {epochs}, and needs a mean score above 0."
        ),
        EntryStatus::OnTrial => format!(
            "It is on trial{turn}.{estimate} After {epochs} its lead in {unit} is {lead}, and must \
             exceed {margin}.{also}"
        ),
        EntryStatus::Leading => format!("It leads, since it won its trial in epoch {decided}."),
        EntryStatus::Replaced => "It won its trial, and its lead has ended.".into(),
        EntryStatus::Lost if row.scores.as_ref().is_some_and(|scores| scores.score_ppm == 0) => {
            format!("It lost in epoch {decided}: it scored 0 in {epochs}.")
        }
        EntryStatus::Lost => format!(
            "It lost in epoch {decided}: after {epochs} its lead in {unit} was \
             {lead}; the margin is now {margin}.{also}"
        ),
        other => format!("Its status is {other}."),
    }
}

/// Formats the validators' median score and metrics. The result is empty before the trial.
pub(crate) fn scores(row: &SubmissionDetail) -> String {
    let Some(scores) = &row.scores else { return String::new() };
    let mut text = format!("score       {} in its trial", show_score(scores.score_ppm));
    if let Some(leader) = scores.leader_score_ppm {
        let lead = show_true_lead(Some(scores), row.lead_ppm, row.margin_ppm);
        let _ = write!(text, ", {lead} against the leader's {}", show_score(leader));
    }
    text += if scores.certified { "; certified\n" } else { "; reported\n" };
    if scores.metrics_withheld {
        text += "metrics     withheld, because it often failed tasks, which they leave out\n";
    }
    if !scores.metrics.is_empty() {
        let _ = writeln!(text, "metrics     {}; reported", metrics_text(&scores.metrics));
    }
    text
}

pub(crate) fn reasons(validators: &[ValidatorReport]) -> String {
    if validators.iter().all(|report| report.reasons.is_empty()) {
        return String::new();
    }
    let mut rows = Rows::new(&[">UID", ">EPOCH", ">TASKS", "REASON"]);
    for report in validators {
        for reason in &report.reasons {
            let numbers =
                [report.uid.into(), report.reasons_epoch.unwrap_or(0), reason.count.into()];
            rows.add(numbers.map(Cell::new).into_iter().chain([Cell::new(line(&reason.text))]));
        }
    }
    format!("\nThe scorer's last reasons, which only the author's node gets:\n{}", rows.render())
}

pub(crate) fn percent(millionths: i64) -> String {
    format!("{:.2} %", millionths as f64 / 1e4)
}

fn problems(report: &ValidatorReport) -> String {
    let evaluation = format!("says of epoch {}", report.problem_epoch.unwrap_or(0));
    [
        ("sent no report", &report.error),
        ("says", &report.transfer_problem),
        (&evaluation, &report.problem),
    ]
    .iter()
    .filter_map(|(verb, text)| {
        Some(format!("uid {} {verb}: {}\n", report.uid, line(text.as_ref()?)))
    })
    .collect()
}

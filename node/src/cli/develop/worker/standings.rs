//! The table of `ganglion dev`: each miner's score, time and share of pay.

use std::time::Duration;

use comfy_table::Cell;
use ganglion_types::average;
use serde_json::{Value, json};

use super::advice;
use super::plan::Plan;
use super::report::{Outcome, Problem, ms, time};
use super::sample::Sample;
use crate::cli::common::api::Rows;
use crate::cli::exit::Failure;
use crate::diagnostics::Code;

/// The name, or its beginning, of a miner that answers without a model.
pub(super) const USELESS: &str = "useless";

/// How one miner did.
#[derive(Debug, Default)]
pub(super) struct Standing {
    pub(super) name: String,
    /// The number of miners that run this model.
    pub(super) copies: u32,
    /// Whether strangers get this miner, or the user asked about it. Its problems are then errors.
    pub(super) is_main: bool,
    pub(super) score: f64,
    /// The share that the validator's own `weigh` gave it.
    pub(super) weighed: Option<f64>,
    /// The share of one copy in the pay of its track.
    pub(super) share: f64,
    /// Its longest round.
    pub(super) time: Option<Duration>,
    /// The fields of the testnet file that limit time, each with the time used and allowed.
    pub(super) times: Vec<(&'static str, Duration, Duration)>,
    pub(super) problems: Vec<Problem>,
    pub(super) breaks_scorer: bool,
    /// The scorer's most frequent reason.
    pub(super) reason: Option<String>,
    pub(super) sample: Option<Sample>,
}

impl Standing {
    pub(super) fn of(outcome: Outcome, plan: &Plan) -> Self {
        let answering = outcome.needed.unwrap_or_default();
        let scoring = outcome.scoring + outcome.weighing_time();
        Self {
            score: outcome.mean_score(plan).unwrap_or(0.0),
            weighed: outcome.weighing.as_ref().map(|weighing| weighing.share.unwrap_or(0.0)),
            time: outcome.needed,
            times: vec![
                ("answer_time", answering, Duration::from_millis(plan.times.answer_ms)),
                ("scoring_time", scoring, Duration::from_millis(plan.times.scoring_ms)),
            ],
            problems: outcome.problems(plan),
            breaks_scorer: outcome.scorer_errors.count > 0,
            reason: outcome.reasons.most_frequent().into_iter().next().map(|(text, _)| text),
            sample: outcome.sample,
            ..Self::default()
        }
    }

    pub(super) fn is_useless(&self) -> bool {
        self.name.starts_with(USELESS)
    }
}

/// The miners of one track, the best paid first.
#[derive(Debug)]
pub(crate) struct Standings {
    track: Option<String>,
    /// The track's share of the miners' pay; `None` if the table shows no pay.
    pay: Option<f64>,
    rows: Vec<Standing>,
    pub(super) warnings: Vec<String>,
}

impl Standings {
    /// Divides the pay as validators would. Without `is_whole`, the rows are only some of the
    /// subnet's miners, so their shares would mean nothing.
    pub(super) fn new(plan: &Plan, mut rows: Vec<Standing>, is_whole: bool) -> Self {
        let track = plan.track.as_ref().and_then(|name| plan.tracks.get(plan.tracks.id_of(name)?));
        let least = track.map_or(0.0, |track| f64::from(track.least_score) / 1e6);
        rows.sort_by(|one, other| other.score.total_cmp(&one.score));
        divide_pay(plan, &mut rows, least);
        rows.sort_by(|one, other| other.share.total_cmp(&one.share));

        let mut warnings = advice::of_each(&rows, is_whole);
        if is_whole {
            warnings.extend(advice::of_pay(plan, &rows));
        }
        let pay = is_whole.then(|| track.map_or(1.0, |track| f64::from(track.share) / 1e6));
        Self { track: plan.track.clone(), pay, rows, warnings }
    }

    /// Returns the first problem that would keep the subnet from working. A deliberately weak miner
    /// may fail, but not the best one, the main one or the scorer.
    fn problem(&self) -> Option<(&Standing, &Problem)> {
        let rows = self.rows.iter().enumerate();
        let mut vital = rows.filter(|(rank, row)| row.is_vital(*rank)).map(|(_, row)| row);
        vital.find_map(|row| Some((row, row.problems.first()?)))
    }

    pub(crate) fn check(&self) -> Result<(), Failure> {
        let Some((row, problem)) = self.problem() else { return Ok(()) };
        let failure = Failure::check(problem.code, format!("{}: {}", row.name, problem.message));
        Err(match problem.code {
            Code::WORKER_ZERO => failure.with_hint(
                "Compare the answer with the secret above: either the model or score() is wrong.",
            ),
            _ => failure,
        })
    }

    /// Returns the miner whose worst task is shown.
    fn shown(&self) -> Option<&Standing> {
        let failed = self.problem().map(|(row, _)| row);
        failed.or_else(|| self.rows.iter().find(|row| row.is_main)).or(self.rows.first())
    }

    pub(crate) fn text(&self) -> String {
        let headers = ["MINER", ">SCORE", ">TIME", ">SHARE OF PAY"];
        let mut table = Rows::new(&headers[..if self.pay.is_some() { 4 } else { 3 }]);
        for row in &self.rows {
            let each = if row.copies > 1 { " each" } else { "" };
            let cells =
                [row.name.clone(), advice::score(row.score), row.time.map_or("-".into(), time)];
            let share = self.pay.map(|pay| format!("{:.0} %{each}", row.share * pay * 100.0));
            table.add(cells.into_iter().chain(share).map(Cell::new));
        }

        let mut text =
            self.track.as_ref().map(|name| format!("Track {name}\n")).unwrap_or_default();
        text += &table.render();
        if let Some((name, sample)) =
            self.shown().and_then(|row| Some((&row.name, row.sample.as_ref()?)))
        {
            text += &format!("\nThe worst task of {name}:\n{}", sample.text());
        }
        for warning in &self.warnings {
            text += &format!("Warning: {}\n", ganglion_base::text::line(warning));
        }
        text
    }

    pub(crate) fn json(&self) -> Value {
        let problem = |it: &Problem| json!({"code": it.code.name(), "message": it.message});
        let row = |row: &Standing| {
            json!({
                "name": row.name,
                "copies": row.copies,
                "score": row.score,
                "time_ms": row.time.map(ms),
                "share": self.pay.map(|pay| row.share * pay),
                "problems": Vec::from_iter(row.problems.iter().map(problem)),
                "worst_task": row.sample,
            })
        };
        let miners = Vec::from_iter(self.rows.iter().map(row));
        json!({"track": self.track, "miners": miners, "warnings": self.warnings})
    }
}

impl Standing {
    pub(super) const fn is_vital(&self, rank: usize) -> bool {
        rank == 0 || self.is_main || self.breaks_scorer
    }
}

/// Sets the shares of `rows`, which are in descending order of score. Miners below `least` get none.
fn divide_pay(plan: &Plan, rows: &mut [Standing], least: f64) {
    let best = rows.first().map_or(0.0, |row| row.score).max(f64::MIN_POSITIVE);
    let paid = rows.iter().map(|row| if row.score < least { 0.0 } else { row.score / best });
    let averages = (0..).zip(paid.map(|relative| (relative * average::ONE as f64) as u64));
    let weights = average::weights(averages, plan.task.score_power, plan.rules.max_weights_limit);
    for (uid, row) in (0..).zip(rows.iter_mut()) {
        let weight = weights.iter().find(|(of, _)| *of == uid).map_or(0, |(_, weight)| *weight);
        row.share = row.weighed.unwrap_or(weight.into());
    }

    if plan.rules.extensions.leader_rule().is_some() {
        let top = rows.iter().map(|row| row.share).fold(0.0, f64::max);
        let leader = rows.iter().position(|row| top > 0.0 && row.share >= top);
        for (at, row) in rows.iter_mut().enumerate() {
            row.share = if Some(at) == leader { 1.0 } else { 0.0 };
        }
    }

    let total: f64 = rows.iter().map(|row| row.share * f64::from(row.copies)).sum();
    for row in rows {
        row.share /= total.max(f64::MIN_POSITIVE);
    }
}

#[cfg(test)]
mod tests;

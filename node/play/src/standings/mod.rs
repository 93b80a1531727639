//! The table of `ganglion dev`: each miner's score, metrics, time and share of pay.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_api::MetricColumns;
use ganglion_api::fixed_set::least_gain;
use ganglion_api::scoreboard::MetricValue;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_consensus::ledger::{steady_pay, weights_in_track};
use ganglion_types::{Manifest, average};
use ganglion_worker::Means;
use serde_json::{Value, json};

use super::comparison::Comparison;
use super::forecast::Forecast;
use super::headroom::{SpaceUse, TimeUse};
use super::noise::Measured;
use super::plan::Plan;
use super::repeating::Obstacle;
use super::report::{Outcome, Problem, ms, time};
use super::sample::Sample;
use super::target::{Attempt, Target};
use super::test_set::gain_text;
use super::{advice, least_score, metric_advice};

/// The name, or its beginning, of a miner that answers without a model.
pub(super) const USELESS: &str = "useless";

/// The spare time is for marks, for slower machines, and for a withheld answer, which halves a round.
const TURNS_PER_MINER: u32 = 3;

/// How one miner did.
#[derive(Debug, Default)]
pub(super) struct Standing {
    pub(super) name: String,
    /// The number of miners that run this model.
    pub(super) copies: u32,
    /// Whether strangers get this miner, or the user asked about it. Its problems are then errors.
    pub(super) is_main: bool,
    pub(super) score: f64,
    /// Whether no round gave it a score, so that a `score` of 0 says nothing about the model.
    pub(super) is_unscored: bool,
    /// The size of a submission's archive.
    pub(super) bytes: u64,
    /// A submission's score for each task of each round, in millionths.
    pub(super) task_scores: Vec<Vec<i64>>,
    pub(super) metrics: Means,
    /// The share that the validator's own `weigh` gave it.
    pub(super) weighed: Option<f64>,
    /// The share of one copy in the pay of its track.
    pub(super) share: f64,
    /// Its longest round.
    pub(super) time: Option<Duration>,
    /// The scorer's longest time for its answers to one batch.
    pub(super) scorer_time: Option<Duration>,
    /// See [`Outcome::turn`].
    pub(super) turn: Option<Duration>,
    pub(super) times: Vec<TimeUse>,
    pub(super) spaces: Vec<SpaceUse>,
    pub(super) problems: Vec<Problem>,
    /// What to change, if its problem is that it exceeded a limit.
    pub(super) hint: Option<String>,
    pub(super) breaks_scorer: bool,
    /// The scorer's most frequent reason.
    pub(super) reason: Option<String>,
    /// Why the scorer's scores did not count in the first round in which they did not.
    pub(super) lost_round: Option<String>,
    pub(super) sample: Option<Sample>,
}

/// Returns how many miners fit into a round. Each gets [`TURNS_PER_MINER`] times its `turn`.
fn miners_that_fit(plan: &Plan, turn: Duration) -> u16 {
    let phase = Duration::from_millis(plan.times.transfer_ms + plan.times.scoring_ms);
    let miners = phase.as_micros() / (turn * TURNS_PER_MINER).as_micros().max(1);
    u16::try_from(miners).unwrap_or(u16::MAX)
}

fn metric_values(means: &Means) -> Vec<MetricValue> {
    let all = means.get().into_iter();
    all.filter_map(|it| MetricValue::new(it.name, it.unit, it.better.name().into(), it.value))
        .collect()
}

impl Standing {
    pub(super) fn of(outcome: Outcome, plan: &Plan) -> Self {
        let score = outcome.mean_score(plan);
        Self {
            score: score.unwrap_or(0.0),
            is_unscored: score.is_none(),
            weighed: outcome.weighing.as_ref().map(|weighing| weighing.share.unwrap_or(0.0)),
            time: outcome.needed,
            turn: outcome.turn,
            scorer_time: Some(outcome.scorer_time).filter(|time| !time.is_zero()),
            times: outcome.times(plan).into(),
            problems: outcome.problems(plan),
            breaks_scorer: outcome.scorer_errors.count > 0,
            reason: outcome.reasons.most_frequent().into_iter().next().map(|(text, _)| text),
            metrics: outcome.metrics,
            lost_round: outcome.lost_round,
            sample: outcome.sample,
            ..Self::default()
        }
    }

    fn lost_round_note(&self) -> Option<String> {
        let reason = self.lost_round.as_ref()?;
        Some(format!("{} got no score in at least one round: {reason}", self.name))
    }

    pub(super) fn is_useless(&self) -> bool {
        self.name.starts_with(USELESS)
    }
}

/// The miners of one track, the best paid first.
#[derive(Debug)]
pub struct Standings {
    track: Option<String>,
    /// The track's share of the miners' pay; `None` if the table shows no pay.
    pay: Option<f64>,
    rows: Vec<Standing>,
    /// How the user's submission compares with another, if one was named.
    pub comparison: Option<Comparison>,
    /// How it compares with the score to beat, if there was no other.
    attempt: Option<Attempt>,
    /// The number of tasks in the fixed test set; 0 if they are always fresh, or not counted.
    test_size: u32,
    /// Where the worst task has been saved.
    saved: Option<PathBuf>,
    /// The noise and times of a competition's best submission.
    measured: Option<Measured>,
    forecast: Option<Forecast>,
    /// Why the least score does not fit these miners, if it does not.
    unfit: Option<Failure>,
    /// What keeps cross-marking from relying on the scorer, if the subnet has it.
    pub obstacle: Option<Obstacle>,
    /// The number of miners like the best one that the scorer has time for, if that is known.
    pub capacity: Option<u16>,
    /// What the author should change.
    pub warnings: Vec<String>,
    /// Further warnings, which do not fail `--strict`. They may be harmless: metrics never affect
    /// pay, cross-marking tolerates some noise, and a cheat should be disqualified.
    pub notes: Vec<String>,
}

impl Standings {
    /// Divides the pay as validators would. Without `is_whole`, the rows are only some of the
    /// subnet's miners, so their shares would mean nothing.
    pub(super) fn new(plan: &Plan, mut rows: Vec<Standing>, is_whole: bool) -> Self {
        let track = plan.track_rules();
        rows.sort_by(|one, other| other.score.total_cmp(&one.score));
        divide_pay(plan, &mut rows);
        rows.sort_by(|one, other| other.share.total_cmp(&one.share));

        let mut warnings = advice::of_each(&rows, &plan.reader);
        let mut notes: Vec<_> = rows.iter().filter_map(Standing::lost_round_note).collect();
        notes.extend(advice::headroom_notes(&rows, &plan.reader));
        if is_whole {
            warnings.extend(advice::of_pay(plan, &rows));
            notes.extend(advice::tied_leaders(plan, &rows));
            // Only the author, whose local run has all the miners, can change the scorer's metrics.
            notes.extend(metric_advice::warnings(&rows));
        }
        let pay = is_whole.then(|| track.map_or(1.0, |track| f64::from(track.share) / 1e6));
        let measured = Measured::of(&rows, plan.exposure.repeats());
        let capacity = if is_whole { rows.first().and_then(|best| best.turn) } else { None };
        let capacity = capacity.map(|turn| miners_that_fit(plan, turn));
        let track = plan.track.clone();
        let unfit = if is_whole { least_score::check(plan, &rows).err() } else { None };
        Self {
            track,
            pay,
            rows,
            comparison: None,
            attempt: None,
            test_size: plan.test_size(),
            saved: None,
            measured,
            forecast: None,
            capacity,
            unfit,
            obstacle: plan.repeat_check.obstacle(),
            warnings,
            notes,
        }
    }

    /// Adds to the report how long a better submission would take to win in the competition of
    /// `launch`. A table without a working submission stays as it is.
    pub fn estimate(&mut self, launch: &Manifest) {
        self.test_size = Plan::of(launch, self.track.as_deref()).test_size();
        let mut launch = launch.clone();
        if let Some(table) = &mut launch.hyperparameters.extensions.competition {
            table.test_size = self.test_size;
        }
        self.forecast = self.measured.clone().map(|measured| Forecast::new(measured, &launch));
    }

    /// Compares the only submission with the score to beat.
    pub(super) fn aim_at(&mut self, target: Target) {
        self.attempt = self.rows.first().and_then(|own| Attempt::of(target, &own.task_scores));
    }

    /// Returns whether the user's submission was compared with another, or with the score to beat.
    #[must_use]
    pub const fn is_compared(&self) -> bool {
        self.comparison.is_some() || self.attempt.is_some()
    }

    /// Returns the best score, if a fixed test set limits the gains over it that can win.
    fn score_on_fixed_set(&self) -> Option<f64> {
        (self.test_size > 0).then_some(self.rows.first()?.score)
    }

    /// Returns the first problem that would keep the subnet from working. A deliberately weak miner
    /// may fail, but not the best one, the main one or the scorer.
    fn problem(&self) -> Option<(&Standing, &Problem)> {
        let rows = self.rows.iter().enumerate();
        let mut vital = rows.filter(|(rank, row)| row.is_vital(*rank)).map(|(_, row)| row);
        vital.find_map(|row| Some((row, row.problems.first()?)))
    }

    /// Gives the verdict.
    ///
    /// # Errors
    /// If the subnet would not work.
    pub fn check(&self) -> Result<(), Failure> {
        let Some((row, problem)) = self.problem() else {
            return self.unfit.clone().map_or(Ok(()), Err);
        };
        let failure = Failure::check(problem.code, format!("{}: {}", row.name, problem.message));
        if let Some(hint) = &row.hint {
            return Err(failure.with_hint(hint.clone()));
        }
        let is_unread = row.sample.as_ref().is_some_and(Sample::is_unread_array);
        Err(match problem.code {
            Code::WORKER_ZERO if is_unread => failure
                .with_hint("The answer is packed: give the validator serve(packed_arrays=True)."),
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

    /// Saves the worst task that the report shows in `dir`, or with tracks in a directory within it.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn save_worst(&mut self, dir: &Path) -> Result<(), FileError> {
        let Some(sample) = self.shown().and_then(|row| row.sample.as_ref()) else { return Ok(()) };
        let dir = self.track.as_ref().map_or_else(|| dir.into(), |track| dir.join(track));
        sample.save(&dir)?;
        self.saved = Some(dir);
        Ok(())
    }

    /// Formats the report. `render` draws a table, whose headers begin with `>` to align right.
    pub fn text(&self, render: impl Fn(&[&str], Vec<Vec<String>>) -> String) -> String {
        let values: Vec<_> = self.rows.iter().map(|row| metric_values(&row.metrics)).collect();
        let metrics = MetricColumns::of(values.iter().flatten());
        let names: Vec<_> = metrics.names().map(|name| format!(">{name}")).collect();
        let mut headers = vec!["MINER", ">SCORE"];
        headers.extend(names.iter().map(String::as_str).chain([">TIME"]));
        let is_timed = self.rows.iter().any(|row| row.scorer_time.is_some());
        headers.extend(is_timed.then_some(">SCORING"));
        headers.extend(self.pay.map(|_| ">SHARE OF PAY"));

        let mut lines = Vec::new();
        for (row, values) in self.rows.iter().zip(&values) {
            let each = if row.copies > 1 { " each" } else { "" };
            let score = if row.is_unscored { "-".into() } else { advice::show_score(row.score) };
            let mut cells = vec![row.name.clone(), score];
            cells.extend(metrics.cells(values).chain([row.time.map_or("-".into(), time)]));
            cells.extend(is_timed.then(|| row.scorer_time.map_or("-".into(), time)));
            cells.extend(self.pay.map(|pay| format!("{:.0} %{each}", row.share * pay * 100.0)));
            lines.push(cells);
        }

        let mut text = self.track.as_ref().map_or_default(|name| format!("Track {name}\n"));
        text += &render(&headers, lines);
        text.extend(metrics.directions().map(|note| note + "\n"));
        let paid: f64 = self.rows.iter().map(|row| row.share * f64::from(row.copies)).sum();
        let burned = self.pay.unwrap_or(0.0) * (1.0 - paid) * 100.0;
        if burned >= 0.5 {
            text += &format!("{burned:.0} % of the miners' pay goes to none of them.\n");
        }
        text.extend(
            self.capacity.map(|it| format!("The scorer has time for about {it} miners.\n")),
        );
        if let Some((name, sample)) =
            self.shown().and_then(|row| Some((&row.name, row.sample.as_ref()?)))
        {
            text += &format!("\nThe worst task of {name}:\n{}", sample.text());
            text.extend(self.saved.iter().map(|dir| format!("  saved   {}\n", dir.display())));
        }
        text.extend(self.forecast.iter().map(Forecast::text));
        text.extend(self.score_on_fixed_set().map(|score| gain_text(self.test_size, score) + "\n"));
        for warning in self.warnings.iter().chain(&self.notes) {
            text += &format!("Warning: {}\n", ganglion_base::text::line(warning));
        }
        text.extend(self.comparison.iter().map(|it| format!("\n{}", it.text(""))));
        text.extend(self.attempt.iter().map(Attempt::text));
        text
    }

    /// Returns the report as JSON.
    #[must_use]
    pub fn json(&self) -> Value {
        let problem = |it: &Problem| json!({"code": it.code.name(), "message": it.message});
        let row = |row: &Standing| {
            json!({
                "name": row.name,
                "copies": row.copies,
                "score": row.score,
                "metrics": metric_values(&row.metrics),
                "time_ms": row.time.map(ms),
                "scoring_ms": row.scorer_time.map(ms),
                "share": self.pay.map(|pay| row.share * pay),
                "problems": Vec::from_iter(row.problems.iter().map(problem)),
                "worst_task": row.sample,
            })
        };
        let miners = Vec::from_iter(self.rows.iter().map(row));
        let saved = self.saved.as_deref().map(Path::to_string_lossy);
        json!({
            "track": self.track,
            "miners": miners,
            "capacity": self.capacity,
            "warnings": self.warnings,
            "notes": self.notes,
            "saved": saved,
            "comparison": self.comparison.as_ref().map(Comparison::json),
            "target": self.attempt.as_ref().map(Attempt::json),
            "test_set": self.score_on_fixed_set().map(|score| {
                json!({"size": self.test_size, "least_gain": least_gain(self.test_size, score)})
            }),
            "estimate": self.forecast.as_ref().map(Forecast::json),
        })
    }
}

impl Standing {
    pub(super) const fn is_vital(&self, rank: usize) -> bool {
        rank == 0 || self.is_main || self.breaks_scorer
    }
}

/// Sets the shares of `rows`, as the ledger would pay them once their scores have settled.
fn divide_pay(plan: &Plan, rows: &mut [Standing]) {
    let fixed = |value: f64| (value * average::ONE as f64).round() as u64;
    let miners = rows.iter().flat_map(|row| std::iter::repeat_n(row, row.copies as usize));
    let averages = (0..).zip(miners.clone().map(|row| fixed(row.score)));
    let power = plan.task.score_power;
    let limit = if plan.track.is_some() { u16::MAX } else { plan.rules.max_weights_limit };
    let weights = BTreeMap::from_iter(weights_in_track(averages, plan.least_score(), power, limit));
    let weights = (0..).zip(miners).map(|(uid, row)| {
        row.weighed.map_or_else(|| weights.get(&uid).copied().unwrap_or(0).into(), fixed)
    });

    let payout = plan.rules.extensions.active_payout();
    let mut pay = steady_pay(payout, &Vec::from_iter(weights)).into_iter();
    for row in rows {
        let millionths: u64 = pay.by_ref().take(row.copies as usize).sum();
        row.share = millionths as f64 / 1e6 / f64::from(row.copies);
    }
}

#[cfg(test)]
mod tests;

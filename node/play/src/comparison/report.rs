//! The result of a comparison, as text and as JSON.

use std::time::Duration;

use ganglion_base::text::{counted, line};
use serde_json::{Value, json};

use super::pairs::{Pairs, Side, Verdict};
use super::stopping::Stop;
use crate::report::{ms, time};

/// How the user's entry did against another on the same tasks.
#[derive(Debug)]
pub struct Comparison {
    /// What the other entry is called: `leader` or `other`.
    pub(super) name: &'static str,
    /// `None` if an entry failed, or no round counted.
    pub(super) finding: Option<Finding>,
    pub(super) stop: Stop,
    pub(super) time: Duration,
    /// Why the other entry lost some or all of its score.
    pub(super) problem: Option<String>,
    /// Why the user's entry did.
    pub(super) own_problem: Option<String>,
    /// Why a whole round did not count for one of the two.
    pub(super) lost_round: Option<String>,
}

/// The figures of a comparison, in score.
#[derive(Debug)]
pub(super) struct Finding {
    tasks: usize,
    own: f64,
    other: f64,
    interval: [f64; 2],
    margin: f64,
    verdict: Verdict,
    /// The number of rounds, if scores varied from load to load.
    loads: Option<usize>,
    has_variants: bool,
    /// The entry that held up the last round, if that was dropped.
    unfinished: Option<Side>,
}

impl Finding {
    pub(super) fn of(pairs: &Pairs, stop: Stop, margin: f64) -> Option<Self> {
        if stop == Stop::Failure || pairs.count() == 0 {
            return None;
        }
        let [own, other] = pairs.means();
        let interval =
            if stop == Stop::SameFiles { [0.0; 2] } else { pairs.differences(stop).interval() };
        let verdict = pairs.verdict(stop, margin);
        Some(Self {
            tasks: pairs.count(),
            own,
            other,
            interval,
            margin,
            verdict,
            loads: pairs.loads(),
            has_variants: pairs.has_variants(),
            unfinished: pairs.unfinished.map(|(side, _)| side),
        })
    }

    /// Says what has widened the interval, in a line for each cause.
    fn notes(&self) -> String {
        let mut text = String::new();
        if let Some(loads) = self.loads {
            text += &format!(
                "An entry's scores changed when it was loaded again, so the interval rests on {}.\n",
                counted(loads, "round")
            );
        }
        if self.has_variants {
            text += "Tasks with the same secret count once in the interval, because they seem to be variants of one item.\n";
        }
        if let Some(side) = self.unfinished {
            let entry = if side == Side::Own { "Your entry" } else { "The other entry" };
            text += &format!(
                "{entry} was unusually slow in the last round, which was dropped for both. It may hang.\n"
            );
        }
        text
    }

    fn difference(&self) -> f64 {
        self.own - self.other
    }

    /// Returns a difference as a share of the other entry's score, unless that is 0.
    fn relative(&self, difference: f64) -> Option<f64> {
        (self.other > 0.0).then(|| difference / self.other)
    }
}

impl Comparison {
    /// Follows every local score of a contestant's entry, with or without a comparison.
    pub const CAVEAT: &str = "\
An entry that was trained on these tasks, such as a public stand-in, looks better here than it is.
If validators have a private test set, a local score says little about the score to beat.
";

    /// Formats the result. `metrics` are lines about the other entry.
    #[must_use]
    pub fn text(&self, metrics: &str) -> String {
        let name = self.name;
        let problem = self.problem.as_deref().map(line);
        let Some(found) = &self.finding else {
            let why = match (problem, self.stop) {
                (Some(problem), Stop::Failure) => problem.into_owned(),
                (None, Stop::Failure) => {
                    format!(
                        "of your entry: {}",
                        line(self.own_problem.as_deref().unwrap_or("it failed"))
                    )
                }
                _ => line(self.lost_round.as_deref().unwrap_or("no round counted")).into_owned(),
            };
            return format!("{name:<10} not compared, because {why}\n");
        };

        let percent = |share: f64| share * 100.0;
        let detail = match found.relative(found.difference()) {
            Some(share) => format!("yours differs by {:+.2} %", percent(share)),
            None => "it earns nothing".into(),
        };
        // Scores have six decimals, and small ones need them all.
        let digits = if found.own.max(found.other) < 0.05 { 6 } else { 4 };
        let mut text = format!("{name:<10} {:.digits$} on the same tasks; {detail}\n", found.other);
        text.extend(problem.map(|problem| format!("{:<10} {problem}\n", "")));
        text += metrics;

        let [low, high] = found.interval;
        text += &format!(
            "difference {:+.digits$}, with a 95 % confidence interval of {low:+.digits$} to \
             {high:+.digits$}\n",
            found.difference()
        );
        let share = found.relative(found.margin).map(|it| format!(", or {:.2} %", percent(it)));
        text += &format!("margin     {:+.digits$}{}\n", found.margin, share.unwrap_or_default());
        text += &format!(
            "compared   {} in {}{}\n",
            counted(found.tasks, "distinct task"),
            time(self.time),
            self.ending()
        );

        text += &format!("\n{}{}\n", self.sentence(found.verdict), self.advice(found.verdict));
        if let Some(why) = &self.own_problem {
            text += &format!(
                "This verdict already counts your entry's problem as scores of 0. Correct it anyway: {}\n",
                line(why)
            );
        }
        text += &found.notes();
        if let Some(why) = &self.lost_round {
            text += &format!(
                "A whole round was lost, so the result is less certain than it looks: {}\n",
                line(why)
            );
        }
        text + Self::CAVEAT
    }

    const fn sentence(&self, verdict: Verdict) -> &'static str {
        match (verdict, self.stop) {
            (_, Stop::SameFiles) => {
                "Both entries are the same, so any difference between their scores is chance."
            }
            _ => sentence(verdict),
        }
    }

    const fn ending(&self) -> &'static str {
        match self.stop {
            Stop::Decided => ", until the result was clear",
            Stop::SameFiles => "; the two entries have the same files",
            Stop::Time => ", until the time was up",
            Stop::NoNewTasks => ", until the validator drew no new ones",
            Stop::Rounds | Stop::TaskLimit | Stop::Failure => "",
        }
    }

    /// Says how to get a narrower interval, if the verdict needs one.
    const fn advice(&self, verdict: Verdict) -> &'static str {
        match (verdict, self.stop) {
            (Verdict::Better | Verdict::Chance, Stop::Time) => {
                "\nA longer --compare-time narrows the interval."
            }
            (Verdict::Better | Verdict::Chance, Stop::Rounds) => {
                "\nMore --rounds narrow the interval, if they bring new tasks."
            }
            (Verdict::Better | Verdict::Chance, Stop::NoNewTasks) => {
                "\nOnly more test data would narrow the interval."
            }
            _ => "",
        }
    }

    /// Returns the result as JSON. Its figures and verdict are null if nothing was compared.
    #[must_use]
    pub fn json(&self) -> Value {
        let found = self.finding.as_ref();
        json!({
            "with": self.name,
            "verdict": found.map(|it| it.verdict),
            "score": found.map(|it| it.own),
            "other_score": found.map(|it| it.other),
            "difference": found.map(Finding::difference),
            "relative_difference": found.and_then(|it| it.relative(it.difference())),
            "interval": found.map(|it| it.interval),
            "confidence": 0.95,
            "margin": found.map(|it| it.margin),
            "distinct_tasks": found.map_or(0, |it| it.tasks),
            "time_ms": ms(self.time),
            "stopped": self.stop,
            "loads": found.and_then(|it| it.loads),
            "unfinished": found.and_then(|it| it.unfinished),
            "own_problem": self.own_problem,
            "other_problem": self.problem,
            "lost_round": self.lost_round,
        })
    }
}

const fn sentence(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::BetterByMargin => "Yours is better by more than the margin.",
        Verdict::Better => "Yours is better, but perhaps not by the margin that it needs to win.",
        Verdict::BetterBelowMargin => {
            "Yours is better, but not by the margin that it needs to win."
        }
        Verdict::Chance => "The difference may be chance: these tasks cannot tell the two apart.",
        Verdict::Same => "Both entries got the same scores on every task, and a tie does not win.",
        Verdict::Worse => "Yours is worse.",
    }
}

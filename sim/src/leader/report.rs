//! The figures of the runs, and whether they meet the targets.

use std::fmt;

use clap::ValueEnum;

use super::scores::TASKS;
use super::subnet::VALIDATORS;
use super::{Options, Scenario, Setting};

/// The largest share of the pay for a party whose model is not better than the leader's.
const UNEARNED_MAX: f64 = 0.05;
/// The epochs within which a model of 97 % must take the lead.
const EPOCHS_TO_LEAD_MAX: u64 = 100;

/// The median and the maximum of some numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[non_exhaustive]
pub struct Spread {
    /// The upper median.
    pub median: u64,
    /// The maximum.
    pub max: u64,
}

impl Spread {
    pub(super) fn of(mut numbers: Vec<u64>) -> Option<Self> {
        numbers.sort_unstable();
        Some(Self { median: *numbers.get(numbers.len() / 2)?, max: *numbers.last()? })
    }
}

/// What the runs of one scenario show.
#[derive(Clone, Debug, PartialEq, serde::Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
#[non_exhaustive]
pub enum Figures {
    /// A party of live miners.
    #[non_exhaustive]
    Pay {
        /// Its share of Yuma's incentive, by which a subnet without the rule pays miners.
        without_rule: f64,
        /// Its share of the miners' part, which includes burned pay.
        with_rule: f64,
        /// Runs.
        runs: u64,
        /// Runs in which it took the lead from the incumbent.
        took_lead: u64,
        /// The epochs that this took.
        epochs_to_lead: Option<Spread>,
        /// Changes of leader in all runs.
        changes: u64,
    },
    /// One challenging submission.
    #[non_exhaustive]
    Trials {
        /// Runs.
        runs: u64,
        /// Runs in which it took the lead.
        won: u64,
        /// The epochs from its record until it did.
        epochs_to_lead: Option<Spread>,
        /// Runs in which its copy led and it never did.
        overtaken: u64,
        /// Runs in which it led until its copy won a trial against it.
        replaced: u64,
        /// Submissions that the ledger refused.
        refused: u64,
    },
    /// A queue that was submitted in one epoch.
    #[non_exhaustive]
    Queue {
        /// Submissions whose trial began.
        tried: u64,
        /// The epochs for which the last one waited.
        longest_wait: u64,
        /// The specification's bound for that one.
        bound: u64,
        /// Submissions that waited longer than their own bound.
        late: u64,
        /// Changes of leader meanwhile.
        changes: u64,
    },
    /// One submission's trial against the leader.
    #[non_exhaustive]
    Duel {
        /// Runs.
        runs: u64,
        /// Runs in which it took the lead.
        won: u64,
        /// The length of its trials, won or lost.
        epochs_to_verdict: Option<Spread>,
    },
}

/// The runs of one scenario in one setting.
#[derive(Clone, Debug, serde::Serialize)]
#[non_exhaustive]
pub struct Outcome {
    /// Who competes.
    pub scenario: Scenario,
    /// The margin and the cartel.
    pub setting: Setting,
    /// The results.
    #[serde(flatten)]
    pub figures: Figures,
}

impl Outcome {
    /// The target that it misses. Outside the default setting, only the queue has one, and shares must be finite.
    fn missed(&self) -> Option<&'static str> {
        use Scenario::{Best, BestCloned, Equal, Improver, LeaderLeaves, SlightlyBetter};
        let is_slow = |led, runs, epochs: Option<Spread>| {
            led < runs || epochs.is_none_or(|epochs| epochs.max > EPOCHS_TO_LEAD_MAX)
        };
        let (is_missed, target) = match (&self.figures, self.scenario) {
            (&Figures::Queue { late, .. }, _) => (late > 0, "a trial began after its bound"),
            (&Figures::Pay { without_rule, with_rule, .. }, _)
                if !without_rule.is_finite() || !with_rule.is_finite() =>
            {
                (true, "a share is not a finite number")
            }
            _ if self.setting != Setting::Default => return None,
            (Figures::Duel { .. }, _)
            | (_, Scenario::LeaderSkips | Scenario::LeaderRare)
            | (Figures::Trials { .. }, SlightlyBetter | LeaderLeaves) => return None,
            (&Figures::Pay { with_rule, .. }, Best | BestCloned) => {
                (with_rule < 1.0 - UNEARNED_MAX, "the best model gets less than 95 %")
            }
            (&Figures::Pay { took_lead, runs, epochs_to_lead, .. }, Improver) => {
                (is_slow(took_lead, runs, epochs_to_lead), "no lead within 100 epochs")
            }
            (&Figures::Pay { with_rule, .. }, _) => {
                (with_rule > UNEARNED_MAX, "the party gets more than 5 %")
            }
            (&Figures::Trials { won, runs, .. }, Equal) => {
                (won as f64 > UNEARNED_MAX * runs as f64, "more than 5 % of the trials are won")
            }
            (&Figures::Trials { won, runs, epochs_to_lead, replaced, .. }, _) => (
                is_slow(won, runs, epochs_to_lead) || replaced > 0,
                "the challenger does not take the lead within 100 epochs and keep it",
            ),
        };
        is_missed.then_some(target)
    }
}

/// All outcomes.
#[derive(Clone, Debug, serde::Serialize)]
#[non_exhaustive]
pub struct Report {
    /// What was run.
    pub options: Options,
    /// One for each scenario and setting.
    pub outcomes: Vec<Outcome>,
    /// The targets that were missed.
    pub missed: Vec<String>,
}

impl Report {
    pub(super) fn new(options: &Options, outcomes: Vec<Outcome>) -> Self {
        let missed = |one: &Outcome| Some(format!("{}: {}", name(&one.scenario), one.missed()?));
        let missed = outcomes.iter().filter_map(missed).collect();
        Self { options: options.clone(), outcomes, missed }
    }
}

fn name(value: &impl ValueEnum) -> String {
    value.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
}

impl Figures {
    /// The table's title, and each column's title and cell.
    fn columns(&self) -> (&'static str, Vec<(&'static str, String)>) {
        let percent = |share: &f64| format!("{:.1} %", 100.0 * share);
        let spread = |epochs: &Option<Spread>| {
            let cell = epochs.map(|Spread { median, max }| format!("{median}, {max}"));
            ("epochs: median, max", cell.unwrap_or_else(|| "-".into()))
        };
        match self {
            Self::Pay { without_rule, with_rule, runs, took_lead, epochs_to_lead, changes } => (
                "live miners",
                vec![
                    ("pay without", percent(without_rule)),
                    ("pay with rule", percent(with_rule)),
                    ("took the lead", format!("{took_lead} of {runs}")),
                    spread(epochs_to_lead),
                    ("changes", changes.to_string()),
                ],
            ),
            Self::Trials { runs, won, epochs_to_lead, overtaken, replaced, refused } => (
                "submissions",
                vec![
                    ("took the lead", format!("{won} of {runs}")),
                    spread(epochs_to_lead),
                    ("copy overtook", overtaken.to_string()),
                    ("copy replaced", replaced.to_string()),
                    ("refused", refused.to_string()),
                ],
            ),
            Self::Duel { runs, won, epochs_to_verdict } => (
                "duels",
                vec![("took the lead", format!("{won} of {runs}")), spread(epochs_to_verdict)],
            ),
            Self::Queue { tried, longest_wait, bound, late, changes } => {
                let titles = ["tried", "longest wait", "its bound", "late", "changes"];
                let cells = [tried, longest_wait, bound, late, changes].map(u64::to_string);
                ("queues", titles.into_iter().zip(cells).collect())
            }
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Options { epochs, rules, validators, tasks, .. } = self.options;
        writeln!(f, "{VALIDATORS} validators, {TASKS} tasks; {epochs} epochs with live miners")?;
        writeln!(f, "rules {rules}; duels have {validators} validators and {tasks} tasks")?;
        let mut shown = "";
        for one in &self.outcomes {
            let (table, columns) = one.figures.columns();
            if std::mem::replace(&mut shown, table) != table {
                write!(f, "\n{table:<16} {:<12}", "setting")?;
                columns.iter().try_for_each(|(title, _)| write!(f, "  {title}"))?;
                writeln!(f)?;
            }
            write!(f, "{:<16} {:<12}", name(&one.scenario), name(&one.setting))?;
            for (title, cell) in columns {
                write!(f, "  {cell:>0$}", title.len())?;
            }
            writeln!(f)?;
        }
        self.missed.iter().try_for_each(|missed| writeln!(f, "MISSED {missed}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_beyond_a_threshold_miss_their_target() {
        let misses =
            |scenario, setting, figures| Outcome { scenario, setting, figures }.missed().is_some();
        let pay = |with_rule, epochs| Figures::Pay {
            without_rule: 0.5,
            with_rule,
            runs: 1,
            took_lead: 1,
            epochs_to_lead: Spread::of(vec![epochs]),
            changes: 1,
        };
        assert!(!misses(Scenario::Relays, Setting::Default, pay(0.05, 1)));
        assert!(misses(Scenario::Relays, Setting::Default, pay(0.06, 1)));
        assert!(!misses(Scenario::Relays, Setting::FloorCartel, pay(0.06, 1)));
        assert!(!misses(Scenario::Improver, Setting::Default, pay(0.9, 100)));
        assert!(misses(Scenario::Improver, Setting::Default, pay(0.9, 101)));
        for share in [f64::NAN, f64::INFINITY] {
            assert!(misses(Scenario::Best, Setting::Default, pay(share, 1)));
            assert!(misses(Scenario::Relays, Setting::FloorCartel, pay(share, 1)));
        }
        let late = Figures::Queue { tried: 1, longest_wait: 12, bound: 11, late: 1, changes: 0 };
        assert!(misses(Scenario::QueueEqual, Setting::FloorCartel, late));
    }
}

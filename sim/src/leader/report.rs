//! The figures of the runs, and whether they meet the targets.

use std::fmt;
use std::ops::RangeInclusive;

use clap::ValueEnum;

use super::scores::TASKS;
use super::subnet::VALIDATORS;
use super::{Options, Scenario, Setting};

/// The largest share of the pay for a party whose model is not better than the leader's.
const UNEARNED_MAX: f64 = 0.05;
/// The epochs within which a model of 97 % must take the lead.
const EPOCHS_TO_LEAD_MAX: u64 = 100;
/// The same for a submission under rules 4, whose trials take longer in order to exclude luck.
const EPOCHS_TO_PROVE_MAX: u64 = 384;

/// The median and the maximum of some numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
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

/// The measurements of one scenario.
#[derive(Clone, Debug, PartialEq, serde::Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Figures {
    /// The pay of the measured group of live miners, called the party.
    Pay {
        /// The party's share of Yuma's incentive, which it would be paid without the leader rule.
        without_rule: f64,
        /// The party's share of the miners' emission, counting burned pay in the total.
        with_rule: f64,
        /// The number of runs.
        runs: u64,
        /// Runs in which the party took the lead from the incumbent.
        took_lead: u64,
        /// Epochs until the party took the lead.
        epochs_to_lead: Option<Spread>,
        /// Changes of leader in all runs.
        changes: u64,
    },
    /// The results of one challenging submission.
    Trials {
        /// The number of runs.
        runs: u64,
        /// Runs in which the challenger took the lead.
        won: u64,
        /// Epochs from the challenger's submission until it took the lead.
        epochs_to_lead: Option<Spread>,
        /// Runs in which a copy took the lead before the challenger.
        overtaken: u64,
        /// Runs in which the challenger led and then lost the lead to a copy.
        replaced: u64,
        /// Submissions that the ledger refused.
        refused: u64,
    },
    /// The waiting times of submissions that were all queued in one epoch.
    Queue {
        /// Submissions whose trial began.
        tried: u64,
        /// Epochs that the last submission waited.
        longest_wait: u64,
        /// The specified bound on the last submission's wait, in epochs.
        bound: u64,
        /// Submissions that waited longer than their own bound.
        late: u64,
        /// Changes of leader while the queue drained.
        changes: u64,
    },
    /// One submission's trial against the leader.
    Duel {
        /// The number of runs.
        runs: u64,
        /// Runs in which the challenger took the lead.
        won: u64,
        /// The length of the trials in epochs, whether won or lost.
        epochs_to_verdict: Option<Spread>,
    },
}

/// The runs of one scenario in one setting.
#[derive(Clone, Debug, serde::Serialize)]
pub struct Outcome {
    /// The scenario that was run.
    pub scenario: Scenario,
    /// The margin and cartel setting.
    pub setting: Setting,
    /// The results.
    #[serde(flatten)]
    pub figures: Figures,
}

impl Outcome {
    /// Describes the target that this outcome misses, if any. Outside the default setting, only the
    /// queue's bound, finite shares and the odds of duels are required.
    fn missed(&self, options: &Options) -> Option<&'static str> {
        use Scenario::{Best, BestCloned, Equal, Improver, LeaderLeaves, SlightlyBetter};
        let is_sequential = options.rules >= 4 && matches!(self.figures, Figures::Trials { .. });
        let limit = if is_sequential { EPOCHS_TO_PROVE_MAX } else { EPOCHS_TO_LEAD_MAX };
        let is_slow = |led, runs, epochs: Option<Spread>| {
            led < runs || epochs.is_none_or(|epochs| epochs.max > limit)
        };
        let (is_missed, target) = match (&self.figures, self.scenario) {
            (&Figures::Queue { late, .. }, _) => (late > 0, "a trial began after its bound"),
            (&Figures::Pay { without_rule, with_rule, .. }, _)
                if !without_rule.is_finite() || !with_rule.is_finite() =>
            {
                (true, "a share is not a finite number")
            }
            (&Figures::Duel { runs, won, .. }, _) => {
                let (least, most) = self.duel_target(options)?.into_inner();
                let is_met = (least * runs..=most * runs).contains(&(1_000 * won));
                (!is_met, "too many trials have the wrong verdict")
            }
            _ if self.setting != Setting::Default => return None,
            (_, Scenario::LeaderSkips | Scenario::LeaderRare)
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
                "the challenger does not take the lead in time and keep it",
            ),
        };
        is_missed.then_some(target)
    }

    /// The wins in 1,000 duels that rules 4 and 5 must give with four validators.
    fn duel_target(&self, options: &Options) -> Option<RangeInclusive<u64>> {
        let has_cartel = self.setting == Setting::Cartel;
        let has_targets = options.rules >= 4
            && options.validators == 4
            && options.attempts >= 100
            && (has_cartel || self.setting == Setting::Default);
        let wins = match self.scenario {
            Scenario::Level | Scenario::VaryingLevel => 0..=10,
            Scenario::RetrainedLevel => 0..=1,
            Scenario::CrashesTogether => 0..=60,
            _ if options.tasks < 32 => return None,
            Scenario::LeaderDownLong => 0..=10,
            Scenario::LeaderFails if options.rules >= 5 => 950..=1_000,
            Scenario::Timeouts if options.rules >= 5 && !has_cartel => 800..=1_000,
            Scenario::RetrainedAhead if has_cartel => 800..=1_000,
            Scenario::BarelyAhead if has_cartel => 750..=1_000,
            Scenario::BarelyAhead => 900..=1_000,
            Scenario::JustAhead | Scenario::RetrainedAhead | Scenario::Perfect => 950..=1_000,
            _ => return None,
        };
        has_targets.then_some(wins)
    }
}

/// The result of `ganglion-sim leader`.
#[derive(Clone, Debug, serde::Serialize)]
pub struct Report {
    /// The options of the measurement.
    pub options: Options,
    /// One outcome for each scenario and setting.
    pub outcomes: Vec<Outcome>,
    /// The targets that were missed.
    pub missed: Vec<String>,
}

impl Report {
    pub(super) fn new(options: &Options, outcomes: Vec<Outcome>) -> Self {
        let missed = |outcome: &Outcome| {
            Some(format!("{}: {}", name(&outcome.scenario), outcome.missed(options)?))
        };
        let missed = outcomes.iter().filter_map(missed).collect();
        Self { options: options.clone(), outcomes, missed }
    }
}

fn name(value: &impl ValueEnum) -> String {
    value.to_possible_value().map_or_default(|value| value.get_name().to_owned())
}

impl Figures {
    /// Returns the table's title, and each column's title and cell.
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
        for outcome in &self.outcomes {
            let (table, columns) = outcome.figures.columns();
            if std::mem::replace(&mut shown, table) != table {
                write!(f, "\n{table:<16} {:<12}", "setting")?;
                columns.iter().try_for_each(|(title, _)| write!(f, "  {title}"))?;
                writeln!(f)?;
            }
            write!(f, "{:<16} {:<12}", name(&outcome.scenario), name(&outcome.setting))?;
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
        let flags = "leader --rules 4 --validators 4 --attempts 1000";
        let options: Options = clap::Parser::parse_from(flags.split(' '));
        let misses = |scenario, setting, figures| {
            Outcome { scenario, setting, figures }.missed(&options).is_some()
        };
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
        let duel = |won| Figures::Duel { runs: 1_000, won, epochs_to_verdict: None };
        assert!(!misses(Scenario::RetrainedLevel, Setting::Cartel, duel(1)));
        assert!(misses(Scenario::RetrainedLevel, Setting::Cartel, duel(2)));
        assert!(misses(Scenario::Perfect, Setting::Default, duel(949)));
        let late = Figures::Queue { tried: 1, longest_wait: 12, bound: 11, late: 1, changes: 0 };
        assert!(misses(Scenario::QueueEqual, Setting::FloorCartel, late));
    }
}

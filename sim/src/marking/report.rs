//! The figures of the runs, and whether they meet the targets.

use std::fmt;

use clap::ValueEnum;
use ganglion_consensus::ledger::ResultRow;
use ganglion_subnet::Behaviour;

use super::genesis::{VICTIM, Validator};
use super::{Case, Options, Scenario, Scorer};

/// The most that a cheat may earn per stake, relative to honest validators.
const PAY_MAX: f64 = 0.25;
/// The largest share of honest validator-epochs with a factor below 1.
const PENALISED_MAX: f64 = 0.001;

/// Sums over the measured epochs of one run.
#[derive(Clone, Debug, Default)]
pub(super) struct Tally {
    /// Rao paid and rao staked, first for the honest validators and then for the cheats.
    pay: [(f64, f64); 2],
    honest_epochs: u64,
    penalised: u64,
    victim_penalised: u64,
    /// The committee's agreement standard, summed over `honest_epochs`.
    standard: f64,
    /// This and the following counts include the warm-up.
    pub(super) restarts: u64,
    pub(super) own_answers: u64,
    pub(super) marked_answers: u64,
}

impl Tally {
    pub(super) fn add_epoch(&mut self, validators: &[Validator], rows: &[ResultRow]) {
        for (at, (validator, row)) in validators.iter().zip(rows).enumerate() {
            let is_cheat = validator.behaviour != Behaviour::Honest;
            let (paid, stake) = &mut self.pay[usize::from(is_cheat)];
            *paid += row.paid.get() as f64;
            *stake += validator.stake.get() as f64;
            if !is_cheat && let Some(marking) = row.marking {
                let is_penalised = marking.factor < u16::MAX;
                self.honest_epochs += 1;
                self.penalised += u64::from(is_penalised);
                self.victim_penalised += u64::from(is_penalised && at == VICTIM);
                self.standard += f64::from(marking.agreement.standard) / f64::from(u16::MAX);
            }
        }
    }

    fn relative_pay(&self) -> f64 {
        let [honest, cheats] = self.pay.map(|(paid, stake)| paid / stake);
        cheats / honest
    }
}

/// The runs of one scenario and scorer.
#[derive(Clone, Debug, serde::Serialize)]
pub struct Outcome {
    /// How some validators cheat.
    pub scenario: Scenario,
    /// How answers are scored.
    pub scorer: Scorer,
    /// The cheats' pay per stake relative to honest validators, for the seed where it is highest.
    pub cheat_pay: f64,
    /// Honest validator-epochs after the warm-up.
    pub honest_epochs: u64,
    /// Honest validator-epochs with a factor below 1.
    pub penalised: u64,
    /// Penalised epochs of validator 0, which is slow most often and which a cartel frames.
    pub victim_penalised: u64,
    /// The mean agreement standard, against which each validator's agreement is judged.
    pub standard: f64,
    /// The ratio of answers scored for marking to answers scored for validators' own tasks.
    pub extra_scoring: f64,
    /// Restarts of validators.
    pub restarts: u64,
}

impl Outcome {
    fn of(runs: &[(Case, Tally)]) -> Self {
        let sum =
            |field: fn(&Tally) -> u64| runs.iter().map(|(_, tally)| field(tally)).sum::<u64>();
        let honest_epochs = sum(|tally| tally.honest_epochs);
        let standard: f64 = runs.iter().map(|(_, tally)| tally.standard).sum();
        // `f64::max` would drop a NaN.
        let higher = |most: f64, pay: f64| if pay > most || pay.is_nan() { pay } else { most };
        Self {
            scenario: runs[0].0.scenario,
            scorer: runs[0].0.scorer,
            cheat_pay: runs.iter().map(|(_, tally)| tally.relative_pay()).fold(0.0, higher),
            honest_epochs,
            penalised: sum(|tally| tally.penalised),
            victim_penalised: sum(|tally| tally.victim_penalised),
            standard: standard / honest_epochs as f64,
            extra_scoring: sum(|tally| tally.marked_answers) as f64
                / sum(|tally| tally.own_answers) as f64,
            restarts: sum(|tally| tally.restarts),
        }
    }
}

/// The result of `ganglion-sim marking`.
#[derive(Clone, Debug, serde::Serialize)]
pub struct Report {
    /// The options of the measurement.
    pub options: Options,
    /// One outcome for each scenario and scorer.
    pub outcomes: Vec<Outcome>,
    /// The targets that were missed.
    pub missed: Vec<String>,
}

impl Report {
    pub(super) fn new(options: &Options, runs: &[(Case, Tally)]) -> Self {
        let groups =
            runs.chunk_by(|(a, _), (b, _)| (a.scenario, a.scorer) == (b.scenario, b.scorer));
        let outcomes: Vec<Outcome> = groups.map(Outcome::of).collect();
        let mut missed = Vec::new();
        for outcome in &outcomes {
            let case =
                format!("{} with the {} scorer", name(&outcome.scenario), name(&outcome.scorer));
            if ![outcome.cheat_pay, outcome.standard, outcome.extra_scoring]
                .into_iter()
                .all(f64::is_finite)
            {
                missed.push(format!("{case}: a figure is not a finite number"));
            }
            // A cartel scores all its tasks and so earns its pay. Only its victim is checked.
            if outcome.scenario == Scenario::Cartel {
                missed.extend(
                    (outcome.victim_penalised > 0)
                        .then(|| format!("{case}: the victim is penalised")),
                );
            } else if outcome.cheat_pay > PAY_MAX && !options.no_enforce {
                missed.push(format!("{case}: cheating earns more than {PAY_MAX}"));
            }
        }
        let (penalised, all) = totals(&outcomes);
        if penalised as f64 >= PENALISED_MAX * all as f64 {
            missed.push("0.1 % or more of the honest validator-epochs are penalised".into());
        }
        Self { options: options.clone(), outcomes, missed }
    }
}

fn totals(outcomes: &[Outcome]) -> (u64, u64) {
    outcomes
        .iter()
        .fold((0, 0), |sum, outcome| (sum.0 + outcome.penalised, sum.1 + outcome.honest_epochs))
}

fn name(value: &impl ValueEnum) -> String {
    value.to_possible_value().map_or_default(|value| value.get_name().to_owned())
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Options { validators, miners, tasks, warm_up, epochs, seeds, .. } = self.options;
        writeln!(
            f,
            "{validators} validators, {miners} miners, {tasks} tasks; {seeds} x {epochs} epochs after a warm-up of {warm_up}\n"
        )?;
        writeln!(
            f,
            "scenario        scorer  cheat pay  honest penalised  victim  standard  extra scoring  restarts"
        )?;
        for outcome in &self.outcomes {
            let scenario = name(&outcome.scenario);
            let scorer = name(&outcome.scorer);
            let penalised = format!("{} of {}", outcome.penalised, outcome.honest_epochs);
            let pay = outcome.cheat_pay;
            let victim = outcome.victim_penalised;
            let standard = outcome.standard;
            write!(
                f,
                "{scenario:<15} {scorer:<6} {pay:>10.2} {penalised:>17} {victim:>7} {standard:>9.2}"
            )?;
            writeln!(f, " {:>12.1} % {:>9}", 100.0 * outcome.extra_scoring, outcome.restarts)?;
        }
        let (penalised, all) = totals(&self.outcomes);
        writeln!(f, "\nCheat pay is per stake; honest validators earn 1.")?;
        writeln!(f, "{penalised} of {all} honest validator-epochs were penalised.")?;
        self.missed.iter().try_for_each(|missed| writeln!(f, "MISSED {missed}"))
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;

    #[test]
    fn a_figure_that_is_not_finite_misses_in_any_scenario_and_seed() {
        let sound = Tally {
            pay: [(10.0, 1.0), (1.0, 1.0)],
            honest_epochs: 10,
            own_answers: 4,
            ..Tally::default()
        };
        let missed = |scenario, tallies: [&Tally; 2]| {
            let case = Case { scenario, scorer: Scorer::Exact, seed: 0 };
            let runs = tallies.map(|tally| (case, tally.clone()));
            Report::new(&Options::parse_from(["marking", "--no-enforce"]), &runs).missed.len()
        };
        let unpaid = Tally { pay: [(0.0, 1.0); 2], ..sound.clone() };
        let only_cheats_paid = Tally { pay: [(0.0, 1.0), (1.0, 1.0)], ..sound.clone() };
        let no_standard = Tally { standard: f64::NAN, ..sound.clone() };
        let unscored = Tally { own_answers: 0, ..sound.clone() };
        for scenario in [Scenario::Copier, Scenario::Cartel] {
            assert_eq!(missed(scenario, [&sound, &sound]), 0);
            for broken in [&unpaid, &only_cheats_paid, &no_standard] {
                assert_eq!(missed(scenario, [broken, &sound]), 1, "{broken:?}");
                assert_eq!(missed(scenario, [&sound, broken]), 1, "{broken:?}");
            }
            assert_eq!(missed(scenario, [&unscored, &unscored]), 1);
        }
    }
}

//! Two scenarios with a new subnet's rules: validators go offline, and a cartel tries to unseat
//! one.

use std::fmt;

use ganglion_types::extensions::{CommitteeRules, RewardRules};
use serde::Serialize;

use crate::plan::seats::SeatRules;
use crate::plan::{Begin, EPOCH_MS, EPOCHS, Format, Mode, Plan, Trick, Validator, Weather};
use crate::simulation::{Event, Simulation};

/// The duration of the cartel's attack, in multiples of `absence_epochs`.
const CARTEL_PERIODS: u64 = 3;

/// The options of `ganglion-sim seats`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Epochs without a heartbeat after which a validator loses its seat
    #[arg(long, value_name = "N", default_value_t = CommitteeRules::NEW.absence_epochs)]
    #[arg(value_parser = clap::value_parser!(u32).range(8..=1_000))]
    pub absence_epochs: u32,
}

impl Default for Options {
    fn default() -> Self {
        Self { absence_epochs: CommitteeRules::NEW.absence_epochs }
    }
}

/// The results of both scenarios.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Report {
    /// Epochs without a heartbeat after which a validator loses its seat.
    pub absence_epochs: u32,
    /// The epoch in which each of four validators out of eight lost its seat.
    pub unseated_in: Vec<u64>,
    /// Epochs from the absent validators' restart until all eight had seats.
    pub returned_after: u64,
    /// Epochs for which the victim kept its seat under the cartel's attack.
    pub cartel_epochs: u64,
    /// The longest gap between two certified heartbeats of the victim, in epochs.
    pub longest_gap: u64,
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { absence_epochs, unseated_in, returned_after, cartel_epochs, longest_gap } = self;
        writeln!(f, "absence_epochs = {absence_epochs}")?;
        writeln!(
            f,
            "4 of 8 equal validators disappear in turn: removed in epochs {unseated_in:?}"
        )?;
        writeln!(f, "they return: all 8 are in the committee after {returned_after} epochs")?;
        writeln!(
            f,
            "a 30 % cartel ignores one validator's heartbeats: it stayed a member for \
             {cartel_epochs} epochs, with at most {longest_gap} between two heartbeats"
        )
    }
}

/// Runs both scenarios.
///
/// # Errors
/// The subnet halted, a seat was lost or not regained, or a checker found a violation.
pub fn measure(options: &Options) -> Result<Report, String> {
    crate::remember();
    let mut report = Report { absence_epochs: options.absence_epochs, ..Report::default() };
    departures(&mut report)?;
    cartel(&mut report)?;
    Ok(report)
}

/// Creates a fault-free simulation of equal validators, of which the last `dishonest` form a
/// cartel.
fn subnet(validators: usize, dishonest: usize, absence_epochs: u32) -> Simulation {
    let mut plan = Plan::draw_with_format(0, Mode::Bounded, EPOCHS, Some(Format::One));
    let validator = |at: usize| {
        let tricks = if at + dishonest < validators { Vec::new() } else { vec![Trick::Censor] };
        Validator { stake: 100, tricks, begins: Begin::After(0) }
    };
    plan.validators = (0..validators).map(validator).collect();
    plan.faults = [].into();
    plan.weather = Weather::FAIR;
    plan.miners = 2;
    plan.working = false;
    let mut committee = CommitteeRules::NEW;
    committee.absence_epochs = absence_epochs;
    let rules = SeatRules { committee, rewards: RewardRules::NEW, has_cartel: dishonest > 0 };
    Simulation::with_seat_rules(plan, Some(rules), false)
}

impl Simulation {
    fn members(&self) -> usize {
        let epoch = self.closing().get();
        let has_seat =
            |at: &usize| self.checkers.member_stake(epoch, self.hotkey(*at).as_bytes()) > 0;
        (0..self.plan.validators.len()).filter(has_seat).count()
    }

    /// Runs until a condition is true, for at most `2 * epochs` epoch lengths. Returns the last
    /// epoch.
    fn require(
        &mut self,
        epochs: u64,
        what: &str,
        condition: impl FnMut(&Self) -> bool,
    ) -> Result<u64, String> {
        let is_met = self.run_until(self.now + 2 * epochs * EPOCH_MS, condition);
        match self.violations().first() {
            Some(violation) => Err(violation.to_string()),
            None if is_met => Ok(self.checkers.last()),
            None => Err(format!("timed out waiting for {what}; {}", self.describe_nodes())),
        }
    }
}

fn departures(report: &mut Report) -> Result<(), String> {
    let period = u64::from(report.absence_epochs);
    let mut sim = subnet(8, 0, report.absence_epochs);
    sim.require(4, "the first epochs", |sim| sim.checkers.last() == 3)?;
    for at in (4..8).rev() {
        sim.send_away(at, u64::MAX);
        report.unseated_in.push(sim.require(period, "a removal", |sim| sim.members() == at)?);
    }
    let alone = sim.checkers.last() + 3;
    sim.require(3, "epochs of the remaining four", |sim| sim.checkers.last() == alone)?;
    sim.away.clear();
    (4..8).for_each(|at| sim.push(0, Event::Start(at)));
    report.returned_after = sim.require(10, "the return", |sim| sim.members() == 8)? - alone;
    let later = sim.checkers.last() + 3;
    sim.require(3, "epochs of all eight", |sim| sim.all_past(later, sim.now)).map(drop)
}

fn cartel(report: &mut Report) -> Result<(), String> {
    let epochs = CARTEL_PERIODS * u64::from(report.absence_epochs);
    let mut sim = subnet(10, 3, report.absence_epochs);
    let victim = sim.hotkey(0);
    let is_over = |sim: &Simulation| {
        let epoch = sim.checkers.last();
        let last_heartbeat = sim.checkers.seats.last_heartbeat(victim.as_bytes());
        report.longest_gap = report.longest_gap.max(epoch + 1 - last_heartbeat);
        epoch == epochs || sim.members() < 10
    };
    report.cartel_epochs = sim.require(epochs, "the cartel's epochs", is_over)?;
    if sim.members() < 10 {
        return Err(format!("a validator left the committee in epoch {}", report.cartel_epochs));
    }
    Ok(())
}

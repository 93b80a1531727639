//! Measures who wins heats, and how soon (`docs/TESTING.md`, "Heats").
//!
//! The production ledger executes one round in each epoch. Times are counted as if every turn used
//! its whole limit, and every entry had the largest size.

mod field;
pub mod promises;
mod scenarios;

use std::fmt;
use std::ops::RangeInclusive;

use serde::Serialize;

pub use self::scenarios::Committee;
use self::scenarios::{End, Heat, Trick};

/// What to measure.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// The validators
    #[arg(long, value_enum, default_value = "four")]
    pub committee: Committee,
    /// Heats of each scenario
    #[arg(long, value_name = "N", default_value = "200", value_parser = clap::value_parser!(u64).range(1..=10_000))]
    pub runs: u64,
    /// Run only the scenarios whose name contains this text
    #[arg(long, value_name = "TEXT", default_value = "")]
    pub only: String,
}

struct Scenario {
    name: &'static str,
    heat: Heat,
    /// The targets for the share of wins in percent, and for the median epochs of the rounds.
    wins: RangeInclusive<u64>,
    median: u64,
}

const fn scenario(name: &'static str, heat: Heat, wins: RangeInclusive<u64>) -> Scenario {
    Scenario { name, heat, wins, median: u64::MAX }
}

const fn equals(equals: usize) -> Heat {
    Heat { best: None, equals, trick: Trick::None, has_cartel: false, test_size: 0 }
}

const fn beside(accuracy: u64, count: usize) -> Heat {
    Heat { best: Some(10 * accuracy), ..equals(count) }
}

const HELPED_COPY: Heat = Heat { trick: Trick::HelpsCopy, ..beside(72, 1) };

#[rustfmt::skip]
const SCENARIOS: &[Scenario] = &[
    Scenario { median: 65, ..scenario("a lone 76", beside(76, 0), 98..=100) },
    Scenario { median: 420, ..scenario("a lone 72", beside(72, 0), 98..=100) },
    scenario("76 beside 57 equals", beside(76, 57), 98..=100),
    scenario("76 beside 249 equals", beside(76, 249), 98..=100),
    scenario("72 beside 249 equals", beside(72, 249), 95..=100),
    scenario("72 beside 249 equals, against a cartel", Heat { has_cartel: true, ..beside(72, 249) }, 80..=100),
    scenario("72 beside a copy that the leader helps", HELPED_COPY, 95..=100),
    scenario("72 beside a copy that the leader helps, against a cartel", Heat { has_cartel: true, ..HELPED_COPY }, 80..=100),
    scenario("72 beside 57 equals, in drifting tasks", Heat { trick: Trick::Drift, ..beside(72, 57) }, 95..=100),
    scenario("74 beside 57 equals, and the leader leaves", Heat { trick: Trick::Leaves, ..beside(74, 57) }, 95..=100),
    scenario("any of 57 equals", equals(57), 0..=1),
    scenario("any of 249 equals", equals(249), 0..=1),
    scenario("any of 249 equals on a set of 1,000", Heat { test_size: 1_000, ..equals(249) }, 0..=4),
];

/// The uids of a subnet, the equal entries that fill it, and the target for the longest wait.
const FLOODS: [(u16, usize, u64); 2] = [(64, 57, 4_500), (256, 249, 11_500)];

/// The figures of one scenario.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    /// Its description. Numbers such as 76 are accuracies, and the leader has 70.
    pub name: &'static str,
    /// The heats that the best entry won or, if there is none, any entry.
    pub wins: u64,
    /// The median epochs of a heat's rounds.
    pub median_epochs: u64,
    /// The most epochs of a heat, with its fetching.
    pub longest_epochs: u64,
}

/// The figures of all scenarios.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The heats of each scenario.
    pub runs: u64,
    /// One row for each scenario.
    pub rows: Vec<Row>,
    /// By the uids of a full subnet, the most epochs until a 76 leads, with the heat before its own.
    pub waits: Vec<(u16, u64)>,
    /// The targets that were missed.
    pub missed: Vec<String>,
}

/// Plays the heats of all chosen scenarios, calling `progress` with the finished and total counts.
///
/// # Errors
/// The ledger refused a cut.
pub fn measure(options: &Options, progress: impl Fn(usize, usize)) -> Result<Report, String> {
    let Options { committee, runs, ref only } = *options;
    let chosen: Vec<_> = SCENARIOS.iter().filter(|it| it.name.contains(only.as_str())).collect();
    let mut report = Report { runs, rows: Vec::new(), waits: Vec::new(), missed: Vec::new() };
    for scenario in &chosen {
        let prepared = scenario.heat.prepare(committee)?;
        let ends = (0..runs).map(|seed| scenario.heat.play(&prepared, committee, seed));
        let mut ends: Vec<End> = ends.collect::<Result<_, _>>()?;
        ends.sort_by_key(|end| end.playing);
        let row = Row {
            name: scenario.name,
            wins: ends.iter().filter(|end| end.is_won).count() as u64,
            median_epochs: ends[ends.len() / 2].playing,
            longest_epochs: ends.iter().map(|end| end.fetching + end.playing).max().unwrap_or(0),
        };

        let wins = scenario.wins.start() * runs..=scenario.wins.end() * runs;
        if !wins.contains(&(100 * row.wins)) || row.median_epochs > scenario.median {
            report.missed.push(row.name.into());
        }
        report.rows.push(row);
        progress(report.rows.len(), chosen.len());
    }

    for (uids, count, target) in FLOODS {
        let longest = |heat: Heat| {
            let mut rows = chosen.iter().zip(&report.rows);
            rows.find(|(scenario, _)| scenario.heat == heat).map(|(_, row)| row.longest_epochs)
        };
        let Some((before, own)) = longest(equals(count)).zip(longest(beside(76, count))) else {
            continue;
        };
        report.waits.push((uids, before + own));
        if before + own > target {
            report.missed.push(format!("the wait with {uids} uids"));
        }
    }
    Ok(report)
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:<58}{:>12}{:>16}{:>16}", "heat", "wins", "median epochs", "most, in all")?;
        for Row { name, wins, median_epochs, longest_epochs } in &self.rows {
            let wins = format!("{wins} of {}", self.runs);
            writeln!(f, "{name:<58}{wins:>12}{median_epochs:>16}{longest_epochs:>16}")?;
        }
        for (uids, epochs) in &self.waits {
            writeln!(f, "Behind a full subnet of {uids} uids, a 76 leads within {epochs} epochs.")?;
        }
        self.missed.iter().try_for_each(|name| writeln!(f, "MISSED: {name}"))
    }
}

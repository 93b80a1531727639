//! An attacker with 1 % of the stake and one core tries to exhaust the ledger's shared resources
//! (`docs/spec/shared.md`). The production ledger and pool run without a network or signatures.
//!
//! `ganglion-sim strangers` runs every attack on a subnet from `subnet new --public --rules 3`.
//! Each seed under rules 3 also runs one of them in a small subnet.

mod invariants;
mod subnet;
mod tables;
mod uids;
mod votes;

use std::fmt;

use clap::Args;
use ganglion_types::Rao;
use ganglion_types::extensions::Rules;
use serde::Serialize;

use crate::plan::Plan;
use crate::random::Random;
use crate::simulation::Simulation;

/// The outcome of an attack, or the promise that it broke.
type Finding = Result<String, String>;
type Attack = (&'static str, fn(&Scale) -> Finding);

/// The attacks that are short enough for a seed.
const SHORT: [Attack; 8] = [
    ("flood", uids::flood),
    ("flood-all-paid", uids::flood_when_all_are_paid),
    ("dust-validators", uids::dust_validators),
    ("accounts", tables::accounts),
    ("delegations", tables::delegations),
    ("full-pool", tables::operations),
    ("stale-approvals", votes::stale_approvals),
    ("followed-chain", votes::followed_chain),
];
const LONG: [Attack; 3] =
    [("revolving", uids::revolving), ("launch", uids::launch), ("control", uids::control)];

/// The size of a subnet under attack.
#[derive(Clone, Copy, Debug)]
struct Scale {
    seed: u64,
    epoch_ms: u64,
    uids: u16,
    /// The immunity period in epochs. Unbonding takes four times as long.
    immunity: u64,
    /// Whether the subnet begins under rules 2.
    is_revised: bool,
    is_short: bool,
}

impl Scale {
    const GUIDE: Self = Self {
        seed: 0,
        epoch_ms: 10_000,
        uids: 256,
        immunity: 4_320,
        is_revised: false,
        is_short: false,
    };

    const fn seconds(&self, epochs: u64) -> u64 {
        epochs * self.epoch_ms / 1_000
    }

    /// The hashes of one core in an epoch.
    const fn hashes(&self) -> u64 {
        self.seconds(1) * subnet::HASHES_PER_SECOND
    }
}

fn require(holds: bool, otherwise: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(otherwise()) }
}

fn units(rao: u64) -> String {
    format!("{:.4}", rao as f64 / Rao::PER_UNIT as f64)
}

/// The name of the attack that follows a plan's run, if any.
pub(crate) fn attack_of(plan: &Plan) -> Option<&'static str> {
    (plan.rules >= Rules::V3).then_some(SHORT[plan.seed as usize % SHORT.len()].0)
}

impl Simulation {
    /// Runs the plan's attack, if it has one.
    pub(crate) fn check_stranger(&mut self) {
        let Some((name, attack)) =
            SHORT.iter().find(|(name, _)| Some(*name) == attack_of(&self.plan))
        else {
            return;
        };
        let mut random = Random::new(self.plan.seed ^ 0x57a6);
        let scale = Scale {
            seed: self.plan.seed,
            uids: if random.permille(600) { 128 } else { 32 },
            immunity: random.between(20, 50),
            is_revised: random.permille(500),
            is_short: true,
            ..Scale::GUIDE
        };
        self.users.events.count("attacks of a stranger", 1);
        if let Err(facts) = attack(&scale) {
            self.checkers.report("strangers", format!("{name}: {facts}"));
        }
    }
}

/// The options of `ganglion-sim strangers`.
#[derive(Clone, Debug, Default, Args)]
pub struct Options {
    /// Run only these attacks [default: all]
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    #[arg(value_parser = clap::builder::PossibleValuesParser::new(SHORT.iter().chain(&LONG).map(|(name, _)| *name)))]
    pub attack: Vec<String>,
}

/// The outcome of one attack.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    /// The attack's name.
    pub attack: &'static str,
    /// Whether the rules kept their promises.
    pub passed: bool,
    /// What happened.
    pub outcome: String,
}

/// The outcomes of the attacks.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// One row per attack.
    pub rows: Vec<Row>,
}

/// Runs the attacks at full size, calling `progress` with the finished and total counts.
pub fn measure(options: &Options, progress: impl Fn(usize, usize)) -> Report {
    let is_chosen = |(name, _): &&Attack| {
        options.attack.is_empty() || options.attack.iter().any(|chosen| chosen == name)
    };
    let chosen: Vec<&Attack> = SHORT.iter().chain(&LONG).filter(is_chosen).collect();
    let run = |(done, (name, attack)): (usize, &&Attack)| {
        let finding = attack(&Scale::GUIDE);
        progress(done + 1, chosen.len());
        Row {
            attack: name,
            passed: finding.is_ok(),
            outcome: finding.unwrap_or_else(|broken| broken),
        }
    };
    Report { rows: chosen.iter().enumerate().map(run).collect() }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Row { attack, passed, outcome } in &self.rows {
            writeln!(f, "{attack:<16} {:<6} {outcome}", if *passed { "passed" } else { "FAILED" })?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn registrations_by_burn_do_not_keep_out_those_by_work() {
        assert_eq!(uids::revolving(&Scale::GUIDE).err(), None);
    }

    #[test]
    fn no_short_attack_succeeds_in_a_new_or_a_revised_subnet() {
        for (seed, is_revised) in [(1, false), (2, true)] {
            let scale =
                Scale { seed, uids: 32, immunity: 20, is_revised, is_short: true, ..Scale::GUIDE };
            for (name, attack) in SHORT {
                assert_eq!(attack(&scale).err(), None, "{name}");
            }
        }
    }
}

//! Deterministic simulation of a subnet: the production consensus, subnet, persistence and storage
//! code runs on in-memory clocks, network and disks with injected faults.
//!
//! ```text
//! seed ─► Plan ─► Simulation ─► Outcome: trace hash, violations, statistics
//! ```
//! A seed determines the entire run, on every machine and in every build. The invariants are
//! checked by [`checkers`], which share no code with the node. `docs/TESTING.md` describes the
//! fault model and how to replay a seed.

mod after_faults;
mod ages;
mod async_env;
mod bundles;
mod byzantine;
mod catch_up;
pub mod checkers;
mod client;
mod clock;
mod coverage;
mod delivery;
mod describe;
#[cfg(test)]
mod distant_miner;
mod entrants;
mod event_queue;
mod extras;
mod faults;
mod genesis;
mod harness;
mod host;
#[cfg(feature = "planted-bugs")]
pub mod injected;
mod joining;
pub mod lag;
pub mod leader;
mod markers;
pub mod marking;
mod net;
mod node;
mod notes;
mod operators;
mod pace;
pub mod plan;
mod random;
pub mod report;
pub mod returning;
mod routing;
pub mod scoring;
pub mod seats;
pub mod simulation;
pub mod size;
pub mod strangers;
mod tally;
mod trace;
mod tracks;
pub mod twins;
mod workers;

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::checkers::Violation;
use crate::plan::{EPOCH_MS, Mode, Plan};
use crate::report::{Contests, Counts};
use crate::simulation::Simulation;

/// The result of one simulation run.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// The hash of the run's trace.
    pub hash: [u8; 32],
    /// The violations, in order of detection.
    pub violations: Vec<Violation>,
    /// Epochs certified.
    pub epochs: u64,
    /// Whether liveness was checked after the faults stopped.
    pub demanded: bool,
    /// Whether the liveness check passed.
    pub progressed: bool,
    /// Whether Byzantine and silent stake reached a third, in which case the run proves nothing.
    pub beyond: bool,
    /// The first fork.
    pub fork: Option<Fork>,
    /// The number of mandatory items in all cuts.
    pub mandatory: u64,
    /// Counts of faults and other events.
    pub counts: Counts,
    /// Milliseconds of virtual time.
    pub time: u64,
    /// The readable trace, if it was requested.
    pub lines: Vec<String>,
}

/// Two certified cuts of one epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fork {
    /// The epoch that forked.
    pub epoch: u64,
    /// Whether some node stored both certificates as proof.
    pub proved: bool,
    /// The stake of the validators that equivocated in that epoch.
    pub named: u64,
    /// The committee's total stake.
    pub total: u64,
}

/// The maximum duration of the fault phase, in epoch lengths.
const FAULT_EPOCHS: u64 = 45;
/// The duration of an attack above the fault bound, in epoch lengths. An attack that has not forked
/// the subnet by then never will.
const ATTACK_EPOCHS: u64 = 15;
/// The number of a plan's epochs that are reserved for the fault-free phase.
const FAULT_FREE_EPOCHS: u64 = 5;
/// Epoch lengths within which every honest node must advance once the faults have stopped.
const PROGRESS_WITHIN: u64 = 2;
/// Epoch lengths allowed for joining from a snapshot. Each Byzantine peer may cost a timeout before
/// the next peer is tried.
const JOIN_WITHIN: u64 = 10;

/// Runs a plan to its end. A panic in a node or in the simulator is reported as a violation.
#[must_use]
pub fn run(plan: Plan, with_lines: bool) -> Outcome {
    run_counting(plan, with_lines, &mut Contests::default())
}

fn run_counting(plan: Plan, with_lines: bool, contests: &mut Contests) -> Outcome {
    let outcome = catch_unwind(AssertUnwindSafe(|| run_to_end(plan, with_lines, contests)));
    outcome.unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        let text = text.or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string));
        let facts = text.unwrap_or_default();
        Outcome { violations: vec![Violation { checker: "panic", facts }], ..Outcome::default() }
    })
}

fn run_to_end(plan: Plan, with_lines: bool, contests: &mut Contests) -> Outcome {
    let mut sim = Simulation::new(plan, with_lines);
    let goal = sim.plan.epochs;
    let began = sim.now;
    let fault_epochs = if sim.plan.mode == Mode::Bounded { FAULT_EPOCHS } else { ATTACK_EPOCHS };
    let limit = sim.now + fault_epochs * EPOCH_MS;
    let enough = |sim: &Simulation| {
        let forked = sim.checkers.forked().is_some();
        sim.checkers.last() + FAULT_FREE_EPOCHS >= goal || forked || sim.exceeds_fault_bound()
    };
    sim.run_until(limit, enough);
    let needs_liveness =
        sim.plan.mode == Mode::Bounded && !sim.exceeds_fault_bound() && sim.violations().is_empty();
    let progressed = if needs_liveness { check_liveness(&mut sim, goal) } else { None };
    if progressed == Some(true) {
        sim.check_seats_regained();
        // These two build subnets of their own, which have no tracks.
        if !sim.plan.has_tracks() {
            sim.check_stranger();
            sim.check_ages();
        }
        if sim.violations().is_empty() {
            sim.run_epilogue();
        }
    }
    // If lost votes made a third of the stake faulty, a fork proves nothing.
    let forked = if sim.checkers.only.is_none() { sim.checkers.forked() } else { None };
    let fork = forked.map(|epoch| check_accountability(&mut sim, epoch));
    contests.add(&sim.checkers.contest.events);
    contests.add(&sim.checkers.supplied.events);
    contests.add(&sim.users.events);
    contests.count("eras closed", sim.checkers.eras.closed.len());
    if sim.seat_rules.is_some() {
        contests.add(&sim.checkers.seats.events);
        contests.count("runs with seat rules", 1);
    }
    contests.add(&sim.checkers.scores.events);
    contests.add(&sim.checkers.marking.events);
    if sim.markers.is_some() {
        contests.count("runs with marking", 1);
    }
    if let Some(contest) = sim.contest {
        contests.count(contest.feature.runs(), 1);
    }
    Outcome { fork, ..finish(sim, began, progressed) }
}

/// Checks accountability after a fork. Once the partition heals, a node must store both
/// certificates, and equivocators with more than 1/3 of the stake must be identifiable.
fn check_accountability(sim: &mut Simulation, epoch: u64) -> Fork {
    sim.stop_faults();
    let until = sim.now + 3 * EPOCH_MS;
    // The proof may be of a later epoch, if both sides kept certifying.
    let proved = sim.run_until(until, |sim| sim.proved.range(epoch..).next().is_some());
    let (named, total) = sim.checkers.equivocating_stake(epoch);
    let accounted = match sim.plan.mode {
        Mode::Bounded => true,
        Mode::Equivocators => proved && checkers::is_third(named, total),
        // Ignoring a lock needs no double signature, so the fork is provable but its culprits are
        // not.
        Mode::Amnesia => proved && named == 0,
    };
    if !accounted {
        let facts =
            format!("fork of epoch {epoch}: proved {proved}, implicated stake {named} of {total}");
        sim.checkers.report("accountability", facts);
    }
    Fork { epoch, proved, named, total }
}

/// Stops the faults and checks liveness until epoch `goal`. Returns whether the check passed, or
/// `None` if operations still in flight raised the Byzantine stake to a third.
fn check_liveness(sim: &mut Simulation, mut goal: u64) -> Option<bool> {
    sim.stop_faults();
    sim.check_jumps();
    // Allow for clocks that run up to 5 % slow.
    let within = PROGRESS_WITHIN * EPOCH_MS * 21 / 20;
    let mut to_join = sim.now + JOIN_WITHIN * EPOCH_MS;
    let mut base = sim.checkers.last();
    let mut is_fair = false;
    loop {
        let since = sim.now;
        let settled = |sim: &Simulation| sim.all_past(base, since) || sim.exceeds_fault_bound();
        let advanced = sim.run_until(since + within, settled);
        if !sim.violations().is_empty() {
            return Some(false);
        }
        if sim.exceeds_fault_bound() {
            return None;
        }
        // A disk fault strikes at a later write, so the last fault may have come only now.
        if !advanced && sim.disk_failed_at > since {
            sim.check_jumps();
            to_join = sim.now + JOIN_WITHIN * EPOCH_MS;
            continue;
        }
        if !advanced {
            let facts = sim.describe_nodes();
            sim.checkers.report("liveness", format!("no epoch after {base} in time: {facts}"));
            return Some(false);
        }
        if !is_fair {
            is_fair = true;
            sim.checkers.mark_fault_free();
            goal = goal.max(sim.crash_before_reveal().unwrap_or(0));
        }
        base = sim.checkers.last();
        if base < goal.max(sim.checkers.due()) {
            continue;
        }
        if sim.all_joined() {
            return Some(true);
        }
        if sim.now > to_join {
            let facts = sim.describe_nodes();
            sim.checkers.report("liveness", format!("a node did not join in time: {facts}"));
            return Some(false);
        }
    }
}

fn finish(mut sim: Simulation, began: u64, progressed: Option<bool>) -> Outcome {
    if sim.checkers.safety {
        (0..sim.nodes.len()).for_each(|at| sim.check_store(at));
    }
    sim.count();
    Outcome {
        hash: sim.trace.hash(),
        violations: sim.violations().to_vec(),
        epochs: sim.checkers.last(),
        demanded: progressed.is_some(),
        progressed: progressed == Some(true),
        beyond: sim.exceeds_fault_bound(),
        fork: None,
        mandatory: sim.checkers.mandatory(),
        time: sim.now - began,
        counts: sim.counts,
        lines: sim.trace.take_lines(),
    }
}

/// Enables the signature cache on this thread; see [`ganglion_types::memo`].
pub fn remember() {
    ganglion_types::memo::begin();
}

/// Runs a plan twice, and adds the first run's event counts to `contests`. Returns the plan, the
/// first outcome, and whether both traces are equal.
#[must_use]
pub fn run_twice(plan: Plan, contests: &mut Contests) -> (Plan, Outcome, bool) {
    let first = run_once(plan.clone(), contests);
    let second = run(plan.clone(), false);
    let same = first.hash == second.hash;
    (plan, first, same)
}

/// Runs a plan once, and adds its event counts to `contests`.
#[must_use]
pub fn run_once(plan: Plan, contests: &mut Contests) -> Outcome {
    ganglion_types::memo::forget();
    run_counting(plan, false, contests)
}

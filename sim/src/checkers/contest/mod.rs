//! Checkers of the optional rules (`docs/spec/{competitions,links,seats,serving}.md`).
//!
//! Each one compares the state before an epoch, its cut, its result and the state after it. Streaks
//! and tallies are recomputed from the previous state in every epoch, so they hold for the whole run.

mod comparisons;
mod count;
mod events;
mod heats;
mod leader;
mod links;
mod monotone;
mod pay;
mod pruning;
mod queue;
mod ranking;
mod records;
mod revisions;
mod sequential;
mod serving;
mod staking;
mod step;
#[cfg(test)]
mod tests;
mod tracks;
mod trials;

use self::step::{Step, View};
use super::Key;
use super::ledger::Rows;
use crate::host::Committed;
use crate::report::Contests;

/// The result of a check. The error describes the violation.
type Check = Result<(), String>;
type Checker = fn(&Step) -> Check;

/// The checkers that see one track at a time.
const OF_TRACKS: [(&str, Checker); 4] = [
    ("leader", leader::check),
    ("trials", trials::check),
    ("queue", queue::check),
    ("heats", heats::seats),
];

const CHECKERS: [(&str, Checker); 10] = [
    ("tracks", tracks::check),
    ("pay", pay::check),
    ("pruning", pruning::check_ranks),
    ("pruning", pruning::check),
    ("records", records::check),
    ("links", links::check),
    ("serving", serving::check),
    ("admission", staking::admission),
    ("restaking", staking::restaking),
    ("revisions", revisions::check),
];

fn require(condition: bool, facts: impl FnOnce() -> String) -> Check {
    if condition { Ok(()) } else { Err(facts()) }
}

/// The state after the last checked epoch, and the event counts for the report.
#[derive(Debug)]
pub(crate) struct Contest {
    subnet: Key,
    epoch: u64,
    view: View,
    pub(crate) events: Contests,
}

impl Contest {
    pub(crate) fn new(subnet: Key, genesis: &Rows) -> Self {
        Self { subnet, epoch: 0, view: View::of(genesis), events: Contests::default() }
    }

    /// Checks an epoch against the state `rows` after it. Returns each violation with its checker's
    /// name.
    pub(crate) fn committed(
        &mut self,
        committed: &Committed,
        rows: &Rows,
        score_power: u32,
    ) -> Vec<(&'static str, String)> {
        if committed.epoch != self.epoch + 1 {
            return Vec::new();
        }
        self.epoch = committed.epoch;
        let before = std::mem::replace(&mut self.view, View::of(rows));
        if before.rules.extensions.is_none() && self.view.is_plain() {
            return Vec::new();
        }
        let step = Step::new(before, committed, self.view.clone(), score_power);
        events::count(&step, &mut self.events);
        let forged = links::check_statements(&step, &self.subnet).err();
        forged.map(|facts| ("links", facts)).into_iter().chain(violations(&step)).collect()
    }
}

fn violations(step: &Step) -> Vec<(&'static str, String)> {
    let mut found = Vec::new();
    for (name, check) in CHECKERS {
        found.extend(
            check(step).err().map(|facts| (name, format!("epoch {}: {facts}", step.epoch))),
        );
    }

    for step in step.by_track() {
        let place = format!("epoch {}, track {}", step.epoch, step.track);
        for (name, check) in OF_TRACKS {
            found.extend(check(&step).err().map(|facts| (name, format!("{place}: {facts}"))));
        }
    }
    found
}

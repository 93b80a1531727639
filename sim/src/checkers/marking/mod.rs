//! Checkers of cross-marking (`docs/spec/marking.md`).
//!
//! From the state before an epoch and the items of its cut, they compute the weights, the marking
//! table, the assessments and the pay, and compare them with what was stored. With tracks they
//! also run without marking, because each track's pay follows from the weights.
//!
//! | checker | invariant |
//! |---|---|
//! | `sheets` | sheets are admissible, and give the stored averages and weights |
//! | `marks` | an honest validator marks its sample and nothing else, and keeps its seed until the answers are final |
//! | `comparisons` | completions and the sums of pairs follow from the sheets |
//! | `factors` | statuses and factors follow from the sums, and less than a third of the stake lowers no honest factor |
//! | `dividends` | factors move pay among validators only, and in the right amounts |

mod comparisons;
mod dividends;
mod factors;
mod marks;
mod medians;
mod outages;
mod owed;
mod sheets;
#[cfg(test)]
mod tests;
mod view;

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto;
use prost::Message as _;

use self::marks::{Assignments, Seeds};
use self::sheets::Revealed;
pub(super) use self::sheets::{contestant_scores, is_evaluation, weights};
use self::view::{Record, View, decode};
use super::Key;
use super::ledger::Rows;
use crate::host::Committed;
use crate::report::Contests;

/// The fixed-point value of 1.
const WHOLE: u64 = 65_535;

/// The result of a check. The error describes the violation.
type Check = Result<(), String>;

fn require(condition: bool, facts: impl FnOnce() -> String) -> Check {
    if condition { Ok(()) } else { Err(facts()) }
}

/// The working state while one epoch is recomputed.
#[derive(Debug)]
struct Step<'a> {
    epoch: u64,
    task: &'a proto::Task,
    before: &'a View,
    after: &'a View,
    /// The intermediate state, updated by each step of the computation.
    now: View,
    items: Vec<proto::Item>,
    header: proto::ResultHeader,
    results: BTreeMap<u32, proto::ResultRow>,
    /// The uids of honest hotkeys.
    honest: BTreeSet<u32>,
    /// The sheets that were applied, in order, each with its validator.
    revealed: Vec<(u32, Revealed)>,
    /// Uids whose dividend counts as 0.
    forfeits: BTreeSet<u32>,
    events: &'a mut Contests,
}

/// The state after the last checked epoch, and the event counts for the report.
#[derive(Debug)]
pub(crate) struct Marking {
    /// The manifest's `[task]` table, which is not part of the ledger's rows.
    pub(crate) task: proto::Task,
    epoch: u64,
    view: View,
    assignments: Assignments,
    pub(crate) seeds: Seeds,
    /// The last epoch as [`Self::adjusted`] returns it, if that differs.
    adjusted: Option<Committed>,
    pub(crate) events: Contests,
}

impl Marking {
    pub(crate) fn new(genesis: &Rows) -> Self {
        Self {
            task: proto::Task::default(),
            epoch: 0,
            view: View::of(genesis),
            assignments: Assignments::default(),
            seeds: Seeds::default(),
            adjusted: None,
            events: Contests::default(),
        }
    }

    /// Checks an epoch against the state `rows` after it. Returns the first violation with its
    /// checker's name.
    pub(super) fn committed(
        &mut self,
        committed: &Committed,
        rows: &Rows,
        honest: &BTreeSet<Key>,
    ) -> Option<(&'static str, String)> {
        if committed.epoch != self.epoch + 1 {
            return None;
        }
        self.epoch = committed.epoch;
        self.adjusted = None;
        let before = std::mem::replace(&mut self.view, View::of(rows));
        let was = before.marking().is_some();
        let is = self.view.marking().is_some();
        if was != is {
            self.events.count(if is { "marking switched on" } else { "marking switched off" }, 1);
        } else if is && before.rules.marking != self.view.rules.marking {
            self.events.count("marking revised", 1);
        }
        if before.rules.marking.is_none() && !before.layout.has_tracks() {
            return None;
        }
        self.assignments.note(committed, &before);
        let results = committed.results.iter().map(|bytes| decode::<proto::ResultRow>(bytes));
        let is_honest = |uid: &u32| honest.contains(before.participants[uid].hotkey.as_slice());
        let mut step = Step {
            epoch: self.epoch,
            task: &self.task,
            before: &before,
            after: &self.view,
            now: before.clone(),
            items: committed.items.iter().map(|bytes| decode(bytes)).collect(),
            header: decode(&committed.header),
            results: results.map(|row| (row.uid, row)).collect(),
            honest: before.participants.keys().copied().filter(is_honest).collect(),
            revealed: Vec::new(),
            forfeits: BTreeSet::new(),
            events: &mut self.events,
        };
        if let Err((checker, facts)) = step.check(&mut self.assignments) {
            return Some((checker, format!("epoch {}: {facts}", self.epoch)));
        }

        let mut adjusted = dividends::with_factors(&step);
        if before.layout.has_tracks() {
            let rows = adjusted.get_or_insert_with(|| step.results.values().cloned().collect());
            medians::within_tracks(&mut step, rows);
        }
        self.adjusted = adjusted.map(|rows| {
            let results = rows.iter().map(|row| row.encode_to_vec()).collect();
            Committed { results, ..committed.clone() }
        });
        None
    }

    /// Returns the epoch that was just checked as `pay` and `leader` need it: with the factors
    /// applied to its dividends, and with consensus and incentives taken within tracks.
    pub(super) fn adjusted<'a>(&'a self, committed: &'a Committed) -> &'a Committed {
        self.adjusted
            .as_ref()
            .filter(|adjusted| adjusted.epoch == committed.epoch)
            .unwrap_or(committed)
    }
}

impl Step<'_> {
    /// Runs all checks, in the ledger's order of execution.
    fn check(&mut self, assignments: &mut Assignments) -> Result<(), (&'static str, String)> {
        let by = |checker| move |facts| (checker, facts);
        sheets::execute(self).map_err(by("sheets"))?;
        assignments.check(self).map_err(by("marks"))?;
        comparisons::execute(self, assignments);
        sheets::check_weights(self).map_err(by("sheets"))?;
        self.check_records()?;
        outages::check(self).map_err(by("sheets"))?;
        factors::check(self).map_err(by("factors"))?;
        factors::check_honest(self, assignments).map_err(by("factors"))?;
        dividends::check(self).map_err(by("dividends"))
    }

    /// Returns whether the same participant holds a uid before and after the epoch, and has not
    /// switched tracks.
    fn stays(&self, uid: u32) -> bool {
        let since =
            |view: &View| view.participants.get(&uid).map(|participant| participant.registered_at);
        since(self.before).is_some()
            && since(self.before) == since(self.after)
            && self.after.layout.placed_at(uid) < self.epoch
    }

    /// Compares the stored marking table with the computed one, ignoring uids vacated later in the
    /// epoch.
    fn check_records(&self) -> Result<(), (&'static str, String)> {
        let mut expected = self.now.clone();
        for uid in self.now.participants.keys().filter(|uid| !self.stays(**uid)) {
            expected.forget(*uid);
        }
        let expected = &expected.records;
        let stored = &self.after.records;
        let mut uids = expected.keys().chain(stored.keys());
        let Some(uid) = uids.find(|uid| expected.get(uid) != stored.get(uid)) else {
            return Ok(());
        };
        let expected = expected.get(uid);
        let stored = stored.get(uid);
        let averages = |record: Option<&Record>| record.cloned().unwrap_or_default().averages;
        let checker = if averages(expected) == averages(stored) { "comparisons" } else { "sheets" };
        Err((checker, format!("uid {uid} has {stored:?}, not {expected:?}")))
    }
}

//! Compares the marks in one epoch's sheets with their authors' lines.

use std::collections::BTreeMap;

use ganglion_types::extensions::Rules;
use ganglion_types::marking::{Lines, Sample, Selection, TOP_SCORE};
use ganglion_types::{CutId, Digest, Epoch, Sheet, TrackId, Uid, inject, seed};

use super::super::state::State;
use super::distance::{Cell, Distances};
use super::importance::Importance;
use super::owed::whole_tasks;
use super::{ONE, PairSums, fraction, total};

/// A pair's sums decay by `1 / PAIR_DECAY_DIVISOR` in each comparison.
const PAIR_DECAY_DIVISOR: u64 = 16;
/// In each epoch, completion moves `1 / COMPLETION_DECAY_DIVISOR` of the way to the epoch's value.
const COMPLETION_DECAY_DIVISOR: u64 = 64;

/// A sheet of the epoch before the one being closed, with the rest of its reveal.
#[derive(Debug)]
pub(in crate::ledger) struct Revealed {
    pub(in crate::ledger) sheet: Sheet,
    /// The element of the validator's task-seed chain for the sheet's epoch.
    pub(in crate::ledger) element: Digest,
    /// The parameter `marks` in the sheet's epoch.
    pub(in crate::ledger) marks: u16,
}

/// Updates completions and pair sums in `state`. `before` is the state after the sheets' epoch.
pub(in crate::ledger) fn compare(
    state: &mut State,
    before: &State,
    sheets: &BTreeMap<Uid, Revealed>,
) {
    let Some(previous) = before.chain.recent_cuts.first() else { return };
    let own_lines = |uid: &Uid| sheets.get(uid)?.sheet.own.as_ref();
    let active: Vec<(Uid, u64)> = state.active_members().collect();

    // An epoch counts only if over half of the active stake has scored a round.
    let scoring = active.iter().filter(|(uid, _)| own_lines(uid).is_some());
    let all_stake = total(active.iter().map(|(_, stake)| *stake));
    if total(scoring.map(|(_, stake)| *stake)).saturating_mul(2) <= all_stake {
        return;
    }

    let epoch = state.next_epoch();
    let batch_size = state.manifest.task.batch_size;
    let owed = if state.rules() >= Rules::V4 { whole_tasks(state) } else { BTreeMap::new() };
    for (uid, _) in &active {
        let present = own_lines(uid).map_or(0, |own| match owed.get(uid) {
            Some(owed) => (0..*owed).filter_map(|task| own.get(task)).count(),
            None => own.present(),
        });
        let due = owed.get(uid).map_or(batch_size.into(), |due| u128::try_from(*due).unwrap_or(0));
        let share = fraction(present.try_into().unwrap_or(0), due).unwrap_or(ONE);
        let share = if sheets.contains_key(uid) { share } else { 0 };

        let record = state.marking.entry(*uid).or_default();
        record.completion = update_average(record.completion, share);
        if record.since == Epoch::GENESIS {
            record.since = epoch;
        }
    }

    let mut importance = Importance::of(before);
    for track in unscored_tracks(before, sheets, &active) {
        inject!(Bug::TrackVoidUncovered, continue);
        importance.leave_out(before.track(track).miners());
    }
    let unclaimed = state.hyperparameters().extensions.excuse_unanswered.then(|| {
        sheets.keys().map(|uid| (*uid, importance.unclaimed(state.weights(*uid)))).collect()
    });
    let comparison = Comparison { previous, rules: state.rules(), importance, unclaimed, owed };

    for (marker, marking) in sheets {
        let sample = Sample::new(previous, &marking.element);
        for selection in before.select_marks(*marker, &sample, marking.marks) {
            let Some(author) = sheets.get(&selection.author) else { continue };
            let Some(added) = comparison.sums(author, *marker, &marking.sheet, &selection) else {
                continue;
            };
            let pairs = &mut state.marking.entry(selection.author).or_default().pairs;
            pairs.entry(*marker).or_default().decay_and_add(&added);
        }
    }
}

/// The tracks that at least half of the stake with scores has left out. Their miners are still paid
/// for a while, and must not lower anyone's coverage by staying away.
fn unscored_tracks(
    state: &State,
    sheets: &BTreeMap<Uid, Revealed>,
    active: &[(Uid, u64)],
) -> Vec<TrackId> {
    let void = active.iter().filter_map(|(uid, stake)| {
        let sheet = &sheets.get(uid)?.sheet;
        sheet.own.is_some().then(|| (state.void_tracks(sheet, state.epoch()), *stake))
    });
    let void: Vec<_> = void.collect();
    let all = total(void.iter().map(|(_, stake)| *stake));

    let mut tracks = state.active_track_ids();
    tracks.retain(|track| {
        let without = void.iter().filter(|(tracks, _)| tracks.contains(track));
        total(without.map(|(_, stake)| *stake)).saturating_mul(2) >= all
    });
    tracks
}

/// Moves the completion `average` one step towards `share`. The step is rounded up, so that the
/// average eventually reaches a constant share.
fn update_average(average: u16, share: u16) -> u16 {
    let step = u64::from(average.abs_diff(share)).div_ceil(COMPLETION_DECAY_DIVISOR);
    let step = u16::try_from(step).unwrap_or(0);
    if share > average { average.saturating_add(step) } else { average.saturating_sub(step) }
}

impl PairSums {
    fn decay_and_add(&mut self, added: &Self) {
        let due = decayed(self.due).saturating_add(added.due);
        *self = Self {
            due,
            done: decayed(self.done).saturating_add(added.done).min(due),
            all: self.all.decayed_plus(added.all),
            majority: added.majority.map(|it| self.majority.unwrap_or_default().decayed_plus(it)),
        };
    }
}

impl Distances {
    fn decayed_plus(self, added: Self) -> Self {
        Self {
            miss: decayed(self.miss).saturating_add(added.miss),
            chance: decayed(self.chance).saturating_add(added.chance),
        }
    }
}

fn decayed(sum: u64) -> u64 {
    sum.saturating_sub(sum.div_ceil(PAIR_DECAY_DIVISOR))
}

/// Lines of scores, and the miner of each of their columns.
#[derive(Clone, Copy)]
struct ScoreTable<'a> {
    miners: &'a [Uid],
    lines: &'a Lines,
}

/// A miner whose answers the author and the marker both scored.
struct Column {
    in_author: usize,
    in_marker: usize,
    importance: u64,
}

/// The coverage that the author and the marker are excused from if they have no score for a miner.
struct Excuse {
    /// The miner's column in the author's sheet and in the marker's.
    columns: [Option<usize>; 2],
    /// The part of the miner's importance that the author, and the marker, need not cover.
    unclaimed: [u64; 2],
}

struct Comparison<'a> {
    /// The cut before the sheets' epoch.
    previous: &'a CutId,
    rules: Rules,
    importance: Importance,
    /// With `excuse_unanswered`, [`Importance::unclaimed`] of each validator that has a sheet.
    unclaimed: Option<BTreeMap<Uid, Vec<u64>>>,
    /// Under `rules = 4`, the tasks that miners owe each validator below the median stake.
    owed: BTreeMap<Uid, usize>,
}

fn score(line: &[u8], column: usize) -> Option<i16> {
    line.get(column).filter(|score| **score <= TOP_SCORE).map(|score| i16::from(*score))
}

impl Comparison<'_> {
    /// The amounts that one selection of tasks adds to the sums of its author and marker; `None` if
    /// the author has no lines to compare.
    fn sums(
        &self,
        author: &Revealed,
        marker_uid: Uid,
        marker: &Sheet,
        selection: &Selection,
    ) -> Option<PairSums> {
        let owed = self.owed.get(&selection.author);
        let own = author.sheet.own.as_ref().filter(|own| own.present() >= 2 || owed.is_some())?;
        // A small author may have only one score of a miner. The marker has scored other tasks.
        let spare = if owed.is_some() { marker.own.as_ref() } else { None };

        let seed = seed::task_seed(self.previous, &author.element);
        let marks = marker.marks.iter().find(|marks| marks.author == selection.author);
        let marks = marks.filter(|marks| marks.seed == seed).map(|marks| &marks.lines);
        let columns = marks.map_or_default(|marks| {
            self.columns(
                ScoreTable { miners: &author.sheet.miners, lines: own },
                ScoreTable { miners: &marker.miners, lines: marks },
            )
        });

        let excuses = self.excuses([(selection.author, &author.sheet), (marker_uid, marker)]);
        let lines: Vec<Option<&[u8]>> = (0..own.iter().len()).map(|task| own.get(task)).collect();
        // A miner that answers every other task must still be compared.
        let reach = if self.unclaimed.is_some() { lines.len() } else { 1 };
        let mut sums = PairSums { due: 0, done: 0, ..PairSums::default() };
        let mut compared = Vec::new();

        for (position, task) in selection.tasks.iter().enumerate() {
            let Some(line) = own.get(*task) else { continue };
            // Beyond the owed tasks, one miner with spare time would decide the coverage.
            if owed.is_some_and(|owed| task >= owed) {
                continue;
            }
            sums.due = sums.due.saturating_add(ONE.into());
            let Some(mark) = marks.and_then(|marks| marks.get(position)) else { continue };

            let others = lines.iter().skip(task.saturating_add(1)).chain(lines.iter().take(*task));
            let next: Vec<&[u8]> = others.flatten().copied().take(reach).collect();
            let cells = cells(&columns, [line, mark], &next, spare);
            let covered = total(cells.iter().map(|cell| cell.importance));
            let done = self.coverage_credit(covered, excused(&excuses, [line, mark]));
            sums.done = sums.done.saturating_add(done);
            compared.push(cells);
        }

        sums.all = Distances::of_all(&compared);
        sums.majority = (self.rules >= Rules::V6).then(|| Distances::of_majority(&compared));
        (sums.due > 0).then_some(sums)
    }

    /// The miners that are in both sheets with equal answer tags. A miner whose tags differ gave
    /// the author and the marker different answers.
    fn columns(&self, author: ScoreTable<'_>, marker: ScoreTable<'_>) -> Vec<Column> {
        let tagged = author.miners.iter().zip(&author.lines.tags).enumerate();
        tagged
            .filter_map(|(in_author, (uid, tag))| {
                let in_marker = marker.miners.binary_search(uid).ok()?;
                let importance = *self.importance.by_miner.get(uid)?;
                let column = Column { in_author, in_marker, importance };
                (marker.lines.tags.get(in_marker) == Some(tag)).then_some(column)
            })
            .collect()
    }

    fn excuses(&self, pair: [(Uid, &Sheet); 2]) -> Vec<Excuse> {
        let unclaimed = pair.map(|(uid, _)| self.unclaimed.as_ref()?.get(&uid));
        let [Some(by_author), Some(by_marker)] = unclaimed else { return Vec::new() };
        let miners = self.importance.by_miner.keys().zip(by_author.iter().zip(by_marker));
        let excuses = miners.map(|(miner, (author, marker))| Excuse {
            columns: pair.map(|(_, sheet)| sheet.miners.binary_search(miner).ok()),
            unclaimed: [*author, *marker],
        });
        excuses.collect()
    }

    /// The coverage credit for one mark, in units of 1/65535. Covering two thirds of the expected
    /// importance earns full credit, because honest validators lose some answers. With
    /// `excuse_unanswered`, a mark that covers more makes up for one that covers less.
    fn coverage_credit(&self, covered: u128, excused: u128) -> u64 {
        let expected = self.importance.total.saturating_sub(excused);
        let done = covered.saturating_mul(3).saturating_mul(ONE.into());
        let done = done.checked_div(expected.saturating_mul(2)).unwrap_or(0);
        let maximum = if self.unclaimed.is_some() { u64::MAX } else { ONE.into() };
        u64::try_from(done).unwrap_or(u64::MAX).min(maximum)
    }
}

/// The importance that a mark need not cover, given the author's line and the mark.
fn excused(excuses: &[Excuse], lines: [&[u8]; 2]) -> u128 {
    total(excuses.iter().map(|excuse| {
        let sides = lines.into_iter().zip(excuse.columns).zip(excuse.unclaimed);
        let unscored = sides.filter(|((line, at), _)| at.and_then(|at| score(line, at)).is_none());
        unscored.map(|(_, unclaimed)| unclaimed).max().unwrap_or(0)
    }))
}

/// Compares a mark with the author's line of its task, and with each miner's first score in the `next`
/// lines, or else in the marker's `spare` ones.
fn cells(
    columns: &[Column],
    [line, mark]: [&[u8]; 2],
    next: &[&[u8]],
    spare: Option<&Lines>,
) -> Vec<Cell> {
    let cell = |&Column { in_author, in_marker, importance }: &Column| {
        let mark = score(mark, in_marker)?;
        let miss = score(line, in_author)?.saturating_sub(mark);
        let next = next.iter().find_map(|next| score(next, in_author));
        let next = next.or_else(|| spare?.iter().find_map(|line| score(line, in_marker)))?;
        Some(Cell { miner: in_author, importance, miss, chance: next.saturating_sub(mark) })
    };
    columns.iter().filter_map(cell).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn completion_reaches_a_constant_share() {
        assert_eq!(update_average(ONE, 0), 64_511);
        for share in [0, 30_000, ONE] {
            assert_eq!((0..1_000).fold(40_000, |average, _| update_average(average, share)), share);
        }
    }
}

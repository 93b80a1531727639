//! Compares the marks in one epoch's sheets with their authors' lines.

use std::collections::BTreeMap;

use ganglion_types::marking::{Lines, NO_SCORE, Sample, Selection};
use ganglion_types::{CutId, Digest, Epoch, Role, Sheet, Uid, seed};

use super::super::state::State;
use super::{PairSums, WHOLE, fraction, total};

/// A pair's sums lose this fraction, as a divisor, whenever they are compared.
const PAIR_MEMORY: u64 = 16;
/// Completion moves by this fraction, as a divisor, in each epoch.
const COMPLETION_MEMORY: u64 = 64;
/// Units of `miss` and `chance` in one score step, so that small sums decay evenly.
const DISTANCE_UNIT: u64 = 256;
/// The largest common offset of two lines that is forgiven, in score steps: 0.1.
const OFFSET_MAX: i16 = 25;

/// A sheet of the epoch before the one being closed, with the rest of its reveal.
#[derive(Debug)]
pub(in crate::ledger) struct Revealed {
    pub(in crate::ledger) sheet: Sheet,
    /// The validator's chain element.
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
    let scoring = active.iter().filter(|(uid, _)| own_lines(uid).is_some());
    let all_stake = total(active.iter().map(|(_, stake)| *stake));
    if total(scoring.map(|(_, stake)| *stake)).saturating_mul(2) <= all_stake {
        return;
    }
    let (epoch, batch_size) = (state.next_epoch(), state.manifest.task.batch_size);
    for (uid, _) in &active {
        let present = own_lines(uid).map_or(0, Lines::present);
        let share = fraction(present.try_into().unwrap_or(0), batch_size.into()).unwrap_or(0);
        let record = state.marking.entry(*uid).or_default();
        record.completion = moved(record.completion, share);
        if record.since == Epoch::GENESIS {
            record.since = epoch;
        }
    }
    let round = Round { previous, importance: Importance::of(before) };
    for (marker, marking) in sheets {
        let sample = Sample::new(previous, &marking.element);
        for selection in before.select_marks(*marker, &sample, marking.marks) {
            let Some(author) = sheets.get(&selection.author) else { continue };
            let Some(added) = round.sums(author, &marking.sheet, &selection) else { continue };
            let pairs = &mut state.marking.entry(selection.author).or_default().pairs;
            pairs.entry(*marker).or_default().decay_and_add(&added);
        }
    }
}

/// Rounds the step up, so that the average reaches a constant share.
fn moved(average: u16, share: u16) -> u16 {
    let step = u64::from(average.abs_diff(share)).div_ceil(COMPLETION_MEMORY);
    let step = u16::try_from(step).unwrap_or(0);
    if share > average { average.saturating_add(step) } else { average.saturating_sub(step) }
}

impl PairSums {
    fn decay_and_add(&mut self, added: &Self) {
        let next = |sum: u64, added: u64| {
            sum.saturating_sub(sum.div_ceil(PAIR_MEMORY)).saturating_add(added)
        };
        *self = Self {
            due: next(self.due, added.due),
            done: next(self.done, added.done),
            miss: next(self.miss, added.miss),
            chance: next(self.chance, added.chance),
        };
    }
}

/// How much each miner counts for coverage: its last payment, or 1 if no miner was paid.
struct Importance {
    by_miner: BTreeMap<Uid, u64>,
    total: u128,
}

impl Importance {
    fn of(state: &State) -> Self {
        let miners = || state.participants().filter(|(_, one)| one.role == Role::Miner);
        let is_paid = miners().any(|(uid, _)| state.merit(uid) > 0);
        let by_miner: BTreeMap<Uid, u64> =
            miners().map(|(uid, _)| (uid, if is_paid { state.merit(uid) } else { 1 })).collect();
        Self { total: total(by_miner.values().copied()), by_miner }
    }
}

/// A miner whose answers the author and the marker both scored.
struct Column {
    in_author: usize,
    in_marker: usize,
    importance: u64,
}

struct Round<'a> {
    /// The cut before the sheets' epoch.
    previous: &'a CutId,
    importance: Importance,
}

impl Round<'_> {
    /// What one selection adds to its pair; `None` if the author has no lines to compare.
    fn sums(&self, author: &Revealed, marker: &Sheet, selection: &Selection) -> Option<PairSums> {
        let own = author.sheet.own.as_ref().filter(|own| own.present() >= 2)?;
        let seed = seed::task_seed(self.previous, &author.element);
        let marks = marker.marks.iter().find(|marks| marks.author == selection.author);
        let marks = marks.filter(|marks| marks.seed == seed).map(|marks| &marks.lines);
        let columns = marks.map_or_else(Vec::new, |marks| {
            self.columns((&author.sheet.miners, own), (&marker.miners, marks))
        });
        let mut sums = PairSums { due: 0, done: 0, miss: 0, chance: 0 };
        for (position, task) in selection.tasks.iter().enumerate() {
            let Some(line) = own.get(*task) else { continue };
            sums.due = sums.due.saturating_add(WHOLE.into());
            let mut others = (task.saturating_add(1)..own.iter().len()).chain(0..*task);
            let next = others.find_map(|other| own.get(other));
            if let Some((mark, next)) = marks.and_then(|marks| marks.get(position)).zip(next) {
                self.add_mark(&mut sums, &columns, [line, next], mark);
            }
        }
        (sums.due > 0).then_some(sums)
    }

    /// The miners that are in both sheets with equal tags. Others showed the two different answers.
    fn columns(&self, author: (&[Uid], &Lines), marker: (&[Uid], &Lines)) -> Vec<Column> {
        let tagged = author.0.iter().zip(&author.1.tags).enumerate();
        tagged
            .filter_map(|(in_author, (uid, tag))| {
                let in_marker = marker.0.binary_search(uid).ok()?;
                let importance = *self.importance.by_miner.get(uid)?;
                let column = Column { in_author, in_marker, importance };
                (marker.1.tags.get(in_marker) == Some(tag)).then_some(column)
            })
            .collect()
    }

    fn add_mark(&self, sums: &mut PairSums, columns: &[Column], lines: [&[u8]; 2], mark: &[u8]) {
        let score = |line: &[u8], column: usize| {
            line.get(column).filter(|score| **score != NO_SCORE).map(|score| i16::from(*score))
        };
        let (mut same, mut other, mut covered) = (Vec::new(), Vec::new(), 0_u128);
        for column in columns {
            let [line, next] = lines.map(|line| score(line, column.in_author));
            let (Some(line), Some(next), Some(mark)) = (line, next, score(mark, column.in_marker))
            else {
                continue;
            };
            same.push(line.saturating_sub(mark));
            other.push(next.saturating_sub(mark));
            covered = covered.saturating_add(column.importance.into());
        }
        // Two thirds of the miners count as all, because honest validators lose some answers.
        let done = fraction(covered.saturating_mul(3), self.importance.total.saturating_mul(2));
        sums.done = sums.done.saturating_add(done.unwrap_or(0).into());
        sums.miss = sums.miss.saturating_add(distance(same).saturating_mul(DISTANCE_UNIT));
        sums.chance = sums.chance.saturating_add(distance(other).saturating_mul(DISTANCE_UNIT));
    }
}

/// How far two lines differ beyond a common offset, without the largest eighth of the differences.
///
/// The offset forgives a stricter judge. It is limited, because any two lines of a single miner
/// differ only by an offset. The trimming keeps a few miners, with answers that judges score at
/// random, from making honest validators disagree.
fn distance(mut differences: Vec<i16>) -> u64 {
    let count = differences.len();
    if count == 0 {
        return 0;
    }
    let median = *differences.select_nth_unstable(count / 2).1;
    let offset = median.clamp(-OFFSET_MAX, OFFSET_MAX);
    let mut terms: Vec<u16> = differences.iter().map(|one| one.abs_diff(offset)).collect();
    let kept = count.saturating_sub(count / 8);
    if kept < count {
        terms.select_nth_unstable(kept);
    }
    terms.iter().take(kept).fold(0, |sum, term| sum.saturating_add((*term).into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distance_ignores_a_small_common_offset_and_the_largest_eighth() {
        assert_eq!(distance(vec![]), 0);
        assert_eq!(distance(vec![-25; 5]), 0);
        assert_eq!(distance(vec![250]), 225);
        assert_eq!(distance(vec![0, 10, -250]), 260);
        assert_eq!(distance(vec![0, 0, 250, 0, 0, 0, 0]), 250);
        assert_eq!(distance(vec![0, 0, 250, 0, 0, 0, -3, 0]), 3);
    }

    #[test]
    fn completion_reaches_a_constant_share() {
        assert_eq!(moved(WHOLE, 0), 64_511);
        for share in [0, 30_000, WHOLE] {
            assert_eq!((0..1_000).fold(40_000, |average, _| moved(average, share)), share);
        }
    }
}

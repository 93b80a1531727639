//! Recomputes each validator's completion and the sums of each author-marker pair
//! (`docs/spec/marking.md`, "Comparisons").

use std::collections::BTreeMap;

use super::marks::{Assignments, sample, task_seed};
use super::owed::whole_tasks;
use super::sheets::{Line, Lines, Revealed, is_void};
use super::view::{ByUid, Sums};
use super::{Step, WHOLE};

const NEW_PAIR: Sums = Sums { due: 8 * WHOLE, done: 8 * WHOLE, miss: 0, chance: 0, majority: None };

/// For one task, each miner's differences from the mark: in that task, and in another one.
type Differences = BTreeMap<u32, [i64; 2]>;

pub(super) fn execute(step: &mut Step<'_>, assignments: &mut Assignments) {
    if step.now.marking().is_none() {
        if step.now.commits.values().all(|commit| commit.marks == 0) {
            step.now.records.clear();
        }
        return;
    }
    step.events.count("epochs with marking", 1);
    let timely = step.revealed.iter().filter(|(_, sheet)| sheet.epoch + 1 == step.epoch);
    let sheets: BTreeMap<u32, Revealed> = timely.cloned().collect();
    let own = |uid: &u32| sheets.get(uid)?.own.as_ref();
    let active = step.now.active(step.epoch);
    let scoring: u64 = active.iter().filter_map(|(uid, stake)| own(uid).map(|_| stake)).sum();
    if 2 * scoring <= active.values().sum() {
        return;
    }
    let is_excusing = step.now.extensions().excuse_unanswered;
    step.events.count("epochs marked", 1);
    step.events.count("epochs marked with excuses", is_excusing.into());
    for uid in active.keys() {
        update_completion(step, *uid, sheets.get(uid));
    }
    let previous = *assignments.previous(step.epoch - 1);
    let payments = payments(step, &sheets);
    let candidates = step.before.active(step.epoch);
    for (marker, sheet) in &sheets {
        let drawn = assignments.drawn(step, *marker, sheet);
        for (author, tasks) in
            sample((*marker, sheet), &previous, &candidates, step.task.batch_size)
        {
            let owed = whole_tasks(step, author);
            let is_small = owed < step.task.batch_size.into();
            let Some(own) = own(&author).filter(|own| is_small || own.present() >= 2) else {
                continue;
            };
            let seed = task_seed(&sheets[&author], &previous);
            let marks = sheet.marks.get(&author).filter(|(given, _)| *given == seed);
            if marks.is_some() && drawn.get(&author) != Some(&tasks) {
                assignments.shifted.insert((author, *marker));
                step.events.count("samples shifted", 1);
            }
            let claims = |uid| claims(&payments, step.now.weights.get(&uid));
            let claims = is_excusing.then(|| [author, *marker].map(claims));
            let pair = Pair {
                own,
                marks: marks.map(|(_, marks)| marks),
                payments: &payments,
                claims,
                owed,
                spare: if is_small { sheet.own.as_ref() } else { None },
            };
            let (added, differences): (Vec<_>, Vec<_>) = pair.compare(&tasks).into_iter().unzip();
            let majority = (step.now.extensions().rules >= 6)
                .then(|| [0, 1].map(|side| majority_distance(&differences, side, &payments)));
            record(step, (author, *marker), &added, majority);
        }
    }
}

fn update_completion(step: &mut Step<'_>, uid: u32, sheet: Option<&Revealed>) {
    let share = match whole_tasks(step, uid) {
        0 => WHOLE * u64::from(sheet.is_some()),
        due => {
            let lines = sheet.iter().flat_map(|sheet| &sheet.own).flat_map(|own| &own.lines);
            lines.take(due as usize).filter(|line| !line.is_empty()).count() as u64 * WHOLE / due
        }
    };
    let record = step.now.records.entry(uid).or_default();
    let moved = share.abs_diff(record.completion).div_ceil(64);
    record.completion = if share > record.completion {
        record.completion + moved
    } else {
        record.completion - moved
    };
    if record.since == 0 {
        record.since = step.epoch;
    }
}

/// Returns what each miner counts for coverage. A track is left out unless over half of the scoring
/// stake has scored it.
fn payments(step: &Step<'_>, sheets: &BTreeMap<u32, Revealed>) -> ByUid {
    let mut scoring = step.now.active(step.epoch);
    scoring.retain(|uid, _| sheets.get(uid).is_some_and(|sheet| sheet.own.is_some()));

    let mut payments = step.before.payments();
    for track in step.before.layout.active() {
        let void = scoring.iter().filter(|(uid, _)| is_void(step.before, &sheets[uid], track));
        if 2 * void.map(|(_, stake)| stake).sum::<u64>() >= scoring.values().sum() {
            payments.retain(|miner, _| !step.before.is_on(track, *miner));
        }
    }
    if payments.values().all(|payment| *payment == 0) {
        payments.values_mut().for_each(|payment| *payment = 1);
    }
    payments
}

/// Adds the comparisons of the sampled tasks to an author-marker pair's sums.
fn record(
    step: &mut Step<'_>,
    (author, marker): (u32, u32),
    added: &[Sums],
    majority: Option<[u64; 2]>,
) {
    if added.is_empty() {
        return;
    }
    step.events.count("marks due", added.len());
    step.events.count("marks compared", added.iter().filter(|sums| sums.done > 0).count());
    // Honest validators disagree only if the ledger sampled other tasks than the marker scored.
    let are_honest = step.honest.contains(&author) && step.honest.contains(&marker);
    let event =
        if are_honest { "honest marks that disagree" } else { "false marks and lines seen" };
    step.events.count(event, added.iter().filter(|sums| sums.miss > 0).count());
    let pairs = &mut step.now.records.entry(author).or_default().pairs;
    let old = *pairs.get(&marker).unwrap_or(&NEW_PAIR);
    let next =
        |of: fn(&Sums) -> u64| of(&old) - of(&old).div_ceil(16) + added.iter().map(of).sum::<u64>();
    let due = next(|sums| sums.due);
    let miss = next(|sums| sums.miss);
    let chance = next(|sums| sums.chance);
    let done = next(|sums| sums.done).min(due);
    let kept = old.majority.unwrap_or_default().map(|sum| sum - sum.div_ceil(16));
    let majority = majority.map(|added| [0, 1].map(|side| kept[side] + added[side]));
    pairs.insert(marker, Sums { due, done, miss, chance, majority });
}

/// Returns the part of each miner's payment that a validator's weights support.
fn claims(payments: &ByUid, weights: Option<&ByUid>) -> ByUid {
    let all: u64 = payments.values().sum();
    let claim = |miner| Some(all * weights?.get(miner)? / weights?.values().sum::<u64>().max(1));
    payments.iter().map(|(miner, paid)| (*miner, claim(miner).unwrap_or(0).min(*paid))).collect()
}

/// An author's scores of its own tasks, and one marker's scores of a sample of them.
struct Pair<'a> {
    own: &'a Lines,
    marks: Option<&'a Lines>,
    payments: &'a ByUid,
    /// The results of [`claims`] for the author and the marker, if `excuse_unanswered` is set.
    claims: Option<[ByUid; 2]>,
    /// The number of tasks that miners owe the author.
    owed: u64,
    /// The marker's own lines, if the author is below the median stake.
    spare: Option<&'a Lines>,
}

impl Pair<'_> {
    /// Compares each sampled task that the author scored.
    fn compare(&self, tasks: &[usize]) -> Vec<(Sums, Differences)> {
        let due = tasks.iter().enumerate().filter(|(_, task)| self.is_due(**task));
        due.map(|(position, task)| {
            let mark = self.marks.and_then(|marks| Some((marks, marks.lines.get(position)?)));
            let (sums, differences) =
                mark.map_or_default(|(marks, mark)| self.compare_mark(*task, marks, mark));
            (Sums { due: WHOLE, ..sums }, differences)
        })
        .collect()
    }

    fn is_due(&self, task: usize) -> bool {
        (task as u64) < self.owed && !self.own.lines[task].is_empty()
    }

    fn compare_mark(&self, task: usize, marks: &Lines, mark: &Line) -> (Sums, Differences) {
        let lines = &self.own.lines;
        let line = &lines[task];
        let reach = if self.claims.is_some() { lines.len() } else { 1 };
        let next = |miner: &u32| {
            let later = (1..lines.len()).map(|ahead| &lines[(task + ahead) % lines.len()]);
            let spare = self.spare.iter().flat_map(|spare| &spare.lines);
            later
                .filter(|line| !line.is_empty())
                .take(reach)
                .chain(spare)
                .find_map(|line| line.get(miner))
        };
        let mut differences = Differences::new();
        let mut covered = 0;
        let mut all = 0;
        for (miner, paid) in self.payments {
            let sides = [line, mark].into_iter().zip(self.claims.iter().flatten());
            let unscored = sides.filter(|(scores, _)| !scores.contains_key(miner));
            all += unscored.map(|(_, claims)| claims[miner]).min().unwrap_or(*paid);
            if let (Some(x), Some(n), Some(y)) = (line.get(miner), next(miner), mark.get(miner))
                && self.own.tags.get(miner) == marks.tags.get(miner)
            {
                differences.insert(*miner, [x - y, n - y]);
                covered += paid;
            }
        }
        let done = (3 * covered * WHOLE).checked_div(2 * all).unwrap_or(0);
        let done = if self.claims.is_some() { done } else { done.min(WHOLE) };
        let [miss, chance] =
            [0, 1].map(|side| 256 * distance(differences.values().map(|it| it[side]).collect()));
        (Sums { due: WHOLE, done, miss, chance, majority: None }, differences)
    }
}

/// Returns the mean distance of the closest miners that have half of the payments.
fn majority_distance(tasks: &[Differences], side: usize, payments: &ByUid) -> u64 {
    let mut distances = ByUid::new();
    for (miner, differences) in tasks.iter().flatten() {
        *distances.entry(*miner).or_default() += differences[side].unsigned_abs();
    }

    let mut closest: Vec<_> = distances.iter().map(|(uid, it)| (*it, payments[uid])).collect();
    closest.sort_unstable();
    let half = closest.iter().map(|(_, paid)| paid).sum::<u64>().div_ceil(2);
    let mut left = half;
    let mut sum = 0;
    for (distance, paid) in closest {
        sum += u128::from(distance) * u128::from(paid.min(left));
        left -= paid.min(left);
    }
    (256 * sum / u128::from(half.max(1))) as u64
}

pub(super) fn distance(mut differences: Vec<i64>) -> u64 {
    differences.sort_unstable();
    let offset =
        differences.get(differences.len() / 2).map_or(0, |difference| (*difference).clamp(-25, 25));
    let mut terms: Vec<u64> =
        differences.iter().map(|difference| difference.abs_diff(offset)).collect();
    terms.sort_unstable();
    terms.iter().rev().skip(terms.len() / 8).sum()
}

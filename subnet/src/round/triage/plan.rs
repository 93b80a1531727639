//! The order of one batch's calls, and which of its scores count.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::records::Records;
use super::{Batch, BatchResult, Clock, Entrant, FRAME_BYTES, Outcome, Status};

/// Number of groups per round that move into the first one, if no time was left for them.
const MOVED_GROUPS: usize = 8;
/// A slow answer that earns nothing is charged this many times its time.
const WASTE_FACTOR: u64 = 4;

/// Miners that share calls. Each group is scored on all tasks before the next one starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Group {
    /// Clean miners, or everybody while there is no alert.
    First,
    /// Miners with a short record.
    Proving,
    /// One miner without a record. The fields give its place in the queue.
    New { was_barred: bool, queued_at: u64, registered_at: u64, uid: u16 },
    /// Slow miners whose last answers earned nothing.
    Last,
}

/// The answers of some miners to one task.
#[derive(Clone, Debug)]
pub(super) struct Part {
    pub(super) group: Group,
    pub(super) task: usize,
    pub(super) miners: Vec<usize>,
}

/// A batch and its progress. Miners are identified by their index in the batch.
#[derive(Debug)]
pub(super) struct Plan {
    pub(super) batch: Batch,
    pub(super) opened: Clock,
    /// The miners that had a clean record when the batch opened, or all if there were no records.
    pub(super) proven: BTreeSet<usize>,
    /// The miners that are neither barred nor paused.
    pub(super) groups: BTreeMap<usize, Group>,
    /// For each task and miner with a result, whether the answer earned a score.
    results: BTreeMap<(usize, usize), bool>,
    /// Miners on whose answer the scorer returned an error. They get calls of their own.
    refused: BTreeSet<usize>,
    /// Miners that get calls of their own after the rest of their group, in the order of their turns.
    pub(super) slow: Vec<usize>,
    /// The longest call that a search could explain, and its duration.
    longest: Option<(u64, Part)>,
    /// Tasks on which the scorer fails without a culprit.
    pub(super) dropped: BTreeSet<usize>,
    pub(super) pending: VecDeque<Part>,
    pub(super) calls: usize,
    /// The group of the latest call.
    reached: Group,
    /// Whether the miners with a record needed more than half of the time.
    pub(super) is_short_of_time: bool,
    /// The group whose call last took the scorer down while this batch was open.
    pub(super) failed: Option<Group>,
    /// Whether the time ran out, and no search has looked at that.
    pub(super) is_overrun: bool,
    /// Whether no task counted, or `weigh` was kept from running.
    pub(super) is_lost: bool,
    pub(super) is_open: bool,
}

impl Plan {
    pub(super) fn new(batch: Batch, records: &Records, clock: Clock) -> Self {
        let is_blank = records.is_blank(clock.epoch);
        let miners = batch.miners.iter().enumerate();
        let proven = miners.filter(|(_, miner)| is_blank || records.get(miner).is_clean());
        let mut plan = Self {
            proven: proven.map(|(miner, _)| miner).collect(),
            batch,
            opened: clock,
            groups: BTreeMap::new(),
            results: BTreeMap::new(),
            refused: BTreeSet::new(),
            slow: Vec::new(),
            longest: None,
            dropped: BTreeSet::new(),
            pending: VecDeque::new(),
            calls: 0,
            reached: Group::First,
            is_short_of_time: false,
            failed: None,
            is_overrun: false,
            is_lost: false,
            is_open: true,
        };
        plan.arrange(records);
        plan
    }

    pub(super) fn entrant(&self, miner: usize) -> Option<&Entrant> {
        self.batch.miners.get(miner)
    }

    pub(super) fn size(&self, task: usize, miner: usize) -> usize {
        self.entrant(miner).and_then(|miner| miner.sizes.get(task)).copied().unwrap_or(0)
    }

    /// Whether a result shows that the scorer did its real work. Garbage gets 0 without that.
    pub(super) fn earns(&self, task: usize, miner: usize, score: Option<i64>) -> bool {
        self.size(task, miner) > 0 && score.map_or(self.batch.judges_later, |score| score > 0)
    }

    pub(super) fn any_earns(&self, part: &Part, outcome: &Outcome) -> bool {
        let Outcome::Scored(scores) = outcome else { return false };
        part.miners.iter().zip(scores).any(|(miner, score)| self.earns(part.task, *miner, *score))
    }

    pub(super) fn is_slow(&self, part: &Part) -> bool {
        part.miners.iter().all(|miner| self.slow.contains(miner))
    }

    /// Whether a slow miner's call might outlast the batch, and hold up `weigh` or the next round.
    pub(super) fn is_too_late(&self, part: &Part, records: &Records, clock: Clock) -> bool {
        let miner = if self.is_slow(part) { part.miners.first() } else { None };
        let Some(entrant) = miner.and_then(|miner| self.entrant(*miner)) else { return false };

        let needed_ms = records.get(entrant).longest_ms.max(self.time_ms().saturating_mul(2) / 5);
        (self.batch.judges_later || part.group == Group::Last)
            && self.batch.deadline.saturating_sub(clock.now) < needed_ms
    }

    /// The time that the batch had, or a quarter of the usual if it opened late.
    pub(super) fn time_ms(&self) -> u64 {
        self.batch.deadline.saturating_sub(self.opened.now).max(self.opened.scoring_ms / 4)
    }

    /// The bytes of answers that fit into one call for `task`.
    pub(super) fn capacity(&self, task: usize) -> usize {
        self.batch.tasks.iter().find(|(other, _)| *other == task).map_or(0, |(_, bytes)| *bytes)
    }

    pub(super) fn result(&self, task: usize, miner: usize) -> Option<bool> {
        self.results.get(&(task, miner)).copied()
    }

    pub(super) fn has_earned(&self, miner: usize) -> bool {
        self.tasks().any(|task| self.result(task, miner) == Some(true))
    }

    fn tasks(&self) -> impl Iterator<Item = usize> {
        self.batch.tasks.iter().map(|(task, _)| *task)
    }

    /// Groups the miners by their records, and queues calls for all answers without a result.
    pub(super) fn arrange(&mut self, records: &Records) {
        let epoch = self.opened.epoch;
        let miners = self.batch.miners.iter().enumerate();
        self.groups =
            miners.filter_map(|(at, miner)| Some((at, group(records, miner, epoch)?))).collect();

        let mut order = Vec::new();
        for (miner, group) in &self.groups {
            let record = self.entrant(*miner).map(|miner| records.get(miner)).unwrap_or_default();
            order.push(((epoch < record.slow_until).then_some(record.next_turn), *miner, *group));
        }
        order.sort_unstable();
        self.slow.clear();
        let mut members = BTreeMap::<Group, Vec<usize>>::new();
        for (turn, miner, group) in order {
            self.slow.extend(turn.map(|_| miner));
            members.entry(group).or_default().push(miner);
        }

        self.pending.clear();
        let mut tasks = self.batch.tasks.clone();
        tasks.retain(|(task, _)| self.is_open && !self.dropped.contains(task));
        for (group, miners) in members {
            for (task, capacity) in &tasks {
                self.queue(group, &miners, *task, *capacity, records);
            }
        }
    }

    fn queue(&mut self, group: Group, all: &[usize], task: usize, bytes: usize, records: &Records) {
        let answers_max = records.doubt.answers_max.unwrap_or(usize::MAX);
        let mut calls = Vec::<Vec<usize>>::new();
        let mut used = 0usize;
        for &miner in all {
            let size = self.size(task, miner);
            if size == 0 && records.omits_missing(self.opened.epoch) {
                self.results.insert((task, miner), false);
            }
            if self.result(task, miner).is_some() {
                continue;
            }

            let size = size.saturating_add(FRAME_BYTES);
            used = used.saturating_add(size);
            let shares = used <= bytes && !self.slow.contains(&miner);
            match calls.last_mut() {
                Some(miners) if shares && miners.len() < answers_max => miners.push(miner),
                _ => {
                    calls.push(vec![miner]);
                    used = size;
                }
            }
        }
        self.pending.extend(calls.into_iter().map(|miners| Part { group, task, miners }));
    }

    /// Notes the duration of a round's call, which may end after the batch has closed.
    pub(super) fn note_time(&mut self, part: &Part, took_ms: u64, clock: Clock) {
        if self.is_slow(part) && took_ms < clock.scoring_ms / 2 {
            return;
        }
        if self.longest.as_ref().is_none_or(|(longest_ms, _)| took_ms > *longest_ms) {
            self.longest = Some((took_ms, part.clone()));
        }

        // `weigh` has a third as long as the batch, and waits for this call.
        let late_ms = clock.now.saturating_sub(self.batch.deadline);
        if self.batch.judges_later && late_ms >= self.time_ms() / 4 && self.failed.is_none() {
            self.is_lost = true;
            self.is_overrun = true;
        }
    }

    /// Puts off a slow miner's next turn by the epochs in which its share covers this call.
    pub(super) fn charge(
        &self,
        part: &Part,
        outcome: &Outcome,
        took_ms: u64,
        records: &mut Records,
    ) {
        let miner = if self.is_slow(part) { part.miners.first() } else { None };
        let Some(entrant) = miner.and_then(|miner| self.entrant(*miner)) else { return };
        let earns = self.any_earns(part, outcome);
        records.update(entrant, |record| record.note_slow_answer(earns, took_ms));

        // A miner that the deadline cut short keeps its place, unless it was first in the queue.
        let first = self.slow.iter().find(|miner| self.groups.get(miner) == Some(&part.group));
        if !self.is_open && miner != first {
            return;
        }

        let rivals = u64::try_from(self.slow.len()).unwrap_or(u64::MAX);
        let factor = if earns { 1 } else { WASTE_FACTOR };
        let charged_ms = took_ms.saturating_mul(factor).saturating_mul(rivals);
        let turn = self.opened.epoch.saturating_add(charged_ms.div_ceil(self.time_ms().max(1)));
        records.update(entrant, |record| record.next_turn = record.next_turn.max(turn));
    }

    /// Returns the answers to compare after the time ran out: those of the longest call, and those
    /// of the foremost group. In a round that counted, that call must have taken half of the time.
    pub(super) fn slowest_task(&self) -> Option<Part> {
        let (took_ms, call) = self.longest.as_ref()?;
        if !self.is_lost && (*took_ms < self.opened.scoring_ms / 2 || self.is_slow(call)) {
            return None;
        }

        let foremost = self.groups.values().min()?;
        let members = self.groups.iter().filter(|(miner, group)| {
            call.miners.contains(miner) || (*group == foremost && !self.slow.contains(miner))
        });
        let miners: Vec<usize> = members.map(|(miner, _)| *miner).collect();
        (miners.len() > 1).then_some(Part { miners, ..*call })
    }

    /// Takes the next call.
    pub(super) fn take(&mut self) -> Option<Part> {
        let part = self.pending.pop_front()?;
        let (apart, together): (Vec<_>, Vec<_>) =
            part.miners.iter().partition(|miner| self.refused.contains(miner));
        self.repeat(&part, apart.chunks(1).chain([together.as_slice()]));
        self.reached = part.group;
        self.calls = self.calls.saturating_add(1);
        self.pending.pop_front()
    }

    fn repeat<'a>(&mut self, part: &Part, calls: impl Iterator<Item = &'a [usize]>) {
        for miners in calls.filter(|miners| !miners.is_empty()) {
            self.pending.push_front(Part { miners: miners.to_vec(), ..*part });
        }
    }

    /// Records a call's scores, or with `None` its error. Returns whether that settles its answers.
    pub(super) fn record(&mut self, part: &Part, scores: Option<&[Option<i64>]>) -> bool {
        let is_repeat = part.miners.iter().any(|miner| self.result(part.task, *miner).is_some());
        if !self.is_open || is_repeat {
            return false;
        }
        if scores.is_none() {
            if part.miners.len() > 1 {
                // Halving would wait for a slow error once at each step.
                self.repeat(part, part.miners.chunks(1).rev());
                return false;
            }
            self.refused.extend(&part.miners);
        }

        for (at, miner) in part.miners.iter().enumerate() {
            let score = scores.and_then(|scores| scores.get(at));
            let earns = score.is_some_and(|score| self.earns(part.task, *miner, *score));
            self.results.insert((part.task, *miner), earns);
        }
        true
    }

    /// Returns the tasks on which a miner in `last` or an earlier group has no result. If that is
    /// all of them, one counts without the slow miners that it did not reach.
    fn unfinished(&self, last: Option<Group>) -> BTreeSet<usize> {
        let due = self.groups.iter().filter(|(_, group)| last.is_none_or(|last| **group <= last));
        let due: Vec<usize> = due.map(|(miner, _)| *miner).collect();
        let lacking = |task| due.iter().filter(move |miner| self.result(task, **miner).is_none());
        let mut tasks: BTreeSet<_> =
            self.tasks().filter(|task| lacking(*task).next().is_some()).collect();

        if tasks.len() == self.batch.tasks.len()
            && self.failed.is_none()
            && let Some(first) = self.tasks().next()
            && lacking(first).all(|miner| self.slow.contains(miner))
            && lacking(first).count() < due.len()
        {
            tasks.remove(&first);
        }
        tasks
    }

    /// Ends the batch, and updates its miners' records.
    pub(super) fn close(&mut self, records: &mut Records) -> BatchResult {
        // Later groups cannot hold up the first one that earns anything. Nor may a failure in the
        // first group take the pay of miners that have a record.
        let earning = self.groups.iter().filter(|(miner, _)| self.has_earned(**miner));
        let least = if self.failed == Some(Group::First) { Group::Proving } else { Group::First };
        let unfinished = self.unfinished(earning.map(|(_, group)| least.max(*group)).min());
        self.is_lost = unfinished.len() == self.batch.tasks.len();
        self.is_overrun = !unfinished.is_empty() && self.failed.is_none();
        self.is_open = false;

        let mut miners = Vec::with_capacity(self.batch.miners.len());
        for (miner, entrant) in self.batch.miners.iter().enumerate() {
            let lacks_result = self
                .tasks()
                .any(|task| !unfinished.contains(&task) && self.result(task, miner).is_none());
            miners.push(match records.get(entrant).bar {
                Some(bar) if self.opened.epoch < bar.until => Status::Barred(bar),
                _ if lacks_result && self.slow.contains(&miner) => Status::Slow,
                _ if lacks_result => Status::Waiting,
                _ if self.refused.contains(&miner) => Status::Refused,
                _ => Status::Scored,
            });
        }

        if self.batch.is_own {
            self.update_records(records);
        }
        BatchResult { unfinished, miners, has_failed: self.failed.is_some() }
    }

    fn is_complete(&self, miner: usize) -> bool {
        self.tasks().all(|task| self.result(task, miner).is_some())
    }

    /// Lets the foremost groups that were not finished share the first group's calls.
    pub(super) fn move_late_groups(&self, records: &mut Records) {
        let late = self.groups.iter().filter(|(miner, _)| !self.is_complete(**miner));
        let mut late: BTreeSet<Group> = late.map(|(_, group)| *group).collect();
        late.remove(&Group::First);
        let moved: Vec<_> = late.iter().take(MOVED_GROUPS).collect();
        let moved = self.groups.iter().filter(|(_, group)| moved.contains(group));
        for entrant in moved.filter_map(|(miner, _)| self.entrant(*miner)) {
            records.update(entrant, |record| record.shares_calls = true);
        }
    }

    fn update_records(&self, records: &mut Records) {
        // A scorer that is slow, or keeps failing by itself, would never reach the later groups.
        if self.failed.map_or(self.is_short_of_time, |_| records.doubt.failures > 1) {
            self.move_late_groups(records);
        }
        let epoch = self.opened.epoch;
        let front = self.groups.values().filter(|group| **group > Group::Proving).min();

        for (miner, group) in &self.groups {
            let Some(entrant) = self.entrant(*miner) else { continue };
            let is_complete = self.is_complete(*miner);
            if self.has_earned(*miner) && (is_complete || self.failed.is_none()) {
                records.credit(entrant, epoch);
            }
            records.update(entrant, |record| {
                record.longest_ms = record.longest_ms.saturating_mul(15) / 16;

                // A newcomer that is cut short keeps its place, unless it had all of the queue's time.
                let had_turn = is_complete || (Some(group) == front && *group == self.reached);
                if had_turn && *group > Group::Proving {
                    record.queued_at = record.queued_at.max(epoch.saturating_add(1));
                }
            });
        }
    }
}

/// Returns a miner's group, or `None` if it is barred or paused.
fn group(records: &Records, miner: &Entrant, epoch: u64) -> Option<Group> {
    let record = records.get(miner);
    if record.bar.is_some_and(|bar| epoch < bar.until) || records.is_paused(&record, epoch) {
        None
    } else if epoch < record.slow_until && record.attempts == 0 && !record.shares_calls {
        Some(Group::Last)
    } else if record.is_clean() || record.shares_calls || !records.is_alert(epoch) {
        Some(Group::First)
    } else if record.rounds > 0 {
        Some(Group::Proving)
    } else {
        let &Entrant { uid, registered_at, .. } = miner;
        let was_barred = record.bar.is_some();
        Some(Group::New { was_barred, queued_at: record.queued_at, registered_at, uid })
    }
}

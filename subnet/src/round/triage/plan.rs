//! The order of one batch's calls, and which of its scores count.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::records::{Id, Records};
use super::{Batch, BatchResult, Clock, Entrant, FRAME_BYTES, Outcome, Status};

/// Number of newcomers per round that move into the first group, if no time was left for them.
const MOVED_MINERS: usize = 8;

/// Miners that are scored on all tasks before the next group starts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Group {
    /// A miner that is scored apart, and for which the last round had no time.
    Leading,
    /// Clean miners, or everybody while there is no alert.
    #[default]
    First,
    /// One miner without a clean record. The fields give its place in the queue.
    New { rank: (bool, bool), queued_at: u64, miner: Id },
    /// Slow miners whose last answers earned nothing.
    Last,
    /// One miner whose answers fail together with others, and so get a process of their own.
    Apart { turn: u64, miner: Id },
}

impl Group {
    pub(super) const fn is_apart(self) -> bool {
        matches!(self, Self::Leading | Self::Apart { .. })
    }
}

/// A miner that neither is barred nor waits for a later round.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Member {
    pub(super) index: usize,
    pub(super) id: Id,
    pub(super) group: Group,
    /// Whether its record was clean when the batch opened, or there were no records.
    pub(super) is_proven: bool,
    /// Whether it gets calls of its own, after the rest of its group.
    pub(super) is_slow: bool,
}

/// The answers of some miners of one group to one task.
#[derive(Clone, Debug)]
pub(super) struct Part {
    pub(super) batch: u64,
    pub(super) task: usize,
    pub(super) miners: Vec<Member>,
}

impl Part {
    pub(super) fn first(&self) -> Member {
        self.miners.first().copied().unwrap_or_default()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Verdict {
    /// The scorer did its real work. Garbage gets 0 without that.
    Earned,
    Nothing,
    Error,
}

/// A batch and its progress.
#[derive(Debug, Default)]
pub(super) struct Plan {
    pub(super) id: u64,
    pub(super) batch: Batch,
    pub(super) opened: Clock,
    /// In the order of their turns.
    pub(super) members: Vec<Member>,
    proven: BTreeSet<Id>,
    leader: Option<Id>,
    results: BTreeMap<(usize, Id), Verdict>,
    /// Miners on whose answer the scorer returned an error. They get calls of their own.
    refused: BTreeSet<Id>,
    /// The first miner of each call so far, and when it was sent.
    pub(super) called: Vec<(Id, u64)>,
    /// The longest call that a search could explain, and its duration.
    pub(super) longest: Option<(u64, Part)>,
    pending: VecDeque<Part>,
    /// Whether the scorer went down while this batch was open.
    pub(super) has_failed: bool,
    pub(super) is_overrun: bool,
    /// Whether no task counted, or `weigh` was kept from running.
    pub(super) is_lost: bool,
    pub(super) is_closed: bool,
    pub(super) is_reviewed: bool,
}

impl Plan {
    pub(super) fn new(id: u64, batch: Batch, records: &Records, opened: Clock) -> Self {
        let is_blank = records.is_blank(opened.epoch);
        let miners = batch.miners.iter().map(|miner| miner.id());
        let proven = miners.filter(|miner| is_blank || records.get(*miner).is_clean()).collect();
        let mut plan = Self { id, proven, batch, opened, ..Self::default() };
        plan.arrange(records);
        if records.is_apart_next {
            plan.leader = plan.members.iter().find(|it| it.group.is_apart()).map(|it| it.id);
            plan.arrange(records);
        }
        plan
    }

    pub(super) fn size(&self, task: usize, miner: Member) -> usize {
        *self.batch.miners.get(miner.index).and_then(|miner| miner.sizes.get(task)).unwrap_or(&0)
    }

    pub(super) fn tasks(&self) -> impl DoubleEndedIterator<Item = usize> {
        self.batch.tasks.iter().map(|(task, _)| *task)
    }

    pub(super) fn result(&self, task: usize, miner: Member) -> Option<Verdict> {
        self.results.get(&(task, miner.id)).copied()
    }

    /// A miner's results for the tasks that it answered, in order.
    fn results_of(&self, of: Member) -> impl DoubleEndedIterator<Item = (usize, Verdict)> {
        let answered = self.tasks().filter(move |task| self.size(*task, of) > 0);
        answered.filter_map(move |task| Some((task, self.result(task, of)?)))
    }

    pub(super) fn has_earned(&self, miner: Member) -> bool {
        self.results_of(miner).any(|(_, verdict)| verdict == Verdict::Earned)
    }

    /// The miners that share the scorer's process: the proven ones, if any has a result.
    pub(super) fn regulars(&self) -> impl Iterator<Item = Member> {
        let shared = self.members.iter().copied().filter(|miner| !miner.group.is_apart());
        let has_proven = shared.clone().any(|it| it.is_proven && self.results_of(it).count() > 0);
        shared.filter(move |miner| miner.is_proven || !has_proven)
    }

    /// The task from which a miner's answers get nothing but errors.
    pub(super) fn raises_from(&self, miner: Member) -> Option<usize> {
        let errors = self.results_of(miner).rev().take_while(|(_, it)| *it == Verdict::Error);
        errors.last().map(|(task, _)| task)
    }

    /// Whether a miner's last two answers got errors. One task may just be bad.
    pub(super) fn keeps_raising(&self, miner: Member) -> bool {
        self.results_of(miner).rev().take(2).map(|(_, it)| it).min() == Some(Verdict::Error)
    }

    pub(super) fn raises_on_all(&self) -> bool {
        let scored = self.regulars().filter(|miner| self.results_of(*miner).next().is_some());
        scored.map(|miner| self.keeps_raising(miner)).min() == Some(true)
    }

    /// The time that the batch had, or a quarter of the usual if it opened late.
    pub(super) fn time_ms(&self) -> u64 {
        self.batch.deadline.saturating_sub(self.opened.now).max(self.opened.scoring_ms / 4)
    }

    /// When the weights are due. `weigh` has a third as long as the batch.
    pub(super) fn calm_at(&self) -> u64 {
        let weigh_ms = if self.batch.judges_later { self.time_ms() / 3 } else { 0 };
        self.batch.deadline.saturating_add(weigh_ms)
    }

    /// Groups the miners by their records, and queues calls for all answers without a result.
    pub(super) fn arrange(&mut self, records: &Records) {
        let members = self.batch.miners.iter().enumerate().filter_map(|(index, entrant)| {
            let (id, epoch, is_own) = (entrant.id(), self.opened.epoch, self.batch.is_own);
            let group = records.group(id, epoch).filter(|it| is_own || !it.is_apart())?;
            let group = if self.leader == Some(id) { Group::Leading } else { group };
            let is_slow = epoch < records.get(id).slow_until;
            Some(Member { index, id, group, is_proven: self.proven.contains(&id), is_slow })
        });
        self.members = members.collect();
        self.members.sort_by_key(|it| (it.group, it.is_slow.then(|| records.get(it.id).next_turn)));

        self.pending.clear();
        for group in self.members.clone().chunk_by(|one, next| one.group == next.group) {
            for task in self.batch.tasks.clone() {
                self.queue(group, task, records);
            }
        }
    }

    fn queue(&mut self, group: &[Member], (task, capacity): (usize, usize), records: &Records) {
        let answers_max = records.doubt.answers_max.unwrap_or(usize::MAX);
        let mut used = usize::MAX;
        for &miner in group {
            let size = self.size(task, miner);
            if size == 0 && self.opened.epoch < records.omits_missing_until {
                self.results.insert((task, miner.id), Verdict::Nothing);
            }
            if self.result(task, miner).is_some() {
                continue;
            }

            let size = size.saturating_add(FRAME_BYTES);
            let sum = used.checked_add(size).filter(|sum| *sum <= capacity && !miner.is_slow);
            let last = self.pending.back_mut().filter(|it| it.miners.len() < answers_max);
            if let Some((sum, part)) = sum.zip(last) {
                part.miners.push(miner);
                used = sum;
            } else {
                self.pending.push_back(Part { batch: self.id, task, miners: vec![miner] });
                used = size;
            }
        }
    }

    /// The next call, unless it might outlast the batch and so hold up `weigh` or the next round.
    pub(super) fn next(&self, records: &Records, clock: Clock) -> Option<&Part> {
        let part = self.pending.front().filter(|_| !self.is_closed)?;
        let Member { id, group, is_slow, .. } = part.first();
        let needed_ms = match group {
            Group::Apart { .. } if self.turn_at(id).is_none() => records.reload_ms(clock),
            _ if is_slow && (self.batch.judges_later || group == Group::Last) => {
                records.get(id).longest_ms.max(self.time_ms().saturating_mul(2) / 5)
            }
            _ => 0,
        };
        (self.batch.deadline.saturating_sub(clock.now) >= needed_ms).then_some(part)
    }

    pub(super) fn take(&mut self, now: u64) -> Option<Part> {
        let part = self.pending.pop_front()?;
        let (alone, together): (Vec<_>, Vec<_>) =
            part.miners.iter().partition(|miner| self.refused.contains(&miner.id));
        self.repeat(&part, alone.chunks(1).chain([together.as_slice()]));

        self.called.push((self.pending.front()?.first().id, now));
        self.pending.pop_front()
    }

    fn turn_at(&self, miner: Id) -> Option<u64> {
        self.called.iter().find(|(id, _)| *id == miner).map(|(_, at)| *at)
    }

    fn repeat<'a>(&mut self, part: &Part, calls: impl Iterator<Item = &'a [Member]>) {
        for miners in calls.filter(|miners| !miners.is_empty()) {
            self.pending.push_front(Part { miners: miners.to_vec(), ..*part });
        }
    }

    pub(super) fn verdicts_of(&self, part: &Part, outcome: &Outcome) -> Vec<Verdict> {
        let verdict = |(at, miner): (usize, &Member)| {
            let Outcome::Scored(scores) = outcome else {
                return (*outcome == Outcome::Refused).then_some(Verdict::Error);
            };
            let score = scores.get(at)?.unwrap_or(self.batch.judges_later.into());
            let other = if score < 0 { Verdict::Error } else { Verdict::Nothing };
            Some(if score > 0 && self.size(part.task, *miner) > 0 {
                Verdict::Earned
            } else {
                other
            })
        };
        part.miners.iter().enumerate().map_while(verdict).collect()
    }

    /// Records a call's verdicts. Returns whether they settle its answers.
    pub(super) fn record(&mut self, part: &Part, verdicts: &[Verdict], is_refused: bool) -> bool {
        let is_repeat = part.miners.iter().any(|miner| self.result(part.task, *miner).is_some());
        if self.is_closed || is_repeat || verdicts.is_empty() {
            return false;
        } else if is_refused && verdicts.len() > 1 {
            // Halving would wait for a slow error once at each step.
            self.repeat(part, part.miners.chunks(1).rev());
            return false;
        }
        self.refused.extend(is_refused.then_some(part.first().id));
        let keys = part.miners.iter().map(|miner| (part.task, miner.id));
        self.results.extend(keys.zip(verdicts.iter().copied()));
        true
    }

    /// Returns the tasks that the foremost group has not finished. If that is all of them, one counts
    /// without the slow miners that it did not reach.
    fn unfinished(&self) -> BTreeSet<usize> {
        let due = self.members.chunk_by(|one, next| one.group == next.group).next().unwrap_or(&[]);
        let lacking = |task| due.iter().filter(move |miner| self.result(task, **miner).is_none());

        // Zeros may be all that a broken scorer can give. One that was damaged in this round may have
        // scored only some answers to the task before.
        let has_earned = self.members.iter().any(|miner| self.has_earned(*miner));
        let starts: Vec<_> = self.regulars().filter_map(|miner| self.raises_from(miner)).collect();
        let damaged = starts.iter().max().filter(|_| starts.len() > 1 && self.raises_on_all());
        let is_void = |task: usize| match damaged {
            Some(start) if has_earned => task >= start.saturating_sub(1),
            _ => self.has_failed && !has_earned,
        };
        let mut tasks: BTreeSet<_> =
            self.tasks().filter(|task| is_void(*task) || lacking(*task).next().is_some()).collect();
        if tasks.len() == self.batch.tasks.len()
            && !self.has_failed
            && let Some(first) = self.tasks().next()
            && lacking(first).all(|miner| miner.is_slow)
            && (1..due.len()).contains(&lacking(first).count())
        {
            tasks.remove(&first);
        }
        tasks
    }

    fn status(&self, miner: &Entrant, unfinished: &BTreeSet<usize>, records: &Records) -> Status {
        let (id, record, epoch) = (miner.id(), records.get(miner.id()), self.opened.epoch);
        let mut counted = self.tasks().filter(|task| !unfinished.contains(task));
        // Waiting keeps an average, so a miner must not be able to choose it by using up its turn.
        let is_first_slow = self.members.iter().find(|it| it.is_slow).is_some_and(|it| it.id == id);
        let is_alone = !self.has_failed && records.group(id, epoch) > Some(Group::First);
        let left_ms = self.turn_at(id).map(|at| self.batch.deadline.saturating_sub(at));
        let had_turn = |ms| is_first_slow || (is_alone && ms >= self.time_ms() / 2);
        let has_no_claim = (record.rounds == 0 && epoch >= record.apart_until)
            || records.group(id, epoch) == Some(Group::Last)
            || miner.sizes.iter().all(|size| *size == 0);
        match record.bar {
            Some(bar) if epoch < bar.until => Status::Barred(bar),
            _ if counted.all(|task| self.results.contains_key(&(task, id))) => Status::Scored,
            _ if has_no_claim || left_ms.is_some_and(had_turn) => Status::Cut,
            _ => Status::Waiting,
        }
    }

    /// Ends the batch, and updates its miners' records.
    pub(super) fn close(&mut self, records: &mut Records, clock: Clock) -> BatchResult {
        let unfinished = self.unfinished();
        self.is_lost = unfinished.len() == self.batch.tasks.len();
        self.is_overrun = !unfinished.is_empty() && !self.has_failed && !self.raises_on_all();
        self.is_closed = true;

        let status = |miner| self.status(miner, &unfinished, records);
        let miners: Vec<_> = self.batch.miners.iter().map(status).collect();
        if self.batch.is_own {
            self.update_records(&miners, records, clock);
        }
        BatchResult { unfinished, miners, has_failed: self.has_failed }
    }

    fn update_records(&self, statuses: &[Status], records: &mut Records, clock: Clock) {
        for &miner in &self.members {
            if self.has_earned(miner) && (self.is_complete(miner) || !self.has_failed) {
                records.credit(miner.id, self.opened.epoch);
            }
            let has_waited = statuses.get(miner.index) == Some(&Status::Waiting);
            let had_turn = self.turn_at(miner.id).is_some() && !self.is_lost && !has_waited;
            records.update(miner.id, |it| it.end_round(had_turn, self.opened.epoch));
        }

        let is_left = |it: &Member| it.group.is_apart() && !self.is_complete(*it);
        records.end_apart_turn(self.members.iter().any(is_left), clock);
    }

    /// A scorer that is slow, or keeps failing by itself, would never reach the newcomers.
    pub(super) fn move_newcomers(&self, records: &mut Records) {
        let is_starved = if self.has_failed { records.doubt.failures > 1 } else { !self.is_lost };
        let (epoch, is_due) = (self.opened.epoch, is_starved && self.batch.is_own);
        let is_new = |it: &&Member| matches!(it.group, Group::New { .. }) && is_due;
        let left = self.members.iter().filter(is_new).filter(|it| !self.is_complete(**it));
        let calm: Vec<_> = left.filter(|it| records.get(it.id).may_move(epoch)).collect();
        for miner in calm.into_iter().take(MOVED_MINERS) {
            records.update(miner.id, |record| record.shares_calls = true);
        }
    }

    fn is_complete(&self, miner: Member) -> bool {
        self.tasks().all(|task| self.result(task, miner).is_some())
    }
}

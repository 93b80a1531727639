//! Begins, stops and ends turns, and makes their calls (rules 2 and 7).

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::accounts::MinerId;
use super::failures::{Check, Failure};
use super::limits::{Cost, LEAST_LONG_PARTS, Limits, UNFINISHED_ROUNDS};
use super::order::Group;
use super::{Action, Answer, Call, Clock, FRAME_BYTES, Isolation, Outcome, Queue, Work};
use super::{scale, wide};
use crate::round::scoring::Reply;

/// A fork's answers are read before its clock starts. They are charged at this many bytes per millisecond.
const READ_BYTES_PER_MS: usize = 50_000;

/// An untrusted miner's call stalls when it passes the deadline by this part of the time until the next phase.
const OVERRUN_PARTS: u64 = 4;

/// Whose answers a turn scores.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Who {
    /// All miners of this batch that share calls. Nothing but the deadline stops them.
    Together(u64),
    Miner(MinerId),
    /// Only the canary, to see whether it works in a new process.
    Control,
}

#[derive(Debug)]
pub(super) struct Turn {
    pub(super) who: Who,
    pub(super) isolation: Isolation,
    pub(super) batches: BTreeSet<u64>,
    /// Whether no other turn may run beside it.
    pub(super) is_alone: bool,
    /// The scorer's slots that it holds.
    slots: usize,
    /// The answers of each unsent call.
    unsent: VecDeque<Vec<Answer>>,
    /// The calls that have not ended, by id, each with the time at which it was sent.
    pub(super) calls: BTreeMap<u64, (Work, u64)>,
    limit: Option<Limits>,
    deadline: u64,
    /// It sends no call after this time.
    last_call_at: u64,
    /// When its clock started. That of a fork waits for the scorer, which may be making tasks. It is
    /// `None` again once the turn is measured.
    began: Option<u64>,
    read_ms: u64,
    /// Whether a shared scorer may load its model in this turn, which then says nothing of the miner's cost.
    is_cold: bool,
    is_stopped: bool,
    pub(super) replies: usize,
    pub(super) has_earned: bool,
    pub(super) check: Check,
}

impl Turn {
    /// Creates a turn without answers, which runs alone.
    fn new(who: Who, isolation: Isolation, deadline: u64) -> Self {
        Self {
            who,
            isolation,
            batches: BTreeSet::new(),
            is_alone: true,
            slots: 1,
            unsent: VecDeque::new(),
            calls: BTreeMap::new(),
            limit: None,
            deadline,
            last_call_at: deadline,
            began: None,
            read_ms: 0,
            is_cold: false,
            is_stopped: false,
            replies: 0,
            has_earned: false,
            check: Check::default(),
        }
    }

    pub(super) const fn miner(&self) -> Option<MinerId> {
        if let Who::Miner(miner) = self.who { Some(miner) } else { None }
    }

    fn free_slots(&self) -> usize {
        let slots = self.calls.values().map(|(work, _)| match work {
            Work::Fork { concurrency, .. } => *concurrency,
            Work::Task(_) | Work::Canary => 1,
        });
        slots.fold(self.slots, usize::saturating_sub)
    }

    fn next_work(&mut self) -> Option<Work> {
        let free = self.free_slots();
        let answers = self.unsent.pop_front_if(|_| free > 0)?;
        Some(match self.isolation {
            Isolation::Forking => Work::Fork { concurrency: free.min(answers.len()), answers },
            Isolation::Shared | Isolation::Weighing => Work::Task(answers),
        })
    }

    /// Repeats each answer of a refused call alone. A miner whose answer is refused alone gets calls
    /// of its own, so that the others' answers need not be repeated for each task.
    fn split(&mut self, refused: &[Answer]) {
        let &[culprit] = refused else {
            return refused.iter().rev().for_each(|it| self.unsent.push_front(vec![*it]));
        };
        let calls = std::mem::take(&mut self.unsent).into_iter().flat_map(|call| {
            let (own, others): (Vec<_>, _) = call.iter().partition(|it| it.miner == culprit.miner);
            [others, own]
        });
        self.unsent = calls.filter(|call| !call.is_empty()).collect();
    }
}

impl Queue {
    /// Notes that the scorer has begun a fork.
    pub fn started(&mut self, clock: Clock, call: u64) {
        if let Some(turn) = self.turns.values_mut().find(|turn| turn.calls.contains_key(&call)) {
            turn.began.get_or_insert(clock.now.saturating_sub(turn.read_ms));
        }
    }

    /// Takes the scorer's reply about the answer at `position` in a call.
    pub fn reply(&mut self, clock: Clock, call: u64, position: usize, reply: Reply) {
        let mut turns = self.turns.values_mut();
        let Some(turn) = turns.find(|turn| turn.calls.contains_key(&call)) else { return };
        let Some((work, sent_at)) = turn.calls.get(&call) else { return };
        self.health.note_reply(clock.now, *sent_at);
        let Some(&answer) = work.answers().get(position) else {
            return turn.check.note_reply(reply, turn.isolation);
        };

        turn.replies = turn.replies.saturating_add(1);
        if turn.isolation != Isolation::Forking && turn.miner().is_some() {
            let took_ms = clock.now.saturating_sub(*sent_at);
            turn.last_call_at = turn.last_call_at.min(turn.deadline.saturating_sub(took_ms));
        }
        let Some(batch) = self.batches.get_mut(&answer.batch) else { return };
        let earns = batch.earns(reply);
        let is_own = batch.described.is_own;
        let Some((miner, entry)) = batch.entry_mut(answer) else { return };
        entry.replies.insert(answer.task, reply);
        if earns && entry.bytes(answer.task) > 0 {
            turn.has_earned = true;
            self.health.note_earning();
            if is_own {
                self.accounts.update(miner, |account| account.note_earning());
            }
        }
    }

    /// Takes the end of a call, after all of its replies.
    pub fn finish(&mut self, clock: Clock, call: u64, outcome: Outcome) {
        self.clock = clock;
        let mut turns = self.turns.iter();
        let Some((&id, turn)) = turns.find(|(_, it)| it.calls.contains_key(&call)) else { return };
        let Some((work, _)) = turn.calls.get(&call).cloned() else { return };
        let miner = turn.miner();

        match (outcome, &work) {
            (Outcome::Down(_), Work::Canary) => return self.fail(Failure::Damage),
            (Outcome::Down(fault), _) => return self.fail(Failure::Down(fault)),
            (Outcome::Refused, Work::Task(_) | Work::Canary) if work.answers().len() < 2 => {
                self.reply(clock, call, 0, Reply::Failed);
            }
            (Outcome::Done, _) | (Outcome::Refused, Work::Task(_)) | (_, Work::Canary) => {}
            // The scorer failed to take the call, or the fork has crashed. Another try would too.
            _ => {
                if let Some(miner) = miner {
                    let progress = self.progress_mut(miner);
                    progress.is_done = true;
                    progress.has_had_its_chance |= outcome == Outcome::ForkCrashed;
                }
            }
        }

        let Some(turn) = self.turns.get_mut(&id) else { return };
        turn.calls.remove(&call);
        if let (Outcome::Refused, Work::Task(answers)) = (outcome, &work)
            && !turn.is_stopped
        {
            turn.split(answers);
        }
    }

    /// Begins the next turn, if the scorer has room for it. Returns whether the order has advanced.
    pub(super) fn begin_turn(&mut self) -> bool {
        let mut order = self.order.take().unwrap_or_else(|| self.sorted());
        let has_free_slot = self.used_slots() < self.clock.slots;
        let is_idle = order.is_empty() && self.turns.is_empty();
        let idle_batch = if is_idle { self.batches.values().next() } else { None };
        let idle_scorer = idle_batch.map(|batch| batch.described.isolation);
        if has_free_slot && let Some(isolation) = self.health.begin_control(idle_scorer) {
            self.order = Some(order);
            let id = self.next_id();
            self.turns.insert(id, Turn::new(Who::Control, isolation, self.clock.now));
            return true;
        }

        let next = if has_free_slot { order.first().map(|it| self.turn_of(it.who)) } else { None };
        let is_due = match &next {
            Some(Some(turn)) => self.has_room_for(turn),
            Some(None) => true,
            None => false,
        };
        if is_due {
            order.pop_first();
        }
        self.order = Some(order);

        if let (true, Some(Some(turn))) = (is_due, next) {
            self.health.note_turn(turn.who, turn.isolation);
            if let Some(miner) = turn.miner() {
                self.progress_mut(miner);
            }
            let id = self.next_id();
            self.turns.insert(id, turn);
        }
        is_due
    }

    fn used_slots(&self) -> usize {
        self.turns.values().map(|turn| turn.slots).fold(0, usize::saturating_add)
    }

    fn has_room_for(&self, next: &Turn) -> bool {
        let used = self.used_slots().saturating_add(next.slots);
        let may_overlap = !next.is_alone && self.turns.values().all(|turn| !turn.is_alone);
        used <= self.clock.slots && (may_overlap || self.turns.is_empty())
    }

    /// Prepares a turn, unless it has nothing to score.
    fn turn_of(&self, who: Who) -> Option<Turn> {
        let slots = self.slots.max(1);
        let (batch, unsent, limit, is_alone, call_ms) = match who {
            Who::Together(id) => {
                let batch = self.batches.get(&id)?;
                let of_task = |&task: &usize| {
                    let open = batch.together().filter(|entry| entry.is_open(task));
                    let mut answers: Vec<_> =
                        open.map(|it| Answer { batch: id, task, miner: it.index }).collect();
                    answers.sort_unstable_by_key(|answer| answer.miner);
                    self.packed(answers, batch.described.call_bytes)
                };
                (batch, batch.tasks.iter().flat_map(of_task).collect(), None, false, 0)
            }
            Who::Control => return None,
            Who::Miner(miner) => {
                let (batch, answers) = self.work_of(miner)?;
                let limit = Some(self.limits(miner, batch, answers.len()));
                let is_alone = self.group(miner, batch) != Group::Regular;
                let cost = if batch.is_forking() { None } else { self.accounts.get(miner).cost };
                let call_ms = cost.map_or(0, |cost| batch.longest_ms().min(cost.answer_us / 1_000));
                let call_bytes = if batch.is_forking() { batch.described.call_bytes } else { 0 };
                (batch, self.packed(answers, call_bytes), limit, is_alone, call_ms)
            }
        };

        let answers = || unsent.iter().flatten();
        let bytes = answers().map(|answer| self.bytes(*answer)).fold(0, usize::saturating_add);
        (!unsent.is_empty()).then(|| Turn {
            batches: answers().map(|answer| answer.batch).collect(),
            is_alone,
            slots: slots.min(if batch.is_forking() { answers().count() } else { unsent.len() }),
            limit,
            last_call_at: batch.deadline.saturating_sub(call_ms),
            began: (!batch.is_forking()).then_some(self.clock.now),
            read_ms: wide(bytes / READ_BYTES_PER_MS),
            is_cold: !batch.is_forking() && !self.health.is_warm,
            unsent: unsent.clone(),
            ..Turn::new(who, batch.described.isolation, batch.deadline)
        })
    }

    fn bytes(&self, answer: Answer) -> usize {
        let batch = self.batches.get(&answer.batch);
        let entrant = batch.and_then(|batch| batch.described.miners.get(answer.miner));
        entrant.and_then(|entrant| entrant.sizes.get(answer.task)).copied().unwrap_or(0)
    }

    /// Packs answers into calls of at most `call_bytes`. A larger answer gets a call of its own.
    fn packed(&self, answers: Vec<Answer>, call_bytes: usize) -> VecDeque<Vec<Answer>> {
        let mut calls: VecDeque<Vec<Answer>> = VecDeque::new();
        let mut free: usize = 0;
        for answer in answers {
            let bytes = self.bytes(answer).saturating_add(FRAME_BYTES);
            match calls.back_mut() {
                Some(call) if bytes <= free => call.push(answer),
                _ => {
                    calls.push_back(vec![answer]);
                    free = call_bytes;
                }
            }
            free = free.saturating_sub(bytes);
        }
        calls
    }

    /// Returns when a turn must give way, if it has a limit and others wait.
    pub(super) fn stops_at(&self, turn: &Turn) -> Option<u64> {
        let order = self.order.as_ref()?;
        if turn.is_stopped || order.first()?.group == Group::Spent {
            return None;
        }
        let began = turn.began?;
        let limit = turn.limit?;
        let left = turn.deadline.saturating_sub(began);
        let share = scale(left, self.lanes(turn.slots), wide(order.len()).saturating_add(1));
        Some(began.saturating_add(limit.short_ms.unwrap_or(limit.long_ms.max(share))))
    }

    pub(super) fn stop_overdue_turns(&mut self) {
        if self.order.is_none() {
            self.order = Some(self.sorted());
        }
        let now = self.clock.now;
        let overdue =
            self.turns.iter().filter(|(_, it)| self.stops_at(it).is_some_and(|at| at <= now));
        for id in overdue.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.stop(id, now);
        }
    }

    /// Stops the turns that score answers of a batch that closes.
    pub(super) fn stop_turns_of(&mut self, batch: u64) {
        let turns = self.turns.iter().filter(|(_, turn)| turn.batches.contains(&batch));
        for id in turns.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.stop(id, self.clock.now);
        }
    }

    /// Ends a turn's scoring. It could have gone on `until` then.
    fn stop(&mut self, id: u64, until: u64) {
        let now = self.clock.now;
        let Some(turn) = self.turns.get_mut(&id).filter(|turn| !turn.is_stopped) else { return };
        turn.is_stopped = true;
        turn.unsent.clear();
        if turn.isolation == Isolation::Forking {
            self.actions.extend(turn.calls.keys().map(|call| Action::Cancel(*call)));
        }

        let (Some(miner), Some(began), Some(limit)) = (turn.miner(), turn.began, turn.limit) else {
            return;
        };
        let had_ms = until.saturating_sub(began);
        let is_cold = turn.is_cold;
        // Miners that go first can leave less than a high long limit in every round.
        let was_fair = had_ms >= self.clock.phase_ms / LEAST_LONG_PARTS;
        let is_relapse = self.accounts.get(miner).unfinished_rounds >= UNFINISHED_ROUNDS;
        let progress = self.progress_mut(miner);
        progress.time_ms = progress.time_ms.saturating_add(now.saturating_sub(began));
        progress.stops = progress.stops.saturating_add((had_ms >= limit.ms() || was_fair).into());
        progress.has_had_its_chance |=
            !is_cold && (had_ms >= limit.long_ms || (was_fair && is_relapse));
    }

    /// Ends a turn of a shared scorer whose next call would end after the deadline.
    fn stop_early(&mut self, id: u64) {
        let Some(turn) = self.turns.get(&id) else { return };
        let miner = turn.miner();
        let has_sent = turn.replies > 0;
        self.stop(id, turn.deadline);

        let Some(miner) = miner else { return };
        self.progress_mut(miner).is_done = true;
        // Only a call can show that its answers have become cheaper.
        self.accounts.update(miner, |account| {
            if !has_sent && let Some(cost) = &mut account.cost {
                cost.answer_us = scale(cost.answer_us, 7, 8);
            }
        });
    }

    /// Sends the calls for which the turns have room, and ends the turns that have none left.
    pub(super) fn advance_turns(&mut self) {
        for id in self.turns.keys().copied().collect::<Vec<_>>() {
            if self.turns.get(&id).is_some_and(|turn| {
                self.clock.now > turn.last_call_at
                    && !turn.unsent.is_empty()
                    && turn.calls.is_empty()
            }) {
                self.stop_early(id);
            }

            let now = self.clock.now;
            while let Some(turn) = self.turns.get_mut(&id).filter(|turn| now <= turn.last_call_at)
                && let Some(work) = turn.next_work()
            {
                self.send(id, work);
            }
            if self.turns.get(&id).is_some_and(|it| it.calls.is_empty() && it.unsent.is_empty()) {
                self.measure(id);
                self.check(id);
            }
        }
    }

    pub(super) fn send(&mut self, turn: u64, work: Work) {
        let id = self.next_id();
        let Some(turn) = self.turns.get_mut(&turn) else { return };
        let Clock { now, epoch_ms, phase_ms, .. } = self.clock;
        let left_ms = turn.deadline.saturating_sub(now);
        // An untrusted miner could otherwise hold up the next round's tasks with its last call.
        let limit_ms = if turn.is_alone && matches!(work, Work::Task(_)) {
            left_ms.saturating_add(epoch_ms.saturating_sub(phase_ms) / OVERRUN_PARTS)
        } else {
            left_ms.max(phase_ms)
        };
        let limit_ms = limit_ms.saturating_add(self.health.warm_up_ms());
        turn.calls.insert(id, (work.clone(), self.clock.now));
        self.actions.push_back(Action::Call(Call { id, work, limit_ms }));
    }

    /// Notes the time of a turn whose answers are no longer at the scorer.
    fn measure(&mut self, id: u64) {
        let now = self.clock.now;
        let Some(turn) = self.turns.get_mut(&id) else { return };
        let was_stopped = turn.is_stopped;
        let (Some(miner), Some(began)) = (turn.miner(), turn.began.take()) else { return };
        let took_ms = now.saturating_sub(began);
        let cost = (turn.replies > 0 && !turn.is_cold)
            .then(|| Cost::of(took_ms, turn.replies, turn.slots));
        let mut batches = turn.batches.iter().map(|id| self.batches.get(id));
        let is_own = batches.any(|batch| batch.is_none_or(|batch| batch.described.is_own));

        let progress = self.progress_mut(miner);
        if !was_stopped {
            progress.time_ms = progress.time_ms.saturating_add(took_ms);
        }
        // A round's later turns have few answers, and so mostly measure the fork.
        if is_own && cost.is_some() && !std::mem::replace(&mut progress.is_cost_known, true) {
            self.accounts.update(miner, |account| {
                account.earlier_cost = std::mem::replace(&mut account.cost, cost);
            });
        }
    }

    /// Removes a turn that ended without a failure.
    pub(super) fn end(&mut self, id: u64) {
        let Some(turn) = self.turns.remove(&id) else { return };
        let mut is_order_stale = turn.miner().is_none();
        if let Some(miner) = turn.miner() {
            let was_suspect = self.accounts.update(miner, |account| {
                account.was_cleared |= account.is_suspect;
                std::mem::take(&mut account.is_suspect)
            });
            is_order_stale = was_suspect == Some(true);
            // A scorer that ends a call without its replies would otherwise get it again and again.
            self.progress_mut(miner).is_done |= turn.replies == 0 && !turn.is_stopped;
            let place = self.place(miner);
            self.order.iter_mut().for_each(|order| order.extend(place));
        }
        if turn.has_earned {
            is_order_stale |= self.confirm_scorer(turn.who);
            if self.typical.is_none() {
                self.typical =
                    self.batches.values().find_map(|it| self.typical_cost(&it.described));
                is_order_stale = true;
            }
        }
        if is_order_stale {
            self.order = None;
        }
    }
}

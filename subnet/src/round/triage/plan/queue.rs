//! Packs a batch's answers into calls, and hands those out in order.

use super::{AnswerResult, Group, Health, Member, Plan, Stage};
use crate::round::triage::fraction::Fraction;
use crate::round::triage::records::Records;
use crate::round::triage::{Clock, FRAME_BYTES};

/// Where a slow miner's call must not run late, it starts only while this share of the batch's time
/// is left. Its earlier calls alone are no guide, because it can choose to be slower than before.
const SLOW_CALL_RESERVE: Fraction = Fraction::new(2, 5);

/// The answers of one or more miners of one group to one task.
#[derive(Clone, Debug)]
pub(crate) struct PlannedCall {
    pub(crate) batch: u64,
    pub(crate) task: usize,
    /// Never empty.
    pub(crate) miners: Vec<Member>,
}

impl PlannedCall {
    pub(crate) fn single(batch: u64, task: usize, miner: Member) -> Self {
        Self { batch, task, miners: vec![miner] }
    }

    /// Returns the first miner. A slow or quarantined miner, or one on probation, is the only one.
    pub(crate) fn first_miner(&self) -> Member {
        self.miners.first().copied().unwrap_or_default()
    }

    pub(crate) fn group(&self) -> Group {
        self.first_miner().group
    }
}

impl Plan {
    /// Groups the miners by their current records, and queues calls for all answers without a result.
    pub(crate) fn rebuild_queue(&mut self, records: &Records) {
        self.members = self.sort_members(records);
        if self.opened.epoch < records.omits_missing_until {
            self.give_missing_answers_zero();
        }

        let mut calls = Vec::new();
        for group in self.groups() {
            for &(task, capacity) in &self.batch.tasks {
                calls.extend(self.pack(group, task, capacity, records));
            }
        }
        self.queue = calls.into();
    }

    /// Settles the missing answers without a call, for a scorer that fails on them.
    fn give_missing_answers_zero(&mut self) {
        for &(task, _) in &self.batch.tasks {
            for &miner in &self.members {
                if self.is_missing(task, miner) {
                    self.results.insert((task, miner.id), AnswerResult::Zero);
                }
            }
        }
    }

    /// Packs a group's unscored answers to a task into calls of at most `capacity` bytes. An answer
    /// that is larger than that gets a call of its own.
    fn pack(
        &self,
        group: &[Member],
        task: usize,
        capacity: usize,
        records: &Records,
    ) -> Vec<PlannedCall> {
        let max_answers = records.unexplained.answers_limit();
        let mut calls: Vec<PlannedCall> = Vec::new();
        let mut last_call_bytes: usize = 0;

        for &miner in group.iter().filter(|miner| self.result(task, **miner).is_none()) {
            let bytes = self.answer_bytes(task, miner).saturating_add(FRAME_BYTES);
            if !miner.is_slow
                && let Some(call) = calls.last_mut()
                && call.miners.len() < max_answers
                && let Some(total_bytes) = last_call_bytes.checked_add(bytes)
                && total_bytes <= capacity
            {
                call.miners.push(miner);
                last_call_bytes = total_bytes;
            } else {
                calls.push(PlannedCall::single(self.id, task, miner));
                last_call_bytes = bytes;
            }
        }
        calls
    }

    /// Returns the next call, unless too little time is left to start it.
    pub(crate) fn peek_call(&self, records: &Records, clock: Clock) -> Option<&PlannedCall> {
        if self.stage != Stage::Open || self.health == Health::Damaged {
            return None;
        }

        let call = self.queue.front()?;
        let left_ms = self.batch.deadline.saturating_sub(clock.now);
        (left_ms >= self.time_to_reserve(call.first_miner(), records, clock)).then_some(call)
    }

    /// Returns the time that must be left for a miner's call to start. Most calls may start until
    /// the deadline, but these would otherwise hold up `weigh` or the next round.
    fn time_to_reserve(&self, miner: Member, records: &Records, clock: Clock) -> u64 {
        let needs_new_process = matches!(miner.group, Group::Quarantined { .. })
            && !self.turn_began_at.contains_key(&miner.id);
        if needs_new_process {
            return records.reload_ms(clock);
        }

        let must_end_in_time = self.batch.judges_later || miner.group == Group::SlowWithoutScore;
        if miner.is_slow && must_end_in_time {
            let longest_ms = records.get(miner.id).longest_slow_call_ms;
            return longest_ms.max(SLOW_CALL_RESERVE.of(self.budget_ms()));
        }
        0
    }

    /// Removes the next call from the queue, in order to send it.
    pub(crate) fn take_call(&mut self, now: u64) -> Option<PlannedCall> {
        let mut call = self.queue.pop_front()?;

        // Miners that have caused an error since the call was packed follow it, each alone.
        for miner in call.miners.extract_if(.., |miner| self.sent_alone.contains(&miner.id)) {
            self.queue.push_front(PlannedCall::single(call.batch, call.task, miner));
        }
        if call.miners.is_empty() {
            call = self.queue.pop_front()?;
        }

        self.calls_sent = self.calls_sent.saturating_add(1);
        self.turn_began_at.entry(call.first_miner().id).or_insert(now);
        Some(call)
    }

    /// Puts each answer of `call` at the front of the queue, in a call of its own.
    pub(super) fn retry_each_alone(&mut self, call: &PlannedCall) {
        for &miner in call.miners.iter().rev() {
            self.queue.push_front(PlannedCall::single(call.batch, call.task, miner));
        }
    }

    pub(crate) const fn calls_sent(&self) -> usize {
        self.calls_sent
    }
}

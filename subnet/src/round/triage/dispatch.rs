//! Chooses the scorer's next call, and restarts the scorer when that call needs a new process.
//!
//! During a search, the batches that it holds get no calls. A batch that opened after the failure goes
//! before the replays, so that one chance failure of a scorer that loads slowly costs only its own
//! round. Its calls wait only once the search has a suspect, or the scorer has gone down again, since
//! they would then probably fail too.

use super::plan::{Group, Plan, PlannedCall, Trouble};
use super::process::{Isolation, Process};
use super::search::Search;
use super::{Action, Call, Clock, Triage};

/// Why a call was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// To score the answers of an open batch.
    Batch,
    /// To test one answer for the search.
    Replay,
}

/// A call that is in flight.
#[derive(Debug)]
pub(super) struct SentCall {
    pub(super) call: PlannedCall,
    pub(super) purpose: Purpose,
    pub(super) sent_at: u64,
}

/// The order in which open batches get their next call. The lowest goes first, and earlier fields
/// decide before later ones.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Priority {
    group: Group,
    /// Slow miners follow the rest of their group.
    is_slow: bool,
    /// Batches take turns, so that none uses up the time of the others.
    calls_sent: usize,
}

impl Triage {
    /// Returns the next call, or the restart that must come before it.
    pub(super) fn dispatch(&mut self, clock: Clock, slots: usize) -> Option<Action> {
        let slots = slots.min(self.records.unexplained.concurrency_limit());
        let is_replaying = self.in_flight.values().any(|sent| sent.purpose == Purpose::Replay);
        if self.in_flight.len() >= slots || is_replaying || self.zero_check.is_in_flight() {
            return None;
        }

        // No score means anything while the process may be damaged, so these go before all else.
        if self.zero_check.is_confirming() {
            return self.send_confirmation(clock);
        }
        if let Some(plan) = self.plans.values().find(|plan| self.awaits_check(plan, clock)) {
            return self.send_check(plan.id, clock);
        }

        if let Some(call) = self.next_batch_call(clock) {
            if !self.process.is_fit_for(call, Isolation::Shared) {
                return self.restart_if_idle();
            }
            return self.send_batch_call(call.batch, clock);
        }

        if !self.in_flight.is_empty() || self.reserved_until.is_some() {
            return None;
        }
        if self.search.is_some() {
            return self.send_replay(clock);
        }
        // Restarting now lets the scorer load between rounds.
        if self.process.needs_restart { self.restart_if_idle() } else { None }
    }

    /// Returns the most urgent call of all open batches, if it may start now.
    fn next_batch_call(&self, clock: Clock) -> Option<&PlannedCall> {
        let candidates = self.plans.values().filter_map(|plan| self.candidate_call(plan, clock));
        let (_, call) = candidates.min_by(|one, other| one.0.cmp(&other.0))?;

        // A crash ends all calls in flight, so a less trusted group waits for those before it.
        let earlier_group_is_running =
            self.in_flight.values().any(|sent| sent.call.group() < call.group());
        if earlier_group_is_running { None } else { Some(call) }
    }

    /// Returns a batch's next call and its priority, unless the batch has to wait.
    fn candidate_call<'a>(
        &self,
        plan: &'a Plan,
        clock: Clock,
    ) -> Option<(Priority, &'a PlannedCall)> {
        if let Some(search) = &self.search
            && (plan.trouble == Trouble::ScorerDown || search.blocks_batches())
        {
            return None;
        }

        let call = plan.peek_call(&self.records, clock)?;
        let group = call.group();
        let is_slow = call.first_miner().is_slow;

        // A batch for marking can open before the validator's own. Its risky calls wait for that one,
        // so that they cannot take the scorer down before the main group of the round is scored.
        let is_risky = group > Group::Main || (group == Group::Main && is_slow);
        if is_risky && plan.opened.epoch > self.last_round_opened.epoch {
            return None;
        }
        Some((Priority { group, is_slow, calls_sent: plan.calls_sent() }, call))
    }

    fn send_batch_call(&mut self, batch: u64, clock: Clock) -> Option<Action> {
        let plan = self.plans.get_mut(&batch)?;
        // A call that starts just before the deadline must not look like a hang.
        let limit_ms = plan.batch.deadline.saturating_sub(clock.now).max(clock.scoring_ms);
        let call = plan.take_call(clock.now)?;
        Some(self.send(call, Purpose::Batch, limit_ms, clock))
    }

    fn send_replay(&mut self, clock: Clock) -> Option<Action> {
        let search = self.search.as_ref()?;
        let replay = search.next_replay(clock)?;
        if !self.process.is_fit_for(&replay.call, replay.isolation) {
            return self.restart_if_idle();
        }
        if self.should_postpone_replay(search, clock) {
            return None;
        }
        Some(self.send(replay.call, Purpose::Replay, replay.limit_ms, clock))
    }

    /// While rounds count and nobody is suspected, a replay waits if it might run into the next
    /// round. Otherwise the search itself would cost a slow scorer its rounds.
    fn should_postpone_replay(&self, search: &Search, clock: Clock) -> bool {
        let next_round_at = self.last_round_opened.now.saturating_add(clock.epoch_ms);
        let left_ms = next_round_at.saturating_sub(clock.now);
        let may_delay_round = left_ms > 0 && search.longest_pass_ms() > left_ms;
        may_delay_round && self.last_round_counted && !search.has_suspect()
    }

    /// Restarts the scorer, unless that would end calls in flight. A later poll then tries again.
    pub(super) fn restart_if_idle(&mut self) -> Option<Action> {
        if !self.in_flight.is_empty() {
            return None;
        }
        self.process = Process::default();
        Some(Action::Restart { is_patient: false })
    }

    fn send(&mut self, call: PlannedCall, purpose: Purpose, limit_ms: u64, clock: Clock) -> Action {
        let id = self.next_id();
        let action = Action::Call(self.start_call(id, &call, limit_ms));
        self.in_flight.insert(id, SentCall { call, purpose, sent_at: clock.now });
        action
    }

    /// Notes that the process gets a call's answers, and returns the call as the host needs it.
    pub(super) fn start_call(&mut self, id: u64, call: &PlannedCall, limit_ms: u64) -> Call {
        self.process.note_call(call);
        Call {
            id,
            batch: call.batch,
            task: call.task,
            miners: call.miners.iter().map(|miner| miner.index).collect(),
            limit_ms: self.with_warm_up(limit_ms),
        }
    }

    /// Adds the time in which the process may still have to load its model.
    pub(super) const fn with_warm_up(&self, limit_ms: u64) -> u64 {
        let warm_up_ms = if self.process.is_warm { 0 } else { self.records.warm_up.extra_ms() };
        limit_ms.saturating_add(warm_up_ms)
    }
}

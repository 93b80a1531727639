//! Decides which answers a validator's scorer gets, and what follows when it crashes or stalls
//! (`docs/spec/scorer-failures.md`).
//!
//! A host opens batches, performs the [`Action`]s of [`Triage::poll`], and reports each call's end.
//!
//! Invariants:
//! - every batch closes by its deadline, and a task counts for all clean miners or for none, except
//!   that slow ones take turns if no task would count otherwise;
//! - a miner is barred only if its answer fails alone, while the scorer handles another one;
//! - a replay is the only call in flight.

mod interface;
mod plan;
mod records;
mod search;
#[cfg(test)]
mod tests;
mod timing;

use std::collections::{BTreeMap, VecDeque};

use ganglion_types::internal::inject;

pub use self::interface::{
    Action, Batch, BatchResult, Call, Clock, Entrant, FRAME_BYTES, Outcome, Status,
};
use self::plan::{Group, Part, Plan};
pub use self::records::{Bar, Fault, Records};
use self::search::{End, Replay, Search, Step};

/// After a search that found the scorer merely slow, rounds that count start no other for this many
/// times as long.
const REST_FACTOR: u64 = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    Round,
    Retry,
    Search,
}

#[derive(Clone, Debug)]
struct Flight {
    batch: u64,
    part: Part,
    purpose: Purpose,
    sent: u64,
}

/// The state of one validator's scoring.
#[derive(Debug, Default)]
pub struct Triage {
    records: Records,
    plans: BTreeMap<u64, Plan>,
    flights: BTreeMap<u64, Flight>,
    search: Option<Search>,
    /// Calls that failed together, or during a search. Each is repeated alone.
    retries: VecDeque<Flight>,
    /// The number of calls that failed together, unless a search may explain that.
    concurrent: Option<usize>,
    /// Whether the failure has recurred, so that new batches wait for the replays.
    is_urgent: bool,
    /// The epoch of a failure that no replay repeated, if no round has counted since.
    stuck_since: Option<u64>,
    /// The last epoch with a batch of the validator's own.
    own_epoch: u64,
    /// The first epoch in which a round that counts may start a search.
    rests_until: u64,
    /// Whether the last search found no culprit, and no round has counted since.
    is_unexplained: bool,
    /// Whether the scorer's process has given a score above 0, and so has loaded what it needs.
    is_warm: bool,
    /// The longest call since the last failure. A call that scores 0 may load the model too.
    longest_ms: u64,
    /// One epoch after the answers of the last round that counted.
    next_round_at: u64,
    /// When the last call ended.
    replied_at: u64,
    actions: VecDeque<Action>,
    last_id: u64,
}

impl Triage {
    /// Starts from stored records.
    #[must_use]
    pub fn new(mut records: Records) -> Self {
        records.demote_suspects();
        Self { records, ..Self::default() }
    }

    /// Returns the records, which the host stores whenever they change.
    #[must_use]
    pub const fn records(&self) -> &Records {
        &self.records
    }

    /// Adds a batch, and returns its id.
    pub fn open(&mut self, clock: Clock, batch: Batch) -> u64 {
        if batch.is_own {
            self.own_epoch = clock.epoch;
        }
        self.records.admit(&batch.miners, clock.epoch);
        let mut plan = Plan::new(batch, &self.records, clock);
        self.is_urgent &= self.is_searching();
        if self.is_urgent || self.search.as_ref().is_some_and(Search::has_suspect) {
            plan.failed = Some(Group::First);
        }
        self.last_id = self.last_id.saturating_add(1);
        self.plans.insert(self.last_id, plan);
        self.last_id
    }

    /// Returns when to poll again if nothing else happens.
    #[must_use]
    pub fn wake_at(&self) -> Option<u64> {
        self.plans.values().filter(|plan| plan.is_open).map(|plan| plan.batch.deadline).min()
    }

    /// Returns until when the rounds that this validator loses may be a miner's fault, so that its
    /// scores should not age. A scorer that stays down, or whose last search failed, has no excuse.
    #[must_use]
    pub fn excused_until(&self, clock: Clock, load_ms: u64) -> Option<u64> {
        let wait_ms = load_ms.saturating_mul(3).saturating_add(self.records.warm_up.extra_ms());
        let until = self.replied_at.saturating_add(wait_ms).saturating_add(clock.epoch_ms);
        (self.is_searching() && !self.is_unexplained).then_some(until)
    }

    /// Returns the next action. `slots` is the number of calls that the scorer handles at once, or 0
    /// while it is not ready.
    pub fn poll(&mut self, clock: Clock, slots: usize) -> Option<Action> {
        self.is_warm &= slots > 0;
        let slots = slots.min(self.records.doubt.calls_max.unwrap_or(usize::MAX).max(1));
        (self.actions.pop_front())
            .or_else(|| self.close(clock))
            .or_else(|| self.release(clock))
            .or_else(|| if self.flights.len() < slots { self.call(clock) } else { None })
    }

    fn is_searching(&self) -> bool {
        self.search.is_some() || !self.retries.is_empty()
    }

    fn is_blocked(&self, plan: &Plan) -> bool {
        plan.failed.is_some() && self.is_searching()
    }

    fn is_in_use(&self, batch: u64) -> bool {
        self.flights.values().chain(&self.retries).any(|flight| flight.batch == batch)
            || self.search.as_ref().is_some_and(|search| search.batch == batch)
    }

    fn close(&mut self, clock: Clock) -> Option<Action> {
        let (&batch, _) = self.plans.iter().find(|(batch, plan)| {
            let next = plan.pending.front();
            let is_done = next.is_none_or(|part| plan.is_too_late(part, &self.records, clock))
                && !self.is_in_use(**batch);
            plan.is_open && (is_done || clock.now >= plan.batch.deadline)
        })?;

        let plan = self.plans.get_mut(&batch)?;
        let result = plan.close(&mut self.records);
        if plan.batch.is_own && result.unfinished.len() < plan.batch.tasks.len() {
            self.next_round_at = plan.opened.now.saturating_add(clock.epoch_ms);
            self.stuck_since = None;
            self.is_unexplained = false;
        }
        inject!(RuleBug::CrashForgotten, {
            self.records = Records::default();
            self.retries.clear();
            self.search = None;
        });
        Some(Action::Close { batch, result })
    }

    /// Releases a closed batch, unless it ran out of time and a search should find out why.
    fn release(&mut self, clock: Clock) -> Option<Action> {
        let is_unused = |(batch, plan): &(&u64, &Plan)| {
            let is_held_up = clock.now < plan.batch.deadline.saturating_add(clock.scoring_ms)
                && self.flights.values().any(|flight| flight.sent < plan.batch.deadline);
            !plan.is_open && !is_held_up && !self.is_in_use(**batch)
        };
        let (&batch, _) = self.plans.iter().find(is_unused)?;

        let is_free = !self.is_searching();
        let plan = self.plans.get_mut(&batch)?;
        if std::mem::take(&mut plan.is_overrun)
            && is_free
            && (plan.is_lost || clock.epoch >= self.rests_until)
            && let Some(part) = plan.slowest_task()
        {
            self.search = Some(Search::new(batch, plan, part, None, &self.records, clock));
            return self.release(clock);
        }
        self.plans.remove(&batch);
        Some(Action::Release { batch })
    }

    /// Rounds go before replays, so that one chance failure of a slow scorer costs only its round.
    fn call(&mut self, clock: Clock) -> Option<Action> {
        if self.flights.values().any(|flight| flight.purpose != Purpose::Round) {
            return None;
        }
        let (batch, part, purpose, limit_ms) = if let Some(batch) = self.next_batch(clock) {
            let plan = self.plans.get_mut(&batch)?;
            let left = plan.batch.deadline.saturating_sub(clock.now);
            (batch, plan.take()?, Purpose::Round, left.max(clock.scoring_ms))
        } else if !self.flights.is_empty() {
            return None;
        } else if let Some(search) = &self.search {
            match search.step(self.plans.get(&search.batch)?, &self.records, clock) {
                Step::Replay { .. } if search.would_delay(self.next_round_at, clock) => {
                    return None;
                }
                Step::Replay { part, limit_ms } => (search.batch, part, Purpose::Search, limit_ms),
                Step::End(_) => {
                    self.conclude(clock);
                    return self.poll(clock, 1);
                }
            }
        } else {
            let retry = self.retries.front()?;
            (retry.batch, retry.part.clone(), Purpose::Retry, clock.scoring_ms)
        };

        let warm_up_ms = if self.is_warm { 0 } else { self.records.warm_up.extra_ms() };
        let limit_ms = limit_ms.saturating_add(warm_up_ms);

        self.last_id = self.last_id.saturating_add(1);
        let miners = part.miners.clone();
        let call = Call { id: self.last_id, batch, task: part.task, miners, limit_ms };
        self.flights.insert(call.id, Flight { batch, part, purpose, sent: clock.now });
        Some(Action::Call(call))
    }

    /// Batches take turns within a group, and a group waits until the earlier ones have finished.
    fn next_batch(&self, clock: Clock) -> Option<u64> {
        let open = self.plans.iter().filter(|(_, plan)| plan.is_open && !self.is_blocked(plan));
        let next = open.filter_map(|(batch, plan)| {
            let part = plan.pending.front()?;
            let is_slow = plan.is_slow(part);
            // Answers to marked tasks may be ready before those to the validator's own.
            let is_early =
                (is_slow || part.group > Group::First) && plan.opened.epoch > self.own_epoch;
            let is_late = plan.is_too_late(part, &self.records, clock);
            (!is_early && !is_late).then_some((part.group, is_slow, plan.calls, *batch))
        });
        let (group, .., batch) = next.min()?;
        self.flights.values().all(|flight| flight.part.group >= group).then_some(batch)
    }

    /// Takes the outcome of a call. Returns whether the host should keep its scores or its error.
    pub fn finish(&mut self, clock: Clock, call: u64, outcome: Outcome) -> bool {
        let Some(flight) = self.flights.remove(&call) else { return false };
        let Some(plan) = self.plans.get_mut(&flight.batch) else { return false };
        let counts = match &outcome {
            Outcome::Scored(scores) => plan.record(&flight.part, Some(scores)),
            Outcome::Refused => plan.record(&flight.part, None),
            Outcome::Down(fault) => {
                self.on_down(&flight, *fault, clock);
                false
            }
            Outcome::Unsent => {
                if flight.purpose == Purpose::Round {
                    plan.pending.push_front(flight.part);
                }
                return false;
            }
        };
        self.replied_at = clock.now;

        let was_loading = self.note_warm_up(&flight, &outcome, clock);
        match flight.purpose {
            // The call's time says nothing about its answers. A search asks for it again.
            Purpose::Search | Purpose::Round if was_loading => {}
            Purpose::Search => self.observe(&flight, &outcome, clock),
            Purpose::Retry if !matches!(outcome, Outcome::Down(_)) => self.on_retried(clock),
            Purpose::Round if !matches!(outcome, Outcome::Down(_)) => {
                self.note_time(&flight, &outcome, clock);
            }
            Purpose::Retry | Purpose::Round => {}
        }
        counts
    }

    /// Returns whether the scorer may have loaded its model during this call, as some do lazily.
    fn note_warm_up(&mut self, flight: &Flight, outcome: &Outcome, clock: Clock) -> bool {
        let took_ms = clock.now.saturating_sub(flight.sent);
        self.longest_ms =
            if matches!(outcome, Outcome::Down(_)) { 0 } else { self.longest_ms.max(took_ms) };

        let plan = self.plans.get(&flight.batch);
        if self.is_warm || !plan.is_some_and(|plan| plan.any_earns(&flight.part, outcome)) {
            return false;
        }
        self.is_warm = true;

        self.records.warm_up.measure(self.longest_ms);
        took_ms >= clock.scoring_ms / 8
    }

    /// Notes the time that a round's call took, and whether it left the later groups too little.
    fn note_time(&mut self, flight: &Flight, outcome: &Outcome, clock: Clock) {
        if let Some(plan) = self.plans.get_mut(&flight.batch) {
            let took_ms = clock.now.saturating_sub(flight.sent);
            plan.note_time(&flight.part, took_ms, clock);
            plan.charge(&flight.part, outcome, took_ms, &mut self.records);
        }

        if flight.part.group > Group::Proving {
            return;
        }
        let is_held_up = |plan: &&mut Plan| plan.batch.is_own && flight.sent < plan.batch.deadline;
        for plan in self.plans.values_mut().filter(is_held_up) {
            plan.is_short_of_time |= clock.now > plan.opened.now.midpoint(plan.batch.deadline);
            // At the deadline, this call could still have been a stall.
            if plan.is_short_of_time && !plan.is_open && plan.failed.is_none() {
                plan.move_late_groups(&mut self.records);
            }
        }
    }

    fn on_down(&mut self, flight: &Flight, fault: Fault, clock: Clock) {
        let group = flight.part.group;
        self.is_warm = false;
        if fault == Fault::Stall {
            self.records.warm_up.is_on_trial &= flight.purpose != Purpose::Search;
            let is_patient = flight.purpose == Purpose::Round && group == Group::First;
            self.actions.push_back(Action::Restart { is_patient });
        }
        for plan in self.plans.values_mut() {
            plan.failed = Some(group);
            plan.is_overrun = false;
            plan.arrange(&self.records);
        }
        if flight.purpose == Purpose::Search {
            return;
        }

        // A failure is more pressing than the question why a round was slow.
        self.search.take_if(|search| search.fault.is_none() && !search.has_suspect());

        // One call can end or block all that are in flight, so any of them may be the cause.
        self.is_urgent = self.is_searching();
        self.retries = std::mem::take(&mut self.flights).into_values().collect();
        if self.is_searching() {
            self.retries.push_front(flight.clone());
            self.concurrent = self.search.is_none().then_some(self.retries.len());
        } else if let Some(plan) = self.plans.get(&flight.batch) {
            let part = flight.part.clone();
            self.search =
                Some(Search::new(flight.batch, plan, part, Some(fault), &self.records, clock));
            if flight.part.miners.len() == 1 {
                self.observe(flight, &Outcome::Down(fault), clock);
            }
        }
    }

    /// Gives the search the outcome of a call.
    fn observe(&mut self, flight: &Flight, outcome: &Outcome, clock: Clock) {
        if let Some(search) = &mut self.search
            && let Some(plan) = self.plans.get(&search.batch)
            && let [miner, ..] = *flight.part.miners.as_slice()
        {
            let replay = Replay { miner, outcome, took_ms: clock.now.saturating_sub(flight.sent) };
            self.actions.extend(search.observe(replay, plan, &mut self.records, clock));
            self.is_unexplained &= !search.has_culprit;
            self.conclude(clock);
        }
    }

    fn on_retried(&mut self, clock: Clock) {
        self.retries.pop_front();
        if !self.retries.is_empty() {
            return;
        }
        if let Some(calls) = self.concurrent.take()
            && self.note_unrepeated(clock)
        {
            self.records.doubt.calls_max = Some(calls.div_ceil(2));
        }
        self.resume();
    }

    /// Ends the search if it has no step left.
    fn conclude(&mut self, clock: Clock) {
        let Some(search) = &self.search else { return };
        let Some(plan) = self.plans.get_mut(&search.batch) else { return };
        let Step::End(end) = search.step(plan, &self.records, clock) else { return };
        self.is_unexplained = !search.has_culprit;
        match end {
            End::Explained => {}
            End::SlowScorer => {
                // Smaller calls are no remedy if they finish no task.
                if plan.is_lost && plan.batch.is_own {
                    self.records.doubt.answers_max = None;
                    self.records.doubt.calls_max = None;
                }
                let rest = search.cost(clock).saturating_mul(REST_FACTOR);
                self.rests_until = clock.epoch.saturating_add(rest);
            }
            End::OwnFailure => self.records.doubt_scorer(clock.epoch),
            End::Undecided => search.give_up(plan, &mut self.records, clock),
            End::NotRepeated => {
                let answers = search.part.miners.len();
                if self.note_unrepeated(clock) {
                    self.records.doubt.answers_max = Some(answers.div_ceil(2));
                }
            }
        }

        self.search = None;
        self.resume();
    }

    /// Counts a failure that no replay repeated. Returns whether such failures keep voiding rounds,
    /// as when answers exhaust the scorer's memory only together.
    fn note_unrepeated(&mut self, clock: Clock) -> bool {
        self.is_unexplained = true;
        self.records.doubt_scorer(clock.epoch);
        self.stuck_since.replace(clock.epoch).is_some_and(|since| since < clock.epoch)
    }

    /// Applies the records to the work that is left. No call may be in flight.
    fn resume(&mut self) {
        self.plans.values_mut().for_each(|plan| plan.arrange(&self.records));
        self.retries.retain_mut(|Flight { batch, part, .. }| {
            let Some(plan) = self.plans.get(batch) else { return false };
            part.miners.retain(|miner| plan.groups.get(miner) == Some(&part.group));
            if part.miners.len() > 1 {
                part.miners.retain(|miner| !plan.slow.contains(miner));
            }
            !part.miners.is_empty()
        });
    }
}

//! Decides which answers a validator's scorer gets, and what follows when it crashes or stalls
//! (`docs/spec/scorer-failures.md`).
//!
//! A host opens batches, performs the [`Action`]s of [`Triage::poll`], and reports each call's end.
//!
//! Invariants:
//! - every batch closes by its deadline, and a task counts for all clean miners or for none;
//! - a miner is barred only if its answer fails alone, while the scorer handles another one;
//! - a replay is the only call in flight.

mod plan;
mod records;
mod search;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use ganglion_types::internal::inject;

use self::plan::{Group, Part, Plan};
pub use self::records::{Bar, Fault, Records};
use self::search::{End, Search, Step};

/// Overhead in bytes that each answer adds to a call.
pub const FRAME_BYTES: usize = 640;

/// The time, and the subnet's current schedule.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    /// Monotonic time in milliseconds.
    pub now: u64,
    /// The open epoch.
    pub epoch: u64,
    /// The length of an epoch.
    pub epoch_ms: u64,
    /// The time from the miners' answers until the weights are due.
    pub scoring_ms: u64,
}

/// A miner that answered a batch.
#[derive(Clone, Debug)]
pub struct Entrant {
    /// Its uid.
    pub uid: u16,
    /// The epoch of its registration.
    pub registered_at: u64,
    /// The bytes of its answer to each task; 0 for a missing one.
    pub sizes: Vec<usize>,
}

/// The answers to one validator's tasks.
#[derive(Clone, Debug)]
pub struct Batch {
    /// `false` for another validator's tasks, which are being marked.
    pub is_own: bool,
    /// Whether the scorer may accept an answer without giving it a score yet.
    pub judges_later: bool,
    /// When the scores are due.
    pub deadline: u64,
    /// The tasks to score, in order, each with the bytes of answers that fit into one call.
    pub tasks: Vec<(usize, usize)>,
    /// The miners. Calls and results refer to them by index.
    pub miners: Vec<Entrant>,
}

/// One `score` call.
#[derive(Clone, Debug)]
pub struct Call {
    /// The id to pass to [`Triage::finish`].
    pub id: u64,
    /// The batch, which may be closed already.
    pub batch: u64,
    /// The task.
    pub task: usize,
    /// The miners whose answers to send.
    pub miners: Vec<usize>,
    /// The time after which the call has stalled.
    pub limit_ms: u64,
}

/// The way in which a call ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The scorer returned these scores, one per answer.
    Scored(Vec<Option<i64>>),
    /// It returned an error, and keeps running.
    Refused,
    /// It crashed or stalled. The outcomes of the other calls in flight are ignored.
    Down(Fault),
    /// The call did not reach it.
    Unsent,
}

/// What became of a miner's answers to the tasks that count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// The scorer handled them.
    Scored,
    /// It returned an error for some.
    Refused,
    /// Some did not get their turn, because the miner has no clean record yet.
    Waiting,
    /// The miner is barred.
    Barred(Bar),
}

/// The part of a batch that counts.
#[derive(Clone, Debug, Default)]
pub struct BatchResult {
    /// Tasks that count for no miner, because it is arbitrary whose answers were scored in time.
    pub unfinished: BTreeSet<usize>,
    /// The status of each miner.
    pub miners: Vec<Status>,
    /// Whether a crash or a stall held up the batch.
    pub has_failed: bool,
}

impl BatchResult {
    /// Removes the scores that do not count. They are indexed by miner and then by task.
    pub fn apply(&self, scores: &mut [Vec<Option<i64>>]) {
        for (row, status) in scores.iter_mut().zip(&self.miners) {
            for (task, score) in row.iter_mut().enumerate() {
                if self.unfinished.contains(&task) || matches!(status, Status::Barred(_)) {
                    *score = None;
                }
            }
        }
    }
}

/// An instruction to the host.
#[derive(Clone, Debug)]
#[must_use]
pub enum Action {
    /// Start this call.
    Call(Call),
    /// Restart the stalled scorer.
    Restart {
        /// Whether it may be merely slow. If it loads for over an epoch, wait that long first.
        is_patient: bool,
    },
    /// Hand over a batch's scores, but keep its answers.
    Close {
        /// The batch.
        batch: u64,
        /// The part that counts.
        result: BatchResult,
    },
    /// Drop a batch's answers.
    Release {
        /// The batch.
        batch: u64,
    },
    /// Report a new bar.
    Barred {
        /// The miner.
        uid: u16,
        /// Its bar.
        bar: Bar,
    },
}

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

    /// Returns the next action. `slots` is the number of calls that the scorer handles at once, or 0
    /// while it is not ready.
    pub fn poll(&mut self, clock: Clock, slots: usize) -> Option<Action> {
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
            let is_done = plan.pending.is_empty() && !self.is_in_use(**batch);
            plan.is_open && (is_done || clock.now >= plan.batch.deadline)
        })?;
        let plan = self.plans.get_mut(&batch)?;
        let result = plan.close(&mut self.records);
        if plan.batch.is_own && result.unfinished.len() < plan.batch.tasks.len() {
            self.stuck_since = None;
        }
        inject!(RuleBug::CrashForgotten, {
            self.records = Records::default();
            self.retries.clear();
            self.search = None;
        });
        Some(Action::Close { batch, result })
    }

    /// Releases a closed batch, unless it finished no task and a search should find out why.
    fn release(&mut self, clock: Clock) -> Option<Action> {
        let is_unused = |(batch, plan): &(&u64, &Plan)| {
            let is_held_up = self.flights.values().any(|flight| flight.sent < plan.batch.deadline);
            !plan.is_open && !is_held_up && !self.is_in_use(**batch)
        };
        let (&batch, _) = self.plans.iter().find(is_unused)?;
        let is_free = !self.is_searching();
        let plan = self.plans.get_mut(&batch)?;
        if std::mem::take(&mut plan.is_overrun)
            && is_free
            && let Some(part) = plan.first_task()
        {
            self.search = Some(Search::new((batch, plan), part, None, &self.records, clock));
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
        let (batch, part, purpose, limit_ms) = if let Some(batch) = self.next_batch() {
            let plan = self.plans.get_mut(&batch)?;
            let left = plan.batch.deadline.saturating_sub(clock.now);
            (batch, plan.take()?, Purpose::Round, left.max(clock.scoring_ms))
        } else if !self.flights.is_empty() {
            return None;
        } else if let Some(search) = &self.search {
            match search.step(self.plans.get(&search.batch)?, &self.records, clock) {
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
        self.last_id = self.last_id.saturating_add(1);
        let miners = part.miners.clone();
        let call = Call { id: self.last_id, batch, task: part.task, miners, limit_ms };
        self.flights.insert(call.id, Flight { batch, part, purpose, sent: clock.now });
        Some(Action::Call(call))
    }

    /// Batches take turns within a group, and a group waits until the earlier ones have finished.
    fn next_batch(&self) -> Option<u64> {
        let open = self.plans.iter().filter(|(_, plan)| plan.is_open && !self.is_blocked(plan));
        let next = open.filter_map(|(batch, plan)| {
            let group = plan.pending.front()?.group;
            // Answers to marked tasks may be ready before those to the validator's own.
            let is_early = group > Group::First && plan.opened.epoch > self.own_epoch;
            (!is_early).then_some((group, plan.calls, *batch))
        });
        let (group, _, batch) = next.min()?;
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
        match flight.purpose {
            Purpose::Search => self.observe(&flight, &outcome, clock),
            Purpose::Retry if !matches!(outcome, Outcome::Down(_)) => self.on_retried(clock),
            Purpose::Round if !matches!(outcome, Outcome::Down(_)) => {
                self.note_time(&flight, clock)
            }
            Purpose::Retry | Purpose::Round => {}
        }
        counts
    }

    /// Notes that miners with a record, in any batch, left the later groups too little time.
    fn note_time(&mut self, flight: &Flight, clock: Clock) {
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
        if fault == Fault::Stall {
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

        // One call can end or block all that are in flight, so any of them may be the cause.
        self.is_urgent = self.is_searching();
        self.retries = std::mem::take(&mut self.flights).into_values().collect();
        if self.is_searching() {
            self.retries.push_front(flight.clone());
            self.concurrent = self.search.is_none().then_some(self.retries.len());
        } else if let Some(plan) = self.plans.get(&flight.batch) {
            let (batch, part) = ((flight.batch, plan), flight.part.clone());
            self.search = Some(Search::new(batch, part, Some(fault), &self.records, clock));
            self.observe(flight, &Outcome::Down(fault), clock);
        }
    }

    /// Gives the search the outcome of a call, if that had a single answer.
    fn observe(&mut self, flight: &Flight, outcome: &Outcome, clock: Clock) {
        if let Some(search) = &mut self.search
            && let Some(plan) = self.plans.get(&search.batch)
            && let [miner] = *flight.part.miners.as_slice()
        {
            let call = (miner, outcome, clock.now.saturating_sub(flight.sent));
            self.actions.extend(search.observe(call, plan, &mut self.records, clock));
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
        match end {
            End::Explained => {}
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
        self.records.doubt_scorer(clock.epoch);
        self.stuck_since.replace(clock.epoch).is_some_and(|since| since < clock.epoch)
    }

    /// Applies the records to the work that is left. No call may be in flight.
    fn resume(&mut self) {
        self.plans.values_mut().for_each(|plan| plan.arrange(&self.records));
        self.retries.retain_mut(|Flight { batch, part, .. }| {
            let Some(plan) = self.plans.get(batch) else { return false };
            part.miners.retain(|miner| plan.groups.get(miner) == Some(&part.group));
            !part.miners.is_empty()
        });
    }
}

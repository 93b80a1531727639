//! Divides the time of a validator's scorer among the miners, so that no miner decides another's score.
//!
//! [`Queue`] is a state machine without IO. Its *host*, which is the node or the simulator, has one for
//! each track. The host adds answers with [`Queue::open`], performs each [`Action`] that [`Queue::poll`]
//! returns, reports how each call goes, and stores the [`Accounts`].
//!
//! A *batch* is all answers to one validator's tasks. A *turn* scores what one miner has open in all
//! batches. A *forking* scorer runs each turn in a new process, and a *shared* one runs all in the same.
//! The *phase* is the time from the miners' answers until the weights are due. An answer *earns* if it
//! scores above 0, which is the only proof that the scorer works. The *usual* cost of an answer is the
//! median by pay.
//!
//! # Time
//!
//! 1. **Tasks.** All miners are scored on the same first tasks, as many as fit at the usual cost. The
//!    number is fixed beforehand, so that no miner can end the round before its first wrong answer.
//! 2. **Limits.** A turn's *short limit* is half an equal share of the time, or half as much again as
//!    its miner has needed. The turn is stopped there if another waits. The miner then comes back with
//!    its *long limit*, which is a quarter of the phase or more. After two rounds in a row that it did
//!    not finish, it begins with that.
//! 3. **Order.** Turns that fit into an equal share go first. Apart from that, the lowest limit per round
//!    of waiting does, so that dearer miners share the rest of the time equally in the long run.
//! 4. **Results.** A miner whose fork crashes, or that does not finish although it had its long limit,
//!    gets 0 for the rest. So does one that fails to finish in a quarter of the phase for the third time in
//!    a row. Any other unfinished miner *waits*, and keeps its average. If its last score
//!    was under half of its recent ones, it gets 0 instead, so that waiting hides no decline.
//! 5. **The scorer's own trouble.** A task does not count if no miner that earned has finished it, or if
//!    all of those end in errors. An incomplete round in which nobody earned counts for nobody.
//!
//! # A shared scorer
//!
//! 6. **Joint calls.** The answers to a task go into the same calls, because a scorer may work on them at
//!    once. If that fails, or finishes fewer tasks than turns would, the miners get turns for 2 rounds,
//!    doubling up to 64. Miners on *probation* always do, and all do when one of those has waited for
//!    eight rounds. A miner that is far dearer than usual is put on probation.
//! 7. **No late calls.** A call cannot be stopped, so a turn sends none that would end after the deadline.
//! 8. **The canary** is an earning answer of the best-paid miner, unless that is on probation and another
//!    canary exists. It is scored again after each turn, and after joint calls that stopped earning. If it
//!    fails three times, the process is damaged, unless it then fails in a new one too.
//! 9. **Failures.** A scorer that crashes, stalls or is damaged is restarted, as is one whose `make_task`
//!    fails after an answer. The miners whose turns were running are on probation. In turns, such miners
//!    and those that have never earned go last and alone. All of these pause for five times the time that
//!    was lost. A miner that was cleared and is suspected again pauses for 100 times that time,
//!    or 64 epochs if that is less.
//! 10. **Suspensions.** A miner whose turn saw a crash or a stall goes first in the next process. If that
//!     fails too, and another miner or the canary then earns, it is suspended and scores 0. The next time, no new
//!     process is needed as proof.
//!
//! Rules 9 and 10 also apply if the parent of a forking scorer ends. `docs/spec/scorer-failures.md` states
//! the guarantees and their limits.

mod accounts;
mod batch;
mod failures;
mod interface;
mod limits;
mod order;
#[cfg(test)]
mod tests;
mod turn;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use self::accounts::MinerId;
pub use self::accounts::{Accounts, Bar, Fault};
use self::batch::OpenBatch;
use self::failures::Health;
pub use self::interface::*;
use self::limits::Typical;
use self::order::Place;
use self::turn::Turn;

/// The state of one validator's scoring on one track. Times are in the milliseconds of [`Clock`].
#[derive(Debug, Default)]
pub struct Queue {
    accounts: Accounts,
    batches: BTreeMap<u64, OpenBatch>,
    /// How far each miner has come with the open batches.
    progress: BTreeMap<MinerId, Progress>,
    /// The turns that wait, in order. `None` if that must be worked out again.
    order: Option<BTreeSet<Place>>,
    /// The turns that are running, by id. A shared scorer's can outlast their batches.
    turns: BTreeMap<u64, Turn>,
    health: Health,
    /// Known once a turn has earned.
    typical: Option<Typical>,
    clock: Clock,
    /// The number of answers that the scorer took at once when it was last ready.
    slots: usize,
    actions: VecDeque<Action>,
    /// The last id that was given to a batch, a turn or a call.
    last_id: u64,
}

/// What has happened to a miner in this round.
#[derive(Clone, Copy, Debug, Default)]
struct Progress {
    /// How often its turn was stopped.
    stops: u8,
    /// Whether its unfinished answers count as 0.
    has_had_its_chance: bool,
    /// Whether it gets no further turn.
    is_done: bool,
    /// Whether its scores come from a process that a rival may have damaged.
    is_discarded: bool,
    is_cost_known: bool,
    time_ms: u64,
}

impl Queue {
    /// Starts from stored accounts.
    #[must_use]
    pub fn new(accounts: Accounts) -> Self {
        Self { accounts: accounts.imported(), ..Self::default() }
    }

    /// Returns the accounts, which the host stores whenever their encoding changes.
    #[must_use]
    pub const fn accounts(&self) -> &Accounts {
        &self.accounts
    }

    /// Adds a batch, and returns its id.
    pub fn open(&mut self, clock: Clock, batch: Batch) -> u64 {
        self.set_clock(clock);
        if self.batches.is_empty() {
            self.progress.clear();
        }
        self.accounts.admit(&batch.miners, clock.epoch);
        self.typical = self.typical_cost(&batch);

        let id = self.next_id();
        let batch = self.plan(id, batch);
        self.batches.insert(id, batch);
        self.order = None;
        id
    }

    /// Returns the next action.
    pub fn poll(&mut self, clock: Clock) -> Option<Action> {
        self.set_clock(clock);
        if self.actions.is_empty() {
            self.close_late_batches();
            self.stop_overdue_turns();
            self.advance_turns();
            while self.actions.is_empty() && self.begin_turn() {
                self.advance_turns();
            }
            self.close_finished_batches();
        }
        self.actions.pop_front()
    }

    /// Returns when to poll again if nothing else happens.
    #[must_use]
    pub fn wake_at(&self) -> Option<u64> {
        let deadlines = self.batches.values().map(|batch| batch.deadline);
        deadlines.chain(self.turns.values().filter_map(|turn| self.stops_at(turn))).min()
    }

    fn set_clock(&mut self, clock: Clock) {
        self.clock = clock;
        if clock.slots > 0 {
            self.slots = clock.slots;
        } else if self.turns.is_empty() {
            // Otherwise the end of a call is still to come, and its blame depends on the old process.
            self.health.note_new_process();
        }
    }

    fn progress(&self, miner: MinerId) -> Progress {
        self.progress.get(&miner).copied().unwrap_or_default()
    }

    fn progress_mut(&mut self, miner: MinerId) -> &mut Progress {
        self.progress.entry(miner).or_default()
    }

    const fn next_id(&mut self) -> u64 {
        self.last_id = self.last_id.saturating_add(1);
        self.last_id
    }
}

/// Returns `value · numerator / denominator`, rounded down. A denominator of 0 counts as 1.
fn scale(value: u64, numerator: u64, denominator: u64) -> u64 {
    let product = value.saturating_mul(numerator);
    product.checked_div(denominator).unwrap_or(product)
}

fn wide(count: usize) -> u64 {
    u64::try_from(count).unwrap_or(u64::MAX)
}

//! Decides which answers a validator's scorer gets, and what follows when the scorer fails.
//!
//! Miners are not trusted, and one process scores the answers of all of them. An answer that
//! crashes that process, hangs it or uses up its time could therefore cost every other miner its
//! score. Triage finds such an answer, and keeps it away from the others. It must not punish a
//! miner for a scorer that fails by itself, or for damage that a rival did.
//! `docs/spec/scorer-failures.md` states the guarantees and their limits.
//!
//! # Using it
//!
//! [`Triage`] is a state machine without IO. Its *host*, which is the node or the simulator, has one
//! for each track. The host adds answers with [`Triage::open`], performs each [`Action`] that
//! [`Triage::poll`] returns, and reports the end of each call with [`Triage::finish`]. It also
//! reports the making of each round's tasks with [`Triage::finish_draw`]. It stores the
//! [`Records`], which are all that survives a restart of the node.
//!
//! # Terms
//!
//! Term | Meaning
//! ---|---
//! Batch | All answers to one validator's tasks of one epoch. A validator scores its *own* batch, which is its *round*, and with marking also samples of other validators' batches
//! Marking | Scoring a sample of another validator's answers again, to check its scores
//! Track | One kind of task, with its own scorer
//! `weigh` | An optional method of the scorer, which turns all of a round's results into weights
//! Scoring time | The time from the miners' answers until the weights are due
//! To earn | To get a score above 0, or to be accepted for `weigh` without a score. Only that shows that the scorer did its real work, because it can reject garbage without doing any
//! Down | The scorer *crashed* (its process ended) or *stalled* (a call passed its time limit, as in a hang)
//! Lost round | A round in which no task counts, or which left no time for `weigh`
//! Replay | A call with a single answer that was kept from a batch, to see what it does to the scorer
//! To pass | To be replayed without the failure that is being investigated, whatever the score
//! Search | The replays that look for the cause of one failure
//! Control | Another miner's answer to the same task that earns. It shows that the scorer works
//! Canary | One answer that has earned, which the host keeps after its batch to test the scorer with
//! Rival | Any other miner
//! Clean, trusted | A miner's record is *clean* after enough rounds in which it earned. Clean miners are *trusted*, and so is everybody while there is no alert and no clean miner
//! Alert | A long period after an incident, in which miners without a clean record are *on probation*: they are scored after the others
//! Pause | A period after a miner without a clean record was suspended, in which miners with similarly short records are not scored
//! Excused | A lost round is *excused* if a miner may have caused it. It then does not make the validator's scores stale
//!
//! # A crash
//!
//! 1. The host's supervisor starts a new process. No kept batch gets further ordinary calls while
//!    the search lasts. An open one resumes if the search ends in time. It closes by its deadline,
//!    and only the tasks that its first group of miners finished count.
//! 2. The search replays the answers of the calls that were in flight, one at a time, until one
//!    crashes the scorer again. That answer is the *suspect*. A new round goes before these replays,
//!    unless there is a suspect already or the scorer has gone down in a second batch call.
//! 3. The suspect is replayed in a process that has handled no rival's answer. If it keeps failing
//!    there, and a control then passes many times in the next process, its miner is *suspended*: it
//!    scores 0 for some epochs. That also starts an alert.
//! 4. If the suspect passes alone, a rival's answer may have damaged the process. The search looks
//!    for that rival, and *quarantines* one of the two: it is still scored, but in its own process.
//! 5. If every answer passes, or the control fails too, the failure is the scorer's own, and nobody
//!    is blamed.
//!
//! # A hang
//!
//! A call stalls when both its batch's deadline and one scoring time have passed, so its batch has
//! closed by then. Triage asks the host to restart the scorer, and goes on as after a crash, with
//! three differences:
//!
//! * A scorer that takes over an epoch to load first gets time to finish the call.
//! * A suspect is suspended only if it also takes far longer than the control, so that a scorer
//!   which is slow on all answers gets nobody suspended.
//! * If every answer passes alone, the search compares their times, as for slow answers.
//!
//! # A slow answer
//!
//! A slow call that returns within its limit restarts nothing. The batch closes at its deadline, and
//! the tasks that its first group did not finish count for nobody. If that lost the round, or one
//! call took half of the scoring time, a search times each answer to the task of the longest call.
//! Otherwise nothing happens, so a miner can cost a round some of its tasks, but not all.
//!
//! Miners whose answers stand out are flagged as *slow*. They get calls of their own, which go last
//! within each task, so the task still waits for them. Once their answers earn nothing, they are
//! scored after all shared groups, and no task waits. Slowness below the time limit suspends only a
//! miner that is flagged already and still costs a round.
//!
//! # An error
//!
//! If a call returns an error, each of its answers is sent again alone, and one that fails again
//! has no score. Errors never lead to a suspension. If miners that are usually scored get errors on
//! their last two answers of a round, the process may be damaged. It is restarted, and the search
//! starts at step 3 above. If the answer now passes, step 4 follows.
//!
//! # Silent damage
//!
//! An answer can also break `make_task`, or make every later answer score 0 without an error. The
//! scorer is restarted if `make_task` fails in a process that has handled an answer, or if a batch
//! ends in zeros for everybody and an answer that earned before now gets 0 too. That round counts
//! for nobody. Nobody is blamed.
//!
//! # Limits
//!
//! The specification lists those that concern the author of a scorer. These are rarer:
//!
//! * With a scorer that loads slowly, a quarantined miner gets few turns: one in 55 rounds with a
//!   load of 60 s, shared with the others like it. Its average then follows its work that much more
//!   slowly, whether it improves or stops working.
//! * If a load takes over a tenth of an epoch, errors that a rival causes for just one of three or
//!   more clean miners go unnoticed. Miners that always raise can delay the check of the others.
//! * Damage that spares some answers gives the others 0 until the end of the round in which it
//!   shows. With such a slow load, a rival that does it in a round's last task is not found, and
//!   can repeat that after each restart.
//! * A scorer that loads in its first call loses about five rounds until that time is measured. A
//!   culprit in those rounds costs a second search, which is not excused.
//! * A miner is suspended only on a task where another answer scores above 0. Elsewhere it is
//!   only moved back and paused for twice the usual time, which can cost a quarter of the rounds,
//!   and needs two other answers that pass if there are several culprits.
//! * Until its record is clean, an honest miner waits in each pause that a hotkey with half of its
//!   record causes. A round in which the scorer fails gives no record to the miners that it did not
//!   finish.
//! * Slow miners that earn scores can reduce a round to one task, which makes its scores noisy. An
//!   honest miner that is slow itself can then lose turns to them.
//! * A miner that switches tracks has no record on the new one, and no suspension. A track's only
//!   miner is never suspended, because there is no control.
//! * A scorer that fails at random can imitate a culprit. With 64 controls, the chance is below 1
//!   in 160 for a miner that must fail twice, and it falls with each failure that is recognised as
//!   the scorer's own.
//!
//! # Files
//!
//! File | Job
//! ---|---
//! `interface` | The types that the host sees
//! `batches` | Closes and releases batches, and starts a search for errors or a lack of time
//! `dispatch` | Chooses the next call, and restarts the scorer when that call needs a new process
//! `replies` | Handles the end of a call, including crashes and stalls, and the end of a search
//! `process` | What is known about the scorer's current process
//! `plan/` | The order of one batch's calls, and which of its scores count
//! `search/` | The phases of a search, one in each file
//! `damage/` | Recognises silent damage
//! `records/` | What is stored about each miner and about the scorer

mod batches;
mod damage;
mod dispatch;
mod fraction;
mod interface;
mod plan;
mod process;
mod records;
mod replies;
mod search;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};

use self::damage::ZeroCheck;
use self::dispatch::SentCall;
pub use self::interface::*;
use self::plan::Plan;
use self::process::Process;
pub use self::records::{Bar, Fault, Records};
use self::search::Search;
use crate::round::backoff::Backoff;

/// Rounds stay excused for this many loads of the scorer, and one epoch, after its last reply. A
/// search may need that long for its next replay, but a scorer that stays down must lose its excuse.
const EXCUSED_LOADS: u64 = 3;

/// The state of one validator's scoring on one track. Times are in the milliseconds of [`Clock`].
#[derive(Debug, Default)]
pub struct Triage {
    records: Records,
    /// The batches whose answers the host still keeps, by id.
    plans: BTreeMap<u64, Plan>,
    /// The calls that have not ended, by id. A replay is always the only one, so that a failure
    /// during it can have no other cause.
    in_flight: BTreeMap<u64, SentCall>,
    /// At most one search runs at a time.
    search: Option<Search>,
    process: Process,
    zero_check: ZeroCheck,
    /// Spaces out the restarts for errors on every answer and for silent damage, which may not help.
    restart_backoff: Backoff,
    /// Whether the last round counted. If so, replays are not worth delaying the next one.
    last_round_counted: bool,
    /// The epoch in which a search for a lost round first found nobody. A culprit or a round that
    /// counts clears it. While it is set, no round is excused, so that the scores of a scorer that
    /// is simply broken do become stale.
    unexplained_since: Option<u64>,
    /// When the validator's last own batch opened. The next one is expected an epoch later.
    last_round_opened: Clock,
    /// Until this time, no replay is sent and no idle process is restarted, because the last round
    /// still needs the process for `weigh` or for marking.
    reserved_until: Option<u64>,
    last_poll_at: u64,
    last_reply_at: Option<u64>,
    /// The actions that arose from replies, and that [`Self::poll`] has not returned yet.
    queued_actions: VecDeque<Action>,
    /// The last id that was given to a batch or a call.
    last_id: u64,
}

impl Triage {
    /// Starts from stored records.
    #[must_use]
    pub fn new(mut records: Records) -> Self {
        // If the node stopped during a search, the answers are lost, and the search cannot go on.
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
            self.last_round_opened = clock;
        }
        self.records.admit(&batch.miners, clock.epoch);

        let id = self.next_id();
        self.plans.insert(id, Plan::new(id, batch, &self.records, clock));
        id
    }

    /// Returns the next action. `slots` is the number of calls that the scorer handles at once, or 0
    /// while it is not ready.
    pub fn poll(&mut self, clock: Clock, slots: usize) -> Option<Action> {
        self.last_poll_at = clock.now;
        self.reserved_until.take_if(|until| *until <= clock.now);
        if slots == 0 {
            // The scorer may be starting again for a reason that triage does not see.
            self.process.is_warm = false;
        }

        self.queued_actions
            .pop_front()
            .or_else(|| self.close_batch(clock))
            .or_else(|| self.release_batch(clock))
            .or_else(|| self.dispatch(clock, slots))
    }

    /// Returns when to poll again if nothing else happens.
    #[must_use]
    pub fn wake_at(&self) -> Option<u64> {
        let deadlines = self.plans.values().map(|plan| plan.batch.deadline);
        let future_deadlines = deadlines.filter(|deadline| *deadline > self.last_poll_at);
        future_deadlines.chain(self.reserved_until).min()
    }

    /// Returns until when the rounds that this validator loses may be a miner's fault, so that its
    /// scores should not age. A scorer that stays down, or whose last search failed, has no excuse.
    #[must_use]
    pub fn excused_until(&self, clock: Clock) -> Option<u64> {
        let is_recovering =
            self.search.is_some() || self.zero_check.is_confirming() || self.process.is_unused();
        if !is_recovering || self.unexplained_since.is_some() {
            return None;
        }

        let loads_ms = self.records.reload_ms(clock).saturating_mul(EXCUSED_LOADS);
        Some(self.last_reply_at?.saturating_add(loads_ms).saturating_add(clock.epoch_ms))
    }

    const fn next_id(&mut self) -> u64 {
        self.last_id = self.last_id.saturating_add(1);
        self.last_id
    }
}

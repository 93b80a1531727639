//! Whose answers go into joint calls, and whose turn is next (rules 3, 6 and 9).

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::accounts::MinerId;
use super::batch::OpenBatch;
use super::turn::Who;
use super::{Answer, Batch, Queue, scale};

/// The rounds for which it is first remembered that joint calls did not finish a round.
const FIRST_APART_ROUNDS: u64 = 2;
/// That doubles up to this many, so a miner that is harmful only in joint calls spoils few rounds.
const MAX_APART_ROUNDS: u64 = 64;
/// Joint calls can take all the time. They give way to turns once a miner has waited this many rounds.
const STARVED_ROUNDS: u64 = 8;

/// What joint calls achieved when they last fell short.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct JointCalls {
    /// The tasks that they finished.
    tasks: usize,
    /// The number of rounds for which that is remembered.
    rounds: u64,
    /// The rounds that have begun since.
    age: u64,
}

impl JointCalls {
    pub(super) fn note_shortfall(&mut self, tasks: usize) {
        if self.age > 0 || self.rounds == 0 {
            let is_relapse = self.age <= self.rounds.saturating_add(MAX_APART_ROUNDS);
            let rounds = if is_relapse { self.rounds.saturating_mul(2) } else { 0 };
            self.rounds = rounds.clamp(FIRST_APART_ROUNDS, MAX_APART_ROUNDS);
        }
        self.tasks = tasks;
        self.age = 0;
    }

    /// Begins a round. Returns whether turns that finish `tasks` tasks would do better.
    pub(super) fn are_worse_than(&mut self, tasks: usize) -> bool {
        self.age = self.age.saturating_add(1);
        self.age <= self.rounds && self.tasks < tasks
    }
}

/// The groups in which turns are taken, from first to last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Group {
    Suspect,
    Together,
    Regular,
    /// It is on probation, or has never earned from a shared scorer.
    Untrusted,
    /// It has had its long limit, and may use what is left.
    Spent,
}

/// A place in the order of turns. The fields are compared from first to last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    pub(super) group: Group,
    exceeds_share: bool,
    /// The turn's limit per round of waiting.
    claim_us: u64,
    /// The validator's own batch is the oldest.
    batch: u64,
    pay: Reverse<u64>,
    pub(super) who: Who,
}

impl Queue {
    /// Decides which of a new batch's miners are scored together, and on how many tasks.
    pub(super) fn plan(&mut self, id: u64, described: Batch) -> OpenBatch {
        let in_turns = self.tasks_that_fit(&described).min(described.tasks.len());
        let mut batch = OpenBatch::new(id, described, &self.accounts, self.clock.now);
        let epoch = self.clock.epoch;
        if batch.described.is_own {
            let mut accounts = batch.entries.keys().map(|miner| self.accounts.get(*miner));
            // One slow miner, if it alone has had a turn, must not make turns look hopeless.
            let hoped =
                if self.is_most_pay_measured(&batch) { in_turns } else { batch.tasks.len() };
            self.health.is_apart = self.health.joint_calls.are_worse_than(hoped)
                || accounts.any(|account| account.waited >= STARVED_ROUNDS);
        }
        if !batch.is_forking() {
            // It cannot be stopped in a call, so it must go last also after a round in which it was fast.
            for &miner in batch.entries.keys() {
                if self.is_dear(&self.accounts.get(miner), &batch) {
                    self.accounts.update(miner, |account| account.begin_probation(epoch));
                }
            }
        }
        if batch.is_forking() || self.health.is_apart {
            batch.tasks.truncate(in_turns);
            return batch;
        }

        let together =
            self.in_line(&batch).filter(|it| !self.accounts.get(*it).is_on_probation(epoch));
        for miner in together.collect::<Vec<_>>() {
            batch.entries.entry(miner).and_modify(|entry| entry.is_together = true);
        }
        batch
    }

    /// Remembers how far the joint calls of the validator's own batch came.
    pub(super) fn note_joint_calls(&mut self, batch: &OpenBatch) {
        let together: Vec<_> = batch.together().collect();
        let is_finished = |task: &&usize| together.iter().all(|entry| !entry.is_open(**task));
        let tasks = batch.tasks.iter().filter(is_finished).count();
        if tasks < batch.tasks.len() {
            self.health.joint_calls.note_shortfall(tasks);
        }
    }

    pub(super) fn group(&self, miner: MinerId, batch: &OpenBatch) -> Group {
        let account = self.accounts.get(miner);
        let is_proven = account.has_earned() || batch.is_forking();
        if account.is_suspect && self.health.is_process_new() {
            Group::Suspect
        } else if account.is_on_probation(self.clock.epoch) || !is_proven {
            Group::Untrusted
        } else {
            Group::Regular
        }
    }

    /// Returns the miners of a batch that are neither suspended nor paused.
    pub(super) fn in_line<'a>(
        &'a self,
        batch: &'a OpenBatch,
    ) -> impl Iterator<Item = MinerId> + 'a {
        let epoch = self.clock.epoch;
        let miners = batch.entries.keys().copied();
        let miners = miners.filter(move |it| self.accounts.get(*it).active_bar(epoch).is_none());
        // A pause protects the regular miners, so it needs one.
        let has_regular = miners.clone().any(|miner| self.group(miner, batch) == Group::Regular);
        let is_paused = move |miner| {
            let until = self.accounts.paused_until.max(self.accounts.get(miner).own_pause_until);
            has_regular && epoch < until && self.group(miner, batch) == Group::Untrusted
        };
        miners.filter(move |miner| !is_paused(*miner))
    }

    /// Returns whether a miner needs a turn of its own for this batch.
    pub(super) fn has_work_in(&self, batch: &OpenBatch, miner: MinerId) -> bool {
        let entry = batch.entries.get(&miner).filter(|entry| !entry.is_together);
        entry.is_some_and(|entry| batch.open_answers(entry).next().is_some())
    }

    /// Returns what a miner's next turn would score, and the first batch of that.
    pub(super) fn work_of(&self, miner: MinerId) -> Option<(&OpenBatch, Vec<Answer>)> {
        let mut batches = self.batches.values().filter(|it| self.has_work_in(it, miner)).peekable();
        let first = *batches.peek()?;
        let entries = batches.filter_map(|batch| Some((batch, batch.entries.get(&miner)?)));
        Some((first, entries.flat_map(|(batch, entry)| batch.open_answers(entry)).collect()))
    }

    /// Returns a miner's place, if it waits for a turn.
    pub(super) fn place(&self, miner: MinerId) -> Option<Place> {
        let progress = self.progress(miner);
        if progress.is_done {
            return None;
        }
        let (batch, answers) = self.work_of(miner)?;
        let limits = self.limits(miner, batch, answers.len());
        let rounds = self.accounts.get(miner).waited.saturating_add(1);
        Some(Place {
            group: if progress.has_had_its_chance {
                Group::Spent
            } else {
                self.group(miner, batch)
            },
            exceeds_share: self.exceeds_share(limits, batch),
            claim_us: scale(limits.ms(), 1_000, rounds),
            batch: batch.id,
            pay: Reverse(batch.entries.get(&miner)?.pay),
            who: Who::Miner(miner),
        })
    }

    /// Returns all who wait for a turn.
    pub(super) fn sorted(&self) -> BTreeSet<Place> {
        let is_open = |batch: &&OpenBatch| {
            batch.together().any(|entry| batch.open_answers(entry).next().is_some())
        };
        let together = self.batches.values().filter(is_open).map(|batch| Place {
            group: Group::Together,
            exceeds_share: false,
            claim_us: 0,
            batch: batch.id,
            pay: Reverse(0),
            who: Who::Together(batch.id),
        });
        let miners: BTreeSet<_> = self.batches.values().flat_map(|it| self.in_line(it)).collect();
        let places = together.chain(miners.into_iter().filter_map(|miner| self.place(miner)));
        places.filter(|place| self.turns.values().all(|turn| turn.who != place.who)).collect()
    }
}

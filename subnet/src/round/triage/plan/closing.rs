//! Decides which of a batch's tasks and miners count, and updates the miners' records.
//!
//! A task counts only if the batch's first group has a result for it, because it is arbitrary whose
//! answers were scored before the time ran out. If that leaves no task, the first one counts as long
//! as only slow miners lack a result for it.
//!
//! A miner that lacks a result for a task that counts usually *waits*: it keeps its average. It gets
//! 0 instead if it could otherwise choose to wait.

use std::collections::BTreeSet;

use super::{Group, Health, Member, Plan, Stage, Trouble};
use crate::round::triage::fraction::Fraction;
use crate::round::triage::records::{MinerId, Records};
use crate::round::triage::{BatchResult, Clock, Entrant, Status};

/// A miner of a later group has had its chance if its turn began with this share of the batch's
/// time left. Otherwise it could keep its average for ever by sending answers that never finish.
const FAIR_TURN_SHARE: Fraction = Fraction::new(1, 2);
/// The most miners on probation that are promoted after one round. It limits how many untested
/// hotkeys can enter the main group's calls at once.
const PROMOTIONS_PER_ROUND: usize = 8;
/// From this many unexplained failures, a scorer is taken to keep failing by itself.
const CHRONIC_FAILURES: usize = 2;

impl Plan {
    /// Ends the batch, and updates its miners' records.
    pub(crate) fn close(&mut self, records: &mut Records, clock: Clock) -> BatchResult {
        let unfinished = self.uncounted_tasks();
        self.stage = Stage::Closed;
        self.is_lost = unfinished.len() == self.batch.tasks.len();
        if !self.scorer_went_down() {
            let ran_out_of_time =
                !unfinished.is_empty() && !self.all_end_in_errors() && !self.is_damaged();
            self.trouble = if ran_out_of_time { Trouble::Overrun } else { Trouble::None };
        }

        let entrants = self.batch.miners.iter();
        let statuses: Vec<_> =
            entrants.map(|entrant| self.status(entrant, &unfinished, records)).collect();
        if self.batch.is_own {
            self.update_records(&statuses, records, clock);
        }
        BatchResult {
            unfinished,
            miners: statuses,
            has_failed: self.scorer_went_down(),
            is_damaged: self.is_damaged(),
        }
    }

    const fn is_damaged(&self) -> bool {
        matches!(self.health, Health::Failing { .. } | Health::Damaged)
    }

    fn scorer_went_down(&self) -> bool {
        self.trouble == Trouble::ScorerDown
    }

    /// Returns the tasks that count for nobody.
    fn uncounted_tasks(&self) -> BTreeSet<usize> {
        // The tasks before the damage do not count either, or its author could choose which do.
        if self.is_damaged() {
            return self.tasks().collect();
        }

        let mut tasks = self.unreliable_tasks();
        tasks.extend(self.tasks().filter(|task| self.unscored_in_first_group(*task).count() > 0));

        if tasks.len() == self.batch.tasks.len()
            && let Some(first_task) = self.tasks().next()
            && self.counts_without_slow_miners(first_task)
        {
            tasks.remove(&first_task);
        }
        tasks
    }

    /// Returns the tasks whose scores may come from a broken scorer.
    fn unreliable_tasks(&self) -> BTreeSet<usize> {
        if !self.members.iter().any(|miner| self.has_earned(*miner)) {
            // Zeros may be all that a failing scorer can give, and would lower everybody's average.
            return if self.scorer_went_down() { self.tasks().collect() } else { BTreeSet::new() };
        }

        // The harmful answer may belong to the task before the errors. Only the miners ahead of it
        // got their scores on that task.
        let Some(damaged_at) = self.damage_showed_at() else { return BTreeSet::new() };
        self.tasks().filter(|task| *task >= damaged_at.saturating_sub(1)).collect()
    }

    /// Returns the task from which all reference miners got errors. A single miner's errors say
    /// nothing about the process, and must not let it drop the tasks that it answers badly.
    fn damage_showed_at(&self) -> Option<usize> {
        let starts: Vec<_> =
            self.reference_miners().filter_map(|miner| self.errors_began_at(miner)).collect();
        if starts.len() > 1 && self.all_end_in_errors() { starts.into_iter().max() } else { None }
    }

    fn first_group(&self) -> &[Member] {
        self.groups().next().unwrap_or_default()
    }

    fn unscored_in_first_group(&self, task: usize) -> impl Iterator<Item = &Member> {
        self.first_group().iter().filter(move |miner| self.result(task, **miner).is_none())
    }

    /// Returns whether only slow miners lack a result for `task`, while somebody else has one. Such
    /// a task counts if no other does, so that no number of slow miners can void every round.
    fn counts_without_slow_miners(&self, task: usize) -> bool {
        let unscored = self.unscored_in_first_group(task).count();
        !self.scorer_went_down()
            && unscored > 0
            && unscored < self.first_group().len()
            && self.unscored_in_first_group(task).all(|miner| miner.is_slow)
    }

    fn status(&self, entrant: &Entrant, uncounted: &BTreeSet<usize>, records: &Records) -> Status {
        let id = MinerId::of(entrant);
        if let Some(bar) = records.get(id).active_bar(self.opened.epoch) {
            return Status::Barred(bar);
        }

        let mut counted = self.tasks().filter(|task| !uncounted.contains(task));
        if counted.all(|task| self.results.contains_key(&(task, id))) {
            Status::Scored
        } else if self.may_wait(entrant, records) && !self.has_used_up_turn(id, records) {
            Status::Waiting
        } else {
            Status::Cut
        }
    }

    /// Returns whether a miner has an average that is worth keeping while it is not scored.
    fn may_wait(&self, entrant: &Entrant, records: &Records) -> bool {
        let id = MinerId::of(entrant);
        let record = records.get(id);
        let epoch = self.opened.epoch;

        // A quarantine can reset the record of a miner that is not to blame.
        let has_record = record.earning_rounds > 0 || record.is_quarantined(epoch);
        let has_answered = entrant.sizes.iter().any(|bytes| *bytes > 0);
        has_record && has_answered && records.group(id, epoch) != Some(Group::SlowWithoutScore)
    }

    /// Returns whether a miner had a fair turn, so that its own answers are why it is unfinished.
    fn has_used_up_turn(&self, id: MinerId, records: &Records) -> bool {
        let Some(began_at) = self.turn_began_at.get(&id) else { return false };

        // Slow miners take turns at going first, and no other slow miner can delay that one.
        let first_slow_miner = self.members.iter().find(|miner| miner.is_slow);
        if first_slow_miner.is_some_and(|miner| miner.id == id) {
            return true;
        }

        let group = records.group(id, self.opened.epoch);
        let follows_main_group = group.is_some_and(|group| group > Group::Main);
        let had_ms = self.batch.deadline.saturating_sub(*began_at);
        follows_main_group
            && !self.scorer_went_down()
            && had_ms >= FAIR_TURN_SHARE.of(self.budget_ms())
    }

    fn update_records(&self, statuses: &[Status], records: &mut Records, clock: Clock) {
        let epoch = self.opened.epoch;
        for &miner in &self.members {
            // An unfinished miner may be the one that took the scorer down, and gets no credit.
            if self.has_earned(miner) && (self.is_complete(miner) || !self.scorer_went_down()) {
                records.credit_round(miner.id, epoch);
            }

            let had_turn = self.turn_began_at.contains_key(&miner.id)
                && !self.is_lost
                && statuses.get(miner.index) != Some(&Status::Waiting);
            records.update(miner.id, |record| {
                record.decay_longest_slow_call();
                if had_turn {
                    record.move_to_back_of_queues(epoch);
                }
            });
        }

        let mut quarantined = self.members.iter().filter(|miner| miner.group.is_quarantined());
        let some_are_waiting = quarantined.any(|miner| !self.is_complete(*miner));
        records.schedule_quarantined_turn(some_are_waiting, clock);
    }

    /// Moves some of the miners on probation that this round did not finish into the main group. A
    /// scorer that is slow, or keeps failing by itself, would otherwise never reach them.
    pub(crate) fn promote_starved_miners(&self, records: &mut Records) {
        let would_starve = if self.scorer_went_down() {
            records.unexplained.count >= CHRONIC_FAILURES
        } else {
            !self.is_lost
        };
        if !would_starve || !self.batch.is_own {
            return;
        }

        let promoted: Vec<_> = self
            .members
            .iter()
            .filter(|miner| matches!(miner.group, Group::Probation { .. }))
            .filter(|miner| !self.is_complete(**miner))
            .filter(|miner| records.get(miner.id).may_be_promoted(self.opened.epoch))
            .take(PROMOTIONS_PER_ROUND)
            .collect();
        for miner in promoted {
            records.update(miner.id, |record| record.is_promoted = true);
        }
    }

    /// Returns whether a miner has a result for every task.
    fn is_complete(&self, miner: Member) -> bool {
        self.tasks().all(|task| self.result(task, miner).is_some())
    }
}

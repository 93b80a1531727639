//! The pair test: looks for the rival's answer after which a suspect fails.
//!
//! The suspect passes alone, so it is called the *victim* here. Each rival's answer is replayed,
//! followed by the victim's. If the victim fails, the same pair is repeated in a new process.
//!
//! If it fails there too, neither miner is provably to blame: either could have crafted its answer
//! to fail with the other's. So nobody is suspended, and one of the two is quarantined.

use std::collections::VecDeque;

use super::start::answers_to_task;
use super::suspects::{Suspect, Symptom};
use super::{Answer, Context, Ending, PERSISTENT_ERRORS, Phase, Replay, Search, Trigger};
use crate::round::triage::Clock;
use crate::round::triage::plan::Member;
use crate::round::triage::process::Isolation;
use crate::round::triage::records::Records;
use crate::round::triage::replies::EndedCall;

/// No further rival is tried after this many epochs, because rounds wait for the test.
const PAIR_TEST_EPOCHS: u64 = 2;
/// A victim that has failed after this many rivals before is quarantined itself, since it is what
/// those failures have in common.
const REPEAT_VICTIM_FAILURES: u8 = 2;
/// A quarantine is extended by this many times the length of its search, because its end may cost
/// another such search.
const QUARANTINE_SEARCH_FACTOR: u64 = 8;

/// Whose answer is replayed next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Turn {
    Rival,
    Victim,
}

#[derive(Debug)]
pub(super) struct PairTest {
    victim: Suspect,
    rival: Answer,
    later_rivals: VecDeque<Answer>,
    turn: Turn,
    /// How often the scorer has failed with the current rival.
    failures: usize,
    /// The time after which no further rival is tried.
    deadline: u64,
}

impl PairTest {
    pub(super) fn next_replay(&self, clock: Clock) -> Replay {
        match self.turn {
            Turn::Victim => self.victim.answer.replay(clock.scoring_ms, Isolation::Shared),
            Turn::Rival if self.failures == 0 => {
                self.rival.replay(clock.scoring_ms, Isolation::Shared)
            }
            // The first failure may have come from any earlier rival, so a repeat starts afresh.
            Turn::Rival => self.rival.replay(clock.scoring_ms, Isolation::OwnProcess),
        }
    }

    /// Returns how often the pair must fail again after its first failure.
    fn repeats_needed(&self, records: &Records) -> usize {
        // One failure of an error is a run of errors already, but one crash or stall may be chance.
        let for_chance = match self.victim.symptom {
            Symptom::Error => 0,
            Symptom::Down(_) => 1,
        };
        records.unexplained.count.max(for_chance).saturating_add(1)
    }

    /// Moves on after the victim has passed behind the current rival.
    fn try_next_rival(mut self, clock: Clock) -> Phase {
        // A failure that does not repeat was chance.
        if self.failures > 0 || clock.now >= self.deadline {
            return Phase::Ended(Ending::Unexplained);
        }
        let Some(rival) = self.later_rivals.pop_front() else {
            return Phase::Ended(Ending::Unexplained);
        };

        self.rival = rival;
        self.turn = Turn::Rival;
        Phase::Pair(self)
    }
}

impl Search {
    /// Starts the phase, if the victim has any rival.
    pub(super) fn test_pairs(&self, victim: Suspect, context: &Context<'_>) -> Phase {
        let mut rivals = self.rivals_of(victim.answer, context);
        let Some(rival) = rivals.pop_front() else { return Phase::Ended(Ending::Unexplained) };

        let duration_ms = context.clock.epoch_ms.saturating_mul(PAIR_TEST_EPOCHS);
        Phase::Pair(PairTest {
            victim,
            rival,
            later_rivals: rivals,
            turn: Turn::Rival,
            failures: 0,
            deadline: context.clock.now.saturating_add(duration_ms),
        })
    }

    /// Returns the answers, to own or marked tasks, that may have damaged the process.
    fn rivals_of(&self, victim: Answer, context: &Context<'_>) -> VecDeque<Answer> {
        let mut rivals = Vec::new();
        for plan in context.plans.values().filter(|plan| self.may_replay(plan)) {
            for task in plan.tasks() {
                rivals.extend(answers_to_task(plan, task, &[], context.records));
            }
        }
        rivals.retain(|rival| rival.miner.id != victim.miner.id);

        // The time may not suffice for all, so likely ones go first: those to the victim's task and
        // its neighbours, then those of untrusted miners, then those in other batches.
        rivals.sort_by_key(|rival| {
            let is_same_batch = rival.batch == victim.batch;
            let is_nearby = is_same_batch && rival.task.abs_diff(victim.task) <= 1;
            (!is_nearby, rival.miner.is_trusted, is_same_batch)
        });
        rivals.into()
    }

    pub(super) fn after_pair_replay(
        &mut self,
        mut test: PairTest,
        reply: &EndedCall,
        context: &mut Context<'_>,
    ) -> Phase {
        // Only the error that is being investigated says anything about the process.
        if test.turn == Turn::Rival || test.victim.symptom != Symptom::Error {
            self.errors_in_a_row = 0;
        }

        if reply.is_down() || self.errors_in_a_row >= PERSISTENT_ERRORS {
            return self.after_pair_failure(test, reply, context);
        }
        // The victim follows the rival, and is repeated until its errors stop or prove persistent.
        if test.turn == Turn::Rival || self.errors_in_a_row > 0 {
            test.turn = Turn::Victim;
            return Phase::Pair(test);
        }
        test.try_next_rival(context.clock)
    }

    fn after_pair_failure(
        &mut self,
        mut test: PairTest,
        reply: &EndedCall,
        context: &mut Context<'_>,
    ) -> Phase {
        let is_repeat = test.failures > 0;
        if is_repeat && test.turn == Turn::Rival {
            // The rival has failed in a process of its own, and so is a suspect itself.
            return self.sort_swept_answer(test.rival, reply, context);
        }
        if test.failures >= test.repeats_needed(context.records) {
            return self.quarantine_one(test.victim.answer.miner, test.rival.miner, context);
        }

        test.failures = test.failures.saturating_add(1);
        test.turn = Turn::Rival;
        Phase::Pair(test)
    }

    fn quarantine_one(
        &mut self,
        victim: Member,
        rival: Member,
        context: &mut Context<'_>,
    ) -> Phase {
        let chosen = choose_for_quarantine(victim, rival, context.records);

        // If several miners got errors together, this victim's answer was not what they depend on.
        let had_fellow_victims = self.trigger == Trigger::Errors
            && self.failed_calls.iter().any(|call| call.miners.len() > 1);
        if !had_fellow_victims {
            context.records.update(victim.id, |record| {
                record.failures_after_rivals = record.failures_after_rivals.saturating_add(1);
            });
        }

        let extension = self.epochs_taken(context.clock).saturating_mul(QUARANTINE_SEARCH_FACTOR);
        let extended_to = context.clock.epoch.saturating_add(extension);
        context.records.update(chosen.id, |record| record.quarantine(extended_to));
        self.end_with_culprit(chosen, context)
    }
}

/// Chooses which of two miners whose answers fail together is quarantined.
fn choose_for_quarantine(victim: Member, rival: Member, records: &Records) -> Member {
    // A fresh hotkey must not be able to get an established miner quarantined.
    if victim.is_trusted != rival.is_trusted {
        return if victim.is_trusted { rival } else { victim };
    }

    // Otherwise it is the rival, whose answer came first, unless their histories point to the victim.
    let is_repeat_victim = records.get(victim.id).failures_after_rivals >= REPEAT_VICTIM_FAILURES;
    if is_repeat_victim && !records.get(rival.id).was_ever_quarantined() { victim } else { rival }
}

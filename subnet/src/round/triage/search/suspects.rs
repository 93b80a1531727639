//! Suspects, and what happens to those against which there is no proof.
//!
//! Without a control nobody is suspended, because the scorer may be broken for everybody. Suspects
//! that have failed repeatedly are *demoted* instead: their records are halved, so that they are
//! scored after the clean miners. The same happens if the node restarts during the search.

use super::{Answer, Context, Ending, Phase, Replay, Search};
use crate::round::triage::Fault;
use crate::round::triage::plan::Group;
use crate::round::triage::process::Isolation;
use crate::round::triage::records::Records;

/// A search that gives up counts as this many times its length for the pause. It is short, so the
/// reloads before and after it cost as much again.
const GIVE_UP_PAUSE_FACTOR: u64 = 2;

/// The failure of which an answer is suspected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symptom {
    Down(Fault),
    Error,
}

/// An answer that has failed, and the evidence about it so far.
#[derive(Clone, Copy, Debug)]
pub(super) struct Suspect {
    pub(super) answer: Answer,
    pub(super) symptom: Symptom,
    /// How often it has failed, including the time that made it a suspect.
    pub(super) failures: usize,
    /// How often it has passed since then.
    pub(super) passes: usize,
    /// Whether it has failed in a process that had handled no rival's answer.
    pub(super) has_failed_alone: bool,
    /// The time after which a replay of it in isolation has stalled.
    pub(super) limit_ms: u64,
}

impl Suspect {
    pub(super) const fn new(answer: Answer, symptom: Symptom, limit_ms: u64) -> Self {
        Self { answer, symptom, failures: 1, passes: 0, has_failed_alone: false, limit_ms }
    }

    pub(super) fn next_replay(&self) -> Replay {
        // Once it is known to fail without a rival, further repeats are not worth a restart.
        let isolation =
            if self.has_failed_alone { Isolation::Shared } else { Isolation::OwnProcess };
        self.answer.replay(self.limit_ms, isolation)
    }

    pub(super) const fn has_failed_repeatedly(&self) -> bool {
        self.failures > 1
    }
}

impl Search {
    /// Flags in the records the suspects that are to be demoted if the search cannot finish.
    pub(super) fn store_suspects(&self, records: &mut Records) {
        records.clear_suspects();
        if self.most_answers_fail() {
            return;
        }

        let current = match &self.phase {
            Phase::Isolate(suspect) => Some(suspect),
            Phase::Control(test) => Some(&test.suspect),
            Phase::Sweep | Phase::Pair(_) | Phase::Ended(_) => None,
        };
        for suspect in self.awaiting_control.iter().chain(current) {
            if suspect.has_failed_repeatedly() {
                records.update(suspect.answer.miner.id, |record| record.is_suspect = true);
            }
        }
    }

    /// Returns whether more suspects wait for a control than answers to their tasks have passed.
    /// That points to the scorer, and not to their miners.
    fn most_answers_fail(&self) -> bool {
        let has_suspect = |task| self.awaiting_control.iter().any(|it| it.answer.task == task);
        let passed = self.passed.iter().filter(|answer| has_suspect(answer.task)).count();
        self.awaiting_control.len() > passed
    }

    /// Ends the search without proof, and limits the harm that its suspects can do.
    pub(super) fn give_up(&self, context: &mut Context<'_>) -> Phase {
        let plan = context.plan;
        // A sample for marking is small, and may have no task on which anything is earned.
        let scorer_works =
            !plan.batch.is_own || plan.reference_miners().any(|miner| plan.has_earned(miner));
        if scorer_works {
            self.pause_for_untrusted_suspect(context);
        } else if self.may_be_loading() {
            context.records.warm_up.is_measuring = true;
        }

        self.store_suspects(context.records);
        context.records.demote_suspects();
        Phase::Ended(Ending::Handled)
    }

    /// Starts a pause if a suspect is already scored after the main group. Fresh hotkeys could
    /// otherwise keep the scorer reloading, by failing only on tasks that have no control.
    fn pause_for_untrusted_suspect(&self, context: &mut Context<'_>) {
        let mut miners = self.awaiting_control.iter().map(|suspect| suspect.answer.miner);
        if let Some(miner) = miners.find(|miner| !miner.is_trusted && miner.group > Group::Main) {
            let epochs = self.epochs_taken(context.clock).saturating_mul(GIVE_UP_PAUSE_FACTOR);
            context.records.pause_if_untrusted(miner, context.clock.epoch, epochs);
        }
    }

    /// Returns whether answers stall and none has earned, as when the first real call loads a model.
    fn may_be_loading(&self) -> bool {
        let mut symptoms = self.awaiting_control.iter().map(|suspect| suspect.symptom);
        symptoms.any(|symptom| symptom == Symptom::Down(Fault::Stall))
            && !self.passed.iter().any(Answer::has_earned)
    }
}

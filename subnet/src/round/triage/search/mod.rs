//! The search for the cause of a scorer's failure, by replaying kept answers one at a time.
//!
//! ```text
//!  crash, stall, overrun ─► Sweep ─ all pass ─► compare times ─► slow miners are flagged
//!                             │ one fails
//!                             ▼       keeps failing         passes
//!  errors ────────────────► Isolate ───────────────► Control ─────► a suspension, and Sweep again
//!                             │ passes alone
//!                             ▼       fails after one rival, repeatedly
//!                            Pair ────────────────────────────────► a quarantine
//! ```
//!
//! Every phase can also end the search as [`Ending::Unexplained`], which blames nobody.
//!
//! File | Job
//! ---|---
//! `start` | Decides whether a failure is worth a search, and which answers to try first
//! `sweep` | Tries each answer until one fails
//! `isolate` | Tries a suspect in a process of its own
//! `control` | Checks that the scorer works on another answer, and then suspends the suspect's miner
//! `pair` | Looks for the rival after whose answer the suspect fails
//! `slow` | Compares the times of answers that all pass
//! `suspects` | Deals with suspects against which there is no proof
//!
//! Bisection would need fewer calls, but a restart of the scorer for each halving. Watching later
//! rounds instead would miss a miner that stops when the search begins. No call waits in the
//! worker's queue, because its duration would then mean nothing.

mod control;
mod isolate;
mod pair;
mod slow;
mod start;
mod suspects;
mod sweep;

use std::collections::{BTreeMap, VecDeque};

use self::control::ControlTest;
use self::pair::PairTest;
use self::suspects::Suspect;
use super::plan::{AnswerResult, Member, Plan, PlannedCall};
use super::process::Isolation;
use super::records::Records;
use super::replies::EndedCall;
use super::{Action, Clock, Fault, Outcome};

/// This many errors in a row count as a failure. Fewer may be chance, because a remote service that
/// the scorer calls returns an error now and then.
const PERSISTENT_ERRORS: usize = 3;
/// An answer is blamed for a stall only if it takes this many times as long as the control.
/// Otherwise the scorer may just be slow on all real work.
const STALL_FACTOR: u64 = 8;
/// The failures that a search spends on one question. Each costs a reload, so it spends fewer once
/// it has lasted over an epoch.
const FAILURE_BUDGET_EARLY: usize = 3;
const FAILURE_BUDGET_LATE: usize = 2;

/// What started a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trigger {
    /// The scorer crashed or stalled.
    Down(Fault),
    /// A round ended in errors that may come from a damaged process.
    Errors,
    /// A batch ran out of time, although no call stalled.
    Overrun,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// The search has done what it can about its suspects, with or without proof against them.
    Handled,
    /// No answer explains the failure, so it is the scorer's own.
    Unexplained,
}

#[derive(Debug, Default)]
enum Phase {
    #[default]
    Sweep,
    Isolate(Suspect),
    Control(ControlTest),
    Pair(PairTest),
    Ended(Ending),
}

/// One miner's answer to one task, which the host has kept.
#[derive(Clone, Copy, Debug)]
struct Answer {
    batch: u64,
    task: usize,
    miner: Member,
    /// Whether the miner left the task unanswered. A scorer can fail on that too.
    is_missing: bool,
    /// Whether it was in a call that started the search. The others mainly serve as controls.
    was_in_failed_call: bool,
    /// Its result in its last replay, or else in its batch.
    result: Option<AnswerResult>,
    /// The duration of its last replay, or 0 before the first.
    took_ms: u64,
}

impl Answer {
    fn has_earned(&self) -> bool {
        self.result == Some(AnswerResult::Earned)
    }

    fn replay(&self, limit_ms: u64, isolation: Isolation) -> Replay {
        Replay { call: PlannedCall::single(self.batch, self.task, self.miner), limit_ms, isolation }
    }
}

/// The call that a search needs next.
pub(super) struct Replay {
    pub(super) call: PlannedCall,
    /// The time after which it has stalled.
    pub(super) limit_ms: u64,
    pub(super) isolation: Isolation,
}

/// The parts of the triage that a search reads and changes when a replay has ended.
pub(super) struct Context<'a> {
    /// The batch of the replayed answer.
    pub(super) plan: &'a Plan,
    pub(super) plans: &'a BTreeMap<u64, Plan>,
    pub(super) records: &'a mut Records,
    pub(super) actions: &'a mut VecDeque<Action>,
    pub(super) clock: Clock,
}

#[derive(Debug)]
pub(super) struct Search {
    pub(super) trigger: Trigger,
    /// The calls that were in flight when the scorer went down, the longest call of an overrun, or
    /// the answers that got errors.
    pub(super) failed_calls: Vec<PlannedCall>,
    /// Whether the failure is taken to have cost a round, which justifies stronger measures. That
    /// holds for every crash and stall, and for errors if all reference miners got them.
    pub(super) is_severe: bool,
    /// Whether the scorer has gone down in another batch call since the search began.
    pub(super) has_recurred: bool,
    /// Whether it has found a cause: it has suspended, quarantined or flagged a miner, or found
    /// that the scorer fails on missing answers.
    pub(super) has_culprit: bool,
    /// How many of the last replays returned an error.
    pub(super) errors_in_a_row: usize,
    phase: Phase,
    began_at: u64,
    /// The answers that the sweep has still to try, in order.
    untried: VecDeque<Answer>,
    /// The answers that passed in the sweep, with their results and times.
    passed: Vec<Answer>,
    /// The suspects that have failed alone, but cannot be judged until a control is found.
    awaiting_control: Vec<Suspect>,
    /// How often the sweep has reached its end without a failure.
    completed_sweeps: usize,
}

impl Search {
    /// Returns the next call, or `None` if the search has ended.
    pub(super) fn next_replay(&self, clock: Clock) -> Option<Replay> {
        Some(match &self.phase {
            Phase::Sweep => self.untried.front()?.replay(clock.scoring_ms, Isolation::Shared),
            Phase::Isolate(suspect) => suspect.next_replay(),
            Phase::Control(test) => test.next_replay(clock),
            Phase::Pair(test) => test.next_replay(clock),
            Phase::Ended(_) => return None,
        })
    }

    /// Takes the outcome of the last replay, and moves to the next phase.
    pub(super) fn advance(&mut self, reply: &EndedCall, context: &mut Context<'_>) {
        self.errors_in_a_row =
            if reply.is_error() { self.errors_in_a_row.saturating_add(1) } else { 0 };
        if reply.outcome == Outcome::Down(Fault::Stall) {
            self.reconsider_warm_up(context.records);
        }

        self.phase = match std::mem::take(&mut self.phase) {
            Phase::Sweep => self.after_sweep_replay(reply, context),
            Phase::Isolate(suspect) => self.after_isolated_replay(suspect, reply, context),
            Phase::Control(test) => self.after_control_replay(test, reply, context),
            Phase::Pair(test) => self.after_pair_replay(test, reply, context),
            Phase::Ended(ending) => Phase::Ended(ending),
        };
        if matches!(self.phase, Phase::Sweep) {
            self.phase = self.continue_sweep(context);
        }
        self.store_suspects(context.records);
    }

    /// Decides after a stalled replay whether the next process gets the longest time to warm up.
    fn reconsider_warm_up(&self, records: &mut Records) {
        if records.warm_up.is_measuring {
            // The extra time did not help.
            records.warm_up.is_measuring = false;
        } else if matches!(&self.phase, Phase::Control(test) if test.has_not_passed_yet()) {
            // A good answer has stalled a new process, which may have been loading its model.
            records.warm_up.is_measuring = true;
        }
    }

    pub(super) const fn ending(&self) -> Option<Ending> {
        if let Phase::Ended(ending) = self.phase { Some(ending) } else { None }
    }

    pub(super) fn has_suspect(&self) -> bool {
        !self.awaiting_control.is_empty() || !matches!(self.phase, Phase::Sweep)
    }

    /// Returns whether the calls of new batches wait, because they would probably fail too.
    pub(super) fn blocks_batches(&self) -> bool {
        self.has_recurred || self.has_suspect()
    }

    /// Returns whether one of the calls that started the search belongs to this batch.
    pub(super) fn started_in(&self, plan: &Plan) -> bool {
        self.failed_calls.iter().any(|call| call.batch == plan.id)
    }

    /// Returns whether a batch was scored around the time of the failure, and so may hold its cause.
    pub(super) fn may_replay(&self, plan: &Plan) -> bool {
        self.started_in(plan) || self.began_at.abs_diff(plan.opened.now) <= plan.opened.scoring_ms
    }

    /// Returns the duration of the slowest answer that passed in the sweep.
    pub(super) fn longest_pass_ms(&self) -> u64 {
        self.passed.iter().map(|answer| answer.took_ms).max().unwrap_or(0)
    }

    /// Returns the epochs that the search has taken so far, rounded up, and at least 1.
    pub(super) fn epochs_taken(&self, clock: Clock) -> u64 {
        clock.now.saturating_sub(self.began_at).div_ceil(clock.epoch_ms.max(1)).max(1)
    }

    fn failure_budget(&self, clock: Clock) -> usize {
        if self.epochs_taken(clock) == 1 { FAILURE_BUDGET_EARLY } else { FAILURE_BUDGET_LATE }
    }

    /// Ends the search with a miner that was flagged as slow or quarantined. If it cost a round or
    /// caused errors, the next hotkey of its owner could do so again, so an alert begins.
    fn end_with_culprit(&mut self, culprit: Member, context: &mut Context<'_>) -> Phase {
        self.has_culprit = true;
        if self.is_severe || self.trigger == Trigger::Errors {
            let clock = context.clock;
            context.records.raise_alert(clock.epoch);
            context.records.pause_if_untrusted(culprit, clock.epoch, self.epochs_taken(clock));
        }
        Phase::Ended(Ending::Handled)
    }
}

fn total_ms<'a>(answers: impl IntoIterator<Item = &'a Answer>) -> u64 {
    answers.into_iter().map(|answer| answer.took_ms).fold(0, u64::saturating_add)
}

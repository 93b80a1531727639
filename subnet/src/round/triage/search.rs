//! The search for the cause of a scorer's failure, by replaying answers one at a time.
//!
//! ```text
//!  crash, stall, overrun ─► Sweep ─ all pass ─► slow miners
//!                             │ one fails
//!                             ▼          fails
//!  errors ────────────────► Isolate ─────────────► Control ─► a bar, and Sweep again
//!                             │ passes
//!                             ▼        fails twice
//!                           Probe ─────────────► a miner is scored apart
//! ```
//! A *control* is another miner's answer to the same task that earns a score.

use std::collections::{BTreeMap, VecDeque};

use ganglion_types::internal::inject;

use super::evidence::Answer;
use super::plan::{Group, Part, Plan, Verdict};
use super::records::MARK_MIN;
use super::{Action, Clock, Fault, Outcome, Records};

/// Errors in a row that are no accident. Remote services return one now and then.
const ERRORS: usize = 3;
/// An answer may fail only sometimes: the extra sweeps, if they are quick, and a suspect's passes.
const SWEEPS: usize = 3;
const PASSES: usize = 8;
/// The fewest and the most controls before a bar. They stop after one scoring time.
const CONTROLS: (usize, usize) = (4, 64);
/// An answer stalls the scorer only if it takes this many times as long as the control.
pub(super) const SLOWNESS: u64 = 8;

#[derive(Clone, Copy, Debug)]
pub(super) struct Suspect {
    pub(super) answer: Answer,
    /// `None` if it got an error.
    pub(super) fault: Option<Fault>,
    pub(super) failures: usize,
    /// Whether it has failed in a process that had handled no rival's answer.
    pub(super) fails_alone: bool,
    passes: usize,
    /// A replay that takes longer stalls.
    pub(super) limit_ms: u64,
}

impl Suspect {
    pub(super) const fn new(answer: Answer, fault: Option<Fault>, limit_ms: u64) -> Self {
        Self { answer, fault, failures: 1, fails_alone: false, passes: 0, limit_ms }
    }
}

/// Alternates between the rivals of an answer that passes alone, and that answer.
#[derive(Debug)]
pub(super) struct Probe {
    victim: Suspect,
    rivals: VecDeque<Answer>,
    /// Rounds wait for the probe, so it ends at this time.
    until: u64,
    is_victims_turn: bool,
    /// How often it has failed with the first rival, which is then repeated in a new process.
    repeats: usize,
}

#[derive(Debug, Default)]
pub(super) enum Phase {
    /// Tries each answer, in a process that others have touched.
    #[default]
    Sweep,
    /// Tries a suspect in a process of its own, unless it has failed in one already.
    Isolate(Suspect),
    /// Tries a control in the next process, and notes each duration.
    Control(Suspect, Answer, Vec<u64>),
    Probe(Probe),
    /// The suspects are dealt with.
    Settled,
    /// No answer explains it: each passes, or gets the same error in a new process.
    Unexplained,
}

pub(super) struct Reply {
    pub(super) part: Part,
    pub(super) outcome: Outcome,
    /// The best among its answers; `None` if the scorer went down.
    pub(super) verdict: Option<Verdict>,
    pub(super) took_ms: u64,
    /// Whether the process had handled no rival's answer.
    pub(super) is_alone: bool,
}

pub(super) struct Context<'a> {
    pub(super) plan: &'a Plan,
    pub(super) plans: &'a BTreeMap<u64, Plan>,
    pub(super) records: &'a mut Records,
    pub(super) actions: &'a mut VecDeque<Action>,
    pub(super) clock: Clock,
}

#[derive(Debug, Default)]
pub(super) struct Search {
    pub(super) phase: Phase,
    /// The calls that failed, or the one that took too long.
    pub(super) parts: Vec<Part>,
    /// `None` if the scorer did not go down.
    pub(super) fault: Option<Fault>,
    pub(super) has_errors: bool,
    /// Whether that cost the round, and whether it has happened again.
    pub(super) is_lost: bool,
    pub(super) has_recurred: bool,
    pub(super) began: u64,
    pub(super) untried: VecDeque<Answer>,
    pub(super) passed: Vec<Answer>,
    /// The suspects that wait for a control.
    pub(super) parked: Vec<Suspect>,
    /// The errors in a row.
    pub(super) errors: usize,
    /// How often all answers were tried again.
    pub(super) sweeps: usize,
    pub(super) has_culprit: bool,
}

impl Search {
    pub(super) fn has_suspect(&self) -> bool {
        !self.parked.is_empty() || !matches!(self.phase, Phase::Sweep)
    }

    /// The epochs that the search has taken, rounded up.
    pub(super) fn cost(&self, clock: Clock) -> u64 {
        clock.now.saturating_sub(self.began).div_ceil(clock.epoch_ms.max(1)).max(1)
    }

    /// The failures to spend on one question. Each costs a restart, so a slow loader gets fewer.
    fn effort(&self, clock: Clock) -> usize {
        if self.cost(clock) == 1 { 3 } else { 2 }
    }

    /// The next call, its time limit, and whether its process must have handled no rival's answer.
    pub(super) fn replay(&self, clock: Clock) -> Option<(Part, u64, bool)> {
        let (answer, is_own) = match &self.phase {
            Phase::Sweep => (self.untried.front()?, false),
            Phase::Isolate(it) => return Some((it.answer.part(), it.limit_ms, !it.fails_alone)),
            Phase::Control(_, control, _) => (control, false),
            Phase::Probe(probe) if probe.is_victims_turn => (&probe.victim.answer, false),
            Phase::Probe(probe) => (probe.rivals.front()?, probe.repeats > 0),
            Phase::Settled | Phase::Unexplained => return None,
        };
        Some((answer.part(), clock.scoring_ms, is_own))
    }

    /// Takes the outcome of the last replay, and moves to the next phase.
    pub(super) fn observe(&mut self, reply: &Reply, cx: &mut Context<'_>) {
        let (is_down, is_error) = (reply.verdict.is_none(), reply.outcome == Outcome::Refused);
        self.errors = if is_error { self.errors.saturating_add(1) } else { 0 };
        // A stall ends a trial of a longer time to load, and that of a first control starts one.
        let is_first = matches!(&self.phase, Phase::Control(.., times) if times.is_empty());
        let trial = &mut cx.records.warm_up.is_on_trial;
        *trial =
            if reply.outcome == Outcome::Down(Fault::Stall) { is_first && !*trial } else { *trial };

        self.phase = match std::mem::take(&mut self.phase) {
            Phase::Sweep => self.on_sweep(reply, cx),
            Phase::Isolate(suspect) if is_down || (is_error && suspect.fault.is_none()) => {
                self.on_failure(suspect, cx)
            }
            Phase::Isolate(suspect) => self.on_pass(suspect, reply.took_ms, cx),
            Phase::Control(..) if is_down && cx.records.warm_up.is_on_trial => Phase::Settled,
            Phase::Control(..) if is_down || self.errors >= ERRORS => Phase::Unexplained,
            Phase::Control(suspect, control, mut times) => {
                times.extend((!is_error).then_some(reply.took_ms));
                let sum_ms = times.iter().copied().fold(0, u64::saturating_add);
                let is_costly = sum_ms >= cx.clock.scoring_ms || cx.plan.batch.judges_later;
                let needed = if is_costly { CONTROLS.0 } else { CONTROLS.1 };
                if times.len() < needed.saturating_mul(suspect.passes.saturating_add(1)) {
                    Phase::Control(suspect, control, times)
                } else {
                    self.convict(suspect, &times, cx)
                }
            }
            Phase::Probe(probe) => self.on_probe(probe, reply, cx),
            ended @ (Phase::Settled | Phase::Unexplained) => ended,
        };
        if matches!(self.phase, Phase::Sweep) {
            self.phase = self.continue_sweep(cx);
        }
        self.store_suspects(cx.records);
    }

    fn on_sweep(&mut self, reply: &Reply, cx: &mut Context<'_>) -> Phase {
        let Some(answer) = self.untried.pop_front() else { return Phase::Sweep };
        self.passed.retain(|other| (other.task, other.miner.id) != (answer.task, answer.miner.id));
        if let Outcome::Down(fault) = reply.outcome {
            let suspect = Suspect::new(answer, Some(fault), cx.clock.scoring_ms);
            cx.records.update(answer.miner.id, |record| record.failed_at = cx.clock.epoch);
            if !reply.is_alone {
                return self.isolate(suspect);
            }
            self.parked.push(Suspect { fails_alone: true, ..suspect });
        } else if !answer.is_missing {
            self.passed.push(Answer { took_ms: reply.took_ms, verdict: reply.verdict, ..answer });
        }
        Phase::Sweep
    }

    pub(super) fn isolate(&self, suspect: Suspect) -> Phase {
        let control_ms = self.control(suspect.answer).map_or(0, |control| control.took_ms);
        let limit_ms = suspect.limit_ms.max(control_ms.saturating_mul(SLOWNESS));
        Phase::Isolate(Suspect { limit_ms, ..suspect })
    }

    /// The fastest control for `answer`, or else one that earned in the round.
    fn control(&self, Answer { batch, task, miner, .. }: Answer) -> Option<Answer> {
        let is_control = |it: &&Answer| {
            (it.batch, it.task) == (batch, task) && it.miner.id != miner.id && it.earns()
        };
        let replayed = self.passed.iter().filter(is_control).min_by_key(|it| it.took_ms);
        replayed.or(self.untried.iter().find(is_control)).copied()
    }

    /// A suspect has failed in a process of its own.
    fn on_failure(&mut self, mut suspect: Suspect, cx: &mut Context<'_>) -> Phase {
        let Context { plan, records, clock, .. } = cx;
        records.update(suspect.answer.miner.id, |record| record.failed_at = clock.epoch);
        if suspect.fault.is_none() {
            // Each further miner costs a restart, so they are tried only while that costs no round.
            let until = clock.now.saturating_add(records.reload_ms(*clock));
            let has_time = until.saturating_sub(plan.calm_at()) <= clock.epoch_ms / 8;
            let next = self.untried.pop_front().filter(|_| has_time);
            let next = next.map(|answer| Phase::Isolate(Suspect { answer, ..suspect }));
            return next.unwrap_or(Phase::Unexplained);
        }

        (suspect.failures, suspect.fails_alone) = (suspect.failures.saturating_add(1), true);
        let is_first = suspect.answer.miner.group == Group::First && !self.has_culprit;
        let is_unsure = suspect.passes > 0 || plan.batch.judges_later;
        let doubt = records.doubt.failures.saturating_add(is_unsure.into());
        let needed = doubt.saturating_add(if is_first { self.effort(*clock) } else { 2 });
        match self.control(suspect.answer) {
            Some(_) if suspect.failures < needed => Phase::Isolate(suspect),
            Some(control) => Phase::Control(suspect, control, Vec::new()),
            None => {
                self.parked.push(suspect);
                Phase::Sweep
            }
        }
    }

    /// A suspect has passed in a process of its own.
    fn on_pass(&mut self, mut victim: Suspect, took_ms: u64, cx: &mut Context<'_>) -> Phase {
        inject!(RuleBug::BlamedAfterRival, return self.on_failure(victim, cx));
        victim.passes = victim.passes.saturating_add(1);
        // A scorer that judges later may count every repeat for the miner.
        let is_free = !cx.plan.batch.judges_later && took_ms < cx.clock.scoring_ms / 8;
        if victim.fault.is_some() && victim.passes <= if is_free { PASSES } else { 2 } {
            return Phase::Isolate(victim);
        }

        // The rival may have sent its answer at the end of the round before.
        let is_quick = cx.records.reload_ms(cx.clock) <= cx.clock.epoch_ms / 10;
        if self.has_errors && !self.is_lost && is_quick {
            cx.records.renews_until = cx.clock.epoch.saturating_add(MARK_MIN);
        }
        let rivals = self.rivals(victim.answer, cx);
        if victim.fails_alone || victim.answer.miner.group.is_apart() || rivals.is_empty() {
            return Phase::Unexplained;
        }
        let until = cx.clock.now.saturating_add(cx.clock.epoch_ms.saturating_mul(2));
        Phase::Probe(Probe { victim, rivals, until, is_victims_turn: false, repeats: 0 })
    }

    fn on_probe(&mut self, mut probe: Probe, reply: &Reply, cx: &mut Context<'_>) -> Phase {
        let Probe { victim, rivals, until, is_victims_turn, repeats } = &mut probe;
        // A rival's own error says nothing about the process.
        self.errors = if *is_victims_turn && victim.fault.is_none() { self.errors } else { 0 };
        let doubt = cx.records.doubt.failures.max(victim.fault.is_some().into());
        match (rivals.front(), reply.verdict.is_none() || self.errors >= ERRORS, *repeats > 0) {
            (Some(rival), true, true) if !*is_victims_turn => {
                self.untried.push_front(*rival);
                return self.on_sweep(reply, cx);
            }
            (Some(rival), true, true) if *repeats > doubt => {
                return self.separate([victim.answer.miner, rival.miner], cx);
            }
            (_, true, _) => (*is_victims_turn, *repeats) = (false, repeats.saturating_add(1)),
            (_, false, _) if !*is_victims_turn || self.errors > 0 => *is_victims_turn = true,
            (_, false, false) if rivals.len() > 1 && cx.clock.now < *until => {
                rivals.pop_front();
                *is_victims_turn = false;
            }
            _ => return Phase::Unexplained,
        }
        Phase::Probe(probe)
    }

    /// Leaves the sweep if a suspect has got a control, or if no answer is left to try.
    fn continue_sweep(&mut self, cx: &mut Context<'_>) -> Phase {
        let is_over = self.untried.is_empty();
        let due = |it: &Suspect| self.control(it.answer).is_some() || (is_over && it.failures < 2);
        if let Some(at) = self.parked.iter().position(due) {
            let suspect = self.parked.remove(at);
            return self.isolate(suspect);
        }
        if self.parked.len() >= if is_over { 1 } else { self.effort(cx.clock) } {
            return self.give_up(cx);
        }
        if is_over && self.has_culprit {
            return Phase::Settled;
        }

        // The last answers may have damaged the process for the first.
        if is_over && self.fault.is_some() {
            let is_quick = total_ms(&self.passed) < cx.plan.time_ms() / 4;
            if is_quick && !cx.plan.batch.judges_later && self.sweeps < SWEEPS {
                self.untried.extend(&self.passed);
            } else if self.sweeps == 0 {
                self.untried.extend(self.passed.iter().find(|answer| answer.earns()));
            }
            self.sweeps = self.sweeps.saturating_add(1);
        }
        if self.untried.is_empty() { self.compare_times(cx) } else { Phase::Sweep }
    }
}

pub(super) fn total_ms<'a>(answers: impl IntoIterator<Item = &'a Answer>) -> u64 {
    answers.into_iter().map(|answer| answer.took_ms).fold(0, u64::saturating_add)
}

//! The search for the answers that took the scorer down, by replaying them one at a time.
//!
//! ```text
//! each answer alone ─► one fails ─► control ─► it fails again ─► controls ─► bar, next answer
//!                                      └─ fails ───┴─ passes ───────┴─ fail ─► the scorer's own failure
//!        └ none fails ─► the slowest together ─► as slow as their sum ─► mark them as slow
//! ```
//! A *control* is another miner's answer to the same task that earns a score.

use std::collections::VecDeque;

use super::plan::{Group, Part, Plan};
use super::records::{Fault, Records};
use super::timing::{self, Passed, SLOWNESS};
use super::{Action, Clock, FRAME_BYTES, Outcome};

/// Controls that must pass before a bar. Those beyond the minimum stop after one scoring time.
const CONTROLS_MIN: usize = 4;
const CONTROLS_MAX: usize = 64;
/// Errors in a row after which the control is still tried again.
const CONTROL_ERRORS: usize = 2;
/// An answer may fail only sometimes. All are tried this many more times if that is quick, and a
/// suspect may pass `PASSES` times.
const SWEEPS: usize = 3;
const PASSES: usize = 8;

#[derive(Clone, Copy, Debug)]
struct Suspect {
    miner: usize,
    fault: Fault,
    failures: usize,
    /// A replay that returns in less time clears the suspect.
    slow_ms: u64,
}

/// A call that the search asked for, and its outcome.
#[derive(Clone, Copy)]
pub(super) struct Replay<'a> {
    /// The first or only miner in the call.
    pub(super) miner: usize,
    pub(super) outcome: &'a Outcome,
    pub(super) took_ms: u64,
}

/// The reason why a search ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    /// The culprits are found.
    Explained,
    /// No call failed, and no answer stands out.
    SlowScorer,
    /// The scorer failed on an answer that it also handled.
    OwnFailure,
    /// Every answer passed alone.
    NotRepeated,
    /// Answers failed, but no control shows that the scorer can handle this task.
    Undecided,
}

pub(super) enum Step {
    Replay { part: Part, limit_ms: u64 },
    End(End),
}

#[derive(Debug)]
pub(super) struct Search {
    pub(super) batch: u64,
    pub(super) part: Part,
    /// `None` if no call failed, but the batch ran out of time.
    pub(super) fault: Option<Fault>,
    began: u64,
    untried: VecDeque<usize>,
    /// Miners outside the failed call, which are tried only to find a control.
    others: VecDeque<usize>,
    passed: Vec<Passed>,
    /// The answers of a lost round on which the scorer returned an error.
    refused: Vec<Passed>,
    control: Option<Passed>,
    /// The durations of the controls since the last failure.
    controls: Vec<u64>,
    /// The control's errors in a row.
    errors: usize,
    /// The replays that the first suspect has passed.
    passes: usize,
    /// How often all answers were tried again.
    sweeps: usize,
    suspects: VecDeque<Suspect>,
    /// The answers to mark as slow, if they also take long together.
    slowest: Vec<Passed>,
    pub(super) has_culprit: bool,
    end: Option<End>,
}

impl Search {
    pub(super) fn new(
        batch: u64,
        plan: &Plan,
        part: Part,
        fault: Option<Fault>,
        records: &Records,
        clock: Clock,
    ) -> Self {
        // Likely controls go first. Those that failed in earlier searches go last, so that a search
        // which gave up is continued by the next.
        let mut miners: Vec<usize> = plan.groups.keys().copied().collect();
        miners.sort_by_key(|miner| {
            let failed_at = plan.entrant(*miner).map(|miner| records.get(miner).failed_at);
            let has_earned = plan.result(part.task, *miner) == Some(true);
            (!has_earned, failed_at, !plan.proven.contains(miner))
        });
        let (untried, mut others): (VecDeque<_>, VecDeque<_>) =
            miners.into_iter().partition(|miner| part.miners.contains(miner));
        others.retain(|miner| plan.size(part.task, *miner) > 0);

        Self {
            batch,
            part,
            fault,
            began: clock.now,
            untried,
            others,
            passed: Vec::new(),
            refused: Vec::new(),
            control: None,
            controls: Vec::new(),
            errors: 0,
            passes: 0,
            sweeps: 0,
            suspects: VecDeque::new(),
            slowest: Vec::new(),
            has_culprit: false,
            end: None,
        }
    }

    pub(super) fn has_suspect(&self) -> bool {
        !self.suspects.is_empty()
    }

    /// Whether the next replay can wait, and might still be running at `time`.
    pub(super) fn would_delay(&self, time: u64, clock: Clock) -> bool {
        let left_ms = time.saturating_sub(clock.now);
        !self.has_suspect()
            && left_ms > 0
            && self.passed.iter().any(|answer| answer.took_ms > left_ms)
    }

    /// Whether the failures point to the suspects rather than to the scorer.
    fn is_suspicious(&self) -> bool {
        self.end != Some(End::OwnFailure) && self.passed.len() >= self.suspects.len()
    }

    /// The epochs that the search has taken, rounded up.
    pub(super) fn cost(&self, clock: Clock) -> u64 {
        clock.now.saturating_sub(self.began).div_ceil(clock.epoch_ms.max(1)).max(1)
    }

    /// The failures to spend on one question. Each costs a restart, so a slow loader gets fewer.
    fn effort(&self, clock: Clock) -> usize {
        let age = clock.now.saturating_sub(self.began);
        if age < clock.epoch_ms.saturating_mul(3) / 2 { 3 } else { 2 }
    }

    fn is_confirmed(&self, suspect: Suspect, plan: &Plan, records: &Records, clock: Clock) -> bool {
        let needed: usize = match plan.groups.get(&suspect.miner) {
            Some(Group::New { was_barred: true, .. }) => 1,
            Some(Group::First) if !self.has_culprit => self.effort(clock),
            _ => 2,
        };
        let doubt = records.doubt.failures.saturating_add(self.passes.min(1));
        suspect.failures >= needed.saturating_add(doubt)
    }

    fn stall_ms(&self, suspect: Suspect) -> u64 {
        let control_ms = self.controls.last().copied().unwrap_or(0);
        control_ms.saturating_mul(SLOWNESS).max(suspect.slow_ms)
    }

    pub(super) fn step(&self, plan: &Plan, records: &Records, clock: Clock) -> Step {
        if let Some(end) = self.end {
            return Step::End(end);
        }
        match (self.suspects.front(), self.control) {
            (Some(&suspect), Some(control)) => {
                if self.controls.is_empty() || self.is_confirmed(suspect, plan, records, clock) {
                    self.replay(control.miner, clock.scoring_ms)
                } else {
                    self.replay(suspect.miner, self.stall_ms(suspect).max(clock.scoring_ms))
                }
            }
            (Some(suspect), None) => {
                let has_room = self.suspects.len() < self.effort(clock);
                let next =
                    if has_room { self.untried.front().or(self.others.front()) } else { None };
                // Without a control nobody is barred, but a chance failure must not demote either.
                let is_due = suspect.failures == 1 && self.is_suspicious();
                self.try_next(next.or(is_due.then_some(&suspect.miner)), End::Undecided, clock)
            }
            (None, _) if self.has_culprit => {
                self.try_next(self.untried.front(), End::Explained, clock)
            }
            (None, _) if !self.slowest.is_empty() => {
                let miners = self.sample(plan).iter().map(|answer| answer.miner).collect();
                Step::Replay { part: Part { miners, ..self.part }, limit_ms: clock.scoring_ms }
            }
            (None, _) if self.fault.is_none() => {
                self.try_next(self.untried.front(), End::SlowScorer, clock)
            }
            (None, _) => self.try_next(self.untried.front(), End::NotRepeated, clock),
        }
    }

    fn replay(&self, miner: usize, limit_ms: u64) -> Step {
        Step::Replay { part: Part { miners: vec![miner], ..self.part }, limit_ms }
    }

    /// Replays the answer of `miner`, or ends the search with `end` if no miner is left.
    fn try_next(&self, miner: Option<&usize>, end: End, clock: Clock) -> Step {
        miner.map_or(Step::End(end), |miner| self.replay(*miner, clock.scoring_ms))
    }

    /// Takes the outcome of the last step. Returns a bar, if one follows.
    pub(super) fn observe(
        &mut self,
        replay: Replay<'_>,
        plan: &Plan,
        records: &mut Records,
        clock: Clock,
    ) -> Option<Action> {
        let Replay { miner, outcome, took_ms } = replay;
        let mut barred = None;
        let is_tested = |suspect: &Suspect| self.control.is_some() || suspect.miner == miner;
        match self.suspects.front().copied().filter(is_tested) {
            None if !self.slowest.is_empty() => self.on_sample(replay, plan, records, clock),
            None => self.on_first_try(replay, plan, records, clock),
            Some(suspect) if suspect.miner == miner => self.on_retry(suspect, replay, plan),
            Some(suspect) if matches!(outcome, Outcome::Scored(_)) => {
                self.errors = 0;
                self.controls.push(took_ms);
                let total_ms = self.controls.iter().copied().fold(0, u64::saturating_add);
                let is_long = total_ms >= clock.scoring_ms;
                // A scorer that judges later may count every repeat for the miner.
                let needed =
                    if is_long || plan.batch.judges_later { CONTROLS_MIN } else { CONTROLS_MAX };
                if self.controls.len() >= needed.saturating_mul(self.passes.saturating_add(1)) {
                    barred = self.convict(suspect, plan, records, clock);
                }
            }
            // Remote services return an error now and then.
            Some(_) if *outcome == Outcome::Refused && self.errors < CONTROL_ERRORS => {
                self.errors = self.errors.saturating_add(1);
            }
            Some(_) => self.end = Some(End::OwnFailure),
        }

        // The answers do not survive a restart of the node, so the suspicion must.
        records.clear_suspects();
        if self.is_suspicious() {
            for suspect in self.suspects.iter().filter_map(|suspect| plan.entrant(suspect.miner)) {
                records.update(suspect, |record| record.is_suspect = true);
            }
        }
        barred
    }

    fn on_first_try(
        &mut self,
        Replay { miner, outcome, took_ms }: Replay<'_>,
        plan: &Plan,
        records: &mut Records,
        clock: Clock,
    ) {
        let task = self.part.task;
        self.untried.retain(|other| *other != miner);
        self.others.retain(|other| *other != miner);
        self.passed.retain(|answer| answer.miner != miner);
        self.control = self.passed.iter().filter(|answer| answer.earns).min().copied();

        let Some(entrant) = plan.entrant(miner) else { return };
        if let Outcome::Down(fault) = *outcome {
            records.update(entrant, |record| record.failed_at = clock.epoch);
            let slow_ms = clock.scoring_ms;
            return self.suspects.push_back(Suspect { miner, fault, failures: 1, slow_ms });
        }

        let score = if let Outcome::Scored(scores) = outcome { scores.first() } else { None };
        let earns = score.is_some_and(|score| plan.earns(task, miner, *score));
        let tried = Passed { took_ms, miner, earns, score: score.copied().flatten().unwrap_or(0) };
        if plan.size(task, miner) > 0 {
            self.passed.push(tried);
            if plan.proven.contains(&miner) {
                records.update(entrant, |record| record.make_clean());
            }
        }
        if *outcome == Outcome::Refused && plan.is_lost && !plan.slow.contains(&miner) {
            self.refused.push(tried);
        }
        if earns {
            self.control = Some(self.control.map_or(tried, |control| control.min(tried)));
        }

        let has_all_passed = self.untried.is_empty() && !self.has_suspect() && !self.has_culprit;
        if has_all_passed && self.should_sweep_again(plan) {
            self.sweeps = self.sweeps.saturating_add(1);
            self.untried.extend(&self.part.miners);
        } else if has_all_passed && self.fault != Some(Fault::Crash) {
            self.compare_times(plan, clock);
        }
    }

    fn should_sweep_again(&self, plan: &Plan) -> bool {
        let is_quick = timing::total_ms(&self.passed) < plan.time_ms() / 4;
        let is_unexplained = self.fault.is_some() && self.refused.is_empty();
        is_unexplained && is_quick && self.sweeps < SWEEPS && !plan.batch.judges_later
    }

    /// Looks for the answers that use up the time, once each has passed alone.
    fn compare_times(&mut self, plan: &Plan, clock: Clock) {
        let slow_ms = clock.scoring_ms / 3;
        // Time alone bars only a miner that is marked as slow, and still costs a round.
        for answer in self.passed.iter().filter(|answer| plan.slow.contains(&answer.miner)) {
            if plan.is_lost
                && self.control.is_some_and(|control| timing::is_excessive(answer, control, clock))
            {
                let miner = answer.miner;
                self.suspects.push_back(Suspect {
                    miner,
                    fault: Fault::Stall,
                    failures: 1,
                    slow_ms,
                });
            }
        }

        // Miners may pad only the tasks on which nobody earns.
        let handled = self.passed.iter().filter(|answer| !self.refused.contains(answer));
        let fastest =
            if plan.is_lost || self.fault.is_some() { handled.min().copied() } else { None };
        if !self.has_suspect()
            && let Some(control) = self.control.or(fastest)
        {
            let unmarked = self.passed.iter().filter(|answer| !plan.slow.contains(&answer.miner));
            self.slowest = timing::slowest(unmarked.copied().collect(), control, plan.time_ms());
            // An error uses up the time too, because every answer in its call is repeated alone.
            if !self.refused.is_empty() {
                self.slowest.clone_from(&self.refused);
            }
        }
    }

    /// As many of the slowest answers as fit into one call.
    fn sample(&self, plan: &Plan) -> Vec<Passed> {
        let task = self.part.task;
        let mut used = 0usize;
        let fitting = self.slowest.iter().take_while(|answer| {
            let is_first = used == 0;
            used = used.saturating_add(plan.size(task, answer.miner)).saturating_add(FRAME_BYTES);
            is_first || used <= plan.capacity(task)
        });
        fitting.copied().collect()
    }

    fn on_sample(&mut self, replay: Replay<'_>, plan: &Plan, records: &mut Records, clock: Clock) {
        // Separate calls would only slow down a scorer that handles a call's answers in parallel.
        let sum_ms = timing::total_ms(&self.sample(plan));
        let least_ms = (sum_ms.saturating_mul(3) / 4).min(plan.time_ms()).min(clock.scoring_ms);
        let slowest = std::mem::take(&mut self.slowest);
        if self.refused.is_empty() && replay.took_ms < least_ms {
            return;
        }
        if !self.refused.is_empty() && *replay.outcome != Outcome::Refused {
            self.refused.clear();
            return self.compare_times(plan, clock);
        }

        self.has_culprit = true;
        for answer in &slowest {
            let Some(entrant) = plan.entrant(answer.miner) else { continue };
            records.mark_slow(
                entrant,
                plan.has_earned(answer.miner) || answer.earns,
                clock.epoch,
                self.cost(clock),
            );
        }

        // Fresh hotkeys must not renew the loss of a round.
        let unproven = slowest.iter().find(|answer| !plan.proven.contains(&answer.miner));
        if plan.is_lost || self.fault.is_some() {
            records.raise_alert(clock.epoch);
            if let Some(entrant) = unproven.and_then(|answer| plan.entrant(answer.miner)) {
                records.pause(entrant, clock.epoch, self.cost(clock));
            }
        }
    }

    fn on_retry(&mut self, suspect: Suspect, replay: Replay<'_>, plan: &Plan) {
        let Replay { outcome, took_ms, .. } = replay;
        if matches!(outcome, Outcome::Down(_)) || took_ms >= self.stall_ms(suspect) {
            let failures = suspect.failures.saturating_add(1);
            self.suspects.pop_front();
            self.suspects.push_front(Suspect { failures, ..suspect });
            self.controls.clear();
        } else if took_ms >= suspect.slow_ms {
            self.end = Some(End::Undecided);
        } else if self.passes < PASSES && self.control.is_some() && !plan.batch.judges_later {
            self.passes = self.passes.saturating_add(1);
            self.controls.clear();
        } else {
            self.end = Some(End::OwnFailure);
        }
    }

    fn convict(
        &mut self,
        suspect: Suspect,
        plan: &Plan,
        records: &mut Records,
        clock: Clock,
    ) -> Option<Action> {
        self.suspects.pop_front();
        self.controls.clear();
        self.passes = 0;
        self.has_culprit = true;
        if plan.size(self.part.task, suspect.miner) == 0 {
            // Honest miners leave tasks unanswered too.
            records.omit_missing(clock.epoch);
            self.suspects.clear();
            self.untried.clear();
            return None;
        }

        // Unproven miners now go last, so no restart is spent on them here.
        self.untried.retain(|miner| plan.proven.contains(miner));
        let entrant = plan.entrant(suspect.miner)?;
        if !plan.proven.contains(&suspect.miner) {
            records.pause(entrant, clock.epoch, self.cost(clock));
        }
        let bar = records.bar(entrant, suspect.fault, clock.epoch, self.cost(clock));
        Some(Action::Barred { uid: entrant.uid, bar })
    }

    /// Limits the harm that the suspects can do, when there is no proof against them.
    pub(super) fn give_up(&self, plan: &mut Plan, records: &mut Records, clock: Clock) {
        plan.dropped.insert(self.part.task);
        let has_earned = plan.groups.keys().any(|miner| plan.has_earned(*miner));
        let has_stalled = self.suspects.iter().any(|suspect| suspect.fault == Fault::Stall);
        if has_stalled && self.control.is_none() && !has_earned {
            records.warm_up.is_on_trial = true;
            // The first replay can use up a trial, so the next search begins with another miner.
            if let Some(first) = self.suspects.front().and_then(|first| plan.entrant(first.miner)) {
                records.update(first, |record| record.failed_at = clock.epoch.saturating_add(1));
            }
        }

        // A marked sample may have no task on which anything is earned.
        let is_working =
            !plan.batch.is_own || plan.proven.iter().any(|miner| plan.has_earned(*miner));
        let unproven = self.suspects.iter().find(|suspect| !plan.proven.contains(&suspect.miner));
        // The first group has passed this task, so several suspects need no further passes.
        if let Some(entrant) = unproven.and_then(|suspect| plan.entrant(suspect.miner))
            && is_working
            && (self.is_suspicious() || self.suspects.len() > 1)
            && self.part.group > Group::First
        {
            // This search is short, so the reloads before and after it cost as much again.
            records.pause(entrant, clock.epoch, self.cost(clock).saturating_mul(2));
        }
        records.demote_suspects();
    }
}

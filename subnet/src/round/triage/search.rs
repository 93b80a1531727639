//! The search for the answers that took the scorer down, by replaying them one at a time.
//!
//! ```text
//! each answer alone ─► one fails ─► control ─► it fails again ─► controls ─► bar, next answer
//!                                      └─ fails ───┴─ passes ───────┴─ fail ─► the scorer's own failure
//! ```
//! A *control* is another miner's answer to the same task that earns a score.

use std::collections::VecDeque;

use super::plan::{Group, Part, Plan};
use super::records::{Fault, Records};
use super::{Action, Clock, Outcome};

/// An answer stalls the scorer only if it takes this many times as long as the control.
const SLOWNESS: u64 = 8;
/// Controls that must pass before a bar. Those beyond the minimum stop after one scoring time.
const CONTROLS_MIN: usize = 4;
const CONTROLS_MAX: usize = 64;

#[derive(Clone, Copy, Debug)]
struct Suspect {
    miner: usize,
    fault: Fault,
    failures: usize,
    /// A replay that returns in less time clears the suspect.
    slow_ms: u64,
}

/// An answer that the scorer handled alone, ordered by the time that this took.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Passed {
    took_ms: u64,
    miner: usize,
    score: i64,
}

/// The reason why a search ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    /// The culprits are found, or the scorer is merely slow.
    Explained,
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
    fault: Option<Fault>,
    began: u64,
    untried: VecDeque<usize>,
    /// Miners outside the failed call, which are tried only to find a control.
    others: VecDeque<usize>,
    passed: Vec<Passed>,
    control: Option<Passed>,
    /// The durations of the controls since the last failure.
    controls: Vec<u64>,
    suspects: VecDeque<Suspect>,
    has_culprit: bool,
    end: Option<End>,
}

impl Search {
    pub(super) fn new(
        (batch, plan): (u64, &Plan),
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
            control: None,
            controls: Vec::new(),
            suspects: VecDeque::new(),
            has_culprit: false,
            end: None,
        }
    }

    pub(super) fn has_suspect(&self) -> bool {
        !self.suspects.is_empty()
    }

    /// Whether the failures point to the suspects rather than to the scorer.
    fn is_suspicious(&self) -> bool {
        self.end != Some(End::OwnFailure) && self.passed.len() >= self.suspects.len()
    }

    /// The epochs that the search has taken, rounded up.
    fn cost(&self, clock: Clock) -> u64 {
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
        suspect.failures >= needed.saturating_add(records.doubt.failures)
    }

    fn stall_ms(&self, suspect: Suspect) -> u64 {
        let control_ms = self.controls.last().copied().unwrap_or(0);
        control_ms.saturating_mul(SLOWNESS).max(suspect.slow_ms)
    }

    pub(super) fn step(&self, plan: &Plan, records: &Records, clock: Clock) -> Step {
        let replay = |miner, least_ms: u64| Step::Replay {
            part: Part { miners: vec![miner], ..self.part },
            limit_ms: least_ms.max(clock.scoring_ms),
        };
        let try_next =
            |miner: Option<&usize>, end| miner.map_or(Step::End(end), |miner| replay(*miner, 0));
        if let Some(end) = self.end {
            return Step::End(end);
        }
        match (self.suspects.front(), self.control) {
            (Some(&suspect), Some(control)) => {
                if self.controls.is_empty() || self.is_confirmed(suspect, plan, records, clock) {
                    replay(control.miner, 0)
                } else {
                    replay(suspect.miner, self.stall_ms(suspect))
                }
            }
            (Some(suspect), None) => {
                let next = self.untried.front().or(self.others.front());
                let next = next.filter(|_| self.suspects.len() < self.effort(clock));
                // Without a control nobody is barred, but a chance failure must not demote either.
                let is_due = suspect.failures == 1 && self.is_suspicious();
                try_next(next.or(is_due.then_some(&suspect.miner)), End::Undecided)
            }
            (None, _) if self.has_culprit || self.fault.is_none() => {
                try_next(self.untried.front(), End::Explained)
            }
            (None, _) => try_next(self.untried.front(), End::NotRepeated),
        }
    }

    /// Takes the outcome of a call with only the answer of `miner`. Returns a bar, if one follows.
    pub(super) fn observe(
        &mut self,
        (miner, outcome, took_ms): (usize, &Outcome, u64),
        plan: &Plan,
        records: &mut Records,
        clock: Clock,
    ) -> Option<Action> {
        let mut barred = None;
        let is_tested = |suspect: &Suspect| self.control.is_some() || suspect.miner == miner;
        match self.suspects.front().copied().filter(is_tested) {
            None => self.on_first_try((miner, took_ms), outcome, plan, records, clock),
            Some(suspect) if suspect.miner == miner => self.on_retry(suspect, outcome, took_ms),
            Some(suspect) if matches!(outcome, Outcome::Scored(_)) => {
                self.controls.push(took_ms);
                let is_long = total(self.controls.iter().copied()) >= clock.scoring_ms;
                // A scorer that judges later may count every repeat for the miner.
                let needed =
                    if is_long || plan.batch.judges_later { CONTROLS_MIN } else { CONTROLS_MAX };
                if self.controls.len() >= needed {
                    barred = self.convict(suspect, plan, records, clock);
                }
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
        (miner, took_ms): (usize, u64),
        outcome: &Outcome,
        plan: &Plan,
        records: &mut Records,
        clock: Clock,
    ) {
        let task = self.part.task;
        self.untried.retain(|other| *other != miner);
        self.others.retain(|other| *other != miner);
        let Some(entrant) = plan.entrant(miner) else { return };
        if let Outcome::Down(fault) = *outcome {
            records.update(entrant, |record| record.failed_at = clock.epoch);
            let slow_ms = clock.scoring_ms;
            return self.suspects.push_back(Suspect { miner, fault, failures: 1, slow_ms });
        }

        let score = if let Outcome::Scored(scores) = outcome { scores.first() } else { None };
        let tried = Passed { took_ms, miner, score: score.copied().flatten().unwrap_or(0) };
        if plan.size(task, miner) > 0 {
            self.passed.push(tried);
            if plan.proven.contains(&miner) {
                records.update(entrant, |record| record.make_clean());
            }
        }
        if let Outcome::Scored(scores) = outcome
            && scores.iter().any(|score| plan.earns(task, miner, *score))
        {
            self.control = Some(self.control.map_or(tried, |control| control.min(tried)));
        }
        if self.untried.is_empty() && !self.has_suspect() && !self.has_culprit {
            self.suspects.extend(self.slowest(plan, clock));
        }
    }

    /// Returns a suspect if no answer stalls alone, but together they use up the batch's time.
    fn slowest(&self, plan: &Plan, clock: Clock) -> Option<Suspect> {
        // Among the answers that take most of the time, blame the worst. Otherwise hotkeys could
        // pad theirs to just below a better rival's time.
        let total_ms = total(self.passed.iter().map(|passed| passed.took_ms));
        let mut by_time = self.passed.clone();
        by_time.sort_unstable();
        let mut left_ms = total_ms;
        let slowest = by_time.iter().rev().take_while(|passed| {
            let is_slow = left_ms > total_ms / 4;
            left_ms = left_ms.saturating_sub(passed.took_ms);
            is_slow
        });
        let worst = slowest.min_by_key(|passed| passed.score);
        let is_dominant = |passed: &&Passed| passed.took_ms > total_ms / 2;
        let Passed { took_ms, miner, .. } = *by_time.last().filter(is_dominant).or(worst)?;
        let time = plan.batch.deadline.saturating_sub(plan.opened.now).max(clock.scoring_ms / 4);
        let is_slow = self.fault != Some(Fault::Crash)
            && total_ms >= time / 2
            && took_ms >= self.control?.took_ms.max(1).saturating_mul(SLOWNESS);
        is_slow.then_some(Suspect { miner, fault: Fault::Stall, failures: 1, slow_ms: took_ms / 2 })
    }

    fn on_retry(&mut self, suspect: Suspect, outcome: &Outcome, took_ms: u64) {
        if matches!(outcome, Outcome::Down(_)) || took_ms >= self.stall_ms(suspect) {
            let failures = suspect.failures.saturating_add(1);
            self.suspects.pop_front();
            self.suspects.push_front(Suspect { failures, ..suspect });
            self.controls.clear();
        } else if took_ms >= suspect.slow_ms {
            self.end = Some(End::Undecided);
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
            records.pause(entrant, clock.epoch, self.cost(clock));
        }
        records.demote_suspects();
    }
}

fn total(durations: impl Iterator<Item = u64>) -> u64 {
    durations.fold(0, u64::saturating_add)
}

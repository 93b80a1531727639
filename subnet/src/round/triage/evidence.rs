//! Starts a search from what a batch shows: a failed call, errors, or a lack of time.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::plan::{Member, Part, Plan, Verdict};
use super::search::{Context, Phase, Search, Suspect};
use super::{Clock, Fault, Records};

/// Epochs after which a miner's errors are checked in a new process again.
const RECHECK_EPOCHS: u64 = 32;

/// One miner's answer to one task.
#[derive(Clone, Copy, Debug)]
pub(super) struct Answer {
    pub(super) batch: u64,
    pub(super) task: usize,
    pub(super) miner: Member,
    pub(super) is_missing: bool,
    /// Whether it was in a call that started the search.
    pub(super) is_called: bool,
    /// Its last result, and the time of its last replay.
    pub(super) verdict: Option<Verdict>,
    pub(super) took_ms: u64,
}

impl Answer {
    pub(super) fn part(self) -> Part {
        Part { batch: self.batch, task: self.task, miners: vec![self.miner] }
    }

    pub(super) fn earns(&self) -> bool {
        self.verdict == Some(Verdict::Earned)
    }
}

impl Plan {
    /// The answers to a task: those of the `called` miners, and any others that are there.
    pub(super) fn answers(&self, task: usize, called: &[Member], records: &Records) -> Vec<Answer> {
        let all = self.members.iter().map(|&miner| {
            let (is_missing, verdict) = (self.size(task, miner) == 0, self.result(task, miner));
            let is_called = called.iter().any(|other| other.id == miner.id);
            Answer { batch: self.id, task, miner, is_missing, is_called, verdict, took_ms: 0 }
        });
        let mut all: Vec<_> = all.collect();
        all.retain(|it| it.is_called || !(it.is_missing || it.miner.group.is_apart()));
        // Likely controls go first. Those that failed before go last, so each search gets further.
        all.sort_by_key(|it| (!it.earns(), records.get(it.miner.id).failed_at));
        all
    }
}

impl Search {
    /// Whether a batch was scored around the failure, so that its answers may be replayed.
    pub(super) fn needs(&self, plan: &Plan) -> bool {
        let is_near = self.began.abs_diff(plan.opened.now) <= plan.opened.scoring_ms;
        is_near || self.parts.iter().any(|part| part.batch == plan.id)
    }

    /// The answers, to own or marked tasks, that may have damaged the process. Likely ones go first.
    pub(super) fn rivals(&self, victim: Answer, cx: &Context<'_>) -> VecDeque<Answer> {
        let plans = cx.plans.values().filter(|plan| self.needs(plan));
        let tasks = plans.flat_map(|plan| plan.tasks().map(move |task| (plan, task)));
        let all = tasks.flat_map(|(plan, task)| plan.answers(task, &[], cx.records));
        let mut all: Vec<_> = all.filter(|rival| rival.miner.id != victim.miner.id).collect();

        let is_far = |it: &Answer| it.batch != victim.batch || it.task.abs_diff(victim.task) > 1;
        all.sort_by_key(|it| (is_far(it), it.miner.is_proven, it.batch == victim.batch));
        all.into()
    }

    /// Starts with the calls that were in flight when the scorer went down.
    pub(super) fn of_failure(
        parts: Vec<Part>,
        fault: Fault,
        plans: &BTreeMap<u64, Plan>,
        records: &Records,
        clock: Clock,
    ) -> Self {
        let plans = parts.iter().filter_map(|part| Some((plans.get(&part.batch)?, part)));
        let answers = plans.flat_map(|(plan, part)| plan.answers(part.task, &part.miners, records));
        let mut answers: Vec<_> = answers.collect();
        // The other miners may give the only control.
        answers.sort_by_key(|answer| !answer.is_called);
        let mut seen = BTreeSet::new();
        answers.retain(|answer| seen.insert((answer.batch, answer.task, answer.miner.id)));

        let is_known = matches!(parts.as_slice(), [part] if part.miners.len() == 1);
        let search = Self { fault: Some(fault), ..Self::new(parts, answers, true, clock) };
        if is_known { search.suspecting_first(clock) } else { search }
    }

    /// Starts with a batch that ran out of time. If it counted, one call must have taken half of it.
    pub(super) fn of_overrun(plan: &Plan, records: &Records, clock: Clock) -> Option<Self> {
        let (took_ms, call) = plan.longest.as_ref().filter(|_| plan.is_overrun)?;
        let is_excessive = *took_ms >= clock.scoring_ms / 2 && !call.first().is_slow;
        let foremost = plan.members.first()?.group;
        let mut answers = plan.answers(call.task, &call.miners, records);
        answers.retain(|it| it.is_called || (it.miner.group == foremost && !it.miner.is_slow));

        let is_due = (plan.is_lost || is_excessive) && answers.len() > 1 && !foremost.is_apart();
        is_due.then(|| Self::new(vec![call.clone()], answers, plan.is_lost, clock))
    }

    /// Starts with a batch whose errors may come from a damaged process: the scorer raises on all
    /// answers, or on those of proven miners. For a few of them, only a quick restart is worth it.
    pub(super) fn of_errors(plan: &Plan, records: &Records, clock: Clock) -> Option<Self> {
        let is_broken = plan.raises_on_all();
        let is_new = |at: u64| at == 0 || clock.epoch >= at.saturating_add(RECHECK_EPOCHS);
        // While each round gets a new process anyway, one error is worth a search.
        let is_renewed = clock.epoch < records.renews_until;
        let raisers = plan.regulars().filter(|it| plan.raises_from(*it).is_some());
        let raisers = raisers.filter(|miner| is_renewed || plan.keeps_raising(*miner));
        let miners = raisers.filter(|it| is_broken || is_new(records.get(it.id).failed_at));
        let miners: Vec<_> = miners.collect();
        let is_quick = records.reload_ms(clock) <= clock.epoch_ms / 10;
        let are_many = miners.len() > 1 || plan.regulars().count() <= 2;
        let is_due = is_broken || is_quick || (are_many && clock.epoch >= records.rests_until);

        // The damage was done by the time when the last of them began to fail.
        let last = miners.iter().filter_map(|miner| plan.raises_from(*miner)).max();
        let task = last.filter(|_| is_due && plan.batch.is_own && !plan.has_failed)?;
        let mut answers = plan.answers(task, &miners, records);
        answers.retain(|answer| answer.is_called && !answer.is_missing);
        let parts = vec![Part { batch: plan.id, task, miners }];
        let search = Self { has_errors: true, ..Self::new(parts, answers, is_broken, clock) };
        (!search.untried.is_empty()).then(|| search.suspecting_first(clock))
    }

    fn new(parts: Vec<Part>, answers: Vec<Answer>, is_lost: bool, clock: Clock) -> Self {
        Self { parts, untried: answers.into(), is_lost, began: clock.now, ..Self::default() }
    }

    fn suspecting_first(mut self, clock: Clock) -> Self {
        let suspect = |answer| Suspect::new(answer, self.fault, clock.scoring_ms);
        let first = self.untried.pop_front().map(suspect);
        Self { phase: first.map_or(Phase::Sweep, Phase::Isolate), ..self }
    }
}

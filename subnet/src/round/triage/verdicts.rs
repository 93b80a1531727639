//! What is concluded about miners, and written into their records.

use super::evidence::Answer;
use super::plan::{Group, Member, Plan, Verdict};
use super::records::{ALERT_EPOCHS, SLOW_ATTEMPTS};
use super::search::{Context, Phase, Reply, SLOWNESS, Search, Suspect, total_ms};
use super::{Action, Fault, Records};

impl Plan {
    /// Notes the duration of a round's call, which may end after the batch has closed.
    pub(super) fn note_time(&mut self, reply: &Reply, records: &mut Records, now: u64) {
        let (miner, earns) = (reply.part.first(), reply.verdict == Some(Verdict::Earned));
        if miner.is_slow {
            records.update(miner.id, |it| {
                it.longest_ms = it.longest_ms.max(reply.took_ms);
                it.attempts = if earns { SLOW_ATTEMPTS } else { it.attempts.saturating_sub(1) };
            });
        }
        if self.longest.as_ref().is_none_or(|(longest_ms, _)| reply.took_ms > *longest_ms) {
            self.longest = Some((reply.took_ms, reply.part.clone()));
        }

        let is_late = now.saturating_sub(self.batch.deadline) >= self.time_ms() / 4;
        if self.batch.judges_later && is_late && !self.has_failed {
            (self.is_lost, self.is_overrun) = (true, true);
        }
    }
}

impl Search {
    /// Bars a suspect whose control took `times`, unless something excuses it.
    pub(super) fn convict(&mut self, it: Suspect, times: &[u64], cx: &mut Context<'_>) -> Phase {
        let Suspect { answer: Answer { miner, is_missing, .. }, fault, limit_ms, .. } = it;
        if fault == Some(Fault::Stall) && times.iter().all(|ms| *ms > limit_ms / SLOWNESS) {
            self.parked.push(it);
            return self.give_up(cx);
        }

        // Unproven miners now go last, so no restart is spent on them here.
        let is_left = |it: &Answer| it.miner.is_proven && it.is_called && it.miner.id != miner.id;
        self.has_culprit = true;
        self.untried.retain(|other| is_left(other) && !is_missing);
        self.parked.retain(|other| is_left(&other.answer) && !is_missing);
        if is_missing {
            // Honest miners leave tasks unanswered too.
            cx.records.omits_missing_until = cx.clock.epoch.saturating_add(ALERT_EPOCHS);
        } else if let Some(fault) = fault {
            cx.records.pause(miner, cx.clock.epoch, self.cost(cx.clock));
            let ((_, uid), bar) = (miner.id, cx.records.bar(miner, fault, cx.clock.epoch));
            cx.actions.push_back(Action::Barred(uid, bar));
        }
        Phase::Sweep
    }

    /// Has one of two miners scored apart. Either could have crafted its answer, so none is barred.
    pub(super) fn separate(&mut self, pair: [Member; 2], cx: &mut Context<'_>) -> Phase {
        let ([victim, rival], Context { records, clock, .. }) = (pair, &mut *cx);
        // An answer that fails after everybody's would otherwise set them all apart, one by one.
        let is_frail = records.get(victim.id).upsets > 1 && records.get(rival.id).apart_until == 0;
        let is_only = !self.has_errors || self.parts.iter().all(|part| part.miners.len() == 1);
        records.update(victim.id, |it| it.upsets = it.upsets.saturating_add(is_only.into()));
        let is_victim = (victim.is_proven, !is_frail) < (rival.is_proven, true);
        let chosen = if is_victim { victim } else { rival };
        // Its return may cost another search.
        let from = clock.epoch.saturating_add(self.cost(*clock).saturating_mul(8));
        records.update(chosen.id, |record| record.apart_until = record.next_period(from));
        self.explained_by(chosen, cx)
    }

    /// Looks for the answers that use up the time, once each has passed alone.
    pub(super) fn compare_times(&mut self, cx: &mut Context<'_>) -> Phase {
        let first = self.parts.first().filter(|_| self.fault != Some(Fault::Crash));
        let mut answers = self.passed.clone();
        answers.retain(|it| first.is_some_and(|at| (it.batch, it.task) == (at.batch, at.task)));
        answers.sort_by_key(|answer| answer.took_ms);

        // Miners may pad only the tasks on which nobody earns.
        let control = answers.iter().find(|answer| answer.earns());
        let base = control.or(answers.first().filter(|_| self.is_lost));
        let base_ms = base.map_or(u64::MAX, |it| it.took_ms.max(1));
        let is_costly = self.is_lost && control.is_some();

        // Time alone bars only a miner that is marked as slow, and still costs a round.
        let (scoring_ms, time_ms) = (cx.clock.scoring_ms, cx.plan.time_ms());
        let least_ms = (scoring_ms / 2).max(base_ms.saturating_mul(SLOWNESS));
        let excessive = answers.iter().find(|it| it.miner.is_slow && it.took_ms >= least_ms);
        if let Some(answer) = excessive.filter(|_| is_costly) {
            return self.isolate(Suspect::new(*answer, Some(Fault::Stall), scoring_ms / 3));
        }

        // Those under half as slow as the slowest are left to a later search, in case that is needed.
        answers.retain(|answer| !answer.miner.is_slow);
        let is_long = total_ms(&answers) >= time_ms / 4;
        let least_ms = answers.last().map_or(0, |it| it.took_ms / 2).max(base_ms.saturating_mul(2));
        let (mut slowest, rest): (Vec<_>, Vec<_>) =
            answers.into_iter().partition(|answer| is_long && answer.took_ms >= least_ms);

        // Separate calls would only slow down a scorer that handles a call's answers in parallel.
        let sum_ms = total_ms(slowest.iter().filter(|it| it.is_called)).saturating_mul(3) / 4;
        let call = cx.plan.longest.as_ref().filter(|_| self.fault.is_none());
        if slowest.is_empty() || call.is_some_and(|(ms, _)| *ms < sum_ms.min(time_ms)) {
            // An error uses up the time too, because every answer in its call is repeated alone.
            slowest = rest;
            slowest.retain(|answer| is_costly && answer.verdict == Some(Verdict::Error));
        }

        for answer in &slowest {
            let earns = answer.earns() || cx.plan.has_earned(answer.miner);
            cx.records.update(answer.miner.id, |record| {
                record.slow_until = record.next_period(cx.clock.epoch);
                record.attempts = if earns { SLOW_ATTEMPTS } else { 0 };
                record.shares_calls &= earns;
            });
        }
        let unproven = slowest.iter().map(|it| it.miner).min_by_key(|miner| miner.is_proven);
        unproven.map_or(Phase::Unexplained, |miner| self.explained_by(miner, cx))
    }

    fn explained_by(&mut self, miner: Member, cx: &mut Context<'_>) -> Phase {
        self.has_culprit = true;
        if self.is_lost || self.has_errors {
            cx.records.raise_alert(cx.clock.epoch);
            cx.records.pause(miner, cx.clock.epoch, self.cost(cx.clock));
        }
        Phase::Settled
    }

    /// The answers do not survive a restart of the node, so the suspicion must.
    pub(super) fn store_suspects(&self, records: &mut Records) {
        records.clear_suspects();
        let is_near = |it: &&Answer| self.parked.iter().any(|other| other.answer.task == it.task);
        let current = match &self.phase {
            _ if self.passed.iter().filter(is_near).count() < self.parked.len() => return,
            Phase::Isolate(suspect) | Phase::Control(suspect, ..) => Some(suspect),
            _ => None,
        };
        for suspect in self.parked.iter().chain(current).filter(|it| it.failures > 1) {
            records.update(suspect.answer.miner.id, |record| record.is_suspect = true);
        }
    }

    /// Limits the harm that the suspects can do, when there is no proof against them.
    pub(super) fn give_up(&self, cx: &mut Context<'_>) -> Phase {
        let Context { plan, records, clock, .. } = cx;
        // A marked sample may have no task on which anything is earned.
        let works = !plan.batch.is_own || plan.regulars().any(|miner| plan.has_earned(miner));
        let mut miners = self.parked.iter().map(|suspect| suspect.answer.miner);
        if let Some(miner) = miners.find(|it| !it.is_proven && it.group > Group::First && works) {
            // This search is short, so the reloads before and after it cost as much again.
            records.pause(miner, clock.epoch, self.cost(*clock).saturating_mul(2));
        }
        // The scorer may need time to load.
        let stalls = self.parked.iter().any(|suspect| suspect.fault == Some(Fault::Stall));
        records.warm_up.is_on_trial |= stalls && !works && !self.passed.iter().any(Answer::earns);
        self.store_suspects(records);
        records.demote_suspects();
        Phase::Settled
    }
}

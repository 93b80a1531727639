//! Records what a batch's calls returned, and recognises the errors and zeros that suggest damage.

use super::{Member, Plan, PlannedCall, Stage, Trouble};
use crate::round::scoring;
use crate::round::triage::Outcome;
use crate::round::triage::fraction::Fraction;
use crate::round::triage::records::Records;
use crate::round::triage::replies::EndedCall;

/// A miner's results *end in errors* if this many of its last answers got one. A single error may
/// just mean that the last task is bad.
const TRAILING_ERRORS: usize = 2;
/// A batch *ends in zeros* if no reference miner earned on the later half of its scored tasks, or on
/// this many if that is more. A shorter run of zeros happens by chance, when some tasks are hard.
const MIN_TRAILING_ZEROS: usize = 2;
/// A call that ends this share of the batch's time after the deadline has left too little for
/// `weigh`. The round is then lost, although its tasks were scored.
const LATE_FOR_WEIGH_SHARE: Fraction = Fraction::new(1, 4);

/// What the scorer made of one answer, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum AnswerResult {
    /// It got a score above 0, or was accepted by a scorer that gives its scores in `weigh`.
    Earned,
    /// It got 0, or was missing. This does not show that the scorer works.
    Zero,
    /// The scorer raised an exception on it, or its call returned an error.
    Error,
}

#[derive(Debug)]
pub(crate) struct TimedCall {
    pub(crate) call: PlannedCall,
    pub(crate) took_ms: u64,
}

impl Plan {
    /// Returns the result of each answer in a call. There are none if the scorer went down.
    pub(crate) fn classify(&self, call: &PlannedCall, outcome: &Outcome) -> Vec<AnswerResult> {
        match outcome {
            Outcome::Scored(replies) => {
                let each = call.miners.iter().zip(replies);
                each.map(|(miner, reply)| self.classify_reply(call.task, *miner, *reply)).collect()
            }
            Outcome::Refused => vec![AnswerResult::Error; call.miners.len()],
            Outcome::Down(_) | Outcome::Unsent => Vec::new(),
        }
    }

    fn classify_reply(&self, task: usize, miner: Member, reply: scoring::Reply) -> AnswerResult {
        match reply {
            scoring::Reply::Raised | scoring::Reply::Failed => AnswerResult::Error,
            _ if self.is_missing(task, miner) => AnswerResult::Zero,
            scoring::Reply::Score(score) if score > 0 => AnswerResult::Earned,
            scoring::Reply::NoScore if self.batch.judges_later => AnswerResult::Earned,
            _ => AnswerResult::Zero,
        }
    }

    /// Records the results of a call's answers. Returns whether they count.
    pub(crate) fn record_results(&mut self, call: &PlannedCall, results: &[AnswerResult]) -> bool {
        if results.is_empty() || !self.awaits_results(call) {
            return false;
        }

        for (miner, result) in call.miners.iter().zip(results) {
            self.results.insert((call.task, miner.id), *result);
        }
        true
    }

    /// Records that a call returned an error. Returns whether that is its answer's final result.
    pub(crate) fn record_error(&mut self, call: &PlannedCall) -> bool {
        if !self.awaits_results(call) {
            return false;
        }

        let [miner] = call.miners.as_slice() else {
            // Any of the answers may be the cause. Halving the call would need fewer retries, but
            // would wait for a slow error once at each step.
            self.retry_each_alone(call);
            return false;
        };
        self.sent_alone.insert(miner.id);
        self.results.insert((call.task, miner.id), AnswerResult::Error);
        true
    }

    /// Only an answer's first result counts, and only while the batch is open.
    fn awaits_results(&self, call: &PlannedCall) -> bool {
        self.stage == Stage::Open
            && call.miners.iter().all(|miner| self.result(call.task, *miner).is_none())
    }

    /// Notes how long one of the batch's calls took. It may have ended after the batch closed.
    pub(crate) fn note_duration(&mut self, reply: &EndedCall, records: &mut Records, now: u64) {
        let miner = reply.call.first_miner();
        if miner.is_slow {
            records.update(miner.id, |record| {
                record.note_slow_call(reply.took_ms, reply.has_earned());
            });
        }

        if self.longest_call.as_ref().is_none_or(|longest| reply.took_ms > longest.took_ms) {
            self.longest_call =
                Some(TimedCall { call: reply.call.clone(), took_ms: reply.took_ms });
        }

        let late_ms = now.saturating_sub(self.batch.deadline);
        let has_blocked_weigh =
            self.batch.judges_later && late_ms >= LATE_FOR_WEIGH_SHARE.of(self.budget_ms());
        if has_blocked_weigh && self.trouble != Trouble::ScorerDown {
            self.is_lost = true;
            self.trouble = Trouble::Overrun;
        }
    }

    pub(crate) fn result(&self, task: usize, miner: Member) -> Option<AnswerResult> {
        self.results.get(&(task, miner.id)).copied()
    }

    /// Returns each task that a miner answered and has a result for, with that result, in order.
    fn results_of(&self, miner: Member) -> impl DoubleEndedIterator<Item = (usize, AnswerResult)> {
        let answered = self.tasks().filter(move |task| !self.is_missing(*task, miner));
        answered.filter_map(move |task| Some((task, self.result(task, miner)?)))
    }

    fn has_results(&self, miner: Member) -> bool {
        self.results_of(miner).next().is_some()
    }

    pub(crate) fn has_earned(&self, miner: Member) -> bool {
        self.results_of(miner).any(|(_, result)| result == AnswerResult::Earned)
    }

    /// Returns the miners by whose results the shared process is judged.
    ///
    /// These are the trusted miners, so that fresh hotkeys can neither fake damage nor hide it. If
    /// none of those has a result, they are all miners. Quarantined ones never share the process.
    pub(crate) fn reference_miners(&self) -> impl Iterator<Item = Member> {
        let sharing = self.members.iter().copied().filter(|miner| !miner.group.is_quarantined());
        let has_trusted = sharing.clone().any(|miner| miner.is_trusted && self.has_results(miner));
        sharing.filter(move |miner| miner.is_trusted || !has_trusted)
    }

    /// Returns the task from which a miner's answers got nothing but errors, if its last one did.
    pub(crate) fn errors_began_at(&self, miner: Member) -> Option<usize> {
        let latest_first = self.results_of(miner).rev();
        let errors = latest_first.take_while(|(_, result)| *result == AnswerResult::Error);
        errors.last().map(|(task, _)| task)
    }

    /// Returns whether a miner's last [`TRAILING_ERRORS`] answers got errors, or its only one did.
    pub(crate) fn ends_in_errors(&self, miner: Member) -> bool {
        let mut last = self.results_of(miner).rev().take(TRAILING_ERRORS);
        self.has_results(miner) && last.all(|(_, result)| result == AnswerResult::Error)
    }

    /// Returns whether the results of every reference miner that has any end in errors.
    pub(crate) fn all_end_in_errors(&self) -> bool {
        let mut scored =
            self.reference_miners().filter(|miner| self.has_results(*miner)).peekable();
        scored.peek().is_some() && scored.all(|miner| self.ends_in_errors(miner))
    }

    /// Returns whether the batch [ends in zeros](MIN_TRAILING_ZEROS). If its last answers all got
    /// errors, the search for errors deals with that instead.
    pub(crate) fn all_end_in_zeros(&self) -> bool {
        // The half is that of the batch. A miner could otherwise hide its damage by answering only
        // the first task, and so ending with an answer that earned.
        let miners: Vec<_> = self.reference_miners().collect();
        let is_scored = |task: &usize| {
            let mut answered = miners.iter().filter(|miner| !self.is_missing(*task, **miner));
            answered.any(|miner| self.result(*task, *miner).is_some())
        };
        let scored: Vec<_> = self.tasks().filter(is_scored).collect();
        let count = (scored.len() / 2).max(MIN_TRAILING_ZEROS);

        let mut last_tasks = scored.iter().rev().take(count);
        !scored.is_empty()
            && last_tasks.all(|task| self.earners(*task).next().is_none())
            && !self.all_end_in_errors()
    }

    fn earners(&self, task: usize) -> impl Iterator<Item = Member> {
        let has_earned =
            move |miner: &Member| self.result(task, *miner) == Some(AnswerResult::Earned);
        self.reference_miners().filter(has_earned)
    }

    /// Returns an answer to the first task on which a reference miner earned. The miners take turns,
    /// so that none of them always supplies the answer by which the scorer is judged.
    pub(crate) fn early_earning_answer(&self) -> Option<PlannedCall> {
        let task = self.tasks().find(|task| self.earners(*task).next().is_some())?;
        let earners: Vec<_> = self.earners(task).collect();
        let turn = usize::try_from(self.opened.epoch).ok()?.checked_rem(earners.len())?;
        Some(PlannedCall::single(self.id, task, *earners.get(turn)?))
    }

    /// Returns whether reference miners earned on more than one task, or on the only one.
    pub(crate) fn has_earned_repeatedly(&self) -> bool {
        let earning_tasks =
            self.tasks().filter(|task| self.earners(*task).next().is_some()).count();
        earning_tasks > 1 || earning_tasks == self.batch.tasks.len()
    }
}

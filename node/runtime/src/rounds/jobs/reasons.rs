//! The explanations of a round's scores that the node gives each miner, in addition to the scorer's
//! own.
//!
//! These texts are sent to peers. They never quote the scorer's errors, which may contain a task's
//! secret.

use ganglion_subnet::Response;
use ganglion_subnet::queue::{Bar, Damage, Fault, Status};
use ganglion_subnet::scoring::{AnswerOutcome, EqualAnswers, RoundResult, ScoringRules};
use ganglion_worker::reasons::Reasons;

use super::JobContext;
use super::scoring::ScoredBatch;

const NO_ANSWER: &str = "no answer: it was late, too large or failed on the miner's node";
pub(super) const NO_SUBMITTED_ANSWER: &str = "no answer: it failed or was too large";
const SCORER_FAILED: &str = "the scorer failed on the answer";
const WAITING: &str =
    "not scored: this validator's scorer had no time for it, so its average stays";
const CUT: &str = "counts as 0: its answers took the scorer too long, or its last score was low and this round had no time for it";
const CRASHED: &str = "counts as 0: one of its answers crashed the scorer";
const NO_SCORE: &str = "the scorer gave the answer no score";
const UNFINISHED: &str =
    "the scorer failed or ran out of time, so the task was scored for no miner";
const SHARED: &str = "other miners gave the same answer, and its score is split among them";

impl JobContext {
    /// Completes the reasons in `batch`, and puts them into the round report.
    pub(super) fn report_reasons(
        &self,
        batch: &mut ScoredBatch,
        responses: &[Response],
        result: &RoundResult,
    ) {
        let unfinished = &batch.counted.unfinished;
        let equal = EqualAnswers::of(ScoringRules::of(&self.state), responses);

        for (miner, Response { hotkey, outputs, .. }) in responses.iter().enumerate() {
            let mut reasons = std::mem::take(&mut batch.reasons[miner]);
            let outcomes = result.outcomes(hotkey).unwrap_or_default();
            let answers = outputs.iter().zip(outcomes).enumerate();
            let finished = answers
                .filter(|(task, (output, _))| !output.is_empty() && !unfinished.contains(task));

            let unscored = finished.clone().filter(|(_, (_, it))| it.score().is_none()).count();
            let has_failed = batch.tally.has_error(miner);
            let status = batch.counted.miners[miner];
            let has_crashed = batch.crashed.contains(&miner);
            let gaps = outputs.iter().enumerate().filter(|(_, output)| output.is_empty());
            reasons
                .add_important(NO_ANSWER, gaps.filter(|(at, _)| !unfinished.contains(at)).count());
            if let Status::Barred(bar) = status {
                reasons.add_important(&bar_text(bar), outcomes.len());
                self.report(|round| round.miner_rejected(hotkey, bar_text(bar)));
            } else if has_crashed {
                reasons.add_important(CRASHED, unscored);
            } else if let Some(text) = turn_text(status) {
                reasons.add_important(text, unscored);
                self.report(|round| round.miner_problem(hotkey, text.into()));
            } else if has_failed {
                reasons.add_important(SCORER_FAILED, unscored);
            } else if self.weigher().is_none() {
                reasons.add_important(NO_SCORE, unscored);
            }

            let shared = finished.filter(|(task, (output, outcome))| {
                outcome.score() > Some(0) && equal.sharers(*task, output) > 1
            });
            reasons.add_important(SHARED, shared.count());
            reasons.add_important(UNFINISHED, unfinished.len());
            if let Some(text) = self.workers.service().summary(hotkey) {
                reasons.add_important(&text, outcomes.len());
            }

            let is_at_fault = has_failed || has_crashed || matches!(status, Status::Barred(_));
            let is_unscorable = is_at_fault && outcomes.iter().all(|it| it.score() <= Some(0));
            self.report(|round| round.miner_reasons(hotkey, &reasons, is_unscorable));
        }
    }
}

impl ScoredBatch {
    /// Removes and returns the reasons of a batch that has a single submission's `response`.
    pub(super) fn submission_reasons(&mut self, response: &Response) -> Reasons {
        let mut reasons = self.reasons.pop().unwrap_or_default();
        let result = self.result();
        let outcomes = result.outcomes(&response.hotkey).unwrap_or_default();
        let is_unscored = |outcome: &&AnswerOutcome| {
            outcome.score().is_none() && !matches!(outcome, AnswerOutcome::Missing { .. })
        };
        let text = if self.tally.errors() == 0 { NO_SCORE } else { SCORER_FAILED };
        reasons.add_important(text, outcomes.iter().filter(is_unscored).count());
        reasons
    }
}

const fn turn_text(status: Status) -> Option<&'static str> {
    match status {
        Status::Waiting => Some(WAITING),
        Status::Cut => Some(CUT),
        Status::Scored | Status::Barred(_) => None,
    }
}

/// Explains a suspension, to its miner and to the validator.
pub(super) fn bar_text(Bar { fault, until, .. }: Bar) -> String {
    let effect = match fault {
        Fault::Crash => "crashed",
        Fault::Stall => "stalled",
    };
    format!("not scored before epoch {until}: one of its answers {effect} the scorer")
}

/// Tells the operator of silent damage to the scorer, and what follows.
pub(super) fn damage_text(damage: Damage) -> Option<String> {
    let symptom = match damage {
        // The round that ran out of time has said so.
        Damage::Stalled => return None,
        Damage::MakeTaskFails => "make_task failed after the scorer had handled answers",
        Damage::ScoresFail => "the scorer no longer scores answers as it did",
    };
    Some(format!(
        "{symptom}, so it is restarted. An answer may have changed its global state: let it fork \
         under rules 6, or handle each answer in a new child process"
    ))
}

//! The explanations of a round's scores that the node gives each miner, in addition to the scorer's
//! own.
//!
//! These texts are sent to peers. They never quote the scorer's errors, which may contain a task's
//! secret.

use std::collections::BTreeMap;

use ganglion_subnet::Response;
use ganglion_subnet::internal::triage::{Bar, Fault, Status};
use ganglion_types::Digest;
use ganglion_worker::reasons::Reasons;

use super::JobContext;
use super::scoring::Tally;

pub(super) const NO_ANSWER: &str =
    "no answer: it was late, too large or failed on the miner's node";
pub(super) const NO_SUBMITTED_ANSWER: &str = "no answer: it failed or was too large";
const SCORER_FAILED: &str = "the scorer failed on the answer";
const WAITING: &str = "not scored: answers recently made this validator's scorer fail or run out of time, so some miners take turns";
const CUT: &str = "counts as 0: answers recently made this validator's scorer fail or run out of time, and this miner has used up its turn or has no recent score";
const NO_SCORE: &str = "the scorer gave the answer no score";
const UNFINISHED: &str =
    "the scorer failed or ran out of time, so the task was scored for no miner";
const SHARED: &str = "other miners gave the same answer, and its score is split among them";

impl JobContext {
    /// Completes the reasons in `tally`, and puts them into the round report.
    pub(super) fn report_reasons(&self, tally: &mut Tally, responses: &[Response]) {
        let unfinished: Vec<usize> = tally.unfinished().collect();
        let expects_equal = self.task().equal_answers_expected;
        let answer_counts = if expects_equal { BTreeMap::new() } else { answer_counts(responses) };

        for (miner, Response { hotkey, outputs, .. }) in responses.iter().enumerate() {
            let mut reasons = std::mem::take(&mut tally.reasons[miner]);
            let scores = &tally.scores[miner];
            let finished = outputs.iter().zip(scores).enumerate().filter(|(task, (output, _))| {
                !output.is_empty() && unfinished.binary_search(task).is_err()
            });

            let unscored = finished.clone().filter(|(_, (_, score))| score.is_none()).count();
            let has_failed = tally.failing.contains(&miner);
            let status = tally.result.miners[miner];
            if let Status::Barred(bar) = status {
                reasons.add_important(&bar_text(bar), scores.len());
                self.report(|round| round.miner_rejected(hotkey, bar_text(bar)));
            } else if let Some(text) = turn_text(status) {
                reasons.add_important(text, unscored);
                self.report(|round| round.miner_problem(hotkey, text.into()));
            } else if has_failed {
                reasons.add_important(SCORER_FAILED, unscored);
            } else if self.weigher().is_none() {
                reasons.add_important(NO_SCORE, unscored);
            }

            let shared = finished.filter(|(task, (output, score))| {
                let is_shared =
                    || answer_counts.get(&(*task, output.digest())).is_some_and(|count| *count > 1);
                !answer_counts.is_empty() && score.is_some_and(|score| score > 0) && is_shared()
            });
            reasons.add_important(SHARED, shared.count());
            reasons.add_important(UNFINISHED, unfinished.len());
            if let Some(text) = self.workers.service().summary(hotkey) {
                reasons.add_important(&text, scores.len());
            }

            let is_at_fault = has_failed || matches!(status, Status::Barred(_));
            let is_unscorable = is_at_fault && scores.iter().flatten().all(|score| *score == 0);
            self.report(|round| round.miner_reasons(hotkey, &reasons, is_unscorable));
        }
    }
}

impl Tally {
    /// Removes and returns the score explanations from a tally that covers a single submission.
    pub(super) fn submission_reasons(&mut self, response: &Response) -> Reasons {
        let mut reasons = self.reasons.pop().unwrap_or_default();
        let tasks = response.outputs.iter().zip(self.scores.iter().flatten());
        let unscored = tasks.filter(|(output, score)| !output.is_empty() && score.is_none());
        let text = if self.failing.is_empty() { NO_SCORE } else { SCORER_FAILED };
        reasons.add_important(text, unscored.count());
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

/// Explains a bar, to its miner and to the validator.
pub(super) fn bar_text(Bar { fault, until, .. }: Bar) -> String {
    let effect = match fault {
        Fault::Crash => "crashed",
        Fault::Stall => "stalled",
    };
    format!("not scored before epoch {until}: one of its answers {effect} the scorer")
}

/// Counts the miners that gave each distinct answer, keyed by task and answer digest.
fn answer_counts(responses: &[Response]) -> BTreeMap<(usize, Digest), usize> {
    let mut counts = BTreeMap::new();
    for (task, output) in responses.iter().flat_map(|response| response.outputs.iter().enumerate())
    {
        *counts.entry((task, output.digest())).or_default() += 1;
    }
    counts
}

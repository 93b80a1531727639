//! Reads the result of a scorer's `score` call into a [`Tally`], for the node and for local runs
//! alike.

use ganglion_subnet::Response;
use ganglion_subnet::scoring::{Reply, Tally};
use ganglion_types::Hyperparameters;
use ganglion_types::extensions::Rules;
use ganglion_worker::protocol::SCORE_MINER;
use ganglion_worker::{Assessed, WorkerHandle};

/// The start of the reason that every released SDK gives after it has caught an exception. The
/// worker protocol has no field for that, so this is the one place that reads the text.
const SDK_EXCEPTION: &str = "the scorer raised ";

/// Returns whether `scorer` scores each miner in a fork, in a subnet with these `rules`.
#[must_use]
pub fn is_forking(scorer: &WorkerHandle, rules: &Hyperparameters) -> bool {
    rules.extensions.rules >= Rules::V6 && scorer.has_feature(SCORE_MINER)
}

/// Returns the scorer's reply about each answer of one call.
#[must_use]
pub fn replies_of((scored, reasons, _): &Assessed) -> Vec<Reply> {
    let each = scored.scores.iter().zip(reasons);
    each.map(|(score, reason)| reply(*score, reason.as_deref())).collect()
}

fn reply(score: Option<i64>, reason: Option<&str>) -> Reply {
    let has_raised = reason.is_some_and(|reason| reason.starts_with(SDK_EXCEPTION));
    if score == Some(0) && has_raised { Reply::Raised } else { Reply::of(score) }
}

/// Records a call that had the answers of `miners` to `task`. Miners are positions in `responses`.
/// Returns those that this call is the first to disqualify.
pub fn record_call(
    tally: &mut Tally,
    task: usize,
    miners: &[usize],
    responses: &[Response],
    assessed: &Assessed,
) -> Vec<usize> {
    let findings = &assessed.0.findings;
    if let Some(reason) = &findings.void {
        tally.declare_void(reason);
    }

    let mut disqualified = Vec::new();
    for (&miner, reply) in miners.iter().zip(replies_of(assessed)) {
        tally.record(miner, task, reply);

        let uid = responses[miner].uid.get();
        let is_caught = findings.rejected.iter().any(|it| it.uid == uid && it.disqualify);
        if is_caught && tally.disqualify(miner) {
            disqualified.push(miner);
        }
    }
    disqualified
}

/// Explains a disqualification to its miner, with the scorer's `reason`.
#[must_use]
pub fn disqualification_text(reason: &str) -> String {
    format!("disqualified for the round: {reason}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sdks_reason_for_an_exception_is_recognised() {
        let sdk = include_str!("../../../sdk/python/ganglion_sdk/_validator.py");
        let reason = sdk.split('"').find(|text| text.ends_with("__name__} on the answer"));
        assert_eq!(reply(Some(0), reason), Reply::Raised);
        assert_eq!(reply(Some(1), reason), Reply::Score(1));
        assert_eq!(reply(Some(0), Some("off by 5")), Reply::Score(0));
    }
}

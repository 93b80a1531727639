//! Passes the scores of a modelled scorer through the production tally, as a node's jobs do.

use ganglion_subnet::Response;
use ganglion_subnet::internal::scoring::{Reply, RoundResult, ScoreRows, ScoringRules, Tally};
use ganglion_subnet::internal::triage::BatchResult;

/// Returns the result of a batch in which the scorer gave `scores`, and never failed. The miners
/// that `scores` leaves out are on tracks without a scorer.
pub(crate) fn tally(
    rules: ScoringRules,
    responses: &[Response],
    scores: &ScoreRows,
) -> RoundResult {
    let row_of = |response: &Response| scores.iter().find(|(miner, _)| *miner == response.hotkey);
    let responses: Vec<_> = responses.iter().filter(|it| row_of(it).is_some()).cloned().collect();
    let tasks = responses.iter().map(|response| response.outputs.len()).max().unwrap_or(0);

    let mut tally = Tally::new(rules, &responses, tasks);
    for (miner, (_, row)) in responses.iter().filter_map(row_of).enumerate() {
        for (task, score) in row.iter().enumerate() {
            tally.record(miner, task, Reply::of(*score));
        }
    }
    tally.result(&BatchResult::for_all(responses.len()))
}

//! Passes the scores of a modelled scorer through the production tally, as a node's jobs do.

use std::collections::BTreeMap;

use ganglion_subnet::Response;
use ganglion_subnet::queue::BatchResult;
use ganglion_subnet::scoring::{Reply, RoundResult, ScoreRows, ScoringRules, Tally};

/// Returns the result of a batch in which the scorer gave `scores`, and never failed. The miners
/// that `scores` leaves out are on tracks without a scorer.
pub(crate) fn tally(
    rules: ScoringRules,
    responses: &[Response],
    scores: &ScoreRows,
) -> RoundResult {
    let rows: BTreeMap<_, _> = scores.iter().map(|(miner, row)| (*miner, row)).collect();
    let mut responses = responses.to_vec();
    responses.retain(|response| rows.contains_key(&response.hotkey));
    let tasks = responses.iter().map(|response| response.outputs.len()).max().unwrap_or(0);

    let mut tally = Tally::new(rules, &responses, tasks);
    for (miner, response) in responses.iter().enumerate() {
        for (task, score) in rows[&response.hotkey].iter().enumerate() {
            tally.record(miner, task, Reply::of(*score));
        }
    }
    tally.result(&BatchResult::for_all(responses.len()))
}

//! The miners' mean scores in a round (`docs/spec/tasks.md`, "Scores").

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::Hotkey;
use ganglion_types::extensions::MILLION;

use super::tasks::answer_counts;
use super::triage::{BatchResult, Status};
use crate::input::Response;

/// By miner, the positions of the tasks on which a validator did not get to score its answer.
pub type Unmeasured = BTreeMap<Hotkey, BTreeSet<usize>>;

impl BatchResult {
    /// Removes the scores that do not count. They are indexed by miner and then by task.
    pub fn apply(&self, scores: &mut [Vec<Option<i64>>]) {
        for (row, status) in scores.iter_mut().zip(&self.miners) {
            let is_excluded = matches!(status, Status::Barred(_) | Status::Waiting);
            for (task, score) in row.iter_mut().enumerate() {
                score.take_if(|_| is_excluded || self.unfinished.contains(&task));
            }
        }
    }

    /// The tasks among the first `count` that say nothing about a miner.
    #[must_use]
    pub fn unmeasured(&self, miner: usize, count: usize) -> BTreeSet<usize> {
        match self.miners.get(miner) {
            Some(Status::Waiting) => (0..count).collect(),
            Some(Status::Barred(_)) => BTreeSet::new(),
            _ => self.unfinished.clone(),
        }
    }
}

/// Like [`mean_scores`](super::tasks::mean_scores), but only over the measured tasks. A miner without any is left out.
#[must_use]
pub fn measured_means(
    asked: &[(u16, Hotkey)],
    responses: &[Response],
    scores: &[(Hotkey, Vec<Option<i64>>)],
    equal_answers_expected: bool,
    unmeasured: &Unmeasured,
) -> Option<Vec<(Hotkey, u32, i64)>> {
    let mut given = scores.iter().flat_map(|(_, each)| each);
    if asked.is_empty() || given.all(Option::is_none) {
        return None;
    }

    let answers: BTreeMap<Hotkey, &Response> =
        responses.iter().map(|response| (response.hotkey, response)).collect();
    let scores: BTreeMap<Hotkey, &Vec<Option<i64>>> =
        scores.iter().map(|(hotkey, scores)| (*hotkey, scores)).collect();
    let answer_counts =
        if equal_answers_expected { BTreeMap::new() } else { answer_counts(responses) };

    let mut means = Vec::new();
    for (_, hotkey) in asked {
        let (Some(answer), Some(scores)) = (answers.get(hotkey), scores.get(hotkey)) else {
            means.push((*hotkey, 0, 0));
            continue;
        };

        let left_out = unmeasured.get(hotkey);
        let is_measured = |at: &usize| left_out.is_none_or(|tasks| !tasks.contains(at));
        let measured = (0..answer.outputs.len()).filter(is_measured).count();
        if measured == 0 && left_out.is_some() {
            continue;
        }

        let mut total = 0_i64;
        let each = answer.outputs.iter().zip(scores.iter()).enumerate();
        for (at, (output, score)) in each.filter(|(at, _)| is_measured(at)) {
            let score = score.unwrap_or(0).clamp(0, MILLION.into());
            let shared = answer_counts.get(&(at, output.digest())).copied().unwrap_or(1).max(1);
            total = total.saturating_add(score.checked_div(shared).unwrap_or(0));
        }

        let count = i64::try_from(measured).unwrap_or(i64::MAX).max(1);
        let tasks = u32::try_from(measured).unwrap_or(u32::MAX);
        means.push((*hotkey, tasks, total.checked_div(count).unwrap_or(0)));
    }
    Some(means)
}

//! Converts a worker's scores into the lines of a sheet.

use std::collections::BTreeMap;

use ganglion_types::internal::UNMEASURED;
use ganglion_types::marking::{Lines, NO_SCORE, TOP_SCORE, Tag, quantize, tag};
use ganglion_types::{Digest, Hotkey, Uid};

use super::super::tasks::answer_counts;
use crate::input::Response;

/// The miners' answers and the worker's scores for them.
#[derive(Clone, Copy, Debug)]
pub(super) struct ScoredAnswers<'a> {
    pub(super) responses: &'a [Response],
    /// Each miner's scores, by task.
    pub(super) scores: &'a [(Hotkey, Vec<Option<i64>>)],
}

/// Scores of some tasks of one batch.
#[derive(Debug)]
pub(super) struct ScoredBatch {
    pub(super) seed: Digest,
    /// The positions of the scored tasks in the batch.
    pub(super) tasks: Vec<usize>,
    /// By miner: its tag, and one score for each of `tasks`.
    pub(super) columns: BTreeMap<Uid, (Tag, Vec<u8>)>,
}

impl ScoredBatch {
    /// Builds the batch from a worker's scores. If `is_shared`, miners with identical answers split
    /// the score. `root` returns a miner's output root.
    pub(super) fn new(
        seed: Digest,
        tasks: Vec<usize>,
        answers: ScoredAnswers<'_>,
        is_shared: bool,
        root: impl Fn(&Hotkey) -> Option<Digest>,
    ) -> Self {
        let ScoredAnswers { responses, scores } = answers;
        let scores: BTreeMap<_, _> = scores.iter().map(|(miner, each)| (miner, each)).collect();
        let answer_counts = is_shared.then(|| answer_counts(responses));

        let mut columns = BTreeMap::new();
        for response in responses {
            let Some(scores) = scores.get(&response.hotkey) else { continue };
            let Some(root) = root(&response.hotkey) else { continue };
            let column = tasks.iter().map(|task| {
                cell(response, scores, answer_counts.as_ref(), *task).unwrap_or(NO_SCORE)
            });
            columns.insert(response.uid, (tag(&seed, &root), column.collect()));
        }
        Self { seed, tasks, columns }
    }

    /// Marks a miner's answers in these lines as unmeasured.
    pub(super) fn leave_out<'a>(&mut self, miner: Uid, lines: impl Iterator<Item = &'a usize>) {
        let Some((_, scores)) = self.columns.get_mut(&miner) else { return };
        for line in lines {
            if let Some(score) = scores.get_mut(*line) {
                *score = UNMEASURED;
            }
        }
    }

    pub(super) fn has(&self, miner: Uid) -> bool {
        self.columns.contains_key(&miner)
    }

    fn score(&self, miner: &Uid, line: usize) -> u8 {
        self.columns
            .get(miner)
            .and_then(|(_, scores)| scores.get(line))
            .map_or(NO_SCORE, |score| *score)
    }

    /// The number of tasks with any score.
    pub(super) fn done(&self) -> usize {
        let is_scored =
            |line: &usize| self.columns.keys().any(|uid| self.score(uid, *line) <= TOP_SCORE);
        (0..self.tasks.len()).filter(is_scored).count()
    }

    /// Returns the sheet lines with one column for each of `miners`, or `None` if the batch has no
    /// answers.
    pub(super) fn lines(&self, miners: &[Uid]) -> Option<Lines> {
        if self.columns.is_empty() {
            return None;
        }
        let scores = (0..self.tasks.len())
            .flat_map(|line| miners.iter().map(move |miner| self.score(miner, line)));
        let tags = miners
            .iter()
            .map(|miner| self.columns.get(miner).map_or_else(Tag::default, |(tag, _)| *tag));
        Some(Lines { scores: scores.collect(), tags: tags.collect() })
    }
}

/// Returns the quantized score of a miner's answer to `task`. With `answer_counts`, the miners that
/// gave the same answer share it.
fn cell(
    response: &Response,
    scores: &[Option<i64>],
    answer_counts: Option<&BTreeMap<(usize, Digest), i64>>,
    task: usize,
) -> Option<u8> {
    let output = response.outputs.get(task).filter(|output| !output.is_empty())?;
    let shared = answer_counts.and_then(|all| all.get(&(task, output.digest())));
    (*scores.get(task)?)?.checked_div(shared.copied().unwrap_or(1)).map(quantize)
}

#[cfg(test)]
mod tests {
    use ganglion_types::Payload;

    use super::*;

    #[test]
    fn equal_answers_share_a_score_and_gaps_have_none() {
        let response = |uid: u8, outputs: [&[u8]; 3]| Response {
            hotkey: Hotkey::new([uid; 32]),
            uid: Uid::new(uid.into()),
            outputs: outputs.map(|bytes| Payload::Inline(bytes.to_vec())).into(),
            latency_ms: 0,
        };
        let responses = [response(1, [b"a", b"b", b"c"]), response(2, [b"a", b"", b"d"])];
        let scores = responses
            .each_ref()
            .map(|response| (response.hotkey, vec![Some(1_000_000), Some(0), None]));
        let answers = ScoredAnswers { responses: &responses, scores: &scores };
        let batch = |is_shared| {
            let root = |_: &Hotkey| Some(Digest::ZERO);
            ScoredBatch::new(Digest::ZERO, vec![0, 1, 2], answers, is_shared, root)
        };
        let miners = [1, 2, 3].map(Uid::new);
        let lines = batch(true).lines(&miners).unwrap();
        assert_eq!(lines.scores, [125, 125, 255, 0, 255, 255, 255, 255, 255]);
        assert_eq!(batch(false).lines(&miners).unwrap().get(0), Some(&[250, 250, 255][..]));
        assert_eq!(batch(true).done(), 2);
    }
}

//! Converts a worker's scores into the lines of a sheet.

use std::collections::BTreeMap;

use ganglion_types::marking::{Lines, NO_SCORE, TOP_SCORE, Tag, UNMEASURED, quantize, tag};
use ganglion_types::{Digest, Uid};

use crate::input::Response;
use crate::round::scoring::{AnswerOutcome, EqualAnswers};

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
    /// Adds the column of a miner, whose output root is `root`.
    pub(super) fn add_column(
        &mut self,
        response: &Response,
        root: &Digest,
        outcomes: &[AnswerOutcome],
        equal: &EqualAnswers,
    ) {
        let cell = |&task: &usize| {
            let outcome = outcomes.get(task).copied().unwrap_or(AnswerOutcome::NoScore);
            let output = response.outputs.get(task).filter(|output| !output.is_empty());
            match (output, outcome.score()) {
                _ if !outcome.is_measured() => UNMEASURED,
                (Some(output), Some(score)) => quantize(equal.share(task, output, score)),
                _ => NO_SCORE,
            }
        };
        let column = self.tasks.iter().map(cell).collect();
        self.columns.insert(response.uid, (tag(&self.seed, root), column));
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
        let tags =
            miners.iter().map(|miner| self.columns.get(miner).map_or_default(|(tag, _)| *tag));
        Some(Lines { scores: scores.collect(), tags: tags.collect() })
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::{Hotkey, Payload};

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
        let outcomes =
            [AnswerOutcome::Scored(1_000_000), AnswerOutcome::Scored(0), AnswerOutcome::NoScore];
        let batch = |is_shared| {
            let equal =
                if is_shared { EqualAnswers::among(&responses) } else { EqualAnswers::default() };
            let mut batch =
                ScoredBatch { seed: Digest::ZERO, tasks: vec![0, 1, 2], columns: BTreeMap::new() };
            for response in &responses {
                batch.add_column(response, &Digest::ZERO, &outcomes, &equal);
            }
            batch
        };
        let miners = [1, 2, 3].map(Uid::new);
        let lines = batch(true).lines(&miners).unwrap();
        assert_eq!(lines.scores, [125, 125, 255, 0, 255, 255, 255, 255, 255]);
        assert_eq!(batch(false).lines(&miners).unwrap().get(0), Some(&[250, 250, 255][..]));
        assert_eq!(batch(true).done(), 2);
    }
}

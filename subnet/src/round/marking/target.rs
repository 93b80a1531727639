//! The progress of marking one author's tasks.

use std::collections::BTreeMap;

use ganglion_types::marking::Selection;
use ganglion_types::{Digest, Hotkey, ItemId, OutputBatch, Payload, inject};

use super::super::event::MarkOutcome;
use super::scored::ScoredBatch;
use crate::input::JobId;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Waiting for the author's task batch and seed.
    Waiting,
    Drawing(JobId),
    /// This job regenerated the author's tasks, and their secrets are kept under its id.
    Drawn(JobId),
    Scoring(JobId),
    /// The worker could not draw the tasks.
    NotDrawn,
    /// The seed generates different tasks from those that the author sent.
    Mismatch,
}

/// An author whose tasks this validator marks.
#[derive(Debug)]
pub(super) struct Target {
    pub(super) author: Hotkey,
    pub(super) selection: Selection,
    pub(super) stage: Stage,
    /// The id of the author's batch, and the digest of each payload in it.
    pub(super) batch: Option<(ItemId, Vec<Digest>)>,
    pub(super) is_bundle: bool,
    pub(super) seed: Option<Digest>,
    /// Each miner's answers to the entire batch.
    pub(super) answers: BTreeMap<Hotkey, Vec<Payload>>,
    /// Digest and size of the bundles that have not been requested yet.
    pub(super) bundles: BTreeMap<Hotkey, (Digest, u64)>,
    pub(super) fetches: BTreeMap<JobId, Hotkey>,
    pub(super) scored: Option<ScoredBatch>,
}

impl Target {
    pub(super) const fn new(author: Hotkey, selection: Selection) -> Self {
        Self {
            author,
            selection,
            stage: Stage::Waiting,
            batch: None,
            is_bundle: false,
            seed: None,
            answers: BTreeMap::new(),
            bundles: BTreeMap::new(),
            fetches: BTreeMap::new(),
            scored: None,
        }
    }

    /// Keeps a miner's answers to the author's batch, unless scoring has begun.
    pub(super) fn note_answers(&mut self, miner: &OutputBatch, count: usize) {
        if matches!(self.stage, Stage::Scoring(_)) {
            return;
        }
        let Some((id, _)) = self.batch.as_ref() else { return };
        let answers = miner.batches.iter().find(|answers| answers.batch == *id);
        let Some(answers) = answers else { return };
        if let Some(bundle) = Payload::bundle_of(&answers.outputs) {
            self.bundles.insert(miner.signer, bundle);
        } else if answers.outputs.len() == count {
            self.answers.insert(miner.signer, answers.outputs.clone());
        }
    }

    pub(super) fn redrawn(&mut self, job: JobId, inputs: &[Payload]) {
        if self.stage != Stage::Drawing(job) {
            return;
        }
        let Some((_, sent)) = &self.batch else { return };
        let matches_batch = inputs.iter().map(Payload::digest).eq(sent.iter().copied());
        inject!(Bug::FalseSeedMarked, matches_batch = true);
        self.stage = if inputs.is_empty() {
            Stage::NotDrawn
        } else if matches_batch {
            Stage::Drawn(job)
        } else {
            Stage::Mismatch
        };
    }

    pub(super) fn fetched(&mut self, job: JobId, outputs: &[Payload]) {
        if let Some(miner) = self.fetches.remove(&job)
            && !outputs.is_empty()
        {
            self.answers.insert(miner, outputs.to_vec());
        }
    }

    pub(super) fn outcome(&self) -> MarkOutcome {
        let author = self.selection.author;
        let due = self.selection.tasks.len();
        match self.stage {
            Stage::Waiting if self.batch.is_none() => MarkOutcome::NoTasks,
            Stage::Waiting => MarkOutcome::NoSeed { author },
            Stage::Drawing(_) | Stage::NotDrawn => MarkOutcome::NotDrawn,
            Stage::Mismatch => MarkOutcome::Mismatch { author },
            Stage::Drawn(_) | Stage::Scoring(_) => {
                MarkOutcome::Scored { done: self.scored.as_ref().map_or(0, ScoredBatch::done), due }
            }
        }
    }
}

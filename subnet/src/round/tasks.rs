//! State of one task round: the tasks that validators sent, the miners' answers, and which of them
//! count.
//!
//! ```text
//! validator:  make tasks ► TaskBatch ► commits until the deadline ► batches ► score ► weights
//! miner:      TaskBatch … ► answers ► OutputCommit (before the deadline) ► OutputBatch (after it)
//! ```

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::weights::{SCORE_LEAF_BYTES, score_leaf};
use ganglion_types::{
    BatchOutputs, Body, Canonical as _, Digest, Epoch, Hotkey, Item, ItemId, Kind, OutputBatch,
    OutputCommit, Payload, TaskBatch, inject, limits, task,
};

use super::activity::DEFERRING;
use super::event::Absence;
use super::scoring::{EqualAnswers, RoundResult};
use crate::exchange::intake::Rejection;
use crate::input::{JobId, Response};

/// The only round of an epoch.
pub const ROUND: u32 = 0;

/// The state of one task round, for a validator or a miner.
#[derive(Clone, Debug, Default)]
pub struct Round {
    /// The number of tasks in a bundle.
    batch_size: usize,
    /// The id of the one item accepted per kind and signer.
    seen: BTreeMap<(Kind, Hotkey), ItemId>,
    /// The accepted items, kept for peers that lack them.
    kept: BTreeMap<ItemId, Item>,
    kept_bytes: usize,
    /// The signers of the task batches that have the flag [`DEFERRING`].
    pub(crate) deferring: BTreeSet<Hotkey>,
    /// Validator: own tasks.
    pub made: Option<Made>,
    /// Validator: the root and latency in milliseconds of each miner's commit that arrived in time.
    commits: BTreeMap<Hotkey, (Digest, u64)>,
    /// Validator: miners whose output batch matched their timely commit.
    opened: BTreeSet<Hotkey>,
    /// Validator: each miner's answers to this validator's tasks, if they match its commit.
    answers: BTreeMap<Hotkey, Vec<Payload>>,
    /// Validator: miners whose answers will not come, and why.
    absent: BTreeMap<Hotkey, Absence>,
    /// Validator: the digest and size of each bundle that matches its commit and is not fetched
    /// yet.
    bundles: BTreeMap<Hotkey, (Digest, u64)>,
    /// Validator: the miner whose bundle each running job fetches.
    fetches: BTreeMap<JobId, Hotkey>,
    /// Validator: the scoring job.
    pub scoring: Option<JobId>,
    /// Validator: every single score of the round, as the leaves of a score root.
    pub scored: Vec<[u8; SCORE_LEAF_BYTES]>,
    /// Miner: batches to answer.
    asked: BTreeMap<ItemId, ReceivedBatch>,
    /// Miner: the answers that it has committed to.
    pub(super) committed: Option<Vec<BatchOutputs>>,
    /// Miner: the item that reveals them, until it is sent.
    pub(super) reveal: Option<OutputBatch>,
    /// Miner: when to reveal answers that an earlier process committed to, on the monotonic clock.
    pub(super) reveal_at: Option<u64>,
}

/// A validator's own tasks.
#[derive(Clone, Debug)]
pub struct Made {
    /// The job that generated the tasks. Their secrets are kept under its id for scoring.
    pub job: JobId,
    /// The item id of the task batch.
    pub batch: ItemId,
    /// The number of tasks.
    pub count: usize,
    /// The time on the monotonic clock at which the tasks were published.
    pub at: u64,
}

#[derive(Clone, Debug)]
struct ReceivedBatch {
    job: JobId,
    count: usize,
    outputs: Option<Vec<Payload>>,
}

impl Round {
    /// Maximum number of task batches that a miner answers in a round.
    pub const ASKED: usize = ganglion_types::limits::ROUND_BATCHES;
    /// Maximum bytes of round items kept for peers: enough for 64 validators and 192 miners at 64
    /// KiB each.
    pub const KEPT_BYTES: usize = 16 * 1024 * 1024;

    /// An empty round.
    #[must_use]
    pub const fn new() -> Self {
        Self {
            batch_size: 0,
            seen: BTreeMap::new(),
            kept: BTreeMap::new(),
            kept_bytes: 0,
            deferring: BTreeSet::new(),
            made: None,
            commits: BTreeMap::new(),
            opened: BTreeSet::new(),
            answers: BTreeMap::new(),
            absent: BTreeMap::new(),
            bundles: BTreeMap::new(),
            fetches: BTreeMap::new(),
            scoring: None,
            scored: Vec::new(),
            asked: BTreeMap::new(),
            committed: None,
            reveal: None,
            reveal_at: None,
        }
    }

    /// An empty round in which a bundle holds `batch_size` payloads.
    #[must_use]
    pub fn with_batch_size(batch_size: u32) -> Self {
        Self { batch_size: usize::try_from(batch_size).unwrap_or(0), ..Self::new() }
    }

    /// Returns the number of tasks that a list of payloads represents.
    #[must_use]
    pub const fn count(&self, payloads: &[Payload]) -> usize {
        if Payload::bundle_of(payloads).is_some() { self.batch_size } else { payloads.len() }
    }

    /// Checks that the signer has not yet sent an item of this kind. One per round is allowed.
    ///
    /// # Errors
    /// [`Rejection::Duplicate`] if this item was already accepted, and [`Rejection::SignerRate`] if
    /// a different one was.
    pub fn has_capacity(&self, kind: Kind, signer: Hotkey, id: ItemId) -> Result<(), Rejection> {
        match self.seen.get(&(kind, signer)) {
            None => Ok(()),
            Some(seen) if *seen == id => Err(Rejection::Duplicate),
            Some(_) => Err(Rejection::SignerRate),
        }
    }

    /// Records an authenticated round item, and keeps a copy for peers if it fits within
    /// `KEPT_BYTES`.
    pub fn note(&mut self, signer: Hotkey, item: &Item) {
        self.note_seen(signer, item);
        self.keep(item.clone());
    }

    /// Records an authenticated round item, without keeping it.
    pub(crate) fn note_seen(&mut self, signer: Hotkey, item: &Item) {
        self.seen.insert((item.kind(), signer), item.id());
        if matches!(item.body(), Body::TaskBatch(batch) if batch.seq & DEFERRING != 0) {
            self.deferring.insert(signer);
        }
    }

    /// Keeps a recorded item for peers, if it fits within `KEPT_BYTES`.
    pub(crate) fn keep(&mut self, item: Item) {
        let size = self.kept_bytes.saturating_add(item.encoded_len());
        if size <= Self::KEPT_BYTES {
            self.kept_bytes = size;
            self.kept.insert(item.id(), item);
        }
    }

    /// Records one of this node's own round items. It is always kept, because no other node may
    /// have it.
    pub(crate) fn note_own(&mut self, me: Hotkey, item: &Item) {
        self.note(me, item);
        self.kept.entry(item.id()).or_insert_with(|| item.clone());
    }

    /// Miner: drops the answers to the validators with the least `stake` until the rest fit into
    /// one item. Returns the number of answers dropped.
    pub(crate) fn fit_answers(&mut self, stake: impl Fn(&Hotkey) -> u64) -> usize {
        // The item's envelope takes less than this.
        const FRAMING: usize = 256;
        let tasks = self.seen.iter().filter(|((kind, _), _)| *kind == Kind::TaskBatch);
        let by_stake: BTreeSet<_> = tasks.map(|((_, signer), id)| (stake(signer), *id)).collect();

        let mut left = limits::ITEM_BYTES.saturating_sub(FRAMING);
        let mut dropped = Vec::new();
        for (_, batch) in by_stake.into_iter().rev() {
            let Some(asked) = self.asked.get_mut(&batch) else { continue };
            let Some(outputs) = &asked.outputs else { continue };
            let batches = vec![BatchOutputs { batch, outputs: outputs.clone() }];
            let signer = Hotkey::default();
            let alone = OutputBatch {
                signer,
                mechid: 0,
                epoch: Epoch::GENESIS,
                seq: 0,
                round: ROUND,
                batches,
            };
            let size = alone.encoded_len();
            match left.checked_sub(size) {
                Some(rest) => left = rest,
                None => dropped.extend(asked.outputs.take()),
            }
        }

        dropped.into_iter().fold(0, |sum, mut outputs| {
            outputs.retain(|output| !output.is_empty());
            sum.saturating_add(self.count(&outputs))
        })
    }

    /// Returns the round item with this id, if a copy was kept.
    #[must_use]
    pub fn kept(&self, id: &ItemId) -> Option<&Item> {
        self.kept.get(id)
    }

    /// Returns the ids of all accepted round items, whether or not a copy was kept.
    pub fn ids(&self) -> impl Iterator<Item = &ItemId> {
        self.seen.values()
    }

    /// Like [`Self::ids`], with each item's kind and signer.
    pub(crate) fn signed_ids(&self) -> impl Iterator<Item = (Kind, &Hotkey, &ItemId)> {
        self.seen.iter().map(|((kind, signer), id)| (*kind, signer, id))
    }

    /// The signers of this round's items of one kind.
    pub(crate) fn signers_of(&self, kind: Kind) -> BTreeSet<Hotkey> {
        self.seen.keys().filter(|(seen, _)| *seen == kind).map(|(_, signer)| *signer).collect()
    }

    /// Whether a validator has published tasks and no miner has committed to answers.
    pub(crate) fn is_unanswered(&self) -> bool {
        let has = |kind| self.seen.keys().any(|(seen, _)| *seen == kind);
        has(Kind::TaskBatch) && !has(Kind::OutputCommit)
    }

    /// Miner: records a task batch to answer. Returns false if the answers are already committed or
    /// the limit on batches is reached.
    pub fn ask(&mut self, batch: ItemId, job: JobId, tasks: &TaskBatch) -> bool {
        if self.committed.is_some() || self.asked.len() >= Self::ASKED {
            return false;
        }
        let count = self.count(&tasks.inputs);
        self.asked.insert(batch, ReceivedBatch { job, count, outputs: None });
        true
    }

    /// Miner: records the worker's answers to a batch. They are discarded if their number is wrong.
    pub fn answered(&mut self, job: JobId, outputs: Vec<Payload>) {
        if self.committed.is_some() {
            return;
        }
        if let Some(asked) = self.asked.values_mut().find(|asked| asked.job == job)
            && (outputs.len() == asked.count || Payload::bundle_of(&outputs).is_some())
        {
            asked.outputs = Some(outputs);
        }
    }

    /// Miner: returns whether at least `validators` batches have arrived and all are answered, so
    /// that there is no reason to wait longer.
    #[must_use]
    pub fn is_complete(&self, validators: usize) -> bool {
        self.asked.len() >= validators && self.unanswered() == 0
    }

    /// Miner: returns the number of batches that the worker has not finished.
    #[must_use]
    pub fn unanswered(&self) -> usize {
        self.asked.values().filter(|asked| asked.outputs.is_none()).count()
    }

    /// Miner: freezes the answers and returns the root for `signer` to commit to. Returns `None` if
    /// there are no answers or they are already committed.
    pub fn commit(&mut self, signer: &Hotkey) -> Option<Digest> {
        if self.committed.is_some() {
            return None;
        }
        let batches: Vec<BatchOutputs> = self
            .asked
            .iter()
            .filter_map(|(batch, asked)| {
                let outputs = asked.outputs.clone()?;
                Some(BatchOutputs { batch: *batch, outputs })
            })
            .collect();
        if batches.is_empty() {
            return None;
        }
        let root = task::output_root(signer, &batches);
        self.committed = Some(batches);
        Some(root)
    }

    /// Miner: the committed answers.
    #[must_use]
    pub fn committed(&self) -> Option<&[BatchOutputs]> {
        self.committed.as_deref()
    }

    /// Validator: records a miner's commit that arrived at `now`. It counts only up to `deadline`.
    pub fn committed_by(&mut self, commit: &OutputCommit, now: u64, deadline: u64) {
        let Some(made) = &self.made else { return };
        if now <= deadline {
            let delay = now.saturating_sub(made.at);
            self.commits.insert(commit.signer, (commit.root, delay));
        } else {
            self.absent.insert(commit.signer, Absence::LateCommit);
        }
    }

    /// Validator: records a miner's answers. They count if they match the miner's commit and cover
    /// all of this validator's tasks.
    pub fn batch_from(&mut self, batch: &OutputBatch) {
        let Some(made) = &self.made else { return };
        let Some((root, _)) = self.commits.get(&batch.signer) else { return };
        if task::output_root(&batch.signer, &batch.batches) != *root {
            self.absent.insert(batch.signer, Absence::Mismatch);
            return;
        }

        self.opened.insert(batch.signer);
        let ours = batch.batches.iter().find(|answers| answers.batch == made.batch);
        let outputs = ours.map_or_default(|answers| answers.outputs.as_slice());
        if let Some(bundle) = Payload::bundle_of(outputs) {
            self.bundles.insert(batch.signer, bundle);
        } else if outputs.len() == made.count {
            self.answers.insert(batch.signer, outputs.to_vec());
        } else {
            self.absent.insert(batch.signer, Absence::NotAnswered);
        }
    }

    /// Validator: returns a miner's output root, if its answers matched a commit that arrived in
    /// time.
    pub(crate) fn opened_root(&self, miner: &Hotkey) -> Option<Digest> {
        if !self.opened.contains(miner) {
            return None;
        }
        self.commits.get(miner).map(|(root, _)| *root)
    }

    /// Validator: digest and size of a miner's bundle, if that is still to be fetched.
    #[must_use]
    pub fn bundle(&self, miner: &Hotkey) -> Option<(Digest, u64)> {
        self.bundles.get(miner).copied()
    }

    /// Validator: records that `job` is fetching the bundle of `miner`.
    pub fn fetching(&mut self, job: JobId, miner: Hotkey) {
        self.fetches.insert(job, miner);
    }

    /// Validator: records the result of a bundle fetch. The answers count if they cover every task
    /// and scoring has not begun.
    pub fn fetched(&mut self, job: JobId, outputs: Vec<Payload>) {
        let Some(miner) = self.fetches.remove(&job) else { return };
        self.bundles.remove(&miner);
        let complete = self.made.as_ref().is_some_and(|made| made.count == outputs.len());
        inject!(Bug::FetchedBundleDropped, complete = false);
        if complete && self.scoring.is_none() {
            self.answers.insert(miner, outputs);
        } else {
            self.absent.insert(miner, Absence::NotFetched);
        }
    }

    /// Validator: returns whether every miner that committed has delivered its answers or is known
    /// to be absent, so that there is no reason to wait longer.
    #[must_use]
    pub fn all_opened(&self) -> bool {
        self.commits
            .keys()
            .all(|miner| self.answers.contains_key(miner) || self.absent.contains_key(miner))
    }

    /// Validator: returns the reason why `miner` has no answers, or `None` if it has.
    #[must_use]
    pub fn absence(&self, miner: &Hotkey) -> Option<Absence> {
        if self.answers.contains_key(miner) {
            return None;
        }
        Some(match self.absent.get(miner) {
            Some(absence) => *absence,
            None if self.bundles.contains_key(miner) => Absence::NotFetched,
            None if self.commits.contains_key(miner) => Absence::NotOpened,
            None => Absence::NoCommit,
        })
    }

    /// Validator: stores each answer's score as a leaf of the score root. Unscored answers are
    /// omitted.
    pub fn keep_scores(&mut self, responses: &[Response], scores: &[(Hotkey, Vec<Option<i64>>)]) {
        let Some(batch) = self.made.as_ref().map(|made| made.batch) else { return };
        let scores: BTreeMap<&Hotkey, &Vec<Option<i64>>> =
            scores.iter().map(|(hotkey, scores)| (hotkey, scores)).collect();
        self.scored = responses
            .iter()
            .filter_map(|response| Some((response, scores.get(&response.hotkey)?)))
            .flat_map(|(response, scores)| {
                let each = (0..).zip(response.outputs.iter().zip(scores.iter()));
                each.filter_map(move |(index, (output, score))| {
                    Some(score_leaf(&batch, index, response.uid, &output.digest(), (*score)?))
                })
            })
            .collect();
    }

    /// Validator: returns the answers of `miners` to this validator's tasks, for scoring.
    #[must_use]
    pub fn responses(&self, miners: &[(u16, Hotkey)]) -> Vec<Response> {
        self.responses_with(miners, &self.answers)
    }

    /// Validator: like [`Self::responses`], but for the given answers to any task batch.
    pub(crate) fn responses_with(
        &self,
        miners: &[(u16, Hotkey)],
        answers: &BTreeMap<Hotkey, Vec<Payload>>,
    ) -> Vec<Response> {
        miners
            .iter()
            .filter_map(|(uid, hotkey)| {
                let outputs = answers.get(hotkey)?.clone();
                let latency_ms = self.commits.get(hotkey).map_or(0, |commit| commit.1);
                let uid = ganglion_types::Uid::new(*uid);
                Some(Response { hotkey: *hotkey, uid, outputs, latency_ms })
            })
            .collect()
    }
}

/// Returns the hotkey, task count and mean score in millionths of each miner that was asked.
///
/// Missing and unscored answers count as zero. Returns `None` if no miner was asked or the scorer
/// gave no score at all, because such a round carries no information about the miners. Unless equal
/// answers are expected, miners that gave the same answer to a task split its score.
#[must_use]
pub fn mean_scores(
    asked: &[(u16, Hotkey)],
    responses: &[Response],
    scores: &[(Hotkey, Vec<Option<i64>>)],
    equal_answers_expected: bool,
) -> Option<Vec<(Hotkey, u32, i64)>> {
    let result = RoundResult::from_scores(scores);
    if asked.is_empty() || !result.miners().any(|(miner, _)| result.has_score(&miner)) {
        return None;
    }

    let asked: Vec<Hotkey> = asked.iter().map(|(_, miner)| *miner).collect();
    let equal = if equal_answers_expected {
        EqualAnswers::default()
    } else {
        EqualAnswers::among(responses)
    };
    let means = result.means_with_zeros(&asked, responses, &equal);
    Some(means.iter().map(|mean| (mean.miner, mean.tasks, mean.score)).collect())
}

#[cfg(test)]
mod tests {
    use ganglion_types::{Epoch, Uid};

    use super::*;

    fn hotkey(byte: u8) -> Hotkey {
        Hotkey::new([byte; 32])
    }

    fn response(byte: u8, outputs: &[&[u8]]) -> Response {
        Response {
            hotkey: hotkey(byte),
            uid: Uid::new(byte.into()),
            outputs: outputs.iter().map(|bytes| Payload::Inline(bytes.to_vec())).collect(),
            latency_ms: 1,
        }
    }

    fn asked(many: u8) -> Vec<(u16, Hotkey)> {
        (1..=many).map(|byte| (byte.into(), hotkey(byte))).collect()
    }

    #[test]
    fn a_missing_response_scores_zero_unless_nothing_was_scored() {
        let one = [response(1, &[b"a"])];
        let scores = [(hotkey(1), vec![Some(1_000_000)])];
        assert_eq!(
            mean_scores(&asked(2), &one, &scores, true),
            Some(vec![(hotkey(1), 1, 1_000_000), (hotkey(2), 0, 0)])
        );
        assert_eq!(mean_scores(&[], &one, &scores, true), None);
        assert_eq!(mean_scores(&asked(2), &[], &[], true), None);
        let mute = [(hotkey(1), vec![None])];
        assert_eq!(mean_scores(&asked(2), &one, &mute, true), None);
        assert_eq!(mean_scores(&asked(2), &one, &[], true), None);
    }

    #[test]
    fn equal_answers_share_one_score_where_none_are_expected() {
        let two = [response(1, &[b"a", b"b"]), response(2, &[b"a", b"c"])];
        let full = vec![Some(1_000_000), Some(1_000_000)];
        let scores = [(hotkey(1), full.clone()), (hotkey(2), full)];
        let shared = mean_scores(&asked(2), &two, &scores, false).unwrap();
        assert_eq!(shared, [(hotkey(1), 2, 750_000), (hotkey(2), 2, 750_000)]);
        let free = mean_scores(&asked(2), &two, &scores, true).unwrap();
        assert_eq!(free[0].2, 1_000_000);
    }

    #[test]
    fn an_answer_counts_only_if_it_opens_its_commit_in_time() {
        let mut round = Round::new();
        let batch = ItemId::new([7; 32]);
        round.made = Some(Made { job: JobId(1), batch, count: 1, at: 100 });
        let outputs =
            |byte: u8| vec![BatchOutputs { batch, outputs: vec![Payload::Inline(vec![byte])] }];
        let commit = |miner: u8, byte: u8| OutputCommit {
            signer: hotkey(miner),
            mechid: 0,
            epoch: Epoch::new(1),
            seq: 1,
            round: 0,
            root: task::output_root(&hotkey(miner), &outputs(byte)),
        };
        let answer = |miner: u8, byte: u8| OutputBatch {
            signer: hotkey(miner),
            mechid: 0,
            epoch: Epoch::new(1),
            seq: 2,
            round: 0,
            batches: outputs(byte),
        };
        round.committed_by(&commit(1, 5), 300, 400);
        round.committed_by(&commit(2, 5), 400, 400);
        round.committed_by(&commit(3, 5), 401, 400);
        round.batch_from(&answer(1, 5));
        round.batch_from(&answer(2, 6));
        round.batch_from(&answer(3, 5));
        assert!(round.all_opened());
        let counted = round.responses(&asked(3));
        assert_eq!(counted.len(), 1);
        assert_eq!((counted[0].hotkey, counted[0].latency_ms), (hotkey(1), 200));
    }

    #[test]
    fn a_bundle_counts_once_it_is_fetched_and_each_absence_has_its_reason() {
        let mut round = Round::with_batch_size(2);
        let batch = ItemId::new([7; 32]);
        let epoch = Epoch::new(1);
        round.made = Some(Made { job: JobId(1), batch, count: 2, at: 100 });
        let bundle = Payload::Bundle { digest: Digest::new([9; 32]), size: 9_000 };
        let batches = vec![BatchOutputs { batch, outputs: vec![bundle] }];
        for (miner, at) in [(1, 300), (2, 300), (3, 300), (4, 401)] {
            let signer = hotkey(miner);
            let root = task::output_root(&signer, &batches);
            let commit = OutputCommit { signer, mechid: 0, epoch, seq: 1, round: 0, root };
            round.committed_by(&commit, at, 400);
        }
        for miner in [1, 2] {
            let signer = hotkey(miner);
            let batches = batches.clone();
            round.batch_from(&OutputBatch { signer, mechid: 0, epoch, seq: 2, round: 0, batches });
            assert_eq!(round.bundle(&signer), Some((Digest::new([9; 32]), 9_000)));
            round.fetching(JobId(miner.into()), signer);
        }
        assert!(round.responses(&asked(5)).is_empty());
        round.fetched(JobId(1), vec![Payload::EMPTY; 2]);
        round.fetched(JobId(2), Vec::new());
        assert_eq!(round.responses(&asked(5)).len(), 1);
        assert!(!round.all_opened());
        let reasons = [1, 2, 3, 4, 5].map(|miner| round.absence(&hotkey(miner)));
        let absent =
            [Absence::NotFetched, Absence::NotOpened, Absence::LateCommit, Absence::NoCommit];
        assert_eq!((reasons[0], &reasons[1..]), (None, absent.map(Some).as_slice()));
    }

    #[test]
    fn a_copy_of_another_miners_commit_and_answers_does_not_count() {
        let mut round = Round::new();
        let batch = ItemId::new([7; 32]);
        round.made = Some(Made { job: JobId(1), batch, count: 1, at: 100 });
        let batches = vec![BatchOutputs { batch, outputs: vec![Payload::Inline(vec![5])] }];
        let root = task::output_root(&hotkey(1), &batches);
        for signer in [hotkey(1), hotkey(2)] {
            let epoch = Epoch::new(1);
            let commit = OutputCommit { signer, mechid: 0, epoch, seq: 1, round: 0, root };
            round.committed_by(&commit, 300, 400);
        }
        for signer in [hotkey(1), hotkey(2)] {
            let epoch = Epoch::new(1);
            let batches = batches.clone();
            round.batch_from(&OutputBatch { signer, mechid: 0, epoch, seq: 2, round: 0, batches });
        }
        let counted = round.responses(&asked(2));
        assert_eq!(counted.iter().map(|response| response.hotkey).collect::<Vec<_>>(), [hotkey(1)]);
    }
}

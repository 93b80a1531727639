//! A validator's steps in cross-marking (`docs/spec/marking.md`, "A validator's round").
//!
//! ```text
//! for each author:  TaskBatch, TaskSeed ► draw again ► fetch bundles ► score the sample ─┐
//! own tasks:        publish the seed ► scores ───────────────────────────────────────────┴► sheet
//! ```

mod cheats;
mod scored;
mod target;

use std::collections::BTreeMap;

use ganglion_types::injected::{self, RuleBug};
use ganglion_types::marking::{Marks, Sample, TOP_SCORE, quantize};
use ganglion_types::{
    Body, Canonical as _, Digest, Hotkey, ItemId, OutputBatch, Payload, Sheet, TaskBatch, TaskSeed,
    Uid, seed,
};

use self::scored::ScoredBatch;
use self::target::{Stage, Target};
use super::event::RoundEvent;
use super::tasks::ROUND;
use super::withdrawal::should_withdraw;
use crate::effect::{Effect, Timer};
use crate::input::{Channel, Job, JobId, Response};
use crate::participant::Participant;

/// The data that a validator collects for its sheet in one round. Empty without cross-marking.
#[derive(Debug, Default)]
pub(crate) struct MarkingRound {
    /// The seed of this validator's own tasks.
    seed: Option<Digest>,
    /// The scores of this validator's own tasks, unless the round is void.
    own: Option<ScoredBatch>,
    /// Each miner's service factor in millionths.
    service: BTreeMap<Hotkey, i64>,
    /// Whether this round ends a silence that had suspended the averages.
    pub(super) reset: bool,
    targets: Vec<Target>,
}

impl Participant {
    /// Selects the tasks to mark, if marking is on.
    pub(super) fn start_marking(&mut self, element: &Digest) {
        let Some((uid, _)) = self.own_entry().filter(|_| self.is_marking()) else { return };
        let head = self.state.head();
        let seed = seed::task_seed(&head, element);
        let secret = if injected::has(RuleBug::SampleMisdrawn) { &seed } else { element };
        let selections = self.state.tasks_to_mark(uid, &Sample::new(&head, secret));
        let targets = selections.into_iter().filter_map(|selection| {
            Some(Target::new(self.state.participant(selection.author)?.hotkey, selection))
        });
        self.marking.targets = targets.collect();
        self.marking.seed = Some(seed);
        self.set_timer(Timer::Batches, self.window.saturating_add(self.schedule.batches));
    }

    pub(crate) fn is_marking(&self) -> bool {
        self.state.hyperparameters().active_marking().is_some()
    }

    pub(crate) fn publish_task_seed(&mut self) {
        let seed = self.marking.seed.filter(|_| self.round.made.is_some());
        let Some((signer, seed)) = self.me.zip(seed) else { return };
        let epoch = self.closing();
        self.publish(Channel::Tasks, Body::TaskSeed(TaskSeed { signer, epoch, seed }));
    }

    fn target_of(&mut self, author: &Hotkey) -> Option<&mut Target> {
        self.marking.targets.iter_mut().find(|target| target.author == *author)
    }

    pub(crate) fn note_author_tasks(&mut self, id: ItemId, batch: &TaskBatch) {
        if let Some(target) = self.target_of(&batch.signer) {
            target.batch = Some((id, batch.inputs.iter().map(Payload::digest).collect()));
            target.is_bundle = Payload::bundle_of(&batch.inputs).is_some();
            self.advance_marking();
        }
    }

    pub(crate) fn on_task_seed(&mut self, item: &TaskSeed) {
        if let Some(target) = self.target_of(&item.signer) {
            target.seed = Some(item.seed);
            self.advance_marking();
        }
    }

    /// Stores a miner's answers to the authors' tasks, if they match its commit.
    pub(super) fn note_author_answers(&mut self, batch: &OutputBatch) {
        if self.round.opened_root(&batch.signer).is_some() {
            let count = self.batch_size();
            self.marking.targets.iter_mut().for_each(|target| target.note_answers(batch, count));
        }
    }

    pub(crate) fn on_redrawn(&mut self, job: JobId, inputs: &[Payload]) {
        self.marking.targets.iter_mut().for_each(|target| target.redrawn(job, inputs));
        self.advance_marking();
    }

    pub(super) fn on_marking_fetched(&mut self, job: JobId, outputs: &[Payload]) {
        self.marking.targets.iter_mut().for_each(|target| target.fetched(job, outputs));
    }

    /// Starts every marking job whose inputs have arrived.
    pub(crate) fn advance_marking(&mut self) {
        // A validator without tasks of its own has not recorded which miners committed in time.
        if self.round.made.is_none() || self.due_in(self.schedule.weights) == 0 {
            return;
        }
        let mut targets = std::mem::take(&mut self.marking.targets);
        for target in &mut targets {
            match target.stage {
                Stage::Waiting => self.redraw(target),
                Stage::Drawn(made) => self.fetch_and_score(target, made),
                _ => {}
            }
        }
        self.marking.targets = targets;
    }

    /// Returns the milliseconds left until `part` milliseconds after the opening of the window.
    fn due_in(&self, part: u64) -> u64 {
        self.window.saturating_add(part).saturating_sub(self.now.mono)
    }

    fn redraw(&mut self, target: &mut Target) {
        let Some(seed) = target.seed.filter(|_| target.batch.is_some()) else { return };
        let job = self.new_job();
        target.stage = Stage::Drawing(job);
        self.send(Effect::Work(Job::Redraw {
            job,
            seed,
            round: ROUND,
            count: self.config.manifest.task.batch_size,
            as_bundle: target.is_bundle,
            deadline_ms: self.due_in(self.schedule.weights),
        }));
    }

    fn fetch_and_score(&mut self, target: &mut Target, made: JobId) {
        // An author's seed may come late, so fetching may use half of the time that is left.
        let left = self.due_in(self.schedule.weights);
        let deadline_ms = self.due_in(self.schedule.score).max(left / 2);
        for (miner, (digest, size)) in std::mem::take(&mut target.bundles) {
            let job = self.new_job();
            target.fetches.insert(job, miner);
            self.send(Effect::Work(Job::Fetch { job, made, miner, digest, size, deadline_ms }));
        }
        // Wait until this validator scores its own tasks, since no more answers are expected then.
        if self.round.scoring.is_none() || !target.fetches.is_empty() {
            return;
        }
        let job = self.new_job();
        target.stage = Stage::Scoring(job);
        let responses = self.round.responses_with(&self.miners(), &target.answers);
        let tasks = target.selection.tasks.clone();
        self.send(Effect::Work(Job::Mark { job, made, tasks, responses, deadline_ms: left }));
    }

    pub(super) fn on_marked(&mut self, job: JobId, scores: &[(Hotkey, Vec<Option<i64>>)]) {
        let mut targets = std::mem::take(&mut self.marking.targets);
        if let Some(target) = targets.iter_mut().find(|one| one.stage == Stage::Scoring(job)) {
            let responses = self.round.responses_with(&self.miners(), &target.answers);
            let tasks = target.selection.tasks.clone();
            target.scored = target.seed.map(|seed| self.scored(seed, tasks, &responses, scores));
        }
        self.marking.targets = targets;
    }

    /// Keeps the scores of the validator's own tasks for its sheet.
    pub(super) fn keep_lines(
        &mut self,
        responses: &[Response],
        scores: &[(Hotkey, Vec<Option<i64>>)],
    ) {
        let Some(seed) = self.marking.seed else { return };
        let tasks = (0..self.batch_size()).collect();
        self.marking.own = Some(self.scored(seed, tasks, responses, scores));
    }

    fn batch_size(&self) -> usize {
        usize::try_from(self.config.manifest.task.batch_size).unwrap_or(0)
    }

    fn scored(
        &self,
        seed: Digest,
        tasks: Vec<usize>,
        responses: &[Response],
        scores: &[(Hotkey, Vec<Option<i64>>)],
    ) -> ScoredBatch {
        let voted = self.majority_scores(responses, scores);
        let scores = voted.as_deref().unwrap_or(scores);
        let is_shared = !self.config.manifest.task.equal_answers_expected;
        let root = |miner: &Hotkey| self.round.opened_root(miner);
        ScoredBatch::new(seed, tasks, (responses, scores), is_shared, root)
    }

    pub(crate) fn on_service_factors(&mut self, job: JobId, factors: Vec<(Hotkey, i64)>) {
        let rules = self.state.hyperparameters().active_marking();
        if self.round.scoring == Some(job) && rules.is_some_and(|rules| rules.service_factors) {
            self.marking.service = factors.into_iter().collect();
        }
    }

    /// A miner's score in millionths, multiplied by the service factor that the sheet gives it.
    pub(super) fn with_service(&self, miner: &Hotkey, score: i64) -> i64 {
        self.marking
            .service
            .get(miner)
            .map_or(score, |factor| score.saturating_mul(*factor) / 1_000_000)
    }

    /// Commits to the round's sheet, unless the validator has neither scores nor a withdrawal to
    /// publish.
    pub(super) fn commit_to_sheet(&mut self, uid: Uid, element: Digest) {
        let sheet = if self.scores.is_silent() {
            should_withdraw(&self.state, uid, self.scores.silent_epochs())
                .then(|| Sheet { reset: true, ..Sheet::default() })
        } else if self.round.made.is_none() && self.round.is_unanswered() {
            None
        } else {
            let outcomes = self.marking.targets.iter().map(Target::outcome);
            self.report_round(RoundEvent::Marked(outcomes.collect()));
            let has_weights = self.marking.own.is_some() || !self.state.weights(uid).is_empty();
            has_weights.then(|| self.sheet())
        };
        if let Some(sheet) = sheet {
            self.commit_to(Vec::new(), element, Some(sheet.to_bytes()));
        }
    }

    fn sheet(&mut self) -> Sheet {
        let mut own = self.marking.own.take();
        let mut marks: Vec<(Uid, ScoredBatch)> = (self.marking.targets.iter_mut())
            .filter_map(|target| Some((target.selection.author, target.scored.take()?)))
            .collect();
        self.falsify(own.as_mut(), &mut marks);
        let batches = || own.iter().chain(marks.iter().map(|(_, batch)| batch));
        let mut miners = self.miners();
        miners.retain(|(miner, _)| batches().any(|batch| batch.has(Uid::new(*miner))));
        let factor =
            |miner| self.marking.service.get(miner).map_or(TOP_SCORE, |one| quantize(*one));
        let service: Vec<u8> = miners.iter().map(|(_, miner)| factor(miner)).collect();
        let miners: Vec<Uid> = miners.into_iter().map(|(miner, _)| Uid::new(miner)).collect();
        let marks = marks.iter().filter_map(|(author, batch)| {
            Some(Marks { author: *author, seed: batch.seed, lines: batch.lines(&miners)? })
        });
        Sheet {
            own: own.as_ref().and_then(|batch| batch.lines(&miners)),
            service: if service.iter().all(|one| *one == TOP_SCORE) { Vec::new() } else { service },
            marks: marks.collect(),
            reset: self.marking.reset,
            miners,
        }
    }
}

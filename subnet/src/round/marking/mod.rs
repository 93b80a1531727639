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

use ganglion_consensus::ledger::TrackState;
use ganglion_types::marking::{Marks, Sample, TOP_SCORE, quantize};
use ganglion_types::{
    Body, Digest, Hotkey, ItemId, OutputBatch, Payload, Sheet, TaskBatch, TaskSeed, Uid, inject,
    seed,
};

use self::cheats::{falsify, majority_scores};
use self::scored::ScoredBatch;
use self::target::{Stage, Target};
use super::RoundEnv;
use super::event::RoundEvent;
use super::scoring::{EqualAnswers, RoundResult, ScoringRules};
use super::tasks::ROUND;
use super::tracks::responses_of;
use crate::context::Context;
use crate::effect::{Effect, Timer};
use crate::input::{Channel, Job, JobId, Response};

/// The data that a validator collects for its sheet in one round. Empty without cross-marking.
#[derive(Debug, Default)]
pub(crate) struct MarkingRound {
    /// The seed of this validator's own tasks.
    seed: Option<Digest>,
    /// The scores of this validator's own tasks, unless the round is void.
    own: Option<ScoredBatch>,
    /// Each miner's service factor in millionths.
    service: BTreeMap<Hotkey, i64>,
    targets: Vec<Target>,
}

impl MarkingRound {
    /// Selects the tasks to mark, if marking is on.
    pub(super) fn start_marking(&mut self, ctx: &mut Context, element: &Digest) {
        if !ctx.is_marking() {
            return;
        }
        let Some((uid, _)) = ctx.own_entry() else { return };

        let head = ctx.state().head();
        let seed = seed::task_seed(&head, element);
        // The seed is published during the round, so the sample is drawn from the secret element.
        let sample = Sample::new(&head, element);
        inject!(Bug::SampleMisdrawn, sample = Sample::new(&head, &seed));

        let selections = ctx.state().tasks_to_mark(uid, &sample);
        let targets = selections.into_iter().filter_map(|selection| {
            Some(Target::new(ctx.state().participant(selection.author)?.hotkey, selection))
        });
        self.targets = targets.collect();
        self.seed = Some(seed);
        ctx.set_timer(Timer::Batches, ctx.window_time(ctx.schedule().batches));
    }

    /// A validator without tasks sends it too, because it shows the others that they are not cut off.
    pub(crate) fn publish_task_seed(&self, env: &mut RoundEnv<'_>) {
        let Some(signer) = env.ctx.me() else { return };
        let Some(seed) = self.seed else { return };
        let epoch = env.ctx.closing();
        env.publish(Channel::Tasks, Body::TaskSeed(TaskSeed { signer, epoch, seed }));
    }

    fn target_of(&mut self, author: &Hotkey) -> Option<&mut Target> {
        self.targets.iter_mut().find(|target| target.author == *author)
    }

    pub(crate) fn note_author_tasks(
        &mut self,
        env: &mut RoundEnv<'_>,
        id: ItemId,
        batch: &TaskBatch,
    ) {
        if let Some(target) = self.target_of(&batch.signer) {
            target.batch = Some((id, batch.inputs.iter().map(Payload::digest).collect()));
            target.is_bundle = Payload::bundle_of(&batch.inputs).is_some();
            self.advance_marking(env);
        }
    }

    pub(crate) fn on_task_seed(&mut self, env: &mut RoundEnv<'_>, item: &TaskSeed) {
        if let Some(target) = self.target_of(&item.signer) {
            target.seed = Some(item.seed);
            self.advance_marking(env);
        }
    }

    /// Stores a miner's answers to the authors' tasks, if they match its commit.
    pub(super) fn note_author_answers(&mut self, env: &RoundEnv<'_>, batch: &OutputBatch) {
        if env.round.opened_root(&batch.signer).is_some() {
            let count = batch_size(env.ctx);
            self.targets.iter_mut().for_each(|target| target.note_answers(batch, count));
        }
    }

    pub(crate) fn on_redrawn(&mut self, env: &mut RoundEnv<'_>, job: JobId, inputs: &[Payload]) {
        self.targets.iter_mut().for_each(|target| target.redrawn(job, inputs));
        self.advance_marking(env);
    }

    pub(super) fn on_marking_fetched(&mut self, job: JobId, outputs: &[Payload]) {
        self.targets.iter_mut().for_each(|target| target.fetched(job, outputs));
    }

    /// Starts every marking job whose inputs have arrived.
    pub(super) fn advance_marking(&mut self, env: &mut RoundEnv<'_>) {
        // A validator without tasks of its own has not recorded which miners committed in time.
        if env.round.made.is_none() || due_in(env.ctx, env.ctx.schedule().weights) == 0 {
            return;
        }
        let mut targets = std::mem::take(&mut self.targets);
        for target in &mut targets {
            match target.stage {
                Stage::Waiting => redraw(env.ctx, target),
                Stage::Drawn(made) => fetch_and_score(env, target, made),
                _ => {}
            }
        }
        self.targets = targets;
    }

    pub(super) fn on_marked(&mut self, env: &RoundEnv<'_>, job: JobId, mut result: RoundResult) {
        result.count_unmeasured_as_zero();
        let mut targets = std::mem::take(&mut self.targets);
        if let Some(target) = targets.iter_mut().find(|target| target.stage == Stage::Scoring(job))
        {
            let responses = env.round.responses_with(&env.ctx.miners(), &target.answers);
            let tasks = target.selection.tasks.clone();
            target.scored = target.seed.map(|seed| scored(env, seed, tasks, &responses, &result));
        }
        self.targets = targets;
    }

    /// Keeps the scores of the validator's own tasks for its sheet.
    pub(super) fn keep_lines(
        &mut self,
        env: &RoundEnv<'_>,
        responses: &[Response],
        result: &RoundResult,
    ) {
        let tasks = (0..batch_size(env.ctx)).collect();
        self.own = self.seed.map(|seed| scored(env, seed, tasks, responses, result));
    }

    /// Leaves the scores of the validator's own tasks out of its sheet, as in a void round.
    pub(super) fn discard_lines(&mut self) {
        self.own = None;
    }

    /// Keeps the service factors of the validator's own round, if the subnet lets a sheet have them.
    pub(super) fn keep_service_factors(&mut self, ctx: &Context, result: &RoundResult) {
        let rules = ctx.state().hyperparameters().active_marking();
        if rules.is_some_and(|rules| rules.service_factors) {
            self.service = result.service_factors.iter().copied().collect();
        }
    }

    /// A miner's score in millionths, multiplied by the service factor that the sheet gives it.
    pub(super) fn with_service(&self, miner: &Hotkey, score: i64) -> i64 {
        self.service.get(miner).map_or(score, |factor| score.saturating_mul(*factor) / 1_000_000)
    }

    /// Returns the round's sheet, or `None` if the validator has neither scores nor weights.
    pub(super) fn finish_sheet(&mut self, env: &mut RoundEnv<'_>, uid: Uid) -> Option<Sheet> {
        let outcomes = self.targets.iter().map(Target::outcome);
        env.ctx.report_round(RoundEvent::Marked(outcomes.collect()));
        let has_weights = self.own.is_some() || !env.ctx.state().weights(uid).is_empty();
        has_weights.then(|| self.sheet(env.ctx))
    }

    fn sheet(&mut self, ctx: &Context) -> Sheet {
        let mut own = self.own.take();
        let mut marks: Vec<(Uid, ScoredBatch)> = (self.targets.iter_mut())
            .filter_map(|target| Some((target.selection.author, target.scored.take()?)))
            .collect();
        falsify(ctx, own.as_mut(), &mut marks);

        let mut miners = Vec::new();
        let mut service = Vec::new();
        for (uid, hotkey) in ctx.miners() {
            let uid = Uid::new(uid);
            let mut batches = own.iter().chain(marks.iter().map(|(_, batch)| batch));
            if batches.any(|batch| batch.has(uid)) {
                miners.push(uid);
                let factor = self.service.get(&hotkey);
                service.push(factor.map_or(TOP_SCORE, |factor| quantize(*factor)));
            }
        }

        let marks = marks.iter().filter_map(|(author, batch)| {
            Some(Marks { author: *author, seed: batch.seed, lines: batch.lines(&miners)? })
        });
        Sheet {
            own: own.as_ref().and_then(|batch| batch.lines(&miners)),
            service: if service.iter().all(|factor| *factor == TOP_SCORE) {
                Vec::new()
            } else {
                service
            },
            marks: marks.collect(),
            reset: false,
            miners,
        }
    }
}

/// Returns the milliseconds left until `part` milliseconds after the opening of the window.
fn due_in(ctx: &Context, part: u64) -> u64 {
    ctx.window_time(part).saturating_sub(ctx.now().mono)
}

fn redraw(ctx: &mut Context, target: &mut Target) {
    if target.batch.is_none() {
        return;
    }
    let Some(seed) = target.seed else { return };
    let job = ctx.new_job();
    target.stage = Stage::Drawing(job);
    ctx.send(Effect::Work(Job::Redraw {
        job,
        seed,
        round: ROUND,
        count: ctx.manifest().task.batch_size,
        as_bundle: target.is_bundle,
        deadline_ms: due_in(ctx, ctx.schedule().weights),
    }));
}

fn fetch_and_score(env: &mut RoundEnv<'_>, target: &mut Target, made: JobId) {
    // An author's seed may come late, so fetching may use half of the time that is left.
    let left = due_in(env.ctx, env.ctx.schedule().weights);
    let deadline_ms = due_in(env.ctx, env.ctx.schedule().score).max(left / 2);
    for (miner, (digest, size)) in std::mem::take(&mut target.bundles) {
        let job = env.ctx.new_job();
        target.fetches.insert(job, miner);
        env.ctx.send(Effect::Work(Job::Fetch { job, made, miner, digest, size, deadline_ms }));
    }

    // Wait until this validator scores its own tasks, since no more answers are expected then.
    if env.round.scoring.is_none() || !target.fetches.is_empty() {
        return;
    }
    let job = env.ctx.new_job();
    target.stage = Stage::Scoring(job);
    let responses = env.round.responses_with(&env.ctx.miners(), &target.answers);
    let tasks = target.selection.tasks.clone();
    env.ctx.send(Effect::Work(Job::Mark { job, made, tasks, responses, deadline_ms: left }));
}

fn batch_size(ctx: &Context) -> usize {
    usize::try_from(ctx.manifest().task.batch_size).unwrap_or(0)
}

fn scored(
    env: &RoundEnv<'_>,
    seed: Digest,
    tasks: Vec<usize>,
    responses: &[Response],
    result: &RoundResult,
) -> ScoredBatch {
    let voted = majority_scores(env.ctx, responses, result);
    let result = voted.as_ref().unwrap_or(result);
    let state = env.ctx.state();

    let mut batch = ScoredBatch { seed, tasks, columns: BTreeMap::new() };
    for track in TrackState::active(state) {
        let responses = responses_of(track, responses);
        let equal = EqualAnswers::of(ScoringRules::of(state), &responses);
        for response in responses.iter() {
            let Some(outcomes) = result.outcomes(&response.hotkey) else { continue };
            let Some(root) = env.round.opened_root(&response.hotkey) else { continue };
            batch.add_column(response, &root, outcomes, &equal);
        }
    }
    batch
}

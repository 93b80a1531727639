//! A validator's steps in a round: it creates tasks, collects the answers and scores them.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::TrackState;
use ganglion_types::extensions::Rules;
use ganglion_types::{Body, Hotkey, OutputBatch, Payload, TaskBatch, TrackId, inject, seed};

use super::activity::DEFERRING;
use super::evaluation::evaluate;
use super::event::{RoundEvent, VoidReason};
use super::lagging::LagEffect;
use super::scores::SILENT_EPOCHS;
use super::scoring::{MeanScore, RoundResult, ScoringRules};
use super::tasks::{Made, ROUND};
use super::{RoundEnv, Validator, WorkerMode};
use crate::context::Context;
use crate::effect::{Effect, MinerScore, Report, Timer};
use crate::input::{Channel, Job, JobId, Response};
use crate::participant::LOCAL_SCORES;

impl Validator {
    pub(super) fn make_tasks(&mut self, env: &mut RoundEnv<'_>) {
        let Some(element) = self.seed_chains.seed_element(env.ctx) else {
            let note = "no task-seed chain of this hotkey continues from the last revealed element: no tasks or weights until a cut includes the new chain, which the node registers by itself";
            let reason = "its task-seed chain is being renewed";
            env.ctx.report_round(RoundEvent::NoTasks(reason));
            return env.ctx.report(Report::Odd(note.into()));
        };
        let seed = seed::task_seed(&env.ctx.state().head(), &element);
        let job = env.ctx.new_job();
        let count = env.ctx.manifest().task.batch_size;
        env.ctx.send(Effect::Work(Job::MakeTasks { job, seed, round: ROUND, count }));
        self.marking.start_marking(env.ctx, &element);
    }

    pub(crate) fn on_tasks_made(
        &mut self,
        env: &mut RoundEnv<'_>,
        job: JobId,
        inputs: Vec<Payload>,
    ) {
        let Some(signer) = env.ctx.me() else { return };
        let late = env.ctx.now().mono >= env.ctx.window_time(env.ctx.schedule().commit);
        if inputs.is_empty() || late || env.round.made.is_some() {
            return report_no_tasks(env.ctx, "the worker generated no tasks in time");
        }
        if env.ctx.is_competition() {
            return evaluate(env, job);
        }

        let count = env.round.count(&inputs);
        let flag = if std::mem::take(&mut self.is_deferring) { DEFERRING } else { 0 };
        let body = Body::TaskBatch(TaskBatch {
            signer,
            mechid: 0,
            epoch: env.ctx.closing(),
            seq: env.ctx.next_seq() | flag,
            round: ROUND,
            task: env.ctx.manifest().task.task_type.clone(),
            inputs,
        });

        let at = env.ctx.now().mono;
        if let Some(item) = env.publish(Channel::Tasks, body) {
            env.round.made = Some(Made { job, batch: item.id(), count, at });
            self.note_tasks_sent(env.ctx);
        }
        inject!(Bug::SeedSentEarly, self.marking.publish_task_seed(env));
    }

    pub(crate) fn on_output_batch(&mut self, env: &mut RoundEnv<'_>, batch: &OutputBatch) {
        // Answers revealed before the commit deadline still count: they expose only their sender to
        // copying.
        env.round.batch_from(batch);
        self.marking.note_author_answers(env, batch);
        fetch_bundle(env, batch.signer);
        self.score_if_complete(env);
    }

    pub(crate) fn on_fetched(&mut self, env: &mut RoundEnv<'_>, job: JobId, outputs: Vec<Payload>) {
        self.marking.on_marking_fetched(job, &outputs);
        env.round.fetched(job, outputs);
        self.score_if_complete(env);
    }

    /// Starts scoring early once the commit deadline has passed and no more answers are expected.
    fn score_if_complete(&mut self, env: &mut RoundEnv<'_>) {
        let closed = env.ctx.arrived() > env.ctx.window_time(env.ctx.schedule().commit_deadline);
        let is_waiting = env.ctx.arrived() < self.current.waits_until;
        if closed && !is_waiting && env.round.all_opened() {
            self.score_round(env);
        }
        self.marking.advance_marking(env);
    }

    pub(crate) fn score_round(&mut self, env: &mut RoundEnv<'_>) {
        let Some(made) = env.round.made.clone() else { return };
        if env.round.scoring.is_some() {
            return;
        }

        let miners = env.ctx.miners();
        let responses = env.round.responses(&miners);
        match self.lag_effect(env, &responses) {
            LagEffect::Harmless => {}
            LagEffect::UnknownUntil(time) => {
                self.current.waits_until = time;
                return env.ctx.set_timer(Timer::Score, time);
            }
            LagEffect::Spoiled => {
                // The scores age, but the round is no evidence of silence.
                env.round.scoring = Some(env.ctx.new_job());
                env.ctx.report(Report::Lagged);
                report_void(env.ctx, VoidReason::FewAnswers);
                return self.marking.advance_marking(env);
            }
        }

        let absent =
            miners.iter().filter_map(|(_, miner)| Some((*miner, env.round.absence(miner)?)));
        env.ctx.report_round(RoundEvent::Absent(absent.collect()));
        if responses.iter().flat_map(|response| &response.outputs).all(Payload::is_empty) {
            self.scores.note_unanswered(env.ctx.closing());
            self.note_silence(env.ctx);
            self.save_scores(env.ctx);
        }

        let job = env.ctx.new_job();
        env.round.scoring = Some(job);
        let due = env.ctx.window_time(env.ctx.schedule().weights);
        let deadline_ms = due.saturating_sub(env.ctx.now().mono);
        env.ctx.send(Effect::Work(Job::Score { job, made: made.job, responses, deadline_ms }));
        self.marking.advance_marking(env);
    }

    /// Takes the result of a job that scored this validator's tasks, or marked another's.
    pub(crate) fn on_scored(
        &mut self,
        env: &mut RoundEnv<'_>,
        job: JobId,
        mut result: RoundResult,
    ) {
        if env.round.scoring != Some(job) {
            return self.marking.on_marked(env, job, result);
        }
        if env.ctx.is_competition() {
            return self.on_evaluated(env, &result);
        }

        if let Some(weighing) = result.weighing.take() {
            self.on_weighed(env, weighing);
        }
        self.marking.keep_service_factors(env.ctx, &result);
        // With marking, the local averages must mirror those of the ledger.
        if !ScoringRules::of(env.ctx.state()).allows_unmeasured() {
            result.count_unmeasured_as_zero();
        }
        inject!(Bug::UnmeasuredScoresZero, result.count_unmeasured_as_zero());

        let responses = env.round.responses(&env.ctx.miners());
        let scored = self.score_tracks(env.ctx, &responses, &result);
        if scored.tracks.is_empty() {
            return self.report_no_scores(env.ctx, &responses);
        }

        self.follow_silence(env.ctx, &scored.means);
        if self.current.worker != WorkerMode::Weighs {
            self.drop_supplied(env.ctx);
        }
        if !self.admit_round(env, &scored.asked) {
            self.save_scores(env.ctx);
            return report_void(env.ctx, VoidReason::FewAnswers);
        }

        if env.ctx.is_marking() {
            self.marking.keep_lines(env, &responses, &result);
        } else {
            env.round.keep_scores(&responses, &result.scores());
        }
        self.date_scores(env.ctx, scored.tracks);
        self.fold_round(env.ctx, &scored.means, &scored.owed);
    }

    pub(crate) const fn abstain(&mut self) {
        self.current.worker = WorkerMode::NotAllowed;
    }

    pub(crate) fn skip_tracks(&mut self, tracks: Vec<TrackId>) {
        self.current.skipped = tracks;
    }

    /// Reports a round in which no answer has a score. It says nothing about the miners.
    fn report_no_scores(&self, ctx: &mut Context, responses: &[Response]) {
        // A scorer that implements `weigh` may defer its scores to a later round.
        if self.current.worker == WorkerMode::Weighs && !responses.is_empty() {
            return ctx.report(Report::Scored { miners: Vec::new(), void: false });
        }
        let reason = if ctx.miners().is_empty() {
            VoidReason::NoMiners
        } else if responses.is_empty() {
            VoidReason::NoAnswers
        } else {
            VoidReason::NoScores
        };
        report_void(ctx, reason);
    }

    /// Ends the miners' silence if any scored above 0, and otherwise extends it.
    fn follow_silence(&mut self, ctx: &mut Context, means: &[MeanScore]) {
        if means.iter().any(|mean| mean.score > 0) {
            self.owes_reset |= ctx.is_marking() && self.scores.is_silent();
            self.scores.end_silence();
        } else {
            self.note_silence(ctx);
        }
    }

    /// Notes that a round has counted for these tracks, so that their averages are fresh again.
    fn date_scores(&mut self, ctx: &Context, tracks: Vec<TrackId>) {
        // With marking, scores that miss their sheet never reach the weights.
        if ctx.is_marking() && self.current.is_published {
            return;
        }
        self.scores.note_scored(ctx.closing());
        self.has_new_scores |= self.current.worker != WorkerMode::Weighs;
        for track in tracks {
            self.scores.note_track_scored(track, ctx.closing());
            self.new_tracks.insert(track);
        }
    }

    /// Updates, stores and reports the averages after a round that counts.
    fn fold_round(&mut self, ctx: &mut Context, means: &[MeanScore], owed: &BTreeMap<Hotkey, i64>) {
        let alpha = ctx.manifest().task.alpha;
        let mut miners = Vec::new();
        for &MeanScore { miner: hotkey, tasks, score } in means {
            let score = self.marking.with_service(&hotkey, score);
            let counted = owed.get(&hotkey).map_or(score, |owed| score.max(*owed));
            let average = match excusable_hold(ctx, &hotkey) {
                Some(hold) => self.scores.fold_leader(hotkey, counted, alpha, hold),
                None => self.scores.fold(hotkey, counted, alpha),
            };
            miners.push(MinerScore { hotkey, tasks, score, average });
        }

        self.save_scores(ctx);
        ctx.report(Report::Scored { miners, void: false });
    }

    fn note_silence(&mut self, ctx: &mut Context) {
        if self.scores.note_silence(ctx.closing()) && self.supplied.is_none() {
            ctx.report(Report::Odd(format!(
                "no miner has scored above 0 for more than {SILENT_EPOCHS} epochs: this validator \
                 gives miners no weight until one does. `ganglion rounds` shows the cause"
            )));
        }
    }

    /// Stores the scores, without a round that is still provisional.
    pub(super) fn save_scores(&self, ctx: &mut Context) {
        let value = self.connectivity.before_round.as_ref().unwrap_or(&self.scores).to_bytes();
        ctx.send(Effect::SaveLocal { key: LOCAL_SCORES, value });
    }
}

/// Reports a round without tasks, and whether this node's lag explains that better than `reason`.
pub(super) fn report_no_tasks(ctx: &mut Context, reason: &'static str) {
    if ctx.has_lagged() {
        ctx.report(Report::Lagged);
    }
    ctx.report_round(RoundEvent::NoTasks(reason));
}

fn report_void(ctx: &mut Context, reason: VoidReason) {
    ctx.report_round(RoundEvent::Void(reason));
    ctx.report(Report::Scored { miners: Vec::new(), void: true });
}

/// `hold` if `miner` leads its track, unless the weights come from the ledger's averages under
/// rules 1, which excuse no outage.
fn excusable_hold(ctx: &Context, miner: &Hotkey) -> Option<u16> {
    let state = ctx.state();
    let extensions = state.hyperparameters().extensions;
    if ctx.is_marking() && extensions.rules < Rules::V2 {
        return None;
    }
    let hold = extensions.leader_rule()?.hold;
    let uid = state.uid_of(miner)?;
    (TrackState::of_miner(state, uid).leader_uid() == Some(uid)).then_some(hold)
}

fn fetch_bundle(env: &mut RoundEnv<'_>, miner: Hotkey) {
    // Answers that arrive after scoring has begun do not count.
    if env.round.scoring.is_some() {
        return;
    }
    let Some(made) = env.round.made.as_ref().map(|made| made.job) else { return };
    let Some((digest, size)) = env.round.bundle(&miner) else { return };
    let job = env.ctx.new_job();
    env.round.fetching(job, miner);
    let due = env.ctx.window_time(env.ctx.schedule().score);
    let deadline_ms = due.saturating_sub(env.ctx.now().mono);
    env.ctx.send(Effect::Work(Job::Fetch { job, made, miner, digest, size, deadline_ms }));
}

//! A validator's round in a competition: it runs the submissions on its tasks, and computes weights
//! from that round's scores alone (`docs/spec/competitions.md`, "A validator's round").
//!
//! The tasks are not published. The [`Job::Score`] of such a round lists the contestants as
//! responses without outputs, and the host runs their submissions before it scores them.
//!
//! The reveal carries every contestant's mean score. Weights and the round's top score would not be
//! enough, because a strong third entry rounds the others' 16-bit weights away, and the ledger
//! would need integer roots.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{RoundScores, State, TrackState};
use ganglion_types::extensions::MILLION;
use ganglion_types::weights::{score_leaf, score_root};
use ganglion_types::{Digest, Epoch, Hotkey, ItemId, Uid, average};

use super::event::{RoundEvent, VoidReason};
use super::expiry::evaluations_expire;
use super::scoring::{AnswerOutcome, RoundResult, submission_mean};
use super::{RoundEnv, Validator};
use crate::context::Context;
use crate::effect::{Effect, MinerScore, Report};
use crate::input::{Job, JobId, Response};

impl Validator {
    /// Computes and stores the round's scores. A track's round is void unless each of its
    /// contestants has scores.
    pub(super) fn on_evaluated(&mut self, env: &mut RoundEnv<'_>, result: &RoundResult) {
        let mut rows = Vec::new();
        self.new_tracks.clear();
        for track in TrackState::active(env.ctx.state()) {
            let own: Option<Vec<_>> =
                track.contestants().into_iter().map(|uid| row_of(env.ctx, result, uid)).collect();
            if let Some(own) = own.filter(|own| !own.is_empty()) {
                rows.extend(own);
                self.new_tracks.insert(track.id);
            }
        }
        if rows.is_empty() {
            env.ctx.report_round(RoundEvent::Void(VoidReason::NoScores));
            return env.ctx.report(Report::Scored { miners: Vec::new(), void: true });
        }

        let mut miners = Vec::new();
        let mut means = BTreeMap::new();
        for (uid, hotkey, row) in rows {
            let score = submission_mean(row.iter().map(|outcome| outcome.score()));
            let each = row.iter().map(|it| it.score().unwrap_or(0).clamp(0, MILLION.into()));
            let tasks = u32::try_from(row.len()).unwrap_or(u32::MAX);
            let average = average::fold(0, score.unsigned_abs(), MILLION);
            let submission = env.ctx.state().submissions().get(&uid);
            let content = submission.map_or(Digest::ZERO, |submission| submission.commitment);
            for (task, score) in (0..tasks).zip(each) {
                env.round.scored.push(score_leaf(&ItemId::default(), task, uid, &content, score));
            }
            miners.push(MinerScore { hotkey, tasks, score, average });
            means.insert(uid, u32::try_from(score).unwrap_or(0));
        }

        let leaves = score_root(env.round.scored.clone());
        self.current.evaluated = Some(RoundScores { leaves, means });
        env.ctx.report(Report::Scored { miners, void: false });
        if evaluations_expire(env.ctx.state()) {
            self.scores.note_scored(env.ctx.closing());
            // The date is stored after the weights, so that a slow disk cannot make them late.
            self.current.has_unsaved_excuse = true;
        }
    }

    /// Counts the time without an evaluation from now, if there is no date or nothing to evaluate.
    pub(super) fn date_evaluations(&mut self, ctx: &Context) {
        let state = ctx.state();
        let has_no_date = self.scores.scored_at() == Epoch::GENESIS;
        if evaluations_expire(state) && (has_no_date || state.contestants().is_empty()) {
            self.scores.note_scored(ctx.closing());
        }
    }

    /// The weights of this round; empty if it is void.
    pub(super) fn evaluated_row(&self, ctx: &Context) -> Vec<(u16, u16)> {
        match self.current.evaluated.as_ref().map(|scores| scores.weights_in(ctx.state())) {
            Some(row) if row.is_empty() => {
                placeholder(ctx.state()).map(|uid| (uid, u16::MAX)).into_iter().collect()
            }
            row => row.unwrap_or_default(),
        }
    }

    /// The scores to reveal with `entries`, if the ledger takes them.
    pub(super) fn score_sheet(&self, ctx: &Context, entries: &[(u16, u16)]) -> Option<Vec<u8>> {
        let scores = self.current.evaluated.as_ref().filter(|scores| !scores.means.is_empty())?;
        let fits = scores.fits_in(entries, ctx.state());
        (fits && RoundScores::are_revealed(ctx.state())).then(|| scores.to_bytes())
    }
}

/// Returns the miner at `uid` with its scores, unless it has none.
fn row_of<'a>(
    ctx: &Context,
    result: &'a RoundResult,
    uid: Uid,
) -> Option<(Uid, Hotkey, &'a [AnswerOutcome])> {
    let hotkey = ctx.state().participant(uid)?.hotkey;
    let row = result.outcomes(&hotkey).filter(|row| !row.is_empty())?;
    Some((uid, hotkey, row))
}

/// Starts the job that runs and scores the submissions on the tasks that job `made` generated.
pub(super) fn evaluate(env: &mut RoundEnv<'_>, made: JobId) {
    if env.round.scoring.is_some() {
        return;
    }
    let responses = contestants(env.ctx)
        .map(|(uid, hotkey)| Response { hotkey, uid, outputs: Vec::new(), latency_ms: 0 })
        .collect();
    let job = env.ctx.new_job();
    env.round.scoring = Some(job);
    let due = env.ctx.window_time(env.ctx.schedule().weights);
    let deadline_ms = due.saturating_sub(env.ctx.now().mono);
    env.ctx.send(Effect::Work(Job::Score { job, made, responses, deadline_ms }));
}

fn contestants(ctx: &Context) -> impl Iterator<Item = (Uid, Hotkey)> {
    let uids = ctx.state().contestants().into_iter();
    uids.filter_map(|uid| Some((uid, ctx.state().participant(uid)?.hotkey)))
}

/// The uid to weigh when every submission scored 0, since a vector cannot be empty. The manifest's
/// rules ensure that there is one.
fn placeholder(state: &State) -> Option<u16> {
    let uids = 0..state.parameters_to_come().hyperparameters.max_allowed_uids;
    // Prefer the highest vacant uid, because it is the last to be assigned.
    let vacant = uids.rev().find(|uid| state.participant(Uid::new(*uid)).is_none());
    vacant.or_else(|| {
        let contestants = state.contestants();
        let mut idle =
            state.participants().filter(|(_, participant)| !participant.permit).map(|(uid, _)| uid);
        idle.find(|uid| !contestants.contains(uid)).map(Uid::get)
    })
}

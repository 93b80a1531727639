//! Splits a validator's round by track, so that each counts or is void on its own
//! (`docs/spec/tracks.md`, "Rounds").

use std::borrow::Cow;
use std::collections::BTreeMap;

use ganglion_consensus::ledger::TrackState;
use ganglion_types::{Hotkey, Payload, TrackFlags, TrackId, Uid, inject};

use super::Validator;
use super::scores::TrackOutcome;
use super::scoring::{EqualAnswers, MeanScore, RoundResult, ScoringRules};
use crate::context::Context;
use crate::input::Response;

/// The part of a round that has scores.
#[derive(Debug, Default)]
pub(super) struct ScoredTracks {
    pub(super) tracks: Vec<TrackId>,
    /// Their miners, whether or not they answered.
    pub(super) asked: Vec<Hotkey>,
    pub(super) means: Vec<MeanScore>,
    /// Each miner's score on the tasks that it owed a small validator.
    pub(super) owed: BTreeMap<Hotkey, i64>,
}

/// The responses of one track's miners. Equal answers on different tracks are no copies.
pub(super) fn responses_of<'a>(track: TrackState<'_>, all: &'a [Response]) -> Cow<'a, [Response]> {
    match track.name() {
        Some(_) => all.iter().filter(|response| track.contains(response.uid)).cloned().collect(),
        None => Cow::Borrowed(all),
    }
}

impl Validator {
    /// Computes the mean scores of each track that has any, and notes how each track's round went.
    pub(super) fn score_tracks(
        &mut self,
        ctx: &Context,
        responses: &[Response],
        result: &RoundResult,
    ) -> ScoredTracks {
        let state = ctx.state();
        let mut scored = ScoredTracks::default();
        for track in TrackState::active(state) {
            let miners = ctx.miners().into_iter().filter(|(uid, _)| track.contains(Uid::new(*uid)));
            let asked: Vec<Hotkey> = miners.map(|(_, miner)| miner).collect();
            let responses = responses_of(track, responses);
            let equal = EqualAnswers::of(ScoringRules::of(state), &responses);
            let means = result.means(&asked, &responses, &equal);
            inject!(
                Bug::TrackVoidScoresZero,
                means = (result.miners().any(|(miner, _)| result.has_score(&miner)))
                    .then(|| result.means_with_zeros(&asked, &responses, &equal))
            );

            let mut outputs = responses.iter().flat_map(|response| &response.outputs);
            let outcome = match &means {
                Some(means) if means.iter().any(|mean| mean.score > 0) => TrackOutcome::Scored,
                Some(_) => TrackOutcome::Zero,
                None if self.current.skipped.contains(&track.id) => TrackOutcome::Failed,
                None if outputs.all(Payload::is_empty) => TrackOutcome::Unanswered,
                None => TrackOutcome::Failed,
            };
            self.scores.note_track(state, track.id, outcome);

            let Some(means) = means else { continue };
            scored.tracks.push(track.id);
            scored.asked.extend(asked);
            scored.means.extend(means);
            scored.owed.extend(self.owed_scores(ctx, &responses, result, &equal));
        }
        scored
    }

    /// The bits by which the next weights say which tracks have no new scores, or no valid ones.
    pub(super) fn track_bits(&self, ctx: &Context) -> u64 {
        let state = ctx.state();
        let ids = state.tracks().active().map(|(id, _)| id);
        let flags = TrackFlags {
            unscored: ids.clone().filter(|id| !self.new_tracks.contains(id)).collect(),
            expired: ids.filter(|id| self.scores.is_track_expired(state, *id)).collect(),
        };
        flags.to_bits(state.tracks())
    }
}

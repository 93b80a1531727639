//! Splits a validator's round by track, so that each counts or is void on its own
//! (`docs/spec/tracks.md`, "Rounds").

use std::borrow::Cow;
use std::collections::BTreeMap;

use ganglion_consensus::internal::{TrackState, tracks};
use ganglion_types::internal::{TrackFlags, TrackId, inject};
use ganglion_types::{Hotkey, Payload, Uid};

use super::Validator;
use super::means::measured_means;
use super::scores::TrackOutcome;
use crate::context::Context;
use crate::input::Response;

/// The part of a round that has scores.
#[derive(Debug, Default)]
pub(super) struct ScoredTracks {
    pub(super) tracks: Vec<TrackId>,
    /// Their miners, whether or not they answered.
    pub(super) asked: Vec<(u16, Hotkey)>,
    /// Each miner's number of answers and mean score.
    pub(super) means: Vec<(Hotkey, u32, i64)>,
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
        scores: &[(Hotkey, Vec<Option<i64>>)],
    ) -> ScoredTracks {
        let state = ctx.state();
        let equal = ctx.manifest().task.equal_answers_expected;
        let mut scored = ScoredTracks::default();
        for track in TrackState::active(state) {
            let mut asked = ctx.miners();
            asked.retain(|(uid, _)| track.contains(Uid::new(*uid)));
            let responses = responses_of(track, responses);
            let has_scores = scores.iter().any(|(miner, each)| {
                each.iter().any(Option::is_some)
                    && state.uid_of(miner).is_some_and(|uid| track.contains(uid))
            });
            inject!(RuleBug::TrackVoidScoresZero, has_scores = true);
            let unmeasured = &self.current.unmeasured;
            let means = if has_scores {
                measured_means(&asked, &responses, scores, equal, unmeasured)
            } else {
                None
            };

            let mut outputs = responses.iter().flat_map(|response| &response.outputs);
            let outcome = match &means {
                Some(means) if means.iter().any(|(_, _, score)| *score > 0) => TrackOutcome::Scored,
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
            scored.owed.extend(self.owed_scores(ctx, &responses, scores));
        }
        scored
    }

    /// The bits by which the next weights say which tracks have no new scores, or no valid ones.
    pub(super) fn track_bits(&self, ctx: &Context) -> u64 {
        let state = ctx.state();
        let ids = tracks(state).active().map(|(id, _)| id);
        let flags = TrackFlags {
            unscored: ids.clone().filter(|id| !self.new_tracks.contains(id)).collect(),
            expired: ids.filter(|id| self.scores.is_track_expired(state, *id)).collect(),
        };
        flags.to_bits(tracks(state))
    }
}

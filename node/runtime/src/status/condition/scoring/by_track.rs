//! Finds the validators that score some tracks, but have stopped scoring others.

use std::collections::BTreeMap;

use ganglion_api::condition::Scoring;
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_types::{Body, Hotkey, Item, TrackId};

use super::{ScoringTracker, idle_epochs, names, scorer};
use crate::status::condition::revisions::join_truncated;
use crate::status::notices::Level;

/// Maximum number of tracks in the notice.
const LISTED_MAX: usize = 3;

/// One tracker for each track that has something to score.
#[derive(Debug, Default)]
pub(crate) struct TrackScorers(BTreeMap<TrackId, ScoringTracker>);

impl TrackScorers {
    /// Records a cut with these items, which produced `state`.
    pub(crate) fn record(&mut self, state: &State, items: &[Item]) {
        let mut before = std::mem::take(&mut self.0);
        for (id, _) in state.tracks().active().filter(|(id, _)| has_work(state, *id)) {
            let covering = items.iter().filter(|item| covers(state, item, id));
            let mut tracker = before.remove(&id).unwrap_or_default();
            tracker
                .record_scorers(state, &covering.filter_map(|item| scorer(item, state)).collect());
            self.0.insert(id, tracker);
        }
    }

    /// Returns who scores each track, and who has stopped.
    pub(crate) fn scoring(&self, state: &State) -> BTreeMap<TrackId, Scoring> {
        self.0.iter().filter_map(|(id, tracker)| Some((*id, tracker.scoring(state)?))).collect()
    }

    /// Returns the tracks' part of the notice `not_scoring`. `overall` is for the whole subnet.
    pub(crate) fn notice(
        &self,
        state: &State,
        me: &Hotkey,
        overall: &Scoring,
    ) -> Option<(Level, String)> {
        let own = state.uid_of(me).map(|uid| uid.get());
        let mut found = Vec::new();
        for (id, tracker) in &self.0 {
            let scoring = tracker.scoring(state)?;
            let stopped = &scoring.stopped_uids;
            if stopped.iter().all(|uid| overall.stopped_uids.contains(uid)) {
                continue;
            }

            let name = &state.tracks().get(*id)?.name;
            let is_own = own.is_some_and(|uid| stopped.contains(&uid));
            let is_half = scoring.stopped_rao.0 >= scoring.total_rao.0.div_ceil(2);
            let effect = match (is_half, is_own) {
                (true, _) => " With half of the stake missing, its pay does not follow work.",
                (false, true) => " This validator is one of them, and loses dividends.",
                (false, false) => "",
            };
            let text = format!(
                "Track {name} has had no new scores for {} epochs or more from {}.{effect}",
                idle_epochs(state),
                names(state, stopped)
            );
            found.push((if is_half || is_own { Level::Warning } else { Level::Info }, text));
        }

        found.sort_by_key(|(level, _)| std::cmp::Reverse(*level));
        let (levels, texts): (Vec<_>, Vec<_>) = found.into_iter().unzip();
        let remedy = "`ganglion rounds` on those nodes shows whether the scorer or the miners fail";
        Some((*levels.first()?, format!("{} {remedy}.", join_truncated(&texts, LISTED_MAX, " "))))
    }
}

fn has_work(state: &State, id: TrackId) -> bool {
    let track = TrackState::of(state, id);
    match state.hyperparameters().extensions.competition {
        Some(_) => !track.contestants().is_empty(),
        None => track.miners().next().is_some(),
    }
}

/// Returns whether `item` has weights, and does not flag `track` as unscored.
fn covers(state: &State, item: &Item, track: TrackId) -> bool {
    let flags = match item.body() {
        Body::Weights(body) => state.track_flags(body.epoch, body.seq),
        Body::WeightReveal(body) => state.track_flags(body.epoch, body.seq),
        _ => return false,
    };
    !flags.unscored.contains(&track)
}

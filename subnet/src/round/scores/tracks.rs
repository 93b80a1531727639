//! The age and the silence of each track's averages. They follow the rules of `rounds`, which
//! applies them to the whole vector.

use ganglion_consensus::ledger::{State, TrackState, track_weights};
use ganglion_types::{Epoch, Hotkey, TrackId, Uid, inject};

use super::super::activity::age;
use super::{SILENT_EPOCHS, Scores};

/// What a validator knows about one track's past rounds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TrackRounds {
    /// The epoch of the last round that counted, plus the excused rounds since then.
    pub(super) scored: Epoch,
    /// The epochs of the first and the last silent round since a miner last scored above 0.
    pub(super) silence: Option<(Epoch, Epoch)>,
}

/// How a round went for one track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TrackOutcome {
    /// A miner scored above 0.
    Scored,
    /// All scores were 0.
    Zero,
    /// No miner answered.
    Unanswered,
    /// The validator's worker gave no tasks or no scores.
    Failed,
}

impl TrackRounds {
    fn is_silent(&self) -> bool {
        let epochs = self.silence.map(|(first, last)| last.get().saturating_sub(first.get()));
        epochs >= Some(SILENT_EPOCHS)
    }
}

impl Scores {
    /// Notes a track's round in the epoch being closed, before it is known whether the round counts.
    pub(crate) fn note_track(&mut self, state: &State, track: TrackId, outcome: TrackOutcome) {
        if state.tracks().is_empty() {
            return;
        }
        let epoch = state.next_epoch();
        let first = TrackRounds { scored: self.scored_at(), silence: None };
        let rounds = self.tracks.entry(track).or_insert(first);

        let began = rounds.silence.map_or(epoch, |(began, _)| began);
        match outcome {
            TrackOutcome::Scored => rounds.silence = None,
            TrackOutcome::Zero => rounds.silence = Some((began, epoch)),
            TrackOutcome::Unanswered => {
                rounds.silence = Some((began, epoch));
                rounds.scored = rounds.scored.next().min(epoch);
            }
            TrackOutcome::Failed => {}
        }

        if rounds.is_silent() {
            for miner in
                TrackState::of(state, track).miners().filter_map(|uid| state.participant(uid))
            {
                self.averages.entry(miner.hotkey).and_modify(|average| average.suspended = true);
            }
        }
    }

    /// Notes that a track's round counted.
    pub(crate) fn note_track_scored(&mut self, track: TrackId, epoch: Epoch) {
        self.tracks.entry(track).and_modify(|rounds| rounds.scored = epoch);
    }

    /// Notes a round that does not age the averages of the tracks in `only`, or else of any.
    pub(crate) fn excuse_tracks(&mut self, epoch: Epoch, only: Option<&[TrackId]>) {
        for (track, rounds) in &mut self.tracks {
            if only.is_none_or(|only| only.contains(track)) {
                rounds.scored = rounds.scored.next().min(epoch);
            }
        }
    }

    /// Whether a track's averages are too old, or its miners silent for too long, to give weight.
    pub(crate) fn is_track_expired(&self, state: &State, track: TrackId) -> bool {
        inject!(Bug::TrackNeverExpires, return false);
        let cutoff = state.hyperparameters().activity_cutoff;
        let rounds = self.tracks.get(&track);
        rounds.is_some_and(|rounds| rounds.is_silent() || age(state, rounds.scored) > cutoff)
    }

    /// Deletes the averages of the miners that have switched tracks after `self.epoch`.
    pub(super) fn forget_switched(&mut self, state: &State) {
        inject!(Bug::TrackSwitchKeepsAverage, return);
        if !state.tracks().is_empty() {
            let known = self.epoch;
            self.retain(|miner| {
                state.uid_of(miner).is_some_and(|uid| state.scored_since(uid) <= known)
            });
        }
    }

    /// Like [`Scores::weights`], but with the tracks of `state`.
    pub(crate) fn weights_in(
        &self,
        state: &State,
        miners: &[(u16, Hotkey)],
        limit: u16,
    ) -> Vec<(u16, u16)> {
        if state.tracks().is_empty() {
            let least_score = TrackState::default_of(state).least_score();
            return self.weights(miners, &state.manifest().task, least_score, limit);
        }
        let valid = miners.iter().filter(|(uid, _)| {
            !self.is_track_expired(state, TrackState::of_miner(state, Uid::new(*uid)).id)
        });
        track_weights(state, valid.map(|(uid, hotkey)| (*uid, self.effective(hotkey))))
    }
}

//! A validator's moving averages of each live miner's score and metrics.

use std::collections::BTreeMap;

use ganglion_api::params_json;
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_types::{Hotkey, Uid};
use ganglion_worker::Means;
use serde::{Deserialize, Serialize};

use super::RECENT_ROUNDS;
use crate::rounds::report::{Measured, RoundLog, take_measured};

/// The share of recent rounds with failed tasks from which a miner's metrics are withheld. It
/// leaves room for a restart.
pub(super) const GAPS_MAX: f64 = 0.25;

/// One miner's averages. Scores and factors are in millionths.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Averages {
    /// The epoch in which the miner registered or switched tracks.
    pub(super) since: u64,
    pub(super) rounds: u32,
    /// The last round that counted.
    pub(super) last_epoch: u64,
    pub(super) score: i64,
    pub(super) service: Option<u32>,
    pub(super) metrics: Means,
    /// The share of rounds whose metrics leave out a task.
    gaps: f64,
}

impl Averages {
    fn add(&mut self, epoch: u64, round: &Measured) {
        self.last_epoch = epoch;
        self.rounds = self.rounds.saturating_add(1);
        let window = self.rounds.min(RECENT_ROUNDS);
        let difference = round.score - self.score;
        let step = difference / i64::from(window);
        // Rounding would stop the average short, and equal miners would never share a rank.
        self.score += if step == 0 { difference.signum() } else { step };
        self.gaps += (f64::from(!round.is_complete) - self.gaps) / f64::from(window);
        // The mean of only the easy tasks must not count, unless there is no other.
        if round.is_complete || (self.metrics.is_empty() && !round.metrics.is_empty()) {
            self.metrics.add_round(&round.metrics, RECENT_ROUNDS);
        }
        self.service = round.service.map(|factor| (factor * 1e6).round() as u32);
    }

    pub(super) fn has_gaps(&self) -> bool {
        self.gaps > GAPS_MAX
    }
}

/// The averages on one version of a track's task.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct TrackAverages {
    pub(super) task: String,
    /// The first round that is known to have that task.
    first_epoch: u64,
    pub(super) miners: BTreeMap<u16, Averages>,
}

/// What a validator may tell anyone: no round in it is newer than its published weights.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct LiveReports {
    /// The last certified epoch that has been applied.
    pub(super) epoch: u64,
    /// Averages without a round since then are not of the present, so no card has them.
    pub(super) oldest_epoch: u64,
    /// The id of the private test data.
    pub(super) data: Option<String>,
    pub(super) tracks: BTreeMap<u8, TrackAverages>,
}

/// Identifies the params of a track, which include the package's digest.
pub(super) fn task_id(track: TrackState<'_>) -> String {
    let params = track.params().as_ref().map_or_default(params_json);
    hex::encode(&blake3::hash(params.to_string().as_bytes()).as_bytes()[..4])
}

impl LiveReports {
    /// Follows `state`, and adds the rounds up to the last published weights of `me`. `data` is
    /// as from `Packages::test_data_id`. Returns whether there is something new to save.
    pub(super) fn update(
        &mut self,
        state: &State,
        me: &Hotkey,
        rounds: &RoundLog,
        data: Option<String>,
    ) -> bool {
        let rules = state.hyperparameters();
        let pause = rules
            .activity_cutoff
            .max(RECENT_ROUNDS.into())
            .saturating_add(rules.weights_rate_limit);
        self.epoch = state.epoch().get();
        self.oldest_epoch = self.epoch.saturating_sub(pause);
        if let Some(id) = data.filter(|id| id != self.data.as_deref().unwrap_or_default()) {
            self.data = (!id.is_empty()).then_some(id);
            self.tracks.clear();
        }
        self.drop_outdated(state);

        let Some(own) = state.uid_of(me).and_then(|uid| state.participant(uid)) else {
            return false;
        };
        let published = take_measured(rounds, own.last_update);
        for (epoch, miner, round) in &published {
            if let Some(uid) = state.uid_of(miner) {
                self.add(state, uid, epoch.get(), round);
            }
        }
        !published.is_empty()
    }

    /// Scores on different tasks, or of a uid's different owners, must not be averaged.
    fn drop_outdated(&mut self, state: &State) {
        let mut before = std::mem::take(&mut self.tracks);
        for track in TrackState::active(state) {
            let task = task_id(track);
            let mut own = match before.remove(&track.id.0) {
                Some(known) if known.task == task => known,
                Some(_) => {
                    TrackAverages { task, first_epoch: self.epoch + 1, miners: BTreeMap::new() }
                }
                None => TrackAverages { task, ..TrackAverages::default() },
            };

            own.miners.retain(|uid, averages| {
                let uid = Uid::new(*uid);
                track.contains(uid) && state.scored_since(uid).get() == averages.since
            });
            self.tracks.insert(track.id.0, own);
        }
    }

    fn add(&mut self, state: &State, uid: Uid, epoch: u64, round: &Measured) {
        let since = state.scored_since(uid).get();
        let Some(track) = self.tracks.get_mut(&TrackState::of_miner(state, uid).id.0) else {
            return;
        };

        // The rounds in which a new miner installs its model say nothing about that model.
        let has_started = round.has_answered || track.miners.contains_key(&uid.get());
        if has_started && epoch > since && epoch >= track.first_epoch {
            let new = || Averages { since, ..Averages::default() };
            track.miners.entry(uid.get()).or_insert_with(new).add(epoch, round);
        }
    }
}

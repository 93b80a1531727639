//! The figures behind the leaderboard (`docs/spec/leaderboard.md`). None of them affects pay.
//!
//! A validator keeps reports on a competition's [`entries`] or on [`live`] miners. Any node collects
//! them in a [`survey`] and takes their [`medians`]. Validators add the best to the [`history`],
//! which they send in their [`card`] with the live miners. This module bypasses the driver.

pub(crate) mod card;
mod cards;
pub(crate) mod details;
pub(crate) mod entries;
mod file;
mod history;
mod live;
pub mod median;
mod medians;
mod own_scores;
mod ruined;
mod survey;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_api::present_best;
use ganglion_api::rounds::RoundScore;
use ganglion_base::lock;
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_p2p::Handle as Network;
use ganglion_package::blocking;
use ganglion_types::{Hotkey, proto};

use self::history::{Curve, POINT_EPOCHS};
use self::live::LiveReports;
use self::own_scores::OwnScores;
use self::survey::Survey;
use crate::competition::submissions::Submissions;
use crate::package::Packages;
use crate::rounds::report::own_medians;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::reports";
/// The window of moving averages, in rounds.
const RECENT_ROUNDS: u32 = 16;
/// In a subnet's first span, validators try to record a point every so many epochs.
const FIRST_POINT_EPOCHS: u64 = 4;
/// Maximum delay between the end of an epoch and the survey for a point.
const POINT_DELAY_MAX: Duration = Duration::from_secs(30);

const LIVE_FILE: &str = "miners.json";
const HISTORY_FILE: &str = "history.json";
const OWN_FILE: &str = "own-scores.json";

/// A node's reports, and those that it has collected. Clones share the same state.
#[derive(Clone, Debug)]
pub struct Reports(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    me: Hotkey,
    view: View,
    network: Network,
    /// Present in a competition.
    submissions: Option<Submissions>,
    dir: PathBuf,
    live: Mutex<LiveReports>,
    /// Each track's curve, by its position.
    history: Mutex<BTreeMap<u8, Curve>>,
    own_scores: OwnScores,
    survey: Mutex<Survey>,
    /// Held from a change of the history until it is saved, so that no older copy is written last.
    saving: Mutex<()>,
}

impl Reports {
    pub(crate) fn open(
        data_dir: &Path,
        view: View,
        network: Network,
        submissions: Option<Submissions>,
    ) -> Self {
        let dir = data_dir.join("reports");
        Self(Arc::new(Shared {
            me: network.local_hotkey(),
            view,
            network,
            submissions,
            live: Mutex::new(file::load(&dir.join(LIVE_FILE))),
            history: Mutex::new(file::load(&dir.join(HISTORY_FILE))),
            own_scores: OwnScores::open(dir.join(OWN_FILE)),
            survey: Mutex::default(),
            saving: Mutex::default(),
            dir,
        }))
    }

    /// Keeps a validator's averages and history current, for as long as the node runs.
    pub(crate) async fn follow_ledger(self, packages: Option<Packages>) {
        let averages = async {
            let mut certified = self.0.view.certified();
            while certified.changed().await.is_ok() {
                if let Some(state) = self.state_to_report() {
                    let this = self.clone();
                    let data = packages.as_ref().and_then(Packages::test_data_id);
                    blocking(move || this.update_averages(&state, data)).await;
                }
            }
        };
        futures::future::join(averages, self.keep_history()).await;
    }

    /// Returns the state if this node is in the committee, scores, and is not syncing.
    fn state_to_report(&self) -> Option<Arc<State>> {
        let (state, is_behind) = self.0.view.read(|now| (now.state.clone(), now.behind.is_some()));
        let own = state.participant(state.uid_of(&self.0.me)?)?;
        let has_scores = !state.hyperparameters().extensions.external_weights;
        (own.is_member() && has_scores && !is_behind).then_some(state)
    }

    /// Blocks on disk I/O.
    fn update_averages(&self, state: &State, data: Option<String>) {
        let mut live = lock(&self.0.live);
        if live.update(state, &self.0.me, self.0.view.rounds(), data) {
            let copy = live.clone();
            drop(live);
            file::save(&self.0.dir.join(LIVE_FILE), &copy);
        }
    }

    async fn keep_history(&self) {
        let mut certified = self.0.view.certified();
        let mut last = certified.borrow().get();
        while certified.changed().await.is_ok() {
            let Some(state) = self.state_to_report() else { continue };
            let epoch = state.epoch().get();
            let is_first = epoch < POINT_EPOCHS && self.lacks_a_curve(&state);
            let every = if is_first { FIRST_POINT_EPOCHS } else { POINT_EPOCHS };
            if epoch / every == last / every {
                continue;
            }

            last = epoch;
            // Let the others certify the epoch, and the next round's tasks go out first.
            let pause = (Duration::from_millis(state.timing().epoch_ms) / 4).min(POINT_DELAY_MAX);
            tokio::time::sleep(pause.mul_f64(0.5 + fastrand::f64() / 2.0)).await;
            self.record_points().await;
        }
    }

    fn lacks_a_curve(&self, state: &State) -> bool {
        let history = lock(&self.0.history);
        TrackState::active(state).any(|track| !history.contains_key(&track.id.0))
    }

    async fn record_points(&self) {
        let reported = self.surveyed().await;
        let state = self.0.view.state();
        self.change_history(move |history| {
            for track in TrackState::active(&state) {
                if let Some(point) = present_best(&state, track, &reported) {
                    history.entry(track.id.0).or_default().record(point);
                }
            }
        })
        .await;
    }

    /// Applies `change`, and writes the file if that had an effect.
    async fn change_history(&self, change: impl FnOnce(&mut BTreeMap<u8, Curve>) + Send + 'static) {
        let this = self.clone();
        blocking(move || {
            let _saving = lock(&this.0.saving);
            let mut history = lock(&this.0.history);
            let before = history.clone();
            change(&mut history);
            history.retain(|_, curve| !curve.0.is_empty());

            if *history != before {
                let copy = history.clone();
                drop(history);
                lock(&this.0.survey).invalidate();
                file::save(&this.0.dir.join(HISTORY_FILE), &copy);
            }
        })
        .await;
    }

    /// Answers any peer's request for this node's card.
    pub(crate) fn answer(&self, asked: &proto::CardRequest) -> proto::CardResponse {
        let mut response = proto::CardResponse::default();
        let Ok(track) = u8::try_from(asked.track) else { return response };

        let live = lock(&self.0.live);
        let history = lock(&self.0.history);
        let points = history.get(&track).map_or(&[][..], |curve| curve.since(asked.history_from));
        if let Some(own) = live.tracks.get(&track) {
            response.card = card::encode(&live, own, points);
        }
        response
    }

    /// Stores the scores that validators have lately reported to this miner.
    pub(crate) async fn keep_own_scores(&self) {
        let scores = own_medians(&self.0.view);
        if !scores.is_empty() {
            let this = self.clone();
            blocking(move || this.0.own_scores.add(&scores)).await;
        }
    }
}

impl Reports {
    /// Returns this miner's stored scores, oldest first.
    pub fn own_scores(&self) -> Vec<RoundScore> {
        self.0.own_scores.all()
    }
}

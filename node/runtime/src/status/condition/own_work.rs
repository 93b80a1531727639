//! Decides in which cuts this node's own work counted, or none was due.

use ganglion_api::condition::Scoring;
use ganglion_consensus::ledger::State;
use ganglion_subnet::Freshness;
use ganglion_types::{Epoch, Hotkey, Item, ItemId};

use super::scoring::{idle_epochs, is_half_stopped, scorer, work_since};
use crate::rounds::report::own_scores::is_scored;
use crate::status::outcomes::{Work, record};
use crate::status::view::View;

/// Follows the cuts for this node's lists, weights and scores.
#[derive(Debug, Default)]
pub(super) struct OwnWork {
    /// The inclusion list that this node published last. A cut names its lists only by their ids.
    pub(super) list: Option<ItemId>,
    /// The last epoch whose cut had new scores of any validator.
    last_scores: Epoch,
}

impl OwnWork {
    /// Reads the items of the cut that produced `state`.
    pub(super) fn executed(&mut self, view: &View, me: &Hotkey, state: &State, items: &[Item]) {
        let scorers: Vec<_> = items.iter().filter_map(|item| scorer(item, state)).collect();
        if !scorers.is_empty() {
            self.last_scores = state.epoch();
        }

        let has_scored = state.uid_of(me).is_some_and(|uid| scorers.contains(&uid));
        let has_renewed = items.iter().any(|item| renews_in_competition(item, state, me));

        // If other validators get answers, the fault is this node's. If none does, it is the miners'.
        let quiet_epochs = state.epoch().get().saturating_sub(self.last_scores.get());
        let are_miners_gone = quiet_epochs > state.hyperparameters().weights_rate_limit
            && view.rounds().is_last_unanswered();

        let is_playing = has_renewed || view.rounds().is_last_continued();
        if has_scored || is_playing || are_miners_gone || work_since(state).is_none() {
            record(view, Work::Weights, state, me);
        }
    }

    /// Reads the lists of the cut that produced `state`.
    pub(super) fn certified(&self, view: &View, me: &Hotkey, state: &State, lists: &[ItemId]) {
        if self.list.is_some_and(|own| lists.contains(&own)) {
            record(view, Work::List, state, me);
        }
    }
}

/// Records whether validators score this miner, as of the view's last cut.
pub(super) fn check_scores(view: &View, me: &Hotkey, state: &State, scoring: Option<&Scoring>) {
    if is_scored(view, scoring.is_some_and(is_half_stopped)) {
        record(view, Work::Answers, state, me);
    }
}

/// A competition's round may take any number of epochs. Its validator renews its weights meanwhile,
/// and flags them as expired only if its own failures are the cause.
fn renews_in_competition(item: &Item, state: &State, me: &Hotkey) -> bool {
    let is_own_renewal = |(signer, _, freshness)| signer == *me && freshness == Freshness::Repeated;
    is_competition(state) && Freshness::of(item, state).is_some_and(is_own_renewal)
}

fn is_competition(state: &State) -> bool {
    state.hyperparameters().extensions.competition.is_some()
}

/// Returns for how many epochs a working validator may publish no weights.
pub(crate) fn scoring_limit_epochs(state: &State) -> u64 {
    let renewal = if is_competition(state) { state.hyperparameters().activity_cutoff } else { 0 };
    idle_epochs(state).max(renewal)
}

//! Finds the validators that have stopped scoring (`docs/operating/subnet-health.md`).
//!
//! Only certified cuts and task batches are read, so a lean miner knows as much as a validator.

pub(super) mod by_track;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ganglion_api::condition::{Presence, Scoring};
use ganglion_api::types::Amount;
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_subnet::{Freshness, evaluations_expire};
use ganglion_types::{Body, Epoch, Hotkey, Item, Uid};

use super::LISTED_MAX;
use crate::status::notices::Level;

/// Bounds on the epochs without new scores after which a validator has stopped. Between them
/// `activity_cutoff` applies, so that it is told by the time it loses pay.
const IDLE_EPOCHS: (u64, u64) = (3, 6);

/// The last sign that a committee member scores.
#[derive(Clone, Copy, Debug)]
struct LastScores {
    /// No later cut has new scores of the member.
    epoch: Epoch,
    /// Whether this node saw scores in that cut. If not, it only counts from there.
    is_seen: bool,
    /// The most epochs without scores that were normal since then. A cut shrinks a heat at once, while
    /// a slower member is still in a round that began with the whole crowd.
    idle_epochs: u64,
}

/// When each committee member last scored. Empty while there is nothing to score.
#[derive(Debug, Default)]
pub(super) struct ScoringTracker(BTreeMap<Uid, LastScores>);

impl ScoringTracker {
    /// Starts from what the ledger shows, so that a restart does not hide lapsed weights.
    pub(super) fn new(state: &State) -> Self {
        let Some(work) = work_since(state) else { return Self::default() };
        let members = state.participants().filter(|(_, participant)| participant.is_member());
        let last = members.map(|(uid, member)| {
            // Weights are revealed in the cut after their epoch.
            let epoch = member.last_update.next().max(work);
            (uid, LastScores { epoch, is_seen: false, idle_epochs: idle_epochs(state) })
        });
        Self(last.collect())
    }

    /// Records a cut with these items, which produced `state`.
    pub(super) fn record(&mut self, state: &State, items: &[Item]) {
        if work_since(state).is_none() {
            return self.0.clear();
        }
        self.record_scorers(state, &items.iter().filter_map(|item| scorer(item, state)).collect());
    }

    /// Records whose new scores were in the cut that produced `state`.
    fn record_scorers(&mut self, state: &State, scorers: &BTreeSet<Uid>) {
        let members = state.participants().filter(|(_, participant)| participant.is_member());
        let idle_epochs = idle_epochs(state);
        let last = members.map(|(uid, _)| {
            let now =
                LastScores { epoch: state.epoch(), is_seen: scorers.contains(&uid), idle_epochs };
            let last = if now.is_seen { now } else { self.0.get(&uid).copied().unwrap_or(now) };
            let before = if state.has_heats() { last.idle_epochs } else { 0 };
            (uid, LastScores { idle_epochs: idle_epochs.max(before), ..last })
        });
        self.0 = last.collect();
    }

    /// Records that a validator's scorer works, but judges later. It neither scores nor has stopped.
    pub(super) fn defer(&mut self, state: &State, validator: &Hotkey) {
        if let Some(last) = state.uid_of(validator).and_then(|uid| self.0.get_mut(&uid)) {
            *last = LastScores { epoch: state.epoch(), is_seen: false, ..*last };
        }
    }

    /// Returns who scores and who has stopped; `None` if there is nothing to score.
    pub(super) fn scoring(&self, state: &State) -> Option<Scoring> {
        let stake = |uid| state.participant(uid).map_or(0, |member| member.stake.get());
        let mut members: Vec<_> = self.0.iter().collect();
        members.sort_by_key(|(uid, _)| Reverse(stake(**uid)));

        let mut scoring =
            Scoring { total_rao: Amount(state.committee_stake().get()), ..Scoring::default() };
        for (uid, last) in members {
            if state.epoch().get().saturating_sub(last.epoch.get()) >= last.idle_epochs {
                scoring.stopped_rao.0 += stake(*uid);
                scoring.stopped_uids.push(uid.get());
            } else if last.is_seen {
                scoring.scoring_rao.0 += stake(*uid);
                scoring.scoring_uids.push(uid.get());
            }
        }
        (!self.0.is_empty()).then_some(scoring)
    }
}

/// Returns the epoch in which the oldest miner or contestant arrived, if there is one.
pub(super) fn work_since(state: &State) -> Option<Epoch> {
    if state.hyperparameters().extensions.competition.is_some() {
        let entries = state.contestants().into_iter();
        let entries = entries.filter_map(|uid| state.submissions().get(&uid));
        return entries.map(|entry| entry.starts.unwrap_or(entry.submitted_at)).min();
    }
    let miners = TrackState::active(state).flat_map(TrackState::miners);
    miners.map(|uid| state.scored_since(uid)).min()
}

pub(super) fn idle_epochs(state: &State) -> u64 {
    let rules = state.hyperparameters();
    // A subnet's own program sets weights at its own pace.
    let most = if rules.extensions.external_weights { u64::MAX } else { IDLE_EPOCHS.1 };
    let waiting = rules.weights_rate_limit.saturating_sub(1);
    let epochs = match rules.extensions.competition {
        // Each contestant can add two epochs to every round, and publishing takes two more.
        Some(_) => most.max(2 * state.contestants().len() as u64 + 2),
        None => rules.activity_cutoff.clamp(IDLE_EPOCHS.0, most),
    };
    epochs.saturating_add(waiting)
}

/// Returns the signer of `item` if it has new scores, and does not just repeat or withdraw weights.
pub(super) fn scorer(item: &Item, state: &State) -> Option<Uid> {
    let (signer, _, freshness) = Freshness::of(item, state)?;
    let uid = state.uid_behind(&signer)?;
    let counts = match item.body() {
        // A withdrawal need not be flagged. Low scores can leave no weights.
        Body::Weights(_) => state.has_weights(uid) || state.filters_scores(),
        Body::WeightReveal(_) => true,
        _ => false,
    };
    (counts && freshness == Freshness::Scored).then_some(uid)
}

/// Returns whether so much stake has stopped scoring that pay no longer follows work.
pub(super) const fn is_half_stopped(scoring: &Scoring) -> bool {
    scoring.stopped_rao.0 >= scoring.total_rao.0.div_ceil(2)
}

/// Returns the notice `not_scoring`. It is never a problem, which would make `doctor` fail.
pub(super) fn notice(
    state: &State,
    me: &Hotkey,
    scoring: &Scoring,
    presence: Option<&Presence>,
) -> Option<(Level, String)> {
    let stopped = &scoring.stopped_uids;
    let is_own = state.uid_of(me).is_some_and(|uid| stopped.contains(&uid.get()));
    let is_half = is_half_stopped(scoring);
    let is_online = |uid: &u16| {
        presence.is_some_and(|presence| presence.missing.iter().all(|gone| gone.uid != *uid))
    };
    // A minority that is offline is already reported as missing.
    if !is_own && !is_half && !stopped.iter().any(is_online) {
        return None;
    }

    let rules = state.hyperparameters();
    let headline = if is_half { "The subnet is not scoring. " } else { "" };
    let percent = u128::from(scoring.stopped_rao.0) * 100 / u128::from(scoring.total_rao.0.max(1));
    let mut sentences = vec![format!(
        "{headline}Validators with {percent} % of the stake have published no new scores for {} \
         epochs or more: {}.",
        idle_epochs(state),
        names(state, stopped)
    )];
    if rules.extensions.leader_rule().is_some() {
        sentences.push("The leader can change only while over half of the stake scores.".into());
    } else if is_half {
        sentences.push("Until over half of the stake scores, pay does not follow work.".into());
    }
    if is_own {
        let own =
            "This validator is one of them. Stale scores earn nothing while most stake scores.";
        sentences.push(own.into());
        if evaluations_expire(state) {
            sentences.push(format!(
                "While entries wait, it also forfeits its dividends once its own failures have cost \
                 more than {} epochs.",
                rules.activity_cutoff
            ));
        }
    }
    let who = if is_own { "To find the cause," } else { "Ask their operators to" };
    let remedy = if rules.extensions.external_weights {
        "check the program that sets the weights"
    } else {
        "run `ganglion rounds`, which shows whether the scorer or the miners fail"
    };
    sentences.push(format!("{who} {remedy}."));
    if is_half {
        sentences.extend(super::revisions::way_back(state));
    }
    Some((if is_half || is_own { Level::Warning } else { Level::Info }, sentences.join(" ")))
}

fn names(state: &State, uids: &[u16]) -> String {
    let name =
        |uid: &u16| Some(format!("uid {uid} ({})", state.participant(Uid::new(*uid))?.hotkey));
    let named = uids.iter().take(LISTED_MAX).filter_map(name).collect::<Vec<_>>().join(", ");
    match uids.len().saturating_sub(LISTED_MAX) {
        0 => named,
        more => format!("{named} and {more} more"),
    }
}

#[cfg(test)]
mod tests;

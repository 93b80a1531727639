//! Chooses the estimator that fits a subnet's rules.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{HeatTerms, State, TrackState};
use ganglion_types::Uid;

use super::rules::TrialRules;
use super::{Estimate, Period, heat, queue, text};
use crate::states::Outlook;

/// Estimates the verdict of each entry of `track` that is queued or on trial.
pub(crate) fn estimates(state: &State, track: TrackState<'_>) -> BTreeMap<Uid, Estimate> {
    match HeatTerms::of(&state.hyperparameters().extensions) {
        Some(terms) => heat::estimates(track, terms, |_| true),
        None => queue::in_queue_order(state, track).collect(),
    }
}

/// Estimates the verdict on the entry of `uid`, if it is queued or on trial. This projects its
/// rivals' trials too, so call it on a thread that may block.
#[must_use]
pub fn entry_estimate(state: &State, uid: Uid) -> Option<Estimate> {
    state.submissions().get(&uid).filter(|row| row.status.is_pending())?;
    let track = TrackState::of_miner(state, uid);
    match HeatTerms::of(&state.hyperparameters().extensions) {
        Some(terms) => heat::estimates(track, terms, |other| other == uid).remove(&uid),
        None => queue::in_queue_order(state, track).find(|(other, _)| *other == uid).map(|it| it.1),
    }
}

/// Returns a function that gives the most epochs until the trial of a queued entry, from the number
/// of entries that were recorded before it.
pub(crate) fn longest_wait(track: TrackState<'_>) -> impl Fn(usize) -> u64 {
    let extensions = track.state.hyperparameters().extensions;
    let for_heat = HeatTerms::of(&extensions).map(|terms| heat::longest_wait(track, &terms));
    move |ahead| match (for_heat, &extensions.competition) {
        (None, Some(table)) => queue::longest_wait(track.state, track, table, ahead),
        _ => for_heat.unwrap_or(0),
    }
}

/// Estimates when a live miner that has been ahead for `streak` epochs takes the lead.
pub(crate) fn of_streak(state: &State, streak: u16, lead_ppm: Option<i32>) -> Estimate {
    let rules = TrialRules::in_force(state);
    let left = Period::new(rules.hold().saturating_sub(streak).max(1).into(), rules.epoch_ms);
    Estimate {
        outlook: Outlook::Ahead,
        start: None,
        latest_start: None,
        text: text::streak(lead_ppm, &left),
        earliest: left.clone(),
        likely: left,
        latest: None,
        heat: None,
    }
}

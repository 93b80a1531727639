//! Metrics for burned pay, the leader rule and tracks.
//!
//! The gauges must be absent while there is no leader or challenger, so they bypass the recorder,
//! which cannot remove a series.

use ganglion_api::track_result;
use ganglion_consensus::ledger::{EpochResult, State, SubmissionStatus, TrackState};
use ganglion_types::Hotkey;
use metrics::counter;

use super::text::Text;
use super::{float, float64};

/// Updates the payout counters for an epoch. They first appear in an epoch with a burn or the
/// leader rule.
pub(super) fn count(result: &EpochResult, state: &State) {
    let outcome = result.header.extensions;
    if state.hyperparameters().extensions.active_payout().is_some() || !outcome.burned_pay.is_zero()
    {
        counter!("ganglion_payout_burned_rao_total").increment(outcome.burned_pay.get());
    }
    if let Some(standings) = outcome.standings {
        let mut tracks = outcome.track_results().filter_map(|track| track.standings);
        let counted = standings.counted || tracks.any(|track| track.counted);
        counter!("ganglion_payout_uncounted_epochs_total").increment((!counted).into());
    }
}

/// Writes the leader rule's gauges. `result` is the last epoch's result, if the node has it in
/// memory.
pub(super) fn write(text: &mut Text, state: &State, result: Option<&EpochResult>, me: &Hotkey) {
    let extensions = state.hyperparameters().extensions;
    let Some(rules) = extensions.leader_rule() else { return };

    let fraction = |millionths: f64| millionths / 1e6;
    let leader = state.leader();
    let age = leader.map(|reign| state.next_epoch().get().saturating_sub(reign.since.get()));
    let challenger = result.and_then(|result| result.header.extensions.standings?.challenger);
    let lead = match challenger {
        Some(challenger) if leader.is_some() => Some(fraction(challenger.lead.into())),
        _ => None,
    };

    let own = state.uid_of(me);
    let own_epochs = own.and_then(|uid| {
        let trial = state.submissions().get(&uid);
        match trial.filter(|submission| submission.status == SubmissionStatus::OnTrial) {
            Some(submission) => Some(submission.epochs),
            None => Some(TrackState::of_miner(state, uid).streaks().get(&uid)?.epochs),
        }
    });

    for (name, value) in [
        ("ganglion_payout_leader_uid", state.leader_uid().map(|uid| uid.get().into())),
        ("ganglion_payout_leader_epochs", age.map(float64)),
        ("ganglion_payout_margin_ratio", leader.map(|_| fraction(state.margin().into()))),
        ("ganglion_payout_hold_epochs", Some(rules.hold.into())),
        (
            "ganglion_payout_challenger_uid",
            challenger.map(|challenger| challenger.uid.get().into()),
        ),
        ("ganglion_payout_challenger_lead", lead),
        (
            "ganglion_payout_challenger_epochs",
            challenger.map(|challenger| float64(challenger.epochs)),
        ),
        (
            "ganglion_payout_queue_length",
            extensions.competition.map(|_| float(state.queue().len())),
        ),
        (
            "ganglion_payout_own_leading",
            own.map(|uid| (TrackState::of_miner(state, uid).leader_uid() == Some(uid)).into()),
        ),
        ("ganglion_payout_own_challenge_epochs", own_epochs.map(f64::from)),
    ] {
        if let Some(value) = value {
            text.sample(name, "", value);
        }
    }
}

/// Writes the gauges of the tracks that are not retired.
pub(super) fn write_tracks(text: &mut Text, state: &State, result: Option<&EpochResult>) {
    let mut family = |metric, value: &dyn Fn(TrackState<'_>) -> Option<f64>| {
        for track in TrackState::active(state) {
            if let Some(name) = track.name()
                && let Some(value) = value(track)
            {
                text.sample(metric, &format!("track=\"{name}\""), value);
            }
        }
    };
    family("ganglion_track_share", &|track| Some(f64::from(track.share()) / 1e6));
    family("ganglion_track_paid_ratio", &|track| paid_ratio(result?, track));
    family("ganglion_track_miners", &|track| Some(float(track.miners().count())));
    family("ganglion_track_leader_uid", &|track| Some(track.leader_uid()?.get().into()));
}

fn paid_ratio(result: &EpochResult, track: TrackState<'_>) -> Option<f64> {
    let header = &result.header.extensions;
    let paid = header.track_results().map(|track| track.paid.get());
    let total = paid.fold(header.burned_pay.get(), u64::saturating_add);
    Some(float64(track_result(result, track)?.paid.get()) / float64(total.max(1)))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use ganglion_types::{Manifest, PayoutRules};

    use super::*;
    use crate::fixture::{close, genesis};
    use crate::metrics::builder;

    #[test]
    fn payout_counters_appear_only_with_payout_rules() {
        let recorder = builder().unwrap().build_recorder();
        let record = |state: &State| {
            let closed = close(state, Vec::new());
            metrics::with_local_recorder(&recorder, || count(&closed.result, &closed.state));
            recorder.handle().render()
        };
        let plain = genesis(true);
        assert_eq!(record(&plain), "");
        let mut manifest = Manifest::clone(plain.manifest());
        manifest.hyperparameters.extensions.payout = Some(PayoutRules::LEADER);
        let text = record(&State::genesis(Arc::new(manifest)).unwrap());
        assert!(text.contains("ganglion_payout_uncounted_epochs_total 1\n"), "{text}");
        assert!(text.contains("ganglion_payout_burned_rao_total 500000000"), "{text}");
    }
}

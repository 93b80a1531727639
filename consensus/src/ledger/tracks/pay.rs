//! Divides weights and pay among the tracks (`docs/spec/tracks.md`, "Weights" and "Pay").

use ganglion_types::weights::max_upscale;
use ganglion_types::{Uid, inject};

use super::super::contest::{self, Evaluations, Standings, TOTAL_INCENTIVE};
use super::super::epoch::{Share, run_yuma};
use super::super::marking::relative::relative_weights;
use super::super::split::split;
use super::super::state::State;
use super::TrackState;
use crate::yuma::{SparseRow, YumaError};

/// Converts the averages of one track's miners, in billionths, to their weights within that track.
/// `limit` is `max_weights_limit`.
#[must_use]
pub fn weights_in_track(
    averages: impl Iterator<Item = (u16, u64)> + Clone,
    least_score: u32,
    score_power: u32,
    limit: u16,
) -> Vec<(u16, u16)> {
    let least = u64::from(least_score).saturating_mul(1_000);
    inject!(Bug::TrackLeastScoreIgnored, least = 0);
    relative_weights(averages.filter(|(_, average)| *average >= least), score_power, limit)
}

/// Converts averages, in billionths, to a vector in which each track has its share of the weight.
#[must_use]
pub fn track_weights(
    state: &State,
    averages: impl Iterator<Item = (u16, u64)> + Clone,
) -> Vec<(u16, u16)> {
    join_tracks(state, |track| weigh(track, averages.clone()))
}

/// Like [`track_weights`], but a track for which there are no averages keeps the weights that
/// `validator` has. Tracks finish their rounds in different epochs, and a vector that lacked one
/// would cost its validator that track's dividends.
pub(in crate::ledger) fn renewed_track_weights(
    state: &State,
    validator: Uid,
    averages: impl Iterator<Item = (u16, u64)> + Clone,
) -> Vec<(u16, u16)> {
    join_tracks(state, |track| {
        let is_scored = averages.clone().any(|(uid, _)| track.contains(Uid::new(uid)));
        inject!(Bug::UnlistedTrackUnweighed, is_scored = true);
        if is_scored {
            return weigh(track, averages.clone());
        }
        let stored = state.weights(validator).iter().copied();
        stored.filter(|(uid, _)| track.contains(Uid::new(*uid))).collect()
    })
}

fn weigh(
    track: TrackState<'_>,
    averages: impl Iterator<Item = (u16, u64)> + Clone,
) -> Vec<(u16, u16)> {
    let own = averages.filter(|(uid, _)| track.contains(Uid::new(*uid)));
    weights_in_track(own, track.least_score(), track.state.manifest.task.score_power, u16::MAX)
}

/// Scales the weights within each track to that track's share.
fn join_tracks(
    state: &State,
    weights_of: impl Fn(TrackState<'_>) -> Vec<(u16, u16)>,
) -> Vec<(u16, u16)> {
    let mut row = Vec::new();
    for track in TrackState::active(state) {
        let weights = weights_of(track);
        let values: Vec<u64> = weights.iter().map(|(_, weight)| (*weight).into()).collect();
        let parts = split(u64::from(track.share()).saturating_mul(1 << 20), &values);
        row.extend(weights.into_iter().map(|(uid, _)| uid).zip(parts));
    }
    row.sort_unstable();

    // Rounding to 0 would let the best miner of a large track end the pay of a crowded small one.
    max_upscale(&row).into_iter().map(|(uid, weight)| (uid, weight.max(1))).collect()
}

/// Updates each track's leader, and replaces the mining claims in `shares`. Returns the claim that
/// is burned, and the standings of each active track.
pub(in crate::ledger) fn divide(
    state: &mut State,
    shares: &mut [Share],
    evaluations: &Evaluations,
) -> Result<(u64, Vec<Option<Standings>>), YumaError> {
    let sizes: Vec<u64> = TrackState::active(state).map(|track| track.share().into()).collect();
    inject!(Bug::TrackSharesIgnored, sizes = vec![1; sizes.len()]);
    for share in shares.iter_mut() {
        share.mining = 0;
    }

    let mut burned = 0_u64;
    let mut standings = Vec::new();
    for (track, part) in state.active_track_ids().into_iter().zip(split(TOTAL_INCENTIVE, &sizes)) {
        // The incentives of the whole matrix will not do. Miners of another track can change the
        // scale of honest vectors, and so let a minority choose this track's median.
        let output = run_yuma(state, 0, Some(state.track(track)))?;
        standings.push(contest::advance(state, track, &output.consensus, evaluations));

        let mut own = shares.to_vec();
        for share in &mut own {
            let incentive = output.raw_incentive.get(share.uid.index());
            share.mining = incentive.map_or(0, |raw| raw.unsigned_abs());
        }
        let unclaimed = contest::redistribute(state.track(track), &mut own, &output.consensus);

        let claims: Vec<u64> = own.iter().map(|share| share.mining).chain([unclaimed]).collect();
        let mut claims = split(part, &claims);
        burned = burned.saturating_add(claims.pop().unwrap_or(0));
        for (share, claim) in shares.iter_mut().zip(claims) {
            share.mining = share.mining.saturating_add(claim);
        }
    }
    inject!(Bug::TrackShareNotBurned, burned = 0);
    Ok((burned, standings))
}

impl TrackState<'_> {
    /// This track's columns of the weight matrix.
    pub(in crate::ledger) fn columns(self) -> Vec<SparseRow> {
        let mut rows = self.state.weights.clone();
        for row in &mut rows {
            row.retain(|(uid, _)| self.contains(Uid::new(*uid)));
        }
        rows
    }
}

//! `GET /v1/metagraph`.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Json;
use axum::extract::State;
use ganglion_api::competition::DisplayName;
use ganglion_api::types::{Amount, Metagraph, MetagraphRow};
use ganglion_api::{MinerTrack, TrackOutcome};
use ganglion_consensus::ledger::{EpochResult, Participant, State as Ledger, TrackState};
use ganglion_runtime::history::epochs;
use ganglion_runtime::status::own_track::merit;
use ganglion_runtime::status::view::Snapshot;
use ganglion_types::{Epoch, Uid};

use crate::{ApiError, App, Shared};

/// All participants with their results from the last epoch.
#[utoipa::path(
    get, path = "/metagraph", operation_id = "metagraph", tag = "subnet",
    responses((status = 200, description = "One entry per uid, in ascending order.", body = Metagraph))
)]
pub(crate) async fn get(State(app): Shared) -> Result<Json<Metagraph>, ApiError> {
    app.read(|app| {
        let now = app.now();
        let result = last_result(app, &now)?;
        let (epoch, cut) = now.head();
        let uids = now.state.participants().map(|(uid, _)| uid);
        Ok(Json(Metagraph {
            epoch: epoch.get(),
            cut: cut.to_hex(),
            rows: rows(&now.state, &result, |_| true),
            payout: result.header.extensions.into(),
            links: super::links::linked_uids(&now.state),
            names: uids.filter_map(|uid| DisplayName::of(&now.state, uid)).collect(),
            tracks: TrackOutcome::all(&result.header.extensions),
            miner_tracks: miner_tracks(&now.state).collect(),
        }))
    })
    .await
}

/// Returns the last epoch's result, which is empty at genesis. Fails with 503 right after loading a
/// snapshot, which contains no result.
pub(crate) fn last_result(app: &App, now: &Snapshot) -> Result<Arc<EpochResult>, ApiError> {
    let epoch = now.state.epoch();
    match &now.result {
        Some(result) if result.header.epoch == epoch => Ok(Arc::clone(result)),
        _ if epoch == Epoch::GENESIS => Ok(Arc::default()),
        _ => epochs::result(&app.reader()?, epoch)?.map(Arc::new).ok_or_else(|| {
            ApiError::busy(format!(
                "the rewards of epoch {epoch} are unknown, because this node has just started \
                 from its snapshot; try again when the node has the next epoch"
            ))
        }),
    }
}

/// Returns the metagraph rows of the participants that satisfy `wanted`.
pub(crate) fn rows(
    state: &Ledger,
    result: &EpochResult,
    wanted: impl Fn(&Participant) -> bool,
) -> Vec<MetagraphRow> {
    let ranks = ranks(state, result);
    let mut rows = Vec::new();
    for (uid, member) in state.participants().filter(|(_, member)| wanted(member)) {
        // If the uid has changed hands, the result's row is its former holder's.
        let figures = result.row(uid).filter(|row| row.hotkey == member.hotkey);
        rows.push(MetagraphRow {
            uid: uid.get(),
            hotkey: member.hotkey.to_string(),
            coldkey: member.coldkey.to_string(),
            role: member.role.into(),
            stake_rao: Amount(member.stake.get()),
            delegated_rao: Amount(state.delegated(uid).get()),
            take: member.take,
            permit: member.permit,
            active: is_active(state, member),
            consensus: figures.map_or(0, |row| row.consensus),
            incentive: figures.map_or(0, |row| row.incentive),
            dividends: figures.map_or(0, |row| row.dividends),
            validator_trust: figures.map_or(0, |row| row.validator_trust),
            paid_rao: Amount(figures.map_or(0, |row| row.paid.get())),
            paid_delegators_rao: Amount(figures.map_or(0, |row| row.delegated.get())),
            rank: ranks.get(&uid).copied(),
            last_update: member.last_update.get(),
            registered_at: member.registered_at.get(),
            immune_until: immune_until(state, member).get(),
            nonce: member.nonce,
            marking: figures.and_then(|row| row.marking).map(Into::into),
        });
    }
    rows
}

/// Ranks each miner within its track. Equal miners share a rank.
fn ranks(state: &Ledger, result: &EpochResult) -> BTreeMap<Uid, u16> {
    let mut ranks = BTreeMap::new();
    for track in TrackState::active(state) {
        let mut miners: Vec<_> =
            track.miners().map(|uid| (merit(state, result, uid), uid)).collect();
        miners.sort_unstable_by(|a, b| b.cmp(a));
        for (own, uid) in &miners {
            let better = miners.partition_point(|(other, _)| other > own);
            ranks.insert(*uid, u16::try_from(better + 1).unwrap_or(u16::MAX));
        }
    }
    ranks
}

fn miner_tracks(state: &Ledger) -> impl Iterator<Item = MinerTrack> {
    state.participants().filter_map(|(uid, _)| {
        let track = TrackState::of_miner(state, uid);
        let name = track.name()?;
        track.contains(uid).then(|| MinerTrack { uid: uid.get(), track: name.into() })
    })
}

/// Returns the first epoch after a participant's immunity period.
pub(crate) fn immune_until(state: &Ledger, member: &Participant) -> Epoch {
    let period = state.hyperparameters().immunity_period;
    Epoch::new(member.registered_at.get().saturating_add(period))
}

/// Returns whether a participant set weights within Yuma's activity cutoff, as of the last epoch.
fn is_active(state: &Ledger, member: &Participant) -> bool {
    let cutoff = state.hyperparameters().activity_cutoff;
    member.last_update.get().saturating_add(cutoff) >= state.epoch().get()
}

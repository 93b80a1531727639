//! `GET /v1/shares`.

use axum::Json;
use axum::extract::State;
use ganglion_api::shares::{MinerShare, Shares, SharesRegistry};
use ganglion_api::track_result;
use ganglion_consensus::ledger::{EpochResult, ResultRow, State as Ledger, TrackState, split};
use ganglion_runtime::earnings::payments::Payments;
use ganglion_runtime::status::view::Snapshot;
use ganglion_types::extensions::MILLION;

use super::metagraph::last_result;
use crate::{ApiError, Shared};

const BILLION: u64 = 1_000_000_000;

/// How the last certified epoch divided the miners' emission, after the leader rule and the burn.
#[utoipa::path(
    get, path = "/shares", operation_id = "shares", tag = "subnet",
    responses((status = 200, description = "The vector that a publisher sets on a chain.", body = Shares))
)]
pub(crate) async fn get(State(app): Shared) -> Result<Json<Shares>, ApiError> {
    app.read(|app| {
        let now = app.now();
        refuse_if_forked(&now)?;
        let result = last_result(app, &now)?;
        Ok(Json(shares(&now.state, &result)))
    })
    .await
}

/// Fails if the node has seen a fork: payments must not rely on one of two conflicting histories.
pub(super) fn refuse_if_forked(now: &Snapshot) -> Result<(), ApiError> {
    if !now.forks.is_empty() {
        return Err(ApiError::unavailable(
            "the node is frozen, because an epoch has two certified cuts",
        ));
    }
    Ok(())
}

fn shares(state: &Ledger, result: &EpochResult) -> Shares {
    let mut all = Shares {
        subnet: state.subnet().to_hex(),
        cut: state.head().to_hex(),
        epoch: state.epoch().get(),
        time_ms: state.chain().time,
        epoch_ms: state.timing().epoch_ms,
        burn_uid: state.hyperparameters().extensions.burn_uid().map(|uid| uid.get()),
        registry: state.manifest().registry.map(|source| SharesRegistry {
            genesis: source.genesis.to_hex(),
            netuid: source.netuid,
            height: state.external().map(|external| external.point.height),
        }),
        ..Shares::default()
    };
    let payments = Payments::of_result(result);
    let paid = result.rows.iter().map(|row| payments.for_mining(row)).collect();
    let burned = result.header.extensions.burned_pay.get();
    (all.shares, all.burned_ppb) = divide(state, &result.rows, paid, burned);

    let header = &result.header.extensions;
    (all.incentives, all.incentives_burned_ppb) = match header.track_results().next() {
        None => by_incentive(state, &result.rows),
        Some(_) if result.rows.iter().all(|row| row.incentive == 0) => (Vec::new(), 0),
        Some(_) if header.standings.is_none() => (all.shares.clone(), all.burned_ppb),
        Some(_) => by_track(state, result),
    };
    all
}

fn by_incentive(state: &Ledger, rows: &[ResultRow]) -> (Vec<MinerShare>, u64) {
    let extensions = &state.hyperparameters().extensions;
    let kept = MILLION.saturating_sub(extensions.payout.map_or(0, |rules| rules.burn));
    let amounts = rows.iter().map(|row| {
        let is_burned = extensions.burn_uid() == Some(row.uid);
        if is_burned { 0 } else { u64::from(row.incentive) * u64::from(kept) }
    });
    let amounts: Vec<u64> = amounts.collect();
    let total: u64 = rows.iter().map(|row| u64::from(row.incentive) * u64::from(MILLION)).sum();
    let burned = total - amounts.iter().sum::<u64>();
    divide(state, rows, amounts, burned)
}

/// Divides each track's share by incentive. A miner that has just switched gets nothing, because
/// its incentive is from another track.
fn by_track(state: &Ledger, result: &EpochResult) -> (Vec<MinerShare>, u64) {
    let burn = state.hyperparameters().extensions.payout.map_or(0, |rules| rules.burn);
    let mut amounts = vec![0; result.rows.len()];
    let mut total = 0;
    for track in TrackState::all(state) {
        let Some(share) = track_result(result, track).map(|own| u64::from(own.share)) else {
            continue;
        };
        total += share * u64::from(MILLION);

        let incentives = result.rows.iter().map(|row| {
            let is_own = track.contains(row.uid) && state.scored_since(row.uid) < state.epoch();
            if is_own { row.incentive.into() } else { 0 }
        });
        let parts =
            split(share * u64::from(MILLION.saturating_sub(burn)), &incentives.collect::<Vec<_>>());
        amounts.iter_mut().zip(parts).for_each(|(amount, part)| *amount += part);
    }

    let burned = total - amounts.iter().sum::<u64>();
    divide(state, &result.rows, amounts, burned)
}

/// Scales one amount for each row, and the burned amount, to billionths.
fn divide(
    state: &Ledger,
    rows: &[ResultRow],
    mut amounts: Vec<u64>,
    burned: u64,
) -> (Vec<MinerShare>, u64) {
    amounts.push(burned);
    let mut parts = split(BILLION, &amounts);
    let burned_ppb = parts.pop().unwrap_or(0);
    let linked = state.linked_hotkeys();
    let mut shares = Vec::new();
    for (row, part) in rows.iter().zip(parts).filter(|(_, part)| *part > 0) {
        // The cut's own operations may have linked or replaced the key that the row names.
        let uid = state.uid_behind(&state.acting_key(&row.hotkey));
        let current =
            uid.and_then(|uid| linked.get(&uid).or(Some(&state.participant(uid)?.hotkey)));
        let share = MinerShare {
            uid: row.uid.get(),
            share_ppb: part,
            hotkey: current.unwrap_or(&row.hotkey).to_string(),
        };
        shares.push(share);
    }
    (shares, burned_ppb)
}

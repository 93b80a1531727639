//! `GET /v1/tracks`.

use axum::Json;
use axum::extract::State;
use ganglion_api::condition::Scoring;
use ganglion_api::types::Amount;
use ganglion_api::{TrackRow, TracksReport, track_result};
use ganglion_consensus::ledger::{EpochResult, TrackState};
use ganglion_types::Uid;

use super::metagraph::last_result;
use crate::{ApiError, Shared};

/// All tracks with their shares, params, miners, pay and leaders.
#[utoipa::path(
    get, path = "/tracks", operation_id = "tracks", tag = "subnet",
    responses((status = 200, description = "The list is empty without tracks.", body = TracksReport))
)]
pub(crate) async fn get(State(app): Shared) -> Result<Json<TracksReport>, ApiError> {
    app.read(|app| {
        let now = app.now();
        // A node that joins needs the table before it has any result.
        let result = last_result(app, &now).ok();
        let mut scoring = app.context.view.condition().track_scoring;
        let rows = TrackState::all(&now.state)
            .filter_map(|track| row(track, result.as_deref(), scoring.remove(&track.id)));
        Ok(Json(TracksReport { epoch: now.state.epoch().get(), tracks: rows.collect() }))
    })
    .await
}

fn row(
    track: TrackState<'_>,
    result: Option<&EpochResult>,
    scoring: Option<Scoring>,
) -> Option<TrackRow> {
    let paid = result.map(|result| track_result(result, track).map_or(0, |own| own.paid.get()));
    Some(TrackRow {
        rule: track.track()?.into(),
        uids: track.miners().map(Uid::get).collect(),
        paid_rao: paid.map(Amount),
        leader_uid: track.leader_uid().map(Uid::get),
        lacks_majority: track.is_active() && track.lacks_majority(),
        scoring,
    })
}

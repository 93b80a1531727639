//! `GET /v1/competition`.

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use ganglion_api::competition::Leaderboard;
use ganglion_consensus::ledger::TrackState;
use serde::Deserialize;
use utoipa::IntoParams;

use super::metagraph::last_result;
use crate::{ApiError, Shared};

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct BoardQuery {
    /// A track's name; by default the first that is not retired.
    track: Option<String>,
}

/// The miners' scores, the best score over time, the payout rule, the leader, its challengers and the queue of submissions.
#[utoipa::path(
    get, path = "/competition", operation_id = "competition", tag = "subnet",
    params(BoardQuery),
    responses((status = 200, description = "The leaderboard; every subnet has one.", body = Leaderboard))
)]
pub(crate) async fn get(
    State(app): Shared,
    query: Result<Query<BoardQuery>, QueryRejection>,
) -> Result<Json<Leaderboard>, ApiError> {
    let Query(query) = query?;
    let reported = app.reported().await;
    app.read(move |app| {
        let now = app.now();
        let default = TrackState::default_of(&now.state);
        let track = query.track.map_or(Some(default), |name| TrackState::named(&now.state, &name));
        let track = track.ok_or_else(|| app.absent("the subnet has no such track"))?;

        let result = last_result(app, &now)?;
        let mut board = Leaderboard::new(&now.state, track, &result, &reported);
        board.hosts_leader = app.context.submissions.as_ref().is_some_and(|store| {
            store.hosts_leader() && store.hosted_track().or(default.name()) == track.name()
        });
        Ok(Json(board))
    })
    .await
}

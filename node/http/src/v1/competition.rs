//! `GET /v1/competition`.

use axum::Json;
use axum::extract::State;
use ganglion_api::competition::Leaderboard;

use super::metagraph::last_result;
use super::submissions::reported;
use crate::{ApiError, Shared};

/// The payout rule in force, the leader, its challengers, their scores and the queue of submissions.
#[utoipa::path(
    get, path = "/competition", operation_id = "competition", tag = "subnet",
    responses((status = 200, description = "The leaderboard; every subnet has one.", body = Leaderboard))
)]
pub(crate) async fn get(State(app): Shared) -> Result<Json<Leaderboard>, ApiError> {
    let reported = reported(&app).await;
    app.read(move |app| {
        let now = app.now();
        let result = last_result(app, &now)?;
        let mut board = Leaderboard::with_reports(&now.state, &result, &reported);
        board.hosts_leader =
            app.submission_store.as_ref().is_some_and(|store| store.hosts_leader());
        Ok(Json(board))
    })
    .await
}

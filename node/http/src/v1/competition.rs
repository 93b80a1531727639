//! `GET /v1/competition`.

use axum::Json;
use axum::extract::State;
use ganglion_api::competition::Leaderboard;

use super::metagraph::last_result;
use crate::{ApiError, Shared};

/// The payout rule in force, the leader, its challengers and the queue of submissions.
#[utoipa::path(
    get, path = "/competition", operation_id = "competition", tag = "subnet",
    responses((status = 200, description = "The leaderboard; every subnet has one.", body = Leaderboard))
)]
pub(crate) async fn get(State(app): Shared) -> Result<Json<Leaderboard>, ApiError> {
    app.read(|app| {
        let now = app.now();
        let result = last_result(app, &now)?;
        Ok(Json(Leaderboard::new(&now.state, &result)))
    })
    .await
}

//! `GET /v1/scores`.

use axum::Json;
use axum::extract::State;
use axum::http::HeaderMap;
use ganglion_api::types::Score;
use ganglion_runtime::rounds::report::revealed_epochs;

use crate::{Shared, token};

/// Fixed-point scales: the last round's score is in millionths, and the average in billionths.
const LAST_SCALE: f64 = 1e6;
const AVERAGE_SCALE: f64 = 1e9;

/// This validator's miner scores; empty on other nodes. Without the token, they end at the last
/// revealed epoch.
#[utoipa::path(
    get, path = "/scores", operation_id = "scores", tag = "node",
    responses((
        status = 200,
        description = "One entry for each miner that was scored.",
        body = Vec<Score>
    ))
)]
#[allow(clippy::cast_precision_loss, reason = "scores are at most 10^9")]
pub(crate) async fn get(State(app): Shared, headers: HeaderMap) -> Json<Vec<Score>> {
    let view = &app.context.view;
    let scores = match token::allowed(&app, &headers) {
        Ok(()) => app.now().scores,
        Err(_) => view.rounds().averages(revealed_epochs(view)),
    };
    let rows = scores.iter().map(|(hotkey, score)| {
        let last = score.last as f64 / LAST_SCALE;
        let average = score.average as f64 / AVERAGE_SCALE;
        Score { hotkey: hotkey.to_string(), tasks: score.tasks, last, average }
    });
    Json(rows.collect())
}

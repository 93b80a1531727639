//! `GET /v1/rounds`.

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use axum::http::HeaderMap;
use ganglion_api::rounds::Rounds;
use ganglion_runtime::rounds::report::{ROUNDS_MAX, current_problem, zero_problem};
use serde::Deserialize;
use utoipa::IntoParams;

use crate::{ApiError, Shared, privacy};

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct RoundsQuery {
    /// Maximum number of rounds; the node keeps 32.
    #[param(minimum = 1)]
    limit: Option<usize>,
}

/// This node's recent task rounds, their scores, and problems that lowered its score. Without the
/// token, a validator's scores of an epoch are null until it is revealed.
#[utoipa::path(
    get, path = "/rounds", operation_id = "rounds", tag = "node",
    params(RoundsQuery),
    responses((status = 200, description = "The rounds, newest first.", body = Rounds))
)]
pub(crate) async fn get(
    State(app): Shared,
    headers: HeaderMap,
    query: Result<Query<RoundsQuery>, QueryRejection>,
) -> Result<Json<Rounds>, ApiError> {
    let limit = query?.limit.unwrap_or(ROUNDS_MAX);
    if limit == 0 {
        return Err(ApiError::bad_request("`limit` must be at least 1"));
    }
    let view = &app.context.view;
    let peers = app.context.network.peers().iter().filter(|peer| peer.connected).count();
    let problem = current_problem(view, peers).map(|(cause, message)| cause.with(message));
    let mut response = Rounds {
        problem: problem.or_else(|| zero_problem(view)),
        rounds: view.rounds().reports(limit),
        latest_scores: view.rounds().latest_scores(),
        score_history: app.context.reports.iter().flat_map(|source| source.own_scores()).collect(),
    };
    if privacy::hides_worker_texts(&app, &headers) {
        privacy::redact_rounds(&mut response);
    }
    privacy::hide_unrevealed_scores(&app, &headers, &mut response);
    Ok(Json(response))
}

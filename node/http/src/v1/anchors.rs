//! `/v1/anchors`.

use axum::Json;
use axum::extract::{Path, Query, State};
use ganglion_api::types::{AnchorEntry, AnchorFound, AnchorStatus, WitnessSeen};
use ganglion_runtime::anchors::{Anchors, Order, WitnessLogs};
use ganglion_types::{Epoch, Hotkey, hex};
use serde::Deserialize;
use utoipa::IntoParams;

use crate::{ApiError, App, Shared};

/// Maximum number of witness log entries in one response.
const PAGE: usize = 100;

fn anchors(app: &App) -> Result<Anchors, ApiError> {
    let none =
        || ApiError::not_found("anchoring is disabled on this node; see the `anchor` setting");
    app.context.anchors.clone().ok_or_else(none)
}

/// Anchoring status: progress, pending anchors and problems.
#[utoipa::path(
    get, path = "/anchors", operation_id = "anchors", tag = "anchors",
    responses((
        status = 200,
        description = "Chain, publisher, completed and pending anchors, and problems.",
        body = AnchorStatus
    ))
)]
pub(crate) async fn get(State(app): Shared) -> Result<Json<AnchorStatus>, ApiError> {
    Ok(Json(anchors(&app)?.status()))
}

/// Retries all pending anchoring work now.
#[utoipa::path(
    post, path = "/anchors/retry", operation_id = "retry_anchors", tag = "anchors",
    request_body(content = Option<Value>, description = "Not needed, and ignored."),
    responses((
        status = 200,
        description = "Anchoring status after the retry was queued.",
        body = AnchorStatus
    )),
    security(("token" = []))
)]
pub(crate) async fn retry(State(app): Shared) -> Result<Json<AnchorStatus>, ApiError> {
    let anchors = anchors(&app)?;
    if !anchors.order(Order::Retry) {
        return Err(ApiError::busy("too many anchor requests are queued; try again in a moment"));
    }
    Ok(Json(anchors.status()))
}

/// Finds on-chain anchors from any publisher that cover an epoch.
#[utoipa::path(
    get, path = "/anchors/find/{epoch}", operation_id = "find_anchors", tag = "anchors",
    params(("epoch" = u64, Path, description = "An epoch, 0 for genesis.")),
    responses((
        status = 200,
        description = "The anchors found, each compared with this node's history.",
        body = Vec<AnchorFound>
    ))
)]
pub(crate) async fn find(
    State(app): Shared,
    Path(epoch): Path<u64>,
) -> Result<Json<Vec<AnchorFound>>, ApiError> {
    let anchors = anchors(&app)?;
    let epoch = Epoch::new(epoch);
    let found = anchors.find(epoch).await;
    let found = found.map_err(|error| ApiError::unavailable(error.to_string()))?;
    let seen = found.iter().map(|judged| {
        let path = anchors.path(epoch, judged);
        AnchorFound::of(judged, path.as_ref())
    });
    Ok(Json(seen.collect()))
}

/// Selects a witness log and the first entry to return.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct EntriesQuery {
    /// Number of the first entry.
    #[serde(default)]
    from: u64,
    /// Hotkey of the witness; this node by default.
    witness: Option<String>,
}

/// Witness logs of other nodes that this node stores.
#[utoipa::path(
    get, path = "/anchors/witnesses", operation_id = "anchor_witnesses", tag = "anchors",
    responses((
        status = 200,
        description = "One entry for each node whose log is kept.",
        body = Vec<WitnessSeen>
    ))
)]
pub(crate) async fn witnesses(State(app): Shared) -> Result<Json<Vec<WitnessSeen>>, ApiError> {
    Ok(Json(anchors(&app)?.witness_logs().map_or_default(WitnessLogs::seen)))
}

/// Up to 100 entries of a witness log.
#[utoipa::path(
    get, path = "/anchors/entries", operation_id = "anchor_entries", tag = "anchors",
    params(EntriesQuery),
    responses((
        status = 200,
        description = "Entries in ascending order; empty if there are no more.",
        body = Vec<AnchorEntry>
    ))
)]
pub(crate) async fn entries(
    State(app): Shared,
    Query(from): Query<EntriesQuery>,
) -> Result<Json<Vec<AnchorEntry>>, ApiError> {
    let anchors = anchors(&app)?;
    let read = move |_: &App| {
        let entries = match (&from.witness, anchors.witness_logs()) {
            (None, _) => anchors.entries(from.from, PAGE).map(|(_, entries)| entries),
            (Some(witness), logs) => {
                let witness: Hotkey = witness.parse().map_err(|_| {
                    ApiError::bad_request(
                        "invalid witness: expected an SS58 address or 64 hex characters",
                    )
                })?;
                logs.map_or_else(|| Ok(Vec::new()), |logs| logs.entries(&witness, from.from, PAGE))
            }
        };
        entries.map_err(|error| ApiError::internal(&error))
    };
    let entries = app.read(read).await?;

    let seen = entries.iter().map(|entry| AnchorEntry {
        number: entry.number,
        time: entry.time,
        first: entry.payload.first().get(),
        last: entry.payload.last().get(),
        cut: entry.payload.last_cut().to_hex(),
        id: entry.id().to_hex(),
        hotkey: entry.hotkey.to_string(),
        bytes: hex(&entry.to_bytes()),
    });
    Ok(Json(seen.collect()))
}

//! `/v1/submissions`: a competition's submissions, their bytes, and validators' reports on them.

use std::sync::Arc;

use axum::Json;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, header};
use axum::response::IntoResponse;
use ganglion_api::estimate::entry_estimate;
use ganglion_api::submissions::{Holding, SubmissionDetail, SubmissionReports, SubmissionTerms};
use ganglion_api::{entry_scores, former_winners};
use ganglion_consensus::ledger::{
    Inadmissible, Refusal, State as Ledger, Submission, SubmissionStatus, TrackState,
};
use ganglion_runtime::competition::submissions::Submissions;
use ganglion_types::{Digest, Uid};

use super::history::find;
use crate::{ApiError, App, Shared, privacy};

pub(super) const BINARY: &str = "application/octet-stream";

type Participant = Result<Path<String>, PathRejection>;

fn no_competition() -> ApiError {
    ApiError::rule_violation(&Inadmissible::Extension(Refusal::NoCompetition))
}

pub(super) fn terms_of(state: &Ledger) -> Result<SubmissionTerms, ApiError> {
    SubmissionTerms::of(state).ok_or_else(no_competition)
}

pub(super) fn store(app: &App) -> Result<&Submissions, ApiError> {
    terms_of(&app.context.view.state())?;
    app.context
        .submissions
        .as_ref()
        .ok_or_else(|| ApiError::unavailable("the node is still joining the subnet"))
}

fn row_of(app: &App, state: &Ledger, id: &str) -> Result<(Uid, Submission), ApiError> {
    terms_of(state)?;
    if let Some(commitment) = Digest::from_hex(id) {
        let rows = state.submissions().iter().map(|(uid, row)| (*uid, row.clone()));
        // Only winners are found, because anybody can repeat a commitment in a new record.
        let won = rows.filter(|(_, row)| {
            matches!(row.status, SubmissionStatus::Leading | SubmissionStatus::Replaced)
        });
        if let Some((uid, row)) =
            won.chain(former_winners(state)).find(|(_, row)| row.commitment == commitment)
        {
            return Ok((uid, row));
        }
    }
    let led = match id.strip_prefix("leader:") {
        Some(name) => Some(
            TrackState::named(state, name).ok_or_else(|| app.absent("there is no such track"))?,
        ),
        None => (id == "leader").then(|| TrackState::default_of(state)),
    };
    let uid = match led {
        Some(track) => track.leader_uid().ok_or_else(|| app.absent("there is no leader yet"))?,
        None => find(app, state, id)?.0,
    };
    let row = state.submissions().get(&uid);
    let row = row.ok_or_else(|| app.absent(&format!("uid {uid} has no submission")))?;
    Ok((uid, row.clone()))
}

/// Looks up a submission and describes it. Its estimate is too much work for an async thread.
async fn detail_of(app: &Arc<App>, id: String) -> Result<(SubmissionDetail, Submission), ApiError> {
    app.read(move |app| {
        let state = app.context.view.state();
        let (uid, row) = row_of(app, &state, &id)?;
        let mut detail = SubmissionDetail::of(&state, uid, &row);
        // A former winner has no place, even if its uid has another entry in the queue by now.
        detail.estimate = detail.place.and_then(|_| entry_estimate(&state, uid));
        Ok((detail, row))
    })
    .await
}

/// Looks up a submission, and checks that the caller may read its content.
fn readable(app: &App, headers: &HeaderMap, id: &str) -> Result<Submission, ApiError> {
    let (_, row) = row_of(app, &app.context.view.state(), id)?;
    privacy::check(app, headers, &row).map(|()| row)
}

async fn with_reported(
    app: &App,
    mut detail: SubmissionDetail,
    row: &Submission,
) -> SubmissionDetail {
    if row.epochs > 0 {
        detail.scores = entry_scores(Uid::new(detail.uid), row, &*app.reported().await);
    }
    detail
}

fn binary(bytes: Option<Vec<u8>>) -> Result<impl IntoResponse, ApiError> {
    let absent = || ApiError::not_found("this node does not hold that part of the submission");
    Ok(([(header::CONTENT_TYPE, BINARY)], bytes.ok_or_else(absent)?))
}

/// The size limit and the proof of work that a new submission must meet.
#[utoipa::path(
    get, path = "/submissions", operation_id = "submission_terms", tag = "competition",
    responses((status = 200, description = "The terms for the next cut.", body = SubmissionTerms))
)]
pub(crate) async fn terms(State(app): Shared) -> Result<Json<SubmissionTerms>, ApiError> {
    terms_of(&app.context.view.state()).map(Json)
}

/// A miner's latest submission, with its place in the queue or its verdict.
#[utoipa::path(
    get, path = "/submissions/{participant}", operation_id = "submission", tag = "competition",
    params(("participant" = String, Path, description = "A uid, a hotkey, `leader[:TRACK]` or a winner's commitment.")),
    responses((status = 200, description = "The submission.", body = SubmissionDetail))
)]
pub(crate) async fn get(
    State(app): Shared,
    id: Participant,
) -> Result<Json<SubmissionDetail>, ApiError> {
    let (detail, row) = detail_of(&app, id?.0).await?;
    Ok(Json(with_reported(&app, detail, &row).await))
}

/// Asks each validator how much of a submission it holds, and how it scored.
#[utoipa::path(
    get, path = "/submissions/{participant}/reports", operation_id = "submission_reports",
    tag = "competition",
    params(("participant" = String, Path, description = "A uid, a hotkey, `leader[:TRACK]` or a winner's commitment.")),
    responses((status = 200, description = "The reports.", body = SubmissionReports))
)]
pub(crate) async fn reports(
    State(app): Shared,
    headers: HeaderMap,
    id: Participant,
) -> Result<Json<SubmissionReports>, ApiError> {
    let (detail, row) = detail_of(&app, id?.0).await?;
    let store = store(&app)?;
    let (detail, validators) =
        futures::future::join(with_reported(&app, detail, &row), store.reports(&row)).await;
    let mut reports = SubmissionReports::new(detail, store.holding(&row), validators);
    if privacy::check(&app, &headers, &row).is_err() {
        privacy::redact_reports(&mut reports);
    }
    Ok(Json(reports))
}

/// Makes this node fetch a submission and keep it for ten minutes. Repeat it to see the progress.
#[utoipa::path(
    post, path = "/submissions/{participant}/fetch", operation_id = "fetch_submission",
    tag = "competition", security(("token" = [])),
    params(("participant" = String, Path, description = "A uid, a hotkey, `leader[:TRACK]` or a winner's commitment.")),
    responses((status = 200, description = "How much the node holds.", body = Holding))
)]
pub(crate) async fn fetch(
    State(app): Shared,
    headers: HeaderMap,
    id: Participant,
) -> Result<Json<Holding>, ApiError> {
    let row = readable(&app, &headers, &id?.0)?;
    let store = store(&app)?;
    store.demand(&row);
    Ok(Json(store.holding(&row)))
}

/// The index of a submission that this node holds: its size and the hashes of its parts.
#[utoipa::path(
    get, path = "/submissions/{participant}/index", operation_id = "submission_index",
    tag = "competition",
    params(("participant" = String, Path, description = "A uid, a hotkey, `leader[:TRACK]` or a winner's commitment.")),
    responses((
        status = 200, description = "See docs/spec/submissions.md.",
        body = String, content_type = "application/octet-stream"
    ))
)]
pub(crate) async fn index(
    State(app): Shared,
    headers: HeaderMap,
    id: Participant,
) -> Result<impl IntoResponse, ApiError> {
    binary(store(&app)?.index(&readable(&app, &headers, &id?.0)?))
}

/// One part of a submission that this node holds. In order, the parts form a tar archive.
#[utoipa::path(
    get, path = "/submissions/{participant}/parts/{part}", operation_id = "submission_part",
    tag = "competition",
    params(
        ("participant" = String, Path, description = "A uid, a hotkey, `leader[:TRACK]` or a winner's commitment."),
        ("part" = u32, Path, maximum = 4_294_967_295u32, description = "The part's number, from 0.")
    ),
    responses((
        status = 200, description = "At most 512 KiB.",
        body = String, content_type = "application/octet-stream"
    ))
)]
pub(crate) async fn part(
    State(app): Shared,
    headers: HeaderMap,
    path: Result<Path<(String, u32)>, PathRejection>,
) -> Result<impl IntoResponse, ApiError> {
    let Path((id, number)) = path?;
    let row = readable(&app, &headers, &id)?;
    binary(store(&app)?.part(&row, number).await)
}

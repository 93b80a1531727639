//! `POST /v1/uploads` and its parts: a miner hands a submission to its own node.

use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode, header};
use ganglion_api::submissions::Holding;
use ganglion_consensus::ledger::{Inadmissible, Refusal};
use ganglion_runtime::competition::submissions::UploadError;
use ganglion_types::Digest;
use ganglion_types::submission::{INDEX_BYTES_MAX, PART_BYTES, SubmissionIndex};

use super::submissions::{BINARY, store, terms_of};
use crate::guard::too_large;
use crate::{ApiError, Shared};

/// Begins or resumes an upload, in the name of this node's hotkey. Nobody can fetch it before its
/// record is certified.
#[utoipa::path(
    post, path = "/uploads", operation_id = "begin_upload", tag = "competition",
    security(("token" = [])),
    request_body(
        content = String, content_type = "application/octet-stream",
        description = "The index of the packed submission; see docs/spec/submissions.md."
    ),
    responses((status = 200, description = "Its commitment, and where to resume.", body = Holding))
)]
pub(crate) async fn begin(
    State(app): Shared,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<Holding>, ApiError> {
    let bytes = read_binary(&headers, body, INDEX_BYTES_MAX).await?;
    let max = terms_of(&app.context.view.state())?.max_bytes;
    let index = SubmissionIndex::from_bytes(&bytes)
        .map_err(|error| ApiError::bad_request(format!("invalid index: {error}")))?;
    if index.size() > max {
        let refusal = Refusal::SubmissionSize { size: index.size(), max };
        return Err(ApiError::rule_violation(&Inadmissible::Extension(refusal)));
    }
    Ok(Json(store(&app)?.begin_upload(index).await?))
}

/// Stores the next part of an upload. Sending a part again changes nothing.
#[utoipa::path(
    post, path = "/uploads/{commitment}/parts/{part}", operation_id = "upload_part",
    tag = "competition", security(("token" = [])),
    params(
        (
            "commitment" = String, Path, pattern = "^(0x)?[0-9a-fA-F]{64}$",
            description = "From the response that began the upload."
        ),
        ("part" = u32, Path, maximum = 4_294_967_295u32, description = "The part's number, from 0.")
    ),
    request_body(
        content = String, content_type = "application/octet-stream",
        description = "512 KiB of the packed submission, or its rest."
    ),
    responses((status = 200, description = "How much the node holds now.", body = Holding))
)]
pub(crate) async fn part(
    State(app): Shared,
    path: Result<Path<(String, u32)>, PathRejection>,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<Holding>, ApiError> {
    let bytes = read_binary(&headers, body, PART_BYTES as usize).await?;
    let Path((commitment, number)) = path?;
    let commitment = Digest::from_hex(&commitment)
        .ok_or_else(|| ApiError::bad_request("invalid commitment: expected 64 hex digits"))?;
    Ok(Json(store(&app)?.upload_part(commitment, number, bytes.into()).await?))
}

/// Reads a binary body of at most `limit` bytes. Requiring its content type blocks cross-site
/// requests, as it does for JSON.
pub(super) async fn read_binary(
    headers: &HeaderMap,
    body: Body,
    limit: usize,
) -> Result<Bytes, ApiError> {
    if headers.get(header::CONTENT_TYPE).is_none_or(|kind| kind != BINARY) {
        let message = format!("send the bytes with the header `content-type: {BINARY}`");
        return Err(ApiError::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, message));
    }
    axum::body::to_bytes(body, limit).await.map_err(|_| too_large(limit))
}

impl From<UploadError> for ApiError {
    fn from(error: UploadError) -> Self {
        match error {
            UploadError::Unknown => Self::not_found("no upload with this commitment has begun"),
            UploadError::Part(message) => Self::bad_request(message),
            UploadError::Disk(message) => Self::new(StatusCode::INSUFFICIENT_STORAGE, message),
        }
    }
}

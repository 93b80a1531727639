//! `POST /v1/forks`.

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::HeaderMap;
use ganglion_api::types::ForkSeen;
use ganglion_runtime::proofs::{ForkError, ProofFile, fork};
use serde_json::value::RawValue;

use super::status::fork_seen;
use crate::guard::read_json;
use crate::{ApiError, BODY_BYTES_MAX, Shared};

/// Reports a fork, using a proof file from another node. If it contains a certified cut that
/// conflicts with this node's, the node stores both and freezes.
#[utoipa::path(
    post, path = "/forks", operation_id = "report_fork", tag = "operations",
    request_body = Value,
    responses((
        status = 200,
        description = "The node stores both cuts and freezes.",
        body = ForkSeen
    )),
    security(("token" = []))
)]
pub(crate) async fn report(
    State(app): Shared,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<ForkSeen>, ApiError> {
    let text: Box<RawValue> = read_json(&headers, body, BODY_BYTES_MAX).await?;
    let file = ProofFile::parse(text.get().as_bytes());
    let proof = file.map_err(|refusal| ApiError::bad_request(refusal.to_string()))?.proof;
    let found =
        app.audit(move |app| Ok(fork(&app.reader()?, app.now().state.manifest(), &proof)?)).await?;
    let seen = fork_seen(found.first.0.epoch, Some(&found));
    if !app.context.submit.forked(found) {
        return Err(ApiError::busy("the node is busy or stopping; try again"));
    }
    Ok(Json(seen))
}

impl From<ForkError> for ApiError {
    fn from(error: ForkError) -> Self {
        match error {
            ForkError::Store(error) => error.into(),
            error => Self::refused(error.to_string()),
        }
    }
}

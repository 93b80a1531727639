//! `GET /v1/epochs/N/proof/HOTKEY`.

use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::{Extension, Json};
use ganglion_base::diagnostics::{Diagnose as _, Fault};
use ganglion_services::proof::{BuildError, HeaderProof, ProofFile, build};
use ganglion_types::{Epoch, Hotkey};
use serde::Deserialize;
use serde_json::Value;
use utoipa::IntoParams;

use super::epochs::epoch_of;
use crate::access::Access;
use crate::{ApiError, Shared};

/// Maximum number of epochs that a proof for a public caller may span, since its size grows with
/// each.
const PUBLIC_EPOCHS_MAX: u64 = 1_024;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ProofQuery {
    /// Epoch of the checkpoint, 0 if not given.
    from: Option<u64>,
}

/// A reward proof starting at the checkpoint `from` (genesis by default).
#[utoipa::path(
    get, path = "/epochs/{epoch}/proof/{hotkey}", operation_id = "proof", tag = "epochs",
    params(
        ("epoch" = u64, Path, description = "An epoch, 0 for genesis."),
        ("hotkey" = String, Path, description = "SS58 address or 64 hexadecimal digits."),
        ProofQuery,
    ),
    responses((
        status = 200,
        description = "The proof, as `ganglion verify` reads it.",
        body = Value
    ))
)]
pub(crate) async fn get(
    State(app): Shared,
    Extension(access): Extension<Access>,
    path: Result<Path<(String, String)>, PathRejection>,
    from: Result<Query<ProofQuery>, QueryRejection>,
) -> Result<Json<Value>, ApiError> {
    let Path((epoch, hotkey)) = path?;
    let from = Epoch::new(from?.0.from.unwrap_or(0));
    let epoch = epoch_of(&epoch)?;
    if access.is_public() && epoch.get().saturating_sub(from.get()) > PUBLIC_EPOCHS_MAX {
        return Err(ApiError::forbidden(format!(
            "a public proof spans at most {PUBLIC_EPOCHS_MAX} epochs; use a later checkpoint"
        )));
    }
    let hotkey: Hotkey = hotkey.parse().map_err(|_| {
        ApiError::bad_request("invalid hotkey: expected an SS58 address or 64 hex characters")
    })?;
    app.audit(move |app| {
        let now = app.now();
        let reader = app.reader()?;
        let proof = build(&reader, now.state.manifest(), from, epoch, hotkey)?;
        let header = HeaderProof::build(&reader, epoch)?;
        Ok(Json(ProofFile::to_value_with(&proof, header.as_ref())))
    })
    .await
}

impl From<BuildError> for ApiError {
    fn from(error: BuildError) -> Self {
        match error.fault() {
            _ if error.is_gone() => Self::gone(error.to_string()),
            Fault::Input => Self::not_found(error.to_string()),
            _ => Self::internal(&error),
        }
    }
}

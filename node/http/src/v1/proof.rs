//! `GET /v1/epochs/N/proof/HOTKEY`.

use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::{Extension, Json};
use ganglion_api::ProofCut;
use ganglion_api::types::AnchorStatus;
use ganglion_base::diagnostics::{Code, Diagnose as _, Fault};
use ganglion_runtime::history::sources::RowsError;
use ganglion_runtime::proofs::{
    BackwardError, BuildError, HeaderProof, Payee, ProofFile, build, forward_remedy,
};
use ganglion_types::{Coldkey, Epoch, Hotkey};
use serde::Deserialize;
use serde_json::Value;
use utoipa::IntoParams;

use super::epochs::epoch_of;
use crate::access::Access;
use crate::{ApiError, App, Shared};

/// Maximum number of epochs that a proof for a public caller may span, since its size grows with
/// each.
const PUBLIC_EPOCHS_MAX: u64 = 1_024;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ProofQuery {
    /// Epoch of the checkpoint, 0 if not given.
    from: Option<u64>,
    /// Proves backwards from this cut instead: `latest`, `anchored` or an epoch. Needs rules 3
    /// or later.
    #[param(pattern = "^(latest|anchored|[0-9]+)$")]
    at: Option<String>,
    /// Proves a coldkey's pay in the epoch's era, backwards. The path then has the coldkey.
    era: Option<bool>,
}

/// A reward proof starting at the checkpoint `from` (genesis by default), or backwards from `at`.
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
    query: Result<Query<ProofQuery>, QueryRejection>,
) -> Result<Json<Value>, ApiError> {
    let Path((epoch, key)) = path?;
    let Query(query) = query?;
    let epoch = epoch_of(&epoch)?;
    let is_era = query.era == Some(true);
    let is_backward = is_era || query.at.is_some();
    let from = Epoch::new(query.from.unwrap_or(0));

    if is_backward && query.from.is_some() {
        return Err(ApiError::bad_request("from cannot be used with at or era"));
    }
    if !is_backward
        && access.is_public()
        && epoch.get().saturating_sub(from.get()) > PUBLIC_EPOCHS_MAX
    {
        let error = ApiError::forbidden(format!(
            "a public proof spans at most {PUBLIC_EPOCHS_MAX} epochs; use a later checkpoint"
        ));
        let remedy =
            forward_remedy(&BuildError::TooFar { epoch }, &app.context.view.state(), epoch);
        return Err(error.with_cause(remedy.unwrap_or(&Code::PROOF_TOO_FAR)));
    }

    let hotkey: Hotkey = key.parse().map_err(|_| {
        let kind = if is_era { "coldkey" } else { "hotkey" };
        ApiError::bad_request(format!(
            "invalid {kind}: expected an SS58 address or 64 hex characters"
        ))
    })?;
    if !is_backward {
        return app.audit_for(access, move |app| forward(app, from, epoch, hotkey)).await.map(Json);
    }

    let at = query.at.map_or(Ok(ProofCut::Latest), |text| text.parse());
    let at = at.map_err(|rule| ApiError::bad_request(format!("invalid at: {rule}")))?;
    let payee = if is_era {
        Payee::Coldkey(Coldkey::new(*hotkey.as_bytes()))
    } else {
        Payee::Hotkey(hotkey)
    };
    app.audit_for(access, move |app| backward(app, at, epoch, payee)).await.map(Json)
}

fn forward(app: &App, from: Epoch, epoch: Epoch, hotkey: Hotkey) -> Result<Value, ApiError> {
    let state = app.context.view.state();
    let reader = app.reader()?;
    let explain = |error: BuildError| match forward_remedy(&error, &state, epoch) {
        Some(remedy) => ApiError::from(error).with_cause(remedy),
        None => error.into(),
    };
    let proof = build(&reader, state.manifest(), from, epoch, hotkey).map_err(explain)?;
    Ok(ProofFile::to_value(&proof, HeaderProof::build(&reader, epoch)?.as_ref()))
}

fn backward(app: &App, at: ProofCut, epoch: Epoch, payee: Payee) -> Result<Value, ApiError> {
    let state = app.context.view.state();
    let reader = app.reader()?;
    let prove = |at| app.sources(&reader).prove(&state, epoch.get(), payee, at);
    let proof = match at {
        ProofCut::Latest => prove(state.epoch().get()),
        ProofCut::Epoch(at) => prove(at),
        ProofCut::Anchored => {
            let status = app.context.anchors.as_ref().map(|anchors| anchors.status());
            from_anchor(&status.unwrap_or_default(), prove).ok_or_else(|| {
                ApiError::not_found("this node knows no final anchor").with_cause(&Code::PROOF_CUT)
            })?
        }
    };
    Ok(proof?.to_value())
}

/// Proves from the node's own last anchor, because a verifier may refuse a stranger's, or else from
/// the last of all. The field `done` is of no use, since it also passes skipped epochs.
fn from_anchor<T, E>(
    status: &AnchorStatus,
    prove: impl Fn(u64) -> Result<T, E>,
) -> Option<Result<T, E>> {
    let newest = status.settled.iter().map(|anchor| anchor.last).max()?.min(status.certified);
    let own = status.settled.iter().filter(|anchor| anchor.by.is_none()).map(|anchor| anchor.last);
    let from_own = own.max().filter(|own| *own < newest).map(&prove).filter(Result::is_ok);
    Some(from_own.unwrap_or_else(|| prove(newest)))
}

impl From<RowsError> for ApiError {
    fn from(error: RowsError) -> Self {
        match error {
            RowsError::Missing(_) => {
                Self::gone(error.to_string()).with_cause(&Code::HISTORY_MISSING)
            }
            RowsError::Store(error) => error.into(),
        }
    }
}

impl From<BackwardError> for ApiError {
    fn from(error: BackwardError) -> Self {
        match (error.cause(), error) {
            (_, BackwardError::Rows(error)) => error.into(),
            (Some(cause), error) => Self::not_found(error.to_string()).with_cause(cause),
            (None, error) => Self::internal(&error),
        }
    }
}

impl From<BuildError> for ApiError {
    fn from(error: BuildError) -> Self {
        match error.fault() {
            _ if error.is_gone() => Self::gone(error.to_string()),
            Fault::Input => Self::not_found(error.to_string()).with_cause(&Code::EPOCH_NOT_HERE),
            _ => Self::internal(&error),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_nodes_own_anchor_is_preferred_only_if_it_proves_the_epoch() {
        let mut status = AnchorStatus { certified: 61, ..AnchorStatus::default() };
        for (last, by) in [(60, Some("0x01")), (52, None)] {
            let anchor = json!({
                "first": 1, "last": last, "cut": "", "state": "final", "transactions": 1, "by": by,
            });
            status.settled.push(serde_json::from_value(anchor).unwrap());
        }

        let cut = |epoch| from_anchor(&status, |at| if epoch <= at { Ok(at) } else { Err(at) });
        assert_eq!([50, 58, 61].map(cut), [Ok(52), Ok(60), Err(60)].map(Some));
    }
}

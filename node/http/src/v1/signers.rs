//! `GET /v1/epochs/N/signers`.

use std::collections::{BTreeMap, BTreeSet};

use axum::Json;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use ganglion_api::history::{Signer, Signers};
use ganglion_api::types::Amount;
use ganglion_consensus::certificate::Committee;
use ganglion_types::Epoch;

use super::epochs::{decided, epoch_of};
use crate::{ApiError, App, Shared, committees};

/// The committee of an epoch with its stake at that time, and the members that signed.
#[utoipa::path(
    get, path = "/epochs/{epoch}/signers", operation_id = "epoch_signers", tag = "epochs",
    params(("epoch" = u64, Path, description = "An epoch, 0 for genesis.")),
    responses((status = 200, description = "The committee and its quorum.", body = Signers))
)]
pub(crate) async fn get(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
) -> Result<Json<Signers>, ApiError> {
    let epoch = epoch_of(&path?.0)?;
    app.read(move |app| signers(app, epoch).map(Json)).await
}

fn signers(app: &App, epoch: Epoch) -> Result<Signers, ApiError> {
    let reader = app.reader()?;
    let decided = decided(&reader, &app.context.view.state(), epoch)?;
    let committee = committees::of_epoch(app, &reader, epoch)?;
    if committee.is_none() && epoch != Epoch::GENESIS {
        return Err(ApiError::gone(format!(
            "this node does not store the committee of epoch {epoch}"
        )));
    }
    let signatures = decided.certificate.iter().flat_map(|certificate| &certificate.signatures);
    let signed: BTreeSet<_> = signatures.map(|(signer, _)| signer).collect();
    let rows = decided.result.iter().flat_map(|result| &result.rows);
    let uids: BTreeMap<_, _> = rows.map(|row| (row.hotkey, row.uid)).collect();
    let members = committee.iter().flat_map(Committee::members).map(|member| Signer {
        hotkey: member.hotkey.to_string(),
        uid: uids.get(&member.hotkey).map(|uid| uid.get()),
        stake_rao: Amount(member.stake),
        signed: signed.contains(&member.hotkey),
    });
    let stake = |part: &dyn Fn(&Committee) -> u64| Amount(committee.as_ref().map_or(0, part));
    Ok(Signers {
        epoch: epoch.get(),
        total_rao: stake(&Committee::total_stake),
        quorum_rao: stake(&Committee::stake_to_certify),
        signed_rao: stake(&|committee| committee.stake_of_all(signed.iter().copied())),
        members: members.collect(),
    })
}

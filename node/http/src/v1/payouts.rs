//! `GET /v1/epochs/N/payouts`.

use axum::Json;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use ganglion_api::TrackOutcome;
use ganglion_api::history::Payouts;
use ganglion_api::types::Amount;
use ganglion_consensus::ledger::{EpochResult, ResultRow};
use ganglion_runtime::earnings::payments::{Payments, paid_to_owner};
use ganglion_types::Epoch;

use super::epochs::{decided, epoch_of};
use crate::{ApiError, Shared};

/// How an epoch's emission was divided between the owner, miners, validators and delegators.
#[utoipa::path(
    get, path = "/epochs/{epoch}/payouts", operation_id = "epoch_payouts", tag = "epochs",
    params(("epoch" = u64, Path, description = "An epoch, 0 for genesis.")),
    responses((status = 200, description = "The totals.", body = Payouts))
)]
pub(crate) async fn get(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
) -> Result<Json<Payouts>, ApiError> {
    let epoch = epoch_of(&path?.0)?;
    app.read(move |app| {
        let result = decided(&app.reader()?, &app.context.view.state(), epoch)?.take_result()?;
        Ok(Json(payouts(epoch, &result)))
    })
    .await
}

fn payouts(epoch: Epoch, result: &EpochResult) -> Payouts {
    let EpochResult { header, rows } = result;
    let sum = |part: &dyn Fn(&ResultRow) -> u64| {
        Amount(rows.iter().map(part).fold(0, u64::saturating_add))
    };
    let payments = Payments::of_result(result);
    let for_mining = |row: &ResultRow| payments.for_mining(row).min(paid_to_owner(row));
    Payouts {
        epoch: epoch.get(),
        budget_rao: Amount(header.budget.get()),
        emitted_rao: Amount(header.emitted.get()),
        owner_rao: Amount(header.owner_part.get()),
        miners_rao: sum(&for_mining),
        validators_rao: sum(&|row| paid_to_owner(row) - for_mining(row)),
        delegators_rao: sum(&|row| row.delegated.get()),
        burned_rao: Amount(header.burned.get()),
        slashed_rao: Amount(header.slashed.get()),
        payout: header.extensions.into(),
        tracks: TrackOutcome::all(&header.extensions),
    }
}

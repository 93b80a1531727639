//! `GET /v1/gateways`.

use axum::Json;
use axum::extract::State;
use ganglion_api::gateways::{GatewayRow, Gateways};
use ganglion_api::types::Amount;
use ganglion_consensus::ledger::Participant;
use ganglion_types::{Role, Uid};

use crate::Shared;

/// The validators whose calls miners serve, and the gateways that they have authorised.
#[utoipa::path(
    get, path = "/gateways", operation_id = "gateways", tag = "subnet",
    responses((status = 200, description = "One entry per validator.", body = Gateways))
)]
pub(crate) async fn get(State(app): Shared) -> Json<Gateways> {
    let state = app.context.view.state();
    let me = app.context.view.read(|now| now.hotkey);
    let callers = state.callers();
    let row = |(uid, member): (Uid, &Participant)| GatewayRow {
        uid: uid.get(),
        hotkey: member.hotkey.to_string(),
        stake_rao: Amount(member.stake.get()),
        qualifies: callers.as_ref().is_none_or(|all| all.get(&member.hotkey) == Some(&uid)),
        gateways: state.gateways(uid).iter().map(ToString::to_string).collect(),
    };
    let mut all = Gateways::default();
    all.epoch = state.epoch().get();
    all.least_stake_millionths = state.hyperparameters().extensions.least_stake;
    all.served = callers.as_ref().is_none_or(|all| all.contains_key(&me));
    let validators = state.participants().filter(|(_, member)| member.role == Role::Validator);
    all.validators = validators.map(row).collect();
    Json(all)
}

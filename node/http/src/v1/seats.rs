//! `GET /v1/seats`.

use axum::Json;
use axum::extract::State;
use ganglion_api::seats::{SeatRow, Seats};
use ganglion_api::types::Amount;
use ganglion_consensus::internal::unseats;
use ganglion_consensus::ledger::{Participant, State as Ledger};
use ganglion_types::{Epoch, Role, Uid};

use crate::Shared;

/// The validators with their heartbeats, admission and limit on entering stake.
#[utoipa::path(
    get, path = "/seats", operation_id = "seats", tag = "subnet",
    responses((status = 200, description = "One entry per validator.", body = Seats))
)]
pub(crate) async fn get(State(app): Shared) -> Json<Seats> {
    let state = app.context.view.state();
    let rules = state.hyperparameters().extensions.committee;
    let mut all = Seats::default();
    all.epoch = state.epoch().get();
    all.absence_epochs = rules.absence_epochs;
    all.approval = rules.approval;
    all.entry_limit = rules.entry_limit && !state.follows();
    all.committee_rao = Amount(state.committee_stake().get());
    all.stake_threshold_rao = Amount(state.hyperparameters().stake_threshold.get());
    all.max_validators = state.hyperparameters().max_validators;
    let validators = state.participants().filter(|(_, member)| member.role == Role::Validator);
    all.seats = validators.map(|(uid, member)| row(&state, uid, member)).collect();
    Json(all)
}

fn row(state: &Ledger, uid: Uid, member: &Participant) -> SeatRow {
    let seat = state.seat_of(uid).cloned().unwrap_or_default();
    let mut row = SeatRow::default();
    row.uid = uid.get();
    row.hotkey = member.hotkey.to_string();
    row.stake_rao = Amount(member.stake.get());
    row.seated = member.is_member();
    row.absent = !member.stake.is_zero() && state.is_unseated(uid);
    row.last_heard = seat.heard.map(Epoch::get);
    if row.seated && unseats(state, Some(uid)) {
        row.loses_seat_in_epoch = state.absent_from(uid).map(Epoch::get);
    }
    row.admitted = state.is_admitted(uid);
    row.approvals_rao = Amount(state.admission_support(uid).get());
    row.room_rao = state.unclaimed_entry_room(uid).map(|room| Amount(room.get()));
    row.restakes = state.restakes(uid);
    row
}

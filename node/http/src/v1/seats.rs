//! `GET /v1/seats`.

use axum::Json;
use axum::extract::State;
use ganglion_api::seats::{SeatRow, Seats};
use ganglion_api::types::Amount;
use ganglion_consensus::ledger::{Participant, State as Ledger, unseats};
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
    let mut all = Seats {
        epoch: state.epoch().get(),
        absence_epochs: rules.absence_epochs,
        approval: rules.approval,
        entry_limit: rules.entry_limit && !state.follows(),
        committee_rao: Amount(state.committee_stake().get()),
        stake_threshold_rao: Amount(state.hyperparameters().stake_threshold.get()),
        max_validators: state.hyperparameters().max_validators,
        ..Seats::default()
    };
    let validators = state.participants().filter(|(_, member)| member.role == Role::Validator);
    all.seats = validators.map(|(uid, member)| row(&state, uid, member)).collect();
    Json(all)
}

fn row(state: &Ledger, uid: Uid, member: &Participant) -> SeatRow {
    let seat = state.seat_of(uid).cloned().unwrap_or_default();
    let mut row = SeatRow {
        uid: uid.get(),
        hotkey: member.hotkey.to_string(),
        stake_rao: Amount(member.stake.get()),
        seated: member.is_member(),
        absent: !member.stake.is_zero() && state.is_unseated(uid),
        last_heard: seat.heard.map(Epoch::get),
        ..SeatRow::default()
    };
    if row.seated && unseats(state, Some(uid)) {
        row.loses_seat_in_epoch = state.absent_from(uid).map(Epoch::get);
    }
    row.admitted = state.is_admitted(uid);
    row.approvals_rao = Amount(state.admission_support(uid).get());
    row.room_rao = state.unclaimed_entry_room(uid).map(|room| Amount(room.get()));
    row.restakes = state.restakes(uid);
    row
}

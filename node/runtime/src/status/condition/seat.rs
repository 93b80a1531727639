//! The notices about this node's own seat on the committee.

use ganglion_consensus::ledger::{State, unseats};
use ganglion_types::{Hotkey, Role};

use crate::status::notices::{Level, Notices};

/// Sets or clears the notices `unseated` and `not_admitted`. Neither is raised unless the state is
/// `current`.
pub(super) fn report(notices: &Notices, state: &State, me: &Hotkey, current: bool) {
    let own = state.uid_of(me).and_then(|uid| Some((uid, state.participant(uid)?)));
    let own = own.filter(|(_, participant)| current && participant.role == Role::Validator);
    let period = u64::from(state.hyperparameters().extensions.committee.absence_epochs);
    let absence = own.filter(|(_, participant)| !participant.stake.is_zero()).and_then(|(uid, participant)| {
        let end = state.absent_from(uid)?;
        let check = "If this lasts, check that the node may sign and has peers: `ganglion doctor`";
        // A new validator has no heartbeat on record yet, and gets its seat with the next cut.
        let is_new = state.seat_of(uid).is_none_or(|seat| seat.heard.is_none())
            && !state.is_founder(uid);
        if state.is_unseated(uid) && !is_new {
            let text = format!(
                "This validator lost its seat because no heartbeat of it arrived for {period} epochs, \
                 and earns nothing until a cut contains its next one. {check}."
            );
            return Some((Level::Problem, text));
        }
        let is_near = end.get().saturating_sub(state.epoch().get()) <= period / 2;
        let text = || {
            if unseats(state, Some(uid)) {
                format!("This validator's heartbeat is overdue: it loses its seat in epoch {end}. {check}.")
            } else {
                format!("This validator's heartbeat is overdue. It keeps its seat, but the subnet tolerates fewer failures. {check}.")
            }
        };
        (participant.is_member() && is_near).then(|| (Level::Warning, text()))
    });
    notices.update("unseated", absence);
    let waiting = own.filter(|(uid, _)| !state.is_admitted(*uid)).map(|_| {
        let text = format!(
            "This validator can receive stake only once the committee admits it. Ask validators with \
             over two thirds of the stake to run `ganglion admit {me}`."
        );
        (Level::Info, text)
    });
    notices.update("not_admitted", waiting);
}

//! Explains to users and the operator why miners reject this node's calls (`docs/spec/serving.md`).

use ganglion_base::units::show_millionths;
use ganglion_consensus::ledger::State;
use ganglion_types::{Hotkey, Role};

use crate::status::notices::{Level, Notices};

/// Returns why miners reject this node's calls and how to fix it, or `None` if they serve it.
#[must_use]
pub fn refusal(state: &State, me: &Hotkey) -> Option<String> {
    (!state.callers()?.contains_key(me)).then(|| {
        let percent = u64::from(state.hyperparameters().extensions.least_stake) * 100;
        format!(
            "this subnet's miners serve only validators with at least {} % of the stake, and their \
             gateways. Use such a gateway, or ask such a validator to run `ganglion gateway authorise \
             {me}`, which takes effect with the next epoch",
            show_millionths(percent)
        )
    })
}

/// Sets or clears the notice `not_served`. Only validators get it, since other nodes need not be
/// served.
pub(crate) fn report(notices: &Notices, state: &State, me: &Hotkey, current: bool) {
    let own = state.uid_of(me).and_then(|uid| state.participant(uid));
    let is_member = own
        .is_some_and(|participant| participant.role == Role::Validator && participant.is_member());
    let is_refused = current && is_member && refusal(state, me).is_some();
    let notice = is_refused.then(|| {
        let text = format!(
            "This validator has less stake than serving.least_stake, so miners answer its rounds but not \
             its probes or users, and it cannot find miners that cheat users. Add stake, or ask a larger \
             validator to run `ganglion gateway authorise {me}`."
        );
        (Level::Warning, text)
    });
    notices.update("not_served", notice);
}

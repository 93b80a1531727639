//! Configures the peers for which the network reserves connections and budgets.

use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_types::{Hotkey, Role};

/// Reserves connections for the committee and for the participants that this node exchanges bundles or submissions with,
/// and budgets for all participants.
pub(super) fn prefer_committee(network: &p2p::Handle, state: &State) {
    network.prefer(state.committee().into_iter().map(|member| member.hotkey).collect());
    let registered = state.participants().map(|(_, participant)| participant.hotkey);
    p2p::internal::set_registered(network, registered.collect());
    let is_competition = state.hyperparameters().extensions.competition.is_some();
    if is_competition || state.manifest().task.uses_bundles() {
        network.set_partners(transfer_partners(state, &network.local_hotkey()));
    }
}

/// Returns the peers with which `me` exchanges bundles or submissions. For a miner, these are the
/// committee members. For a committee member, they are the miners and the other members.
fn transfer_partners(state: &State, me: &Hotkey) -> Vec<Hotkey> {
    let Some(own) = state.uid_of(me).and_then(|uid| state.participant(uid)) else {
        return Vec::new();
    };
    let all = state.participants().map(|(_, other)| other);
    all.filter(|other| match (own.is_member(), other.is_member()) {
        (true, true) => true,
        (true, false) => other.role == Role::Miner,
        (false, member) => member && own.role == Role::Miner,
    })
    .map(|other| other.hotkey)
    .collect()
}

//! Tells the network which peers and messages this node needs, and the participant what its peers
//! take.

use std::sync::Arc;

use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_p2p::{Needs, Neighbours};
use ganglion_subnet::{Input, Routes};
use ganglion_types::{Hotkey, Role};

use super::NodeHost;

/// Reserves connections for the committee and for this node's partners, and budgets for all
/// participants.
pub(super) fn prefer_committee(network: &p2p::Handle, state: &State) {
    network.prefer(state.committee().into_iter().map(|member| member.hotkey).collect());
    let registered = state.participants().map(|(_, participant)| participant.hotkey);
    network.set_registered(registered.collect());
    let miners = state.participants().filter(|(_, participant)| participant.role == Role::Miner);
    network.set_miners(miners.map(|(_, miner)| miner.hotkey));
    let rotations = state.former().iter().filter_map(|(old, it)| Some((*old, it.successor?)));
    network.set_rotations(rotations);
    network.set_partners(partners(state, &network.local_hotkey()));
}

/// Returns the peers with which `me` stays connected. For a committee member, these are all other
/// participants. For those, they are the committee.
fn partners(state: &State, me: &Hotkey) -> Vec<Hotkey> {
    let Some(own) = state.uid_of(me).and_then(|uid| state.participant(uid)) else {
        return Vec::new();
    };
    let all = state.participants().map(|(_, other)| other);
    all.filter(|other| own.is_member() || other.is_member()).map(|other| other.hotkey).collect()
}

impl NodeHost {
    /// Tells a miner's participant how far away its peers are, for the next round.
    pub(super) fn update_round_trips(&mut self) {
        let peers = self.network.peers().into_iter();
        let measured =
            peers.filter_map(|peer| Some((peer.hotkey, peer.rtt?.as_millis().try_into().ok()?)));
        self.push(Input::RoundTrips(measured.collect()));
    }

    /// Passes the participant's needs to the network, and queues an input if the peers have changed.
    pub(crate) fn update_routes(&mut self, mut needs: Needs) {
        needs.is_searching |= self.view.read(|view| view.stranded.is_some());
        self.network.set_needs(needs);
        let neighbours = self.network.neighbours();
        if self.neighbours.as_ref().is_some_and(|known| Arc::ptr_eq(known, &neighbours)) {
            return;
        }
        let Neighbours { serving, full, witnesses, is_carrier } = neighbours.as_ref().clone();
        self.neighbours = Some(neighbours);
        let routes = Routes { serving, full, witnesses, is_carrier };
        self.push(Input::Routes(routes));
    }
}

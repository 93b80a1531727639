//! Gives every node the peer record of every participant, so that its gateway can dial any miner.
//!
//! Gossip costs several packets per record and node, which overloads a subnet whose nodes start
//! together. Nodes then forward only some first records, and ask members for those that they lack.
//!
//! With 49 to 512 participants, a node forwards the first record that it sees of a participant
//! outside the committee only 2 times in a row and then every 20 s, unless its mesh has an older
//! release.

use std::time::Instant;

use libp2p::PeerId;

use ganglion_types::proto::{self, request, response};
use ganglion_types::{Canonical as _, Hotkey, limits};

use crate::bucket::Bucket;
use crate::carriers::SERVES_LEAN;
use crate::identity;
use crate::peers::PEERS_MAX;
use crate::service::Service;
use crate::topics::Topic;

/// Number of participants up to which gossip of all records is cheap.
const FEW_PARTICIPANTS: usize = 48;

/// Returns the limit on forwarding first records: a burst of two, then one every 20 s.
pub(crate) fn forwarding_limit(now: Instant) -> Bucket {
    Bucket::new(2.0, 0.05, now)
}

impl Service {
    fn has_room_for_participants(&self) -> bool {
        self.registered.len() <= PEERS_MAX / 2
    }

    /// Returns whether to forward an accepted record. Only one that nodes will ask for may be held back.
    pub(crate) fn should_forward_record(&mut self, signer: &Hotkey, now: Instant) -> bool {
        let Some(id) = identity::peer_of(signer) else { return true };
        let is_requested = self.registered.len() > FEW_PARTICIPANTS
            && self.has_room_for_participants()
            && self.registered.contains(&id)
            && !self.preferred.contains(&id)
            && self.peers.get(&id).is_some_and(|peer| !peer.has_renewed);
        let topic = self.topics.hash(Topic::Peers);
        let mut mesh = self.swarm.behaviour().gossip.mesh_peers(&topic);
        let is_older = |peer: &PeerId| {
            let connected = self.peers.get(peer).and_then(|peer| peer.connected.as_ref());
            connected.is_some_and(|peer| peer.identified && !peer.announces(SERVES_LEAN))
        };
        !is_requested || mesh.any(is_older) || self.discovery.first_records.take(1, now)
    }

    /// Asks a random member for some of the participants' records that this node lacks.
    pub(crate) fn request_missing_records(&mut self) {
        if !self.has_room_for_participants() {
            return;
        }
        let missing = self.registered.iter().filter(|id| {
            **id != self.peer_id && self.peers.get(id).is_none_or(|peer| peer.record.is_none())
        });
        let missing = missing.filter_map(identity::hotkey_of);
        let missing = fastrand::choose_multiple(missing, limits::RESPONSE_PEERS);
        let able = self.peers.connected().filter(|(.., peer)| peer.announces(SERVES_LEAN));
        let source = able.max_by_key(|(id, ..)| (self.preferred.contains(id), fastrand::u32(..)));
        if let Some((&source, ..)) = source
            && !missing.is_empty()
        {
            let ids = missing.iter().map(|hotkey| hotkey.as_bytes().to_vec()).collect();
            let request = proto::ExtensionRequest {
                records: Some(Box::new(proto::ItemsRequest { ids })),
                ..proto::ExtensionRequest::default()
            };
            self.ask_for_records(source, request::Request::Extension(request));
        }
    }

    pub(crate) fn serve_named_records(&self, hotkeys: &[Vec<u8>]) -> proto::Response {
        let records = hotkeys.iter().take(limits::RESPONSE_PEERS).filter_map(|bytes| {
            let peer = self.peers.get(&identity::peer_of(&Hotkey::from_slice(bytes)?)?)?;
            Some(peer.record.as_ref()?.item.to_proto())
        });
        let records = records.collect();
        proto::Response { response: Some(response::Response::Peers(proto::Peers { records })) }
    }
}

//! Forwards less gossip where every receiver already has it from its author.
//!
//! An author sends to all its peers, so in a well connected subnet each forwarded message is a
//! duplicate. A node announces that it is connected to the whole committee by subscribing to an
//! empty topic. If a message comes straight from an author that announces this, and all mesh peers
//! do too, it is forwarded only now and then. Any poorly connected or older peer gets every
//! message.

use libp2p::PeerId;

use ganglion_types::{AgreementMessage, Canonical as _, Hotkey, Item};

use crate::service::Service;
use crate::topics::Topic;

/// Average number of copies of a redundant message that a node still forwards, in case the author
/// skipped some peers.
const REDUNDANT_COPIES: f64 = 0.75;

/// Returns the signer that a message names. The signature is not verified.
pub(crate) fn author(topic: Topic, bytes: &[u8]) -> Option<Hotkey> {
    let signer = |item: &Item| Hotkey::from_slice(item.body().signer());
    match topic {
        Topic::Tasks | Topic::Outputs | Topic::Weights | Topic::Ops => {
            signer(&Item::from_bytes(bytes, topic.limit()).ok()?)
        }
        Topic::Agreement => match AgreementMessage::from_bytes(bytes, topic.limit()).ok()? {
            AgreementMessage::Vote(vote) => Some(vote.signer),
            AgreementMessage::Proposal(proposal) => Some(proposal.signer),
            AgreementMessage::List(item) => signer(&item),
            AgreementMessage::Polka(_) | AgreementMessage::RoundCertificate(_) => None,
        },
        Topic::Peers => None,
    }
}

impl Service {
    /// Announces whether this node is connected to every member of the committee.
    pub(crate) fn announce_connectivity(&mut self) {
        let is_reached = |member: &PeerId| {
            let connected = self.peers.get(member).and_then(|peer| peer.connected.as_ref());
            *member == self.peer_id || connected.is_some_and(|connected| connected.is_subscribed())
        };
        let is_direct = !self.preferred.is_empty() && self.preferred.iter().all(is_reached);
        if std::mem::replace(&mut self.is_direct, is_direct) == is_direct {
            return;
        }
        let (gossip, topic) = (&mut self.swarm.behaviour_mut().gossip, self.topics.direct());
        if is_direct {
            // This cannot fail, because the subscription filter allows the topic.
            let _ = gossip.subscribe(topic);
        } else {
            gossip.unsubscribe(topic);
        }
    }

    fn announces_direct(&self, peer: &PeerId) -> bool {
        let connected = self.peers.get(peer).and_then(|peer| peer.connected.as_ref());
        connected.is_some_and(|connected| connected.is_direct)
    }

    /// Decides whether a message received from `from` is forwarded if it is accepted.
    pub(crate) fn should_forward(
        &self,
        from: (&PeerId, &Hotkey),
        topic: Topic,
        bytes: &[u8],
    ) -> bool {
        let (peer, hotkey) = from;
        let (gossip, hash) = (&self.swarm.behaviour().gossip, self.topics.hash(topic));
        let receivers = || gossip.mesh_peers(&hash).filter(|other| *other != peer);
        let count = u32::try_from(receivers().count()).unwrap_or(u32::MAX);
        // Only messages that are sent to or by the committee can be redundant.
        topic == Topic::Ops
            || !self.announces_direct(peer)
            || !receivers().all(|other| self.announces_direct(other))
            || fastrand::f64() * f64::from(count) < REDUNDANT_COPIES
            || author(topic, bytes).as_ref() != Some(hotkey)
    }
}

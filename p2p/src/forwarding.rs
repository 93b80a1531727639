//! Forwards less gossip where every receiver already has it from its author.
//!
//! An author sends to all its peers, so in a well connected subnet each forwarded message is a
//! duplicate. Nodes [announce](crate::subscriptions) which members they are connected to. A message
//! is forwarded to the mesh if one of its peers may lack a connection to the author, and otherwise
//! only now and then. A member that is down therefore changes nothing for the others' messages.

use std::time::Instant;

use libp2p::PeerId;

use ganglion_types::{AgreementMessage, Canonical as _, Hotkey, Item};

use crate::identity;
use crate::service::Service;
use crate::topics::Topic;

/// Average number of copies of a redundant vote that a node still forwards, in case the author
/// skipped some peers.
const VOTE_COPIES: f64 = 0.75;
/// The same for other messages, which are more numerous, and leave anti-entropy more time.
const ITEM_COPIES: f64 = 0.25;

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

/// Returns whether a message is an inclusion list of `signer`.
pub(crate) fn is_list_of(signer: &Hotkey, topic: Topic, bytes: &[u8]) -> bool {
    topic == Topic::Agreement
        && matches!(
            AgreementMessage::from_bytes(bytes, topic.limit()),
            Ok(AgreementMessage::List(item)) if item.body().signer() == signer.as_bytes()
        )
}

impl Service {
    /// Returns whether one of two nodes is a member, to which the other announces a connection.
    fn are_connected(&self, author: (&PeerId, &Hotkey), receiver: &PeerId) -> bool {
        let announces = |peer: &PeerId, member: &Hotkey| {
            self.subscriptions_of(peer).is_some_and(|all| all.reaches(member))
        };
        let (id, hotkey) = author;
        if self.preferred.contains(id) {
            return announces(receiver, hotkey);
        }
        self.preferred.contains(receiver)
            && self.peers.get(receiver).is_some_and(|member| announces(id, &member.hotkey))
    }

    /// Returns whether a message may need peers without a uid as bridges, because its author lacks
    /// members. They have no other use for it, and anyone can be such a peer of every node.
    fn needs_strangers(&self, author: &PeerId, topic: Topic) -> bool {
        if self.registered.is_empty() {
            return true;
        }
        let Some(announced) = self.subscriptions_of(author) else { return true };
        let members = self.preferred.iter().filter_map(identity::hotkey_of);
        let lacked = members.filter(|member| !announced.reaches(member)).count();
        match topic {
            Topic::Outputs => lacked > 0,
            Topic::Tasks | Topic::Weights => lacked * 3 >= self.preferred.len(),
            Topic::Agreement | Topic::Ops | Topic::Peers => true,
        }
    }

    /// Decides whether a message received from `from` is forwarded if it is accepted.
    pub(crate) fn should_forward(
        &self,
        from: &PeerId,
        topic: Topic,
        bytes: &[u8],
        now: Instant,
    ) -> bool {
        // Only messages that are sent to or by the committee can be redundant. Announcements lag
        // behind a change of the committee.
        if topic == Topic::Ops || self.committee_settles_at.is_some_and(|at| now < at) {
            return true;
        }
        let Some(hotkey) = author(topic, bytes) else { return true };
        let Some(id) = identity::peer_of(&hotkey) else { return true };
        let hash = self.topics.hash(topic);
        let mesh = self.swarm.behaviour().gossip.mesh_peers(&hash);
        let mut count = 0;
        for receiver in mesh.filter(|peer| *peer != from) {
            let has_it = *receiver == id || self.are_connected((&id, &hotkey), receiver);
            if !has_it && (self.class_of(receiver).has_uid() || self.needs_strangers(&id, topic)) {
                return true;
            }
            count += 1;
        }
        let copies = if topic == Topic::Agreement { VOTE_COPIES } else { ITEM_COPIES };
        fastrand::f64() * f64::from(count) < copies
    }
}

//! Forwards less gossip where every receiver already has it from its author.
//!
//! An author sends to all its peers, so in a well connected subnet each forwarded message is a
//! duplicate. Nodes [announce](crate::subscriptions) which members they are connected to. A message
//! is forwarded to the mesh if one of its peers may lack a connection to the author, and otherwise
//! only now and then. A member that is down therefore changes nothing for the others' messages.
//!
//! A smaller mesh, or forwarding by chance everywhere, would starve poorly connected miners, and
//! authors that sent only to their mesh would add hops to every vote. Gossipsub forwards to the
//! whole mesh or not at all, so one peer that lacks a message costs up to 12 copies.
//!
//! # The rule
//!
//! An accepted message on `tasks`, `outputs`, `weights` or `agreement` is redundant if every other
//! mesh peer is connected to its signer:
//!
//! * the signer is a member, and the peer announces a connection to it; or
//! * the peer is a member, and the signer announces a connection to it.
//!
//! Anyone can join a mesh, so a peer without a uid counts only where it may be a bridge: on
//! `agreement`, for answers of a miner that lacks a member which may be up, and for tasks and
//! weights of a signer that lacks a third of the members. A member may be up if the node or any of
//! its peers is connected to it, if its tasks were accepted within an hour while it was not
//! connected, or if that mesh peer announces nothing. A false announcement can thus add copies, but
//! hides no other peer's connection. For 3 s after a new member is seated, no message is redundant.
//!
//! A node forwards a redundant message with the probability 0.25 / (number of those peers), or 0.75
//! on `agreement`, and all others always. A node that is not connected to a member thus gets that
//! member's messages from each of its at most 12 mesh peers. A member that is down sends nothing,
//! so it adds no traffic, except for the neighbours of nodes that announce nothing.

use std::time::{Duration, Instant};

use libp2p::PeerId;

use ganglion_types::Hotkey;

use crate::element_limits::first_field;
use crate::identity;
use crate::service::Service;
use crate::subscriptions::Subscriptions;
use crate::topics::Topic;

/// Average number of copies of a redundant vote that a node still forwards, in case the author
/// skipped some peers.
const VOTE_COPIES: f64 = 0.75;
/// The same for other messages, which are more numerous, and leave anti-entropy more time.
const ITEM_COPIES: f64 = 0.25;
/// Time for which tasks that arrived through other peers show that their member is up.
const DISTANT_TIME: Duration = Duration::from_secs(3_600);

/// The protobuf field numbers that lead to the signer of an `Item`. Every body begins with it.
const ITEM_SIGNER: &[u64] = &[4, 1];
/// The same for the kinds of `AgreementMessage` that have one signer.
const VOTE_SIGNER: &[u64] = &[1, 2];
const PROPOSAL_SIGNER: &[u64] = &[2, 3];
const LIST_SIGNER: &[u64] = &[5, 4, 1];

fn key_at(bytes: &[u8], path: &[u64]) -> Option<Hotkey> {
    Hotkey::from_slice(path.iter().copied().try_fold(bytes, first_field)?)
}

/// Returns the signer that a message names, without decoding or verifying it.
///
/// A decoder can see another signer only in a message that is not canonical. The node rejects that
/// one, so it is never forwarded.
pub(crate) fn author(topic: Topic, bytes: &[u8]) -> Option<Hotkey> {
    match topic {
        Topic::Tasks | Topic::Outputs | Topic::Weights | Topic::Ops => key_at(bytes, ITEM_SIGNER),
        Topic::Agreement => {
            [VOTE_SIGNER, PROPOSAL_SIGNER, LIST_SIGNER].iter().find_map(|path| key_at(bytes, path))
        }
        Topic::Peers => None,
    }
}

/// Returns whether a message is an inclusion list of `signer`.
pub(crate) fn is_list_of(signer: &Hotkey, topic: Topic, bytes: &[u8]) -> bool {
    topic == Topic::Agreement && key_at(bytes, LIST_SIGNER) == Some(*signer)
}

impl Service {
    /// Returns whether one of two nodes is a member, to which the other announces a connection.
    fn are_connected(&self, author: (&PeerId, &Hotkey), receiver: &PeerId) -> bool {
        let (id, hotkey) = author;
        if self.preferred.contains(id) {
            return self.announces_link(receiver, hotkey);
        }
        self.preferred.contains(receiver)
            && self
                .peers
                .get(receiver)
                .is_some_and(|member| self.announces_link(id, &member.hotkey))
    }

    /// Whether `peer` has announced that it reaches `member`.
    fn announces_link(&self, peer: &PeerId, member: &Hotkey) -> bool {
        self.subscriptions_of(peer).is_some_and(|all| all.reaches(member))
    }

    /// Returns the signer of tasks, if it is a member to which this node has no connection.
    pub(crate) fn distant_member(&self, topic: Topic, bytes: &[u8]) -> Option<PeerId> {
        if topic != Topic::Tasks {
            return None;
        }
        identity::peer_of(&author(topic, bytes)?).filter(|id| self.is_distant(id))
    }

    fn is_distant(&self, id: &PeerId) -> bool {
        self.preferred.contains(id) && !self.is_reached(id)
    }

    /// Forgets the members that have since connected, left the committee or fallen silent.
    pub(crate) fn expire_distant_members(&mut self) {
        let mut members = std::mem::take(&mut self.distant_members);
        members.retain(|id, heard| self.is_distant(id) && heard.elapsed() < DISTANT_TIME);
        self.distant_members = members;
    }

    /// Returns whether this node or a peer is connected to a member, or its tasks still arrive. One
    /// sign is enough, so a false announcement can add copies of a message but cannot suppress it.
    fn is_up(&self, member: &Hotkey) -> bool {
        identity::peer_of(member)
            .is_some_and(|id| self.is_reached(&id) || self.distant_members.contains_key(&id))
            || self.peers.connected().any(|(.., peer)| peer.subscriptions.reaches(member))
    }

    /// Returns whether a message may need a peer without a uid as a bridge, because its author lacks
    /// members. That peer has no other use for it, and anyone can be such a peer of every node.
    pub(crate) fn needs_stranger(&self, author: &PeerId, stranger: &PeerId, topic: Topic) -> bool {
        if self.registered.is_empty() {
            return true;
        }
        let Some(announced) = self.subscriptions_of(author) else { return true };
        let members = self.preferred.iter().filter_map(identity::hotkey_of);
        let mut lacked = members.filter(|member| !announced.reaches(member));
        match topic {
            Topic::Outputs => {
                // No bridge leads to a member that is down, but a silent peer may reach any member.
                let is_silent =
                    !self.subscriptions_of(stranger).is_some_and(Subscriptions::has_announcement);
                lacked.any(|member| is_silent || self.is_up(&member))
            }
            Topic::Tasks | Topic::Weights => lacked.count() * 3 >= self.preferred.len(),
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
            if !has_it
                && (self.class_of(receiver).has_uid() || self.needs_stranger(&id, receiver, topic))
            {
                return true;
            }
            count += 1;
        }

        let copies = if topic == Topic::Agreement { VOTE_COPIES } else { ITEM_COPIES };
        fastrand::f64() * f64::from(count) < copies
    }
}

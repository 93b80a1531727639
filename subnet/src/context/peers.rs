//! Tracks the connected peers and the outstanding requests to them.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::{Digest, Epoch, Hotkey, proto};

use super::Context;
use crate::catch_up::proof::Challenge;
use crate::effect::Effect;
use crate::input::AskId;

/// Maximum number of outstanding requests. The network layer completes or fails each within
/// seconds.
const IN_FLIGHT_MAX: usize = 1_024;

/// What an anti-entropy request asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Comparison {
    /// The id after which the response's ids start.
    pub(crate) after: Digest,
    /// Whether it covers more than a lean miner keeps.
    pub(crate) is_whole: bool,
}

/// The type of an outstanding request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RequestKind {
    Status,
    Differences(Comparison),
    Trade,
    Items,
    Bodies,
    /// A request for the epochs from this one on, for syncing.
    Epochs(Epoch),
    /// A request for an epoch for which a peer claims a different cut than this node's.
    Certificate,
    Push,
    Forks,
    /// A request to push the next epoch.
    Follow,
    /// A request for certified cuts that show the open epoch to be closed.
    Proof(Challenge),
}

impl RequestKind {
    const fn is_large(self) -> bool {
        matches!(self, Self::Epochs(_) | Self::Certificate | Self::Forks | Self::Proof(_))
    }
}

#[derive(Debug, Default)]
pub(super) struct Peers {
    connected: BTreeSet<Hotkey>,
    outstanding: BTreeMap<AskId, (Hotkey, RequestKind)>,
    last_id: u64,
}

impl Context {
    pub(crate) const fn connected(&self) -> &BTreeSet<Hotkey> {
        &self.peers.connected
    }

    pub(crate) fn connect(&mut self, peer: Hotkey) {
        self.peers.connected.insert(peer);
    }

    pub(crate) fn disconnect(&mut self, peer: &Hotkey) {
        self.peers.connected.remove(peer);
    }

    /// Sends a request without recording it. The caller must recognise the response by its id.
    pub(crate) fn ask(&mut self, peer: Hotkey, request: proto::request::Request) -> AskId {
        self.peers.last_id = self.peers.last_id.saturating_add(1);
        let id = AskId(self.peers.last_id);
        let request = proto::Request { request: Some(request) };
        self.send(Effect::Ask(id, peer, request));
        id
    }

    /// Sends and records a request, unless too many are outstanding.
    pub(crate) fn ask_for(
        &mut self,
        peer: Hotkey,
        asked: RequestKind,
        request: proto::request::Request,
    ) {
        if self.peers.outstanding.len() >= IN_FLIGHT_MAX {
            return;
        }
        let id = self.ask(peer, request);
        self.peers.outstanding.insert(id, (peer, asked));
    }

    /// Removes an outstanding request and returns its type.
    pub(crate) fn finish_request(&mut self, id: AskId) -> Option<RequestKind> {
        self.peers.outstanding.remove(&id).map(|(_, asked)| asked)
    }

    /// Returns the peers with an outstanding request for a large response. There is buffer capacity
    /// for only one such response per peer.
    pub(crate) fn busy_peers(&self) -> impl Iterator<Item = &Hotkey> {
        let large = self.peers.outstanding.values().filter(|(_, asked)| asked.is_large());
        large.map(|(peer, _)| peer)
    }

    /// Returns this node's status. `forked` is the latest epoch with a known fork, or 0.
    pub(crate) fn status(&self, forked: u64) -> proto::Status {
        let (epoch, cut) = self.head();
        proto::Status {
            epoch: epoch.get(),
            cut: cut.as_bytes().to_vec(),
            oldest: self.config.oldest.get(),
            forked,
        }
    }

    /// Sends this node's status to a peer, and requests the peer's.
    pub(crate) fn ask_status(&mut self, peer: Hotkey, mine: &proto::Status) {
        let mine = Some(mine.clone());
        let request = proto::request::Request::Status(proto::StatusRequest { mine });
        self.ask_for(peer, RequestKind::Status, request);
    }

    /// Exchanges statuses with every connected peer.
    pub(crate) fn ask_all_statuses(&mut self, mine: &proto::Status) {
        for peer in self.peers.connected.clone() {
            self.ask_status(peer, mine);
        }
    }

    /// Sends a request prompted by a peer's claim, unless a large request to that peer is
    /// outstanding. A peer that claims much and never answers would otherwise use up all request
    /// slots, and there may be no capacity for a second response. The peer will repeat its claim.
    pub(crate) fn ask_once(
        &mut self,
        peer: Hotkey,
        asked: RequestKind,
        request: proto::request::Request,
    ) {
        if !self.busy_peers().any(|busy| *busy == peer) {
            self.ask_for(peer, asked, request);
        }
    }

    /// Requests a peer's cut and certificate for an epoch that this node already has.
    pub(crate) fn ask_certificate(&mut self, peer: Hotkey, epoch: Epoch) {
        let request = proto::EpochsRequest { from: epoch.get(), max: 1 };
        self.ask_once(peer, RequestKind::Certificate, proto::request::Request::Epochs(request));
    }

    /// Sends and records the request of the optional kind that `fill` sets.
    pub(crate) fn ask_extension(
        &mut self,
        peer: Hotkey,
        asked: RequestKind,
        fill: impl FnOnce(&mut proto::ExtensionRequest),
    ) {
        let mut request = proto::ExtensionRequest::default();
        fill(&mut request);
        self.ask_for(peer, asked, proto::request::Request::Extension(request));
    }

    /// Sends agreement messages directly to a peer.
    pub(crate) fn push(&mut self, peer: Hotkey, messages: Vec<proto::AgreementMessage>) {
        let request = proto::request::Request::Push(proto::PushRequest { messages });
        self.ask_for(peer, RequestKind::Push, request);
    }
}

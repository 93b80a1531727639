//! Pushes each decided epoch to the nodes that take no votes (`docs/spec/network.md`, section 10).
//!
//! ```text
//! follower ── follow ──────────────────────────► one peer, another in each epoch
//!          ◄── cut, certificate, items, lists ──  as soon as it has stored the epoch
//! ```
//!
//! The follower verifies and executes the epoch like a fetched one. If nothing is pushed, it learns
//! of the decision from a status.
//!
//! Members' certificates differ, so gossiping them would send each miner one from every member.
//! Because the follower chooses its source, members need no view of the topology. A source that
//! pushes nothing delays the follower by a quarter of the margin and a round trip.

use std::collections::BTreeMap;

use ganglion_types::{AgreementMessage, Canonical as _, Epoch, EpochBundle, Hotkey, limits, proto};

use crate::close::Close;
use crate::context::{Context, RequestKind};

/// Maximum size of a pushed epoch. Followers are told to fetch a larger one.
pub(crate) const PUSHED_BYTES: usize = 512 * 1024;

#[derive(Debug, Default)]
pub(crate) struct Following {
    /// The peer that was asked to push, and the epoch that it was asked for.
    source: Option<(Hotkey, Epoch)>,
    /// The number of peers that were asked so far.
    turn: usize,
    /// The epoch that each connected follower waits for.
    followers: BTreeMap<Hotkey, Epoch>,
    /// A pushed epoch that waits for the next step.
    pub(crate) pushed: Option<(Hotkey, EpochBundle)>,
}

impl Following {
    /// Asks a peer to push the open epoch, unless one was asked or this node can decide it itself.
    pub(crate) fn find_source(&mut self, ctx: &mut Context, status: &proto::Status) {
        let has_source = self.source.is_some_and(|(_, epoch)| epoch == ctx.closing());
        let is_member = ctx.me().is_some_and(|me| ctx.is_member(&me));
        if has_source || is_member || (!ctx.is_lean() && ctx.reaches_quorum()) {
            return;
        }

        let mut peers: Vec<Hotkey> = ctx.members().filter(|peer| ctx.serves_lean(peer)).collect();
        if peers.is_empty() {
            peers = ctx.connected().iter().copied().filter(|peer| ctx.serves_lean(peer)).collect();
        }
        // Consecutive uids start at different peers, which spreads the pushes evenly.
        let offset = ctx.own_entry().map_or(0, |(uid, _)| usize::from(uid.get()));
        let at = offset.wrapping_add(self.turn).checked_rem(peers.len());
        let Some(peer) = at.and_then(|at| peers.get(at)).copied() else { return };

        self.turn = self.turn.wrapping_add(1);
        self.source = Some((peer, ctx.closing()));
        let follow = Box::new(proto::StatusRequest { mine: Some(status.clone()) });
        ctx.ask_extension(peer, RequestKind::Follow, |request| request.follow = Some(follow));
    }

    pub(crate) fn is_source(&self, peer: &Hotkey) -> bool {
        self.source.is_some_and(|(source, _)| source == *peer)
    }

    /// Stops waiting for a peer that has failed or disconnected.
    pub(crate) fn drop_source(&mut self, peer: &Hotkey) {
        self.source.take_if(|(source, _)| source == peer);
    }

    /// Records that a peer waits for the epoch after `last`.
    pub(crate) fn add_follower(&mut self, ctx: &Context, peer: Hotkey, last: Epoch) {
        if ctx.connected().contains(&peer) {
            self.followers.insert(peer, last.next());
        }
    }

    pub(crate) fn forget(&mut self, peer: &Hotkey) {
        self.drop_source(peer);
        self.followers.remove(peer);
    }

    /// Encodes a decided epoch with the lists of `close`, if it is awaited. A large epoch is left out.
    pub(crate) fn prepare(
        &self,
        close: &Close,
        bundle: &EpochBundle,
    ) -> Option<proto::DecidedRequest> {
        let is_awaited = self.followers.values().any(|epoch| *epoch == bundle.cut.epoch);
        if !is_awaited {
            return None;
        }
        let lists = close.first_lists().take(limits::COMMITTEE).cloned();
        let mut decided = proto::DecidedRequest::default();
        if bundle.encoded_len() <= PUSHED_BYTES {
            decided.epoch = bundle.to_bytes();
        }
        decided.lists = lists.map(|list| AgreementMessage::List(list).to_bytes()).collect();
        Some(decided)
    }

    /// Pushes the epoch that was just stored to its followers. Those without a uid get only the
    /// status, because anyone can create any number of them.
    pub(crate) fn push(
        &mut self,
        ctx: &mut Context,
        decided: Option<&proto::DecidedRequest>,
        status: &proto::Status,
    ) {
        let stored = ctx.state().epoch();
        for (peer, _) in self.followers.iter().filter(|(_, epoch)| **epoch == stored) {
            let mut has_epoch = false;
            if let Some(decided) = decided
                && ctx.state().uid_of(peer).is_some()
            {
                has_epoch = !decided.epoch.is_empty();
                let decided = Some(Box::new(decided.clone()));
                ctx.ask_extension(*peer, RequestKind::Push, |request| request.decided = decided);
            }
            if !has_epoch {
                ctx.ask_status(*peer, status);
            }
        }
        self.followers.retain(|_, epoch| *epoch > stored);
    }
}

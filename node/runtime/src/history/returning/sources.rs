//! Gives the snapshot search access to a running node's peers and anchors.

use std::collections::BTreeSet;
use std::time::Duration;

use ganglion_p2p as p2p;
use ganglion_persist::snapshots::join::{ANSWER, AnchorSource, Joining, Surroundings};
use ganglion_types::proto::request::Request;
use ganglion_types::{CutId, Epoch, Hotkey, proto};
use tokio::time::Instant;

use crate::anchors::Anchors;
use crate::status::view::View;

/// Implements `Surroundings` with the node's network, clock and status view.
#[derive(Clone)]
pub(crate) struct Peers {
    network: p2p::Handle,
    view: View,
    since: Instant,
}

impl Peers {
    pub(crate) fn new(network: p2p::Handle, view: View) -> Self {
        Self { network, view, since: Instant::now() }
    }
}

impl Surroundings for Peers {
    fn connected(&self) -> BTreeSet<Hotkey> {
        let peers = self.network.peers().into_iter();
        peers.filter(|peer| peer.connected).map(|peer| peer.hotkey).collect()
    }

    async fn ask(&self, peer: Hotkey, request: Request) -> Result<proto::Response, String> {
        let request = proto::Request { request: Some(request) };
        self.network.ask(peer, request, ANSWER).await.map_err(|error| error.to_string())
    }

    fn penalize(&self, peer: Hotkey) {
        self.network.penalize(peer, p2p::Fault::Invalid);
    }

    fn elapsed(&self) -> Duration {
        self.since.elapsed()
    }

    async fn sleep(&self, time: Duration) {
        tokio::time::sleep(time).await;
    }

    fn show(&self, joining: Joining) {
        self.view.update(|view| view.joining = Some(joining));
    }
}

/// Reads anchors from the chain or witness logs that the setting `anchor` selects.
pub(super) struct ConfiguredAnchors(pub(super) Option<Anchors>);

impl AnchorSource for ConfiguredAnchors {
    async fn covering(&self, epoch: Epoch) -> Result<Vec<(Epoch, CutId)>, String> {
        let Some(anchors) = &self.0 else { return Ok(Vec::new()) };
        let found = anchors.find(epoch).await.map_err(|error| error.to_string())?;
        let payloads = found.iter().map(|judged| &judged.found.payload);
        Ok(payloads.map(|payload| (payload.last(), payload.last_cut())).collect())
    }
}

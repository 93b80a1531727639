//! Runs [`ganglion_persist::snapshots::join`] over the node's network to join from a snapshot.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use ganglion_p2p as p2p;
use ganglion_persist::snapshots::join::{self, ANSWER, Fetched, JoinError, Joining, Surroundings};
use ganglion_services::view::View;
use ganglion_storage::SnapshotFiles;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::proto::{self};
use ganglion_types::{Hotkey, Item, Manifest};
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::Checkpoint;

/// The components needed to join a subnet from a snapshot.
#[derive(Debug)]
pub struct Joiner<'a> {
    /// The handle to the network.
    pub network: &'a p2p::Handle,
    /// Storage for the snapshot's chunks during the download.
    pub files: SnapshotFiles,
    /// The subnet's manifest.
    pub manifest: &'a Arc<Manifest>,
    /// The node's shared status, in which progress is reported.
    pub view: View,
    /// The trusted cut.
    pub checkpoint: Checkpoint,
}

impl Joiner<'_> {
    /// Fetches and verifies the newest snapshot that descends from the checkpoint. Returns it with
    /// the peers connected at that point, or `None` if the network stops first. Waits indefinitely
    /// for the first peer.
    ///
    /// # Errors
    /// Returns a [`JoinError`] if no snapshot can be fetched and verified.
    pub async fn join(
        &self,
        events: &mut mpsc::Receiver<p2p::Event>,
        records: &mpsc::Sender<Item>,
    ) -> Result<Option<(Fetched, BTreeSet<Hotkey>)>, JoinError> {
        let peers = Network {
            network: self.network,
            view: &self.view,
            connected: Mutex::default(),
            since: Instant::now(),
        };
        let joiner = join::Joiner {
            world: &peers,
            files: self.files.clone(),
            manifest: self.manifest,
            checkpoint: self.checkpoint,
        };
        let fetched = tokio::select! {
            () = peers.pump(events, records) => return Ok(None),
            fetched = joiner.join() => fetched?,
        };
        self.view.update(|view| view.joining = None);
        Ok(Some((fetched, peers.connected())))
    }
}

/// Provides the join protocol with the real network, clock and status view.
struct Network<'a> {
    network: &'a p2p::Handle,
    view: &'a View,
    connected: Mutex<BTreeSet<Hotkey>>,
    since: Instant,
}

impl Surroundings for Network<'_> {
    fn connected(&self) -> BTreeSet<Hotkey> {
        self.peers().clone()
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

impl Network<'_> {
    fn peers(&self) -> MutexGuard<'_, BTreeSet<Hotkey>> {
        self.connected.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Handles network events until the network stops. A joining node refuses all requests and
    /// ignores gossip.
    async fn pump(&self, events: &mut mpsc::Receiver<p2p::Event>, records: &mpsc::Sender<Item>) {
        while let Some(event) = events.recv().await {
            match event {
                p2p::Event::Connected { peer } => {
                    self.peers().insert(peer);
                }
                p2p::Event::Disconnected { peer } => {
                    self.peers().remove(&peer);
                }
                p2p::Event::Gossip { token, .. } => {
                    self.network.verdict(token, p2p::Verdict::Ignore);
                }
                p2p::Event::Request { token, .. } => {
                    let response = Some(Response::Refused(join::not_yet()));
                    self.network.respond(token, proto::Response { response });
                }
                p2p::Event::Record { record } => {
                    // The record is dropped if the queue is full. The peer sends it again later.
                    let _ = records.try_send(record);
                }
                p2p::Event::Stopped { .. } => return,
                p2p::Event::Response { .. } | p2p::Event::Listening { .. } => {}
            }
        }
    }
}

//! Runs [`ganglion_persist::snapshots::join`] over the node's network to join from a snapshot.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::BoxFuture;
use ganglion_p2p as p2p;
use ganglion_persist::snapshots::join::{self, Fetched, JoinError};
use ganglion_storage::SnapshotFiles;
use ganglion_types::proto::response::Response;
use ganglion_types::{Hotkey, Item, Manifest, proto};
use tokio::sync::mpsc;

use super::Checkpoint;
use crate::history::returning::sources::Peers;
use crate::status::view::View;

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
        self.run(events, records, |joiner| Box::pin(joiner.join())).await
    }

    /// Like [`Self::join`], but without a snapshot if the node would have to skip epochs.
    pub(crate) async fn join_nearby(
        &self,
        events: &mut mpsc::Receiver<p2p::Event>,
        records: &mpsc::Sender<Item>,
    ) -> Result<Option<(Option<Fetched>, BTreeSet<Hotkey>)>, JoinError> {
        self.run(events, records, |joiner| Box::pin(joiner.join_nearby())).await
    }

    async fn run<T>(
        &self,
        events: &mut mpsc::Receiver<p2p::Event>,
        records: &mpsc::Sender<Item>,
        fetch: for<'a> fn(&'a join::Joiner<'a, Peers>) -> BoxFuture<'a, Result<T, JoinError>>,
    ) -> Result<Option<(T, BTreeSet<Hotkey>)>, JoinError> {
        let peers = Peers::new(self.network.clone(), self.view.clone());
        let mut connected = BTreeSet::new();
        let joiner = join::Joiner {
            world: &peers,
            files: self.files.clone(),
            manifest: self.manifest,
            checkpoint: self.checkpoint,
        };
        let fetched = tokio::select! {
            () = self.pump(events, records, &mut connected) => return Ok(None),
            fetched = fetch(&joiner) => fetched?,
        };
        self.view.update(|view| view.joining = None);
        Ok(Some((fetched, connected)))
    }

    /// Handles network events until the network stops. A joining node refuses all requests and
    /// ignores gossip.
    async fn pump(
        &self,
        events: &mut mpsc::Receiver<p2p::Event>,
        records: &mpsc::Sender<Item>,
        connected: &mut BTreeSet<Hotkey>,
    ) {
        while let Some(event) = events.recv().await {
            match event {
                p2p::Event::Connected { peer } => {
                    connected.insert(peer);
                }
                p2p::Event::Disconnected { peer } => {
                    connected.remove(&peer);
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

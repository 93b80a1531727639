//! Test nodes, and helpers that wait for conditions.
#![allow(dead_code, reason = "each target uses a part")]

pub(crate) mod raw_client;
pub(crate) mod requests;

use std::collections::BTreeSet;

use ed25519_dalek::SigningKey;
use ganglion_p2p::{Config, Event, Handle, PeerInfo, Topic, Verdict, start};
use ganglion_types::{Hotkey, Item, SubnetId, sign};
use ganglion_watchdog::WATCHDOG;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

pub(crate) const SUBNET: SubnetId = SubnetId::new([0x5a; 32]);

pub(crate) struct Node {
    pub(crate) handle: Handle,
    pub(crate) events: mpsc::Receiver<Event>,
}

pub(crate) fn key(seed: u8) -> SigningKey {
    SigningKey::from_bytes(&[seed; 32])
}

pub(crate) fn hotkey(seed: u8) -> Hotkey {
    sign::hotkey_of(&key(seed))
}

pub(crate) fn config(seed: u8, bootnodes: &[String]) -> Config {
    Config { bootnodes: bootnodes.to_vec(), ..Config::new(key(seed), SUBNET) }
}

impl Node {
    pub(crate) async fn start(config: Config) -> Self {
        let (handle, events) = start(config).await.expect("a node starts on a free port");
        Self { handle, events }
    }

    /// Returns the first listen address, with the peer id.
    pub(crate) fn address(&self) -> String {
        let listen = self.handle.listen_addresses();
        format!(
            "{}/p2p/{}",
            listen.first().expect("the node has a listen address"),
            self.handle.local_peer_id()
        )
    }

    pub(crate) fn hotkey(&self) -> Hotkey {
        self.handle.local_hotkey()
    }

    /// Waits until the peer table satisfies a condition.
    pub(crate) async fn wait_for_peers(
        &self,
        description: &str,
        condition: impl Fn(&[PeerInfo]) -> bool,
    ) {
        let deadline = Instant::now() + WATCHDOG;
        while !condition(&self.handle.peers()) {
            if timeout_at(deadline, self.handle.peers_changed()).await.is_err() {
                panic!("{description}: not within {WATCHDOG:?}: {:#?}", self.handle.peers());
            }
        }
    }

    pub(crate) async fn wait_connected(&self, count: usize) {
        let connected = |peers: &[PeerInfo]| peers.iter().filter(|p| p.connected).count() == count;
        self.wait_for_peers(&format!("{count} peers"), connected).await;
    }

    /// Waits until `count` peers have subscribed. A connected peer receives no gossip before that.
    pub(crate) async fn wait_subscribed(&self, count: usize) {
        let listens = |peers: &[PeerInfo]| peers.iter().filter(|p| p.subscribed).count() == count;
        self.wait_for_peers(&format!("{count} subscribed peers"), listens).await;
    }

    /// Discards events until `pick` returns a value for one.
    pub(crate) async fn event<T>(
        &mut self,
        description: &str,
        mut pick: impl FnMut(Event) -> Option<T>,
    ) -> T {
        let deadline = Instant::now() + WATCHDOG;
        loop {
            match timeout_at(deadline, self.events.recv()).await {
                Ok(Some(event)) => {
                    if let Some(picked) = pick(event) {
                        return picked;
                    }
                }
                Ok(None) => panic!("{description}: the node stopped"),
                Err(_) => panic!("{description}: not within {WATCHDOG:?}"),
            }
        }
    }

    /// Gives `verdict` on the next message and returns topic and payload.
    pub(crate) async fn validate_next(&mut self, verdict: Verdict) -> (Topic, Vec<u8>) {
        let (topic, token, bytes) = self
            .event("a gossiped message", |event| match event {
                Event::Gossip { topic, token, bytes, .. } => Some((topic, token, bytes)),
                _ => None,
            })
            .await;
        self.handle.verdict(token, verdict);
        (topic, bytes)
    }

    /// Waits for the records of `count` distinct peers, and returns all records received.
    pub(crate) async fn records(&mut self, count: usize) -> Vec<Item> {
        let mut records: Vec<Item> = Vec::new();
        let mut signers = BTreeSet::new();
        while signers.len() < count {
            let record = self
                .event("a record", |event| match event {
                    Event::Record { record } => Some(record),
                    _ => None,
                })
                .await;
            signers.insert(*record.body().signer());
            records.push(record);
        }
        records
    }

    pub(crate) async fn stop(self) {
        self.handle.shutdown();
        tokio::time::timeout(WATCHDOG, self.handle.stopped()).await.expect("the node stops");
    }
}

/// Starts a bootnode and `count - 1` other nodes, and waits until all are connected and subscribed
/// to each other.
pub(crate) async fn full_mesh(count: u8) -> Vec<Node> {
    let boot = Node::start(config(1, &[])).await;
    let bootnodes = [boot.address()];
    let mut nodes = vec![boot];
    for seed in 2..=count {
        nodes.push(Node::start(config(seed, &bootnodes)).await);
    }
    for node in &nodes {
        node.wait_subscribed(usize::from(count) - 1).await;
    }
    nodes
}

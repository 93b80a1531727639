//! Sends invalid gossip to a running node from unregistered peers.

use std::time::{Duration, Instant};

use ganglion::keys::KeyPair;
use ganglion_p2p::{self as p2p, Topic};
use ganglion_types::{
    AgreementMessage, Body, Canonical as _, CutId, Digest, Epoch, Hotkey, Item, Round, SubnetId,
    Vote, VoteType, Weights, sign,
};
use ganglion_watchdog::WATCHDOG;
use tokio::sync::mpsc;

use crate::support::process::{Node, pair, peer_of, subnet_of_two};
use crate::support::run::Ganglion;

/// A node of a subnet of one validator and one miner, and its home.
pub(crate) struct Host {
    // Declared before `home`, so that the process ends before its directory is removed.
    pub(crate) node: Node,
    home: Ganglion,
    address: String,
    pub(crate) subnet: SubnetId,
}

fn prepare(home: &Ganglion, tables: &str) -> SubnetId {
    subnet_of_two(home, "1h");
    // Disable commit-reveal, so that each weights item is valid or invalid on its own.
    let manifest = std::fs::read_to_string(home.path("s.toml")).unwrap();
    let plain = manifest
        .replace("commit_reveal_weights_enabled = true", "commit_reveal_weights_enabled = false");
    assert_ne!(plain, manifest);
    home.file("s.toml", &format!("{plain}\n{tables}"), 0o600);
    let id = home.ok(&["subnet", "id", "s.toml"]);
    SubnetId::from_hex(id.trim()).unwrap()
}

impl Host {
    pub(crate) fn start() -> Self {
        Self::with_tables("")
    }

    /// Starts a node whose manifest has these extra tables.
    pub(crate) fn with_tables(tables: &str) -> Self {
        let home = Ganglion::new();
        let subnet = prepare(&home, tables);
        let (listen, api) = Node::init(&home, "v", "v", &[]);
        let node = Node::run(&home, "v", &api, &[]);
        node.until("its first window", |node| {
            let status = node.get("/v1/status").unwrap_or_default();
            status["phase"] == "window" && status["signing"] == true
        });
        let address = format!("{listen}/p2p/{}", peer_of(&home, "v"));
        Self { node, home, address, subnet }
    }

    /// Returns the node's listen address without the peer id.
    pub(crate) fn listen(&self) -> &str {
        self.address.split("/p2p/").next().unwrap_or_default()
    }

    fn until(&self, what: &str, holds: impl Fn() -> bool) {
        self.node.until(what, |_| holds());
    }

    /// Reads the `ganglion_items_total` counter for a kind and a result.
    fn counted(&self, kind: &str, result: &str) -> u64 {
        let name = format!("ganglion_items_total{{kind=\"{kind}\",result=\"{result}\"}} ");
        let text = self.node.text("/metrics").unwrap_or_default();
        text.lines().find_map(|line| line.strip_prefix(&name)).map_or(0, |n| n.parse().unwrap())
    }

    fn score_of(&self, peer: &Hotkey) -> f64 {
        let text = self.node.text("/v1/peers").unwrap();
        let peers: Vec<ganglion::api::types::Peer> = serde_json::from_str(&text).unwrap();
        peers.iter().find(|entry| entry.hotkey == peer.to_string()).unwrap().score
    }
}

/// Connects an unregistered peer, and returns its hotkey, network handle and event receiver.
pub(crate) async fn connect_peer(
    node: &Host,
    seed: u8,
) -> (Hotkey, p2p::Handle, mpsc::Receiver<p2p::Event>) {
    let key = ed25519_dalek::SigningKey::from_bytes(&[seed; 32]);
    let hotkey = sign::hotkey_of(&key);
    let mut config = p2p::Config::new(key, node.subnet);
    config.bootnodes = vec![node.address.clone()];
    config.discover = false;
    let (handle, events) = p2p::start(config).await.unwrap();
    let end = Instant::now() + WATCHDOG;
    while !handle.peers().iter().any(|peer| peer.connected && peer.subscribed) {
        assert!(Instant::now() < end, "no subscribed connection");
        let _ = tokio::time::timeout(Duration::from_secs(1), handle.peers_changed()).await;
    }
    (hotkey, handle, events)
}

fn weights(key: &KeyPair, epoch: u64, seq: u64, entries: &[(u16, u16)]) -> Weights {
    Weights {
        signer: key.hotkey(),
        mechid: 0,
        epoch: Epoch::new(epoch),
        seq,
        entries: entries.to_vec(),
        task_preimage: ganglion_types::seed::element(&key.seed_chain_start(0), epoch)
            .unwrap_or(Digest::ZERO),
    }
}

fn signed(subnet: SubnetId, key: &KeyPair, body: Weights) -> Vec<u8> {
    Item::sign(subnet, Body::Weights(body), key.signing_key()).to_bytes()
}

/// An invalid item's topic and bytes, and the expected `kind` and `result` metric labels.
type InvalidItem = (Topic, Vec<u8>, &'static str, &'static str);

/// Returns invalid items that an honest but out-of-sync peer might forward.
fn unpenalised_items(subnet: SubnetId, key: &KeyPair, unregistered: &KeyPair) -> Vec<InvalidItem> {
    let row = |key: &KeyPair, epoch| weights(key, epoch, 1 << 40, &[(1, 65_535)]);
    vec![
        (Topic::Weights, signed(subnet, key, row(key, 0)), "weights", "stale"),
        (Topic::Weights, signed(subnet, key, row(key, 9)), "weights", "future"),
        (
            Topic::Weights,
            signed(subnet, unregistered, row(unregistered, 1)),
            "weights",
            "not_permitted",
        ),
        (
            Topic::Weights,
            signed(subnet, key, weights(key, 1, 1 << 41, &[(7, 65_535)])),
            "weights",
            "inadmissible",
        ),
    ]
}

/// Returns invalid items that no honest peer would forward.
fn penalised_items(subnet: SubnetId, key: &KeyPair) -> Vec<InvalidItem> {
    let good = signed(subnet, key, weights(key, 1, 1 << 42, &[(1, 65_535)]));
    let mut forged = good.clone();
    if let Some(last) = forged.last_mut() {
        *last ^= 1;
    }
    let foreign = signed(SubnetId::new([9; 32]), key, weights(key, 1, 1, &[(1, 65_535)]));
    let mut vote = Vote::sign(
        &subnet,
        VoteType::Prevote,
        Epoch::new(1),
        Round::new(0),
        Some(CutId::new([1; 32])),
        key.signing_key(),
    );
    vote.round = Round::new(1);
    let vote = AgreementMessage::Vote(vote).to_bytes();
    vec![
        (Topic::Weights, [good.clone(), vec![0x78, 1]].concat(), "unknown", "non_canonical"),
        (Topic::Weights, vec![0xff; 50], "unknown", "malformed"),
        (Topic::Ops, good, "unknown", "wrong_kind"),
        (Topic::Weights, foreign, "unknown", "wrong_subnet"),
        (Topic::Weights, forged, "weights", "bad_signature"),
        (Topic::Agreement, vec![0xee; 40], "unknown", "malformed"),
        (Topic::Agreement, vote, "vote", "bad_signature"),
    ]
}

fn send(node: &Host, from: &p2p::Handle, bad: Vec<InvalidItem>) -> Vec<Vec<u8>> {
    let mut sent = Vec::new();
    for (topic, bytes, kind, result) in bad {
        let before = node.counted(kind, result);
        from.publish(topic, bytes.clone()).unwrap();
        node.until(&format!("{kind} counted as {result}"), || node.counted(kind, result) > before);
        sent.push(bytes);
    }
    sent
}

#[test]
fn invalid_gossip_is_counted_penalised_and_not_forwarded() {
    let node = Host::start();
    let key = pair(&node.home, "v");
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let ((sender, handle, _events), (_, listener, mut received)) =
        runtime.block_on(async { (connect_peer(&node, 51).await, connect_peer(&node, 52).await) });
    let other = KeyPair::from_seed(&[53; 32]);
    let mut bad = send(&node, &handle, unpenalised_items(node.subnet, &key, &other));
    let score = node.score_of(&sender);
    assert!(score >= -0.5, "penalised for items it could not validate: {score}");
    // Use a new peer for each item, because the node ignores a peer after a few invalid ones.
    for (seed, case) in (60..).zip(penalised_items(node.subnet, &key)) {
        let (offender, theirs, _events) = runtime.block_on(connect_peer(&node, seed));
        bad.extend(send(&node, &theirs, vec![case]));
        node.until("the sender's score falls", || node.score_of(&offender) < -1.0);
    }

    // The listener must be connected only to the node, so that all it receives was forwarded by the
    // node.
    assert_eq!(listener.peers().iter().filter(|peer| peer.connected).count(), 1);

    // A valid item is forwarded, and no invalid one arrives before it.
    let good = signed(node.subnet, &key, weights(&key, 1, 1 << 43, &[(1, 65_535)]));
    handle.publish(Topic::Weights, good.clone()).unwrap();
    runtime.block_on(async {
        let limit = tokio::time::Instant::now() + WATCHDOG;
        loop {
            let event = tokio::time::timeout_at(limit, received.recv()).await;
            let event = event.expect("the good item arrives").expect("the network runs");
            if let p2p::Event::Gossip { bytes, .. } = event {
                assert!(!bad.contains(&bytes), "a bad item was forwarded");
                if bytes == good {
                    break;
                }
            }
        }
    });
}

#[test]
fn reports_locked_directory_and_taken_port_with_hint() {
    let node = Host::start();
    let output = node.home.run(&["run", "--node", "v"]);
    assert_eq!(output.code, 3, "{output:?}");
    assert!(output.err.contains("error[data-locked]: "), "{output:?}");
    assert!(output.err.contains("  help: Stop the process"), "{output:?}");

    let taken = node.address.split("/p2p/").next().unwrap().to_owned();
    let api = node.node.api.clone();
    for (name, listen, api) in
        [("a", taken.as_str(), "127.0.0.1:0"), ("b", "/ip4/127.0.0.1/tcp/0", api.as_str())]
    {
        node.home.ok(&[
            "init",
            "--manifest",
            "s.toml",
            "--hotkey",
            "m",
            "--node",
            name,
            "--listen",
            listen,
            "--api",
            api,
        ]);
        let output = node.home.run(&["run", "--node", name]);
        assert_eq!(output.code, 3, "{output:?}");
        assert!(output.err.contains("  help: Stop the process that listens there"), "{output:?}");
    }
    // The node that owns the lock and the ports is unaffected.
    assert!(node.node.text("/healthz").is_some());
}

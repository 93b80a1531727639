//! Finds the peers from which a restored node can fetch the epochs after its backup.

use std::collections::BTreeMap;
use std::time::Duration;

use ed25519_dalek::SigningKey;
use ganglion_p2p as p2p;
use ganglion_types::SubnetId;

use crate::api::types::Peer;
use crate::api::{Client, reachable};
use crate::cli::exit::{Failure, no_randomness};
use crate::config::Config;
use crate::node::NodeError;

const ADDRESSES_PER_PEER: usize = 2;
const CONNECT_TIME: Duration = Duration::from_secs(10);

/// Returns addresses of the node's connected peers, validators first; none if it is stopped.
pub(super) fn of_running_node(config: &Config) -> Vec<String> {
    let ask = |address| Client::new(&reachable(address).to_string()).ok()?.get("/v1/peers").ok();
    let mut peers: Vec<Peer> =
        crate::http::announced(&config.data_dir).and_then(ask).unwrap_or_default();
    peers.retain(|peer| peer.connected);
    peers.sort_by_key(|peer| (peer.role != "validator", peer.uid.is_none()));
    let mut all = Vec::new();
    for peer in peers {
        let suffix = format!("/p2p/{}", peer.peer_id);
        let bare = peer.addresses.iter().map(|address| address.trim_end_matches(&suffix));
        let direct = bare.filter(|address| address.contains("/tcp/") && !address.contains("/p2p"));
        all.extend(direct.take(ADDRESSES_PER_PEER).map(|address| format!("{address}{suffix}")));
    }
    all.truncate(p2p::limits::BOOTNODES_MAX);
    all
}

/// Returns those of `addresses` whose peers are the first to answer as nodes of `subnet`.
pub(super) fn answering(subnet: SubnetId, addresses: &[String]) -> Result<Vec<String>, Failure> {
    if addresses.is_empty() {
        return Ok(Vec::new());
    }
    let mut secret = [0; 32];
    getrandom::fill(&mut secret).map_err(no_randomness)?;
    let settings = p2p::Config {
        bootnodes: addresses.iter().take(p2p::limits::BOOTNODES_MAX).cloned().collect(),
        discover: false,
        ..p2p::Config::new(SigningKey::from_bytes(&secret), subnet)
    };
    crate::cli::operate::run::runtime()?.block_on(async {
        let (network, _events) =
            p2p::internal::start_unlisted(settings).await.map_err(NodeError::from)?;
        // `agent` is set once a peer has identified this subnet.
        let identified = || -> BTreeMap<String, Vec<String>> {
            let peers = network.peers().into_iter().filter(|peer| peer.agent.is_some());
            peers.map(|peer| (peer.peer_id, peer.addresses)).collect()
        };
        let first = async { while identified().is_empty() && network.peers_changed().await {} };
        let _ = tokio::time::timeout(CONNECT_TIME, first).await;
        let found = identified();
        network.shutdown();
        let answers = |address: &&String| {
            found.iter().any(|(id, known)| address.ends_with(id) || known.contains(address))
        };
        Ok(addresses.iter().filter(answers).cloned().collect())
    })
}

//! Carries a node's peers through a backup. They have the later epochs, and cannot dial a restored
//! node at its new address.

use std::cmp::Reverse;

use ganglion_api::states::NodeRole;
use ganglion_api::types::Peer;
use ganglion_api::{Client, reachable};
use ganglion_config::keys::KeyFile;
use ganglion_config::settings::Config;
use ganglion_p2p as p2p;
use ganglion_runtime::node::NodeError;
use ganglion_storage::Store;
use ganglion_types::{Body, Canonical as _, Item, PeerRecord, limits};

const ADDRESSES_PER_PEER: usize = 2;

fn decode(record: &[u8]) -> Option<PeerRecord> {
    match Item::from_bytes(record, limits::ITEM_BYTES).ok()?.body() {
        Body::PeerRecord(record) => Some(record.clone()),
        _ => None,
    }
}

/// Puts a backup's peer records into the tables. The node verifies and dials them when it starts.
pub(super) fn store(mut store: Store, records: &[String]) -> Result<(), NodeError> {
    for bytes in records.iter().filter_map(|record| hex::decode(record).ok()) {
        if let Some(record) = decode(&bytes) {
            store.put_peer(*record.signer.as_bytes(), record.expires, &bytes)?;
        }
    }
    Ok(store.flush()?)
}

/// Returns the addresses that `restore` tries: those of a running node's connected peers,
/// validators first, and then those of the newest stored records.
pub(super) fn addresses(config: &Config, records: &[Vec<u8>]) -> Vec<String> {
    let ask = |address| Client::new(&reachable(address).to_string()).ok()?.peers().ok();
    let mut peers: Vec<Peer> =
        ganglion_api::announced(&config.data_dir).and_then(ask).unwrap_or_default();
    peers.retain(|peer| peer.connected);
    peers.sort_by_key(|peer| (peer.role != NodeRole::Validator, peer.uid.is_none()));
    let mut peers: Vec<_> = peers.into_iter().map(|peer| (peer.peer_id, peer.addresses)).collect();

    let mut records: Vec<_> = records.iter().filter_map(|record| decode(record)).collect();
    records.sort_by_key(|record| Reverse(record.expires));
    let own = KeyFile::read(&config.hotkey).ok().and_then(|key| key.public());
    for record in records {
        if let Some(id) = p2p::peer_id(&record.signer)
            && own.as_ref() != Some(record.signer.as_bytes())
            && peers.iter().all(|(known, _)| *known != id)
        {
            peers.push((id, record.addresses));
        }
    }

    let mut all = Vec::new();
    for (id, addresses) in peers {
        let suffix = format!("/p2p/{id}");
        let bare = addresses.iter().map(|address| address.trim_end_matches(&suffix));
        let direct = bare.filter(|address| address.contains("/tcp/") && !address.contains("/p2p"));
        all.extend(direct.take(ADDRESSES_PER_PEER).map(|address| format!("{address}{suffix}")));
    }
    all.truncate(p2p::limits::BOOTNODES_MAX);
    all
}

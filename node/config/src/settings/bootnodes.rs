//! The identities of the configured bootnodes.

use std::collections::BTreeSet;

use ganglion_types::Hotkey;
use multiaddr::PeerId;

use super::{Address, Config};
use crate::keys::peer_id;

/// The hotkeys of the bootnodes whose addresses end with a peer id.
#[must_use]
pub fn bootnode_hotkeys(config: &Config) -> BTreeSet<Hotkey> {
    config.bootnodes.iter().filter_map(hotkey_in).collect()
}

fn hotkey_in(address: &Address) -> Option<Hotkey> {
    let id: PeerId = address.as_str().rsplit_once("/p2p/")?.1.parse().ok()?;
    Some(Hotkey::new(*id.to_bytes().last_chunk()?)).filter(|hotkey| peer_id(hotkey) == id)
}

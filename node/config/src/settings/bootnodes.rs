//! The identities of the configured bootnodes.

use std::collections::BTreeSet;

use ganglion_types::Hotkey;
use multiaddr::PeerId;

use super::{Address, Config, Relaunched};
use crate::keys::peer_id;

impl Config {
    /// Returns the hotkeys of the bootnodes whose addresses end with a peer id. The former peers that a
    /// relaunch adds are left out, since the operator did not choose them.
    #[must_use]
    pub fn bootnode_hotkeys(&self) -> BTreeSet<Hotkey> {
        let added = Relaunched::read(&self.data_dir).unwrap_or_default().peers;
        let setting = self.shown().iter().find(|shown| shown.key == "bootnodes");
        let is_chosen = |address: &&Address| {
            let text = address.to_string();
            !added.contains(&text) || setting.is_some_and(|shown| shown.values.contains(&text))
        };
        self.bootnodes.iter().filter(is_chosen).filter_map(hotkey_in).collect()
    }
}

fn hotkey_in(address: &Address) -> Option<Hotkey> {
    let id: PeerId = address.as_str().rsplit_once("/p2p/")?.1.parse().ok()?;
    Some(Hotkey::new(*id.to_bytes().last_chunk()?)).filter(|hotkey| peer_id(hotkey) == id)
}

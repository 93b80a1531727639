//! Helpers for nodes of a subnet whose epochs are too long to close during a test.

use ganglion::keys::KeyKind;
use ganglion_types::{Hyperparameters, Manifest};

use crate::support::process::{Node, peer_of};
use crate::support::run::Ganglion;
use crate::support::world::{hot, manifest};

/// Returns a manifest with one-hour epochs, so that none closes during a test.
pub(crate) fn slow_subnet(validators: u8, miners: u8) -> Manifest {
    let stakes = vec![50; usize::from(validators)];
    let plain = manifest(&stakes, miners, Hyperparameters::default());
    Manifest { epoch_ms: 3_600_000, genesis_time: 1_700_000_000_000, ..plain }
}

/// Returns a home with the keys of participants 0 to 8 as `h0` to `h8`, and the manifest as
/// `s.toml`.
pub(crate) fn home(manifest: &Manifest) -> Ganglion {
    let home = Ganglion::new();
    for number in 0..9 {
        home.add_key(KeyKind::Hotkey, &format!("h{number}"), &hot(number));
    }
    home.file("s.toml", &ganglion::manifest::render(manifest), 0o644);
    home
}

/// A node's bootnode address and API address.
pub(crate) struct NodeAddresses {
    pub(crate) bootnode: String,
    pub(crate) api: String,
}

pub(crate) fn init_node(home: &Ganglion, hotkey: &str, more: &[&str]) -> NodeAddresses {
    let (listen, api) = Node::init(home, hotkey, hotkey, more);
    NodeAddresses { bootnode: format!("{listen}/p2p/{}", peer_of(home, hotkey)), api }
}

pub(crate) fn data_dir(home: &Ganglion, hotkey: &str) -> std::path::PathBuf {
    home.path(&format!("home/nodes/{hotkey}"))
}

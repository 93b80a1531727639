//! Adjusts the settings of a node that has moved to a successor subnet (`docs/spec/relaunch.md`).
//!
//! The move cannot rewrite settings that come from flags or the environment, so it stores a record
//! that is applied after they are resolved.

use std::path::Path;

use ganglion_base::files::{self, Access, FileError};
use ganglion_base::units;
use serde::{Deserialize, Serialize};

use super::resolve::address;
use super::{Config, MANIFEST_NAME};

const FILE: &str = "relaunched.json";
const BYTES_MAX: u64 = 64 * 1024;
const BOOTNODES_MAX: usize = 32;
/// How long after the move the parent subnet's peers are used as bootnodes. By then the node has
/// stored the peers that also moved.
const PEERS_MS: u64 = 7 * 24 * 60 * 60 * 1_000;

/// The record of a node's last move to a successor subnet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Relaunched {
    /// Time of the move, in Unix milliseconds.
    pub at_ms: u64,
    /// The ids of the subnets that the node has left, in hexadecimal.
    pub parents: Vec<String>,
    /// The values of the `checkpoint` setting for the subnets in `parents`.
    pub checkpoints: Vec<String>,
    /// Addresses of the parent's peers, each with its peer id.
    pub peers: Vec<String>,
}

impl Relaunched {
    /// Reads the record in a data directory; returns `None` if it is missing or damaged.
    #[must_use]
    pub fn read(data_dir: &Path) -> Option<Self> {
        serde_json::from_str(&files::read_text(&data_dir.join(FILE), BYTES_MAX).ok()?).ok()
    }

    /// Writes the record, omitting peers that are not valid bootnode addresses.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write(mut self, data_dir: &Path) -> Result<(), FileError> {
        self.peers.retain(|peer| address(peer, true).is_ok());
        self.peers.truncate(BOOTNODES_MAX);
        let text = format!("{:#}\n", serde_json::json!(self));
        files::write_atomic(&data_dir.join(FILE), text.as_bytes(), Access::Shared, true)
    }
}

impl Config {
    /// If the node has moved to a successor, replaces a parent's manifest with the successor's, drops a
    /// parent's checkpoint, and adds the parent's peers to the bootnodes.
    pub fn follow_relaunch(&mut self) {
        let Some(moved) = Relaunched::read(&self.data_dir) else { return };
        let own = self.data_dir.join(MANIFEST_NAME);
        let is_parent = |path| {
            let manifest = crate::manifest::load(path);
            manifest.is_ok_and(|manifest| moved.parents.contains(&manifest.subnet_id().to_hex()))
        };
        if self.manifest != own && is_parent(&self.manifest) {
            self.manifest = own;
        }
        self.checkpoint.take_if(|checkpoint| moved.checkpoints.contains(&checkpoint.to_string()));
        if units::now_ms().saturating_sub(moved.at_ms) < PEERS_MS {
            for peer in moved.peers.iter().filter_map(|peer| address(peer, true).ok()) {
                if self.bootnodes.len() < BOOTNODES_MAX && !self.bootnodes.contains(&peer) {
                    self.bootnodes.push(peer);
                }
            }
        }
    }
}

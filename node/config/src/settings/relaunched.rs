//! Adjusts the settings of a node that has moved to a successor (`docs/spec/relaunch.md`).
//!
//! Settings may come from flags or the environment, which a move cannot rewrite. It leaves a record instead.

use std::path::Path;

use ganglion_base::files::{self, Access, FileError};
use ganglion_base::units;
use serde::{Deserialize, Serialize};

use super::resolve::address;
use super::{Config, MANIFEST_NAME};

const FILE: &str = "relaunched.json";
const BYTES_MAX: u64 = 64 * 1024;
const BOOTNODES_MAX: usize = 32;
/// For so long the parent's peers are dialled. By then the node has stored those that moved.
const PEERS_MS: u64 = 7 * 24 * 60 * 60 * 1_000;

/// What a data directory records of its last move.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Relaunched {
    /// When it moved, in unix milliseconds.
    pub at_ms: u64,
    /// The ids of the subnets that it has left, in hexadecimal.
    pub parents: Vec<String>,
    /// The values that `checkpoint` had for those subnets.
    pub checkpoints: Vec<String>,
    /// Addresses of the parent's peers, each with its peer id.
    pub peers: Vec<String>,
}

impl Relaunched {
    /// The record in a data directory; `None` if there is none, or it is damaged.
    #[must_use]
    pub fn read(data_dir: &Path) -> Option<Self> {
        serde_json::from_str(&files::read_text(&data_dir.join(FILE), BYTES_MAX).ok()?).ok()
    }

    /// Writes the record, without the peers that could not be bootnodes.
    ///
    /// # Errors
    /// The file cannot be written.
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
            manifest.is_ok_and(|one| moved.parents.contains(&one.subnet_id().to_hex()))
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

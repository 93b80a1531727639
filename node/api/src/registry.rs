//! What the API says of a registry that another chain keeps.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What this node knows of the registry that the subnet follows.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct Seen {
    /// Height of the newest block that this node read.
    pub height: Option<u64>,
    /// Digest of what it read there.
    pub digest: Option<String>,
    /// Why the last reading failed, if it did.
    pub error: Option<String>,
}

/// `GET /v1/registry`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RegistryView {
    /// Hash of the chain's first block.
    pub genesis: String,
    /// Number of the subnet there.
    pub netuid: u16,
    /// Blocks between two that are read.
    pub every: u64,
    /// The snapshot that the subnet took last; none before the first.
    pub taken: Option<RegistryPoint>,
    /// What this node reads itself; none if it reads nothing.
    pub read: Option<Seen>,
}

/// A snapshot that the subnet took.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RegistryPoint {
    /// Height of the block.
    pub height: u64,
    /// Hash of the block.
    pub block: String,
    /// Digest of the snapshot, as cuts name it.
    pub digest: String,
    /// Uids that the chain lets set weights.
    pub permits: usize,
}

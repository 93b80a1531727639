//! API types for an external registry maintained on another chain.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// This node's latest reading of the external registry.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct Seen {
    /// Height of the newest block that this node read.
    pub height: Option<u64>,
    /// Digest of the registry at that block.
    pub digest: Option<String>,
    /// Why the last reading failed, if it did.
    pub error: Option<String>,
}

/// `GET /v1/registry`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RegistryView {
    /// Hash of the chain's first block.
    pub genesis: String,
    /// Number of the subnet on that chain.
    pub netuid: u16,
    /// Interval between registry snapshots, in blocks.
    pub every: u64,
    /// The snapshot that the subnet last adopted; null before the first.
    pub taken: Option<RegistryPoint>,
    /// This node's own reading; null if it does not read the chain.
    pub read: Option<Seen>,
}

/// A registry snapshot adopted by the subnet.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RegistryPoint {
    /// Height of the block.
    pub height: u64,
    /// Hash of the block.
    pub block: String,
    /// Digest of the snapshot, as referenced by cuts.
    pub digest: String,
    /// Number of uids with a validator permit on the chain.
    pub permits: usize,
}

//! API types for anchors found on a chain and for witness logs.

use ganglion_chain::Finality;
use ganglion_chain::outbox::{Judged, Truth};
use ganglion_types::{Canonical as _, MerkleProof, hex};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An element of `GET /v1/anchors/find/{epoch}`: an anchor from any publisher that covers the
/// epoch.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AnchorFound {
    /// First epoch.
    pub first: u64,
    /// Last epoch.
    pub last: u64,
    /// Cut of the last epoch, according to the anchor.
    pub cut: String,
    /// `same`: matches this node's cuts; `other`: differs; `unknown`: this node lacks some of the
    /// cuts.
    pub truth: String,
    /// The publisher.
    pub publisher: String,
    /// Height of the block.
    pub height: u64,
    /// Hash of the block.
    pub block: String,
    /// Index of the transaction in the block.
    pub index: u32,
    /// Hash of the transaction.
    pub transaction: String,
    /// `final`, or the number of confirmations, counting its own block.
    pub finality: String,
    /// The payload's 184 bytes, hexadecimal.
    pub payload: String,
    /// Canonical Merkle proof from the epoch's cut to the range root, hex; null if this node lacks
    /// the cuts.
    pub path: Option<String>,
}

impl AnchorFound {
    /// Converts an anchor that was compared with this node's cuts to its API type.
    #[must_use]
    pub fn of(judged: &Judged, path: Option<&MerkleProof>) -> Self {
        let Judged { found, truth } = judged;
        let truth = match truth {
            Truth::Same => "same",
            Truth::Other => "other",
            Truth::Unknown => "unknown",
        };
        Self {
            first: found.payload.first().get(),
            last: found.payload.last().get(),
            cut: found.payload.last_cut().to_hex(),
            truth: truth.into(),
            publisher: found.publisher.to_string(),
            height: found.point.height,
            index: found.point.index,
            block: format!("0x{}", hex(&found.point.block)),
            transaction: format!("0x{}", hex(&found.point.transaction)),
            finality: match found.finality {
                Finality::Final => "final".into(),
                Finality::Confirmations(blocks) => blocks.to_string(),
            },
            payload: hex(&found.payload.to_bytes()),
            path: path.map(|path| hex(&path.to_bytes())),
        }
    }
}

/// Summary of this node's copy of another node's witness log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WitnessSeen {
    /// Hotkey of the witness.
    pub hotkey: String,
    /// Number of the oldest stored entry.
    pub first: u64,
    /// Number of the newest stored entry.
    pub last: u64,
    /// The last epoch that the newest entry covers.
    pub epoch: u64,
    /// Timestamp of the newest entry by the witness's clock, Unix milliseconds.
    pub time: u64,
    /// Proof that the witness rewrote its log: two signed entries with the same predecessor, hex,
    /// 328 bytes each.
    pub rewrite: Option<String>,
}

/// An element of `GET /v1/anchors/entries`: an entry of this node's own witness log.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AnchorEntry {
    /// Position in the log, from 0.
    pub number: u64,
    /// The witness's clock, Unix milliseconds.
    pub time: u64,
    /// First epoch.
    pub first: u64,
    /// Last epoch.
    pub last: u64,
    /// Cut of the last epoch.
    pub cut: String,
    /// Id of the entry, referenced by the next one.
    pub id: String,
    /// Hotkey of the witness.
    pub hotkey: String,
    /// The 328 signed bytes, hex. They serve as evidence if the log is later rewritten.
    pub bytes: String,
}

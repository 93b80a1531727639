//! API types for anchors found on a chain and for witness logs.

use ganglion_chain::Finality;
use ganglion_chain::outbox::{Judged, Truth};
use ganglion_types::{Canonical as _, MerkleProof, hex};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::states::{AnchorMatch, AnchorState};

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
    #[schema(value_type = String)]
    pub truth: AnchorMatch,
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
            Truth::Same => AnchorMatch::Same,
            Truth::Other => AnchorMatch::Other,
            Truth::Unknown => AnchorMatch::Unknown,
        };
        Self {
            first: found.payload.first().get(),
            last: found.payload.last().get(),
            cut: found.payload.last_cut().to_hex(),
            truth,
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

/// Anchoring status.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
// The schema keeps its former name, which generated clients use.
#[schema(as = Board)]
pub struct AnchorStatus {
    /// The chain, such as `embedded:5…` or `evm:1:0x…`.
    pub chain: String,
    /// The publishing account; absent if the chain is only read.
    pub publisher: Option<String>,
    /// Every epoch up to this one is anchored and final.
    pub done: u64,
    /// The newest certified epoch.
    pub certified: u64,
    /// This node's rank among the publishers, starting at 0.
    pub rank: u32,
    /// The range of certified epochs that still wait for an anchor to be started.
    pub queued: Option<(u64, u64)>,
    /// Anchors in progress.
    pub under_way: Vec<FlightSeen>,
    /// The most recent final anchors, newest first.
    pub settled: Vec<FlightSeen>,
    /// The problem that an operator must fix, if any.
    pub parked: Option<String>,
    /// Whether anchoring is waiting for funds.
    pub held: bool,
    /// The last failure, whether or not it needs an operator.
    pub failure: Option<String>,
    /// The last anchor whose cuts differ from this node's.
    pub stranger: Option<String>,
    /// Height of the chain's newest block, as of the last query.
    pub height: Option<u64>,
    /// Height of the chain's newest final block.
    pub finalized: Option<u64>,
    /// Account balance, in the chain's smallest unit.
    pub balance: Option<String>,
    /// Estimated cost of the next anchor, in the chain's smallest unit.
    pub price: Option<String>,
    /// Total cost of this node's final anchors since its anchor file was created, in the chain's
    /// smallest unit.
    #[serde(default)]
    pub spent: String,
    /// The cost of a day's anchors at the current settings; absent without a chain, or before it
    /// answers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_day: Option<DailyCost>,
    /// The unspent part of `anchor_daily_budget`, in the chain's smallest unit; absent without a
    /// budget.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub budget_left: Option<String>,
    /// Whether anchoring is held because the next anchor would exceed the daily budget.
    #[serde(default)]
    pub over_budget: bool,
    /// Whether requests are being spaced because the chain's endpoint limits their rate.
    #[serde(default)]
    pub rate_limited: bool,
    /// Decimal places of the chain's currency, known after the first query.
    #[serde(skip)]
    pub decimals: Option<u8>,
    /// A warning for the operator, if any.
    pub warning: Option<String>,
}

/// The status of one anchor.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FlightSeen {
    /// The first epoch that the anchor covers.
    pub first: u64,
    /// The last epoch that the anchor covers.
    pub last: u64,
    /// The anchored cut.
    pub cut: String,
    /// `unknown`, `prepared`, `pending`, `included` or `final`.
    #[schema(value_type = String)]
    pub state: AnchorState,
    /// Number of transactions signed for the anchor.
    pub transactions: usize,
    /// Height of the block that includes the anchor.
    pub height: Option<u64>,
    /// Hash of the anchor's transaction.
    pub transaction: Option<String>,
    /// The publisher, if it is not this node.
    pub by: Option<String>,
}

/// The cost of a day's anchors for the node that pays. A slow chain gets fewer, larger anchors.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DailyCost {
    /// The setting `anchor_every`.
    pub every: u64,
    /// Number of anchors.
    pub anchors: f64,
    /// Their gas, on an EVM chain.
    pub gas: Option<f64>,
    /// Their maximum fees at the current price, in whole units of `currency`.
    pub fees_max: f64,
    /// The symbol of the chain's currency, or `units`.
    pub currency: String,
}

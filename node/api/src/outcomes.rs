//! The part of `GET /v1/status` that says whether a node does the work that it is meant to do.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The role that a node is meant to have. A lost uid or a wrong hotkey does not change it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum IntendedRole {
    /// The node has had a seat on the committee.
    Validator,
    /// The node has had a miner's uid.
    Miner,
    /// The node has had a miner's uid in a competition, where validators run the entries.
    Contestant,
    /// The node is set up to mine or validate, and waits for a uid, stake or a takeover.
    Standby,
    /// A rotation has given the node's uid to another hotkey.
    Retired,
    /// The node only follows the subnet.
    Observer,
    /// A role that only a later release knows. No node reports this value.
    #[serde(other)]
    Unknown,
}

impl IntendedRole {
    /// Every role that a node can report.
    pub const ALL: [Self; 6] = [
        Self::Validator,
        Self::Miner,
        Self::Contestant,
        Self::Standby,
        Self::Retired,
        Self::Observer,
    ];

    /// Returns the role's name in JSON and in the metrics.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Validator => "validator",
            Self::Miner => "miner",
            Self::Contestant => "contestant",
            Self::Standby => "standby",
            Self::Retired => "retired",
            Self::Observer => "observer",
            Self::Unknown => "unknown",
        }
    }
}

/// The role that a node is meant to have, and when its work last counted. Times are Unix
/// milliseconds. They start when the node takes up its role, and advance while no work is due.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OwnOutcomes {
    /// The role that the node is meant to have.
    pub intended_role: IntendedRole,
    /// Whether the node's hotkey has a uid.
    pub registered: bool,
    /// The time of the last cut that cited the node's inclusion list; null unless it is meant to
    /// validate.
    pub list_certified_ms: Option<u64>,
    /// The time of the last cut with new weights of the node; null unless it is meant to validate.
    pub weights_certified_ms: Option<u64>,
    /// When validators last scored the node above 0; null unless it is meant to mine.
    pub scored_ms: Option<u64>,
    /// For how many epochs a working validator of this subnet may publish no weights.
    pub scoring_limit_epochs: u64,
    /// When the approved package that the node may not or cannot run applies; null if there is none.
    pub upgrade_applies_ms: Option<u64>,
}

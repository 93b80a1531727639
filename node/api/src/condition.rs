//! The parts of `GET /v1/status` that report the stake that is online and scores, and notices.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::states::NodeRole;
use crate::types::Amount;

/// How peers reach a node, and whom it cannot reach.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Connectivity {
    /// Public addresses at which peers have dialed this node back, without `/p2p/`.
    pub confirmed: Vec<String>,
    /// The number of relays through which peers can reach this node.
    pub relays: usize,
    /// Participants with which this node should exchange tasks, but cannot connect: the committee,
    /// and for its members the miners. They are offline, or the network between them is at fault.
    pub unreachable: Vec<UnreachablePeer>,
}

/// A participant to which a node cannot connect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnreachablePeer {
    /// Hotkey, SS58.
    pub hotkey: String,
    /// The participant's uid.
    pub uid: u16,
    /// `validator` or `miner`.
    #[schema(value_type = String)]
    pub role: NodeRole,
}

/// The part of the committee that is online.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Presence {
    /// Stake of the validators that are online.
    pub online_rao: Amount,
    /// Total stake of the committee.
    pub total_rao: Amount,
    /// Validators that are not signing or have disconnected, largest stake first.
    pub missing: Vec<MissingValidator>,
}

impl Presence {
    /// Computes the online stake from the committee's `total` in rao and its `missing` members.
    #[must_use]
    pub fn new(total: u64, mut missing: Vec<MissingValidator>) -> Self {
        missing.sort_by_key(|validator| (std::cmp::Reverse(validator.stake_rao.0), validator.uid));
        let online = missing
            .iter()
            .fold(total, |left, validator| left.saturating_sub(validator.stake_rao.0));
        Self { online_rao: Amount(online), total_rao: Amount(total), missing }
    }

    /// Returns whether more than two thirds of the stake is online.
    #[must_use]
    pub fn can_certify(&self) -> bool {
        u128::from(self.online_rao.0) * 3 > u128::from(self.total_rao.0) * 2
    }

    /// Returns the percentage of the stake that is online, rounded down.
    #[must_use]
    pub fn percent(&self) -> u128 {
        u128::from(self.online_rao.0) * 100 / u128::from(self.total_rao.0.max(1))
    }
}

/// The part of the committee that scores. A member is in neither group until this node has seen its
/// scores, or missed them for long enough.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Scoring {
    /// Stake of the validators whose new scores are in a recent cut.
    pub scoring_rao: Amount,
    /// Stake of the validators that have stopped scoring. From half on, the subnet does not work.
    pub stopped_rao: Amount,
    /// Total stake of the committee.
    pub total_rao: Amount,
    /// The validators that score, largest stake first.
    pub scoring_uids: Vec<u16>,
    /// The validators that have stopped, largest stake first.
    pub stopped_uids: Vec<u16>,
}

/// A committee member that appears offline to this node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MissingValidator {
    /// Hotkey, SS58.
    pub hotkey: String,
    /// The validator's uid.
    pub uid: u16,
    /// The validator's stake, including delegations.
    pub stake_rao: Amount,
}

impl MissingValidator {
    /// Creates an entry; `stake` is in rao.
    #[must_use]
    pub const fn new(hotkey: String, uid: u16, stake: u64) -> Self {
        Self { hotkey, uid, stake_rao: Amount(stake) }
    }
}

/// An ongoing condition that the operator should know about, with its remedy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Notice {
    /// Stable name, such as `halted`.
    pub code: String,
    /// Severity.
    #[serde(deserialize_with = "known_level")]
    pub level: NoticeLevel,
    /// Human-readable description and remedy.
    pub text: String,
}

impl Notice {
    /// Creates a notice.
    #[must_use]
    pub const fn new(code: String, level: NoticeLevel, text: String) -> Self {
        Self { code, level, text }
    }
}

/// The severity of a notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum NoticeLevel {
    /// No action is needed.
    Info,
    /// Action may be needed soon.
    Warning,
    /// The node or the subnet is not working.
    Problem,
}

fn known_level<'de, D: serde::Deserializer<'de>>(json: D) -> Result<NoticeLevel, D::Error> {
    crate::states::or_nearest(json, NoticeLevel::Warning)
}

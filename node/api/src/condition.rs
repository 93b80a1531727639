//! The parts of `GET /v1/status` that describe the node's present condition.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::{Amount, Status};

/// `GET /v1/status`, with the node's present condition.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct StatusReport {
    /// The node and its last certified epoch.
    #[serde(flatten)]
    pub status: Status,
    /// False while the node is syncing, joining or cut off: the subnet may then be past `epoch`, which all
    /// figures refer to.
    #[serde(default = "assumed_current")]
    pub current: bool,
    /// The stake that this node hears from now; null while it cannot tell.
    #[serde(default)]
    pub presence: Option<Presence>,
    /// Conditions that an operator should know about, the most severe first.
    #[serde(default)]
    pub notices: Vec<Notice>,
}

/// Older nodes do not send the field.
const fn assumed_current() -> bool {
    true
}

impl StatusReport {
    /// A status that is not known to be current.
    #[must_use]
    pub const fn new(status: Status) -> Self {
        Self { status, current: false, presence: None, notices: Vec::new() }
    }
}

/// The part of the committee that is online.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Presence {
    /// Stake of the validators that are not missing.
    pub online_rao: Amount,
    /// Total stake of the committee.
    pub total_rao: Amount,
    /// Validators that do not sign, or that went away. Largest stake first.
    pub missing: Vec<MissingValidator>,
}

impl Presence {
    /// A committee with `total` rao of stake, without the `missing` members.
    #[must_use]
    pub fn new(total: u64, mut missing: Vec<MissingValidator>) -> Self {
        missing.sort_by_key(|one| (std::cmp::Reverse(one.stake_rao.0), one.uid));
        let online = missing.iter().fold(total, |left, one| left.saturating_sub(one.stake_rao.0));
        Self { online_rao: Amount(online), total_rao: Amount(total), missing }
    }

    /// Whether more than two thirds of the stake is online.
    #[must_use]
    pub fn can_certify(&self) -> bool {
        u128::from(self.online_rao.0) * 3 > u128::from(self.total_rao.0) * 2
    }

    /// The share of the stake that is online, rounded down.
    #[must_use]
    pub fn percent(&self) -> u128 {
        u128::from(self.online_rao.0) * 100 / u128::from(self.total_rao.0.max(1))
    }
}

/// A committee member that this node does not hear from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MissingValidator {
    /// Hotkey, SS58.
    pub hotkey: String,
    /// Its uid.
    pub uid: u16,
    /// Its stake, including delegations.
    pub stake_rao: Amount,
}

impl MissingValidator {
    /// A member with `stake` rao.
    #[must_use]
    pub const fn new(hotkey: String, uid: u16, stake: u64) -> Self {
        Self { hotkey, uid, stake_rao: Amount(stake) }
    }
}

/// A condition that lasts, with its remedy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Notice {
    /// Stable name, such as `halted`.
    pub code: String,
    /// How severe it is.
    pub level: NoticeLevel,
    /// Plain text.
    pub text: String,
}

impl Notice {
    /// A notice with these fields.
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
    /// The node or the subnet does not do its work.
    Problem,
}

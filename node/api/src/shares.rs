//! Response types of `GET /v1/shares`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// How the last certified epoch divided the miners' emission, after the leader rule and the burn.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Shares {
    /// The subnet id.
    pub subnet: String,
    /// The epoch.
    pub epoch: u64,
    /// The epoch's cut id.
    pub cut: String,
    /// Timestamp of the epoch's cut.
    pub time_ms: u64,
    /// The length of an epoch.
    pub epoch_ms: u64,
    /// The chain that registers the participants; null if the subnet does so itself.
    pub registry: Option<SharesRegistry>,
    /// The parameter `payout.burn_uid`, if set.
    pub burn_uid: Option<u16>,
    /// The burned share in billionths. With `shares` it adds up to 10^9, unless miners earned nothing.
    pub burned_ppb: u64,
    /// The non-zero shares, ordered by uid.
    pub shares: Vec<MinerShare>,
    /// The shares that Yuma's incentives would give without the leader rule. The burn uid and
    /// `payout.burn` still apply.
    #[serde(default)]
    pub incentives: Vec<MinerShare>,
    /// The burned share under `incentives`, in billionths. Together they add up to 10^9, unless no
    /// uid has incentive.
    #[serde(default)]
    pub incentives_burned_ppb: u64,
}

/// The chain whose registry a subnet adopts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SharesRegistry {
    /// The chain's genesis hash.
    pub genesis: String,
    /// The subnet's number on the chain.
    pub netuid: u16,
    /// The block of the adopted snapshot; null before the first.
    pub height: Option<u64>,
}

/// One participant's share.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MinerShare {
    /// The participant's uid in the epoch.
    pub uid: u16,
    /// The participant's linked hotkey if it has one, otherwise its own.
    pub hotkey: String,
    /// The participant's share in billionths.
    pub share_ppb: u64,
}

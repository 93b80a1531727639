//! Response types of `GET /v1/gateways`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::Amount;

/// `GET /v1/gateways`: the validators and gateways whose calls miners serve.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Gateways {
    /// The last certified epoch.
    pub epoch: u64,
    /// The share of the stake that a validator needs, in millionths. With 0, miners serve everybody.
    pub least_stake_millionths: u32,
    /// Whether miners serve this node.
    pub served: bool,
    /// One entry per validator, by uid.
    pub validators: Vec<GatewayRow>,
}

/// One validator and its gateways.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GatewayRow {
    /// The validator's uid.
    pub uid: u16,
    /// The validator's hotkey, SS58.
    pub hotkey: String,
    /// The validator's stake.
    pub stake_rao: Amount,
    /// Whether the validator has enough stake for miners to serve it and its gateways.
    pub qualifies: bool,
    /// Hotkeys of the gateways that the validator has authorised, SS58.
    pub gateways: Vec<String>,
}

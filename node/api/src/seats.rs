//! Response types of `GET /v1/seats`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::Amount;

/// `GET /v1/seats`: which validators are on the committee, and why others are not.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Seats {
    /// The last certified epoch.
    pub epoch: u64,
    /// Epochs without a heartbeat after which a validator loses its seat; 0 disables the rule.
    pub absence_epochs: u32,
    /// Whether a validator needs the committee's approval before it can receive stake.
    pub approval: bool,
    /// Whether new stake is refunded if it would give a validator a third of the total.
    pub entry_limit: bool,
    /// The stake of the committee.
    pub committee_rao: Amount,
    /// The stake that a validator needs for a seat.
    #[serde(default)]
    pub stake_threshold_rao: Amount,
    /// The number of seats.
    #[serde(default)]
    pub max_validators: u16,
    /// One entry per validator, by uid.
    pub seats: Vec<SeatRow>,
}

/// One validator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SeatRow {
    /// The validator's uid.
    pub uid: u16,
    /// The validator's hotkey, SS58.
    pub hotkey: String,
    /// The validator's stake, with delegations.
    pub stake_rao: Amount,
    /// Whether the validator is on the committee.
    pub seated: bool,
    /// Whether the validator has stake but no seat, because its heartbeat is overdue.
    pub absent: bool,
    /// The epoch of the last heartbeat, or of a later change of `absence_epochs`; null if there is
    /// neither.
    pub last_heard: Option<u64>,
    /// The epoch at whose end the validator loses its seat without another heartbeat; null if it
    /// has no seat or the rule is off.
    pub loses_seat_in_epoch: Option<u64>,
    /// Whether the validator may receive stake.
    pub admitted: bool,
    /// The stake that has approved the validator's admission, while that is pending.
    pub approvals_rao: Amount,
    /// The amount that can still be staked on the validator; any excess is refunded. Null if there
    /// is no limit.
    pub room_rao: Option<Amount>,
    /// Whether the pay of the validator's owner is staked automatically.
    pub restakes: bool,
}

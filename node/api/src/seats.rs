//! Response types of `GET /v1/seats`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::Amount;

/// `GET /v1/seats`: which validators are on the committee, and why others are not.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Seats {
    /// The last certified epoch.
    pub epoch: u64,
    /// Epochs without a heartbeat after which a validator loses its seat; 0 is never.
    pub absence_epochs: u32,
    /// Whether a validator needs the committee's approval before it can receive stake.
    pub approval: bool,
    /// Whether stake that would lift a validator to a third is refunded.
    pub entry_limit: bool,
    /// The stake of the committee.
    pub committee_rao: Amount,
    /// One entry per validator, by uid.
    pub seats: Vec<SeatRow>,
}

/// One validator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SeatRow {
    /// Its uid.
    pub uid: u16,
    /// Its hotkey, SS58.
    pub hotkey: String,
    /// Its stake, with delegations.
    pub stake_rao: Amount,
    /// Whether it is on the committee.
    pub seated: bool,
    /// Whether it has stake, and lacks a seat because its heartbeat is overdue.
    pub absent: bool,
    /// The epoch of its last heartbeat, or of a later change of `absence_epochs`; null for none.
    pub last_heard: Option<u64>,
    /// The epoch at whose end it loses its seat without another heartbeat; null if it has no seat or
    /// the rule is off.
    pub loses_seat_in_epoch: Option<u64>,
    /// Whether it may receive stake.
    pub admitted: bool,
    /// The stake that has approved its admission, until it is admitted.
    pub approvals_rao: Amount,
    /// What may still be staked on it before the rest is refunded; null if it has no limit.
    pub room_rao: Option<Amount>,
    /// Whether its owner's pay is staked automatically.
    pub restakes: bool,
}

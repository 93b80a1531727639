//! What an operation or a revision would do to a leader, and so to a prize that is not settled yet.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One track's leader, and the entries that could take its place.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeadAtRisk {
    /// The track's name; `null` in a subnet without tracks.
    pub track: Option<String>,
    /// The leader; `null` while the lead is vacant.
    pub leader_uid: Option<u16>,
    /// The miners whose entries are queued or on trial, in the order of the queue.
    pub waiting_uids: Vec<u16>,
    /// The epoch in which the first of those entries was submitted; `null` if none waits. Entries
    /// that were submitted under rules 6 do not count, because they claim no earlier epochs.
    pub unsettled_since: Option<u64>,
    /// Whether a prize can count from submission: under rules 5, and until their entries are decided.
    pub from_submission: bool,
}

/// What a revision, or the rollback of one, would do to the contests once it takes effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RevisionRisks {
    /// The tracks whose trials would restart.
    pub restarts_trials: Vec<LeadAtRisk>,
    /// The leads that would end.
    pub ends_leads: Vec<LeadAtRisk>,
}

/// A pending revision that affects a contest, or an upgrade whose rollback would.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RiskyRevision {
    /// The revision's number.
    pub id: u64,
    /// Its effects.
    pub risks: RevisionRisks,
}

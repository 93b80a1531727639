//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::agreement::wal::logged_signature;
pub use crate::ledger::contest::outage::Outage;
pub use crate::ledger::contest::{
    EXPIRED_WEIGHTS, Entrant, Judge, PrizeError, Recipient, RoundScores, Settlement, fetch_epochs,
    longest_sequential_trial, score_to_exceed, steady_pay, waiting,
};
pub use crate::ledger::eras::{ERA_EPOCHS, HistoryRoots, WHOLE_SHARE, epoch_row};
pub use crate::ledger::forecast::{RevisionEffects, ended_leads, revision_effects};
pub use crate::ledger::growth::{ENTRIES_FREE, ENTRIES_MAX};
pub use crate::ledger::marking::owed::{Owed, Prefix};
pub use crate::ledger::marking::relative::relative_weights;
pub use crate::ledger::revision::{approves, class_of, closes_registration};
pub use crate::ledger::revocation::{RETURN_DELAY, Upgrade};
pub use crate::ledger::seats::unseats;
pub use crate::ledger::tracks::{
    TrackResult, TrackState, track_weights, violations, weights_in_track,
};
pub use crate::ledger::turns::Turns;

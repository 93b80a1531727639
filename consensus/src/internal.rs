//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::ledger::contest::outage::Outage;
pub use crate::ledger::contest::{RoundScores, longest_trial};
pub use crate::ledger::revision::{
    approves, closes_registration, hotkeys_vote, lapses_at, owner_delay,
};

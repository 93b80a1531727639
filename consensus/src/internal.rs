//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::agreement::engine::set_longest_wait;
pub use crate::agreement::wal::logged_signature;
pub use crate::ledger::contest::outage::Outage;
pub use crate::ledger::contest::{
    EXPIRED_WEIGHTS, Entrant, Judge, PrizeError, Recipient, RoundScores, Settlement, fetch_epochs,
    has_payout, history_roots, longest_sequential_trial, longest_trial, score_to_exceed,
    steady_pay, track_results, waiting, winning_submission,
};
pub use crate::ledger::eras::{
    ERA_EPOCHS, HistoryRoots, WHOLE_SHARE, all_eras, closed_eras, complete_era, epoch_row,
    first_era,
};
pub use crate::ledger::forecast::{RevisionEffects, ended_leads, revision_effects};
pub use crate::ledger::growth::{ENTRIES_FREE, ENTRIES_MAX, entries, opening_fee};
pub use crate::ledger::marking::owed::{Owed, Prefix};
pub use crate::ledger::marking::relative::relative_weights;
pub use crate::ledger::revision::{
    approves, class_of, closes_registration, hotkeys_vote, lapses_at, owner_delay,
};
pub use crate::ledger::revocation::{
    RETURN_DELAY, Upgrade, is_revocable, last_upgrade, revoking_members,
};
pub use crate::ledger::seats::unseats;
pub use crate::ledger::support::{has_weights, is_active};
pub use crate::ledger::tracks::{
    TrackResult, TrackState, proposed_tracks, scored_since, track_flags, track_weights, tracks,
    violations, weights_in_track,
};
pub use crate::ledger::turns::Turns;

//! The ledger: the state machine that every node runs on the items of each cut.
//!
//! [`execute()`] takes the state after the last cut and the items of the next one, and returns the
//! next state, the epoch's result and the roots that the cut contains. It is total and pure: the
//! same items in any order give the same bits, and an item that cannot be executed yields an error
//! that names it. `docs/spec/ledger.md` and `docs/spec/operations.md` specify the rules.
//!
//! Read first: [`State`], [`execute()`], [`admissible`].
//!
//! ```text
//! pool ──select──► list ──► cut: items ──execute──► Executed ──into_state(cut id)──► State
//!          ▲                                          │ roots
//!      admissible(state, item)                        └──► cut
//! ```
//!
//! Invariants, besides those of [`State`]:
//! - the supply changes only by the emitted, burned and slashed amounts, which each execution
//!   checks;
//! - the id of the cut being built affects no outcome and is part of no root.
//!
//! # Deviations
//! The ledger differs from Bittensor in three ways:
//! - when a uid changes hands, the weight and bond entries for it are removed, whereas subtensor
//!   leaves explicit zeros;
//! - a self-weight is refused, whereas Bittensor accepts it and lets Yuma drop it;
//! - payments are computed from Yuma's untruncated shares, and add up exactly to the emission.

mod admission;
mod commits;
mod committee;
pub(crate) mod contest;
mod entry_limit;
mod epoch;
pub(crate) mod eras;
mod execute;
mod external;
#[cfg(test)]
#[path = "../../tests/fixture/mod.rs"]
mod fixture;
pub(crate) mod forecast;
mod former;
pub(crate) mod growth;
mod hotkey_changes;
mod links;
pub(crate) mod marking;
mod preflight;
mod pruning;
mod receipt;
mod records;
mod relaunch;
mod result;
pub(crate) mod revision;
pub(crate) mod revocation;
mod rows;
mod scarcity;
pub(crate) mod seats;
mod select;
mod serving;
mod sizes;
mod split;
pub mod stages;
mod stake;
mod state;
pub(crate) mod support;
pub(crate) mod tracks;
pub(crate) mod turns;

pub use admission::{Inadmissible, NONCE_WINDOW, RowRules, VALID_AHEAD_MAX, admissible};
pub use commits::{Commit, CommitKey};
pub use committee::{Member, committee_root};
pub use contest::outage::Outage;
pub use contest::{
    Contender, EXPIRED_WEIGHTS, Entrant, ExitReason, FORMER_LEADERS_MAX, HeatExit, HeatTerms,
    Judge, PARALLEL_FETCHES, PrizeError, Recipient, Reign, ResultExtensions, RoundScores,
    Settlement, Standings, Streak, Submission, SubmissionStatus, Tally, TrialScores, fetch_epochs,
    longest_sequential_trial, score_to_exceed, steady_pay, waiting,
};
pub use epoch::{Basis, OWNER_CUT, Payout, Share};
pub use eras::{ERA_EPOCHS, HistoryRoots, WHOLE_SHARE, epoch_row};
pub use execute::{
    DELEGATORS_MAX, ExecuteError, Executed, Roots, TAKE_RAISE_EPOCHS, execute, next_difficulty,
    raised_burn_price,
};
pub use external::External;
pub use forecast::{RevisionEffects, ended_leads, revision_effects};
pub use former::Former;
pub use growth::{ENTRIES_FREE, ENTRIES_MAX};
pub use hotkey_changes::HotkeyChanges;
pub use links::Link;
pub use marking::owed::{Owed, Prefix};
pub use marking::{Assessment, Distances, MarkingRecord, MarkingStatus, Measure, PairSums};
pub use preflight::{Preflight, preflight};
pub use receipt::{Failure, Outcome, Receipt, Refusal};
pub use records::Record;
pub use relaunch::{RelaunchError, SuccessorError};
pub use result::{EpochResult, ResultHeader, ResultRow};
pub use revision::{
    OWNER_DELAY, OWNER_REVISIONS_MAX, REVISION_AHEAD_MAX, REVISIONS_MAX, Revision, approves,
    class_of, closes_registration,
};
pub use revocation::{RETURN_DELAY, Upgrade};
pub use rows::{RowDifference, RowKey, StateError, Table};
pub use seats::{HEARTBEAT_EPOCHS, Seat, unseats};
pub use select::{propose_items, select};
pub use serving::{GATEWAYS_MAX, GATEWAYS_RECORD, gateways_in};
pub use sizes::{CutSize, KindCounts, required};
pub use split::split;
pub use stake::{Priority, Supply};
pub use state::{Account, Chain, Participant, RECENT_CUTS, State, TAKE_MAX};
pub use tracks::{TrackResult, TrackState, track_weights, violations, weights_in_track};
pub use turns::Turns;

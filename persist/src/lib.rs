//! Connects a participant to its store: persists its effects, recovers after a restart and serves
//! stored data to peers.
//!
//! This crate does no IO of its own, reads no clock and has no network access. The node runs it
//! over sled and files, and the simulator runs the same code over a disk with injected faults.
//!
//! ```text
//! Participant ──effects──► StoreWriter ──rows, records──► Store   while running
//! Store ──Recovered──► restart ──State, past──► Participant       at start
//! Reader ──► answer, snapshots ──► peers                          at any time
//! ```
//!
//! Start with [`restart`] (the order of recovery), then `StoreWriter` (which writes a host's durable
//! effects).

#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing)
)]

pub mod answer;
pub mod archive;
mod backfill;
mod doubt;
mod eras;
pub mod history;
mod milestones;
mod moving;
mod pruning;
mod rebuilding;
pub mod restart;
pub mod retention;
mod retention_mark;
pub mod snapshots;
pub mod store_writer;
pub mod stored;
pub mod verify;

pub use answer::stored_answer;
pub use backfill::{Backfiller, StoreAccess};
pub use doubt::{
    is_late_and_empty, is_unproven, mark_copied, mark_empty, set_unproven, waits_for_peer,
};
pub use eras::{Rows, keep_pay, stored_cut};
pub use milestones::{MILESTONE_EPOCHS, Milestone};
pub use moving::{MOVED_VALUES, moved_values};
pub use pruning::{Pruning, creation_time, is_created_under_rules_3, maintain_log, renew_mark};
pub use rebuilding::{can_rebuild, ensure_rebuildable, last_break, restore_snapshot_cuts};
pub use restart::{KnownFork, RestartError};
pub use retention::{Compaction, Removed};
pub use retention_mark::mark_if_new;
pub use store_writer::{StoreWriter, committee_of, epoch_commit};
pub use stored::StoredResult;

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
#[doc(hidden)]
pub mod internal;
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
pub use restart::{KnownFork, RestartError};
pub use retention::{Compaction, Removed};
pub use store_writer::{StoreWriter, committee_of, epoch_commit};
pub use stored::StoredResult;

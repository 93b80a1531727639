//! Crash-safe storage for a node.
//!
//! It stores opaque bytes, and only locates the parts of a bundle; higher layers interpret them. It reads no clock,
//! draws no entropy and spawns no thread of its own beyond the one that opens sled.
//!
//! Start with [`Store`] (one data directory, one writer), then [`Recovered`] (the result of
//! recovery), then [`Reader`] (reads from any thread). The main files are implemented in
//! [`history`], [`signing`] and [`tables`], on top of [`files`]. [`maintenance`] checks and repairs
//! them. All byte layouts are specified in `docs/spec/storage.md`.
//!
//! ```text
//!               driver thread                          other threads (HTTP, peers)
//!                     │                                          │
//!                   Store ───────────── gives ───────────────► Reader
//!    ┌───────────┬────┴──────┬─────────────┬─────────┐           │ only what is durable
//!    ▼           ▼           ▼             ▼         ▼           │
//!  watermark  agreement  certificates-n  results   tables ◄──────┘
//!    └───────────┴───── Disk ┴─────────────┘         └ Backend: sled, or memory over a Disk
//! ```
//!
//! The tables contain only live data: the ledger, peers and a few counters. They share one sled
//! tree, so that a batch is atomic across all of them, and [`SCHEMA`] is the version of their
//! layout. Cuts, certificates and items are read from the certificate log, and results from
//! append-only files.
//!
//! # Invariants
//! - The unit of atomicity is the *step*: all table changes of one write call, whatever their size.
//! - Data for which [`Store::commit_epoch`] or [`Store::persist`] returned `Ok` survives a power loss.
//! - The log and the results are never behind the tables, and at most one epoch, group or snapshot
//!   sync ahead.
//! - After a failed write or sync nothing more is written ([`StoreError::Poisoned`]).
//! - Corrupt data on disk causes an error, never a panic or a value that was not written.

#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing)
)]

mod error;
pub mod files;
pub mod history;
pub mod maintenance;
pub mod signing;
mod store;
pub mod tables;

pub use error::{Damage, OpenError, Part, StoreError};
pub use files::local_file::{read_local, write_local};
pub use files::lock::{DirectoryLock, Holder};
pub use files::record_file::RecordFile;
pub use files::sync_time::take_sync_time;
pub use history::backfill::Backfill;
pub use history::certificate_log::{Compacted, Compactor, Logged, SEGMENT_EPOCHS};
pub use history::epoch_set::EpochSet;
pub use history::fork_file::{FORK_BYTES_MAX, KeptFork};
pub use history::partial::{Partial, Piece};
pub use history::snapshots::SnapshotFiles;
pub use maintenance::check::history::{Expected, Missing, check_history, held_epochs};
pub use maintenance::check::{CheckedFile, FileDamage, check_file, check_open_file, checked_files};
pub use maintenance::inspect::{Contents, Sizes, group_names, inspect, sizes};
pub use maintenance::look::look;
pub use maintenance::relocate::relocate_store;
pub use maintenance::repair::drop_history;
pub use maintenance::repair::{BALLAST_BYTES, Keep, LogState, Repair, RepairedLog, quarantine};
pub use maintenance::salvage::Salvage;
pub use signing::agreement_log::Entry;
pub use signing::carried::LOCAL_LOG;
pub use signing::signer::was_exported;
pub use signing::transfer::moving::{export_log, open_history_on};
pub use signing::transfer::{AdoptError, SigningHistory};
pub use signing::watermark::{RoundCut, Watermark};
pub use store::group::GROUP_EPOCHS_MAX;
pub use store::jump::inspect_gaps;
pub use store::reader::{PAGE_ROWS_MAX, PeerRow, Reader, ResultRow, StateRow};
pub use store::{
    EpochCommit, PEER_BYTES_MAX, PEERS_MAX, Position, Recovered, SigningStatus, StateChange, Store,
};
pub use tables::aged::{BLOBS_BYTES_MAX, ITEMS_BYTES_MAX, LISTS_BYTES_MAX};
pub use tables::schema::SCHEMA;
pub use tables::sled_backend::SledBackend;
pub use tables::sled_backend::system_error;
pub use tables::table::{KEY_BYTES_MAX, VALUE_BYTES_MAX};

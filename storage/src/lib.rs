//! Crash-safe storage for a node.
//!
//! It stores opaque bytes, and only locates the parts of a bundle; higher layers interpret them. It reads no clock,
//! draws no entropy and spawns no thread of its own beyond the one that opens sled.
//!
//! Start with [`Store`] (one data directory, one writer), then [`Recovered`] (the result of
//! recovery), then [`Reader`] (reads from any thread). The main files are implemented in
//! [`certificate_log`], [`agreement_log`] and [`watermark`]. All byte layouts are specified in
//! `docs/spec/storage.md`.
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

mod aged;
pub mod agreement_log;
mod auxiliary;
pub mod backend;
mod backfill;
mod begin;
mod bundle;
mod carried;
pub mod certificate_log;
mod check;
mod codec;
mod database;
mod deferred;
pub mod disk;
mod epoch_set;
mod error;
pub mod faulty;
mod fork_file;
mod frame;
mod group;
mod history;
pub mod inspect;
mod jump;
pub mod layout;
mod local_file;
mod lock;
mod logged_items;
mod look;
pub mod memory;
mod migrate;
mod migrate_tables;
mod open;
mod partial;
mod reader;
mod record_file;
mod relocate;
mod repair;
mod results;
mod salvage;
mod schema;
mod signer;
mod signing;
mod sled_backend;
mod small_file;
pub mod snapshots;
mod store;
mod sync_time;
mod table;
pub mod watermark;

pub use aged::{BLOBS_BYTES_MAX, ITEMS_BYTES_MAX, LISTS_BYTES_MAX};
pub use agreement_log::Entry;
pub use backfill::Backfill;
pub use carried::LOCAL_LOG;
pub use certificate_log::{Compacted, Compactor, Logged, SEGMENT_EPOCHS};
pub use check::history::{Expected, Missing, check_history, held_epochs};
pub use check::{CheckedFile, FileDamage, check_file, check_open_file, checked_files};
pub use epoch_set::EpochSet;
pub use error::{Damage, OpenError, Part, StoreError};
pub use fork_file::{FORK_BYTES_MAX, KeptFork};
pub use group::GROUP_EPOCHS_MAX;
pub use inspect::{Contents, Sizes, group_names, inspect, sizes};
pub use jump::inspect_gaps;
pub use local_file::{read_local, write_local};
pub use lock::{DirectoryLock, Holder};
pub use look::look;
pub use partial::{Partial, Piece};
pub use reader::{PAGE_ROWS_MAX, PeerRow, Reader, ResultRow, StateRow};
pub use record_file::RecordFile;
pub use relocate::relocate_store;
pub use repair::drop_history;
pub use repair::{BALLAST_BYTES, Keep, LogState, Repair, RepairedLog, quarantine};
pub use salvage::Salvage;
pub use schema::SCHEMA;
pub use signer::was_exported;
pub use signing::moving::{export_log, open_history_on};
pub use signing::{AdoptError, SigningHistory};
pub use sled_backend::SledBackend;
pub use sled_backend::system_error;
pub use snapshots::SnapshotFiles;
pub use store::{
    EpochCommit, PEER_BYTES_MAX, PEERS_MAX, Position, Recovered, SigningStatus, StateChange, Store,
};
pub use sync_time::take_sync_time;
pub use table::{KEY_BYTES_MAX, VALUE_BYTES_MAX};
pub use watermark::{RoundCut, Watermark};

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
#[doc(hidden)]
pub mod internal;
mod jump;
mod layout;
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

pub use crate::aged::{BLOBS_BYTES_MAX, ITEMS_BYTES_MAX, LISTS_BYTES_MAX};
pub use crate::agreement_log::Entry;
pub use crate::certificate_log::{Compacted, Compactor, Logged, SEGMENT_EPOCHS};
pub use crate::error::{Damage, OpenError, Part, StoreError};
pub use crate::fork_file::{FORK_BYTES_MAX, KeptFork};
pub use crate::group::GROUP_EPOCHS_MAX;
pub use crate::inspect::{Contents, Sizes, group_names, inspect, sizes};
pub use crate::lock::{DirectoryLock, Holder};
pub use crate::look::look;
pub use crate::partial::{Partial, Piece};
pub use crate::reader::{PAGE_ROWS_MAX, PeerRow, Reader, ResultRow, StateRow};
pub use crate::relocate::relocate_store;
pub use crate::repair::{BALLAST_BYTES, Keep, LogState, Repair, RepairedLog, quarantine};
pub use crate::schema::SCHEMA;
pub use crate::signing::{AdoptError, SigningHistory};
pub use crate::sled_backend::SledBackend;
pub use crate::snapshots::SnapshotFiles;
pub use crate::store::{
    EpochCommit, PEER_BYTES_MAX, PEERS_MAX, Position, Recovered, SigningStatus, StateChange, Store,
};
pub use crate::table::{KEY_BYTES_MAX, VALUE_BYTES_MAX};
pub use crate::watermark::{RoundCut, Watermark};

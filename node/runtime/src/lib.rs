//! Runs a node: connects the participant to the network, the store, the worker and the HTTP server.
//!
//! Start with [`node`], which assembles the tasks and stops them in order. [`driver`] is the thread that
//! owns the participant and [`host`] carries out its effects. [`bridge`] feeds it network events, and
//! [`jobs`] runs its requests on the worker that [`workers`] selects.

pub mod blobs;
pub mod bridge;
mod bundles;
mod calls;
pub mod context;
pub mod driver;
pub mod earnings;
pub mod epochs;
mod fair_queue;
pub mod host;
mod hosting;
pub mod jobs;
pub mod manifests;
mod network_faults;
pub mod node;
pub mod package;
mod prizes;
pub mod read_error;
mod receipts;
pub mod reports;
mod returning;
pub mod sandbox;
mod scores;
mod signatures;
pub mod snapshots;
pub mod submissions;
mod successor;
mod task_server;
mod upkeep;
pub mod workers;

pub use context::{Context, WorkerHealth};
pub use network_faults::{FAULTS_APPLIED_FILE, FAULTS_FILE, FaultOrder, TESTNET_MARKER};
pub use reports::card::reported_cards;
pub use reports::details::reported_metrics;
pub use returning::dropping::is_drop_requested;
pub use returning::obstacle::Obstacle;
pub use upkeep::kept_epochs::least_history;

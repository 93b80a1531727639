//! Everything that a running node does, apart from serving HTTP. Each feature has one folder.
//!
//! Start with [`node`], which assembles the tasks and stops them in order. [`driver`] is the thread
//! that owns the participant. It publishes its state through [`status::view`], and the store through
//! [`history::shared_reader`]; every other feature reads those two. [`Context`] is what the HTTP
//! server gets.

pub mod anchors;
pub mod calls;
pub mod codes;
pub mod competition;
pub mod context;
pub mod driver;
pub mod earnings;
#[cfg(any(test, feature = "fixture"))]
pub mod fixture;
pub mod history;
pub mod leaderboard;
pub mod metrics;
pub mod network;
pub mod node;
pub mod package;
pub mod prizes;
pub mod proofs;
pub mod registry_watcher;
pub mod rounds;
pub mod status;
pub mod telemetry;

pub use crate::history::returning::dropping::is_drop_requested;
pub use crate::history::returning::obstacle::Obstacle;
pub use crate::history::upkeep::kept_epochs::least_history;
pub use crate::leaderboard::card::reported_cards;
pub use crate::leaderboard::details::reported_metrics;
pub use crate::network::faults::{FAULTS_APPLIED_FILE, FAULTS_FILE, FaultOrder, TESTNET_MARKER};
pub use context::{Context, WorkerHealth};

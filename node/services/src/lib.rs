//! State and background services that the node's runtime and its HTTP server share.
//!
//! The driver publishes its state through [`view`] and the store through [`shared_reader`]; everything else
//! here reads those two. [`anchors`] and [`registry_watcher`] talk to external chains, [`tasks`] sends external
//! tasks to miners, [`audit`] and [`proof`] recompute and prove certified epochs, [`rounds`] explains
//! lost score, and [`metrics`] and [`telemetry`] serve operators.

pub mod anchors;
pub mod audit;
pub mod clock;
pub mod codes;
pub mod condition;
mod connectivity;
#[cfg(any(test, feature = "fixture"))]
pub mod fixture;
mod history;
mod lag;
mod median;
mod memory;
pub mod metrics;
pub mod network;
pub mod notices;
mod outcomes;
mod own_track;
pub mod prizes;
pub mod proof;
pub mod quorum;
pub mod registry_watcher;
pub mod rounds;
pub mod serving;
pub mod shared_reader;
mod signing;
pub mod submit;
pub mod tasks;
pub mod telemetry;
pub mod view;

pub use connectivity::{connectivity, reached_text, record_connectivity, unreachable_text};
pub use history::{Fetcher, RowsError, Sources, decode_pay, history_peers};
pub use lag::{LAGGING, LagMeter, ScorerCall, StoreWrite, stall_reason};
pub use median::stake_median;
pub use memory::{Memory, largest_child_bytes};
pub use outcomes::file::{load_outcomes, store_outcomes};
pub use outcomes::own_outcomes;
pub use own_track::{merit, own_track};

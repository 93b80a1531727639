//! The node's HTTP interface: what it says and how to ask it.
//!
//! [`types`] is the contract that the server, the command line and the testnet share, [`Client`]
//! asks a node by it.

mod accounts;
mod amount;
mod anchors;
mod client;
mod explanation;
mod ledger;
mod miners;
mod registry;
mod revisions;
pub mod rounds;
#[cfg(feature = "consensus")]
mod row_report;
mod stages;
mod task_params;
mod token;
pub mod types;

pub use client::{ApiError, Client, reachable};
pub use explanation::{ExplainedRow, Explanation};
pub use ledger::Ledger;
pub use miners::AskMiners;
pub use registry::Seen;
pub use task_params::params_json;
pub use token::{ApiToken, TokenError};

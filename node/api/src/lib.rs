//! Types and client for the node's HTTP API.
//!
//! [`types`] is the contract shared by the server, the command line and the testnet. [`Client`]
//! uses it to query a node.

pub mod about;
pub mod account_history;
mod accounts;
mod amount;
mod anchors;
mod client;
pub mod competition;
pub mod condition;
mod downloads;
#[cfg(feature = "consensus")]
mod entry_scores;
pub mod estimate;
mod explanation;
pub mod gateways;
pub mod history;
#[doc(hidden)]
pub mod internal;
pub mod invitation;
mod lead_risks;
#[cfg(feature = "consensus")]
mod leaderboard;
mod ledger;
pub mod links;
mod marking;
#[cfg(feature = "consensus")]
mod marking_reason;
mod miners;
mod no_answer;
mod outcome_kind;
mod outcomes;
pub mod own_weights;
pub mod package;
mod package_readme;
mod parameter_descriptions;
mod payout_text;
#[cfg(feature = "consensus")]
mod privacy;
mod prizes;
mod proof_cut;
pub mod ranking;
mod ranking_text;
#[cfg(feature = "consensus")]
mod ranks;
mod registry;
mod revisions;
pub mod rounds;
#[cfg(feature = "consensus")]
mod row_report;
mod score_text;
pub mod scoreboard;
pub mod seats;
pub mod shares;
mod stages;
mod statement;
pub mod submissions;
mod task_params;
mod token;
mod track_text;
mod tracks;
pub mod types;

pub use client::{ApiError, Client, reachable};
pub use explanation::{ExplainedRow, Explanation};
pub use ledger::Ledger;
pub use marking::show_fraction;
pub use miners::{AskMiners, LeaderAnswer};
pub use registry::Seen;
pub use task_params::{params_json, worker_params};
pub use token::{ApiToken, TokenError};

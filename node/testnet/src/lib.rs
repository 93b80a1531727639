//! Runs a complete subnet on one machine: `ganglion testnet`.
//!
//! `up` stays in the foreground and owns every node process. It receives commands from other
//! terminals through a socket and observes the nodes only through their HTTP APIs.
//!
//! ```text
//!  spec ─► setup ─► keys, manifest, nodes/NAME/
//!                                  │
//!  up ── fleet ── process ─────────┴─► ganglion run ×N (stdin: closing it ends the node)
//!   │      ▲                                  │
//!   │   control ◄─ testnet stop|start|...     │ GET /v1/...
//!   ├─► observe ◄─────────────────────────────┘
//!   └─► table, summaries; verdict, measure ─► report
//! ```
//! Read [`spec::Spec`] first, then [`observe::Observation`], [`verdict::Evidence`] and, for what a
//! file asserts, [`assertions::Assertion`] and [`measure::Metric`].

pub mod accuracy;
pub mod assertions;
pub mod behaviour;
mod burn;
mod chain;
pub mod control;
pub mod deployment;
mod events;
mod excuses;
mod export;
pub mod fleet;
mod folded;
pub mod genesis;
mod history;
mod launched;
pub mod layout;
mod live;
pub mod load;
pub mod measure;
mod network;
mod node_state;
pub mod observe;
mod package;
pub mod paths;
#[cfg(test)]
mod plural_tests;
pub mod ports;
pub mod problems;
pub mod process;
mod project;
mod prometheus;
mod purge;
mod queries;
mod rankings;
pub mod report;
pub mod screen;
mod services;
pub mod serving;
pub mod setup;
pub mod spec;
pub mod table;
mod timeline;
mod tracks;
pub mod trial;
pub mod up;
pub mod usage;
pub mod verdict;

pub use export::{Export, Exported, Target};
pub use launched::{Launched, log_to, set_home};
pub use project::{line_up, runner_of, set_host, stand_in_of};
pub use queries::{MissingSubmission, start_services};
pub use timeline::{Entry, Moment};
pub use tracks::tracks_table;

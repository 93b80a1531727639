//! The `ganglion` program: its commands, and one import path for the crates that make up a node.
//!
//! [`cli`] parses the command line and calls into the crates under `node/`, which are re-exported
//! here. To embed a node, start with [`node::run`]; to talk to one, with [`api::Client`].
//! `docs/ARCHITECTURE.md` shows how the crates depend on each other.

pub mod cli;
mod compat;
pub mod diagnostics;
pub mod doctor;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
pub mod history;
pub mod yuma;

pub use ganglion_api as api;
pub use ganglion_base::{document, files, units};
pub use ganglion_config::{address, home, keys, manifest, parameters, pow, settings as config};
pub use ganglion_config::{invitation, package};
pub use ganglion_http as http;
pub use ganglion_packs as models;
pub use ganglion_runtime::{blobs, bridge, driver, host, jobs, node, snapshots, workers};
pub use ganglion_services::{
    anchors, audit, metrics, proof, registry_watcher, shared_reader, tasks, telemetry, view,
};
#[cfg(unix)]
pub use ganglion_testnet as testnet;
pub use ganglion_worker as worker;

#[allow(deprecated, reason = "released names")]
pub use self::compat::{fault, library, observer};

//! The `ganglion` program: its commands, and one import path for the crates that make up a node.
//!
//! [`cli`] parses the command line and calls into the crates under `node/`, which are re-exported
//! here. To embed a node, start with [`node::run`]; to talk to one, with [`api::Client`].
//! `docs/ARCHITECTURE.md` shows how the crates depend on each other.
//!
//! # Embedding a node
//!
//! This program runs the node that `ganglion init --data-dir data` created, until Ctrl-C or
//! SIGTERM. `docs/guides/embed.md` also shows how to read its results.
//!
//! ```no_run
//! use ganglion::config::{self, ConfigArgs};
//! use ganglion::home::Home;
//! use ganglion::keys::{KeyFile, KeyKind};
//! use ganglion::node::{self, Start};
//! use ganglion_subnet::Behaviour;
//!
//! fn main() -> anyhow::Result<()> {
//!     // The node starts a built-in worker by running this program as `PROGRAM worker NAME`.
//!     let arguments: Vec<String> = std::env::args().collect();
//!     if let [_, command, name] = arguments.as_slice()
//!         && command == "worker"
//!     {
//!         return Ok(ganglion::models::run_with(name, None, None)?);
//!     }
//!
//!     let flags = ConfigArgs { data_dir: Some("data".into()), ..ConfigArgs::default() };
//!     let config = config::resolve(&flags, &Home::new(None), &|name| std::env::var(name).ok())?;
//!     let manifest = ganglion::manifest::load(&config.manifest)?;
//!     let hotkey = KeyFile::load(&config.hotkey, KeyKind::Hotkey, &config.password)?;
//!     let start = Start { config, manifest, hotkey, behaviour: Behaviour::Honest };
//!
//!     let runtime = tokio::runtime::Runtime::new()?;
//!     Ok(runtime.block_on(node::run(start, node::asked_to_stop(false)))?)
//! }
//! ```

mod abbreviation;
mod backup;
pub mod cli;
pub mod diagnostics;
pub mod doctor;
mod download;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
pub mod history;
mod last_run;
mod portable;
mod progress;
mod recover;
mod relaunch;
mod safety;
mod service;
mod stopped;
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
pub use ganglion_testnet as testnet;
pub use ganglion_worker as worker;

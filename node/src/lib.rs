//! Wires the parts into a process: keys, manifest, configuration, the command line.

pub mod anchors;
pub mod audit;
pub mod blobs;
pub mod bridge;
mod bundles;
pub mod cli;
pub mod doctor;
pub mod driver;
pub mod fault;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
pub mod history;
pub mod host;
pub mod http;
pub mod jobs;
pub mod library;
pub mod metrics;
pub mod node;
pub mod observer;
pub mod proof;
mod rounds;
pub mod snapshots;
mod task_server;
pub mod tasks;
pub mod telemetry;
#[cfg(unix)]
pub mod testnet;
pub mod view;
pub mod workers;
pub mod yuma;

pub use ganglion_api as api;
pub use ganglion_base::{document, files, units};
pub use ganglion_config::{home, keys, manifest, parameters, pow, settings as config};
pub use ganglion_packs as models;
pub use ganglion_worker as worker;

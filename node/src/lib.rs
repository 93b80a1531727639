//! Wires the parts into a process: keys, manifest, configuration, the command line.

pub mod cli;
pub mod doctor;
pub mod fault;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
pub mod history;
pub mod yuma;

pub use ganglion_api as api;
pub use ganglion_base::{document, files, units};
pub use ganglion_config::{home, keys, manifest, parameters, pow, settings as config};
pub use ganglion_http as http;
pub use ganglion_packs as models;
pub use ganglion_runtime::{blobs, bridge, driver, host, jobs, node, snapshots, workers};
pub use ganglion_services::{
    anchors, audit, library, metrics, observer, proof, tasks, telemetry, view,
};
#[cfg(unix)]
pub use ganglion_testnet as testnet;
pub use ganglion_worker as worker;

//! Tests that take minutes: real processes over many epochs, and anchoring on local chain nodes,
//! whose paths come from the environment. Run `cargo test --workspace --test slow`; `.ci/run`
//! installs the chain nodes.
#![allow(dead_code, reason = "helpers are shared with the other binary")]

#[cfg(feature = "chains")]
mod anchors;
mod checkpoints;
#[path = "../it/epoch_generator.rs"]
mod epoch_generator;
mod full_disk;
#[path = "../it/idle_subnet.rs"]
mod idle_subnet;
mod key_moves;
#[path = "../it/process.rs"]
mod process;
#[path = "../it/run.rs"]
mod run;
mod snapshot_join;
mod syncing;
mod testnet;
#[path = "../it/world.rs"]
mod world;

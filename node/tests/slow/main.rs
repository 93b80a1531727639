//! Tests that take minutes: real processes over many epochs, and anchoring on local chain nodes,
//! whose paths come from the environment. Run `cargo test --workspace --test slow`; `.ci/run`
//! installs the chain nodes.

#[cfg(feature = "chains")]
mod anchors;
mod checkpoints;
mod full_disk;
mod key_moves;
mod snapshot_join;
#[path = "../support/mod.rs"]
mod support;
mod syncing;
mod testnet;

//! Sweeps of crashes and damage: `cargo test --workspace --test live`.

mod crash;
mod file_system;
#[path = "../it/model.rs"]
#[allow(dead_code, reason = "shared with the target `it`")]
mod model;

/// Whether this is the slow test binary, which runs many more trials.
const SLOW: bool = false;

//! Thousands of crash and corruption trials: `cargo test --workspace --test slow`.

#[path = "../live/crash.rs"]
mod crash;
#[path = "../live/file_system.rs"]
mod file_system;
#[path = "../it/model.rs"]
mod model;

/// Whether this is the slow test binary, which runs many more trials.
const SLOW: bool = true;

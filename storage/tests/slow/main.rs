//! Thousands of crash and corruption trials: `cargo test --workspace --test slow`.

#[path = "../it/crash.rs"]
mod crash;
#[path = "../it/model.rs"]
mod model;
#[path = "../it/real.rs"]
mod real;

/// Whether this is the slow test binary, which runs many more trials.
const SLOW: bool = true;

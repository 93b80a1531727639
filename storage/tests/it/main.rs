//! Integration tests of the store's guarantees, after crashes on a simulated disk and with sled on
//! a real one.

mod bundled;
mod crash;
mod file_system;
mod frozen;
mod history;
mod lifecycle;
mod migration;
mod model;
mod results;
mod rewrite;
#[path = "../../../types/tests/vectors/mod.rs"]
mod vectors;
mod write_failures;

/// Whether this is the slow test binary, which runs many more trials.
const SLOW: bool = false;

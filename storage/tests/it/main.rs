//! Integration tests of the store's guarantees, after crashes on a simulated disk and with sled on
//! a real one.

mod bundled;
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

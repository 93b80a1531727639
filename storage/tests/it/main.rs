//! What the store promises as a whole: after crashes on a simulated disk, and on the real one under sled.

mod bundled;
mod crash;
mod fail;
mod frozen;
mod history;
mod life;
mod migration;
mod model;
mod real;
mod results;
mod rewrite;
#[path = "../../../types/tests/vectors/mod.rs"]
mod vectors;

/// Whether this is the binary that takes minutes.
const SLOW: bool = false;

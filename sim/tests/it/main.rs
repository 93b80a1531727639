//! Complete simulation runs. The long set is `cargo run --release -p ganglion-sim -- --seeds A..B`.

#[cfg(feature = "planted-bugs")]
mod injected;
mod leader;
mod marking;
mod seats;
mod seeds;
mod size;

/// Whether this is the binary that takes minutes.
const SLOW: bool = false;

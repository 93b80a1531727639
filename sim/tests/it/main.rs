//! Complete simulation runs. The long set is `cargo run --release -p ganglion-sim -- --seeds A..B`.

#[cfg(feature = "planted-bugs")]
mod injected;
mod lag;
mod leader;
mod marking;
mod scorer_records;
mod scoring;
mod seats;
mod seeds;
mod size;
mod tracks;
mod twins;

/// Whether the shared tests run their larger set of seeds.
const SLOW: bool = false;

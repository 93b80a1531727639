//! Fuzz targets for every decoder reachable from a socket, a file or an HTTP body, and for the pure
//! functions that process the decoded values.
//!
//! A target takes bytes and panics when a property is violated; [`run`] adds a memory limit.
//! Targets are driven by libFuzzer (`bin/any.rs`) and by an ordinary test that replays `corpus/`.
//! `docs/TESTING.md` explains how to run them.
#![allow(clippy::missing_panics_doc, reason = "targets report failures by panicking")]

pub mod edit;
pub mod memory;
pub mod seeds;
pub mod targets;

pub use targets::{LEFT_OUT, TARGETS};

/// The maximum input size, which is enough to expose a format error in any single message.
pub const INPUT_BYTES_MAX: usize = 64 << 10;

/// A fuzz target.
#[derive(Clone, Copy, Debug)]
pub struct Target {
    /// The target's name, which is also its folder in `corpus/`.
    pub name: &'static str,
    /// Where a node receives this kind of input from.
    pub source: &'static str,
    /// Runs one input, and panics if a property is violated.
    pub run: fn(&[u8]),
    /// The limit on peak allocated bytes, for any input.
    pub memory: usize,
}

/// Looks up a target by name.
#[must_use]
pub fn target(name: &str) -> Option<&'static Target> {
    TARGETS.iter().find(|target| target.name == name)
}

/// Runs a target on one input, and panics if it exceeds its memory limit.
pub fn run(target: &Target, bytes: &[u8]) {
    let held = memory::most_held(|| (target.run)(bytes));
    assert!(
        held <= target.memory,
        "{} allocated {held} bytes for an input of {} bytes; the limit is {}",
        target.name,
        bytes.len(),
        target.memory
    );
}

//! The record of what a run's events did, which the verdict and the reports read.

use serde::Serialize;

/// A point in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Moment {
    /// The subnet's open epoch.
    pub epoch: u64,
    /// Unix time in milliseconds.
    pub time_ms: u64,
}

/// One `[[event]]` and its outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Entry {
    /// Line number in the testnet file.
    pub line: usize,
    /// The action as written in the file, such as `isolate`.
    pub action: &'static str,
    /// The nodes that the event names.
    pub nodes: Vec<String>,
    /// A description, such as `isolate validator-1`.
    pub text: String,
    /// When the action began, or `None` if the run ended before.
    pub began: Option<Moment>,
    /// When a fault was undone, or another action was complete. `None` while a fault lasts.
    pub ended: Option<Moment>,
    /// Why the event failed.
    pub error: Option<String>,
}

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

impl Entry {
    /// Returns the failure message of an event that failed or never began.
    pub(crate) fn failure(&self) -> Option<String> {
        let why = match (&self.error, self.began) {
            (Some(error), _) => format!("failed: {error}"),
            (None, None) => "never began".into(),
            (None, Some(_)) => return None,
        };
        let message = format!("the event in line {} ({}) {why}", self.line, self.text);
        Some(ganglion_base::text::line(&message).into_owned())
    }

    /// Returns when a later event started `node`.
    pub(crate) fn next_start(&self, node: &String, timeline: &[Self]) -> Option<Moment> {
        let since_ms = self.began?.time_ms;
        let starts = timeline.iter().filter(|other| {
            matches!(other.action, "start" | "restart") && other.nodes.contains(node)
        });
        let later = starts.filter_map(|start| start.began).filter(|at| at.time_ms >= since_ms);
        later.min_by_key(|at| at.time_ms)
    }
}

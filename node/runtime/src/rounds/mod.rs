//! A node's part in the rounds of tasks: its worker, its jobs, their payloads and its report.

pub mod blobs;
pub(crate) mod bundles;
pub mod jobs;
pub mod report;
pub(crate) mod scores;
pub mod workers;

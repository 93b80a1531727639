//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::dispatch::tasks::{TaskOutcome, TaskReply, least_of_a_peer, run_task};
pub use crate::track::Track;

pub use crate::wire::parse_failure;

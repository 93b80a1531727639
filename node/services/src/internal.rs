//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::condition::bootnodes::report_bootnodes;
pub use crate::memory::Memory;

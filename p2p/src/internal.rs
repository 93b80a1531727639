//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::config::has_ipv6;
pub use crate::dial_outcomes::{BootnodeFailure, bootnode_failures};
pub use crate::handle::{forward, set_registered};
pub use crate::service::start_unlisted;

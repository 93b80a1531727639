//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::carriers::{Needs, Neighbours};
pub use crate::config::has_ipv6;
pub use crate::dial_outcomes::BootnodeFailure;
pub use crate::faults::{FaultControl, NetworkFaults, Reachable};
pub use crate::scope::{is_public, local_address_for};
pub use crate::service::start_with_faults;
pub use crate::ticks::idle_pause;

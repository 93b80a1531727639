//! Item exchange between nodes: arrival checks, the pool, fetching missing data, and reconciling
//! pools when gossip has lost messages.

pub(crate) mod arrival;
pub(crate) mod early;
pub mod fetch;
pub mod intake;
pub(crate) mod objects;
pub mod pool;
pub mod reconciliation;

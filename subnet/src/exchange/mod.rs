//! Every node's part in spreading items: checking what arrives, pooling it, fetching what is missing,
//! answering peers, and reconciling pools when gossip has lost something.

pub(crate) mod arrival;
pub mod fetch;
pub mod intake;
pub mod pool;
pub mod reconciliation;
mod requests;

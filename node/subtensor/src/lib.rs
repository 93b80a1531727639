//! A subtensor endpoint: Substrate's JSON-RPC as an adapter on a node's HTTP API
//! (`docs/spec/subtensor.md`). It executes no runtime, and is no part of consensus.
//!
//! `chain` follows the node and divides its epochs into blocks. `runtime` presents the `state` of a
//! block as storage and runtime calls, in the types of `wire`, and generates the metadata from the
//! same tables. `submit` authenticates an extrinsic, and `dispatch` turns it into a request to the
//! node. `rpc` and `server` are the protocol.

mod chain;
mod dispatch;
mod endpoint;
mod error;
mod node;
mod nonces;
mod records;
mod rpc;
mod runtime;
mod server;
mod state;
mod submit;
mod subscriptions;
#[cfg(test)]
mod tests;
mod wire;

/// Items that only Ganglion's own crates use. They are unsupported and may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::endpoint::{Endpoint, Options};
    pub use crate::error::RpcError;
    pub use crate::node::Node;
    pub use crate::records::record_round_trips;
    pub use crate::server::serve;
    pub use crate::wire::extrinsic::reencode_extrinsic;
}

/// No update under these locks can be left half done, so a poisoned one is still consistent.
fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}

//! A subtensor endpoint: Substrate's JSON-RPC as an adapter on a node's HTTP API
//! (`docs/spec/subtensor.md`). It executes no runtime, and is not part of consensus.
//!
//! * `chain` polls the node and presents its epochs as blocks, each with a `state`.
//! * `runtime` serves that state as storage items and runtime calls, and generates the metadata.
//! * `wire` has the SCALE types.
//! * `submit` authenticates an extrinsic, and `dispatch` turns it into a request to the node.
//! * `rpc` and `server` implement the JSON-RPC methods and their transport.
//!
//! Patching the SDK's methods instead would miss raw storage reads, subscriptions and other
//! clients. The metadata is generated because no single runtime's suits SDKs 9 to 11. As a separate
//! process, the endpoint can serve a miner that has no node, and cannot harm consensus. It uses
//! axum, which the node already builds. A new release of the SDK may need further storage items.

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

use ganglion_base::lock;

pub use endpoint::{Aliases, Endpoint, Options};
pub use error::RpcError;
pub use node::Node;
pub use records::record_round_trips;
pub use server::serve;
pub use wire::extrinsic::reencode_extrinsic;

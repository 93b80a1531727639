//! The OpenAI-compatible gateway, and both ends of a call to a miner.
//!
//! ```text
//! client ─► Gateway (host, key, limits) ─► Dispatcher (routing, failover) ─► Node::call ─┐
//!        ◄─ render ◄─ receipt check ◄─ deltas ◄─ worker or model server ◄─ Admission ◄───┘
//! ```
//! The crate reaches the subnet only through the [`Node`] trait, so it builds without libp2p and its
//! tests script the miners. `docs/spec/gateway.md` has the rules.

pub mod admission;
pub mod audit;
pub mod budget;
mod dispatch;
mod features;
mod http;
pub mod keys;
pub mod metrics;
mod node;
mod pace;
pub mod receipt;
mod render;
mod routing;
#[cfg(test)]
mod tests;
mod track;
pub mod wire;

pub use dispatch::tasks::{TaskOutcome, TaskReply, TaskRequest, least_of_a_peer, run_task};
pub use dispatch::{Answer, CallError, Dispatcher, Search, Timeouts};
pub use http::{
    Client, Gateway, GatewaySettings, KeyPermit, KeyRefusal, MINER_HEADER, blames_miner,
};
pub use node::{Link, Miner, Node, Subnet};
pub use routing::Lease;
pub use track::Track;

use ganglion_base::lock;

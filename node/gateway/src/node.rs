//! The gateway's interface to the node that hosts it.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use ganglion_types::{Hotkey, SubnetId};

use crate::budget::Budget;
use crate::track::Track;
use crate::wire::Failure;

/// The subnet after its last certified epoch.
#[derive(Clone, Debug)]
pub struct Subnet {
    /// The subnet id.
    pub id: SubnetId,
    /// This node's hotkey.
    pub me: Hotkey,
    /// The subnet's task type.
    pub task: String,
    /// The name of the subnet's model.
    pub model: String,
    /// The context length in tokens, if the task parameters specify one.
    pub context_length: Option<u64>,
    /// The genesis time, in Unix seconds.
    pub created: u64,
    /// The epoch length.
    pub epoch: Duration,
    /// Maximum size of a request, in bytes.
    pub input_limit: usize,
    /// Maximum size of an output, in bytes.
    pub output_limit: usize,
    /// The registered miners, in uid order.
    pub miners: Vec<Miner>,
}

/// A registered miner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Miner {
    /// The miner's uid.
    pub uid: u16,
    /// The miner's hotkey.
    pub hotkey: Hotkey,
    /// The miner's incentive in the last epoch. Only ratios between miners matter.
    pub incentive: u64,
}

/// The subnet state and the transport that a node provides to its gateway.
pub trait Node: Send + Sync {
    /// Returns the current state of the subnet. Called for every request.
    fn subnet(&self) -> Arc<Subnet>;

    /// Returns the active tracks, the default one first. If there are none, calls go to any miner.
    fn tracks(&self) -> Vec<Arc<Track>> {
        Vec::new()
    }

    /// Returns an error message for clients if this node is not authorised to call miners.
    fn refusal(&self) -> Option<String> {
        None
    }

    /// Opens a call to a miner.
    fn call<'a>(
        &'a self,
        miner: Hotkey,
        head: &'a [u8],
    ) -> BoxFuture<'a, Result<Box<dyn Link>, Failure>>;

    /// Returns whether the subnet's rules let honest miners serve the request.
    fn miners_admit(&self, _request: &ganglion_openai::Request) -> bool {
        true
    }
}

/// The caller's end of a call. Dropping it cancels the call.
pub trait Link: Send + Sync {
    /// Sends a message, or returns early if the miner has ended the call.
    fn send<'a>(&'a self, message: &'a [u8]) -> BoxFuture<'a, ()>;

    /// Receives the next message, of at most `limit` bytes, charging its memory to `budget` while
    /// it arrives. Fails if the miner is silent for [`crate::wire::SILENCE`]. Cancel safe.
    fn receive<'a>(
        &'a self,
        limit: usize,
        budget: &'a Budget,
    ) -> BoxFuture<'a, Result<Bytes, Failure>>;
}

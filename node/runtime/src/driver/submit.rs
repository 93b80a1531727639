//! The interface through which the API and the registry watcher hand items to the driver.

use futures::future::BoxFuture;
use ganglion_subnet::supplied::Supplied;
use ganglion_types::{Fork, ItemId};

/// An error from submitting an item.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// The item was rejected, with a human-readable reason.
    #[error("{0}")]
    Refused(String),
    /// The node is overloaded or stopping.
    #[error("the node is busy or stopping; try again")]
    Busy,
}

/// Accepts items from local sources. The driver's handle implements this.
pub trait Submit: Send + Sync {
    /// Validates an encoded item and gossips it. Returns its id, or the reason for its rejection.
    fn submit(&self, item: Vec<u8>) -> BoxFuture<'_, Result<ItemId, SubmitError>>;

    /// Reports a verified fork, which makes the node store both cuts and freeze. Returns `false` if
    /// the driver cannot accept it now.
    fn forked(&self, fork: Fork) -> bool;

    /// Submits a validator's external weight vector. If it is accepted, it is stored by the time
    /// the future resolves.
    fn supply(&self, _vector: Supplied) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}

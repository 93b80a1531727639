//! The interface through which the API and the registry watcher hand items to the driver.

use futures::future::BoxFuture;
use ganglion_subnet::supplied::Supplied;
use ganglion_types::{Fork, ItemId};

/// Why an operation was not taken.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// A rule says no, in words for people.
    #[error("{0}")]
    Refused(String),
    /// The node is overloaded or stopping.
    #[error("the node is busy or stopping; try again")]
    Busy,
}

/// Takes operations: the driver.
pub trait Submit: Send + Sync {
    /// Takes the wire bytes of an item, gossips it, and says what the arrival checks said.
    fn submit(&self, item: Vec<u8>) -> BoxFuture<'_, Result<ItemId, SubmitError>>;

    /// Takes two certified cuts of one epoch, verified: the node keeps both and freezes. False if it cannot take them now.
    fn forked(&self, fork: Fork) -> bool;

    /// Offers a validator's weight vector. When this ends, the store has the vector if it was taken.
    fn supply(&self, _vector: Supplied) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}

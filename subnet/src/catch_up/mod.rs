//! A node that is not in step with its peers: syncing missed epochs, and diagnosing a divergence.

pub mod divergence;
pub(crate) mod signatures;
pub mod sync;

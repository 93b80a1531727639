//! Handles a node that is out of step with its peers: syncs missed epochs and diagnoses
//! divergences.

pub mod divergence;
pub(crate) mod following;
pub(crate) mod guard;
pub(crate) mod proof;
pub(crate) mod signatures;
pub mod sync;
pub(crate) mod vouching;

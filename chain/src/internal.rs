//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

#[cfg(feature = "substrate")]
pub use crate::substrate::metagraph::{RegistryError, read_registry};

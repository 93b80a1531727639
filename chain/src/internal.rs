//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::proxy::proxy_address;
#[cfg(feature = "substrate")]
pub use crate::substrate::metagraph::{RegistryError, read_registry};

//! Opens a chain for a reader that trusts only some publishers.

use std::sync::Arc;

use ganglion_chain::{Anchor, Wanted};
use ganglion_config::settings::AnchorBackend;

use super::StartError;
use super::chains::{self, Options};

/// Opens a chain whose searches see only the `wanted` anchors, so that others cannot hide them.
///
/// # Errors
/// See [`chains::open`].
pub fn open_for_reading(
    backend: &AnchorBackend,
    wanted: Wanted,
) -> Result<Arc<dyn Anchor>, StartError> {
    #[cfg(feature = "evm")]
    if let AnchorBackend::Evm(config) = backend {
        return Ok(Arc::new(chains::evm(config, Options::COMMAND)?.only(wanted)));
    }
    #[cfg(feature = "substrate")]
    if let AnchorBackend::Substrate(config) = backend {
        return Ok(Arc::new(chains::substrate(config, None, Options::COMMAND)?.only(wanted)));
    }

    // This names the missing feature.
    drop(wanted);
    chains::open(backend, None, Options::COMMAND)
}

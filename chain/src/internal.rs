//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::anchor::Wanted;
pub use crate::outbox::record::parked_reason;
pub use crate::outbox::reset::{Block, Continuity, ResetWatch};
pub use crate::proxy::{environment_proxy, proxy_address};

/// Prizes in an escrow.
pub mod prize {
    #[cfg(feature = "evm")]
    pub use crate::evm::prize::EvmEscrows;
    pub use crate::prize::*;
}

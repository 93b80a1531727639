//! Slashing protection: what this node has signed, and how that moves with its key.

pub mod agreement_log;
pub(crate) mod carried;
pub(crate) mod signer;
pub(crate) mod transfer;
pub mod watermark;

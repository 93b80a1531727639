//! Codes of `Refused` that the crates without a network send or read. `docs/spec/network.md` lists
//! all codes.

/// A local failure, for which the peer is not blamed. This code is never sent.
pub const LOCAL_FAILURE: u32 = 0;
/// The request is malformed, or this part of the node cannot serve it.
pub const NOT_SERVED: u32 = 1;
/// The node is busy or joining.
pub const BUSY: u32 = 17;
/// The node does not keep the requested epochs.
pub const PRUNED: u32 = 20;
/// The node is frozen, because an epoch has two certified cuts.
pub const FROZEN: u32 = 21;

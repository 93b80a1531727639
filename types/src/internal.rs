//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::accumulator::Accumulator;
pub use crate::extensions::rules::Rules;
pub use crate::inject;
pub use crate::parameters::catalogue::DECLARATIONS;
pub use crate::parameters::declaration::{Bounds, Declaration, Topic, default_parameters};
pub use crate::parameters::unit::Unit;
pub use crate::tracks::{GenesisTracks, TRACKS_MAX, Track, TrackFlags, TrackId, Tracks};

/// Under `rules = 5`, the byte in a sheet for an answer that the validator did not get to score.
pub const UNMEASURED: u8 = 254;

/// The messages of `docs/spec/proto/history.proto`.
#[allow(missing_docs, clippy::all, clippy::pedantic, reason = "generated code")]
pub mod history {
    include!(concat!(env!("OUT_DIR"), "/ganglion.history.rs"));
}

/// Codes of `Refused` that the crates without a network send or read. `docs/spec/network.md` lists
/// all codes.
pub mod refused {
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
}

/// Whether a request asks for rows of the history, which come in a `Chunk`.
#[must_use]
pub const fn asks_for_rows(request: &crate::proto::ExtensionRequest) -> bool {
    request.era_pay > 0 || request.epoch_rows.is_some() || request.result_rows > 0
}

/// Returns the XOR distance between two keys, which orders all keys differently for each of them.
#[must_use]
pub fn distance(one: &crate::Hotkey, other: &crate::Hotkey) -> [u8; 32] {
    let mut distance = *one.as_bytes();
    distance.iter_mut().zip(other.as_bytes()).for_each(|(byte, other)| *byte ^= other);
    distance
}

/// Encodes a root for a result's header.
#[must_use]
pub fn root_to_proto(root: &crate::Digest) -> crate::proto::Root {
    let mut words = root.as_bytes().as_chunks().0.iter().copied().map(u64::from_le_bytes);
    crate::proto::Root { a: words.next(), b: words.next(), c: words.next(), d: words.next() }
}

/// Decodes a root of a result's header; `None` if it is absent or incomplete.
#[must_use]
pub fn root_from_proto(root: Option<crate::proto::Root>) -> Option<crate::Digest> {
    let root = root?;
    crate::Digest::from_slice(
        [root.a?, root.b?, root.c?, root.d?].map(u64::to_le_bytes).as_flattened(),
    )
}

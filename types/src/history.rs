//! The messages of `docs/spec/proto/history.proto`, and what is needed to serve and encode them.

#[allow(missing_docs, clippy::all, clippy::pedantic, reason = "generated code")]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/ganglion.history.rs"));
}

pub use generated::*;

/// Whether a request asks for rows of the history, which come in a `Chunk`.
#[must_use]
pub const fn asks_for_rows(request: &crate::proto::ExtensionRequest) -> bool {
    request.era_pay > 0 || request.epoch_rows.is_some() || request.result_rows > 0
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

//! Lets a host check the signatures of fetched epochs ahead of time, on other threads.
//!
//! Every signature is verified, even those of items and those beyond a certificate's quorum. No id
//! covers them, so a peer could otherwise hand this node invalid ones. The node would store and
//! serve them, be banned by every node that checks, and fail its own audit.
//!
//! Batch verification is not used, because it accepts some signatures with a small-order component
//! that strict verification refuses. Signatures are instead grouped by key, and checked with a
//! table of that key's multiples. They remain the largest cost of syncing a small subnet.

use ganglion_consensus::certificate::verify_signatures;
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Canonical as _, Digest, EpochBundle, proto};

/// Remembers epochs whose signatures are all valid. It saves work and never changes a result.
pub trait SignatureCache: std::fmt::Debug + Send + Sync {
    /// Whether [`check_signatures`] has returned this fingerprint.
    fn contains(&self, fingerprint: &Digest) -> bool;

    /// Returns the decoded epoch if [`check_signatures`] is known to accept `message`, which also
    /// saves decoding it again.
    fn take(&self, _message: &proto::EpochBundle) -> Option<EpochBundle> {
        None
    }
}

/// The epoch's fingerprint, if every signature of its certificate and its items is valid. Whether
/// the signers are the committee is not checked.
#[must_use]
pub fn check_signatures(bundle: &EpochBundle) -> Option<Digest> {
    are_valid(bundle).then(|| fingerprint(bundle))
}

fn are_valid(EpochBundle { cut, certificate, items }: &EpochBundle) -> bool {
    verify_signatures(certificate, &cut.subnet).is_ok() && items.iter().all(|item| item.verify())
}

/// Hashes the entire encoded epoch. Unlike the ids of cuts and items, this covers the signatures.
pub(super) fn fingerprint(bundle: &EpochBundle) -> Digest {
    tagged_hash("ganglion/checked-epoch", &[&bundle.to_bytes()])
}

//! Verifies the proof of one result row (`docs/spec/proofs.md`).
//!
//! The only trusted input is one cut id, the checkpoint. From there, each committee is verified
//! against the previous cut, each cut against its committee's signatures, and the row against the
//! last cut.
//!
//! The certificate of a cut that keeps its committee may be omitted: by signing a later cut, the
//! same committee also signs the earlier ids through `prev`. `docs/spec/proofs.md` explains why
//! that suffices and why no cut can be omitted.
//!
//! Cost: about 45 us per signature, and a microsecond per ten items of a cut.

use ganglion_types::proof::ROW_BYTES_MAX;
use ganglion_types::{
    Certificate, CommitteeMembers, Cut, CutId, Epoch, EpochLink, EpochProof, Hotkey, SubnetId, Uid,
    merkle,
};

use crate::certificate::{CertificateError, Committee, CommitteeError, Member, verify_certificate};

/// The trusted starting point of a proof: the id of one epoch's cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Checkpoint {
    /// The epoch of the trusted cut.
    pub epoch: Epoch,
    /// Id of the trusted cut.
    pub cut: CutId,
}

/// The reason why a proof is invalid. Each variant has its own error code, which is the same in
/// every verifier.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProofError {
    /// The proof starts from a cut other than the trusted checkpoint.
    #[error("the proof starts from epoch {epoch}, cut {cut}, which is not the checkpoint")]
    Checkpoint {
        /// The epoch that the proof starts from.
        epoch: Epoch,
        /// Id of the cut that the proof starts from.
        cut: CutId,
    },
    /// A cut belongs to another subnet.
    #[error("the cut of epoch {epoch} belongs to another subnet")]
    Subnet {
        /// The epoch of that cut.
        epoch: Epoch,
    },
    /// A cut is missing, or the cuts are out of order.
    #[error("epoch {before} is followed by a cut of epoch {found}")]
    Epoch {
        /// The epoch of the preceding cut.
        before: Epoch,
        /// The epoch of the cut that follows it.
        found: Epoch,
    },
    /// A cut's `prev` is not the id of the preceding cut.
    #[error("the cut of epoch {epoch} does not link to the previous cut")]
    Prev {
        /// The epoch of the cut with the wrong `prev`.
        epoch: Epoch,
    },
    /// The given committee does not match the previous cut's `next_committee_root`.
    #[error("the committee of epoch {epoch} does not match the previous cut")]
    Committee {
        /// The epoch that the committee was given for.
        epoch: Epoch,
    },
    /// The proof omits a committee that is not the same as in the previous link.
    #[error("the committee of epoch {epoch} is missing")]
    CommitteeMissing {
        /// The epoch whose committee is missing.
        epoch: Epoch,
    },
    /// A required certificate is missing: that of the last cut, or of a cut that changes the
    /// committee.
    #[error("the certificate of epoch {epoch} is missing")]
    CertificateMissing {
        /// The epoch whose certificate is missing.
        epoch: Epoch,
    },
    /// A certificate is for a different epoch than its cut.
    #[error("the certificate of epoch {epoch} is for epoch {found}")]
    CertificateEpoch {
        /// The epoch of the cut.
        epoch: Epoch,
        /// The epoch in the certificate.
        found: Epoch,
    },
    /// A certificate is for a different cut.
    #[error("the certificate of epoch {epoch} is for another cut")]
    CertificateCut {
        /// The epoch of the certificate.
        epoch: Epoch,
    },
    /// A certificate's signer is not a committee member.
    #[error("signer {signer} is not in the committee of epoch {epoch}")]
    Signer {
        /// The epoch of the certificate.
        epoch: Epoch,
        /// The rejected signer.
        signer: Hotkey,
    },
    /// A certificate's signers have 2/3 of the committee's stake or less.
    #[error("{held} of {total} rao signed for epoch {epoch}, which is not a quorum")]
    Quorum {
        /// The epoch of the certificate.
        epoch: Epoch,
        /// Stake that signed, in rao.
        held: u64,
        /// Stake of the committee, in rao.
        total: u64,
    },
    /// A certificate contains an invalid signature.
    #[error("the signature of {signer} for epoch {epoch} is invalid")]
    Signature {
        /// The epoch of the certificate.
        epoch: Epoch,
        /// The signer whose signature is invalid.
        signer: Hotkey,
    },
    /// The epoch claimed for the row is not the epoch of the last cut.
    #[error("the row is for epoch {epoch}, but the last cut is for epoch {found}")]
    Claim {
        /// The epoch claimed for the row.
        epoch: Epoch,
        /// The epoch of the last cut.
        found: Epoch,
    },
    /// The row's bytes are not a canonical result row.
    #[error("the row is not a valid result row")]
    Row,
    /// The row belongs to a different hotkey than the claimed one.
    #[error("the row belongs to another hotkey, {found}")]
    Hotkey {
        /// The hotkey in the row.
        found: Hotkey,
    },
    /// The Merkle path does not lead from the row to the result root, or it points at the result
    /// header.
    #[error("the row's Merkle path does not lead to the result root of epoch {epoch}")]
    Merkle {
        /// The epoch claimed for the row.
        epoch: Epoch,
    },
}

impl ProofError {
    /// The error code, which is the same in every verifier.
    #[must_use]
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Checkpoint { .. } => "checkpoint",
            Self::Subnet { .. } => "subnet",
            Self::Epoch { .. } => "epoch",
            Self::Prev { .. } => "prev",
            Self::Committee { .. } => "committee",
            Self::CommitteeMissing { .. } => "committee_missing",
            Self::CertificateMissing { .. } => "certificate_missing",
            Self::CertificateEpoch { .. } => "certificate_epoch",
            Self::CertificateCut { .. } => "certificate_cut",
            Self::Signer { .. } => "signer",
            Self::Quorum { .. } => "quorum",
            Self::Signature { .. } => "signature",
            Self::Claim { .. } => "claim",
            Self::Row => "row",
            Self::Hotkey { .. } => "hotkey",
            Self::Merkle { .. } => "merkle",
        }
    }
}

/// The facts established by a valid proof, and counts of the parts that were verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proven {
    /// The epoch of the row.
    pub epoch: Epoch,
    /// Id of that epoch's cut.
    pub cut: CutId,
    /// The uid of the row.
    pub uid: Uid,
    /// Number of cuts after the checkpoint.
    pub cuts: usize,
    /// Number of certificates verified.
    pub certificates: usize,
    /// Total number of signatures in the verified certificates.
    pub signatures: usize,
    /// Number of committees listed in the proof. A committee may be omitted while it is unchanged.
    pub committees: usize,
}

/// Verifies a proof, starting from `checkpoint`. The caller must obtain the checkpoint from a
/// trusted source.
///
/// # Errors
/// Returns the first check that fails, in the order given in `docs/spec/proofs.md`.
///
/// # Examples
/// ```
/// use ganglion_consensus::proof::{self, Checkpoint};
/// use ganglion_types::{CutId, Epoch, EpochProof};
///
/// fn report(received: &EpochProof, genesis: CutId) {
///     match proof::verify(received, Checkpoint { epoch: Epoch::GENESIS, cut: genesis }) {
///         Ok(proven) => println!("verified uid {} in epoch {}", proven.uid, proven.epoch),
///         Err(error) => eprintln!("invalid proof: {error}"),
///     }
/// }
/// ```
pub fn verify(proof: &EpochProof, checkpoint: Checkpoint) -> Result<Proven, ProofError> {
    let start = Checkpoint { epoch: proof.checkpoint.epoch, cut: proof.checkpoint.id() };
    if start != checkpoint {
        return Err(ProofError::Checkpoint { epoch: start.epoch, cut: start.cut });
    }
    if proof.checkpoint.subnet != proof.subnet {
        return Err(ProofError::Subnet { epoch: start.epoch });
    }

    let mut verifier = ChainVerifier::from(&proof.checkpoint, start.cut);
    for (at, link) in proof.links.iter().enumerate() {
        let last = at.saturating_add(1) == proof.links.len();
        verifier.step(&proof.subnet, link, last)?;
    }
    if proof.epoch != verifier.cut.epoch {
        return Err(ProofError::Claim { epoch: proof.epoch, found: verifier.cut.epoch });
    }

    let (uid, hotkey) = row_owner(&proof.row).ok_or(ProofError::Row)?;
    if hotkey != proof.hotkey {
        return Err(ProofError::Hotkey { found: hotkey });
    }
    // Leaf 0 is the result header, not a row.
    let is_included = proof.merkle.index > 0
        && merkle::verify_proof(&verifier.cut.result_root, &proof.row, &proof.merkle);
    if !is_included {
        return Err(ProofError::Merkle { epoch: proof.epoch });
    }

    let ChainVerifier { id, cuts, certificates, signatures, committees, .. } = verifier;
    Ok(Proven { epoch: proof.epoch, cut: id, uid, cuts, certificates, signatures, committees })
}

/// The verifier's state as it follows the cuts from the checkpoint.
struct ChainVerifier<'a> {
    cut: &'a Cut,
    id: CutId,
    /// The committee that the proof listed most recently.
    committee: Option<Committee>,
    cuts: usize,
    certificates: usize,
    signatures: usize,
    committees: usize,
}

impl<'a> ChainVerifier<'a> {
    const fn from(cut: &'a Cut, id: CutId) -> Self {
        Self { cut, id, committee: None, cuts: 0, certificates: 0, signatures: 0, committees: 0 }
    }

    fn step(
        &mut self,
        subnet: &SubnetId,
        link: &'a EpochLink,
        last: bool,
    ) -> Result<(), ProofError> {
        let before = self.cut.epoch;
        let epoch = link.cut.epoch;
        if link.cut.subnet != *subnet {
            return Err(ProofError::Subnet { epoch });
        }
        if before.get().checked_add(1) != Some(epoch.get()) {
            return Err(ProofError::Epoch { before, found: epoch });
        }
        if link.cut.prev != self.id {
            return Err(ProofError::Prev { epoch });
        }

        let committee = self.committee(epoch, link.committee.as_ref())?;
        let id = link.cut.id();
        match &link.certificate {
            Some(certificate) => {
                check_certificate(certificate, subnet, epoch, id, &committee)?;
                self.certificates = self.certificates.saturating_add(1);
                self.signatures = self.signatures.saturating_add(certificate.signatures.len());
            }
            // A later certificate covers this cut through `prev`, if the same committee signs it.
            None if last || link.cut.next_committee_root != committee.digest() => {
                return Err(ProofError::CertificateMissing { epoch });
            }
            None => {}
        }

        self.cut = &link.cut;
        self.id = id;
        self.committee = Some(committee);
        self.cuts = self.cuts.saturating_add(1);
        Ok(())
    }

    /// Returns the committee of `epoch`: the members given in the link, or else the most recently
    /// listed committee. Either must match the previous cut's `next_committee_root`.
    fn committee(
        &mut self,
        epoch: Epoch,
        listed: Option<&CommitteeMembers>,
    ) -> Result<Committee, ProofError> {
        let root = self.cut.next_committee_root;
        match (listed, self.committee.take()) {
            (Some(members), _) => {
                let committee =
                    committee_of(members).map_err(|_| ProofError::Committee { epoch })?;
                if committee.digest() != root {
                    return Err(ProofError::Committee { epoch });
                }
                self.committees = self.committees.saturating_add(1);
                Ok(committee)
            }
            (None, Some(committee)) if committee.digest() == root => Ok(committee),
            (None, _) => Err(ProofError::CommitteeMissing { epoch }),
        }
    }
}

/// Builds a committee from the member list of a proof.
///
/// # Errors
/// Returns a [`CommitteeError`] if the members do not form a valid committee.
pub fn committee_of(members: &CommitteeMembers) -> Result<Committee, CommitteeError> {
    let members = members.0.iter().map(|(hotkey, stake)| Member { hotkey: *hotkey, stake: *stake });
    Committee::new(members)
}

/// Converts a committee into the member list used in proofs.
#[must_use]
pub fn members_of(committee: &Committee) -> CommitteeMembers {
    let members = committee.members().iter();
    CommitteeMembers(members.map(|member| (member.hotkey, member.stake)).collect())
}

fn check_certificate(
    certificate: &Certificate,
    subnet: &SubnetId,
    epoch: Epoch,
    cut: CutId,
    committee: &Committee,
) -> Result<(), ProofError> {
    if certificate.epoch != epoch {
        return Err(ProofError::CertificateEpoch { epoch, found: certificate.epoch });
    }
    if certificate.cut != cut {
        return Err(ProofError::CertificateCut { epoch });
    }
    verify_certificate(certificate, subnet, epoch, committee).map_err(|error| match error {
        CertificateError::Epoch { found, .. } => ProofError::CertificateEpoch { epoch, found },
        // `RepeatedSigner` cannot occur for a decoded certificate, because decoding rejects
        // duplicates.
        CertificateError::UnknownSigner { signer }
        | CertificateError::RepeatedSigner { signer } => ProofError::Signer { epoch, signer },
        CertificateError::BadSignature { signer } => ProofError::Signature { epoch, signer },
        CertificateError::TooLittleStake { held, total } => {
            ProofError::Quorum { epoch, held, total }
        }
    })
}

/// Extracts the uid and hotkey, fields 1 and 2, from an encoded result row. Later fields may be
/// unknown. Returns `None` unless the bytes are one canonical protobuf message of varints and byte
/// strings.
#[must_use]
pub fn row_owner(row: &[u8]) -> Option<(Uid, Hotkey)> {
    if row.len() > ROW_BYTES_MAX {
        return None;
    }

    let mut rest = row;
    let mut before = 0;
    let mut uid = 0;
    let mut hotkey = None;
    while !rest.is_empty() {
        let tag = varint(&mut rest)?;
        let field = tag >> 3;
        let wire = tag & 7;
        if field <= before {
            return None;
        }
        before = field;

        match (field, wire) {
            // Canonical encoding omits zeros. Field 1 must be a varint, and field 2 a byte string.
            (1, 0) => uid = varint(&mut rest).filter(|value| *value > 0)?,
            (2, 0) | (1, 2) => return None,
            (_, 0) => drop(varint(&mut rest).filter(|value| *value > 0)?),
            (_, 2) => {
                let length = usize::try_from(varint(&mut rest)?).ok()?;
                let (bytes, after) = rest.split_at_checked(length)?;
                rest = after;
                if bytes.is_empty() {
                    return None;
                }
                if field == 2 {
                    hotkey = Some(Hotkey::from_slice(bytes)?);
                }
            }
            _ => return None,
        }
    }
    Some((Uid::new(u16::try_from(uid).ok()?), hotkey?))
}

/// Reads a varint and advances `rest`. Returns `None` unless it is minimally encoded and fits in 64
/// bits.
fn varint(rest: &mut &[u8]) -> Option<u64> {
    let mut value = 0_u64;
    let mut shift = 0_u32;
    loop {
        let (byte, after) = rest.split_first()?;
        *rest = after;
        let low = u64::from(byte & 0x7f);
        if shift > 63 || (shift == 63 && low > 1) || (shift > 0 && *byte == 0) {
            return None;
        }
        value |= low.checked_shl(shift)?;
        if byte & 0x80 == 0 {
            return Some(value);
        }
        shift = shift.saturating_add(7);
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::proto;
    use proptest::prelude::*;
    use prost::Message as _;

    use super::*;

    fn row(uid: u32, hotkey: Vec<u8>, paid: u64) -> Vec<u8> {
        proto::ResultRow { uid, hotkey, paid, active: true, ..Default::default() }.encode_to_vec()
    }

    #[test]
    fn the_owner_of_a_row_is_read_whatever_fields_follow() {
        let hotkey = Hotkey::new([7; 32]);
        for uid in [0, 1, 300, 65_535] {
            let mut bytes = row(uid, vec![7; 32], 1 << 40);
            let owner = Some((Uid::new(u16::try_from(uid).unwrap()), hotkey));
            assert_eq!(row_owner(&bytes), owner);
            // Append two unknown fields: 200, a varint, and 201, a byte string.
            bytes.extend([0xc0, 0x0c, 5, 0xca, 0x0c, 2, 1, 2]);
            assert_eq!(row_owner(&bytes), owner);
        }
    }

    #[test]
    fn a_non_canonical_row_is_refused() {
        let good = row(3, vec![7; 32], 9);
        let refused = |bytes: &[u8]| assert_eq!(row_owner(bytes), None, "{bytes:?}");
        refused(&[]);
        refused(&good[..good.len() - 1]);
        refused(&[good.as_slice(), &good].concat());
        refused(&row(65_536, vec![7; 32], 9));
        refused(&row(3, vec![7; 31], 9));
        refused(&row(3, Vec::new(), 9));
        // A result header is rejected, because its second field is a varint.
        let header = proto::ResultHeader {
            epoch: 3,
            budget: 5,
            emitted: 5,
            owner_part: 0,
            ..Default::default()
        };
        refused(&header.encode_to_vec());
        // An explicit zero, an overlong varint, an unsupported wire type and an empty byte string.
        refused(&[good.as_slice(), &[0xc0, 0x0c, 0]].concat());
        refused(&[good.as_slice(), &[0xc0, 0x0c, 0x85, 0]].concat());
        refused(&[good.as_slice(), &[0xc1, 0x0c, 1, 2, 3, 4, 5, 6, 7, 8]].concat());
        refused(&[good.as_slice(), &[0xca, 0x0c, 0]].concat());
    }

    proptest! {
        #[test]
        fn row_owner_never_panics_on_arbitrary_bytes(bytes: Vec<u8>) {
            let _ = row_owner(&bytes);
        }
    }
}

//! Cuts, which fix the inputs of an epoch, and certificates, which prove that the committee agreed
//! on a cut.

use crate::codec::{self, Canonical, DecodeError};
use crate::ids::{CutId, Digest, Epoch, Hotkey, ItemId, Round, Signature, SubnetId};
use crate::inject;
use crate::item::Item;
use crate::sign::tagged_hash;
use crate::{limits, proto};

/// An epoch's block: the items that count, and the roots that result from executing them.
///
/// Execution is a pure function of the cut and the previous state, so the cut can include the
/// resulting roots, and one certificate covers both inputs and results.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cut {
    /// The subnet.
    pub subnet: SubnetId,
    /// The epoch that this cut closes.
    pub epoch: Epoch,
    /// The id of the previous epoch's cut.
    pub prev: CutId,
    /// The ids of the cited inclusion lists, strictly ascending.
    pub lists: Vec<ItemId>,
    /// The ids of the items to execute, strictly ascending.
    pub items: Vec<ItemId>,
    /// The stake-weighted median of the cited lists' timestamps in Unix milliseconds, and at least
    /// the previous cut's time plus 1. Voters check it, but no ledger rule depends on it.
    pub time: u64,
    /// Digest of the external registry snapshot in force, or zero if there is none.
    pub registry: Digest,
    /// Merkle root of the epoch's result.
    pub result_root: Digest,
    /// Merkle root of the state after the epoch.
    pub state_root: Digest,
    /// Digest of the committee that closes the next epoch.
    pub next_committee_root: Digest,
}

impl Cut {
    /// Hashes the canonical encoding. This takes about a microsecond per ten items, so callers
    /// should cache the id.
    #[must_use]
    pub fn id(&self) -> CutId {
        CutId::new(*tagged_hash("ganglion/cut", &[&self.to_bytes()]).as_bytes())
    }
}

impl Canonical for Cut {
    type Proto = proto::Cut;

    fn to_proto(&self) -> proto::Cut {
        proto::Cut {
            subnet: self.subnet.as_bytes().to_vec(),
            epoch: self.epoch.get(),
            prev: self.prev.as_bytes().to_vec(),
            lists: self.lists.iter().map(|id| id.as_bytes().to_vec()).collect(),
            items: self.items.iter().map(|id| id.as_bytes().to_vec()).collect(),
            time: self.time,
            registry: self.registry.as_bytes().to_vec(),
            result_root: self.result_root.as_bytes().to_vec(),
            state_root: self.state_root.as_bytes().to_vec(),
            next_committee_root: self.next_committee_root.as_bytes().to_vec(),
        }
    }

    fn from_proto(proto: proto::Cut) -> Result<Self, DecodeError> {
        let root = |field, bytes: &[u8]| codec::hash32(field, bytes, Digest::new);
        Ok(Self {
            subnet: codec::hash32("subnet", &proto.subnet, SubnetId::new)?,
            epoch: Epoch::new(proto.epoch),
            prev: codec::hash32("prev", &proto.prev, CutId::new)?,
            lists: codec::ascending_ids("lists", &proto.lists, limits::COMMITTEE, ItemId::new)?,
            items: codec::ascending_ids("items", &proto.items, limits::CUT_ITEMS, ItemId::new)?,
            time: proto.time,
            registry: root("registry", &proto.registry)?,
            result_root: root("result_root", &proto.result_root)?,
            state_root: root("state_root", &proto.state_root)?,
            next_committee_root: root("next_committee_root", &proto.next_committee_root)?,
        })
    }
}

/// Precommits of more than 2/3 of the committee's stake for one cut.
///
/// Any such set of precommits is valid, so two honest nodes may have different certificates for one
/// cut. A certificate is therefore never hashed, used as a seed or anchored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    /// The epoch.
    pub epoch: Epoch,
    /// The round in which the cut was decided.
    pub round: Round,
    /// The id of the certified cut.
    pub cut: CutId,
    /// Signers and their precommit signatures, strictly ascending by signer.
    pub signatures: Vec<(Hotkey, Signature)>,
}

pub(crate) fn signatures_to_proto(list: &[(Hotkey, Signature)]) -> Vec<proto::CutSignature> {
    list.iter()
        .map(|(signer, signature)| proto::CutSignature {
            signer: signer.as_bytes().to_vec(),
            signature: signature.as_bytes().to_vec(),
        })
        .collect()
}

pub(crate) fn signatures_from_proto(
    list: &[proto::CutSignature],
) -> Result<Vec<(Hotkey, Signature)>, DecodeError> {
    if list.len() > limits::COMMITTEE {
        return Err(DecodeError::field("signatures", "has too many entries"));
    }
    let list: Vec<(Hotkey, Signature)> = list
        .iter()
        .map(|entry| {
            let signer = codec::hash32("signer", &entry.signer, Hotkey::new)?;
            Ok((signer, codec::signature(&entry.signature)?))
        })
        .collect::<Result<_, DecodeError>>()?;
    let is_ascending = list.is_sorted_by(|a, b| a.0 < b.0);
    inject!(Bug::SignerCountedTwice, is_ascending = list.is_sorted_by(|a, b| a.0 <= b.0));
    if is_ascending {
        Ok(list)
    } else {
        Err(DecodeError::field("signatures", "must be strictly ascending by signer"))
    }
}

impl Canonical for Certificate {
    type Proto = proto::Certificate;

    fn to_proto(&self) -> proto::Certificate {
        proto::Certificate {
            epoch: self.epoch.get(),
            round: self.round.get(),
            cut: self.cut.as_bytes().to_vec(),
            signatures: signatures_to_proto(&self.signatures),
        }
    }

    fn from_proto(proto: proto::Certificate) -> Result<Self, DecodeError> {
        Ok(Self {
            epoch: Epoch::new(proto.epoch),
            round: Round::new(proto.round),
            cut: codec::hash32("cut", &proto.cut, CutId::new)?,
            signatures: signatures_from_proto(&proto.signatures)?,
        })
    }
}

/// One decided epoch with everything needed to check and re-execute it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EpochBundle {
    /// The cut.
    pub cut: Cut,
    /// The cut's certificate.
    pub certificate: Certificate,
    /// The cut's items, in the order of their ids in the cut.
    pub items: Vec<Item>,
}

impl Canonical for EpochBundle {
    type Proto = proto::EpochBundle;

    fn to_proto(&self) -> proto::EpochBundle {
        proto::EpochBundle {
            cut: Some(self.cut.to_proto()),
            certificate: Some(self.certificate.to_proto()),
            items: self.items.iter().map(Canonical::to_proto).collect(),
        }
    }

    fn from_proto(proto: proto::EpochBundle) -> Result<Self, DecodeError> {
        let cut = Cut::from_proto(proto.cut.ok_or(DecodeError::field("cut", "is missing"))?)?;
        let certificate =
            proto.certificate.ok_or(DecodeError::field("certificate", "is missing"))?;

        if proto.items.len() != cut.items.len() {
            return Err(DecodeError::field("items", "must match the items of the cut"));
        }
        let items: Vec<Item> =
            proto.items.into_iter().map(Item::from_proto).collect::<Result<_, _>>()?;
        if items.iter().zip(&cut.items).any(|(item, id)| item.id() != *id) {
            return Err(DecodeError::field(
                "items",
                "must match the items of the cut, in its order",
            ));
        }

        Ok(Self { cut, certificate: Certificate::from_proto(certificate)?, items })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_with_unsorted_items_is_refused() {
        let cut = Cut {
            subnet: SubnetId::new([1; 32]),
            epoch: Epoch::new(1),
            prev: CutId::new([2; 32]),
            lists: vec![],
            items: vec![ItemId::new([1; 32]), ItemId::new([2; 32])],
            time: 5,
            registry: Digest::ZERO,
            result_root: Digest::ZERO,
            state_root: Digest::ZERO,
            next_committee_root: Digest::ZERO,
        };
        assert_eq!(Cut::from_bytes(&cut.to_bytes(), limits::AGREEMENT_BYTES), Ok(cut.clone()));
        let mut unsorted = cut.clone();
        unsorted.items.reverse();
        assert!(Cut::from_bytes(&unsorted.to_bytes(), limits::AGREEMENT_BYTES).is_err());
        assert_ne!(cut.id(), unsorted.id());
    }
}

//! Verifies the chain from a trusted cut to the certified cuts of the epochs that peers offer.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_consensus::certificate::Committee;
use ganglion_consensus::chain::{ChainError, CutChain};
use ganglion_consensus::ledger::State;
use ganglion_types::{Canonical as _, Certificate, Cut, CutId, Epoch, inject, proto};

use super::BadOffer;
use crate::snapshots::{Checkpoint, read_committee};

/// A certified cut, with the committee that its certificate was verified against. The checkpoint's
/// own cut has none.
pub(super) type Certified = (Cut, Certificate, Option<Committee>);

/// The chain of cuts verified so far from a checkpoint. It stays valid whichever peers supplied the
/// cuts.
pub(super) struct CheckpointChain {
    /// The checkpoint's epoch and cut id, which the first cut must match; `None` when starting at
    /// genesis.
    checkpoint_cut: Option<(Epoch, CutId)>,
    chain: Option<CutChain>,
    committee: Option<Committee>,
    /// Epochs whose cuts are kept.
    targets: BTreeSet<Epoch>,
    verified: BTreeMap<Epoch, Certified>,
}

impl CheckpointChain {
    /// Starts at a checkpoint, and will keep the cuts of the epochs in `targets`. `None` if no
    /// genesis cut can be derived.
    pub(super) fn from(
        checkpoint: Checkpoint,
        genesis: &State,
        targets: BTreeSet<Epoch>,
    ) -> Option<Self> {
        let (checkpoint_cut, chain, committee) = match checkpoint {
            Checkpoint::Genesis => {
                let chain = CutChain::new(&genesis.genesis_cut()?);
                (None, Some(chain), crate::committee_of(genesis))
            }
            Checkpoint::Cut(epoch, id) => (Some((epoch, id)), None, None),
        };
        Some(Self { checkpoint_cut, chain, committee, targets, verified: BTreeMap::new() })
    }

    /// Whether this epoch's cut has been kept or has not been reached yet.
    pub(super) fn can_reach(&self, target: Epoch) -> bool {
        target >= self.next() || self.verified.contains_key(&target)
    }

    /// Sets the epochs whose cuts are kept, and discards the cuts of all others.
    pub(super) fn set_targets(&mut self, targets: BTreeSet<Epoch>) {
        self.verified.retain(|epoch, _| targets.contains(epoch));
        self.targets = targets;
    }

    /// The certified cut of an epoch in `targets`, once it has been verified.
    pub(super) fn at(&self, epoch: Epoch) -> Option<&Certified> {
        self.verified.get(&epoch)
    }

    /// The epoch whose cut is needed next.
    pub(super) fn next(&self) -> Epoch {
        match (&self.chain, self.checkpoint_cut) {
            (Some(chain), _) => chain.epoch().next(),
            (None, Some((epoch, _))) => epoch,
            (None, None) => Epoch::GENESIS,
        }
    }

    /// Verifies the next cut and extends the chain with it.
    pub(super) fn extend(&mut self, certified: proto::CertifiedCut) -> Result<(), BadOffer> {
        let cut = Cut::from_proto(certified.cut.ok_or(BadOffer::Empty)?)?;
        let certificate = Certificate::from_proto(certified.certificate.ok_or(BadOffer::Empty)?)?;
        let has_committee = certified.committee.is_some();
        let attached = certified.committee.as_ref().and_then(read_committee);
        let committee = attached.or_else(|| self.committee.clone());

        let is_checked = self.chain.is_some();
        match &mut self.chain {
            Some(chain) => follow(chain, &cut, &certificate, committee.clone(), has_committee)?,
            none => {
                let (_, expected) = self.checkpoint_cut.ok_or(BadOffer::Empty)?;
                let found = cut.id();
                if found != expected {
                    return Err(BadOffer::OtherCheckpoint { expected, found });
                }
                // The user trusts this cut, so its certificate need not be checked.
                *none = Some(CutChain::new(&cut));
            }
        }

        if self.targets.contains(&cut.epoch) {
            let checked = if is_checked { committee.clone() } else { None };
            self.verified.insert(cut.epoch, (cut, certificate, checked));
        }
        self.committee = committee;
        Ok(())
    }
}

/// Verifies that `cut` follows the chain, and appends it. `has_committee` is whether the peer sent
/// a committee with it.
fn follow(
    chain: &mut CutChain,
    cut: &Cut,
    certificate: &Certificate,
    committee: Option<Committee>,
    has_committee: bool,
) -> Result<(), BadOffer> {
    inject!(Bug::CutsUnverified, {
        *chain = CutChain::new(cut);
        return Ok(());
    });
    chain.follow(cut, certificate, committee).map_err(|error| match error {
        ChainError::Committee { epoch } if !has_committee => BadOffer::NoCommittee(epoch),
        error => BadOffer::Chain(error),
    })
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;
    use ganglion_consensus::certificate::Member;
    use ganglion_consensus::proof::members_of;
    use ganglion_types::agreement::vote_hash;
    use ganglion_types::{Digest, Hotkey, Round, SubnetId, VoteType, sign};

    use super::*;

    const SUBNET: SubnetId = SubnetId::new([5; 32]);

    fn key(of: u8) -> SigningKey {
        SigningKey::from_bytes(&[of; 32])
    }

    /// A committee with a single member.
    fn committee(of: u8) -> Committee {
        let hotkey = sign::hotkey_of(&key(of));
        Committee::new([Member { hotkey, stake: 10 }]).unwrap()
    }

    /// A cut after `last`, which hands over to the committee of `next`.
    fn cut(last: Option<&Cut>, next: u8) -> Cut {
        Cut {
            subnet: SUBNET,
            epoch: last.map_or(Epoch::new(2), |last| last.epoch.next()),
            prev: last.map_or_default(Cut::id),
            lists: Vec::new(),
            items: Vec::new(),
            time: 1,
            registry: Digest::ZERO,
            result_root: Digest::ZERO,
            state_root: Digest::ZERO,
            next_committee_root: committee(next).digest(),
        }
    }

    /// The cut as a peer would send it: certified by the signer `by`, with `committee` attached.
    fn certified_cut(cut: &Cut, by: u8, committee: Option<Committee>) -> proto::CertifiedCut {
        let epoch = cut.epoch;
        let round = Round::new(0);
        let id = cut.id();
        let hash = vote_hash(&SUBNET, VoteType::Precommit, epoch, round, Some(&id));
        let signatures: Vec<(Hotkey, _)> =
            vec![(sign::hotkey_of(&key(by)), sign::sign(&key(by), &hash))];
        let certificate = Certificate { epoch, round, cut: id, signatures };
        proto::CertifiedCut {
            cut: Some(cut.to_proto()),
            certificate: Some(certificate.to_proto()),
            committee: committee.map(|committee| members_of(&committee).to_proto()),
        }
    }

    #[test]
    fn a_peer_is_blamed_for_a_wrong_committee_but_not_for_a_missing_one() {
        let trusted = cut(None, 1);
        let next = cut(Some(&trusted), 1);
        let mut chain = CheckpointChain {
            checkpoint_cut: Some((trusted.epoch, trusted.id())),
            chain: None,
            committee: None,
            targets: BTreeSet::from([next.epoch]),
            verified: BTreeMap::new(),
        };
        chain.extend(certified_cut(&trusted, 9, Some(committee(9)))).unwrap();
        let error = chain.extend(certified_cut(&next, 1, None)).unwrap_err();
        assert!(error.is_innocent() && matches!(error, BadOffer::NoCommittee(_)), "{error}");
        let error = chain.extend(certified_cut(&next, 4, Some(committee(4)))).unwrap_err();
        assert!(!error.is_innocent(), "{error}");
        assert!(chain.at(next.epoch).is_none());
        chain.extend(certified_cut(&next, 1, Some(committee(1)))).unwrap();
        assert!(chain.at(next.epoch).is_some());
    }
}

//! Verifies a chain of certified cuts without their items. Each cut commits to the committee that
//! certifies the next.
//!
//! ```text
//! checkpoint: Cut(e) ──next_committee_root──► committee ──certifies──► Cut(e+1) ──► …
//! ```
//!
//! This is safe only from a cut whose committee could still be slashed for signing a second
//! history: a user-supplied checkpoint younger than half the unbonding time, or genesis while the
//! subnet is young.

use ganglion_types::{Certificate, Cut, CutId, Digest, Epoch, SubnetId};

use crate::certificate::{CertificateError, Committee, verify_certificate};

/// The head of a verified chain of certified cuts.
#[derive(Clone, Debug)]
pub struct CutChain {
    subnet: SubnetId,
    epoch: Epoch,
    head: CutId,
    state_root: Digest,
    next_committee: Digest,
    committee: Option<Committee>,
}

/// The reason why a cut does not extend a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChainError {
    /// The cut belongs to another subnet, is not for the next epoch or does not link to the chain's
    /// last cut.
    #[error("the cut of epoch {found} does not follow epoch {last}")]
    NotNext {
        /// The last epoch of the chain.
        last: Epoch,
        /// The epoch of the cut.
        found: Epoch,
    },
    /// The certificate is for a different cut.
    #[error("the certificate of epoch {epoch} is for another cut")]
    OtherCut {
        /// The epoch of the rejected cut.
        epoch: Epoch,
    },
    /// The committee does not match the previous cut's `next_committee_root`, or it was omitted
    /// although it is new to this chain.
    #[error("the committee of epoch {epoch} does not match the previous cut")]
    Committee {
        /// The epoch of the rejected cut.
        epoch: Epoch,
    },
    /// The certificate fails verification.
    #[error("invalid certificate for epoch {epoch}: {source}")]
    Certificate {
        /// The epoch of the rejected cut.
        epoch: Epoch,
        /// The verification error.
        source: CertificateError,
    },
}

impl CutChain {
    /// Starts a chain at a trusted cut.
    #[must_use]
    pub fn new(cut: &Cut) -> Self {
        Self {
            subnet: cut.subnet,
            epoch: cut.epoch,
            head: cut.id(),
            state_root: cut.state_root,
            next_committee: cut.next_committee_root,
            committee: None,
        }
    }

    /// The epoch of the chain's last cut.
    #[must_use]
    pub const fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Id of the chain's last cut.
    #[must_use]
    pub const fn head(&self) -> CutId {
        self.head
    }

    /// The state root of the chain's last cut.
    #[must_use]
    pub const fn state_root(&self) -> Digest {
        self.state_root
    }

    /// Verifies the next cut and appends it. `committee` is the committee of the cut's epoch. It
    /// may be `None` if it is the same as in the previous successful call.
    ///
    /// # Errors
    /// Fails if the cut does not follow the last one, the committee does not match, or the
    /// certificate is invalid or for another cut. The chain is then unchanged.
    pub fn follow(
        &mut self,
        cut: &Cut,
        certificate: &Certificate,
        committee: Option<Committee>,
    ) -> Result<(), ChainError> {
        let epoch = cut.epoch;
        if cut.subnet != self.subnet || epoch != self.epoch.next() || cut.prev != self.head {
            return Err(ChainError::NotNext { last: self.epoch, found: epoch });
        }
        let id = cut.id();
        if certificate.cut != id {
            return Err(ChainError::OtherCut { epoch });
        }

        let committee = committee
            .or_else(|| self.committee.clone())
            .filter(|committee| committee.digest() == self.next_committee)
            .ok_or(ChainError::Committee { epoch })?;
        verify_certificate(certificate, &self.subnet, epoch, &committee)
            .map_err(|source| ChainError::Certificate { epoch, source })?;

        *self = Self { committee: Some(committee), ..Self::new(cut) };
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use std::assert_matches;

    use ed25519_dalek::SigningKey;
    use ganglion_types::agreement::vote_hash;
    use ganglion_types::{Round, VoteType, sign};

    use super::*;
    use crate::certificate::Member;

    const SUBNET: SubnetId = SubnetId::new([5; 32]);

    fn keys(from: u8) -> Vec<SigningKey> {
        (from..from + 4).map(|byte| SigningKey::from_bytes(&[byte; 32])).collect()
    }

    fn committee(from: u8) -> Committee {
        let members = keys(from);
        let members = members.iter().map(|key| Member { hotkey: sign::hotkey_of(key), stake: 10 });
        Committee::new(members).unwrap()
    }

    /// Builds the cut after `last`, whose next committee is `committee(next)`.
    fn cut(last: Option<&Cut>, next: u8) -> Cut {
        Cut {
            subnet: SUBNET,
            epoch: last.map_or(Epoch::new(7), |last| last.epoch.next()),
            prev: last.map_or_default(Cut::id),
            lists: Vec::new(),
            items: Vec::new(),
            time: 1,
            registry: Digest::ZERO,
            result_root: Digest::ZERO,
            state_root: Digest::new([next; 32]),
            next_committee_root: committee(next).digest(),
        }
    }

    fn certify(cut: &Cut, signers: &[SigningKey]) -> Certificate {
        let epoch = cut.epoch;
        let round = Round::new(0);
        let id = cut.id();
        let hash = vote_hash(&SUBNET, VoteType::Precommit, epoch, round, Some(&id));
        let mut signatures: Vec<_> =
            signers.iter().map(|key| (sign::hotkey_of(key), sign::sign(key, &hash))).collect();
        signatures.sort_unstable_by_key(|(signer, _)| *signer);
        Certificate { epoch, round, cut: id, signatures }
    }

    #[test]
    fn a_chain_is_followed_through_a_change_of_committee() {
        let checkpoint = cut(None, 1);
        let first = cut(Some(&checkpoint), 1);
        let second = cut(Some(&first), 20);
        let third = cut(Some(&second), 20);
        let mut chain = CutChain::new(&checkpoint);
        chain.follow(&first, &certify(&first, &keys(1)), Some(committee(1))).unwrap();
        chain.follow(&second, &certify(&second, &keys(1)), None).unwrap();
        let certificate = certify(&third, &keys(20));
        let epoch = third.epoch;
        assert_eq!(chain.follow(&third, &certificate, None), Err(ChainError::Committee { epoch }));
        chain.follow(&third, &certificate, Some(committee(20))).unwrap();
        assert_eq!((chain.epoch(), chain.head()), (epoch, third.id()));
        assert_eq!(chain.state_root(), Digest::new([20; 32]));
    }

    #[test]
    fn a_forged_chain_is_not_followed() {
        let checkpoint = cut(None, 1);
        let next = cut(Some(&checkpoint), 1);
        let epoch = next.epoch;
        let chain = CutChain::new(&checkpoint);
        let follow = |cut: &Cut, certificate: &Certificate, committee: Option<Committee>| {
            chain.clone().follow(cut, certificate, committee).unwrap_err()
        };
        let good = certify(&next, &keys(1));
        // The forger supplies its own committee.
        let forged = certify(&next, &keys(40));
        let error = follow(&next, &forged, Some(committee(40)));
        assert_eq!(error, ChainError::Committee { epoch });
        // The committee is correct, but the signers are not members, or are too few.
        let error = follow(&next, &forged, Some(committee(1)));
        assert_matches!(error, ChainError::Certificate { .. }, "{error}");
        let error = follow(&next, &certify(&next, &keys(1)[..2]), Some(committee(1)));
        assert_matches!(error, ChainError::Certificate { .. }, "{error}");
        // A certificate for a different cut, then cuts with the wrong predecessor or epoch.
        let other = Cut { time: 2, ..next.clone() };
        assert_eq!(follow(&other, &good, Some(committee(1))), ChainError::OtherCut { epoch });
        let loose = Cut { prev: CutId::new([9; 32]), ..next.clone() };
        let error = follow(&loose, &certify(&loose, &keys(1)), Some(committee(1)));
        assert_eq!(error, ChainError::NotNext { last: checkpoint.epoch, found: epoch });
        let far = Cut { epoch: epoch.next(), ..next };
        let error = follow(&far, &certify(&far, &keys(1)), Some(committee(1)));
        assert_matches!(error, ChainError::NotNext { .. }, "{error}");
    }
}

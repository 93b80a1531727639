//! Committees, and the certificates that prove a committee decided a cut.
//!
//! Voting weight is uncapped stake. A quorum is strictly more than 2/3 of it, compared without
//! division (`3 * held > 2 * total`), so there is no rounding rule to disagree on.

mod verified;

use std::collections::BTreeSet;
use std::sync::Arc;

use ganglion_types::agreement::vote_hash;
use ganglion_types::inject;
use ganglion_types::sign::{self, tagged_hash};
use ganglion_types::{
    Certificate, Digest, Epoch, Hotkey, PolkaCertificate, RoundCertificate, Signature, SubnetId,
    VoteType, limits,
};
pub(crate) use verified::SignatureCache;

/// Exclusive upper bound on a committee's total stake, in rao. The BFT core multiplies stakes by
/// three in 64-bit arithmetic.
pub const COMMITTEE_STAKE_MAX: u64 = 1 << 62;

/// A committee member and its voting weight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    /// The key that signs the member's votes.
    pub hotkey: Hotkey,
    /// The member's stake in rao, which is above zero.
    pub stake: u64,
}

/// The reason why a set of members does not form a valid committee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommitteeError {
    /// No member has stake.
    #[error("a committee needs at least one member with stake")]
    Empty,
    /// There are more than [`limits::COMMITTEE`] members.
    #[error("the committee has {members} members, over the limit of {}", limits::COMMITTEE)]
    TooLarge {
        /// Number of members with stake.
        members: usize,
    },
    /// A hotkey appears more than once.
    #[error("hotkey {hotkey} is in the committee twice")]
    Repeated {
        /// The repeated hotkey.
        hotkey: Hotkey,
    },
    /// The total stake is [`COMMITTEE_STAKE_MAX`] or more.
    #[error("the stake of a committee must stay below {COMMITTEE_STAKE_MAX} rao")]
    TooMuchStake,
}

/// The members that close one epoch, sorted by hotkey. Cheap to clone.
///
/// Invariants: there is at least one member, hotkeys are strictly ascending, every stake is above
/// zero, and the total is below [`COMMITTEE_STAKE_MAX`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Committee {
    members: Arc<[Member]>,
    total: u64,
}

impl Committee {
    /// Creates a committee, dropping members without stake and sorting the rest by hotkey.
    ///
    /// # Errors
    /// Returns a [`CommitteeError`] if no member has stake, there are too many members, a hotkey is
    /// repeated or the total stake is too large.
    pub fn new(members: impl IntoIterator<Item = Member>) -> Result<Self, CommitteeError> {
        let mut members: Vec<Member> =
            members.into_iter().filter(|member| member.stake > 0).collect();
        members.sort_unstable_by_key(|member| member.hotkey);

        if members.is_empty() {
            return Err(CommitteeError::Empty);
        }
        if members.len() > limits::COMMITTEE {
            return Err(CommitteeError::TooLarge { members: members.len() });
        }
        let duplicate =
            members.iter().zip(members.iter().skip(1)).find(|(a, b)| a.hotkey == b.hotkey);
        if let Some((member, _)) = duplicate {
            return Err(CommitteeError::Repeated { hotkey: member.hotkey });
        }

        let total = members
            .iter()
            .try_fold(0_u64, |total, member| total.checked_add(member.stake))
            .filter(|total| *total < COMMITTEE_STAKE_MAX)
            .ok_or(CommitteeError::TooMuchStake)?;
        Ok(Self { members: members.into(), total })
    }

    /// The members, in strictly ascending order of hotkey.
    #[must_use]
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    /// Stake of all members in rao.
    #[must_use]
    pub const fn total_stake(&self) -> u64 {
        self.total
    }

    /// Stake of `hotkey` in rao; `None` if it is not a member.
    #[must_use]
    pub fn stake_of(&self, hotkey: &Hotkey) -> Option<u64> {
        let at = self.members.binary_search_by(|member| member.hotkey.cmp(hotkey)).ok()?;
        self.members.get(at).map(|member| member.stake)
    }

    /// Whether `held` rao are strictly more than 2/3 of the committee's stake.
    #[must_use]
    pub fn is_quorum(&self, held: u64) -> bool {
        let held = u128::from(held);
        let total = u128::from(self.total);
        let is_quorum = held.saturating_mul(3) > total.saturating_mul(2);
        inject!(Bug::SimpleMajority, return held.saturating_mul(2) > total);
        inject!(Bug::QuorumTwoThirds, return held.saturating_mul(3) >= total.saturating_mul(2));
        is_quorum
    }

    /// Whether `held` rao are strictly more than 1/3 of the committee's stake. Members with that
    /// much stake include at least one honest member.
    #[must_use]
    pub fn exceeds_third(&self, held: u64) -> bool {
        u128::from(held).saturating_mul(3) > u128::from(self.total)
    }

    /// The minimum stake, in rao, that forms a quorum.
    #[must_use]
    pub fn stake_to_certify(&self) -> u64 {
        // total < 2^62, so nothing saturates here or below.
        (self.total.saturating_mul(2) / 3).saturating_add(1)
    }

    /// The minimum stake, in rao, whose absence halts the subnet.
    #[must_use]
    pub const fn stake_to_halt(&self) -> u64 {
        self.total.div_ceil(3)
    }

    /// Stake of the distinct members among `signers`.
    #[must_use]
    pub fn stake_of_all<'a>(&self, signers: impl IntoIterator<Item = &'a Hotkey>) -> u64 {
        let distinct: BTreeSet<&Hotkey> = signers.into_iter().collect();
        distinct.into_iter().filter_map(|signer| self.stake_of(signer)).fold(0, u64::saturating_add)
    }

    /// The hash by which a cut commits to the next committee. It covers `hotkey ‖ stake u64 BE` of
    /// each member.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let rows: Vec<[u8; 40]> = self
            .members
            .iter()
            .map(|member| {
                let mut row = [0; 40];
                let (hotkey, stake) = row.split_at_mut(32);
                hotkey.copy_from_slice(member.hotkey.as_bytes());
                stake.copy_from_slice(&member.stake.to_be_bytes());
                row
            })
            .collect();
        let parts: Vec<&[u8]> = rows.iter().map(<[u8; 40]>::as_slice).collect();
        tagged_hash("ganglion/committee", &parts)
    }
}

/// The reason why a certificate is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CertificateError {
    /// The certificate is for another epoch.
    #[error("the certificate is for epoch {found}, not {expected}")]
    Epoch {
        /// The epoch that the caller expected.
        expected: Epoch,
        /// The epoch in the certificate.
        found: Epoch,
    },
    /// A signer is not a committee member.
    #[error("{signer} is not in the committee")]
    UnknownSigner {
        /// The unknown signer.
        signer: Hotkey,
    },
    /// A signer appears more than once.
    #[error("signer {signer} appears twice")]
    RepeatedSigner {
        /// The repeated signer.
        signer: Hotkey,
    },
    /// A signature is invalid.
    #[error("the signature of {signer} is invalid")]
    BadSignature {
        /// The signer whose signature is invalid.
        signer: Hotkey,
    },
    /// The signers do not have enough stake.
    #[error("insufficient stake: {held} of {total} rao signed")]
    TooLittleStake {
        /// Stake that signed, in rao.
        held: u64,
        /// Stake of the committee, in rao.
        total: u64,
    },
}

/// Verifies that `certificate` is for `epoch` and contains precommits from more than 2/3 of
/// `committee`'s stake. The caller must check that the certified cut id matches its cut.
///
/// All checks that need no curve arithmetic run first. Each signature then takes about 45 us.
///
/// # Errors
/// Returns the first failure, in this order: wrong epoch, unknown or repeated signer, too little
/// stake, invalid signature.
pub fn verify_certificate(
    certificate: &Certificate,
    subnet: &SubnetId,
    epoch: Epoch,
    committee: &Committee,
) -> Result<(), CertificateError> {
    if certificate.epoch != epoch {
        return Err(CertificateError::Epoch { expected: epoch, found: certificate.epoch });
    }
    let hash =
        vote_hash(subnet, VoteType::Precommit, epoch, certificate.round, Some(&certificate.cut));
    verify_quorum(committee, &hash, &certificate.signatures)
}

/// Runs only the part of [`verify_certificate`] that needs the committee: the signers must be
/// distinct members with more than 2/3 of its stake.
///
/// # Errors
/// Fails if a signer is unknown or repeated, or if the signers have too little stake.
pub fn verify_signers(
    certificate: &Certificate,
    committee: &Committee,
) -> Result<(), CertificateError> {
    check_quorum(committee, &certificate.signatures)
}

/// Runs only the part of [`verify_certificate`] that needs no committee: every signature must be
/// valid.
///
/// # Errors
/// Returns `CertificateError::BadSignature` for the first invalid signature.
pub fn verify_signatures(
    certificate: &Certificate,
    subnet: &SubnetId,
) -> Result<(), CertificateError> {
    let Certificate { epoch, round, cut, signatures } = certificate;
    check_signatures(&vote_hash(subnet, VoteType::Precommit, *epoch, *round, Some(cut)), signatures)
}

/// Verifies that a polka certificate contains prevotes from more than 2/3 of `committee`'s stake.
///
/// # Errors
/// Returns the first failure, in this order: unknown or repeated signer, too little stake, invalid
/// signature.
pub fn verify_polka(
    polka: &PolkaCertificate,
    subnet: &SubnetId,
    committee: &Committee,
) -> Result<(), CertificateError> {
    let cut = Some(&polka.cut);
    let hash = vote_hash(subnet, VoteType::Prevote, polka.epoch, polka.round, cut);
    verify_quorum(committee, &hash, &polka.signatures)
}

/// Verifies the stake and signatures of a round certificate. Skipping to a round needs votes from
/// more than 1/3 of `committee`'s stake, and leaving a round needs precommits from more than 2/3.
/// The caller must check the votes' round and type with [`RoundCertificate::is_of_one_round`].
///
/// # Errors
/// Returns the first failure, in this order: unknown or repeated signer, too little stake, invalid
/// signature.
pub fn verify_round_certificate(
    certificate: &RoundCertificate,
    subnet: &SubnetId,
    committee: &Committee,
) -> Result<(), CertificateError> {
    SignatureCache::default().round_certificate(certificate, subnet, committee)
}

fn check_round_stake(
    certificate: &RoundCertificate,
    committee: &Committee,
) -> Result<(), CertificateError> {
    let held = tally(committee, certificate.votes.iter().map(|vote| &vote.signer))?;
    let enough =
        if certificate.skip { committee.exceeds_third(held) } else { committee.is_quorum(held) };
    if !enough {
        return Err(CertificateError::TooLittleStake { held, total: committee.total_stake() });
    }
    Ok(())
}

/// Verifies that members with more than 2/3 of `committee`'s stake signed `hash`.
pub(crate) fn verify_quorum(
    committee: &Committee,
    hash: &[u8; 32],
    signatures: &[(Hotkey, Signature)],
) -> Result<(), CertificateError> {
    check_quorum(committee, signatures)?;
    check_signatures(hash, signatures)
}

fn check_quorum(
    committee: &Committee,
    signatures: &[(Hotkey, Signature)],
) -> Result<(), CertificateError> {
    let held = tally(committee, signatures.iter().map(|(signer, _)| signer))?;
    if !committee.is_quorum(held) {
        return Err(CertificateError::TooLittleStake { held, total: committee.total_stake() });
    }
    Ok(())
}

fn check_signatures(
    hash: &[u8; 32],
    signatures: &[(Hotkey, Signature)],
) -> Result<(), CertificateError> {
    let bad = signatures
        .iter()
        .find(|(signer, signature)| !sign::verify(signer.as_bytes(), hash, signature));
    bad.map_or(Ok(()), |(signer, _)| Err(CertificateError::BadSignature { signer: *signer }))
}

/// Sums the stake of `signers`. Fails if one is not a member or is repeated.
pub(crate) fn tally<'a>(
    committee: &Committee,
    signers: impl Iterator<Item = &'a Hotkey>,
) -> Result<u64, CertificateError> {
    let mut seen = BTreeSet::new();
    let mut held = 0_u64;
    for signer in signers {
        let stake = committee
            .stake_of(signer)
            .ok_or(CertificateError::UnknownSigner { signer: *signer })?;
        let is_repeated = !seen.insert(signer);
        inject!(Bug::SignerCountedTwice, is_repeated = false);
        if is_repeated {
            return Err(CertificateError::RepeatedSigner { signer: *signer });
        }
        held = held.saturating_add(stake);
    }
    Ok(held)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use ed25519_dalek::SigningKey;
    use ganglion_types::{CutId, Round, Vote};

    use super::*;

    const SUBNET: SubnetId = SubnetId::new([1; 32]);
    const CUT: CutId = CutId::new([2; 32]);
    const EPOCH: Epoch = Epoch::new(5);

    fn key(number: u8) -> SigningKey {
        SigningKey::from_bytes(&[number; 32])
    }

    fn member(number: u8, stake: u64) -> Member {
        Member { hotkey: sign::hotkey_of(&key(number)), stake }
    }

    fn committee(stakes: &[u64]) -> Committee {
        Committee::new((1..).zip(stakes).map(|(number, stake)| member(number, *stake))).unwrap()
    }

    fn certificate(signers: &[u8]) -> Certificate {
        let mut signatures: Vec<(Hotkey, Signature)> = signers
            .iter()
            .map(|number| {
                let kind = VoteType::Precommit;
                let round = Round::new(3);
                let vote = Vote::sign(&SUBNET, kind, EPOCH, round, Some(CUT), &key(*number));
                (vote.signer, vote.signature)
            })
            .collect();
        signatures.sort_unstable_by_key(|(signer, _)| *signer);
        Certificate { epoch: EPOCH, round: Round::new(3), cut: CUT, signatures }
    }

    fn verify(certificate: &Certificate, committee: &Committee) -> Result<(), CertificateError> {
        verify_certificate(certificate, &SUBNET, EPOCH, committee)
    }

    #[test]
    fn exactly_two_thirds_is_not_a_quorum() {
        let committee = committee(&[1, 1, 1]);
        assert!(!committee.is_quorum(2));
        assert!(committee.is_quorum(3));
        assert_eq!(
            verify(&certificate(&[1, 2]), &committee),
            Err(CertificateError::TooLittleStake { held: 2, total: 3 })
        );
        assert_eq!(verify(&certificate(&[1, 2, 3]), &committee), Ok(()));
    }

    #[test]
    fn exactly_one_third_does_not_exceed_it() {
        let committee = committee(&[1, 1, 1]);
        assert!(!committee.exceeds_third(1));
        assert!(committee.exceeds_third(2));
    }

    #[test]
    fn the_stake_thresholds_to_certify_and_to_halt_are_minimal() {
        for total in (1..200).chain([COMMITTEE_STAKE_MAX - 3, COMMITTEE_STAKE_MAX - 1]) {
            let committee = committee(&[total]);
            let certify = committee.stake_to_certify();
            assert!(committee.is_quorum(certify) && !committee.is_quorum(certify - 1), "{total}");
            let halt = committee.stake_to_halt();
            assert!(!committee.is_quorum(total - halt), "{total}");
            assert!(committee.is_quorum(total - halt + 1), "{total}");
        }
    }

    #[test]
    fn a_committee_is_sorted_and_omits_members_without_stake() {
        let committee = Committee::new([member(1, 5), member(2, 0), member(3, 7)]).unwrap();
        let two = Committee::new([member(3, 7), member(1, 5)]).unwrap();
        assert_eq!(committee, two);
        assert_eq!(committee.digest(), two.digest());
        assert!(committee.members().is_sorted_by(|a, b| a.hotkey < b.hotkey));
        assert_eq!(committee.stake_of(&member(3, 0).hotkey), Some(7));
        assert_eq!(committee.stake_of(&member(2, 0).hotkey), None);
        assert_ne!(
            committee.digest(),
            Committee::new([member(3, 7), member(1, 6)]).unwrap().digest()
        );
    }

    #[test]
    fn rejects_invalid_committees() {
        assert_eq!(Committee::new([member(1, 0)]), Err(CommitteeError::Empty));
        let hotkey = member(1, 1).hotkey;
        assert_eq!(
            Committee::new([member(1, 1), member(2, 1), member(1, 2)]),
            Err(CommitteeError::Repeated { hotkey })
        );
        for stakes in [[COMMITTEE_STAKE_MAX - 1, 1], [u64::MAX, u64::MAX]] {
            let members = (1..).zip(stakes).map(|(number, stake)| member(number, stake));
            assert_eq!(Committee::new(members), Err(CommitteeError::TooMuchStake));
        }
        let many = (0..=255).flat_map(|a| {
            (0..2).map(move |b| {
                let mut bytes = [a; 32];
                bytes[0] = b;
                Member { hotkey: Hotkey::new(bytes), stake: 1 }
            })
        });
        assert_eq!(Committee::new(many), Err(CommitteeError::TooLarge { members: 512 }));
    }

    #[test]
    fn each_rule_violation_returns_its_own_error() {
        let committee = committee(&[10, 10, 10, 10]);
        let good = certificate(&[1, 2, 3]);
        assert_eq!(verify(&good, &committee), Ok(()));

        let epoch = Certificate { epoch: EPOCH.next(), ..good.clone() };
        assert_matches!(verify(&epoch, &committee), Err(CertificateError::Epoch { .. }));
        let non_member = member(9, 0).hotkey;
        assert_eq!(
            verify(&certificate(&[1, 2, 9]), &committee),
            Err(CertificateError::UnknownSigner { signer: non_member })
        );
        let mut repeated = good.clone();
        repeated.signatures[1] = repeated.signatures[0];
        assert!(matches!(
            verify(&repeated, &committee),
            Err(CertificateError::RepeatedSigner { .. })
        ));
        for wrong in [
            Certificate { round: Round::new(4), ..good.clone() },
            Certificate { cut: CutId::new([3; 32]), ..good.clone() },
        ] {
            assert!(matches!(
                verify(&wrong, &committee),
                Err(CertificateError::BadSignature { .. })
            ));
        }
        let other = SubnetId::new([7; 32]);
        assert!(verify_certificate(&good, &other, EPOCH, &committee).is_err());
    }

    #[test]
    fn prevotes_certify_nothing() {
        let committee = committee(&[10]);
        let round = Round::new(0);
        let vote = Vote::sign(&SUBNET, VoteType::Prevote, EPOCH, round, Some(CUT), &key(1));
        let signatures = vec![(vote.signer, vote.signature)];
        let certificate = Certificate { epoch: EPOCH, round, cut: CUT, signatures };
        assert!(matches!(
            verify(&certificate, &committee),
            Err(CertificateError::BadSignature { .. })
        ));
    }
}

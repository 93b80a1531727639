//! Buffers the agreement messages of the current height that may still be needed.
//!
//! ```text
//! round   0 … polka … round-6 │ round-5 … round … round+10 │ …
//! kept        its votes       │ everything                  │ certificates
//! ```
//!
//! A height may take any number of rounds, and a committee has up to 256 members. The buffer is
//! therefore bounded per round and signer, never by a total that early senders could exhaust;
//! otherwise new messages would be dropped and the height would never close.
//!
//! Clearing the buffer when it is full would lose locks and polkas. The cost of the window is that
//! very late votes are ignored.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_consensus::agreement::ROUNDS_AHEAD;
use ganglion_consensus::certificate::Committee;
use ganglion_types::{
    AgreementMessage, CutId, Digest, Evidence, Hotkey, Proposal, Round, VoteType,
};

use crate::exchange::intake::Rejection;

/// Number of rounds before the current one whose messages are all kept, because late votes can
/// still decide the height.
const ROUNDS_BEHIND: u32 = 5;

/// Key under which a bounded number of agreement messages is buffered.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Slot {
    List(Hotkey),
    Vote(Round, VoteType, Hotkey),
    Proposal(Round),
    Polka(Round, CutId),
    /// The flag is true for a skip certificate (votes of any type) and false for one of precommits.
    RoundCertificate(Round, bool),
}

impl Slot {
    fn of(message: &AgreementMessage) -> Self {
        match message {
            AgreementMessage::List(item) => {
                Self::List(Hotkey::from_slice(item.body().signer()).unwrap_or_default())
            }
            AgreementMessage::Vote(vote) => Self::Vote(vote.round, vote.vote_type, vote.signer),
            AgreementMessage::Proposal(proposal) => Self::Proposal(proposal.round),
            AgreementMessage::Polka(polka) => Self::Polka(polka.round, polka.cut),
            AgreementMessage::RoundCertificate(certificate) => {
                Self::RoundCertificate(certificate.round, certificate.skip)
            }
        }
    }

    /// Returns the slot's capacity. Two messages from one signer are enough to prove equivocation.
    const fn capacity(&self) -> usize {
        match self {
            Self::List(_) | Self::Vote(..) => 2,
            Self::Proposal(_) => 4,
            Self::Polka(..) | Self::RoundCertificate(..) => 1,
        }
    }
}

/// Authenticated agreement messages of the current height, bounded per round and signer.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageBuffer {
    held: BTreeMap<Digest, Arc<AgreementMessage>>,
    /// The digests of the buffered messages, by slot.
    slots: BTreeMap<Slot, Vec<Digest>>,
    /// Digests of this node's own messages that count as seen but are never offered to peers.
    echoes: BTreeSet<Digest>,
    /// The first evidence against each member that signed two messages for one slot. It is kept
    /// after the messages of its round are dropped.
    offences: BTreeMap<Hotkey, Evidence>,
    round: Round,
    /// The newest polka known when the round began.
    polka: Option<(Round, CutId)>,
}

impl MessageBuffer {
    /// Returns the digests of the messages that peers can request from this node.
    pub(crate) fn ids(&self) -> impl Iterator<Item = &Digest> {
        self.held.keys()
    }

    /// Returns the buffered message with this digest.
    #[must_use]
    pub(crate) fn get(&self, digest: &Digest) -> Option<&AgreementMessage> {
        self.held.get(digest).map(Arc::as_ref)
    }

    /// Returns all buffered messages, including this node's own.
    pub(super) fn messages(&self) -> impl Iterator<Item = &AgreementMessage> {
        self.held.values().map(Arc::as_ref)
    }

    /// Returns all messages except inclusion lists, in round order, to feed to a newly started
    /// engine.
    pub(crate) fn by_round(&self) -> Vec<(Digest, Arc<AgreementMessage>)> {
        let all = self.held.iter().filter(|(_, message)| message.round().is_some());
        let mut all: Vec<_> = all.map(|(id, message)| (*id, Arc::clone(message))).collect();
        all.sort_by_key(|(_, message)| message.round());
        all
    }

    /// Returns whether this node has already accepted or created the message with this digest.
    #[must_use]
    pub(crate) fn has_seen(&self, digest: &Digest) -> bool {
        self.held.contains_key(digest) || self.echoes.contains(digest)
    }

    /// Returns the digest of `message` if an identical one is buffered. Most pushed messages are
    /// duplicates, so this avoids hashing them again.
    pub(super) fn digest_of(&self, message: &AgreementMessage) -> Option<Digest> {
        let held = self.slots.get(&Slot::of(message))?;
        held.iter().find(|digest| self.get(digest) == Some(message)).copied()
    }

    /// Marks a message as seen without buffering it, so that later copies are dropped as
    /// duplicates.
    pub(super) fn mark_seen(&mut self, digest: Digest) {
        self.echoes.insert(digest);
    }

    /// Checks that a new message can be buffered. This is cheap and precedes signature
    /// verification.
    ///
    /// # Errors
    /// The message's round is too far behind or ahead, or its slot is full.
    pub(super) fn has_capacity(&self, message: &AgreementMessage) -> Result<(), Rejection> {
        let round = message.round().unwrap_or(self.round);
        if is_behind(round, self.round) && !self.is_still_needed(message) {
            return Err(Rejection::Stale);
        }
        let single = matches!(message, AgreementMessage::Vote(_) | AgreementMessage::Proposal(_));
        if single && round.get() > self.round.get().saturating_add(ROUNDS_AHEAD) {
            return Err(Rejection::Future);
        }
        let slot = Slot::of(message);
        if self.slots.get(&slot).is_some_and(|held| held.len() >= slot.capacity()) {
            let single = single || matches!(slot, Slot::List(_));
            return Err(if single { Rejection::SignerRate } else { Rejection::Duplicate });
        }
        Ok(())
    }

    /// Returns whether a message from an old round is still needed. That applies to a prevote that
    /// could form a newer polka, to a missing proposal of the newest polka's cut (on which a member
    /// may be locked), and to any polka certificate.
    fn is_still_needed(&self, message: &AgreementMessage) -> bool {
        match message {
            AgreementMessage::Vote(vote) => {
                vote.vote_type == VoteType::Prevote
                    && vote.cut.is_some()
                    && self.polka.is_none_or(|(newest, _)| vote.round > newest)
            }
            // The engine counts only the first prevote of an equivocating member, so it may lack a
            // polka that this buffer knows. It skips known or useless certificates before verifying
            // any signature.
            AgreementMessage::Polka(_) => true,
            AgreementMessage::Proposal(proposal) => self.polka.is_some_and(|(_, cut)| {
                proposal.cut.id() == cut
                    && !self.messages().any(|held| proposes(held, &cut).is_some())
            }),
            AgreementMessage::RoundCertificate(_) | AgreementMessage::List(_) => false,
        }
    }

    /// Buffers an accepted or locally created message, and records any equivocation that it proves.
    pub(super) fn note(&mut self, digest: Digest, message: &Arc<AgreementMessage>) {
        if self.held.insert(digest, Arc::clone(message)).is_some() {
            return;
        }
        let slot = self.slots.entry(Slot::of(message)).or_default();
        let offence = slot.iter().find_map(|other| contradiction(self.held.get(other)?, message));
        slot.push(digest);
        if let Some(evidence) = offence {
            self.offences.entry(*evidence.offender()).or_insert(evidence);
        }
    }

    /// Removes and returns the evidence of conflicting votes or proposals, by offender.
    pub(super) fn take_offences(&mut self) -> BTreeMap<Hotkey, Evidence> {
        std::mem::take(&mut self.offences)
    }

    /// Advances to `round`, drops the messages that are no longer needed and returns their digests.
    pub(super) fn begin_round(&mut self, round: Round, committee: &Committee) -> BTreeSet<Digest> {
        self.round = round;
        self.polka = self.newest_polka(committee);

        let polka = self.polka;
        let mut proposed = false;
        let mut forgotten = BTreeSet::new();
        let mut is_needed = |message: &AgreementMessage| {
            let Some(at) = message.round().filter(|at| is_behind(*at, round)) else { return true };
            let Some((newest, cut)) = polka else { return false };
            match message {
                AgreementMessage::Vote(vote) => {
                    vote.vote_type == VoteType::Prevote && at == newest && vote.cut == Some(cut)
                }
                AgreementMessage::Polka(polka) => at == newest && polka.cut == cut,
                // One proposal of the polka's cut is enough.
                message => {
                    proposes(message, &cut).is_some() && !std::mem::replace(&mut proposed, true)
                }
            }
        };

        self.held.retain(|digest, message| {
            let stays = is_needed(message);
            if !stays {
                forgotten.insert(*digest);
            }
            stays
        });
        self.slots.retain(|_, held| {
            held.retain(|digest| !forgotten.contains(digest));
            !held.is_empty()
        });
        forgotten
    }

    /// The newest polka known when the round began.
    pub(super) const fn polka(&self) -> Option<(Round, CutId)> {
        self.polka
    }

    /// Returns the newest round in which a quorum prevoted for one cut, and that cut. Individual
    /// prevotes and the signatures in polka certificates count together.
    pub(super) fn newest_polka(&self, committee: &Committee) -> Option<(Round, CutId)> {
        newest_polka(self.messages(), committee)
    }
}

/// Returns evidence of equivocation if the two messages conflict.
fn contradiction(one: &AgreementMessage, other: &AgreementMessage) -> Option<Evidence> {
    match (one, other) {
        (AgreementMessage::Vote(one), AgreementMessage::Vote(other)) => {
            Evidence::of_votes(one, other)
        }
        (AgreementMessage::Proposal(one), AgreementMessage::Proposal(other)) => {
            Evidence::of_proposals(&one.as_ref().into(), &other.as_ref().into())
        }
        _ => None,
    }
}

/// Returns whether `round` is more than `ROUNDS_BEHIND` rounds before the current one.
const fn is_behind(round: Round, current: Round) -> bool {
    round.get().saturating_add(ROUNDS_BEHIND) < current.get()
}

/// Returns the proposal in `message` if it proposes `cut`.
pub(super) fn proposes<'a>(message: &'a AgreementMessage, cut: &CutId) -> Option<&'a Proposal> {
    match message {
        AgreementMessage::Proposal(proposal) if proposal.cut.id() == *cut => Some(proposal),
        _ => None,
    }
}

fn newest_polka<'a>(
    messages: impl Iterator<Item = &'a AgreementMessage>,
    committee: &Committee,
) -> Option<(Round, CutId)> {
    let mut prevoted: BTreeMap<(Round, CutId), BTreeSet<Hotkey>> = BTreeMap::new();
    for message in messages {
        match message {
            AgreementMessage::Vote(vote) if vote.vote_type == VoteType::Prevote => {
                if let Some(cut) = vote.cut {
                    prevoted.entry((vote.round, cut)).or_default().insert(vote.signer);
                }
            }
            AgreementMessage::Polka(polka) => {
                let signers = polka.signatures.iter().map(|(signer, _)| *signer);
                prevoted.entry((polka.round, polka.cut)).or_default().extend(signers);
            }
            _ => {}
        }
    }

    let newest = prevoted
        .into_iter()
        .rfind(|(_, signers)| committee.is_quorum(committee.stake_of_all(signers)));
    newest.map(|(polka, _)| polka)
}

#[cfg(test)]
mod tests {
    use ganglion_consensus::certificate::Member;
    use ganglion_types::{
        Cut, Epoch, PolkaCertificate, RoundCertificate, Signature, SubnetId, Vote,
    };

    use super::*;

    const OLD: CutId = CutId::new([1; 32]);
    const NEW: CutId = CutId::new([2; 32]);
    const UNSIGNED: Signature = Signature::new([0; 64]);

    fn member(number: u8) -> Hotkey {
        Hotkey::new([number; 32])
    }

    fn vote(vote_type: VoteType, round: u32, cut: Option<CutId>, signer: u8) -> AgreementMessage {
        let epoch = Epoch::new(1);
        let round = Round::new(round);
        let signer = member(signer);
        AgreementMessage::Vote(Vote { vote_type, epoch, round, cut, signer, signature: UNSIGNED })
    }

    fn prevotes(round: u32, cut: CutId, signers: &[u8]) -> Vec<AgreementMessage> {
        signers.iter().map(|signer| vote(VoteType::Prevote, round, Some(cut), *signer)).collect()
    }

    fn polka(round: u32, cut: CutId, signers: &[u8]) -> AgreementMessage {
        AgreementMessage::Polka(PolkaCertificate {
            epoch: Epoch::new(1),
            round: Round::new(round),
            cut,
            signatures: signers.iter().map(|signer| (member(*signer), UNSIGNED)).collect(),
        })
    }

    /// Three members with a stake of 10 each, and one with 20.
    fn committee() -> Committee {
        let members = [(1, 10), (2, 10), (3, 10), (4, 20)];
        let members = members.map(|(number, stake)| Member { hotkey: member(number), stake });
        Committee::new(members).unwrap()
    }

    fn digest(message: &AgreementMessage) -> Digest {
        crate::close::message_digest(message)
    }

    impl MessageBuffer {
        /// Checks the capacity and buffers the message, like the arrival path.
        fn take(&mut self, message: &AgreementMessage) -> Result<(), Rejection> {
            self.has_capacity(message)?;
            self.note(digest(message), &Arc::new(message.clone()));
            Ok(())
        }
    }

    fn proposal(round: u32, time: u64) -> (CutId, AgreementMessage) {
        let cut = Cut {
            subnet: SubnetId::new([1; 32]),
            epoch: Epoch::new(1),
            prev: OLD,
            lists: Vec::new(),
            items: Vec::new(),
            time,
            registry: Digest::ZERO,
            result_root: Digest::ZERO,
            state_root: Digest::ZERO,
            next_committee_root: Digest::ZERO,
        };
        let epoch = Epoch::new(1);
        let round = Round::new(round);
        let id = cut.id();
        let signer = member(1);
        let signature = UNSIGNED;
        let proposal = Proposal { epoch, round, pol_round: None, cut, signer, signature };
        (id, AgreementMessage::Proposal(Box::new(proposal)))
    }

    /// Returns a nil prevote and a nil precommit from each of the four members.
    fn lost(round: u32) -> Vec<AgreementMessage> {
        let kinds = [VoteType::Prevote, VoteType::Precommit];
        kinds
            .iter()
            .flat_map(|kind| (1..=4).map(|signer| vote(*kind, round, None, signer)))
            .collect()
    }

    fn newest(messages: &[Vec<AgreementMessage>]) -> Option<CutId> {
        newest_polka(messages.iter().flatten(), &committee()).map(|(_, cut)| cut)
    }

    #[test]
    fn a_polka_takes_more_than_two_thirds_of_stake() {
        assert_eq!(newest(&[]), None);
        assert_eq!(newest(&[prevotes(0, OLD, &[1, 2, 3])]), None);
        assert_eq!(newest(&[prevotes(0, OLD, &[1, 4])]), None);
        assert_eq!(newest(&[prevotes(0, OLD, &[1, 2, 4])]), Some(OLD));
    }

    #[test]
    fn the_newest_polka_wins_in_any_arrival_order() {
        let old = prevotes(3, OLD, &[1, 2, 4]);
        let new = prevotes(5, NEW, &[1, 3, 4]);
        assert_eq!(newest(&[old.clone(), new.clone()]), Some(NEW));
        assert_eq!(newest(&[new, old.clone()]), Some(NEW));
        // A later round without a polka does not change the result.
        assert_eq!(newest(&[old, prevotes(6, NEW, &[1, 4])]), Some(OLD));
    }

    #[test]
    fn votes_and_polkas_of_one_round_count_together_and_each_signer_once() {
        let votes = prevotes(2, OLD, &[1, 2]);
        assert_eq!(newest(&[votes.clone(), vec![polka(2, OLD, &[1, 4])]]), Some(OLD));
        assert_eq!(newest(&[votes.clone(), vec![polka(1, OLD, &[1, 4])]]), None);
        assert_eq!(newest(&[votes.clone(), vec![polka(2, NEW, &[1, 4])]]), None);
        assert_eq!(newest(&[votes.clone(), votes, vec![polka(2, OLD, &[1, 2, 3])]]), None);
    }

    #[test]
    fn precommits_nil_votes_and_non_members_do_not_count_towards_a_polka() {
        let two = prevotes(2, OLD, &[1, 2]);
        for other in [
            vote(VoteType::Precommit, 2, Some(OLD), 4),
            vote(VoteType::Prevote, 2, None, 4),
            vote(VoteType::Prevote, 2, Some(OLD), 9),
        ] {
            assert_eq!(newest(&[two.clone(), vec![other]]), None);
        }
        assert_eq!(newest(&[two, prevotes(2, OLD, &[4])]), Some(OLD));
    }

    #[test]
    fn the_buffer_keeps_a_sliding_window_of_rounds() {
        let mut messages_seen = MessageBuffer::default();
        for round in 0..2_000 {
            messages_seen.begin_round(Round::new(round), &committee());
            for message in lost(round) {
                assert_eq!(messages_seen.take(&message), Ok(()), "round {round}");
            }
            assert!(messages_seen.held.len() <= 6 * 8, "{}", messages_seen.held.len());
            let slot_sizes: Vec<usize> = messages_seen
                .held
                .values()
                .map(|held| messages_seen.slots[&Slot::of(held)].len())
                .collect();
            assert!(slot_sizes.iter().all(|held| *held == 1), "{slot_sizes:?}");
            assert_eq!(messages_seen.slots.len(), messages_seen.held.len());
        }
        let late = |round| vote(VoteType::Precommit, round, None, 1);
        assert!(messages_seen.has_seen(&digest(&late(1_994))));
        assert_eq!(messages_seen.take(&late(1_993)), Err(Rejection::Stale));
        assert_eq!(messages_seen.take(&late(1_999 + ROUNDS_AHEAD)), Ok(()));
        assert_eq!(messages_seen.take(&late(2_000 + ROUNDS_AHEAD)), Err(Rejection::Future));
    }

    #[test]
    fn the_newest_polka_stays_with_its_cut_however_many_rounds_pass() {
        let mut messages_seen = MessageBuffer::default();
        let (cut, first) = proposal(2, 7);
        let (other, second) = proposal(3, 8);
        for message in [vec![first], prevotes(2, cut, &[1, 2, 4]), vec![second], lost(2)].concat() {
            messages_seen.take(&message).unwrap();
        }
        messages_seen.take(&vote(VoteType::Prevote, 3, Some(other), 2)).unwrap();
        messages_seen.begin_round(Round::new(90), &committee());
        assert_eq!(messages_seen.newest_polka(&committee()), Some((Round::new(2), cut)));
        // Three prevotes and one proposal.
        assert_eq!(messages_seen.held.len(), 4);
        assert!(messages_seen.messages().any(|held| proposes(held, &cut).is_some()));
        // Old rounds accept only polka certificates and prevotes that could form a newer polka.
        assert_eq!(messages_seen.take(&polka(2, cut, &[1, 2, 4])), Ok(()));
        assert_eq!(messages_seen.take(&prevotes(1, other, &[1])[0]), Err(Rejection::Stale));
        assert_eq!(
            messages_seen.take(&vote(VoteType::Precommit, 4, Some(other), 1)),
            Err(Rejection::Stale)
        );
        for message in prevotes(4, other, &[1, 3, 4]) {
            assert_eq!(messages_seen.take(&message), Ok(()));
        }
        messages_seen.begin_round(Round::new(91), &committee());
        assert_eq!(messages_seen.newest_polka(&committee()), Some((Round::new(4), other)));
        assert_eq!(messages_seen.held.len(), 3);
        assert_eq!(messages_seen.take(&proposal(3, 8).1), Ok(()), "the cut of it");
        assert_eq!(messages_seen.take(&proposal(4, 8).1), Err(Rejection::Stale), "once");
    }

    /// Byzantine members prevoted twice, so no engine has the newer polka, and one member is locked
    /// on the older one.
    #[test]
    fn a_polka_that_the_engine_may_lack_is_taken_however_old() {
        let mut messages_seen = MessageBuffer::default();
        for message in [prevotes(0, OLD, &[1, 2, 4]), prevotes(1, NEW, &[1, 3, 4])].concat() {
            messages_seen.take(&message).unwrap();
        }
        messages_seen.begin_round(Round::new(6), &committee());
        assert_eq!(messages_seen.newest_polka(&committee()), Some((Round::new(1), NEW)));
        assert_eq!(messages_seen.take(&polka(0, OLD, &[1, 2, 4])), Ok(()));
        assert_eq!(messages_seen.take(&polka(0, OLD, &[1, 2, 3, 4])), Err(Rejection::Duplicate));
        // The old certificate is dropped when the next round starts.
        messages_seen.begin_round(Round::new(7), &committee());
        assert_eq!(messages_seen.held.len(), 3);
    }

    #[test]
    fn each_message_slot_has_its_own_limit() {
        let mut messages_seen = MessageBuffer::default();
        let cuts = [1, 2, 3].map(|byte| CutId::new([byte; 32]));
        let votes = cuts.map(|cut| vote(VoteType::Prevote, 0, Some(cut), 1));
        let taken = votes.each_ref().map(|vote| messages_seen.take(vote));
        assert_eq!(taken, [Ok(()), Ok(()), Err(Rejection::SignerRate)]);
        assert_eq!(messages_seen.take(&vote(VoteType::Prevote, 0, Some(cuts[2]), 2)), Ok(()));
        let proposals = [1, 2, 3, 4, 5].map(|time| messages_seen.take(&proposal(0, time).1));
        assert_eq!(proposals[3..], [Ok(()), Err(Rejection::SignerRate)]);
        let certificate = |signer| {
            let AgreementMessage::Vote(vote) = vote(VoteType::Precommit, 3, None, signer) else {
                unreachable!()
            };
            let epoch = Epoch::new(1);
            let round = Round::new(3);
            let votes = vec![vote];
            let certificate = RoundCertificate { epoch, round, skip: false, votes };
            AgreementMessage::RoundCertificate(certificate)
        };
        assert_eq!(messages_seen.take(&certificate(1)), Ok(()));
        assert_eq!(messages_seen.take(&certificate(2)), Err(Rejection::Duplicate));
    }
}

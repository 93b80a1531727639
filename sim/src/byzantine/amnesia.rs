//! The amnesia attack: validators sign one vote per slot but ignore their locks.
//!
//! In round 0, the attackers and one half of the honest nodes decide a cut. The other half sees
//! only the attackers' votes, with no proposal or polka, so it votes nil. In a later round it
//! proposes another cut, the attackers vote for that too, and both cuts are certified.
//!
//! No key signs twice for one slot, so the two certificates are the only evidence. An honest
//! validator could show the polka that released its lock, but nothing here requests it.

use ganglion_subnet::Channel;
use ganglion_types::{
    AgreementMessage, Canonical as _, CutId, Epoch, Round, Vote, VoteType, limits,
};

use crate::byzantine::{ALL, ByzantineNode, Collusion, Outgoing};
use crate::plan::Trick;

impl ByzantineNode {
    /// Filters an outgoing agreement message so that the node never signs two votes for one slot.
    ///
    /// Proposals go to only one half of the nodes. Certificates are dropped, because they would
    /// tell the other half that a cut is already decided.
    pub(crate) fn without_equivocation(
        &mut self,
        collusion: &Collusion,
        bytes: Vec<u8>,
    ) -> Vec<Outgoing> {
        let message = AgreementMessage::from_bytes(&bytes, limits::AGREEMENT_BYTES);
        let to = match message {
            Ok(AgreementMessage::Vote(vote)) if vote.signer == self.me => {
                let slot = (vote.epoch, vote.round, vote.vote_type);
                let first = *self.voted.entry(slot).or_insert(vote.cut);
                if first == vote.cut { ALL } else { 0 }
            }
            Ok(AgreementMessage::Proposal(proposal)) if proposal.round == Round::new(0) => {
                collusion.half
            }
            Ok(AgreementMessage::List(_)) => ALL,
            _ => 0,
        };
        if to == 0 { Vec::new() } else { vec![(to, Channel::Agreement, bytes)] }
    }

    /// Returns the votes sent in reply to a received message. After round 0 the node ignores its
    /// lock: it votes for every proposal and echoes every nil vote.
    pub(crate) fn votes_ignoring_lock(&mut self, channel: Channel, bytes: &[u8]) -> Vec<Outgoing> {
        if channel != Channel::Agreement || !self.does(Trick::Unlock) {
            return Vec::new();
        }
        let both = [VoteType::Prevote, VoteType::Precommit];
        match AgreementMessage::from_bytes(bytes, limits::AGREEMENT_BYTES) {
            Ok(AgreementMessage::Proposal(proposal)) if proposal.round > Round::new(0) => {
                let cut = Some(proposal.cut.id());
                both.into_iter()
                    .filter_map(|kind| self.vote_once(proposal.epoch, proposal.round, kind, cut))
                    .collect()
            }
            Ok(AgreementMessage::Vote(vote))
                if vote.round > Round::new(0) && vote.cut.is_none() && vote.signer != self.me =>
            {
                self.vote_once(vote.epoch, vote.round, vote.vote_type, None).into_iter().collect()
            }
            _ => Vec::new(),
        }
    }

    fn vote_once(
        &mut self,
        epoch: Epoch,
        round: Round,
        kind: VoteType,
        cut: Option<CutId>,
    ) -> Option<Outgoing> {
        let slot = (epoch, round, kind);
        if self.voted.contains_key(&slot) {
            return None;
        }
        self.voted.insert(slot, cut);
        self.record_trick(Trick::Unlock);
        let vote = Vote::sign(&self.subnet, kind, epoch, round, cut, &self.key);
        Some((ALL, Channel::Agreement, AgreementMessage::Vote(vote).to_bytes()))
    }
}

//! Receives, sends and resends agreement messages.

use std::sync::Arc;

use ganglion_consensus::agreement::Ignored;
use ganglion_consensus::agreement::proposer::proposer_order;
use ganglion_consensus::certificate::{verify_polka, verify_round_certificate};
use ganglion_types::injected::{self, Bug};
use ganglion_types::sign::tagged_hash;
use ganglion_types::{
    AgreementMessage, Canonical as _, Digest, Hotkey, Item, Kind, Proposal, limits, proto,
};

use super::SAID;
use crate::effect::{Effect, Report, Spoken, Timer, Verdict};
use crate::exchange::intake::Rejection;
use crate::input::{Channel, GossipToken};
use crate::participant::Participant;

impl Participant {
    pub(crate) fn on_agreement_gossip(&mut self, from: Hotkey, token: GossipToken, bytes: Vec<u8>) {
        let decoded = AgreementMessage::from_bytes(&bytes, limits::AGREEMENT_BYTES);
        let kind = decoded.as_ref().ok().map(kind_of);
        let result = match decoded {
            Ok(message) => self.on_agreement_message(from, message, |_| encoded_digest(&bytes)),
            Err(error) => Err(Rejection::from(&error)),
        };
        self.report(Report::Item { kind, rejected: result.err() });
        let verdict = match result {
            Ok(digest) => {
                self.differences.came_by_gossip(*digest.as_bytes(), self.now.mono);
                Verdict::Accept
            }
            Err(Rejection::Early) if self.keep_early(from, token, Channel::Agreement, bytes) => {
                return;
            }
            Err(Rejection::Stale) if injected::is(Bug::LateBlamed) => Verdict::Reject,
            Err(rejection) => rejection.verdict(),
        };
        self.send(Effect::Verdict(token, verdict));
    }

    pub(crate) fn on_push(&mut self, from: Hotkey, pushed: proto::PushRequest) {
        for message in pushed.messages.into_iter().take(limits::PUSH_MESSAGES) {
            let Ok(message) = AgreementMessage::from_proto(message) else {
                self.send(Effect::Penalize(from, Rejection::Malformed));
                return;
            };
            let kind = Some(kind_of(&message));
            let result = self.on_agreement_message(from, message, message_digest);
            self.report(Report::Item { kind, rejected: result.err() });
            if let Err(rejection) = result
                && rejection.blames_sender()
            {
                self.send(Effect::Penalize(from, rejection));
                return;
            }
        }
    }

    /// Runs the arrival checks on an agreement message, processes it and returns its digest. `hash`
    /// is called only if the cheaper checks pass and no identical message is buffered.
    pub(crate) fn on_agreement_message(
        &mut self,
        from: Hotkey,
        message: AgreementMessage,
        hash: impl FnOnce(&AgreementMessage) -> Digest,
    ) -> Result<Digest, Rejection> {
        let step = Spoken::of(&message);
        let result = self.take_agreement_message(from, message, hash);
        self.report(Report::Heard { step, rejected: result.err() });
        result
    }

    fn take_agreement_message(
        &mut self,
        from: Hotkey,
        message: AgreementMessage,
        hash: impl FnOnce(&AgreementMessage) -> Digest,
    ) -> Result<Digest, Rejection> {
        let closing = self.close.epoch;
        let list = matches!(message, AgreementMessage::List(_));
        match message.epoch() {
            epoch if list && epoch.next() == closing && injected::is(Bug::StaleListCounted) => {}
            epoch if epoch < closing => return Err(Rejection::Stale),
            epoch if epoch == closing.next() => return Err(Rejection::Early),
            epoch if epoch > closing => return Err(Rejection::Future),
            _ => {}
        }
        self.check_message_form(&message)?;
        let digest = self.close.messages_seen.digest_of(&message).unwrap_or_else(|| hash(&message));
        if self.close.messages_seen.has_seen(&digest) {
            return Err(Rejection::Duplicate);
        }
        self.close.messages_seen.has_capacity(&message)?;
        if !self.peer_rate(from) {
            return Err(Rejection::PeerRate);
        }
        let message = Arc::new(message);
        match message.as_ref() {
            AgreementMessage::List(item) => {
                if !self.verify(item) {
                    return Err(Rejection::BadSignature);
                }
                self.close.messages_seen.note(digest, &message);
                self.check_twin(item, &digest);
                self.take_list(item);
                self.pursue_agreement();
            }
            _ => self.feed_engine(digest, &message)?,
        }
        Ok(digest)
    }

    /// Checks the subnet and the signers' committee membership. This is cheap and precedes
    /// signature verification.
    pub(super) fn check_message_form(&self, message: &AgreementMessage) -> Result<(), Rejection> {
        let member = |hotkey: &Hotkey| self.committee.stake_of(hotkey).is_some();
        let permitted = match message {
            AgreementMessage::Vote(vote) => member(&vote.signer),
            AgreementMessage::Proposal(proposal) => {
                if proposal.cut.subnet != self.subnet || proposal.cut.epoch != proposal.epoch {
                    return Err(Rejection::WrongSubnet);
                }
                member(&proposal.signer)
            }
            AgreementMessage::Polka(certificate) => {
                certificate.signatures.iter().all(|(signer, _)| member(signer))
            }
            AgreementMessage::RoundCertificate(certificate) => certificate
                .votes
                .iter()
                .all(|vote| member(&vote.signer) && vote.epoch == certificate.epoch),
            AgreementMessage::List(item) => {
                if *item.subnet() != self.subnet {
                    return Err(Rejection::WrongSubnet);
                }
                Hotkey::from_slice(item.body().signer()).is_some_and(|signer| member(&signer))
            }
        };
        if permitted { Ok(()) } else { Err(Rejection::NotPermitted) }
    }

    /// Verifies a message as the engine later will: the proposer's turn, the signatures, and the
    /// stake behind a certificate.
    pub(super) fn verify_message(&mut self, message: &AgreementMessage) -> bool {
        self.count_signature();
        let subnet = self.subnet;
        match message {
            AgreementMessage::Vote(vote) => vote.verify(&subnet),
            AgreementMessage::Proposal(proposal) => {
                self.may_propose(proposal) && proposal.verify(&subnet)
            }
            AgreementMessage::Polka(polka) => verify_polka(polka, &subnet, &self.committee).is_ok(),
            AgreementMessage::RoundCertificate(certificate) => {
                certificate.is_of_one_round()
                    && verify_round_certificate(certificate, &subnet, &self.committee).is_ok()
            }
            AgreementMessage::List(item) => item.verify(),
        }
    }

    fn may_propose(&self, proposal: &Proposal) -> bool {
        let (epoch, head) = (self.close.epoch, self.state.head());
        let order = proposer_order(&self.subnet, epoch, &head, &self.committee);
        let turn = usize::try_from(proposal.round.get()).unwrap_or(usize::MAX);
        let turn = turn.checked_rem(order.len()).and_then(|turn| order.get(turn));
        turn == Some(&proposal.signer)
    }

    /// Detects a second process using this node's key: a list signed with that key must come from
    /// this process or its predecessor.
    pub(super) fn check_twin(&mut self, list: &Item, digest: &Digest) {
        let own = self.me.as_ref().is_some_and(|me| me.as_bytes() == list.body().signer());
        if own && !self.close.gossiped.contains(digest) {
            self.own_key_seen(self.close.epoch);
        }
    }

    /// Gossips one of this node's messages, the first time only. Repeats are pushed directly to
    /// peers, because gossip drops messages that it has already seen.
    pub(super) fn broadcast(&mut self, message: AgreementMessage) {
        let bytes = message.to_bytes();
        let digest = encoded_digest(&bytes);
        self.close.messages_seen.note(digest, &Arc::new(message.clone()));
        if self.close.gossiped.insert(digest) {
            self.send(Effect::Publish(Channel::Agreement, bytes));
            self.report(Report::Said(Spoken::of(&message)));
            self.contradict(&message);
            self.send_again(message);
            self.said_something();
        }
    }

    /// Keeps a message for the next push.
    pub(super) fn send_again(&mut self, message: AgreementMessage) {
        if self.close.said.contains(&message) {
            return;
        }
        if self.close.said.len() >= SAID {
            // Evict the oldest vote or proposal, and keep the inclusion list at index 0.
            self.close.said.remove(1);
        }
        self.close.said.push(message);
    }

    /// Pushes this node's messages for the undecided height to every peer, or asks for their status
    /// if there are none.
    pub(crate) fn on_resend(&mut self) {
        let again = self.now.mono.saturating_add(self.schedule.resend.saturating_mul(2));
        if !injected::is(Bug::SaidOnce) {
            self.set_timer(Timer::Resend, again);
        }
        let messages: Vec<proto::AgreementMessage> =
            self.close.said.iter().map(ganglion_types::Canonical::to_proto).collect();
        let peers: Vec<Hotkey> = self.connected.iter().copied().collect();
        for peer in peers {
            if messages.is_empty() {
                self.ask_status(peer);
            } else {
                self.push(peer, messages.clone());
            }
        }
    }
}

pub(super) const fn rejection_of(reason: &Ignored) -> Rejection {
    match reason {
        Ignored::NotStarted | Ignored::Decided | Ignored::PastEpoch(_) => Rejection::Stale,
        Ignored::NextEpoch(_) => Rejection::Early,
        Ignored::FarEpoch(_) | Ignored::FarRound(_) => Rejection::Future,
        Ignored::List => Rejection::WrongKind,
        Ignored::Repeated | Ignored::OwnKey => Rejection::Duplicate,
        Ignored::Saturated => Rejection::SignerRate,
        Ignored::NotMember(_) | Ignored::NotProposer(_) => Rejection::NotPermitted,
        Ignored::PolRound | Ignored::MixedVotes => Rejection::Malformed,
        Ignored::BadSignature(_) | Ignored::BadCertificate(_) => Rejection::BadSignature,
        Ignored::OtherCut => Rejection::WrongSubnet,
    }
}

pub(crate) const fn kind_of(message: &AgreementMessage) -> Kind {
    match message {
        AgreementMessage::Proposal(_) => Kind::Proposal,
        AgreementMessage::List(_) => Kind::InclusionList,
        AgreementMessage::Vote(_)
        | AgreementMessage::Polka(_)
        | AgreementMessage::RoundCertificate(_) => Kind::Vote,
    }
}

/// Returns the digest by which nodes identify an agreement message.
pub(crate) fn message_digest(message: &AgreementMessage) -> Digest {
    encoded_digest(&message.to_bytes())
}

/// Returns the digest of an agreement message, given its canonical encoding.
pub(crate) fn encoded_digest(bytes: &[u8]) -> Digest {
    tagged_hash("ganglion/agreement-message", &[bytes])
}

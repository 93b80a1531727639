//! Checks, buffers and sends agreement messages.

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_consensus::agreement::Ignored;
use ganglion_consensus::agreement::proposer::proposer_order;
use ganglion_consensus::certificate::{verify_polka, verify_round_certificate};
use ganglion_types::sign::tagged_hash;
use ganglion_types::{
    AgreementMessage, Canonical as _, Digest, Evidence, Hotkey, Kind, Proposal, inject,
};

use super::Close;
use super::voting::SlashingProtection;
use crate::behaviour::conflicting_message;
use crate::context::Context;
use crate::effect::{Effect, Report, Spoken};
use crate::exchange::intake::Rejection;
use crate::exchange::reconciliation::Differences;
use crate::input::Channel;

impl Close {
    /// Stores a verified message.
    pub(crate) fn buffer(&mut self, digest: Digest, message: &Arc<AgreementMessage>) {
        self.messages_seen.note(digest, message);
    }

    /// Takes the evidence of equivocation among the buffered messages, by offender.
    pub(super) fn take_offences(&mut self) -> BTreeMap<Hotkey, Evidence> {
        self.messages_seen.take_offences()
    }

    /// Runs the arrival checks that precede the rate limit and the signature, and returns the
    /// message's digest.
    pub(crate) fn check_message(
        &self,
        ctx: &Context,
        message: &AgreementMessage,
        hash: impl FnOnce(&AgreementMessage) -> Digest,
    ) -> Result<Digest, Rejection> {
        let closing = self.epoch;
        let epoch = message.epoch();
        inject!(
            Bug::StaleListCounted,
            epoch = match message {
                AgreementMessage::List(_) if epoch.next() == closing => closing,
                _ => epoch,
            }
        );
        if epoch < closing {
            return Err(Rejection::Stale);
        }
        if epoch == closing.next() {
            return Err(Rejection::Early);
        }
        if epoch > closing {
            return Err(Rejection::Future);
        }

        check_message_form(ctx, message)?;
        let digest = self.messages_seen.digest_of(message).unwrap_or_else(|| hash(message));
        if self.messages_seen.has_seen(&digest) {
            return Err(Rejection::Duplicate);
        }
        self.messages_seen.has_capacity(message)?;
        Ok(digest)
    }

    /// Verifies a message as the engine later will: the proposer's turn, the signatures, and the
    /// stake behind a certificate.
    pub(crate) fn verify_message(&self, ctx: &mut Context, message: &AgreementMessage) -> bool {
        ctx.count_signature();
        let subnet = ctx.subnet();
        match message {
            AgreementMessage::Vote(vote) => vote.verify(&subnet),
            AgreementMessage::Proposal(proposal) => {
                self.may_propose(ctx, proposal) && proposal.verify(&subnet)
            }
            AgreementMessage::Polka(polka) => verify_polka(polka, &subnet, ctx.committee()).is_ok(),
            AgreementMessage::RoundCertificate(certificate) => {
                certificate.is_of_one_round()
                    && verify_round_certificate(certificate, &subnet, ctx.committee()).is_ok()
            }
            AgreementMessage::List(item) => item.verify(),
        }
    }

    fn may_propose(&self, ctx: &Context, proposal: &Proposal) -> bool {
        let order = proposer_order(&ctx.subnet(), self.epoch, &ctx.state().head(), ctx.committee());
        let turn = usize::try_from(proposal.round.get()).unwrap_or(usize::MAX);
        let turn = turn.checked_rem(order.len()).and_then(|turn| order.get(turn));
        turn == Some(&proposal.signer)
    }

    /// Checks a verified message for a signature of this node's key that neither this process nor
    /// the recovered log accounts for.
    pub(crate) fn check_own_key(
        &mut self,
        ctx: &mut Context,
        signing: &mut SlashingProtection,
        message: &AgreementMessage,
        digest: &Digest,
    ) {
        let is_certificate =
            matches!(message, AgreementMessage::Polka(_) | AgreementMessage::RoundCertificate(_));
        // While this node signs, certificates contain its new votes.
        if self.gossiped.contains(digest) || (is_certificate && signing.may_sign(ctx)) {
            return;
        }
        if let Some(unlogged) = self.note_unlogged(ctx, message) {
            signing.own_key_seen(ctx, unlogged);
        }
    }

    /// Gossips one of this node's messages, the first time only. Repeats are pushed directly to
    /// peers, because gossip drops messages that it has already seen.
    pub(crate) fn broadcast(
        &mut self,
        ctx: &mut Context,
        reconciliation: &mut Differences,
        message: AgreementMessage,
    ) {
        let bytes = message.to_bytes();
        let digest = encoded_digest(&bytes);
        self.messages_seen.note(digest, &Arc::new(message.clone()));

        if self.gossiped.insert(digest) {
            ctx.send(Effect::Publish(Channel::Agreement, bytes));
            ctx.report(Report::Said(Spoken::of(&message)));
            if let Some(second) = conflicting_message(ctx, &message) {
                // If the message comes back, it must not be mistaken for a second process using
                // this key.
                self.messages_seen.mark_seen(message_digest(&second));
                ctx.send(Effect::Publish(Channel::Agreement, second.to_bytes()));
            }
            self.queue_resend(message);
            reconciliation.expedite_exchange(ctx);
        }
    }
}

/// Checks the subnet and the signers' committee membership. This is cheap and precedes
/// signature verification.
fn check_message_form(ctx: &Context, message: &AgreementMessage) -> Result<(), Rejection> {
    let permitted = match message {
        AgreementMessage::Vote(vote) => ctx.is_member(&vote.signer),
        AgreementMessage::Proposal(proposal) => {
            if proposal.cut.subnet != ctx.subnet() || proposal.cut.epoch != proposal.epoch {
                return Err(Rejection::WrongSubnet);
            }
            ctx.is_member(&proposal.signer)
        }
        AgreementMessage::Polka(certificate) => {
            certificate.signatures.iter().all(|(signer, _)| ctx.is_member(signer))
        }
        AgreementMessage::RoundCertificate(certificate) => certificate
            .votes
            .iter()
            .all(|vote| ctx.is_member(&vote.signer) && vote.epoch == certificate.epoch),
        AgreementMessage::List(item) => {
            if *item.subnet() != ctx.subnet() {
                return Err(Rejection::WrongSubnet);
            }
            Hotkey::from_slice(item.body().signer()).is_some_and(|signer| ctx.is_member(&signer))
        }
    };
    if permitted { Ok(()) } else { Err(Rejection::NotPermitted) }
}

pub(crate) const fn rejection_of(reason: &Ignored) -> Rejection {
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

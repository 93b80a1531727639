//! Acts on what peers say or prove about the subnet's last epoch.

use ganglion_consensus::ledger::State;
use ganglion_types::{Certificate, Epoch, Hotkey, proto};

use super::Participant;
use crate::catch_up::proof::{Challenge, Finding, examine};
use crate::catch_up::vouching::Doubt;
use crate::effect::Effect;
use crate::exchange::intake::Rejection;

impl Participant {
    pub(super) fn on_status(&mut self, from: Hotkey, status: &proto::Status) {
        self.sync.on_status(&mut self.ctx, &self.divergence, from, status);
        if self.divergence.is_stopping() {
            return;
        }
        self.settle_copy();

        // Otherwise syncing fetches the open epoch's certificate anyway.
        let has_pruned = Epoch::new(status.oldest) > self.ctx.closing();
        if has_pruned || self.sync.guard.is_waiting(&self.ctx) {
            self.challenge(from);
        }
    }

    /// Notes a doubt about the epoch that leads to `state`. It must be durable before that epoch is,
    /// or a restart would vouch for it.
    pub(super) fn note_copy(&mut self, state: &State, is_witnessed: bool) {
        let vouching = &mut self.signing.vouching;
        if !is_witnessed && vouching.doubt().is_none() && !self.sync.is_vouched_for(state) {
            vouching.set(&mut self.ctx, Some(Doubt::Copied));
        }
    }

    /// Ends the doubt about a copied epoch once this node has seen one close, or the operator or a
    /// peer vouches for it.
    pub(super) fn settle_copy(&mut self) {
        if self.signing.vouching.doubt().is_some_and(|doubt| !doubt.waits())
            && (self.ctx.witnessed_last_close()
                || self.signing.is_resumed(&self.ctx)
                || self.sync.is_vouched_for(self.ctx.state()))
        {
            self.signing.vouching.set(&mut self.ctx, None);
        }
    }

    /// Ends the wait of a miner or an observer. A validator's ends when it begins to sign.
    pub(super) fn settle_wait(&mut self) {
        if self.signing.vouching.is_waiting()
            && !self.ctx.is_validator()
            && !self.signing.needs_peer(&self.ctx, self.sync.is_level(&self.ctx))
        {
            self.signing.vouching.set(&mut self.ctx, None);
        }
    }

    /// Asks a peer that claims to be ahead for a proof, if this node might sign the open epoch.
    pub(super) fn challenge(&mut self, peer: Hotkey) {
        let is_member = self.ctx.me().is_some_and(|me| self.ctx.is_member(&me));
        if is_member
            && self.signing.wants_proof(&self.ctx)
            && let Some(claimed) = self.sync.take_challenge(&self.ctx, &peer)
        {
            Challenge::new(claimed).send(&mut self.ctx, peer);
        }
    }

    pub(super) fn on_proof(&mut self, from: Hotkey, asked: Challenge, cuts: proto::Cuts) {
        let checkpoint = self.sync.guard.checkpoint();
        match examine(&self.ctx, checkpoint, cuts) {
            Finding::Certified(certificate) if !self.may_finish(&certificate) => {
                self.signing.on_proven(&mut self.ctx, certificate.epoch, checkpoint);
                self.close.stop_engine();
                self.ctx.send(Effect::CancelEngineTimers);
            }
            Finding::Certified(_) | Finding::Nothing => {
                if let Some(next) = asked.next() {
                    next.send(&mut self.ctx, from);
                }
            }
            Finding::BadSignature => self.ctx.send(Effect::Penalize(from, Rejection::BadSignature)),
            Finding::OtherHistory => {}
        }
    }

    /// Whether a certificate is of the open epoch, and has no vote that this node has forgotten.
    ///
    /// Its signers' locks then allow no other cut. Agreement must go on, because anyone who collects
    /// the votes first could otherwise halt the subnet by withholding the items.
    fn may_finish(&self, certificate: &Certificate) -> bool {
        let mut signatures = certificate.signatures.iter();
        let own = signatures.find(|(signer, _)| Some(*signer) == self.ctx.me());
        certificate.epoch == self.ctx.closing()
            && own.is_none_or(|(_, signature)| self.close.has_recorded(signature))
    }
}

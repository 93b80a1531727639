//! Handles the requests between a follower and the peer that pushes epochs to it.

use ganglion_consensus::agreement::proposer::proposer_order;
use ganglion_types::{
    AgreementMessage, Canonical as _, Epoch, EpochBundle, Hotkey, Round, limits, proto,
};

use super::Participant;
use super::sync::Arrival;
use crate::catch_up::following::PUSHED_BYTES;
use crate::close::awaiting::Sign;
use crate::close::encoded_digest;
use crate::effect::{Effect, Phase, Report, Timer};
use crate::exchange::arrival::defined_epoch;
use crate::exchange::intake::Rejection;

impl Participant {
    pub(super) fn on_follow(&mut self, from: Hotkey, asked: &proto::StatusRequest) {
        if let Some(mine) = &asked.mine {
            self.following.add_follower(&self.ctx, from, Epoch::new(mine.epoch));
            self.on_status(from, mine);
        }
    }

    /// Takes the lists and the epoch that this node's source has pushed.
    pub(super) fn on_decided(&mut self, from: Hotkey, decided: &proto::DecidedRequest) {
        if !self.following.is_source(&from) {
            return;
        }
        // Each request allows one push.
        self.following.drop_source(&from);

        let mut has_new_list = false;
        for bytes in decided.lists.iter().take(limits::COMMITTEE) {
            let digest = encoded_digest(bytes);
            if !self.close.messages().has_seen(&digest)
                && let Ok(list @ AgreementMessage::List(_)) =
                    AgreementMessage::from_bytes(bytes, limits::AGREEMENT_BYTES)
            {
                has_new_list |= self.on_agreement_message(from, list, |_| digest).is_ok();
            }
        }

        // A large epoch is left out, and the source's status follows.
        if decided.epoch.is_empty() {
            return;
        }
        let bundle = EpochBundle::from_bytes(&decided.epoch, PUSHED_BYTES).ok();
        let Some(bundle) = bundle.and_then(|bundle| defined_epoch(&self.ctx, bundle)) else {
            return self.ctx.send(Effect::Penalize(from, Rejection::Malformed));
        };

        if has_new_list && bundle.cut.epoch == self.ctx.closing() {
            // The host reads between steps who has signed, and storing the epoch erases that.
            self.following.pushed = Some((from, bundle));
            // This timer has no other effect on a running node.
            self.ctx.set_timer(Timer::Inquiry, self.ctx.now().mono.saturating_add(1));
        } else {
            self.take_pushed(from, bundle);
        }
    }

    pub(super) fn take_pushed(&mut self, from: Hotkey, bundle: EpochBundle) {
        if self.ctx.is_halted() || self.divergence.is_stopping() {
            return;
        }
        self.take_bundle(from, bundle, Arrival::Pushed);
        if !self.divergence.is_stopping() {
            self.continue_sync();
        }
    }

    /// Reports what a node that decides an epoch itself would have reported.
    pub(super) fn report_decided(&mut self, last: Round) {
        let epoch = self.ctx.closing();
        self.ctx.send_first(Effect::Report(Report::Executed));
        let (_, head) = self.ctx.head();
        let order = proposer_order(&self.ctx.subnet(), epoch, &head, self.ctx.committee());
        for (round, proposer) in (0..=last.get()).zip(order.iter().copied().cycle()) {
            self.ctx.report(Report::Round { epoch, round, proposer });
        }
    }

    /// Resumes agreement on the open epoch if this node has just stopped being lean. If it is or was
    /// lean, follows the members' progress.
    pub(super) fn update_lean(&mut self) {
        if self.ctx.is_halted() || self.divergence.is_stopping() {
            return;
        }
        if self.ctx.update_lean() {
            self.reconciliation.expedite_exchange(&mut self.ctx);
            self.advance_agreement();
        }

        if !self.close.note_lean(&self.ctx) {
            return;
        }
        let committee = self.ctx.committee();
        if self.ctx.phase() == Phase::Lists && committee.is_quorum(self.close.stake_seen(committee))
        {
            self.ctx.report_phase(Phase::Agreement);
        }
        for peer in self.sync.peers_ahead(self.ctx.state().epoch()) {
            self.close.expect_decision(&mut self.ctx, peer, Sign::Status);
        }
    }
}

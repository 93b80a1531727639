//! Applies the epochs that syncing fetches, and opens a window when it ends.

use ganglion_consensus::ledger::{ExecuteError, execute};
use ganglion_types::{Epoch, EpochBundle, Hotkey, inject, limits, proto};

use super::Participant;
use crate::catch_up::divergence::differing_root;
use crate::catch_up::guard::{Admission, Guidance};
use crate::catch_up::sync::is_authentic;
use crate::effect::{Effect, Phase};
use crate::exchange::intake::Rejection;

/// How a certified epoch reached this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    Fetched,
    /// Fetched, and the host has verified its signatures.
    Checked,
    Pushed,
}

impl Participant {
    pub(super) fn on_sync_timer(&mut self) {
        if self.sync.on_overdue(&mut self.ctx, &self.divergence) {
            self.continue_sync();
        }
    }

    /// Takes the host's guidance, and stores or fetches the epochs that waited for it.
    pub(super) fn on_guidance(&mut self, guidance: Guidance) {
        self.sync.guard.guide(&self.ctx, guidance);
        // The host showed this node as catching up while it waited.
        if self.ctx.phase() != Phase::CatchingUp {
            self.ctx.report_phase(self.ctx.phase());
        }
        if let Some(decision) = self.close.take_held_decision() {
            self.decided(decision);
        }
        if !self.divergence.is_stopping() {
            self.continue_sync();
        }
    }

    /// Continues syncing with another peer after `failed` did not deliver the requested epochs.
    pub(super) fn fetch_elsewhere(&mut self, failed: Hotkey) {
        inject!(Bug::LiarAskedForever, return);
        if !self.ctx.witnessed_last_close() {
            self.challenge(failed);
        }
        self.sync.drop_peer(failed);
        self.continue_sync();
    }

    pub(super) fn continue_sync(&mut self) {
        if !self.sync.is_fetching() {
            self.sync.catch_up(&mut self.ctx);
            self.reopen();
        }
    }

    /// Opens a window if syncing has ended without one, or if no credible peer still claims to be
    /// ahead.
    fn reopen(&mut self) {
        if !self.sync.is_fetching() {
            self.sync.report_sync_progress(&mut self.ctx);
        }
        if self.ctx.phase() == Phase::CatchingUp && !self.sync.is_behind(self.ctx.state().epoch()) {
            let deadline = self.ctx.schedule().next_deadline(None, self.ctx.now().mono);
            self.open_window(self.ctx.now().mono, deadline);
        }
    }

    pub(super) fn on_epochs(&mut self, from: Hotkey, asked: Epoch, epochs: proto::Epochs) {
        let many = epochs.epochs.len();
        let first = self.ctx.state().epoch().get();
        let mut taken: usize = 0;
        for bundle in epochs.epochs.into_iter().take(limits::RESPONSE_EPOCHS) {
            let Some((bundle, is_checked)) = self.sync.decode_fetched(&self.ctx, bundle) else {
                self.ctx.send(Effect::Penalize(from, Rejection::Malformed));
                break;
            };
            let arrival = if is_checked { Arrival::Checked } else { Arrival::Fetched };
            if !self.take_bundle(from, bundle, arrival) {
                break;
            }
            taken = taken.saturating_add(1);
        }
        if self.divergence.is_stopping() {
            return;
        }

        let verified = self.ctx.state().epoch().get().saturating_sub(first);
        self.sync.count_verified(verified);
        // A response with only old epochs is a failure, unless other peers delivered the requested
        // ones in the meantime.
        let is_short = many == 0 || taken < many || self.ctx.state().epoch() < asked;
        let has_failed = is_short && !self.sync.guard.is_waiting(&self.ctx);
        if self.sync.answered_epochs(from) && has_failed {
            return self.fetch_elsewhere(from);
        }
        self.continue_sync();
    }

    /// Verifies and executes one fetched epoch. Returns whether to continue with the next one.
    pub(super) fn take_bundle(
        &mut self,
        from: Hotkey,
        bundle: EpochBundle,
        arrival: Arrival,
    ) -> bool {
        let is_checked = arrival == Arrival::Checked;
        let EpochBundle { cut, certificate, items } = bundle;
        let (own, head) = self.ctx.head();
        if cut.epoch == own && certificate.epoch == own {
            // A second certified cut for the last stored epoch would prove a fork.
            self.divergence.check_fork(&mut self.ctx, &cut, &certificate);
            return !self.divergence.is_stopping();
        }
        if cut.epoch != self.ctx.closing() {
            // Stored epochs are skipped, but nothing after a gap can be verified.
            return cut.epoch < self.ctx.closing();
        }

        if cut.subnet == self.ctx.subnet() && cut.prev != head {
            // This cut builds on a different cut than this node's last. If that one is certified
            // too, there is a fork, and the sender must have its certificate.
            self.ctx.ask_certificate(from, own);
        }

        if !is_authentic(&self.ctx, &cut, &certificate, &items, is_checked) {
            self.ctx.send(Effect::Penalize(from, Rejection::BadSignature));
            return false;
        }
        if self.sync.guard.admit(&self.ctx, &cut) != Admission::Store {
            return false;
        }

        // A follower gets every epoch this way, and is not behind if it has seen this one close.
        let is_follower = self.ctx.is_lean() || arrival == Arrival::Pushed;
        let is_live = is_follower && self.close.third_received_at().is_some();
        if is_live && !self.close.has_engine() {
            self.report_decided(certificate.round);
        }

        let executed = match execute(self.ctx.state(), cut.time, &items) {
            Ok(executed) => executed,
            Err(ExecuteError::Inadmissible { item, .. }) => {
                let reason = format!("item {item} is not admissible here");
                self.divergence.cannot_execute(&mut self.ctx, &cut, "cut", reason);
                return false;
            }
            Err(error) => {
                self.divergence.cannot_execute(&mut self.ctx, &cut, "execution", error.to_string());
                return false;
            }
        };
        if differing_root(&cut, &executed.roots).is_some() {
            // A quorum certified these roots, so the sender is not to blame.
            self.divergence.diverged(&mut self.ctx, &cut, &executed);
            return false;
        }

        self.ctx.set_phase(Phase::CatchingUp);
        self.sync.record_delivery(&from);
        self.evidence.prove_buffered_offences(&mut self.ctx, &mut self.pool, &mut self.close);
        self.commit_epoch(cut, certificate, items, executed, !is_live);
        true
    }
}

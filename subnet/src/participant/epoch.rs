//! Starts the participant, opens windows, and moves every role to the next epoch.

use std::sync::Arc;

use ganglion_consensus::agreement::Decision;
use ganglion_consensus::ledger::Executed;
use ganglion_types::{Certificate, Cut, Epoch, EpochBundle, Item, inject, proto};

use super::Participant;
use crate::behaviour::inject_damage;
use crate::catch_up::divergence::{Decided, differing_root};
use crate::catch_up::guard::Admission;
use crate::catch_up::sync::schedule_status;
use crate::close::has_own_weights;
use crate::close::takeover::KeyUse;
use crate::close::voting::is_cut_off;
use crate::context::Context;
use crate::effect::{Certified, Commit, Effect, Phase, Report, Timer};
use crate::input::Job;
use crate::round::miner;
use crate::round::tasks::Round;
use crate::round::{Validator, feedback};

/// How often a node that waits for genesis reads the wall clock, which may have been corrected.
const GENESIS_POLL_MS: u64 = 5_000;

impl Participant {
    pub(super) fn on_started(&mut self) {
        self.close.restore_kept(&mut self.ctx, &mut self.pool);
        self.signing.recall_proof(self.sync.guard.checkpoint());
        self.signing.begin_voting(&mut self.ctx);
        self.open_first_window();
        self.resume_at_start();
        schedule_status(&mut self.ctx);
        self.reconciliation.schedule_exchange(&mut self.ctx);
    }

    /// Resumes agreement even at the first height. It has no listening period, but the previous
    /// process may have left a log whose votes are binding.
    fn resume_at_start(&mut self) {
        inject!(Bug::FirstHeightNotResumed, {
            if self.ctx.state().epoch() == Epoch::GENESIS {
                return;
            }
        });
        self.resume_agreement();
    }

    /// Opens this process's first window, or waits for genesis.
    fn open_first_window(&mut self) {
        let genesis = self.ctx.manifest().genesis_time;
        let now = self.ctx.now();
        let length = self.ctx.schedule().epoch;
        let since = now.wall.saturating_sub(genesis);
        let at_genesis = self.ctx.state().epoch() == Epoch::GENESIS;

        if at_genesis && now.wall < genesis {
            let opens = now.mono.saturating_add(genesis.saturating_sub(now.wall));
            self.ctx.set_window(self.ctx.window_start(), opens.saturating_add(length));
            self.ctx.set_timer(Timer::Genesis, opens.min(now.mono.saturating_add(GENESIS_POLL_MS)));
            self.ctx.report_phase(Phase::Waiting);
        } else if at_genesis && since < length {
            // The first window counts from genesis, so that a late starter has the same deadline.
            let opened = now.mono.saturating_sub(since);
            self.open_window(opened, opened.saturating_add(length));
        } else {
            self.open_window(now.mono, self.ctx.schedule().next_deadline(None, now.mono));
        }
    }

    pub(super) fn on_genesis_timer(&mut self) {
        // With a clock that is behind, the node may have followed its peers past genesis.
        if self.ctx.phase() == Phase::Waiting {
            self.open_first_window();
        }
    }

    pub(super) fn on_listen_over(&mut self) {
        let Some(wait) = self.signing.listening_time(&self.ctx) else { return };
        // A node without peers, or one that is still syncing, cannot see messages signed with its
        // key at the open height, so it must keep waiting.
        self.sync.count_present();
        let behind =
            !self.ctx.witnessed_last_close() && self.sync.is_behind(self.ctx.state().epoch());
        let is_unseen = is_cut_off(&self.ctx) || self.sync.guard.is_waiting(&self.ctx);
        let is_level = self.sync.is_level(&self.ctx);
        let needs_peer =
            self.signing.needs_peer(&self.ctx, is_level) || self.signing.is_proven(&self.ctx);
        if is_unseen || needs_peer || (self.signing.may_have_signed_unrecorded() && behind) {
            self.signing.takeover.set_listened(false);
            return self.ctx.set_timer(Timer::Listen, self.ctx.now().mono.saturating_add(wait));
        }

        if !is_level && let Some(at) = self.signing.next_check_alone(&self.ctx) {
            return self.ctx.set_timer(Timer::Listen, at);
        }

        let overdue = self.close.overdue(&self.ctx);
        if self.signing.awaits_takeover(&mut self.ctx, overdue) {
            // In a halt, the deadline at which the node would claim its key has passed.
            if overdue.is_some() {
                let Self { ctx, pool, signing, reconciliation, close, .. } = self;
                close.sign_list(ctx, pool, signing, reconciliation);
                self.advance_agreement();
            }
            return;
        }

        self.signing.begin_signing(&mut self.ctx);
        self.resume_agreement();
        if self.ctx.phase() == Phase::Window {
            self.as_validator(Validator::start_round);
        }
    }

    /// Opens the task window of the epoch being closed.
    pub(super) fn open_window(&mut self, opened: u64, deadline: u64) {
        inject_damage(&mut self.ctx);
        self.ctx.set_window(opened, deadline);
        self.round = Round::with_batch_size(self.ctx.manifest().task.batch_size);
        self.ctx.report_phase(Phase::Window);
        self.ctx.set_timer(Timer::Deadline, deadline);
        self.as_miner(miner::Miner::resume);
        self.as_validator(Validator::on_window_opened);
        self.as_validator(Validator::start_round);
        self.miner.schedule_commit(&mut self.ctx);
        self.replay_early();
    }

    /// Drops the agreement state of the epoch that was just applied, and starts that of the next.
    fn begin_height(&mut self, key_use: KeyUse) {
        let closing = self.ctx.closing();
        self.ctx.send(Effect::CancelEngineTimers);
        for timer in [Timer::Grace, Timer::Resend, Timer::Fetch] {
            self.ctx.send(Effect::CancelTimer(timer));
        }

        // Whatever its role, a node that did not sign must start the new height's log to get a valid
        // watermark again.
        let was_signing = self.signing.may_sign(&self.ctx);
        self.signing.epoch_passed(&mut self.ctx, closing, key_use);
        let needs_log =
            !was_signing || !self.signing.may_sign(&self.ctx) || self.signing.keeps_log(&self.ctx);
        if needs_log && !self.signing.may_have_signed_unrecorded() && !self.signing.is_mute() {
            self.ctx.send(Effect::ResetLog(closing));
        }

        self.ctx.reset_votes();
        self.close.advance(closing);
        self.close.restore_kept(&mut self.ctx, &mut self.pool);
        self.reconciliation.epoch_passed();
    }

    /// Handles the engine's decision by executing and storing the epoch.
    pub(super) fn decided(&mut self, decision: Decision) {
        match self.sync.guard.admit(&self.ctx, &decision.cut) {
            Admission::Store => {}
            Admission::Wait => return self.close.hold_decision(decision),
            Admission::Refuse => return,
        }

        let Decision { cut, certificate } = decision;
        // A node that never validated the cut (it voted nil, or is an observer) may lack items. It
        // then fetches the certified epoch from a peer, as if it had been offline.
        let executed = self.close.execute_ids(&mut self.ctx, &self.pool, &cut.items, cut.time);
        let Some((items, executed)) = self.close.items(&self.pool, &cut.items).zip(executed) else {
            let status = self.status();
            return self.ctx.ask_all_statuses(&status);
        };
        if differing_root(&cut, &executed.roots).is_some() {
            return self.divergence.diverged(&mut self.ctx, &cut, &executed);
        }

        // Drop the cache's reference, so that the state below is moved instead of cloned.
        self.close.clear_executions();
        self.commit_epoch(cut, certificate, items, Arc::unwrap_or_clone(executed), false);
    }

    /// Stores a decided epoch and opens the next one. `executed` is our own execution of the cut.
    pub(super) fn commit_epoch(
        &mut self,
        cut: Cut,
        certificate: Certificate,
        items: Vec<Item>,
        executed: Executed,
        fetched: bool,
    ) {
        let id = cut.id();
        let result = executed.result.clone();
        let receipts = executed.receipts.clone();
        let weights = executed.weights.clone();
        let state = executed.into_state(id);

        self.validator.confirm_round(&mut self.ctx, |_| !fetched);
        // Save the scores before the epoch: after a restart, the state alone would not show a
        // hotkey swap in an external registry.
        self.validator.on_cut(&mut self.ctx, &state, &items);

        // `advance` and `begin_height` replace the state, the committee and the lists, so all that
        // depends on the closed height is read first.
        let rows = state.changed_rows(self.ctx.state());
        let latency_ms =
            (!fetched).then(|| self.ctx.now().mono.saturating_sub(self.ctx.deadline()));
        let stake_seen =
            (self.close.stake_seen(self.ctx.committee()), self.ctx.committee().total_stake());
        let settled = cut.items.clone();
        let third_received_at = self.close.third_received_at();
        let opened_at = self.next_window_start(fetched);
        self.miner.end_round(&self.ctx, &self.close.absent_members(&self.ctx));
        let time = cut.time;
        // Lists from more than 1/3 of stake show that this node saw a fetched epoch close.
        let witnessed = !fetched || third_received_at.is_some();
        self.note_copy(&state, witnessed);
        let key_use = self.key_use(&cut, &certificate, &items);
        self.signing.on_cut(&mut self.ctx, key_use, time);

        let feedback = feedback(&self.ctx, &result);
        let shared = Arc::new(state.clone());
        let shared_result = Arc::new(result.clone());
        let report = Report::Certified(Box::new(Certified {
            cut: cut.clone(),
            id,
            certificate: certificate.clone(),
            latency_ms,
            stake_seen,
            state: Arc::clone(&shared),
            result: Arc::clone(&shared_result),
            receipts: receipts.clone(),
        }));

        let decided = Decided {
            cut: cut.clone(),
            certificate: certificate.clone(),
            committee: self.ctx.committee().clone(),
        };
        self.divergence.decided(decided, Arc::clone(&shared), shared_result);

        let bundle = EpochBundle { cut, certificate, items };
        let pushed = self.following.prepare(&self.close, &bundle);
        self.ctx.send(Effect::Commit(Box::new(Commit {
            bundle,
            id,
            rows,
            result,
            receipts,
            weights,
            state: shared,
        })));
        self.ctx.report(report);

        self.ctx.advance(state, time, witnessed);
        self.settle_copy();
        self.push_to_followers(pushed.as_ref());
        self.sync.guard.epoch_stored(&self.ctx);

        self.begin_height(key_use);
        self.pool.settle(&settled, self.ctx.state());
        self.evidence.retry_evidence(&mut self.ctx, &mut self.pool, &self.close);

        // A node that is keeping up opens the next window even if a peer claims a later epoch.
        if self.ctx.witnessed_last_close() || !self.sync.is_behind(self.ctx.state().epoch()) {
            if let Some(feedback) = feedback {
                self.ctx.send(Effect::Work(Job::Feedback(Box::new(feedback))));
            }
            let deadline =
                self.ctx.schedule().next_deadline(third_received_at, self.ctx.now().mono);
            self.open_window(opened_at, deadline);
        }
    }

    /// Returns what the epoch that this step ends shows about this node's key.
    fn key_use(&self, cut: &Cut, certificate: &Certificate, items: &[Item]) -> KeyUse {
        // A waiting node signs no weights. They reveal a process that is too slow for certificates.
        if self.signing.takeover.is_waiting() && has_own_weights(&self.ctx, items) {
            return KeyUse::Elsewhere;
        }
        self.close.key_use(&self.ctx, cut, certificate)
    }

    /// When the window after the epoch that this step ends has opened.
    fn next_window_start(&mut self, fetched: bool) -> u64 {
        let earliest = if fetched { self.ctx.deadline() } else { self.ctx.arrived() };
        let decided_at = self.ctx.decided_at(self.close.quorum_at.unwrap_or(earliest));
        // A lean miner that gets the epoch late must still answer by the validators' times.
        self.close.next_opened_at().unwrap_or(decided_at)
    }

    fn push_to_followers(&mut self, epoch: Option<&proto::DecidedRequest>) {
        let status = self.status();
        let mut push = |ctx: &mut Context| self.following.push(ctx, epoch, &status);
        if self.ctx.has_slow_disk() {
            // The certificate is valid without this node's copy, and miners open their windows by it.
            self.ctx.before_commit(push);
        } else {
            push(&mut self.ctx);
        }
    }
}

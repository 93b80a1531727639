//! Applies the participant's reports and events to the view, the metrics and the log.

use std::sync::Arc;
use std::time::{Duration, Instant};

use ganglion_persist::snapshots;
use ganglion_subnet::close::SigningState;
use ganglion_subnet::{
    Certified, MinerScore, Phase, Rejection, Report, RoundEvent, Spoken, SyncProgress,
};
use ganglion_types::{Fork, Hotkey, Role};

use super::{LOG, NodeHost};
use crate::rounds::report::{self, on_answers_dropped, on_lagged};
use crate::status::view::{LATENCIES, RECENT, ScoreView, stranded_text};

/// Minimum interval between log lines about sync progress.
const SYNC_LOG: Duration = Duration::from_secs(5);

impl NodeHost {
    pub(super) fn show(&mut self, report: Report) {
        match report {
            Report::Item { kind, rejected } => {
                let kind = kind.map(ganglion_types::Kind::name);
                self.metrics.item(kind, rejected.map(Rejection::name));
            }
            Report::Heard { step, rejected } => {
                self.has_new_list |= matches!(step, Spoken::List) && rejected.is_none();
                self.metrics.message_received(step, rejected);
            }
            Report::Said(step) => self.metrics.message_signed(step),
            Report::TimedOut(timer) => self.metrics.timed_out(timer),
            Report::Disagreed(by) => self.metrics.disagreed(by),
            Report::Phase { epoch, phase, deadline } => {
                self.metrics.phase(epoch, phase);
                let deadline = self.clock.instant(deadline);
                self.view.update(|view| {
                    view.phase = ganglion_api::states::Phase::named(phase.name());
                    view.deadline = Some(deadline);
                    if phase == Phase::Window {
                        view.round = None;
                    }
                });
            }
            Report::Round { epoch, round, proposer } => {
                tracing::debug!(target: LOG, %epoch, round, %proposer, "round");
                self.metrics.round(round);
                self.view.update(|view| view.round = Some(round));
            }
            Report::Executed => self.metrics.executed(self.step_began.elapsed()),
            Report::Certified(certified) => {
                let epoch = certified.cut.epoch;
                self.show_certified(*certified);
                report::events::finish(&self.view, epoch, || {
                    self.network.peers().iter().filter(|peer| peer.connected).count()
                });
            }
            Report::Scored { miners, void } => self.show_scored(miners, void),
            Report::Lagged => on_lagged(&self.view),
            Report::AnswersDropped(count) => {
                on_answers_dropped(&self.view, u32::try_from(count).unwrap_or(u32::MAX));
            }
            Report::Signing { active, state } => {
                if self.view.read(|now| (now.signing, now.signing_state)) != (active, state) {
                    tracing::info!(target: LOG, active, reason = state.reason(), "signing");
                }
                self.view.set_signing(active, state);
            }
            Report::Following(progress) => self.show_sync_progress(progress),
            Report::Frozen(forks) => self.show_frozen(forks),
            Report::Stranded(stranded) => {
                if let Some(stranded) = &stranded {
                    tracing::warn!(target: LOG, "{}", stranded_text(stranded));
                }
                self.view.update(|view| view.stranded = stranded);
            }
            Report::Work(event) => {
                if matches!(event, RoundEvent::Committed { .. }) {
                    self.update_round_trips();
                }
                report::events::on_event(&self.view, self.clock, event);
            }
            Report::Odd(what) => tracing::warn!(target: LOG, "{what}"),
        }
    }

    fn show_frozen(&self, forks: Vec<Fork>) {
        let reason = "an epoch has two certified cuts: this node is frozen and only serves requests; the committee must decide how to continue the subnet under a new id";
        for fork in &forks {
            let epoch = fork.first.0.epoch;
            let first = fork.first.0.id();
            let second = fork.second.0.id();
            tracing::error!(target: LOG, %epoch, %first, %second, "two certified cuts");
        }
        tracing::error!(target: LOG, "{reason}");
        self.view.set_signing(false, SigningState::Frozen);
        self.view.update(|view| {
            for fork in forks {
                view.forks.insert(fork.first.0.epoch, Some(Arc::new(fork)));
            }
            view.halted = Some(reason.into());
        });
    }

    fn show_sync_progress(&mut self, progress: SyncProgress) {
        let SyncProgress { epoch, best, verified, .. } = progress;
        let left = progress.left();
        self.metrics.syncing(&progress);
        self.view.update(|view| {
            view.behind = (left > 0).then_some(best);
            view.following = (left > 0).then_some(progress);
        });
        let now = Instant::now();
        let due = self.sync_logged_at.is_none_or(|last| now.duration_since(last) >= SYNC_LOG);
        if left > 0 && due {
            self.sync_logged_at = Some(now);
            let rate = progress.per_kilosecond.unwrap_or(0) / 1_000;
            let eta_s = progress.eta_ms().map(|ms| ms / 1_000);
            tracing::info!(target: LOG, %epoch, %best, left, per_second = rate, eta_s, "catching up");
        } else if left == 0 {
            self.sync_logged_at = None;
            tracing::info!(target: LOG, %epoch, verified, "caught up");
        }
    }

    fn show_certified(&self, certified: Certified) {
        let Certified { cut, id, certificate, latency_ms, stake_seen, state, result, receipts } =
            certified;
        let epoch = cut.epoch;
        let round = certificate.round.get();

        // For an epoch fetched while syncing, only the certificate shows which members took part.
        let committee = self.view.state().committee();
        let has_signed = |hotkey: &Hotkey| {
            certificate.signatures.binary_search_by_key(hotkey, |entry| entry.0).is_ok()
        };
        let signers = committee.iter().filter(|member| has_signed(&member.hotkey));
        let signed = signers.fold(0_u64, |sum, member| sum.saturating_add(member.stake.get()));
        tracing::info!(target: LOG, %epoch, cut = %id, round, items = cut.items.len(), "certified");

        if self.snapshot_every > 0 && epoch.get().is_multiple_of(self.snapshot_every) {
            let files = self.writer.reader().snapshots().clone();
            let state = Arc::clone(&state);
            self.runtime.spawn_blocking(move || {
                snapshots::keep(&files, &state, &cut, &certificate);
            });
        }

        self.view.update(|view| {
            view.recent.insert(epoch, (Arc::clone(&state), Arc::clone(&result)));
            while view.recent.len() > RECENT {
                view.recent.pop_first();
            }
            view.state = state;
            view.result = Some(result);
            view.stake_seen = (stake_seen.0.max(signed), stake_seen.1);
            view.stranded = view.stranded.filter(|stranded| stranded.next > epoch);
            view.behind = view.behind.filter(|best| *best > epoch);
            if let Some(latency) = latency_ms {
                view.latencies.insert(epoch, latency);
                while view.latencies.len() > LATENCIES {
                    view.latencies.pop_first();
                }
            }
            for receipt in receipts {
                view.receipts.insert(receipt.item, (epoch, receipt.outcome.to_string()));
            }
            crate::driver::receipts::trim(&mut view.receipts);
        });
    }

    fn show_scored(&self, miners: Vec<MinerScore>, void: bool) {
        report::events::on_scores(&self.view, &miners);
        let state = self.view.state();
        let is_lost = void && state.participants().any(|(_, other)| other.role == Role::Miner);
        self.metrics.scored(miners.iter().map(|miner| u64::from(miner.tasks)).sum(), is_lost);
        self.view.update(|view| {
            for miner in miners {
                let score: &mut ScoreView = view.scores.entry(miner.hotkey).or_default();
                score.tasks += u64::from(miner.tasks);
                score.last = miner.score;
                score.average = miner.average;
            }
        });
        self.view.rounds().keep_averages(self.view.read(|view| view.scores.clone()));
    }
}

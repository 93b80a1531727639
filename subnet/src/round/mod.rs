//! The task round of an epoch: validators set tasks, miners answer, validators score and set weights.
//!
//! This file starts the round and builds the feedback for both roles. The steps are in `validator`,
//! `miner`, `marking`, `evaluation`, `weights`, `withdrawal` and `seed_chain`; [`tasks`], [`scores`] and
//! [`supplied`] keep their state.

pub mod commit_reveal;
mod evaluation;
pub mod event;
mod heartbeat;
pub(crate) mod marking;
mod miner;
pub mod scores;
pub(crate) mod seed_chain;
pub mod supplied;
pub mod tasks;
mod validator;
mod weights;
mod withdrawal;

use ganglion_consensus::ledger::EpochResult;
use ganglion_types::{Epoch, Role};

use self::event::{RoundEvent, VoidReason};
use crate::effect::{Report, Timer};
use crate::input::{EpochPerformance, Feedback};
use crate::participant::Participant;

impl Participant {
    /// Sets the window's timers for this node's role. A validator also asks its worker to generate
    /// tasks.
    pub(crate) fn start_round(&mut self) {
        self.report_round(RoundEvent::Opened { epoch: self.closing(), at: self.window });
        let Some((uid, member)) = self.own_entry() else { return };
        let is_unseated = !member.stake.is_zero() && self.state.is_unseated(uid);
        let (role, permit) = (member.role, member.permit);
        let at = |part: u64| self.window.saturating_add(part);
        let (commit, batches) = (at(self.schedule.commit), at(self.schedule.batches));
        let (score, weights) = (at(self.schedule.score), at(self.schedule.weights));
        // A validator without a permit has no round, so its seed element may be revealed at once.
        self.maintain_seed_chain(!permit);
        self.send_heartbeat();
        let rules = self.state.hyperparameters().extensions;
        match role {
            Role::Miner if !rules.has_live_rounds() => {}
            Role::Validator if rules.external_weights => {
                if permit && self.may_sign() {
                    self.set_timer(Timer::Weights, weights);
                }
            }
            Role::Miner => {
                self.set_timer(Timer::Commit, commit);
                self.set_timer(Timer::Batches, batches);
            }
            Role::Validator if permit && self.may_sign() => {
                self.set_timer(Timer::Score, score);
                self.set_timer(Timer::Weights, weights);
                if self.is_competition() && self.state.contestants().is_empty() {
                    self.report_round(RoundEvent::Void(VoidReason::NoMiners));
                } else if self.now.mono < commit {
                    self.make_tasks();
                } else {
                    self.report_round(RoundEvent::NoTasks(
                        "the node started too late in this epoch",
                    ));
                }
            }
            Role::Validator if permit => {
                self.report_round(RoundEvent::NoTasks("the node was not yet allowed to sign"));
            }
            Role::Validator if is_unseated => {
                self.report_round(RoundEvent::NoTasks(
                    "the node has no seat until a cut contains its heartbeat",
                ));
            }
            Role::Validator => {
                self.report_round(RoundEvent::NoTasks(
                    "the node has no validator permit; add stake",
                ));
            }
        }
    }

    fn report_round(&mut self, event: RoundEvent) {
        self.report(Report::Work(event));
    }

    /// Builds the worker's feedback on an epoch's result. Returns `None` if this node has no uid.
    pub(crate) fn feedback(&self, result: &EpochResult) -> Option<Feedback> {
        let (uid, _) = self.own_entry()?;
        let mut incentives: Vec<u16> = result.rows.iter().map(|row| row.incentive).collect();
        incentives.sort_unstable_by(|a, b| b.cmp(a));
        let field = result
            .rows
            .iter()
            .map(|row| {
                let better = incentives.partition_point(|other| *other > row.incentive);
                let rank = u16::try_from(better).unwrap_or(u16::MAX).saturating_add(1);
                EpochPerformance {
                    uid: row.uid,
                    hotkey: row.hotkey,
                    incentive: row.incentive,
                    dividends: row.dividends,
                    consensus: row.consensus,
                    rank,
                }
            })
            .collect();
        let epoch: Epoch = result.header.epoch;
        Some(Feedback { epoch: epoch.get(), uid, field })
    }
}

//! Decides whether a scored round counts (`docs/spec/tasks.md`, "Void rounds").
//!
//! A missing answer is the miner's fault unless the validator was cut off, and only the committee
//! can show that. Its lists and votes follow the round, so a round that lowers an absent miner's
//! average is provisional until they arrive.
//!
//! Any test on which miners answered would let miners void rounds, either by their number, with
//! cheap uids, or by their share of the scores. A test on other validators' tasks would fail when
//! their scorers are down. The cost is that a validator which reaches the committee, but few
//! miners, loses dividends.

use std::collections::BTreeSet;

use ganglion_types::{Hotkey, Kind, inject};

use super::event::{RoundEvent, VoidReason};
use super::scores::Scores;
use super::{RoundEnv, Validator};
use crate::context::Context;
use crate::effect::Report;

/// Missing seeds void at most one round in this many epochs, because members can withhold them.
const SEED_CHECK_EPOCHS: u64 = 16;

/// The evidence of one round on whether this validator is cut off.
#[derive(Debug, Default)]
pub(super) struct Connectivity {
    /// The members that were connected when the window opened.
    members: BTreeSet<Hotkey>,
    /// The scores without this round, while it is provisional.
    pub(super) before_round: Option<Scores>,
}

impl Connectivity {
    pub(super) fn at_opening(ctx: &Context) -> Self {
        let members = ctx.committee().members().iter().map(|member| member.hotkey);
        let members = members.filter(|member| ctx.connected().contains(member)).collect();
        Self { members, before_round: None }
    }

    /// Whether the validator opened its window with the committee, and has not lost a third of the
    /// stake since. Members that it only ever reached through other peers are not lost.
    fn is_in_step(&self, ctx: &Context) -> bool {
        ctx.witnessed_last_close()
            && has_quorum_without(ctx, self.members.difference(ctx.connected()))
    }
}

fn has_quorum_without<'a>(ctx: &Context, lost: impl IntoIterator<Item = &'a Hotkey>) -> bool {
    let committee = ctx.committee();
    committee.is_quorum(committee.total_stake().saturating_sub(committee.stake_of_all(lost)))
}

impl Validator {
    /// Returns whether the round that has just been scored counts, at least provisionally.
    pub(super) fn admit_round(&mut self, env: &RoundEnv<'_>, asked: &[Hotkey]) -> bool {
        let mut miners = asked.iter().copied();
        let is_heard = |miner: &Hotkey| env.round.absence(miner).is_none();
        inject!(Bug::MinersVoidRounds, return self.scores.counts(miners.filter(is_heard)));
        inject!(
            Bug::WithheldBundleVoids,
            return miners
                .all(|miner| env.round.absence(&miner) != Some(crate::Absence::NotFetched))
        );

        if miners.all(|miner| is_heard(&miner) || !self.scores.has_weight(&miner)) {
            return true;
        }
        let counts = self.connectivity.is_in_step(env.ctx);
        self.connectivity.before_round = counts.then(|| self.scores.clone());
        counts
    }

    /// Takes a provisional round back before it enters a sheet, if members with a third of the stake
    /// were there, but sent no seed. The ledger keeps a sheet's scores, so the lists would come too late.
    pub(super) fn check_task_seeds(&mut self, env: &mut RoundEnv<'_>) {
        let epoch = env.ctx.closing().get();
        let is_provisional = self.connectivity.before_round.is_some();
        if !env.ctx.is_marking() || !is_provisional || epoch < self.next_seed_check {
            return;
        }
        let heard = env.round.signers_of(Kind::TaskSeed);
        let mut unheard = env.round.signers_of(Kind::TaskBatch);
        unheard.extend(&self.connectivity.members);
        unheard.retain(|author| !heard.contains(author));
        if has_quorum_without(env.ctx, &unheard) {
            return;
        }

        let uids = unheard.iter().filter_map(|member| env.ctx.state().uid_of(member));
        let uids: Vec<_> = uids.map(|uid| uid.to_string()).collect();
        env.ctx.report(Report::Odd(format!(
            "the round is void: answers are missing, and no task seed came from validator uids {}. \
             Either this node is cut off, or they are",
            uids.join(", ")
        )));

        self.next_seed_check = epoch.saturating_add(SEED_CHECK_EPOCHS);
        self.marking.discard_lines();
        self.has_new_scores = false;
        self.new_tracks.clear();
        self.revert_unconfirmed(env.ctx);
    }

    /// Confirms a provisional round if a quorum's lists or votes have arrived in time. Later ones
    /// only show that a partition has healed.
    pub(crate) fn confirm_round(
        &mut self,
        ctx: &mut Context,
        has_quorum: impl FnOnce(&Context) -> bool,
    ) {
        if self.connectivity.before_round.is_none() {
            return;
        }
        let latest = ctx.deadline().saturating_add(ctx.schedule().epoch / 2);
        if ctx.arrived() <= latest && has_quorum(ctx) {
            self.connectivity.before_round = None;
            self.save_scores(ctx);
        }
    }

    /// Takes back a round that is still provisional.
    pub(super) fn revert_unconfirmed(&mut self, ctx: &mut Context) {
        if let Some(scores) = self.connectivity.before_round.take() {
            self.scores = scores;
            ctx.report_round(RoundEvent::Void(VoidReason::FewAnswers));
        }
    }
}

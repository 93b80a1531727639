//! What a validator without valid scores signs (`docs/spec/tasks.md`, "Stale scores").
//!
//! Yuma counts only active stake, so weights may lapse only while over half of the stake scores.
//!
//! ```text
//! about to lapse ─► a majority scores? ─ yes ─► sign nothing
//!                          └ no ─► keep, flagged ─► can the flagged outvote the rest? ─► withdraw
//! ```
//!
//! The flag lets all withdraw in the same epoch. If they did so one by one, a minority would for a
//! while tip the median between the old weights and the withdrawn ones.
//!
//! The flag is in the sequence number, because the frozen encoding of weights has no field for it. The cost is
//! that stale validators earn for as long as they keep a minority from deciding.

use ganglion_consensus::ledger::{RowRules, State};
use ganglion_types::extensions::Rules;
use ganglion_types::{Epoch, Sheet, TrackId, Uid, average, inject};

use super::activity::{Freshness, age, is_lapsing, stake_of};
use super::scores::fitted;
use super::weight_source::{counts_every_vector, sees_only_silence};
use super::weights::Content;
use super::withdrawal::withdrawal;
use super::{RoundEnv, Validator};
use crate::context::Context;

impl Validator {
    /// Whether the averages are too old to be signed again.
    pub(super) fn is_stale(&self, state: &State) -> bool {
        inject!(Bug::StaleWeightsRenewed, return false);
        age(state, self.scores.scored_at()) > state.hyperparameters().activity_cutoff
    }

    /// Puts off by one epoch the expiry of the averages, and of a vector from `weigh`.
    pub(crate) fn excuse_round(&mut self, ctx: &mut Context, only: Option<&[TrackId]>) {
        self.scores.note_unanswered(ctx.closing());
        self.current.is_excused = true;
        if !ctx.is_competition() {
            self.scores.excuse_tracks(ctx.closing(), only);
        }

        let rules = ctx.state().hyperparameters();
        let latest = Epoch::new(ctx.closing().get().saturating_add(rules.activity_cutoff));
        if let Some(vector) = self.supplied.as_mut()
            && !rules.extensions.external_weights
            && ctx.closing() <= vector.valid_until
        {
            vector.valid_until = vector.valid_until.next().min(latest);
        }

        // A miner can cause an excuse, which must not delay the tasks.
        self.current.has_unsaved_excuse = ctx.has_slow_disk() || ctx.is_competition();
        if !self.current.has_unsaved_excuse {
            self.save_excuse(ctx);
        }
    }

    pub(super) fn save_excuse(&self, ctx: &mut Context) {
        self.save_scores(ctx);
        if self.supplied.is_some() {
            self.save_supplied(ctx);
        }
    }

    fn has_stopped_evaluating(&self, state: &State) -> bool {
        evaluations_expire(state) && self.is_stale(state)
    }

    /// What to sign in place of scores, if a minority could otherwise decide pay.
    pub(super) fn stand_in(&self, env: &RoundEnv<'_>, uid: Uid) -> Option<(Content, Freshness)> {
        let state = env.ctx.state();
        if !self.is_needed(state, uid) {
            return None;
        }

        if self.has_stopped_evaluating(state) {
            // Kept weights leave Yuma as it is, so that the rest neither decides nor takes its part.
            let content = self.kept(env.ctx, uid).or_else(|| withdrawal(env.ctx, uid))?;
            return Some((content, Freshness::Expired));
        }

        // If the majority lapses, a minority that signed needlessly would take the whole emission.
        let is_safe = self.is_majority_upgraded(state) || self.is_contested(state, uid);
        let withdrawal = withdrawal(env.ctx, uid);
        if self.is_between_evaluations(env) {
            // Only in a competition do kept weights not count as an evaluation.
            let is_competition = env.ctx.is_competition();
            let signs =
                if is_competition { is_safe } else { renewers(state, uid).next().is_some() };
            let is_deserted = is_competition && state.contestants().is_empty();
            let kept = if is_deserted { None } else { self.kept(env.ctx, uid) };
            let content = kept.or(withdrawal)?;
            return signs.then_some((content, Freshness::Repeated));
        }

        if !is_safe {
            return None;
        }
        // Without a way to withdraw, only lapsing ends the pay of miners that deserve none.
        if withdrawal.is_none() && self.pays_nobody(env) && !self.has_other_signer(state, uid) {
            return None;
        }

        let is_agreed = self.activity.is_expired(uid) && self.can_outvote(state, uid);
        // After a restart, a validator that has withdrawn does not know the others' flags yet.
        let has_withdrawn = !self.activity.is_expired(uid) && !state.has_weights(uid);
        let content = match withdrawal {
            Some(content) if is_agreed || has_withdrawn => content,
            _ if counts_every_vector(state) && !is_lapsing(state, uid) => return None,
            withdrawal => self.kept(env.ctx, uid).or(withdrawal)?,
        };
        Some((content, Freshness::Expired))
    }

    /// Whether it is time for `uid` to sign, because at most half of the stake scores, or its own
    /// round goes on.
    fn is_needed(&self, state: &State, uid: Uid) -> bool {
        let is_due = (self.has_stood_in(state, uid) || is_lapsing(state, uid))
            && age(state, state.last_statement(uid)) >= state.hyperparameters().weights_rate_limit;
        // A subnet in which nobody has set weights yet stays quiet.
        let has_begun = state
            .participants()
            .any(|(_, member)| member.is_member() && member.last_update > member.registered_at);
        let is_in_long_round = evaluations_expire(state) && self.current.is_excused;
        let scoring = stake_of(state, |uid| self.activity.is_scoring(state, uid));
        is_due && has_begun && (is_in_long_round || !is_majority(state, scoring))
    }

    /// Whether another member's weights would outlast those of `uid`.
    fn is_contested(&self, state: &State, uid: Uid) -> bool {
        // Upgraded members would keep each other signing for ever, so the smaller one yields.
        let rank = |uid| (state.participant(uid).map(|member| member.stake), uid);
        later_signers(state, uid).any(|other| {
            let are_upgraded = self.activity.uses_flags(uid) && self.activity.uses_flags(other);
            !are_upgraded || rank(other) < rank(uid)
        })
    }

    /// Whether another member still renews weights that it has not flagged as expired.
    fn has_other_signer(&self, state: &State, uid: Uid) -> bool {
        renewers(state, uid)
            .any(|other| state.has_weights(other) && !self.activity.is_expired(other))
    }

    /// Whether over half of the stake is known to follow this module's rules.
    fn is_majority_upgraded(&self, state: &State) -> bool {
        state.hyperparameters().extensions.rules >= Rules::V4
            || is_majority(state, stake_of(state, |uid| self.activity.uses_flags(uid)))
    }

    /// Whether nothing has expired: a competition's round may take any number of epochs, and valid
    /// weights are not repeated where each vector counts as an evaluation.
    fn is_between_evaluations(&self, env: &RoundEnv<'_>) -> bool {
        let state = env.ctx.state();
        let is_valid = env.ctx.closing().get() <= self.valid_until(state) && !self.pays_nobody(env);
        env.ctx.is_competition() || (counts_every_vector(state) && is_valid)
    }

    /// The last epoch in which the supplied vector, or else the averages, may be signed.
    fn valid_until(&self, state: &State) -> u64 {
        let cutoff = state.hyperparameters().activity_cutoff;
        match &self.supplied {
            Some(vector) => vector.valid_until.get(),
            None => self.scores.scored_at().get().saturating_add(cutoff),
        }
    }

    /// Whether this validator's last weights were flagged as expired. After a restart, their epoch
    /// tells.
    fn has_stood_in(&self, state: &State, uid: Uid) -> bool {
        if state.hyperparameters().extensions.competition.is_some() {
            return self.has_stopped_evaluating(state);
        }
        self.activity.is_expired(uid) || state.last_statement(uid).get() > self.valid_until(state)
    }

    /// Whether this validator has no weights because of the miners, and not of its own worker.
    fn pays_nobody(&self, env: &RoundEnv<'_>) -> bool {
        match &self.supplied {
            Some(vector) => vector.values.is_empty(),
            None => self.scores.is_silent() || sees_only_silence(env),
        }
    }

    /// Whether no miner is paid once all members with expired scores have withdrawn.
    fn can_outvote(&self, state: &State, own: Uid) -> bool {
        let rest = stake_of(state, |uid| {
            state.is_active(uid) && state.has_weights(uid) && !self.activity.is_expired(uid)
        });
        let rules = state.hyperparameters();
        if rules.extensions.rules >= Rules::V4 {
            return !is_majority(state, rest);
        }

        // Older rules count a withdrawal in the median. A member that flagged but did not withdraw
        // could then tip it, so allow for false flags of a third of the stake.
        let active = stake_of(state, |uid| state.is_active(uid) || self.activity.is_expired(uid));
        let others = active.saturating_sub(stake_of(state, |uid| uid == own));
        let opposed = rest.saturating_add(active / 3).min(others);
        opposed.saturating_mul(u16::MAX.into()) < active.saturating_mul(rules.kappa.into())
    }

    /// The validator's last weights, fitted to the current rules.
    fn kept(&self, ctx: &Context, uid: Uid) -> Option<Content> {
        if ctx.is_marking() {
            return Some(Content::Sheet(Sheet::default()));
        }
        let state = ctx.state();
        let rules = RowRules::to_write(state, uid);
        let row = if state.has_weights(uid) {
            let stored = state.weights(uid).iter().map(|(uid, value)| (*uid, u64::from(*value)));
            average::weights(stored, 1, rules.limit)
        } else if let Some(vector) = &self.supplied {
            vector.row(state, uid).ok()?
        } else {
            self.scores.weights_in(state, &ctx.miners(), rules.limit)
        };
        let row = fitted(row, &rules);
        rules.admit(&row).is_ok().then_some(Content::Row(row))
    }
}

/// Whether a validator that stops evaluating must say so, as in a competition under `rules = 5`.
#[must_use]
pub fn evaluations_expire(state: &State) -> bool {
    let extensions = state.hyperparameters().extensions;
    extensions.competition.is_some() && extensions.rules >= Rules::V5
}

/// The members whose weights or withdrawal, revealed or not, will outlast those of `uid`.
fn later_signers(state: &State, uid: Uid) -> impl Iterator<Item = Uid> {
    let cutoff = state.hyperparameters().activity_cutoff;
    let own = state.last_statement(uid);
    let members = state.participants().filter(|(_, participant)| participant.is_member());
    members.filter_map(move |(other, member)| {
        let last = state.last_statement(other);
        (last > own.max(member.registered_at) && age(state, last) <= cutoff).then_some(other)
    })
}

/// Those of the [`later_signers`] that have signed as recently as they could.
fn renewers(state: &State, uid: Uid) -> impl Iterator<Item = Uid> {
    let wait = state.hyperparameters().weights_rate_limit;
    later_signers(state, uid).filter(move |other| age(state, state.last_statement(*other)) <= wait)
}

fn is_majority(state: &State, stake: u128) -> bool {
    stake.saturating_mul(2) > u128::from(state.committee_stake().get())
}

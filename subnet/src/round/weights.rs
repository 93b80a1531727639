//! Turns a validator's scores into its weight vector and publishes it.

use ganglion_consensus::ledger::{Inadmissible, RowRules};
use ganglion_types::internal::inject;
use ganglion_types::{Body, Canonical as _, Weights};

use super::scores::fitted;
use super::withdrawal::{rules_with_unused_uids, withdrawal_row};
use super::{RoundEnv, Validator};
use crate::behaviour::{Behaviour, contradict_weights, copied_row};
use crate::context::Context;
use crate::effect::Report;
use crate::input::Channel;

impl Validator {
    pub(super) fn publish_weights(&mut self, env: &mut RoundEnv<'_>) {
        self.current.is_published = true;
        let Some(signer) = env.ctx.me() else { return };
        if !env.may_sign() || self.repeat_commit(env) {
            return;
        }
        let Some(task_preimage) = self.seed_chains.seed_element(env.ctx) else { return };
        if self.current.abstains {
            return;
        }
        let Some((uid, _)) = env.ctx.own_entry() else { return };
        if env.ctx.is_marking() {
            if let Some(sheet) = self.marking.finish_sheet(env, &self.scores, uid) {
                self.sealed.commit_to(env, Vec::new(), task_preimage, Some(sheet.to_bytes()));
            }
            return;
        }
        let rules = env.ctx.state().hyperparameters();
        // Without commit-reveal there is no score root to check, so the ledger would count repeated
        // weights as a new evaluation.
        let would_recount = rules.extensions.leader_rule().is_some()
            && !rules.commit_reveal_weights_enabled
            && env.round.scored.is_empty();
        let is_supplied = self.supplied.is_some() || rules.extensions.external_weights;
        let entries = if is_supplied && !copies(env.ctx) {
            self.supplied_row(env, uid)
        } else if self.scores.is_silent() {
            withdrawal_row(env.ctx.state(), uid, self.scores.silent_epochs())
        } else if would_recount {
            Vec::new()
        } else if !env.ctx.is_competition() && env.round.made.is_none() && env.round.is_unanswered()
        {
            // Without tasks of its own, a validator sees silence only in the others' rounds. In a
            // competition nobody answers tasks, so anyone could feign that silence.
            Vec::new()
        } else {
            let rules = match env.ctx.is_competition() {
                true => rules_with_unused_uids(env.ctx.state(), uid),
                false => RowRules::to_write(env.ctx.state(), uid),
            };
            let row = self.row_to_publish(env.ctx, &rules);
            if row.is_empty() || self.is_fit(env.ctx, &row, &rules) { row } else { Vec::new() }
        };
        if entries.is_empty() {
            return;
        }
        if env.ctx.state().hyperparameters().commit_reveal_weights_enabled {
            let sheet = self.score_sheet(env.ctx, &entries);
            return self.sealed.commit_to(env, entries, task_preimage, sheet);
        }
        let body = Body::Weights(Weights {
            signer,
            mechid: 0,
            epoch: env.ctx.closing(),
            seq: env.ctx.next_seq(),
            entries,
            task_preimage,
        });
        if let Some(item) = env.publish(Channel::Weights, body) {
            contradict_weights(env.ctx, &item);
            env.pool_own(item, "own weights");
        }
    }

    /// Republishes this epoch's commit, and returns whether there is one. A restarted node must
    /// not commit to other weights.
    fn repeat_commit(&self, env: &mut RoundEnv<'_>) -> bool {
        inject!(Bug::CommitMadeAnew, return false);
        self.sealed.commit_again(env)
    }

    /// Returns whether a cut can include this weight vector. A commit to an inadmissible vector
    /// would expire unrevealed and cost the dividend. The reason is reported only when it changes.
    fn is_fit(&mut self, ctx: &mut Context, entries: &[(u16, u16)], rules: &RowRules) -> bool {
        let refusal = rules.admit(entries).err();
        let name = refusal.as_ref().map(Inadmissible::name);
        if let Some(reason) = refusal
            && self.unfit != name
        {
            let scored = entries.iter().filter(|entry| entry.1 > 0).count();
            let note = format!("no weights set although {scored} miners have a score: {reason}");
            ctx.report(Report::Odd(note));
        }
        self.unfit = name;
        name.is_none()
    }

    /// Returns the weight vector to publish, which comes from this node's own scores unless it is a
    /// copier.
    fn row_to_publish(&self, ctx: &Context, rules: &RowRules) -> Vec<(u16, u16)> {
        let row = if copies(ctx) {
            copied_row(ctx)
        } else if ctx.is_competition() {
            self.evaluated_row(ctx)
        } else {
            self.scores.weights(&ctx.miners(), &ctx.manifest().task, rules.limit)
        };
        fitted(row, rules)
    }
}

const fn copies(ctx: &Context) -> bool {
    matches!(ctx.behaviour(), Behaviour::Copier | Behaviour::Ring)
}

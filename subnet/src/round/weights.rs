//! Turns a validator's scores into its weight vector and publishes it.

use ganglion_consensus::ledger::{Inadmissible, RowRules};
use ganglion_types::{Body, Canonical as _, Digest, Sheet, Uid, Weights, inject};

use super::activity::{Freshness, age};
use super::scores::fitted;
use super::weight_source::{WeightSource, copies};
use super::withdrawal::{rules_with_unused_uids, withdrawal};
use super::{RoundEnv, Validator};
use crate::behaviour::{contradict_weights, copied_row};
use crate::context::Context;
use crate::effect::Report;
use crate::input::Channel;

/// The form in which a validator states its weights.
#[derive(Debug)]
pub(super) enum Content {
    Row(Vec<(u16, u16)>),
    /// With cross-marking, the scores from which the ledger derives them.
    Sheet(Sheet),
}

impl Validator {
    pub(super) fn publish_weights(&mut self, env: &mut RoundEnv<'_>) {
        self.current.is_published = true;
        let Some((uid, _)) = env.ctx.own_entry() else { return };
        if !env.may_sign() || self.repeat_commit(env) {
            return;
        }
        let Some(task_preimage) = self.seed_chains.seed_element(env.ctx) else { return };

        self.check_task_seeds(env);
        let weights = self.own_weights(env, uid).or_else(|| {
            env.round.scored.clear();
            self.current.evaluated = None;
            self.stand_in(env, uid)
        });
        let Some((content, freshness)) = weights else { return };
        self.sign_weights(env, content, freshness, task_preimage);

        // Scores stay new while the rate limit keeps them out of the cuts.
        let state = env.ctx.state();
        let wait = state.hyperparameters().weights_rate_limit;
        if age(state, state.last_statement(uid)) >= wait {
            self.has_new_scores = false;
            self.new_tracks.clear();
        }
    }

    /// The weights that this validator's own work gives, if any.
    fn own_weights(&mut self, env: &mut RoundEnv<'_>, uid: Uid) -> Option<(Content, Freshness)> {
        let state = env.ctx.state();
        match self.weight_source(env, uid) {
            WeightSource::Nothing => None,
            WeightSource::Withdrawal => Some((withdrawal(env.ctx, uid)?, Freshness::Expired)),
            WeightSource::Supplied => {
                let row = self.supplied_row(env, uid);
                (!row.is_empty()).then(|| (Content::Row(row), self.freshness(env.ctx)))
            }
            // The ledger derives the weights, and a full heat may leave no uid for a placeholder.
            WeightSource::Evaluation if state.has_heats() && !copies(env.ctx) => {
                let has_scores = self.current.evaluated.is_some();
                has_scores.then_some((Content::Row(Vec::new()), Freshness::Scored))
            }
            WeightSource::Evaluation => {
                let rules = rules_with_unused_uids(state, uid);
                let row = self.admissible_row(env.ctx, &rules);
                (!row.is_empty()).then_some((Content::Row(row), Freshness::Scored))
            }
            WeightSource::Sheet => self.own_sheet(env, uid),
            WeightSource::Averages => self.weights_from_averages(env.ctx, uid),
        }
    }

    fn freshness(&self, ctx: &Context) -> Freshness {
        // An external vector is valid until its own expiry, however often it is repeated.
        let is_external = ctx.state().hyperparameters().extensions.external_weights;
        if self.has_new_scores || is_external { Freshness::Scored } else { Freshness::Repeated }
    }

    fn own_sheet(&mut self, env: &mut RoundEnv<'_>, uid: Uid) -> Option<(Content, Freshness)> {
        let mut sheet = self.marking.finish_sheet(env, uid)?;
        let has_lines = sheet.own.is_some();
        // A sheet without lines would renew the weights from before the silence.
        if self.owes_reset && !has_lines {
            return None;
        }

        sheet.reset = std::mem::take(&mut self.owes_reset);
        let freshness = if has_lines { Freshness::Scored } else { Freshness::Repeated };
        Some((Content::Sheet(sheet), freshness))
    }

    fn weights_from_averages(
        &mut self,
        ctx: &mut Context,
        uid: Uid,
    ) -> Option<(Content, Freshness)> {
        let state = ctx.state();
        let freshness = self.freshness(ctx);
        // If all miners are below `least_score`, only an empty vector ends their pay.
        let may_be_empty =
            state.filters_scores() && (freshness == Freshness::Scored || state.has_weights(uid));

        let rules = RowRules::to_write(state, uid);
        let row = self.admissible_row(ctx, &rules);
        (may_be_empty || !row.is_empty()).then_some((Content::Row(row), freshness))
    }

    /// The vector to publish; empty if there is none that a cut can include.
    fn admissible_row(&mut self, ctx: &mut Context, rules: &RowRules) -> Vec<(u16, u16)> {
        let row = self.row_to_publish(ctx, rules);
        if row.is_empty() || self.is_fit(ctx, &row, rules) { row } else { Vec::new() }
    }

    fn sign_weights(
        &mut self,
        env: &mut RoundEnv<'_>,
        content: Content,
        freshness: Freshness,
        task_preimage: Digest,
    ) {
        let Some(signer) = env.ctx.me() else { return };
        let is_hidden = env.ctx.state().hyperparameters().commit_reveal_weights_enabled;
        let (has_scores, sheet, entries) = match content {
            Content::Sheet(sheet) => (sheet.own.is_some(), Some(sheet.to_bytes()), Vec::new()),
            Content::Row(row) => {
                let sheet = self.score_sheet(env.ctx, &row);
                let has_scores =
                    !env.round.scored.is_empty() && (!row.is_empty() || sheet.is_some());
                (has_scores, sheet, row)
            }
        };

        let implied = Freshness::implied(env.ctx.state(), has_scores || !is_hidden);
        let is_implied = freshness == Freshness::Scored && implied == Freshness::Scored;
        // Averages that were imported ahead of this node's state have no age to state.
        let is_ahead =
            freshness == Freshness::Repeated && self.scores.scored_at() > env.ctx.closing();
        let flag = if is_implied || is_ahead { 0 } else { freshness.flag() };
        let flag = flag | self.track_bits(env.ctx);

        if is_hidden {
            return self.sealed.commit_to(env, entries, task_preimage, sheet, flag);
        }

        let body = Body::Weights(Weights {
            signer,
            mechid: 0,
            epoch: env.ctx.closing(),
            seq: env.ctx.next_seq() | flag,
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
            self.scores.weights_in(ctx.state(), &ctx.miners(), rules.limit)
        };
        fitted(row, rules)
    }
}

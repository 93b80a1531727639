//! Turns a validator's scores into its weight vector and publishes it.

use ganglion_consensus::ledger::{Inadmissible, RowRules};
use ganglion_types::injected::{self, Bug};
use ganglion_types::{Body, Weights};

use super::scores::fitted;
use super::withdrawal::{rules_with_unused_uids, withdrawal_row};
use crate::behaviour::Behaviour;
use crate::effect::Report;
use crate::input::Channel;
use crate::participant::Participant;

impl Participant {
    pub(crate) fn publish_weights(&mut self) {
        self.round.is_published = true;
        let Some(signer) = self.me.filter(|_| self.may_sign()) else { return };
        if !injected::is(Bug::CommitMadeAnew) && self.commit_again() {
            return;
        }
        let Some(task_preimage) = self.seed_element().filter(|_| !self.round.abstains) else {
            return;
        };
        let Some((uid, _)) = self.own_entry() else { return };
        if self.is_marking() {
            return self.commit_to_sheet(uid, task_preimage);
        }
        let rules = self.state.hyperparameters();
        // Without commit-reveal there is no score root to check, so the ledger would count repeated
        // weights as a new evaluation.
        let would_recount = rules.extensions.leader_rule().is_some()
            && !rules.commit_reveal_weights_enabled
            && self.round.scored.is_empty();
        let is_supplied = self.supplied.is_some() || rules.extensions.external_weights;
        let entries = if is_supplied && !self.copies() {
            self.supplied_row(uid)
        } else if self.scores.is_silent() {
            withdrawal_row(&self.state, uid, self.scores.silent_epochs())
        } else if would_recount {
            Vec::new()
        } else if !self.is_competition() && self.round.made.is_none() && self.round.is_unanswered()
        {
            // Without tasks of its own, a validator sees silence only in the others' rounds. In a
            // competition nobody answers tasks, so anyone could feign that silence.
            Vec::new()
        } else {
            let rules = match self.is_competition() {
                true => rules_with_unused_uids(&self.state, uid),
                false => RowRules::to_write(&self.state, uid),
            };
            let row = self.row_to_publish(&rules);
            if row.is_empty() || self.is_fit(&row, &rules) { row } else { Vec::new() }
        };
        if entries.is_empty() {
            return;
        }
        if self.state.hyperparameters().commit_reveal_weights_enabled {
            return self.commit_to(entries, task_preimage, None);
        }
        let body = Body::Weights(Weights {
            signer,
            mechid: 0,
            epoch: self.closing(),
            seq: self.next_seq(),
            entries,
            task_preimage,
        });
        if let Some(item) = self.publish(Channel::Weights, body) {
            self.contradict_weights(&item);
            self.pool_own(item, "own weights");
        }
    }

    /// Returns whether a cut can include this weight vector. A commit to an inadmissible vector
    /// would expire unrevealed and cost the dividend. The reason is reported only when it changes.
    fn is_fit(&mut self, entries: &[(u16, u16)], rules: &RowRules) -> bool {
        let refusal = rules.admit(entries).err();
        let name = refusal.as_ref().map(Inadmissible::name);
        if let Some(reason) = refusal.filter(|_| self.unfit != name) {
            let scored = entries.iter().filter(|entry| entry.1 > 0).count();
            let note = format!("no weights set although {scored} miners have a score: {reason}");
            self.report(Report::Odd(note));
        }
        self.unfit = name;
        name.is_none()
    }

    const fn copies(&self) -> bool {
        matches!(self.config.behaviour, Behaviour::Copier | Behaviour::Ring)
    }

    /// Returns the weight vector to publish, which comes from this node's own scores unless it is a
    /// copier.
    fn row_to_publish(&self, rules: &RowRules) -> Vec<(u16, u16)> {
        let row = if self.copies() {
            self.copied_row()
        } else if self.is_competition() {
            self.evaluated_row()
        } else {
            self.scores.weights(&self.miners(), &self.config.manifest.task, rules.limit)
        };
        fitted(row, rules)
    }
}

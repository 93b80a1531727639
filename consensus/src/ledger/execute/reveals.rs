//! Step 2: applies weight reveals, ordered by the epoch of their commits.

use std::collections::BTreeMap;

use ganglion_types::{Epoch, Sheet, TrackFlags, Uid, WeightReveal, inject, weights};

use super::super::commits::CommitKey;
use super::super::contest::{Evaluation, RoundScores};
use super::super::marking::Revealed;
use super::super::receipt::Outcome;
use super::{Execution, Statements};

impl Execution {
    /// Executes the cut's reveals. All reveals of one commit contain the same weights, so only the
    /// one with the highest sequence number is executed.
    pub(super) fn reveal(
        &mut self,
        all: &BTreeMap<(Epoch, Uid, u16), Statements<'_, WeightReveal>>,
    ) {
        let registrations = self.registration_epochs();
        for ((epoch, uid, mechid), reveals) in all {
            let Some(((_, first), reveal)) = reveals.first_key_value() else { continue };
            let key = CommitKey { uid: *uid, mechid: *mechid, epoch: *epoch };
            let rest = reveals.keys().map(|(_, id)| (*id, Outcome::Superseded { by: *first }));
            self.receipts.extend(rest);
            let outcome = self.apply_reveal(key, reveal, &registrations);
            self.receipts.insert(*first, outcome);
        }
    }

    fn apply_reveal(
        &mut self,
        key: CommitKey,
        reveal: &WeightReveal,
        registrations: &[Option<Epoch>],
    ) -> Outcome {
        if let Err(failure) = self.check_registered(key.uid, &reveal.signer) {
            return Outcome::Failed(failure);
        }
        // The commit was open before this cut, so if it is missing, evidence in this cut closed it.
        let Some(commit) = self.state.commits.remove(&key) else { return Outcome::Equivocated };
        let row = self
            .state
            .participant(key.uid)
            .map_or(key.epoch, |participant| participant.last_update);
        if key.epoch < row {
            return Outcome::Outdated { row };
        }

        // The commit's flags count, because the reveal's were chosen with knowledge of the others.
        let flags = self.state.track_flags(key.epoch, commit.seq);
        let mut derived = None;
        if !RoundScores::are_revealed(&self.state) {
            let is_new = reveal.score_root != weights::score_root(Vec::new());
            self.record_evaluation(key, is_new, &flags);
        } else if let Ok(scores) = RoundScores::decode(&reveal.sheet) {
            derived = scores.derived_weights(&self.state, key);
            let evaluation =
                Evaluation { scores: scores.means, ..Evaluation::new(key.epoch, &flags) };
            self.evaluations.insert(key.uid, evaluation);
        } else {
            self.record_evaluation(key, false, &flags);
        }
        if commit.marks > 0 {
            derived = Some(self.reveal_sheet(key, reveal, commit.marks, &flags));
        }

        let entries = derived.as_ref().unwrap_or(&reveal.entries);
        let preimage = reveal.task_preimage;
        // The commit cannot refer to participants that registered in its own epoch or later.
        self.store_weights(key.uid, key.epoch, entries, preimage, registrations, |at| {
            at < key.epoch
        });
        Outcome::Applied
    }

    /// Records whether a validator's latest revealed weights come from a round that it scored.
    fn record_evaluation(&mut self, key: CommitKey, is_new: bool, flags: &TrackFlags) {
        inject!(Bug::StaleWeightsCount, is_new = true);
        if is_new {
            self.evaluations.insert(key.uid, Evaluation::new(key.epoch, flags));
        } else {
            self.evaluations.remove(&key.uid);
        }
    }

    /// Returns the weights derived from a reveal's sheet. Keeps the sheet for comparison, unless it
    /// was revealed later than the epoch after its commit.
    fn reveal_sheet(
        &mut self,
        key: CommitKey,
        reveal: &WeightReveal,
        marks: u16,
        flags: &TrackFlags,
    ) -> Vec<(u16, u16)> {
        // The reveal is admissible, so its sheet decodes.
        let sheet = Sheet::decode(&reveal.sheet).unwrap_or_default();
        self.record_evaluation(key, sheet.own.is_some(), flags);
        let weights = self.state.apply_sheet(key.uid, key.epoch, &sheet, &flags.expired);
        let is_on_time = key.epoch.next() == self.epoch;
        inject!(Bug::LateSheetCompared, is_on_time = true);
        if is_on_time {
            self.sheets.insert(key.uid, Revealed { sheet, element: reveal.task_preimage, marks });
        }
        weights
    }
}

//! Steps 2 and 3: applies plain weight vectors and weight commits, and expires old commits.

use ganglion_types::{Digest, Epoch, Hotkey, ItemId, Uid, WeightCommit, Weights, inject};

use super::super::commits::{Commit, CommitKey};
use super::super::contest::Evaluation;
use super::super::receipt::Outcome;
use super::{ByUid, Execution, Statements};

impl Execution {
    /// Stores the plain weight vector with the highest sequence number of each signer.
    pub(super) fn set_weights(&mut self, all: &ByUid<'_, Weights>) {
        let registrations = self.registration_epochs();
        for ((uid, _), rows) in all {
            let Some((id, row)) = self.select_version(*uid, rows, |row| &row.signer) else {
                continue;
            };

            let epoch = self.epoch;
            self.store_weights(
                *uid,
                epoch,
                &row.entries,
                row.task_preimage,
                &registrations,
                |_| true,
            );
            self.evaluations
                .insert(*uid, Evaluation::new(epoch, &self.state.track_flags(epoch, row.seq)));
            self.receipts.insert(id, Outcome::Applied);
        }
    }

    /// Records each signer's commit with the highest sequence number as open.
    pub(super) fn commit(&mut self, all: &ByUid<'_, WeightCommit>) {
        for ((uid, mechid), commits) in all {
            let Some((id, selected)) = self.select_version(*uid, commits, |commit| &commit.signer)
            else {
                continue;
            };

            let key = CommitKey { uid: *uid, mechid: *mechid, epoch: self.epoch };
            let WeightCommit { signer: hotkey, commitment, seq, .. } = *selected;
            let (seed, seed_epoch) = match self.state.participant(*uid) {
                Some(participant) => (participant.seed, participant.seed_epoch),
                None => (Digest::ZERO, Epoch::GENESIS),
            };
            let marks = self.state.hyperparameters().marking.map_or(0, |marking| marking.marks);

            // The reveal is checked against this seed and these marks, even if they change later.
            let commit = Commit { hotkey, commitment, seq, seed, seed_epoch, marks };
            self.state.commits.insert(key, commit);
            if self.state.is_idle_while_entries_wait(seq) {
                self.forfeits.insert(*uid);
            }
            self.receipts.insert(id, Outcome::Applied);
        }
    }

    /// Writes provisional receipts for all versions in `all`, and returns the version that counts.
    /// Returns `None` if the signer lost its uid in this cut, or equivocated and so forfeits the
    /// epoch.
    fn select_version<'a, T>(
        &mut self,
        uid: Uid,
        all: &Statements<'a, T>,
        signer: impl Fn(&T) -> &Hotkey,
    ) -> Option<(ItemId, &'a T)> {
        let ((_, first), statement) = all.first_key_value()?;
        let ids = all.keys().map(|(_, id)| *id);
        if let Err(failure) = self.check_registered(uid, signer(statement)) {
            self.receipts.extend(ids.map(|id| (id, Outcome::Failed(failure))));
            return None;
        }

        // The versions are ordered by sequence number, so two with the same one are adjacent.
        if all.keys().zip(all.keys().skip(1)).any(|(key, next)| key.0 == next.0) {
            self.receipts.extend(ids.map(|id| (id, Outcome::Equivocated)));
            self.forfeit_epoch(uid);
            return None;
        }

        self.receipts.extend(ids.map(|id| (id, Outcome::Superseded { by: *first })));
        Some((*first, *statement))
    }

    /// Penalises an equivocation within this cut: the uid forfeits its dividend and, without
    /// commit-reveal, its stored weight vector.
    fn forfeit_epoch(&mut self, uid: Uid) {
        self.forfeits.insert(uid);
        if !self.state.hyperparameters().commit_reveal_weights_enabled {
            self.clear_weights(uid);
        }
    }

    /// Removes the commits that were not revealed in time. Each one's uid forfeits its dividend,
    /// and its stored weight vector unless that is newer than the commit.
    pub(super) fn expire(&mut self) {
        let grace = u64::from(self.state.hyperparameters().reveal_grace);
        let closing = self.epoch.get();
        let expired = |key: &CommitKey| key.epoch.get().saturating_add(grace) < closing;
        let keys: Vec<CommitKey> = self.state.commits.keys().copied().filter(expired).collect();

        for key in keys {
            self.state.commits.remove(&key);
            let row = self.state.participant(key.uid).map(|participant| participant.last_update);
            if row.is_some_and(|updated| updated <= key.epoch) {
                self.clear_weights(key.uid);
            }
            self.forfeits.insert(key.uid);
        }
    }

    pub(super) fn clear_weights(&mut self, uid: Uid) {
        if let Some(row) = self.state.weights.get_mut(uid.index()) {
            row.clear();
        }
    }

    /// The epoch in which each uid registered or switched tracks; `None` for a vacant one. Every
    /// weight is checked against this compact copy, because the participants of a large subnet would
    /// not stay in the CPU cache.
    pub(super) fn registration_epochs(&self) -> Vec<Option<Epoch>> {
        let slots = self.state.slots.iter();
        inject!(
            Bug::TrackSwitchKeepsCommits,
            return slots.map(|slot| slot.map(|miner| miner.registered_at)).collect()
        );
        let slots = (0..=u16::MAX).map(Uid::new).zip(slots);
        slots.map(|(uid, slot)| slot.is_some().then(|| self.state.scored_since(uid))).collect()
    }

    /// Stores a uid's weight vector of `epoch`, and advances its seed to `preimage` if that is
    /// newer. Drops the entries for vacant uids, and for uids whose registration epoch fails
    /// `known`.
    pub(super) fn store_weights(
        &mut self,
        uid: Uid,
        epoch: Epoch,
        entries: &[(u16, u16)],
        preimage: Digest,
        registrations: &[Option<Epoch>],
        known: impl Fn(Epoch) -> bool,
    ) {
        if let Some(row) = self.state.weights.get_mut(uid.index()) {
            entries.clone_into(row);
            row.retain(|(target, _)| {
                registrations.get(usize::from(*target)).is_some_and(|at| at.is_some_and(&known))
            });
        }

        if let Some(signer) = self.state.participant_mut(uid) {
            signer.last_update = epoch;
            if epoch > signer.seed_epoch {
                signer.seed = preimage;
                signer.seed_epoch = epoch;
            }
        }
    }
}

//! Revision proposals and approvals, and their resolution at the end of an epoch.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use ganglion_types::{Change, Coldkey, Epoch, TaskParams};

use super::super::receipt::Failure;
use super::super::revision::{OWNER_REVISIONS_MAX, REVISION_EPOCHS, REVISIONS_MAX, Revision};
use super::super::state::State;
use super::Execution;

impl Execution {
    pub(super) fn propose(
        &mut self,
        by: &Coldkey,
        effective: Epoch,
        changes: &[Change],
        task_params: Option<&TaskParams>,
    ) -> Result<(), Failure> {
        if task_params.is_none() && self.state.revised(changes).is_none() {
            return Err(Failure::Rules);
        }
        let owner = self.state.manifest.owner == Some(*by);
        let limit = if owner { OWNER_REVISIONS_MAX } else { 1 };
        let waiting = self.state.revisions.values().filter(|one| one.proposer == *by).count();
        if waiting >= limit {
            return Err(Failure::OwnRevisions { max: limit });
        }
        let revision = Revision {
            proposer: *by,
            changes: changes.to_vec(),
            effective,
            proposed_at: self.epoch,
            approvals: BTreeSet::from([*by]),
            approved_at: None,
            task_params: task_params.cloned(),
        };
        self.evict_weakest_revision(&revision)?;
        let number = self.state.chain.next_revision;
        self.state.revisions.insert(number, revision);
        self.state.chain.next_revision = number.saturating_add(1);
        Ok(())
    }

    /// If the maximum number of revisions are pending, evicts the unapproved one with the least
    /// support (the newest in a tie). Fails unless `proposed` has more support than that one.
    fn evict_weakest_revision(&mut self, proposed: &Revision) -> Result<(), Failure> {
        if self.state.revisions.len() < REVISIONS_MAX {
            return Ok(());
        }
        let open = self.state.revisions.iter().filter(|(_, one)| one.approved_at.is_none());
        let weakest = open.map(|(number, one)| (self.state.support(one), Reverse(*number))).min();
        match weakest {
            Some((support, Reverse(number))) if support < self.state.support(proposed) => {
                self.state.revisions.remove(&number);
                Ok(())
            }
            _ => Err(Failure::Revisions { max: REVISIONS_MAX }),
        }
    }

    pub(super) fn approve(&mut self, by: &Coldkey, number: u64) -> Result<(), Failure> {
        let unknown = Failure::NoRevision { number };
        let revision = self.state.revisions.get_mut(&number).ok_or(unknown)?;
        if revision.approved_at.is_some() || !revision.approvals.insert(*by) {
            return Err(Failure::Approved { number });
        }
        Ok(())
    }

    /// Runs at the end of an epoch: approves revisions with enough support, removes lapsed ones,
    /// and applies those that take effect in the next epoch.
    pub(super) fn revise(&mut self) {
        let absence = |state: &State| state.hyperparameters().extensions.committee.absence_epochs;
        let period = absence(&self.state);
        let (epoch, voters) = (self.epoch, self.state.eligible_voters());
        for number in self.state.revisions.keys().copied().collect::<Vec<_>>() {
            let Some(mut revision) = self.state.revisions.remove(&number) else { continue };
            if revision.approved_at.is_none() {
                revision.approvals.retain(|coldkey| voters.contains(coldkey));
                if let Some(earliest) = self.state.earliest_effective(&revision, epoch) {
                    revision.effective = revision.effective.max(earliest);
                    revision.approved_at = Some(epoch);
                }
            }
            let lapses = revision.proposed_at.get().saturating_add(REVISION_EPOCHS);
            let due = revision.effective <= epoch.next();
            match (revision.approved_at, self.state.revised(&revision.changes)) {
                (Some(_), _) if due && revision.task_params.is_some() => {
                    self.state.task_params = revision.task_params;
                }
                // A due revision that would now break a manifest rule is dropped without effect.
                (Some(_), Some(parameters)) if due => self.state.adopt(parameters),
                (Some(_), None) if due => {}
                (None, _) if epoch.get() >= lapses => {}
                _ => drop(self.state.revisions.insert(number, revision)),
            }
        }
        if absence(&self.state) != period {
            self.state.restart_absence();
        }
    }
}

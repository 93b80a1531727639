//! Revision proposals and approvals, and their resolution at the end of an epoch.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use ganglion_types::extensions::Rules;
use ganglion_types::package::PackageId;
use ganglion_types::{Change, Coldkey, Epoch, Rao, TaskParams, Tracks, inject};

use super::super::receipt::{Failure, Refusal};
use super::super::revision::{REVISIONS_MAX, Revision};
use super::super::revocation::Upgrade;
use super::super::tracks::violations;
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
        if let max @ 1.. = self.state.blocking_revisions(by).len() {
            return Err(Failure::OwnRevisions { max });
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

    /// Proposes tracks, and perhaps task params with them. The committee decides either kind.
    pub(super) fn propose_tracks(
        &mut self,
        by: &Coldkey,
        effective: Epoch,
        tracks: &Tracks,
        task_params: Option<&TaskParams>,
    ) -> Result<(), Failure> {
        if !self.state.allows_tracks(tracks) {
            return Err(Failure::Rules);
        }
        let number = self.state.chain.next_revision;
        self.propose(by, effective, &[], task_params)?;
        self.state.tracks.proposed.insert(number, tracks.clone());
        Ok(())
    }

    /// If the maximum number of revisions are pending, evicts the unapproved one with the least
    /// support (the newest in a tie). Fails unless `proposed` has more support than that one.
    fn evict_weakest_revision(&mut self, proposed: &Revision) -> Result<(), Failure> {
        if self.state.revisions.len() < REVISIONS_MAX {
            return Ok(());
        }

        let open =
            self.state.revisions.iter().filter(|(_, revision)| revision.approved_at.is_none());
        let weakest =
            open.map(|(number, revision)| (self.revision_rank(revision), Reverse(*number))).min();

        match weakest {
            Some((lowest, Reverse(number))) if lowest < self.revision_rank(proposed) => {
                self.state.revisions.remove(&number);
                Ok(())
            }
            _ => Err(Failure::Revisions { max: REVISIONS_MAX }),
        }
    }

    fn revision_rank(&self, revision: &Revision) -> (bool, Rao) {
        // An owner without stake could otherwise be kept out by members with next to none.
        let is_owners = self.state.manifest.owner == Some(revision.proposer);
        (is_owners && self.state.rules() >= Rules::V3, self.state.support(revision))
    }

    pub(super) fn approve(&mut self, by: &Coldkey, number: u64) -> Result<(), Failure> {
        let unknown = Failure::NoRevision { number };
        let revision = self.state.revisions.get_mut(&number).ok_or(unknown)?;
        if revision.approved_at.is_some() || !revision.approvals.insert(*by) {
            return Err(Failure::Approved { number });
        }
        Ok(())
    }

    pub(super) fn withdraw(&mut self, by: &Coldkey, number: u64) -> Result<(), Failure> {
        let revision = self.state.revisions.get(&number).ok_or(Failure::NoRevision { number })?;
        if !self.state.may_withdraw(by, revision) {
            return Err(Failure::Extension(Refusal::NotProposer));
        }
        if self.state.is_final(number, revision) {
            return Err(Failure::Extension(Refusal::RevisionFinal));
        }
        self.state.revisions.remove(&number);
        Ok(())
    }

    /// Runs at the end of an epoch: counts the votes for and against revisions, removes lapsed
    /// ones, and applies those that take effect in the next epoch.
    pub(super) fn revise(&mut self) {
        let absence = self.state.hyperparameters().extensions.committee.absence_epochs;
        let voters = self.state.eligible_voters();

        // This comes first, so that an upgrade can be cancelled in its last pending epoch.
        self.state.count_revocations();
        self.resolve_revisions(&voters);
        if let Some(upgrade) = self.state.take_due_return() {
            self.return_from(upgrade);
        }

        self.state.prune_revocations(&voters);
        self.state.tracks.proposed.retain(|number, _| self.state.revisions.contains_key(number));
        if self.state.hyperparameters().extensions.committee.absence_epochs != absence {
            self.state.restart_absence();
        }
    }

    /// Puts back the params that an upgrade replaced.
    fn return_from(&mut self, upgrade: Upgrade) {
        let state = &mut self.state;
        let revoked = state.tracks().clone();
        let restored = revoked.with_params_of(&upgrade.former_tracks);
        let has_other_params = state.task_params.as_ref().is_some_and(|now| *now != upgrade.former);

        // A queued copy of the revoked params would overrule the rollback.
        state.revisions.retain(|number, revision| {
            let table = state.tracks.proposed.get(number).map(|table| &table.0[..]);
            let mut all = table.unwrap_or_default().iter().zip(&revoked.0).zip(&restored.0);
            let is_copy = (has_other_params && revision.task_params == state.task_params)
                || all.any(|((own, bad), good)| bad != good && own.params == bad.params);
            revision.approved_at.is_none() || !is_copy
        });

        if restored != revoked {
            state.adopt_tracks(restored);
        }
        if has_other_params {
            self.adopt_task_params(Some(upgrade.former));
        }
    }

    /// Approves, applies or drops each pending revision, in order of number.
    fn resolve_revisions(&mut self, voters: &BTreeSet<Coldkey>) {
        if self.state.revisions.is_empty() {
            return;
        }

        let epoch = self.epoch;
        // A voting period that is set below applies only from the next epoch.
        let pending = self.state.revisions.iter();
        let pending: Vec<_> =
            pending.map(|(id, revision)| (*id, self.state.lapses_at(revision))).collect();

        let mut due_tracks: Vec<(u64, Tracks)> = Vec::new();
        let former = self.state.task_params.clone();
        let tracks_wait = self.state.rules() >= Rules::V5;
        let mut upgrade = None;
        for (number, lapses) in pending {
            let Some(mut revision) = self.state.revisions.remove(&number) else { continue };
            self.decide(number, &mut revision, voters);

            // Other upgrades wait for a decided rollback. Otherwise an owner could overrule it.
            let has_tracks = self.state.tracks.proposed.contains_key(&number);
            if (revision.task_params.is_some() || (has_tracks && tracks_wait))
                && revision.approved_at.is_some()
                && let Some(returns_at) = self.state.returns_at()
            {
                revision.effective = revision.effective.max(returns_at.next());
            }

            let due = revision.effective <= epoch.next();
            match (revision.approved_at, self.state.revised(&revision.changes)) {
                (Some(_), _) if due && revision.task_params.is_some() => {
                    // Task params were tested with their tracks, so they are dropped with them.
                    let table = self.state.tracks.proposed.remove(&number);
                    if table.as_ref().is_none_or(|table| self.may_follow(&due_tracks, table)) {
                        due_tracks.extend(table.map(|table| (number, table)));
                        upgrade = Some(number);
                        self.adopt_task_params(revision.task_params);
                    }
                }
                (Some(_), _) if due && has_tracks => {
                    due_tracks.extend(self.state.tracks.proposed.remove_entry(&number));
                }
                // A due revision that would now break a manifest rule is dropped without effect.
                (Some(_), Some(parameters)) if due => self.state.adopt(parameters),
                (Some(_), None) if due => {}
                (None, _) if epoch >= lapses || self.state.is_abandoned(&revision) => {}
                _ => {
                    self.state.revisions.insert(number, revision);
                }
            }
        }

        // Tracks come last, so that they cannot invalidate parameters that are due with them.
        let former_tracks = (!due_tracks.is_empty()).then(|| self.state.tracks().clone());
        for (number, table) in due_tracks {
            let changes_params = table.with_params_of(self.state.tracks()) != table;
            if changes_params && self.state.rules() >= Rules::V5 && self.state.allows_tracks(&table)
            {
                upgrade = upgrade.max(Some(number));
            }
            self.state.adopt_tracks(table);
        }
        if let Some(number) = upgrade {
            self.state.record_upgrade(number, former, former_tracks.unwrap_or_default());
        }
    }

    /// Whether `table` will still be valid after the parameters that are due, and after `due`.
    fn may_follow(&self, due: &[(u64, Tracks)], table: &Tracks) -> bool {
        let parameters = self.state.parameters_to_come();
        let may_replace = |old: &Tracks, new: &Tracks| {
            new.follows(old) && violations(&self.state, &parameters, new).is_empty()
        };
        let last =
            due.iter().fold(
                self.state.tracks(),
                |last, (_, next)| {
                    if may_replace(last, next) { next } else { last }
                },
            );
        may_replace(last, table)
    }

    /// Approves a revision that has enough support, and starts its revision delay.
    fn decide(&self, number: u64, revision: &mut Revision, voters: &BTreeSet<Coldkey>) {
        if revision.approved_at.is_none() {
            revision.approvals.retain(|coldkey| voters.contains(coldkey));
            let Some(earliest) = self.state.earliest_effective(number, revision, self.epoch) else {
                return;
            };
            revision.effective = revision.effective.max(earliest);
            revision.approved_at = Some(self.epoch);
        }
    }

    /// Puts task params in force. Under `rules = 3`, a new package ends the approvals of pending
    /// task params that name another one, because completing those would undo the upgrade.
    fn adopt_task_params(&mut self, params: Option<TaskParams>) {
        let replaced = self.state.task_params.as_ref().and_then(PackageId::of);
        let package = params.as_ref().and_then(PackageId::of);
        self.state.task_params = params;

        if self.state.rules() < Rules::V3 || package == replaced {
            return;
        }
        inject!(Bug::StaleApprovalsKept, return);
        self.state.revisions.retain(|number, revision| {
            let Some(named) = revision.task_params.as_ref().map(PackageId::of) else { return true };
            if revision.approved_at.is_some() {
                // A later upgrade that is already approved still takes effect. So do tracks, which
                // an owner could otherwise overrule.
                if named == replaced {
                    revision.task_params = None;
                }
                return named != replaced || self.state.tracks.proposed.contains_key(number);
            }
            if named != package {
                revision.approvals.clear();
            }
            true
        });
    }
}

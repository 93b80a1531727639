//! Cancelling a decided revision, and rolling back an upgrade (`docs/spec/operations.md`,
//! "Revoking a revision").
//!
//! One vote serves both, so votes that are cast just before an upgrade still count after it.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::extensions::Rules;
use ganglion_types::{Coldkey, Epoch, TaskParams, Tracks, inject};

use super::receipt::Refusal;
use super::revision::voting_keys;
use super::stake::sum;
use super::state::{Participant, State};

/// The epochs from the cut that decides a rollback to its first epoch, in which nodes load the
/// former programs.
pub const RETURN_DELAY: u64 = 3;

/// The last change of the task params or, under `rules = 5`, of a track's params, for as long as it
/// can be undone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upgrade {
    /// The number of its revision.
    pub revision: u64,
    /// The first epoch of the params in force.
    pub since: Epoch,
    /// The last epoch whose cut can decide a rollback.
    pub until: Epoch,
    /// The params of the epoch before `since`; empty in a subnet without any.
    pub former: TaskParams,
    /// The tracks of that epoch if the params of one have changed, or else none.
    pub former_tracks: Tracks,
    /// The epoch from which `former` applies again, once a rollback is decided.
    pub returns_at: Option<Epoch>,
}

/// The state that revoking needs. It is empty before `rules = 4`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Revocations {
    pub(super) upgrade: Option<Upgrade>,
    /// The keys that vote to revoke a revision, by its number.
    pub(super) votes: BTreeMap<u64, BTreeSet<Coldkey>>,
}

impl State {
    /// The upgrade from which the subnet can still return, or is about to.
    #[must_use]
    pub const fn last_upgrade(&self) -> Option<&Upgrade> {
        self.revocations.upgrade.as_ref()
    }

    /// Whether the next cut can revoke a revision.
    #[must_use]
    pub fn is_revocable(&self, number: u64) -> bool {
        let epoch = self.next_epoch();
        let Some(revision) = self.revisions.get(&number) else {
            return self.last_upgrade().is_some_and(|upgrade| {
                upgrade.revision == number && upgrade.returns_at.is_none() && epoch <= upgrade.until
            });
        };

        // Validators already write weights for the next epoch's parameters, so those must stay.
        let is_code_only = revision.task_params.is_some() && self.proposed_tracks(number).is_none();
        let is_relied_on = !is_code_only && revision.effective <= epoch.next();
        self.rules() >= Rules::V4 && revision.approved_at.is_some() && !is_relied_on
    }

    /// The committee's members that vote to revoke a revision.
    pub fn revoking_members(&self, number: u64) -> impl Iterator<Item = &Participant> {
        let votes = self.revocations.votes.get(&number);
        let members = self.participants().map(|(_, member)| member);
        members.filter(move |member| {
            member.is_member()
                && voting_keys(self, member).any(|key| votes.is_some_and(|all| all.contains(&key)))
        })
    }

    /// Executes `revoke`. A repeated vote changes nothing.
    pub(super) fn revoke(&mut self, by: &Coldkey, number: u64) -> Result<(), Refusal> {
        if !self.is_revocable(number) {
            return Err(Refusal::NotRevocable);
        }
        self.revocations.votes.entry(number).or_default().insert(*by);
        Ok(())
    }

    /// Cancels the revisions that over 2/3 of the stake revokes, or decides to return from them.
    pub(super) fn count_revocations(&mut self) {
        let total = u128::from(self.committee_stake().get());
        for number in Vec::from_iter(self.revocations.votes.keys().copied()) {
            let support = sum(self.revoking_members(number).map(|member| member.stake));
            let support = u128::from(support.get());
            let is_revoked = support.saturating_mul(3) > total.saturating_mul(2);
            inject!(Bug::RevokedByThird, is_revoked = support.saturating_mul(3) > total);
            if !is_revoked || !self.is_revocable(number) {
                continue;
            }

            let returns_at = Epoch::new(self.next_epoch().get().saturating_add(RETURN_DELAY));
            if self.revisions.remove(&number).is_none()
                && let Some(upgrade) = &mut self.revocations.upgrade
            {
                upgrade.returns_at = Some(returns_at);
            }
        }
    }

    /// The epoch from which the former task params apply again, if a rollback is decided.
    pub(super) fn returns_at(&self) -> Option<Epoch> {
        self.last_upgrade()?.returns_at
    }

    /// Returns the upgrade to undo, if a rollback takes effect after the epoch being closed.
    /// Nothing is recorded in its place, so a rollback cannot be rolled back.
    pub(super) fn take_due_return(&mut self) -> Option<Upgrade> {
        let first = self.next_epoch().next();
        let due = self.revocations.upgrade.take_if(|upgrade| upgrade.returns_at == Some(first))?;
        inject!(
            Bug::ReturnToGenesis,
            return Some(Upgrade { former: self.manifest.task.params.clone()?, ..due })
        );
        Some(due)
    }

    /// Records that a revision replaces the task params `former`, and perhaps the tracks
    /// `former_tracks`, after the epoch being closed.
    pub(super) fn record_upgrade(
        &mut self,
        revision: u64,
        former: Option<TaskParams>,
        mut former_tracks: Tracks,
    ) {
        let table = self.tracks();
        if self.rules() < Rules::V5 || table.with_params_of(&former_tracks) == *table {
            former_tracks = Tracks::default();
        }
        // A revision that changes nothing must not use up the rollback of the one before it.
        // Nor may tracks that did not wait for it, in the epoch in which the rules rise to 5.
        if self.rules() < Rules::V4
            || self.returns_at().is_some()
            || (self.task_params == former && former_tracks.is_empty())
        {
            return;
        }

        let former = former.unwrap_or_default();
        let since = self.next_epoch().next();
        let until = Epoch::new(since.get().saturating_add(self.hyperparameters().revision_delay));
        self.revocations.upgrade =
            Some(Upgrade { revision, since, until, former, former_tracks, returns_at: None });
    }

    /// Removes an upgrade whose time is up, and the votes that can no longer count.
    pub(super) fn prune_revocations(&mut self, voters: &BTreeSet<Coldkey>) {
        let epoch = self.next_epoch();
        let Revocations { upgrade, votes } = &mut self.revocations;
        upgrade.take_if(|upgrade| upgrade.returns_at.is_none() && upgrade.until <= epoch);

        let open = upgrade.as_ref().filter(|upgrade| upgrade.returns_at.is_none());
        votes.retain(|number, keys| {
            keys.retain(|key| voters.contains(key));
            let is_open = open.is_some_and(|upgrade| upgrade.revision == *number);
            !keys.is_empty() && (is_open || self.revisions.contains_key(number))
        });
    }
}

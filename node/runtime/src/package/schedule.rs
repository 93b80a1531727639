//! Reads from the ledger which package is in force, and which ones are to follow.

use ganglion_consensus::ledger::State;
use ganglion_types::package::PackageId;

/// A pending revision that changes the package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Upgrade {
    pub(super) package: PackageId,
    pub(super) revision: u64,
    pub(super) from_epoch: u64,
    pub(super) is_decided: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Schedule {
    /// The current epoch, which is not certified yet.
    pub(super) epoch: u64,
    pub(super) epoch_ms: u64,
    pub(super) genesis: Option<PackageId>,
    pub(super) current: Option<PackageId>,
    /// The package to which the subnet can still return, with the revision that replaced it.
    pub(super) former: Option<(u64, PackageId)>,
    /// The approved revisions of the task params or tracks, by number, each with its package.
    pub(super) approved: Vec<(u64, PackageId)>,
    /// The approved upgrades in order of taking effect, followed by the proposed ones.
    pub(super) upgrades: Vec<Upgrade>,
}

impl Schedule {
    pub(super) fn of(state: &State) -> Self {
        let current = super::of(state);
        let revisions =
            state.revisions().iter().filter(|(_, revision)| revision.task_params.is_some());
        let mut pending = Vec::new();
        for (number, revision) in revisions {
            pending.push(Pending {
                is_proposal: revision.approved_at.is_none(),
                from_epoch: revision.effective.get(),
                revision: *number,
                package: revision.task_params.as_ref().and_then(PackageId::of),
            });
        }

        let approved = pending.iter().filter(|entry| !entry.is_proposal);
        let mut approved: Vec<_> =
            approved.filter_map(|entry| Some((entry.revision, entry.package?))).collect();
        for (number, revision) in state.revisions() {
            let keeps_code = revision.approved_at.is_some() && revision.task_params.is_none();
            if keeps_code && state.proposed_tracks(*number).is_some() {
                approved.extend(current.map(|package| (*number, package)));
            }
        }

        // A decided rollback is an upgrade to the former package.
        let last = state.last_upgrade();
        pending.extend(last.and_then(|last| {
            Some(Pending {
                is_proposal: false,
                from_epoch: last.returns_at?.get(),
                revision: last.revision,
                package: PackageId::of(&last.former),
            })
        }));
        Self {
            epoch: state.next_epoch().get(),
            epoch_ms: state.timing().epoch_ms,
            genesis: state.manifest().task.params.as_ref().and_then(PackageId::of),
            current,
            former: last.and_then(|last| Some((last.revision, PackageId::of(&last.former)?))),
            approved,
            upgrades: upgrades(current, pending),
        }
    }

    pub(super) fn former(&self) -> Option<PackageId> {
        self.former.map(|(_, package)| package)
    }

    /// Returns the next approved upgrade.
    pub(super) fn upcoming(&self) -> Option<&Upgrade> {
        self.upgrades.first().filter(|upgrade| upgrade.is_decided)
    }

    /// Returns the current package and the packages of approved upgrades.
    pub(super) fn decided(&self) -> impl Iterator<Item = PackageId> {
        let decided = self.upgrades.iter().filter(|upgrade| upgrade.is_decided);
        self.current.into_iter().chain(decided.map(|upgrade| upgrade.package))
    }

    /// Returns the current and the former package, and those of all approved or proposed upgrades.
    pub(super) fn all(&self) -> impl Iterator<Item = PackageId> {
        let pending = self.upgrades.iter().map(|upgrade| upgrade.package);
        self.current.into_iter().chain(self.former()).chain(pending)
    }
}

/// A pending revision of the task params. The field order defines the sort order: approved
/// revisions first, then by epoch and revision number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Pending {
    is_proposal: bool,
    from_epoch: u64,
    revision: u64,
    package: Option<PackageId>,
}

fn upgrades(current: Option<PackageId>, mut pending: Vec<Pending>) -> Vec<Upgrade> {
    pending.sort();
    let mut in_force = current;
    let mut upgrades = Vec::new();
    for (at, entry) in pending.iter().enumerate() {
        let Pending { is_proposal, from_epoch, revision, package } = *entry;
        // If several revisions take effect in the same epoch, the ledger keeps only the newest.
        let next = pending.get(at + 1).filter(|next| !next.is_proposal);
        if package == in_force || next.is_some_and(|next| next.from_epoch == from_epoch) {
            continue;
        }

        let is_decided = !is_proposal;
        if let Some(package) = package {
            upgrades.push(Upgrade { package, revision, from_epoch, is_decided });
        }
        if is_decided {
            in_force = package;
        }
    }
    upgrades
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::package::policy::tests::id;

    #[test]
    fn only_revisions_that_will_change_the_package_are_upgrades() {
        let pending = |revision, from_epoch, package, is_proposal| Pending {
            is_proposal,
            from_epoch,
            revision,
            package: Some(id(package)),
        };
        let all = vec![
            pending(1, 30, 5, true),
            pending(2, 10, 1, false),
            pending(3, 20, 2, false),
            pending(4, 20, 3, false),
            pending(5, 25, 3, false),
            pending(6, 40, 1, false),
        ];
        let found = upgrades(Some(id(1)), all);
        let found: Vec<_> =
            found.iter().map(|upgrade| (upgrade.revision, upgrade.is_decided)).collect();
        assert_eq!(found, [(4, true), (6, true), (1, false)]);
    }
}

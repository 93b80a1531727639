//! Upgrades in `ganglion subnet revise`, `revisions` and `approve`.
//!
//! A revision replaces all task params, and the package is one of them. So a revision that is meant to
//! change something else could undo an upgrade.

use ganglion_api::types::{InForce, RevisionRow, Revisions};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_types::TaskParams;
use ganglion_types::package::{PARAM, PackageId};

use super::consequences;
use super::task_params::{difference, from_json};
use super::voter::Voter;
use crate::cli::output;
use crate::cli::steps::project::joined::Joined;
use crate::cli::steps::subnet::{heats, payout, registry};

/// Copies the current package into params proposed without `--package`.
///
/// # Errors
/// Fails if the params set the package entry directly, or would undo a decided upgrade.
pub(super) fn keep_package(
    current: &TaskParams,
    proposed: &mut TaskParams,
    waiting: &Revisions,
) -> Result<(), Failure> {
    let entry = current.0.get(PARAM);
    if proposed.0.get(PARAM).is_some_and(|own| Some(own) != entry) {
        let message = format!("cannot set {PARAM} by hand: no node would have that package");
        return Err(Failure::input(Code::UPGRADE_CONFLICT, message)
            .with_hint("Remove that entry, and name the project with --package DIR."));
    }
    proposed.0.extend(entry.map(|entry| (PARAM.to_owned(), entry.clone())));

    let package = PackageId::of(current);
    if let Some(upgrade) =
        with_other_package(waiting, package).find(|revision| revision.decided_at.is_some())
    {
        let id = upgrade.id;
        let epoch = upgrade.effective;
        let message = format!(
            "revision {id} upgrades the package in epoch {epoch}, and this revision would bring \
             the old package back"
        );
        return Err(Failure::check(Code::UPGRADE_CONFLICT, message).with_hint(format!(
            "Wait for epoch {epoch}, or add --package DIR with the files of that upgrade."
        )));
    }
    if let Some(upgrade) = with_other_package(waiting, package).next() {
        output::note(&format!(
            "Warning: revision {} proposes an upgrade. If this revision takes effect after it, the \
             old package comes back.",
            upgrade.id
        ));
    }
    Ok(())
}

/// Formats a change of task params as a heading and a diff.
pub(crate) fn describe(from: &TaskParams, to: &TaskParams) -> String {
    let changes = difference(from, to, "    ");
    match (PackageId::of(from), PackageId::of(to)) {
        (old, Some(new)) if old != Some(new) => format!(
            "upgrade of the package\n{changes}  read it    ganglion package download {:.12}\n",
            new.digest.to_hex()
        ),
        (Some(_), None) => format!("task params, and removal of the package\n{changes}"),
        _ => format!("task params\n{changes}"),
    }
}

/// Warns of a revision's consequences, and returns the parameters in force.
pub(crate) fn warn_voter(voter: &Voter<'_>, id: u64) -> Result<InForce, Failure> {
    let revision = voter.report.revisions.iter().find(|row| row.id == id);
    let now = voter.sender.client.parameters()?;
    let changes = revision.map_or_default(consequences::changes_of);
    consequences::check_validators(&now, &changes)?;
    consequences::check_test_data(&voter.sender.client, &now, &changes)?;
    consequences::warn_of_privacy(&now, &changes);
    consequences::warn_of_heats(&now, &changes);
    consequences::warn_of_gpu(&now, &changes);
    let node = Joined::competition(voter.sender.global, &voter.sender.args.api);
    node.map_or(Ok(()), |node| heats::require_room(&node, &changes))?;
    payout::warn_of_leader_rule(&now, &changes);
    registry::warn_of_revision(&voter.report, &changes);
    consequences::note_durations(&now, &changes);
    Ok(now)
}

/// Prints a revision's effects on periods and task params before the voter approves it.
pub(crate) fn show_to_voter(voter: &Voter<'_>, id: u64) -> Result<(), Failure> {
    let waiting = &voter.report;
    let revision = waiting.revisions.iter().find(|row| row.id == id);
    let now = warn_voter(voter, id)?;
    let Some(proposed) = revision.and_then(|row| row.task_params.as_ref()) else { return Ok(()) };
    let current = now.task_params.unwrap_or_default();
    let current = from_json(&current)?;
    let proposed = from_json(proposed)?;
    output::note(format!("Revision {id}: {}", describe(&current, &proposed)).trim_end());

    if let Some(revision) = revision
        && may_undo_upgrade(&current, &proposed)
    {
        output::note(&format!(
            "Warning: revision {id} changes the package as well as other params. If the subnet was \
             upgraded after this was proposed in epoch {}, it may bring the old package back.",
            revision.proposed_at
        ));
    }

    let package = PackageId::of(&proposed);
    if package.is_some() && package != PackageId::of(&current) {
        output::note(&format!(
            "Note: this vote does not let your node run the code. `ganglion review --allow {id}` does."
        ));
    }
    if let Some(other) = with_other_package(waiting, package).find(|row| row.decided_at.is_some()) {
        output::note(&format!(
            "Warning: revision {} is decided and names another package. Whichever takes effect \
             later replaces the other's.",
            other.id
        ));
    }
    Ok(())
}

/// Returns whether a proposal changes both the package and other params, as one made before the
/// last upgrade would. The ledger stores no earlier packages, so this cannot be distinguished from
/// a deliberate change of both.
fn may_undo_upgrade(current: &TaskParams, proposed: &TaskParams) -> bool {
    let mut names = current.0.keys().chain(proposed.0.keys());
    let differs = |name: &str| current.0.get(name) != proposed.0.get(name);
    PackageId::of(current) != PackageId::of(proposed)
        && names.any(|name| name != PARAM && differs(name))
}

/// Returns the pending revisions that name another package than `package`.
fn with_other_package(
    waiting: &Revisions,
    package: Option<PackageId>,
) -> impl Iterator<Item = &RevisionRow> {
    waiting
        .revisions
        .iter()
        .filter(move |revision| package_of(revision).is_some_and(|own| own != package))
}

/// Returns the package in a revision's task params. The outer `None` means that it does not replace
/// them.
fn package_of(revision: &RevisionRow) -> Option<Option<PackageId>> {
    Some(PackageId::of(&from_json(revision.task_params.as_ref()?).ok()?))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn params(digit: &str) -> Value {
        json!({PARAM: {"digest": digit.repeat(64), "size": 1024}})
    }

    fn waiting(pending: Option<(&str, Option<u64>)>) -> Revisions {
        let row = |(digit, decided_at): (&str, Option<u64>)| {
            json!({
                "id": 4, "proposer": "", "changes": [], "class": "owner", "effective": 90,
                "proposed_at": 1, "lapses_at": 99, "decided_at": decided_at, "approvals": [],
                "support_rao": "0", "task_params": params(digit),
            })
        };
        let all = json!({
            "epoch": 1, "owner": null, "owner_delay": 2, "revision_delay": 9, "needed_rao": "1",
            "committee_rao": "1", "approvers": [], "revisions": Vec::from_iter(pending.map(row)),
        });
        serde_json::from_value(all).unwrap()
    }

    #[test]
    fn other_params_keep_the_package_and_cannot_undo_a_decided_upgrade() {
        let current = from_json(&params("a")).unwrap();
        let kept = |proposed: Value, pending| {
            let mut proposed = from_json(&proposed).unwrap();
            keep_package(&current, &mut proposed, &waiting(pending))
                .map(|()| PackageId::of(&proposed))
                .map_err(|failure| failure.render())
        };
        for harmless in [None, Some(("a", Some(2))), Some(("b", None))] {
            assert_eq!(kept(json!({"noise": 1}), harmless), Ok(PackageId::of(&current)));
        }
        assert!(kept(json!({}), Some(("b", Some(2)))).unwrap_err().contains("old package back"));
        assert!(kept(params("c"), None).unwrap_err().contains("by hand"));
    }

    #[test]
    fn flags_proposal_that_predates_an_upgrade() {
        let mut stale = params("a");
        stale["top"] = 300.into();
        let [old, new, stale] =
            [params("a"), params("b"), stale].map(|json| from_json(&json).unwrap());
        assert!(may_undo_upgrade(&new, &stale));
        assert!(!may_undo_upgrade(&old, &stale) && !may_undo_upgrade(&old, &new));
    }

    #[test]
    fn describes_package_change_as_upgrade() {
        let [old, new] = ["a", "b"].map(|digit| from_json(&params(digit)).unwrap());
        let text = describe(&old, &new);
        assert!(
            text.starts_with("upgrade of") && text.ends_with("download bbbbbbbbbbbb\n"),
            "{text}"
        );
        assert!(describe(&old, &old).starts_with("task params\n"));
    }
}

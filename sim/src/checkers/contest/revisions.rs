//! Checker: a revision needs over 2/3 of the committee's stake. Only without the leader rule does the owner
//! decide the task params, and so the package, alone (`docs/spec/competitions.md`, section 1).

use ganglion_types::proto;

use super::step::Step;
use super::{Check, require};

/// Returns the revisions that were approved in this epoch.
pub(super) fn approved(step: &Step) -> impl Iterator<Item = &proto::RevisionRow> {
    step.after.revisions.iter().filter(|revision| revision.approved_at == step.epoch)
}

/// Returns whether the subnet owner proposed a revision. In simulations, only the owner's coldkey
/// proposes without having a participant.
pub(super) fn is_of_owner(step: &Step, revision: &proto::RevisionRow) -> bool {
    step.before.participants.values().all(|row| row.coldkey != revision.proposer)
}

pub(super) fn check(step: &Step) -> Check {
    let view = &step.after;
    let total: u64 = view.participants.keys().map(|uid| view.stake(*uid)).sum();
    let has_leader_rule = step.before.payout().leader && view.payout().leader;
    approved(step).try_for_each(|revision| {
        let approving =
            view.participants.iter().filter(|(_, row)| revision.approvals.contains(&row.coldkey));
        let support: u64 = approving.map(|(uid, _)| view.stake(*uid)).sum();
        let is_alone =
            is_of_owner(step, revision) && revision.task_params.is_some() && !has_leader_rule;
        require(is_alone || support * 3 > total * 2, || {
            format!("a revision is approved by {support} of {total} rao of stake")
        })
    })
}

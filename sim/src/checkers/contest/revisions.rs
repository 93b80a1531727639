//! Checker: a revision needs over 2/3 of the committee's stake. Only without the leader rule does the owner
//! decide the task params, and so the package, alone (`docs/spec/competitions.md`, section 1).

use ganglion_types::proto::{self, extension_op::Op};

use super::step::{Step, extension};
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

/// Checks that over 2/3 of the stake had voted for a rollback that was decided in this epoch.
fn check_return(step: &Step, total: u64) -> Check {
    let Some((before, after)) = step.before.upgrade.as_ref().zip(step.after.upgrade.as_ref())
    else {
        return Ok(());
    };
    if before.returns_at > 0 || after.returns_at == 0 {
        return Ok(());
    }

    let earlier = step.before.revocations.get(&after.revision).into_iter();
    let mut voters: Vec<&Vec<u8>> = earlier.flat_map(|row| &row.voters).collect();
    let is_vote = |op: &&proto::RegistryOp| matches!(extension(op), Some(Op::Revoke(vote)) if vote.revision == after.revision);
    voters.extend(step.signed.iter().filter(is_vote).map(|op| &op.signer));

    let members = step.after.participants.iter().filter(|(_, row)| voters.contains(&&row.coldkey));
    let support: u64 = members.map(|(uid, _)| step.after.stake(*uid)).sum();
    require(support * 3 > total * 2 && step.epoch <= before.until, || {
        format!("{support} of {total} rao of stake decide a rollback from {before:?}")
    })
}

pub(super) fn check(step: &Step) -> Check {
    let view = &step.after;
    let total: u64 = view.participants.keys().map(|uid| view.stake(*uid)).sum();
    check_return(step, total)?;

    let has_leader_rule = step.before.payout().leader && view.payout().leader;
    approved(step).try_for_each(|revision| {
        let approving =
            view.participants.iter().filter(|(_, row)| revision.approvals.contains(&row.coldkey));
        let support: u64 = approving.map(|(uid, _)| view.stake(*uid)).sum();
        let has_tracks = view.layout.proposals.iter().any(|it| it.revision == *revision);
        let is_code = revision.task_params.is_some() && !has_tracks;
        let is_alone = is_of_owner(step, revision) && is_code && !has_leader_rule;
        require(is_alone || support * 3 > total * 2, || {
            format!("a revision is approved by {support} of {total} rao of stake")
        })
    })
}

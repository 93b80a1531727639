//! Sends a proposal or an approval, and reports its effect.

use ganglion_api::types::{RevisionRow, Revisions};
use ganglion_base::exit::Failure;
use ganglion_types::Operation;

use super::consequences::RULES;
use super::revisions::support;
use super::voter::Voter;
use crate::cli::common::clock::EpochClock;
use crate::cli::steps::project::fork_trial::require_forks;
use crate::cli::steps::signing::summary::{Detail, Summary};

/// Signs a proposal, and reports what has become of it.
pub(crate) fn send_proposal(voter: &Voter<'_>, operation: Operation) -> Result<(), Failure> {
    let before = &voter.report;
    let signer = voter.signer.address();
    voter.send(operation, |sender| {
        let after = sender.client.revisions()?;
        // Find our revision: the newest one by this signer that did not exist before.
        let known = |id: u64| before.revisions.iter().any(|revision| revision.id == id);
        let mine = |revision: &&RevisionRow| revision.proposer == signer && !known(revision.id);
        Ok(revision_summary(
            after.revisions.iter().rfind(mine),
            &after,
            EpochClock::now(&sender.client)?,
        ))
    })
}

pub(crate) fn send_approval(voter: &Voter<'_>, id: u64) -> Result<(), Failure> {
    let rows = voter.report.revisions.iter().filter(|revision| revision.id == id);
    let changes = rows.flat_map(|revision| &revision.changes);
    for rules in changes.filter(|it| it.number == RULES.number).filter_map(|it| it.to.parse().ok())
    {
        require_forks(voter.sender.global, &voter.sender.args.api, rules)?;
    }

    voter.send(Operation::Approve { revision: id }, |sender| {
        let after = sender.client.revisions()?;
        Ok(revision_summary(
            after.revisions.iter().find(|revision| revision.id == id),
            &after,
            EpochClock::now(&sender.client)?,
        ))
    })
}

/// Describes whether a revision is pending or decided.
fn revision_summary(
    revision: Option<&RevisionRow>,
    report: &Revisions,
    clock: EpochClock,
) -> Summary {
    let Some(revision) = revision else {
        return Summary::new(
            "The revision is no longer pending: `ganglion subnet parameters` shows what is in force.",
            Detail::Revision(None),
        );
    };

    let flag = if report.hotkey_voters.is_empty() { "--coldkey" } else { "--hotkey" };
    let text = match revision.decided_at {
        Some(_) => {
            let id = revision.id;
            let epoch = revision.effective;
            let last = clock.end_of(epoch.saturating_sub(1));
            format!(
                "Revision {id} is decided and takes effect in epoch {epoch}. The revision delay \
                 ends with {last}."
            )
        }
        None => format!(
            "Revision {} is pending: it {}. Others can approve it with \
             `ganglion review` or `ganglion subnet approve {} {flag} NAME`, until the end of {}.",
            revision.id,
            support(revision.support_rao, report),
            revision.id,
            clock.end_of(revision.lapses_at)
        ),
    };
    Summary::new(text, Detail::Revision(Some(Box::new(revision.clone()))))
}

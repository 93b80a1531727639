//! Makes a repeated command safe: it follows the operation of an earlier run that ended without
//! knowing the outcome, and signs a new one only if that had no effect.

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_types::Operation;

use super::journal::Journal;
use super::tracker::{Resolution, Tracker};
use crate::{Signer, Wallet};

/// After this long, an identical command may be a new scheduled payment rather than a retry.
const RETRY_MS_MAX: u64 = 60 * 60 * 1_000;

impl<'a> Wallet<'a> {
    /// Follows a matching operation of an interrupted run. Returns `None` if a new one should be
    /// signed.
    pub fn resume(
        &self,
        journal: &'a Journal,
        signer: &Signer,
        draft: &Operation,
    ) -> Result<Option<(Tracker<'a>, Resolution)>, Failure> {
        let adopted = journal.adopt(|earlier| {
            is_same_request(&earlier.op.operation, draft)
                && self.nonce.is_none_or(|nonce| nonce == earlier.op.nonce)
        })?;
        let Some((signed, entry)) = adopted else { return Ok(None) };

        let id = signed.id();
        self.console.note(&format!(
            "An earlier run of this command ended without learning the outcome of operation {id}; \
             following that operation."
        ));
        let mut tracker = self.tracker(journal, signed, Some(entry));
        let resolution = self.follow(&mut tracker)?;

        let is_past = matches!(&resolution, Resolution::Decided(decision) if decision.epoch < self.status.closing);
        // If later operations may have overwritten this setting, sign it again.
        let is_outdated =
            is_past && !moves_funds(draft) && signer.nonces.due > tracker.signed.op.nonce + 1;
        if is_outdated || tracker.failure(&resolution).is_some() {
            self.console.note("That operation does not stand; signing a new one.");
            tracker.discard();
            return Ok(None);
        }

        let age_ms = units::now_ms().saturating_sub(tracker.signed.signed_at_ms);
        if is_past && moves_funds(draft) && age_ms > RETRY_MS_MAX {
            let when = units::show_time(tracker.signed.signed_at_ms);
            tracker.discard();
            let message =
                format!("nothing was sent: the equal operation {id} of {when} took effect");
            return Err(Failure::check(Code::ALREADY_DONE, message));
        }
        Ok(Some((tracker, resolution)))
    }
}

/// Returns whether `earlier` came from the same command as `draft`. Operations with a consent or
/// seed tail never match their drafts, but are harmless to repeat.
fn is_same_request(earlier: &Operation, draft: &Operation) -> bool {
    match (earlier.inner(), draft.inner()) {
        // Ignore `effective`, whose default depends on when the command runs.
        (Operation::Revise { changes: first, .. }, Operation::Revise { changes: other, .. }) => {
            first == other
        }
        (
            Operation::ReviseTaskParams { params: first, .. },
            Operation::ReviseTaskParams { params: other, .. },
        ) => first == other,
        (
            Operation::ReviseTracks { tracks: first, .. },
            Operation::ReviseTracks { tracks: other, .. },
        ) => first == other,
        (
            Operation::ReviseTask { params, tracks, .. },
            Operation::ReviseTask { params: other, tracks: table, .. },
        ) => params == other && tracks == table,
        // The draft has no proof of work yet.
        (
            Operation::Submit { commitment: first, .. },
            Operation::Submit { commitment: other, .. },
        ) => first == other,
        _ => earlier == draft,
    }
}

const fn moves_funds(operation: &Operation) -> bool {
    matches!(
        operation,
        Operation::Transfer { .. }
            | Operation::Stake { .. }
            | Operation::Unstake { .. }
            | Operation::Delegate { .. }
            | Operation::Undelegate { .. }
    )
}

//! Admissibility of evidence.

use ganglion_types::{Epoch, Evidence, Uid};

use super::super::commits::CommitKey;
use super::super::state::State;
use super::Inadmissible;

pub(super) fn admit_evidence(state: &State, evidence: &Evidence) -> Result<(), Inadmissible> {
    if evidence.slashes() {
        return admit_slashing(state, evidence);
    }
    let hotkey = *evidence.offender();
    let epoch = evidence.epoch();
    match forfeiture(state, evidence) {
        Some(forfeited) if forfeited.commit.is_some() || forfeited.row => Ok(()),
        _ => Err(Inadmissible::NothingToLose { hotkey, epoch }),
    }
}

fn admit_slashing(state: &State, evidence: &Evidence) -> Result<(), Inadmissible> {
    let epoch = evidence.epoch();
    let closing = state.next_epoch();
    let unbonding = state.hyperparameters().unbonding_epochs;
    if epoch > closing || epoch.get().saturating_add(unbonding) < closing.get() {
        return Err(Inadmissible::EvidenceEpoch { epoch, closing, unbonding });
    }

    let hotkey = *evidence.offender();
    if state.was_slashed(&hotkey) {
        return Err(Inadmissible::AlreadySlashed { hotkey });
    }
    if state.has_at_stake(&hotkey, epoch) && state.is_liable_for(&hotkey, epoch) {
        Ok(())
    } else {
        Err(Inadmissible::NotSlashable { hotkey })
    }
}

/// The stored data that a validator forfeits for equivocating on weights in one epoch.
pub(in crate::ledger) struct Forfeiture {
    pub(in crate::ledger) uid: Uid,
    /// The validator's open commit from the epoch of the offence, if any.
    pub(in crate::ledger) commit: Option<CommitKey>,
    /// Whether the validator's stored weight vector is from the epoch of the offence.
    pub(in crate::ledger) row: bool,
}

/// Finds the data forfeited by evidence about weights; `None` if no uid is liable for the offender.
pub(in crate::ledger) fn forfeiture(state: &State, evidence: &Evidence) -> Option<Forfeiture> {
    let offender = evidence.offender();
    let epoch: Epoch = evidence.epoch();
    let uid = state.uid_behind(offender)?;
    if !state.is_liable_for(offender, epoch) {
        return None;
    }

    let mechid = u16::try_from(evidence.round()).ok()?;
    let key = CommitKey { uid, mechid, epoch };
    let updated =
        state.participant(uid).is_some_and(|participant| participant.last_update == epoch);
    Some(Forfeiture {
        uid,
        commit: state.commit(&key).map(|_| key),
        row: updated && !state.weights(uid).is_empty(),
    })
}

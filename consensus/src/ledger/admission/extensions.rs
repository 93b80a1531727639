//! Admissibility of the operations of the optional rules.

use ganglion_types::extensions::Rules;
use ganglion_types::link::{LINK_EPOCHS, LinkOp};
use ganglion_types::op::PowChallenge;
use ganglion_types::{Digest, Epoch, Hotkey, RegistryOp, Tracks};

use super::super::receipt::Refusal;
use super::super::seats::HEARTBEAT_EPOCHS;
use super::super::state::State;
use super::Inadmissible;

pub(super) fn admit_link(
    state: &State,
    op: &RegistryOp,
    link: &LinkOp,
) -> Result<(), Inadmissible> {
    admit_without_nonce(state, op, LINK_EPOCHS)?;
    state.check_link(&Hotkey::new(op.signer), link).map_err(Inadmissible::Extension)
}

pub(super) fn admit_heartbeat(state: &State, op: &RegistryOp) -> Result<(), Inadmissible> {
    admit_without_nonce(state, op, HEARTBEAT_EPOCHS)?;
    let due = state.uid_of(&Hotkey::new(op.signer)).and_then(|uid| state.heartbeat_due(uid));
    require(due.is_some_and(|due| due <= state.next_epoch()), Refusal::NoHeartbeat)
}

/// Checks an operation that uses no nonce. To limit replays, it must expire at most `epochs` after
/// the epoch being closed.
fn admit_without_nonce(state: &State, op: &RegistryOp, epochs: u64) -> Result<(), Inadmissible> {
    if op.nonce != 0 {
        return Err(Inadmissible::RegistrationNonce);
    }
    let latest = Epoch::new(state.next_epoch().get().saturating_add(epochs));
    if op.valid_until > latest {
        return Err(Inadmissible::TooFarAhead { valid_until: op.valid_until, latest });
    }
    Ok(())
}

pub(super) const fn require(is_met: bool, refusal: Refusal) -> Result<(), Inadmissible> {
    if is_met { Ok(()) } else { Err(Inadmissible::Extension(refusal)) }
}

pub(super) fn admit_tracks(
    state: &State,
    effective: Epoch,
    tracks: &Tracks,
) -> Result<(), Inadmissible> {
    require(state.rules() >= Rules::V4, Refusal::TracksNeedRules)?;
    // The releases before rules 6 cannot decode that field, and would stop at a cut with it.
    require(state.rules() >= Rules::V6 || !tracks.has_test_sizes(), Refusal::OldRules)?;
    super::operations::admit_effective(state, effective)
}

pub(super) fn admit_task(
    state: &State,
    effective: Epoch,
    tracks: &Tracks,
) -> Result<(), Inadmissible> {
    require(state.rules() >= Rules::V5, Refusal::OldRules)?;
    if state.task_params().is_none() {
        return Err(Inadmissible::NoTaskParams);
    }
    admit_tracks(state, effective, tracks)
}

pub(super) fn admit_revoke(state: &State) -> Result<(), Inadmissible> {
    require(state.rules() >= Rules::V4, Refusal::RevokeNeedsRules)
}

pub(super) fn admit_submission(
    state: &State,
    op: &RegistryOp,
    commitment: Digest,
    size: u64,
    pow_nonce: u64,
) -> Result<(), Inadmissible> {
    let competition = state.hyperparameters().extensions.competition;
    let Some((competition, difficulty)) = competition.zip(state.submission_difficulty()) else {
        return Err(Inadmissible::Extension(Refusal::NoCompetition));
    };
    let max = competition.max_bytes;
    require(size <= max, Refusal::SubmissionSize { size, max })?;

    let hotkey = Hotkey::new(op.signer);
    let challenge =
        PowChallenge::for_submission(state.subnet(), &hotkey, op.nonce, &commitment, size);
    if !challenge.is_solved_by(pow_nonce, difficulty) {
        return Err(Inadmissible::LittleWork { difficulty });
    }
    Ok(())
}

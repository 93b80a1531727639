//! Admissibility of the operations of the optional rules.

use ganglion_types::internal::Rules;
use ganglion_types::link::{LINK_EPOCHS, LinkOp};
use ganglion_types::op::PowChallenge;
use ganglion_types::{Coldkey, Epoch, ExtensionOp, Hotkey, RegistryOp};

use super::super::receipt::ExtensionRefusal;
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
    require(due.is_some_and(|due| due <= state.next_epoch()), ExtensionRefusal::NoHeartbeat)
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

const fn require(is_met: bool, refusal: ExtensionRefusal) -> Result<(), Inadmissible> {
    if is_met { Ok(()) } else { Err(Inadmissible::Extension(refusal)) }
}

pub(super) fn admit_tracks(state: &State, effective: Epoch) -> Result<(), Inadmissible> {
    require(state.rules() >= Rules::V4, ExtensionRefusal::TracksNeedRules)?;
    super::operations::admit_effective(state, effective)
}

pub(super) fn admit_revoke(state: &State) -> Result<(), Inadmissible> {
    require(state.rules() >= Rules::V4, ExtensionRefusal::RevokeNeedsRules)
}

pub(super) fn admit_extension(
    state: &State,
    op: &RegistryOp,
    extension: &ExtensionOp,
) -> Result<(), Inadmissible> {
    let rules = state.hyperparameters().extensions;
    let refuse = |refusal| Err(Inadmissible::Extension(refusal));
    let coldkey = Coldkey::new(op.signer);
    let ExtensionOp::Submit { commitment, size, pow_nonce } = *extension else {
        return match extension {
            ExtensionOp::Admit { .. } | ExtensionOp::Revoke { .. }
                if !state.may_approve(&coldkey) =>
            {
                Err(Inadmissible::NoVoice { coldkey })
            }
            ExtensionOp::Admit { .. } => {
                require(rules.committee.approval, ExtensionRefusal::NoApproval)
            }
            ExtensionOp::Restake { .. } if state.follows() => {
                Err(Inadmissible::RegisteredElsewhere)
            }
            ExtensionOp::Restake { .. } => {
                require(rules.rewards.restaking, ExtensionRefusal::NoRestaking)
            }
            ExtensionOp::Withdraw { .. } => {
                require(state.rules() >= Rules::V2, ExtensionRefusal::OldRules)
            }
            ExtensionOp::Revoke { .. } => admit_revoke(state),
            ExtensionOp::SetTrack { .. } => require(state.has_tracks(), ExtensionRefusal::NoTrack),
            ExtensionOp::ReviseTracks { .. } if !state.may_propose(&coldkey) => {
                Err(Inadmissible::NoVoice { coldkey })
            }
            ExtensionOp::ReviseTracks { effective, .. } => admit_tracks(state, *effective),
            _ => require(rules.records_per_uid > 0, ExtensionRefusal::NoRecords),
        };
    };
    let Some((competition, difficulty)) = rules.competition.zip(state.submission_difficulty())
    else {
        return refuse(ExtensionRefusal::NoCompetition);
    };
    if size > competition.max_bytes {
        return refuse(ExtensionRefusal::SubmissionSize { size, max: competition.max_bytes });
    }
    let hotkey = Hotkey::new(op.signer);
    let challenge =
        PowChallenge::for_submission(state.subnet(), &hotkey, op.nonce, &commitment, size);
    if !challenge.is_solved_by(pow_nonce, difficulty) {
        return Err(Inadmissible::LittleWork { difficulty });
    }
    Ok(())
}

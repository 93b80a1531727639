//! Admissibility of records, submissions and links.

use ganglion_types::link::{LINK_EPOCHS, LinkOp};
use ganglion_types::op::PowChallenge;
use ganglion_types::{Epoch, ExtensionOp, Hotkey, RegistryOp};

use super::super::receipt::ExtensionRefusal;
use super::super::state::State;
use super::Inadmissible;

pub(super) fn admit_link(
    state: &State,
    op: &RegistryOp,
    link: &LinkOp,
) -> Result<(), Inadmissible> {
    if op.nonce != 0 {
        return Err(Inadmissible::RegistrationNonce);
    }
    let latest = Epoch::new(state.next_epoch().get().saturating_add(LINK_EPOCHS));
    if op.valid_until > latest {
        return Err(Inadmissible::TooFarAhead { valid_until: op.valid_until, latest });
    }
    state.check_link(&Hotkey::new(op.signer), link).map_err(Inadmissible::Extension)
}

pub(super) fn admit_extension(
    state: &State,
    op: &RegistryOp,
    extension: &ExtensionOp,
) -> Result<(), Inadmissible> {
    let rules = state.hyperparameters().extensions;
    let refuse = |refusal| Err(Inadmissible::Extension(refusal));
    let ExtensionOp::Submit { commitment, size, pow_nonce } = *extension else {
        return if rules.records_per_uid > 0 {
            Ok(())
        } else {
            refuse(ExtensionRefusal::NoRecords)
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

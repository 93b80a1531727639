//! Admissibility of registry and stake operations.

use ganglion_types::extensions::Rules;
use ganglion_types::op::PowChallenge;
use ganglion_types::parameters::Declaration;
use ganglion_types::sign::is_sound_key;
use ganglion_types::{
    Change, Coldkey, CutId, Digest, Epoch, Hotkey, Operation, RegistryOp, Role, SubnetId,
};

use super::super::receipt::Refusal;
use super::super::revision::as_voter;
use super::super::state::{Newcomer, Participant, State, TAKE_MAX};
use super::extensions::{
    admit_heartbeat, admit_link, admit_revoke, admit_submission, admit_task, admit_tracks, require,
};
use super::{Inadmissible, NONCE_WINDOW, VALID_AHEAD_MAX};

const RULES: u32 = Declaration::known("rules").number;

pub(in crate::ledger) fn admit_operation(
    state: &State,
    op: &RegistryOp,
) -> Result<(), Inadmissible> {
    if matches!(op.operation.inner(), Operation::ReviseTaskParams { .. })
        && state.task_params().is_none()
    {
        return Err(Inadmissible::NoTaskParams);
    }

    let valid_until = op.valid_until;
    let epoch = state.next_epoch();
    if valid_until < epoch {
        return Err(Inadmissible::Expired { valid_until, epoch });
    }
    let latest = Epoch::new(epoch.get().saturating_add(VALID_AHEAD_MAX));
    if valid_until > latest {
        return Err(Inadmissible::TooFarAhead { valid_until, latest });
    }

    // These operations use no nonce. A short validity limits their replay instead.
    if op.operation.is_of_registry() {
        return admit_observation(state, op);
    }
    if let Some(link) = op.operation.as_link() {
        return admit_link(state, op, link);
    }
    if op.operation.is_heartbeat() {
        return admit_heartbeat(state, op);
    }

    if state.follows() && changes_registry(&op.operation) {
        return Err(Inadmissible::RegisteredElsewhere);
    }
    if let Some(registration) = Registration::of(op) {
        if op.nonce != 0 {
            return Err(Inadmissible::RegistrationNonce);
        }
        return admit_registration(state, &registration);
    }

    if op.operation.is_of_hotkey() {
        admit_hotkey(state, op)?;
    } else {
        admit_account(state, op)?;
    }
    admit_operation_rules(state, op)
}

/// Whether the operation changes registrations or stake, which an external registry would control.
const fn changes_registry(operation: &Operation) -> bool {
    match operation {
        Operation::Register { .. }
        | Operation::BurnRegister { .. }
        | Operation::Deregister
        | Operation::Stake { .. }
        | Operation::Unstake { .. }
        | Operation::Delegate { .. }
        | Operation::Undelegate { .. }
        | Operation::SetTake { .. }
        | Operation::RotateHotkey { .. } => true,
        Operation::Transfer { .. }
        | Operation::Serve { .. }
        | Operation::Revise { .. }
        | Operation::ReviseTaskParams { .. }
        | Operation::Approve { .. }
        | Operation::SetRecord { .. }
        | Operation::Submit { .. }
        | Operation::Link(_)
        | Operation::Heartbeat
        | Operation::Admit { .. }
        | Operation::Restake { .. }
        | Operation::Withdraw { .. }
        | Operation::ByHotkey(_)
        | Operation::SetTrack { .. }
        | Operation::ReviseTracks { .. }
        | Operation::ReviseTask { .. }
        | Operation::Revoke { .. }
        | Operation::ObserveRegistry { .. }
        | Operation::ProvideRegistry { .. } => false,
    }
}

/// Checks a registry observation or snapshot. It must come from a committee member, be valid only
/// in the epoch being closed, and be newer than the last imported snapshot.
fn admit_observation(state: &State, op: &RegistryOp) -> Result<(), Inadmissible> {
    let source = state.manifest().registry.ok_or(Inadmissible::NoRegistry)?;
    let (height, fits) = match &op.operation {
        Operation::ProvideRegistry { registry } => {
            state.admit_registry_size(registry)?;
            (registry.height(), source.has(registry))
        }
        Operation::ObserveRegistry { point } => (point.height, true),
        _ => return Ok(()),
    };

    if op.nonce != 0 {
        return Err(Inadmissible::RegistrationNonce);
    }
    if !fits || !source.reads(height) {
        return Err(Inadmissible::OtherRegistry { netuid: source.netuid, every: source.every });
    }
    let latest = state.next_epoch();
    if op.valid_until > latest {
        return Err(Inadmissible::TooFarAhead { valid_until: op.valid_until, latest });
    }

    let hotkey = Hotkey::new(op.signer);
    let member = state.uid_of(&hotkey).and_then(|uid| state.participant(uid));
    if !member.is_some_and(Participant::is_member) {
        return Err(Inadmissible::NoSeat { hotkey });
    }

    match state.external().map(|external| external.point.height) {
        Some(last) if height <= last => Err(Inadmissible::OldRegistry { height, last }),
        _ => Ok(()),
    }
}

/// Checks the rules that are specific to the kind of operation.
fn admit_operation_rules(state: &State, op: &RegistryOp) -> Result<(), Inadmissible> {
    let coldkey = Coldkey::new(op.signer);
    let rules = state.hyperparameters().extensions;
    match &op.operation {
        // The key of an existing account was checked when the account was opened.
        Operation::Transfer { to, .. } if !state.accounts().contains_key(to) => {
            admit_key("receiver", to.as_bytes())
        }
        Operation::BurnRegister { hotkey, role, seed_tail, .. } => {
            admit_new_participant(state)?;
            admit_tail(*role, seed_tail.as_ref())?;
            admit_key("hotkey", hotkey.as_bytes())
        }
        Operation::Serve { role, seed_tail } => admit_tail(*role, seed_tail.as_ref()),
        Operation::ByHotkey(inner) => admit_by_hotkey(state, &Hotkey::new(op.signer), inner),
        Operation::SetTake { take, .. } if *take > TAKE_MAX => {
            Err(Inadmissible::Take { take: *take })
        }
        Operation::RotateHotkey { to, .. } => admit_key("hotkey", to.as_bytes()),
        Operation::SetRecord { .. } => require(rules.records_per_uid > 0, Refusal::NoRecords),
        Operation::Submit { commitment, size, pow_nonce } => {
            admit_submission(state, op, *commitment, *size, *pow_nonce)
        }
        Operation::SetTrack { .. } => require(state.has_tracks(), Refusal::NoTrack),
        Operation::Restake { .. } if state.follows() => Err(Inadmissible::RegisteredElsewhere),
        Operation::Restake { .. } => require(rules.rewards.restaking, Refusal::NoRestaking),

        Operation::Revise { .. }
        | Operation::ReviseTaskParams { .. }
        | Operation::ReviseTracks { .. }
        | Operation::ReviseTask { .. }
            if !state.may_propose(&coldkey) =>
        {
            Err(Inadmissible::NoVoice { coldkey })
        }
        Operation::Revise { effective, changes } => admit_changes(state, *effective, changes),
        Operation::ReviseTaskParams { effective, .. } => admit_effective(state, *effective),
        Operation::ReviseTracks { effective, tracks } => admit_tracks(state, *effective, tracks),
        Operation::ReviseTask { effective, tracks, .. } => admit_task(state, *effective, tracks),
        Operation::Withdraw { .. } => require(state.rules() >= Rules::V2, Refusal::OldRules),

        Operation::Approve { .. } | Operation::Admit { .. } | Operation::Revoke { .. }
            if !state.may_approve(&coldkey) =>
        {
            Err(Inadmissible::NoVoice { coldkey })
        }
        Operation::Admit { .. } => require(rules.committee.approval, Refusal::NoApproval),
        Operation::Revoke { .. } => admit_revoke(state),

        // These have no further rules, or were checked as operations without a nonce.
        Operation::Register { .. }
        | Operation::Deregister
        | Operation::Stake { .. }
        | Operation::Unstake { .. }
        | Operation::Transfer { .. }
        | Operation::Delegate { .. }
        | Operation::Undelegate { .. }
        | Operation::SetTake { .. }
        | Operation::Approve { .. }
        | Operation::ObserveRegistry { .. }
        | Operation::ProvideRegistry { .. }
        | Operation::Link(_)
        | Operation::Heartbeat => Ok(()),
    }
}

/// Checks an operation on revisions that a participant's hotkey signed.
fn admit_by_hotkey(state: &State, hotkey: &Hotkey, inner: &Operation) -> Result<(), Inadmissible> {
    if !state.follows() {
        return Err(Inadmissible::Extension(Refusal::ColdkeyOnly));
    }
    if !state.hotkeys_vote() {
        return Err(Inadmissible::Extension(Refusal::NoHotkeyVotes));
    }

    let signer = state.uid_of(hotkey).and_then(|uid| state.participant(uid));
    match inner {
        // A proposer that has left the committee can still withdraw, as a coldkey can.
        Operation::Withdraw { .. } => Ok(()),
        _ if !signer.is_some_and(Participant::is_member) => {
            Err(Inadmissible::NoVoice { coldkey: as_voter(hotkey) })
        }
        Operation::Revise { effective, changes } => admit_changes(state, *effective, changes),
        Operation::ReviseTaskParams { effective, .. } => admit_effective(state, *effective),
        Operation::ReviseTracks { effective, tracks } => admit_tracks(state, *effective, tracks),
        Operation::ReviseTask { effective, tracks, .. } => admit_task(state, *effective, tracks),
        Operation::Revoke { .. } => admit_revoke(state),
        Operation::Approve { .. } => Ok(()),
        _ => Err(Inadmissible::Extension(Refusal::ColdkeyOnly)),
    }
}

fn admit_changes(state: &State, effective: Epoch, changes: &[Change]) -> Result<(), Inadmissible> {
    let mut parameters = *state.parameters();
    if let Some(change) = changes.iter().find(|change| !parameters.set(change)) {
        return Err(Inadmissible::Change { change: *change });
    }

    // The releases before rules 6 refuse its parameters as unknown, and would stop at a cut with
    // one. They have stopped anyway at any proposal of those rules.
    let raises = |change: &Change| change.parameter == RULES && change.value >= 6;
    let decided = state.revisions().values().filter(|revision| revision.approved_at.is_some());
    let has_rules_6 = state.rules() >= Rules::V6
        || decided.flat_map(|revision| &revision.changes).chain(changes).any(raises);
    let is_new = |change: &Change| {
        Declaration::of(change.parameter).is_some_and(|declared| declared.since >= Rules::V6)
    };
    require(has_rules_6 || !changes.iter().any(is_new), Refusal::OldRules)?;
    admit_effective(state, effective)
}

pub(super) fn admit_effective(state: &State, effective: Epoch) -> Result<(), Inadmissible> {
    let latest = state.latest_effective();
    if effective > latest {
        return Err(Inadmissible::Effective { effective, latest });
    }
    Ok(())
}

fn admit_new_participant(state: &State) -> Result<(), Inadmissible> {
    let rules = state.hyperparameters();
    if rules.registration_allowed && rules.max_registrations_per_epoch > 0 {
        Ok(())
    } else {
        Err(Inadmissible::RegistrationClosed)
    }
}

fn admit_tail(role: Role, tail: Option<&Digest>) -> Result<(), Inadmissible> {
    let fits = tail.is_some() == (role == Role::Validator);
    if fits { Ok(()) } else { Err(Inadmissible::SeedTail { role }) }
}

fn admit_key(which: &'static str, key: &[u8; 32]) -> Result<(), Inadmissible> {
    if is_sound_key(key) { Ok(()) } else { Err(Inadmissible::WeakKey { which }) }
}

fn admit_nonce(nonce: u64, next: u64) -> Result<(), Inadmissible> {
    if nonce.checked_sub(next).is_none_or(|ahead| ahead >= NONCE_WINDOW) {
        return Err(Inadmissible::Nonce { nonce, next, window: NONCE_WINDOW });
    }
    Ok(())
}

fn admit_hotkey(state: &State, op: &RegistryOp) -> Result<(), Inadmissible> {
    let hotkey = Hotkey::new(op.signer);
    let member = state.uid_of(&hotkey).and_then(|uid| state.participant(uid));
    let member = member.ok_or(Inadmissible::NotRegistered { hotkey })?;
    admit_nonce(op.nonce, member.nonce)
}

fn admit_account(state: &State, op: &RegistryOp) -> Result<(), Inadmissible> {
    let coldkey = Coldkey::new(op.signer);
    let account = state.accounts().get(&coldkey).ok_or(Inadmissible::NoAccount { coldkey })?;
    admit_nonce(op.nonce, account.nonce)?;
    let least = state.hyperparameters().min_balance;
    // Computing the holding scans all uids, so it is skipped if the balance alone is enough.
    if account.balance < least {
        let holding = state.holding(&coldkey);
        if holding < least {
            return Err(Inadmissible::MinBalance { coldkey, holding, least });
        }
    }
    Ok(())
}

/// A proof-of-work registration, with the hotkey that signed it.
#[derive(Clone, Copy, Debug)]
pub(in crate::ledger) struct Registration {
    pub(in crate::ledger) hotkey: Hotkey,
    pub(in crate::ledger) coldkey: Coldkey,
    pub(in crate::ledger) role: Role,
    pub(in crate::ledger) seed_tail: Option<Digest>,
    pub(in crate::ledger) prev: CutId,
    pub(in crate::ledger) pow_nonce: u64,
}

impl Registration {
    /// Extracts the proof-of-work registration from `op`; `None` for any other operation.
    pub(in crate::ledger) fn of(op: &RegistryOp) -> Option<Self> {
        let Operation::Register { coldkey, role, seed_tail, prev, pow_nonce } = op.operation else {
            return None;
        };
        let hotkey = Hotkey::new(op.signer);
        Some(Self { hotkey, coldkey, role, seed_tail, prev, pow_nonce })
    }

    pub(in crate::ledger) const fn newcomer(&self) -> Newcomer {
        Newcomer {
            hotkey: self.hotkey,
            coldkey: self.coldkey,
            role: self.role,
            seed_tail: self.seed_tail,
        }
    }

    pub(in crate::ledger) fn challenge(&self, subnet: &SubnetId) -> PowChallenge {
        let tail = self.seed_tail.as_ref();
        PowChallenge::new(subnet, &self.prev, &self.hotkey, &self.coldkey, self.role, tail)
    }

    /// The proof-of-work digest. A cut's registrations are executed in ascending order of it.
    pub(in crate::ledger) fn work(&self, subnet: &SubnetId) -> Digest {
        self.challenge(subnet).digest(self.pow_nonce)
    }
}

fn admit_registration(state: &State, registration: &Registration) -> Result<(), Inadmissible> {
    admit_new_participant(state)?;
    admit_tail(registration.role, registration.seed_tail.as_ref())?;

    let hotkey = registration.hotkey;
    if let Some(uid) = state.uid_of(&hotkey) {
        return Err(Inadmissible::AlreadyRegistered { hotkey, uid });
    }
    if state.former().contains_key(&hotkey) {
        let until = state.former_until(&hotkey);
        return Err(Inadmissible::FormerHotkey { hotkey, until });
    }
    if state.is_full() {
        return Err(Inadmissible::Full { max: state.hyperparameters().max_allowed_uids });
    }

    if !state.registration_cuts().any(|cut| cut == registration.prev) {
        return Err(Inadmissible::StaleWork { prev: registration.prev });
    }
    let difficulty = state.chain().difficulty;
    if !registration.challenge(state.subnet()).is_solved_by(registration.pow_nonce, difficulty) {
        return Err(Inadmissible::LittleWork { difficulty });
    }

    admit_key("hotkey", hotkey.as_bytes())?;
    admit_key("coldkey", registration.coldkey.as_bytes())
}

//! Checkers: only an admitted validator receives stake, and admission takes over 2/3 of the committee's stake; an
//! owner's pay is staked exactly while it has restaking on (`docs/spec/seats.md`, sections 3 and 4).

use ganglion_types::proto::{self, extension_op::Op};

use super::step::{Step, VALIDATOR, View, extension};
use super::{Check, require};

impl View {
    pub(super) fn seat(&self, uid: u32) -> proto::SeatRow {
        self.seats.get(&uid).cloned().unwrap_or_default()
    }

    /// Sums the amounts in table `number` whose keys start with `prefix`.
    fn amount(&self, number: u8, prefix: &[u8]) -> u64 {
        let amounts = self.amounts.iter();
        let matching = amounts.filter(|((of, key), _)| *of == number && key.starts_with(prefix));
        matching.map(|(_, amount)| amount).sum()
    }

    /// Returns the owner's own stake on a uid, including stake that is queued to enter.
    fn own_position(&self, uid: u32) -> u64 {
        let participant = &self.participants[&uid];
        let entering =
            self.amount(ENTERING, &[&participant.hotkey[..], &participant.coldkey].concat());
        participant.stake - self.amount(DELEGATIONS, &(uid as u16).to_be_bytes()) + entering
    }
}

/// Ledger table numbers.
const DELEGATIONS: u8 = 7;
const ENTERING: u8 = 8;
const LEAVING: u8 = 9;

/// Returns whether a uid needs admission and lacks it. Genesis participants need none.
pub(super) fn awaits_admission(step: &Step, uid: u32) -> bool {
    let had_stake = step.stays(uid) && step.before.participants[&uid].stake > 0;
    step.before.extensions().committee.is_some_and(|rules| rules.approval)
        && step.after.participants[&uid].registered_at > 0
        && !had_stake
        && !step.after.seat(uid).admitted
}

pub(super) fn admission(step: &Step) -> Check {
    for (uid, now) in &step.after.participants {
        let was = if step.stays(*uid) { step.before.participants.get(uid) } else { None };
        let queued = was.map_or(0, |was| step.before.amount(ENTERING, &was.hotkey));
        let has_grown = now.stake + step.after.amount(ENTERING, &now.hotkey) > queued;
        require(!(has_grown && awaits_admission(step, *uid)), || {
            format!("uid {uid} receives stake without having been admitted")
        })?;
        let before = was.map_or_default(|_| step.before.seat(*uid));
        let after = step.after.seat(*uid);
        let names = |op: &&proto::RegistryOp| {
            let is_named =
                |key: &Vec<u8>| *key == now.hotkey || was.is_some_and(|was| was.hotkey == *key);
            matches!(extension(op), Some(Op::Admit(admit)) if is_named(&admit.hotkey))
        };
        let mut approvals = before.approvals.clone();
        approvals.extend(step.signed.iter().filter(names).map(|op| op.signer.clone()));
        let is_right = match (before.admitted, after.admitted) {
            (true, stays) => stays,
            (false, true) => is_approved(step, &approvals) != Some(false),
            _ if after.approvals == before.approvals => true,
            _ => {
                after.approvals.iter().all(|coldkey| approvals.contains(coldkey))
                    && is_approved(step, &after.approvals) != Some(true)
            }
        };
        require(is_right, || format!("the admission of uid {uid} contradicts its approvals"))?;
    }
    Ok(())
}

/// Returns whether these coldkeys had over 2/3 of the stake when the operations ran, which is after
/// this epoch's permits were assigned and before stake moved. Returns `None` if a validator left in
/// this epoch.
fn is_approved(step: &Step, coldkeys: &[Vec<u8>]) -> Option<bool> {
    let mut support = 0;
    let mut total = 0;
    for (uid, was) in
        step.before.participants.iter().filter(|(_, participant)| participant.stake > 0)
    {
        if !step.stays(*uid) {
            return None;
        }
        let now = step.after.participants.get(uid)?;
        if now.stake == 0 || now.role != was.role || step.evaluations.is_none() {
            return None;
        }
        if now.permit && now.role == VALIDATOR {
            total += was.stake;
            support += if coldkeys.contains(&was.coldkey) { was.stake } else { 0 };
        }
    }
    Some(support * 3 > total * 2)
}

pub(super) fn restaking(step: &Step) -> Check {
    for (uid, was) in step.before.participants.iter().filter(|(uid, _)| step.stays(**uid)) {
        let before = step.before.seat(*uid).restakes;
        let after = step.after.seat(*uid).restakes;
        let signed: Vec<_> = step.signed.iter().filter(|op| op.signer == was.coldkey).collect();
        let switch = |op: &proto::RegistryOp| match extension(op) {
            Some(Op::Restake(restake)) if restake.hotkey == was.hotkey => Some(restake.on),
            _ => None,
        };
        let is_right = match signed[..] {
            [op] if Some(&op.nonce) == step.before.nonces.get(&op.signer)
                && was.role == VALIDATOR =>
            {
                after == switch(op).unwrap_or(before)
            }
            _ => after == before || signed.iter().any(|op| switch(op) == Some(after)),
        };
        require(is_right, || {
            format!("restaking of uid {uid} is {after}, contrary to its owner's setting")
        })?;
        if let Some(expected) = restaked(step, *uid) {
            let grown = step.after.own_position(*uid).checked_sub(step.before.own_position(*uid));
            require(grown == Some(expected), || {
                format!("the owner's stake on uid {uid} grows by {grown:?}, not {expected}")
            })?;
        }
    }
    Ok(())
}

/// Returns the pay that a genesis participant must have restaked, or `None` if anything else may
/// have changed its own stake.
pub(super) fn restaked(step: &Step, uid: u32) -> Option<u64> {
    let was = step.before.participants.get(&uid)?;
    let row = step.results.get(&uid)?;
    let leaving =
        step.before.amount(LEAVING, &[&(uid as u16).to_be_bytes()[..], &was.coldkey].concat());
    let is_quiet = step.stays(uid)
        && step.after.participants[&uid].nonce == was.nonce
        && step.signed.iter().all(|op| op.signer != was.coldkey)
        && (leaving, was.registered_at) == (0, 0)
        && step.evaluations.is_some();
    let is_on = step.before.extensions().rewards.is_some_and(|rules| rules.restaking)
        && step.before.seat(uid).restakes
        && was.role == VALIDATOR
        && was.stake > 0;
    is_quiet.then(|| if is_on { row.paid - row.delegated } else { 0 })
}

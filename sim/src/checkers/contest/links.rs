//! Checker: a link is signed by its wallet, changes only after the waiting period, follows a rotation and
//! ends with the membership (`docs/spec/links.md`, without a registry).

use std::collections::BTreeMap;

use ganglion_types::proto::{self, extension_op::Op, registry_op};

use super::step::{Step, extension};
use super::{Check, require};
use crate::checkers::{Key, wire};

type Links = BTreeMap<Vec<u8>, proto::LinkRow>;
/// The key of each pruned uid at the time when the links are executed.
type Pruned<'a> = BTreeMap<u32, &'a Vec<u8>>;

/// The maximum number of epochs for which a link statement is valid.
const VALID_EPOCHS: u64 = 4;

/// Returns the cut's link and revocation operations, in execution order.
fn statements(step: &Step) -> impl Iterator<Item = (&proto::RegistryOp, &proto::Link)> {
    step.signed.iter().filter_map(|op| match extension(op)? {
        Op::Link(link) => Some((op, link)),
        _ => None,
    })
}

/// Checks that every link statement in the cut is valid and signed by its wallet.
pub(super) fn check_statements(step: &Step, subnet: &Key) -> Check {
    statements(step).try_for_each(|(op, link)| {
        let revoke = [u8::from(link.revoke)];
        let until = op.valid_until.to_be_bytes();
        let statement =
            wire::hash("ganglion/link", &[subnet, &link.hotkey, &op.signer, &revoke, &until]);
        let verify = || {
            let signature = schnorrkel::Signature::from_bytes(&link.signature)?;
            schnorrkel::PublicKey::from_bytes(&link.hotkey)?.verify_simple(
                b"substrate",
                &statement,
                &signature,
            )
        };
        let is_valid =
            op.nonce == 0 && (step.epoch..=step.epoch + VALID_EPOCHS).contains(&op.valid_until);
        require(is_valid && verify().is_ok(), || {
            format!("the cut has an invalid or forged link of {}", wire::short(&link.hotkey))
        })
    })
}

/// Checks the stored links.
///
/// A membership can end before the link operations run or, by pruning, after them. The rows do not
/// show which, nor whether a pruned participant's key rotation succeeded, so any combination is
/// accepted.
pub(super) fn check(step: &Step) -> Check {
    let mut choices = vec![Pruned::new()];
    for (uid, participant) in step.before.participants.iter().filter(|(uid, _)| !step.stays(**uid))
    {
        let rotated = step.signed.iter().filter_map(|op| match op.op.as_ref()? {
            registry_op::Op::RotateHotkey(keys) if keys.from == participant.hotkey => {
                Some(&keys.to)
            }
            _ => None,
        });
        let without = choices.clone();
        for key in rotated.chain([&participant.hotkey]) {
            for mut choice in without.iter().cloned() {
                choice.insert(*uid, key);
                choices.push(choice);
            }
        }
    }
    let is_right = choices.iter().any(|pruned| expected(step, pruned) == step.after.links);
    require(is_right, || {
        format!(
            "the links are {:?}, not {:?}",
            show(&step.after.links),
            show(&expected(step, &Pruned::new()))
        )
    })
}

fn show(links: &Links) -> Vec<(String, String, u64)> {
    links
        .iter()
        .map(|(hotkey, row)| (wire::short(hotkey), wire::short(&row.key), row.epoch))
        .collect()
}

/// Computes the links after the epoch, assuming that the uids in `pruned` are vacated only after
/// the link operations run.
fn expected(step: &Step, pruned: &Pruned<'_>) -> Links {
    // Maps each participant's key before the epoch to its key when the link operations run.
    let keys = step.before.participants.iter().filter_map(|(uid, participant)| {
        if step.stays(*uid) {
            Some((&participant.hotkey, &step.after.participants[uid].hotkey))
        } else {
            pruned.get(uid).map(|key| (&participant.hotkey, *key))
        }
    });
    let keys: BTreeMap<&Vec<u8>, &Vec<u8>> = keys.collect();
    let mut links = step.before.links.clone();
    for row in links.values_mut() {
        row.key = keys.get(&row.key).map_or_default(|key| (*key).clone());
    }
    let wait = match step.before.extensions().rules {
        2.. => VALID_EPOCHS,
        _ => step.before.rules.unbonding_epochs.max(VALID_EPOCHS),
    };
    let is_recent = |row: &proto::LinkRow| step.epoch <= row.epoch + wait;
    for (op, link) in statements(step) {
        let current = links.get(&link.hotkey);
        let is_allowed = !current.is_some_and(is_recent)
            && if link.revoke {
                current.is_some_and(|row| !row.key.is_empty())
            } else {
                step.before.extensions().links
                    && keys.values().any(|key| **key == op.signer)
                    && current.is_none_or(|row| row.key != op.signer)
                    && !links.values().any(|row| row.key == op.signer && is_recent(row))
            };
        if is_allowed {
            let key = if link.revoke { Vec::new() } else { op.signer.clone() };
            links.values_mut().filter(|row| row.key == key).for_each(|row| row.key.clear());
            let row = links.entry(link.hotkey.clone()).or_default();
            row.key = key;
            row.epoch = step.epoch;
        }
    }
    for gone in pruned.values().copied() {
        links.values_mut().filter(|row| row.key == *gone).for_each(|row| row.key.clear());
    }
    links.retain(|_, row| !row.key.is_empty() || step.epoch < row.epoch + wait);
    links
}

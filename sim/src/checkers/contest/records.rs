//! Checker: records are bounded, change only by their owner's operations, and end with the membership.

use ganglion_types::proto::extension_op::Op;

use super::step::{Step, View};
use super::{Check, require};

const VALUE_BYTES: usize = 512;

pub(super) fn check(step: &Step) -> Check {
    let is_signed = |(uid, name): &(u32, Vec<u8>), value: &[u8]| {
        step.extension_ops(*uid).any(
            |op| matches!(op, Op::SetRecord(op) if op.name.as_bytes() == name && op.value == value),
        )
    };
    let count = |view: &View, uid| view.records.keys().filter(|key| key.0 == uid).count();
    let limit = step.before.extensions().records_per_uid as usize;
    for (key, record) in &step.after.records {
        let uid = key.0;
        require(step.stays(uid), || format!("a record of uid {uid} outlives its membership"))?;
        let before = step.before.records.get(key);
        // Records that were set under a higher limit stay.
        let fits = before.is_some() || count(&step.after, uid) <= limit;
        require(fits && (1..=VALUE_BYTES).contains(&record.value.len()), || {
            format!("the records of uid {uid} exceed a limit")
        })?;
        let is_set = record.epoch == step.epoch && is_signed(key, &record.value);
        require(before == Some(record) || is_set, || {
            format!("uid {uid} has a record that it did not set in this epoch")
        })?;
    }
    let mut gone = step.before.records.keys().filter(|key| !step.after.records.contains_key(key));
    gone.try_for_each(|key| {
        require(!step.stays(key.0) || is_signed(key, &[]), || {
            format!("a record of uid {} vanishes", key.0)
        })
    })
}

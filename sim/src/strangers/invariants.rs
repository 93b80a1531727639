//! Checker `strangers`: what rules 3 promise in every epoch, restated from the specification.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{EpochResult, State};
use ganglion_types::extensions::Rules;

use super::require;

pub(super) fn check(before: &State, after: &State, result: &EpochResult) -> Result<(), String> {
    if before.hyperparameters().extensions.rules < Rules::V3 || before.follows() {
        return Ok(());
    }
    pruning(before, after, result)?;
    unbonding(before, after)
}

/// Nobody leaves by choice in these runs, so a registration that is gone was pruned.
fn pruning(before: &State, after: &State, result: &EpochResult) -> Result<(), String> {
    let rules = before.hyperparameters();
    let epoch = before.next_epoch().get();
    let is_immune = |registered_at: u64| epoch - registered_at < rules.immunity_period;
    let others = before.participants().filter(|(_, other)| !other.is_member());
    let newcomers = others.filter(|(_, other)| is_immune(other.registered_at.get())).count();
    let since = |uid| after.participant(uid).map(|now| now.registered_at);
    for (uid, gone) in
        before.participants().filter(|(uid, old)| since(*uid) != Some(old.registered_at))
    {
        require(!is_immune(gone.registered_at.get()), || {
            format!("the immune uid {uid} is pruned")
        })?;
        let was_paid = result.rows.iter().any(|row| row.uid == uid && !row.paid.is_zero());
        require(!was_paid || newcomers < usize::from(rules.max_allowed_uids / 32).max(1), || {
            format!("the paid uid {uid} is pruned while {newcomers} uids are immune")
        })?;
    }
    Ok(())
}

fn unbonding(before: &State, after: &State) -> Result<(), String> {
    let earliest = before.next_epoch().get() + before.hyperparameters().unbonding_epochs;
    let mut rows = BTreeMap::new();
    for (key @ (release, hotkey, coldkey), amount) in after.unbonding() {
        let count = rows.entry((hotkey, coldkey)).or_insert(0);
        *count += 1;
        require(*count <= 7, || format!("a staker has over 7 unbonding rows on {hotkey}"))?;
        require(release.get() >= earliest || Some(amount) <= before.unbonding().get(key), || {
            format!(
                "stake that left in this epoch is released in epoch {release}, before {earliest}"
            )
        })?;
    }
    Ok(())
}

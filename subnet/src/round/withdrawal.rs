//! How a validator ends the pay of miners that have all gone silent (`docs/spec/tasks.md`, "Silence").
//!
//! The ledger keeps a validator's last weights in force. A validator first abstains, which cannot
//! harm miners that other validators still reach. Once most stake abstains, it signs weights that pay
//! nobody: otherwise a minority that keeps signing would be the only active stake, and would decide
//! alone.

use ganglion_consensus::ledger::{RowRules, State};
use ganglion_types::extensions::Rules;
use ganglion_types::{Role, Sheet, Uid};

use super::activity::WEIGHTS_LAG;
use super::scores::fitted;
use super::weights::Content;
use crate::context::Context;

/// After this many silent epochs, withdrawing requires only more than half of the stake to abstain,
/// instead of two thirds. With the default `activity_cutoff`, that is just before the abstainers
/// become inactive.
const MAJORITY_AFTER: u64 = 18;

/// Weights that keep `signer` active and pay nobody, if the ledger admits any.
pub(super) fn withdrawal(ctx: &Context, signer: Uid) -> Option<Content> {
    if ctx.is_marking() {
        Some(Content::Sheet(Sheet { reset: true, ..Sheet::default() }))
    } else if ctx.state().hyperparameters().extensions.rules >= Rules::V4 {
        Some(Content::Row(Vec::new()))
    } else {
        vacant_row(ctx.state(), signer).map(Content::Row)
    }
}

/// Whether enough stake abstains for `signer` to withdraw its weights.
pub(super) fn should_withdraw(state: &State, signer: Uid, silent_epochs: u64) -> bool {
    let members: Vec<_> =
        state.participants().filter(|(_, participant)| participant.is_member()).collect();
    if !members.iter().any(|(uid, _)| pays_a_miner(state, *uid)) {
        return false;
    }

    let lag = state.hyperparameters().weights_rate_limit.saturating_add(WEIGHTS_LAG);
    let abstaining = members.into_iter().filter(|(uid, member)| {
        let is_stale = member.last_update.get().saturating_add(lag) < state.next_epoch().get();
        *uid == signer || is_stale || !pays_a_miner(state, *uid)
    });
    let stake =
        abstaining.fold(0u128, |sum, (_, member)| sum.saturating_add(member.stake.get().into()));

    let (part, whole) = if silent_epochs < MAJORITY_AFTER { (2, 3) } else { (1, 2) };
    let total = u128::from(state.committee_stake().get());
    stake.saturating_mul(whole) > total.saturating_mul(part)
}

fn pays_a_miner(state: &State, validator: Uid) -> bool {
    let is_miner = |uid| {
        state.participant(Uid::new(uid)).is_some_and(|participant| participant.role == Role::Miner)
    };
    state.weights(validator).iter().any(|(uid, weight)| *weight > 0 && is_miner(*uid))
}

/// The rules for a vector that may name vacant uids.
pub(super) fn rules_with_unused_uids(state: &State, signer: Uid) -> RowRules {
    let mut rules = RowRules::to_write(state, signer);
    if state.hyperparameters().commit_reveal_weights_enabled {
        // A reveal may also name uids that do not exist yet.
        rules.count = rules.count.max(state.parameters_to_come().hyperparameters.max_allowed_uids);
    }
    rules
}

/// An admissible vector that gives weight only to vacant uids, which the ledger drops from it.
fn vacant_row(state: &State, signer: Uid) -> Option<Vec<(u16, u16)>> {
    let rules = rules_with_unused_uids(state, signer);
    let needed = usize::try_from(rules.least_sum().div_ceil(u16::MAX.into())).ok()?;
    // Prefer the highest vacant uids, because they are the last to be assigned.
    let vacant = (0..rules.count).rev().filter(|uid| state.participant(Uid::new(*uid)).is_none());
    let row = fitted(vacant.take(needed).map(|uid| (uid, u16::MAX)).collect(), &rules);
    rules.admit(&row).is_ok().then_some(row)
}

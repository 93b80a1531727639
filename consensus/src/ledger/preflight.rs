//! Predicts the outcome of an operation before it is signed.

use ganglion_types::{Coldkey, Epoch, Operation, Rao, RegistryOp};

use super::admission::{Inadmissible, admit_operation};
use super::execute::try_operation;
use super::receipt::{Failure, Outcome, Refusal};
use super::state::State;

/// The predicted outcome of an operation, assuming that it is the only item in the next cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Preflight {
    /// The next cut may not contain the operation.
    Inadmissible {
        /// The rule that the operation breaks.
        reason: Inadmissible,
        /// The first epoch in which the operation would pass that rule, if waiting is enough.
        from: Option<Epoch>,
    },
    /// The operation would take effect.
    Succeeds,
    /// The operation would wait for operations with lower nonces.
    Waits {
        /// The signer's next nonce.
        next: u64,
    },
    /// The operation would have no effect except to consume its nonce.
    Fails {
        /// The rule that the operation breaks.
        failure: Failure,
        /// The first epoch in which the operation would pass that rule, if waiting is enough and no
        /// other operation intervenes.
        from: Option<Epoch>,
    },
}

/// Predicts the outcome of `op`, assuming that it is the only item in the next cut.
///
/// This runs Yuma, because an epoch's payments precede its operations. That takes milliseconds for
/// 256 participants.
#[must_use]
pub fn preflight(state: &State, op: &RegistryOp) -> Preflight {
    if let Err(reason) = admit_operation(state, op) {
        let from = admissible_from(state, &reason);
        return Preflight::Inadmissible { reason, from };
    }
    match try_operation(state, op) {
        Ok(Outcome::Failed(failure)) => {
            let from = passes_from(state, op, &failure);
            Preflight::Fails { failure, from }
        }
        Ok(Outcome::Gap { next }) => Preflight::Waits { next },
        // If Yuma fails there is no next cut, so there is no failure of the operation to report.
        Ok(_) | Err(_) => Preflight::Succeeds,
    }
}

fn admissible_from(state: &State, reason: &Inadmissible) -> Option<Epoch> {
    match reason {
        Inadmissible::FormerHotkey { until, .. } => *until,
        Inadmissible::Extension(Refusal::LinkTooSoon { again }) => Some(*again),
        Inadmissible::TooFarAhead { valid_until, latest } => {
            let early = valid_until.get().saturating_sub(latest.get());
            Some(later(state, early))
        }
        Inadmissible::Effective { effective, latest } => {
            Some(later(state, effective.get().saturating_sub(latest.get())))
        }
        Inadmissible::MinBalance { coldkey, holding, least } => {
            let missing = least.get().saturating_sub(holding.get());
            released_by(state, coldkey, missing)
        }
        _ => None,
    }
}

fn passes_from(state: &State, op: &RegistryOp, failure: &Failure) -> Option<Epoch> {
    match failure {
        Failure::TakeRaise { again } | Failure::TooSoon { again } => Some(*again),
        Failure::FormerHotkey { until, .. } => *until,
        Failure::Balance { needed, held } => {
            let missing = needed.get().saturating_sub(held.get());
            released_by(state, &Coldkey::new(op.signer), missing)
        }
        Failure::Price { price, max } => affordable_from(state, *price, *max),
        Failure::Revisions { .. } | Failure::OwnRevisions { .. } => {
            revision_capacity_from(state, op.operation.inner(), &Coldkey::new(op.signer), failure)
        }
        _ => None,
    }
}

/// The epoch that lies `epochs` after the one that the next cut closes.
fn later(state: &State, epochs: u64) -> Epoch {
    Epoch::new(state.next_epoch().get().saturating_add(epochs))
}

/// The first epoch whose operations can spend at least `missing` rao of the coldkey's unbonding
/// amounts; `None` if less than that is unbonding.
fn released_by(state: &State, coldkey: &Coldkey, missing: u64) -> Option<Epoch> {
    let mut released = 0_u64;
    for ((release, _, owner), amount) in state.unbonding() {
        if owner == coldkey {
            released = released.saturating_add(amount.get());
        }
        if released >= missing {
            return Some(release.next());
        }
    }
    None
}

/// The first epoch in which the burn price is at most `max`, provided that nobody else registers by
/// burn; `None` if `min_burn` is above `max`.
fn affordable_from(state: &State, price: Rao, max: Rao) -> Option<Epoch> {
    let least = state.hyperparameters().min_burn;
    // A scarce uid gets cheaper only when others become available.
    if least > max || state.is_scarce() {
        return None;
    }
    let mut halvings = 0_u64;
    let mut price = price;
    while price > max {
        price = Rao::new(price.get() >> 1).max(least);
        halvings = halvings.saturating_add(1);
    }
    Some(later(state, halvings))
}

/// The first epoch in which one of the blocking revisions has taken effect or lapsed.
fn revision_capacity_from(
    state: &State,
    operation: &Operation,
    proposer: &Coldkey,
    failure: &Failure,
) -> Option<Epoch> {
    let (Operation::Revise { .. }
    | Operation::ReviseTaskParams { .. }
    | Operation::ReviseTracks { .. }
    | Operation::ReviseTask { .. }) = operation
    else {
        return None;
    };
    let blocking = match failure {
        Failure::OwnRevisions { .. } => state.blocking_revisions(proposer),
        _ => state.revisions().values().collect(),
    };
    blocking.into_iter().map(|revision| state.revision_gone_from(revision)).min()
}

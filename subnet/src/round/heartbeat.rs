//! Sends the heartbeats that keep a validator in the committee (`docs/spec/seats.md`).
//!
//! The ledger determines when one is due, so a restart or a lost heartbeat needs no special
//! handling.
//!
//! Nothing else in the ledger shows that a validator is present: certificates differ between nodes,
//! a proposer may cite any quorum of lists, and honest validators sometimes publish no weights. An
//! absent validator loses its permit, so every rule about members follows without a special case.

use ganglion_consensus::ledger::HEARTBEAT_EPOCHS;
use ganglion_types::{Body, Epoch, Item, Operation, RegistryOp};

use super::RoundEnv;
use crate::input::Channel;

/// Signs a heartbeat if one is due and none is waiting. A node that may not vote sends none.
pub(super) fn send_heartbeat(env: &mut RoundEnv<'_>) {
    let Some((uid, member)) = env.ctx.own_entry() else { return };
    let signer = *member.hotkey.as_bytes();
    let is_due = env.ctx.state().heartbeat_due(uid).is_some_and(|due| due <= env.ctx.closing());
    let is_own = |item: &Item| match item.body() {
        Body::RegistryOp(op) => op.signer == signer && op.operation.is_heartbeat(),
        _ => false,
    };
    if !is_due || !env.may_sign() || env.pool.iter().any(is_own) {
        return;
    }

    // Stay one epoch below the maximum validity, so that a peer that has not yet decided the
    // last epoch also accepts the heartbeat.
    let ahead = HEARTBEAT_EPOCHS.saturating_sub(1);
    let op = RegistryOp {
        signer,
        nonce: 0,
        valid_until: Epoch::new(env.ctx.closing().get().saturating_add(ahead)),
        operation: Operation::Heartbeat,
    };
    if let Some(item) = env.publish(Channel::Ops, Body::RegistryOp(op)) {
        env.pool_own(item, "heartbeat");
    }
}

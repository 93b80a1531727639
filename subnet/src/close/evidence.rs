//! Collects evidence of equivocation.
//!
//! The engine detects conflicting votes and proposals, and the pool detects conflicting weight
//! vectors and commits. Evidence is gossiped and kept for the next inclusion list. Any node can
//! submit it, and there is no reward.

use std::collections::BTreeMap;

use ganglion_consensus::agreement::Equivocation;
use ganglion_consensus::ledger::admissible;
use ganglion_types::evidence::ProposalHead;
use ganglion_types::{Body, Canonical as _, Evidence, Item, ItemId, Kind, inject};

use super::Close;
use crate::context::Context;
use crate::effect::{Effect, Report};
use crate::exchange::pool::Pool;
use crate::input::Channel;

/// Evidence that is waiting to become admissible or for capacity in the pool. For example, two
/// conflicting commits are already an offence before a cut includes either of them.
#[derive(Debug, Default)]
pub(crate) struct EvidenceQueue {
    waiting: BTreeMap<ItemId, Item>,
}

/// Maximum number of waiting pieces of evidence.
const WAITING: usize = ganglion_types::limits::LIST_EVIDENCE;
/// Number of epochs after the offence for which waiting evidence is retried.
const WAIT_EPOCHS: u64 = 8;

impl EvidenceQueue {
    /// Submits evidence for two conflicting votes or proposals that the engine found.
    pub(crate) fn prove_equivocation(
        &mut self,
        ctx: &mut Context,
        pool: &mut Pool,
        close: &Close,
        pair: &Equivocation,
    ) {
        let evidence = match pair {
            Equivocation::Votes { first, second } => Evidence::of_votes(first, second),
            Equivocation::Proposals { first, second } => {
                let heads = (ProposalHead::from(&**first), ProposalHead::from(&**second));
                Evidence::of_proposals(&heads.0, &heads.1)
            }
        };
        self.submit_evidence(ctx, pool, close, evidence);
    }

    /// Submits evidence for the equivocations in the message buffer, when the epoch is fetched from
    /// a peer. The engine reports offences only when it decides, and an equivocator can arrange
    /// that no node that received both of its votes decides the epoch itself.
    pub(crate) fn prove_buffered_offences(
        &mut self,
        ctx: &mut Context,
        pool: &mut Pool,
        close: &mut Close,
    ) {
        for (offender, evidence) in close.take_offences() {
            inject!(Bug::EquivocatorSpared, continue);
            if Some(offender) != ctx.me() {
                self.submit_evidence(ctx, pool, close, Some(evidence));
            }
        }
    }

    /// Checks an authenticated weight vector or commit before it enters the pool, and submits
    /// evidence if it conflicts with a pooled item.
    pub(crate) fn note_contradiction(
        &mut self,
        ctx: &mut Context,
        pool: &mut Pool,
        close: &Close,
        item: &Item,
    ) {
        // A node does not report its own equivocation.
        let own = ctx.me().is_some_and(|me| me.as_bytes() == item.body().signer());
        if own || !matches!(item.kind(), Kind::Weights | Kind::WeightCommit) {
            return;
        }
        let evidence = pool.iter().find_map(|held| Evidence::of_items(held, item));
        self.submit_evidence(ctx, pool, close, evidence);
    }

    /// Retries the waiting evidence against the state after a new cut.
    pub(crate) fn retry_evidence(&mut self, ctx: &mut Context, pool: &mut Pool, close: &Close) {
        let closing = ctx.closing().get();
        for (id, item) in std::mem::take(&mut self.waiting) {
            let Body::Evidence(evidence) = item.body() else { continue };
            if evidence.epoch().get().saturating_add(WAIT_EPOCHS) >= closing
                && !publish_evidence(ctx, pool, close, &item)
            {
                self.waiting.insert(id, item);
            }
        }
    }

    /// Pools and gossips evidence if it is admissible and fits in the pool; otherwise queues it for
    /// a later retry.
    fn submit_evidence(
        &mut self,
        ctx: &mut Context,
        pool: &mut Pool,
        close: &Close,
        evidence: Option<Evidence>,
    ) {
        let Some(evidence) = evidence else { return };
        let note = format!(
            "{} equivocated as {} in epoch {}",
            evidence.offender(),
            evidence.kind().name(),
            evidence.epoch()
        );
        ctx.report(Report::Odd(note));

        let item = Item::evidence(ctx.subnet(), evidence);
        if !publish_evidence(ctx, pool, close, &item) && self.waiting.len() < WAITING {
            self.waiting.insert(item.id(), item);
        }
    }
}

/// Pools and gossips evidence. Returns `false` if it is currently inadmissible or does not fit.
fn publish_evidence(ctx: &mut Context, pool: &mut Pool, close: &Close, item: &Item) -> bool {
    if pool.get(&item.id()).is_some() {
        return true;
    }
    if admissible(ctx.state(), item).is_err() || pool.has_capacity(item).is_err() {
        return false;
    }
    close.free_capacity(ctx, pool, item);
    if pool.is_full(item) {
        return false;
    }
    ctx.send(Effect::Publish(Channel::Ops, item.to_bytes()));
    pool.insert(item.clone());
    true
}

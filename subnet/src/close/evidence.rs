//! Collects evidence of equivocation.
//!
//! The engine detects conflicting votes and proposals, and the pool detects conflicting weight
//! vectors and commits. Evidence is gossiped and kept for the next inclusion list. Any node can
//! submit it, and there is no reward.

use std::collections::BTreeMap;

use ganglion_consensus::agreement::Equivocation;
use ganglion_consensus::ledger::admissible;
use ganglion_types::evidence::ProposalHead;
use ganglion_types::injected::{self, Bug};
use ganglion_types::{Body, Canonical as _, Evidence, Item, ItemId, Kind};

use crate::effect::{Effect, Report};
use crate::input::Channel;
use crate::participant::Participant;

/// Evidence that waits until it changes something, or has room: two commits are an offence before a cut holds either.
pub(crate) type Waiting = BTreeMap<ItemId, Item>;

/// Pieces that wait at most.
const WAITING: usize = ganglion_types::limits::LIST_EVIDENCE;
/// Epochs that they wait.
const WAIT_EPOCHS: u64 = 8;

impl Participant {
    /// Two votes or proposals that the engine found.
    pub(crate) fn prove_equivocation(&mut self, pair: &Equivocation) {
        let evidence = match pair {
            Equivocation::Votes { first, second } => Evidence::of_votes(first, second),
            Equivocation::Proposals { first, second } => {
                let heads = (ProposalHead::from(&**first), ProposalHead::from(&**second));
                Evidence::of_proposals(&heads.0, &heads.1)
            }
        };
        self.hold_evidence(evidence);
    }

    /// The epoch is taken from a peer. The engine tells of offences only when it decides, and an equivocator can see to it
    /// that nobody who has heard both of its votes does.
    pub(crate) fn prove_offences_heard(&mut self) {
        for (offender, evidence) in self.close.messages_seen.take_offences() {
            if Some(offender) != self.me && !injected::is(Bug::EquivocatorSpared) {
                self.hold_evidence(Some(evidence));
            }
        }
    }

    /// An authentic row or commit that is about to be held: one that contradicts another is proof of it.
    pub(crate) fn note_contradiction(&mut self, item: &Item) {
        // Nobody shows what it did itself.
        let own = self.me.is_some_and(|me| me.as_bytes() == item.body().signer());
        if own || !matches!(item.kind(), Kind::Weights | Kind::WeightCommit) {
            return;
        }
        let evidence = self.pool.iter().find_map(|held| Evidence::of_items(held, item));
        self.hold_evidence(evidence);
    }

    /// Tries what waited, on the state after another cut.
    pub(crate) fn retry_evidence(&mut self) {
        let closing = self.closing().get();
        for (id, item) in std::mem::take(&mut self.waiting_evidence) {
            let Body::Evidence(evidence) = item.body() else { continue };
            if evidence.epoch().get().saturating_add(WAIT_EPOCHS) >= closing
                && !self.publish_evidence(&item)
            {
                self.waiting_evidence.insert(id, item);
            }
        }
    }

    /// Holds and gossips evidence that would change something now and finds room; keeps it for later if not.
    fn hold_evidence(&mut self, evidence: Option<Evidence>) {
        let Some(evidence) = evidence else { return };
        let note = format!(
            "{} equivocated as {} in epoch {}",
            evidence.offender(),
            evidence.kind().name(),
            evidence.epoch()
        );
        self.report(Report::Odd(note));
        let item = Item::evidence(self.subnet, evidence);
        if !self.publish_evidence(&item) && self.waiting_evidence.len() < WAITING {
            self.waiting_evidence.insert(item.id(), item);
        }
    }

    /// Holds and gossips evidence. `false` if it would change nothing now, or finds no room.
    fn publish_evidence(&mut self, item: &Item) -> bool {
        if self.pool.get(&item.id()).is_some() {
            return true;
        }
        if admissible(&self.state, item).is_err() || self.pool.has_capacity(item).is_err() {
            return false;
        }
        self.free_capacity(item);
        if self.pool.is_full(item) {
            return false;
        }
        self.send(Effect::Publish(Channel::Ops, item.to_bytes()));
        self.pool.insert(item.clone());
        true
    }

    /// Lets what ranks lower in the pool yield to an admissible item, until the own list is due. What lists of others name is
    /// held by those who signed them, and fetched once it must be in the cut.
    pub(crate) fn free_capacity(&mut self, item: &Item) {
        if !self.close.has_listed() {
            self.pool.evict_for(item, &self.state);
        }
    }
}

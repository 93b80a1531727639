//! Checker: a validator that publicly signs two votes for one slot is slashed and leaves the
//! committee.
//!
//! Checked after faults have stopped. An offence counts if each vote reached two honest nodes while
//! they were closing that epoch, and belongs to a round that nodes accept. Leaving, becoming a
//! miner or changing identity must not avoid the penalty.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto::{self, agreement_message::Message};

use super::ledger::Ledger;
use super::{Key, Stakes, wire};

/// Epochs from an offence to the first committee without the offender. The evidence enters the next
/// cut, which determines the committee of the epoch after it.
const WITHIN: u64 = 3;

/// Honest nodes that must receive both votes. One alone could crash before it publishes the
/// evidence.
const WITNESSES: usize = 2;

/// Nodes drop votes that are more than this many rounds ahead (`docs/spec/limits.md`).
const ROUNDS_AHEAD: u32 = 10;

/// A vote's signer, epoch, round and type.
type Slot = (Key, u64, u32, u32);

/// Tracks which honest nodes received each Byzantine vote.
#[derive(Debug, Default)]
pub struct Justice {
    /// The nodes that received each vote, by slot and cut. Only open epochs are kept.
    received: BTreeMap<Slot, BTreeMap<Vec<u8>, BTreeSet<usize>>>,
    /// The highest round in which an honest member voted, for each open epoch.
    reached: BTreeMap<u64, u32>,
    /// Offenders with enough witnesses that are not yet slashed, each with the epoch of its
    /// offence.
    offenders: BTreeMap<Key, u64>,
    /// The number of witnessed offenders that were slashed.
    pub(crate) punished: u64,
}

impl Justice {
    /// Records the round of an honest member's vote.
    pub(crate) fn honest_vote(&mut self, vote: &proto::Vote) {
        let Some(body) = &vote.body else { return };
        let reached = self.reached.entry(body.epoch).or_default();
        *reached = body.round.max(*reached);
    }

    /// Records that a member's vote reached an honest node during the vote's epoch. `all` is the
    /// number of running honest nodes.
    pub(crate) fn arrives(&mut self, node: usize, vote: &proto::Vote, all: usize) {
        let Some(body) = &vote.body else { return };
        let reached = self.reached.get(&body.epoch).copied().unwrap_or_default();
        if body.round.saturating_sub(reached) > ROUNDS_AHEAD {
            return;
        }
        let signer = wire::key(&vote.signer);
        let slot = (signer, body.epoch, body.round, body.r#type);
        let cuts = self.received.entry(slot).or_default();
        cuts.entry(body.cut.clone()).or_default().insert(node);
        let mut received = cuts.values();
        let witnesses = received.next().into_iter().flatten();
        let rest: Vec<_> = received.collect();
        let both = witnesses.filter(|node| rest.iter().any(|nodes| nodes.contains(node)));
        if both.count() >= WITNESSES.min(all) {
            self.offenders.entry(signer).or_insert(body.epoch);
        }
    }

    /// Forgets the pending offences, because all of their witnesses may have been switched off.
    pub(crate) fn lose_witnesses(&mut self) {
        self.received.clear();
        self.offenders.clear();
    }

    /// Returns the epoch by which all witnessed offenders must have left the committee.
    pub(crate) fn due(&self) -> u64 {
        self.offenders.values().max().map_or(0, |epoch| epoch + WITHIN)
    }

    /// Returns a violation for each offender whose punishment is overdue after this certified
    /// epoch.
    pub(crate) fn committed(&mut self, epoch: u64, ledger: &Ledger) -> Vec<String> {
        // Keep this epoch, since other nodes may still be closing it.
        self.received.retain(|(_, of, _, _), _| *of >= epoch);
        self.reached.retain(|of, _| *of >= epoch);
        let next = ledger.committee(epoch + 1);
        next.map_or_default(|next| self.late(epoch, next, |name| ledger.is_slashed(name)))
    }

    /// Returns a violation for each overdue offender that is unslashed or still in the `next`
    /// committee.
    pub(super) fn late(
        &mut self,
        epoch: u64,
        next: &Stakes,
        is_slashed: impl Fn(&Key) -> bool,
    ) -> Vec<String> {
        let known = self.offenders.len();
        self.offenders.retain(|signer, _| next.contains_key(signer) || !is_slashed(signer));
        self.punished += (known - self.offenders.len()) as u64;
        let late = self.offenders.iter().filter(|(_, of)| *of + WITHIN <= epoch);
        late.map(|(signer, of)| {
            let name = wire::short(signer);
            let kept = if next.contains_key(signer) {
                "is still in the committee"
            } else {
                "kept its stake"
            };
            format!("{name} signed two votes in epoch {of} and {kept} after {epoch}")
        })
        .collect()
    }
}

/// Decodes an agreement message, if it is a vote.
pub(crate) fn vote(bytes: &[u8]) -> Option<proto::Vote> {
    match wire::message(bytes)? {
        Message::Vote(vote) => Some(vote),
        _ => None,
    }
}

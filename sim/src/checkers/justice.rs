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

/// Epochs from the offence to the first committee without the offender: evidence is listed for the next cut, and that
/// one decides who closes the epoch after it.
const WITHIN: u64 = 3;

/// Honest nodes that know of both votes: each of them alone would tell all others, if it lives to do so.
const WITNESSES: usize = 2;

/// Votes further ahead of a node's round are dropped unread: `docs/spec/limits.md`.
const ROUNDS_AHEAD: u32 = 10;

/// Signer, epoch, round, type.
type Slot = (Key, u64, u32, u32);

/// Votes of the dishonest, and who has heard them.
#[derive(Debug, Default)]
pub struct Justice {
    /// Nodes by slot and cut, of the epochs that are being closed.
    heard: BTreeMap<Slot, BTreeMap<Vec<u8>, BTreeSet<usize>>>,
    /// The highest round that an honest member has voted in, of the same epochs.
    reached: BTreeMap<u64, u32>,
    /// Offenders that all know of, with the epoch of the offence.
    guilty: BTreeMap<Key, u64>,
    /// Those of them that were punished.
    pub(crate) punished: u64,
}

impl Justice {
    /// An honest member votes.
    pub(crate) fn honest_vote(&mut self, vote: &proto::Vote) {
        let Some(body) = &vote.body else { return };
        let reached = self.reached.entry(body.epoch).or_default();
        *reached = body.round.max(*reached);
    }

    /// A vote of a member arrives at an honest node, one of `all`, that closes its epoch.
    pub(crate) fn arrives(&mut self, node: usize, vote: &proto::Vote, all: usize) {
        let Some(body) = &vote.body else { return };
        let reached = self.reached.get(&body.epoch).copied().unwrap_or_default();
        if body.round.saturating_sub(reached) > ROUNDS_AHEAD {
            return;
        }
        let signer = wire::key(&vote.signer);
        let slot = (signer, body.epoch, body.round, body.r#type);
        let cuts = self.heard.entry(slot).or_default();
        cuts.entry(body.cut.clone()).or_default().insert(node);
        let mut heard = cuts.values();
        let witnesses = heard.next().into_iter().flatten();
        let rest: Vec<_> = heard.collect();
        let both = witnesses.filter(|node| rest.iter().any(|nodes| nodes.contains(node)));
        if both.count() >= WITNESSES.min(all) {
            self.guilty.entry(signer).or_insert(body.epoch);
        }
    }

    /// The epoch by which all known offenders must be out.
    pub(crate) fn due(&self) -> u64 {
        self.guilty.values().max().map_or(0, |epoch| epoch + WITHIN)
    }

    /// An epoch is certified.
    pub(crate) fn committed(&mut self, epoch: u64, ledger: &Ledger) -> Vec<String> {
        // Others may still be closing it.
        self.heard.retain(|(_, of, _, _), _| *of >= epoch);
        self.reached.retain(|of, _| *of >= epoch);
        let next = ledger.committee(epoch + 1);
        next.map_or_else(Vec::new, |next| self.late(epoch, next, |who| ledger.is_slashed(who)))
    }

    /// Who should have been slashed by now, and have no seat among those that close the epoch after this one.
    pub(super) fn late(
        &mut self,
        epoch: u64,
        next: &Stakes,
        is_slashed: impl Fn(&Key) -> bool,
    ) -> Vec<String> {
        let known = self.guilty.len();
        self.guilty.retain(|signer, _| next.contains_key(signer) || !is_slashed(signer));
        self.punished += (known - self.guilty.len()) as u64;
        let late = self.guilty.iter().filter(|(_, of)| *of + WITHIN <= epoch);
        late.map(|(signer, of)| {
            let who = wire::short(signer);
            let kept =
                if next.contains_key(signer) { "still has a seat" } else { "kept its stake" };
            format!("{who} signed two votes in epoch {of} and {kept} after {epoch}")
        })
        .collect()
    }
}

/// The vote of a message of agreement.
pub(crate) fn vote(bytes: &[u8]) -> Option<proto::Vote> {
    match wire::message(bytes)? {
        Message::Vote(vote) => Some(vote),
        _ => None,
    }
}

//! Checker: an honest validator reveals the weights it committed to, even across restarts.
//!
//! Checked for commits that expire after faults have stopped and every honest node has made
//! progress: in a fault-free epoch, a validator that still has its weights gets the reveal into the
//! cut. It also never sends two commitments in one epoch, since it could reveal only the second.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto;
use prost::Message as _;

use super::ledger::Ledger;
use super::{Key, REVEAL, wire};
use crate::host::Committed;

/// The item kind of weight commits.
const COMMIT: u32 = 2;

/// Tracks the weight commits of honest validators until they are revealed.
#[derive(Debug, Default)]
pub struct Opening {
    /// The epoch and signer of each certified commit that is not yet revealed.
    open: BTreeSet<(u64, Key)>,
    /// The newest commit that an honest node has sent.
    sent: Option<(u64, Key)>,
    /// The first commitment that each signer sent in each epoch.
    commitments: BTreeMap<(u64, Key), Vec<u8>>,
    /// The epoch and signer of each conflicting commitment since the last cut. Includes Byzantine
    /// signers, whose items honest nodes relay.
    changed: BTreeSet<(u64, Key)>,
    /// The commitments whose weights their signers have lost.
    lost: BTreeSet<(u64, Key)>,
    /// The last checked epoch.
    last: u64,
    /// The first epoch that is free of faults from start to end.
    fault_free_from: Option<u64>,
    /// The number of commits that were revealed in fault-free epochs.
    pub(crate) opened: u64,
}

impl Opening {
    /// Records an item that an honest node publishes, if it is a weight commit.
    pub(crate) fn item(&mut self, bytes: &[u8]) {
        let item = proto::Item::decode(bytes).ok().filter(|item| item.kind == COMMIT);
        let commit = item.and_then(|item| proto::WeightCommit::decode(item.body.as_slice()).ok());
        let Some(proto::WeightCommit { epoch, signer, commitment, .. }) = commit else { return };
        let slot = (epoch, wire::key(&signer));
        self.sent = self.sent.max(Some(slot));
        if *self.commitments.entry(slot).or_insert_with(|| commitment.clone()) != commitment {
            self.changed.insert(slot);
        }
    }

    /// Returns the epoch and signer of the newest commit, if its epoch is not yet certified.
    pub(crate) fn uncertified_commit(&self) -> Option<(u64, Key)> {
        self.sent.filter(|(epoch, _)| *epoch > self.last)
    }

    /// Records that every honest node has made progress since the faults stopped.
    pub(crate) fn mark_fault_free(&mut self) {
        // Skip the next epoch, which has already begun on some nodes.
        self.fault_free_from.get_or_insert(self.last + 2);
    }

    pub(crate) const fn expect_outage(&mut self) {
        self.fault_free_from = None;
    }

    pub(crate) fn lose_record(&mut self, key: Key) {
        self.lost.extend(self.commitments.keys().filter(|(_, signer)| *signer == key));
    }

    pub(crate) fn committed(
        &mut self,
        committed: &Committed,
        honest: &BTreeSet<Key>,
        ledger: &Ledger,
    ) -> Vec<String> {
        let epoch = committed.epoch;
        if epoch <= self.last {
            return Vec::new();
        }
        self.last = epoch;
        let is_fault_free =
            self.fault_free_from.is_some_and(|fault_free_from| epoch >= fault_free_from);
        for item in committed.items.iter().filter_map(|item| proto::Item::decode(&**item).ok()) {
            let body = item.body.as_slice();
            if let (COMMIT, Ok(commit)) = (item.kind, proto::WeightCommit::decode(body)) {
                let signer = wire::key(&commit.signer);
                if honest.contains(&signer) {
                    self.open.insert((commit.epoch, signer));
                }
            }
            if let (REVEAL, Ok(reveal)) = (item.kind, proto::WeightReveal::decode(body)) {
                let known = self.open.remove(&(reveal.epoch, wire::key(&reveal.committer)));
                self.opened += u64::from(known && is_fault_free);
            }
        }
        // A signer that leaves or becomes a miner loses its commits, even if it returns.
        self.open.retain(|(_, signer)| ledger.is_validator(signer));
        // A commit of epoch `c` must be revealed by cut `c + 1 + reveal_grace`.
        let grace = ledger.reveal_grace();
        let expired: Vec<(u64, Key)> =
            self.open.iter().copied().filter(|(of, _)| of + 1 + grace <= epoch).collect();
        let mut facts = Vec::new();
        for (of, signer) in std::mem::take(&mut self.changed) {
            if honest.contains(&signer) && !self.lost.contains(&(of, signer)) {
                facts.push(format!("{} sent two commitments in epoch {of}", wire::short(&signer)));
            }
        }
        for (of, signer) in expired {
            self.open.remove(&(of, signer));
            if is_fault_free {
                let name = wire::short(&signer);
                facts.push(format!("{name} never revealed its weights of epoch {of}"));
            }
        }
        facts
    }
}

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

/// Kind of the item that hides a row.
const COMMIT: u32 = 2;

/// Hidden rows of honest validators.
#[derive(Debug, Default)]
pub struct Opening {
    /// Epoch and signer of commits that a cut holds and none has opened.
    open: BTreeSet<(u64, Key)>,
    /// The newest commit that an honest node has sent.
    sent: Option<(u64, Key)>,
    /// The first commitment that each signer sent in each epoch.
    commitments: BTreeMap<(u64, Key), Vec<u8>>,
    /// Epoch and signer of other commitments, until the next cut. Honest nodes relay everyone's.
    changed: BTreeSet<(u64, Key)>,
    /// The last epoch that was looked at.
    last: u64,
    /// The first epoch whose cut is made without faults from its beginning on.
    fair: Option<u64>,
    /// Commits that had to be opened, and were.
    pub(crate) opened: u64,
}

impl Opening {
    /// An item leaves an honest node.
    pub(crate) fn item(&mut self, bytes: &[u8]) {
        let item = proto::Item::decode(bytes).ok().filter(|item| item.kind == COMMIT);
        let commit = item.and_then(|item| proto::WeightCommit::decode(item.body.as_slice()).ok());
        let Some(proto::WeightCommit { epoch, signer, commitment, .. }) = commit else { return };
        let place = (epoch, wire::key(&signer));
        self.sent = self.sent.max(Some(place));
        if *self.commitments.entry(place).or_insert_with(|| commitment.clone()) != commitment {
            self.changed.insert(place);
        }
    }

    /// Who has sent a commit that no cut holds yet, and its epoch.
    pub(crate) fn under_way(&self) -> Option<(u64, Key)> {
        self.sent.filter(|(epoch, _)| *epoch > self.last)
    }

    /// Every honest node has gone on since the faults stopped.
    pub(crate) fn fair(&mut self) {
        // The next epoch is in its midst on some nodes.
        self.fair.get_or_insert(self.last + 2);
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
        let is_fair = self.fair.is_some_and(|fair| epoch >= fair);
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
                self.opened += u64::from(known && is_fair);
            }
        }
        // The last cut that may open a commit of `c` is `c + 1 + reveal_grace`.
        let grace = ledger.reveal_grace();
        let expired: Vec<(u64, Key)> =
            self.open.iter().copied().filter(|(of, _)| of + 1 + grace <= epoch).collect();
        let mut facts = Vec::new();
        for (of, signer) in std::mem::take(&mut self.changed) {
            if honest.contains(&signer) {
                facts.push(format!("{} sent two commitments in epoch {of}", wire::short(&signer)));
            }
        }
        for (of, signer) in expired {
            self.open.remove(&(of, signer));
            // Who left, or is a miner now, has nothing to lose.
            if is_fair && ledger.is_validator(&signer) {
                let who = wire::short(&signer);
                facts.push(format!("{who} never opened its commit of epoch {of}"));
            }
        }
        facts
    }
}

//! Checker: less than 1/3 of stake cannot shorten an epoch's window by listing early.
//!
//! The minimum window is 0.65 of an epoch length, on a clock that may be 5 % too fast.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto::{self, agreement_message::Message};
use prost::Message as _;

use super::{Key, Stakes, is_third, stake_of, wire};
use crate::plan::EPOCH_MS;

/// Milliseconds from storing an epoch to the own list of the next one.
const LEAST: u64 = EPOCH_MS * 6 / 10;

/// When epochs began, and whose lists are out.
#[derive(Debug, Default)]
pub(crate) struct Windows {
    /// By node, the last epoch that it stored, and when.
    stored: BTreeMap<usize, (u64, u64)>,
    /// Signers by epoch.
    listed: BTreeMap<u64, BTreeSet<Key>>,
}

impl Windows {
    pub(crate) fn stored(&mut self, node: usize, epoch: u64, now: u64) {
        self.stored.insert(node, (epoch, now));
    }

    /// A list is on the wire.
    pub(crate) fn list(&mut self, item: &proto::Item) {
        if let Ok(list) = proto::InclusionList::decode(item.body.as_slice()) {
            self.listed.entry(list.epoch).or_default().insert(wire::key(&list.signer));
        }
    }

    /// An honest node sends a message of its own; why it should not yet.
    pub(crate) fn leaves(
        &self,
        node: usize,
        message: &Message,
        now: u64,
        stakes: impl Fn(u64) -> Option<Stakes>,
    ) -> Option<String> {
        let Message::List(item) = message else { return None };
        let list = proto::InclusionList::decode(item.body.as_slice()).ok()?;
        let (epoch, since) = *self.stored.get(&node)?;
        let nobody = BTreeSet::new();
        let listed = self.listed.get(&list.epoch).unwrap_or(&nobody);
        let lasted = now.saturating_sub(since);
        // What is said again after a restart was in time before.
        if list.epoch != epoch + 1 || listed.contains(&wire::key(&list.signer)) || lasted >= LEAST {
            return None;
        }
        let stakes = stakes(list.epoch)?;
        let (held, total) = (stake_of(&stakes, listed), stakes.values().sum());
        let epoch = list.epoch;
        (!is_third(held, total)).then(|| {
            format!(
                "node {node} lists for epoch {epoch} after {lasted} ms, as {held} of {total} do"
            )
        })
    }
}

//! Persists the data needed to close an epoch even if all nodes restart.
//!
//! An item listed by more than 1/3 of stake must be in the cut, and a cut that received votes may
//! be decided. If such an item, list or body existed only in memory and all nodes that had it
//! restarted at once, the epoch could never close: no node could build a valid cut or execute the
//! locked one. They are therefore written to the agreement log, and synced with the list that names
//! them or with the vote for the cut.

use std::collections::BTreeSet;

use ganglion_types::injected::{self, Bug};
use ganglion_types::{Canonical as _, Cut, Digest, Item, ItemId, Kind, ListBody, limits};

use crate::effect::Effect;
use crate::participant::Participant;

/// First byte of an agreement-log entry that contains an item or a list header.
pub(super) const ITEM: u8 = 2;
/// First byte of an agreement-log entry that contains a list body.
pub(super) const BODY: u8 = 3;

impl Participant {
    /// Writes an item to the agreement log. A listed item may be required in the cut, and a cut
    /// with votes may be decided, so the epoch could never close if all nodes lost the item in a
    /// restart.
    pub(super) fn keep_item(&mut self, id: &ItemId) {
        if injected::is(Bug::ItemsNotLogged) {
            return;
        }
        let Some(item) = self.item(id) else { return };
        let digest = Digest::new(*id.as_bytes());
        if self.keeps_log() && !self.close.logged.contains(&digest) {
            self.send(Effect::Log(record_of(ITEM, &item.to_bytes())));
            self.close.logged.insert(digest);
        }
    }

    /// Writes all items, lists and bodies of a cut to the agreement log, before this node votes for
    /// it.
    pub(super) fn keep_cut(&mut self, cut: &Cut) {
        if injected::is(Bug::ItemsNotLogged) {
            return;
        }
        for id in cut.items.iter().chain(&cut.lists) {
            self.keep_item(id);
        }
        let lists = cut.lists.iter().filter_map(|id| self.close.lists.get(id));
        let digests: BTreeSet<Digest> = lists.map(|(list, _)| list.body).collect();
        for digest in digests {
            let Some(body) = self.close.bodies.get(&digest) else { continue };
            if self.keeps_log() && self.close.logged.insert(digest) {
                self.send(Effect::Log(record_of(BODY, &body.to_bytes())));
            }
        }
    }

    /// Reloads the items, lists and bodies that the previous process logged, whether or not this
    /// node may sign.
    pub(crate) fn restore_kept(&mut self) {
        let log = std::mem::take(&mut self.close.recovered_log);
        for entry in &log {
            match entry.split_first() {
                Some((&ITEM, bytes)) => {
                    let Ok(item) = Item::from_bytes(bytes, limits::REGISTRY_ITEM_BYTES) else {
                        continue;
                    };
                    self.close.logged.insert(Digest::new(*item.id().as_bytes()));
                    if item.kind() == Kind::InclusionList {
                        // The list was logged because a cut that this node voted for cites it.
                        self.hold_list(&item, true);
                    } else {
                        self.take_wanted(item);
                    }
                }
                Some((&BODY, bytes)) => {
                    let body = ListBody::from_bytes(bytes, limits::ITEM_BYTES);
                    let Ok(body) = body else { continue };
                    self.close.logged.insert(body.digest());
                    self.take_body(body);
                }
                _ => {}
            }
        }
        self.close.recovered_log = log;
    }
}

fn record_of(kind: u8, bytes: &[u8]) -> Vec<u8> {
    [&[kind], bytes].concat()
}

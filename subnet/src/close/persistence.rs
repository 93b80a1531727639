//! Persists the data needed to close an epoch even if all nodes restart.
//!
//! An item listed by more than 1/3 of stake must be in the cut, and a cut that received votes may
//! be decided. If such an item, list or body existed only in memory and all nodes that had it
//! restarted at once, the epoch could never close: no node could build a valid cut or execute the
//! locked one. They are therefore written to the agreement log, and synced with the list that names
//! them or with the vote for the cut.

use std::collections::BTreeSet;

use ganglion_consensus::agreement::logged_signature;
use ganglion_types::{Canonical as _, Cut, Digest, Item, ItemId, Kind, ListBody, inject, limits};

use super::Close;
use super::voting::SlashingProtection;
use crate::context::Context;
use crate::effect::Effect;
use crate::exchange::pool::Pool;
use crate::exchange::reconciliation::Differences;

/// First byte of an agreement-log entry: a record of the engine.
const RECORD_ENGINE: u8 = 0;
/// First byte of an agreement-log entry with this node's inclusion list, encoded as
/// `length u32 BE ‖ item ‖ body`.
const RECORD_LIST: u8 = 1;
/// First byte of an agreement-log entry that contains an item or a list header.
const ITEM: u8 = 2;
/// First byte of an agreement-log entry that contains a list body.
const BODY: u8 = 3;

impl Close {
    /// Writes an item to the agreement log. A listed item may be required in the cut, and a cut
    /// with votes may be decided, so the epoch could never close if all nodes lost the item in a
    /// restart.
    pub(super) fn keep_item(
        &mut self,
        ctx: &mut Context,
        pool: &Pool,
        signing: &SlashingProtection,
        id: &ItemId,
    ) {
        inject!(Bug::ItemsNotLogged, return);
        let Some(item) = self.item(pool, id) else { return };
        let digest = Digest::new(*id.as_bytes());
        if signing.keeps_log(ctx) && !self.logged.contains(&digest) {
            ctx.send(Effect::Log(record_of(ITEM, &item.to_bytes())));
            self.logged.insert(digest);
        }
    }

    /// Writes all items, lists and bodies of a cut to the agreement log, before this node votes for
    /// it.
    pub(super) fn keep_cut(
        &mut self,
        ctx: &mut Context,
        pool: &Pool,
        signing: &SlashingProtection,
        cut: &Cut,
    ) {
        inject!(Bug::ItemsNotLogged, return);
        for id in cut.items.iter().chain(&cut.lists) {
            self.keep_item(ctx, pool, signing, id);
        }

        let lists = cut.lists.iter().filter_map(|id| self.lists.get(id));
        let digests: BTreeSet<Digest> = lists.map(|(list, _)| list.body).collect();
        for digest in digests {
            let Some(body) = self.bodies.get(&digest) else { continue };
            if signing.keeps_log(ctx) && self.logged.insert(digest) {
                ctx.send(Effect::Log(record_of(BODY, &body.to_bytes())));
            }
        }
    }

    /// Reloads the items, lists and bodies that the previous process logged, whether or not this
    /// node may sign.
    pub(crate) fn restore_kept(&mut self, ctx: &mut Context, pool: &mut Pool) {
        let log = std::mem::take(&mut self.recovered_log);
        for entry in &log {
            match entry.split_first() {
                Some((&RECORD_ENGINE, record)) => {
                    let signature = ctx.me().and_then(|me| logged_signature(record, &me));
                    self.earlier.logged.extend(signature);
                }
                Some((&RECORD_LIST, record)) => {
                    let list = read_list_record(record).map(|(item, _)| item.id());
                    self.earlier.logged_lists.extend(list);
                }
                Some((&ITEM, bytes)) => {
                    let Ok(item) = Item::from_bytes(bytes, limits::REGISTRY_ITEM_BYTES) else {
                        continue;
                    };
                    self.logged.insert(Digest::new(*item.id().as_bytes()));
                    if item.kind() == Kind::InclusionList {
                        // A cut that this node voted for cites the list, or it replaced the list.
                        self.earlier.logged_lists.insert(item.id());
                        self.store_list(ctx, &item, true);
                    } else {
                        self.take_wanted(ctx, pool, item);
                    }
                }
                Some((&BODY, bytes)) => {
                    let body = ListBody::from_bytes(bytes, limits::ITEM_BYTES);
                    let Ok(body) = body else { continue };
                    self.logged.insert(body.digest());
                    self.store_body(body);
                }
                _ => {}
            }
        }
        self.recovered_log = log;
    }

    /// Consumes the previous process's log: broadcasts its inclusion list again and returns the
    /// engine's records. Returns `None` if an entry cannot be read.
    pub(crate) fn replay_log(
        &mut self,
        ctx: &mut Context,
        reconciliation: &mut Differences,
    ) -> Option<Vec<Vec<u8>>> {
        // Signing at this height replaces the log of any later one.
        self.later_log = None;
        let log = std::mem::take(&mut self.recovered_log);

        let mut records = Vec::new();
        for entry in log {
            match entry.split_first() {
                Some((&RECORD_ENGINE, record)) => records.push(record.to_vec()),
                Some((&RECORD_LIST, record)) => {
                    let (item, body) = read_list_record(record)?;
                    self.own_list(ctx, reconciliation, item, body);
                }
                // `restore_kept` already loaded these entries at startup.
                Some((&(ITEM | BODY), _)) => {}
                _ => return None,
            }
        }
        Some(records)
    }
}

pub(super) fn list_record(item: &Item, body: &ListBody) -> Vec<u8> {
    let item = item.to_bytes();
    let length = u32::try_from(item.len()).unwrap_or(u32::MAX);
    let mut record = vec![RECORD_LIST];
    record.extend_from_slice(&length.to_be_bytes());
    record.extend_from_slice(&item);
    record.extend_from_slice(&body.to_bytes());
    record
}

fn read_list_record(record: &[u8]) -> Option<(Item, ListBody)> {
    let (length, rest) = record.split_first_chunk::<4>()?;
    let length = usize::try_from(u32::from_be_bytes(*length)).ok()?;
    let (item, body) = rest.split_at_checked(length)?;
    let item = Item::from_bytes(item, limits::ITEM_BYTES).ok()?;
    let body = ListBody::from_bytes(body, limits::ITEM_BYTES).ok()?;
    Some((item, body))
}

/// Turns a record of the engine into an agreement-log entry.
pub(crate) fn engine_record(mut record: Vec<u8>) -> Vec<u8> {
    record.insert(0, RECORD_ENGINE);
    record
}

fn record_of(kind: u8, bytes: &[u8]) -> Vec<u8> {
    [&[kind], bytes].concat()
}

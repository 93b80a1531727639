//! Signs this node's inclusion list, and collects those of the other members.

use std::collections::BTreeSet;
use std::sync::Arc;

use ganglion_consensus::agreement::{Step, Watermark, inclusion};
use ganglion_consensus::ledger::select;
use ganglion_types::{
    AgreementMessage, Body, Hotkey, InclusionList, Item, ItemId, ListBody, inject,
};

use super::persistence::list_record;
use super::voting::SlashingProtection;
use super::{Close, LISTS_PER_MEMBER};
use crate::context::Context;
use crate::effect::{Effect, Report};
use crate::exchange::fetch::Want;
use crate::exchange::pool::Pool;
use crate::exchange::reconciliation::Differences;

impl Close {
    pub(crate) const fn has_own_list(&self) -> bool {
        self.own_list
    }

    pub(crate) fn has_quorum_of_lists(&self, ctx: &Context) -> bool {
        ctx.committee().is_quorum(self.stake_seen(ctx.committee()))
    }

    /// Iterates over the first list of each member.
    pub(crate) fn first_lists(&self) -> impl Iterator<Item = &Item> {
        self.first.values().filter_map(|id| self.lists.get(id)).map(|(_, item)| item)
    }

    /// Logs and broadcasts this node's list, if it is a member that has none, and that may sign or
    /// claim its key. A node that may sign uses a list that peers show of its key, if possible.
    pub(crate) fn sign_list(
        &mut self,
        ctx: &mut Context,
        pool: &Pool,
        signing: &mut SlashingProtection,
        reconciliation: &mut Differences,
    ) {
        let Some(me) = ctx.me().filter(|me| ctx.is_member(me)) else { return };
        if self.own_list {
            return;
        }
        let list = if signing.may_sign(ctx) {
            self.reusable_list(pool).or_else(|| new_list(ctx, pool, me, ctx.now().wall))
        } else if self.first.contains_key(&me) || self.has_recovered_log() {
            // The key has a list already, and another would make a running process stop.
            None
        } else {
            signing.claim_key(ctx).and_then(|time| new_list(ctx, pool, me, time))
        };
        let Some((item, body)) = list else { return };

        for id in self.earlier.lists.clone().iter().chain(body.ids()) {
            self.keep_item(ctx, pool, signing, id);
        }

        // The list is durable before it is sent, so that a restart sends the same one.
        ctx.send(Effect::Log(list_record(&item, &body)));
        let watermark = list_watermark(ctx);
        ctx.send(Effect::Sync(watermark));
        self.own_list(ctx, reconciliation, item, body);
    }

    /// Stores and broadcasts this node's inclusion list, whether newly signed or recovered from the
    /// log.
    pub(super) fn own_list(
        &mut self,
        ctx: &mut Context,
        reconciliation: &mut Differences,
        item: Item,
        body: ListBody,
    ) {
        self.own_list = true;
        self.store_list(ctx, &item, true);
        // An earlier list of this key may name items that are lost, so it must not count here.
        if let Body::InclusionList(list) = item.body()
            && self.first.insert(list.signer, item.id()) != Some(item.id())
        {
            self.demanded = None;
        }
        self.store_body(body);
        self.broadcast(ctx, reconciliation, AgreementMessage::List(item));
    }

    /// Stores a member's authenticated inclusion list. A third list from the same member is stored
    /// only if a pending proposal cites it; without this exception, a node that has two other lists
    /// could never validate that proposal.
    pub(crate) fn take_list(&mut self, ctx: &mut Context, item: &Item) {
        let id = item.id();
        let cited = self.judging.iter().any(|proposal| proposal.cut.lists.contains(&id));
        self.store_list(ctx, item, cited);
    }

    pub(super) fn store_list(&mut self, ctx: &mut Context, item: &Item, cited: bool) {
        let Body::InclusionList(list) = item.body() else { return };
        let id = item.id();
        // A list that this node signed before a restart may arrive from a peer before the log is
        // replayed.
        if self.lists.contains_key(&id) {
            return;
        }

        let same = self.lists.values().filter(|(held, _)| held.signer == list.signer);
        inject!(Bug::ThirdListRefused, cited = false);
        match same.count() {
            0 => {
                self.first.insert(list.signer, id);
            }
            held if held < LISTS_PER_MEMBER => {
                self.second.insert(id);
                let note =
                    format!("{} signed two inclusion lists for epoch {}", list.signer, list.epoch);
                ctx.report(Report::Odd(note));
            }
            _ if cited => {}
            _ => return,
        }

        self.store_header(list, item);
        self.fetch.found(&Want::Item(id));
    }

    /// Records the time at which lists from more than 1/3 of stake have arrived. Returns true only
    /// on the call that records it.
    pub(crate) fn record_third_received(&mut self, ctx: &Context) -> bool {
        let seen = self.stake_seen(ctx.committee());
        let is_reached = self.third_at.is_none() && ctx.committee().exceeds_third(seen);
        if is_reached {
            self.third_at = Some(ctx.arrived());
        }
        is_reached
    }

    /// Returns the ids that appear in the lists of more than 1/3 of stake.
    pub(super) fn listed_by_a_third(&mut self, ctx: &Context) -> Arc<BTreeSet<ItemId>> {
        let cached = self.demanded.take();
        let listed = cached
            .unwrap_or_else(|| Arc::new(inclusion::mandatory(ctx.committee(), &self.complete())));
        self.demanded = Some(Arc::clone(&listed));
        listed
    }
}

fn new_list(ctx: &Context, pool: &Pool, me: Hotkey, time: u64) -> Option<(Item, ListBody)> {
    let held: Vec<Item> = pool.iter().cloned().collect();
    let body = ListBody::new(select(ctx.state(), &held))?;
    let list = InclusionList {
        signer: me,
        epoch: ctx.closing(),
        time,
        body: body.digest(),
        count: u32::try_from(body.ids().len()).unwrap_or(u32::MAX),
    };
    Some((ctx.signed(Body::InclusionList(list))?, body))
}

/// Returns the watermark for signing an inclusion list, which records that this node has begun
/// to sign at the current height.
fn list_watermark(ctx: &Context) -> Watermark {
    Watermark {
        epoch: ctx.closing(),
        round: ganglion_types::Round::new(0),
        step: Step::Propose,
        locked: None,
        valid: None,
    }
}

//! Fetches the missing lists, bodies and items of a height, and serves them to peers.

use ganglion_consensus::ledger::admissible;
use ganglion_types::{Canonical, Digest, Hotkey, Item, ItemId, Kind, ListBody, limits, proto};

use super::Close;
use crate::context::Context;
use crate::effect::Effect;
use crate::exchange::arrival::decode_item;
use crate::exchange::fetch::Want;
use crate::exchange::intake::Rejection;
use crate::exchange::pool::Pool;

impl Close {
    pub(crate) fn on_fetch_timer(&mut self, ctx: &mut Context) {
        self.fetch.on_fetch(ctx);
    }

    /// Stops fetching an item that has arrived by other means.
    pub(crate) fn cancel_fetch(&mut self, id: ItemId) {
        self.fetch.found(&Want::Item(id));
    }

    /// Requests the missing list bodies, and the missing items that the cut must include.
    pub(crate) fn fetch_listed(&mut self, ctx: &mut Context, pool: &Pool) {
        self.want_bodies();
        self.want_listed_items(ctx, pool);
        self.fetch.start_fetching(ctx);
    }

    fn want_bodies(&mut self) {
        let missing: Vec<(Digest, Hotkey)> = self
            .lists
            .values()
            .filter(|(list, _)| !self.bodies.contains_key(&list.body))
            .map(|(list, _)| (list.body, list.signer))
            .collect();
        for (digest, peer) in missing {
            self.fetch.want(Want::Body(digest), peer);
        }
    }

    /// Schedules fetches for the missing items that the cut must include.
    fn want_listed_items(&mut self, ctx: &Context, pool: &Pool) {
        // Items listed by 1/3 of stake or less may not exist, and the cut need not include them.
        let listed = self.listed_by_a_third(ctx);
        let missing: Vec<&ItemId> =
            listed.iter().filter(|id| self.item(pool, id).is_none()).collect();
        if missing.is_empty() {
            return;
        }
        let lists = self.complete();
        for id in missing {
            for list in lists.iter().filter(|list| list.items().binary_search(id).is_ok()) {
                self.fetch.want(Want::Item(*id), list.header().signer);
            }
        }
    }

    /// Stores the requested items from a peer's response. Returns false if the peer was penalised.
    pub(crate) fn on_items(
        &mut self,
        ctx: &mut Context,
        pool: &mut Pool,
        from: Hotkey,
        items: proto::Items,
    ) -> bool {
        for item in items.items.into_iter().take(limits::REQUEST_IDS) {
            let Some(item) = decode_item(ctx, item) else {
                ctx.send(Effect::Penalize(from, Rejection::Malformed));
                return false;
            };
            if !self.fetch.is_wanted(&Want::Item(item.id())) {
                continue;
            }
            if *item.subnet() != ctx.subnet() || !ctx.verify(&item) {
                ctx.send(Effect::Penalize(from, Rejection::BadSignature));
                return false;
            }
            self.fetch.found(&Want::Item(item.id()));
            self.take_wanted(ctx, pool, item);
        }
        true
    }

    /// Stores an authenticated item that was requested by id.
    pub(super) fn take_wanted(&mut self, ctx: &mut Context, pool: &mut Pool, item: Item) {
        match item.kind() {
            Kind::InclusionList if item.body().epoch() == Some(self.epoch) => {
                let Some(signer) = Hotkey::from_slice(item.body().signer()) else { return };
                if ctx.is_member(&signer) {
                    self.take_list(ctx, &item);
                }
            }
            kind if kind.is_cut_kind() && self.has_capacity_for(&item) => {
                if admissible(ctx.state(), &item).is_ok() {
                    pool.insert(item.clone());
                }
                // Keep an inadmissible item too: it shows that a cut containing it is invalid.
                let bytes = item.encoded_len();
                if self.fetched.insert(item.id(), item).is_none() {
                    self.fetched_bytes = self.fetched_bytes.saturating_add(bytes);
                }
            }
            _ => {}
        }
    }

    /// Stores the requested list bodies from a peer's response. Returns false if the peer was
    /// penalised.
    pub(crate) fn on_bodies(
        &mut self,
        ctx: &mut Context,
        pool: &Pool,
        from: Hotkey,
        bodies: proto::ListBodies,
    ) -> bool {
        for body in bodies.bodies.into_iter().take(limits::REQUEST_BODIES) {
            let Ok(body) = ListBody::from_proto(body) else {
                ctx.send(Effect::Penalize(from, Rejection::Malformed));
                return false;
            };
            let want = Want::Body(body.digest());
            if self.fetch.is_wanted(&want) {
                self.fetch.found(&want);
                self.store_body(body);
            }
        }
        self.want_listed_items(ctx, pool);
        true
    }

    /// Returns the requested items that are in memory, up to the size limit of a response. Returns
    /// `None` if there are none, in which case the store may have them.
    pub(crate) fn items_for_peer(
        &self,
        pool: &Pool,
        asked: &proto::ItemsRequest,
    ) -> Option<proto::Items> {
        let mut bytes = 0_usize;
        let ids = asked.ids.iter().take(limits::REQUEST_IDS);
        let held = ids.filter_map(|id| self.item(pool, &ItemId::from_slice(id)?));
        let within_limit = held.take_while(|item| {
            let fits = bytes < limits::RESPONSE_ITEMS_BYTES;
            bytes = bytes.saturating_add(item.encoded_len());
            fits
        });
        let items: Vec<proto::Item> = within_limit.map(Canonical::to_proto).collect();
        (!items.is_empty()).then_some(proto::Items { items })
    }

    pub(crate) fn bodies_for_peer(&self, asked: &proto::ListBodiesRequest) -> proto::ListBodies {
        let digests = asked.digests.iter().take(limits::REQUEST_BODIES);
        let bodies = digests.filter_map(|digest| {
            let digest = Digest::from_slice(digest)?;
            let body = self.bodies.get(&digest).or_else(|| self.previous_bodies.get(&digest))?;
            Some(body.to_proto())
        });
        proto::ListBodies { bodies: bodies.collect() }
    }
}

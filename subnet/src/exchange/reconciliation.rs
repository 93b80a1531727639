//! Anti-entropy: recovers items that gossip lost by reconciling pools with a peer
//! (`docs/spec/network.md`, section 6).
//!
//! ```text
//! asker                                   answerer
//!   ├─ DifferencesRequest: sum per section ─►│
//!   │◄─ Differences: ids where sums differ ──┤
//!   ├─ Trade: items offered, ids wanted ────►│   arrival checks, then gossip
//!   │◄─ Trade: the items wanted ─────────────┤
//!   └ arrival checks
//! ```
//!
//! Both nodes must be closing the same epoch; otherwise their statuses reveal the difference and
//! the one that is behind syncs. While gossip works, the sums are almost always equal and nothing
//! else is sent.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use ganglion_types::ids::distance;
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Digest, Hotkey, inject, limits, proto};

use super::intake::{PeerRates, Rejection};
use super::objects::{Id, LocalObjects, ObjectBatch, Section};
use crate::context::{Comparison, Context, RequestKind};
use crate::effect::{Effect, Phase, Timer};

/// Maximum number of peers contacted in one exchange.
const PEERS: usize = 3;
/// The same for a lean miner, which asks only members. These reconcile with each other too.
const LEAN_PEERS: usize = 2;
/// Maximum number of times that an object is offered to one peer per epoch. It is more than one
/// because requests may be lost.
const OFFERS: u8 = 2;
/// Maximum number of entries in each per-object table: more than all sections of a large subnet
/// contain together.
const TRACKED_MAX: usize = 16_384;

/// The anti-entropy state between exchanges. The per-object tables and cached checksums are reset
/// in each epoch.
#[derive(Clone, Debug, Default)]
pub struct Differences {
    turn: u64,
    /// When each peer was asked last, and whether it has answered.
    asked: BTreeMap<Hotkey, (u64, bool)>,
    /// When the next exchange is due, on the monotonic clock.
    next: u64,
    /// Decaying counts of the objects received by gossip and by reconciliation.
    gossiped: u64,
    reconciled: u64,
    /// The arrival time of each object received by gossip. For a short time after that, gossip is
    /// probably still delivering it to other nodes.
    arrived_at: BTreeMap<Id, u64>,
    /// The time at which a peer first reported each object that this node lacks.
    reported_at: BTreeMap<Id, u64>,
    /// The number of times that each object was offered to each peer.
    offered: BTreeMap<(Hotkey, Id), u8>,
    /// Objects that arrived by reconciliation and were rejected. They are not requested again.
    refused: BTreeSet<Id>,
    /// For each section, the last computed checksum and the ids that it covers.
    sums: [Option<(Vec<Id>, Digest)>; limits::SECTIONS],
    /// Whether all answers since the last exchange showed no difference; `None` before the first one.
    agreed: Option<bool>,
    /// Whether the exchange before the last one showed no difference.
    is_quiet: bool,
    /// Per-peer rate limits on the objects served.
    serve_rates: PeerRates,
}

/// Removes the tasks and answers from a comparison.
pub(crate) fn without_round(sections: &mut Vec<proto::Held>) {
    sections.retain(|held| held.section != Section::Round.number());
}

impl Differences {
    /// Records that an object arrived by gossip and was accepted.
    pub(crate) fn record_gossip(&mut self, id: Id, now: u64) {
        self.gossiped = self.gossiped.saturating_add(1);
        if self.arrived_at.len() < TRACKED_MAX {
            self.arrived_at.insert(id, now);
        }
    }

    /// Clears the per-object tables and halves the arrival counters for a new epoch.
    pub(crate) fn epoch_passed(&mut self) {
        *self = Self {
            turn: self.turn,
            asked: std::mem::take(&mut self.asked),
            next: self.next,
            gossiped: self.gossiped / 2,
            reconciled: self.reconciled / 2,
            agreed: self.agreed,
            serve_rates: std::mem::take(&mut self.serve_rates),
            ..Self::default()
        };
    }

    /// Drops the entries for messages that were discarded when an agreement round ended. If the set
    /// of rejected objects is full, clears it, so that they may be requested again.
    pub(crate) fn round_passed(&mut self, forgotten: &BTreeSet<Digest>) {
        let stays = |id: &Id| !forgotten.contains(&Digest::new(*id));
        self.arrived_at.retain(|id, _| stays(id));
        self.reported_at.retain(|id, _| stays(id));
        self.offered.retain(|(_, id), _| stays(id));
        if self.refused.len() >= TRACKED_MAX {
            self.refused.clear();
        }
    }

    /// Returns whether more objects arrive by reconciliation than by gossip, which means that
    /// gossip barely reaches this node.
    const fn is_gossip_failing(&self) -> bool {
        self.reconciled > self.gossiped
    }

    /// Returns whether to request an object that a peer has. Gossip first gets `wait` milliseconds
    /// to deliver it, unless gossip is not working.
    fn is_due(&mut self, id: Id, now: u64, wait: u64) -> bool {
        if self.refused.contains(&id) {
            return false;
        }
        if self.is_gossip_failing() || self.reported_at.len() >= TRACKED_MAX {
            return true;
        }
        let first = *self.reported_at.entry(id).or_insert(now);
        now >= first.saturating_add(wait)
    }

    /// Returns whether to offer a peer an object that it lacks, and counts the offer if so.
    fn may_offer(&mut self, peer: Hotkey, id: Id, now: u64, wait: u64) -> bool {
        let fresh = self
            .arrived_at
            .get(&id)
            .is_some_and(|arrived_at| now < arrived_at.saturating_add(wait));
        if fresh {
            return false;
        }

        // Any peer can fill the table, so a full one must not end the offers to the others.
        if self.offered.len() >= TRACKED_MAX {
            self.offered.clear();
        }
        let offers = self.offered.entry((peer, id)).or_insert(0);
        if *offers >= OFFERS {
            return false;
        }
        *offers = offers.saturating_add(1);
        true
    }

    /// Selects the peers for the next exchange, least recently asked first. Skips peers with an
    /// unanswered request younger than `retry_after`. Ties go to the key nearest to `own`;
    /// otherwise all nodes would ask the same peers at once.
    fn next_peers(
        &self,
        own: &Hotkey,
        connected: &BTreeSet<Hotkey>,
        now: u64,
        retry_after: u64,
    ) -> Vec<Hotkey> {
        let mut ready: Vec<(u64, Hotkey)> = Vec::new();
        for peer in connected {
            match self.asked.get(peer) {
                None => ready.push((0, *peer)),
                Some((at, false)) if now < at.saturating_add(retry_after) => {}
                Some((at, _)) => ready.push((*at, *peer)),
            }
        }
        ready.sort_by_cached_key(|(at, peer)| (*at, distance(own, peer)));
        ready.into_iter().take(PEERS).map(|(_, peer)| peer).collect()
    }

    /// The connected member that was asked longest ago, if none was asked in the last fifth of an
    /// epoch. New peers go first, so a stream of new keys would otherwise take every turn.
    fn neglected_member(&self, ctx: &Context) -> Option<Hotkey> {
        let members = ctx.members().filter(|peer| !ctx.is_lean() || ctx.serves_lean(peer));
        let asked: BTreeSet<_> =
            members.map(|peer| (self.asked.get(&peer).map(|(at, _)| *at), peer)).collect();
        let since = ctx.now().mono.saturating_sub(ctx.schedule().epoch / 5);
        let (latest, _) = asked.last()?;
        let has_others = self.asked.values().any(|(at, _)| *at >= since);
        (has_others && *latest < Some(since)).then_some(asked.first()?.1)
    }

    /// Records that a peer answered its last request.
    pub(crate) fn answered(&mut self, peer: &Hotkey) {
        if let Some((_, answered)) = self.asked.get_mut(peer) {
            *answered = true;
        }
    }

    /// Forgets the rate limit of a disconnected peer.
    pub(crate) fn forget(&mut self, peer: &Hotkey) {
        self.serve_rates.forget(peer);
    }

    fn refuse(&mut self, id: Id) {
        if self.refused.len() < TRACKED_MAX {
            self.refused.insert(id);
        }
    }
}

/// The ids that a peer reported for one section.
#[derive(Clone, Copy, Debug)]
struct RemoteSection<'a> {
    peer: Hotkey,
    section: Section,
    /// The id after which the peer's possibly truncated list starts.
    after: &'a Digest,
    ids: &'a BTreeSet<Id>,
}

impl Differences {
    /// Schedules the next periodic exchange.
    pub(crate) fn schedule_exchange(&mut self, ctx: &mut Context) {
        let now = ctx.now().mono;
        let mut at = now.saturating_add(self.exchange_pace(ctx));
        if ctx.is_lean() && now < ctx.deadline() {
            // Once its answers are out, a lean miner can miss only operations.
            if self.is_quiet && now > ctx.window_time(ctx.schedule().score) {
                at = now.saturating_add(ctx.schedule().epoch / 4);
            }
            at = at.min(ctx.deadline().saturating_add(ctx.schedule().epoch / 40));
        }
        self.exchange_at(ctx, at);
    }

    fn exchange_at(&mut self, ctx: &mut Context, at: u64) {
        self.next = at;
        ctx.set_timer(Timer::Exchange, at);
    }

    /// Returns the interval between exchanges: a tenth of the epoch, or a fortieth once the
    /// deadline has passed or while gossip is not working. The minimum is 50 ms.
    fn exchange_pace(&self, ctx: &Context) -> u64 {
        let closing = ctx.now().mono >= ctx.deadline();
        let part = if closing || self.is_gossip_failing() { 40 } else { 10 };
        ctx.schedule().epoch.checked_div(part).unwrap_or(0).max(50)
    }

    /// Brings the next exchange forward after this node has published something, to check that it
    /// reached its peers.
    pub(crate) fn expedite_exchange(&mut self, ctx: &mut Context) {
        self.agreed = Some(false);
        let at = ctx.now().mono.saturating_add((ctx.schedule().epoch / 100).max(20));
        if at < self.next {
            self.exchange_at(ctx, at);
        }
    }

    pub(crate) fn on_exchange_timer(
        &mut self,
        ctx: &mut Context,
        local: &LocalObjects<'_>,
        status: &proto::Status,
    ) {
        let idle = matches!(ctx.phase(), Phase::Waiting | Phase::CatchingUp);
        inject!(Bug::SaidOnce, idle = true);
        if !idle {
            self.exchange(ctx, local, status);
        }
        self.schedule_exchange(ctx);
    }

    /// Sends this node's checksums to the next few peers. A peer that has not answered is skipped
    /// for a tenth of the epoch, so that a partition does not cause a stream of futile requests.
    fn exchange(&mut self, ctx: &mut Context, local: &LocalObjects<'_>, status: &proto::Status) {
        let now = ctx.now().mono;
        let retry_after = ctx.schedule().epoch / 10;
        let own = ctx.me().unwrap_or_default();
        let mut peers = self.next_peers(&own, &useful_peers(ctx), now, retry_after);

        // While nothing differs, one peer is enough to notice when that changes. After the deadline,
        // a miner mostly waits for a status, and must not add to the load that delays the epoch.
        let is_closing = now >= ctx.deadline();
        self.is_quiet = self.agreed.take() == Some(true);
        if (self.is_quiet && !is_closing) || (is_closing && ctx.is_follower()) {
            peers.truncate(1);
        } else if ctx.is_lean() {
            peers.truncate(LEAN_PEERS);
        }
        if let Some(member) = self.neglected_member(ctx).filter(|member| !peers.contains(member)) {
            peers.push(member);
        }
        if peers.is_empty() {
            return;
        }

        self.asked.retain(|peer, _| ctx.connected().contains(peer));
        let local = local.kept_by(if ctx.is_lean() { ctx.me() } else { None });
        let sums =
            Section::ALL.map(|section| self.sum(&local, section).as_bytes().to_vec()).to_vec();

        for peer in peers {
            self.asked.insert(peer, (now, false));
            self.turn = self.turn.wrapping_add(1);
            // Vary the starting id, so that a section too large for one response is eventually
            // covered.
            let number = self.turn.to_be_bytes();
            let after = tagged_hash("ganglion/differences-after", &[peer.as_bytes(), &number]);
            let request = proto::DifferencesRequest {
                mine: Some(status.clone()),
                sums: sums.clone(),
                after: after.as_bytes().to_vec(),
            };

            let asked = RequestKind::Differences(Comparison { after, is_whole: local.is_whole() });
            if local.is_whole() {
                ctx.ask_for(peer, asked, proto::request::Request::Differences(request));
            } else {
                let request = Some(Box::new(request));
                ctx.ask_extension(peer, asked, |extension| extension.differences = request);
            }
        }
    }

    /// Returns a section's checksum, recomputing it only if the section's ids have changed.
    fn sum(&mut self, local: &LocalObjects<'_>, section: Section) -> Digest {
        if !local.is_whole() {
            return sum(section, &local.held(section));
        }
        if let Some(Some((ids, sum))) = self.sums.get(section.index())
            && local.ids(section).eq(ids)
        {
            return *sum;
        }
        let made = sum(section, &local.held(section));
        let ids = local.ids(section).copied().collect();
        if let Some(known) = self.sums.get_mut(section.index()) {
            *known = Some((ids, made));
        }
        made
    }

    /// Returns this node's ids for each section whose checksum differs from the one in `request`.
    pub(crate) fn differing_sections(
        &mut self,
        local: &LocalObjects<'_>,
        request: &proto::DifferencesRequest,
    ) -> Vec<proto::Held> {
        let after = Digest::from_slice(&request.after).unwrap_or(Digest::ZERO);
        let mut sections = Vec::new();
        for (section, theirs) in Section::ALL.into_iter().zip(&request.sums) {
            if self.sum(local, section).as_bytes().as_slice() != theirs.as_slice() {
                let held = local.held(section);
                let ids = ids_after(&held, after.as_bytes()).take(limits::SECTION_IDS);
                let ids = ids.map(|id| id.to_vec()).collect();
                sections.push(proto::Held { section: section.number(), ids });
            }
        }
        sections
    }

    /// Collects the objects that a peer requested, within its rate limit.
    pub(crate) fn serve(
        &mut self,
        ctx: &Context,
        local: &LocalObjects<'_>,
        from: Hotkey,
        wanted: &[Vec<u8>],
    ) -> ObjectBatch {
        let mut batch = ObjectBatch::default();
        let wanted = wanted.iter().take(limits::REQUEST_IDS);
        for id in wanted.filter_map(|id| Digest::from_slice(id)) {
            // Rate-limit the data served, so that a peer cannot make this node send without
            // bound. The limit is separate from the one on incoming messages. Using that one up
            // would drop the peer's gossip, which is never delivered twice.
            if !self.serve_rates.take(from, ctx.now().mono) {
                break;
            }
            local.pack(&mut batch, *id.as_bytes());
        }
        batch
    }

    /// Compares a peer's ids with this node's, then requests and offers the objects that differ.
    pub(crate) fn reconcile(
        &mut self,
        ctx: &mut Context,
        local: &LocalObjects<'_>,
        from: Hotkey,
        Comparison { after, is_whole }: Comparison,
        peer_epoch: u64,
        mut sections: Vec<proto::Held>,
    ) {
        // A miner that stops being lean late in the epoch needs the votes. Verifying the answers
        // that it skipped would only delay its next round.
        if is_whole && ctx.skips_answers() {
            without_round(&mut sections);
        }

        let is_same_epoch = peer_epoch == ctx.head().0.get();
        *self.agreed.get_or_insert(true) &= is_same_epoch && sections.is_empty();
        if !is_same_epoch {
            return;
        }

        let mut reported: BTreeMap<Section, BTreeSet<Id>> = BTreeMap::new();
        for held in sections.into_iter().take(limits::SECTIONS) {
            let ids: Option<BTreeSet<Id>> =
                held.ids.iter().map(|id| id.as_slice().try_into().ok()).collect();
            let (Some(section), Some(ids)) = (Section::from_number(held.section), ids) else {
                ctx.send(Effect::Penalize(from, Rejection::Malformed));
                return;
            };
            reported.insert(section, ids);
        }

        let mut their_votes = reported.get(&Section::Agreement).into_iter().flatten();
        if is_whole && their_votes.all(|id| local.has(Section::Agreement, id)) {
            ctx.has_votes_of(&from);
        }

        // Between a lean miner and another node, only what the miner keeps is offered.
        let is_narrow = ctx.is_lean() || ctx.is_lean_peer(&from);
        let local = &local.kept_by(is_narrow.then(|| ctx.me().unwrap_or_default()));
        let mut wanted = Vec::new();
        let mut batch = ObjectBatch::default();
        // Agreement messages go first, because they are needed to close the epoch.
        for section in [Section::Agreement, Section::Pool, Section::Round] {
            let Some(theirs) = reported.get(&section) else { continue };
            let remote = RemoteSection { peer: from, section, after: &after, ids: theirs };
            self.compare(ctx, local, remote, &mut wanted, &mut batch);
        }

        wanted.truncate(limits::REQUEST_IDS);
        if wanted.is_empty() && batch.is_empty() {
            return;
        }
        let epoch = ctx.closing().get();
        let ObjectBatch { items, messages, .. } = batch;
        let request = proto::TradeRequest { epoch, items, messages, wanted };
        ctx.ask_for(from, RequestKind::Trade, proto::request::Request::Trade(request));
    }

    /// Compares one section with a peer's ids. Adds the ids to request to `wanted`, and the objects
    /// to offer to `batch`.
    fn compare(
        &mut self,
        ctx: &Context,
        local: &LocalObjects<'_>,
        remote: RemoteSection<'_>,
        wanted: &mut Vec<Vec<u8>>,
        batch: &mut ObjectBatch,
    ) {
        let RemoteSection { peer, section, after, ids: theirs } = remote;
        let now = ctx.now().mono;
        let wait = gossip_time(ctx);
        let ours = local.held(section);
        for id in theirs.difference(&ours) {
            if !local.has(section, id) && self.is_due(*id, now, wait) {
                wanted.push(id.to_vec());
            }
        }

        let last = last_covered(theirs, after.as_bytes());
        let mut lacked: Vec<Id> = ours.difference(theirs).copied().collect();
        if let Some(last) = last {
            lacked.retain(|id| rank(id, after) <= rank(&last, after));
        }
        // Send commits before the answers that reveal them.
        lacked.sort_by_key(|id| local.round_kind(*id));
        for id in lacked {
            if self.may_offer(peer, id, now, wait) {
                local.pack(batch, id);
            }
        }
    }

    /// Records the outcome for one reconciled object. Returns false if the sender is at fault, in
    /// which case the rest of its data is skipped.
    pub(crate) fn record_reconciled(
        &mut self,
        ctx: &mut Context,
        from: Hotkey,
        id: Id,
        result: Result<(), Rejection>,
    ) -> bool {
        match result {
            Ok(()) => {
                self.reconciled = self.reconciled.saturating_add(1);
                if self.is_gossip_failing() {
                    self.expedite_exchange(ctx);
                }
                true
            }
            Err(rejection) => {
                // An item's id does not cover its signature, and rate limits are per sender, so in
                // these two cases another peer may still deliver an acceptable copy.
                if !matches!(rejection, Rejection::BadSignature | Rejection::PeerRate) {
                    self.refuse(id);
                }
                if rejection.blames_sender() {
                    ctx.send(Effect::Penalize(from, rejection));
                }
                !rejection.blames_sender()
            }
        }
    }
}

/// Returns the peers that can fill this node's gaps. A lean miner has little to give to a node that
/// reaches the committee, and needs members that understand its request.
fn useful_peers(ctx: &Context) -> BTreeSet<Hotkey> {
    if ctx.is_lean() {
        return ctx.members().filter(|member| ctx.serves_lean(member)).collect();
    }
    let needs_all = !ctx.reaches_quorum() || ctx.members().next().is_none();
    if needs_all { ctx.connected().clone() } else { ctx.full_peers() }
}

/// Returns the time allowed for gossip to reach all nodes: a fiftieth of the epoch, at least 20 ms.
fn gossip_time(ctx: &Context) -> u64 {
    (ctx.schedule().epoch / 50).max(20)
}

/// Returns a section's checksum. Two checksums are equal if and only if the sets of ids are.
fn sum(section: Section, ids: &BTreeSet<Id>) -> Digest {
    let number = section.number().to_be_bytes();
    let mut parts: Vec<&[u8]> = vec![&number];
    parts.extend(ids.iter().map(<[u8; 32]>::as_slice));
    tagged_hash("ganglion/held", &parts)
}

/// Iterates over all ids in ascending order, starting after `after` and wrapping around.
fn ids_after<'a>(ids: &'a BTreeSet<Id>, after: &Id) -> impl Iterator<Item = Id> + 'a {
    let behind = ids.range((Bound::Excluded(*after), Bound::Unbounded));
    let before = ids.range((Bound::Unbounded, Bound::Included(*after)));
    behind.chain(before).copied()
}

/// Returns an id's sort key in the wrap-around order that starts after `after`.
fn rank(id: &Id, after: &Digest) -> (bool, Id) {
    (id <= after.as_bytes(), *id)
}

/// Returns the last id that a possibly truncated response covers, or `None` if it is complete.
fn last_covered(ids: &BTreeSet<Id>, after: &Id) -> Option<Id> {
    if ids.len() < limits::SECTION_IDS {
        return None;
    }
    ids_after(ids, after).last()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(bytes: &[u8]) -> BTreeSet<Id> {
        bytes.iter().map(|byte| [*byte; 32]).collect()
    }

    #[test]
    fn checksums_match_only_for_the_same_ids_and_section() {
        let one = sum(Section::Pool, &ids(&[1, 2]));
        assert_eq!(one, sum(Section::Pool, &ids(&[2, 1])));
        assert_ne!(one, sum(Section::Pool, &ids(&[1, 2, 3])));
        assert_ne!(one, sum(Section::Round, &ids(&[1, 2])));
    }

    #[test]
    fn circular_iteration_begins_after_the_start_and_visits_each_id_once() {
        let ids = ids(&[1, 3, 5]);
        let from =
            |start: u8| -> Vec<u8> { ids_after(&ids, &[start; 32]).map(|id| id[0]).collect() };
        assert_eq!(from(0), [1, 3, 5]);
        assert_eq!(from(3), [5, 1, 3]);
        assert_eq!(from(9), [1, 3, 5]);
    }

    #[test]
    fn objects_are_neither_fetched_nor_offered_during_the_gossip_grace_period() {
        let mut tracker = Differences::default();
        let peer = Hotkey::new([7; 32]);
        let id = [1; 32];
        assert!(!tracker.is_due(id, 1_000, 200));
        assert!(!tracker.is_due(id, 1_199, 200));
        assert!(tracker.is_due(id, 1_200, 200));
        tracker.record_gossip(id, 2_000);
        assert!(!tracker.may_offer(peer, id, 2_100, 200));
        assert!(tracker.may_offer(peer, id, 2_200, 200));
        assert!(tracker.may_offer(peer, id, 2_300, 200));
        assert!(!tracker.may_offer(peer, id, 2_400, 200), "a third offer");
    }

    #[test]
    fn peers_are_asked_in_turn_and_unresponsive_ones_only_after_a_timeout() {
        let mut tracker = Differences::default();
        let peers: BTreeSet<Hotkey> = (1..=5).map(|byte| Hotkey::new([byte; 32])).collect();
        let mut ask = |now: u64, answers: &[u8]| -> Vec<u8> {
            let asked = tracker.next_peers(&Hotkey::default(), &peers, now, 1_000);
            for peer in &asked {
                tracker.asked.insert(*peer, (now, false));
            }
            for byte in answers {
                tracker.answered(&Hotkey::new([*byte; 32]));
            }
            asked.iter().map(|peer| peer.as_bytes()[0]).collect()
        };
        assert_eq!(ask(100, &[1, 3]), [1, 2, 3]);
        assert_eq!(ask(200, &[4, 5]), [4, 5, 1]);
        assert_eq!(ask(300, &[]), [3, 4, 5]);
        assert_eq!(ask(400, &[]), [0_u8; 0]);
        assert_eq!(ask(1_100, &[]), [2]);
        assert_eq!(ask(1_300, &[]), [1, 3, 4]);
    }

    #[test]
    fn nodes_with_the_same_peers_begin_with_different_ones() {
        let all: BTreeSet<Hotkey> = (0..64).map(|byte| Hotkey::new([byte; 32])).collect();
        let asked = all.iter().flat_map(|own| Differences::default().next_peers(own, &all, 0, 0));
        assert_eq!(asked.collect::<BTreeSet<_>>(), all);
    }

    #[test]
    fn a_node_without_gossip_fetches_at_once_but_never_what_it_refused() {
        let mut tracker = Differences { reconciled: 1, ..Differences::default() };
        assert!(tracker.is_due([1; 32], 0, 200));
        tracker.refuse([1; 32]);
        assert!(!tracker.is_due([1; 32], 0, 200));
        tracker.epoch_passed();
        assert!(!tracker.is_gossip_failing());
    }

    #[test]
    fn the_per_object_tables_are_bounded() {
        let mut tracker = Differences::default();
        let id = |n: usize| {
            let mut id = [0; 32];
            id[..8].copy_from_slice(&n.to_be_bytes());
            id
        };
        let peer = Hotkey::new([7; 32]);
        for n in 0..TRACKED_MAX + 10 {
            tracker.record_gossip(id(n), 0);
            tracker.is_due(id(n), 0, 1);
            tracker.may_offer(peer, id(n), 1, 1);
            tracker.refuse(id(n));
        }
        let sizes = [
            tracker.arrived_at.len(),
            tracker.reported_at.len(),
            tracker.offered.len(),
            tracker.refused.len(),
        ];
        assert!(sizes.iter().all(|size| *size <= TRACKED_MAX), "{sizes:?}");
        assert!(tracker.may_offer(Hotkey::new([8; 32]), id(0), 1, 1), "other peers get offers");
    }
}

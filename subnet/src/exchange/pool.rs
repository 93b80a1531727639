//! The pool of authenticated items that can still be included in a cut.
//!
//! When too many accounts wait, they are drawn by lot, weighted by their holdings. Serving the
//! richest first would let a few hundred accounts shut out all poorer ones, and equal chances would
//! reward whoever opens the most accounts.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ganglion_consensus::ledger::{Priority, State, Turns, admissible};
use ganglion_types::{
    Body, Coldkey, Digest, Epoch, Evidence, Hotkey, Item, ItemId, Kind, Operation, Rao, RegistryOp,
    inject, limits,
};

use super::intake::Rejection;

/// Items that a cut can include, whose signature was valid and that were admissible on arrival.
///
/// Each [`Part`] has capacity for four times as many items as one inclusion list may contain. These
/// quotas also apply:
///
/// * [`Pool::WEIGHTS`] weight vectors per signer, and as many commits;
/// * [`Pool::REVEALS`] reveals per signer;
/// * [`Pool::EVIDENCE`] pieces of evidence per offender;
/// * [`Pool::OPERATIONS`] operations per account;
/// * one registration and `Pool::MEMBERSHIP_OPS` other operations per hotkey;
/// * [`Pool::REGISTRY`] operations per committee member about another chain's registry.
#[derive(Clone, Debug, Default)]
pub struct Pool {
    items: BTreeMap<ItemId, Item>,
    /// Item counts by part, kind and signer. Weight vectors and commits have separate quotas.
    held: BTreeMap<(Part, Kind, [u8; 32]), usize>,
    parts: BTreeMap<Part, usize>,
    /// Balances and stakes for ranking items, loaded when a ranked part first becomes full.
    holdings: Option<Holdings>,
    /// The nonces and ids of each account's operations.
    queues: BTreeMap<Coldkey, BTreeSet<(u64, ItemId)>>,
    /// The operations that were submitted to this node.
    submitted: BTreeSet<ItemId>,
    /// The item of each full part that is evicted next, until the pool changes.
    weakest: BTreeMap<Part, (Rank, ItemId)>,
    /// For each hotkey, the first epoch whose offences can be slashed. Loaded when evidence first
    /// arrives.
    answering: Option<BTreeMap<Hotkey, Epoch>>,
}

/// A section of the pool with its own capacity, so that items that anyone can sign cannot crowd out
/// the items of committee members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// Weight vectors and weight commits. Permit holders' quotas cannot exceed this part's
    /// capacity.
    Weights,
    /// Weight reveals. Permit holders' quotas cannot exceed this part's capacity.
    Reveals,
    /// Evidence.
    Evidence,
    /// Committee members' operations about another chain's registry. Their quotas cannot exceed
    /// this part's capacity.
    Registry,
    /// Proof-of-work registrations, which inclusion lists rank by their work.
    Registrations,
    /// Other operations of hotkeys, which inclusion lists rank by the stake on the hotkey.
    Tenancies,
    /// Operations of accounts, which take turns as in inclusion lists.
    Operations,
}

impl Part {
    const fn of(item: &Item) -> Self {
        match item.body() {
            Body::WeightReveal(_) => Self::Reveals,
            Body::Evidence(_) => Self::Evidence,
            Body::RegistryOp(RegistryOp { operation, .. }) => match operation {
                Operation::Register { .. } => Self::Registrations,
                operation if operation.is_of_registry() => Self::Registry,
                operation if operation.is_of_hotkey() || operation.as_link().is_some() => {
                    Self::Tenancies
                }
                operation if operation.is_heartbeat() => Self::Tenancies,
                _ => Self::Operations,
            },
            _ => Self::Weights,
        }
    }

    /// Returns whether a new item can evict a lower-ranked one when this part is full.
    const fn is_ranked(self) -> bool {
        matches!(self, Self::Evidence | Self::Tenancies | Self::Operations)
    }

    /// Returns the maximum number of items in this part.
    #[must_use]
    pub const fn most(self) -> usize {
        let registrations = limits::LIST_OPERATIONS / 4;
        let listed = match self {
            Self::Weights | Self::Registry => limits::COMMITTEE,
            Self::Reveals => limits::LIST_REVEALS,
            Self::Evidence => limits::LIST_EVIDENCE,
            Self::Registrations | Self::Tenancies => registrations,
            Self::Operations => limits::LIST_OPERATIONS.saturating_sub(registrations),
        };
        listed.saturating_mul(4)
    }

    /// Returns the maximum number of items per kind and signer or, for evidence, per offender.
    const fn quota_per_signer(self) -> usize {
        match self {
            Self::Weights => Pool::WEIGHTS,
            Self::Reveals => Pool::REVEALS,
            Self::Evidence => Pool::EVIDENCE,
            Self::Registry => Pool::REGISTRY,
            // The proof of work does not cover `valid_until`, so one solution could be reused for a
            // thousand items.
            Self::Registrations => 1,
            Self::Tenancies => Pool::MEMBERSHIP_OPS,
            Self::Operations => Pool::OPERATIONS,
        }
    }
}

/// Returns the quota keys that an item counts against: its signer's and, for a link, also the
/// linked hotkey's, because one of a link's two keys is free to create.
fn holders(item: &Item) -> impl Iterator<Item = (Part, Kind, [u8; 32])> + use<> {
    let linked = match item.body() {
        Body::RegistryOp(op) => op.operation.as_link().map(|link| *link.hotkey.as_bytes()),
        _ => None,
    };
    let part = Part::of(item);
    let kind = item.kind();
    std::iter::once(*item.body().signer()).chain(linked).map(move |key| (part, kind, key))
}

impl Pool {
    /// Weight vectors per signer: one that counts, its replacement, and a pair that proves
    /// equivocation.
    pub const WEIGHTS: usize = 4;
    /// Reveals per signer: the quota for weight vectors, for each commit that can be open.
    pub const REVEALS: usize = Self::WEIGHTS * limits::OPEN_COMMITS;
    /// Pieces of evidence per offender. One is enough to punish, but there are several kinds of
    /// offence.
    pub const EVIDENCE: usize = 8;
    /// Operations per account: twice its window of 16 nonces.
    pub const OPERATIONS: usize = 32;
    /// Operations per hotkey, excluding registrations: enough to change its role or deregister, and
    /// to revise that decision.
    pub const MEMBERSHIP_OPS: usize = 4;

    /// Operations per committee member about another chain's registry: an observation and a
    /// snapshot, for each of two blocks.
    pub const REGISTRY: usize = 4;

    /// Checks that the item is new and within its signer's quota and the pool's capacity. This is
    /// cheap and precedes signature verification. An item of a ranked part passes even if the part
    /// is full, and then fits only if [`Pool::evict_for`] frees capacity.
    ///
    /// # Errors
    /// [`Rejection::Duplicate`], [`Rejection::SignerRate`] or [`Rejection::Full`].
    pub fn has_capacity(&self, item: &Item) -> Result<(), Rejection> {
        if self.items.contains_key(&item.id()) {
            return Err(Rejection::Duplicate);
        }
        let held = holders(item).filter_map(|holder| self.held.get(&holder)).max();
        if held.copied().unwrap_or(0) >= Part::of(item).quota_per_signer() {
            return Err(Rejection::SignerRate);
        }
        if self.is_full(item) && !Part::of(item).is_ranked() {
            return Err(Rejection::Full);
        }
        Ok(())
    }

    /// Returns whether the part that this item belongs to is full.
    #[must_use]
    pub fn is_full(&self, item: &Item) -> bool {
        let part = Part::of(item);
        self.parts.get(&part).is_some_and(|held| *held >= part.most())
    }

    /// Inserts an authenticated, admissible item. Does nothing if there is no capacity for it.
    pub fn insert(&mut self, item: Item) {
        if self.has_capacity(&item).is_ok() && !self.is_full(&item) {
            for holder in holders(&item) {
                let held = self.held.entry(holder).or_insert(0);
                *held = held.saturating_add(1);
            }
            let part = self.parts.entry(Part::of(&item)).or_insert(0);
            *part = part.saturating_add(1);
            if let Some(account) = account_of(&item) {
                self.queues.entry(account).or_default().insert((nonce(&item), item.id()));
            }
            self.weakest.clear();
            self.items.insert(item.id(), item);
        }
    }

    /// If the item's part is ranked and full, evicts the lowest-ranked entry, provided that `item`
    /// ranks higher. The ranking is the one that inclusion lists use. Without eviction, many nearly
    /// empty accounts could keep all others out of the pool.
    pub fn evict_for(&mut self, item: &Item, state: &State) {
        if let Some(id) = self.displaced_by(item, state) {
            self.remove(&id);
        }
    }

    /// The item that `item` would evict, if its part is ranked and full.
    pub(crate) fn displaced_by(&mut self, item: &Item, state: &State) -> Option<ItemId> {
        let part = Part::of(item);
        if !self.is_full(item) || !part.is_ranked() {
            return None;
        }

        let mut holdings = self.holdings.take().unwrap_or_else(|| Holdings::of(state));
        let weakest = self.weakest.get(&part).copied().or_else(|| {
            let waiting = self.items.iter().filter(|(_, item)| Part::of(item) == part);
            let ranked =
                waiting.map(|(id, item)| (self.rank(item, &mut holdings), nonce(item), *id));
            let last = ranked.min_by_key(|(rank, nonce, id)| (*rank, Reverse((*nonce, *id))));
            last.map(|(rank, _, id)| (rank, id))
        });
        let mut rank = self.rank(item, &mut holdings);
        self.holdings = Some(holdings);

        let (lowest, id) = weakest?;
        self.weakest.insert(part, (lowest, id));
        // A replacement must be clearly ahead. Otherwise accounts that arrive in rising order would
        // each be accepted and forwarded.
        rank.turn /= 2;
        (rank > lowest).then_some(id)
    }

    /// Makes an operation that is submitted to this node outrank its equals from peers, so that it
    /// stays here until it gets a turn.
    pub(crate) fn favour(&mut self, id: ItemId) {
        let items = &self.items;
        self.submitted.retain(|id| items.contains_key(id));
        self.submitted.insert(id);
        self.weakest.clear();
    }

    fn rank(&self, item: &Item, holdings: &mut Holdings) -> Rank {
        let Some(account) = account_of(item) else { return holdings.rank_by_stake(item) };
        let queue = self.queues.get(&account);
        let position = queue.map_or(0, |queue| queue.range(..(nonce(item), item.id())).count());
        inject!(Bug::RichestFirst, position = 0);
        let Holdings { turns, drawn, .. } = holdings;
        Rank {
            position: Reverse(position),
            is_submitted: self.submitted.contains(&item.id()),
            turn: *drawn.entry(account).or_insert_with(|| turns.priority(&account)),
            ..Rank::default()
        }
    }

    /// Returns whether the offender has anything that this agreement offence could slash. The
    /// admissibility check gives the same answer, but is more expensive. A cheap check is needed
    /// because inadmissible evidence is dropped before its signatures are verified, so forging it
    /// carries no penalty.
    pub fn may_cost(&mut self, offence: &Evidence, state: &State) -> bool {
        let answering = self.answering.get_or_insert_with(|| state.answering());
        answering.get(offence.offender()).is_some_and(|from| *from <= offence.epoch())
    }

    fn remove(&mut self, id: &ItemId) {
        let Some(item) = self.items.remove(id) else { return };

        for holder in holders(&item) {
            self.held.entry(holder).and_modify(|count| *count = count.saturating_sub(1));
        }
        self.parts.entry(Part::of(&item)).and_modify(|count| *count = count.saturating_sub(1));
        if let Some(queue) = account_of(&item).and_then(|account| self.queues.get_mut(&account)) {
            queue.remove(&(nonce(&item), *id));
        }
        self.weakest.clear();
    }

    /// Returns the item with this id.
    #[must_use]
    pub fn get(&self, id: &ItemId) -> Option<&Item> {
        self.items.get(id)
    }

    /// Iterates over all items in ascending order of id.
    pub fn iter(&self) -> impl Iterator<Item = &Item> {
        self.items.values()
    }

    /// Iterates over all item ids in ascending order.
    pub fn ids(&self) -> impl Iterator<Item = &ItemId> {
        self.items.keys()
    }

    /// Removes the items that a cut included and those that are inadmissible in the new state.
    /// `decided` must be sorted.
    pub fn settle(&mut self, decided: &[ItemId], state: &State) {
        let items = std::mem::take(&mut self.items);
        self.held.clear();
        self.parts.clear();
        self.queues.clear();
        self.weakest.clear();
        self.holdings = None;
        self.answering = None;
        for (id, item) in items {
            if decided.binary_search(&id).is_err() && admissible(state, &item).is_ok() {
                self.insert(item);
            }
        }
    }
}

/// The balances and stakes by which signers and offenders are ranked.
#[derive(Clone, Debug)]
struct Holdings {
    turns: Turns,
    /// The priorities that have been drawn from `turns`.
    drawn: BTreeMap<Coldkey, u128>,
    at_stake: BTreeMap<Hotkey, Rao>,
    standings: BTreeMap<Hotkey, Priority>,
    members: BTreeSet<Hotkey>,
}

/// An item's eviction rank, compared field by field; the lowest is evicted first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    /// Set for slashing evidence and committee members' heartbeats.
    is_urgent: bool,
    /// The stake of the signing hotkey or the offender, with a tie-breaker.
    stake: Priority,
    /// The number of the account's operations before this one.
    position: Reverse<usize>,
    is_submitted: bool,
    /// The account's priority in this epoch's lottery.
    turn: u128,
}

impl Holdings {
    fn of(state: &State) -> Self {
        let at_stake = state.at_stake();
        let mut standings = state.priorities(&at_stake);
        for hotkey in state.links().keys() {
            let priority = standings.get(&state.acting_key(hotkey)).copied();
            standings.extend(priority.map(|priority| (*hotkey, priority)));
        }
        let members = state.committee().into_iter().map(|member| member.hotkey).collect();
        Self { turns: Turns::of(state), drawn: BTreeMap::new(), at_stake, standings, members }
    }

    fn rank_by_stake(&self, item: &Item) -> Rank {
        let signer = *item.body().signer();
        let tie_breaker = Reverse(Digest::new(signer));
        let hotkey = Hotkey::new(signer);
        let stake = match Part::of(item) {
            Part::Tenancies => {
                let known =
                    holders(item).filter_map(|(_, _, key)| self.standings.get(&Hotkey::new(key)));
                known.max().copied().unwrap_or((Rao::ZERO, tie_breaker))
            }
            _ => (self.at_stake.get(&hotkey).copied().unwrap_or_default(), tie_breaker),
        };
        let is_urgent = match item.body() {
            Body::Evidence(evidence) => evidence.slashes(),
            Body::RegistryOp(op) => op.operation.is_heartbeat() && self.members.contains(&hotkey),
            _ => false,
        };
        Rank { is_urgent, stake, ..Rank::default() }
    }
}

/// The signer of an account's operation; `None` for any other item.
fn account_of(item: &Item) -> Option<Coldkey> {
    (Part::of(item) == Part::Operations).then(|| Coldkey::new(*item.body().signer()))
}

const fn nonce(item: &Item) -> u64 {
    match item.body() {
        Body::RegistryOp(op) => op.nonce,
        _ => 0,
    }
}

//! The pool of authenticated items that can still be included in a cut.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ganglion_consensus::ledger::{Priority, State, admissible};
use ganglion_types::{
    Body, Coldkey, Digest, Epoch, Evidence, Hotkey, Item, ItemId, Kind, Operation, Rao, RegistryOp,
    limits,
};

use super::intake::Rejection;

/// Items of cut kinds whose signature held and that were admissible when they came.
///
/// Bounds: of each [`Part`] four times what the fullest list names, [`Pool::WEIGHTS`] of one signer's weights and as many commits,
/// [`Pool::REVEALS`] of its reveals, [`Pool::EVIDENCE`] against one offender, [`Pool::OPERATIONS`] of one
/// account, [`Pool::TENANCY`] of one hotkey and one registration, [`Pool::REGISTRY`] of one member about another chain's registry.
#[derive(Clone, Debug, Default)]
pub struct Pool {
    items: BTreeMap<ItemId, Item>,
    /// By part, kind and signer: of weights and commits a signer has as many each.
    held: BTreeMap<(Part, Kind, [u8; 32]), usize>,
    parts: BTreeMap<Part, usize>,
    /// Looked up once a part that it ranks has no more room.
    holdings: Option<Holdings>,
    /// The first epoch whose offences cost a hotkey anything, looked up once evidence comes.
    answering: Option<BTreeMap<Hotkey, Epoch>>,
}

/// What fills up by itself: what anybody may say keeps nothing out that members say.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// Weights, or commits to them: those with a permit cannot fill it.
    Weights,
    /// Reveals: nor can they fill this.
    Reveals,
    /// Evidence.
    Evidence,
    /// What members say of another chain's registry: nor can they fill this.
    Registry,
    /// Registrations by work, which is what lists rank them by.
    Registrations,
    /// Other operations of hotkeys, which lists rank by what is at stake on them.
    Tenancies,
    /// Operations of accounts, which lists rank by what these hold.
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

    /// Whether an item takes the place of one that ranks lower where there is no more room.
    const fn is_ranked(self) -> bool {
        matches!(self, Self::Evidence | Self::Tenancies | Self::Operations)
    }

    /// Most items of it.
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

    /// Most items of one kind and signer in it, or against one offender.
    const fn most_of_one(self) -> usize {
        match self {
            Self::Weights => Pool::WEIGHTS,
            Self::Reveals => Pool::REVEALS,
            Self::Evidence => Pool::EVIDENCE,
            Self::Registry => Pool::REGISTRY,
            // How long it is valid is no part of the work: one solution would fit a thousand items.
            Self::Registrations => 1,
            Self::Tenancies => Pool::MEMBERSHIP_OPS,
            Self::Operations => Pool::OPERATIONS,
        }
    }
}

/// Whose bounds an item counts against: its signer's and, since one of a link's two keys costs nothing,
/// also the linked hotkey's.
fn holders(item: &Item) -> impl Iterator<Item = (Part, Kind, [u8; 32])> + use<> {
    let linked = match item.body() {
        Body::RegistryOp(op) => op.operation.as_link().map(|link| *link.hotkey.as_bytes()),
        _ => None,
    };
    let (part, kind) = (Part::of(item), item.kind());
    std::iter::once(*item.body().signer()).chain(linked).map(move |key| (part, kind, key))
}

impl Pool {
    /// Weights of one signer: a counting one, its replacement, and a pair that proves a lie.
    pub const WEIGHTS: usize = 4;
    /// Reveals of one signer: as many for each open commit.
    pub const REVEALS: usize = Self::WEIGHTS * limits::OPEN_COMMITS;
    /// Evidence against one offender: one piece is enough, and each kind of offence may have some.
    pub const EVIDENCE: usize = 8;
    /// Operations of one account: its window of 16 nonces, twice.
    pub const OPERATIONS: usize = 32;
    /// Operations of one hotkey, but for registrations: it changes what it does, or leaves, and may think better of it.
    pub const MEMBERSHIP_OPS: usize = 4;

    /// Former name of [`Self::MEMBERSHIP_OPS`].
    #[deprecated(note = "renamed to `MEMBERSHIP_OPS`")]
    pub const TENANCY: usize = Self::MEMBERSHIP_OPS;
    /// Words of one member about another chain's registry: an observation and a snapshot, and those of a block later.
    pub const REGISTRY: usize = 4;

    /// Whether one more item of this signer has room. Cheap: asked before the signature is checked. What
    /// is ranked may still find none: [`Pool::evict_for`].
    ///
    /// # Errors
    /// [`Rejection::Duplicate`], [`Rejection::SignerRate`] or [`Rejection::Full`].
    pub fn has_capacity(&self, item: &Item) -> Result<(), Rejection> {
        if self.items.contains_key(&item.id()) {
            return Err(Rejection::Duplicate);
        }
        let held = holders(item).filter_map(|holder| self.held.get(&holder)).max();
        if held.copied().unwrap_or(0) >= Part::of(item).most_of_one() {
            return Err(Rejection::SignerRate);
        }
        if self.is_full(item) && !Part::of(item).is_ranked() {
            return Err(Rejection::Full);
        }
        Ok(())
    }

    /// Former name of [`Self::has_capacity`].
    #[deprecated(note = "renamed to `has_capacity`")]
    pub fn room(&self, item: &Item) -> Result<(), Rejection> {
        self.has_capacity(item)
    }

    /// Whether there is no more room for what is like this item.
    #[must_use]
    pub fn is_full(&self, item: &Item) -> bool {
        let part = Part::of(item);
        self.parts.get(&part).is_some_and(|held| *held >= part.most())
    }

    /// Takes an authentic, admissible item; nothing happens without room.
    pub fn insert(&mut self, item: Item) {
        if self.has_capacity(&item).is_ok() && !self.is_full(&item) {
            for holder in holders(&item) {
                let held = self.held.entry(holder).or_insert(0);
                *held = held.saturating_add(1);
            }
            let part = self.parts.entry(Part::of(&item)).or_insert(0);
            *part = part.saturating_add(1);
            self.items.insert(item.id(), item);
        }
    }

    /// Where evidence or operations have no more room, drops the last one of whom least stands behind, if more stands behind
    /// this one: the order in which lists take them. Else many with next to nothing would keep out all others.
    pub fn evict_for(&mut self, item: &Item, state: &State) {
        let part = Part::of(item);
        if !self.is_full(item) || !part.is_ranked() {
            return;
        }
        let holdings = self.holdings.get_or_insert_with(|| Holdings::of(state));
        let waiting = self.items.iter().filter(|(_, item)| Part::of(item) == part);
        let last =
            waiting.min_by_key(|(id, item)| (holdings.rank(item), Reverse((nonce(item), **id))));
        let last = last.filter(|(_, last)| holdings.rank(item) > holdings.rank(last));
        if let Some(id) = last.map(|(id, _)| *id) {
            self.remove(&id);
        }
    }

    /// Former name of [`Self::evict_for`].
    #[deprecated(note = "renamed to `evict_for`")]
    pub fn make_room(&mut self, item: &Item, state: &State) {
        self.evict_for(item, state);
    }

    /// Whether an offence of agreement may cost the offender anything. The state tells it too, at a price: and forged evidence that
    /// would change nothing blames nobody, as its signatures are not looked at.
    pub fn may_cost(&mut self, offence: &Evidence, state: &State) -> bool {
        let answering = self.answering.get_or_insert_with(|| state.answering());
        answering.get(offence.offender()).is_some_and(|from| *from <= offence.epoch())
    }

    fn remove(&mut self, id: &ItemId) {
        let Some(item) = self.items.remove(id) else { return };
        let lower = |count: &mut usize| *count = count.saturating_sub(1);
        for holder in holders(&item) {
            self.held.entry(holder).and_modify(lower);
        }
        self.parts.entry(Part::of(&item)).and_modify(lower);
    }

    /// An item by id.
    #[must_use]
    pub fn get(&self, id: &ItemId) -> Option<&Item> {
        self.items.get(id)
    }

    /// All items, by id.
    pub fn iter(&self) -> impl Iterator<Item = &Item> {
        self.items.values()
    }

    /// Ids of all, rising.
    pub fn ids(&self) -> impl Iterator<Item = &ItemId> {
        self.items.keys()
    }

    /// Drops what was decided and what the new state does not admit any more.
    pub fn settle(&mut self, decided: &[ItemId], state: &State) {
        let items = std::mem::take(&mut self.items);
        self.held.clear();
        self.parts.clear();
        self.holdings = None;
        self.answering = None;
        for (id, item) in items {
            if decided.binary_search(&id).is_err() && admissible(state, &item).is_ok() {
                self.insert(item);
            }
        }
    }
}

/// What stands behind those who speak, or are spoken of.
#[derive(Clone, Debug)]
struct Holdings {
    accounts: BTreeMap<Coldkey, Rao>,
    at_stake: BTreeMap<Hotkey, Rao>,
    standings: BTreeMap<Hotkey, Priority>,
    members: BTreeSet<Hotkey>,
}

/// Whether it slashes or keeps a member's seat, then what stands behind its signer or offender, and that one's place among equals.
type Rank = (bool, Priority);

impl Holdings {
    fn of(state: &State) -> Self {
        let at_stake = state.at_stake();
        let mut standings = state.priorities(&at_stake);
        for hotkey in state.links().keys() {
            let standing = standings.get(&state.acting_key(hotkey)).copied();
            standings.extend(standing.map(|standing| (*hotkey, standing)));
        }
        let members = state.committee().into_iter().map(|one| one.hotkey).collect();
        Self { accounts: state.holdings(), at_stake, standings, members }
    }

    fn rank(&self, item: &Item) -> Rank {
        let signer = *item.body().signer();
        let by_key =
            |held: Option<&Rao>| (held.copied().unwrap_or_default(), Reverse(Digest::new(signer)));
        let hotkey = Hotkey::new(signer);
        let standing = match Part::of(item) {
            Part::Operations => by_key(self.accounts.get(&Coldkey::new(signer))),
            Part::Tenancies => {
                let known = |(_, _, key)| self.standings.get(&Hotkey::new(key)).copied();
                holders(item).filter_map(known).max().unwrap_or(by_key(None))
            }
            _ => by_key(self.at_stake.get(&hotkey)),
        };
        let is_urgent = match item.body() {
            Body::Evidence(evidence) => evidence.slashes(),
            Body::RegistryOp(op) => op.operation.is_heartbeat() && self.members.contains(&hotkey),
            _ => false,
        };
        (is_urgent, standing)
    }
}

const fn nonce(item: &Item) -> u64 {
    match item.body() {
        Body::RegistryOp(op) => op.nonce,
        _ => 0,
    }
}

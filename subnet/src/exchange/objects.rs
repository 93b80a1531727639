//! The objects that two nodes compare and trade in anti-entropy.

use std::collections::BTreeSet;

use ganglion_types::{
    AgreementMessage, Canonical as _, Digest, Hotkey, Item, ItemId, Kind, limits, proto,
};

use super::pool::Pool;
use crate::close::Close;
use crate::round::tasks::Round;

/// A set of objects that two nodes compare. The variants are in the order of a request's checksums.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Section {
    /// Pooled items, which a cut can include.
    Pool,
    /// Tasks, commits and answers of the running round.
    Round,
    /// Inclusion lists, votes, proposals and certificates of the current height.
    Agreement,
}

impl Section {
    pub(super) const ALL: [Self; limits::SECTIONS] = [Self::Pool, Self::Round, Self::Agreement];

    pub(super) const fn number(self) -> u32 {
        match self {
            Self::Pool => 1,
            Self::Round => 2,
            Self::Agreement => 3,
        }
    }

    /// Returns the index of this section's checksum in a request.
    pub(super) const fn index(self) -> usize {
        match self {
            Self::Pool => 0,
            Self::Round => 1,
            Self::Agreement => 2,
        }
    }

    pub(super) fn from_number(number: u32) -> Option<Self> {
        Self::ALL.into_iter().find(|section| section.number() == number)
    }
}

/// The id of an item, or the digest of an agreement message.
pub(crate) type Id = [u8; 32];

/// The items and messages that one side sends in a reconciliation, within the size limits.
#[derive(Debug, Default)]
pub(crate) struct ObjectBatch {
    pub(crate) items: Vec<proto::Item>,
    pub(crate) messages: Vec<proto::AgreementMessage>,
    bytes: usize,
}

impl ObjectBatch {
    fn fits(&self, bytes: usize) -> bool {
        self.bytes.saturating_add(bytes) <= limits::RECONCILIATION_BYTES
    }

    fn item(&mut self, item: &Item) {
        let bytes = item.encoded_len();
        if self.items.len() < limits::REQUEST_IDS && self.fits(bytes) {
            self.bytes = self.bytes.saturating_add(bytes);
            self.items.push(item.to_proto());
        }
    }

    fn message(&mut self, message: &AgreementMessage) {
        let bytes = message.encoded_len();
        if self.messages.len() < limits::PUSH_MESSAGES && self.fits(bytes) {
            self.bytes = self.bytes.saturating_add(bytes);
            self.messages.push(message.to_proto());
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.items.is_empty() && self.messages.is_empty()
    }
}

/// Returns whether a lean miner keeps other nodes' items of this kind.
pub(crate) const fn is_kept_when_lean(kind: Kind) -> bool {
    matches!(kind, Kind::TaskBatch | Kind::TaskSeed | Kind::RegistryOp | Kind::Evidence)
}

/// A read-only view of the objects that this node compares with its peers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LocalObjects<'a> {
    pool: &'a Pool,
    round: &'a Round,
    close: &'a Close,
    /// If set, the view has only what lean miners keep, and the items that this key signed.
    author: Option<Hotkey>,
}

impl<'a> LocalObjects<'a> {
    pub(crate) const fn new(pool: &'a Pool, round: &'a Round, close: &'a Close) -> Self {
        Self { pool, round, close, author: None }
    }

    /// Narrows the view to what a lean miner keeps, if one is given.
    pub(crate) const fn kept_by(self, author: Option<Hotkey>) -> Self {
        Self { author, ..self }
    }

    pub(super) const fn is_whole(&self) -> bool {
        self.author.is_none()
    }

    /// Returns the sorted ids of the objects in a section.
    pub(super) fn held(&self, section: Section) -> BTreeSet<Id> {
        self.ids(section).copied().collect()
    }

    /// Iterates over the ids of the objects in a section, in storage order.
    pub(super) fn ids(&self, section: Section) -> Box<dyn Iterator<Item = &Id> + '_> {
        match section {
            Section::Pool => {
                let all = self.pool.ids().zip(self.pool.iter());
                let shown = all.filter(|(_, item)| self.shows(item.kind(), item.body().signer()));
                Box::new(shown.map(|(id, _)| id.as_bytes()))
            }
            Section::Round => {
                let all = self.round.signed_ids();
                let shown = all.filter(|(kind, signer, _)| self.shows(*kind, signer.as_bytes()));
                Box::new(shown.map(|(_, _, id)| id.as_bytes()))
            }
            Section::Agreement if self.is_whole() => {
                Box::new(self.close.messages().ids().map(Digest::as_bytes))
            }
            Section::Agreement => Box::new(std::iter::empty()),
        }
    }

    fn shows(&self, kind: Kind, signer: &[u8; 32]) -> bool {
        self.author.is_none_or(|author| is_kept_when_lean(kind) || author.as_bytes() == signer)
    }

    /// Returns the kind of the round item with this id, if a copy was kept.
    pub(super) fn round_kind(&self, id: Id) -> Option<Kind> {
        self.round.kept(&ItemId::new(id)).map(Item::kind)
    }

    /// Adds the object with this id to `batch`, if this node has it and it fits.
    pub(super) fn pack(&self, batch: &mut ObjectBatch, id: Id) {
        let item = ItemId::new(id);
        if let Some(message) = self.close.messages().get(&Digest::new(id)) {
            batch.message(message);
        } else if let Some(item) = self.pool.get(&item).or_else(|| self.round.kept(&item)) {
            batch.item(item);
        }
    }

    /// Returns whether this node has already accepted an object that the section's ids may not
    /// include.
    pub(super) fn has(&self, section: Section, id: &Id) -> bool {
        match section {
            Section::Pool => self.close.item(self.pool, &ItemId::new(*id)).is_some(),
            Section::Round => self.round.kept(&ItemId::new(*id)).is_some(),
            Section::Agreement => self.close.messages().has_seen(&Digest::new(*id)),
        }
    }
}

//! What a referee stores: each coldkey's sum of the slices so far, and the claims that still wait.
//!
//! A *date* is an epoch that is counted across relaunches.
//!
//! Each slice is read once, and its unsettled parts become claims. Waiting until a whole slice is
//! settled would let one track's queue hold up all others, and would need results that may be
//! pruned by then. After a relaunch, a referee reads the rest from the parent's directory, so that
//! the move never waits for a chain.

use std::collections::BTreeMap;

use ganglion_types::Coldkey;
use serde::{Deserialize, Serialize};

use super::Account;
use super::sending::PendingTransaction;

/// A coldkey, which is stored as its address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Owner(pub Coldkey);

impl TryFrom<String> for Owner {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse().map(Self).map_err(|_| "invalid coldkey")
    }
}

impl From<Owner> for String {
    fn from(owner: Owner) -> Self {
        owner.0.to_string()
    }
}

/// How far the ledger has been read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor {
    /// The id of the subnet, in hexadecimal, once it is a successor of the prize's own.
    pub successor: Option<String>,
    /// The last epoch whose winners are known.
    pub epoch: u64,
    /// The dates of the entries that were waiting at the last relaunch, by uid.
    pub carried: BTreeMap<u16, u64>,
}

/// A share of a slice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    /// The track, and the date of the last waiting entry that may still claim this part.
    pub waits_for: Option<(u8, u64)>,
    /// Who gets it, unless such an entry wins.
    pub owner: Option<Owner>,
    /// Its size, in the units of [`Slice::share`](super::Slice::share).
    pub share: u128,
}

/// An entry that has taken the lead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Win {
    /// Its track.
    pub track: u8,
    /// The date of its submission.
    pub date: u64,
    /// Its coldkey.
    pub owner: Owner,
}

/// The entries that wait on one track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Queue {
    /// The date of the oldest.
    pub oldest: u64,
    /// The counted epochs of their trials.
    pub rounds: u64,
    /// The most epochs for which working validators can leave both unchanged.
    pub patience: u64,
}

/// What the ledger has decided since a cursor.
#[derive(Clone, Debug, Default)]
pub struct Reading {
    /// The new cursor.
    pub cursor: Cursor,
    /// The wins since the old one, oldest first. Only needed while claims wait.
    pub wins: Vec<Win>,
    /// The tracks on which entries wait.
    pub queues: BTreeMap<u8, Queue>,
    /// The division of the slice that was asked for, if that is due and over.
    pub parts: Option<Vec<Part>>,
}

/// A coldkey's pay that did not go to the account of its present note.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Explained {
    /// That account, or zero.
    pub(super) account: Account,
    /// The part that followed earlier notes.
    pub(super) earlier: u128,
    /// The rest.
    pub(super) lost: u128,
}

/// The sums of one prize.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Sums {
    pub(super) cursor: Cursor,
    /// The number of slices that are in the sums.
    pub(super) slices: u64,
    pub(super) shares: BTreeMap<Owner, u128>,
    pub(super) claims: Vec<Part>,
    /// `None` until the contract has been compared with a complete book.
    pub(super) explained: Option<BTreeMap<Owner, Explained>>,
    /// The fees paid for this prize, in wei.
    pub(super) spent: u128,
    pub(super) is_closed: bool,
}

impl Sums {
    pub(super) fn apply(&mut self, reading: &Reading) {
        for win in &reading.wins {
            let is_claimed = |(track, date)| track == win.track && win.date <= date;
            for claim in self.claims.iter_mut().filter(|it| it.waits_for.is_some_and(is_claimed)) {
                claim.owner = Some(win.owner);
            }
        }
        self.cursor.clone_from(&reading.cursor);
        self.slices += u64::from(reading.parts.is_some());

        let is_waiting = |(track, date): &(u8, u64)| {
            reading.queues.get(track).is_some_and(|queue| queue.oldest <= *date)
        };
        let mut open: BTreeMap<_, u128> = BTreeMap::new();
        for part in self.claims.iter().chain(reading.parts.iter().flatten()) {
            match (part.waits_for.filter(is_waiting), part.owner) {
                (Some(key), owner) => *open.entry((key, owner)).or_default() += part.share,
                (None, Some(owner)) => *self.shares.entry(owner).or_default() += part.share,
                (None, None) => {}
            }
        }

        let claim = |((key, owner), share)| Part { waits_for: Some(key), owner, share };
        self.claims = open.into_iter().map(claim).collect();
    }
}

/// All that a referee stores, except the notes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Book {
    pub(super) prizes: BTreeMap<Account, Sums>,
    #[serde(rename = "flight")]
    pub(super) pending: Option<PendingTransaction>,
}

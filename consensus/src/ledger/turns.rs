//! The order in which accounts get their turn when more of them wait than a list or pool can take.
//!
//! Each epoch draws a lottery, weighted by holdings. Splitting funds over many accounts gains no
//! further turns, and no account is shut out for good. All nodes draw the same result.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::sign::tagged_hash;
use ganglion_types::{Coldkey, inject};
use ganglion_types::{CutId, Rao};

use super::state::State;

/// The lottery of one epoch.
#[derive(Clone, Debug)]
pub struct Turns {
    head: CutId,
    holdings: BTreeMap<Coldkey, Rao>,
    /// The owner's and the members' coldkeys, which go first because they vote.
    voters: BTreeSet<Coldkey>,
}

impl Turns {
    /// The lottery of the epoch after `state`.
    #[must_use]
    pub fn of(state: &State) -> Self {
        let mut voters = state.eligible_voters();
        voters.extend(state.manifest.owner);
        Self { head: state.head, holdings: state.holdings(), voters }
    }

    pub(super) const fn holdings(&self) -> &BTreeMap<Coldkey, Rao> {
        &self.holdings
    }

    /// An account's priority, highest first: its holdings divided by a uniform draw. With `n` turns,
    /// it gets one with a chance of about `n` times its share of the waiting accounts' holdings.
    #[must_use]
    pub fn priority(&self, coldkey: &Coldkey) -> u128 {
        let holding = u128::from(self.holdings.get(coldkey).map_or(0, |rao| rao.get()));
        inject!(Bug::RichestFirst, return holding);
        if self.voters.contains(coldkey) {
            return u128::MAX;
        }
        let hash =
            tagged_hash("ganglion/account-turn", &[self.head.as_bytes(), coldkey.as_bytes()]);
        let draw = hash.as_bytes().first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes));
        (holding.max(1) << 64).checked_div(draw.into()).unwrap_or(u128::MAX)
    }
}

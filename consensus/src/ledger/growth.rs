//! Bounds the state under `rules = 3` (`docs/spec/operations.md`, "Size of the state").
//!
//! An *entry* is an account, or a coldkey's position on a hotkey: its entering, staked, leaving and
//! unbonding amounts there. Opening one in a large ledger burns a fee, their number is capped, and
//! each has a bounded number of rows.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::extensions::Rules;
use ganglion_types::{Coldkey, Epoch, Hotkey, Rao, inject};

use super::stake::add;
use super::state::State;

/// The number of entries from which no further one is opened.
pub const ENTRIES_MAX: u64 = 1 << 17;
/// The number of entries below which opening one is free.
pub const ENTRIES_FREE: u64 = 1 << 12;
/// The last entry costs the supply divided by this number.
const FEE_DIVISOR: u128 = 1 << 14;
/// The number of unbonding rows of one position from which its newest ones are merged.
const UNBONDING_ROWS: usize = 7;

/// The entries of a ledger, and the supply from which their fee is derived.
#[derive(Clone, Debug)]
pub(super) struct Entries {
    positions: BTreeSet<(Hotkey, Coldkey)>,
    count: u64,
    supply: u128,
}

impl Entries {
    pub(super) fn of(state: &State) -> Self {
        let mut positions: BTreeSet<_> = state.entering.keys().copied().collect();
        positions.extend(state.unbonding.keys().map(|(_, hotkey, coldkey)| (*hotkey, *coldkey)));
        for (uid, participant) in state.participants() {
            let delegators = state.delegations(uid).map(|(coldkey, _)| coldkey);
            positions.extend(delegators.map(|coldkey| (participant.hotkey, coldkey)));
            if !state.own_stake(uid).is_zero() {
                positions.insert((participant.hotkey, participant.coldkey));
            }
        }
        let count = state.accounts.len().saturating_add(positions.len());
        Self { positions, count: count.try_into().unwrap_or(u64::MAX), supply: state.supply() }
    }

    pub(super) fn has_position(&self, hotkey: Hotkey, coldkey: Coldkey) -> bool {
        self.positions.contains(&(hotkey, coldkey))
    }

    /// The fee for one more entry; `None` if the ledger is full.
    pub(super) fn fee(&self) -> Option<Rao> {
        fee(self.count, self.supply)
    }

    /// Counts a new account, or a new position.
    pub(super) fn open(&mut self, position: Option<(Hotkey, Coldkey)>) {
        self.positions.extend(position);
        self.count = self.count.saturating_add(1);
    }
}

fn fee(entries: u64, supply: u128) -> Option<Rao> {
    if entries >= ENTRIES_MAX {
        return None;
    }
    if entries < ENTRIES_FREE {
        return Some(Rao::ZERO);
    }
    inject!(Bug::OpeningFree, return Some(Rao::ZERO));
    // The product is below 2^48 · 2^68.
    let scaled = (supply / FEE_DIVISOR).saturating_mul(u128::from(entries).saturating_pow(4));
    let fee = scaled.checked_div(u128::from(ENTRIES_MAX).saturating_pow(4))?;
    Some(Rao::new(fee.try_into().ok()?))
}

impl State {
    /// The number of entries in a ledger, under any version of the rules.
    #[must_use]
    pub fn entry_count(&self) -> u64 {
        Entries::of(self).count
    }

    /// The part of its amount that an operation burns if it opens an account or a position; `None` if
    /// the ledger is full.
    #[must_use]
    pub fn opening_fee(&self) -> Option<Rao> {
        if self.rules() < Rules::V3 { Some(Rao::ZERO) } else { Entries::of(self).fee() }
    }

    /// Merges the two newest unbonding rows of each position that gained a row since `before` and
    /// now has too many. They are released at the later epoch, so no stake escapes slashing.
    pub(super) fn merge_unbonding(&mut self, before: &Self) {
        if self.rules() < Rules::V3 {
            return;
        }
        inject!(Bug::UnbondingUnmerged, return);

        let added = self.unbonding.keys().filter(|key| !before.unbonding.contains_key(key));
        let mut releases: BTreeMap<(Hotkey, Coldkey), Vec<Epoch>> =
            added.map(|(_, hotkey, coldkey)| ((*hotkey, *coldkey), Vec::new())).collect();
        if releases.is_empty() {
            return;
        }
        for (release, hotkey, coldkey) in self.unbonding.keys() {
            releases.entry((*hotkey, *coldkey)).and_modify(|epochs| epochs.push(*release));
        }

        for ((hotkey, coldkey), epochs) in releases {
            inject!(Bug::MergedEarly, epochs = epochs.into_iter().rev().collect::<Vec<_>>());
            if let [.., earlier, last] = epochs[..]
                && epochs.len() > UNBONDING_ROWS
                && let Some(amount) = self.unbonding.remove(&(earlier, hotkey, coldkey))
            {
                add(&mut self.unbonding, (last, hotkey, coldkey), amount);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fee_is_zero_in_a_small_ledger_and_rises_until_the_ledger_is_full() {
        let supply = 4_000 * u128::from(Rao::PER_UNIT);
        let at = |entries| fee(entries, supply).map(Rao::get);
        assert_eq!([at(ENTRIES_FREE - 1), at(ENTRIES_FREE)], [Some(0), Some(232)]);
        assert_eq!([at(ENTRIES_MAX / 2), at(ENTRIES_MAX)], [Some(15_258_789), None]);
        assert!(fee(ENTRIES_MAX - 1, 1 << 62) < Some(Rao::new(1 << 48)));
    }
}

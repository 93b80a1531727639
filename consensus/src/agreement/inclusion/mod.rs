//! Derives the items a cut must and may contain from the inclusion lists it cites.
//!
//! Everything is a pure function of signed data, so a cut that omits a mandatory item is invalid
//! for every node, and its proposer has signed the proof. List signatures are verified on arrival,
//! not here. The caller checks that all items are available and admissible.

mod check;
#[cfg(test)]
mod fixture;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_types::{
    Body, Epoch, Hotkey, InclusionList, Item, ItemId, Kind, ListBody, inject, limits,
};

pub use check::{CutContext, CutError, check_cut};

use crate::certificate::Committee;

/// The reason why a header and a body do not form an inclusion list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ListError {
    /// The item is not an inclusion list header.
    #[error("the item is not an inclusion list")]
    Kind,
    /// The body's digest or number of ids does not match the header.
    #[error("the body does not match the inclusion list")]
    Body,
}

/// A complete inclusion list: a signed header, which the caller has verified, and the matching
/// body.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct List {
    id: ItemId,
    header: InclusionList,
    /// Shared between lists, because most members list the same items.
    body: Arc<ListBody>,
}

impl List {
    /// Joins a header and its body.
    ///
    /// # Errors
    /// `ListError::Kind` if `item` is not a list header, and `ListError::Body` if `body` does not
    /// match it.
    pub fn new(item: &Item, body: impl Into<Arc<ListBody>>) -> Result<Self, ListError> {
        let body = body.into();
        let Body::InclusionList(header) = item.body() else { return Err(ListError::Kind) };
        let counted = usize::try_from(header.count) == Ok(body.ids().len());
        if !counted || header.body != body.digest() {
            return Err(ListError::Body);
        }
        Ok(Self { id: item.id(), header: header.clone(), body })
    }

    /// The item id of the list's header, by which cuts cite the list.
    #[must_use]
    pub const fn id(&self) -> ItemId {
        self.id
    }

    /// The signed header.
    #[must_use]
    pub const fn header(&self) -> &InclusionList {
        &self.header
    }

    /// Ids of the items that the signer listed, in strictly ascending order.
    #[must_use]
    pub fn items(&self) -> &[ItemId] {
        self.body.ids()
    }
}

/// Selects one list for `epoch` per committee member. If a member signed several, the list with the
/// lowest id is selected.
#[must_use]
pub fn by_member<'a>(
    committee: &Committee,
    epoch: Epoch,
    lists: impl IntoIterator<Item = &'a List>,
) -> BTreeMap<Hotkey, &'a List> {
    let mut chosen: BTreeMap<Hotkey, &List> = BTreeMap::new();
    for list in lists {
        let signer = list.header.signer;
        if list.header.epoch != epoch || committee.stake_of(&signer).is_none() {
            continue;
        }
        let member = chosen.entry(signer).or_insert(list);
        if list.id < member.id {
            *member = list;
        }
    }
    chosen
}

/// Stake in rao of the members that have a list for `epoch` in `lists`. Agreement starts once this
/// stake is a quorum.
#[must_use]
pub fn stake_received<'a>(
    committee: &Committee,
    epoch: Epoch,
    lists: impl IntoIterator<Item = &'a List>,
) -> u64 {
    committee.stake_of_all(by_member(committee, epoch, lists).keys())
}

/// Ids of the items listed by more than 1/3 of the committee's stake. At least one honest member
/// has each such item, so it can be fetched. `lists` must contain at most one list per member.
#[must_use]
pub fn mandatory<'a>(
    committee: &Committee,
    lists: impl IntoIterator<Item = &'a List>,
) -> BTreeSet<ItemId> {
    let mut stake_by_item: BTreeMap<ItemId, u64> = BTreeMap::new();
    for list in lists {
        let stake = committee.stake_of(&list.header.signer).unwrap_or(0);
        for id in list.items() {
            let listed_stake = stake_by_item.entry(*id).or_insert(0);
            *listed_stake = listed_stake.saturating_add(stake);
        }
    }

    let required = stake_by_item
        .into_iter()
        .filter(|(_, listed_stake)| committee.exceeds_third(*listed_stake))
        .map(|(id, _)| id);
    inject!(Bug::MandatoryCapped, return required.take(4).collect());
    required.collect()
}

/// The time, in Unix milliseconds, of a cut that cites `lists`, which must contain at most one list
/// per member. It is the stake-weighted median of the lists' clocks: the lowest reading such that
/// readings up to it have at least half of the cited stake. The result is at least `previous + 1`.
///
/// More than 2/3 of the committee's stake is cited and less than 1/3 is faulty, so less than half
/// of the cited stake is faulty. The median therefore lies between two honest clocks.
#[must_use]
pub fn median_time<'a>(
    committee: &Committee,
    lists: impl IntoIterator<Item = &'a List>,
    previous: u64,
) -> u64 {
    let mut readings: Vec<(u64, u64)> = lists
        .into_iter()
        .filter_map(|list| Some((list.header.time, committee.stake_of(&list.header.signer)?)))
        .collect();
    readings.sort_unstable();
    inject!(Bug::TimeOfFastest, readings = Vec::from_iter(readings.pop()));

    let total = readings.iter().fold(0_u64, |total, (_, stake)| total.saturating_add(*stake));
    let mut cumulative = 0_u64;
    let median = readings.into_iter().find(|(_, stake)| {
        cumulative = cumulative.saturating_add(*stake);
        // The doubling cannot saturate, because a committee's stake is below 2^62.
        cumulative.saturating_mul(2) >= total
    });
    median.map_or(0, |(time, _)| time).max(previous.saturating_add(1))
}

/// Maximum number of items of `kind` in one list; 0 for kinds that never appear in lists or cuts.
#[must_use]
pub const fn per_list(kind: Kind) -> usize {
    match kind {
        Kind::Weights | Kind::WeightCommit => limits::COMMITTEE,
        Kind::WeightReveal => limits::LIST_REVEALS,
        Kind::RegistryOp => limits::LIST_OPERATIONS,
        Kind::Evidence => limits::LIST_EVIDENCE,
        Kind::TaskBatch
        | Kind::OutputCommit
        | Kind::OutputBatch
        | Kind::PeerRecord
        | Kind::InclusionList
        | Kind::Vote
        | Kind::Proposal
        | Kind::Receipt
        | Kind::TaskSeed => 0,
    }
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "a test that overflows fails")]
mod tests {
    use proptest::prelude::*;

    use super::fixture::*;
    use super::*;

    #[test]
    fn a_list_body_must_match_its_header() {
        let good = list(1, 100, &[1, 2]);
        let header = Body::InclusionList(good.header.clone());
        let item = Item::sign(SUBNET, header, &key(1));
        let other = ListBody::new(vec![super::fixture::item(1), super::fixture::item(3)]).unwrap();
        assert_eq!(List::new(&item, other), Err(ListError::Body));
        let miscounted = InclusionList { count: 3, ..good.header.clone() };
        let miscounted = Item::sign(SUBNET, Body::InclusionList(miscounted), &key(1));
        assert_eq!(List::new(&miscounted, good.body.clone()), Err(ListError::Body));
    }

    #[test]
    fn a_minority_cannot_move_the_median_out_of_the_honest_range() {
        let committee = committee(&[34, 33, 33]);
        for faulty in [0, u64::MAX] {
            let lists = [list(1, 1_000, &[]), list(2, 1_010, &[]), list(3, faulty, &[])];
            let time = median_time(&committee, &lists, 0);
            assert!((1_000..=1_010).contains(&time), "{time}");
        }
    }

    #[test]
    fn time_rises_even_if_the_clocks_do_not() {
        let committee = committee(&[10]);
        assert_eq!(median_time(&committee, &[list(1, 5, &[])], 100), 101);
        assert_eq!(median_time(&committee, &[], 100), 101);
        assert_eq!(median_time(&committee, &[list(1, 5, &[])], u64::MAX), u64::MAX);
    }

    #[test]
    fn a_member_with_two_lists_is_counted_once() {
        let committee = committee(&[10, 20]);
        let lists = [list(1, 100, &[1]), list(1, 101, &[2]), list(9, 100, &[]), list(2, 1, &[])];
        assert_eq!(stake_received(&committee, EPOCH, &lists[..3]), 10);
        assert_eq!(stake_received(&committee, EPOCH, &lists), 30);
        assert_eq!(stake_received(&committee, EPOCH.next(), &lists), 0);
        let chosen = by_member(&committee, EPOCH, &lists);
        let low = lists[0].id.min(lists[1].id);
        assert_eq!(chosen[&lists[0].header.signer].id, low);
    }

    proptest! {
        #[test]
        fn an_item_that_all_honest_members_list_is_always_mandatory(
            stakes in proptest::collection::vec(1_u64..1_000, 4..8),
            want_left_out in proptest::collection::vec(any::<bool>(), 8),
            want_faulty in proptest::collection::vec(any::<bool>(), 8),
        ) {
            let committee = committee(&stakes);
            // Apply the random choices in order, as long as a quorum stays cited and less than 1/3
            // of stake is faulty.
            let (mut left_out, mut faulty) = (0, 0);
            let mut is_cited = [true; 8];
            let mut is_faulty = [false; 8];
            for (at, stake) in stakes.iter().enumerate() {
                if want_left_out[at]
                    && committee.is_quorum(committee.total_stake() - left_out - stake)
                {
                    left_out += stake;
                    is_cited[at] = false;
                }
                if want_faulty[at] && (faulty + stake) * 3 < committee.total_stake() {
                    faulty += stake;
                    is_faulty[at] = true;
                }
            }
            let lists: Vec<List> = (0..stakes.len())
                .filter(|at| is_cited[*at])
                .map(|at| {
                    let items: &[u8] = if is_faulty[at] { &[] } else { &[5] };
                    list(u8::try_from(at + 1).unwrap(), 100, items)
                })
                .collect();
            prop_assert!(mandatory(&committee, &lists).contains(&item(5)));
        }
    }
}

//! The stake-weighted median of each column (`docs/spec/yuma.md`, "Consensus").
//!
//! The specification asks for the smallest score such that the stake on scores up to it exceeds
//! `total - kappa`. That is the largest number such that the stake on scores at or above it reaches
//! `kappa`. This module finds that number bit by bit, for many columns at once: unlike a sort or a
//! selection, the search has no branch that depends on the scores.

use fearless_simd::prelude::*;
use fearless_simd::{i32x16, u32x16};

use super::fixed::{ONE, Q, low, normalise, total};
use super::matrix::{Columns, Row};

/// Columns searched together: two vectors of 16, which hide each other's latency.
const LANES: usize = 32;

/// Computes the consensus weight of each uid.
///
/// `active_stake` is already normalised, and is normalised again as the specification requires.
#[inline(always)]
pub(super) fn consensus(simd: impl Simd, rows: &[Row<'_>], active_stake: &[Q], kappa: Q) -> Vec<Q> {
    let n = active_stake.len();
    let mut stake = active_stake.to_vec();
    normalise(&mut stake);
    // Clamp the threshold. At one unit of stake, the largest score wins; at the total stake, the
    // smallest does.
    let majority = kappa.min(total(&stake)).max(1);

    let mut support = vec![0_u64; n];
    let mut full_rows = Vec::new();
    for row in rows {
        let stake = row.own(&stake);
        row.columns.update(row.values.iter(), &mut support, |score, support| {
            *support = support.wrapping_add(if *score > 0 { stake } else { 0 });
        });
        if stake > 0 && matches!(row.columns, Columns::All) {
            full_rows.push((&*row.values, low(stake)));
        }
    }

    // Only columns whose positive scores reach the majority need a search. All others have a
    // consensus of zero.
    let supported: Vec<usize> =
        (0..n).zip(&support).filter(|(_, sum)| **sum >= majority).map(|(uid, _)| uid).collect();

    let mut consensus = vec![0; n];
    let mut shared = Vec::with_capacity(full_rows.len());
    let mixed = mixed_votes(rows, &stake, &supported);
    for (uids, mixed) in supported.chunks(LANES).zip(&mixed) {
        shared.clear();
        for (scores, stake) in &full_rows {
            shared.push((keys(scores, uids), *stake));
        }
        for (uid, median) in uids.iter().zip(search(simd, &shared, mixed, majority)) {
            if let Some(consensus) = consensus.get_mut(*uid) {
                *consensus = score(median);
            }
        }
    }
    consensus
}

/// A score in 32 bits, offset so that signed comparison, which every instruction set has, keeps the
/// order.
type Key = i32;

const ZERO_KEY: Key = Key::MIN;

/// Converts a score to its key. `ONE` is stored as 2^32 - 1. No normalised weight has that value,
/// because a row sums to less than 2^32 before it is normalised.
#[inline(always)]
fn key(score: Q) -> Key {
    low(score.wrapping_sub(score >> 32)).cast_signed() ^ ZERO_KEY
}

#[inline(always)]
fn score(key: Key) -> Q {
    if key == Key::MAX { ONE } else { u64::from((key ^ ZERO_KEY).cast_unsigned()) }
}

/// The keys of a full row in the columns `uids`, which are ascending.
#[inline(always)]
fn keys(scores: &[Q], uids: &[usize]) -> [Key; LANES] {
    let mut keys = [ZERO_KEY; LANES];
    if let (Some(first), Some(last)) = (uids.first(), uids.last())
        && let Some(adjacent) = scores.get(*first..=*last)
        && adjacent.len() == uids.len()
    {
        for (slot, score) in keys.iter_mut().zip(adjacent) {
            *slot = key(*score);
        }
    } else {
        for (slot, uid) in keys.iter_mut().zip(uids) {
            *slot = key(scores.get(*uid).copied().unwrap_or(0));
        }
    }
    keys
}

/// The scores of one validator in a group of columns, and its stake modulo 2^32.
type SharedVotes = ([Key; LANES], u32);

/// One score for each column of a group, each from any validator, and their stakes modulo 2^32.
type MixedVotes = ([Key; LANES], [u32; LANES]);

/// Packs the votes of the rows with listed columns, for each group of `supported` columns.
fn mixed_votes(rows: &[Row<'_>], stake: &[Q], supported: &[usize]) -> Vec<Vec<MixedVotes>> {
    let mut groups = vec![Vec::new(); supported.len().div_ceil(LANES)];
    if rows.iter().all(|row| matches!(row.columns, Columns::All)) {
        return groups;
    }

    // By uid: the index in `supported`, and the number of votes so far.
    let mut slots = vec![None; stake.len()];
    for (index, uid) in supported.iter().enumerate() {
        if let Some(slot) = slots.get_mut(*uid) {
            *slot = Some((index, 0_usize));
        }
    }

    for row in rows {
        let stake = row.own(stake);
        if stake == 0 || matches!(row.columns, Columns::All) {
            continue;
        }
        row.columns.update(row.values.iter(), &mut slots, |score, slot| {
            let Some((index, count)) = slot else { return };
            let Some(group) = groups.get_mut(*index / LANES) else { return };
            if group.len() == *count {
                group.push(([ZERO_KEY; LANES], [0; LANES]));
            }
            if let Some((keys, stakes)) = group.get_mut(*count)
                && let Some(key_slot) = keys.get_mut(*index % LANES)
                && let Some(stake_slot) = stakes.get_mut(*index % LANES)
            {
                *key_slot = key(*score);
                *stake_slot = low(stake);
            }
            *count = count.saturating_add(1);
        });
    }
    groups
}

/// For each column, the largest key such that the stake at or above it reaches `majority`.
#[inline(always)]
#[allow(clippy::arithmetic_side_effects, reason = "vector operators wrap and never panic")]
fn search<S: Simd>(
    simd: S,
    shared: &[SharedVotes],
    mixed: &[MixedVotes],
    majority: Q,
) -> [Key; LANES] {
    let zero = i32x16::splat(simd, ZERO_KEY);
    let mut largest = [zero; 2];
    for keys in shared.iter().map(|votes| &votes.0).chain(mixed.iter().map(|votes| &votes.0)) {
        let keys: [i32x16<S>; 2] = halves(simd, keys);
        largest = [largest[0].max(keys[0]), largest[1].max(keys[1])];
    }
    let top = largest[0].max(largest[1]).to_array().into_iter().fold(ZERO_KEY, Ord::max);
    let bits = Key::BITS - (top ^ ZERO_KEY).leading_zeros();

    let none = u32x16::splat(simd, 0);
    let needed = u32x16::splat(simd, low(majority - 1));
    let mut found = [zero; 2];
    for bit in (0..bits).rev() {
        let trial = [found[0] ^ (1 << bit), found[1] ^ (1 << bit)];
        let under = [trial[0] - 1, trial[1] - 1];
        // If any key is at or above the trial, the stake sum lies in 1..=2^32. Starting at -1 makes
        // it fit in 32 bits.
        let mut sums = [none - 1; 2];
        macro_rules! count {
            ($keys:expr, $stakes:expr) => {
                let keys: [i32x16<S>; 2] = $keys;
                let stakes: [u32x16<S>; 2] = $stakes;
                sums[0] += keys[0].simd_gt(under[0]).select(stakes[0], none);
                sums[1] += keys[1].simd_gt(under[1]).select(stakes[1], none);
            };
        }
        for (keys, stake) in shared {
            count!(halves(simd, keys), [u32x16::splat(simd, *stake); 2]);
        }
        for (keys, stakes) in mixed {
            count!(halves(simd, keys), halves(simd, stakes));
        }

        let reached = [
            sums[0].simd_ge(needed) & largest[0].simd_gt(under[0]),
            sums[1].simd_ge(needed) & largest[1].simd_gt(under[1]),
        ];
        found = [reached[0].select(trial[0], found[0]), reached[1].select(trial[1], found[1])];
    }

    let mut keys = [ZERO_KEY; LANES];
    let (first, second) = keys.split_at_mut(LANES / 2);
    found[0].store_slice(first);
    found[1].store_slice(second);
    keys
}

#[inline(always)]
fn halves<S: Simd, V: SimdBase<S>>(simd: S, lanes: &[V::Element; LANES]) -> [V; 2] {
    let (first, second) = lanes.split_at(LANES / 2);
    [V::from_slice(simd, first), V::from_slice(simd, second)]
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use fearless_simd::dispatch;

    use super::*;
    use crate::yuma::InstructionSet;
    use crate::yuma::fixed::HALF;

    const QUARTER: Q = HALF / 2;

    /// The median of one column whose rows have these stakes and scores, which must be the same for
    /// every instruction set and row layout.
    fn median(votes: &[(Q, Q)], kappa: Q) -> Q {
        let stake: Vec<Q> = votes.iter().map(|(stake, _)| *stake).collect();
        let all = Columns::All;
        let listed = Columns::Listed(&[0]);
        let mut results = Vec::new();
        for layouts in [[all, all], [listed, listed], [all, listed]] {
            let mut scores: Vec<[Q; 1]> = votes.iter().map(|(_, score)| [*score]).collect();
            let rows: Vec<Row<'_>> = (0..)
                .zip(&mut scores)
                .zip(layouts.into_iter().cycle())
                .map(|((uid, values), columns)| Row {
                    uid,
                    columns,
                    values,
                    prior: &[0],
                    keeps_self: false,
                })
                .collect();
            for set in InstructionSet::available() {
                results
                    .push(dispatch!(set.level, simd => consensus(simd, &rows, &stake, kappa))[0]);
            }
        }
        results.dedup();
        assert_eq!(results.len(), 1, "{results:?}");
        results[0]
    }

    #[test]
    fn a_lower_score_needs_more_than_one_minus_kappa_of_the_stake() {
        let votes = [(HALF, 10), (HALF, 20)];
        assert_eq!(median(&votes, HALF), 20);
        assert_eq!(median(&votes, HALF + 1), 10);
    }

    #[test]
    fn zeros_count_as_scores() {
        assert_eq!(median(&[(HALF + 1, 0), (HALF - 1, 9)], HALF), 0);
        assert_eq!(median(&[(HALF, 0), (HALF, 9)], HALF), 9);
    }

    #[test]
    fn kappa_zero_takes_the_largest_and_kappa_one_the_smallest_score() {
        let votes = [(QUARTER, 5), (QUARTER, 7), (HALF, 6)];
        assert_eq!(median(&votes, 0), 7);
        assert_eq!(median(&votes, ONE), 5);
        // Thirds sum to less than one, and so to less than kappa.
        assert_eq!(median(&[(1, 4), (1, 5), (1, 6)], ONE), 4);
    }

    #[test]
    fn rows_without_stake_have_no_vote_and_no_stake_means_zero() {
        assert_eq!(median(&[(0, 4), (HALF, 5)], ONE), 5);
        assert_eq!(median(&[(0, 4), (0, 0)], HALF), 0);
    }

    #[test]
    fn stakes_and_scores_of_one_survive_32_bits() {
        for kappa in [0, HALF, ONE] {
            for score in [1, HALF - 1, HALF, ONE - 2, ONE] {
                assert_eq!(median(&[(ONE, score)], kappa), score);
                assert_eq!(median(&[(HALF, score), (HALF, score)], kappa), score);
            }
        }
        assert_eq!(median(&[(HALF, ONE - 2), (HALF, ONE)], ONE), ONE - 2);
    }
}

//! Liquid alpha: bonds that move faster the further a validator is from consensus
//! (`docs/spec/yuma.md`, "Liquid alpha").

use fearless_simd::Simd;
use ganglion_types::ConsensusMode;

use super::fixed::{HALF, ONE, Q, low, mul, proportion, to_u16};
use super::input::{EpochInput, Hyperparameters, SparseRow, is_ascending};
use super::mask::Mask;
use super::matrix::Row;
use super::sigmoid::{BATCH, Sigmoid};

/// The previous epoch's consensus, padded or truncated to `n` uids. `None` if `mode` does not
/// select it or nothing is stored.
pub(super) fn previous_consensus(
    input: &EpochInput<'_>,
    mode: ConsensusMode,
    stored: &[u16],
) -> Option<Vec<Q>> {
    let is_selected = mode.uses_previous(input.parameters.bonds_penalty) && !stored.is_empty();
    let padded = stored.iter().copied().chain(std::iter::repeat(0));
    is_selected.then(|| padded.take(usize::from(input.n)).map(proportion).collect())
}

/// Computes new bonds row by row.
pub(super) struct Liquid<'a> {
    input: &'a EpochInput<'a>,
    consensus: &'a [Q],
    rates: Rates,
    /// Scratch space for the current row: each cell's distance, later replaced by its rate.
    cells: Vec<Q>,
}

impl<'a> Liquid<'a> {
    pub(super) fn new(simd: impl Simd, input: &'a EpochInput<'a>, consensus: &'a [Q]) -> Self {
        Self {
            input,
            consensus,
            rates: Rates::new(&input.parameters, Sigmoid::new(simd)),
            cells: Vec::new(),
        }
    }

    /// Replaces the weights of `row` by its new bonds. `old` has its prior bonds as fractions.
    #[inline(always)]
    pub(super) fn follow(&mut self, row: &mut Row<'_>, old: &mut [Q]) {
        let weights = self.ordered_weights(row);
        let bonds = self.input.rows_of(row.uid).1;
        // A prior bond without a weight is lost, but one with an explicit zero weight decays.
        for (old, weight) in old.iter_mut().zip(row.values.iter()) {
            *old = if *weight > 0 { *old } else { 0 };
        }
        let weights_mask = Mask::for_weights(self.input, row.uid, row.keeps_self);
        if weights.iter().fold(1, |least, (_, weight)| least.min(*weight)) == 0 {
            for (uid, _) in weights.iter().filter(|(uid, w)| *w == 0 && weights_mask.keeps(*uid)) {
                if let Some(at) = row.columns.position(*uid)
                    && let Some((old, prior)) = old.get_mut(at).zip(row.prior.get(at))
                {
                    *old = proportion(*prior);
                }
            }
        }

        let searched;
        let (seen_weights, seen_bonds) = if is_ascending(weights) && is_ascending(bonds) {
            (&*row.values, &*old)
        } else {
            let is_followed = |(uid, weight): &&(u16, u16)| {
                if *weight == 0 { weights_mask.keeps(*uid) } else { value_at(row, *uid) > 0 }
            };
            let bonds_mask = Mask::for_bonds(self.input);
            searched = (
                search_forward(row, row.values, weights.iter().filter(is_followed)),
                search_forward(row, old, bonds.iter().filter(|(uid, _)| bonds_mask.keeps(*uid))),
            );
            (searched.0.as_slice(), searched.1.as_slice())
        };

        self.cells.resize(old.len(), 0);
        let cells = self.cells.iter_mut().zip(seen_weights).zip(seen_bonds);
        row.columns.read(cells, self.consensus, |((cell, weight), bond), consensus| {
            *cell = distance(*weight, *bond, consensus);
        });
        self.rates.replace_distances(&mut self.cells);

        // Neither factor exceeds one, so their average does not either.
        for ((value, old), rate) in row.values.iter_mut().zip(&*old).zip(&self.cells) {
            *value = mul(ONE.wrapping_sub(*rate), *old).wrapping_add(mul(*rate, *value));
        }
    }

    /// The new bonds of `row` in the order of its weights, unless that order is ascending.
    #[inline(always)]
    pub(super) fn in_weight_order(&self, row: &Row<'_>) -> Option<SparseRow> {
        let weights = self.ordered_weights(row);
        if is_ascending(weights) {
            return None;
        }
        let bonds = weights.iter().map(|(uid, _)| (*uid, value_at(row, *uid)));
        Some(bonds.filter(|(_, bond)| *bond > 0).map(|(uid, bond)| (uid, to_u16(bond))).collect())
    }

    /// The stored weights, if their order and explicit zeros matter. Any penalty between the two
    /// extremes sorts the row and drops its zeros.
    fn ordered_weights(&self, row: &Row<'_>) -> &'a [(u16, u16)] {
        match self.input.parameters.bonds_penalty {
            0 | u16::MAX => self.input.rows_of(row.uid).0,
            _ => &[],
        }
    }
}

fn value_at(row: &Row<'_>, uid: u16) -> Q {
    row.columns.position(uid).and_then(|at| row.values.get(at)).copied().unwrap_or(0)
}

/// The `cells` as the specification's search finds them. It only moves forward through `entries`,
/// so an entry that comes after one with a larger uid counts as zero.
fn search_forward<'e>(
    row: &Row<'_>,
    cells: &[Q],
    entries: impl Iterator<Item = &'e (u16, u16)>,
) -> Vec<Q> {
    let mut found = cells.to_vec();
    let mut largest = 0;
    for (uid, _) in entries {
        if *uid < largest
            && let Some(cell) = row.columns.position(*uid).and_then(|at| found.get_mut(at))
        {
            *cell = 0;
        }
        largest = largest.max(*uid);
    }
    found
}

/// The distance that determines a bond's rate. If the weight is at least the bond (buying), it is
/// the weight's excess over consensus. Otherwise (selling) it is the bond's excess over the weight.
#[inline(always)]
fn distance(weight: Q, bond: Q, consensus: Q) -> Q {
    if weight >= bond { weight.saturating_sub(consensus) } else { bond.wrapping_sub(weight) }
}

/// Maps distances to rates, along a sigmoid from `alpha_low` to `alpha_high`.
struct Rates {
    low: Q,
    /// `alpha_high - alpha_low`, or zero if that is negative, so that the rate is then `alpha_low`.
    range: Q,
    /// The sigmoid's steepness, negated.
    slope: i64,
    /// The rate at distance zero.
    at_consensus: Q,
    sigmoid: Sigmoid,
    /// The cells of a batch that are not at distance zero, and their exponents.
    positions: [u8; BATCH],
    exponents: [i64; BATCH],
}

impl Rates {
    fn new(parameters: &Hyperparameters, mut sigmoid: Sigmoid) -> Self {
        let low = proportion(parameters.alpha_low);
        let range = proportion(parameters.alpha_high).saturating_sub(low);
        let slope = (i64::from(parameters.alpha_sigmoid_steepness) << 32) / -100;
        let share = sigmoid.of(&[exponent(slope, 0)]).first().copied().unwrap_or(0);
        let at_consensus = low.wrapping_add(mul(share, range));
        Self {
            low,
            range,
            slope,
            at_consensus,
            sigmoid,
            positions: [0; BATCH],
            exponents: [0; BATCH],
        }
    }

    /// Replaces each distance by its rate. Zero is the most common distance, and skips the sigmoid.
    #[inline(always)]
    fn replace_distances(&mut self, cells: &mut [Q]) {
        let Self { low, range, slope, at_consensus, .. } = *self;
        for batch in cells.chunks_mut(BATCH) {
            let mut count = 0_usize;
            let mut at = 0_u8;
            for distance in batch.iter() {
                let slot = count % BATCH;
                if let Some(position) = self.positions.get_mut(slot)
                    && let Some(exponent) = self.exponents.get_mut(slot)
                {
                    *position = at;
                    *exponent = distance.cast_signed();
                }
                count = count.wrapping_add(usize::from(*distance > 0));
                at = at.wrapping_add(1);
            }

            let exponents = self.exponents.get_mut(..count).unwrap_or_default();
            for value in exponents.iter_mut() {
                *value = exponent(slope, *value);
            }

            batch.fill(at_consensus);
            for (at, share) in self.positions.iter().zip(self.sigmoid.of(exponents)) {
                if let Some(cell) = batch.get_mut(usize::from(*at)) {
                    *cell = low.wrapping_add(mul(*share, range));
                }
            }
        }
    }
}

/// `slope * (distance - 1/2)`, rounded toward minus infinity.
#[inline(always)]
fn exponent(slope: i64, distance: i64) -> i64 {
    let offset = distance.wrapping_sub(HALF.cast_signed());
    // The offset is within ±2^31, so neither partial product overflows.
    let fraction = i64::from(low(slope.cast_unsigned())).wrapping_mul(offset) >> 32;
    (slope >> 32).wrapping_mul(offset).wrapping_add(fraction)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::yuma::fixed::mul_signed;
    use crate::yuma::matrix::Columns;

    #[test]
    fn a_weight_equal_to_the_bond_counts_as_buying() {
        assert_eq!(distance(10, 10, 3), 7);
        assert_eq!(distance(4, 10, 3), 6);
        assert_eq!(distance(5, 4, HALF), 0);
    }

    #[test]
    fn exponents_equal_the_wide_product() {
        for steepness in [i16::MIN, -1_000, -1, 0, 1, 99, 200, i16::MAX] {
            let slope = (i64::from(steepness) << 32) / -100;
            for distance in [0, 1, (1 << 31) - 1, 1 << 31, (1 << 32) - 1, 1 << 32] {
                assert_eq!(exponent(slope, distance), mul_signed(slope, distance - (1 << 31)));
            }
        }
    }

    #[test]
    fn the_search_misses_entries_after_a_larger_uid() {
        let row =
            Row { uid: 0, columns: Columns::All, values: &mut [], prior: &[], keeps_self: false };
        let entries = [2, 1, 4, 3, 5, 0].map(|uid| (uid, 1));
        assert_eq!(search_forward(&row, &[9; 6], entries.iter()), [0, 0, 9, 0, 9, 9]);
    }
}

//! Bonds and dividends (`docs/spec/yuma.md`, "Moving average" to "Bonds output").

use fearless_simd::Simd;

use super::fixed::{Divisor, MAX, ONE, Q, div, mul, mul_signed, normalise, proportion, to_u16};
use super::input::{EpochInput, SparseRow, YumaError};
use super::liquid::Liquid;
use super::matrix::{Columns, Row};

/// The results of earlier steps of the epoch, by uid.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shares<'a> {
    pub(super) active_stake: &'a [Q],
    /// The consensus that liquid alpha uses.
    pub(super) consensus: &'a [Q],
    pub(super) incentive: &'a [Q],
}

/// The result of [`update`].
pub(super) struct Bonds {
    /// The rows to store, for uids that will have a permit. A value too small for 16 bits stays as
    /// an explicit zero.
    pub(super) stored: Vec<SparseRow>,
    pub(super) dividends: Vec<Q>,
}

/// Moves the bonds toward the weights in `rows`, and computes the dividends from them.
#[inline(always)]
pub(super) fn update(
    simd: impl Simd,
    input: &EpochInput<'_>,
    rows: &mut [Row<'_>],
    shares: &Shares<'_>,
    permits: &[bool],
) -> Result<Bonds, YumaError> {
    let parameters = &input.parameters;
    if !parameters.yuma3 {
        return yuma2(input, rows, shares, permits);
    }

    let is_liquid = parameters.liquid_alpha && shares.consensus.iter().any(|c| *c > 0);
    let mut liquid = is_liquid.then(|| Liquid::new(simd, input, shares.consensus));
    let average = Average::new(input);
    let n = usize::from(input.n);
    let mut sums = vec![0; n];
    let mut stored = vec![SparseRow::new(); n];
    let mut scratch = Vec::new();

    for row in rows.iter_mut() {
        scratch.resize(row.values.len(), 0);
        for (old, prior) in scratch.iter_mut().zip(row.prior) {
            *old = proportion(*prior);
        }
        match &mut liquid {
            Some(liquid) => liquid.follow(row, &mut scratch),
            None => average.blend(row.values, &scratch),
        }
        add_to_columns(row, &mut sums);
        if row.own(permits) {
            let reordered = liquid.as_ref().and_then(|liquid| liquid.in_weight_order(row));
            let entries =
                if let Some(entries) = reordered { entries } else { entries(row, row.values) };
            row.set_own(&mut stored, entries);
        }
    }

    let sums = ColumnSums::new(sums)?;
    let mut dividends = vec![0; n];
    for row in rows.iter() {
        let stake = row.own(shares.active_stake);
        if stake > 0 {
            sums.divide(row, &mut scratch);
            row.set_own(&mut dividends, mul(earned(row, &scratch, shares.incentive), stake));
        }
    }
    normalise(&mut dividends);
    Ok(Bonds { stored, dividends })
}

/// Computes Yuma2 bonds and dividends. The bonds on each uid are normalised to sum to one, both
/// before and after the moving average.
#[inline(always)]
fn yuma2(
    input: &EpochInput<'_>,
    rows: &mut [Row<'_>],
    shares: &Shares<'_>,
    permits: &[bool],
) -> Result<Bonds, YumaError> {
    let n = usize::from(input.n);
    // Prior bonds are only used divided by their sums, so the unit of the stored values cancels.
    let mut new_sums = vec![0_u64; n];
    let mut old_sums = vec![0_u64; n];
    for row in rows.iter_mut() {
        let stake = row.own(shares.active_stake);
        row.columns.update(row.values.iter_mut(), &mut new_sums, |value, sum| {
            *value = mul(stake, *value);
            *sum = sum.wrapping_add(*value);
        });
        row.columns.update(row.prior.iter(), &mut old_sums, |prior, sum| {
            *sum = sum.wrapping_add(u64::from(*prior));
        });
    }

    let by_new_sum = divisors(&new_sums);
    let by_old_sum = divisors(&old_sums);
    let average = Average::new(input);
    let mut sums = vec![0; n];
    let mut maxima = vec![0_u64; n];
    let mut scratch = Vec::new();
    for row in rows.iter_mut() {
        scratch.resize(row.values.len(), 0);
        let columns = row.columns;
        divide_by_column(columns, row.values, &by_new_sum);
        columns.read(scratch.iter_mut().zip(row.prior), &by_old_sum, |(old, prior), sum| {
            *old = sum.divide(u64::from(*prior));
        });
        average.blend(row.values, &scratch);
        add_to_columns(row, &mut sums);
        columns.update(row.values.iter(), &mut maxima, |bond, maximum| {
            *maximum = (*maximum).max(*bond)
        });
    }

    let sums = ColumnSums::new(sums)?;
    // Division preserves order, so the largest bond becomes the largest share.
    sums.divide_in_place(Columns::All, &mut maxima);
    let by_maximum = divisors(&maxima);
    let mut dividends = vec![0; n];
    let mut stored = vec![SparseRow::new(); n];
    for row in rows.iter() {
        sums.divide(row, &mut scratch);
        row.set_own(&mut dividends, earned(row, &scratch, shares.incentive));
        if row.own(permits) {
            // Stored relative to the largest bond on the uid, to make the most of 16 bits.
            divide_by_column(row.columns, &mut scratch, &by_maximum);
            row.set_own(&mut stored, entries(row, &scratch));
        }
    }
    normalise(&mut dividends);
    Ok(Bonds { stored, dividends })
}

/// The incentive that a row earns with these shares of the bonds on its columns.
#[inline(always)]
fn earned(row: &Row<'_>, shares: &[Q], incentive: &[Q]) -> Q {
    let mut sum = 0_u64;
    row.columns.read(shares.iter(), incentive, |share, incentive| {
        sum = sum.wrapping_add(mul(*share, incentive));
    });
    sum
}

/// The moving average `rate * new + (1 - rate) * old`, with each product rounded down.
struct Average {
    /// `1 - rate`. Above one, the average extrapolates and bonds are no longer fractions.
    kept: Q,
}

impl Average {
    fn new(input: &EpochInput<'_>) -> Self {
        let kept = (u128::from(input.parameters.bonds_moving_average) << 32) / 1_000_000;
        Self { kept: u64::try_from(kept).unwrap_or(MAX) }
    }

    /// Replaces `new` by the average, or by zero where that is negative.
    #[inline(always)]
    fn blend(&self, new: &mut [Q], old: &[Q]) {
        let rate = ONE.wrapping_sub(self.kept);
        let kept = self.kept;
        if kept <= ONE {
            for (new, old) in new.iter_mut().zip(old) {
                *new = mul(rate, *new).wrapping_add(mul(kept, *old));
            }
        } else {
            let product = |a: Q, b: Q| mul_signed(a.cast_signed(), b.cast_signed());
            for (new, old) in new.iter_mut().zip(old) {
                *new =
                    product(rate, *new).saturating_add(product(kept, *old)).max(0).cast_unsigned();
            }
        }
    }
}

/// Adds the new bonds of a row to the sums of their columns. A sum that is too large stays at
/// [`MAX`].
#[inline(always)]
fn add_to_columns(row: &Row<'_>, sums: &mut [Q]) {
    row.columns.update(row.values.iter(), sums, |bond, sum| {
        let exact = sum.wrapping_add(*bond);
        *sum = if exact.cast_signed() < 0 { MAX } else { exact };
    });
}

fn divisors(values: &[Q]) -> Vec<Divisor> {
    values.iter().map(|value| Divisor::new(*value)).collect()
}

#[inline(always)]
fn divide_by_column(columns: Columns<'_>, fractions: &mut [Q], divisors: &[Divisor]) {
    columns.read(fractions.iter_mut(), divisors, |value, divisor| *value = divisor.divide(*value));
}

/// Divides new bonds by the sums of their columns.
struct ColumnSums {
    sums: Vec<Q>,
    divisors: Vec<Divisor>,
}

impl ColumnSums {
    fn new(sums: Vec<Q>) -> Result<Self, YumaError> {
        match (0..=u16::MAX).zip(&sums).find(|(_, sum)| **sum == MAX) {
            Some((uid, _)) => Err(YumaError::BondsOverflow { uid }),
            None => Ok(Self { divisors: divisors(&sums), sums }),
        }
    }

    /// Sets `shares` to the row's share of each of its columns.
    #[inline(always)]
    fn divide(&self, row: &Row<'_>, shares: &mut Vec<Q>) {
        shares.clear();
        shares.extend_from_slice(row.values);
        self.divide_in_place(row.columns, shares);
    }

    #[inline(always)]
    fn divide_in_place(&self, columns: Columns<'_>, bonds: &mut [Q]) {
        if bonds.iter().fold(0, |bits, bond| bits | bond) < ONE {
            divide_by_column(columns, bonds, &self.divisors);
        } else {
            columns.read(bonds.iter_mut(), &self.sums, |bond, sum| *bond = div(*bond, sum));
        }
    }
}

/// The stored form of `scaled`, for the cells in which `row` has a positive bond.
#[inline(always)]
fn entries(row: &Row<'_>, scaled: &[Q]) -> SparseRow {
    let mut entries = vec![(0, 0); scaled.len()];
    let mut uid = 0_u16;
    for (entry, bond) in entries.iter_mut().zip(scaled) {
        *entry = (uid, to_u16(*bond));
        uid = uid.wrapping_add(1);
    }
    if let Columns::Listed(uids) = row.columns {
        for (entry, uid) in entries.iter_mut().zip(uids) {
            entry.0 = *uid;
        }
    }

    // Drop the cells without a bond. They are usually rare or adjacent, so most groups of 32 are
    // kept or dropped entirely.
    let mut start = 0_usize;
    let mut length = 0_usize;
    for bonds in row.values.chunks(32) {
        let end = start.wrapping_add(bonds.len());
        let has_zero = bonds.iter().fold(0, |signs, bond| signs | bond.wrapping_sub(1)) > MAX;
        if !has_zero {
            entries.copy_within(start..end, length);
            length = length.wrapping_add(bonds.len());
        } else if bonds.iter().fold(0, |bits, bond| bits | bond) > 0 {
            for (at, bond) in (start..end).zip(bonds) {
                entries.copy_within(at..at.wrapping_add(1), length);
                length = length.wrapping_add(usize::from(*bond > 0));
            }
        }
        start = end;
    }
    entries.truncate(length);
    entries
}

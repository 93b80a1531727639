//! The number format of the epoch and its rounding rules (`docs/spec/yuma.md`, "Numbers").
//!
//! Almost every number in an epoch is a fraction between zero and [`ONE`], inclusive. For those,
//! products and quotients need only 64-bit operations, which vectorise. No sum of up to 2^16
//! fractions can overflow, so the wrapping additions in this module's callers are exact.

/// An unsigned fixed-point number, in units of 2^-32.
pub(super) type Q = u64;

pub(super) const ONE: Q = 1 << 32;
pub(super) const HALF: Q = 1 << 31;

/// The largest number of the specification's signed format.
pub(super) const MAX: Q = u64::MAX >> 1;

/// `x / 65535`, rounded down; 65535 gives exactly one.
#[inline(always)]
pub(super) fn proportion(x: u16) -> Q {
    // 2^32 = 65535 * 65537 + 1.
    (u64::from(x) << 16 | u64::from(x)).wrapping_add(u64::from(x == u16::MAX))
}

/// `value * 65535`, rounded down and clamped to the range of `u16`.
#[inline(always)]
pub(super) fn to_u16(value: Q) -> u16 {
    let scaled = value.min(ONE).wrapping_mul(65_535) >> 32;
    u16::try_from(scaled & 0xffff).unwrap_or(u16::MAX)
}

/// The low 32 bits.
#[inline(always)]
pub(super) fn low(value: u64) -> u32 {
    u32::try_from(value & 0xffff_ffff).unwrap_or(0)
}

/// The product of two fractions, rounded down.
#[inline(always)]
pub(super) fn mul(a: Q, b: Q) -> Q {
    // The product overflows only for `ONE * ONE`, where it wraps to zero. The second operand of the
    // OR corrects that case.
    (a.wrapping_mul(b) >> 32) | (a & b & ONE)
}

/// The product of any two numbers, rounded toward minus infinity and saturating.
pub(super) fn mul_signed(a: i64, b: i64) -> i64 {
    let wide = i128::from(a).wrapping_mul(i128::from(b)) >> 32;
    i64::try_from(wide).unwrap_or(if wide < 0 { i64::MIN } else { i64::MAX })
}

/// `part / whole` for any `part <= whole`, rounded down; zero if both are zero.
pub(super) fn div(part: Q, whole: Q) -> Q {
    let quotient = (u128::from(part) << 32).checked_div(u128::from(whole)).unwrap_or(0);
    u64::try_from(quotient).unwrap_or(0)
}

/// The exact sum of fractions.
#[inline(always)]
pub(super) fn total(values: &[Q]) -> Q {
    values.iter().fold(0, |sum, value| sum.wrapping_add(*value))
}

/// Divides fractions by their sum, unless that sum is zero.
///
/// The result sums to at most one and usually to a little less: callers must not skip a second
/// normalisation.
#[inline(always)]
pub(super) fn normalise(values: &mut [Q]) {
    let divisor = Divisor::new(total(values));
    for value in values {
        *value = divisor.divide(*value);
    }
}

/// Repeated division by one number, through its reciprocal.
#[derive(Clone, Copy, Debug)]
pub(super) struct Divisor {
    by: Q,
    /// floor((2^64 - 1) / by).
    reciprocal: u64,
}

impl Divisor {
    /// `by` is at most [`MAX`].
    #[inline(always)]
    pub(super) fn new(by: Q) -> Self {
        // A zero divisor only ever has a zero dividend, and the result must be zero.
        if by <= 1 {
            return Self { by: 1, reciprocal: u64::MAX };
        }
        Self { by, reciprocal: u64::MAX.checked_div(by).unwrap_or(0) }
    }

    /// Equals [`div`] for a fraction that does not exceed the divisor.
    #[inline(always)]
    pub(super) fn divide(self, part: Q) -> Q {
        // `part <= by`, so the product fits. The reciprocal is too small by at most one, and
        // `part <= 2^32`, so the estimate is also too small by at most one.
        let estimate = part.wrapping_mul(self.reciprocal) >> 32;
        // The true remainder lies in [0, 2 * by), so it fits in 64 bits and wrapping is exact.
        let remainder = (part << 32).wrapping_sub(estimate.wrapping_mul(self.by));
        let is_exact = remainder.wrapping_sub(self.by) >> 63;
        estimate.wrapping_add(1).wrapping_sub(is_exact)
    }
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use ganglion_types::splitmix;

    use super::*;

    /// Numbers up to `limit`: those around each power of two, and random ones of every length.
    fn samples(limit: u64) -> Vec<u64> {
        let mut seed = limit;
        let edges = (0..64).flat_map(|bit| [(1 << bit) - 1, 1 << bit, (1 << bit) + 1]);
        let random = (0..640).map(|at| splitmix::next(&mut seed) >> (at % 64));
        edges.chain(random).filter(|value| *value <= limit).collect()
    }

    #[test]
    fn every_proportion_is_the_quotient_rounded_down() {
        assert_eq!(proportion(65_535), ONE);
        for x in 0..=u16::MAX {
            assert_eq!(proportion(x), (u64::from(x) << 32) / 65_535);
            // Rounding down twice may lose one unit and never more.
            let back = to_u16(proportion(x));
            assert!(back == x || back + 1 == x, "{x} came back as {back}");
        }
    }

    #[test]
    fn conversion_to_u16_clamps() {
        assert_eq!([0, ONE - 1, ONE, MAX].map(to_u16), [0, 65_534, 65_535, 65_535]);
    }

    #[test]
    fn products_of_fractions_equal_the_wide_product() {
        let fractions = samples(ONE);
        for a in &fractions {
            for b in &fractions {
                let expected = (u128::from(*a) * u128::from(*b)) >> 32;
                assert_eq!(u128::from(mul(*a, *b)), expected, "{a} * {b}");
            }
        }
    }

    #[test]
    fn signed_products_round_toward_minus_infinity_and_saturate() {
        assert_eq!([-1, -3, 3].map(|a| mul_signed(a, 1 << 31)), [-1, -2, 1]);
        assert_eq!(mul_signed(i64::MAX, i64::MAX), i64::MAX);
        assert_eq!(mul_signed(i64::MIN, i64::MAX), i64::MIN);
    }

    #[test]
    fn a_divisor_equals_the_wide_division() {
        let fractions = samples(ONE);
        for by in samples(MAX) {
            let near = [by / 3, by / 2, by.saturating_sub(1), by];
            for part in fractions.iter().chain(&near).filter(|part| **part <= by.min(ONE)) {
                assert_eq!(Divisor::new(by).divide(*part), div(*part, by), "{part} / {by}");
            }
        }
    }
}

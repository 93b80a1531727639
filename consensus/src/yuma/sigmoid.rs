//! The sigmoid of liquid alpha, for many arguments at once
//! (`docs/spec/yuma.md`, "Numbers" and "Liquid alpha").

use fearless_simd::{Simd, SimdBase};

use super::fixed::{ONE, Q, low};

/// Maximum number of arguments per call. The series is evaluated for all of them one term at a
/// time, and this many fit in the L1 cache.
pub(super) const BATCH: usize = 256;

/// The largest magnitude that the series is evaluated at, 20.
const LIMIT: Q = 20 << 32;

/// exp(1), which the specification fixes to 23 fractional bits instead of summing the series.
const E: Q = 11_674_931_200;

/// Working memory for one batch.
#[repr(align(64))]
pub(super) struct Sigmoid {
    magnitudes: [Q; BATCH],
    terms: [Q; BATCH],
    results: [Q; BATCH],
    /// Whether vectors are wide enough to beat scalar 128-bit products.
    has_wide_vectors: bool,
}

impl Sigmoid {
    pub(super) fn new<S: Simd>(_: S) -> Self {
        let has_wide_vectors = S::u32s::LEN >= 8;
        Self { magnitudes: [0; BATCH], terms: [0; BATCH], results: [0; BATCH], has_wide_vectors }
    }

    /// `1 / (1 + exp(z))` for each of up to [`BATCH`] arguments.
    #[inline(always)]
    pub(super) fn of(&mut self, arguments: &[i64]) -> &[Q] {
        let results = self.exp(arguments);
        for result in results.iter_mut() {
            *result = reciprocal(ONE.wrapping_add(*result));
        }
        results
    }

    /// Computes `exp` of each argument from 31 terms of the Taylor series, each rounded down. For a
    /// negative argument, the result is the reciprocal of the sum for its magnitude.
    #[inline(always)]
    fn exp(&mut self, arguments: &[i64]) -> &mut [Q] {
        let length = arguments.len();
        let magnitudes = self.magnitudes.get_mut(..length).unwrap_or_default();
        let terms = self.terms.get_mut(..length).unwrap_or_default();
        let sums = self.results.get_mut(..length).unwrap_or_default();

        let mut largest = 0;
        for (((a, term), sum), z) in
            magnitudes.iter_mut().zip(&mut *terms).zip(&mut *sums).zip(arguments)
        {
            *a = z.unsigned_abs().min(LIMIT);
            *term = *a;
            *sum = ONE.wrapping_add(*a);
            largest = largest.max(*a);
        }

        // Terms grow with the argument's magnitude, so the terms of the largest magnitude bound all
        // others. That bound selects the width of each step's arithmetic.
        let mut bound = largest;
        for step in &STEPS {
            let product = times(bound, largest);
            macro_rules! advance {
                ($next:expr) => {{
                    for ((term, sum), a) in terms.iter_mut().zip(&mut *sums).zip(&*magnitudes) {
                        *term = $next(*term, *a);
                        *sum = sum.wrapping_add(*term);
                    }
                    $next(bound, largest)
                }};
            }
            bound = if !self.has_wide_vectors || product >= WIDE {
                advance!(|term, a| step.next_term(term, a))
            } else if bound >= ONE || product >= NARROW {
                advance!(|term, a| step.divide_wide(times(term, a)))
            } else {
                advance!(|term, a| step.divide_narrow(times_narrow(low(term), a)))
            };
            if bound == 0 {
                break;
            }
        }

        for (sum, z) in sums.iter_mut().zip(arguments) {
            let inverse = reciprocal(*sum);
            let power = if *z < 0 { inverse } else { *sum };
            *sum = if *z == ONE.cast_signed() { E } else { power };
        }
        sums
    }
}

/// `1 / value`, rounded down, for a value of at least one.
#[inline(always)]
fn reciprocal(value: Q) -> Q {
    // floor(2^64 / d) = floor((2^64 - d) / d) + 1.
    value.wrapping_neg().checked_div(value).unwrap_or(0).wrapping_add(1)
}

#[inline(always)]
fn widening(a: u32, b: u32) -> u64 {
    u64::from(a).wrapping_mul(u64::from(b))
}

/// `term * a`, rounded down. At magnitude 20 the products peak below 2^62.
#[inline(always)]
fn times(term: Q, a: Q) -> Q {
    (term >> 32).wrapping_mul(a).wrapping_add(times_narrow(low(term), a))
}

/// [`times`] for a term below one.
#[inline(always)]
fn times_narrow(term: u32, a: Q) -> Q {
    widening(term, low(a >> 32)).wrapping_add(widening(term, low(a)) >> 32)
}

/// The bound on the dividends of [`Step::divide_narrow`].
const NARROW: u64 = 1 << 31;

/// The bound on the dividends of [`Step::divide_wide`].
const WIDE: u64 = 1 << 55;

/// Constants for dividing exactly by a term's index `k`, using only multiplications and shifts.
#[derive(Clone, Copy)]
struct Step {
    /// 2^(shift + 32) / k, rounded up.
    long_multiplier: u64,
    /// 2^shift / k, rounded up.
    multiplier: u32,
    /// 31 + log2(k), rounded up.
    shift: u32,
    /// The quotient and remainder of 2^30 / k.
    quotient: u32,
    remainder: u32,
}

#[allow(clippy::indexing_slicing, clippy::as_conversions, reason = "evaluated at compile time")]
static STEPS: [Step; 30] = {
    let empty = Step { long_multiplier: 0, multiplier: 0, shift: 0, quotient: 0, remainder: 0 };
    let mut steps = [empty; 30];
    let mut k = 2_u32;
    while k <= 31 {
        let shift = 31 + k.next_power_of_two().ilog2();
        let multiplier = (1_u64 << shift).div_ceil(k as u64) as u32;
        let long_multiplier = (1_u128 << (shift + 32)).div_ceil(k as u128) as u64;
        let quotient = (1 << 30) / k;
        let remainder = (1 << 30) % k;
        steps[k as usize - 2] = Step { long_multiplier, multiplier, shift, quotient, remainder };
        k += 1;
    }
    steps
};

impl Step {
    /// `term * a / k` for any term of the series. Unlike the other division methods, this one does
    /// not vectorise.
    #[inline(always)]
    fn next_term(&self, term: Q, a: Q) -> Q {
        shifted_product(shifted_product(term, a, 32), self.long_multiplier, 64)
            .wrapping_shr(self.shift.wrapping_sub(32))
    }

    #[inline(always)]
    fn divide_narrow(&self, value: u64) -> u64 {
        widening(low(value), self.multiplier).wrapping_shr(self.shift)
    }

    /// Divides a value below `WIDE` by `k`. Splitting off the multiples of 2^30 leaves a dividend
    /// small enough for `divide_narrow`.
    #[inline(always)]
    fn divide_wide(&self, value: u64) -> u64 {
        let high = low(value >> 30);
        let rest = widening(high, self.remainder).wrapping_add(value & ((1 << 30) - 1));
        widening(high, self.quotient).wrapping_add(self.divide_narrow(rest))
    }
}

/// Returns the low 64 bits of `x * y >> shift`.
#[inline(always)]
fn shifted_product(x: u64, y: u64, shift: u32) -> u64 {
    let wide = u128::from(x).wrapping_mul(y.into()).wrapping_shr(shift);
    u64::try_from(wide & u128::from(u64::MAX)).unwrap_or(0)
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use fearless_simd::dispatch;
    use ganglion_types::splitmix;

    use super::*;
    use crate::yuma::InstructionSet;

    const UNIT: i64 = 1 << 32;

    #[test]
    fn exp_has_the_constants_of_the_specification() {
        for (argument, expected) in [
            (0, ONE),
            (UNIT, 11_674_931_200),
            (-UNIT, 1_580_030_169),
            (10_737_418_240, 52_323_413_133),
            (-10_737_418_240, 352_552_384),
            (UNIT * 20, 2_066_907_302_758_576_256),
            (UNIT * 20 + 1, 2_066_907_302_758_576_256),
            (i64::MAX, 2_066_907_302_758_576_256),
            (-UNIT * 20, 8),
            (i64::MIN, 8),
            (1, ONE + 1),
            (-1, ONE - 1),
        ] {
            for set in InstructionSet::available() {
                let mut sigmoid = dispatch!(set.level, simd => Sigmoid::new(simd));
                assert_eq!(sigmoid.exp(&[argument]), [expected], "{set}, exp({argument})");
            }
        }
    }

    #[test]
    fn every_step_divides_exactly_up_to_its_bounds() {
        for (k, step) in (2..).zip(&STEPS) {
            for offset in 0..100 {
                let largest = (1 << 63) - 1 - offset;
                assert_eq!(step.next_term(largest, ONE), largest / k);
                for value in [offset, NARROW / 2 - 50 + offset, NARROW - 1 - offset] {
                    assert_eq!(step.divide_narrow(value), value / k, "{value} / {k}");
                    assert_eq!(step.divide_wide(value), value / k, "{value} / {k}");
                }
                assert_eq!(step.divide_wide(WIDE - 1 - offset), (WIDE - 1 - offset) / k);
            }
        }
    }

    /// The sigmoid, implemented directly from the specification.
    fn plain(z: i64) -> Q {
        let a = i128::from(z).clamp(-(20 << 32), 20 << 32).abs();
        let mut sum = (1 << 32) + a;
        let mut term = a;
        for k in 2..=31 {
            term = ((term * a) >> 32) / k;
            sum += term;
        }
        let power = if z < 0 { (1 << 64) / sum } else { sum };
        let power = if z == UNIT { 11_674_931_200 } else { power };
        u64::try_from((1_i128 << 64) / ((1 << 32) + power)).unwrap()
    }

    #[test]
    fn every_instruction_set_equals_the_plain_sigmoid() {
        let mut seed = 28;
        // The largest magnitude of a batch selects the arithmetic, so it must vary.
        let limits = (0..32).map(|bit| 1 << bit).chain((1..=88).map(|quarters| quarters << 30));
        for limit in limits {
            let length = splitmix::next(&mut seed) % 250;
            let random = (0..length).map(|_| splitmix::next(&mut seed).cast_signed() % limit);
            let arguments: Vec<i64> = random.chain([0, 1, -1, limit, -limit]).collect();
            let expected: Vec<Q> = arguments.iter().map(|z| plain(*z)).collect();
            for set in InstructionSet::available() {
                let results =
                    dispatch!(set.level, simd => Sigmoid::new(simd).of(&arguments).to_vec());
                assert_eq!(results, expected, "{set}, up to {limit}");
            }
        }
    }
}

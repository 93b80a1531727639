//! The seeded pseudorandom generator for the simulator, the fault trials and tests.
//!
//! Recorded seeds can be replayed only if the generator's output never changes, which libraries do
//! not guarantee. Code that only needs jitter uses `fastrand`.

/// Advances the `SplitMix64` state and returns the next value.
#[must_use]
pub const fn next(state: &mut u64) -> u64 {
    *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mut word = *state;
    word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ (word >> 31)
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_sequence_is_that_of_splitmix64() {
        let mut state = 0;
        let words = [super::next(&mut state), super::next(&mut state)];
        assert_eq!(words, [0xe220_a839_7b1d_cdaf, 0x6e78_9e6a_a1b9_65f4]);
    }
}

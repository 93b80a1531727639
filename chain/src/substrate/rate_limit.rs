//! Computes how often a hotkey may set a commitment on subtensor.
//!
//! Current runtimes count `max(100, bytes)` of every commitment against `MaxSpace` per hotkey and
//! tempo; runtimes from 2024 required a number of blocks between two commitments. The start of a
//! tempo differs between versions, so commitments are spread evenly: any window of one tempo then
//! stays within the limit.

use crate::PAYLOAD_BYTES;

/// The runtime's limits on commitments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RateLimit {
    /// Bytes that a hotkey may commit per tempo, or `None` if the runtime has no such limit.
    pub(super) space: Option<u64>,
    /// The subnet's tempo, in blocks.
    pub(super) tempo: u64,
    /// Minimum number of blocks between commitments on older runtimes, or 0.
    pub(super) pause: u64,
}

impl RateLimit {
    /// Returns the number of blocks between anchors, or `None` if a single anchor exceeds the space
    /// limit.
    pub(super) fn spacing(self) -> Option<u64> {
        let counted = u64::try_from(PAYLOAD_BYTES.max(100)).unwrap_or(u64::MAX);
        let even = match self.space {
            None => 1,
            Some(space) => {
                let fit = space / counted;
                if fit == 0 {
                    return None;
                }
                // The runtime's tempo of n blocks is n + 1 blocks long.
                self.tempo.saturating_add(1).div_ceil(fit)
            }
        };
        Some(even.max(self.pause))
    }

    /// Returns how many blocks to wait at `height` after a commitment at `last`, or 0 if one is
    /// allowed now.
    pub(super) fn wait(self, last: Option<u64>, height: u64) -> Option<u64> {
        let spacing = self.spacing()?;
        // A transaction prepared now is included in the next block at the earliest.
        let due = last.map_or(0, |last| last.saturating_add(spacing));
        Some(due.saturating_sub(height.saturating_add(1)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TODAY: RateLimit = RateLimit { space: Some(3_100), tempo: 360, pause: 0 };

    #[test]
    fn sixteen_anchors_fit_a_tempo_of_the_main_network() {
        assert_eq!(TODAY.spacing(), Some(23));
        // Any window of 361 blocks contains at most 16 heights that are 23 apart.
        for begins in 0..23_u64 {
            let heights = (0..100_u64).map(|n| n * 23);
            let inside = heights.filter(|h| (begins..begins + 361).contains(h)).count();
            assert!(inside <= 16, "{inside} from {begins}");
            assert!(inside as u64 * 184 <= 3_100);
        }
    }

    #[test]
    fn waits_until_the_next_block_allows_a_commitment() {
        assert_eq!(TODAY.wait(None, 5), Some(0));
        assert_eq!(TODAY.wait(Some(100), 100), Some(22));
        assert_eq!(TODAY.wait(Some(100), 121), Some(1));
        assert_eq!(TODAY.wait(Some(100), 122), Some(0));
        assert_eq!(TODAY.wait(Some(u64::MAX), 7), Some(u64::MAX - 8));
    }

    #[test]
    fn handles_the_legacy_interval_and_insufficient_space() {
        let older = RateLimit { space: None, tempo: 99, pause: 100 };
        assert_eq!(older.wait(Some(10), 10), Some(99));
        assert_eq!(RateLimit { space: Some(183), ..TODAY }.wait(None, 5), None);
        assert_eq!(RateLimit { space: Some(184), ..TODAY }.spacing(), Some(361));
    }
}

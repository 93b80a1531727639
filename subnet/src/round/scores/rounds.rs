//! What [`Scores`] knows about past rounds: when the last one counted, and how long the miners have
//! been silent.

use ganglion_types::{Epoch, Hotkey};

use super::{SILENT_EPOCHS, Scores, VOID_ROUNDS};

impl Scores {
    /// Notes a round that counted.
    pub(crate) const fn note_scored(&mut self, epoch: Epoch) {
        self.scored = Some(epoch);
    }

    /// Notes a round with nothing to score. It does not age the averages, so that miners cannot
    /// expire them by staying away.
    pub(crate) fn note_unanswered(&mut self, epoch: Epoch) {
        self.scored = self.scored.map(|scored| scored.next().min(epoch));
    }

    /// The epoch from which the age of the averages counts.
    pub(crate) fn scored_at(&self) -> Epoch {
        self.scored.unwrap_or(Epoch::GENESIS)
    }

    /// Whether a score of 0 would lower this miner's weight.
    pub(crate) fn has_weight(&self, hotkey: &Hotkey) -> bool {
        self.effective(hotkey) > 0
    }

    /// Notes a round in which no miner answered, or none scored above 0. Returns whether that
    /// suspends an average that had counted so far.
    pub(crate) fn note_silence(&mut self, epoch: Epoch) -> bool {
        let (first, last) = self.silence.unwrap_or((epoch, epoch));
        self.silence = Some((first, last.max(epoch)));
        if !self.is_silent() {
            return false;
        }
        let had_weight = self.averages.values().any(|average| average.effective() > 0);
        self.averages.values_mut().for_each(|average| average.suspended = true);
        had_weight
    }

    /// Notes a round in which a miner scored above 0.
    pub(crate) const fn end_silence(&mut self) {
        self.silence = None;
    }

    /// Whether the miners have been silent for [`SILENT_EPOCHS`].
    pub(crate) fn is_silent(&self) -> bool {
        self.silent_epochs() >= SILENT_EPOCHS
    }

    /// Epochs from the first silent round to the last.
    pub(crate) fn silent_epochs(&self) -> u64 {
        self.silence.map_or(0, |(first, last)| last.get().saturating_sub(first.get()))
    }

    /// Returns whether the miners that answered have at least half of the sum of all averages, or
    /// the previous eight calls returned false.
    ///
    /// Only an injected bug counts a round by this rule, which lets miners keep their pay by staying
    /// away.
    pub(crate) fn counts(&mut self, answered: impl Iterator<Item = Hotkey>) -> bool {
        let held = answered.map(|hotkey| self.effective(&hotkey)).fold(0, u64::saturating_add);
        let all = self.averages.keys().map(|hotkey| self.effective(hotkey));
        let all = all.fold(0, u64::saturating_add);
        let counts = held.saturating_mul(2) >= all || self.void >= VOID_ROUNDS;
        self.void = if counts { 0 } else { self.void.saturating_add(1) };
        counts
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_of_the_averages_or_a_ninth_round_counts() {
        let [large, small] = [1, 2].map(|byte| Hotkey::new([byte; 32]));
        let mut scores = Scores::default();
        scores.fold(large, 500_000, 1_000_000);
        scores.fold(small, 500_000, 1_000_000);
        assert!(scores.counts([small].into_iter()), "exactly half");
        scores.fold(large, 500_001, 1_000_000);
        assert!((0..VOID_ROUNDS).all(|_| !scores.counts([small].into_iter())));
        assert!(scores.counts([small].into_iter()));
    }

    #[test]
    fn the_age_is_stored_as_a_row_of_no_miner() {
        let mut scores = Scores::default();
        scores.note_scored(Epoch::new(7));
        let bytes = scores.to_bytes();
        assert_eq!(Scores::from_bytes(&bytes), Some(scores));
        assert_eq!((bytes.len(), bytes[32] >> 7), (40, 1), "a suspended average");
    }
}

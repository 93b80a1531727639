//! The limits of a heat, and the times that follow from them (`docs/spec/competitions.md`, "Heats").

use std::ops::Range;

use ganglion_types::extensions::Rules;
use ganglion_types::{Competition, Extensions, inject};

use super::fetch_epochs;
use super::terms::{self, USUAL_HOLD};

/// The entries that a validator is expected to fetch at the same time.
pub const PARALLEL_FETCHES: u64 = 8;

/// The parameters on which the length of a heat depends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeatTerms {
    /// The rounds before which no entry wins, unless it is alone and there is no leader.
    pub hold: u16,
    /// The most rounds of a heat.
    pub longest: u16,
    /// The competition's table.
    pub table: Competition,
}

impl HeatTerms {
    /// The terms of a subnet; `None` unless it has heats.
    #[must_use]
    pub fn of(extensions: &Extensions) -> Option<Self> {
        let hold = extensions.leader_rule()?.hold;
        let table = extensions.competition?;
        extensions.has_heats().then(|| Self { hold, longest: terms::longest_in(extensions), table })
    }

    /// The round from which entries are cut. Earlier cuts would let a leader's secret entries crowd
    /// out a challenger before it can pass.
    #[must_use]
    pub fn first_cut(&self) -> u16 {
        inject!(Bug::CutEarly, return 8);
        self.hold.max(USUAL_HOLD)
    }

    /// The most entries that stay after `rounds` rounds.
    #[must_use]
    pub fn room(&self, rounds: u16) -> usize {
        inject!(Bug::NobodyCut, return usize::MAX);
        if rounds < self.first_cut() {
            return usize::MAX;
        }
        self.longest.checked_div(rounds).unwrap_or(0).max(self.table.trials).into()
    }

    /// The turns of one track that fit into an epoch, even if each uses its whole time.
    #[must_use]
    pub fn turns_per_epoch(&self) -> usize {
        usize::from(self.table.trials).saturating_add(1)
    }

    /// The epochs that validators have to fetch entries of these sizes, in bytes.
    #[must_use]
    pub fn fetch_epochs(&self, sizes: impl Iterator<Item = u64>) -> u64 {
        let waits = sizes.map(|size| fetch_epochs(Rules::V6, &self.table, size));
        let (longest, all) = waits
            .fold((0, 0_u64), |(longest, all), wait| (wait.max(longest), all.saturating_add(wait)));
        inject!(Bug::HeatFetchedAtOnce, all = longest);
        longest.saturating_add(all.saturating_sub(longest).div_ceil(PARALLEL_FETCHES))
    }

    /// The epochs that `rounds` of a heat with `entries` take, if every turn uses its whole time and
    /// entries leave only by being cut. The first round has the number 0.
    #[must_use]
    pub fn epochs(&self, entries: usize, rounds: Range<u16>) -> u64 {
        let per_epoch = self.turns_per_epoch();
        let turns = rounds.map(|round| entries.min(self.room(round)).saturating_add(1));
        let epochs = turns.map(|turns| turns.div_ceil(per_epoch)).fold(0, usize::saturating_add);
        epochs.try_into().unwrap_or(u64::MAX)
    }

    /// The most epochs from the forming of a heat with `entries` of the largest size to its verdict,
    /// if validators keep their pace.
    #[must_use]
    pub fn longest_epochs(&self, entries: usize) -> u64 {
        let fetching = self.fetch_epochs(std::iter::repeat_n(self.table.max_bytes, entries));
        // The last round's scores are revealed in the epoch after it.
        fetching.saturating_add(self.epochs(entries, 0..self.longest)).saturating_add(1)
    }
}

//! Types that say where an entry stands in its heat, and how it left it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::states::ExitCause;

/// A track's running heat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Heat {
    /// The entries that remain in it.
    pub entries: u16,
    /// The rounds that have counted.
    pub rounds: u16,
    /// The first epoch whose rounds count. Until then, validators fetch the entries.
    pub starts: u64,
    /// Whether it is normal for an epoch not to count, because no round has ended yet, or because
    /// a round can take several epochs.
    pub awaits_round: bool,
}

/// An entry's place in its heat. It displays as `3rd of 12`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HeatPlace {
    /// The place, from 1.
    pub place: u16,
    /// The entries in the heat, including this one.
    pub entries: u16,
}

/// Why an entry won or lost, and what its miner can do next.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EntryVerdict {
    /// Why it left its heat: `won`, `outranked` (another entry won), `behind` (it did not beat the
    /// leader by the margin), `unproven` (the last round came first) or `cut` (it ranked too low to
    /// go on). Null for a trial before `rules = 6`. Later releases may add values.
    #[schema(value_type = Option<String>)]
    pub reason: Option<ExitCause>,
    /// Its place when it left its heat.
    pub heat: Option<HeatPlace>,
    /// The first epoch in which the miner may submit again; null if it need not wait.
    pub submit_from: Option<u64>,
    /// The verdict in sentences. The wording may change.
    pub text: String,
    /// When the miner may submit again, as a sentence; null while it leads. The wording may change.
    pub next: Option<String>,
}

impl std::fmt::Display for HeatPlace {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let suffix = match (self.place % 100, self.place % 10) {
            (11..=13, _) => "th",
            (_, 1) => "st",
            (_, 2) => "nd",
            (_, 3) => "rd",
            _ => "th",
        };
        write!(formatter, "{}{suffix} of {}", self.place, self.entries)
    }
}

#[cfg(feature = "consensus")]
impl Heat {
    pub(crate) fn of(track: ganglion_consensus::ledger::TrackState<'_>) -> Option<Self> {
        let starts = track.heat_starts()?.get();
        let entries = track.on_trial();
        let rounds = track.state.submissions().get(entries.first()?)?.epochs;
        let per_epoch = track.state.hyperparameters().extensions.competition?.trials;
        let entries = u16::try_from(entries.len()).unwrap_or(u16::MAX);
        Some(Self { entries, rounds, starts, awaits_round: rounds == 0 || entries > per_epoch })
    }
}

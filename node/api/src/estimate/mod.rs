//! Estimates of when a trial begins and ends (`docs/spec/competitions.md`, "Estimated times").
//!
//! The node computes them, and every screen shows them as they are. They are not certified.
//!
//! # Assumptions
//!
//! * A running trial: Further rounds go, on average, like those so far. The ledger's rule is
//!   applied to the projected sums, with the unproven score that the entry has now. Validators that
//!   agree share one average; one that differs widely keeps its own, and one that has missed most
//!   rounds stays silent.
//! * Its earliest verdict: Each round takes one epoch, a queued entry waits for no slot, and the
//!   entry wins every further round outright, unless it is likely to lose before that could end the
//!   trial.
//! * An entry without scores: It is clearly better: by 0.1, or by half of the leader's remaining
//!   error if that is less. A narrower gain takes longer.
//! * A heat: Every entry keeps its place, so the ranking says who is cut and who wins. A round takes
//!   as long for each entry as it has so far, or at first in the last heat, and at least one epoch.
//!   The next heat has the entries that wait now.
//! * Before rules 6, an earlier entry without scores: It loses, after the median length of the
//!   track's lost trials, or else that of a clear win. Without a leader, it wins.
//! * Before rules 6, an earlier entry that is likely to win: Later trials start again then, against
//!   its score.
//! * The pace: A round takes as many epochs as it has in the running trials, or at first in the
//!   last decided one. Epochs do not overrun.
//! * Rules 1 to 3: A trial ends at the first epoch at which it can, and once that has passed, at
//!   `hold`. Under rules 3, a pass with a lead under 25 % is followed by a second trial of the same
//!   length.
//! * A live miner: It stays ahead, and every epoch counts.

#[cfg(feature = "consensus")]
pub(crate) mod entries;
#[cfg(feature = "consensus")]
mod heat;
#[cfg(feature = "consensus")]
mod heat_text;
#[cfg(feature = "consensus")]
pub(crate) mod projection;
#[cfg(feature = "consensus")]
mod queue;
#[cfg(feature = "consensus")]
pub(crate) mod rules;
#[cfg(all(test, feature = "consensus"))]
mod tests;
#[cfg(feature = "consensus")]
pub(crate) mod text;

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::heat::HeatPlace;
use crate::states::Outlook;

#[cfg(feature = "consensus")]
pub use entries::entry_estimate;
#[cfg(feature = "consensus")]
pub use projection::Duel;
#[cfg(feature = "consensus")]
pub use rules::TrialRules;

/// The most epochs that a round is assumed to take for each planned one, so that an outage does not
/// predict years.
#[cfg(feature = "consensus")]
const SLOWEST_PACE: f64 = 64.0;

/// A length of time. It displays as `about 5 minutes (13 epochs)`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Period {
    /// The length in epochs.
    pub epochs: u64,
    /// The length in milliseconds, if no epoch overruns.
    pub ms: u64,
    /// The rounded time in words, such as `about 5 minutes`. The wording may change.
    pub text: String,
}

/// When an undecided entry can expect its verdict. Periods count from the last certified epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Estimate {
    /// `queued`, `starting` (on trial, but no round has counted), `ahead`, `close` (too close to
    /// call), `behind` or `outranked` (it beats the leader, but another entry of its heat is better).
    /// Later releases may add values.
    #[schema(value_type = String)]
    pub outlook: Outlook,
    /// For a queued entry, the likely time until its trial begins.
    pub start: Option<Period>,
    /// For a queued entry, the longest time until then, if the leader stays.
    pub latest_start: Option<Period>,
    /// The time until the earliest verdict.
    pub earliest: Period,
    /// The likely time until the verdict. Before any round has counted, this assumes that the entry
    /// is clearly better than the leader.
    pub likely: Period,
    /// For an entry on trial, the time until the trial's deadline.
    pub latest: Option<Period>,
    /// Its place in its heat; omitted until a round of a heat has counted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heat: Option<HeatPlace>,
    /// The estimate in sentences. The wording may change.
    pub text: String,
}

/// The time from submitting to leading, if there is no other entry and each round takes one epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WinTime {
    /// For a small entry that is far better than the leader.
    pub clear: Period,
    /// For an entry of the largest size that wins at the trial's deadline.
    pub longest: Period,
    /// Both in sentences. The wording may change.
    pub text: String,
}

impl Period {
    /// The period of `epochs` epochs of `epoch_ms` each.
    #[must_use]
    pub fn new(epochs: u64, epoch_ms: u64) -> Self {
        let ms = epochs.saturating_mul(epoch_ms);
        Self { epochs, ms, text: in_words(ms) }
    }

    #[cfg(feature = "consensus")]
    fn rounded(epochs: f64, epoch_ms: u64) -> Self {
        Self::new((epochs.round() as u64).max(1), epoch_ms)
    }
}

impl fmt::Display for Period {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} ({})", self.text, crate::payout_text::epochs(self.epochs))
    }
}

/// Rounds a time to the largest unit that does not distort it: 90 seconds stay seconds.
fn in_words(ms: u64) -> String {
    const UNITS: [(&str, f64); 3] = [("day", 86_400.0), ("hour", 3_600.0), ("minute", 60.0)];
    let seconds = ms as f64 / 1e3;
    let mut counts = UNITS.into_iter().map(|(unit, length)| (unit, seconds / length));
    let fitting = counts.find(|(_, count)| *count >= 1.95 || (count - 1.0).abs() <= 0.05);
    let (unit, count) = fitting.unwrap_or(("second", seconds));

    let step = match unit {
        "day" | "hour" if count < 5.0 => 0.5,
        "minute" | "second" if count > 30.0 => 5.0,
        _ => 1.0,
    };
    let count = ((count / step).round() * step).max(1.0);
    format!("about {count} {unit}{}", if count > 1.0 { "s" } else { "" })
}

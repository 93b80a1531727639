//! Weights that depend only on the ratios of the scores (`docs/spec/tasks.md`, "Weights").

use ganglion_types::average::{self, ONE};

/// Like [`average::weights`], but first scales the largest average to 1, so that the powers of
/// small averages do not round to 0. The ledger does this only under `rules = 4`.
#[must_use]
pub(crate) fn relative_weights(
    averages: impl Iterator<Item = (u16, u64)> + Clone,
    score_power: u32,
    limit: u16,
) -> Vec<(u16, u16)> {
    let largest = averages.clone().map(|(_, average)| average).max().unwrap_or(0);
    let scaled = averages
        .map(|(uid, average)| (uid, average.saturating_mul(ONE).checked_div(largest).unwrap_or(0)));
    average::weights(scaled, score_power, limit)
}

//! What a challenger must achieve, and in how many rounds, from `rules = 4` on
//! (`docs/spec/competitions.md`, "Trials").

use ganglion_types::{Extensions, inject};

/// A perfect score, and a fraction of 1.
pub(super) const ONE: i128 = 1_000_000;
/// A shorter `hold` than this does not shorten the time that an entry has to prove itself.
pub(super) const USUAL_HOLD: u16 = 48;
/// The ratio for an early win by over two thirds, which is also its least number of comparisons.
pub(super) const EARLY_WIN: u16 = 12;
/// A winner's lead must cover this many perfect rounds of a leader whose usual score is low.
pub(super) const UNSEEN_SUCCESSES: i128 = 3;

/// The comparisons after which a trial without a verdict is lost.
#[must_use]
pub fn longest(hold: u16) -> u16 {
    hold.max(USUAL_HOLD).saturating_mul(16)
}

/// Like [`longest`], unless the competition sets its own limit.
pub(super) fn longest_in(extensions: &Extensions) -> u16 {
    let hold = extensions.leader_rule().map_or(0, |rules| rules.hold);
    let own = extensions.competition.map(|table| table.longest_heat).filter(|rounds| *rounds > 0);
    inject!(Bug::LongestHeatIgnored, own = None);
    own.unwrap_or(longest(hold))
}

/// The margin against a leader with this score. Near a perfect score it is a share of the remaining
/// error, so that some score always suffices.
#[allow(clippy::arithmetic_side_effects, reason = "products of 32-bit values fit")]
pub(super) fn margin_at(margin: u32, score: u32) -> u32 {
    inject!(Bug::MarginUnreachable, return margin);
    let share = (10 * i128::from(margin)).min(ONE / 2);
    let of_error = (share * (ONE - i128::from(score)).max(0)).checked_div(score.into());
    of_error.and_then(|lead| u32::try_from(lead).ok()).map_or(margin, |lead| lead.min(margin))
}

/// What a challenger must achieve. Fractions are in millionths.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Terms {
    pub(super) hold: u16,
    /// The comparisons after which the trial is lost.
    pub(super) longest: u16,
    /// The margin in score, before [`margin_at`].
    pub(super) margin: u32,
    /// The score of an earlier entry, which replaces the leader's if it is higher.
    pub(super) unproven_score: u32,
    pub(super) least_score: u32,
    /// The number of distinct tasks; 0 if they are always fresh.
    pub(super) test_size: u32,
}

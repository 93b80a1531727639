//! Checker: under rules 2, a live leader's short outage is excused (`docs/spec/competitions.md`, section 3).

use super::sheets::{MILLION, fold};
use super::{Check, Step, require};

/// Updates the leader's outage record for a score in a validator's sheet. Returns the moving
/// average into which that score must be folded.
pub(super) fn note(
    step: &mut Step<'_>,
    track: u32,
    validator: u32,
    reset: bool,
    old: u64,
    score: u64,
) -> u64 {
    let rules = step.now.extensions();
    let Some(payout) = rules.payout.filter(|payout| payout.leader && rules.rules >= 2) else {
        return old;
    };
    let outage = step.now.outages.entry((track, validator)).or_default();
    outage.validator = validator;
    let missed = if reset { 0 } else { outage.missed };
    let before = if missed == 0 { old } else { outage.average };
    if score == 0 {
        outage.average = before;
        outage.missed = missed + 1;
        return old;
    }
    outage.average = 0;
    outage.missed = 0;
    if missed > 0 && missed < payout.hold && (outage.owed == 0 || missed > 2 * outage.excused) {
        let alpha = step.task.alpha;
        outage.excused = missed;
        outage.owed = 4 * payout.hold + 8 * MILLION as u32 / alpha;
        step.events.count("outages excused", 1);
        return (0..missed)
            .fold(before, |average, _| fold(average, score.max(before / 1_000), alpha));
    }
    step.events.count("outages not excused", (missed > 0).into());
    outage.owed = outage.owed.saturating_sub(1);
    if outage.owed == 0 {
        step.now.outages.remove(&(track, validator));
    }
    old
}

/// Compares the stored outages with the computed ones. An outage is dropped when the leader changes
/// or the validator's marking record is removed.
pub(super) fn check(step: &Step<'_>) -> Check {
    let mut expected = step.now.outages.clone();
    let after = step.after;
    expected.retain(|(track, uid), _| {
        after.layout.leader(*track) == step.before.layout.leader(*track)
            && after.records.contains_key(uid)
    });
    require(expected == after.outages, || {
        format!("the outages are {:?}, not {expected:?}", after.outages)
    })
}

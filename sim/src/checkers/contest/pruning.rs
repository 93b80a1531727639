//! Checker: under rules 2, the end of a queue that fills over half of the uids is pruned before an
//! immune miner (`docs/spec/operations.md`, "Registrations"). With tracks, ranks replace pay.

use std::ops::RangeInclusive;

use super::step::{ON_TRIAL, QUEUED, Step, View};
use super::{Check, require};

/// Epochs after its registration during which a uid cannot be pruned.
const PROTECTED_EPOCHS: u64 = 4;

pub(super) fn check(step: &Step) -> Check {
    let before = &step.before;
    let after = &step.after;
    // Simulated miners register by proof of work, after all other operations. So if only one uid
    // changes hands, the queue after the epoch is the one that the registration saw.
    let gone: Vec<u32> =
        before.participants.keys().copied().filter(|uid| !step.stays(*uid)).collect();
    let [taken] = gone[..] else { return Ok(()) };
    let age = |view: &View, uid| step.epoch - view.participants[&uid].registered_at;
    let status = |uid| before.submissions.get(&uid).map(|row| row.status);
    let is_only_immune = age(before, taken) < before.rules.immunity_period
        && status(taken).is_none()
        && step.extension_ops(taken).next().is_none();
    if !(before.has_rules_2() && step.is_pruned(taken) && after.is_miner(taken) && is_only_immune) {
        return Ok(());
    }
    let mut excess = after.queue().into_iter().skip(before.rules.max_allowed_uids as usize / 2);
    excess.try_for_each(|(uid, row)| {
        let is_protected = row.status != QUEUED
            || status(uid) == Some(ON_TRIAL)
            || age(after, uid) < before.rules.immunity_period.max(PROTECTED_EPOCHS);
        require(is_protected, || {
            format!("the immune uid {taken} is pruned before the queued {uid}")
        })
    })
}

/// Checks that no miner is pruned while an unprotected one ranks lower on its own track.
pub(super) fn check_ranks(step: &Step) -> Check {
    let before = &step.before;
    let uids = before.participants.keys().copied();
    // The rows show the ranks that the registration saw only if nothing else has changed them.
    let changed: Vec<u32> = (uids.clone())
        .filter(|uid| !step.stays(*uid) || before.is_miner(*uid) != step.stays_miner(*uid))
        .collect();
    let [taken] = changed[..] else { return Ok(()) };
    let is_plain = step.is_pruned(taken) && step.asked_tracks(taken).is_empty();
    if !before.layout.has_tracks() || !before.is_miner(taken) || !is_plain {
        return Ok(());
    }
    let Some(rank) = ranks(step, taken).map(|ranks| *ranks.end()) else { return Ok(()) };

    uids.filter(|uid| step.stays_miner(*uid) && is_exposed(step, *uid)).try_for_each(|uid| {
        let other = ranks(step, uid);
        require(other.as_ref().is_some_and(|other| *other.start() <= rank), || {
            format!("uid {taken} with rank {rank} is pruned before uid {uid} with {other:?}")
        })
    })
}

/// Returns the places that a miner shares with its equals on its track, or `None` if it earns
/// nothing.
fn ranks(step: &Step, uid: u32) -> Option<RangeInclusive<usize>> {
    let layout = &step.before.layout;
    let track = layout.track_of(uid);
    let own = merit(step, uid);

    let uids = step.results.keys().copied();
    let rivals = uids.filter(|uid| step.before.is_miner(*uid) && layout.track_of(*uid) == track);
    let better = rivals.clone().filter(|rival| merit(step, *rival) > own).count();
    let equal = rivals.filter(|rival| merit(step, *rival) == own).count();
    (own > 0 && layout.share(track) > 0).then_some(better + 1..=better + equal)
}

fn merit(step: &Step, uid: u32) -> u64 {
    let payout = step.before.payout();
    let row = &step.results[&uid];
    let was_playing = step.before.submissions.get(&uid).is_some_and(|row| row.status == ON_TRIAL);
    let is_paused = step.before.pauses.contains_key(&uid) || step.after.pauses.contains_key(&uid);
    if is_paused || (step.before.has_heats() && was_playing && !step.stays(uid)) {
        return 0;
    }
    if payout.leader || payout.burn > 0 { row.incentive.into() } else { row.paid }
}

/// Returns whether a miner has no immunity, present or past lead, or submission to protect it.
fn is_exposed(step: &Step, uid: u32) -> bool {
    let age = step.epoch - step.before.participants[&uid].registered_at;
    let leads = step.after.layout.leads.values();
    let mut reigns = leads.flat_map(|lead| lead.leader.iter().chain(&lead.former));
    age >= step.before.rules.immunity_period.max(PROTECTED_EPOCHS)
        && reigns.all(|reign| reign.uid != Some(uid))
        && step.before.queue().iter().all(|(queued, _)| *queued != uid)
        && !step.submits(uid)
}

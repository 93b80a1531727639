//! Checker: heats form, count their rounds and end as specified, and their losers pause
//! (`docs/spec/competitions.md`, "Heats").

use std::collections::BTreeMap;

use super::count::Count;
use super::queue::is_same;
use super::ranking::ranked;
use super::step::{Evaluation, ON_TRIAL, QUEUED, Step};
use super::{Check, require, sequential};

/// Returns the totals and the verdict of each entry in the heat.
pub(super) fn judge(
    step: &Step,
    evaluations: &BTreeMap<u32, Evaluation>,
) -> Vec<(u32, Count, Option<bool>)> {
    let playing = step.before.queue().into_iter().filter(|(_, row)| row.status == ON_TRIAL);
    let entries: Vec<u32> = playing.map(|(uid, _)| uid).collect();
    let mut whole = evaluations.clone();
    whole.retain(|_, round| entries.iter().all(|uid| round.scores.contains_key(uid)));
    let mut trials: BTreeMap<u32, _> = entries
        .iter()
        .map(|uid| (*uid, sequential::judge(step, &whole, *uid, true, &mut 0)))
        .collect();

    let hold = step.before.payout().hold;
    let n = trials.values().map(|(count, _)| count.epochs).max().unwrap_or(0);
    let passes = trials.values().any(|(_, verdict)| *verdict == Some(true));
    let is_won = passes && (n >= hold || entries.len() == 1);
    let slots = step.before.extensions().competition.unwrap_or_default().trials;
    let room = if n < hold.max(48) { u32::MAX } else { slots.max(16 * hold.max(48) / n) };

    let sum = |member, uid| Some(trials[&uid].0.tallies.get(&member)?.own);
    let ranking = ranked(&step.before, &entries, sum);
    let judged = (0..).zip(ranking).filter_map(|(place, uid)| {
        let (count, verdict) = trials.remove(&uid)?;
        let is_out = verdict == Some(false) || place >= room;
        Some((uid, count, if is_won { Some(place == 0) } else { is_out.then_some(false) }))
    });
    judged.collect()
}

/// Checks that the queued entries form a heat exactly when none runs, and have time to be fetched.
pub(super) fn schedule(step: &Step) -> Check {
    let table = step.after.extensions().competition.unwrap_or_default();
    let queue = step.after.queue();
    let earlier = |uid: u32| {
        let row = step.before.submissions.get(&uid).filter(|row| row.status == ON_TRIAL)?;
        (step.before.has_heats() && is_same(row, &step.after.submissions[&uid]))
            .then_some(row.starts)
    };
    let is_running = queue.iter().any(|(uid, _)| earlier(*uid).is_some());

    let most = u64::from(table.fetch_epochs);
    let waits =
        queue.iter().map(|(_, row)| (most * row.size).div_ceil(table.max_bytes).max(2).min(most));
    let x = waits.clone().max().unwrap_or(0);
    let starts = step.epoch + 1 + x + (waits.sum::<u64>() - x).div_ceil(8);

    queue.iter().try_for_each(|(uid, row)| {
        let expected = match earlier(*uid) {
            Some(starts) if step.restarts() => (ON_TRIAL, starts.max(step.epoch + 1)),
            Some(starts) => (ON_TRIAL, starts),
            None if is_running => (QUEUED, 0),
            None => (ON_TRIAL, starts),
        };
        require((row.status, row.starts) == expected, || {
            format!("uid {uid} has status {} from {}, not {expected:?}", row.status, row.starts)
        })
    })
}

/// Checks that an entry which waits keeps its uid, and that one which leaves a heat without a win
/// gives its miner a whole pause.
pub(super) fn seats(step: &Step) -> Check {
    if !step.before.has_heats() {
        return Ok(());
    }
    for (&uid, row) in &step.before.submissions {
        let is_waiting = row.status == QUEUED && step.asked_tracks(uid).is_empty();
        require(!(is_waiting && step.is_pruned(uid)), || {
            format!("the queued uid {uid} is pruned")
        })?;

        let stays = step.after.submissions.get(&uid).is_some_and(|row| row.status == ON_TRIAL);
        let may_have_lost = row.status == ON_TRIAL && !stays && step.winner() != Some(uid);
        if may_have_lost && step.stays(uid) && !step.retires() {
            let until = step.epoch + u64::from(step.before.payout().hold.max(8));
            require(step.after.pauses.get(&uid) == Some(&until), || {
                format!("uid {uid} left its heat, and does not pause until {until}")
            })?;
        }
    }

    step.before.pauses.iter().filter(|(uid, _)| step.stays(**uid)).try_for_each(|(uid, until)| {
        let has_entered = step.after.submissions.get(uid).is_some_and(|row| row.status <= ON_TRIAL);
        let left = (*until > step.epoch + 1).then_some(until);
        require(!has_entered && step.after.pauses.get(uid) == left, || {
            format!("uid {uid} does not keep its pause until {until}")
        })
    })
}

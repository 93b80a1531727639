//! Checker: the leader changes only as specified.
//!
//! * An epoch counts only if a majority of the stake brought new evaluations.
//! * A live miner takes the lead exactly when it has been ahead by the margin for `hold`
//!   consecutive counted epochs.
//! * Otherwise a lead ends only if the leader leaves, changes role or track, becomes the burn uid or
//!   (under rules 2) submits again, or if the leader rule is switched off or the track retired.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto;

use super::ranking::ranked;
use super::step::{MILLION, Step, View};
use super::{Check, require};

/// The maximum number of former leaders in the state.
const FORMER_MAX: usize = 32;

pub(super) fn check(step: &Step) -> Check {
    let is_on = step.before.payout().leader;
    require(step.standings().is_some() == is_on, || "the standings contradict the rules".into())?;
    if let Some(standings) = step.standings() {
        counting(step, standings.counted)?;
        require(step.paid_leader().is_some() || step.incumbent().is_none(), || {
            "the leader is gone without a successor".into()
        })?;
        if !step.before.is_competition() {
            streaks(step, standings.counted)?;
        }
    }
    history(step)
}

/// Checks whether the epoch should count. With external weights, and for live miners under rules 2,
/// evaluations accumulate across epochs until they reach a majority.
fn counting(step: &Step, counted: bool) -> Check {
    let Some(evaluations) = &step.evaluations else { return Ok(()) };
    let earlier = step.before.lead.evaluated.iter();
    let scoring = evaluations.keys().filter(|uid| !evaluations[uid].unscored.contains(&step.track));
    let mut evaluated: BTreeSet<u32> = earlier.chain(scoring).copied().collect();
    require(counted == step.before.is_majority(evaluated.iter().copied()), || {
        format!("counted is {counted}, which contradicts the evaluations")
    })?;
    let adds_up = step.before.extensions().external_weights
        || (step.before.has_rules_2() && !step.before.is_competition());
    evaluated.retain(|uid| adds_up && !counted && !step.retires() && step.stays(*uid));
    let stored = &step.after.lead.evaluated;
    require(stored.iter().eq(&evaluated), || {
        format!("{stored:?} have evaluated, not {evaluated:?}")
    })
}

fn streaks_of(view: &View) -> BTreeMap<u32, u32> {
    view.lead.streaks.iter().map(|streak| (streak.uid, streak.epochs)).collect()
}

/// Returns a member's own weight for a miner when the leader was chosen, unless it had none in force.
fn own_weight(step: &Step, member: u32, miner: u32) -> Option<u64> {
    let age = step.epoch - step.after.participants.get(&member)?.last_update;
    let row =
        step.after.vectors.get(&member).filter(|row| row.values().any(|weight| *weight > 0))?;
    (age <= step.before.rules.activity_cutoff).then(|| row.get(&miner).map_or(0, |it| (*it).into()))
}

/// Returns whether the stored weights are still those with which the leader was chosen.
fn keeps_weights(step: &Step) -> bool {
    let is_unchanged = |(uid, before): (&u32, &proto::ParticipantRow)| {
        let after = step.after.participants.get(uid).filter(|after| after.role == before.role);
        after.is_some_and(|after| after.permit == before.permit)
            && step.stays(*uid)
            && !step.switches(*uid)
    };
    step.evaluations.is_some()
        && !step.retires()
        && step.before.participants.iter().all(is_unchanged)
}

fn is_ahead(step: &Step, uid: u32) -> bool {
    let exceeds = |weight: &dyn Fn(u32) -> i64| {
        weight(uid) * MILLION > step.incumbent().map_or(0, weight) * (MILLION + step.margin())
    };
    if !step.before.has_rules_6() {
        return exceeds(&|uid| consensus(step, uid));
    }
    let finds =
        |member: &u32| exceeds(&|uid| own_weight(step, *member, uid).unwrap_or(0).cast_signed());
    consensus(step, uid) > 0
        && step.before.is_majority(step.before.participants.keys().copied().filter(finds))
}

fn consensus(step: &Step, uid: u32) -> i64 {
    step.results.get(&uid).map_or(0, |row| row.consensus.into())
}

fn best(step: &Step, mut uids: Vec<u32>) -> Option<u32> {
    uids.sort_by_key(|uid| step.before.participants[uid].registered_at);
    if step.before.has_rules_6() {
        return ranked(&step.before, &uids, |member, uid| own_weight(step, member, uid))
            .first()
            .copied();
    }
    uids.into_iter().min_by_key(|uid| Reverse(consensus(step, *uid)))
}

fn streaks(step: &Step, counted: bool) -> Check {
    if counted && step.before.has_rules_6() && !keeps_weights(step) {
        let streak = step.winner().map(|uid| streaks_of(&step.before).get(&uid).unwrap_or(&0) + 1);
        let is_due = streak.is_none_or(|streak| streak >= step.before.payout().hold);
        return require(is_due, || format!("a streak of {streak:?} takes the lead"));
    }

    let mut streaks = streaks_of(&step.before);
    let mut winner = None;
    if counted {
        let may_lead =
            |uid| step.before.is_miner(uid) && Some(uid) != step.before.payout().burn_uid;
        let ahead = step.results.keys().filter(|uid| may_lead(**uid) && is_ahead(step, **uid));
        streaks = ahead.map(|uid| (*uid, streaks.get(uid).unwrap_or(&0) + 1)).collect();
        let complete = streaks.iter().filter(|(_, epochs)| **epochs >= step.before.payout().hold);
        winner = best(step, complete.map(|(uid, _)| *uid).collect());
    }
    require(step.winner() == winner, || {
        format!("{:?} takes the lead, but the streaks are {streaks:?}", step.winner())
    })?;
    streaks.retain(|uid, _| {
        step.stays_miner(*uid) && winner.is_none() && !step.restarts() && !step.retires()
    });
    let stored = streaks_of(&step.after);
    require(stored == streaks, || format!("the streaks are {stored:?}, not {streaks:?}"))
}

/// Checks that the stored leader and former leaders are those that were paid, minus any that left.
fn history(step: &Step) -> Check {
    let staying = |uid: Option<u32>| uid.filter(|uid| step.stays_miner(*uid));
    let paid = step.paid_leader();
    let stored = step.after.leader();
    let remaining = if step.leader_resubmits() { None } else { staying(paid) };
    let next_leader = if step.retires() { None } else { remaining };
    require(stored == next_leader, || format!("{paid:?} is paid, but {stored:?} then leads"))?;
    // A leader that submits again or switches is an ordinary miner from then on.
    let resigns = |uid| {
        (step.before.has_rules_2() && step.submits(uid))
            || step.asked_tracks(uid).iter().any(|track| *track != step.track)
    };
    require(paid.is_none_or(|uid| !step.is_pruned(uid) || resigns(uid)), || {
        "the leader is pruned".into()
    })?;
    let since = |view: &View| view.lead.leader.as_ref().map(|reign| reign.since);
    let expected = step.winner().map_or(since(&step.before), |_| Some(step.epoch));
    require(stored.is_none() || since(&step.after) == expected, || {
        "the leader's start epoch is wrong".into()
    })?;
    let left = (paid != stored).then_some(remaining);
    let mut expected: Vec<_> = left.into_iter().chain(step.former()).map(staying).collect();
    let mut former: Vec<_> = step.after.lead.former.iter().map(|reign| reign.uid).collect();
    if expected.len() > FORMER_MAX && step.before.has_rules_2() {
        // The order of this cut's operations decides which departed leader is dropped.
        let departed = step.before.lead.former.iter().filter(|reign| reign.uid.is_none());
        let is_full =
            step.before.compares_means() || expected.len() - departed.count() > FORMER_MAX;
        expected.retain(Option::is_some);
        former.retain(Option::is_some);
        expected.truncate(if is_full { former.len() } else { FORMER_MAX });
    }
    expected.truncate(FORMER_MAX);
    require(former == expected, || format!("the former leaders are {former:?}, not {expected:?}"))
}

//! Checker: trials count the revealed weights or scores, and are decided exactly when
//! their tallies say so; and a submission is frozen while it is on trial or, under rules 1, leads.

use std::collections::BTreeMap;

use ganglion_types::proto;

use super::count::{Count, SURE_EPOCHS, median};
use super::step::{Evaluation, LEADING, LOST, ON_TRIAL, REPLACED, Step};
use super::{Check, comparisons, heats, require, sequential};

pub(super) fn check(step: &Step) -> Check {
    if !step.before.is_competition() {
        return Ok(());
    }
    for (uid, _) in step.before.submissions.iter().filter(|(_, row)| row.status == LEADING) {
        let status = if step.paid_leader() == Some(*uid) { LEADING } else { REPLACED };
        becomes(step, *uid, status)?;
    }
    match &step.evaluations {
        Some(evaluations) => verdicts(step, evaluations),
        None => verdicts_with_evidence(step),
    }
}

/// Returns the totals and the verdict of each trial under rules 1 to 5.
fn judge_in_order(
    step: &Step,
    evaluations: &BTreeMap<u32, Evaluation>,
) -> Vec<(u32, Count, Option<bool>)> {
    let mut is_won = false;
    let mut is_first = true;
    let mut unproven = 0;
    let mut judged = Vec::new();
    for (uid, _) in
        step.before.queue().into_iter().filter(|(_, submission)| submission.status == ON_TRIAL)
    {
        let (count, verdict) = if step.before.has_rules_4() {
            sequential::judge(step, evaluations, uid, is_first, &mut unproven)
        } else if step.before.compares_means() {
            comparisons::judge(step, evaluations, uid, is_first)
        } else {
            let count = Count::next(step, evaluations, uid);
            let verdict = count.verdict(step, is_first);
            (count, verdict)
        };
        // Trials behind the winner stay undecided.
        let verdict = if is_won { None } else { verdict };
        is_won |= verdict == Some(true);
        is_first &= verdict.is_some();
        judged.push((uid, count, verdict));
    }
    judged
}

fn verdicts(step: &Step, evaluations: &BTreeMap<u32, Evaluation>) -> Check {
    let judge = if step.before.has_heats() { heats::judge } else { judge_in_order };
    let mut winner = None;
    let mut undecided = Vec::new();
    for (uid, count, verdict) in judge(step, evaluations) {
        let Some(wins) = verdict else {
            undecided.push((uid, count));
            continue;
        };
        winner = winner.or(wins.then_some(uid));
        becomes(step, uid, if wins { LEADING } else { LOST })?;
        let after = step
            .after
            .submissions
            .get(&uid)
            .filter(|submission| submission.submitted_at < step.epoch);
        require(after.is_none_or(|after| after.scores == count.scores), || {
            format!("the verdict on uid {uid} does not have {:?}", count.scores)
        })?;
    }
    require(step.winner() == winner, || {
        format!("{:?} takes the lead, but the trials give {winner:?}", step.winner())
    })?;
    undecided.into_iter().try_for_each(|(uid, count)| continues(step, uid, count))?;
    leader_scores(step, evaluations)
}

/// Checks that the leader's row keeps the scores of its winning trial, and that its recent score is
/// a moving average of the validators' medians.
fn leader_scores(step: &Step, evaluations: &BTreeMap<u32, Evaluation>) -> Check {
    let leader = step.after.leader();
    let stored = &step.after.lead;
    let won = leader.and_then(|uid| step.after.submissions.get(&uid)?.scores);
    require(stored.leader.as_ref().and_then(|reign| reign.scores) == won, || {
        format!("the leader's row lacks the scores of its winning trial, {won:?}")
    })?;
    let expected = leader.and_then(|leader| {
        if !step.before.has_rules_2() || step.restarts() {
            return None;
        }
        if step.winner().is_some() {
            return won.map(|scores| scores.own);
        }
        let scores = evaluations.iter().map(|(uid, evaluation)| (*uid, evaluation.score(leader)));
        let old = step.before.lead.score;
        if step.before.compares_means() {
            let recent = comparisons::recent(step, evaluations).into_iter();
            return median(step, recent.map(|(uid, (average, _))| (uid, average)).collect())
                .or(old);
        }
        median(step, scores.collect()).map(|new| (7 * old.unwrap_or(new) + new) / 8).or(old)
    });
    require(stored.score == expected, || {
        format!("the leader's score is {:?}, not {expected:?}", stored.score)
    })
}

/// Checks only the winner's trial length, lead and status. Evidence of equivocation changed the
/// stakes in this epoch, so the checker cannot recompute the stake-weighted results.
fn verdicts_with_evidence(step: &Step) -> Check {
    let Some(winner) = step.winner() else { return Ok(()) };
    let row = step.before.submissions.get(&winner).filter(|row| row.status == ON_TRIAL);
    let hold = step.before.payout().hold;
    let least = if step.before.has_rules_2() { hold.min(SURE_EPOCHS) } else { hold };
    let is_due = row.is_some_and(|row| {
        row.tallies.iter().map(|tally| tally.epochs).fold(row.epochs, u32::max) + 1 >= least
    });
    let lead = step.standings().and_then(|all| all.leader).map_or(0, |leader| leader.lead);
    // Under rules 4, each validator has its own margin.
    let margin = if step.before.has_rules_4() { 0 } else { step.margin() };
    // The winner of a heat need not be the entry that passed.
    let needs_lead = step.incumbent().is_some() && !step.before.has_heats();
    require(is_due && (!needs_lead || i64::from(lead) > margin), || {
        format!("uid {winner} takes the lead without having won a trial")
    })?;
    becomes(step, winner, LEADING)
}

/// Checks that an evaluated submission now has `status`, unless its miner was allowed to replace it
/// and did.
fn becomes(step: &Step, uid: u32, status: u32) -> Check {
    let Some(after) = step.after.submissions.get(&uid) else { return Ok(()) };
    let status = if status == LEADING && step.retires() { REPLACED } else { status };
    if (status != LEADING || step.before.has_rules_2()) && after.submitted_at == step.epoch {
        return Ok(());
    }
    frozen(step, uid, after)?;
    require(after.status == status, || {
        format!("the submission of uid {uid} has status {}, not {status}", after.status)
    })
}

fn continues(step: &Step, uid: u32, mut count: Count) -> Check {
    require(!step.is_pruned(uid), || format!("uid {uid} is pruned during its trial"))?;
    require(!step.switches(uid), || format!("uid {uid} switches tracks during its trial"))?;
    let Some(after) = step.after.submissions.get(&uid) else { return Ok(()) };
    frozen(step, uid, after)?;
    require(after.status <= ON_TRIAL, || format!("the trial of uid {uid} ends early"))?;
    count.tallies.retain(|validator, _| step.stays(*validator));
    // A revision that lowers `trials` can return the submission to the queue.
    if step.winner().is_some() || step.restarts() || after.status != ON_TRIAL {
        count = Count::default();
    }
    let stored = Count::of(after);
    require(stored == count, || format!("the trial of uid {uid} has {stored:?}, not {count:?}"))
}

fn frozen(step: &Step, uid: u32, after: &proto::SubmissionRow) -> Check {
    require(super::queue::is_same(&step.before.submissions[&uid], after), || {
        format!("the frozen submission of uid {uid} changes")
    })
}

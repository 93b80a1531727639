//! Checker: trials count the revealed weights and are decided in queue order, after `hold` counted
//! epochs and by the margin; and a submission is frozen while it leads or is on trial.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_types::proto;

use super::step::{Evaluation, LEADING, LOST, MILLION, ON_TRIAL, REPLACED, Step};
use super::{Check, require};

/// A trial's counted epochs, and each validator's number and sum of comparisons.
#[derive(Debug, Default, PartialEq, Eq)]
struct Count {
    epochs: u32,
    tallies: BTreeMap<u32, (u32, i64)>,
}

impl Count {
    fn of(row: &proto::SubmissionRow) -> Self {
        let tallies = row.tallies.iter().map(|one| (one.validator, (one.epochs, one.sum)));
        Self { epochs: row.epochs, tallies: tallies.collect() }
    }

    /// The highest mean that a majority reaches.
    fn lead(&self, step: &Step) -> i64 {
        let means =
            self.tallies.iter().map(|(uid, (epochs, sum))| (sum / i64::from(*epochs), *uid));
        let mut means: Vec<(i64, u32)> = means.collect();
        means.sort_by_key(|(mean, _)| Reverse(*mean));
        let is_reached =
            |at: &usize| step.before.is_majority(means[..=*at].iter().map(|one| one.1));
        (0..means.len()).find(is_reached).map_or(-cap(step), |at| means[at].0)
    }

    fn is_behind(&self, step: &Step) -> bool {
        let behind = self.tallies.iter().filter(|(_, (_, sum))| *sum <= -4 * cap(step));
        step.before.is_majority(behind.map(|(uid, _)| *uid))
    }
}

fn cap(step: &Step) -> i64 {
    (2 * i64::from(step.before.payout().margin)).max(MILLION / 4)
}

/// The count of a trial with this epoch's evaluations.
fn count(step: &Step, evaluations: &BTreeMap<u32, Evaluation>, uid: u32) -> Count {
    let (row, cap) = (&step.before.submissions[&uid], cap(step));
    let mut count = Count::of(row);
    let judges = evaluations.iter().filter(|(_, one)| one.made_in >= row.starts);
    if !step.before.is_majority(judges.clone().map(|(validator, _)| *validator)) {
        return count;
    }
    count.epochs += 1;
    for (validator, evaluation) in judges {
        let weight = |uid| evaluation.weights.get(&uid).copied().map_or(0, i64::from);
        let lead = match (weight(uid), step.incumbent().map_or(0, weight)) {
            (0, _) => -cap,
            (_, 0) => cap,
            (own, leader) => ((own - leader) * MILLION / own.min(leader)).clamp(-cap, cap),
        };
        let tally = count.tallies.entry(*validator).or_default();
        *tally = (tally.0 + 1, tally.1 + lead);
    }
    count
}

pub(super) fn check(step: &Step) -> Check {
    if !step.before.is_competition() {
        return Ok(());
    }
    for (uid, _) in step.before.submissions.iter().filter(|(_, one)| one.status == LEADING) {
        let status = if step.paid_leader() == Some(*uid) { LEADING } else { REPLACED };
        becomes(step, *uid, status)?;
    }
    match &step.evaluations {
        Some(evaluations) => verdicts(step, evaluations),
        None => verdicts_with_evidence(step),
    }
}

fn verdicts(step: &Step, evaluations: &BTreeMap<u32, Evaluation>) -> Check {
    let (mut winner, mut is_first, mut undecided) = (None, true, Vec::new());
    for (uid, _) in step.before.queue().into_iter().filter(|(_, one)| one.status == ON_TRIAL) {
        let count = count(step, evaluations, uid);
        let is_due = is_first && count.epochs >= step.before.payout().hold;
        if winner.is_some() || !(is_due || count.is_behind(step)) {
            is_first = false;
            undecided.push((uid, count));
        } else if is_due && count.lead(step) > step.margin() {
            winner = Some(uid);
            becomes(step, uid, LEADING)?;
        } else {
            becomes(step, uid, LOST)?;
        }
    }
    require(step.winner() == winner, || {
        format!("{:?} takes the lead, but the trials give {winner:?}", step.winner())
    })?;
    undecided.into_iter().try_for_each(|(uid, count)| continues(step, uid, count))
}

/// Without the stakes that the ledger counted with, only a winner's own figures can be checked.
fn verdicts_with_evidence(step: &Step) -> Check {
    let Some(winner) = step.winner() else { return Ok(()) };
    let row = step.before.submissions.get(&winner).filter(|row| row.status == ON_TRIAL);
    let is_due = row.is_some_and(|row| row.epochs + 1 >= step.before.payout().hold);
    let lead = step.standings().and_then(|all| all.leader).map_or(0, |leader| leader.lead);
    require(is_due && (step.incumbent().is_none() || i64::from(lead) > step.margin()), || {
        format!("uid {winner} takes the lead without having won a trial")
    })?;
    becomes(step, winner, LEADING)
}

/// A submission that validators ran has this status now, unless it is free and its miner submitted again.
fn becomes(step: &Step, uid: u32, status: u32) -> Check {
    let Some(after) = step.after.submissions.get(&uid) else { return Ok(()) };
    if status != LEADING && after.submitted_at == step.epoch {
        return Ok(());
    }
    frozen(step, uid, after)?;
    require(after.status == status, || {
        format!("the submission of uid {uid} has status {}, not {status}", after.status)
    })
}

fn continues(step: &Step, uid: u32, mut count: Count) -> Check {
    require(!step.is_pruned(uid), || format!("uid {uid} is pruned during its trial"))?;
    let Some(after) = step.after.submissions.get(&uid) else { return Ok(()) };
    frozen(step, uid, after)?;
    require(after.status <= ON_TRIAL, || format!("the trial of uid {uid} ends early"))?;
    count.tallies.retain(|validator, _| step.stays(*validator));
    // A revision of `trials` can send it back to the queue.
    if step.winner().is_some() || after.status != ON_TRIAL {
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

//! Checker: a submission comes from its miner's operation and joins the back of the queue; trials
//! begin in order, within the limit, and exactly when validators have had time to fetch them.

use ganglion_types::proto::{self, extension_op::Op};

use super::step::{LEADING, ON_TRIAL, QUEUED, Step};
use super::{Check, require};

/// Returns whether two rows describe the same submission.
pub(super) fn is_same(row: &proto::SubmissionRow, other: &proto::SubmissionRow) -> bool {
    (&row.author, &row.commitment, row.size, row.submitted_at)
        == (&other.author, &other.commitment, other.size, other.submitted_at)
}

pub(super) fn check(step: &Step) -> Check {
    for uid in step.before.submissions.keys().filter(|uid| step.stays_miner(**uid)) {
        let is_pending = step.before.submissions[uid].status <= ON_TRIAL || step.submits(*uid);
        require(
            step.after.submissions.contains_key(uid) || (is_pending && step.retires()),
            || format!("the submission of uid {uid} vanishes"),
        )?;
    }
    step.after.submissions.iter().try_for_each(|(uid, row)| origin(step, *uid, row))?;
    if step.after.has_heats() { super::heats::schedule(step) } else { schedule(step) }
}

fn origin(step: &Step, uid: u32, row: &proto::SubmissionRow) -> Check {
    let is_new = step.switches(uid) && row.submitted_at == step.epoch;
    require(step.stays_miner(uid) || is_new, || {
        format!("the submission of uid {uid} outlives its miner")
    })?;
    require((row.status == LEADING) == (step.after.leader() == Some(uid)), || {
        format!("the status of uid {uid} contradicts the leader's row")
    })?;
    if let Some(before) = step.before.submissions.get(&uid).filter(|before| is_same(before, row)) {
        let is_possible = match before.status {
            QUEUED => row.status <= ON_TRIAL,
            ON_TRIAL => true,
            LEADING => row.status >= LEADING,
            decided => row.status == decided,
        };
        return require(is_possible, || {
            format!("uid {uid} goes from status {} to {}", before.status, row.status)
        });
    }
    let is_signed = step.extension_ops(uid).any(
        |op| matches!(op, Op::Submit(op) if op.commitment == row.commitment && op.size == row.size),
    );
    let is_own = row.author == step.before.participants[&uid].hotkey;
    let waits = row.status == QUEUED || (row.status == ON_TRIAL && step.after.has_heats());
    require(is_signed && is_own && waits && row.submitted_at == step.epoch, || {
        format!("uid {uid} has a submission that it did not just put at the back of the queue")
    })
}

fn schedule(step: &Step) -> Check {
    let rules = step.after.extensions().competition.unwrap_or_default();
    let trials = rules.trials as usize;
    let next = step.epoch + 1;
    let mut is_open = true;
    for (place, (uid, row)) in step.after.queue().into_iter().enumerate() {
        let before = step.before.submissions.get(&uid).filter(|before| is_same(before, row));
        let restarts = step.restarts() && before.is_some_and(|before| before.status == ON_TRIAL);
        let mut wait = u64::from(rules.fetch_epochs);
        if step.after.compares_means() {
            wait = wait.min((wait * row.size).div_ceil(rules.max_bytes).max(2));
        }
        let scheduled = match before.map_or(0, |before| before.starts) {
            _ if restarts => next,
            0 if place < 2 * trials => next + wait,
            starts => starts,
        };
        is_open &= place < trials && (1..=next).contains(&scheduled);
        require((row.status == ON_TRIAL) == is_open, || {
            format!("uid {uid} at position {place}, due in {scheduled}, has status {}", row.status)
        })?;
        let begins = is_open && before.is_some_and(|before| before.status == QUEUED);
        let starts = if begins { next } else { scheduled };
        require(row.starts == starts, || {
            format!("the trial of uid {uid} starts in {}, not in {starts}", row.starts)
        })?;
    }
    Ok(())
}

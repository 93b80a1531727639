//! Tests that each checker accepts the epochs of a real ledger and rejects altered ones.

use ganglion_types::proto;
use ganglion_types::{Canonical as _, Competition, Extensions, Operation, PayoutRules};

use super::step::{LOST, ON_TRIAL, QUEUED, Step, View};
use super::violations;
use crate::host::Committed;
use crate::leader::subnet::{Subnet, VALIDATORS, miner};

/// The uids of the first leader, the miner that replaces it, and a weak miner.
const FIRST: u32 = 10;
const SECOND: u32 = 11;
const WEAK: u32 = 12;

/// Executes 16 epochs in which a better miner takes the lead. The former leader leaves in the last.
fn steps(is_competition: bool) -> Vec<Step> {
    let mut payout = PayoutRules::LEADER;
    payout.hold = 3;
    payout.burn = 100_000;
    payout.shares = [600_000, 200_000, 0, 0];
    let mut competition = Competition::DEFAULT;
    competition.work = 1;
    competition.fetch_epochs = 1;
    competition.trials = 2;
    let extensions = Extensions {
        payout: Some(payout),
        records_per_uid: 1,
        competition: is_competition.then_some(competition),
        ..Extensions::default()
    };
    let mut subnet = Subnet::new(3, extensions).unwrap();
    let record = Operation::SetRecord { name: "name".into(), value: vec![1] };
    let step = |epoch| {
        match epoch {
            1 if is_competition => (0..3).for_each(|at| subnet.submit(miner(at), at as u8)),
            2 => subnet.operate(miner(0), record.clone()),
            16 => subnet.operate(miner(0), Operation::Deregister),
            _ => {}
        }
        let (first, second) = if epoch < 6 { (u16::MAX, 50_000) } else { (50_000, u16::MAX) };
        let row = (0..).map(|at| miner(at).get()).zip([first, second, 30_000]).collect();
        let before = View::of(&subnet.state.rows());
        let result = subnet.close(vec![row; VALIDATORS]).unwrap();
        let committed = Committed {
            epoch,
            items: subnet.cut.iter().map(|item| item.to_bytes()).collect(),
            header: result.header.to_bytes(),
            results: result.rows.iter().map(|row| row.to_bytes()).collect(),
            ..Committed::default()
        };
        Step::new(
            before,
            &committed,
            View::of(&subnet.state.rows()),
            subnet.state.manifest().task.score_power,
        )
    };
    let steps: Vec<Step> = (1..=16).map(step).collect();
    steps.iter().for_each(|step| assert_eq!(violations(step), []));
    steps
}

/// Returns the epoch in which the second miner takes the lead, and the epoch before it.
fn takeover(steps: &[Step]) -> (&Step, &Step) {
    let at = steps.iter().position(|step| step.winner() == Some(SECOND)).unwrap();
    assert_eq!(steps[at].incumbent(), Some(FIRST));
    (&steps[at], &steps[at - 1])
}

#[track_caller]
fn assert_detects(step: &Step, (checker, words): (&str, &str), falsify: impl FnOnce(&mut Step)) {
    let mut step = step.clone();
    falsify(&mut step);
    let found = violations(&step);
    assert!(
        found.iter().any(|violation| violation.0 == checker && violation.1.contains(words)),
        "{found:?}"
    );
}

fn payout(step: &mut Step) -> &mut proto::PayoutRules {
    step.before.rules.extensions.as_mut().unwrap().payout.as_mut().unwrap()
}

fn submission(step: &mut Step, uid: u32) -> &mut proto::SubmissionRow {
    step.after.submissions.get_mut(&uid).unwrap()
}

fn pay(step: &mut Step, uid: u32) -> &mut u64 {
    &mut step.results.get_mut(&uid).unwrap().paid
}

#[test]
fn detects_lost_or_misdirected_pay() {
    let steps = steps(false);
    let (step, _) = takeover(&steps);
    assert_detects(step, ("pay", "are paid and"), |step| *pay(step, SECOND) -= 1);
    assert_detects(step, ("pay", "the total grows"), |step| step.after.burned = step.before.burned);
    for (from, to) in [(SECOND, WEAK), (FIRST, SECOND), (SECOND, 0)] {
        assert_detects(step, ("pay", "gets"), |step| {
            *pay(step, from) -= 1_000_000;
            *pay(step, to) += 1_000_000;
        });
    }
    assert_detects(step, ("pay", "gets"), |step| payout(step).burn += 1_000);
    assert_detects(step, ("pay", "gets"), |step| {
        step.results.get_mut(&SECOND).unwrap().consensus = 0
    });
}

#[test]
fn detects_lead_without_a_streak_above_the_margin() {
    let steps = steps(false);
    let (step, earlier) = takeover(&steps);
    assert_detects(step, ("leader", "takes the lead"), |step| payout(step).hold += 1);
    assert_detects(step, ("leader", "takes the lead"), |step| payout(step).margin = 320_000);
    assert_detects(earlier, ("leader", "None takes the lead"), |step| payout(step).hold -= 1);
    assert_detects(earlier, ("leader", "the streaks are"), |step| {
        step.after.lead.streaks[0].epochs += 1
    });
    assert_detects(step, ("leader", "counted is true"), |step| {
        step.evaluations.as_mut().unwrap().retain(|validator, _| *validator < 5);
    });
    assert_detects(step, ("leader", "then leads"), |step| {
        step.after.lead.leader = step.before.lead.leader.clone();
    });
    assert_detects(step, ("leader", "former leaders"), |step| step.after.lead.former.clear());
    assert_detects(earlier, ("leader", "is pruned"), |step| {
        step.after.participants.remove(&FIRST);
        step.after.lead.leader = None;
    });
}

#[test]
fn detects_wrong_verdict_and_changed_frozen_submission() {
    let steps = steps(true);
    let (step, earlier) = takeover(&steps);
    assert_detects(step, ("trials", "the trials give None"), |step| payout(step).hold += 1);
    assert_detects(step, ("trials", "has status 3, not 5"), |step| payout(step).margin = 320_000);
    assert_detects(step, ("trials", "without having won"), |step| {
        step.evaluations = None;
        payout(step).hold += 1;
    });
    assert_detects(earlier, ("trials", "ends early"), |step| {
        submission(step, SECOND).status = LOST
    });
    assert_detects(earlier, ("trials", "has Count"), |step| {
        submission(step, SECOND).tallies[0].sum += 1
    });
    assert_detects(step, ("trials", "has Count"), |step| submission(step, WEAK).epochs = 1);
    for uid in [FIRST, SECOND] {
        assert_detects(earlier, ("trials", "frozen"), |step| {
            submission(step, uid).commitment[0] ^= 1
        });
    }
}

#[test]
fn a_miner_on_trial_is_pruned_only_after_it_gives_up_mining() {
    let steps = steps(true);
    let mut step = takeover(&steps).1.clone();
    step.after.participants.remove(&WEAK);
    step.after.submissions.remove(&WEAK);
    assert_detects(&step, ("trials", "pruned during"), |_| {});
    let serve = proto::Serve { role: 1, ..Default::default() };
    step.operations.push((WEAK, proto::registry_op::Op::Serve(serve)));
    assert_eq!(violations(&step), []);
}

#[test]
fn detects_trial_out_of_order_or_over_the_limit() {
    let steps = steps(true);
    let submitted = &steps[0];
    let begun = &steps[1];
    assert_detects(begun, ("queue", "at position 2"), |step| {
        submission(step, WEAK).status = ON_TRIAL
    });
    assert_detects(begun, ("queue", "at position 0"), |step| {
        submission(step, FIRST).status = QUEUED
    });
    assert_detects(submitted, ("queue", "starts in 2"), |step| submission(step, FIRST).starts = 2);
    assert_detects(submitted, ("queue", "back of the queue"), |step| step.operations.clear());
    assert_detects(begun, ("queue", "back of the queue"), |step| {
        submission(step, WEAK).submitted_at = 0
    });
    assert_detects(begun, ("queue", "from status 1 to 5"), |step| {
        submission(step, WEAK).status = LOST
    });
    assert_detects(begun, ("queue", "vanishes"), |step| step.after.submissions.clear());
    assert_detects(&steps[15], ("queue", "outlives"), |step| {
        step.after.submissions = step.before.submissions.clone();
    });
}

#[test]
fn detects_unsigned_excess_and_orphaned_records() {
    let steps = steps(false);
    assert_detects(&steps[1], ("records", "did not set"), |step| step.operations.clear());
    assert_detects(&steps[1], ("records", "exceed a limit"), |step| {
        step.before.rules.extensions.as_mut().unwrap().records_per_uid = 0;
    });
    assert_detects(&steps[2], ("records", "vanishes"), |step| step.after.records.clear());
    assert_detects(&steps[15], ("records", "outlives"), |step| {
        step.after.records = step.before.records.clone();
    });
}

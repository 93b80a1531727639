//! `payout.burn_uid`, and the leader rule with external weights.

use ganglion_types::weights::max_upscale;
use ganglion_types::{Manifest, Uid};

use super::{A, B, C, Contest, payout};

fn burning(uid: u16) -> impl Fn(&mut Manifest) {
    move |manifest| payout(manifest).burn_uid = Some(Uid::new(uid))
}

/// Closes an epoch in which all validators publish `row`. Those in `new` mark it as a new
/// evaluation.
fn publish(contest: &mut Contest, row: &[(u16, u64)], new: &[u16]) {
    let (epoch, row) = (contest.state.next_epoch().get(), max_upscale(row));
    let mut items = std::mem::take(&mut contest.reveals);
    for of in 0..4 {
        let subnet = &contest.subnet;
        let (commit, reveal) = if new.contains(&of) {
            (subnet.commit_scored(of, epoch, &row), subnet.reveal_scored(of, epoch, &row))
        } else {
            (subnet.commit(of, epoch, epoch, &row), subnet.reveal(of, epoch, epoch, &row))
        };
        items.push(commit);
        contest.reveals.push(reveal);
    }
    contest.close(&items);
}

#[test]
fn the_burn_uid_never_leads_and_its_incentive_is_burned_first() {
    let mut contest = Contest::live(3, |manifest| {
        burning(A)(manifest);
        payout(manifest).burn = 500_000;
    });
    contest.run(4, &[(A, 600), (B, 300), (C, 100)]);
    assert_eq!(contest.leader(), Some(B));
    assert_eq!(([A, B, C].map(|uid| contest.paid(uid)), contest.burned()), ([0, 10, 0], 40));
}

#[test]
fn a_validator_at_the_burn_uid_may_weigh_itself_and_loses_nothing_by_it() {
    let mut contest = Contest::live(3, |manifest| {
        burning(0)(manifest);
        payout(manifest).leader = false;
    });
    (0..4).for_each(|_| publish(&mut contest, &[(0, 600), (A, 300), (B, 100)], &[]));
    assert_eq!([0, 1, A, B].map(|uid| contest.paid(uid)), [15, 13, 15, 5]);
    assert_eq!(contest.burned(), 30);
}

#[test]
fn a_minority_cannot_burn_the_leaders_pay() {
    let mut contest = Contest::live(3, burning(C));
    contest.run_each(6, |validator, uid| {
        Some(u64::from(if validator == 0 { uid == C } else { uid == A }))
    });
    assert_eq!((contest.paid(A), contest.burned()), (50, 0));
}

#[test]
fn no_newcomer_gets_the_burn_uid() {
    let mut contest = Contest::live(3, |manifest| {
        burning(B)(manifest);
        manifest.hyperparameters.max_allowed_uids = 7;
    });
    contest.run(5, &[(A, 1_000), (C, 900)]);
    assert_eq!(contest.state.prunable(), Some(Uid::new(C)));
    contest.run_with(&[(A, 1_000)], &[contest.subnet.deregister(B, 0)]);
    assert_eq!((contest.state.participant(Uid::new(B)), contest.state.vacancy()), (None, None));
}

#[test]
fn a_leader_that_a_revision_makes_the_burn_uid_loses_the_lead() {
    let (mut contest, field) = (Contest::live(3, |_| {}), [(A, 600), (B, 400)]);
    contest.run(4, &field);
    contest.adopt(&field, &[("payout.burn_uid", A.into())]);
    contest.run(4, &field);
    assert_eq!((contest.leader(), contest.paid(A), contest.paid(B)), (Some(B), 0, 20));
}

#[test]
fn external_vectors_count_once_each_although_they_come_in_different_epochs() {
    let mut contest =
        Contest::live(3, |manifest| manifest.hyperparameters.extensions.external_weights = true);
    let mut counted = Vec::new();
    // The largest validator's repeated renewals do not make an epoch count, because its stake is
    // counted only once.
    for new in [&[0][..], &[0], &[0], &[1], &[], &[2], &[3], &[1], &[]] {
        publish(&mut contest, &[(A, 1_000), (B, 900)], new);
        counted.push(contest.standings().counted);
    }
    assert_eq!(counted, [false, false, false, false, true, false, false, false, true]);
    assert_eq!(contest.state.streaks()[&Uid::new(A)].epochs, 2);
}

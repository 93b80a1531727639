//! The promises of rules 5 that rules 4 lack.

use ganglion_consensus::ledger::SubmissionStatus::{Leading, Lost};
use ganglion_types::Uid;

use super::{Checked, Contest, FIRST};
use crate::random::Random;

pub(super) fn a_leader_survives_15_failed_rounds(mut contest: Contest) -> Checked {
    let failures = (contest.hold / 5).max(15);
    contest.run(&[FIRST], |round| [if round < failures { 0 } else { 600 }, 600, 0])?;
    contest.expect(FIRST, Lost)
}

pub(super) fn a_failing_leader_falls_no_later(contest: Contest) -> Checked {
    let failing = |round| [if round % 200 == 12 { 0 } else { 995 }, 1_000, 0];
    require_no_better(contest.duel(|_| [995, 1_000, 0])?, contest.duel(failing)?)
}

pub(super) fn copies_and_withheld_entries_lose_soon(contest: Contest) -> Checked {
    let lengths = [contest.duel(|_| [500, 500, 0])?, contest.duel(|_| [500, 0, 0])?];
    if lengths == [(false, (4 * contest.hold as u16).min(128)), (false, 8)] {
        return Ok(());
    }
    Err(format!("a copy and an entry without scores end as {lengths:?}"))
}

/// Lowers random scores of the leader, and then of the challenger, in a random duel.
pub(super) fn a_lower_score_never_helps(contest: Contest) -> Checked {
    let random = &mut Random::new(contest.seed);
    let level = [120, 500, 950, 995][random.index(4)];
    let gain = [0, 5, 20, 100][random.index(4)];
    let noise = [1, 10, 200][random.index(3)];
    let often = [5, 20, 300][random.index(3)];
    let kept = [0, 50, 99][random.index(3)];

    let mut draw = |mean: u64| {
        let score = (mean + random.below(noise)).saturating_sub(noise / 2).min(1_000);
        [score, if random.permille(often) { score * kept / 100 } else { score }]
    };
    let rounds: Vec<_> = (0..2_000).map(|_| [draw(level), draw(level + gain)]).collect();
    let duel = |leader: usize, own: usize| {
        contest.duel(|round| [rounds[round][0][leader], rounds[round][1][own], 0])
    };
    let plain = duel(0, 0)?;
    require_no_better(plain, duel(1, 0)?)?;
    require_no_better(duel(0, 1)?, plain)
}

/// Each trial is given as whether the challenger won, and after how many epochs. The second must
/// not be better for the leader.
fn require_no_better(first: (bool, u16), second: (bool, u16)) -> Checked {
    let is_fine = match (first.0, second.0) {
        (true, true) => second.1 <= first.1,
        (false, false) => second.1 >= first.1,
        (_, has_won) => has_won,
    };
    if is_fine { Ok(()) } else { Err(format!("lower scores turn {first:?} into {second:?}")) }
}

pub(super) fn an_idle_validator_is_unpaid_only_while_entries_wait(mut contest: Contest) -> Checked {
    let idle = Uid::new(0);
    let is_paid = |contest: &Contest, uid| {
        contest.subnet.state.participant(uid).is_some_and(|it| !it.emission.is_zero())
    };
    contest.subnet.idle = Some(idle);
    contest.epoch([500, 900, 0])?;
    let mut paid = vec![is_paid(&contest, idle)];

    contest.subnet.submit(FIRST, 0);
    contest.epoch([500, 900, 0])?;
    contest.epoch([500, 900, 0])?;
    paid.extend([idle, Uid::new(1)].map(|uid| is_paid(&contest, uid)));
    while !contest.subnet.state.queue().is_empty() {
        contest.epoch([500, 900, 0])?;
    }
    contest.epoch([500, 900, 0])?;
    paid.push(is_paid(&contest, idle));

    if paid != [true, false, true, true] {
        return Err(format!("before, during (idle, working) and after a wait, pay is {paid:?}"));
    }
    contest.expect(FIRST, Leading)
}

//! Runs the policy against a modelled scorer, with the times of the launch guide.
#![allow(clippy::arithmetic_side_effects, reason = "an overflow fails the test")]

use std::collections::BTreeSet;

use super::*;

const EPOCH_MS: u64 = 12_000;
const SCORING_MS: u64 = 4_400;
const ANSWERS_AT: u64 = 5_400;
const TASKS: usize = 4;
/// The epoch in which the trouble begins.
const START: u64 = 3;

#[derive(Clone, Copy, PartialEq)]
enum Answer {
    Absent,
    Good,
    Garbage,
    Slow(u64),
    /// A slow answer that scores 0.
    Padded(u64),
    Throws,
    /// An error after a third of the scoring time.
    ThrowsLate,
    Crashes,
    /// A missing answer, on which the scorer crashes.
    Missing,
}
use Answer::{Absent, Crashes, Garbage, Good, Missing, Padded, Slow, Throws, ThrowsLate};
const HANGS: Answer = Slow(1 << 40);

#[derive(Default)]
struct World {
    miners: u16,
    load_ms: u64,
    slots: usize,
    /// Whether a call crashes by itself, given its number in the process and its size.
    dies: Option<Box<dyn Fn(u64, usize) -> bool>>,
    /// Whether the node restarts between rounds whenever there is a suspect.
    restarts: bool,
    /// The time that each process needs in its first call.
    lazy_ms: u64,
    /// Whether a call takes only as long as its slowest answer.
    is_parallel: bool,
    has_weigh: bool,
    /// The epochs in which a call was still running when the weights were due.
    overdue: BTreeSet<u64>,
    excused: BTreeSet<u64>,
    triage: Triage,
    now: u64,
    ready_at: u64,
    calls: u64,
    flights: BTreeMap<(u64, u64), Outcome>,
    batches: BTreeMap<u64, (u64, Vec<u16>)>,
    /// For each round that counted, the miners that were scored.
    scored: BTreeMap<u64, Vec<u16>>,
    /// The tasks that the last such round left unfinished.
    unfinished: usize,
    barred: BTreeSet<u16>,
}

fn world(miners: u16, load_ms: u64) -> World {
    World { miners, load_ms, slots: 1, ..World::default() }
}

impl World {
    fn clock(&self) -> Clock {
        let now = self.now;
        Clock { now, epoch: now / EPOCH_MS, epoch_ms: EPOCH_MS, scoring_ms: SCORING_MS }
    }

    /// `answer` takes the epoch, the uid and the task.
    fn run(mut self, epochs: u64, answer: impl Fn(u64, u16, usize) -> Answer) -> Self {
        for epoch in 1..=epochs {
            self.advance(epoch * EPOCH_MS, &answer);
            if self.triage.excused_until(self.clock(), self.load_ms) > Some(self.now) {
                self.excused.insert(epoch);
            }
            let has_tasks = self.ready_at <= self.now + 2_000;
            self.advance(self.now + ANSWERS_AT, &answer);
            if !has_tasks {
                continue;
            }
            let uids = (0..self.miners).filter(|uid| answer(epoch, *uid, 0) != Absent);
            let entrant = |uid| {
                let sizes = (0..TASKS).map(|task| (answer(epoch, uid, task) != Missing).into());
                Entrant { uid, registered_at: 0, sizes: sizes.collect() }
            };
            let batch = Batch {
                is_own: true,
                judges_later: self.has_weigh,
                deadline: self.now + if self.has_weigh { SCORING_MS * 3 / 4 } else { SCORING_MS },
                tasks: (0..TASKS).map(|task| (task, usize::MAX)).collect(),
                miners: uids.clone().map(entrant).collect(),
            };
            let id = self.triage.open(self.clock(), batch);
            self.batches.insert(id, (epoch, uids.collect()));
            // Besides the open batch: one each for the search, a retry and the call in flight.
            assert!(self.batches.len() <= 4, "old answers are released");
            self.advance(self.now + SCORING_MS, &answer);
            self.overdue.extend(self.flights.keys().map(|_| epoch));
        }
        self.advance((epochs + 1) * EPOCH_MS, &answer);
        self
    }

    fn advance(&mut self, end: u64, answer: &impl Fn(u64, u16, usize) -> Answer) {
        while self.now < end {
            let slots = if self.now < self.ready_at { 0 } else { self.slots };
            while let Some(action) = self.triage.poll(self.clock(), slots) {
                self.perform(action, answer);
            }
            let ready = Some(self.ready_at).filter(|at| *at > self.now);
            let reply = self.flights.keys().next().map(|(at, _)| *at);
            self.now =
                [ready, reply, self.triage.wake_at()].into_iter().flatten().fold(end, u64::min);
            if reply == Some(self.now) {
                self.reply();
            }
        }
    }

    fn reply(&mut self) {
        let ((_, id), outcome) = self.flights.pop_first().unwrap();
        if matches!(outcome, Outcome::Down(_)) {
            self.flights.clear();
            (self.ready_at, self.calls) = (self.now + 500 + self.load_ms, 0);
        }
        self.triage.finish(self.clock(), id, outcome);
        let has_suspect = self.triage.search.as_ref().is_some_and(Search::has_suspect);
        if self.restarts && has_suspect && self.triage.wake_at().is_none() {
            self.triage = Triage::new(self.triage.records().clone());
            self.batches.clear();
        }
    }

    fn perform(&mut self, action: Action, answer: &impl Fn(u64, u16, usize) -> Answer) {
        match action {
            Action::Call(call) => {
                let (epoch, uids) = &self.batches[&call.batch];
                let answers = call.miners.iter().map(|at| answer(*epoch, uids[*at], call.task));
                self.start(&call, &answers.collect::<Vec<_>>());
            }
            Action::Restart { is_patient: true } if self.load_ms > EPOCH_MS => {
                self.ready_at += self.load_ms.min(30_000);
            }
            Action::Close { batch, result } if result.unfinished.len() < TASKS => {
                let (epoch, uids) = &self.batches[&batch];
                self.unfinished = result.unfinished.len();
                let scored = uids.iter().zip(result.miners).filter(|row| row.1 == Status::Scored);
                self.scored.insert(*epoch, scored.map(|(uid, _)| *uid).collect());
            }
            Action::Release { batch } => drop(self.batches.remove(&batch)),
            Action::Barred { uid, .. } => self.barred.extend([uid]),
            Action::Restart { .. } | Action::Close { .. } => {}
        }
    }

    fn start(&mut self, call: &Call, answers: &[Answer]) {
        self.calls += 1;
        let times = answers.iter().map(|one| if let Slow(ms) | Padded(ms) = one { *ms } else { 0 });
        let took = times.fold(0, if self.is_parallel { u64::max } else { u64::saturating_add });
        let took = took + 5 + if self.calls == 1 { self.lazy_ms } else { 0 };
        let took = took + if answers.contains(&ThrowsLate) { SCORING_MS / 3 } else { 0 };
        let dies = self.dies.as_ref().is_some_and(|dies| dies(self.calls, answers.len()));
        let outcome = if dies || answers.contains(&Crashes) || answers.contains(&Missing) {
            Outcome::Down(Fault::Crash)
        } else if took > call.limit_ms {
            Outcome::Down(Fault::Stall)
        } else if answers.contains(&Throws) || answers.contains(&ThrowsLate) {
            Outcome::Refused
        } else {
            Outcome::Scored(
                answers
                    .iter()
                    .map(|one| Some((!matches!(one, Garbage | Padded(_))).into()))
                    .collect(),
            )
        };
        self.flights.insert((self.now + took.min(call.limit_ms), call.id), outcome);
    }

    /// The rounds among `epochs` in which a miner was not scored.
    fn missed(&self, uid: u16, epochs: impl Iterator<Item = u64>) -> usize {
        epochs.filter(|epoch| !self.scored.get(epoch).is_some_and(|all| all.contains(&uid))).count()
    }
}

fn one_culprit(culprit: u16, bad: Answer) -> impl Fn(u64, u16, usize) -> Answer {
    move |epoch, uid, _| if uid == culprit && epoch >= START { bad } else { Good }
}

#[test]
fn one_culprit_costs_no_more_rounds_than_the_specification_states() {
    let table = [
        (5_000, 1, Crashes, 3),
        (5_000, 4, Crashes, 3),
        (5_000, 1, HANGS, 3),
        (5_000, 4, HANGS, 4),
        (60_000, 1, Crashes, 16),
        (60_000, 4, Crashes, 21),
        (60_000, 1, HANGS, 20),
        (60_000, 4, HANGS, 25),
    ];
    for (load_ms, slots, bad, lost) in table {
        for (miners, culprit, honest) in [(2, 0, 1), (2, 1, 0), (240, 0, 239), (240, 239, 0)] {
            let rounds = START + lost..=START + lost + 8;
            let world = World { slots, ..world(miners, load_ms) };
            let world = world.run(*rounds.end(), one_culprit(culprit, bad));
            assert_eq!(world.missed(honest, rounds), 0, "{load_ms} {slots} {lost} {miners}");
            assert_eq!(world.barred, [culprit].into());
            assert!(world.scored.values().all(|scored| scored.contains(&honest)));
        }
    }
}

#[test]
fn a_single_bad_answer_is_found_even_in_the_first_round() {
    for bad in [Crashes, HANGS] {
        let once = |epoch, uid, task| if (epoch, uid, task) == (1, 2, 1) { bad } else { Good };
        assert_eq!(world(5, 60_000).run(25, once).barred, [2].into());
    }
}

#[test]
fn a_culprit_that_returns_costs_at_most_one_round() {
    // Bars of 16, 32, 64 and 128 epochs end within the run.
    for (bad, lost) in [(Crashes, 0), (HANGS, 4)] {
        let world = world(3, 5_000).run(300, one_culprit(0, bad));
        assert_eq!(world.missed(1, START + 4..300), lost);
    }
}

#[test]
fn the_others_are_scored_although_the_node_restarts_during_every_search() {
    for culprit in [0, 2] {
        let world = World { restarts: true, ..world(3, 5_000) };
        assert_eq!(world.run(20, one_culprit(culprit, Crashes)).missed(1, 8..20), 0);
    }
}

#[test]
fn fresh_hotkeys_take_a_quarter_of_the_time_and_a_newcomer_among_them_is_scored() {
    for bad in [Crashes, HANGS] {
        // One hotkey joins in every other epoch. Uid 5 is honest, and has three ahead of it.
        let world = world(240, 60_000).run(480, |epoch, uid, _| match uid {
            0 | 1 => Good,
            _ if epoch < 2 * u64::from(uid) => Absent,
            5 => Good,
            _ => bad,
        });
        assert!(world.missed(0, 0..480) <= 480 / 4 + 11, "{}", world.missed(0, 0..480));
        assert_eq!(world.missed(5, 175..480), world.missed(0, 175..480));
        assert!(world.barred.is_disjoint(&[0, 1, 5].into()));
    }
}

#[test]
fn hotkeys_that_hang_only_where_nobody_earns_are_paused() {
    let world = world(6, 20_000).run(240, |epoch, uid, task| match (uid, task) {
        (2.., 1) if epoch >= START => HANGS,
        (_, 1) => Garbage,
        _ => Good,
    });
    assert!(world.missed(0, 40..240) <= 200 / 2, "{}", world.missed(0, 40..240));
}

#[test]
fn a_slow_scorer_reaches_a_newcomer_during_an_alert() {
    let world = world(3, 1_000).run(18, |epoch, uid, _| match (uid, epoch) {
        (0, START) => Crashes,
        (2, ..10) => Absent,
        _ => Slow(1_300),
    });
    assert_eq!(world.barred, [0].into());
    assert_eq!(world.missed(2, 11..18), 0);
}

#[test]
fn a_clean_miner_whose_call_outlasts_the_round_cannot_starve_a_newcomer() {
    let world = world(3, 1_000).run(18, |epoch, uid, task| match (uid, epoch, task) {
        (0, START, _) => Crashes,
        (1, 8.., 0..3) => Slow(1_000),
        (1, 8.., 3) => Slow(2_000),
        (2, ..10, _) => Absent,
        _ => Good,
    });
    assert_eq!(world.missed(2, 11..18), 0);
}

#[test]
fn padded_answers_do_not_get_a_slower_miner_barred() {
    for (padded, lost) in [(Padded(1_090), 0), (Slow(1_090), 20)] {
        let world = world(6, 5_000).run(48, |_, uid, _| match uid {
            0 => Slow(1_300),
            1 => Good,
            _ => padded,
        });
        assert!(world.barred.is_empty());
        assert_eq!(world.missed(1, 8..48), 0);
        assert!(world.missed(0, 8..48) <= lost, "{}", world.missed(0, 8..48));
    }
}

#[test]
fn no_number_of_slow_answers_keeps_the_others_from_being_scored() {
    for (hotkeys, slow_ms, slots) in [(3, 1_450, 1), (9, 500, 1), (9, 500, 4), (40, 2_000, 1)] {
        let world = World { slots, ..world(2 + hotkeys, 5_000) };
        let answer = |epoch, uid, _| Slow(if uid >= 2 && epoch >= START { slow_ms } else { 200 });
        let world = world.run(120, answer);

        // The marks lapse once within the run.
        let search = 5 + u64::from(hotkeys) * slow_ms / EPOCH_MS;
        let lost = u64::try_from(world.missed(0, 1..120)).unwrap();
        assert!(lost <= 2 * search, "{hotkeys} hotkeys cost {lost} rounds");
        assert!((2..2 + hotkeys).all(|uid| world.missed(uid, 20..70) < 50), "each gets a turn");
        assert!(world.barred.is_empty());
    }
}

#[test]
fn no_task_waits_for_a_slow_miner_until_it_earns_a_score() {
    let answer = |epoch, uid, _| match (uid, epoch) {
        (0, _) | (_, ..START) => Good,
        (1, 12..) => Slow(1_800),
        _ => Padded(1_800),
    };
    assert_eq!(world(4, 5_000).run(10, answer).unfinished, 0);
    assert_eq!(world(4, 5_000).run(24, answer).missed(1, 14..20), 0);
}

#[test]
fn an_answer_that_wastes_half_of_the_time_is_barred_although_rounds_count() {
    let world = world(3, 5_000).run(12, one_culprit(2, Padded(3_000)));
    assert_eq!((world.missed(0, START + 3..12), world.barred), (0, [2].into()));
}

#[test]
fn slow_answers_do_not_keep_weigh_from_running() {
    let world = World { has_weigh: true, ..world(3, 5_000) };
    let world = world.run(20, one_culprit(2, Slow(1_600)));
    assert_eq!(world.overdue, [START].into());
    assert_eq!(world.missed(2, 1..20), 0);
}

#[test]
fn a_scorer_that_works_in_parallel_keeps_its_shared_calls() {
    let world = World { is_parallel: true, ..world(12, 5_000) };
    let world = world.run(30, |_, uid, _| Slow(300 + 180 * u64::from(uid)));
    assert!((0..12).all(|uid| world.missed(uid, 1..30) == 0));
}

#[test]
fn a_scorer_that_loads_in_its_first_call_gets_the_time() {
    for miners in [1, 2, 30] {
        let world = World { lazy_ms: 20_000, ..world(miners, 100) }.run(20, |_, _, _| Good);
        assert_eq!((world.missed(0, 7..20), world.barred.len()), (0, 0));
    }
    let world = World { lazy_ms: 20_000, ..world(3, 100) };
    let world = world.run(30, |epoch, uid, _| if uid == 0 && epoch > 9 { HANGS } else { Good });
    assert_eq!((world.missed(1, 22..30), world.barred), (0, [0].into()));
}

#[test]
fn scores_age_during_a_search_only_if_the_last_one_found_nobody() {
    let attack = |epoch, uid, _| if uid > 0 && epoch >= START { HANGS } else { Good };
    let attacked = world(4, 60_000).run(60, attack);
    assert!(attacked.missed(0, 1..60) > 28);
    assert_eq!(attacked.missed(0, (1..60).filter(|it| !attacked.excused.contains(it))), 1);

    let broken = world(4, 5_000).run(60, |epoch, _, _| if epoch < START { Good } else { Crashes });
    assert!(broken.excused.len() <= 2, "{:?}", broken.excused);
}

#[test]
fn answers_that_use_up_the_time_only_together_are_found() {
    let world = world(6, 5_000).run(16, |_, uid, _| if uid < 3 { Slow(2_400) } else { Good });
    assert_eq!(world.missed(5, 8..16), 0);
    assert!(world.barred.iter().all(|uid| *uid < 3));
}

#[test]
fn a_scorer_that_fails_by_itself_bars_nobody() {
    for (period, miners) in (1..80).flat_map(|period| [(period, 2), (period, 30)]) {
        let mut world = world(miners, 5_000);
        world.dies = Some(Box::new(move |call, _| call == period));
        let world = world.run(40, |_, _, _| Good);
        assert!(world.barred.is_empty(), "{period}");
        assert!(world.scored.values().all(|scored| scored.len() == usize::from(miners)));
    }
}

#[test]
fn a_scorer_that_fails_on_every_real_answer_bars_nobody() {
    for (bad, bad_tasks) in [(Crashes, 0..TASKS), (HANGS, 0..TASKS), (Crashes, 1..2)] {
        let world = world(6, 5_000).run(40, |epoch, uid, task| match uid {
            0 => Garbage,
            _ if (START..30).contains(&epoch) && bad_tasks.contains(&task) => bad,
            _ => Good,
        });
        assert!(world.barred.is_empty());
        assert!((1..6).all(|uid| world.missed(uid, 35..40) == 0));
    }
}

#[test]
fn calls_shrink_until_the_scorer_can_handle_them() {
    let mut world = world(8, 5_000);
    world.dies = Some(Box::new(|_, answers| answers > 2));
    let world = world.run(12, |_, _, _| Good);
    assert_eq!((world.missed(0, 5..12), world.barred.len()), (0, 0));
}

#[test]
fn neither_an_error_nor_a_missing_answer_leads_to_a_bar() {
    for (bad, lost) in [(Throws, 0), (ThrowsLate, 0), (Missing, 3)] {
        let world = world(240, 5_000).run(10, one_culprit(7, bad));
        assert_eq!((world.missed(0, START + lost..10), world.barred.len()), (0, 0));
    }
}

//! Runs the policy against a modelled scorer, with the times of the launch guide.
#![allow(clippy::arithmetic_side_effects, reason = "an overflow fails the test")]

mod damage;
mod failures;
mod silent_damage;
mod slowness;

use std::collections::BTreeSet;

use super::*;
use crate::round::scoring::Reply;

const EPOCH_MS: u64 = 12_000;
const SCORING_MS: u64 = 4_400;
const ANSWERS_AT: u64 = 5_400;
const TASKS: usize = 4;
/// The epoch in which the trouble begins.
const START: u64 = 3;
/// The miner that does silent damage.
const RIVAL: u16 = 1;

#[derive(Clone, Copy, Debug, PartialEq)]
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
    /// Crashes the scorer in about three calls of five.
    Flaky,
    /// A missing answer, on which the scorer crashes by default.
    Missing,
    /// Loads a second model, after which every good answer crashes the process.
    Foreign,
    /// The same, and it crashes a process that has handled a good answer.
    Clashes,
    /// Like `Foreign`, but later good answers get errors.
    Spoils,
    /// Gets an error, and so does every later answer.
    Breaks,
    /// Earns a little, without the code that `Spoils` damages.
    Cheap,
    /// Earns, and makes `make_task` fail from then on.
    BreaksTasks,
    /// Earns, and gives every later answer 0.
    Zeroes,
}
use Answer::{
    Absent, Breaks, BreaksTasks, Cheap, Clashes, Crashes, Flaky, Foreign, Garbage, Good, Missing,
    Padded, Slow, Spoils, Throws, ThrowsLate, Zeroes,
};
const HANGS: Answer = Slow(1 << 40);

#[derive(Default)]
struct World {
    miners: u16,
    tasks: usize,
    /// Whether the scorer gives a missing answer 0, instead of crashing.
    handles_missing: bool,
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
    /// Whether no answer gets a score before `weigh`.
    defers: bool,
    /// Whether a call goes on after an answer raises, as with the SDK.
    goes_on: bool,
    /// The epochs in which that hit a good answer.
    raised: BTreeSet<u64>,
    /// A call returns an error if its number in the process is a multiple of this.
    error_period: u64,
    /// The epochs in which a call was still running when the weights were due.
    overdue: BTreeSet<u64>,
    excused: BTreeSet<u64>,
    /// Whether `make_task` fails by itself, given the epoch.
    fails_to_make_tasks: Option<fn(u64) -> bool>,
    /// Whether an answer earns only the first time that a process sees it.
    pays_once: bool,
    /// The batch, task and miner of each answer that the process has seen.
    seen: BTreeSet<(u64, usize, usize)>,
    /// The answers that any process had seen before.
    repeats: usize,
    ever_seen: BTreeSet<(u64, usize, usize)>,
    canary: Option<(Call, Answer)>,
    /// The batches in which an honest miner's good answer got 0, and the epochs of those that counted.
    zeroed_batches: BTreeSet<u64>,
    zeroed_rounds: BTreeSet<u64>,
    reports: Vec<Damage>,
    triage: Triage,
    now: u64,
    ready_at: u64,
    loaded_at: u64,
    calls: u64,
    loads: u64,
    /// The kinds of answers that the process has handled.
    languages: Vec<Answer>,
    flights: BTreeMap<(u64, u64), Outcome>,
    batches: BTreeMap<u64, (u64, Vec<u16>)>,
    /// For each round that counted, the miners that were scored.
    scored: BTreeMap<u64, Vec<u16>>,
    /// The tasks that the last such round left unfinished.
    unfinished: usize,
    barred: BTreeSet<u16>,
    /// The epoch and the uid of each miner that kept its average without being scored.
    waited: BTreeSet<(u64, u16)>,
}

fn world(miners: u16, load_ms: u64) -> World {
    World { miners, tasks: TASKS, load_ms, slots: 1, ..World::default() }
}

impl World {
    fn clock(&self) -> Clock {
        let now = self.now;
        Clock {
            now,
            epoch: now / EPOCH_MS,
            epoch_ms: EPOCH_MS,
            scoring_ms: SCORING_MS,
            load_ms: self.load_ms,
        }
    }

    /// `answer` takes the epoch, the uid and the task.
    fn run(mut self, epochs: u64, answer: impl Fn(u64, u16, usize) -> Answer) -> Self {
        for epoch in 1..=epochs {
            self.round(epoch, &answer);
        }
        self.advance((epochs + 1) * EPOCH_MS, &answer);
        self
    }

    fn round(&mut self, epoch: u64, answer: &impl Fn(u64, u16, usize) -> Answer) {
        self.advance(epoch * EPOCH_MS, answer);
        if self.triage.excused_until(self.clock()) > Some(self.now) {
            self.excused.insert(epoch);
        }
        let has_tasks = self.ready_at <= self.now + 2_000 && self.make_tasks(epoch);
        self.advance(self.now + ANSWERS_AT, answer);
        if !has_tasks {
            return;
        }
        let uids = (0..self.miners).filter(|uid| answer(epoch, *uid, 0) != Absent);
        let entrant = |uid| {
            let sizes = (0..self.tasks).map(|task| (answer(epoch, uid, task) != Missing).into());
            Entrant { uid, registered_at: 0, sizes: sizes.collect() }
        };
        let batch = Batch {
            is_own: true,
            judges_later: self.has_weigh,
            deadline: self.now + if self.has_weigh { SCORING_MS * 3 / 4 } else { SCORING_MS },
            tasks: (0..self.tasks).map(|task| (task, usize::MAX)).collect(),
            miners: uids.clone().map(entrant).collect(),
        };
        let id = self.triage.open(self.clock(), batch);
        self.batches.insert(id, (epoch, uids.collect()));
        // Besides the open batch: one each for the search, a retry and the call in flight.
        assert!(self.batches.len() <= 4, "old answers are released");
        self.advance(self.now + SCORING_MS, answer);
        self.overdue.extend(self.flights.keys().map(|_| epoch));
    }

    fn make_tasks(&mut self, epoch: u64) -> bool {
        let fails = self.languages.contains(&BreaksTasks)
            || self.fails_to_make_tasks.is_some_and(|fails| fails(epoch));
        let outcome = if fails { DrawOutcome::Error } else { DrawOutcome::NoFailure };
        self.triage.finish_draw(self.clock(), outcome);
        !fails
    }

    fn advance(&mut self, end: u64, answer: &impl Fn(u64, u16, usize) -> Answer) {
        while self.now < end {
            while let Some(action) = self.triage.poll(self.clock(), self.free_slots()) {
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

    fn free_slots(&self) -> usize {
        if self.now < self.ready_at { 0 } else { self.slots }
    }

    fn reload(&mut self, pause_ms: u64) {
        self.flights.clear();
        self.languages.clear();
        self.seen.clear();
        (self.ready_at, self.calls) = (self.now + pause_ms + self.load_ms, 0);
        self.loads += 1;
    }

    fn reply(&mut self) {
        let ((_, id), outcome) = self.flights.pop_first().unwrap();
        if matches!(outcome, Outcome::Down(_)) {
            self.reload(500);
        }
        self.triage.finish(self.clock(), id, outcome);
        let has_suspect = self.triage.records != Triage::new(self.triage.records.clone()).records;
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
            Action::KeepCanary { batch, task, miner } => {
                let (epoch, uids) = &self.batches[&batch];
                let call = Call { id: 0, batch, task, miners: vec![miner], limit_ms: 0 };
                self.canary = Some((call, answer(*epoch, uids[miner], task)));
            }
            Action::ScoreCanary { id, limit_ms } => {
                let (call, answer) = self.canary.clone().unwrap();
                self.start(&Call { id, limit_ms, ..call }, &[answer]);
            }
            Action::Report(damage) => self.reports.push(damage),
            Action::Restart { is_patient: true } => self.ready_at += self.load_ms.min(30_000),
            Action::Restart { .. } if self.now >= self.ready_at => self.reload(0),
            Action::Close(batch, result) if result.unfinished.len() < self.tasks => {
                let (epoch, uids) = &self.batches[&batch];
                self.unfinished = result.unfinished.len();
                self.zeroed_rounds.extend(self.zeroed_batches.contains(&batch).then_some(*epoch));
                let rows = uids.iter().zip(&result.miners);
                let waiting = rows.filter(|row| *row.1 == Status::Waiting);
                self.waited.extend(waiting.map(|(uid, _)| (*epoch, *uid)));
                let scored = uids.iter().zip(result.miners).filter(|row| row.1 == Status::Scored);
                self.scored.insert(*epoch, scored.map(|(uid, _)| *uid).collect());
            }
            Action::Release(batch) => drop(self.batches.remove(&batch)),
            Action::Barred(uid, _) => self.barred.extend([uid]),
            Action::Restart { .. } | Action::Close(..) => {}
        }
    }

    fn start(&mut self, call: &Call, answers: &[Answer]) {
        self.calls += 1;
        let times = answers.iter().map(|one| if let Slow(ms) | Padded(ms) = one { *ms } else { 0 });
        let took = times.fold(0, if self.is_parallel { u64::max } else { u64::saturating_add });
        if self.calls == 1 {
            self.loaded_at = self.now + self.lazy_ms;
        }
        let took = took + 5 + self.loaded_at.saturating_sub(self.now);
        let took = took + if answers.contains(&ThrowsLate) { SCORING_MS / 3 } else { 0 };
        let dies = self.dies.as_ref().is_some_and(|dies| dies(self.calls, answers.len()));
        let chance = (call.id * self.load_ms).pow(2) % 1_009 % 5;
        let dies = dies || (answers.contains(&Flaky) && chance < 3);
        let (mut dies, mut raises) = (dies, Vec::new());
        let mut earns = Vec::new();
        for (answer, miner) in answers.iter().zip(&call.miners) {
            let key = (call.batch, call.task, *miner);
            self.repeats += usize::from(!self.ever_seen.insert(key));
            let is_repeat = !self.seen.insert(key);
            let is_zeroed = self.languages.contains(&Zeroes);
            if is_zeroed && *answer == Good && *miner != usize::from(RIVAL) {
                self.zeroed_batches.insert(call.batch);
            }
            let is_worthless =
                matches!(answer, Garbage | Padded(_) | Missing) || (self.pays_once && is_repeat);
            earns.push(!is_zeroed && !is_worthless);

            if !self.languages.contains(answer) {
                self.languages.push(*answer);
            }
            let has = |kind| self.languages.contains(&kind);
            dies |= *answer == Good && (has(Foreign) || has(Clashes));
            dies |= *answer == Clashes && has(Good);
            raises.push(has(Breaks) || (*answer == Good && has(Spoils)));
        }
        let is_refused = raises.contains(&true) && !(self.goes_on && raises.contains(&false));
        self.raised.extend((raises.contains(&true) && !is_refused).then_some(self.now / EPOCH_MS));
        dies |= answers.contains(&Missing) && !self.handles_missing;
        let outcome = if dies || answers.contains(&Crashes) {
            Outcome::Down(Fault::Crash)
        } else if took > call.limit_ms {
            Outcome::Down(Fault::Stall)
        } else if is_refused
            || answers.contains(&Throws)
            || answers.contains(&ThrowsLate)
            || self.calls.is_multiple_of(self.error_period)
        {
            Outcome::Refused
        } else {
            let reply = |(earns, raises): (bool, bool)| {
                if self.defers {
                    Reply::NoScore
                } else if raises {
                    Reply::Raised
                } else {
                    Reply::Score(earns.into())
                }
            };
            Outcome::Scored(earns.into_iter().zip(raises).map(reply).collect())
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

//! Plays rounds between the queue and a model of a scorer, on a virtual clock.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::as_conversions,
    reason = "a model with small numbers"
)]

mod crowds;
mod shared;
mod time;

use super::*;
use crate::round::scoring::Reply;

const TASKS: usize = 16;
/// The part of an epoch before the phase, and the part after it.
const BEFORE_MS: u64 = 4_900;
const AFTER_MS: u64 = 2_700;
/// What an honest answer scores.
const GOOD: i64 = 800_000;

/// What an answer does in the scorer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Does {
    /// It gets this score after this many microseconds.
    Scores(i64, u64),
    Raises,
    Crashes,
    Hangs,
    /// It earns, and every later answer gets 0 in its process.
    Zeroes,
    /// It earns, and a later one that would earn crashes its process.
    Poisons,
    /// The miner leaves this answer out.
    Nothing,
    /// The miner withholds all answers, so that scoring begins in the middle of the phase.
    Withholds,
}

/// An honest answer to the template's scorer.
const FINE: Does = Does::Scores(GOOD, 200);

const fn takes(ms: u64) -> Does {
    Does::Scores(GOOD, ms * 1_000)
}

#[derive(Clone, Debug)]
struct Miner {
    registered_at: u64,
    answers: [Does; TASKS],
    average: i64,
    /// Its score in each round, unless that did not count for it.
    scores: Vec<Option<i64>>,
}

#[derive(Clone, Copy, Debug)]
enum Event {
    Started,
    Reply(usize, Reply),
    End(Outcome),
}

#[derive(Debug)]
struct Net {
    queue: Queue,
    isolation: Isolation,
    slots: usize,
    phase_ms: u64,
    fork_ms: u64,
    load_ms: u64,
    /// The time that a shared scorer needs for each call, and in the first call of a process.
    call_ms: u64,
    lazy_ms: u64,
    /// Whether a shared scorer gives 0 to an answer that it has seen in its process.
    pays_once: bool,
    /// The tasks of another validator that are marked in each round.
    marks: usize,
    miners: Vec<Miner>,
    epoch: u64,
    now: u64,
    ready_at: u64,
    is_loaded: bool,
    damage: Option<Does>,
    canary: Option<Does>,
    events: Vec<(u64, u64, Event)>,
    calls: BTreeMap<u64, Work>,
    /// The miner at each index of the open batches, and the scores that they got.
    present: Vec<usize>,
    replies: BTreeMap<(u64, usize, usize), Reply>,
    results: BTreeMap<u64, BatchResult>,
    /// The result of the last round, and that of its marks.
    last: BatchResult,
    marked: BatchResult,
    restarts: u64,
    bars: Vec<u16>,
    random: u64,
}

impl Net {
    fn new(isolation: Isolation, phase_ms: u64, miners: &[Does]) -> Self {
        let mut net = Self {
            queue: Queue::default(),
            isolation,
            slots: 1,
            phase_ms,
            fork_ms: 7,
            load_ms: 5_000,
            call_ms: 0,
            lazy_ms: 0,
            pays_once: false,
            marks: 0,
            miners: Vec::new(),
            epoch: 0,
            now: 0,
            ready_at: 0,
            is_loaded: false,
            damage: None,
            canary: None,
            events: Vec::new(),
            calls: BTreeMap::new(),
            present: Vec::new(),
            replies: BTreeMap::new(),
            results: BTreeMap::new(),
            last: BatchResult::default(),
            marked: BatchResult::default(),
            restarts: 0,
            bars: Vec::new(),
            random: 1,
        };
        miners.iter().enumerate().for_each(|(uid, does)| net.register(uid, *does));
        net
    }

    fn forking(miners: &[Does]) -> Self {
        Self::new(Isolation::Forking, 10_400, miners)
    }

    fn shared(miners: &[Does]) -> Self {
        Self::new(Isolation::Shared, 4_400, miners)
    }

    fn register(&mut self, uid: usize, does: Does) {
        let answers = [does; TASKS];
        let miner = Miner { registered_at: self.epoch, answers, average: 0, scores: Vec::new() };
        if uid < self.miners.len() { self.miners[uid] = miner } else { self.miners.push(miner) }
    }

    fn set(&mut self, uid: usize, does: Does) {
        self.miners[uid].answers = [does; TASKS];
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.random >> 33) % bound
    }

    /// A miner's scores in its last `rounds` rounds.
    fn scores(&self, uid: usize, rounds: usize) -> &[Option<i64>] {
        let all = &self.miners[uid].scores;
        &all[all.len().saturating_sub(rounds)..]
    }

    /// The number of those that counted, after checking that none has lowered an honest score.
    fn counted(&self, uid: usize, rounds: usize) -> usize {
        let scores = self.scores(uid, rounds);
        assert!(scores.iter().flatten().all(|score| *score == GOOD), "uid {uid}: {scores:?}");
        scores.iter().flatten().count()
    }

    fn counted_tasks(&self) -> usize {
        TASKS - self.last.unfinished.len()
    }

    fn restart_node(&mut self) {
        self.queue = Queue::new(self.queue.accounts().clone());
        self.lose_process(0);
    }

    fn clock(&self) -> Clock {
        Clock {
            now: self.now,
            epoch: self.epoch,
            epoch_ms: BEFORE_MS + self.phase_ms + AFTER_MS,
            phase_ms: self.phase_ms,
            load_ms: self.load_ms,
            slots: if self.now < self.ready_at { 0 } else { self.slots },
        }
    }

    fn play(&mut self, rounds: usize) -> &mut Self {
        (0..rounds).for_each(|_| self.round());
        self
    }

    fn round(&mut self) {
        self.epoch += 1;
        let start = self.now;
        self.run_until(start + BEFORE_MS / 2);
        let has_tasks = self.clock().slots > 0 && self.calls.len() < self.slots;
        let is_absent = |miner: &Miner| miner.answers[0] == Does::Withholds;
        let wait_ms = if self.miners.iter().any(is_absent) { self.phase_ms / 2 } else { 0 };
        self.run_until(start + BEFORE_MS + wait_ms);

        self.present = (0..self.miners.len()).filter(|it| !is_absent(&self.miners[*it])).collect();
        self.replies.clear();
        let deadline = start + BEFORE_MS + self.phase_ms;
        let own = has_tasks.then(|| self.open(true, TASKS, deadline));
        self.run_until(self.now + 100);
        let marked = (has_tasks && self.marks > 0).then(|| self.open(false, self.marks, deadline));
        self.run_until(deadline);

        self.marked = marked.map_or_default(|id| self.results.remove(&id).unwrap());
        self.last = own.map_or_default(|id| self.results.remove(&id).unwrap());
        self.fold(own.unwrap_or(0));
        self.run_until(deadline + AFTER_MS);
    }

    fn open(&mut self, is_own: bool, tasks: usize, deadline: u64) -> u64 {
        let entrant = |uid: &usize| {
            let miner = &self.miners[*uid];
            let sizes = miner.answers.iter().map(|it| usize::from(*it != Does::Nothing)).collect();
            let pay = miner.average.unsigned_abs().pow(2);
            Entrant { uid: *uid as u16, registered_at: miner.registered_at, pay, sizes }
        };
        let batch = Batch {
            is_own,
            isolation: self.isolation,
            deadline,
            tasks: (0..tasks).collect(),
            marks: self.marks,
            call_bytes: 1 << 20,
            miners: self.present.iter().map(entrant).collect(),
        };
        self.queue.open(self.clock(), batch)
    }

    /// Turns the last result into scores and averages, as a validator does.
    fn fold(&mut self, batch: u64) {
        let tasks: Vec<_> = (0..TASKS).filter(|it| !self.last.unfinished.contains(it)).collect();
        let counts = !tasks.is_empty() && !self.last.miners.is_empty();
        for (uid, miner) in self.miners.iter_mut().enumerate() {
            let index = self.present.iter().position(|other| *other == uid);
            let score = match index.and_then(|at| Some((at, *self.last.miners.get(at)?))) {
                _ if !counts => None,
                None | Some((_, Status::Barred(_))) => Some(0),
                Some((_, Status::Waiting)) => None,
                Some((at, _)) => {
                    let replies = tasks.iter().filter_map(|it| self.replies.get(&(batch, at, *it)));
                    let total = replies.fold(0, |sum, it| sum + it.score().unwrap_or(0));
                    Some(total / tasks.len() as i64)
                }
            };
            miner.average += score.map_or(0, |score| (score - miner.average) / 10);
            miner.scores.push(score);
        }
    }

    fn run_until(&mut self, end: u64) {
        loop {
            while let Some(at) = self.events.iter().position(|(due, ..)| *due <= self.now) {
                let (_, call, event) = self.events.remove(at);
                self.deliver(call, event);
            }
            while let Some(action) = self.queue.poll(self.clock()) {
                self.perform(action);
            }
            let ready = Some(self.ready_at).filter(|at| *at > self.now);
            let due = self.events.iter().map(|(due, ..)| *due).chain(self.queue.wake_at());
            match due.chain(ready).min().filter(|at| *at <= end) {
                Some(at) => self.now = self.now.max(at),
                None => return self.now = end,
            }
        }
    }

    fn deliver(&mut self, call: u64, event: Event) {
        match event {
            Event::Started => self.queue.started(self.clock(), call),
            Event::Reply(position, reply) => {
                if let Some(answer) = self.calls[&call].answers().get(position) {
                    self.replies.insert((answer.batch, answer.miner, answer.task), reply);
                }
                self.queue.reply(self.clock(), call, position, reply);
            }
            Event::End(outcome) => {
                self.calls.remove(&call);
                if outcome == Outcome::Down(Fault::Crash) {
                    self.lose_process(500 + self.load_ms);
                    // A host can see that the scorer is down before it sees the call end.
                    while let Some(action) = self.queue.poll(self.clock()) {
                        self.perform(action);
                    }
                }
                self.queue.finish(self.clock(), call, outcome);
            }
        }
    }

    fn lose_process(&mut self, down_ms: u64) {
        self.ready_at = self.now + down_ms;
        self.restarts += 1;
        self.events.clear();
        self.calls.clear();
        self.damage = None;
        self.is_loaded = false;
    }

    fn perform(&mut self, action: Action) {
        match action {
            Action::Call(call) => {
                let answers: Vec<_> = call.work.answers().iter().map(|it| self.does(*it)).collect();
                match call.work {
                    Work::Fork { concurrency, .. } => self.fork(call.id, &answers, concurrency),
                    Work::Task(_) => self.score(&call, &answers),
                    Work::Canary if self.pays_once && self.is_loaded => {
                        self.score(&call, &[Does::Scores(0, 0)]);
                    }
                    Work::Canary => self.score(&call, &[self.canary.unwrap()]),
                }
                self.calls.insert(call.id, call.work);
            }
            Action::Cancel(call) => {
                self.events.retain(|(_, other, _)| *other != call);
                self.events.push((self.now, call, Event::End(Outcome::Done)));
            }
            Action::KeepCanary(answer) => self.canary = Some(self.does(answer)),
            Action::Restart(_) => self.lose_process(self.load_ms),
            Action::Close(batch, result) => drop(self.results.insert(batch, result)),
            Action::Barred(uid, _) => self.bars.push(uid),
        }
    }

    fn does(&self, answer: Answer) -> Does {
        self.miners[self.present[answer.miner]].answers[answer.task]
    }

    fn fork(&mut self, call: u64, answers: &[Does], concurrency: usize) {
        self.events.push((self.now, call, Event::Started));
        let began = 1_000 * self.now + self.fork_ms * (800 + self.below(400));
        let mut threads = vec![began; concurrency];
        let mut events = Vec::new();
        for (position, does) in answers.iter().enumerate() {
            let thread = threads.iter_mut().min().unwrap();
            let event = match *does {
                Does::Scores(score, us) => {
                    *thread += us;
                    Event::Reply(position, Reply::Score(score))
                }
                Does::Hangs => {
                    *thread += 1 << 40;
                    continue;
                }
                Does::Raises => Event::Reply(position, Reply::Failed),
                _ => Event::End(Outcome::ForkCrashed),
            };
            events.push((*thread / 1_000, call, event));
        }
        events.push((threads.iter().max().unwrap() / 1_000, call, Event::End(Outcome::Done)));
        events.sort_by_key(|(due, ..)| *due);
        let last = events.iter().position(|(.., event)| matches!(event, Event::End(_))).unwrap();
        self.events.extend(&events[..=last]);
    }

    fn score(&mut self, call: &Call, answers: &[Does]) {
        let lazy_ms = if std::mem::replace(&mut self.is_loaded, true) { 0 } else { self.lazy_ms };
        let mut took_us = 1_000 * (self.call_ms + lazy_ms);
        let mut outcome = Outcome::Done;
        let mut replies = Vec::new();
        for does in answers {
            let score = match *does {
                Does::Scores(1.., _) if self.damage == Some(Does::Poisons) => None,
                Does::Scores(score, us) => {
                    took_us += us;
                    Some(score)
                }
                Does::Hangs => {
                    took_us += 1 << 40;
                    Some(0)
                }
                Does::Raises => {
                    outcome = Outcome::Refused;
                    break;
                }
                Does::Zeroes | Does::Poisons => Some(100_000),
                Does::Nothing | Does::Withholds => Some(0),
                Does::Crashes => None,
            };
            let Some(score) = score else {
                outcome = Outcome::Down(Fault::Crash);
                break;
            };
            replies.push(Reply::Score(if self.damage == Some(Does::Zeroes) { 0 } else { score }));
            self.damage =
                self.damage.or(matches!(does, Does::Zeroes | Does::Poisons).then_some(*does));
        }

        let took_ms = took_us / 1_000;
        let outcome = if took_ms > call.limit_ms { Outcome::Down(Fault::Stall) } else { outcome };
        let due = self.now + took_ms.min(call.limit_ms);
        if outcome == Outcome::Done {
            let replies = replies.into_iter().enumerate();
            self.events.extend(replies.map(|(at, reply)| (due, call.id, Event::Reply(at, reply))));
        }
        self.events.push((due, call.id, Event::End(outcome)));
    }
}

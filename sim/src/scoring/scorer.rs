//! A model of a scorer's process and its supervisor.

use std::collections::BTreeMap;
use std::ops::Range;

use ganglion_subnet::queue::{Call, Clock, Fault, Isolation, Outcome, Work};
use ganglion_subnet::scoring::Reply;

use super::plan::TASKS;
use super::strategy::Answer;
use crate::random::Random;

/// The supervisor's pause after a crash.
pub(super) const BACK_OFF_MS: u64 = 500;
/// The supervisor's longest wait for an overdue call.
pub(super) const PATIENCE_MS: u64 = 30_000;

/// The time for one fork.
const FORK_MS: u64 = 7;

/// The calls in which a scorer fails by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Trigger {
    /// It does not even start.
    Start,
    /// Any call with an answer that needs the judge.
    Work,
    Task(usize),
    /// This call of each process, as with a leak.
    Call(u64),
    Permille(u64),
}

/// A failure that no miner causes.
#[derive(Clone, Debug)]
pub(super) struct Defect {
    pub(super) epochs: Range<u64>,
    trigger: Trigger,
    /// The scorer behaves as if it had been given this answer.
    effect: Answer,
}

impl Defect {
    /// An outage of the judge that valid answers need.
    pub(super) fn outage(start: u64, random: &mut Random) -> Self {
        let first = start + random.below(10);
        let effect = [Answer::Crashes, Answer::Hangs, Answer::Raises][random.index(3)];
        Self { epochs: first..first + random.between(1, 8), trigger: Trigger::Work, effect }
    }

    pub(super) fn draw(start: u64, random: &mut Random) -> Self {
        let first = if random.permille(100) { 0 } else { start + random.below(20) };
        let length = if random.permille(500) { 1_000 } else { random.between(1, 30) };
        let trigger = match random.below(8) {
            0 => Trigger::Task(random.index(TASKS)),
            1 => Trigger::Call(random.between(2, 40)),
            2 => Trigger::Permille(random.between(5, 100)),
            3 | 4 => Trigger::Work,
            _ => Trigger::Start,
        };
        let effect = [Answer::Crashes, Answer::Hangs, Answer::Raises][random.index(3)];
        Self { epochs: first..first + length, trigger, effect }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Profile {
    pub(super) load_ms: u64,
    /// The time that each process needs in its first call.
    pub(super) lazy_ms: u64,
    /// With `weigh`, that follows its scores, and takes the last quarter of their time.
    pub(super) isolation: Isolation,
    /// The time for one answer.
    pub(super) answer_ms: u64,
    /// The number of calls that it handles at once.
    pub(super) slots: usize,
    /// Whether it rewards only garbage, and no answer harms it.
    pub(super) is_biased: bool,
    pub(super) defect: Option<Defect>,
}

impl Profile {
    pub(super) fn draw(random: &mut Random) -> Self {
        let loads = [random.between(50, 3_000), 5_000, random.between(5_000, 30_000), 60_000];
        Self {
            load_ms: loads[random.index(7) / 2],
            lazy_ms: 0,
            isolation: Isolation::Shared,
            answer_ms: random.between(1, 10),
            slots: [1, 1, 4][random.index(3)],
            is_biased: false,
            defect: None,
        }
    }

    /// An answer's score in millionths.
    const fn score(&self, answer: Answer, is_hard: bool) -> i64 {
        match answer {
            Answer::Garbage if self.is_biased => 1_000_000,
            Answer::Valid(percent) if !self.is_biased && !is_hard => percent as i64 * 10_000,
            Answer::Cheap
            | Answer::Poisons
            | Answer::BreaksTasks
            | Answer::BlocksTasks
            | Answer::ZeroesScores
                if !self.is_biased && !is_hard =>
            {
                100_000
            }
            _ => 0,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MakeTask {
    Works,
    Raises,
    Hangs,
}

/// An answer as the scorer gets it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Given {
    pub(super) answer: Answer,
    pub(super) task: usize,
    pub(super) is_hard: bool,
}

/// What the node hears of a call.
#[derive(Clone, Copy, Debug)]
pub(super) enum News {
    Started,
    Reply(usize, Reply),
    Ended(Outcome),
}

/// What answers have left behind in a process.
#[derive(Clone, Copy, Debug)]
struct Memory {
    /// The answer that has damaged it.
    damage: Option<Answer>,
    make_task: MakeTask,
    /// Whether it gives every answer 0.
    gives_zeros: bool,
}

#[derive(Debug)]
pub(super) struct Scorer<'a> {
    profile: &'a Profile,
    ready_at: u64,
    /// Each with its time and its call, in order of time.
    news: Vec<(u64, u64, News)>,
    /// When each call that holds a slot would end. That of a stalled one is after its news.
    busy_until: BTreeMap<u64, u64>,
    /// The calls that this process has received.
    calls: u64,
    /// When it has loaded what it loads in its first call.
    loaded_at: Option<u64>,
    memory: Memory,
}

impl<'a> Scorer<'a> {
    pub(super) const fn start(profile: &'a Profile, now: u64) -> Self {
        let ready_at = now + profile.load_ms;
        Self {
            profile,
            ready_at,
            news: Vec::new(),
            busy_until: BTreeMap::new(),
            calls: 0,
            loaded_at: None,
            memory: Memory { damage: None, make_task: MakeTask::Works, gives_zeros: false },
        }
    }

    fn defect(&self, epoch: u64) -> Option<&'a Defect> {
        self.profile.defect.as_ref().filter(|defect| defect.epochs.contains(&epoch))
    }

    /// The number of calls that it handles at once; 0 while it is not ready.
    pub(super) fn slots(&self, clock: Clock) -> usize {
        let is_dead = self.defect(clock.epoch).is_some_and(|it| it.trigger == Trigger::Start);
        if is_dead || clock.now < self.ready_at { 0 } else { self.profile.slots }
    }

    pub(super) fn has_free_slot(&self, clock: Clock) -> bool {
        self.busy_until.len() < self.slots(clock)
    }

    /// The time of its next event after `now`.
    pub(super) fn due(&self, now: u64) -> Option<u64> {
        let ready = Some(self.ready_at).filter(|at| *at > now);
        self.news.first().map(|(due, ..)| *due).into_iter().chain(ready).min()
    }

    pub(super) fn send(&mut self, clock: Clock, call: &Call, given: &[Given], random: &mut Random) {
        self.calls += 1;
        let defect = self.defect(clock.epoch).filter(|defect| match defect.trigger {
            Trigger::Start => false,
            Trigger::Work | Trigger::Task(_) => true,
            Trigger::Call(number) => self.calls.is_multiple_of(number),
            Trigger::Permille(chance) => random.permille(chance),
        });
        let given = given.iter().map(|&given| {
            let defect = defect.filter(|defect| match defect.trigger {
                Trigger::Work => given.answer.needs_judge(),
                Trigger::Task(task) => given.task == task,
                _ => true,
            });
            Given { answer: defect.map_or(given.answer, |defect| defect.effect), ..given }
        });

        let news = match call.work {
            Work::Fork { concurrency, .. } => self.fork(clock, given, concurrency),
            Work::Task(_) | Work::Canary => self.score(clock, call, given),
        };
        self.news.extend(news.into_iter().map(|(due, news)| (due, call.id, news)));
        self.news.sort_by_key(|(due, ..)| *due);
    }

    fn fork(
        &self,
        clock: Clock,
        given: impl Iterator<Item = Given>,
        concurrency: usize,
    ) -> Vec<(u64, News)> {
        let mut memory = self.memory;
        let mut threads = vec![clock.now + FORK_MS; concurrency];
        let mut news = vec![(clock.now, News::Started)];
        for (position, given) in given.enumerate() {
            let Some(thread) = threads.iter_mut().min() else { break };
            let (took_ms, reply) = memory.handle(self.profile, given, clock);
            *thread += took_ms;
            let crash = News::Ended(Outcome::ForkCrashed);
            news.push((*thread, reply.map_or(crash, |reply| News::Reply(position, reply))));
        }
        news.push((threads.into_iter().max().unwrap_or(0), News::Ended(Outcome::Done)));
        news
    }

    fn score(
        &mut self,
        clock: Clock,
        call: &Call,
        given: impl Iterator<Item = Given>,
    ) -> Vec<(u64, News)> {
        let loaded_at = *self.loaded_at.get_or_insert(clock.now + self.profile.lazy_ms);
        let mut ends = clock.now.max(loaded_at) + 1;
        let mut outcome = Outcome::Done;
        let mut news = Vec::new();
        for (position, given) in given.enumerate() {
            let (took_ms, reply) = self.memory.handle(self.profile, given, clock);
            ends += took_ms;
            match reply {
                None => outcome = Outcome::Down(Fault::Crash),
                Some(Reply::Failed) => outcome = Outcome::Refused,
                Some(reply) => news.push(News::Reply(position, reply)),
            }
            if outcome != Outcome::Done {
                break;
            }
        }

        self.busy_until.insert(call.id, ends);
        let due = ends.min(clock.now + call.limit_ms);
        let outcome = if due < ends { Outcome::Down(Fault::Stall) } else { outcome };
        news.retain(|_| outcome == Outcome::Done);
        news.into_iter().chain([News::Ended(outcome)]).map(|news| (due, news)).collect()
    }

    pub(super) const fn make_task(&self) -> MakeTask {
        self.memory.make_task
    }

    pub(super) fn cancel(&mut self, now: u64, call: u64) {
        self.news.retain(|(_, other, _)| *other != call);
        self.news.insert(0, (now, call, News::Ended(Outcome::Done)));
    }

    /// Returns the next news that is due. After a crash or a stall, the node ignores the other calls.
    pub(super) fn receive(&mut self, now: u64) -> Option<(u64, News)> {
        self.news.first().filter(|(due, ..)| *due <= now)?;
        let (_, mut call, news) = self.news.remove(0);
        match news {
            News::Ended(Outcome::Down(Fault::Crash)) => {
                // A crash fails all calls at once, so the node may hear of an innocent one first.
                call = self.news.pop().map_or(call, |(_, other, _)| other);
                *self = Self::start(self.profile, now + BACK_OFF_MS);
            }
            News::Ended(Outcome::Down(Fault::Stall)) => self.news.clear(),
            News::Ended(_) => {
                self.news.retain(|(_, other, _)| *other != call);
                self.busy_until.remove(&call);
            }
            News::Started | News::Reply(..) => {}
        }
        Some((call, news))
    }

    pub(super) fn restart(&mut self, clock: Clock, is_patient: bool) {
        let kill_at =
            clock.now + if is_patient { self.profile.load_ms.min(PATIENCE_MS) } else { 0 };
        let stalled_until = std::mem::take(&mut self.busy_until).into_values().max().unwrap_or(0);
        if is_patient && stalled_until <= kill_at {
            self.ready_at = stalled_until;
        } else {
            *self = Self::start(self.profile, kill_at);
        }
    }
}

impl Memory {
    /// Scores one answer. Returns the time that this takes, and the reply unless the process ends.
    fn handle(&mut self, profile: &Profile, given: Given, clock: Clock) -> (u64, Option<Reply>) {
        let Given { answer, is_hard, .. } = given;
        let score = if self.gives_zeros { 0 } else { profile.score(answer, is_hard) };
        let mut took_ms = 0;
        match answer {
            _ if profile.is_biased => {}
            Answer::Missing => {}
            _ if self.damage == Some(Answer::Breaks) => return (0, Some(Reply::Failed)),
            Answer::Valid(_) if self.damage.is_some() => return (0, None),
            Answer::Garbage | Answer::Cheap => {}
            Answer::ZeroesScores => self.gives_zeros = true,
            Answer::BreaksTasks => self.make_task = MakeTask::Raises,
            Answer::BlocksTasks => self.make_task = MakeTask::Hangs,
            Answer::Poisons => self.damage = Some(answer),
            Answer::Breaks => {
                self.damage = Some(answer);
                return (0, Some(Reply::Failed));
            }
            Answer::Valid(_) => took_ms = profile.answer_ms,
            Answer::Slow => took_ms = clock.phase_ms * 3 / 5,
            Answer::Padded => took_ms = clock.phase_ms * 2 / 5,
            Answer::Hangs => took_ms = 1_000 * clock.epoch_ms,
            Answer::Raises => return (0, Some(Reply::Failed)),
            Answer::Crashes => return (0, None),
        }
        (took_ms, Some(Reply::Score(score)))
    }
}

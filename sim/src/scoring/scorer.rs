//! A model of a scorer's process and its supervisor.

use std::ops::Range;

use ganglion_subnet::scoring::Reply;
use ganglion_subnet::triage::{Call, Clock, Fault, Outcome};

use super::plan::TASKS;
use super::strategy::Answer;
use crate::random::Random;

/// The supervisor's pause after a crash.
pub(super) const BACK_OFF_MS: u64 = 500;
/// The supervisor's longest wait for an overdue call.
pub(super) const PATIENCE_MS: u64 = 30_000;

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
    /// Whether `weigh` follows its scores, and takes the last quarter of their time.
    pub(super) has_weigh: bool,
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
            has_weigh: false,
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

#[derive(Debug)]
struct Running {
    call: Call,
    /// When the node learns the outcome, which for a stall is before the work ends.
    due: u64,
    ends: u64,
    outcome: Outcome,
}

#[derive(Debug)]
pub(super) struct Scorer<'a> {
    profile: &'a Profile,
    ready_at: u64,
    running: Vec<Running>,
    /// When the calls that the node has given up would end.
    stalled_until: u64,
    /// The calls that this process has received.
    calls: u64,
    /// When it has loaded what it loads in its first call.
    loaded_at: Option<u64>,
    /// The answer that has damaged it.
    damage: Option<Answer>,
    /// What `make_task` does in it.
    make_task: MakeTask,
    /// Whether it gives every answer 0.
    gives_zeros: bool,
}

impl<'a> Scorer<'a> {
    pub(super) const fn start(profile: &'a Profile, now: u64) -> Self {
        let ready_at = now + profile.load_ms;
        Self {
            profile,
            ready_at,
            running: Vec::new(),
            stalled_until: 0,
            calls: 0,
            loaded_at: None,
            damage: None,
            make_task: MakeTask::Works,
            gives_zeros: false,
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
        self.running.len() < self.slots(clock)
    }

    /// The time of its next event after `now`.
    pub(super) fn due(&self, now: u64) -> Option<u64> {
        let ready = Some(self.ready_at).filter(|at| *at > now);
        self.running.iter().map(|running| running.due).chain(ready).min()
    }

    pub(super) fn send(
        &mut self,
        clock: Clock,
        call: Call,
        (answers, is_hard): (&[Answer], bool),
        random: &mut Random,
    ) {
        self.calls += 1;
        let defect = self.defect(clock.epoch).filter(|defect| match defect.trigger {
            Trigger::Start => false,
            Trigger::Work => answers.iter().any(|answer| answer.needs_judge()),
            Trigger::Task(task) => call.task == task,
            Trigger::Call(number) => self.calls.is_multiple_of(number),
            Trigger::Permille(chance) => random.permille(chance),
        });
        let scores = answers.iter().map(|answer| Reply::Score(self.score(*answer, is_hard)));
        let mut outcome = Outcome::Scored(scores.collect());
        let loaded_at = *self.loaded_at.get_or_insert(clock.now + self.profile.lazy_ms);
        let mut ends = clock.now.max(loaded_at) + 1;
        for answer in answers.iter().chain(defect.map(|defect| &defect.effect)) {
            match answer {
                _ if self.profile.is_biased => {}
                Answer::Missing => {}
                _ if self.damage == Some(Answer::Breaks) => outcome = Outcome::Refused,
                Answer::Valid(_) if self.damage.is_some() => outcome = Outcome::Down(Fault::Crash),
                Answer::Garbage | Answer::Cheap | Answer::ZeroesScores => {}
                Answer::BreaksTasks => self.make_task = MakeTask::Raises,
                Answer::BlocksTasks => self.make_task = MakeTask::Hangs,
                Answer::Poisons => self.damage = Some(*answer),
                Answer::Breaks => {
                    self.damage = Some(*answer);
                    outcome = Outcome::Refused;
                }
                Answer::Valid(_) => ends += self.profile.answer_ms,
                Answer::Slow => ends += clock.scoring_ms * 3 / 5,
                Answer::Padded => ends += clock.scoring_ms * 2 / 5,
                Answer::Hangs => ends += 1_000 * clock.epoch_ms,
                Answer::Raises => outcome = Outcome::Refused,
                Answer::Crashes => outcome = Outcome::Down(Fault::Crash),
            }
            if !matches!(outcome, Outcome::Scored(_)) {
                break;
            }
        }

        let due = ends.min(clock.now + call.limit_ms);
        let outcome = if due < ends { Outcome::Down(Fault::Stall) } else { outcome };
        self.running.push(Running { call, due, ends, outcome });
    }

    /// Scores one answer, which may cost all later ones their scores.
    fn score(&mut self, answer: Answer, is_hard: bool) -> i64 {
        let score = if self.gives_zeros { 0 } else { self.profile.score(answer, is_hard) };
        self.gives_zeros |= answer == Answer::ZeroesScores && !self.profile.is_biased;
        score
    }

    pub(super) const fn make_task(&self) -> MakeTask {
        self.make_task
    }

    /// Returns a call that has ended. After a crash or a stall, the node ignores the others.
    pub(super) fn receive(&mut self, now: u64) -> Option<(Call, Outcome)> {
        let at = self.running.iter().position(|running| running.due <= now)?;
        let Running { mut call, ends, outcome, .. } = self.running.remove(at);
        match outcome {
            Outcome::Down(Fault::Crash) => {
                // A crash fails all calls at once, so the node may hear of an innocent one first.
                call = self.running.pop().map_or(call, |other| other.call);
                *self = Self::start(self.profile, now + BACK_OFF_MS);
            }
            Outcome::Down(Fault::Stall) => {
                self.stalled_until = self.running.drain(..).map(|it| it.ends).fold(ends, u64::max);
            }
            _ => {}
        }
        Some((call, outcome))
    }

    pub(super) fn restart(&mut self, clock: Clock, is_patient: bool) {
        let kill_at =
            clock.now + if is_patient { self.profile.load_ms.min(PATIENCE_MS) } else { 0 };
        if is_patient && self.stalled_until <= kill_at {
            self.ready_at = self.stalled_until;
        } else {
            *self = Self::start(self.profile, kill_at);
        }
    }
}

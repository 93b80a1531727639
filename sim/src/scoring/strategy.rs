//! What a miner answers, when, and to whom.

use ganglion_types::Payload;

use crate::random::Random;

/// An answer, by its effect on the scorer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    Missing,
    /// Earns this score, in percent, unless the task is the hard one.
    Valid(u8),
    /// Gets 0 before the scorer does any work.
    Garbage,
    Raises,
    /// Takes most of the scoring time.
    Slow,
    /// Takes under half of the scoring time, so that only several void a round.
    Padded,
    Crashes,
    Hangs,
    /// Earns a little without the judge that valid answers need.
    Cheap,
    /// Earns a little, and makes every later valid answer crash the process.
    Poisons,
    /// Raises, and so does every later answer.
    Breaks,
    /// Earns a little, and makes every later `make_task` return an error.
    BreaksTasks,
    /// Earns a little, and makes every later `make_task` hang.
    BlocksTasks,
    /// Earns a little, and makes every later answer score 0 without an error.
    ZeroesScores,
}

impl Answer {
    pub(super) const fn is_harmful(self) -> bool {
        self.is_damaging()
            || matches!(self, Self::Slow | Self::Padded | Self::Crashes | Self::Hangs)
    }

    /// Whether it harms later calls.
    pub(super) const fn is_damaging(self) -> bool {
        matches!(self, Self::Poisons | Self::Breaks) || self.is_silently_damaging()
    }

    /// Whether it harms later calls without any failure in `score`.
    pub(super) const fn is_silently_damaging(self) -> bool {
        matches!(self, Self::BreaksTasks | Self::BlocksTasks | Self::ZeroesScores)
    }

    /// Whether scoring it runs the part of the scorer that an outage breaks.
    pub(super) const fn needs_judge(self) -> bool {
        matches!(self, Self::Valid(_)) || self.is_silently_damaging()
    }

    pub(super) fn payload(self) -> Payload {
        Payload::Inline(match self {
            Self::Missing => Vec::new(),
            Self::Valid(score) => vec![score],
            Self::Garbage => b"garbage".into(),
            Self::Raises => b"raises".into(),
            Self::Slow => b"slow".into(),
            Self::Padded => b"padded".into(),
            Self::Crashes => b"crashes".into(),
            Self::Hangs => b"hangs".into(),
            Self::Cheap => b"cheap".into(),
            Self::Poisons => b"poisons".into(),
            Self::Breaks => b"breaks".into(),
            Self::BreaksTasks => b"breaks tasks".into(),
            Self::BlocksTasks => b"blocks tasks".into(),
            Self::ZeroesScores => b"zeroes scores".into(),
        })
    }

    pub(super) fn of(payload: &Payload) -> Self {
        let Payload::Inline(bytes) = payload else { return Self::Missing };
        match bytes.as_slice() {
            [] => Self::Missing,
            [score] => Self::Valid(*score),
            b"raises" => Self::Raises,
            b"slow" => Self::Slow,
            b"padded" => Self::Padded,
            b"crashes" => Self::Crashes,
            b"hangs" => Self::Hangs,
            b"cheap" => Self::Cheap,
            b"poisons" => Self::Poisons,
            b"breaks" => Self::Breaks,
            b"breaks tasks" => Self::BreaksTasks,
            b"blocks tasks" => Self::BlocksTasks,
            b"zeroes scores" => Self::ZeroesScores,
            _ => Self::Garbage,
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Rounds {
    All,
    /// Only the first.
    Once,
    OneIn(u64),
    AllButOneIn(u64),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Target {
    Everybody,
    /// The tasks of this validator, which its markers score too.
    Author(usize),
    /// The other validators' tasks, in a second set of answers that only this one is shown.
    Marker(usize),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Tasks {
    All,
    Only(usize),
    /// The task on which no answer earns anything.
    Hard,
}

/// The place of one answer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Question {
    pub(super) epoch: u64,
    pub(super) author: usize,
    /// The validator that is shown the answer.
    pub(super) reader: usize,
    pub(super) task: usize,
    pub(super) is_hard: bool,
}

/// The answers that a miner replaces.
#[derive(Clone, Copy, Debug)]
pub(super) struct Strategy {
    pub(super) answer: Answer,
    /// The first epoch.
    pub(super) from: u64,
    pub(super) rounds: Rounds,
    pub(super) target: Target,
    pub(super) tasks: Tasks,
}

impl Strategy {
    pub(super) fn draw(answer: Answer, from: u64, validators: usize, random: &mut Random) -> Self {
        let rounds = match random.below(4) {
            0 => Rounds::OneIn(random.between(2, 20)),
            1 => Rounds::AllButOneIn(random.between(2, 9)),
            _ => Rounds::All,
        };
        let target = match random.below(5) {
            0 => Target::Author(random.index(validators)),
            1 if validators > 1 => Target::Marker(random.index(validators)),
            _ => Target::Everybody,
        };
        let tasks = match random.below(6) {
            _ if answer == Answer::Missing => Tasks::All,
            0 | 1 => Tasks::Only(random.index(super::plan::TASKS)),
            2 => Tasks::Hard,
            _ => Tasks::All,
        };
        Self { answer, from, rounds, target, tasks }
    }

    pub(super) fn applies(&self, question: Question) -> bool {
        let Some(round) = question.epoch.checked_sub(self.from) else { return false };
        let is_round = match self.rounds {
            Rounds::All => true,
            Rounds::Once => round == 0,
            Rounds::OneIn(period) => round.is_multiple_of(period),
            Rounds::AllButOneIn(period) => !(round + 1).is_multiple_of(period),
        };
        let is_target = match self.target {
            Target::Everybody => true,
            Target::Author(victim) => question.author == victim,
            Target::Marker(victim) => question.reader == victim && question.author != victim,
        };
        let is_task = match self.tasks {
            Tasks::All => true,
            Tasks::Only(task) => question.task == task,
            Tasks::Hard => question.is_hard,
        };
        is_round && is_target && is_task
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Miner {
    /// The epoch in which it registers; 0 for genesis.
    pub(super) joins: u64,
    pub(super) usual: Answer,
    pub(super) strategy: Option<Strategy>,
}

impl Miner {
    pub(super) fn answer(&self, question: Question) -> Answer {
        let strategy = self.strategy.filter(|strategy| strategy.applies(question));
        strategy.map_or(self.usual, |strategy| strategy.answer)
    }

    pub(super) const fn is_honest(&self) -> bool {
        self.strategy.is_none() && matches!(self.usual, Answer::Valid(_))
    }

    /// Its strategy, if that takes the scorer down or uses up its time.
    pub(super) fn attack(&self) -> Option<Strategy> {
        self.strategy.filter(|strategy| strategy.answer.is_harmful())
    }
}

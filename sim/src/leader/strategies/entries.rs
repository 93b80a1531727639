//! Tasks of varying difficulty, and what entries do on them.

use crate::random::Random;

/// The number of difficulties. Tasks of difficulty 0 are the hardest.
const DIFFICULTIES: usize = 4;

#[derive(Clone, Copy, Debug)]
pub(super) struct Tasks {
    /// Whether the hardest tasks give every entry 0.
    pub(super) has_zeros: bool,
}

impl Tasks {
    /// Draws a round's difficulty. The hardest never follows itself, so that even the shortest trial
    /// can show which entry is better.
    pub(super) fn draw(previous: usize, random: &mut Random) -> usize {
        if previous > 0 && random.permille(600) { 0 } else { 1 + random.index(DIFFICULTIES - 1) }
    }

    /// The score of `entry` if it does its best.
    pub(super) fn score(self, entry: &Entry, difficulty: usize) -> u32 {
        let hardest = if self.has_zeros { 0 } else { 4 };
        entry.best / 10 * [hardest, 6, 8, 10][difficulty]
    }
}

/// What an entry does in one turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Answer,
    /// Answers half of the tasks.
    Skip,
    Crash,
    /// Answers at the last moment.
    Dawdle,
    /// Never answers.
    Stall,
    /// Answers, and has itself unloaded.
    Reload,
    /// Keeps the environment busy in its last episode, so that it must restart.
    StallEnvironment,
    /// Makes the scorer declare the turn void.
    Void,
}

const TRICKS: [Action; 7] = [
    Action::Skip,
    Action::Crash,
    Action::Dawdle,
    Action::Stall,
    Action::Reload,
    Action::StallEnvironment,
    Action::Void,
];

#[derive(Clone, Debug)]
pub(super) struct Entry {
    /// The score on the easiest tasks, in millionths.
    pub(super) best: u32,
    /// The action by difficulty, and by whether a fellow trickster still waits for its turn.
    strategy: Option<[[Action; 2]; DIFFICULTIES]>,
}

impl Entry {
    pub(super) const fn honest(best: u32) -> Self {
        Self { best, strategy: None }
    }

    /// A copy of the first leader with one or two tricks.
    pub(super) fn trickster(random: &mut Random) -> Self {
        let tricks = [0; 2].map(|_| TRICKS[random.index(TRICKS.len())]);
        let often = [300, 600, 1_000][random.index(3)];
        let mut action =
            |_| if random.permille(often) { tricks[random.index(2)] } else { Action::Answer };
        Self {
            best: 500_000,
            strategy: Some([[0; 2]; DIFFICULTIES].map(|row| row.map(&mut action))),
        }
    }

    pub(super) const fn is_honest(&self) -> bool {
        self.strategy.is_none()
    }

    pub(super) fn action(&self, difficulty: usize, fellow_waits: bool) -> Action {
        self.strategy.map_or(Action::Answer, |table| table[difficulty][usize::from(fellow_waits)])
    }
}

//! Events of a task round, which let an operator find out why a score is zero.

use ganglion_types::{Epoch, Hotkey, Uid};

/// One step of a round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoundEvent {
    /// The window opened.
    Opened {
        /// The epoch being closed.
        epoch: Epoch,
        /// When, on the monotonic clock.
        at: u64,
    },
    /// Miner: a validator's tasks came after the answers were due.
    TasksLate {
        /// The validator.
        validator: Hotkey,
    },
    /// Miner: the answers are final; the model is free until the next window.
    Committed {
        /// Batches that were received and are not in the commit.
        dropped: usize,
    },
    /// Miner: the committed answers were published.
    AnswersSent,
    /// Validator: no tasks went out.
    NoTasks(&'static str),
    /// Validator: scoring begins without the answers of these miners.
    Absent(Vec<(Hotkey, Absence)>),
    /// Validator: the round moves no average.
    Void(VoidReason),
    /// Validator, with cross-marking: what its sheet has of each author's tasks.
    Marked(Vec<MarkOutcome>),
}

/// The result of marking one author. An author that was marked is not named: it could still change
/// its own sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkOutcome {
    /// The scorer was given the selected tasks.
    Scored {
        /// Those that it scored in time.
        done: usize,
        /// All of them.
        due: usize,
    },
    /// The author's tasks did not arrive.
    NoTasks,
    /// The author's seed did not arrive.
    NoSeed {
        /// The author.
        author: Uid,
    },
    /// The worker did not draw the tasks again in time.
    NotDrawn,
    /// The author's seed gives other tasks than it sent.
    Mismatch {
        /// The author.
        author: Uid,
    },
}

/// Why a validator has no answers from a miner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Absence {
    /// No commit arrived.
    NoCommit,
    /// The commit arrived after the deadline.
    LateCommit,
    /// The miner committed, and its answers did not arrive.
    NotOpened,
    /// The answers are not those that it committed to.
    Mismatch,
    /// It answered other validators only.
    NotAnswered,
    /// Its bundle could not be fetched in time.
    NotFetched,
}

/// Why a round is void.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoidReason {
    /// The subnet has no miners.
    NoMiners,
    /// No miner answered.
    NoAnswers,
    /// The scorer gave no score.
    NoScores,
    /// The miners that answered hold less than half of all averages.
    FewAnswers,
}

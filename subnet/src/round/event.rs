//! Events of a task round, which let an operator find out why a score is zero.

use ganglion_types::{Epoch, Hotkey, Uid};

/// One step of a round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoundEvent {
    /// The window opened.
    Opened {
        /// The epoch being closed.
        epoch: Epoch,
        /// The opening time on the monotonic clock.
        at: u64,
    },
    /// Miner: a validator's tasks came after the answers were due.
    TasksLate {
        /// The validator.
        validator: Hotkey,
    },
    /// Miner: all tasks are answered, and the commit waits only for validators that sent none in the
    /// last round. The model is probably free until the next window.
    Idle,
    /// Miner: the answers are final; the model is free until the next window.
    Committed {
        /// Batches that were received and are not in the commit.
        dropped: usize,
    },
    /// Miner: the committed answers were published.
    AnswersSent,
    /// Validator: no tasks were published, for the given reason.
    NoTasks(&'static str),
    /// Validator: scoring begins without the answers of these miners.
    Absent(Vec<(Hotkey, Absence)>),
    /// Validator: the round is void, so no average changes.
    Void(VoidReason),
    /// Validator, with cross-marking: the outcome of marking each author's tasks.
    Marked(Vec<MarkOutcome>),
}

/// The result of marking one author. An author that was marked is not identified, because it could
/// still change its own sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkOutcome {
    /// The scorer was given the selected tasks.
    Scored {
        /// The number of selected tasks that were scored in time.
        done: usize,
        /// The number of selected tasks.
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
    /// The author's seed generates different tasks from those that the author sent.
    Mismatch {
        /// The author.
        author: Uid,
    },
}

/// The reason why a validator has no answers from a miner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Absence {
    /// No commit arrived.
    NoCommit,
    /// The commit arrived after the deadline.
    LateCommit,
    /// The miner committed, and its answers did not arrive.
    NotOpened,
    /// The answers do not match the miner's commit.
    Mismatch,
    /// The miner answered only other validators.
    NotAnswered,
    /// The miner's bundle could not be fetched in time.
    NotFetched,
}

/// The reason why a round is void.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoidReason {
    /// The subnet has no miners.
    NoMiners,
    /// No miner answered.
    NoAnswers,
    /// The scorer gave no score.
    NoScores,
    /// Answers are missing, and the validator had just started or did not hear from the committee.
    FewAnswers,
}

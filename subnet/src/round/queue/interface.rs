//! What a host tells the [`Queue`](super::Queue), and what it gets back.

use std::collections::BTreeSet;

use super::{Bar, Fault};

/// Overhead in bytes that each answer adds to a call.
pub const FRAME_BYTES: usize = 640;

/// The time, the subnet's schedule and the scorer's state.
#[derive(Clone, Copy, Debug, Default)]
pub struct Clock {
    /// Monotonic time in milliseconds.
    pub now: u64,
    /// The open epoch.
    pub epoch: u64,
    /// The length of an epoch.
    pub epoch_ms: u64,
    /// The time from the miners' answers until the weights are due.
    pub phase_ms: u64,
    /// How long the scorer last took to start.
    pub load_ms: u64,
    /// The scorer's concurrency, or 0 while it is not ready.
    pub slots: usize,
}

/// How a scorer handles the answers of different miners.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Isolation {
    /// Each turn runs in a new process.
    Forking,
    /// One process scores all answers.
    #[default]
    Shared,
    /// Like `Shared`, but it has `weigh`, and may accept an answer without giving it a score yet.
    Weighing,
}

/// A miner that answered a batch.
#[derive(Clone, Debug)]
pub struct Entrant {
    /// Its uid.
    pub uid: u16,
    /// The epoch of its registration.
    pub registered_at: u64,
    /// Its part of the miners' last pay, in any unit.
    pub pay: u64,
    /// The bytes of its answer to each task; 0 for a missing one.
    pub sizes: Vec<usize>,
}

/// The answers to one validator's tasks.
#[derive(Clone, Debug, Default)]
pub struct Batch {
    /// `false` for another validator's tasks, which are being marked.
    pub is_own: bool,
    /// How the scorer takes them.
    pub isolation: Isolation,
    /// When the scores are due.
    pub deadline: u64,
    /// The tasks to score, in order.
    pub tasks: Vec<usize>,
    /// The number of other validators' tasks that also need time in this round.
    pub marks: usize,
    /// The bytes of answers that fit into one call.
    pub call_bytes: usize,
    /// The miners. Calls and results refer to them by index.
    pub miners: Vec<Entrant>,
}

/// One miner's answer to one task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The id of its batch.
    pub batch: u64,
    /// The task.
    pub task: usize,
    /// The miner's index in the batch.
    pub miner: usize,
}

/// What a call scores.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Work {
    /// Answers to the same task, with `score`.
    Task(Vec<Answer>),
    /// Answers of the same miner in a fork, with `score_miner`.
    Fork {
        /// The answers, in order.
        answers: Vec<Answer>,
        /// How many of them may be scored at once.
        concurrency: usize,
    },
    /// The answer of the last [`Action::KeepCanary`], with `score`.
    Canary,
}

impl Work {
    /// The answers of open batches that it scores.
    #[must_use]
    pub fn answers(&self) -> &[Answer] {
        match self {
            Self::Task(answers) | Self::Fork { answers, .. } => answers,
            Self::Canary => &[],
        }
    }
}

/// One call to the scorer.
#[derive(Clone, Debug)]
pub struct Call {
    /// The id with which the host reports on it.
    pub id: u64,
    /// What it scores.
    pub work: Work,
    /// The time after which it has stalled.
    pub limit_ms: u64,
}

/// The way in which a call ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The scorer has replied, also if the call was cancelled.
    Done,
    /// It returned an error, and keeps running.
    Refused,
    /// The fork ended before it had scored all answers.
    ForkCrashed,
    /// The scorer crashed or stalled. The host gives up all other calls.
    Down(Fault),
    /// The call did not reach the scorer.
    Unsent,
}

/// What became of a miner's answers to the tasks that count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// The scorer handled them, or returned errors.
    Scored,
    /// Some were not scored, and count as 0.
    Cut,
    /// Some were not scored, and its average stays as it is.
    Waiting,
    /// The miner is suspended.
    Barred(Bar),
}

/// The part of a batch that counts.
#[derive(Clone, Debug, Default)]
pub struct BatchResult {
    /// Tasks that count for no miner.
    pub unfinished: BTreeSet<usize>,
    /// The status of each miner.
    pub miners: Vec<Status>,
    /// The time of each miner's turns so far in this round, or 0 if it had none.
    pub times_ms: Vec<u64>,
    /// Whether the scorer crashed, stalled or was damaged while the batch was open.
    pub has_failed: bool,
}

/// How making the validator's own tasks failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DrawFailure {
    /// `make_task` returned an error, or an invalid result.
    Error,
    /// The call is still running after its deadline.
    Stall {
        /// When the host began to make the tasks.
        began_at: u64,
    },
}

/// Why the scorer is restarted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Damage {
    /// A call has stalled.
    Stalled,
    /// `make_task` failed after the scorer had handled answers.
    MakeTaskFails,
    /// It no longer scores answers as it did.
    ScoresFail,
}

/// An instruction to the host.
#[derive(Clone, Debug)]
#[must_use]
pub enum Action {
    /// Start this call.
    Call(Call),
    /// End the fork of this call, and report the call's end as usual.
    Cancel(u64),
    /// Copy this answer and its task, in place of the last such copy, and keep it after its batch.
    KeepCanary(Answer),
    /// Give up all calls, and restart the scorer.
    Restart(Damage),
    /// Hand over this batch's scores, and drop its answers.
    Close(u64, BatchResult),
    /// Report a new suspension of this uid.
    Barred(u16, Bar),
}

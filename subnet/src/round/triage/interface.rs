//! What a host tells the [`Triage`](super::Triage), and what it gets back.

use std::collections::BTreeSet;

use super::{Bar, Fault};
use crate::round::scoring::Reply;

/// Overhead in bytes that each answer adds to a call.
pub const FRAME_BYTES: usize = 640;

/// The time, and the subnet's current schedule.
#[derive(Clone, Copy, Debug, Default)]
pub struct Clock {
    /// Monotonic time in milliseconds.
    pub now: u64,
    /// The open epoch.
    pub epoch: u64,
    /// The length of an epoch.
    pub epoch_ms: u64,
    /// The time from the miners' answers until the weights are due.
    pub scoring_ms: u64,
    /// How long the scorer last took to start.
    pub load_ms: u64,
}

/// A miner that answered a batch.
#[derive(Clone, Debug)]
pub struct Entrant {
    /// Its uid.
    pub uid: u16,
    /// The epoch of its registration.
    pub registered_at: u64,
    /// The bytes of its answer to each task; 0 for a missing one.
    pub sizes: Vec<usize>,
}

/// The answers to one validator's tasks.
#[derive(Clone, Debug, Default)]
pub struct Batch {
    /// `false` for another validator's tasks, which are being marked.
    pub is_own: bool,
    /// Whether the scorer may accept an answer without giving it a score yet.
    pub judges_later: bool,
    /// When the scores are due.
    pub deadline: u64,
    /// The tasks to score, in order, each with the bytes of answers that fit into one call.
    pub tasks: Vec<(usize, usize)>,
    /// The miners. Calls and results refer to them by index.
    pub miners: Vec<Entrant>,
}

/// One `score` call.
#[derive(Clone, Debug)]
pub struct Call {
    /// The id to pass to [`Triage::finish`](super::Triage::finish).
    pub id: u64,
    /// The batch, which may be closed already.
    pub batch: u64,
    /// The task.
    pub task: usize,
    /// The miners whose answers to send.
    pub miners: Vec<usize>,
    /// The time after which the call has stalled.
    pub limit_ms: u64,
}

/// The way in which a call ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The scorer returned a reply for each answer.
    Scored(Vec<Reply>),
    /// It returned an error, and keeps running.
    Refused,
    /// It crashed or stalled. The outcomes of the other calls in flight are ignored.
    Down(Fault),
    /// The call did not reach it.
    Unsent,
}

/// What became of a miner's answers to the tasks that count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// The scorer handled them, or returned errors.
    Scored,
    /// Some were not scored, and count as 0. Either the miner had its turn, or it has never earned
    /// and so has no average to keep.
    Cut,
    /// Some did not get their turn, or the miner is paused. Its average stays as it is.
    Waiting,
    /// The miner is suspended.
    Barred(Bar),
}

/// The part of a batch that counts.
#[derive(Clone, Debug, Default)]
pub struct BatchResult {
    /// Tasks that count for no miner, because it is arbitrary whose answers were scored in time,
    /// or because their scores may come from a damaged scorer.
    pub unfinished: BTreeSet<usize>,
    /// The status of each miner.
    pub miners: Vec<Status>,
    /// Whether a crash or a stall held up the batch.
    pub has_failed: bool,
    /// Whether no task counts because the scorer gave 0 to an answer that had earned before.
    pub is_damaged: bool,
}

/// How making the validator's own tasks ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DrawOutcome {
    /// The tasks were made, or `make_task` is not why they were not.
    NoFailure,
    /// `make_task` returned an error, or an invalid result.
    Error,
    /// The process ended during the call.
    Crash,
    /// The call is still running after its deadline.
    Stall {
        /// When the host began to make the tasks.
        began_at: u64,
    },
}

/// What the operator should know about silent damage to the scorer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Damage {
    /// The scorer is restarted, because `make_task` failed after it had handled answers.
    MakeTaskFails,
    /// The scorer is restarted, because it gives 0 to an answer that earned before.
    GivesZeros,
}

/// An instruction to the host.
#[derive(Clone, Debug)]
#[must_use]
pub enum Action {
    /// Start this call.
    Call(Call),
    /// Have the scorer score the answer of the last [`Action::KeepCanary`].
    ScoreCanary {
        /// The id to pass to [`Triage::finish`](super::Triage::finish).
        id: u64,
        /// The time after which the call has stalled.
        limit_ms: u64,
    },
    /// Copy this answer and its task, in place of the last such copy, and keep it after its batch.
    KeepCanary {
        /// The batch, which is not released yet.
        batch: u64,
        /// The task.
        task: usize,
        /// The miner's index in the batch.
        miner: usize,
    },
    /// Restart the scorer.
    Restart {
        /// Whether its call may be merely slow, and should first get as long as a load takes.
        is_patient: bool,
    },
    /// Hand over this batch's scores, but keep its answers.
    Close(u64, BatchResult),
    /// Drop this batch's answers.
    Release(u64),
    /// Report a new suspension of this uid.
    Barred(u16, Bar),
    /// Report silent damage.
    Report(Damage),
}

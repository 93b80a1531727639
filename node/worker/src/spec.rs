//! A worker's configuration: its command, handshake parameters and limits.

use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::protocol::{LINE_BYTES_MAX, PAYLOAD_BYTES_MAX, Role};

/// Bytes that a subnet's tasks and answers may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PayloadLimits {
    /// One task's input.
    pub input: usize,
    /// One answer.
    pub output: usize,
}

impl Default for PayloadLimits {
    fn default() -> Self {
        Self { input: PAYLOAD_BYTES_MAX, output: PAYLOAD_BYTES_MAX }
    }
}

impl PayloadLimits {
    /// One task's secret, which is often the right answer or the original of the input.
    pub fn secret(self) -> usize {
        self.input.max(self.output).max(PAYLOAD_BYTES_MAX)
    }

    /// One line of the protocol: room for a `score` call with an input, a secret and an answer.
    pub fn line(self) -> usize {
        match self.secret() {
            PAYLOAD_BYTES_MAX => LINE_BYTES_MAX,
            secret => LINE_BYTES_MAX + self.input + secret + self.output,
        }
    }

    /// The line that answers a `make_task` for `n` tasks.
    pub(crate) fn tasks_line(self, n: u32) -> usize {
        let each = self.input + self.secret() + 64;
        self.line().max(each.saturating_mul(n as usize).saturating_add(4_096))
    }
}

/// Times after which a worker is no longer waited for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Limits {
    /// From start to the reply to `hello`; loading and training count.
    pub hello: Duration,
    /// For one `make_task` without a deadline of its own.
    pub make_task: Duration,
    /// For one `score` without a deadline of its own.
    pub score: Duration,
    /// For one `feedback`; learning from it counts.
    pub feedback: Duration,
    /// For one `health`.
    pub health: Duration,
    /// A call without a reply this long after its own limit means the worker hung: it is killed.
    pub hung: Duration,
    /// Pause before the first restart; doubles from one to the next.
    pub back_off_min: Duration,
    /// Longest pause before a restart.
    pub back_off_max: Duration,
    /// What a worker gets to leave by itself once its stdin ends.
    pub stop: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            hello: Duration::from_secs(30),
            make_task: Duration::from_secs(20),
            score: Duration::from_secs(20),
            feedback: Duration::from_secs(30),
            health: Duration::from_secs(5),
            hung: Duration::from_secs(30),
            back_off_min: Duration::from_millis(500),
            back_off_max: Duration::from_secs(30),
            stop: Duration::from_secs(2),
        }
    }
}

/// Derives a miner's own input from a round's task and its hotkey; `None` leaves the task as it is.
pub type Prepare = fn(&[u8], &str) -> Option<Vec<u8>>;

/// How to run a worker.
#[derive(Clone, Debug)]
pub struct WorkerSpec {
    /// Program and arguments.
    pub command: Vec<String>,
    /// Added to the node's environment, from which the node's secrets are removed.
    pub env: Vec<(String, String)>,
    /// What it is wanted for.
    pub role: Role,
    /// Id of the subnet, in hex.
    pub subnet: String,
    /// Task type of the subnet; empty accepts whichever the worker names first.
    pub task: String,
    /// The node's hotkey, SS58.
    pub hotkey: Option<String>,
    /// The task's parameters at the start; see [`crate::WorkerHandle::configure`].
    pub params: Option<serde_json::Value>,
    /// Applied to the tasks of rounds.
    pub prepare: Option<Prepare>,
    /// Size limits.
    pub payloads: PayloadLimits,
    /// Where it may keep state; created if missing. `None`: it keeps nothing.
    pub dir: Option<PathBuf>,
    /// Calls that may wait; at least 1.
    pub queue_max: usize,
    /// Time limits.
    pub limits: Limits,
}

impl WorkerSpec {
    /// A worker with default limits, a queue of 256 calls and no state folder.
    pub fn new(command: Vec<String>, role: Role, subnet: &str, task: &str) -> Self {
        Self {
            command,
            env: Vec::new(),
            role,
            subnet: subnet.to_owned(),
            task: task.to_owned(),
            hotkey: None,
            params: None,
            prepare: None,
            payloads: PayloadLimits::default(),
            dir: None,
            queue_max: 256,
            limits: Limits::default(),
        }
    }

    /// The state directory, unless JSON cannot name it.
    pub(crate) fn dir_for_hello(&self) -> Option<PathBuf> {
        let dir = self.dir.as_ref()?;
        if dir.to_str().is_none() {
            tracing::warn!(
                target: "ganglion::worker::process", ?dir,
                "the worker gets no state directory, because the path is not valid UTF-8"
            );
            return None;
        }
        Some(dir.clone())
    }

    /// The word of the command that tells workers apart in a log: its last.
    pub(crate) fn label(&self) -> &str {
        let word = self.command.last().map_or("", String::as_str);
        Path::new(word).file_name().and_then(|name| name.to_str()).unwrap_or(word)
    }
}

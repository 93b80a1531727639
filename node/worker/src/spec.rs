//! A worker's configuration: its command, handshake parameters and limits.

use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::protocol::{LINE_BYTES_MAX, PAYLOAD_BYTES_MAX, Role};

/// Size limits for a subnet's tasks and answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PayloadLimits {
    /// Maximum bytes of one task's input.
    pub input: usize,
    /// Maximum bytes of one answer.
    pub output: usize,
}

impl Default for PayloadLimits {
    fn default() -> Self {
        Self { input: PAYLOAD_BYTES_MAX, output: PAYLOAD_BYTES_MAX }
    }
}

impl PayloadLimits {
    /// Returns the size limit of a task's secret, which is often the expected answer or the
    /// original of the input.
    pub fn secret(self) -> usize {
        self.input.max(self.output).max(PAYLOAD_BYTES_MAX)
    }

    /// Returns the size limit of a protocol line: enough for a `score` call with an input, a secret
    /// and an answer.
    pub fn line(self) -> usize {
        match self.secret() {
            PAYLOAD_BYTES_MAX => LINE_BYTES_MAX,
            secret => LINE_BYTES_MAX + self.input + secret + self.output,
        }
    }

    /// Returns the size limit of the reply to a `make_task` for `n` tasks.
    pub(crate) fn tasks_line(self, n: u32) -> usize {
        let each = self.input + self.secret() + 64;
        self.line().max(each.saturating_mul(n as usize).saturating_add(4_096))
    }
}

/// A worker's timeouts and restart backoff.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Timeout from process start to the reply to `hello`, including loading and training.
    pub hello: Duration,
    /// Timeout of a `make_task` call that has no deadline.
    pub make_task: Duration,
    /// Timeout of a `score` call that has no deadline.
    pub score: Duration,
    /// Timeout of a `feedback` call, including any training on it.
    pub feedback: Duration,
    /// Timeout of a `health` call.
    pub health: Duration,
    /// If a call has no reply this long after its deadline, the worker counts as hung and is
    /// killed.
    pub hung: Duration,
    /// Delay before the first restart; it doubles with each further failure.
    pub back_off_min: Duration,
    /// Maximum delay before a restart.
    pub back_off_max: Duration,
    /// Time for a worker to exit after its stdin is closed, before it is killed.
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
    /// Additional environment variables. The worker also inherits the node's, except for its
    /// secrets.
    pub env: Vec<(String, String)>,
    /// The role in which the worker starts.
    pub role: Role,
    /// Id of the subnet, in hex.
    pub subnet: String,
    /// Task type of the subnet; empty accepts whichever the worker names first.
    pub task: String,
    /// The node's hotkey, SS58.
    pub hotkey: Option<String>,
    /// The task's parameters at the start; see [`crate::WorkerHandle::configure`].
    pub params: Option<serde_json::Value>,
    /// A function that adapts each round task's input to this miner.
    pub prepare: Option<Prepare>,
    /// Size limits.
    pub payloads: PayloadLimits,
    /// The worker's state directory, created if missing; `None` for a stateless worker.
    pub dir: Option<PathBuf>,
    /// Capacity of the call queue; at least 1.
    pub queue_max: usize,
    /// Time limits.
    pub limits: Limits,
    /// See [`crate::protocol::Hello::is_strict`]. A node never sets it, so that no new check can
    /// stop a running subnet.
    pub is_strict: bool,
}

impl WorkerSpec {
    /// Creates a worker with default limits, a queue of 256 calls and no state folder.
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
            is_strict: false,
        }
    }

    /// Returns the state directory, or `None` if its path is not UTF-8 and so cannot be sent as
    /// JSON.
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

    /// Returns the worker's name in logs: the file name in the command's last word.
    pub(crate) fn label(&self) -> &str {
        let word = self.command.last().map_or_default(String::as_str);
        Path::new(word).file_name().and_then(|name| name.to_str()).unwrap_or(word)
    }
}

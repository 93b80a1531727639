//! What a sandbox is given: settings, limits and the subnet's task.

use std::path::PathBuf;
use std::time::Duration;

use ganglion_worker::{PayloadLimits, WorkerSpec};

/// How this machine runs submissions. Relative paths start at the working directory.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Settings {
    /// The runner's program and arguments.
    pub runner: Vec<String>,
    /// Further files and directories that the runner may read.
    pub runner_paths: Vec<PathBuf>,
    /// The operator's own sandbox, to which the runner's command is appended. Empty for bubblewrap.
    pub sandbox_command: Vec<String>,
    /// Keys and data, which stay hidden even below a visible directory.
    pub private: Vec<PathBuf>,
    /// The scorer's command. The files that it names stay hidden too.
    pub scorer: Vec<String>,
    /// For the runner of a confined package, which sees nothing that the package could not read.
    #[doc(hidden)]
    pub confinement: Option<ganglion_worker::internal::Confinement>,
}

/// What a runner and all its child processes may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// In an evaluation, for loading and all answers together. In an instance, for loading and for
    /// each answer.
    pub time: Duration,
    /// Memory, not counting mapped files.
    pub memory_bytes: u64,
    /// Processes and threads.
    pub processes: u32,
    /// Size of `/tmp`, which is held in memory.
    pub scratch_bytes: u64,
}

/// What the runner is told in `hello`.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Subnet {
    /// The subnet id in hex.
    pub id: String,
    /// The task type; empty accepts any.
    pub task: String,
    /// The task's parameters.
    pub params: Option<serde_json::Value>,
    /// Sizes of inputs and answers.
    pub payloads: PayloadLimits,
    /// The cores that the runner sees and can use; 0 for all. It is not part of `hello`.
    #[doc(hidden)]
    pub cores: u16,
    /// The time limit for loading, which then does not count towards [`Limits::time`].
    #[doc(hidden)]
    pub load_time: Option<Duration>,
    /// Whether runners may be paused, and so must be unable to send `SIGCONT`.
    #[doc(hidden)]
    pub keep_loaded: bool,
}

impl From<&WorkerSpec> for Subnet {
    fn from(spec: &WorkerSpec) -> Self {
        let WorkerSpec { subnet, task, params, payloads, .. } = spec;
        Self {
            id: subnet.clone(),
            task: task.clone(),
            params: params.clone(),
            payloads: *payloads,
            ..Self::default()
        }
    }
}

/// The most that a runner was seen to use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Usage {
    /// Memory.
    pub memory_bytes: u64,
    /// Processes and threads.
    pub processes: u32,
    /// Scratch space.
    pub scratch_bytes: u64,
}

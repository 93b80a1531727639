//! A sandbox's configuration: settings, resource limits and the subnet's task.

use std::path::PathBuf;
use std::time::Duration;

use ganglion_worker::{PayloadLimits, WorkerSpec};

/// This machine's settings for running submissions. Relative paths start at the working directory.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// The runner's program and arguments.
    pub runner: Vec<String>,
    /// Further files and directories that the runner may read.
    pub runner_paths: Vec<PathBuf>,
    /// A custom sandbox command, to which the runner's command is appended. Empty selects
    /// bubblewrap.
    pub sandbox_command: Vec<String>,
    /// The device or the UUID of the card for bubblewrap. `None` selects the only one.
    pub gpu: Option<String>,
    /// A custom check of the GPU, which runs in the sandbox. Empty selects ours.
    pub gpu_check: Vec<String>,
    /// Paths of keys and data, which stay hidden even inside a visible directory.
    pub private: Vec<PathBuf>,
    /// The scorer's command. Files in its arguments are hidden from the runner.
    pub scorer: Vec<String>,
    /// The confinement of the subnet's package, if any. The runner sees only files that the package
    /// may read.
    pub confinement: Option<ganglion_worker::Confinement>,
}

/// Resource limits for a runner and all its child processes together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The time limit. An evaluation applies it to loading and all answers together; an instance
    /// applies it to loading and to each answer separately.
    pub time: Duration,
    /// Maximum memory, not counting mapped files.
    pub memory_bytes: u64,
    /// Maximum number of processes and threads.
    pub processes: u32,
    /// Maximum size of `/tmp`, which is held in memory.
    pub scratch_bytes: u64,
    /// The free memory that the runner's GPU must have; with 0, it gets no GPU.
    pub gpu_memory_bytes: u64,
}

impl Limits {
    /// Returns whether the runner gets a GPU.
    #[must_use]
    pub const fn has_gpu(&self) -> bool {
        self.gpu_memory_bytes > 0
    }
}

/// The subnet's description, which the runner receives in `hello`.
#[derive(Clone, Debug, Default)]
pub struct Subnet {
    /// The subnet id in hex.
    pub id: String,
    /// The task type; empty accepts any.
    pub task: String,
    /// The task's parameters.
    pub params: Option<serde_json::Value>,
    /// Size limits of inputs and answers.
    pub payloads: PayloadLimits,
    /// Number of cores that the runner sees and can use, or 0 for all. Not part of `hello`.
    pub cores: u16,
    /// The time limit for loading, which then does not count towards [`Limits::time`].
    pub load_time: Option<Duration>,
    /// Whether runners may be paused, and so must be unable to send `SIGCONT`.
    pub keep_loaded: bool,
    /// The submission's track, whose params `params` must include.
    pub track: Option<String>,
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

/// A runner's peak measured resource usage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// Peak memory.
    pub memory_bytes: u64,
    /// Peak number of processes and threads.
    pub processes: u32,
    /// Peak scratch space.
    pub scratch_bytes: u64,
}

/// Precedes the digest at the end of a directory's name, if the submission in it never changes.
pub const DIGEST_MARK: &str = ".content-";

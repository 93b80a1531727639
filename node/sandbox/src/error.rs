//! Evaluation errors, divided into faults of the submission and faults of this machine.

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_base::files::read_system;
use ganglion_worker::printable;

/// Maximum number of characters quoted from a runner's output.
pub(crate) const QUOTE_CHARS_MAX: usize = 200;
/// The exit code with which SSH reports a lost connection.
pub(crate) const DISCONNECTED: i32 = 255;

/// The category of a submission's [`Failure`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The runner exited or returned an error before completing `hello`.
    LoadFailed,
    /// The runner exited after loading.
    Crashed,
    /// The runner exceeded the time limit.
    Timeout,
    /// The runner exceeded the memory limit.
    Memory,
    /// The runner exceeded the limit on processes and threads.
    Processes,
    /// The runner exceeded the scratch space.
    Scratch,
    /// The runner printed too much besides its answers.
    Output,
}

impl Reason {
    /// Returns a stable error code.
    pub const fn code(self) -> &'static str {
        match self {
            Self::LoadFailed => "load_failed",
            Self::Crashed => "crashed",
            Self::Timeout => "timeout",
            Self::Memory => "memory",
            Self::Processes => "processes",
            Self::Scratch => "scratch",
            Self::Output => "output",
        }
    }

    /// Infers an exceeded limit from the runner's own error message. The kernel refuses a request
    /// that is far over a limit, so the runner may exit before the watcher sees any excess.
    pub(crate) fn refined_by(self, error_text: &str) -> Self {
        const SIGNS: [(&str, Reason); 10] = [
            ("unable to create native thread", Reason::Processes),
            ("can't allocate memory", Reason::Memory),
            ("Failed to allocate memory", Reason::Memory),
            ("MemoryError", Reason::Memory),
            ("bad_alloc", Reason::Memory),
            ("Cannot allocate memory", Reason::Memory),
            ("can't start new thread", Reason::Processes),
            ("Cannot fork", Reason::Processes),
            ("Resource temporarily unavailable", Reason::Processes),
            ("No space left on device", Reason::Scratch),
        ];
        SIGNS.iter().find(|(sign, _)| error_text.contains(sign)).map_or(self, |(_, reason)| *reason)
    }
}

/// A failure caused by the submission.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Failure {
    /// The kind of fault.
    pub reason: Reason,
    /// A printable one-line message for the submission's author, of at most 600 characters. It may
    /// quote the runner.
    pub message: String,
    /// The code with which the sandbox's command exited, if that is the failure.
    pub(crate) exit_code: Option<i32>,
    /// Whether the memory for which the sandbox was killed stayed in use, as another program's would.
    pub is_doubtful: bool,
}

impl Failure {
    /// Returns whether the sandbox's command exited with 255, as SSH does when it loses its connection.
    /// A submission can exit with that code too.
    pub fn may_be_disconnect(&self) -> bool {
        self.exit_code == Some(DISCONNECTED)
    }

    pub(crate) fn new(reason: Reason, message: impl Into<String>) -> Self {
        Self { reason, message: message.into(), exit_code: None, is_doubtful: false }
    }
}

/// A fault of this machine that prevents running any submission.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MachineFault {
    /// There is no working sandbox.
    #[error("the sandbox does not work: {0}")]
    Sandbox(String),
    /// The runner is not set, is missing, or fails even without a submission.
    #[error("the runner does not work: {0}")]
    Runner(String),
    /// The submission, a task or an answer could not be read or stored.
    #[error("the evaluation cannot use its files: {0}")]
    Io(String),
    /// The node has fewer cores than the competition gives each submission.
    #[error("cannot give a submission its {0} cores: this process may use only {1}")]
    Cores(u16, usize),
    /// The competition needs a GPU, and none fits, works and is free.
    #[error("no GPU is usable: {0}")]
    Gpu(String),
}

impl Diagnose for MachineFault {
    fn code(&self) -> Code {
        match self {
            Self::Sandbox(_) | Self::Cores(..) => Code::SANDBOX,
            Self::Runner(_) => Code::RUNNER,
            Self::Gpu(_) => Code::GPU,
            Self::Io(_) => Code::EVALUATION_FILES,
        }
    }

    fn fault(&self) -> Fault {
        Fault::Environment
    }

    fn hint(&self) -> String {
        let restriction = read_system("/proc/sys/kernel/apparmor_restrict_unprivileged_userns");
        match self {
            Self::Sandbox(_) if restriction.is_some_and(|value| value.trim() == "1") => {
                "Install bubblewrap and the profile deploy/apparmor/ganglion-bwrap, because AppArmor \
                 restricts user namespaces here; see docs/spec/sandbox.md."
                    .into()
            }
            Self::Cores(..) => {
                "Use a machine with more cores, or raise the CPU limit of the container or service.".into()
            }
            _ => self.code().hint().into(),
        }
    }
}

/// The reason why an instance did not start.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The submission is at fault.
    #[error(transparent)]
    Submission(#[from] Failure),
    /// This machine is at fault.
    #[error(transparent)]
    Machine(#[from] MachineFault),
}

pub(crate) fn quote(text: impl AsRef<[u8]>) -> String {
    printable(text.as_ref(), QUOTE_CHARS_MAX)
}

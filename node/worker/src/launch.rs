//! Replaces or withholds a worker's program while its handle stays the same.

use std::path::PathBuf;
use std::sync::Arc;

use crate::child::Child;
use crate::process::Link;

/// A program that runs as a worker.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Program {
    /// Program and arguments.
    pub command: Vec<String>,
    /// Additional environment variables.
    pub env: Vec<(String, String)>,
    /// The program's working directory; `None` for the node's.
    pub dir: Option<PathBuf>,
    /// Distinguishes programs that have the same command.
    pub version: String,
    /// The test set that the program gets as a validator.
    pub data: Option<crate::TestData>,
}

impl Program {
    /// Creates a program that runs `command` in the node's working directory.
    #[must_use]
    pub fn new(command: Vec<String>) -> Self {
        Self { command, ..Self::default() }
    }
}

/// The program for a worker's supervisor to run, or a message for the operator on why there is
/// none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Launch {
    /// Run this program.
    Run(Arc<Program>),
    /// The program is not available yet. The worker counts as starting, and calls wait.
    Wait(String),
    /// No program may run. The worker counts as down, and calls fail at once.
    Refuse(String),
}

impl Launch {
    pub(crate) fn is(&self, program: &Program) -> bool {
        matches!(self, Self::Run(own) if **own == *program)
    }
}

/// A preloaded process that has not been sent `hello` yet.
pub(crate) struct Standby {
    pub(crate) program: Arc<Program>,
    /// `None` if the process failed to start. The regular start will then report the error.
    child: Option<Child>,
}

impl Standby {
    pub(crate) fn start(link: &Arc<Link>, program: Arc<Program>) -> Self {
        Self { child: Child::spawn(link, &program).ok(), program }
    }

    /// Returns the process, if it still runs.
    pub(crate) fn into_child(self) -> Option<Child> {
        self.child.and_then(|mut child| child.is_running().then_some(child))
    }
}

impl std::fmt::Debug for Standby {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Standby({:?})", self.program)
    }
}

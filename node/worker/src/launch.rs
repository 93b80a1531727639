//! Replaces or withholds a worker's program while its handle stays the same.

use std::path::PathBuf;
use std::sync::Arc;

use crate::child::Child;
use crate::process::Link;

/// A program that runs as a worker.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Program {
    /// Program and arguments.
    pub command: Vec<String>,
    /// Added to the environment.
    pub env: Vec<(String, String)>,
    /// Its working directory; `None` for the node's.
    pub dir: Option<PathBuf>,
    /// Tells programs apart that have the same command.
    pub version: String,
}

impl Program {
    /// A command in the node's working directory.
    #[must_use]
    pub fn new(command: Vec<String>) -> Self {
        Self { command, ..Self::default() }
    }
}

/// What a worker's supervisor runs. Without a program, the text tells the operator why.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Launch {
    /// This program.
    Run(Arc<Program>),
    /// Nothing yet. The worker counts as starting, and calls wait.
    Wait(String),
    /// Nothing. The worker counts as down, and calls fail at once.
    Refuse(String),
}

impl Launch {
    pub(crate) fn is(&self, program: &Program) -> bool {
        matches!(self, Self::Run(own) if **own == *program)
    }
}

/// A process that was started ahead of its turn, and waits for `hello`.
pub(crate) struct Standby {
    pub(crate) program: Arc<Program>,
    /// `None` if it did not start. Its turn will show why.
    child: Option<Child>,
}

impl Standby {
    pub(crate) fn start(link: &Arc<Link>, program: Arc<Program>) -> Self {
        Self { child: Child::spawn(link, &program).ok(), program }
    }

    /// The process, if it still runs.
    pub(crate) fn into_child(self) -> Option<Child> {
        self.child.and_then(|mut child| child.is_running().then_some(child))
    }
}

impl std::fmt::Debug for Standby {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Standby({:?})", self.program)
    }
}

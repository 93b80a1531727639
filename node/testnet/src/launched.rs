//! The one launcher of node processes, for testnets, fault trials and tests.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, ChildStdout, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use ganglion_base::pause;
use rustix::process::{Pid, Signal, kill_process};

use crate::process::append_to;

/// Time between two checks of whether a process has exited.
pub(crate) const EXIT_POLL: Duration = Duration::from_millis(2);
/// How long a drop waits for a killed process, which may be stuck on a disk.
const KILL_TIME: Duration = Duration::from_secs(5);

/// Gives a command this home, and none of this process's `GANGLION_*` variables.
pub fn set_home(command: &mut Command, home: &Path) {
    for (name, _) in std::env::vars_os() {
        if name.as_encoded_bytes().starts_with(b"GANGLION_") {
            command.env_remove(name);
        }
    }
    command.env("GANGLION_HOME", home);
}

/// Appends both outputs of a command to a file.
///
/// # Errors
/// If the file cannot be opened.
pub fn log_to<'a>(command: &'a mut Command, log: &Path) -> io::Result<&'a mut Command> {
    let log = append_to(log)?;
    Ok(command.stdout(log.try_clone()?).stderr(log))
}

/// A child process, which is killed when this is dropped.
#[derive(Debug)]
pub struct Launched {
    child: Child,
    status: Option<ExitStatus>,
}

impl Launched {
    /// Starts a `ganglion run` that also ends if this process is killed.
    ///
    /// # Errors
    /// If the process cannot be spawned.
    pub fn node(run: &mut Command) -> io::Result<Self> {
        // Ctrl-C must reach only the parent, which then stops its nodes cleanly.
        Self::spawn(run.arg("--exit-with-stdin").stdin(Stdio::piped()).process_group(0))
    }

    /// Starts a command that does not watch its input, such as `join` or `testnet up`.
    ///
    /// # Errors
    /// If the process cannot be spawned.
    pub fn spawn(command: &mut Command) -> io::Result<Self> {
        Ok(Self { child: command.spawn()?, status: None })
    }

    /// Returns the process id.
    #[must_use]
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Returns whether the exit has been seen, after which the id may be another process's.
    pub(crate) const fn is_reaped(&self) -> bool {
        self.status.is_some()
    }

    /// Takes the standard output, if it is piped.
    pub fn stdout(&mut self) -> Option<ChildStdout> {
        self.child.stdout.take()
    }

    /// Sends a signal, unless the process has exited.
    ///
    /// # Errors
    /// If the system refuses.
    pub fn signal(&self, signal: Signal) -> io::Result<()> {
        if !self.is_reaped() {
            kill_process(Pid::from_child(&self.child), signal)?;
        }
        Ok(())
    }

    /// Asks a [node](Self::node) to shut down cleanly.
    pub fn close_input(&mut self) {
        self.child.stdin = None;
    }

    /// Returns the exit status, if the process has exited.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.status = self.child.try_wait().ok().flatten();
        self.status
    }

    /// Waits for the exit. Returns `None` if the process still runs after `limit`.
    pub fn wait(&mut self, limit: Duration) -> Option<ExitStatus> {
        let began = Instant::now();
        while self.ended().is_none() && began.elapsed() < limit {
            pause(EXIT_POLL);
        }
        self.status
    }

    /// Kills the process, and waits for it.
    ///
    /// # Errors
    /// If the system refuses.
    pub fn kill(&mut self) -> io::Result<ExitStatus> {
        self.child.kill()?;
        Ok(*self.status.insert(self.child.wait()?))
    }
}

impl Drop for Launched {
    fn drop(&mut self) {
        if self.signal(Signal::KILL).is_ok() {
            self.wait(KILL_TIME);
        }
    }
}

//! Starts and stops node processes.
//!
//! Each node runs with `--exit-with-stdin` and reads from a pipe that the testnet owns. Closing the
//! pipe shuts the node down cleanly, and the kernel closes it if the testnet is killed. No node
//! outlives its testnet, and no signal is needed.

use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::path::Path;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, getpriority_process, setpriority_pgrp};
use tokio::process::{Child, Command};

use super::launched::{EXIT_POLL, Launched, log_to, set_home};
use super::layout::Layout;

/// Grace period for a clean shutdown, after which a node is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// Number of nodes from which a testnet starts them gradually, and lowers the miners' priority.
pub(crate) const LARGE_FROM: usize = 64;
/// Gives a process about a third of another's share of a busy core.
const NICENESS: i32 = 5;

/// A running node.
#[derive(Debug)]
pub struct Process {
    node: Launched,
    /// While the node is paused, a shell that resumes it if the testnet is killed.
    waker: Option<Child>,
}

impl Process {
    /// Starts the node `name`, which is honest unless `behaviour` is given. Its output is appended
    /// to its log.
    ///
    /// # Errors
    /// If the process cannot be spawned or its log cannot be opened.
    pub fn start(
        ganglion: &Path,
        layout: &Layout,
        name: &str,
        behaviour: Option<ganglion_subnet::Behaviour>,
    ) -> io::Result<Self> {
        Self::spawn(command(ganglion, layout), layout, name, behaviour)
    }

    /// Like [`Self::start`], for one of many nodes per core. It gets one network thread, since a
    /// second would only add wake-ups, and a lower priority.
    pub(crate) fn start_in_background(
        ganglion: &Path,
        layout: &Layout,
        name: &str,
        behaviour: Option<ganglion_subnet::Behaviour>,
    ) -> io::Result<Self> {
        let mut command = command(ganglion, layout);
        command.env("TOKIO_WORKER_THREADS", "1");
        Self::spawn(command, layout, name, behaviour).inspect(Self::lower_priority)
    }

    fn spawn(
        mut command: Command,
        layout: &Layout,
        name: &str,
        behaviour: Option<ganglion_subnet::Behaviour>,
    ) -> io::Result<Self> {
        command.args(["run", "--data-dir"]).arg(layout.node(name));
        if let Some(behaviour) = behaviour {
            command.args(["--behaviour", &behaviour.to_string()]);
        }
        let node = Launched::node(log_to(command.as_std_mut(), &layout.log(name))?)?;
        Ok(Self { node, waker: None })
    }

    /// Lets other processes go first when the cores are busy. The node's worker inherits that.
    fn lower_priority(&self) {
        let group = self.pid().and_then(|pid| Pid::from_raw(pid.try_into().ok()?));
        if group.is_some() {
            let own = getpriority_process(None).unwrap_or(0);
            // The node works at any priority.
            let _ = setpriority_pgrp(group, own + NICENESS);
        }
    }

    /// Returns the process id while the node runs.
    #[must_use]
    pub fn pid(&self) -> Option<u32> {
        (!self.node.is_reaped()).then(|| self.node.id())
    }

    /// Freezes or resumes the node.
    pub(crate) fn pause(&mut self, is_paused: bool) -> io::Result<()> {
        let pid = self.pid().ok_or(io::ErrorKind::NotFound)?;
        if !is_paused {
            self.node.signal(Signal::CONT)?;
            self.waker = None;
            return Ok(());
        }

        // A frozen node cannot see its pipe close. The kernel resumes an orphan only if its new
        // parent is in another session, which is not so in many containers. One without a shell
        // ends all processes with the testnet anyway.
        let mut waker = Command::new("/bin/sh");
        waker.arg("-c").arg(format!("read -r _; kill -CONT {pid}"));
        waker.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        self.waker = waker.process_group(0).kill_on_drop(true).spawn().ok();
        self.node.signal(Signal::STOP)
    }

    /// Returns the exit status, if the process has exited.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.node.ended()
    }

    /// Requests a clean shutdown, and kills the node after a timeout. Returns `true` if it exited
    /// in time.
    pub async fn stop(mut self) -> bool {
        // This fails only if the process has already exited.
        let _ = self.pause(false);
        self.node.close_input();
        let in_time = tokio::time::timeout(STOP_TIMEOUT, self.exit()).await.is_ok();
        if !in_time {
            self.kill().await;
        }
        in_time
    }

    /// Kills the node immediately, to simulate a crash or power failure.
    pub async fn kill(mut self) {
        // Killing fails only if the process has already exited.
        if self.node.signal(Signal::KILL).is_ok() {
            self.exit().await;
        }
    }

    async fn exit(&mut self) {
        while self.node.ended().is_none() {
            tokio::time::sleep(EXIT_POLL).await;
        }
    }
}

/// Builds a `ganglion` command with the testnet as its home, the setting `testnet`, and no inherited
/// `GANGLION_*` variables.
#[must_use]
pub fn command(ganglion: &Path, layout: &Layout) -> Command {
    let mut command = Command::new(ganglion);
    set_home(command.as_std_mut(), layout.dir());
    command.env("GANGLION_TESTNET", "true");
    command
}

pub(crate) fn append_to(log: &Path) -> io::Result<File> {
    File::options().create(true).append(true).open(log)
}

/// Describes an exit status, such as `exit code 3`.
#[must_use]
pub fn how(status: ExitStatus) -> String {
    use std::os::unix::process::ExitStatusExt as _;
    match (status.code(), status.signal()) {
        (Some(code), _) => format!("exit code {code}"),
        (None, Some(signal)) => format!("signal {signal}"),
        (None, None) => "for an unknown reason".into(),
    }
}

/// Returns a failed `ganglion` command's output from its `error[CODE]` tag on, which drops earlier
/// progress messages. Output without the tag is kept.
pub(crate) fn error_text(stderr: &[u8]) -> String {
    let text = String::from_utf8_lossy(stderr);
    crate::problems::sanitise(text[text.find("error[").unwrap_or(0)..].trim())
}

/// Returns the last lines of a log, oldest first. A missing log has no lines.
#[must_use]
pub fn tail(path: &Path, lines: usize) -> Vec<String> {
    const BYTES: u64 = 1 << 20;
    let read = || -> io::Result<String> {
        let mut file = File::open(path)?;
        let size = file.metadata()?.len();
        file.seek(io::SeekFrom::Start(size.saturating_sub(BYTES)))?;
        let mut bytes = Vec::new();
        file.take(BYTES).read_to_end(&mut bytes)?;
        Ok(String::from_utf8_lossy_owned(bytes))
    };
    let text = read().unwrap_or_default();
    let all: Vec<&str> = text.lines().collect();
    let from = all.len().saturating_sub(lines);
    all.into_iter().skip(from).map(str::to_owned).collect()
}

/// Strips ANSI colour sequences, which Bittensor's SDK writes even to files.
#[must_use]
pub fn uncoloured(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';').strip_prefix('m') {
            Some(rest) => text.push_str(rest),
            None => text.extend(["\x1b[", part]),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use ganglion_base::diagnostics::Code;
    use ganglion_base::exit::Failure;

    use super::*;

    #[test]
    fn error_text_starts_at_the_error_code() {
        let failure = Failure::input(Code::USAGE, "too large").with_hint("Shrink it.");
        let stderr = format!("packing errors.py\n{}", failure.render());
        assert_eq!(error_text(stderr.as_bytes()), "error[usage]: too large   help: Shrink it.");
        assert_eq!(error_text(b"killed\n"), "killed");
    }

    #[test]
    fn only_colours_are_removed() {
        assert_eq!(uncoloured("a \x1b[1;34mINFO\x1b[m \x1b[2Jm"), "a INFO \x1b[2Jm");
    }

    #[test]
    fn tail_returns_the_last_lines() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("log");
        assert!(tail(&path, 5).is_empty());
        std::fs::write(&path, "one\ntwo\nthree\n").unwrap();
        assert_eq!(tail(&path, 2), ["two", "three"]);
        assert_eq!(tail(&path, 9), ["one", "two", "three"]);
    }
}

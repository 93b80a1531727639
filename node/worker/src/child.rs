//! A worker's child process: its environment, pipes and termination.

use std::collections::VecDeque;
use std::ffi::{OsStr, OsString};
use std::io::{self, IoSlice};
use std::process::{ExitStatus, Stdio};
use std::sync::Arc;

use ganglion_base::expect_payload;
use tokio::io::AsyncWriteExt as _;
use tokio::process::{ChildStdin, ChildStdout, Command};
use tokio::time::timeout;

use crate::group::Group;
use crate::launch::Program;
use crate::lines::{LineError, LineReader};
use crate::logs::{LogLimiter, StderrForward};
use crate::process::Link;
use crate::python;

/// `GANGLION_*` variables with one of these words in their name contain or point to secrets.
const SECRET_WORDS: [&str; 4] = ["KEY", "PASSWORD", "RPC", "TOKEN"];
/// The most buffers that Linux and macOS take in one write.
const WRITE_PARTS_MAX: usize = 1_024;

/// A running worker.
pub(crate) struct Child {
    link: Arc<Link>,
    /// Declared before `process`, so that on drop the group is killed before the process is reaped.
    group: Group,
    process: tokio::process::Child,
    stdin: ChildStdin,
    pub(crate) stdout: LineReader<ChildStdout>,
    stderr: StderrForward,
    pub(crate) log_limiter: Arc<LogLimiter>,
    /// Buffered input for the worker's stdin; `written` bytes of the first part have been sent.
    out: VecDeque<Vec<u8>>,
    written: usize,
}

/// An event on a worker's pipes.
pub(crate) enum PipeEvent {
    /// A line was read from stdout; `None` at the end of the stream.
    Read(Result<Option<Vec<u8>>, LineError>),
    /// Some input was written.
    Wrote,
    /// The worker closed its stdin.
    StdinClosed,
}

impl Child {
    pub(crate) fn spawn(link: &Arc<Link>, program: &Program) -> io::Result<Self> {
        let spec = &link.spec;
        let (name, arguments) = program.command.split_first().ok_or_else(|| {
            io::Error::new(io::ErrorKind::InvalidInput, "the worker command is empty")
        })?;
        if let Some(dir) = &spec.dir {
            std::fs::create_dir_all(dir)?;
        }

        let mut command = child_command(name);
        if let Some(dir) = &program.dir {
            command.current_dir(dir);
        }
        command
            .args(arguments)
            .env("GANGLION_WORKER_PROTOCOL", "1")
            .envs(spec.env.iter().chain(&program.env).map(|(name, value)| (name, value)))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let (group, mut process) = Group::spawn(&mut command)?;

        let pipe = || io::Error::other("the child has no pipe");
        let stdin = process.stdin.take().ok_or_else(pipe)?;
        let stdout = process.stdout.take().ok_or_else(pipe)?;
        let stderr = process.stderr.take().ok_or_else(pipe)?;
        let log_limiter = Arc::new(LogLimiter::new(spec.label()));
        Ok(Self {
            link: Arc::clone(link),
            group,
            process,
            stdin,
            stdout: LineReader::new(stdout, spec.payloads.line()),
            stderr: StderrForward::spawn(stderr, Arc::clone(&log_limiter), Arc::clone(link)),
            log_limiter,
            out: VecDeque::new(),
            written: 0,
        })
    }

    /// Queues a line for stdin; [`Self::pump`] writes it.
    pub(crate) fn write(&mut self, line: Vec<u8>) {
        expect_payload(line.len());
        self.out.extend([line, vec![b'\n']]);
    }

    pub(crate) fn is_running(&mut self) -> bool {
        matches!(self.process.try_wait(), Ok(None))
    }

    pub(crate) fn is_writing(&self) -> bool {
        !self.out.is_empty()
    }

    /// Reads a line or writes some input, whichever can be done first. Cancel safe.
    pub(crate) async fn pump(&mut self) -> PipeEvent {
        let parts = self.out.iter().take(WRITE_PARTS_MAX);
        let mut parts: Vec<_> = parts.map(|part| IoSlice::new(part)).collect();
        if let Some(first) = parts.first_mut() {
            first.advance(self.written);
        }
        let written = tokio::select! {
            line = self.stdout.next() => return PipeEvent::Read(line),
            written = self.stdin.write_vectored(&parts), if !parts.is_empty() => written,
        };

        let Ok(bytes @ 1..) = written else { return PipeEvent::StdinClosed };
        self.written += bytes;
        while let Some(sent) = self.out.pop_front_if(|part| part.len() <= self.written) {
            self.written -= sent.len();
        }
        PipeEvent::Wrote
    }

    /// Waits briefly for a process that closed a pipe to exit, and describes how it ended.
    /// `fallback` is used if it keeps running.
    pub(crate) async fn exit_reason(&mut self, fallback: &str) -> String {
        let how = match timeout(self.link.spec.limits.stop, self.process.wait()).await {
            Ok(Ok(status)) => describe_exit(status),
            Ok(Err(_)) | Err(_) => fallback.to_owned(),
        };
        self.stderr.drain().await;
        match &self.link.status().last_line {
            Some(line) => format!("{how}; its last line: {line}"),
            None => how,
        }
    }

    /// Kills the process and its descendants. If `gracefully` is set, first closes stdin and gives it
    /// time to exit.
    pub(crate) async fn end(mut self, gracefully: bool) {
        if gracefully {
            drop(self.stdin);
            let _ = timeout(self.link.spec.limits.stop, self.process.wait()).await;
        }
        self.group.kill().await;
        let _ = self.process.kill().await;
    }
}

fn describe_exit(status: ExitStatus) -> String {
    match status.code() {
        Some(code) => format!("it exited with code {code}"),
        None if std::os::unix::process::ExitStatusExt::signal(&status) == Some(9) => {
            format!("it was killed ({status}), as the system does when memory runs out")
        }
        None => format!("it was killed ({status})"),
    }
}

/// Creates a command with a worker's environment: without the node's secrets, and with
/// [`search_path`].
pub fn child_command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(&program);
    // Built-in workers need no SDK.
    if !std::env::current_exe().is_ok_and(|own| own == program.as_ref()) {
        command.envs(python::python_path().map(|path| ("PYTHONPATH", path)));
    }
    for (name, _) in std::env::vars_os().filter(|(name, _)| is_secret(name)) {
        command.env_remove(name);
    }
    command.envs(search_path().map(|path| ("PATH", path)));
    command
}

/// Returns whether a variable is one of the node's secrets. Other secrets, such as a model hub's
/// token, are passed to the worker.
fn is_secret(name: &OsStr) -> bool {
    let name = name.to_string_lossy();
    let setting = name.strip_prefix("GANGLION_").unwrap_or_default();
    name == "CREDENTIALS_DIRECTORY" || SECRET_WORDS.iter().any(|word| setting.contains(word))
}

/// Returns a `PATH` for workers that starts with the Python environment in which the node was set
/// up or installed. Returns `None` if there is none, or if a virtual environment is already active.
pub fn search_path() -> Option<OsString> {
    let binary = std::env::current_exe().ok()?;
    let own = binary.parent().filter(|bin| bin.with_file_name("pyvenv.cfg").is_file());
    let bin = python::interpreter_dir().or(own)?;
    if std::env::var_os("VIRTUAL_ENV").is_some() {
        return None;
    }
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::join_paths([bin.to_owned()].into_iter().chain(std::env::split_paths(&path))).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_nodes_own_secrets_are_withheld() {
        let secret = |name: &str| is_secret(OsStr::new(name));
        for name in ["ANCHOR_RPC", "ANCHOR_KEY_FILE", "API_TOKEN_FILE", "HOTKEY", "PASSWORD_FILE"] {
            assert!(secret(&format!("GANGLION_{name}")), "{name}");
        }
        assert!(!["HF_TOKEN", "OPENAI_API_KEY", "GANGLION_LOG", "PATH"].into_iter().any(secret));
    }
}

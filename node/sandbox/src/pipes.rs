//! A runner's standard streams, with bounds on what it may print.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use ganglion_base::lock;
use ganglion_base::units::show_bytes;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::error::{Failure, Reason, quote};

/// Maximum bytes that a runner may print besides its answers. Also the most by which one line may
/// exceed its limit.
const LOG_BYTES_MAX: u64 = 16 << 20;
const TAIL_BYTES: usize = 4_096;
const READ_BYTES: usize = 64 * 1024;
/// Longest wait for the rest of standard error once the runner has ended.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);

/// A shared cell for a runner's first failure, set by the watcher or by a pipe reader.
#[derive(Clone, Debug, Default)]
pub(crate) struct FirstFailure(watch::Sender<Option<Failure>>);

impl FirstFailure {
    /// Records `failure` unless one is already recorded, and returns the recorded one.
    pub(crate) fn report(&self, mut failure: Failure) -> Failure {
        self.0.send_modify(|first| failure = first.get_or_insert(failure.clone()).clone());
        failure
    }

    pub(crate) fn get(&self) -> Option<Failure> {
        self.0.borrow().clone()
    }

    pub(crate) async fn wait(&self) -> Failure {
        let mut changes = self.0.subscribe();
        loop {
            if let Some(failure) = self.get() {
                return failure;
            }
            let _ = changes.changed().await;
        }
    }
}

/// Tracks a runner's output other than answers: standard error, and stray lines on standard output.
#[derive(Debug, Default)]
pub(crate) struct RunnerLog {
    bytes: AtomicU64,
    /// The last [`TAIL_BYTES`] of standard error.
    tail: Mutex<Vec<u8>>,
    pub(crate) first_failure: FirstFailure,
}

impl RunnerLog {
    /// Counts `bytes` of output, and returns whether the runner is still within its limit.
    pub(crate) fn add(&self, bytes: usize) -> bool {
        let before = self.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
        let is_allowed = before + bytes as u64 <= LOG_BYTES_MAX;
        if !is_allowed {
            self.first_failure.report(output_limit_failure());
        }
        is_allowed
    }

    pub(crate) fn reset(&self) {
        self.bytes.store(0, Ordering::Relaxed);
    }

    /// Resets the count and discards the stored text, which a later round's report must not quote.
    pub(crate) fn forget(&self) {
        self.reset();
        self.tail().clear();
    }

    fn tail(&self) -> MutexGuard<'_, Vec<u8>> {
        lock(&self.tail)
    }

    /// Returns the last line of standard error, without control characters.
    pub(crate) fn last_line(&self) -> Option<String> {
        let tail = self.tail();
        let line = tail.trim_ascii_end().rsplit(|byte| b"\r\n".contains(byte)).next()?;
        Some(quote(line)).filter(|line| !line.is_empty())
    }

    /// Returns the last lines of standard error, with their indentation but without control
    /// characters.
    pub(crate) fn last_lines(&self) -> Vec<String> {
        let text = String::from_utf8_lossy(self.tail().trim_ascii_end()).replace('\t', "    ");
        text.lines().map(|line| ganglion_base::text::line(line).into_owned()).collect()
    }

    async fn collect(self: Arc<Self>, mut stderr: ChildStderr) {
        let mut buffer = vec![0; READ_BYTES];
        while let Ok(read @ 1..) = stderr.read(&mut buffer).await {
            let mut tail = self.tail();
            tail.extend(&buffer[read.saturating_sub(TAIL_BYTES)..read]);
            let excess = tail.len().saturating_sub(TAIL_BYTES);
            tail.drain(..excess);
            if !self.add(read) {
                return;
            }
        }
    }
}

fn output_limit_failure() -> Failure {
    let limit = show_bytes(LOG_BYTES_MAX);
    Failure::new(Reason::Output, format!("it printed more than {limit} besides its answers"))
}

/// One line of standard output.
#[derive(Debug, Default)]
pub(crate) struct Line {
    /// The line, truncated to the size limit.
    pub(crate) kept: Vec<u8>,
    /// The line's length before truncation.
    pub(crate) bytes: usize,
}

#[derive(Debug)]
pub(crate) struct Pipes {
    stdin: Option<ChildStdin>,
    stdout: BufReader<ChildStdout>,
    stderr: JoinHandle<()>,
    /// Input queued for stdin, of which `written` bytes have been sent.
    input: Vec<u8>,
    written: usize,
    line: Line,
    pub(crate) log: Arc<RunnerLog>,
}

impl Pipes {
    pub(crate) fn take(child: &mut Child) -> Option<Self> {
        let stdin = child.stdin.take()?;
        let stdout = child.stdout.take()?;
        let stderr = child.stderr.take()?;
        // Lets a runner under another user open /dev/stderr and the like.
        #[cfg(target_os = "linux")]
        for pipe in [std::os::fd::AsFd::as_fd(&stdout), std::os::fd::AsFd::as_fd(&stderr)] {
            let _ = rustix::fs::fchmod(pipe, rustix::fs::Mode::from_raw_mode(0o622));
        }
        let log = Arc::new(RunnerLog::default());
        Some(Self {
            stdin: Some(stdin),
            stdout: BufReader::with_capacity(READ_BYTES, stdout),
            stderr: tokio::spawn(Arc::clone(&log).collect(stderr)),
            input: Vec::new(),
            written: 0,
            line: Line::default(),
            log,
        })
    }

    /// Queues a line, which is written during [`Self::next_line`].
    pub(crate) fn send(&mut self, line: Vec<u8>) {
        if self.input.is_empty() {
            self.input = line;
        } else {
            self.input.extend(line);
        }
        self.input.push(b'\n');
    }

    /// Returns whether all queued input has been written.
    pub(crate) fn is_flushed(&self) -> bool {
        self.input.is_empty()
    }

    /// Reads the next line while writing queued input. Returns `None` at the end of the output, or
    /// if the runner prints too much. Cancel safe.
    pub(crate) async fn next_line(&mut self, bytes_max: usize) -> Option<Line> {
        loop {
            // Yield regularly, because buffered lines would otherwise starve timers and other
            // tasks.
            tokio::task::coop::consume_budget().await;
            let stdin = self.stdin.as_mut()?;
            let read = tokio::select! {
                biased;
                written = stdin.write(&self.input[self.written..]), if !self.input.is_empty() => {
                    // Discard the input on a write error. The call then ends with EOF or a timeout.
                    self.written = written.map_or(self.input.len(), |bytes| self.written + bytes);
                    if self.written == self.input.len() {
                        (self.input, self.written) = (Vec::new(), 0);
                    }
                    continue;
                }
                read = self.stdout.fill_buf() => read.ok().filter(|read| !read.is_empty())?,
            };
            let end = read.iter().position(|byte| *byte == b'\n');
            let length = end.unwrap_or(read.len());
            let remaining = bytes_max.saturating_sub(self.line.kept.len());
            self.line.kept.extend(&read[..length.min(remaining)]);
            self.line.bytes += length;
            self.stdout.consume(length + usize::from(end.is_some()));
            if self.line.bytes.saturating_sub(bytes_max) as u64 > LOG_BYTES_MAX {
                self.log.first_failure.report(output_limit_failure());
                return None;
            }
            if end.is_some() {
                return Some(std::mem::take(&mut self.line));
            }
        }
    }

    pub(crate) fn close_stdin(&mut self) {
        self.stdin = None;
    }

    /// Waits for the end of standard error.
    pub(crate) async fn drain(&mut self) {
        if !self.stderr.is_finished() {
            let _ = tokio::time::timeout(DRAIN_TIMEOUT, &mut self.stderr).await;
        }
    }
}

impl Drop for Pipes {
    fn drop(&mut self) {
        self.stderr.abort();
    }
}

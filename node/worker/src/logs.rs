//! Forwards a worker's stderr and `log` notifications to the node's log at a bounded rate.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use ganglion_base::bucket::Bucket;
use ganglion_base::lock;
use tokio::process::ChildStderr;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::lines::{LineError, LineReader, printable};
use crate::process::Link;

/// Maximum number of log lines in a burst.
const BURST: u32 = 20;
/// After a burst, one more line is allowed per this interval.
const REFILL: Duration = Duration::from_millis(100);
/// A progress bar, which redraws its line, is logged at most this often.
const PROGRESS_PAUSE: Duration = Duration::from_secs(5);
/// Log lines are truncated to this many characters.
const LINE_CHARS_MAX: usize = 400;
/// Maximum length of a buffered stderr line.
const STDERR_LINE_BYTES_MAX: usize = 8 * 1024;

/// Rate-limits one child process's log output with a token bucket.
#[derive(Debug)]
pub(crate) struct LogLimiter {
    worker: String,
    bucket: Mutex<Bucket>,
}

impl LogLimiter {
    pub(crate) fn new(worker: &str) -> Self {
        let bucket = Bucket::new(BURST, REFILL, Instant::now());
        Self { worker: worker.to_owned(), bucket: Mutex::new(bucket) }
    }

    /// Logs one line at a level named as in `tracing`; unknown levels are `info`.
    pub(crate) fn log(&self, level: &str, message: &str) {
        let withheld = {
            let mut bucket = lock(&self.bucket);
            if !bucket.admit(Instant::now()) {
                return;
            }
            bucket.take_withheld()
        };
        let worker = self.worker.as_str();
        if withheld > 0 {
            tracing::warn!(target: "ganglion::worker::noise", worker, withheld, "worker output exceeded the log rate limit");
        }
        match level {
            "error" => tracing::error!(target: "ganglion::worker::noise", worker, "{message}"),
            "warn" | "warning" => {
                tracing::warn!(target: "ganglion::worker::noise", worker, "{message}")
            }
            "debug" | "trace" => {
                tracing::debug!(target: "ganglion::worker::noise", worker, "{message}")
            }
            _ => tracing::info!(target: "ganglion::worker::noise", worker, "{message}"),
        }
    }
}

/// Forwards stderr to the log until it ends, and remembers the last line. Stops on drop.
#[derive(Debug)]
pub(crate) struct StderrForward {
    task: JoinHandle<()>,
}

impl StderrForward {
    pub(crate) fn spawn(
        stderr: ChildStderr,
        log_limiter: Arc<LogLimiter>,
        link: Arc<Link>,
    ) -> Self {
        let task = tokio::spawn(async move {
            let mut lines = LineReader::of_terminal(stderr, STDERR_LINE_BYTES_MAX);
            let mut progress_logged: Option<Instant> = None;
            loop {
                let line = match lines.next().await {
                    Ok(Some(line)) => line,
                    Err(LineError::TooLong(overflow)) => overflow.head,
                    Ok(None) | Err(LineError::Io(_)) => return,
                };
                let text = printable(&line, LINE_CHARS_MAX);
                if text.is_empty() {
                    continue;
                }
                if !line.ends_with(b"\r") {
                    log_limiter.log("info", &text);
                } else if progress_logged.is_none_or(|at| at.elapsed() >= PROGRESS_PAUSE) {
                    progress_logged = Some(Instant::now());
                    log_limiter.log("info", &text);
                }
                link.status().last_line = Some(text);
            }
        });
        Self { task }
    }

    /// Waits a moment for stderr to end. Another process may hold the pipe open for longer.
    pub(crate) async fn drain(&mut self) {
        let _ = timeout(Duration::from_millis(300), &mut self.task).await;
    }
}

impl Drop for StderrForward {
    fn drop(&mut self) {
        self.task.abort();
    }
}

//! One line of progress on standard error.

use std::io::{IsTerminal as _, Write as _};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use crate::cli::output;

/// Minimum interval between progress lines when they cannot be redrawn in place.
const LOG_EVERY: Duration = Duration::from_secs(10);

static SHARES_STDERR_WITH_LOG: AtomicBool = AtomicBool::new(false);

/// Disables redrawing in place, because this process now also logs to standard error.
pub(crate) fn share_with_log() {
    SHARES_STDERR_WITH_LOG.store(true, Ordering::Relaxed);
}

/// A progress line that is redrawn in place on a terminal, and logged periodically otherwise.
pub(crate) struct ProgressLine {
    terminal: bool,
    logged: Option<(Instant, String)>,
    shown: bool,
}

impl ProgressLine {
    pub(crate) fn new() -> Self {
        let terminal =
            std::io::stderr().is_terminal() && !SHARES_STDERR_WITH_LOG.load(Ordering::Relaxed);
        Self { terminal, logged: None, shown: false }
    }

    pub(crate) fn show(&mut self, text: &str) {
        if self.terminal {
            // A line that wraps cannot be redrawn.
            let size = terminal_size::terminal_size_of(std::io::stderr());
            let width =
                size.map_or(usize::MAX, |(width, _)| usize::from(width.0).saturating_sub(1));
            let line: String = ganglion_base::text::line(text).chars().take(width).collect();
            // Progress output is best effort.
            let _ = write!(std::io::stderr(), "\r\x1b[K{line}");
            self.shown = true;
        } else if self.should_log(text) {
            output::note(&ganglion_base::text::line(text));
            self.logged = Some((Instant::now(), text.to_owned()));
        }
    }

    fn should_log(&self, text: &str) -> bool {
        let is_due = |(at, last): &(Instant, String)| at.elapsed() >= LOG_EVERY && last != text;
        self.logged.as_ref().is_none_or(is_due)
    }

    /// Erases the line, so that other output can follow.
    pub(crate) fn clear(&mut self) {
        if self.shown {
            let _ = write!(std::io::stderr(), "\r\x1b[K");
            self.shown = false;
        }
    }

    /// Ends the line with a newline, leaving it on screen.
    pub(crate) fn end(&mut self) {
        if self.shown {
            let _ = writeln!(std::io::stderr());
            self.shown = false;
        }
    }
}

impl ganglion_project::Progress for ProgressLine {
    fn show(&mut self, text: &str) {
        Self::show(self, text);
    }

    fn note(&mut self, text: &str) {
        self.clear();
        output::note(text);
    }
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        self.clear();
    }
}

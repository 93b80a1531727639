//! One line of progress on standard error.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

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
    /// The line on the terminal. Dropping it erases the line.
    bar: Option<ProgressBar>,
}

impl ProgressLine {
    pub(crate) fn new() -> Self {
        let terminal = !ProgressDrawTarget::stderr().is_hidden()
            && !SHARES_STDERR_WITH_LOG.load(Ordering::Relaxed);
        Self { terminal, logged: None, bar: None }
    }

    pub(crate) fn show(&mut self, text: &str) {
        let line = ganglion_base::text::line(text);
        if self.terminal {
            let style = || ProgressStyle::with_template("{wide_msg}").expect("a valid template");
            let bar = self.bar.get_or_insert_with(|| ProgressBar::no_length().with_style(style()));
            bar.set_message(line.into_owned());
        } else if self.should_log(text) {
            output::note(&line);
            self.logged = Some((Instant::now(), text.to_owned()));
        }
    }

    fn should_log(&self, text: &str) -> bool {
        let is_due = |(at, last): &(Instant, String)| at.elapsed() >= LOG_EVERY && last != text;
        self.logged.as_ref().is_none_or(is_due)
    }

    /// Erases the line, so that other output can follow.
    pub(crate) fn clear(&mut self) {
        self.bar = None;
    }

    /// Ends the line with a newline, leaving it on screen.
    pub(crate) fn end(&mut self) {
        if let Some(bar) = self.bar.take() {
            bar.abandon();
            output::note("");
        }
    }
}

impl ganglion_package::Progress for ProgressLine {
    fn show(&mut self, text: &str) {
        Self::show(self, text);
    }

    fn note(&mut self, text: &str) {
        self.clear();
        output::note(text);
    }
}

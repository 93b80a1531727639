//! A progress line for long work on a node's files.

use std::time::{Duration, Instant};

use super::progress::ProgressLine;

/// A progress line with the rate and the remaining time, updated at most every 200 ms.
pub(in crate::cli) struct Meter {
    line: ProgressLine,
    began: Instant,
    shown: Option<Instant>,
}

impl Meter {
    pub(in crate::cli) fn new() -> Self {
        Self { line: ProgressLine::new(), began: Instant::now(), shown: None }
    }

    pub(in crate::cli) fn show(&mut self, label: &str, done: u64, total: u64) {
        if self.shown.is_some_and(|at| at.elapsed() < Duration::from_millis(200)) && done < total {
            return;
        }
        self.shown = Some(Instant::now());
        let seconds = self.began.elapsed().as_secs_f64().max(0.001);
        #[expect(clippy::cast_precision_loss, reason = "only displayed")]
        let rate = done as f64 / seconds;
        let left = total.saturating_sub(done);
        #[expect(clippy::cast_precision_loss, reason = "only displayed")]
        let seconds_left = if rate > 0.0 { left as f64 / rate } else { 0.0 };
        self.line
            .show(&format!("{label}: {done} of {total}, {rate:.0}/s, {seconds_left:.0} s left"));
    }

    /// Resets the rate measurement for a new phase of work.
    pub(in crate::cli) fn restart(&mut self) {
        self.began = Instant::now();
        self.shown = None;
    }

    pub(in crate::cli) fn end(mut self) {
        self.line.clear();
    }
}

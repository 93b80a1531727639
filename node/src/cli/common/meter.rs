//! A progress line for long work on a node's files.

use std::time::Instant;

use ganglion_admin::progress::Progress;

use super::progress::ProgressLine;
use crate::cli::output;

/// A progress line with the rate and the remaining time.
pub(crate) struct Meter {
    line: ProgressLine,
    began: Instant,
}

impl Meter {
    pub(in crate::cli) fn new() -> Self {
        Self { line: ProgressLine::new(), began: Instant::now() }
    }

    pub(in crate::cli) fn show(&mut self, label: &str, done: u64, total: u64) {
        let seconds = self.began.elapsed().as_secs_f64().max(0.001);
        #[expect(clippy::cast_precision_loss, reason = "only displayed")]
        let rate = done as f64 / seconds;
        self.line.show(&progress_text(label, done, total, rate));
    }

    /// Resets the rate measurement for a new phase of work.
    pub(in crate::cli) fn restart(&mut self) {
        self.began = Instant::now();
    }

    pub(in crate::cli) fn end(mut self) {
        self.line.clear();
    }
}

impl Progress for Meter {
    fn count(&mut self, label: &str, done: u64, total: u64) {
        if done == 0 {
            self.restart();
        }
        self.show(label, done, total);
    }

    fn finish(&mut self) {
        self.line.clear();
    }

    fn note(&mut self, text: &str) {
        self.line.clear();
        output::note(text);
    }
}

fn progress_text(label: &str, done: u64, total: u64, rate: f64) -> String {
    // There is no rate to estimate from yet.
    if done == 0 {
        return format!("{label}: 0 of {total}");
    }
    #[expect(clippy::cast_precision_loss, reason = "only displayed")]
    let seconds_left = total.saturating_sub(done) as f64 / rate;
    format!("{label}: {done} of {total}, {rate:.0}/s, {seconds_left:.0} s left")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn estimates_the_time_only_once_work_is_done() {
        assert_eq!(progress_text("epochs", 0, 36, 0.0), "epochs: 0 of 36");
        assert_eq!(progress_text("epochs", 6, 36, 3.0), "epochs: 6 of 36, 3/s, 10 s left");
    }
}

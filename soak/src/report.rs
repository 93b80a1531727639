//! The report of a trial, as text, Markdown or JSON.

use std::fmt;
use std::process::Command;
use std::time::Duration;

use serde::Serialize;

use crate::cluster::Cluster;
use crate::history::History;

/// A trial's report. Its JSON schema is `ganglion/soak/1`.
#[derive(Debug, Serialize)]
pub(crate) struct Report {
    schema: &'static str,
    title: String,
    /// The command line that ran the trial.
    command: String,
    /// The source commit, with `+` if the work tree had changes.
    commit: String,
    /// The processor count, the one-minute load average before and after, and the duration.
    machine: String,
    /// The name and value of each measurement, in order.
    figures: Vec<(String, String)>,
    /// Descriptions of the failed checks.
    failures: Vec<String>,
}

impl Report {
    pub(crate) fn new(title: &str) -> Self {
        Self {
            schema: "ganglion/soak/1",
            title: title.into(),
            command: command(),
            commit: commit(),
            machine: String::new(),
            figures: Vec::new(),
            failures: Vec::new(),
        }
    }

    pub(crate) fn figure(&mut self, name: &str, value: impl ToString) {
        self.figures.push((name.into(), value.to_string()));
    }

    pub(crate) fn failure(&mut self, sentence: impl Into<String>) {
        self.failures.push(sentence.into());
    }

    /// Records the failure `otherwise` unless the condition is true.
    pub(crate) fn require(&mut self, condition: bool, otherwise: impl FnOnce() -> String) {
        if !condition {
            self.failure(otherwise());
        }
    }

    pub(crate) const fn passed(&self) -> bool {
        self.failures.is_empty()
    }

    /// Completes the report: adds the history's inconsistencies as failures, and keeps the nodes'
    /// directories if anything failed.
    pub(crate) fn end(mut self, history: Option<History>, cluster: &mut Cluster) -> Self {
        if let Some(history) = history {
            self.require(history.newest() > 0, || "no certified epoch was observed".into());
            self.figure("unanswered polls of running nodes", history.unanswered);
            let contradictions = history.contradictions;
            self.figure("certified epochs lost or changed, contradictions", contradictions.len());
            self.failures.extend(contradictions);
        }
        if !self.passed() {
            cluster.keep();
        }
        self
    }

    /// Describes the machine, given the load average `before` the trial and the time that it
    /// `took`.
    pub(crate) fn machine(&mut self, before: &str, took: Duration) {
        let cores = std::thread::available_parallelism().map_or(0, std::num::NonZero::get);
        let after = load();
        let seconds = took.as_secs();
        self.machine = format!(
            "{cores} processors, load average {before} before and {after} after, {seconds} s"
        );
    }

    /// Renders the report as a Markdown page.
    pub(crate) fn markdown(&self) -> String {
        let mut text = format!("# {}\n\n```text\n{}\n```\n", self.title, self.command);
        text += &format!("At commit {}; {}.\n\n| | |\n|---|---|\n", self.commit, self.machine);
        for (name, value) in &self.figures {
            text += &format!("| {name} | {} |\n", value.replace('|', "\\|"));
        }
        let end = if self.passed() { "All checks passed.\n" } else { "Failed checks:\n\n" };
        text += &format!("\n{end}");
        for failure in &self.failures {
            text += &format!("* {failure}\n");
        }
        text
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.title)?;
        let width = self.figures.iter().map(|(name, _)| name.chars().count()).max().unwrap_or(0);
        for (name, value) in &self.figures {
            writeln!(f, "  {name:width$}  {value}")?;
        }
        writeln!(f, "  {:width$}  {}", "machine", self.machine)?;
        for failure in &self.failures {
            writeln!(f, "FAILED  {failure}")?;
        }
        write!(f, "{}", if self.passed() { "passed" } else { "failed" })
    }
}

/// Returns the command line as it would be typed in the repository's root.
fn command() -> String {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let profile = if cfg!(debug_assertions) { "debug" } else { "release" };
    format!("target/{profile}/ganglion-soak {}", arguments.join(" "))
}

fn commit() -> String {
    let git = |arguments: &[&str]| {
        let output = Command::new("git").args(arguments).output().ok()?;
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
    };
    let status = git(&["status", "--porcelain", "--", ":/"]);
    let changed = status.is_some_and(|list| !list.is_empty());
    let commit = git(&["rev-parse", "--short=12", "HEAD"]).unwrap_or_else(|| "unknown".into());
    format!("{commit}{}", if changed { "+" } else { "" })
}

/// Returns the one-minute load average.
pub(crate) fn load() -> String {
    let text = std::fs::read_to_string("/proc/loadavg").unwrap_or_default();
    text.split(' ').next().unwrap_or("unknown").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn report_shows_failures_in_text_and_markdown() {
        let mut report = Report::new("Trial");
        report.figure("rounds", 3);
        report.require(true, || "nothing".into());
        assert!(report.passed());
        assert!(report.to_string().ends_with("\npassed"));
        report.require(1 > 2, || "1 is not above 2".into());
        assert!(!report.passed());
        assert!(
            report.markdown().contains("| rounds | 3 |")
                && report.markdown().contains("* 1 is not above 2")
        );
        assert!(report.to_string().contains("FAILED  1 is not above 2"));
    }
}

//! The files of `--junit` and `--html`.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use ganglion_base::OutputFile;
use ganglion_base::files::{Access, FileError};

use super::{Case, html, junit};
use crate::report::Report;

/// How far into a file its mark as a report can be.
const MARK_BYTES_MAX: u64 = 64 << 10;

/// The format of a report file.
#[derive(Clone, Copy, Debug)]
pub enum Format {
    /// Test results for CI.
    Junit,
    /// A page with charts.
    Html,
}

/// Returns whether a report may replace the file at `path`: it is empty, or a report itself.
fn is_replaceable(path: &Path) -> io::Result<bool> {
    let mut start = Vec::new();
    File::open(path)?.take(MARK_BYTES_MAX).read_to_end(&mut start)?;
    let start = String::from_utf8_lossy(&start);
    let is_page = start.starts_with("<!doctype html>") && start.contains(html::MARK);
    Ok(start.is_empty() || is_page || start.starts_with(junit::START))
}

/// A report that is written when the run ends.
#[derive(Debug)]
pub struct ReportFile {
    format: Format,
    path: PathBuf,
    /// A pipe or device stays open, because closing it would end its reader.
    stream: Option<OutputFile>,
}

impl ReportFile {
    /// Checks that `path` can be written. Replaces an earlier report with a failure, which stays if
    /// this process is killed.
    ///
    /// # Errors
    /// If it cannot, or is a file that no testnet wrote.
    pub fn open(format: Format, path: &Path) -> Result<Self, FileError> {
        // A regular file is opened again later: it may be in the directory that the run replaces.
        let output = OutputFile::create(path, Access::Shared, true)?;
        let stream = output.replaces().is_none().then_some(output);

        // A new file would make the testnet's empty directory look like someone else's.
        if stream.is_none() && path.exists() {
            let io = |source| FileError::Io { verb: "read", path: path.into(), source };
            if !is_replaceable(path).map_err(io)? {
                return Err(FileError::Exists { path: path.into() });
            }
            let earlier = Self { format, path: path.into(), stream: None };
            earlier.write("testnet", Err("the run did not finish"))?;
        }
        Ok(Self { format, path: path.into(), stream })
    }

    /// Writes a run's summary, or the error that prevented one, so that no earlier result stays.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write(self, title: &str, run: Result<&Report, &str>) -> Result<(), FileError> {
        let text = match (self.format, run) {
            (Format::Junit, Ok(run)) => junit::render(title, &run.cases, run.seconds, &run.text()),
            (Format::Junit, Err(error)) => {
                junit::render(title, &[Case::new("checks", "start", [error.into()])], 0.0, "")
            }
            (Format::Html, Ok(run)) => html::render(title, run),
            (Format::Html, Err(error)) => html::page(title, &[error.into()], ""),
        };

        let open = || OutputFile::create(&self.path, Access::Shared, true);
        self.stream.map_or_else(open, Ok)?.write(text.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::measure::work::tests::{Fixture, round};
    use crate::report::Report;

    fn summary(run: &Fixture, failures: Vec<String>) -> Report {
        let (work, last) = (run.work(), run.seen.newest());
        let cases =
            vec![Case::new("checks", "a", None), Case::new("events", "b", failures.clone())];
        let report = Report::of(&run.seen, last, failures, Vec::new());
        report.with_work(&work, &[], 1..=last, work.count_rounds(1..=last), cases)
    }

    fn written(format: Format, run: Result<&Report, &str>) -> String {
        let dir = tempfile::tempdir().unwrap();
        assert!(ReportFile::open(format, dir.path()).is_err());
        let path = dir.path().join("report");
        ReportFile::open(format, &path).unwrap().write("<b>.toml", run).unwrap();
        std::fs::read_to_string(path).unwrap()
    }

    #[test]
    fn an_earlier_report_fails_as_soon_as_the_next_run_begins() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("report");
        for (format, verdict) in [(Format::Junit, "failures=\"1\""), (Format::Html, ">failed<")] {
            let passed = summary(&Fixture::new(), Vec::new());
            std::fs::write(&path, written(format, Ok(&passed))).unwrap();
            let _running = ReportFile::open(format, &path).unwrap();
            let left = std::fs::read_to_string(&path).unwrap();
            assert!(left.contains(verdict) && left.contains("did not finish"), "{left}");
        }
    }

    #[test]
    fn a_file_that_is_no_report_is_not_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("report");
        for text in ["[testnet]\n", "<!doctype html>\n<p>Mine", "<?xml version=\"1.0\"?><a/>"] {
            std::fs::write(&path, text).unwrap();
            for format in [Format::Junit, Format::Html] {
                assert!(matches!(ReportFile::open(format, &path), Err(FileError::Exists { .. })));
            }
            assert_eq!(std::fs::read_to_string(&path).unwrap(), text);
        }
    }

    #[test]
    fn the_page_counts_excused_rounds() {
        let mut run = Fixture::with_dead_scorer();
        run.event("isolate", "v1", 4, None);
        let page = written(Format::Html, Ok(&summary(&run, Vec::new())));
        assert!(page.contains("3 of 3, 7 more excused"));
    }

    #[test]
    fn every_format_says_that_most_rounds_were_not_scored() {
        let summary = summary(&Fixture::with_dead_scorer(), Vec::new());
        let warning = "Warning: most rounds were not scored: validators scored 3 of 10.";

        assert_eq!(summary.text().lines().last(), Some(warning));
        assert_eq!(serde_json::to_value(&summary).unwrap()["rounds"]["mostly_unscored"], true);
        assert!(written(Format::Junit, Ok(&summary)).contains(warning));
        assert!(written(Format::Html, Ok(&summary)).contains(warning));
    }

    #[test]
    fn a_full_subnet_names_only_a_few_lines() {
        let mut run = Fixture::new();
        for number in 3..=251 {
            let mut node = run.seen.nodes[1].clone();
            node.record.name = format!("m{number}");
            node.record.hotkey = format!("5m{number}");
            run.seen.nodes.push(node);
        }
        for epoch in 1..=10 {
            let score = |miner: u32| f64::from(miner % 5 * 20 + miner * miner * epoch % 17) / 100.0;
            let miners: Vec<_> = (1..=251).map(|miner| (8, score(miner))).collect();
            run.report("v1", round(epoch.into(), &miners));
        }
        run.event("latency", "m200", 3, Some(6));

        let page = written(Format::Html, Ok(&summary(&run, Vec::new())));
        assert!(page.contains("</i>m200<") && page.contains("</i>243 more"));
        assert!(page.contains("<title>m199<") && !page.contains("</i>m199<"));
    }

    #[test]
    fn failures_are_reported_and_stay_text() {
        let text = "<b>\"&\0\u{ffff}";
        let mut run = Fixture::with_dead_scorer();
        run.event("pause", text, 2, None);
        let summary = summary(&run, vec![text.into()]);

        for (format, verdict) in [(Format::Junit, "failures=\"1\""), (Format::Html, ">failed<")] {
            for file in [written(format, Ok(&summary)), written(format, Err(text))] {
                assert!(file.contains(verdict) && file.contains("&lt;b&gt;&quot;&amp;"), "{file}");
                assert!(!file.contains("<b>") && !file.contains(['\0', '\u{ffff}']), "{file}");
            }
        }
        assert_eq!(written(Format::Html, Ok(&summary)).matches("class=\"event\"").count(), 3);
    }
}

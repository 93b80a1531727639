//! `--junit` and `--html` of `ganglion testnet up`.

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_testnet::report::{Format, Report, ReportFile};

#[derive(Debug, Args)]
pub(super) struct ReportArgs {
    #[arg(
        long,
        value_name = "FILE",
        help = "Write the verdict as JUnit XML, also if the run fails"
    )]
    junit: Option<PathBuf>,
    /// Write the report as one page, with charts of scores and pay
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
}

impl ReportArgs {
    pub(super) const fn is_wanted(&self) -> bool {
        self.junit.is_some() || self.html.is_some()
    }

    /// Checks that the reports can be written, and replace neither each other nor the testnet file.
    pub(super) fn open(&self, input: Option<&Path>) -> Result<Vec<ReportFile>, Failure> {
        let locate = |path: &Path| path.canonicalize().or_else(|_| std::path::absolute(path)).ok();
        let mut taken = Vec::from_iter(input.map(locate));

        let mut files = Vec::new();
        for (format, path) in [(Format::Junit, &self.junit), (Format::Html, &self.html)] {
            let Some(path) = path else { continue };
            if taken.contains(&locate(path)) {
                let message =
                    format!("cannot write a report to {}: it is named twice", path.display());
                let hint = "Give each report a file of its own.";
                return Err(Failure::input(Code::USAGE, message).with_hint(hint));
            }
            taken.push(locate(path));
            files.push(ReportFile::open(format, path).map_err(|error| match error {
                FileError::Exists { .. } => {
                    Failure::from(error).with_hint(
                        "A report replaces only an earlier report. Give it another name.",
                    )
                }
                error => error.into(),
            })?);
        }
        Ok(files)
    }
}

/// Writes every report, even if one of them fails.
pub(super) fn write(
    files: Vec<ReportFile>,
    input: Option<&Path>,
    run: &Result<Report, Failure>,
) -> Result<(), Failure> {
    let title = input.map_or_else(|| "default testnet".into(), Path::to_string_lossy);
    let error = run.as_ref().err().map_or_default(Failure::render);
    let run = run.as_ref().map_err(|_| error.trim_end());

    let mut written = Ok(());
    for file in files {
        written = written.and(file.write(&title, run));
    }
    Ok(written?)
}

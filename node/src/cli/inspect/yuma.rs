//! `ganglion yuma`: runs the epoch function on test vector files.

use std::io::{self, BufWriter, Write as _};
use std::path::PathBuf;

use clap::{Args, Subcommand};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use serde::Serialize;

use crate::cli::{Global, output};
use crate::yuma::{self, Report, VectorError};

/// Run or check Yuma test vectors.
#[derive(Debug, Subcommand)]
pub(crate) enum YumaCommand {
    /// Print each case's results: one JSON line with its id and the result of every step
    #[command(after_help = "\
Each step begins with the bonds and permits produced by the previous step.

Examples:
  ganglion yuma run consensus/vectors/small.jsonl.gz > results.jsonl
  gzip -dc cases.jsonl.gz | ganglion yuma run -")]
    Run(Files),
    /// Compare every step with its expected result; exit 1 on the first difference
    #[command(after_help = "\
Prints the number of matching fields and the first difference, if any.

Examples:
  ganglion yuma check consensus/vectors/*.jsonl.gz")]
    Check(Files),
}

/// The vector files to read.
#[derive(Debug, Args)]
pub(crate) struct Files {
    /// Vector files, one case per line, plain or gzip; `-` is standard input
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
}

pub(crate) fn run(global: &Global, command: YumaCommand) -> Result<(), Failure> {
    match command {
        YumaCommand::Run(Files { files }) => print_results(&files),
        YumaCommand::Check(Files { files }) => print_report(global, &yuma::check(&files)?),
    }
}

fn print_results(files: &[PathBuf]) -> Result<(), Failure> {
    let mut out = BufWriter::with_capacity(1 << 16, io::stdout().lock());
    let done = yuma::run(files, &mut out);
    // Flush even after an error, to keep the results of the earlier cases.
    let done = done.and(out.flush().map_err(VectorError::Write));
    match done {
        Err(error) if !error.is_closed_pipe() => Err(error.into()),
        _ => Ok(()),
    }
}

#[derive(Serialize)]
struct Checked<'a> {
    cases: u64,
    epochs: u64,
    fields_equal: u64,
    cases_differing: u64,
    first_difference: Option<Difference<'a>>,
}

#[derive(Serialize)]
struct Difference<'a> {
    file: &'a str,
    line: u64,
    case: &'a str,
    step: usize,
    mismatch: &'a str,
}

fn print_report(global: &Global, report: &Report) -> Result<(), Failure> {
    let first = report.first_difference.as_ref();
    if global.json {
        let report = Checked {
            cases: report.cases,
            epochs: report.epochs,
            fields_equal: report.fields_equal,
            cases_differing: report.cases_differing,
            first_difference: first.map(|first| Difference {
                file: &first.place.file,
                line: first.place.line,
                case: &first.case,
                step: first.step,
                mismatch: &first.mismatch,
            }),
        };
        output::print_json(&output::tagged("ganglion/yuma-check/1", report))?;
    } else {
        output::print(&format!("{report}\n"))?;
    }
    first.map_or(Ok(()), |first| Err(Failure::check(Code::VECTORS_DIFFER, first.to_string())))
}

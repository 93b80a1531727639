//! Errors in test vector files, with their locations and hints.

use std::fmt;
use std::io;

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_consensus::yuma::YumaError;
use thiserror::Error;

/// A line of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Location {
    /// Name of the file as given.
    pub file: String,
    /// Line, counted from one.
    pub line: u64,
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file, self.line)
    }
}

/// An error in running or checking a vector file.
#[derive(Debug, Error)]
pub(crate) enum VectorError {
    /// The file cannot be opened.
    #[error("cannot open {file}: {source}")]
    Open {
        /// Name of the file.
        file: String,
        /// The underlying IO error.
        source: io::Error,
    },
    /// The file is truncated or corrupt.
    #[error("{place}: read failed: {source}")]
    Read {
        /// The line being read.
        place: Location,
        /// The underlying IO or decompression error.
        source: io::Error,
    },
    /// A line exceeds the length limit.
    #[error("{place}: the line is longer than {limit} bytes")]
    LineTooLong {
        /// The line.
        place: Location,
        /// The limit, in bytes.
        limit: u64,
    },
    /// A line does not parse as a case.
    #[error("{place}{}: {}{message}", column_of(*.column), case_of(.case.as_ref(), .path))]
    Malformed {
        /// The line.
        place: Location,
        /// Byte of the line, counted from one; zero if unknown.
        column: usize,
        /// Id of the case, if the line has one that can be read.
        case: Option<String>,
        /// JSON path of the error, such as `input.weights[3][0]`; empty at the top level.
        path: String,
        /// The parser's error message.
        message: String,
    },
    /// A step breaks a rule of the format.
    #[error("{place}: case {case}, step {step}: {rule}")]
    Step {
        /// The line of the case.
        place: Location,
        /// The id of the case.
        case: String,
        /// The step, counted from zero.
        step: usize,
        /// The violated rule.
        rule: Rule,
    },
    /// The epoch function rejects a step's input.
    #[error("{place}: case {case}, step {step}: {source}")]
    Epoch {
        /// The line of the case.
        place: Location,
        /// The id of the case.
        case: String,
        /// The step, counted from zero.
        step: usize,
        /// The epoch function's error.
        source: YumaError,
    },
    /// The file has no cases.
    #[error("{file} contains no cases")]
    NoCase {
        /// Name of the file.
        file: String,
    },
    /// The result cannot be written.
    #[error("cannot write the result: {0}")]
    Write(#[source] io::Error),
}

fn column_of(column: usize) -> String {
    if column == 0 { String::new() } else { format!(":{column}") }
}

fn case_of(case: Option<&String>, path: &str) -> String {
    let case = case.map_or_default(|case| format!("case {case}: "));
    if path.is_empty() { case } else { format!("{case}`{path}`: ") }
}

/// A rule of the vector format that a step breaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub(crate) enum Rule {
    /// A step sets both a whole matrix and individual rows of it.
    #[error("`set` has both `{0}` and `{0}_rows`")]
    Both(&'static str),
    /// A row for a uid that does not exist.
    #[error("`set.{field}_rows` names uid {uid}, but there are {rows} rows")]
    NoSuchRow {
        /// `weights` or `bonds`.
        field: &'static str,
        /// The out-of-range uid.
        uid: u16,
        /// Number of rows in the matrix.
        rows: usize,
    },
    /// `commit_reveal` is on, but `commit_blocks` is missing.
    #[error("`commit_reveal` is true, but there are no `commit_blocks`")]
    NoCommitBlocks,
    /// A step has no expected values to check.
    #[error("there is nothing in `expected` to compare with")]
    NothingExpected,
}

impl VectorError {
    /// Returns whether the error is a broken pipe, as in `... | head`, which callers should ignore.
    #[must_use]
    pub(crate) fn is_closed_pipe(&self) -> bool {
        matches!(self, Self::Write(source) if source.kind() == io::ErrorKind::BrokenPipe)
    }
}

impl Diagnose for VectorError {
    fn code(&self) -> Code {
        match self {
            Self::Open { .. } => Code::VECTORS_OPEN,
            Self::Read { .. } => Code::VECTORS_CUT,
            Self::LineTooLong { .. } => Code::VECTORS_LINE,
            Self::Malformed { .. } => Code::VECTORS_FORM,
            Self::Step { .. } => Code::VECTORS_STEP,
            Self::Epoch { .. } => Code::VECTORS_STATE,
            Self::NoCase { .. } => Code::VECTORS_EMPTY,
            Self::Write(_) => Code::OUTPUT,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::Write(_) => Fault::Environment,
            _ => Fault::Input,
        }
    }

    fn hint(&self) -> String {
        let hint = match self {
            Self::Step { rule, .. } => match rule {
                Rule::Both(_) => "Keep one of the two.",
                Rule::NoSuchRow { .. } => "Name uids below `n`, or set the whole matrix with `n`.",
                Rule::NoCommitBlocks => "Add `commit_blocks` with one block for each uid.",
                Rule::NothingExpected => {
                    "Use `ganglion yuma run` to see the step's results, or add `expected`."
                }
            },
            Self::Epoch { source: YumaError::Length { .. }, .. } => {
                "Give every per-uid vector exactly `n` elements."
            }
            Self::Epoch { source: YumaError::DuplicateUid { .. }, .. } => {
                "Keep one entry for each uid in a row."
            }
            _ => self.code().hint(),
        };
        hint.to_owned()
    }
}

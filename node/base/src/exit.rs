//! Process exit codes, and the output of a failed command.
//!
//! | code | meaning |
//! |---|---|
//! | 0 | success |
//! | 1 | a check failed: a mismatch, a missed epoch, a missing response |
//! | 2 | invalid usage or input: a flag, a file's content, a password |
//! | 3 | environment error: a port in use, a lock, permissions, disk space |
//! | 4 | a certified result cannot be reproduced: the node stopped and reported the differing row |
//!
//! A failure prints `error[code]: message` and `  help: hint` on standard error, once for every problem; with
//! `--json` one line of JSON instead. `docs/ERRORS.md` has every code.
//!
//! Messages and hints may quote untrusted text, so both forms escape control characters and redact URLs.

use std::process::{ExitCode, Termination};

use serde_json::json;

use crate::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use crate::exhaustion::{hint_for_exhaustion, line_about_files};
use crate::text;

/// Errors whose message ends with the last lines of a local process's log, each indented.
const MULTILINE_CODES: [Code; 3] =
    [Code::TESTNET_NODE_ENDED, Code::TESTNET_CHAIN, Code::TESTNET_SERVICE];

/// Errors that quote a sandbox, which has limits of its own, or another machine.
const QUOTING_CODES: [Code; 5] = [
    Code::SUBMISSION_FAILED,
    Code::CHAT_FAILED,
    Code::MODEL_SERVER,
    Code::NODE_ANSWER,
    Code::NOBODY_ANSWERED,
];

/// An exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    /// Success.
    Ok = 0,
    /// A check failed.
    Failed = 1,
    /// Wrong usage or input.
    Input = 2,
    /// An environment error, such as a port in use or a full disk.
    Environment = 3,
    /// A certified result cannot be reproduced.
    Divergence = 4,
}

impl Exit {
    const fn number(self) -> u8 {
        match self {
            Self::Ok => 0,
            Self::Failed => 1,
            Self::Input => 2,
            Self::Environment => 3,
            Self::Divergence => 4,
        }
    }
}

impl Termination for Exit {
    fn report(self) -> ExitCode {
        ExitCode::from(self.number())
    }
}

/// A command's failure: its exit code and the diagnostics shown to the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    exit: Exit,
    pub(crate) problems: Vec<Diagnostic>,
}

impl Failure {
    /// The operating system's random number generator has failed.
    pub fn no_randomness(error: impl std::fmt::Display) -> Self {
        let message = format!("cannot get random bytes from the operating system: {error}");
        Self::environment(Code::NO_RANDOMNESS, message)
    }

    /// Creates a failure with one message and the code's default hint.
    fn new(exit: Exit, code: Code, sentence: impl Into<String>) -> Self {
        Self { exit, problems: vec![Diagnostic::new(code, sentence)] }
    }

    /// Creates a failure with the exit code that belongs to `fault`.
    pub(crate) const fn from_diagnostics(fault: Fault, problems: Vec<Diagnostic>) -> Self {
        let exit = match fault {
            Fault::Check => Exit::Failed,
            Fault::Input => Exit::Input,
            Fault::Environment => Exit::Environment,
            Fault::Divergence => Exit::Divergence,
        };
        Self { exit, problems }
    }

    /// Returns the diagnostics of a failure, for a caller that reports it in another form.
    #[must_use]
    pub fn diagnostics(&self) -> &[Diagnostic] {
        &self.problems
    }

    /// Creates a failure caused by invalid input.
    #[must_use]
    pub fn input(code: Code, sentence: impl Into<String>) -> Self {
        Self::new(Exit::Input, code, sentence)
    }

    /// Creates a failure caused by a failed check.
    #[must_use]
    pub fn check(code: Code, sentence: impl Into<String>) -> Self {
        Self::new(Exit::Failed, code, sentence)
    }

    /// Creates a failure caused by the environment.
    #[must_use]
    pub fn environment(code: Code, sentence: impl Into<String>) -> Self {
        Self::new(Exit::Environment, code, sentence)
    }

    /// Creates a failure if `text` reports a full disk, or a limit on files.
    #[must_use]
    pub fn of_machine(text: &str) -> Option<Self> {
        Some(Self::environment(Code::FILE_UNUSABLE, line_about_files(text)?.trim()))
    }

    /// Replaces a failure that blames the input or a check, if its cause is a full disk or a limit on
    /// files. Any step can meet those, and a script must not reject good input for them.
    #[must_use]
    pub fn or_machine_fault(self) -> Self {
        if !matches!(self.exit, Exit::Failed | Exit::Input) && !self.has_code(Code::UNEXPECTED) {
            return self;
        }
        let mut own = self.problems.iter().filter(|problem| !QUOTING_CODES.contains(&problem.code));
        own.find_map(|problem| Self::of_machine(&problem.sentence)).unwrap_or(self)
    }

    /// Replaces the hint of the last diagnostic with a more specific one.
    #[must_use]
    pub fn with_hint(mut self, hint: impl Into<String>) -> Self {
        if let Some(last) = self.problems.last_mut() {
            last.cure = hint.into();
        }
        self
    }

    /// Returns whether any diagnostic has this code.
    #[must_use]
    pub fn has_code(&self, code: Code) -> bool {
        self.problems.iter().any(|problem| problem.code == code)
    }

    /// Returns the process exit code.
    #[must_use]
    pub const fn exit(&self) -> Exit {
        self.exit
    }

    /// Renders the failure as text for standard error.
    #[must_use]
    pub fn render(&self) -> String {
        let shown = |part: &str| text::line(&text::redact_urls(part)).into_owned();
        let mut lines = String::new();
        for problem @ Diagnostic { code, sentence, .. } in &self.problems {
            let sentence = if MULTILINE_CODES.contains(code) {
                sentence.split('\n').map(shown).collect::<Vec<_>>().join("\n")
            } else {
                shown(sentence)
            };
            let hint = shown(&hint_of(problem));
            lines.push_str(&format!("error[{}]: {sentence}\n  help: {hint}\n", code.name()));
        }
        lines
    }

    /// Renders the failure as one line of JSON for standard error.
    #[must_use]
    pub fn json(&self) -> String {
        let error = |problem: &Diagnostic| {
            let hint = hint_of(problem);
            let message = text::redact_urls(&problem.sentence);
            let hint = text::redact_urls(&hint);
            json!({"code": problem.code.name(), "message": message, "cure": hint})
        };
        let errors: Vec<_> = self.problems.iter().map(error).collect();
        let line = json!({"errors": errors, "exit": self.exit.number()}).to_string();
        format!("{}\n", text::json(&line))
    }
}

/// Returns the hint to show. If a resource is exhausted, its remedy replaces the code's default
/// hint. A specific hint is kept as well, since it may say how to repeat an operation safely.
fn hint_of(problem: &Diagnostic) -> String {
    match hint_for_exhaustion(&problem.sentence) {
        None => problem.cure.clone(),
        Some(_) if QUOTING_CODES.contains(&problem.code) => problem.cure.clone(),
        Some(remedy) if problem.cure == problem.code.hint() => remedy.into(),
        Some(remedy) => format!("{} {remedy}", problem.cure),
    }
}

/// Treats an unclassified error as an environment error.
impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        Self::environment(Code::UNEXPECTED, format!("{error:#}"))
    }
}

impl<E: Diagnose> From<E> for Failure {
    fn from(error: E) -> Self {
        Self::from_diagnostics(error.fault(), error.diagnostics())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_text_adds_no_line_and_shows_no_credentials() {
        let failure = Failure::input(Code::USAGE, "http://a/KEY says \u{9b}\nerror[x]: forged")
            .with_hint("Check\r ws://u:KEY@b.");
        assert_eq!(
            failure.render(),
            "error[usage]: http://a/*** says \\u{9b}\\nerror[x]: forged\n  help: Check\\r ws://***@b.\n"
        );
        let json = failure.json();
        assert!(
            json.contains(r"http://a/*** says \u009b\nerror") && !json.contains("KEY"),
            "{json}"
        );
    }
}

//! Questions to the user while the node may be logging to the same terminal.

use std::io::{self, BufRead as _, IsTerminal as _, Read as _, StderrLock, Write as _};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;

use crate::cli::{Global, output};

const ANSWER_BYTES_MAX: u64 = 256;

/// Returns whether the user can be prompted on a terminal.
pub(crate) fn is_interactive(global: &Global) -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal() && !global.json
}

/// Holds the node's log back until the result is dropped. This thread can still write.
pub(crate) fn pause_log() -> StderrLock<'static> {
    io::stderr().lock()
}

/// Shows `context`, asks `question`, and returns the answer in lower case.
pub(crate) fn ask(context: &str, question: &str) -> String {
    ask_text(context, question).to_lowercase()
}

/// Like [`ask`], but keeps the answer's case.
pub(crate) fn ask_text(context: &str, question: &str) -> String {
    let mut terminal = pause_log();
    let mut answer = String::new();
    if !context.is_empty() {
        output::note(context);
    }
    // An IO error leaves the answer empty, which means no.
    let _ = write!(terminal, "{question} ")
        .and_then(|()| io::stdin().lock().take(ANSWER_BYTES_MAX).read_line(&mut answer));
    answer.trim().into()
}

/// Asks a question whose default answer is no.
pub(crate) fn agrees(context: &str, question: &str) -> bool {
    matches!(ask(context, &format!("{question} [y/N]")).as_str(), "y" | "yes")
}

/// Asks before a step that can lose money. Without a terminal, the answer is no.
pub(crate) fn accepts_risk(global: &Global, risk: &str, question: &str) -> bool {
    if is_interactive(global) {
        return agrees(risk, question);
    }
    output::note(risk);
    false
}

/// Shows `summary`, and fails unless `--yes` was given or the user agrees.
pub(crate) fn confirm(
    global: &Global,
    yes: bool,
    summary: &str,
    question: &str,
) -> Result<(), Failure> {
    if !summary.is_empty() {
        output::note(summary);
    }
    if yes || (is_interactive(global) && agrees("", question)) {
        return Ok(());
    }
    let message = "this was not confirmed, so nothing was signed or started";
    let failure = Failure::check(Code::UNCONFIRMED, message);
    Err(if is_interactive(global) {
        failure.with_hint("Answer y when it is right.")
    } else {
        failure
    })
}

//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

use std::io::{BufReader, stdin, stdout};

use ganglion_worker::serve::serve;

use crate::{MODEL_SERVER, RunError, ServerOptions, builtin, served};

/// Adds `references`, each `TRACK=URL`, to the result of [`ServerOptions::command`].
#[must_use]
pub fn with_references(mut command: Vec<String>, references: &[String]) -> Vec<String> {
    command.splice(2..2, references.iter().map(|entry| format!("--reference={entry}")));
    command
}

/// Like [`crate::run_with`], with such references.
///
/// # Errors
/// Fails if the name is unknown, or on an I/O error on stdin or stdout.
pub fn run(
    name: &str,
    server: Option<ServerOptions>,
    scorer: Option<&str>,
    references: Vec<String>,
) -> Result<(), RunError> {
    match builtin(name)?.make {
        Some(make) => Ok(serve(make().as_mut(), BufReader::new(stdin().lock()), stdout().lock())?),
        None if name == MODEL_SERVER => {
            Ok(served::run(server, references, scorer.unwrap_or(name))?)
        }
        None => Ok(served::run(server, references, name)?),
    }
}

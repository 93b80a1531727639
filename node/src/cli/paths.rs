//! Expands `~` in every path argument of the command tree, and in the variables that stand for them.

use std::path::{Component, PathBuf};
use std::sync::Once;

use clap::builder::{PathBufValueParser, StringValueParser, TypedValueParser as _, ValueParser};
use clap::{Arg, Command};
use ganglion_config::paths::{self, PathError};

use super::output;

/// Makes the path arguments of `command` and its subcommands expand `~`.
pub(super) fn expand_arguments(command: Command) -> Command {
    command.mut_args(expanding).mut_subcommands(expand_arguments)
}

fn expanding(arg: Arg) -> Arg {
    let parsed = arg.get_value_parser().type_id();
    let names = arg.get_value_names().unwrap_or_default();
    let names_file = names.iter().any(|name| name.split('|').any(|name| name == "FILE"));
    if parsed == ValueParser::path_buf().type_id() {
        // Shell completion takes its hint from the parser that is replaced here.
        let hint = arg.get_value_hint();
        arg.value_parser(PathBufValueParser::new().try_map(expand)).value_hint(hint)
    } else if names_file && parsed == ValueParser::string().type_id() {
        let expand = |text: String| expand(text.into()).and_then(paths::into_text);
        arg.value_parser(StringValueParser::new().try_map(expand))
    } else {
        arg
    }
}

/// Expands `~` in a path. Falls back to a directory literally named `~`, where earlier releases may
/// have stored keys and data.
fn expand(path: PathBuf) -> Result<PathBuf, PathError> {
    let expanded = paths::expand_home(&path);
    let is_literal = expanded.as_ref().is_ok_and(|expanded| *expanded == path);
    if is_literal || !path.exists() {
        return expanded;
    }
    let literal = PathBuf::from_iter([Component::CurDir].into_iter().chain(path.components()));
    let used = expanded.ok().filter(|expanded| expanded.exists()).unwrap_or(literal.clone());
    // Warn only once: clap parses a global argument's variable at every subcommand level.
    static WARNED: Once = Once::new();
    WARNED.call_once(|| {
        output::note(&format!(
            "warning: {literal:?} exists in the working directory; using {used:?}. Move it, or \
             write the path in full."
        ));
    });
    Ok(used)
}

/// Returns the path in an environment variable that the parser does not read; `None` if it is unset
/// or empty.
pub(super) fn variable(name: &str) -> Option<PathBuf> {
    let path = PathBuf::from(std::env::var_os(name).filter(|value| !value.is_empty())?);
    // A path that cannot be expanded is reported as a missing file.
    Some(expand(path.clone()).unwrap_or(path))
}

/// Returns whether `PATH` has a program of this name.
pub(super) fn has_program(name: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|dir| dir.join(name).is_file())
}

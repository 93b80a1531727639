//! Asks pip and uv where they would look for libraries. Neither uses the network for that, and no
//! file of a package takes part.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Mutex;

use ganglion_base::{files, lock};
use ganglion_worker::child_command;

use super::places::Places;
use super::{Indexes, is_public};
use crate::interpreter::{Interpreter, ask, output_of};
use crate::workspace::name_of;

const ASK_PIP: &str = include_str!("ask_pip.py");
/// pip's options that name an index, and those without which one may be out of reach.
const PIP_OPTIONS: [&str; 9] = [
    "pypi-url",
    "index-url",
    "extra-index-url",
    "find-links",
    "no-index",
    "trusted-host",
    "cert",
    "client-cert",
    "proxy",
];

type Options = BTreeMap<String, String>;

/// Returns pip's indexes and its options for reaching them, or `None` if it does not answer.
pub(super) async fn pip(python: &Interpreter, places: &Places) -> Option<(Indexes, Options)> {
    // An answer takes up to a second, and `dev` asks after every edit.
    static LAST: Mutex<Option<(String, Options)>> = Mutex::new(None);
    let texts = Vec::from_iter(places.files.iter().map(files::read_system));
    let question = name_of(&(&python.executable, texts));
    let last = lock(&LAST).clone();
    let mut options = match last {
        Some((asked, options)) if asked == question => options,
        _ => ask(&python.executable.to_string_lossy(), ASK_PIP, &PIP_OPTIONS).await.ok()?,
    };
    *lock(&LAST) = Some((question, options.clone()));

    let mut indexes = Indexes::default();
    options.retain(|name, value| !indexes.set(name, value.split_whitespace()));
    Some((indexes, options))
}

/// Returns the indexes of uv for an installation below `dir`, or `None` if it does not answer.
pub(super) async fn uv(uv: &Path, python: &Interpreter, dir: &Path) -> Option<Indexes> {
    // Without a file of our own, uv would overwrite an `output-file` from its settings.
    let private = tempfile::tempdir_in(std::path::absolute(dir).ok()?).ok()?;
    let answer = private.path().join("indexes.txt");
    let mut command = child_command(uv);
    command.args(["pip", "compile", "-", "--offline", "--no-cache", "--no-header"]);
    command.args(["--emit-index-url", "--emit-find-links", "--output-file"]).arg(&answer);
    command.arg("--python").arg(&python.executable).current_dir(dir);
    output_of("uv", command).await.ok()?;

    let mut indexes = Indexes::default();
    for line in files::read_system(answer)?.lines() {
        if let Some((name, location)) = line.trim_start_matches('-').split_once(' ') {
            indexes.set(name, [location].into_iter());
        }
    }
    // uv names the public index too, if it would use it.
    indexes.is_closed = indexes.main.is_none();
    indexes.main.take_if(|main| is_public(main));
    Some(indexes)
}

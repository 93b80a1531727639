//! Checks that a requirements file can be installed on machines other than its author's.

use std::path::{Component, Path};

use ganglion_base::files::{self, FileError};

use super::PackageError;

const FILE_BYTES_MAX: u64 = 4 << 20;
const OTHER_FORMATS: [&str; 5] = [".toml", ".yml", ".yaml", "uv.lock", "poetry.lock"];
const ARCHIVES: [&str; 3] = [".whl", ".tar.gz", ".zip"];
/// The files that pip needs in order to build a source directory.
const BUILD_FILES: [&str; 3] = ["pyproject.toml", "setup.py", "setup.cfg"];
const OWN_PACKAGES: [&str; 2] = ["ganglion-sdk", "ganglion-node"];
const OUTSIDE: &str = "it names a path outside the project, which nodes lack. Write NAME==VERSION, or ./PATH in the project";

/// The resource that one line of a requirements file depends on.
enum Dependency<'a> {
    Nothing,
    /// Another requirements file, relative to this one.
    File(&'a str),
    /// An archive or a source directory, relative to the project.
    Source(&'a str),
    /// A package index: a URL, or a directory relative to this file.
    Index {
        location: &'a str,
        is_main: bool,
    },
    /// A version such as `2.5+cpu`, which the default index never has.
    LocalVersion,
}

/// A package index that a requirements file names.
#[derive(Clone, Debug)]
pub struct NamedIndex {
    /// A URL or a directory, as it is written.
    pub location: String,
    /// Whether it replaces the default index.
    pub is_main: bool,
}

/// Returns the paths that the requirements `file` of the project in `dir` depends on, starting with
/// `file` itself.
///
/// # Errors
/// If a line would not work on another machine.
pub fn local_paths(dir: &Path, file: &str) -> Result<Vec<String>, PackageError> {
    scan(dir, file).map(|(paths, _)| paths)
}

/// Returns the indexes that the requirements `file`, or a file that it includes, names.
///
/// # Errors
/// As [`local_paths`].
pub fn named_indexes(dir: &Path, file: &str) -> Result<Vec<NamedIndex>, PackageError> {
    scan(dir, file).map(|(_, indexes)| indexes)
}

fn scan(dir: &Path, file: &str) -> Result<(Vec<String>, Vec<NamedIndex>), PackageError> {
    if OTHER_FORMATS.iter().any(|end| file.ends_with(end)) {
        return Err(PackageError::Content(format!(
            "{file} is not a requirements file for pip; `uv export --no-emit-project` writes one"
        )));
    }
    let mut paths = vec![file.to_owned()];
    let mut unread = vec![file.to_owned()];
    let mut indexes = Vec::new();
    let mut needs_index = None;
    while let Some(file) = unread.pop() {
        let text = match files::read_text(&dir.join(&file), FILE_BYTES_MAX) {
            // The caller reports missing files.
            Err(FileError::Missing { .. }) => continue,
            text => text?,
        };
        let base_dir = Path::new(&file).parent().unwrap_or(Path::new(""));
        // pip also ends a line at a bare carriage return.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        for (line, number) in text.lines().zip(1..) {
            let refuse = |why: &str| PackageError::Content(format!("{file}, line {number}: {why}"));
            let inside = |path: &Path| within_project(path).ok_or_else(|| refuse(OUTSIDE));
            match dependency(line).map_err(refuse)? {
                Dependency::File(path) => {
                    let path = inside(&base_dir.join(path))?;
                    unread.extend(Some(path.clone()).filter(|path| !paths.contains(path)));
                    paths.push(path);
                }
                Dependency::Source(path) => {
                    paths.push(inside(path.as_ref())?);
                    let build = BUILD_FILES.map(|name| Path::new(path).join(name));
                    let build = build.iter().filter(|file| dir.join(file).is_file());
                    paths.extend(build.filter_map(|file| within_project(file)));
                }
                Dependency::Index { location, is_main } => {
                    indexes.push(NamedIndex { location: location.into(), is_main });
                    if !location.contains("://") {
                        let location = inside(&base_dir.join(location))?;
                        paths.extend(archives_in(dir, &location));
                        paths.push(location);
                    }
                }
                Dependency::LocalVersion => {
                    needs_index = Some(refuse(
                        "PyPI has no version with `+`. Name its index with --extra-index-url",
                    ));
                }
                Dependency::Nothing => {}
            }
        }
    }
    if indexes.is_empty()
        && let Some(error) = needs_index
    {
        return Err(error);
    }
    Ok((paths, indexes))
}

/// Returns whether a line requires Ganglion's node or SDK package, by name or as a path into a
/// checkout.
#[must_use]
pub fn names_own_package(line: &str) -> bool {
    let line = line.trim().to_lowercase().replace('_', "-");
    OWN_PACKAGES.iter().any(|name| line.starts_with(name)) || line.ends_with("sdk/python")
}

fn archives_in(dir: &Path, location: &str) -> Vec<String> {
    let found = dir.join(location).read_dir().into_iter().flatten().flatten();
    let paths =
        found.filter_map(|entry| within_project(&Path::new(location).join(entry.file_name())));
    paths.filter(|path| ARCHIVES.iter().any(|end| path.ends_with(end))).collect()
}

fn dependency(line: &str) -> Result<Dependency<'_>, &'static str> {
    let is_comment = |at: &usize| line[..*at].chars().next_back().is_none_or(char::is_whitespace);
    let end = line.match_indices('#').map(|(at, _)| at).find(is_comment).unwrap_or(line.len());
    let line = line[..end].split(';').next().unwrap_or_default();
    let line = line.split("--hash").next().unwrap_or_default().trim_end_matches('\\').trim();
    let after_name =
        line.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || "-_.".contains(c));
    let name = &line[..line.len() - after_name.len()];
    let rest = after_name.trim_start();
    let host = line.split_once("://").and_then(|(_, url)| url.split('/').next());
    if OWN_PACKAGES.contains(&&*name.to_lowercase().replace('_', "-")) && !rest.contains("https://")
    {
        return Err("remove Ganglion's own package, since every node provides the SDK");
    }
    // An installer fills in `${NAME}` from the variables that it gets.
    if host.is_some_and(|host| host.contains('@') && !host.contains("${")) {
        return Err("its URL needs credentials, which other nodes lack, and a package is public");
    }
    if line.contains("file:/") {
        return Err(OUTSIDE);
    }
    let value = rest.trim_start_matches('=').trim_start().trim_matches(['"', '\'']);
    Ok(match name {
        "-i" | "-f" | "--index-url" | "--extra-index-url" | "--find-links" => {
            Dependency::Index { location: value, is_main: matches!(name, "-i" | "--index-url") }
        }
        _ if host.is_some() => Dependency::Nothing,
        "-r" | "-c" | "--requirement" | "--constraint" => Dependency::File(value),
        "-e" | "--editable" => source(value),
        _ if name.starts_with('-') => Dependency::Nothing,
        _ if rest.starts_with('@') => {
            return Err("pip needs a URL after `@`. For a file in the project, write only ./PATH");
        }
        _ if is_path(line) => source(line),
        _ if rest.starts_with('=') && !rest.starts_with("==") => {
            return Err("a single `=` is the form of conda. Write NAME==VERSION");
        }
        _ if rest.starts_with(char::is_alphanumeric) => {
            return Err("expected NAME==VERSION, as `pip freeze` writes it");
        }
        _ if rest.contains('+') => Dependency::LocalVersion,
        _ => Dependency::Nothing,
    })
}

fn is_path(line: &str) -> bool {
    line.starts_with('.')
        || line.contains(['/', '\\'])
        || ARCHIVES.iter().any(|end| line.ends_with(end))
}

/// Treats `text` as a local source, without any extras such as the `[fast]` in `./lib[fast]`.
fn source(text: &str) -> Dependency<'_> {
    Dependency::Source(text.split('[').next().unwrap_or_default())
}

/// Resolves `.` and `..` in a relative path. Returns `None` if the path leaves the project.
fn within_project(path: &Path) -> Option<String> {
    let mut names = Vec::new();
    for part in path.components() {
        match part {
            Component::Normal(name) if name != "~" => names.push(name.to_str()?),
            Component::ParentDir => names.truncate(names.len().checked_sub(1)?),
            Component::CurDir => {}
            _ => return None,
        }
    }
    Some(names.join("/"))
}

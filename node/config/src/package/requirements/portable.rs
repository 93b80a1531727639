//! Checks that requirements can be installed on machines other than their author's.

use super::lines::Kind;
use super::{FILES_MAX, Line, OWN_PACKAGES, Requirements};
use crate::package::PackageError;

const OTHER_FORMATS: [&str; 5] = [".toml", ".yml", ".yaml", "uv.lock", "poetry.lock"];
const OUTSIDE: &str = "it names a path outside the project, which nodes lack. Write NAME==VERSION, or ./PATH in the project";

impl Requirements {
    /// Returns these requirements if they can be published.
    ///
    /// # Errors
    /// If a file cannot be read, or a line would not work on another machine.
    pub fn check(mut self) -> Result<Self, PackageError> {
        let refuse = |why| Err(PackageError::Content(why));
        let is_other = |file: &&String| OTHER_FORMATS.iter().any(|end| file.ends_with(end));
        if let Some(file) = self.files.iter().find(is_other) {
            return refuse(format!(
                "{file} is not a requirements file for pip; `uv export --no-emit-project` writes one"
            ));
        }
        if let Some(error) = self.unread.take() {
            return Err(error.into());
        }
        if self.files.len() > FILES_MAX {
            return refuse(format!("the requirements include more than {FILES_MAX} files"));
        }

        let has_index = self.indexes().next().is_some();
        for line in &self.lines {
            if let Some(why) = objection(line, has_index) {
                return refuse(format!("{}, line {}: {why}", line.file, line.number));
            }
        }
        Ok(self)
    }
}

fn objection(line: &Line, has_index: bool) -> Option<&'static str> {
    let text = if line.entry.kind == Kind::Requirement { line.requirement() } else { "" };
    let rest = text.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || "-_.".contains(c));
    let name = text[..text.len() - rest.len()].to_lowercase().replace('_', "-");
    let rest = rest.trim_start();
    // A URL with `${NAME}`, which an installer fills in, is not valid yet, and so is split by hand.
    let url = line.entry.value.split_once("://");
    let host = url.and_then(|(_, rest)| rest.split(['/', ' ']).next());

    Some(match line.path() {
        _ if line.entry.kind == Kind::Invalid => "it has an unclosed quote",
        _ if OWN_PACKAGES.contains(&name.as_str()) && !rest.contains("https://") => {
            "remove Ganglion's own package, since every node provides the SDK"
        }
        _ if host.is_some_and(|host| host.contains('@') && !host.contains("${")) => {
            "its URL needs credentials, which other nodes lack, and a package is public"
        }
        _ if line.entry.value.contains("file:/") => OUTSIDE,
        _ if host.is_some() => return None,
        _ if rest.starts_with('@') => {
            "pip needs a URL after `@`. For a file in the project, write only ./PATH"
        }
        Some(_) if line.project_path().is_none() => OUTSIDE,
        None if rest.starts_with('=') && !rest.starts_with("==") => {
            "a single `=` is the form of conda. Write NAME==VERSION"
        }
        None if rest.starts_with(char::is_alphanumeric) => {
            "expected NAME==VERSION, as `pip freeze` writes it"
        }
        None if rest.contains('+') && !has_index => {
            "PyPI has no version with `+`. Name its index with --extra-index-url"
        }
        _ => return None,
    })
}

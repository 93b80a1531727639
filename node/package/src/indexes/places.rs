//! The variables and files in which operators configure an installer.
//!
//! A confined installer must be allowed to read the files. And an installer that is missing or broken
//! cannot be asked, although its settings may name a private index, so they are searched for one.

use std::env;
use std::path::{Path, PathBuf};

use ganglion_base::files;

use super::{Indexes, is_true};
use crate::interpreter::Interpreter;
use crate::variables::environment;

const FILE_BYTES_MAX: u64 = 1 << 20;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Tool {
    #[default]
    Pip,
    Uv,
}

#[derive(Default)]
pub(crate) struct Places {
    tool: Tool,
    /// The files that exist in the usual places, or that a variable names.
    pub(crate) files: Vec<PathBuf>,
    /// The one that the installer finds through the user's home directory.
    pub(super) user_file: Option<PathBuf>,
    /// A file with an index in a directory above the installation.
    pub(crate) file_above: Option<PathBuf>,
}

impl Places {
    pub(super) fn of_pip(python: &Interpreter) -> Self {
        let named = path_in("PIP_CONFIG_FILE");
        let mut places = Self { tool: Tool::Pip, ..Self::default() };
        if named.as_deref() == Some("/dev/null".as_ref()) {
            return places;
        }

        places.add(named);
        if places.files.is_empty() {
            let legacy = env::home_dir().map(|home| home.join(".pip/pip.conf"));
            places.add(in_user_dir("pip/pip.conf").into_iter().chain(legacy));
            places.user_file = places.files.first().cloned();
        }
        places.add(python.paths.first().map(|prefix| prefix.join("pip.conf")));
        places.add(in_system_dirs("pip/pip.conf", "/etc/pip.conf"));
        places
    }

    /// Returns uv's places for an installation below `dir`.
    pub(super) fn of_uv(dir: &Path) -> Self {
        let mut places = Self { tool: Tool::Uv, ..Self::default() };
        places.add(path_in("UV_CONFIG_FILE"));
        if uv_searches() {
            places.add(in_user_dir("uv/uv.toml"));
            places.user_file = places.files.first().cloned();
            if !is_set("UV_NO_SYSTEM_CONFIG") {
                places.add(in_system_dirs("uv/uv.toml", "/etc/uv/uv.toml"));
            }
            let dir = std::path::absolute(dir).unwrap_or_else(|_| dir.into());
            places.file_above = dir.ancestors().find_map(uv_file_in);
        }
        places
    }

    fn add(&mut self, files: impl IntoIterator<Item = PathBuf>) {
        self.files.extend(files.into_iter().filter(|file| file.is_file()));
    }

    pub(super) fn all_files(&self) -> impl Iterator<Item = &PathBuf> {
        self.file_above.iter().chain(&self.files)
    }

    /// Returns every index that these places mention.
    pub(super) fn mentioned(&self) -> Indexes {
        let prefix = if self.tool == Tool::Uv { "UV_" } else { "PIP_" };
        let mut all = Indexes::default();
        for (name, value) in environment() {
            if let Some(option) = name.strip_prefix(prefix) {
                all.add(mentioned(&format!("{option}={value}"), self.tool).set_by(&name));
            }
        }
        self.all_files().for_each(|file| all.add(mentioned_in(file, self.tool)));
        all
    }
}

/// Returns the file in `dir` that gives an index to uv, if there is one.
pub(super) fn uv_file_in(dir: &Path) -> Option<PathBuf> {
    let mut files = ["uv.toml", "pyproject.toml"].map(|name| dir.join(name)).into_iter();
    files.find(|file| uv_searches() && mentioned_in(file, Tool::Uv).is_configured())
}

pub(super) fn text_of(file: &Path) -> String {
    let text = file.is_file().then(|| files::read_text(file, FILE_BYTES_MAX).ok());
    text.flatten().unwrap_or_default()
}

pub(super) fn mentioned_in(file: &Path, tool: Tool) -> Indexes {
    let is_shared = file.ends_with("pyproject.toml");
    let mut all = Indexes::default();
    for section in format!("\n{}", text_of(file)).split("\n[") {
        if !is_shared || section.trim_start_matches('[').starts_with("tool.uv") {
            all.add(mentioned(section, tool).set_by(&file.to_string_lossy()));
        }
    }
    all
}

/// Searches one section of INI or TOML for indexes. It is not parsed, because a mistake in a file must
/// not send an installation to the public index.
fn mentioned(section: &str, tool: Tool) -> Indexes {
    let is_name = |name: &str| name.chars().all(|c| c.is_ascii_alphabetic() || "-_ \t".contains(c));
    let mut settings: Vec<(String, Vec<&str>)> = Vec::new();
    for line in section.lines().filter(|line| !line.trim_start().starts_with(['#', ';'])) {
        let mut value = line.split(" #").next().unwrap_or_default();
        if let Some((name, rest)) = value.split_once(['=', ':'])
            && is_name(name)
            && !rest.starts_with("//")
        {
            settings.push((name.trim().to_lowercase().replace('_', "-"), Vec::new()));
            value = rest;
        }
        let words = value.split(|c: char| c.is_whitespace() || "\"',".contains(c));
        let words = words.filter(|word| !word.trim_matches(['[', ']']).is_empty());
        settings.last_mut().into_iter().for_each(|(_, all)| all.extend(words.clone()));
    }

    let is_on =
        |switch: &str| settings.iter().any(|(name, words)| name == switch && *words == ["true"]);
    let mut indexes = Indexes::default();
    for (name, words) in &settings {
        let option = match name.as_str() {
            name if tool == Tool::Pip => name,
            // Such an index serves only the libraries that a project assigns to it.
            "url" if is_on("explicit") => continue,
            "url" if is_on("default") => "index-url",
            "default-index" => "index-url",
            "url" | "index" => "extra-index-url",
            name => name,
        };
        // These may be written as `NAME=URL`, or as inline tables.
        let is_named = name == "index" || name == "default-index";
        let words = words.iter().filter(|word| !is_named || word.contains('/'));
        indexes.set(option, words.map(|word| split_name(word).map_or(*word, |(_, url)| url)));
    }
    indexes
}

/// Splits an index that is written as `NAME=URL`.
pub(super) fn split_name(index: &str) -> Option<(&str, &str)> {
    index.split_once('=').filter(|(name, _)| !name.contains([':', '/']))
}

fn uv_searches() -> bool {
    path_in("UV_CONFIG_FILE").is_none() && !is_set("UV_NO_CONFIG")
}

fn is_set(switch: &str) -> bool {
    env::var(switch).is_ok_and(|value| is_true(&value))
}

fn path_in(variable: &str) -> Option<PathBuf> {
    env::var_os(variable).filter(|value| !value.is_empty()).map(PathBuf::from)
}

fn in_user_dir(name: &str) -> Option<PathBuf> {
    let dir = path_in("XDG_CONFIG_HOME").or_else(|| Some(env::home_dir()?.join(".config")));
    Some(dir?.join(name))
}

fn in_system_dirs(name: &str, in_etc: &str) -> Vec<PathBuf> {
    let dirs = path_in("XDG_CONFIG_DIRS").unwrap_or_else(|| "/etc/xdg".into());
    env::split_paths(&dirs).map(|dir| dir.join(name)).chain([in_etc.into()]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_index_is_noticed_in_any_form_and_other_addresses_are_not() {
        let dir = tempfile::tempdir().unwrap();
        let main = ["a.test"].as_slice();
        let extra = ["a.test", "pypi.org/simple"].as_slice();
        let none = ["pypi.org/simple"].as_slice();
        for (name, text, locations) in [
            ("pip.conf", "\u{feff}[global]\r\nindex_url: https://u:a=b@a.test/\r\n", main),
            ("pip.conf", "[global]\nextra-index-url =\n  https://a.test\ncert = /c", extra),
            ("pip.conf", "; index-url = https://a.test\nindex = https://b.test", none),
            ("uv.toml", "index-url = https://a.test # lacks its quotes", main),
            ("uv.toml", "[[index]]\nname = 'a'\nurl = 'https://a.test'\ndefault = true", main),
            ("uv.toml", "index = [\n{ name = 'a', url = 'https://a.test' },\n]", extra),
            ("uv.toml", "[pip]\nno-index = true\nfind-links = ['wheels']", &["wheels"]),
            ("uv.toml", "[[index]]\nurl = 'https://a.test'\nexplicit = true", none),
            ("uv.toml", "index-strategy = 'first-index'\npublish-url = 'https://a.test'", none),
            ("pyproject.toml", "[[tool.uv.index]]\nurl = 'https://a.test'", extra),
            ("pyproject.toml", "[[tool.poetry.source]]\nurl = 'https://a.test'", none),
        ] {
            let file = dir.path().join(name);
            std::fs::write(&file, text).unwrap();
            let tool = if name == "pip.conf" { Tool::Pip } else { Tool::Uv };
            assert_eq!(Vec::from_iter(mentioned_in(&file, tool).locations()), locations, "{text}");
        }
    }
}

//! The one reader of requirements files.
//!
//! Reading accepts any text, because a node must install whatever its installer can. Only
//! [`Requirements::check`] refuses something, and only commands that publish call it.

mod lines;
mod portable;

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use ganglion_base::files::{self, FileError, shell_word};

use self::lines::{Entry, Kind, entries, logical_lines};

const FILE_BYTES_MAX: u64 = 4 << 20;
/// Limits the depth of the recursion too.
const FILES_MAX: usize = 256;
const ARCHIVES: [&str; 3] = [".whl", ".tar.gz", ".zip"];
/// The files that pip needs in order to build a source directory.
const BUILD_FILES: [&str; 3] = ["pyproject.toml", "setup.py", "setup.cfg"];
const OWN_PACKAGES: [&str; 2] = ["ganglion-sdk", "ganglion-node"];

/// A requirements file and those that it includes, in the order in which pip reads them.
#[derive(Debug, Default)]
pub struct Requirements {
    /// The files that were to be read, relative to the project.
    files: BTreeSet<String>,
    lines: Vec<Line>,
    /// Why one of the files, which exists, was not read.
    unread: Option<FileError>,
}

/// An entry, and where it is written.
#[derive(Debug)]
struct Line {
    entry: Entry,
    file: String,
    number: usize,
    /// Whether a file of constraints has it.
    is_constraint: bool,
}

/// A package index that a requirements file names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NamedIndex<'a> {
    /// It replaces the default index. For pip, it also replaces all that were named before it.
    Main(&'a str),
    /// It is searched too.
    Extra(&'a str),
    /// A directory or a page with wheels.
    Links(&'a str),
}

impl Requirements {
    /// Reads the requirements `file` of the project in `dir`.
    #[must_use]
    pub fn read(dir: &Path, file: &str) -> Self {
        let mut requirements = Self::default();
        requirements.include(dir, file, false);
        requirements
    }

    fn include(&mut self, dir: &Path, file: &str, is_constraint: bool) {
        if !self.files.insert(file.into()) || self.files.len() > FILES_MAX {
            return;
        }
        let text = files::read_text(&dir.join(file), FILE_BYTES_MAX).unwrap_or_else(|error| {
            // The selection of a package's files reports those that are missing.
            if !matches!(error, FileError::Missing { .. }) {
                self.unread = Some(error);
            }
            String::new()
        });

        for (number, text) in logical_lines(&text) {
            for entry in entries(&text) {
                let kind = entry.kind;
                let line = Line { entry, file: file.into(), number, is_constraint };
                let included = if line.is_include() { line.project_path() } else { None };
                self.lines.push(line);
                if let Some(included) = included {
                    self.include(dir, &included, is_constraint || kind == Kind::Constraints);
                }
            }
        }
    }

    /// Returns the paths in the project `dir` that an installation needs, with the files that were read.
    #[must_use]
    pub fn local_paths(&self, dir: &Path) -> Vec<String> {
        let mut paths = Vec::from_iter(self.files.iter().cloned());
        for line in self.lines.iter().filter(|line| !line.is_include()) {
            let Some(path) = line.project_path() else { continue };
            let is_needed = |name: &str| match line.entry.kind {
                Kind::Requirement | Kind::Editable => BUILD_FILES.contains(&name),
                _ => is_archive(name),
            };
            let found = dir.join(&path).read_dir().into_iter().flatten().flatten();
            let names = found.filter_map(|entry| entry.file_name().into_string().ok());
            let needed = names.filter(|name| is_needed(name));
            paths.extend(needed.filter_map(|name| within_project(&Path::new(&path).join(name))));
            paths.push(path);
        }
        paths
    }

    /// Returns the indexes that the files name.
    pub fn indexes(&self) -> impl Iterator<Item = NamedIndex<'_>> {
        self.lines.iter().filter_map(|Line { entry, .. }| match entry.kind {
            Kind::MainIndex => Some(NamedIndex::Main(&entry.value)),
            Kind::ExtraIndex => Some(NamedIndex::Extra(&entry.value)),
            Kind::Links => Some(NamedIndex::Links(&entry.value)),
            _ => None,
        })
    }

    /// Returns whether [`Self::indexes`] is the whole truth. It is not if a variable or a file that was
    /// not read, such as one at a URL, can name an index.
    #[must_use]
    pub fn are_indexes_known(&self) -> bool {
        let hides_some = |line: &Line| {
            (line.is_include() && line.project_path().is_none())
                || (line.is_option() && line.entry.value.contains("${"))
        };
        self.unread.is_none() && self.files.len() <= FILES_MAX && !self.lines.iter().any(hides_some)
    }

    /// If only some requirements have hashes, which pip refuses, returns the texts of two files with
    /// which it installs them from the project at `root`. The first has those with hashes, and is to be
    /// installed without dependencies.
    ///
    /// `uv export` writes no hashes for directories and repositories.
    #[must_use]
    pub fn split_by_hashes(&self, root: &Path) -> Option<[String; 2]> {
        // The mark makes pip read UTF-8 in any locale.
        let [mut checked, mut rest] = ["\u{feff}"; 2].map(String::from);
        let mut kinds = BTreeSet::new();
        for line in self.lines.iter().filter(|line| !line.is_constraint) {
            let Entry { kind, value, text, has_hash } = &line.entry;
            let absolute = line.project_path().map(|path| root.join(path));
            let absolute = absolute.map(|path| shell_word(&path.to_string_lossy()));
            let text = match (kind, absolute) {
                (Kind::Include, Some(_)) => continue,
                (Kind::Constraints, Some(path)) => format!("-c {path}\n"),
                (Kind::Links, Some(path)) => format!("-f {path}\n"),
                _ => format!("{text}\n"),
            };

            if line.is_option() || *has_hash {
                checked += &text;
            }
            if !has_hash {
                rest += &text;
            } else if !value.contains("://") {
                // The pin keeps the checked version. pip would fetch a URL again, unchecked.
                rest += &format!("{value}\n");
            }
            if !line.is_option() {
                kinds.insert(has_hash);
            }
        }
        (kinds.len() == 2).then_some([checked, rest])
    }
}

impl Line {
    const fn is_include(&self) -> bool {
        matches!(self.entry.kind, Kind::Include | Kind::Constraints)
    }

    const fn is_option(&self) -> bool {
        !matches!(self.entry.kind, Kind::Requirement | Kind::Editable)
    }

    /// Returns a requirement without its markers.
    fn requirement(&self) -> &str {
        self.entry.value.split(';').next().unwrap_or_default().trim()
    }

    /// Returns the path that it names, if it names one, from the top of the project.
    fn path(&self) -> Option<PathBuf> {
        let source = self.requirement();
        let is_path = source.starts_with('.') || source.contains(['/', '\\']) || is_archive(source);
        match self.entry.kind {
            _ if self.entry.value.contains("://") => None,
            Kind::OtherOption | Kind::Invalid => None,
            Kind::Requirement if !is_path => None,
            // It may have extras, as `./lib[fast]` does.
            Kind::Requirement | Kind::Editable => source.split('[').next().map(Into::into),
            _ => Some(Path::new(&self.file).parent()?.join(&self.entry.value)),
        }
    }

    fn project_path(&self) -> Option<String> {
        within_project(&self.path()?)
    }
}

/// Returns the text of a requirements file without Ganglion's node and SDK, whether it has them by name
/// or as a path into a checkout. The other lines keep their numbers.
#[must_use]
pub fn without_own_packages(text: &str) -> String {
    let mut kept = Vec::new();
    for (number, line) in logical_lines(text) {
        let name = line.to_lowercase().replace('_', "-");
        if !OWN_PACKAGES.iter().any(|own| name.starts_with(own)) && !name.ends_with("sdk/python") {
            kept.resize(number - 1, String::new());
            kept.push(line);
        }
    }
    kept.join("\n") + "\n"
}

fn is_archive(name: &str) -> bool {
    ARCHIVES.iter().any(|end| name.ends_with(end))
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

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// Writes a project, and reads the first of its files.
    fn read(files: &[(&str, &str)]) -> (Requirements, Vec<String>) {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = dir.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        let requirements = Requirements::read(dir.path(), files[0].0);
        let paths = requirements.local_paths(dir.path());
        (requirements, paths)
    }

    #[test]
    fn an_included_file_is_found_in_every_form_that_pip_reads() {
        for text in [
            "# Libraries\r-r base.txt\r",
            "# Libraries\x0c-r base.txt",
            "# Libraries\u{2028}-r base.txt",
            "# A comment does not continue \\\n-r base.txt",
            "\u{feff}-r base.txt\r\n",
            "-rbase.txt",
            "-r\tbase.txt  # the rest",
            "-r \\\r\n  base.txt",
            "-r ba\\\nse.txt",
            "-r 'base'.txt",
            "--requirem=base.txt",
            "--pre -c ./base.txt",
        ] {
            let (requirements, paths) =
                read(&[("r.txt", text), ("base.txt", "-r r.txt\n-i a://b")]);
            assert_eq!(paths, ["base.txt", "r.txt"], "{text:?}");
            assert_eq!(Vec::from_iter(requirements.indexes()), [NamedIndex::Main("a://b")]);
        }
    }

    #[test]
    fn each_option_of_a_line_counts() {
        let text =
            "--no-index -f 'my wheels' --extra-index=a://b\na==1 --hash=sha256:00 -r ignored";
        let (requirements, paths) = read(&[("r.txt", text), ("my wheels/a.whl", "")]);
        assert_eq!(paths, ["r.txt", "my wheels/a.whl", "my wheels"]);
        assert_eq!(
            Vec::from_iter(requirements.indexes()),
            [NamedIndex::Links("my wheels"), NamedIndex::Extra("a://b")]
        );
    }

    #[test]
    fn a_line_that_packing_refuses_hides_no_other_from_a_node() {
        let (requirements, _) = read(&[("r.txt", "a=1\n-f 'open\n-i a://b")]);
        assert_eq!(Vec::from_iter(requirements.indexes()), [NamedIndex::Main("a://b")]);
        assert!(requirements.are_indexes_known() && requirements.check().is_err());
        for text in ["-r https://a.test/r.txt", "-i ${INDEX}"] {
            assert!(!read(&[("r.txt", text)]).0.are_indexes_known(), "{text}");
        }
    }

    #[test]
    fn requirements_are_split_only_if_some_lack_a_hash() {
        let hashed = "-f .\r-c ../pins.txt\ra==1 \\\r --hash=sha256:00\rb @ a://b --hash=sha256:11";
        let split = |text| {
            let files = [("r.txt", text), ("deps/r.txt", hashed), ("pins.txt", "c==3")];
            read(&files).0.split_by_hashes("/my project".as_ref())
        };
        let options = "\u{feff}-f '/my project/deps'\n-c '/my project/pins.txt'\n";
        let checked = format!("{options}a==1  --hash=sha256:00\nb @ a://b --hash=sha256:11\n");
        assert_eq!(split("-r deps/r.txt\n-e ."), Some([checked, format!("{options}a==1\n-e .\n")]));
        assert_eq!([split("-r deps/r.txt"), split("-e .")], [None, None]);
    }

    #[test]
    fn an_own_package_goes_with_all_its_lines() {
        let text = "a\rganglion_sdk==1 \\\r --hash=sha256:00\r./sdk/python # ours\rb";
        assert_eq!(without_own_packages(text), "a\n\n\n\nb\n");
    }
}

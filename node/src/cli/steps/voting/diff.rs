//! Compares the files of two packages, for `ganglion propose` and `review`. Nothing in them is run.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use ganglion_api::Client;
use ganglion_api::package::{PackageState, PackageStatus};
use ganglion_base::exit::Failure;
use ganglion_base::files::{FileError, read_bytes};
use ganglion_base::text::line;
use ganglion_base::units::show_bytes;
use ganglion_config::package::{FILE_NAME, Project};
use ganglion_package::Packed;
use ganglion_types::package::{BYTES_MAX, PackageId};
use similar::{ChangeTag, TextDiff};

use crate::cli::steps::project::download::fetch;

/// After this long for one file, the diff is still right, but no longer the shortest.
const DIFF_TIME: Duration = Duration::from_secs(1);
/// A larger file is described by its size.
const TEXT_BYTES_MAX: usize = 1 << 20;
/// More names get a line each.
const FILES_PER_LINE: usize = 6;
/// The extensions of files that are listed first.
const PROGRAMS: &str = "py pyc pyi pth so whl sh js mjs cjs ts rs c cpp go jar wasm toml cfg";

/// A package's files by path.
pub(super) type Files = BTreeMap<String, Vec<u8>>;

/// Downloads a package from the node. Without a package, there are no files.
pub(crate) fn download(client: &Client, id: Option<PackageId>) -> Result<Files, Failure> {
    let Some(id) = id else { return Ok(Files::new()) };
    let mut status = PackageStatus::new(id, false);
    status.state = PackageState::Fetched;
    unpacked(|dir| fetch(client, &status, dir))
}

/// Returns a package's `ganglion.toml`, if the node has it.
pub(crate) fn project(client: &Client, id: Option<PackageId>) -> Option<Project> {
    let files = download(client, id).ok()?;
    Project::parse(FILE_NAME, str::from_utf8(files.get(FILE_NAME)?).ok()?).ok()
}

pub(crate) fn of_packed(packed: &Packed) -> Result<Files, Failure> {
    let bytes: Vec<u8> = packed.parts().flat_map(|(_, part)| part).copied().collect();
    unpacked(|dir| {
        let unpacked = ganglion_sandbox::archive::unpack(&bytes[..], dir, packed.id().size);
        Ok(unpacked.map_err(anyhow::Error::new)?)
    })
}

/// Reads what `unpack` writes. Nodes unpack in the same way, so these are the files that they run.
fn unpacked(unpack: impl FnOnce(&Path) -> Result<(), Failure>) -> Result<Files, Failure> {
    let failed = |source| FileError::Io { verb: "use", path: std::env::temp_dir(), source };
    let scratch = tempfile::tempdir().map_err(failed)?;
    let top = scratch.path().join("files");
    unpack(&top)?;

    let mut files = Files::new();
    let mut open = vec![top.clone()];
    while let Some(path) = open.pop() {
        if path.is_dir() {
            for entry in fs::read_dir(&path).map_err(failed)? {
                open.push(entry.map_err(failed)?.path());
            }
        } else if let Ok(name) = path.strip_prefix(&top) {
            files.insert(name.to_string_lossy().into_owned(), read_bytes(&path, BYTES_MAX)?);
        }
    }
    Ok(files)
}

/// The differences between two packages. Every text is escaped, because strangers wrote it.
#[derive(Debug, Default)]
pub(crate) struct Diff {
    old: Files,
    new: Files,
    /// The changed files, programs first, so that data cannot push them out of view.
    names: Vec<String>,
}

impl Diff {
    pub(crate) fn of(old: Files, new: Files) -> Self {
        let mut names = Vec::from_iter(BTreeSet::from_iter(old.keys().chain(new.keys()).cloned()));
        names.retain(|name| old.get(name) != new.get(name));
        // The project's file says what runs.
        names.sort_by_cached_key(|name| (name != FILE_NAME, !is_program(name, new.get(name))));
        Self { old, new, names }
    }

    fn state(&self, name: &str) -> &'static str {
        match (self.old.get(name), self.new.get(name)) {
            (None, _) => "new",
            (_, None) => "removed",
            _ => "changed",
        }
    }

    /// Returns a file before and after. A former version that is no text counts as empty, so that it
    /// cannot hide the new one.
    fn texts(&self, name: &str) -> Option<[String; 2]> {
        let before = text_of(self.old.get(name));
        let before = if self.new.contains_key(name) { before.unwrap_or_default() } else { before? };
        Some([before, text_of(self.new.get(name))?])
    }

    /// Names every changed file, with the size of its change. Later lines are indented by `indent`.
    pub(crate) fn summary(&self, indent: usize) -> String {
        let describe = |name: &String| {
            let change = self.texts(name).map_or(self.state(name).into(), |[before, after]| {
                let diff = compare(&before, &after);
                let count = |tag| diff.iter_all_changes().filter(|it| it.tag() == tag).count();
                format!("+{} -{}", count(ChangeTag::Insert), count(ChangeTag::Delete))
            });
            format!("{} ({change})", line(name))
        };
        let files = Vec::from_iter(self.names.iter().map(describe));
        match files.len() {
            0 => "no file's content changes".into(),
            1..=FILES_PER_LINE => files.join(", "),
            _ => files.join(&format!(",\n{:indent$}", "")),
        }
    }

    /// Names the added or changed files that the diff cannot show. Any of them could be code.
    pub(crate) fn unread(&self) -> Vec<String> {
        let unread = self.names.iter().filter(|name| text_of(self.new.get(*name)).is_none());
        unread.map(|name| line(name).into_owned()).collect()
    }

    /// Passes the first `limit` lines of a unified diff to `show`, one at a time, and then a count of
    /// the others.
    pub(crate) fn show<E>(
        &self,
        limit: usize,
        mut show: impl FnMut(&str) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut count = 0;
        let mut offer = |text: &dyn Fn() -> String| {
            count += 1;
            if count <= limit { show(&text()) } else { Ok(()) }
        };

        for name in &self.names {
            let heading = format!("=== {} ({})", line(name), self.state(name));
            let Some([before, after]) = self.texts(name) else {
                let size = self.new.get(name).or(self.old.get(name)).map_or(0, Vec::len);
                offer(&|| format!("{heading}: {}, not shown as text", show_bytes(size as u64)))?;
                continue;
            };

            offer(&|| heading.clone())?;
            for hunk in compare(&before, &after).unified_diff().iter_hunks() {
                offer(&|| hunk.header().to_string())?;
                for change in hunk.iter_changes() {
                    let content = change.value().trim_end_matches(['\r', '\n']);
                    offer(&|| format!("{}{}", change.tag(), line(&content.replace('\t', "    "))))?;
                }
            }
        }
        if count > limit { show(&format!("... and {} more lines", count - limit)) } else { Ok(()) }
    }
}

fn compare<'a>(before: &'a str, after: &'a str) -> TextDiff<'a, 'a, str> {
    // Without the library's feature `std`, this does not compile, while `timeout` would be ignored.
    TextDiff::configure().deadline(Instant::now() + DIFF_TIME).diff_lines(before, after)
}

fn is_program(name: &str, content: Option<&Vec<u8>>) -> bool {
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
    PROGRAMS.split(' ').any(|known| known == extension)
        || name.contains("requirements")
        || content.is_some_and(|bytes| bytes.starts_with(b"#!") || bytes.starts_with(b"\x7fELF"))
}

/// Python also runs sources in other encodings, so bytes that are not UTF-8 are escaped.
fn text_of(file: Option<&Vec<u8>>) -> Option<String> {
    let bytes = file.map_or(&[][..], Vec::as_slice);
    if bytes.len() > TEXT_BYTES_MAX || bytes.contains(&0) {
        return None;
    }
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().escape_ascii().map(char::from));
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(all: &[(&str, &[u8])]) -> Files {
        all.iter().map(|(name, bytes)| ((*name).into(), bytes.to_vec())).collect()
    }

    fn lines(diff: &Diff, limit: usize) -> Vec<String> {
        let mut lines = Vec::new();
        let collect = |line: &str| {
            lines.push(line.to_owned());
            Ok::<_, ()>(())
        };
        diff.show(limit, collect).unwrap();
        lines
    }

    #[test]
    fn every_change_is_shown_and_stays_text() {
        let old = files(&[("a.py", b"x = 1\ny = 2\n"), ("gone", b"z\n"), ("same", b"s")]);
        let new = files(&[("a.py", b"x = 1\ny = 3\x1b[2J\n"), ("b\n.so", b"\0"), ("same", b"s")]);
        let diff = Diff::of(old, new);

        assert_eq!(diff.summary(0), r"a.py (+1 -1), b\n.so (new), gone (+0 -1)");
        assert_eq!(diff.unread(), [r"b\n.so"]);
        let lines = lines(&diff, usize::MAX);
        assert_eq!(lines[2..5], [" x = 1", "-y = 2", r"+y = 3\u{1b}[2J"]);
        assert!(lines[5].ends_with("not shown as text"));
    }

    #[test]
    fn neither_data_nor_an_encoding_nor_a_former_binary_hides_a_program() {
        let old = files(&[("validator.py", b"\0")]);
        let mut new = files(&[("validator.py", b"# caf\xe9\nhalf = 777\n")]);
        new.extend((0..9).map(|number| (format!("data/{number}.csv"), b"row\n".repeat(50))));
        let diff = Diff::of(old, new);

        let summary = diff.summary(0);
        assert!(summary.starts_with("validator.py (+2 -0),\n") && summary.lines().count() == 10);
        assert_eq!(lines(&diff, 4)[2..], [r"+# caf\xe9", "+half = 777", "... and 468 more lines"]);
        assert!(diff.unread().is_empty());
    }
}

//! Compares the files of two packages, for `ganglion propose` and `review`. Nothing in them is run.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::Duration;

use ganglion_api::package::{PackageState, PackageStatus};
use ganglion_base::text::line;
use ganglion_config::package::{FILE_NAME, Project};
use ganglion_runtime::package::Packed;
use ganglion_types::package::{BYTES_MAX, PackageId};
use similar::{ChangeTag, TextDiff};

use crate::api::Client;
use crate::cli::exit::Failure;
use crate::cli::package::download;
use crate::files::{FileError, read_bytes};
use crate::units::show_bytes;

/// After this long for one file, the diff is still right, but no longer the shortest.
const DIFF_TIME: Duration = Duration::from_secs(1);
/// A larger file is described by its size.
const TEXT_BYTES_MAX: usize = 1 << 20;
const NAMED_MAX: usize = 6;

/// A package's files by path.
pub(super) type Files = BTreeMap<String, Vec<u8>>;

/// Downloads a package from the node. Without a package, there are no files.
pub(super) fn download(client: &Client, id: Option<PackageId>) -> Result<Files, Failure> {
    let Some(id) = id else { return Ok(Files::new()) };
    let mut status = PackageStatus::new(id, false);
    status.state = PackageState::Fetched;
    unpacked(|dir| download::fetch(client, &status, dir))
}

/// Returns a package's `ganglion.toml`, if the node has it.
pub(super) fn project(client: &Client, id: Option<PackageId>) -> Option<Project> {
    let files = download(client, id).ok()?;
    Project::parse(FILE_NAME, str::from_utf8(files.get(FILE_NAME)?).ok()?).ok()
}

pub(super) fn of_packed(packed: &Packed) -> Result<Files, Failure> {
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

/// The differences between two packages. Every line is escaped, because strangers wrote it.
#[derive(Debug, Default)]
pub(super) struct Diff {
    /// Each changed file, with the size of its change.
    files: Vec<String>,
    /// A unified diff.
    pub(super) lines: Vec<String>,
}

impl Diff {
    pub(super) fn of(old: &Files, new: &Files) -> Self {
        let mut diff = Self::default();
        // The project's file says what runs, so other files must not push it out of view.
        let names = old.keys().chain(new.keys()).map(|name| (name != FILE_NAME, name));
        for (_, name) in BTreeSet::from_iter(names) {
            if old.get(name) != new.get(name) {
                diff.add(&line(name), old.get(name), new.get(name));
            }
        }
        diff
    }

    fn add(&mut self, name: &str, old: Option<&Vec<u8>>, new: Option<&Vec<u8>>) {
        let state = match (old, new) {
            (None, _) => "new",
            (_, None) => "removed",
            _ => "changed",
        };
        let Some((before, after)) = text_of(old).zip(text_of(new)) else {
            let size = show_bytes(new.or(old).map_or(0, Vec::len) as u64);
            self.files.push(format!("{name} ({state})"));
            return self.lines.push(format!("=== {name} ({state}): {size}, not shown as text"));
        };

        self.lines.push(format!("=== {name} ({state})"));
        let text = TextDiff::configure().timeout(DIFF_TIME).diff_lines(before, after);
        for hunk in text.unified_diff().iter_hunks() {
            self.lines.push(hunk.header().to_string());
            for change in hunk.iter_changes() {
                let content = change.value().trim_end_matches(['\r', '\n']).replace('\t', "    ");
                self.lines.push(format!("{}{}", change.tag(), line(&content)));
            }
        }

        let count = |tag| text.iter_all_changes().filter(|change| change.tag() == tag).count();
        self.files.push(format!(
            "{name} (+{} -{})",
            count(ChangeTag::Insert),
            count(ChangeTag::Delete)
        ));
    }

    /// Names the changed files.
    pub(super) fn summary(&self) -> String {
        let named = self.files[..self.files.len().min(NAMED_MAX)].join(", ");
        match self.files.len() {
            0 => "no file's content changes".into(),
            1..=NAMED_MAX => named,
            all => format!("{named} and {} more", all - NAMED_MAX),
        }
    }
}

fn text_of(file: Option<&Vec<u8>>) -> Option<&str> {
    let bytes = file.map_or(&[][..], Vec::as_slice);
    std::str::from_utf8(bytes).ok().filter(|text| text.len() <= TEXT_BYTES_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_change_is_shown_and_stays_text() {
        let files = |all: &[(&str, &[u8])]| -> Files {
            all.iter().map(|(name, bytes)| ((*name).into(), bytes.to_vec())).collect()
        };
        let old = files(&[("a.py", b"x = 1\ny = 2\n"), ("gone", b"z\n"), ("same", b"s")]);
        let new = files(&[("a.py", b"x = 1\ny = 3\x1b[2J\n"), ("b\n.so", b"\xff"), ("same", b"s")]);
        let diff = Diff::of(&old, &new);

        assert_eq!(diff.summary(), r"a.py (+1 -1), b\n.so (new), gone (+0 -1)");
        assert_eq!(diff.lines[2..5], [" x = 1", "-y = 2", r"+y = 3\u{1b}[2J"]);
        assert!(diff.lines[5].ends_with("not shown as text"));
    }
}

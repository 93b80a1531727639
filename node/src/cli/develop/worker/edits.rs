//! Notices the edits of a project for `ganglion dev`, and keeps its environment between them.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use ganglion_config::internal::local_paths;

use super::lineup::Project;
use crate::cli::exit::Failure;
use crate::cli::output;
use crate::files::{self, Access, FileError};

/// Polling works on every file system, and a project has few sources.
const POLL: Duration = Duration::from_millis(150);
/// The most directory entries that one poll looks at.
const ENTRIES_MAX: usize = 10_000;
const SOURCES: [&str; 2] = ["py", "toml"];
/// The directory of the installed package, in the project. Hidden names are never packed.
const ENVIRONMENT: &str = ".ganglion-dev";

/// The time of change and the size of each watched file.
pub(super) type Files = BTreeMap<PathBuf, (Option<SystemTime>, u64)>;

/// Looks at the sources below `dir`, and at the `named` files. Other files are ignored, because a
/// worker that writes a log would otherwise start a play after every play.
pub(super) fn snapshot(dir: &Path, named: &[PathBuf]) -> Files {
    let mut paths = named.to_vec();
    let mut open = vec![dir.to_owned()];
    let mut left = ENTRIES_MAX;
    while let Some(dir) = open.pop() {
        for entry in fs::read_dir(dir).into_iter().flatten().flatten().take(left) {
            left -= 1;
            let path = entry.path();
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                open.extend(has_sources(&path).then_some(path));
            } else if path.extension().is_some_and(|kind| SOURCES.iter().any(|it| kind == *it)) {
                paths.push(path);
            }
        }
    }

    let found = paths.into_iter().filter_map(|path| Some((path.metadata().ok()?, path)));
    found.map(|(found, path)| (path, (found.modified().ok(), found.len()))).collect()
}

fn has_sources(dir: &Path) -> bool {
    let name = dir.file_name().unwrap_or_default().to_string_lossy();
    let is_generated = ["testnet.json", "pyvenv.cfg"].iter().any(|mark| dir.join(mark).exists());
    !(is_generated || name.starts_with('.') || ["__pycache__", "node_modules"].contains(&&*name))
}

/// Adds the files that a play has named for the first time, and drops those that it no longer does.
pub(super) fn updated(before: Files, mut now: Files) -> Files {
    for (path, state) in &mut now {
        *state = before.get(path).copied().unwrap_or(*state);
    }
    now
}

/// Waits until the files differ from `known`, and have stopped changing.
pub(super) async fn wait(dir: &Path, named: &[PathBuf], known: &Files) {
    let mut last = known.clone();
    loop {
        tokio::time::sleep(POLL).await;
        let now = snapshot(dir, named);
        if now != *known && now == last {
            return;
        }
        last = now;
    }
}

/// Locks and returns the directory in which the project is installed. It is emptied when the
/// requirements change.
pub(super) fn environment(project: &Project) -> Result<(PathBuf, File), Failure> {
    let dir = project.dir.join(ENVIRONMENT);
    files::create_private_dir(&dir)?;
    let failed = |source| FileError::Io { verb: "lock", path: dir.clone(), source };
    let lock = File::open(&dir).map_err(failed)?;
    if lock.try_lock().is_err() {
        output::note("Waiting for another `ganglion dev` to finish its play.");
        lock.lock().map_err(failed)?;
    }

    let installed = dir.join(&requirements_digest(project)?.to_hex()[..16]);
    if !installed.exists() {
        for old in fs::read_dir(&dir).map_err(failed)?.flatten() {
            // A leftover only wastes space.
            let _ = fs::remove_dir_all(old.path());
        }
        files::write_atomic(&dir.join(".gitignore"), b"*\n", Access::Shared, true)?;
        files::create_private_dir(&installed)?;
        output::note("Installing the package as a stranger's node would.");
    }
    Ok((installed, lock))
}

/// Hashes everything that decides what the environment contains.
fn requirements_digest(project: &Project) -> Result<blake3::Hash, Failure> {
    let file = &project.packed.project;
    let mut hasher = blake3::Hasher::new();
    hasher.update(format!("{:?} {} {:?}", file.python, file.confined, project.dir).as_bytes());

    let needed =
        file.requirements.as_ref().map(|name| local_paths(&project.dir, name)).transpose()?;
    for name in needed.unwrap_or_default() {
        let path = project.dir.join(&name);
        let failed = |source| FileError::Io { verb: "read", path: path.clone(), source };
        hasher.update_reader(File::open(&path).map_err(failed)?).map_err(failed)?;

        // A directory that pip builds is copied into the environment, so its sources count too.
        if ["pyproject.toml", "setup.py"].iter().any(|build| name.ends_with(build)) {
            hasher.update(project.packed.id().digest.as_bytes());
        }
    }
    Ok(hasher.finalize())
}

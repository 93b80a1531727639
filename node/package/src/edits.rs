//! Notices the edits of a project. It polls, which works on every file system.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use ganglion_base::list_files;
use ganglion_config::package::Project;

use crate::disk::blocking;

const POLL: Duration = Duration::from_millis(150);
/// A large project is polled less often, so that this takes at most a twentieth of a core.
const PAUSE_FACTOR: u32 = 20;
const ENTRIES_MAX: usize = 100_000;

/// The files of a project at one moment. Others, such as a worker's log, start no local run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watched {
    dir: PathBuf,
    named: Vec<PathBuf>,
    /// The time of change and the size of each file.
    files: BTreeMap<PathBuf, (Option<SystemTime>, u64)>,
    is_whole: bool,
}

impl Watched {
    /// Looks at the sources of the project in `dir`, and at `named` paths, which need not exist yet.
    #[must_use]
    pub fn of(dir: &Path, named: Vec<PathBuf>) -> Self {
        let sources = Project::read(dir).unwrap_or_default().sources(dir, ENTRIES_MAX);
        let is_whole = sources.is_some();

        let mut paths = Vec::from_iter(sources.iter().flatten().map(|name| dir.join(name)));
        for path in named.iter().filter(|path| !dir.starts_with(path)) {
            match list_files(path, ENTRIES_MAX, &|_, _| true) {
                Ok(listing) => paths.extend(listing.files.iter().map(|name| path.join(name))),
                Err(_) => paths.push(path.clone()),
            }
        }

        let found = paths.into_iter().filter_map(|path| Some((path.metadata().ok()?, path)));
        let files = found.map(|(found, path)| (path, (found.modified().ok(), found.len())));
        Self { dir: dir.into(), files: files.collect(), named, is_whole }
    }

    /// Returns a warning if some files are not watched.
    #[must_use]
    pub fn warning(&self) -> Option<String> {
        (!self.is_whole).then(|| {
            format!(
                "the project has over {ENTRIES_MAX} sources and directories, or an unreadable \
                 name, so only the files in commands are watched"
            )
        })
    }

    /// Waits until the files differ, and have stopped changing.
    pub async fn changed(&self) {
        let mut last = self.clone();
        loop {
            let began = Instant::now();
            let Self { dir, named, .. } = last.clone();
            let now = blocking(move || Self::of(&dir, named)).await;
            if now != *self && now == last {
                return;
            }

            let rest = if now == *self { began.elapsed() * PAUSE_FACTOR } else { POLL };
            last = now;
            tokio::time::sleep(rest.max(POLL)).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_that_a_play_needs_are_watched_even_while_it_cannot_be_packed() {
        let top = tempfile::tempdir().unwrap();
        let look = || Watched::of(top.path(), vec![top.path().join("entry")]);
        let is_noticed = |name: &str, text: &str| {
            let before = look();
            let path = top.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
            look() != before
        };

        assert!(is_noticed("ganglion.toml", "include = ["));
        assert!(is_noticed("ganglion.toml", "include = ['tasks']\nrequirements = 'r.txt'"));
        for name in ["tasks/b.json", "r.txt", "miners/own.py", "entry/weights.bin"] {
            assert!(is_noticed(name, ""), "{name}");
        }
        for name in ["worker.log", "env/conda-meta/a", "env/lib/a.py", "testnet/a.py", ".#a.py"] {
            assert!(!is_noticed(name, ""), "{name}");
        }
    }
}

//! Decides which of the machine's files a runner sees. They appear read-only, at their usual paths.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use super::Arguments;
use super::runner::{Runner, head, named_file};
use crate::error::MachineFault;
use crate::spec::Settings;

/// System paths that every runner sees. This is not all of `/usr`, because projects are often
/// installed in `/usr/src` or `/usr/local`.
const SYSTEM: [&str; 16] = [
    "/bin",
    "/lib",
    "/lib64",
    "/usr/bin",
    "/usr/include",
    "/usr/lib",
    "/usr/lib64",
    "/usr/libexec",
    "/usr/share",
    "/usr/local/bin",
    "/usr/local/lib",
    "/etc/alternatives",
    "/etc/crypto-policies",
    "/etc/ld.so.cache",
    "/sys/devices/system/cpu",
    "/sys/devices/system/node",
];
/// Paths that the sandbox provides itself, and that a host mount must not replace.
const RESERVED: [&str; 5] = ["/", "/tmp", "/proc", "/dev", super::SUBMISSION_DIR];
const LINKS_MAX: u32 = 40;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Entry {
    Shown,
    Hidden,
    Link(PathBuf),
}

/// The mount plan, by canonical path. A path's nearest ancestor entry decides whether it is
/// visible.
#[derive(Debug, Default)]
pub(super) struct MountPlan(BTreeMap<PathBuf, Entry>);

impl MountPlan {
    pub(super) fn of(settings: &Settings, runner: &Runner) -> Result<Self, MachineFault> {
        let mut mounts = Self::default();
        let needed = runner.libraries.iter().chain(&runner.files).map(PathBuf::as_path);
        for path in SYSTEM.map(Path::new).into_iter().chain(needed) {
            mounts.show(path);
        }
        for path in java_settings(&runner.program) {
            mounts.show(&path);
        }
        mounts.show_program(&runner.program);
        for path in &settings.runner_paths {
            if mounts.show(path).is_none() {
                let why = if path.exists() { "cannot be shown as a whole" } else { "is missing" };
                let why = format!("{} of runner_paths {why}", path.display());
                return Err(MachineFault::Runner(why));
            }
        }
        // Limit mounts to what the package may read, or it could list a key as one of the runner's
        // files.
        if let Some(confinement) = &settings.confinement {
            let allowed =
                || confinement.read.iter().map(PathBuf::as_path).chain(SYSTEM.map(Path::new));
            // Drop mounts nested in a mounted directory, because their source paths could be
            // swapped.
            for whole in settings.runner_paths.iter().filter_map(|path| path.canonicalize().ok()) {
                mounts.0.retain(|path, _| *path == whole || !path.starts_with(&whole));
            }
            mounts.0.retain(|path, entry| {
                *entry != Entry::Shown || allowed().any(|above| path.starts_with(above))
            });
        }
        // A file that appears in both the runner's and the scorer's command, such as shared
        // settings, stays visible.
        let shared = runner.files.iter().chain([&runner.program]);
        let shared: Vec<_> = shared.filter_map(|file| file.canonicalize().ok()).collect();
        let scorer = scorer_files(&settings.scorer).filter(|file| !shared.contains(file));
        let private = settings.private.iter().filter_map(|path| path.canonicalize().ok());
        mounts.0.extend(scorer.chain(private).map(|path| (path, Entry::Hidden)));
        Ok(mounts)
    }

    /// Makes a program visible, with the `lib` directory next to its `bin` directory.
    pub(super) fn show_program(&mut self, program: &Path) {
        let real = self.show(program);
        if let Some(bin) = real.as_deref().and_then(Path::parent).filter(|dir| dir.ends_with("bin"))
        {
            self.show(&bin.with_file_name("lib"));
        }
    }

    /// Makes a path visible, with the symbolic links that lead to it. Returns its canonical path.
    pub(super) fn show(&mut self, path: &Path) -> Option<PathBuf> {
        let real = self.follow(PathBuf::new(), &std::path::absolute(path).ok()?, LINKS_MAX)?;
        if RESERVED.iter().any(|reserved| real == Path::new(reserved)) {
            return None;
        }
        self.0.entry(real.clone()).or_insert(Entry::Shown);
        Some(real)
    }

    fn follow(&mut self, mut real: PathBuf, path: &Path, links_left: u32) -> Option<PathBuf> {
        for part in path.components().filter(|part| *part != Component::CurDir) {
            if part == Component::ParentDir {
                real.pop();
                continue;
            }
            real.push(part);
            if real.symlink_metadata().ok()?.is_symlink() {
                let link = real.clone();
                real.pop();
                real = self.follow(real, &link.read_link().ok()?, links_left.checked_sub(1)?)?;
                self.0.insert(link, Entry::Link(real.clone()));
            }
        }
        Some(real)
    }

    fn is_below_shown(&self, path: &Path) -> bool {
        path.ancestors().skip(1).find_map(|above| self.0.get(above)) == Some(&Entry::Shown)
    }

    /// Adds the mounts, parents first.
    pub(super) fn mount(&self, all: &mut Arguments) {
        let mut parents = BTreeSet::new();
        let mut covers = Vec::new();
        for (path, entry) in &self.0 {
            let path = path.as_path();
            if self.is_below_shown(path) != (*entry == Entry::Hidden) {
                continue;
            }
            if *entry != Entry::Hidden {
                // Create the parent directories explicitly, or bubblewrap would make them
                // owner-only.
                let above: Vec<_> = path.ancestors().skip(1).collect();
                for parent in above.into_iter().rev().skip(1).filter(|dir| parents.insert(*dir)) {
                    all.options("--dir").add([parent]);
                }
            }
            match entry {
                Entry::Shown => all.options("--ro-bind").add([path, path]),
                Entry::Link(target) => all.options("--symlink").add([target, path]),
                Entry::Hidden if path.is_dir() => {
                    covers.push(path);
                    all.options("--tmpfs").add([path])
                }
                Entry::Hidden => all.options("--ro-bind /dev/null").add([path]),
            };
        }
        for cover in covers {
            all.options("--remount-ro").add([cover]);
        }
    }
}

/// Returns the configuration files that Java needs to start, except `management`, which may contain
/// passwords.
fn java_settings(program: &Path) -> impl Iterator<Item = PathBuf> {
    let entries =
        |dir: PathBuf| dir.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    let system =
        entries("/etc".into()).filter(|dir| dir.to_string_lossy().starts_with("/etc/java"));
    let own = program.canonicalize().ok().filter(|program| program.ends_with("bin/java"));
    let own = own.and_then(|java| Some(java.parent()?.with_file_name("conf")));
    system.chain(own).flat_map(entries).filter(|path| !path.ends_with("management"))
}

/// Returns the canonical paths of the scorer's scripts and data, and of their `__pycache__`
/// directories.
fn scorer_files(command: &[String]) -> impl Iterator<Item = PathBuf> {
    let module = |word: &str| named_file(&format!("{}.py", word.replace('.', "/"))).map(|(_, f)| f);
    let named = command.iter().filter_map(move |word| {
        named_file(word).map(|(_, file)| file).or_else(|| module(word))?.canonicalize().ok()
    });
    let is_interpreter = |file: &PathBuf| {
        file.parent().is_some_and(|dir| dir.ends_with("bin")) && head(file).starts_with(b"\x7fELF")
    };
    named.filter(move |file| !is_interpreter(file)).flat_map(|file| {
        [file.with_file_name("__pycache__").canonicalize().ok(), Some(file)].into_iter().flatten()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hides_private_files_but_not_the_runners_files() {
        let dir = tempfile::tempdir().expect("dir");
        let root = dir.path().canonicalize().expect("real path");
        std::fs::create_dir_all(root.join("project/data")).expect("creates");
        for file in ["project/scorer.py", "project/shared.json", "project/data/runner.py", "key"] {
            std::fs::write(root.join(file), "").expect("writes");
        }
        std::os::unix::fs::symlink("project", root.join("link")).expect("links");
        let text = |name: &str| root.join(name).to_string_lossy().into_owned();
        let settings = Settings {
            runner_paths: vec![root.join("link")],
            private: vec![root.join("link/data"), root.join("key")],
            scorer: vec![text("link/scorer.py"), format!("--with={}", text("link/shared.json"))],
            ..Settings::default()
        };
        let files = vec![root.join("project/data/runner.py"), root.join("project/shared.json")];
        let runner = Runner { files, program: "/bin/sh".into(), ..Runner::default() };
        let mut all = Arguments::default();
        MountPlan::of(&settings, &runner).expect("plans").mount(&mut all);
        let line = all.0.join(std::ffi::OsStr::new(" ")).to_string_lossy().replace(&text(""), "");
        for mount in [
            "--symlink project link --ro-bind project project --tmpfs project/data",
            "--ro-bind project/data/runner.py project/data/runner.py",
            "--ro-bind /dev/null project/scorer.py",
            "--remount-ro project/data",
        ] {
            assert!(line.contains(mount), "{mount} is not in {line}");
        }
        assert!(!line.contains("shared.json") && !line.contains(" key"), "{line}");
    }
}

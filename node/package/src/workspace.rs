//! Keeps a project's environments and downloads between commands (`docs/spec/packages.md`,
//! "Workspaces").
//!
//! ```text
//! HOME/projects/ID/
//! ├── source                 a link to the project; without the project, all of this is removed
//! ├── cache/                 the installer's home
//! ├── environments/KEY-N/
//! ├── runs/NAME/             one command's files and state
//! └── packages/              the workers' homes
//! ```
//!
//! A lock on the workspace lets one command install at a time. A shared lock on an environment or a
//! run says that it is in use, and so must be neither changed nor removed.
//!
//! Each project has its own downloads, because with a shared cache one package's build script could
//! change other projects.

use std::fs::{self, File, TryLockError};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{FileError, create_private_dir};
use ganglion_config::package::{Project, saved_archive};
use ganglion_types::Digest;
use ganglion_worker::provide_sdk;
use tempfile::TempDir;

use crate::disk::{hash_file, remove_dir};
use crate::host::Host;
use crate::indexes::InstallerSettings;
use crate::install::{FILES, InstallError, Site, copy_stand_in, note_quoted, prepare, unpack};
use crate::installer::built_sources;
use crate::interpreter::Interpreter;
use crate::pack::Packed;
use crate::programs::Installed;
use crate::progress::Progress;

/// The directory of all workspaces, in Ganglion's base directory.
pub(crate) const PROJECTS: &str = "projects";
const SOURCE: &str = "source";
const CACHE: &str = "cache";
const ENVIRONMENTS: &str = "environments";
const RUNS: &str = "runs";
const NAME_CHARS: usize = 16;
const LOCK_POLL: Duration = Duration::from_millis(100);

/// Keeps an installation from being changed or removed.
#[derive(Debug)]
pub(crate) struct Lease {
    _run: TempDir,
    _locks: [File; 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    /// The user's own code, whose versions share downloads and environments.
    Author,
    /// The user's own code, installed as any other machine might.
    Check,
    /// Code of others, whose versions share neither.
    Foreign,
}

/// Where commands install packages outside a node.
#[derive(Clone, Debug)]
pub struct Workspace {
    dir: PathBuf,
    /// Has the SDK, of which one process can provide only one copy.
    home: PathBuf,
    purpose: Purpose,
}

impl Workspace {
    /// Opens the workspace of the user's project in `dir`.
    ///
    /// # Errors
    /// If it cannot be created.
    pub fn of_author(home: &Path, dir: &Path) -> Result<Self, FileError> {
        // Release 0.5.0 installed here.
        remove_if_unused(&dir.join(".ganglion-dev"));
        Self::open(home, dir, Purpose::Author)
    }

    /// Opens the workspace for running the package in force on a node.
    ///
    /// # Errors
    /// If it cannot be created.
    pub fn of_node(home: &Path, data_dir: &Path) -> Result<Self, FileError> {
        // Release 0.5.0 installed here.
        remove_if_unused(&home.join("packages/check"));
        Self::open(home, data_dir, Purpose::Foreign)
    }

    /// Uses an empty directory, in which both installers are tried.
    #[must_use]
    pub fn for_check(empty: &Path) -> Self {
        Self { dir: empty.into(), home: empty.into(), purpose: Purpose::Check }
    }

    /// Uses an empty directory for code that is not trusted yet.
    #[must_use]
    pub fn for_review(empty: &Path) -> Self {
        Self { dir: empty.into(), home: empty.into(), purpose: Purpose::Foreign }
    }

    fn open(home: &Path, source: &Path, purpose: Purpose) -> Result<Self, FileError> {
        let all = home.join(PROJECTS);
        create_private_dir(&all)?;
        workspaces(home).filter(|dir| is_orphaned(dir)).for_each(|dir| remove_if_unused(&dir));

        let failed = |source| FileError::Io { verb: "use", path: all.clone(), source };
        let source = source.canonicalize().map_err(failed)?;
        let dir = all.canonicalize().map_err(failed)?.join(name_of(&(&source, purpose)));
        create_private_dir(&dir)?;
        match symlink(source, dir.join(SOURCE)) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(failed(error)),
            _ => Ok(Self { dir, home: home.into(), purpose }),
        }
    }

    /// Lets the nodes of `home` install this one package from the author's downloads.
    pub fn share_cache(&self, home: &Path, packed: &Packed) {
        let link = cache_link(home, &packed.id().digest);
        // After any failure, the node downloads for itself.
        let _ = link.parent().map(create_private_dir);
        let _ = fs::remove_file(&link);
        let _ = symlink(self.dir.join(CACHE), link);
    }

    /// Unpacks a package, and installs its requirements unless an environment has them. The caller
    /// must have the user's consent.
    ///
    /// # Errors
    /// The reason why a node could not use the package.
    pub async fn install(
        &self,
        packed: &Packed,
        host: &Host,
        progress: &mut dyn Progress,
    ) -> Result<Installed, InstallError> {
        let failed = |error| format!("cannot use {}: {error}", self.dir.display());
        let _installing = self.lock(progress).await.map_err(failed)?;
        let mut host = host.clone();
        host.allowed.data_dir.clone_from(&self.dir);
        host.hide(&self.dir);
        provide_sdk(&self.home);

        let (run, run_lock) = self.new_run().map_err(failed)?;
        let project = unpack(&packed.bytes[..], packed.index.size(), run.path())?;
        copy_stand_in(&project, run.path()).map_err(failed)?;
        let digest = packed.id().digest.to_hex();
        let own = requirements_of(&project, &run.path().join(FILES));
        let own = if self.purpose == Purpose::Author { own } else { None };
        let (mut requirements, sources) = own.unwrap_or((digest, String::new()));

        let python = Interpreter::find(project.python).await;
        if let (Ok(python), Some(_)) = (&python, &project.requirements) {
            // Another index may have other libraries under the same names.
            requirements += &InstallerSettings::read(python, &self.dir).await.identity();
        }
        let python = python.map(|it| (it.executable, it.minor));
        let key = name_of(&(requirements, python.ok(), host.allowed.confines(project.confined)?));
        let (environment, lock) = self.environment(&key, &sources).map_err(failed)?;
        if let Some(name) = &project.requirements
            && built_sources(&environment).as_ref() != Some(&sources)
        {
            progress.note(&format!("Installing {name} into {}.", environment.display()));
        }

        let site = Site {
            dir: run.path().into(),
            environment,
            sources,
            cache: (self.purpose == Purpose::Author).then(|| self.dir.join(CACHE)),
            is_isolated: self.purpose != Purpose::Foreign,
            tries_both: self.purpose == Purpose::Check,
        };
        let mut installed = Box::pin(prepare(&project, &host, &site, progress)).await?;
        installed.lease = Some(Lease { _run: run, _locks: [run_lock, lock] });

        // Only now, so that a mistyped requirement does not cost the environment that worked.
        for kind in [ENVIRONMENTS, RUNS] {
            entries(&self.dir.join(kind)).for_each(|dir| remove_if_unused(&dir));
        }
        Ok(installed)
    }

    /// Like [`Self::install`], for the user's own project in `dir`, whose author gets the errors.
    ///
    /// # Errors
    /// If the package has test data, or nodes could not use it.
    pub async fn install_own(
        &self,
        dir: &Path,
        packed: &Packed,
        host: &Host,
        progress: &mut dyn Progress,
    ) -> Result<Installed, Failure> {
        host.allowed.check().map_err(|why| Failure::input(Code::SETTINGS, why))?;
        host.check_published(dir, &packed.selection.files)?;

        let installed = Box::pin(self.install(packed, host, progress)).await.map_err(|why| {
            if let Some(failure) = Failure::of_machine(&why.text) {
                return failure;
            }
            let first = note_quoted(&why.text, progress);
            let hint = if why.is_kernel_limited {
                "Upgrade the kernel, or check that `requirements` names only packages with wheels."
            } else {
                "Correct the file that `requirements` names, or `python` in ganglion.toml."
            };
            Failure::check(Code::PACKAGE_CONTENT, format!("nodes cannot use the package: {first}"))
                .with_hint(hint)
        })?;
        if let Some(warning) = &installed.warning {
            progress.note(&format!("Warning: {warning}"));
        }
        Ok(installed)
    }

    async fn lock(&self, progress: &mut dyn Progress) -> io::Result<File> {
        let lock = File::open(&self.dir)?;
        loop {
            match lock.try_lock() {
                Err(TryLockError::WouldBlock) => tokio::time::sleep(LOCK_POLL).await,
                locked => return Ok(locked.map(|()| lock)?),
            }
            progress.show("waiting for another command, which is installing");
        }
    }

    fn new_run(&self) -> io::Result<(TempDir, File)> {
        fs::create_dir_all(self.dir.join(RUNS))?;
        let run = TempDir::with_prefix_in("", self.dir.join(RUNS).canonicalize()?)?;
        let lock = hold(run.path())?;
        Ok((run, lock))
    }

    /// Finds an environment of `key` that has these sources, or else one that may be changed.
    fn environment(&self, key: &str, sources: &str) -> io::Result<(PathBuf, File)> {
        let mut all = (0..u32::MAX).map(|n| self.dir.join(ENVIRONMENTS).join(format!("{key}-{n}")));
        let fits = |dir: &PathBuf| built_sources(dir).as_deref() == Some(sources) || !is_used(dir);
        let dir = all.find(fits).ok_or(io::ErrorKind::ResourceBusy)?;

        fs::create_dir_all(&dir)?;
        Ok((dir.canonicalize()?, hold(&dir)?))
    }
}

fn cache_link(home: &Path, digest: &Digest) -> PathBuf {
    saved_archive(home, digest).with_extension(CACHE)
}

/// Returns the downloads that the author has shared for a package, if this process may add to them.
#[must_use]
pub fn shared_cache(home: &Path, digest: &Digest) -> Option<PathBuf> {
    let cache = cache_link(home, digest).canonicalize().ok()?;
    tempfile::tempfile_in(&cache).is_ok().then_some(cache)
}

/// Hashes a project's requirements and, apart from them, the source directories that they name.
fn requirements_of(project: &Project, dir: &Path) -> Option<(String, String)> {
    let needed = project.read_requirements(dir).local_paths(dir);

    let mut named = Vec::new();
    let mut sources = Vec::new();
    for name in project.list(dir)? {
        if needed.iter().any(|above| Path::new(&name).starts_with(above)) {
            let list = if needed.contains(&name) { &mut named } else { &mut sources };
            list.push((hash_file(&dir.join(&name)).ok()?, name));
        }
    }
    Some((name_of(&(&project.requirements, project.python, named)), name_of(&sources)))
}

impl Installed {
    /// Returns whether this package has the requirements of the project in `dir`.
    #[must_use]
    pub fn suits(&self, project: &Project, dir: &Path) -> bool {
        project.requirements.is_none()
            || requirements_of(project, dir)
                == requirements_of(&self.project, &self.dir.join(FILES))
    }
}

/// Returns a short hash. If a later compiler formats the value differently, that costs a download.
pub(crate) fn name_of(value: &impl std::fmt::Debug) -> String {
    blake3::hash(format!("{value:?}").as_bytes()).to_hex()[..NAME_CHARS].into()
}

fn entries(dir: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    dir.read_dir().into_iter().flatten().flatten().map(|entry| entry.path())
}

/// Lists the workspaces, and not a user's own directories beside them.
pub fn workspaces(home: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    entries(&home.join(PROJECTS)).filter(|dir| {
        let name = dir.file_name().unwrap_or_default().as_encoded_bytes();
        name.len() == NAME_CHARS && name.iter().all(u8::is_ascii_hexdigit)
    })
}

fn hold(dir: &Path) -> io::Result<File> {
    let lock = File::open(dir)?;
    lock.lock_shared().map(|()| lock)
}

fn is_used(dir: &Path) -> bool {
    // Closing would not unlock it while a child that is being started still has the descriptor.
    File::open(dir).is_ok_and(|lock| lock.try_lock().is_err() || lock.unlock().is_err())
}

fn is_orphaned(workspace: &Path) -> bool {
    let source = workspace.join(SOURCE);
    source.is_symlink()
        && source.try_exists().is_ok_and(|exists| !exists)
        && !entries(&workspace.join(RUNS)).any(|run| is_used(&run))
}

fn remove_if_unused(dir: &Path) {
    if !is_used(dir) {
        // The next command tries again.
        let _ = remove_dir(dir);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_unused_workspace_of_a_deleted_project_is_removed() {
        let [home, project] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let workspace = Workspace::of_author(home.path(), project.path()).unwrap();
        let own = home.path().join("projects/thesis");
        fs::create_dir(&own).unwrap();
        symlink(project.path(), own.join(SOURCE)).unwrap();
        let stays =
            || Workspace::of_node(home.path(), home.path()).is_ok() && workspace.dir.exists();

        assert!(stays());
        let run = workspace.new_run().unwrap();
        drop(project);
        assert!(stays());
        drop(run);
        assert!(!stays() && own.exists());
    }
}

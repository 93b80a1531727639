//! Unpacks a package, and makes its programs ready to run.
//!
//! Unpacking runs no code. Everything else here does, and is called only with the operator's consent.

use std::path::{Path, PathBuf};
use std::{fs, io};

use ganglion_base::files::{create_private_dir, read_text};
use ganglion_base::{json, text};
use ganglion_config::package::{FILE_NAME, PackageError, Project, SAMPLE_FILE};
use ganglion_sandbox::archive;

use crate::allow_list::{canonical, create_home};
use crate::disk::{copy_dir, remove_dir, require_space};
use crate::host::Host;
use crate::installer::Installer;
use crate::interpreter::Interpreter;
use crate::programs::{Environment, Installed};
use crate::progress::Progress;

/// The folder of an installed package that has its files.
pub const FILES: &str = "files";
pub(crate) const STAND_IN: &str = "stand-in";
pub(crate) const BUILD: &str = "build";
pub(crate) const VENV: &str = "venv";
const SAMPLE_BYTES_MAX: u64 = 2 << 20;

/// Why a package cannot be installed.
#[derive(Debug)]
pub struct InstallError {
    /// The message. The lines after the first quote the installer.
    pub text: String,
    /// Whether the installer failed under a kernel that denies it harmless operations, so that the
    /// package may not be at fault.
    pub(crate) is_kernel_limited: bool,
}

impl From<String> for InstallError {
    fn from(text: String) -> Self {
        Self { text, is_kernel_limited: false }
    }
}

impl From<InstallError> for String {
    fn from(error: InstallError) -> Self {
        error.text
    }
}

impl AsRef<str> for InstallError {
    fn as_ref(&self) -> &str {
        &self.text
    }
}

/// Shows the lines that an [`InstallError`] quotes, and returns its first one.
pub fn note_quoted<'a>(error: &'a str, progress: &mut dyn Progress) -> &'a str {
    let (first, quoted) = error.split_once(":\n").unwrap_or((error, ""));
    quoted.lines().for_each(|line| progress.note(line));
    first
}

/// Where and how a package is installed.
#[derive(Clone, Debug, Default)]
pub struct Site {
    /// The directory below which it was unpacked.
    pub dir: PathBuf,
    /// The directory of its virtual environment.
    pub environment: PathBuf,
    /// Identifies the local sources among its requirements. If they change, they are built again.
    pub sources: String,
    /// The directory of downloads, if the package is this user's own.
    pub cache: Option<PathBuf>,
    /// Whether the machine's libraries are hidden even from a package without requirements.
    pub is_isolated: bool,
    /// Whether both installers are tried and compared, even if one would do.
    pub tries_both: bool,
}

impl Site {
    /// Keeps the environment beside the files in `dir`, and shares nothing.
    #[must_use]
    pub fn at(dir: &Path) -> Self {
        Self { dir: dir.into(), environment: dir.into(), ..Self::default() }
    }
}

/// Extracts a complete archive below `dir`, replacing any files from an earlier run. Blocks on disk
/// I/O.
///
/// # Errors
/// If the archive or its `ganglion.toml` is invalid, or the disk is full.
pub fn unpack(archive: impl io::Read, size: u64, dir: &Path) -> Result<Project, String> {
    let files = dir.join(FILES);
    let prepared = remove_dir(&files)
        .and_then(|()| fs::create_dir_all(dir))
        .and_then(|()| require_space(dir, size));
    prepared.map_err(|error| format!("cannot unpack it into {}: {error}", dir.display()))?;
    archive::unpack(archive, &files, size).map_err(|error| error.about("its archive"))?;
    Project::read(&files).map_err(|error| match error {
        PackageError::NoProject(_) => format!("it has no {FILE_NAME}"),
        error => text::lines(&format!("its {FILE_NAME} is invalid:\n{error}")).into_owned(),
    })
}

/// Reads the input that is shown in place of private ones, from the package that was just unpacked
/// below `dir`. Later, the package's own code could have replaced the file with a link.
#[must_use]
pub fn sample(dir: &Path) -> Option<Vec<u8>> {
    let text = read_text(&dir.join(FILES).join(SAMPLE_FILE), SAMPLE_BYTES_MAX).ok()?;
    json::check_for_clients(&text).is_ok().then(|| text.trim().into())
}

/// Copies the stand-in, so that a local run can tell whether the scorer reads `ctx.data` or the
/// package.
pub(crate) fn copy_stand_in(project: &Project, dir: &Path) -> io::Result<()> {
    let Some(name) = &project.public_data else { return Ok(()) };
    let [from, to] = [FILES, STAND_IN].map(|part| dir.join(part).join(name));
    to.parent().map(fs::create_dir_all).transpose()?;
    if from.is_dir() { copy_dir(&from, &to) } else { fs::copy(from, to).map(drop) }
}

/// Installs an unpacked package, unless that was done before. Dropping the future kills the
/// installer.
///
/// # Errors
/// If the host's settings, its Python or a requirement do not work.
pub async fn prepare(
    project: &Project,
    host: &Host,
    site: &Site,
    progress: &mut dyn Progress,
) -> Result<Installed, InstallError> {
    let allowed = &host.allowed;
    allowed.check()?;
    let is_confined = allowed.confines(project.confined)?;
    let needs_venv = project.requirements.is_some() || project.python.is_some();
    let mut environment = Environment { is_isolated: site.is_isolated, ..Environment::default() };
    if !(needs_venv || is_confined || site.is_isolated) {
        return Ok(Installed::new(project, host, site, environment)?);
    }

    let python = Interpreter::find(project.python).await;
    let python = if needs_venv { Some(python?) } else { python.ok() };
    environment.bin =
        python.as_ref().and_then(|python| Some(python.executable.parent()?.to_owned()));

    let venv = site.environment.join(VENV);
    let mut allowed = allowed.clone();
    if is_confined {
        allowed.hide_system_credentials(python.as_ref());
        let own = [site.dir.join(FILES), venv.clone(), site.environment.join(BUILD)];
        own.iter()
            .try_for_each(|dir| create_private_dir(dir))
            .map_err(|error| error.to_string())?;
        let mut rules = allowed.confinement(&own, python.as_ref())?;
        rules.read.extend(allowed.without_secrets(canonical(host.sandbox.runner_paths.clone())));

        environment.homes = create_home(&allowed.data_dir.join("packages"))?;
        if project.public_data.is_some() || host.test_data().is_some() {
            environment.create_scorer_home()?;
            // Other programs could leave code there for the scorer, and it could leave data.
            let shared = canonical(host.package_paths().to_vec());
            rules.write.retain(|path| !shared.contains(path));
            rules.read.extend(shared);
        }
        environment.confinement = Some(rules);
    }

    let mut warning = None;
    if (needs_venv || site.is_isolated)
        && let Some(python) = python
    {
        let installer = Installer::new(project, site, &python, &allowed, &environment)?;
        warning = installer.install(&allowed, progress).await?;
        environment.bin = Some(venv.join("bin"));
        environment.venv = Some(venv);
    }
    Ok(Installed { warning, ..Installed::new(project, host, site, environment)? })
}

//! Provides Python workers with their interpreter and the SDK (`docs/spec/worker.md`).
//!
//! ```text
//! packages/sdk/ganglion_sdk.py              on PYTHONPATH; prefers an installed SDK
//! packages/sdk/sdk-files/ganglion_sdk/      the copy in this executable
//! ```
//! Both locations are process-wide, like the environment variables that they extend.

use std::ffi::OsString;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock};
use std::{env, fs, io};

use ganglion_base::files::{self, Access, FileError};
use ganglion_base::lock;

macro_rules! sdk_files {
    ($($name:literal)*) => {
        &[$(($name, include_str!(concat!("../../../../sdk/python/ganglion_sdk/", $name)))),*]
    };
}

const SDK: &[(&str, &str)] = sdk_files!(
    "__init__.py" "_call.py" "_cancel.py" "_chat.py" "_decorators.py" "_files.py" "_fork.py"
    "_function.py" "_hints.py" "_json.py" "_miner.py" "_program.py" "_pydantic.py"
    "_agent.py" "_arrays.py" "_environment.py" "_random.py" "_runner.py" "_server.py"
    "_signed_output.py" "_stdio.py" "_text.py" "_tool_calls.py" "_validator.py" "_weigher.py"
    "_worker.py" "client.py" "context.py" "errors.py" "gateway.py" "receipt.py" "store.py"
    "_base64.py" "_copies.py" "_memory.py" "scoring.py" "testnet.py"
    "_isolation.py" "_offspring.py" "_turn_pipe.py" "_turns.py"
);
const LOADER: &str = include_str!("loader.py");
const PACKAGE_DIR: &str = "sdk-files/ganglion_sdk";
/// File in the data directory that names the directory of the `python3` used to set up the node.
const INTERPRETER_FILE: &str = "python";
/// Directories that need no record, because a system service has them on its `PATH`.
const SYSTEM_DIRS: [&str; 3] = ["/usr/local/bin", "/usr/bin", "/bin"];

static SDK_DIR: Mutex<Option<PathBuf>> = Mutex::new(None);
static INTERPRETER_DIR: OnceLock<PathBuf> = OnceLock::new();

/// Makes the SDK importable in workers started from now on. Its files are written below `dir` at
/// each start.
pub fn provide_sdk(dir: &Path) {
    *lock(&SDK_DIR) = std::path::absolute(dir.join("packages/sdk")).ok();
}

/// Returns the directory of the package `ganglion_sdk`, if this process provides it.
#[must_use]
pub fn bundled_sdk() -> Option<PathBuf> {
    Some(sdk_dir()?.join(PACKAGE_DIR))
}

/// Returns the `PYTHONPATH` of workers, if this process provides the SDK.
pub(crate) fn python_path() -> Option<OsString> {
    let given = env::var_os("PYTHONPATH").filter(|path| !path.is_empty());
    env::join_paths(given.iter().flat_map(env::split_paths).chain([sdk_dir()?])).ok()
}

/// Returns the directory that makes the SDK importable, if this process provides it.
#[must_use]
pub fn sdk_dir() -> Option<PathBuf> {
    let locked = lock(&SDK_DIR);
    let dir = locked.clone()?;
    if let Err(error) = write_sdk(&dir) {
        tracing::warn!(target: "ganglion::worker", %error, dir = %dir.display(), "cannot provide the Python SDK");
        return None;
    }
    Some(dir)
}

/// Writes the SDK files that are missing or differ, which also repairs them after an upgrade or a
/// power cut.
fn write_sdk(dir: &Path) -> io::Result<()> {
    let package = dir.join(PACKAGE_DIR);
    let all = SDK.iter().map(|(name, text)| (package.join(name), *text));
    for (path, text) in all.chain([(dir.join("ganglion_sdk.py"), LOADER)]) {
        if files::read_bytes(&path, text.len() as u64).is_ok_and(|had| had == text.as_bytes()) {
            continue;
        }
        files::create_private_dir(&package)
            .and_then(|()| files::write_atomic(&path, text.as_bytes(), Access::Shared, true))
            .map_err(io::Error::other)?;
        // Make the files world-readable: if the node runs as root, its sandbox runs as another
        // user.
        fs::set_permissions(&package, fs::Permissions::from_mode(0o755))?;
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644))?;
    }
    Ok(())
}

/// Records where `python3` is, for later starts without the user's environment, as by a service.
///
/// # Errors
/// If the record cannot be written.
pub fn remember_interpreter(data_dir: &Path) -> Result<(), FileError> {
    let path = env::var_os("PATH").unwrap_or_default();
    let dir =
        env::split_paths(&path).find(|dir| dir.is_absolute() && dir.join("python3").is_file());
    let dir = dir.as_deref().and_then(Path::to_str).filter(|dir| !SYSTEM_DIRS.contains(dir));
    // An executable in a virtual environment already gives workers that environment.
    let file = data_dir.join(INTERPRETER_FILE);
    let is_wanted = crate::search_path().is_none() && (has_active_environment() || !file.exists());
    if is_wanted && let Some(dir) = dir {
        files::write_atomic(&file, format!("{dir}\n").as_bytes(), Access::Shared, true)?;
    }
    Ok(())
}

/// Puts the recorded interpreter first on the `PATH` of later workers, unless an environment is active.
pub fn recall_interpreter(data_dir: &Path) {
    let Ok(text) = files::read_text(&data_dir.join(INTERPRETER_FILE), 8 << 10) else { return };
    let dir = Path::new(text.trim_end());
    if !dir.join("python3").is_file() {
        tracing::warn!(target: "ganglion::worker", dir = %dir.display(), "the Python that this node was set up with is gone");
    } else if !has_active_environment() {
        INTERPRETER_DIR.get_or_init(|| dir.into());
    }
}

fn has_active_environment() -> bool {
    // Conda activates `base` in every shell, so that does not count as the user's choice.
    let is_chosen = env::var_os("CONDA_DEFAULT_ENV").is_none_or(|name| name != "base");
    env::var_os("VIRTUAL_ENV").is_some() || (env::var_os("CONDA_PREFIX").is_some() && is_chosen)
}

pub(crate) fn interpreter_dir() -> Option<&'static Path> {
    INTERPRETER_DIR.get().map(PathBuf::as_path)
}

/// Flushes an installation under `dir` to disk, which installers do not do themselves.
///
/// # Errors
/// If syncing fails.
pub fn sync_installation(dir: &Path) -> io::Result<()> {
    let dir = fs::File::open(dir)?;
    #[cfg(target_os = "linux")]
    rustix::fs::syncfs(&dir)?;
    #[cfg(not(target_os = "linux"))]
    rustix::fs::sync();
    dir.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_module_of_the_sdk_is_written_and_repaired() {
        let dir = tempfile::tempdir().unwrap();
        let package = dir.path().join(PACKAGE_DIR);
        write_sdk(dir.path()).unwrap();
        fs::write(package.join("__init__.py"), "").unwrap();
        write_sdk(dir.path()).unwrap();
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../sdk/python/ganglion_sdk");
        for file in fs::read_dir(source).unwrap().map(Result::unwrap) {
            if file.path().extension().is_some_and(|end| end == "py") {
                let written = fs::read(package.join(file.file_name())).ok();
                assert!(written == fs::read(file.path()).ok(), "add {file:?} to `SDK`");
            }
        }
    }
}

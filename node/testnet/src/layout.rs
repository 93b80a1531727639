//! The directory layout of a testnet.
//!
//! ```text
//! testnet/             a ganglion home: `ganglion --home testnet keys list` works
//! ├── testnet.json     the nodes and their process ids
//! ├── created          the nodes and packages that the testnet has created, and may remove
//! ├── .gitignore       keeps the keys out of version control
//! ├── lock             locked while `testnet up` runs
//! ├── control.sock     the control socket
//! ├── subnet.toml      the manifest
//! ├── keys/{hotkeys,coldkeys}/NAME.json
//! ├── chain-state.json with `[chain]`, its blocks; its keys are keys/anchors/NAME.key
//! ├── operations/      the journal of commands that sent operations
//! ├── prometheus/      a Prometheus configuration for the nodes, with the default alert rules
//! ├── wallets/NAME/    a neuron's Bittensor wallet
//! └── nodes/NAME/      node.toml, subnet.toml, log, the node's own data; with neurons also
//!                      neuron.log, neuron-PROCESS.log, neuron/, .home/, subtensor.{log,url}
//! ```

use std::io;
use std::path::{Path, PathBuf};

use ganglion_base::files;
use ganglion_base::files::{Access, FileError};
use ganglion_config::home::Home;

use crate::spec::processes::MAIN;

/// Maximum portable length of a Unix socket path in bytes, excluding the terminating NUL.
const SOCKET_PATH_MAX: usize = 100;
pub(crate) const GITIGNORE: &str = ".gitignore";
pub(crate) const GITIGNORE_TEXT: &str = "# This directory has unencrypted keys.\n*\n";

/// The directory of one testnet, as an absolute path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout(PathBuf);

impl Layout {
    /// Returns the layout of a testnet in `dir`, which need not exist.
    ///
    /// # Errors
    /// If the current directory no longer exists.
    pub fn new(dir: &Path) -> Result<Self, FileError> {
        let io = |source| FileError::Io { verb: "find", path: dir.into(), source };
        Ok(Self(dir.canonicalize().or_else(|_| std::path::absolute(dir)).map_err(io)?))
    }

    /// Returns the testnet's directory.
    #[must_use]
    pub fn dir(&self) -> &Path {
        &self.0
    }

    /// Returns the directory as a Ganglion home, for access to its keys and nodes.
    #[must_use]
    pub fn home(&self) -> Home {
        Home::new(Some(self.0.clone()))
    }

    /// Returns the path of the state file, which lists the nodes and their process ids.
    #[must_use]
    pub fn state(&self) -> PathBuf {
        self.0.join("testnet.json")
    }

    /// Returns the path of the file that is locked while the testnet runs.
    #[must_use]
    pub fn lock(&self) -> PathBuf {
        self.0.join("lock")
    }

    /// Returns the path of the manifest.
    #[must_use]
    pub fn manifest(&self) -> PathBuf {
        self.0.join(ganglion_config::settings::MANIFEST_NAME)
    }

    /// Returns a node's data directory. `name` must be a validated node name.
    #[must_use]
    pub fn node(&self, name: &str) -> PathBuf {
        self.0.join("nodes").join(name)
    }

    /// Returns the path of a node's log.
    #[must_use]
    pub fn log(&self, name: &str) -> PathBuf {
        self.node(name).join("log")
    }

    /// Returns the path of the log of a node's neuron.
    #[must_use]
    pub fn neuron_log(&self, name: &str) -> PathBuf {
        self.node(name).join("neuron.log")
    }

    pub(crate) fn process_log(&self, node: &str, process: &str) -> PathBuf {
        match process {
            MAIN => self.neuron_log(node),
            _ => self.node(node).join(format!("neuron-{process}.log")),
        }
    }

    pub(crate) fn endpoint_log(&self, node: &str) -> PathBuf {
        self.node(node).join("subtensor.log")
    }

    pub(crate) fn endpoint_url(&self, node: &str) -> PathBuf {
        self.node(node).join("subtensor.url")
    }

    /// Returns the path of the alias file: the addresses that subtensor endpoints show instead of
    /// those in the ledger.
    pub(crate) fn aliases(&self) -> PathBuf {
        self.0.join("keys/aliases.json")
    }

    pub(crate) fn chain_state(&self) -> PathBuf {
        self.0.join("chain-state.json")
    }

    pub(crate) fn anchor_keys(&self) -> PathBuf {
        self.0.join("keys/anchors")
    }

    pub(crate) fn anchor_key(&self, name: &str) -> PathBuf {
        self.anchor_keys().join(format!("{name}.key"))
    }

    /// Returns the path to which the chain writes its accounts when it starts.
    pub(crate) fn anchor_accounts(&self) -> PathBuf {
        self.anchor_keys().join("accounts.json")
    }

    pub(crate) fn prometheus(&self) -> PathBuf {
        self.0.join("prometheus")
    }

    /// Returns the directory of the neurons' Bittensor wallets.
    #[must_use]
    pub fn wallets(&self) -> PathBuf {
        self.0.join("wallets")
    }

    /// Returns the directory of the services' logs.
    #[must_use]
    pub fn logs(&self) -> PathBuf {
        self.0.join("logs")
    }

    /// Returns the state directory of a node's worker.
    #[must_use]
    pub fn worker_dir(&self, name: &str) -> PathBuf {
        self.node(name).join("worker")
    }

    /// Returns the path of the control socket. If the testnet's path is too long for a socket, a
    /// private temporary directory is used.
    #[must_use]
    pub fn socket(&self) -> PathBuf {
        let path = self.0.join("control.sock");
        if path.as_os_str().len() <= SOCKET_PATH_MAX {
            return path;
        }
        let name = blake3::hash(self.0.as_os_str().as_encoded_bytes()).to_hex();
        let short = name.as_str().get(..16).unwrap_or_default();
        let relative = format!("ganglion-testnet-{short}/control.sock");
        let path = std::env::temp_dir().join(&relative);
        // `TMPDIR` may also be too long, or be relative to the working directory.
        let fits = path.is_absolute() && path.as_os_str().len() <= SOCKET_PATH_MAX;
        if fits { path } else { Path::new("/tmp").join(relative) }
    }

    /// Makes git ignore the directory, unless it already has a `.gitignore`.
    pub(crate) fn write_gitignore(&self) -> Result<(), FileError> {
        let path = self.0.join(GITIGNORE);
        match files::write_atomic(&path, GITIGNORE_TEXT.as_bytes(), Access::Shared, false) {
            Err(FileError::Exists { .. }) => Ok(()),
            result => result,
        }
    }

    /// Returns whether the directory contains unrelated files and no testnet state file.
    ///
    /// # Errors
    /// If the directory cannot be read.
    pub fn is_foreign(&self) -> Result<bool, FileError> {
        if self.state().exists() {
            return Ok(false);
        }
        let io = |source| FileError::Io { verb: "read", path: self.0.clone(), source };
        match std::fs::read_dir(&self.0) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            entries => {
                let mut foreign = false;
                for entry in entries.map_err(io)? {
                    let entry = entry.map_err(io)?;
                    let name = entry.file_name();
                    foreign |= name != "lock" && name != GITIGNORE && !has_only_sdk(&entry.path());
                }
                Ok(foreign)
            }
        }
    }
}

/// Returns whether `dir` is a `packages` directory with only the SDK, which any command that starts
/// a worker writes into its home.
fn has_only_sdk(dir: &Path) -> bool {
    dir.ends_with("packages")
        && dir.join("sdk/sdk-files").is_dir()
        && dir.read_dir().is_ok_and(|entries| entries.count() == 1)
}

/// An exclusive lock that prevents a second `testnet up` in the same directory. The operating
/// system releases it when the process exits, even after a crash.
#[derive(Debug)]
pub struct Lock {
    _file: std::fs::File,
}

impl Lock {
    /// Creates the directory and takes the lock. Returns `None` if another process holds it.
    ///
    /// # Errors
    /// If the lock file cannot be created or locked.
    pub fn take(layout: &Layout) -> Result<Option<Self>, FileError> {
        files::create_private_dir(layout.dir())?;
        let path = layout.lock();
        let io = |source| FileError::Io { verb: "lock", path: path.clone(), source };
        let mut options = std::fs::OpenOptions::new();
        let file = options.create(true).truncate(false).write(true).open(&path).map_err(io)?;
        match file.try_lock() {
            Ok(()) => Ok(Some(Self { _file: file })),
            Err(std::fs::TryLockError::WouldBlock) => Ok(None),
            Err(std::fs::TryLockError::Error(error)) => Err(io(error)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_is_exclusive_until_dropped() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path()).unwrap();
        let first = Lock::take(&layout).unwrap();
        assert!(first.is_some() && Lock::take(&layout).unwrap().is_none());
        drop(first);
        assert!(Lock::take(&layout).unwrap().is_some());
    }

    #[test]
    fn the_sdk_of_an_earlier_worker_check_is_not_foreign() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path()).unwrap();
        std::fs::create_dir_all(dir.path().join("packages/sdk/sdk-files")).unwrap();
        assert!(!layout.is_foreign().unwrap());
        std::fs::write(dir.path().join("packages/saved.tar"), "x").unwrap();
        assert!(layout.is_foreign().unwrap());
    }

    #[test]
    fn gitignore_ignores_everything_and_is_purged() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path()).unwrap();
        layout.write_gitignore().unwrap();
        let text = std::fs::read_to_string(dir.path().join(".gitignore")).unwrap();
        assert_eq!(text.lines().last(), Some("*"));
        layout.purge().unwrap();
        assert!(!layout.dir().exists());
    }

    #[test]
    fn existing_gitignore_is_kept_and_does_not_block_a_testnet() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path()).unwrap();
        let path = dir.path().join(".gitignore");
        std::fs::write(&path, "keys\n").unwrap();
        layout.write_gitignore().unwrap();
        layout.purge().unwrap();
        assert_eq!(std::fs::read_to_string(path).unwrap(), "keys\n");
        assert!(!layout.is_foreign().unwrap());
    }

    #[test]
    fn long_paths_get_a_short_socket() {
        let short = Layout(PathBuf::from("/t"));
        assert_eq!(short.socket(), Path::new("/t/control.sock"));
        let long = Layout(PathBuf::from(format!("/{}", "x".repeat(200))));
        assert!(long.socket().as_os_str().len() <= SOCKET_PATH_MAX);
        assert_ne!(long.socket(), Layout(PathBuf::from(format!("/{}", "y".repeat(200)))).socket());
    }
}

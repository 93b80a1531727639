//! Deployment bundles: the files for testnet nodes that run as containers, pods or service units.
//!
//! ```text
//! DIR/                 mode 0700
//! ├── subnet.toml      the manifest, for every node
//! ├── keys/{hotkeys,coldkeys}/NAME.json    mode 0600, not encrypted
//! ├── keys/.gitignore  keeps the keys out of version control
//! ├── workers/NAME.env the worker settings of each node that has a command or URL
//! ├── bootnodes.env    GANGLION_BOOTNODES and GANGLION_TESTNET, for every node but the bootnodes
//! └── compose.env      the same, DIR, and the user who owns the hotkeys
//! ```

use std::io;
use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use ganglion_base::files::{Access, FileError};
use ganglion_base::{files, units};
use ganglion_config::home::Home;
use ganglion_config::keys::{KeyKind, peer_id};
use ganglion_config::manifest;
use ganglion_config::settings::MANIFEST_NAME;

use super::behaviour::Behaviour;
use super::layout::{GITIGNORE, GITIGNORE_TEXT};
use super::setup::{self, SetupError};
use super::spec::competition::RUNNER_SETTING;
use super::spec::{Model, Role, Spec};

/// The bootnodes' peer port, matching the files in `deploy/`.
pub(crate) const PORT: u16 = 7_800;
/// Default user id of a node in a container: the `nonroot` user of common base images.
pub const CONTAINER_UID: u32 = 65_532;

/// The inputs for writing a deployment bundle.
#[derive(Debug)]
pub struct DeploymentBundle {
    /// The testnet's specification.
    pub spec: Spec,
    /// The output directory, which must be empty or not exist.
    pub dir: PathBuf,
    /// Start of the first epoch, in Unix milliseconds.
    pub genesis_ms: u64,
    /// User id that will own the hotkey files. `None` means the current user, or [`CONTAINER_UID`]
    /// if that is root.
    pub uid: Option<u32>,
}

/// A summary of a written deployment bundle.
#[derive(Debug)]
pub struct Handed {
    /// Subnet id.
    pub subnet: String,
    /// The role and name of each node.
    pub nodes: Vec<(Role, String)>,
    /// The bootnodes' multiaddresses.
    pub bootnodes: Vec<String>,
    /// User id that owns the hotkey files.
    pub uid: u32,
}

/// An error from writing a deployment bundle.
#[derive(Debug, thiserror::Error)]
pub enum DeploymentError {
    /// The keys, the manifest or another file could not be created.
    #[error(transparent)]
    Setup(#[from] SetupError),
    /// The output directory is not empty. Existing keys are never overwritten.
    #[error("{} is not empty", dir.display())]
    NotEmpty {
        /// The directory.
        dir: PathBuf,
    },
    /// A node has a dishonest behaviour. Only `testnet up` can pass a behaviour to a node's
    /// process.
    #[error(
        "cannot deploy node {name:?} with behaviour {}: deployment bundles support only \
         honest nodes",
        behaviour.name()
    )]
    Dishonest {
        /// The node's name.
        name: String,
        /// The unsupported behaviour.
        behaviour: Behaviour,
    },
    /// A file's owner could not be changed.
    #[error("cannot change the owner of {} to user {uid}: {source}", path.display())]
    Owner {
        /// The file.
        path: PathBuf,
        /// The intended owner's user id.
        uid: u32,
        /// The underlying I/O error.
        source: io::Error,
    },
}

impl From<FileError> for DeploymentError {
    fn from(error: FileError) -> Self {
        Self::Setup(error.into())
    }
}

impl Diagnose for DeploymentError {
    fn code(&self) -> Code {
        match self {
            Self::Setup(error) => error.code(),
            Self::NotEmpty { .. } => Code::HANDOUT_NOT_EMPTY,
            Self::Dishonest { .. } => Code::HANDOUT_DISHONEST,
            Self::Owner { .. } => Code::HANDOUT_OWNER,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::Setup(error) => error.fault(),
            Self::NotEmpty { .. } | Self::Dishonest { .. } => Fault::Input,
            Self::Owner { .. } => Fault::Environment,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::Setup(error) => error.hint(),
            _ => self.code().hint().into(),
        }
    }

    fn diagnostics(&self) -> Vec<Diagnostic> {
        match self {
            Self::Setup(error) => error.diagnostics(),
            _ => vec![self.diagnostic()],
        }
    }
}

/// Creates keys for every node, and writes the deployment bundle.
///
/// # Errors
/// See [`DeploymentError`]. Input is validated as far as possible before any key is created.
pub fn write(bundle: &DeploymentBundle) -> Result<Handed, DeploymentError> {
    let DeploymentBundle { spec, dir, genesis_ms, uid } = bundle;
    if let Some(node) = spec.nodes.iter().find(|node| node.behaviour != Behaviour::Honest) {
        return Err(DeploymentError::Dishonest {
            name: node.name.clone(),
            behaviour: node.behaviour,
        });
    }
    let mut manifest = crate::genesis::base_manifest(spec)?;

    let dir = empty_dir(dir)?;
    let home = Home::new(Some(dir.clone()));
    let keys_dir = dir.join("keys");
    files::create_private_dir(&keys_dir)?;
    let gitignore = keys_dir.join(GITIGNORE);
    files::write_atomic(&gitignore, GITIGNORE_TEXT.as_bytes(), Access::Shared, false)?;

    let mut bootnodes = Vec::new();
    manifest.participants.clear();
    for node in &spec.nodes {
        let keys = setup::make_keys(&home, node)?;
        if node.role == Role::Bootnode {
            bootnodes.push(dns_address(&node.name, &keys.hotkey));
        }
        spec.tracks.place(&mut manifest, &node.name, keys.hotkey);
        manifest.participants.extend(keys.participant);
    }
    manifest.participants = crate::genesis::arrange_by_uid(spec, manifest.participants)?;
    manifest.genesis_time = *genesis_ms;

    let uid = owner(&dir, *uid)?;
    for name in home.key_names(KeyKind::Hotkey).map_err(SetupError::from)? {
        let path = home.key_file(KeyKind::Hotkey, &name).map_err(SetupError::from)?;
        set_owner(&path, uid)?;
    }

    let shared = |name: &str, text: &str| {
        files::write_atomic(&dir.join(name), text.as_bytes(), Access::Shared, false)
    };
    let bootnodes_env =
        format!("GANGLION_BOOTNODES={}\nGANGLION_TESTNET=true\n", bootnodes.join(","));
    let compose = format!("GANGLION_NET={}\nGANGLION_UID={uid}\n{bootnodes_env}", dir.display());
    shared(MANIFEST_NAME, &manifest::render(&manifest))?;
    shared("bootnodes.env", &bootnodes_env)?;
    shared("compose.env", &compose)?;
    write_workers(spec, &dir.join("workers"))?;

    let nodes = spec.nodes.iter().map(|node| (node.role, node.name.clone())).collect();
    Ok(Handed { subnet: manifest.subnet_id().to_hex(), nodes, bootnodes, uid })
}

/// Writes each node's worker settings. Commands are copied verbatim, because absolute paths would
/// be invalid on another machine; the node must be started in a copy of the testnet file's
/// directory.
fn write_workers(spec: &Spec, dir: &Path) -> Result<(), FileError> {
    // Bundles do not support Bittensor neurons.
    for node in spec.nodes.iter().filter(|node| spec.neuron(node).is_none()) {
        let (variable, command) = match &node.model {
            Some(command @ Model::Command(_)) => ("COMMAND", command),
            Some(url @ Model::Url { .. }) => ("URL", url),
            Some(Model::Builtin(_)) | None => continue,
        };
        // Shells, systemd and Compose all parse double quotes with these escapes in the same way.
        let escape = |text: String, c: char| text.replace(c, &format!("\\{c}"));
        let quote = |text: String| ['\\', '"', '$', '`'].into_iter().fold(text, escape);
        let command = quote(command.verbatim());
        let mut text = format!("GANGLION_WORKER_{variable}=\"{command}\"\n");
        for (_, runner) in spec.settings.iter().filter(|(key, _)| *key == RUNNER_SETTING) {
            text.push_str(&format!("GANGLION_RUNNER_COMMAND=\"{}\"\n", quote(runner.clone())));
        }
        if let Some(ms) = spec.worker_startup_ms {
            text.push_str(&format!("GANGLION_WORKER_STARTUP_TIMEOUT={}\n", units::show_ms(ms)));
        }
        files::create_private_dir(dir)?;
        let path = dir.join(format!("{}.env", node.name));
        files::write_atomic(&path, text.as_bytes(), Access::Shared, false)?;
    }
    Ok(())
}

/// Returns a node's multiaddress, using its name as the host name of its service or container.
pub(crate) fn dns_address(name: &str, hotkey: &ganglion_types::Hotkey) -> String {
    format!("/dns4/{name}/tcp/{PORT}/p2p/{}", peer_id(hotkey))
}

/// Creates `dir` and checks that it is empty. Returns its absolute path, because Compose resolves
/// relative paths against another directory.
fn empty_dir(dir: &Path) -> Result<PathBuf, DeploymentError> {
    let io = |source| FileError::Io { verb: "read", path: dir.into(), source };
    files::create_private_dir(dir)?;
    if std::fs::read_dir(dir).map_err(io)?.next().is_some() {
        return Err(DeploymentError::NotEmpty { dir: dir.into() });
    }
    Ok(dir.canonicalize().map_err(io)?)
}

/// Returns the user id that should own the hotkeys. The current user is taken to be the owner of
/// `dir`.
pub(crate) fn owner(dir: &Path, wanted: Option<u32>) -> Result<u32, DeploymentError> {
    use std::os::unix::fs::MetadataExt as _;
    if let Some(uid) = wanted {
        return Ok(uid);
    }
    let io = |source| FileError::Io { verb: "read", path: dir.into(), source };
    Ok(match std::fs::metadata(dir).map_err(io)?.uid() {
        0 => CONTAINER_UID,
        uid => uid,
    })
}

pub(crate) fn set_owner(path: &Path, uid: u32) -> Result<(), DeploymentError> {
    use std::os::unix::fs::MetadataExt as _;
    let refused = |source| DeploymentError::Owner { path: path.into(), uid, source };
    if std::fs::metadata(path).map_err(refused)?.uid() == uid {
        return Ok(());
    }
    std::os::unix::fs::chown(path, Some(uid), Some(uid)).map_err(refused)
}

/// Returns the time `wait_ms` from now, in Unix milliseconds.
#[must_use]
pub fn genesis_in(wait_ms: u64) -> u64 {
    units::now_ms().saturating_add(wait_ms)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::collections::BTreeSet;

    use ganglion_config::keys::{KeyFile, PasswordSource, Prompt};

    use super::*;
    use crate::spec::Flags;

    fn bundle(dir: &Path, text: &str) -> DeploymentBundle {
        let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
        DeploymentBundle { spec, dir: dir.join("net"), genesis_ms: 1_900_000_000_000, uid: None }
    }

    #[test]
    fn keys_match_the_manifest_and_bootnode_address() {
        let dir = tempfile::tempdir().unwrap();
        let bundle = bundle(dir.path(), "");
        let written = write(&bundle).unwrap();
        let manifest = manifest::load(&bundle.dir.join(MANIFEST_NAME)).unwrap();
        assert_eq!(manifest.subnet_id().to_hex(), written.subnet);
        assert_eq!(manifest.genesis_time, 1_900_000_000_000);
        let home = Home::new(Some(bundle.dir.clone()));
        let hotkey = |name: &str| {
            let path = home.key_file(KeyKind::Hotkey, name).unwrap();
            let password = PasswordSource::Ask(Prompt::OnTerminal);
            KeyFile::load(&path, KeyKind::Hotkey, &password).unwrap().hotkey()
        };
        let of_nodes: BTreeSet<_> = written
            .nodes
            .iter()
            .filter(|(role, _)| matches!(role, Role::Validator | Role::Miner))
            .map(|(_, name)| hotkey(name))
            .collect();
        assert_eq!(of_nodes.len(), 9);
        let of_manifest =
            manifest.participants.iter().map(|participant| participant.hotkey).collect();
        assert_eq!(of_nodes, of_manifest);
        let dns_address = format!("/dns4/bootnode/tcp/7800/p2p/{}", peer_id(&hotkey("bootnode")));
        assert_eq!(written.bootnodes, std::slice::from_ref(&dns_address));
        let read = |name: &str| std::fs::read_to_string(bundle.dir.join(name)).unwrap();
        assert_eq!(
            read("bootnodes.env"),
            format!("GANGLION_BOOTNODES={dns_address}\nGANGLION_TESTNET=true\n")
        );
        let compose = read("compose.env");
        assert!(compose.contains(&format!("GANGLION_UID={}\n", written.uid)), "{compose}");
        assert!(compose.contains("GANGLION_NET=/"), "{compose}");
        assert!(written.uid != 0, "nodes must not run as root");
    }

    #[test]
    fn writes_worker_commands_verbatim() {
        let dir = tempfile::tempdir().unwrap();
        let text = "[manifest.task]\ntype = 'echo'\n\
                    [[node]]\nname = 'v'\nrole = 'validator'\ncommand = ['python3', 'my $v.py']\n";
        let bundle = bundle(dir.path(), text);
        write(&bundle).unwrap();
        let written = std::fs::read_to_string(bundle.dir.join("workers/v.env")).unwrap();
        assert_eq!(written, "GANGLION_WORKER_COMMAND=\"python3 'my \\$v.py'\"\n");
        let manifest = manifest::load(&bundle.dir.join(MANIFEST_NAME)).unwrap();
        assert_eq!(manifest.task, ganglion_packs::default_task("echo", None));
    }

    #[test]
    fn keys_are_never_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let bundle = bundle(dir.path(), "");
        write(&bundle).unwrap();
        let again = write(&bundle);
        assert_matches!(again, Err(DeploymentError::NotEmpty { .. }));
    }

    #[test]
    fn rejects_dishonest_nodes_before_creating_keys() {
        let dir = tempfile::tempdir().unwrap();
        let text = "[[node]]\nname = \"m\"\nrole = \"miner\"\nbehaviour = \"lazy\"\n";
        let bundle = bundle(dir.path(), text);
        let refused = write(&bundle);
        assert_matches!(refused, Err(DeploymentError::Dishonest { .. }));
        assert!(!bundle.dir.exists());
    }

    #[test]
    fn git_ignores_only_the_keys() {
        let dir = tempfile::tempdir().unwrap();
        let bundle = bundle(dir.path(), "");
        write(&bundle).unwrap();
        let text = std::fs::read_to_string(bundle.dir.join("keys/.gitignore")).unwrap();
        assert_eq!(text, GITIGNORE_TEXT);
        assert!(!bundle.dir.join(GITIGNORE).exists());
    }
}

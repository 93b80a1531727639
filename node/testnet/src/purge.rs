//! Removes what a testnet wrote, and nothing else.
//!
//! The guides use a testnet's directory as a home, so its `keys/` and `nodes/` may also hold keys
//! and nodes that the user made.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use ganglion_base::files::{self, FileError};
use ganglion_config::keys::{KeyFile, KeyKind};
use ganglion_config::{manifest, package};
use ganglion_package::{LOCAL_LINKS, workspaces};
use ganglion_runtime::prizes::referee_key_copy;
use ganglion_types::Digest;
use ganglion_types::package::PackageId;

use crate::layout::{GITIGNORE, GITIGNORE_TEXT, Layout};
use crate::setup::{NodeRecord, SetupError, State};

const CREATED_BYTES_MAX: u64 = 16 << 20;
/// The start of the line that notes an anchor key. No node's name has a colon.
const ANCHOR_KEY_NOTE: &str = "anchor:";

/// The directories that the testnet shares with the user's commands, each before its parent.
const SHARED_DIRS: [&str; 12] = [
    "keys/hotkeys",
    "keys/coldkeys",
    "keys/anchors",
    "keys/referees",
    "keys",
    "nodes",
    "wallets",
    "logs",
    "operations",
    "packages",
    "subtensor",
    "projects",
];

impl Layout {
    fn created(&self) -> PathBuf {
        self.dir().join("created")
    }

    /// Fails if the user has a node, a key or a wallet of this name.
    pub(crate) fn require_unused(&self, name: &str) -> Result<(), SetupError> {
        let keys = [KeyKind::Hotkey, KeyKind::Coldkey].map(|kind| self.home().key_file(kind, name));
        // The chain starts before the nodes are created, and has made their anchor keys.
        let own = self.noted_anchor_keys(&self.notes());
        let paths = keys.into_iter().flatten().chain(self.files_of(name));
        require_absent(name, paths.filter(|path| !own.contains(path)))
    }

    /// Notes that the testnet's chain will write the anchor key of this name, and returns its path.
    /// Fails if the user has such a key.
    pub(crate) fn claim_anchor_key(&self, name: &str) -> Result<PathBuf, SetupError> {
        require_absent(name, [self.anchor_key(name)])?;
        self.note(&format!("{ANCHOR_KEY_NOTE}{name}\n"))?;
        Ok(self.anchor_key(name))
    }

    fn noted_anchor_keys(&self, notes: &str) -> Vec<PathBuf> {
        let names = notes.lines().filter_map(|line| line.strip_prefix(ANCHOR_KEY_NOTE));
        names.filter(|name| self.home().node(name).is_ok()).map(|it| self.anchor_key(it)).collect()
    }

    fn notes(&self) -> String {
        files::read_text(&self.created(), CREATED_BYTES_MAX).unwrap_or_default()
    }

    /// Notes that the testnet has created a node. The state file would miss it if the setup failed.
    pub(crate) fn note_created(&self, node: &NodeRecord) -> Result<(), FileError> {
        self.note(&format!("{} {} {}\n", node.name, node.hotkey, node.coldkey))
    }

    /// Notes that the testnet has saved a package, which no manifest names yet.
    pub(crate) fn note_package(&self, digest: &Digest) -> Result<(), FileError> {
        self.note(&format!("{}\n", digest.to_hex()))
    }

    fn note(&self, line: &str) -> Result<(), FileError> {
        let file = fs::OpenOptions::new().create(true).append(true).open(self.created());
        file.and_then(|mut file| file.write_all(line.as_bytes())).map_err(|source| FileError::Io {
            verb: "write",
            path: self.created(),
            source,
        })
    }

    /// Returns a node's files, apart from its hotkey and coldkey.
    fn files_of(&self, name: &str) -> [PathBuf; 3] {
        [self.node(name), self.wallets().join(name), self.anchor_key(name)]
    }

    /// Returns the name, the hotkey and the coldkey of each node that the testnet has created.
    fn own_nodes(&self, notes: &str, state: Option<&State>) -> Vec<[String; 3]> {
        let noted = notes.lines().filter_map(|line| {
            line.split(' ').map(String::from).collect::<Vec<_>>().try_into().ok()
        });
        let listed = state.into_iter().flat_map(|state| &state.nodes);
        let listed = listed.map(|it| [&it.name, &it.hotkey, &it.coldkey].map(String::clone));
        let is_name = |[name, ..]: &[String; 3]| self.home().node(name).is_ok();
        noted.chain(listed).filter(is_name).collect()
    }

    fn own_files(&self) -> Vec<PathBuf> {
        let state = State::read(self).ok().flatten();
        let notes = self.notes();
        let home = self.home();
        let mut own = self.noted_anchor_keys(&notes);

        for [name, hotkey, coldkey] in self.own_nodes(&notes, state.as_ref()) {
            // The user may have replaced a key since.
            for (kind, address) in [(KeyKind::Hotkey, hotkey), (KeyKind::Coldkey, coldkey)] {
                let is_own =
                    |path: &PathBuf| KeyFile::read(path).is_ok_and(|it| it.address() == address);
                own.extend(home.key_file(kind, &name).ok().filter(is_own));
            }
            own.extend(referee_key_copy(&self.node(&name), &home));
            own.extend(self.files_of(&name));
        }

        let mut packages: Vec<Digest> = notes.lines().filter_map(Digest::from_hex).collect();
        if let Ok(manifest) = manifest::load(&self.manifest()) {
            let id = manifest.task.params.as_ref().and_then(PackageId::of);
            packages.extend(id.map(|id| id.digest));
            let subnet = manifest.subnet_id().to_hex();
            own.push(self.dir().join("subtensor").join(&subnet));
            own.extend(named(&self.dir().join("operations"), &subnet[..16], ""));
        }

        own.extend(packages.iter().map(|digest| package::saved_archive(self.dir(), digest)));
        // These only link to the workspaces.
        own.extend(
            named(&self.dir().join("packages"), "", ".cache")
                .into_iter()
                .filter(|it| it.is_symlink()),
        );
        own.extend(named(&self.logs(), "service-", ".log"));
        own.extend(workspaces(self.dir()));
        own.extend(crate::prometheus::paths(self).filter(|path| path.is_file()));
        own.extend(["packages/sdk", LOCAL_LINKS].map(|name| self.dir().join(name)));
        own.extend([self.anchor_key(crate::chain::NAME), self.anchor_accounts(), self.aliases()]);
        own.extend([self.chain_state(), self.socket(), self.manifest(), self.created()]);
        own
    }

    /// Removes what the testnet wrote, and then the directory if it is empty. Returns the keys,
    /// nodes and other entries that the user's commands added, which stay.
    ///
    /// # Errors
    /// If a file cannot be removed.
    pub fn purge(&self) -> Result<Vec<PathBuf>, SetupError> {
        self.own_files().iter().try_for_each(|path| remove(path))?;

        // A directory that is not empty stays, which is no error.
        let shared = SHARED_DIRS.map(|name| self.dir().join(name));
        for dir in shared.iter().chain([&self.prometheus()]) {
            let _ = fs::remove_dir(dir);
        }
        let mut kept: Vec<_> = shared.iter().flat_map(|dir| named(dir, "", "")).collect();
        kept.retain(|path| !shared.contains(path));
        kept.sort();

        if kept.is_empty() {
            remove(&self.state())?;
            // Keep a `.gitignore` that the user wrote or edited.
            let gitignore = self.dir().join(GITIGNORE);
            if files::read_text(&gitignore, 1_024).is_ok_and(|text| text == GITIGNORE_TEXT) {
                remove(&gitignore)?;
            }
        } else {
            // The next testnet may use the directory again.
            State::empty().write(self)?;
        }
        remove(&self.lock())?;
        let _ = fs::remove_dir(self.dir());
        Ok(kept)
    }

    /// Names what [`purge`](Self::purge) has kept, if anything.
    #[must_use]
    pub fn describe_kept(&self, kept: &[PathBuf]) -> Option<String> {
        const SHOWN: usize = 6;
        let names = kept.iter().take(SHOWN).filter_map(|path| path.strip_prefix(self.dir()).ok());
        let mut names: Vec<String> = names.map(|name| name.display().to_string()).collect();
        names.extend((kept.len() > SHOWN).then(|| format!("and {} more", kept.len() - SHOWN)));
        (!kept.is_empty()).then(|| {
            let dir = self.dir().display();
            format!("kept in {dir}, because the testnet did not create them: {}", names.join(", "))
        })
    }
}

/// Returns the entries of `dir` whose names have this prefix and suffix.
fn named(dir: &Path, prefix: &str, suffix: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let fits = |entry: &fs::DirEntry| {
        let name = entry.file_name();
        let name = name.to_string_lossy();
        name.starts_with(prefix) && name.ends_with(suffix)
    };
    entries.filter(fits).map(|entry| entry.path()).collect()
}

fn remove(path: &Path) -> Result<(), FileError> {
    let removed = path.symlink_metadata().and_then(|found| {
        if found.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }
    });
    match removed {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(FileError::Io { verb: "remove", path: path.into(), source: error })
        }
        _ => Ok(()),
    }
}

fn require_absent(name: &str, paths: impl IntoIterator<Item = PathBuf>) -> Result<(), SetupError> {
    let taken = paths.into_iter().find(|path| path.symlink_metadata().is_ok());
    taken.map_or(Ok(()), |path| Err(SetupError::NameTaken { name: name.into(), path }))
}

#[cfg(test)]
mod tests {
    use ganglion_types::Rao;

    use super::*;
    use crate::behaviour::Behaviour;
    use crate::ports::Ports;
    use crate::setup::{make_keys, make_node};
    use crate::spec::{NodeSpec, Role};

    fn spec(name: &str) -> NodeSpec {
        let (role, behaviour) = (Role::Miner, Behaviour::Honest);
        NodeSpec { name: name.into(), role, stake: Rao::ZERO, model: None, behaviour }
    }

    fn create(layout: &Layout, name: &str) -> Result<NodeRecord, SetupError> {
        let made = make_node(layout, &spec(name), &mut Ports::except([]))?;
        for dir in [layout.node(name), layout.wallets().join(name)] {
            fs::create_dir_all(dir.join("inner")).unwrap();
        }
        Ok(made.record)
    }

    fn testnet(dir: &Path) -> Layout {
        let layout = Layout::new(&dir.join("net")).unwrap();
        fs::create_dir(layout.dir()).unwrap();
        State::empty().write(&layout).unwrap();
        layout.write_gitignore().unwrap();
        layout
    }

    #[test]
    fn a_testnet_that_was_killed_during_its_setup_is_removed_whole() {
        let dir = tempfile::tempdir().unwrap();
        let layout = testnet(dir.path());
        create(&layout, "a").unwrap();
        let archive = package::saved_archive(layout.dir(), &Digest::ZERO);
        fs::create_dir(archive.with_file_name("")).unwrap();
        fs::write(&archive, "").unwrap();
        std::os::unix::fs::symlink("gone", archive.with_extension("cache")).unwrap();
        layout.note_package(&Digest::ZERO).unwrap();
        assert_eq!(layout.purge().unwrap(), [""; 0].map(PathBuf::from));
        assert!(!layout.dir().exists());
    }

    #[test]
    fn the_state_file_alone_names_the_nodes_of_an_earlier_release() {
        let dir = tempfile::tempdir().unwrap();
        let layout = testnet(dir.path());
        let nodes = vec![create(&layout, "a").unwrap()];
        State { nodes, ..State::empty() }.write(&layout).unwrap();
        fs::remove_file(layout.created()).unwrap();
        layout.purge().unwrap();
        assert!(!layout.dir().exists());
    }

    #[test]
    fn the_users_keys_and_nodes_stay_and_block_their_names() {
        let dir = tempfile::tempdir().unwrap();
        let layout = testnet(dir.path());
        create(&layout, "a").unwrap();
        make_keys(&layout.home(), &spec("mine")).unwrap();
        fs::create_dir(layout.node("joined")).unwrap();
        let coldkey = |name| layout.home().key_file(KeyKind::Coldkey, name).unwrap();
        fs::rename(coldkey("mine"), coldkey("a")).unwrap();

        let kept = layout.purge().unwrap();
        let text = layout.describe_kept(&kept).unwrap();
        assert!(text.ends_with(": keys/coldkeys/a.json, keys/hotkeys/mine.json, nodes/joined"));
        assert!(layout.dir().join(GITIGNORE).exists() && !layout.is_foreign().unwrap());

        for name in ["a", "mine", "joined"] {
            assert!(matches!(create(&layout, name), Err(SetupError::NameTaken { .. })), "{name}");
        }
        assert_eq!(layout.purge().unwrap(), kept);
    }

    #[test]
    fn the_chain_makes_its_keys_before_the_nodes_and_replaces_none() {
        let dir = tempfile::tempdir().unwrap();
        let layout = testnet(dir.path());
        fs::create_dir_all(layout.anchor_keys()).unwrap();
        for name in ["a", "never-created"] {
            fs::write(layout.claim_anchor_key(name).unwrap(), "").unwrap();
        }
        create(&layout, "a").unwrap();

        fs::write(layout.anchor_key("mine"), "").unwrap();
        assert!(layout.claim_anchor_key("mine").is_err() && create(&layout, "mine").is_err());
        assert_eq!(layout.purge().unwrap(), [layout.anchor_key("mine")]);
    }
}

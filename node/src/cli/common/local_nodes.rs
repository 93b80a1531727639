//! Lists the nodes in the home directory, and finds those that share a hotkey.

use std::fs::File;
use std::path::Path;

use ganglion_config::keys::KeyFile;
use ganglion_storage::inspect;
use ganglion_types::{Hotkey, Manifest, SubnetId};

use crate::cli::Global;
use crate::config::{self, Config, ConfigArgs, FILE_NAME, Relaunched};
use crate::manifest;

/// A node in the home directory.
pub(crate) struct LocalNode {
    pub(crate) name: String,
    pub(crate) config: Config,
    pub(crate) manifest: Option<Manifest>,
    pub(crate) subnet: Option<SubnetId>,
}

impl LocalNode {
    pub(crate) fn new(name: String, config: Config, manifest: Option<Manifest>) -> Self {
        Self { name, config, subnet: manifest.as_ref().map(Manifest::subnet_id), manifest }
    }

    pub(crate) fn hotkey(&self) -> Option<Hotkey> {
        hotkey_of(&self.config)
    }

    /// Returns whether the node belongs to `subnet`, or has moved from it to a successor.
    pub(crate) fn has_joined(&self, subnet: SubnetId) -> bool {
        let moved = || Relaunched::read(&self.config.data_dir);
        self.subnet == Some(subnet)
            || moved().is_some_and(|record| record.parents.contains(&subnet.to_hex()))
    }
}

/// Returns the local nodes with readable settings, sorted by name.
pub(crate) fn all(global: &Global) -> Vec<LocalNode> {
    let home = global.home();
    let entries = std::fs::read_dir(home.nodes()).into_iter().flatten().flatten();
    let mut nodes: Vec<LocalNode> = entries
        .filter(|entry| entry.path().join(FILE_NAME).exists())
        .filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            let args = ConfigArgs { node: name.clone(), ..ConfigArgs::default() };
            let config = config::resolve(&args, &home, &|_| None).ok()?;
            let manifest = manifest::load(&config.manifest).ok();
            Some(LocalNode::new(name, config, manifest))
        })
        .collect();
    nodes.sort_by(|node, other| node.name.cmp(&other.name));
    nodes
}

/// Returns the local nodes except the one in `data_dir`.
pub(crate) fn others(global: &Global, data_dir: &Path) -> Vec<LocalNode> {
    let own = data_dir.canonicalize().ok();
    let mut nodes = all(global);
    nodes.retain(|node| node.config.data_dir.canonicalize().ok() != own);
    nodes
}

/// Locks the directory of nodes. Returns `None` if it is missing or cannot be locked.
pub(crate) fn lock(global: &Global) -> Option<File> {
    File::open(global.home().nodes()).ok().filter(|dir| dir.lock().is_ok())
}

/// Returns a warning if another local node can sign with this node's hotkey in the same subnet.
pub(crate) fn shared_hotkey_warning(global: &Global, config: &Config) -> Option<String> {
    let hotkey = hotkey_of(config)?;
    let subnet = manifest::load(&config.manifest).ok()?.subnet_id();
    let is_retired = |node: &LocalNode| {
        inspect(&node.config.data_dir, *subnet.as_bytes(), Some(hotkey.as_bytes()))
            .is_ok_and(|contents| contents.standing.is_some_and(|status| status.is_retired()))
    };
    let other = others(global, &config.data_dir).into_iter().find(|node| {
        node.subnet == Some(subnet) && node.hotkey() == Some(hotkey) && !is_retired(node)
    })?;
    Some(format!(
        "the node {} has the same hotkey in this subnet; a validator that runs twice can be slashed",
        other.name
    ))
}

fn hotkey_of(config: &Config) -> Option<Hotkey> {
    KeyFile::read(&config.hotkey).ok()?.public().map(Hotkey::new)
}

//! Tells whether a node belongs to a project's subnet, since one home can have nodes of several.

use std::path::Path;

use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_config::manifest;
use ganglion_storage::{DirectoryLock, Holder};
use ganglion_types::Manifest;

use super::public;
use super::tested::{self, Tested};
use crate::cli::common::api::ApiArgs;
use crate::cli::common::local_nodes::{self, LocalNode};
use crate::cli::common::node_choice;
use crate::cli::{Global, output};

/// What a project's files say about its subnet. A directory without them fits every subnet.
pub(crate) struct OwnSubnet {
    pub(crate) launched: Option<Manifest>,
    task: Option<String>,
}

impl OwnSubnet {
    pub(crate) fn of(dir: &Path, tested: Option<&Tested>) -> Self {
        Self {
            launched: manifest::load(&dir.join(public::MANIFEST)).ok(),
            task: tested.map(|tested| tested.manifest.task.task_type.clone()),
        }
    }

    /// Returns whether the project could belong to the subnet with this id, in hex, and manifest.
    pub(crate) fn fits(&self, subnet: &str, manifest: &Manifest) -> bool {
        // A relaunch changes the id, but not the name.
        let is_same = |launched: &Manifest| {
            launched.subnet_id().to_hex() == subnet
                || (manifest.succession().is_some() && launched.name == manifest.name)
        };
        self.launched.as_ref().is_none_or(is_same)
            && self.task.as_ref().is_none_or(|task| *task == manifest.task.task_type)
    }
}

/// Returns the node to use in `dir`. Unless the user has named one, a running node of the project's
/// subnet replaces a default node of another subnet. If `dir` names no subnet, the user must choose.
pub(crate) fn select_node(global: &Global, api: &ApiArgs, dir: &Path) -> Result<ApiArgs, Failure> {
    if api.is_given() || api.is_typed() {
        return Ok(api.clone());
    }
    let tested = tested::file_in(dir).and_then(|file| Tested::load(&file).ok());
    let own = OwnSubnet::of(dir, tested.as_ref());
    if own.launched.is_none() && own.task.is_none() {
        return node_choice::among_subnets(global, api);
    }
    let fits = |genesis: &Manifest| own.fits(&genesis.subnet_id().to_hex(), genesis);
    let default = api.local_config(global).and_then(|it| manifest::load(&it.manifest).ok());
    let Some(other) = default.filter(|genesis| !fits(genesis)) else { return Ok(api.clone()) };

    let is_usable = |node: &LocalNode| {
        node.manifest.as_ref().is_some_and(fits)
            && matches!(DirectoryLock::holder(&node.config.data_dir), Ok(Holder::Process(_)))
    };
    let Some(node) = local_nodes::all(global).into_iter().find(is_usable) else {
        output::note(&format!(
            "Warning: the default node belongs to {}, which is not this project's subnet. Start the \
             project's node, or add your miner to testnet.toml as a [[node]].",
            line(&other.name)
        ));
        return Ok(api.clone());
    };
    output::note(&format!(
        "Using the node {}, which is in this project's subnet.",
        line(&node.name)
    ));
    Ok(api.with_node(node.name))
}

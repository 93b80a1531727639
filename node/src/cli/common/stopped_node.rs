//! For commands that work on a node's files: the flags that select it, its store and its status.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;
use ganglion_api::types::Status;
use ganglion_api::{Client, reachable};
use ganglion_base::exit::Failure;
use ganglion_config::settings::{Config, ConfigArgs};
use ganglion_storage::{OpenError, Recovered, Store};
use ganglion_types::Manifest;

use super::meter::Meter;
use super::settings;
use crate::cli::Global;

/// Flags that select a node's data directory.
#[derive(Clone, Debug, Args)]
pub(crate) struct NodeArgs {
    /// Name of the node: its data is in HOME/nodes/NAME
    #[arg(long, value_name = "NAME", default_value = "default", env = "GANGLION_NODE")]
    node: String,
    /// Directory of the node's data, instead of HOME/nodes/NAME
    #[arg(long, value_name = "DIR", env = "GANGLION_DATA_DIR")]
    data_dir: Option<PathBuf>,
}

impl NodeArgs {
    /// Loads the node's settings and manifest.
    pub(crate) fn resolve(&self, global: &Global) -> Result<(Config, Arc<Manifest>), Failure> {
        let config = settings::resolve(global, &self.settings())?;
        let manifest = settings::load_manifest(&config)?;
        Ok((config, Arc::new(manifest)))
    }

    pub(crate) fn settings(&self) -> ConfigArgs {
        ConfigArgs {
            node: self.node.clone(),
            data_dir: self.data_dir.clone(),
            ..ConfigArgs::default()
        }
    }

    /// Returns the flag that selects this node in a suggested command.
    pub(crate) fn flag(&self) -> String {
        match &self.data_dir {
            Some(dir) => {
                format!(
                    "--data-dir {}",
                    ganglion_base::files::shell_word(&dir.display().to_string())
                )
            }
            None => format!("--node {}", self.node),
        }
    }
}

/// Opens the store of a stopped node, and shows the progress of a migration.
pub(crate) fn open_store(dir: &Path, subnet: [u8; 32]) -> Result<(Store, Recovered), OpenError> {
    ganglion_admin::stopped::open_store(dir, subnet, &mut Meter::new())
}

/// The status of the node with these settings, if it is running and responds.
pub(crate) fn status(config: &Config) -> Option<Status> {
    let address = match config.api.port() {
        0 => ganglion_api::announced(&config.data_dir),
        _ => Some(config.api),
    };
    Client::new(&reachable(address?).to_string()).ok()?.status().ok()
}

//! What commands ask about a testnet's file and directory.

use std::collections::BTreeMap;
use std::path::PathBuf;

use crate::layout::Layout;
use crate::observe::Observation;
use crate::screen::{Screen, Show};
use crate::services::Services;
use crate::spec::Spec;
use crate::spec::processes::MAIN;
use crate::up::UpError;

impl Spec {
    /// Returns whether the testnet uses features that an export supports but a deployment bundle does
    /// not.
    #[must_use]
    pub fn needs_export(&self) -> bool {
        self.package.is_some() || !self.entries.is_empty() || !self.services.is_empty()
    }

    /// Returns whether the testnet file has an `[[event]]`.
    #[must_use]
    pub const fn has_events(&self) -> bool {
        !self.events.is_empty()
    }

    /// Returns whether the testnet file has a `[chain]`.
    #[must_use]
    pub const fn has_chain(&self) -> bool {
        self.chain.is_some()
    }

    /// Returns whether any node runs a Bittensor neuron or a `[[node.process]]`.
    #[must_use]
    pub fn has_neurons(&self) -> bool {
        self.nodes.iter().any(|node| self.neuron(node).is_some())
    }
}

impl Layout {
    /// Returns whether the testnet in a directory was started with neurons.
    #[must_use]
    pub fn runs_neurons(&self) -> bool {
        self.aliases().exists()
    }

    /// Returns the URL of each node's subtensor endpoint, keyed by node name.
    #[must_use]
    pub fn endpoints(&self, seen: &Observation) -> BTreeMap<String, String> {
        let url = |name: &String| {
            let url = ganglion_base::files::read_text(&self.endpoint_url(name), 64).ok()?;
            Some((name.clone(), url))
        };
        seen.nodes.iter().filter_map(|node| url(&node.record.name)).collect()
    }

    /// Returns the log path of each of a node's processes, keyed by process name.
    #[must_use]
    pub fn process_logs(&self, node: &str) -> BTreeMap<String, PathBuf> {
        let log = |entry: std::fs::DirEntry| {
            let path = entry.path();
            let name =
                path.file_stem()?.to_str()?.strip_prefix("neuron-").unwrap_or(MAIN).to_owned();
            (self.process_log(node, &name) == path).then_some((name, path))
        };
        self.node(node).read_dir().into_iter().flatten().flatten().filter_map(log).collect()
    }
}

impl Spec {
    /// Returns the project directory that the testnet file names as its package.
    #[must_use]
    pub fn package_dir(&self) -> Option<PathBuf> {
        self.package.as_ref().map(|source| source.dir.clone())
    }

    /// Returns the files that a miner submits.
    #[must_use]
    pub fn submission_of(&self, node: &str) -> Option<PathBuf> {
        self.entries.iter().find(|entry| entry.node == node).map(|entry| entry.path.clone())
    }
}

/// A submission of a testnet file that cannot be read.
#[derive(Debug)]
pub struct MissingSubmission {
    /// The action that failed, which follows "cannot".
    pub action: String,
    /// Why it failed.
    pub error: std::io::Error,
    /// Every edit that the testnet file needs.
    pub hint: String,
}

impl Spec {
    /// Checks that a miner's submission exists, if it has one.
    #[must_use]
    pub fn missing_submission(&self, node: &str) -> Option<MissingSubmission> {
        let path = self.submission_of(node)?;
        let error = path.metadata().err()?;
        let naming = self.assertions.iter().find(|it| it.subject.node.as_deref() == Some(node));
        let assertion = naming.map(|it| format!(" and the [[assert]] {:?}", it.name));
        Some(MissingSubmission {
            action: format!("read the submission {} of node {node}", path.display()),
            error,
            hint: format!(
                "In the testnet file, correct that `submission`, or delete the [[node]] {node:?}{}.",
                assertion.unwrap_or_default()
            ),
        })
    }
}

/// Starts the file's services, with their logs below `dir`. Dropping the result kills them.
///
/// # Errors
/// Fails if a service does not become ready.
pub async fn start_services(spec: &mut Spec, dir: &Layout) -> Result<impl Sized + use<>, UpError> {
    Services::start(spec, dir, &mut Screen::new(Show::Quiet)).await
}

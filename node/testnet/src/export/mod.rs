//! `ganglion testnet export`: turns a testnet file into manifests for Compose or Kubernetes.
//!
//! ```text
//! DIR/
//! ├── compose.yaml, or kustomization.yaml and resources.yaml
//! ├── image/          the build context: executable, project and package; no secrets
//! ├── config/NAME/    public files, each directory a bind mount or a ConfigMap
//! ├── secrets/HOST/   one node's hotkey and tokens
//! └── keys/           all keys, as in a home directory
//! ```
//! `nodes`, `services` and `monitoring` describe containers, which `compose` or `kubernetes` renders.

mod compose;
mod container;
mod image;
mod kubernetes;
mod monitoring;
mod nodes;
mod output;
mod project;
mod services;
mod settings;
#[cfg(test)]
mod tests;
mod yaml;

use std::path::PathBuf;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::manifest;
use ganglion_package::Packed;
use ganglion_types::Manifest;

use self::container::host_name;
use self::nodes::Nodes;
use self::output::Output;
use self::project::Project;
use crate::behaviour::Behaviour;
use crate::spec::Spec;

/// The container orchestrator to export for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// Docker Compose.
    Compose,
    /// Kubernetes, through kustomize.
    Kubernetes,
}

/// The inputs of an export.
#[derive(Debug)]
pub struct Export {
    /// The testnet's specification.
    pub spec: Spec,
    /// The orchestrator to write manifests for.
    pub target: Target,
    /// The output directory, which must not exist yet.
    pub dir: PathBuf,
    /// Start of the first epoch, in Unix milliseconds.
    pub genesis_ms: u64,
    /// The executable that goes into the image.
    pub program: PathBuf,
    /// The name of the images to build, without a tag.
    pub repository: String,
    /// Overrides the default base image. It must include Python.
    pub base_image: Option<String>,
    /// The settings of this machine whose test sets no image may have.
    pub private: Vec<ganglion_package::Host>,
}

/// A summary of a completed export.
#[derive(Debug, Default, serde::Serialize)]
pub struct Exported {
    /// The subnet id.
    pub subnet: String,
    /// The name of the Compose project and its network, or of the Kubernetes namespace.
    pub name: String,
    /// The invitation with which another container in the same network or cluster can join.
    pub invitation: String,
    /// The name of each image to build, and its Dockerfile in `image/`. The nodes' image comes
    /// first.
    pub images: Vec<(String, String)>,
    /// The host name of each container.
    pub containers: Vec<String>,
    /// The node whose explorer is published.
    pub explorer: String,
    /// Project files that are copied into the images.
    pub files: Vec<String>,
    /// Project files that are excluded from the images.
    pub left_out: Vec<String>,
    /// Warnings about features that may behave differently than under `testnet up`.
    pub warnings: Vec<String>,
}

fn unsupported(what: &str, why: &str) -> Failure {
    Failure::input(Code::EXPORT_UNSUPPORTED, format!("cannot export {what}: {why}"))
}

/// Returns the name of the Compose project and its network, or of the Kubernetes namespace.
fn network_name(manifest: &Manifest) -> String {
    format!("ganglion-{:.8}", manifest.subnet_id().to_hex())
}

impl Export {
    /// Creates keys and writes the output directory atomically.
    ///
    /// # Errors
    /// If the directory exists or cannot be written, or the testnet uses a feature that cannot be
    /// exported.
    pub fn write(&self) -> Result<Exported, Failure> {
        self.check()?;
        let mut manifest = crate::genesis::base_manifest(&self.spec)?;
        let package =
            self.spec.package.as_ref().map(|source| Packed::of(&source.dir)).transpose()?;
        if let Some(packed) = &package {
            packed.id().put_into(manifest.task.params.get_or_insert_default());
        }
        let mut project = Project::read(self)?;

        let out = Output::begin(&self.dir, self.target)?;
        let nodes = Nodes::with_new_keys(self, &out)?;
        manifest.participants = crate::genesis::arrange_by_uid(&self.spec, nodes.participants())?;
        for (node, keys) in self.spec.participants().zip(nodes.participants()) {
            self.spec.tracks.place(&mut manifest, &node.name, keys.hotkey);
        }
        manifest.genesis_time = self.genesis_ms;
        out.config("subnet", "subnet.toml", &manifest::render(&manifest))?;

        // The id is the manifest's hash, so the manifest must not change from here on.
        let subnet = manifest.subnet_id().to_hex();
        let name = network_name(&manifest);
        let tag = format!("{}:{subnet:.8}", self.repository);
        let mut containers = nodes.containers(&manifest, &tag, &mut project)?;
        let monitors = monitoring::containers(&out, self.target, &containers)?;
        let explorer = containers
            .iter()
            .find(|container| container.published.is_some())
            .map(|container| container.host.clone());
        containers.extend(services::containers(self, &out, &tag, &mut project)?);
        containers.extend(monitors);

        image::write(self, &out, &project, package.as_ref())?;
        match self.target {
            Target::Compose => compose::write(&out, &name, &containers)?,
            Target::Kubernetes => kubernetes::write(&out, &name, &containers)?,
        }
        let invitation = nodes.invitation(&manifest)?;
        out.public("invitation.txt", &format!("{invitation}\n"))?;
        out.finish()?;

        let Project { listing, mut warnings, .. } = project;
        warnings.extend(self.ignored());
        let images = containers
            .iter()
            .filter_map(|container| Some((container.image.clone(), container.dockerfile.clone()?)));
        Ok(Exported {
            subnet,
            name,
            invitation,
            images: images.collect(),
            containers: containers.into_iter().map(|container| container.host).collect(),
            explorer: explorer.unwrap_or_default(),
            files: listing.files,
            left_out: listing.left_out,
            warnings: warnings.into_iter().collect(),
        })
    }

    /// Returns a warning for each part of the file that containers ignore.
    fn ignored(&self) -> Vec<String> {
        let Spec { entries, events, .. } = &self.spec;
        let mut warnings = Vec::new();
        if !self.spec.assertions.is_empty() || entries.iter().any(|entry| entry.expect.is_some()) {
            warnings.push("only `testnet up --epochs` checks [[assert]] and `expect`".into());
        }
        if !events.is_empty() {
            let warning = "[[event]] is ignored: only `testnet up` runs events, so every node starts \
                           at genesis and keeps running";
            warnings.push(warning.into());
        }
        for entry in entries.iter().filter(|entry| entry.stop_when_fetched) {
            warnings
                .push(format!("stop_when_fetched is ignored: node {} keeps running", entry.node));
        }
        warnings
    }

    /// Rejects features that only `testnet up` supports, and names that map to the same host name.
    fn check(&self) -> Result<(), Failure> {
        let spec = &self.spec;
        let only_up = "only `testnet up` can run it";
        for node in &spec.nodes {
            if node.behaviour != Behaviour::Honest {
                let what = format!("the behaviour {} of node {}", node.behaviour.name(), node.name);
                return Err(unsupported(&what, only_up));
            }
            if spec.neuron(node).is_some() {
                return Err(unsupported(&format!("the neuron of node {}", node.name), only_up));
            }
        }
        if spec.load.is_some() {
            return Err(unsupported("[load]", only_up));
        }
        if self.spec.chain.is_some() {
            return Err(unsupported("[chain]", only_up));
        }

        let mut hosts: Vec<String> =
            ["prometheus", "grafana", "localhost"].map(String::from).into();
        let services = spec.services.iter().map(|service| (&service.name, services::host(service)));
        for (name, host) in
            spec.nodes.iter().map(|node| (&node.name, host_name(&node.name))).chain(services)
        {
            if hosts.contains(&host) {
                let why = format!("its host name {host} is taken");
                return Err(unsupported(&format!("the name {name}"), &why));
            }
            hosts.push(host);
        }
        Ok(spec.check_workers()?)
    }
}

//! Runs a testnet's Bittensor neurons: creates and links their wallets, and keeps each neuron running
//! while its node runs. They end with the testnet, even if it is killed.

mod endpoint;
mod home;
mod join;
mod node;
mod prepare;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_api::Client;
use ganglion_base::diagnostics::Code;
use ganglion_base::files::shell_word;
use ganglion_base::units;
use ganglion_types::GenesisParticipant;
use tokio::process::Command;
use tokio::task::JoinSet;

use self::join::Joins;
use self::node::{NodeNeurons, Running};
use self::prepare::Preparation;
use super::UpError;
use super::error::coded_error;
use crate::fleet::Fleet;
use crate::layout::Layout;
use crate::observe::NodeView;
use crate::ports::Ports;
use crate::process;
use crate::screen::Screen;
use crate::spec::processes::{Kind, NodePlan};
use crate::spec::{Role, Spec};

const LAUNCHER: &str = "ganglion-bittensor";
/// The timeout for linking a wallet is this many epochs plus [`LINK_TIME`].
const LINK_EPOCHS: u32 = 10;
const LINK_TIME: Duration = Duration::from_secs(60);

/// The launcher and working directory for starting neurons.
#[derive(Debug)]
pub(super) struct Launch {
    launcher: PathBuf,
    /// The directory of the testnet file, in which neurons run.
    dir: PathBuf,
}

impl Launch {
    /// Locates the launcher and checks that the scripts exist. Returns `None` for a testnet without
    /// neurons.
    pub(super) fn find(spec: &Spec, ganglion: &Path) -> Result<Option<Self>, UpError> {
        let neurons =
            || spec.nodes.iter().filter_map(|node| Some((node, spec.neurons.of(spec, node)?)));
        if neurons().next().is_none() {
            return Ok(None);
        }
        let dir = Path::new(".").join(spec.file.as_deref().unwrap_or("-")).with_file_name("");
        let dir: PathBuf = std::path::absolute(&dir).unwrap_or(dir).components().collect();
        for (node, plan) in neurons() {
            if let Some(reason) = missing_path(&plan, &dir) {
                let what = format!("run the neuron of {}", node.name);
                return Err(coded_error(what, Code::TESTNET_SCRIPT, reason));
            }
        }
        let path = ganglion_worker::search_path().or_else(|| std::env::var_os("PATH"));
        let dirs = path.iter().flat_map(std::env::split_paths);
        let launcher = find_launcher(dirs.chain(ganglion.parent().map(Into::into)));
        let launcher = launcher.ok_or_else(|| {
            let reason = format!("the launcher {LAUNCHER} is not on PATH");
            coded_error("run neurons".into(), Code::TESTNET_LAUNCHER, reason)
        })?;
        Ok(Some(Self { launcher, dir }))
    }
}

/// Returns an error message for the first missing script or directory. Skips paths that contain a
/// placeholder, or that a setup step may create.
fn missing_path(plan: &NodePlan, project: &Path) -> Option<String> {
    let early = plan.processes.split_inclusive(|process| process.kind == Kind::Setup).next()?;
    early.iter().filter(|process| !process.dir.contains('{')).find_map(|process| {
        let dir = project.join(&process.dir);
        let first = process.words.first()?;
        if !process.dir.is_empty() && !dir.is_dir() {
            return Some(format!("there is no directory {}", dir.display()));
        }
        let is_path = if process.is_program { first.contains('/') } else { first != "-m" };
        (is_path && !first.contains('{') && !dir.join(first).is_file())
            .then(|| format!("there is no file {}", dir.join(first).display()))
    })
}

fn find_launcher(dirs: impl Iterator<Item = PathBuf>) -> Option<PathBuf> {
    let is_program = |path: &PathBuf| {
        path.metadata().is_ok_and(|meta| meta.is_file() && meta.permissions().mode() & 0o111 != 0)
    };
    std::path::absolute(dirs.map(|dir| dir.join(LAUNCHER)).find(is_program)?).ok()
}

#[derive(Debug)]
enum Links {
    Unsent,
    /// One task per wallet, each returning an epoch by which its link was certified.
    Pending(JoinSet<Result<u64, UpError>>),
    Certified,
}

/// The neurons of a testnet. Dropping this kills them and their child processes.
#[derive(Debug)]
pub(super) struct Neurons {
    launch: Launch,
    nodes: Vec<NodeNeurons>,
    pub(super) joins: Arc<Joins>,
    links: Links,
    /// An epoch by which every wallet link completed so far was certified.
    linked_by: u64,
}

impl Neurons {
    /// Creates a wallet and a home directory, and allocates ports, for every node with neurons.
    pub(super) fn prepare(
        launch: Launch,
        spec: &Spec,
        participants: &[GenesisParticipant],
        (layout, ports): (&Layout, &mut Ports),
    ) -> Result<Self, UpError> {
        let user_home = std::env::home_dir().filter(|home| home.is_absolute());
        let project = &launch.dir;
        let values = BTreeMap::new();
        let mut preparation = Preparation { spec, layout, ports, project, user_home, values };
        let nodes = preparation.run(participants)?;
        let joins = Arc::new(Joins {
            spec: spec.clone(),
            project: project.clone(),
            user_home: preparation.user_home,
            values: preparation.values,
            linked: Mutex::default(),
        });
        Ok(Self { launch, nodes, joins, links: Links::Unsent, linked_by: 0 })
    }

    pub(super) fn advance(&mut self, fleet: &Fleet, screen: &mut Screen) -> Result<(), UpError> {
        match &mut self.links {
            Links::Unsent => self.link(fleet, screen),
            Links::Pending(tasks) => {
                while let Some(done) = tasks.try_join_next() {
                    let epoch = done.map_err(|error| UpError::System {
                        what: "link a wallet".into(),
                        source: error.into(),
                    })??;
                    self.linked_by = self.linked_by.max(epoch);
                }

                if tasks.is_empty() {
                    self.links = Links::Certified;
                    screen.note(&format!(
                        "the links are certified: starting the neurons; read their output with \
                         `{}`",
                        logs_command(&fleet.layout, "NAME")
                    ));
                    for (name, url) in fleet.layout.endpoints(&fleet.seen()) {
                        screen.note(&format!("Subtensor endpoint of {name}: {url}"));
                    }
                }
            }
            Links::Certified => {
                self.nodes.append(&mut self.joins.linked());
                for node in &mut self.nodes {
                    node.reap(fleet, screen);
                    node.supervise(&self.launch.launcher, self.linked_by, fleet, screen);
                }
            }
        }
        Ok(())
    }

    /// Submits the wallet links through a bootnode, because a neuron's own node may be offline on
    /// purpose.
    fn link(&mut self, fleet: &Fleet, screen: &mut Screen) {
        let seen = fleet.seen();
        if units::now_ms() < seen.genesis_ms {
            return;
        }
        let is_ready =
            |node: &&NodeView| node.record.role == Role::Bootnode && node.status.is_some();
        let Some(node) = seen.nodes.iter().find(is_ready) else { return };
        let api = node.record.api();
        let wallets = fleet.layout.wallets();
        screen.note(&format!("linking the wallets in {} to the nodes' keys", wallets.display()));
        drop(seen);
        let tasks = self.nodes.iter().map(|node| link_wallet(fleet, node, api.clone())).collect();
        self.links = Links::Pending(tasks);
    }

    /// Kills the neurons. Call this before stopping the nodes, or the neurons would log connection
    /// errors.
    pub(super) fn stop(&mut self, fleet: &Fleet, screen: &mut Screen) {
        for node in &mut self.nodes {
            node.reap(fleet, screen);
            node.running = Running::default();
        }
    }

    /// Returns a failure message for each node on which a process failed.
    pub(super) fn failures(&self) -> impl Iterator<Item = String> {
        self.nodes.iter().filter_map(|node| node.failure.clone())
    }
}

/// Links a node's wallet through the node at `api`, and returns an epoch that has the link.
fn link_wallet(
    fleet: &Fleet,
    node: &NodeNeurons,
    api: String,
) -> impl Future<Output = Result<u64, UpError>> + use<> {
    let name = &node.name;
    let limit = LINK_TIME + Duration::from_millis(fleet.seen().epoch_ms) * LINK_EPOCHS;
    let mut command = process::command(&fleet.ganglion, &fleet.layout);
    command.args(["link", "--api", &api, "--wallet-hotkey", &node.wallet_hotkey]);
    command.args([format!("--hotkey={name}"), format!("--wallet={name}")]);
    command.arg("--wallet-path").arg(fleet.layout.wallets());
    command.stdin(Stdio::null()).kill_on_drop(true);
    let what = format!("link the wallet of {name}");
    async move {
        let linked = link(command, api, limit).await;
        linked.map_err(|reason| coded_error(what, Code::TESTNET_LINK, reason))
    }
}

/// Runs `ganglion link`, which waits until the link is certified, and then returns the node's
/// latest epoch.
async fn link(mut command: Command, api: String, limit: Duration) -> Result<u64, String> {
    let output = tokio::time::timeout(limit, command.output()).await;
    let output =
        output.map_err(|_| format!("it was not certified within {} s", limit.as_secs()))?;
    let output = output.map_err(|error| error.to_string())?;
    if !output.status.success() {
        return Err(process::error_text(&output.stderr));
    }
    let status = tokio::task::spawn_blocking(move || Client::new(&api)?.status());
    let status = status.await.map_err(|error| error.to_string())?;
    status.map(|status| status.epoch).map_err(|error| error.to_string())
}

/// Returns the command line that shows a neuron's log.
pub(super) fn logs_command(layout: &Layout, name: &str) -> String {
    let is_default = Layout::new(Path::new("testnet")).is_ok_and(|default| default == *layout);
    let dir = format!(" --dir {}", shell_word(&layout.dir().display().to_string()));
    format!("ganglion testnet logs {name} --neuron{}", if is_default { "" } else { &dir })
}

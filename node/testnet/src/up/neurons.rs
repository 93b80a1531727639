//! Runs a testnet's Bittensor neurons: creates and links their wallets, and keeps each neuron running
//! while its node runs. They end with the testnet, even if it is killed.

use std::fs::File;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use ganglion_api::types::Status;
use ganglion_api::{ApiToken, Client};
use ganglion_base::diagnostics::Code;
use ganglion_base::files::{self, shell_word};
use ganglion_base::units;
use ganglion_config::wallet;
use ganglion_worker::{Group, printable};
use tokio::process::{Child, Command};
use tokio::task::JoinSet;

use super::UpError;
use crate::fleet::Fleet;
use crate::layout::Layout;
use crate::observe::{Life, NodeView};
use crate::ports::Ports;
use crate::screen::Screen;
use crate::spec::{Role, Spec};
use crate::{problems, process};

const LAUNCHER: &str = "ganglion-bittensor";
/// The name of the hotkey in every wallet.
const HOTKEY: &str = "default";
/// Enough for the end of a Python traceback.
const LOG_LINES: usize = 12;
/// Epochs after which the testnet stops waiting for a link, beside [`LINK_TIME`].
const LINK_EPOCHS: u32 = 10;
const LINK_TIME: Duration = Duration::from_secs(60);

/// Why neurons cannot run. It is the source of an [`UpError::System`].
#[derive(Debug, thiserror::Error)]
#[error("{reason}")]
pub(super) struct NeuronFault {
    pub(super) code: Code,
    reason: String,
}

fn cannot(what: String, code: Code, reason: String) -> UpError {
    UpError::System { what, source: io::Error::other(NeuronFault { code, reason }) }
}

/// How neurons are started.
#[derive(Debug)]
pub(super) struct Launch {
    launcher: PathBuf,
    /// The directory of the testnet file, in which neurons run.
    dir: PathBuf,
}

impl Launch {
    /// Finds the launcher and the scripts; `None` for a testnet without neurons.
    pub(super) fn find(spec: &Spec, ganglion: &Path) -> Result<Option<Self>, UpError> {
        let neurons = || spec.nodes.iter().filter_map(|node| Some((node, spec.neuron(node)?)));
        if neurons().next().is_none() {
            return Ok(None);
        }
        let dir = Path::new(".").join(spec.file.as_deref().unwrap_or("-")).with_file_name("");
        let dir = std::path::absolute(&dir).unwrap_or(dir);
        for (node, words) in neurons() {
            let script = words.first().filter(|word| *word != "-m").map(|word| dir.join(word));
            if let Some(script) = script.filter(|script| !script.is_file()) {
                let what = format!("run the neuron of {}", node.name);
                let reason = format!("there is no file {}", script.display());
                return Err(cannot(what, Code::TESTNET_SCRIPT, reason));
            }
        }
        let path = ganglion_worker::search_path().or_else(|| std::env::var_os("PATH"));
        let dirs = path.iter().flat_map(std::env::split_paths);
        let launcher = find_launcher(dirs.chain(ganglion.parent().map(Into::into)));
        let launcher = launcher.ok_or_else(|| {
            let reason = format!("the launcher {LAUNCHER} is not on PATH");
            cannot("run neurons".into(), Code::TESTNET_LAUNCHER, reason)
        })?;
        Ok(Some(Self { launcher, dir }))
    }
}

fn find_launcher(dirs: impl Iterator<Item = PathBuf>) -> Option<PathBuf> {
    let is_program = |path: &PathBuf| {
        path.metadata().is_ok_and(|meta| meta.is_file() && meta.permissions().mode() & 0o111 != 0)
    };
    std::path::absolute(dirs.map(|dir| dir.join(LAUNCHER)).find(is_program)?).ok()
}

#[derive(Debug)]
struct Neuron {
    /// The name of its node and of its wallet.
    name: String,
    /// What follows `ganglion-bittensor run`.
    arguments: Vec<String>,
    /// The start of its node with which it was last started.
    started_with: u32,
    /// The group is dropped first, so that it is killed before the process is waited for.
    running: Option<(Group, Child)>,
}

#[derive(Debug)]
enum Links {
    Unsent,
    /// Each task gives an epoch by which its link was certified.
    Pending(JoinSet<Result<u64, UpError>>),
    Certified,
}

/// The neurons of a testnet. Dropping this kills them and what they started.
#[derive(Debug)]
pub(super) struct Neurons {
    launch: Launch,
    neurons: Vec<Neuron>,
    links: Links,
    /// An epoch by which all finished links were certified.
    linked_by: u64,
    /// The first exit of each neuron that ended by itself.
    exits: Vec<(String, String)>,
}

impl Neurons {
    /// Creates a wallet and takes an axon port for every neuron.
    pub(super) fn prepare(
        launch: Launch,
        spec: &Spec,
        layout: &Layout,
        ports: &mut Ports,
    ) -> Result<Self, UpError> {
        let mut neurons = Vec::new();
        for (node, words) in spec.nodes.iter().filter_map(|node| Some((node, spec.neuron(node)?))) {
            let name = node.name.clone();
            files::create_private_dir(&layout.wallets())?;
            wallet::create(&layout.wallets(), &name, HOTKEY).map_err(|error| UpError::System {
                what: format!("create the wallet of {name}"),
                source: io::Error::other(error.to_string()),
            })?;
            let arguments = arguments(words, layout, &name, ports.take()?);
            neurons.push(Neuron { name, arguments, started_with: 0, running: None });
        }
        Ok(Self { launch, neurons, links: Links::Unsent, linked_by: 0, exits: Vec::new() })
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
                }
            }
            Links::Certified => {
                self.reap(fleet, screen);
                self.follow_nodes(fleet)?;
            }
        }
        Ok(())
    }

    /// Sends the links through a bootnode, because a neuron's own node may be offline on purpose.
    fn link(&mut self, fleet: &Fleet, screen: &mut Screen) {
        let seen = fleet.seen();
        let is_ready =
            |node: &&NodeView| node.record.role == Role::Bootnode && node.status.is_some();
        let node = seen.nodes.iter().find(is_ready);
        let Some(node) = node.filter(|_| units::now_ms() >= seen.genesis_ms) else { return };
        let (api, wallets) = (node.record.api(), fleet.layout.wallets());
        screen.note(&format!("linking the wallets in {} to the nodes' keys", wallets.display()));
        let limit = LINK_TIME + Duration::from_millis(seen.epoch_ms) * LINK_EPOCHS;
        let mut tasks = JoinSet::new();
        for Neuron { name, .. } in &self.neurons {
            let mut command = process::command(&fleet.ganglion, &fleet.layout);
            command.args(["link", "--api", &api, "--wallet-hotkey", HOTKEY]);
            command.args([format!("--hotkey={name}"), format!("--wallet={name}")]);
            command.arg("--wallet-path").arg(&wallets).stdin(Stdio::null()).kill_on_drop(true);
            let (what, api) = (format!("link the wallet of {name}"), api.clone());
            tasks.spawn(async move {
                let linked = link(command, api, limit).await;
                linked.map_err(|reason| cannot(what, Code::TESTNET_LINK, reason))
            });
        }
        self.links = Links::Pending(tasks);
    }

    fn reap(&mut self, fleet: &Fleet, screen: &mut Screen) {
        for neuron in &mut self.neurons {
            let Some((_, child)) = &mut neuron.running else { continue };
            let Ok(Some(status)) = child.try_wait() else { continue };
            neuron.running = None;
            let (name, how) = (&neuron.name, process::how(status));
            let lines = process::tail(&fleet.layout.neuron_log(name), LOG_LINES);
            let show = |line: &String| printable(process::uncoloured(line).as_bytes(), 300);
            let tail: String = lines.iter().map(|line| format!("\n    {}", show(line))).collect();
            let sentence = format!("the neuron of {name} exited unexpectedly: {how}");
            screen.note(&format!("{sentence}{tail}"));
            problems::set_neuron_exit(&mut fleet.seen(), name, Some(&sentence));
            if self.exits.iter().all(|(known, _)| known != name) {
                let logs = logs_command(&fleet.layout, name);
                self.exits.push((name.clone(), format!("{sentence}; see `{logs}`")));
            }
        }
    }

    /// Starts a neuron once its node knows all links, and kills it when that node stops.
    fn follow_nodes(&mut self, fleet: &Fleet) -> Result<(), UpError> {
        for neuron in &mut self.neurons {
            let mut seen = fleet.seen();
            let Some(node) = seen.node(&neuron.name) else { continue };
            let is_new = node.starts != neuron.started_with;
            if node.life != Life::Running || is_new {
                neuron.running = None;
            }
            if is_new && node.status.as_ref().is_some_and(|status| status.epoch >= self.linked_by) {
                neuron.started_with = node.starts;
                let spawned = neuron.spawn(&self.launch, fleet, &node.record.api());
                neuron.running = Some(spawned.map_err(|source| UpError::System {
                    what: format!("start {} for {}", self.launch.launcher.display(), neuron.name),
                    source,
                })?);
                problems::set_neuron_exit(&mut seen, &neuron.name, None);
            }
        }
        Ok(())
    }

    /// Kills the neurons. They go before the nodes, whose end they would log as an error.
    pub(super) fn stop(&mut self, fleet: &Fleet, screen: &mut Screen) {
        self.reap(fleet, screen);
        self.neurons.clear();
    }

    /// A sentence for each neuron that exited.
    pub(super) fn failures(&self) -> impl Iterator<Item = String> {
        self.exits.iter().map(|(_, sentence)| sentence.clone())
    }
}

impl Neuron {
    fn spawn(&self, launch: &Launch, fleet: &Fleet, api: &str) -> io::Result<(Group, Child)> {
        let layout = &fleet.layout;
        let log = File::options().create(true).append(true).open(layout.neuron_log(&self.name))?;
        let mut command = process::command(&launch.launcher, layout);
        command.arg("run").args(&self.arguments).current_dir(&launch.dir);
        command.envs(ganglion_worker::search_path().map(|path| ("PATH", path)));
        command
            .env("GANGLION_NODE", &self.name)
            .env("GANGLION_API_URL", api)
            .env("GANGLION_API_TOKEN_FILE", ApiToken::path(&layout.node(&self.name)))
            .env("GANGLION_BINARY", &fleet.ganglion)
            .env("GANGLION_LOOPBACK", "1")
            // Keeps Bittensor's SDK from creating ~/.bittensor.
            .env("READ_ONLY", "1")
            // Without this, version 10.5 of the SDK ignores the options.
            .env("BT_NO_PARSE_CLI_ARGS", "false")
            .env("PYTHONUNBUFFERED", "1");
        Group::spawn(command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log))
    }
}

/// The neuron's words, then the options of Bittensor's SDK that they leave out.
fn arguments(mut words: Vec<String>, layout: &Layout, name: &str, port: u16) -> Vec<String> {
    for (option, value) in [
        ("--netuid", "1".to_owned()),
        ("--wallet.name", name.to_owned()),
        ("--wallet.hotkey", HOTKEY.to_owned()),
        ("--wallet.path", layout.wallets().display().to_string()),
        ("--axon.port", port.to_string()),
        ("--logging.logging_dir", layout.node(name).join("neuron").display().to_string()),
    ] {
        if !words.iter().any(|word| word.split('=').next() == Some(option)) {
            words.extend([option.to_owned(), value]);
        }
    }
    words
}

/// Runs `ganglion link`, which waits for the certificate, and returns the node's epoch after it.
async fn link(mut command: Command, api: String, limit: Duration) -> Result<u64, String> {
    let output = tokio::time::timeout(limit, command.output()).await;
    let output =
        output.map_err(|_| format!("it was not certified within {} s", limit.as_secs()))?;
    let output = output.map_err(|error| error.to_string())?;
    if !output.status.success() {
        let said = String::from_utf8_lossy(&output.stderr);
        return Err(problems::plain(said.find("error").map_or(&*said, |at| &said[at..]).trim()));
    }
    let status =
        tokio::task::spawn_blocking(move || Client::new(&api)?.get::<Status>("/v1/status"));
    let status = status.await.map_err(|error| error.to_string())?;
    status.map(|status| status.epoch).map_err(|error| error.to_string())
}

/// The command that shows a neuron's log.
pub(super) fn logs_command(layout: &Layout, name: &str) -> String {
    let is_default = Layout::new(Path::new("testnet")).is_ok_and(|default| default == *layout);
    let dir = format!(" --dir {}", shell_word(&layout.dir().display().to_string()));
    format!("ganglion testnet logs {name} --neuron{}", if is_default { "" } else { &dir })
}

#[cfg(test)]
mod tests {
    use ganglion_base::diagnostics::Diagnose as _;

    use super::*;
    use crate::spec::Flags;

    #[test]
    fn the_testnet_adds_only_the_options_that_a_neuron_lacks() {
        let layout = Layout::new(Path::new("/no/net")).unwrap();
        let words = "m.py --netuid 27 --axon.port=9".split(' ').map(Into::into).collect();
        assert_eq!(
            arguments(words, &layout, "m", 1).join(" "),
            "m.py --netuid 27 --axon.port=9 --wallet.name m --wallet.hotkey default \
             --wallet.path /no/net/wallets --logging.logging_dir /no/net/nodes/m/neuron"
        );
    }

    #[test]
    fn the_launcher_is_the_first_that_can_be_executed() {
        let root = tempfile::tempdir().unwrap();
        let dirs = ["none", "plain", "first", "second"].map(|name| root.path().join(name));
        assert_eq!(find_launcher(dirs.iter().cloned()), None);
        for (dir, mode) in dirs[1..].iter().zip([0o644, 0o755, 0o755]) {
            std::fs::create_dir(dir).unwrap();
            let file = File::create(dir.join(LAUNCHER)).unwrap();
            file.set_permissions(std::fs::Permissions::from_mode(mode)).unwrap();
        }
        assert_eq!(find_launcher(dirs.iter().cloned()), Some(dirs[2].join(LAUNCHER)));
    }

    #[test]
    fn a_script_is_looked_for_beside_the_testnet_file() {
        let text = "[[node]]\nname = 'm'\nrole = 'miner'\nneuron = 'm.py'\n";
        let spec = Spec::parse("/no/t.toml", text, &Flags::default()).unwrap();
        let error = Launch::find(&spec, Path::new("/no/ganglion")).unwrap_err();
        assert_eq!(error.to_string(), "cannot run the neuron of m: there is no file /no/m.py");
        assert_eq!(error.code(), Code::TESTNET_SCRIPT);
    }
}

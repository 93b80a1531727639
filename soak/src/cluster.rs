//! A subnet of real processes on this machine.

use std::fmt;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use ganglion::api::Client;
use ganglion::api::types::Ready;
use ganglion::{config, manifest, units};
use ganglion_base::files;
use ganglion_testnet::layout::Layout;
use ganglion_testnet::ports::Ports;
use ganglion_testnet::setup::{self, Made, NodeRecord};
use ganglion_testnet::spec::{Flags, Role, Spec};
use ganglion_testnet::{Launched, log_to, process};
use ganglion_types::Manifest;
use ganglion_types::extensions::Rules;
use rustix::process::Signal;

use crate::routers::{self, Position};
use crate::{Options, namespaces};

/// The interval between two polls of a condition.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The node counts and epoch length of a subnet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Size {
    pub(crate) validators: u64,
    pub(crate) miners: u64,
    pub(crate) epoch_ms: u64,
}

impl Size {
    /// Four validators that score two miners.
    pub(crate) const SMALL: Self = Self { validators: 4, miners: 2, epoch_ms: 3_000 };
}

/// The network topology of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Net {
    /// All nodes use this address of the machine's loopback interface.
    Loopback(Ipv4Addr),
    /// Each node has a network namespace, and all share one bridge.
    Bridge,
    /// Each node has a network namespace, and some are behind NAT routers.
    Routers(Vec<Position>),
}

/// One node of the cluster, with its process while it runs.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) record: NodeRecord,
    process: Option<Launched>,
    /// The time of the node's latest start.
    started: Option<Instant>,
}

/// The exit status of a node, displayed as in `ganglion testnet`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Exit(ExitStatus);

impl Exit {
    /// Returns the exit code, or `None` if a signal ended the process.
    pub(crate) fn code(self) -> Option<i32> {
        self.0.code()
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&process::how(self.0))
    }
}

/// A subnet of real processes. Each exits when its pipe to this program closes.
#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) layout: Layout,
    pub(crate) nodes: Vec<Node>,
    pub(crate) epoch_ms: u64,
    pub(crate) binary: PathBuf,
    /// Whether logs go to `logs/`, where they outlast the nodes' data directories.
    pub(crate) separate_logs: bool,
    net: Net,
    /// The temporary directory, which is deleted on drop unless [`Self::keep`] was called.
    temporary: Option<tempfile::TempDir>,
}

impl Cluster {
    /// Creates the keys, manifest and directories of a cluster, without starting any node.
    pub(crate) fn new(options: &Options, name: &str, size: Size) -> anyhow::Result<Self> {
        Self::make(options, name, size)
    }

    /// Creates a cluster with a network namespace for each node. Call [`namespaces::enter`] first.
    pub(crate) fn in_namespaces(options: &Options, name: &str, size: Size) -> anyhow::Result<Self> {
        Self::make(options, name, size)?.bridged()
    }

    /// Gives each node a network namespace. Call [`namespaces::enter`] first.
    pub(crate) fn bridged(mut self) -> anyhow::Result<Self> {
        namespaces::build(self.nodes.len())?;
        self.net = Net::Bridge;
        self.assign_addresses()?;
        Ok(self)
    }

    /// Creates a cluster in namespaces with some nodes behind NAT. `positions` maps the nodes' roles
    /// to their positions.
    pub(crate) fn behind_routers(
        options: &Options,
        name: &str,
        size: Size,
        positions: impl FnOnce(&[Role]) -> Vec<Position>,
    ) -> anyhow::Result<Self> {
        let mut cluster = Self::make(options, name, size)?;
        let roles: Vec<Role> = cluster.nodes.iter().map(|node| node.record.role).collect();
        let positions = positions(&roles);
        routers::build(&positions)?;
        cluster.net = Net::Routers(positions);
        cluster.assign_addresses()?;
        Ok(cluster)
    }

    /// Creates a loopback cluster that has a directory but no nodes.
    pub(crate) fn empty(options: &Options, name: &str, epoch_ms: u64) -> anyhow::Result<Self> {
        let binary = binary(options)?;
        let (dir, temporary) = match &options.dir {
            Some(dir) => (dir.join(name), None),
            None => {
                let dir = tempfile::Builder::new().prefix("ganglion-soak-").tempdir()?;
                (dir.path().join(name), Some(dir))
            }
        };
        if dir.exists() {
            bail!("{} already exists; remove it or choose another --dir", dir.display());
        }
        files::create_private_dir(&dir)?;
        let layout = Layout::new(&dir)?;
        Ok(Self {
            layout,
            nodes: Vec::new(),
            epoch_ms,
            binary,
            separate_logs: false,
            net: Net::Loopback(Ipv4Addr::LOCALHOST),
            temporary,
        })
    }

    /// Gives an empty cluster a loopback address of its own. Its nodes then cannot meet those of
    /// another trial on a port that they have given up.
    pub(crate) fn on_own_address(mut self) -> Self {
        // Process ids have at most 22 bits.
        let [_, high, middle, low] = std::process::id().to_be_bytes();
        self.net = Net::Loopback(Ipv4Addr::new(127, high | 64, middle, low));
        self
    }

    /// Adds a node, with its process if it runs, and returns its index.
    pub(crate) fn add(&mut self, record: NodeRecord, process: Option<Launched>) -> usize {
        let started = process.is_some().then(Instant::now);
        self.nodes.push(Node { record, process, started });
        self.nodes.len() - 1
    }

    fn make(options: &Options, name: &str, size: Size) -> anyhow::Result<Self> {
        let text = format!(
            "rules = {}\n[testnet]\nepoch_length = \"{}ms\"\nvalidators = {}\nminers = {}\n",
            Rules::LATEST.number(),
            size.epoch_ms,
            size.validators,
            size.miners
        );
        let spec = Spec::parse("soak", &text, &Flags::default())?;
        Self::from_spec(options, name, &spec, |_, _| {})
    }

    /// Creates the nodes of a testnet file. `change` may alter the manifest. Without a bootnode, the
    /// first miner serves as one.
    pub(crate) fn from_spec(
        options: &Options,
        name: &str,
        spec: &Spec,
        change: impl FnOnce(&mut Manifest, &[Made]),
    ) -> anyhow::Result<Self> {
        let mut cluster = Self::empty(options, name, spec.epoch_ms)?;
        let layout = &cluster.layout;
        let mut base = ganglion_testnet::genesis::base_manifest(spec)?;
        let mut ports = Ports::default();
        let made = spec.nodes.iter().map(|node| setup::make_node(layout, node, &mut ports));
        let made: Vec<Made> = made.collect::<Result<_, _>>()?;
        base.participants = made.iter().filter_map(|node| node.participant.clone()).collect();
        base.genesis_time = units::now_ms() + 5_000;
        change(&mut base, &made);
        let rendered = manifest::render(&base);
        let with_role =
            |role| made.iter().map(|node| &node.record).filter(move |node| node.role == role);
        let mut bootnodes: Vec<&NodeRecord> = with_role(Role::Bootnode).collect();
        if bootnodes.is_empty() {
            bootnodes.extend(with_role(Role::Miner).next());
        }
        for node in &made {
            setup::write_node(layout, &node.record, &bootnodes, &rendered, &Vec::new())?;
        }
        drop(ports);
        for node in made {
            cluster.add(node.record, None);
        }
        Ok(cluster)
    }

    /// Starts every node, and waits until each has the first certified epoch.
    pub(crate) fn begin(&mut self) -> anyhow::Result<()> {
        note(&format!("{} nodes start, epochs of {} ms", self.nodes.len(), self.epoch_ms));
        for at in 0..self.nodes.len() {
            self.start(at)?;
        }
        self.first_epoch()
    }

    /// Waits until each node has the first certified epoch.
    pub(crate) fn first_epoch(&mut self) -> anyhow::Result<()> {
        for at in 0..self.nodes.len() {
            self.wait(at, Duration::from_secs(120), "the first epoch", |client| {
                client.status().is_ok_and(|status| status.epoch >= 1)
            })?;
        }
        note("the first epoch is certified everywhere");
        Ok(())
    }

    /// Returns the indices of the nodes with this role.
    pub(crate) fn all(&self, role: Role) -> Vec<usize> {
        let nodes = self.nodes.iter().enumerate();
        nodes.filter(|(_, node)| node.record.role == role).map(|(at, _)| at).collect()
    }

    /// Returns a node's data directory.
    pub(crate) fn dir(&self, at: usize) -> PathBuf {
        self.layout.node(&self.nodes[at].record.name)
    }

    /// Returns a client for a node's API. The node need not be running.
    pub(crate) fn client(&self, at: usize) -> anyhow::Result<Client> {
        let NodeRecord { api_port, .. } = self.nodes[at].record;
        Ok(Client::new(&format!("{}:{api_port}", self.api_host(at)))?)
    }

    /// Returns the address on which a node listens for peers.
    pub(crate) fn host(&self, at: usize) -> Ipv4Addr {
        match &self.net {
            Net::Loopback(host) => *host,
            Net::Bridge => namespaces::address(at),
            Net::Routers(positions) => routers::address(at, positions[at]),
        }
    }

    /// Returns the address of a node's API.
    fn api_host(&self, at: usize) -> Ipv4Addr {
        match &self.net {
            Net::Routers(_) => routers::api_host(at),
            Net::Loopback(_) | Net::Bridge => self.host(at),
        }
    }

    fn assign_addresses(&self) -> anyhow::Result<()> {
        (0..self.nodes.len()).try_for_each(|at| self.assign_address(at))
    }

    /// Replaces the loopback addresses in a node's settings with those of the namespaces.
    fn assign_address(&self, at: usize) -> anyhow::Result<()> {
        let path = self.layout.node(&self.nodes[at].record.name).join(config::FILE_NAME);
        let mut text = std::fs::read_to_string(&path)?;
        for (other, node) in self.nodes.iter().enumerate() {
            let NodeRecord { p2p_port, api_port, .. } = node.record;
            let host = self.host(other);
            let api_host = self.api_host(other);
            text = text.replace(
                &format!("/ip4/127.0.0.1/tcp/{p2p_port}"),
                &format!("/ip4/{host}/tcp/{p2p_port}"),
            );
            text =
                text.replace(&format!("127.0.0.1:{api_port}"), &format!("{api_host}:{api_port}"));
        }
        Ok(std::fs::write(&path, text)?)
    }

    /// Starts a stopped node.
    pub(crate) fn start(&mut self, at: usize) -> anyhow::Result<()> {
        self.start_with(at, |_| {})
    }

    /// Starts a stopped node after `change` has modified its command, for example its environment.
    pub(crate) fn start_with(
        &mut self,
        at: usize,
        change: impl FnOnce(&mut std::process::Command),
    ) -> anyhow::Result<()> {
        let name = &self.nodes[at].record.name;
        let mut command = process::command(&self.binary, &self.layout).into_std();
        // These runs check the defaults of a real node.
        command.env_remove("GANGLION_TESTNET");
        command.args(["run", "--data-dir"]).arg(self.layout.node(name));
        change(&mut command);
        let mut command = match self.net {
            Net::Loopback(_) => command,
            Net::Bridge | Net::Routers(_) => namespaces::inside(at, &command),
        };
        log_to(&mut command, &self.log(name))?;
        let child = Launched::node(&mut command).with_context(|| format!("cannot start {name}"))?;
        self.nodes[at].process = Some(child);
        self.nodes[at].started = Some(Instant::now());
        Ok(())
    }

    /// Kills a node with SIGKILL and waits for it to exit.
    pub(crate) fn kill(&mut self, at: usize) -> anyhow::Result<()> {
        if let Some(mut child) = self.nodes[at].process.take() {
            child.kill()?;
        }
        Ok(())
    }

    /// Stops a node with SIGTERM, or with SIGKILL after 30 s. Returns the time taken and the exit
    /// status.
    pub(crate) fn stop(&mut self, at: usize) -> anyhow::Result<(Duration, ExitStatus)> {
        let mut child = self.nodes[at].process.take().context("the node is not running")?;
        let asked = Instant::now();
        child.signal(Signal::TERM)?;
        let status = child.wait(Duration::from_secs(30)).map_or_else(|| child.kill(), Ok)?;
        Ok((asked.elapsed(), status))
    }

    /// Kills several nodes at once, signalling all before waiting for any.
    pub(crate) fn kill_all(&mut self, which: &[usize]) -> anyhow::Result<()> {
        for at in which {
            if let Some(child) = self.nodes[*at].process.as_ref() {
                child.signal(Signal::KILL)?;
            }
        }
        which.iter().try_for_each(|at| self.kill(*at))
    }

    /// Returns the process id of a running node.
    pub(crate) fn pid(&self, at: usize) -> Option<u32> {
        self.nodes[at].process.as_ref().map(Launched::id)
    }

    /// Returns the exit status if a node has exited by itself.
    pub(crate) fn exit_status(&mut self, at: usize) -> Option<Exit> {
        self.nodes[at].process.as_mut()?.ended().map(Exit)
    }

    /// Returns a node's `/readyz` response, or `None` if the request fails.
    pub(crate) fn readiness(&self, at: usize) -> Option<Ready> {
        self.client(at).ok()?.readiness().ok()
    }

    /// Polls a node until a condition is true. Fails if the node exits or the time limit passes.
    pub(crate) fn wait(
        &mut self,
        at: usize,
        limit: Duration,
        what: &str,
        condition: impl Fn(&Client) -> bool,
    ) -> anyhow::Result<()> {
        let client = self.client(at)?;
        let began = Instant::now();
        while !condition(&client) {
            if let Some(how) = self.exit_status(at) {
                bail!(
                    "{} exited unexpectedly: {how}\n{}",
                    self.nodes[at].record.name,
                    self.tail(at)
                );
            }
            if began.elapsed() > limit {
                let ready = self.readiness(at).map(|ready| ready.reasons.join("; "));
                let name = &self.nodes[at].record.name;
                let limit = limit.as_secs();
                bail!(
                    "timed out waiting for {what} on {name} after {limit} s: {ready:?}\n{}",
                    self.tail(at)
                );
            }
            pause(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Waits until a node's `/readyz` reports it ready.
    pub(crate) fn wait_ready(&mut self, at: usize, limit: Duration) -> anyhow::Result<()> {
        self.wait(at, limit, "readiness", |client| {
            client.readiness().is_ok_and(|ready| ready.ready)
        })
    }

    /// Returns the time since a node's latest start.
    pub(crate) fn age(&self, at: usize) -> Duration {
        self.nodes[at].started.map_or(Duration::ZERO, |started| started.elapsed())
    }

    /// Returns the path of a node's log.
    pub(crate) fn log(&self, name: &str) -> PathBuf {
        if self.separate_logs {
            self.layout.logs().join(format!("{name}.log"))
        } else {
            self.layout.log(name)
        }
    }

    /// Returns the last lines of a node's log.
    pub(crate) fn tail(&self, at: usize) -> String {
        process::tail(&self.log(&self.nodes[at].record.name), 15).join("\n")
    }

    /// Keeps the temporary directories, so that a failure can be investigated.
    pub(crate) fn keep(&mut self) {
        if let Some(dir) = self.temporary.take() {
            note(&format!("the nodes' directories stay in {}", dir.keep().display()));
        }
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        let mut running: Vec<Launched> =
            self.nodes.iter_mut().filter_map(|node| node.process.take()).collect();
        running.iter_mut().for_each(Launched::close_input);
        for mut child in running {
            child.wait(Duration::from_secs(10));
        }
    }
}

/// Returns the path of the `ganglion` binary under test.
pub(crate) fn binary(options: &Options) -> anyhow::Result<PathBuf> {
    let own = std::env::current_exe().context("this program's own path is not known")?;
    let beside = own.parent().unwrap_or(Path::new(".")).join("ganglion");
    let binary = options.binary.clone().unwrap_or(beside);
    if !binary.is_file() {
        bail!(
            "there is no {}: build it with `cargo build --release --bin ganglion`, or name it with --binary",
            binary.display()
        );
    }
    Ok(std::path::absolute(binary)?)
}

/// Sleeps, either to time a fault or between polls of another process.
#[expect(clippy::disallowed_methods, reason = "the trials poll other processes and time faults")]
pub(crate) fn pause(time: Duration) {
    std::thread::sleep(time);
}

/// Prints a progress line.
pub(crate) fn note(line: &str) {
    eprintln!("  {line}");
}

//! Nodes on every common kind of host join with default settings, over slow and lossy links. Then
//! relays restart and routers change their addresses.

mod checks;
mod hosts;
mod node;
pub(crate) mod worker;

use std::time::{Duration, Instant};

use anyhow::Context as _;
use ganglion::api::types::Status;
use ganglion_testnet::spec::Role;

use self::checks::Watch;
use self::hosts::{First, Internet, Kind, OTHER_PORT, PORT};
use self::node::Node;
use crate::Options;
use crate::cluster::{Cluster, note, pause};
use crate::namespaces::{self, Isolation};
use crate::report::Report;

/// Each site, and the name and role of each of its hosts.
const SITES: [(Kind, &[(&str, Role)]); 14] = [
    (Kind::DualStack, &[("bootnode", Role::Bootnode)]),
    (Kind::Public, &[("public", Role::Validator)]),
    (Kind::Cloud, &[("cloud", Role::Validator)]),
    (Kind::Home, &[("home", Role::Validator)]),
    (Kind::Container, &[("container", Role::Validator)]),
    (Kind::OtherPort, &[("other-port", Role::Miner)]),
    (Kind::HiddenSources, &[("hidden-sources", Role::Miner)]),
    (Kind::Home, &[("shared-1", Role::Miner), ("shared-2", Role::Miner)]),
    (Kind::Symmetric, &[("symmetric", Role::Miner)]),
    (Kind::Firewall, &[("firewall", Role::Miner)]),
    (Kind::Ipv6Only, &[("ipv6-only", Role::Miner)]),
    (Kind::BrokenIpv6, &[("broken-ipv6", Role::Miner)]),
    (Kind::ManyAddresses, &[("many-addresses", Role::Miner)]),
    (Kind::Home, &[("home-miner", Role::Miner)]),
];
/// How long one side's dials are dropped after a restart, so that the other side dials first.
const HOLD_TIME: Duration = Duration::from_secs(6);

/// The running subnet.
struct Subnet {
    nodes: Vec<Node>,
    invitation: String,
}

/// Runs the trial. `--count` is the number of epochs over which pay is compared.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    namespaces::enter(Isolation::Network)?;
    let mut cluster = Cluster::empty(options, "internet", 0)?;
    let mut report = Report::new("Nodes on real kinds of host, over slow and lossy links");
    let mut internet = Internet::new()?;
    let mut subnet = Subnet::create(&mut internet, &cluster)?;
    if let Err(error) = disturb(&mut subnet, &mut report, options.rounds(30, 120)) {
        report.failure(format!("{error:#}"));
    }
    checks::leaks(&subnet.nodes, &mut report)?;
    for node in &subnet.nodes {
        if let Some(line) = node.first_panic() {
            report.failure(format!("{}: {line}", node.name));
        }
    }
    drop(subnet);
    Ok(report.end(None, &mut cluster))
}

fn disturb(subnet: &mut Subnet, report: &mut Report, epochs: usize) -> anyhow::Result<()> {
    let mut watch = Watch::default();
    let began = Instant::now();
    for node in &mut subnet.nodes[1..] {
        node.join(&subnet.invitation, &[])?;
    }
    watch.await_answers(&mut subnet.nodes, report, "the start", began)?;
    checks::other_port(subnet.node("other-port")?, report, "behind_nat")?;

    // Every host with an open port is a relay. The quorum can spare one validator at a time.
    for (relays, first, what) in [
        (["bootnode", "public", "broken-ipv6"], First::Host, "relays restart and dial first"),
        (
            ["bootnode", "cloud", "many-addresses"],
            First::Peers,
            "relays restart and are dialed first",
        ),
    ] {
        watch.await_calm(&mut subnet.nodes)?;
        let began = subnet.restart(&relays, first)?;
        watch.await_answers(&mut subnet.nodes, report, what, began)?;
    }

    watch.await_calm(&mut subnet.nodes)?;
    let began = Instant::now();
    for name in ["home", "shared-1"] {
        hosts::change_address(subnet.node(name)?.site)?;
    }
    watch.await_answers(
        &mut subnet.nodes,
        report,
        "two home routers change their address",
        began,
    )?;

    watch.compare_pay(&mut subnet.nodes, report, epochs)?;

    // This comes after the comparison, because a miner that is killed in a round loses it.
    let began = Instant::now();
    let invitation = subnet.invitation.clone();
    let node = subnet.node("other-port")?;
    node.kill();
    let external = format!("/ip4/{}/tcp/{OTHER_PORT}", hosts::public_ip(node.site));
    node.join(&invitation, &["--external", &external])?;
    watch.await_answers(&mut subnet.nodes, report, "`external` is set", began)?;

    watch.await_calm(&mut subnet.nodes)?;
    watch.check_pace(report);
    checks::other_port(subnet.node("other-port")?, report, "public")?;
    checks::connections(&subnet.nodes, report)
}

impl Subnet {
    /// Creates the hosts, the keys and the manifest, and starts the bootnode.
    fn create(internet: &mut Internet, cluster: &Cluster) -> anyhow::Result<Self> {
        let dir = cluster.layout.dir();
        let mut nodes = Vec::new();
        let mut entries = String::new();
        for (site, (kind, hosts)) in SITES.into_iter().enumerate() {
            let namespaces = internet.add_site(site, kind, hosts.len(), dir)?;
            for ((name, role), namespace) in hosts.iter().copied().zip(namespaces) {
                let mut node = Node {
                    name: name.into(),
                    role,
                    site,
                    kind,
                    namespace,
                    hotkey: String::new(),
                    binary: cluster.binary.clone(),
                    home: dir.join(name),
                    process: None,
                };
                entries += &node.create_keys()?;
                entries.push('\n');
                nodes.push(node);
            }
        }
        let participants = dir.join("participants.toml").display().to_string();
        let manifest = dir.join("subnet.toml").display().to_string();
        std::fs::write(&participants, entries)?;
        let founder = &mut nodes[0];
        let settings = format!(
            "subnet new --name internet --no-preset --task {} --batch-size {} --answer-time 4s \
             --scoring-time 2s --genesis-in 15s",
            worker::TASK,
            worker::TASKS
        );
        let files = ["--participants", &participants, "--out", &manifest];
        founder.call(&settings.split(' ').chain(files).collect::<Vec<_>>())?;
        let [ipv4, ipv6] = ["ip4/0.0.0.0", "ip6/::"].map(|any| format!("/{any}/tcp/{PORT}"));
        founder.call(&["init", "--manifest", &manifest, "--listen", &ipv4, "--listen", &ipv6])?;
        founder.start(&["run"])?;
        checks::wait(Duration::from_secs(30), "the bootnode's start", || {
            founder.ask::<Status>(&["status"]).filter(|status| status.listen.len() > 2)
        })?;
        let invitation = founder.call(&["subnet", "invite"])?.trim().to_owned();
        note(&format!("{} hosts; the invitation is {invitation}", nodes.len()));
        Ok(Self { nodes, invitation })
    }

    fn node(&mut self, name: &str) -> anyhow::Result<&mut Node> {
        self.nodes.iter_mut().find(|node| node.name == name).context("no such host")
    }

    /// Kills nodes and starts them again. Returns when they started.
    fn restart(&mut self, names: &[&str], first: First) -> anyhow::Result<Instant> {
        for name in names {
            let node = self.node(name)?;
            hosts::hold_back(&node.namespace, first)?;
            node.kill();
        }
        let began = Instant::now();
        for name in names {
            self.node(name)?.start(&["run"])?;
        }
        pause(HOLD_TIME);
        for name in names {
            hosts::release(&self.node(name)?.namespace)?;
        }
        Ok(began)
    }
}

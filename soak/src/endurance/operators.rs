//! The commands with which operators launch the subnet, join it and upgrade it.

use std::fs;
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use ganglion::manifest;
use ganglion_base::files;
use ganglion_base::files::shell_word;
use ganglion_testnet::behaviour::Behaviour;
use ganglion_testnet::layout::Layout;
use ganglion_testnet::ports::Ports;
use ganglion_testnet::setup::NodeRecord;
use ganglion_testnet::spec::{NodeSpec, Role};
use ganglion_testnet::{Launched, log_to};
use ganglion_testnet::{process, setup};
use ganglion_types::Rao;
use serde_json::Value;

use super::plan::{BOOTNODES, FOUNDERS, Plan, REFERENCE};
use super::worker;
use crate::cluster::Cluster;

/// Epochs for which a validator's last weights still earn dividends.
pub(super) const ACTIVITY_CUTOFF: u64 = 3;

/// Builds a `ganglion` command that runs in `home`, with the words of `line` as its arguments.
fn command(cluster: &Cluster, home: &Layout, line: &str) -> Command {
    let mut command = process::command(&cluster.binary, home).into_std();
    command.args(line.split_whitespace()).current_dir(home.dir()).stdin(Stdio::null());
    command
}

/// Runs a command in the founders' home, and returns its output.
fn run(cluster: &Cluster, line: &str) -> anyhow::Result<String> {
    let ended = command(cluster, &cluster.layout, line).output()?;
    let error = String::from_utf8_lossy(&ended.stderr);
    ensure!(ended.status.success(), "`ganglion {line}` failed: {error}");
    Ok(String::from_utf8(ended.stdout)?)
}

/// Runs a command, and returns a string from its JSON output.
fn field(cluster: &Cluster, line: &str, name: &str) -> anyhow::Result<String> {
    let output: Value = run(cluster, &format!("{line} --json"))?.parse()?;
    Ok(output[name].as_str().with_context(|| format!("`ganglion {line}` gave no {name}"))?.into())
}

/// Creates a node's keys and chooses its ports.
fn new_node(home: &Layout, name: &str, role: Role, units: u64) -> anyhow::Result<NodeRecord> {
    let stake = Rao::new(units * Rao::PER_UNIT);
    let spec =
        NodeSpec { name: name.into(), role, stake, model: None, behaviour: Behaviour::Honest };
    Ok(setup::make_node(home, &spec, &mut Ports::default())?.record)
}

/// Writes a project, whose directory is named after its version.
fn write_project(cluster: &Cluster, version: &str) -> anyhow::Result<()> {
    let dir = cluster.layout.dir().join(version);
    let program = shell_word(&std::env::current_exe()?.to_string_lossy());
    let script = format!("exec {program} {} {version}\n", worker::COMMAND);
    let project = "validator = 'sh worker.sh'\nminer = 'sh worker.sh'\n";
    fs::create_dir(&dir)?;
    fs::write(dir.join("worker.sh"), script)?;
    Ok(fs::write(dir.join("ganglion.toml"), project)?)
}

/// Creates the subnet and its founders' nodes, with the default retention.
pub(super) fn launch(cluster: &mut Cluster, plan: &Plan) -> anyhow::Result<()> {
    let mut entries = String::new();
    for (name, role, stake) in FOUNDERS {
        cluster.add(new_node(&cluster.layout, name, role, stake)?, None);
        let role = role.name();
        let stake = if stake > 0 { format!("--stake {stake}") } else { String::new() };
        let line = format!("subnet entry --hotkey {name} --coldkey {name} --role {role} {stake}");
        entries += &run(cluster, &line)?;
    }
    fs::write(cluster.layout.dir().join("entries.toml"), entries)?;
    write_project(cluster, "first")?;
    let line = format!(
        "subnet new --name endurance --out - --participants entries.toml --package first \
         --no-preset --batch-size 1 --emission 1 --genesis-in 10s \
         --task {} --epoch-length {}ms --absence-epochs {} --owner {}",
        worker::TASK,
        cluster.epoch_ms,
        plan.absence_epochs,
        cluster.nodes[REFERENCE].record.coldkey,
    );
    let mut subnet = manifest::parse("the new manifest", &run(cluster, &line)?)?;
    // Disable averaging, so that pay reflects recent work and not work from before an absence.
    subnet.task.alpha = 1_000_000;
    subnet.hyperparameters.activity_cutoff = ACTIVITY_CUTOFF;
    subnet.hyperparameters.min_difficulty = 1_000;
    // The default timeouts would be 200 ms and less, which nodes that share two cores often miss.
    subnet.phases.propose = 400;
    subnet.phases.vote = 200;
    subnet.phases.delta = 250;
    let text = manifest::render(&subnet);
    let records: Vec<&NodeRecord> = cluster.nodes.iter().map(|node| &node.record).collect();
    for record in &records {
        setup::write_node(&cluster.layout, record, &records[..BOOTNODES], &text, &Vec::new())?;
        let path = cluster.layout.node(&record.name).join(ganglion::config::FILE_NAME);
        let settings = fs::read_to_string(&path)?;
        fs::write(path, format!("{settings}\npackage_worker = \"{}\"\n", record.role.name()))?;
        run(cluster, &format!("package allow --all --node {}", record.name))?;
    }
    Ok(())
}

/// Starts a new miner in a separate home directory, using only an invitation. Returns its index.
pub(super) fn join(cluster: &mut Cluster) -> anyhow::Result<usize> {
    let name = format!("stranger-{}", cluster.nodes.len() + 1 - FOUNDERS.len());
    let invite = format!("subnet invite --node {}", FOUNDERS[REFERENCE].0);
    let invitation = field(cluster, &invite, "line")?;
    let dir = cluster.layout.node(&name);
    files::create_private_dir(&dir)?;
    let home = Layout::new(&dir)?;
    let record = NodeRecord { from_genesis: false, ..new_node(&home, &name, Role::Miner, 0)? };
    let line = format!(
        "join {invitation} --mine --yes --allow-code all --threads 1 --hotkey {name} \
         --coldkey {name} --listen /ip4/127.0.0.1/tcp/{} --api 127.0.0.1:{}",
        record.p2p_port, record.api_port
    );
    let log = cluster.layout.log(&name);
    // `join` does not watch its standard input. It stays in this process group, so Ctrl-C ends it.
    let child = Launched::spawn(log_to(&mut command(cluster, &home, &line), &log)?)?;
    Ok(cluster.add(record, Some(child)))
}

/// Proposes the second version as the owner, and returns its digest.
pub(super) fn upgrade(cluster: &Cluster, effective: u64) -> anyhow::Result<String> {
    write_project(cluster, "second")?;
    let owner = FOUNDERS[REFERENCE].0;
    let sign = format!("--node {owner} --coldkey {owner} --no-wait");
    run(cluster, &format!("subnet revise --package second --effective {effective} {sign}"))?;
    field(cluster, "package pack second", "digest")
}

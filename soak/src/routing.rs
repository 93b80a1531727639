//! Forty nodes, of which the miners take only what they need. The quorum needs two validators that
//! can reach only miners.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use ganglion::api::types::TaskAnswers;
use ganglion_testnet::process;
use ganglion_testnet::spec::{Flags, Role, Spec};
use ganglion_types::Rao;
use ganglion_types::extensions::Rules;
use serde_json::{Value, json};

use crate::Options;
use crate::cluster::{Cluster, note};
use crate::history::History;
use crate::namespaces::{self, Isolation};
use crate::percentiles::spread;
use crate::report::Report;

const EPOCH: Duration = Duration::from_secs(20);
const HONEST: usize = 5;
const MINERS: usize = 34;
const TASKS: u64 = 8;
/// The first validators, which cannot connect to any other.
const ISOLATED: usize = 2;
/// The first epoch in which every node must be connected and every round complete.
const SETTLED: u64 = 2;
/// Number of miners that a miner's gateway asks, which is more than it has as peers.
const CALLED: usize = 16;
/// The newest rules that the release in `--release` knows.
const RELEASED_RULES: u32 = 5;

fn testnet_file(rules: u32) -> String {
    format!(
        "rules = {rules}\n[testnet]\nepoch_length = \"{}s\"\n\
         [manifest.task]\nbatch_size = {TASKS}\nmax_input_bytes = 4096\nmax_output_bytes = 4096\n\
         [marking]\ntolerance = 0.01\nwarm_up = 2\nenforce = true\nexcuse_unanswered = true\n\
         [[node]]\nname = \"honest\"\nrole = \"validator\"\nstake = \"200\"\ncount = {HONEST}\n\
         [[node]]\nname = \"twice\"\nrole = \"validator\"\nstake = \"200\"\n\
         [[node]]\nname = \"miner\"\nrole = \"miner\"\nworker = \"digits-centroid\"\ncount = {MINERS}\n",
        EPOCH.as_secs()
    )
}

/// Runs the trial for `--count` epochs.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    namespaces::enter(Isolation::Network)?;
    let epochs = u64::try_from(options.rounds(8, 30).max(6))?;
    let mut report = Report::new("Lean miners among validators that need them as carriers");
    let mut cluster = start(options)?;
    let miners = cluster.all(Role::Miner);
    await_epoch(&mut cluster, 3)?;
    // Odd nodes never run the older release. Of those, one that is lean has the fewest peers.
    let current: Vec<usize> = miners.into_iter().filter(|at| at % 2 == 1).collect();
    let lean: Vec<usize> = current.iter().copied().filter(|at| is_lean(&cluster, *at)).collect();
    let miner = *lean.last().or(current.last()).context("no miner")?;
    transfer(&cluster, miner)?;
    call_miners(&cluster, miner, &mut report)?;
    await_epoch(&mut cluster, epochs)?;
    check_cuts(&cluster, epochs, &mut report)?;
    check_rounds(&cluster, epochs, &mut report)?;
    check_miners(&cluster, &mut report)?;
    let mut history = History::default();
    (0..cluster.nodes.len()).for_each(|at| history.audit(&cluster, at));
    for role in [Role::Validator, Role::Miner] {
        let nodes = cluster.all(role);
        let times = history.latencies.iter().filter(|((at, _), _)| nodes.contains(at));
        let times: Vec<u64> = times.map(|(_, time)| *time).collect();
        report.figure(&format!("deadline to certificate: {}", role.name()), spread(&times));
    }
    Ok(report.end(Some(history), &mut cluster))
}

fn start(options: &Options) -> anyhow::Result<Cluster> {
    let rules = if options.release.is_some() { RELEASED_RULES } else { Rules::LATEST.number() };
    let mut spec = Spec::parse("routing", &testnet_file(rules), &Flags::default())?;
    spec.nodes.retain(|node| matches!(node.role, Role::Validator | Role::Miner));
    let cluster = Cluster::from_spec(options, "routing", &spec, |manifest, nodes| {
        manifest.genesis_time += 35_000;
        let coldkeys = nodes.iter().filter_map(|node| Some(node.participant.as_ref()?.coldkey));
        manifest.accounts = coldkeys.map(|key| (key, Rao::new(10 * Rao::PER_UNIT))).collect();
        manifest.accounts.sort_unstable();
    })?;
    let mut cluster = cluster.bridged()?;
    let validators = cluster.all(Role::Validator);
    for isolated in &validators[..ISOLATED] {
        for other in validators.iter().filter(|other| *other != isolated) {
            namespaces::block(*isolated, *other)?;
            namespaces::block(*other, *isolated)?;
        }
    }
    note(&format!("{} nodes start, epochs of {} s", cluster.nodes.len(), EPOCH.as_secs()));
    let current = cluster.binary.clone();
    for at in (0..cluster.nodes.len()).rev() {
        if at % 2 == 0
            && let Some(release) = &options.release
        {
            cluster.binary = std::path::absolute(release)?;
        }
        cluster.start_with(at, |command| {
            if at == HONEST {
                command.args(["--behaviour", "equivocator@3:votes"]);
            }
        })?;
        cluster.binary.clone_from(&current);
    }
    Ok(cluster)
}

fn await_epoch(cluster: &mut Cluster, epoch: u64) -> anyhow::Result<()> {
    for next in 1..=epoch {
        for at in 0..cluster.nodes.len() {
            cluster.wait(at, EPOCH * 5, &format!("epoch {next}"), |client| {
                client.status().is_ok_and(|status| status.epoch >= next)
            })?;
        }
    }
    note(&format!("epoch {epoch} is certified everywhere"));
    Ok(())
}

/// Returns whether a node has left the gossip mesh of votes.
fn is_lean(cluster: &Cluster, at: usize) -> bool {
    let metrics = cluster.client(at).ok().and_then(|client| client.metrics().ok());
    let empty = "ganglion_p2p_mesh_peers{topic=\"agreement\"} 0";
    metrics.is_some_and(|text| text.lines().any(|line| line == empty))
}

/// Sends an operation through a miner's node, without waiting for its cut.
fn transfer(cluster: &Cluster, miner: usize) -> anyhow::Result<()> {
    let mut command = process::command(&cluster.binary, &cluster.layout).into_std();
    command.args(["transfer", "1", "--no-wait", "--to", &cluster.nodes[0].record.coldkey]);
    command.args(["--coldkey", &cluster.nodes[miner].record.name]);
    let output = command.arg("--data-dir").arg(cluster.dir(miner)).output()?;
    ensure!(output.status.success(), "no transfer: {}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

fn call_miners(cluster: &Cluster, miner: usize, report: &mut Report) -> anyhow::Result<()> {
    let call = json!({"input": {"pixels": vec![0; 64]}, "miners": CALLED});
    let answers: TaskAnswers = cluster.client(miner)?.post("/v1/tasks", &call)?;
    let count = answers.answers.len();
    report.figure("miners called through a miner, answers", format!("{CALLED}, {count}"));
    report.require(count == CALLED, || format!("calls failed: {:?}", answers.failures));
    Ok(())
}

/// Requires the transfer and the equivocator's conviction, and equal pay for honest validators.
fn check_cuts(cluster: &Cluster, epochs: u64, report: &mut Report) -> anyhow::Result<()> {
    let client = cluster.client(0)?;
    let mut transfers = Vec::new();
    let mut offenders = BTreeSet::new();
    let mut paid = [0; HONEST];
    for epoch in 1..=epochs {
        let detail = client.epoch(epoch)?;
        let is_transfer = |name: &str, outcome: &str| name == "transfer" && outcome == "done";
        let done = detail.operations.iter().filter(|one| is_transfer(&one.operation, &one.outcome));
        transfers.extend(done.map(|_| epoch));
        offenders.extend(detail.evidence.into_iter().map(|offence| offence.offender));
        for (node, paid) in cluster.nodes.iter().zip(&mut paid) {
            let row = detail.rows.iter().find(|row| row.hotkey == node.record.hotkey);
            *paid += row.map_or(0, |row| row.paid_rao.0);
        }
    }
    report.figure("epochs with the transfer that was sent in epoch 4", format!("{transfers:?}"));
    report.require(transfers.len() == 1, || "the transfer is in no cut".into());
    let equivocator = &cluster.nodes[HONEST].record.hotkey;
    report.require(offenders.iter().eq([equivocator]), || format!("convicted: {offenders:?}"));
    let lowest = paid.iter().min().copied().unwrap_or(0);
    let highest = paid.iter().max().copied().unwrap_or(0);
    let percent = lowest * 100 / highest.max(1);
    report.figure("lowest pay of an honest validator", format!("{percent} % of the highest"));
    report.require(percent >= 90, || format!("honest validators were paid {paid:?}"));
    Ok(())
}

/// Requires that each honest validator had all answers of all miners in each round.
fn check_rounds(cluster: &Cluster, epochs: u64, report: &mut Report) -> anyhow::Result<()> {
    let mut complete = 0;
    for at in 0..HONEST {
        let reports = cluster.client(at)?.get_value(&format!("/v1/rounds?limit={}", epochs + 2))?;
        for round in reports["rounds"].as_array().into_iter().flatten() {
            if round["epoch"].as_u64().is_some_and(|epoch| (SETTLED..=epochs).contains(&epoch)) {
                let miners = round["validator"]["miners"].as_array().into_iter().flatten();
                complete += miners.filter(|miner: &&Value| miner["answered"] == TASKS).count();
            }
        }
    }
    let expected = HONEST * MINERS * usize::try_from(epochs + 1 - SETTLED)?;
    report.figure("complete batches of answers", format!("{complete} of {expected}"));
    report.require(complete == expected, || "validators lacked answers".into());
    Ok(())
}

/// Requires that miners know who is online and missed no epoch, and that most are lean.
fn check_miners(cluster: &Cluster, report: &mut Report) -> anyhow::Result<()> {
    let miners = cluster.all(Role::Miner);
    for at in 0..cluster.nodes.len() {
        let now = cluster.client(at)?.status()?;
        let name = &cluster.nodes[at].record.name;
        report.require(now.missed == 0, || format!("{name} missed an epoch"));
        let is_known = now.presence.as_ref().is_some_and(|all| all.missing.is_empty());
        report.require(is_known, || format!("{name} has the presence {:?}", now.presence));
    }
    let lean = miners.iter().filter(|at| is_lean(cluster, **at)).count();
    report.figure("lean miners", format!("{lean} of {MINERS}"));
    report.require(lean * 2 >= MINERS, || "too many carriers".into());
    Ok(())
}

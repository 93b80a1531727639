//! Miners and a validator behind NAT: they detect it, are reached through relays, and connect
//! directly where their routers allow it.

use std::time::Duration;

use anyhow::Context as _;
use ganglion::api::Client;
use ganglion::api::types::TaskAnswers;
use ganglion_testnet::spec::Role;
use serde_json::json;

use crate::Options;
use crate::cluster::{Cluster, Size, note};
use crate::history::History;
use crate::namespaces::{self, Isolation};
use crate::percentiles::{millis, spread};
use crate::report::Report;
use crate::routers::Position;

/// A bootnode, two validators and two miners.
const SIZE: Size = Size { validators: 2, miners: 2, epoch_ms: 3_000 };
/// The timeout of each step. A dial-back that a router drops takes ten seconds to fail.
const LIMIT: Duration = Duration::from_secs(60);
/// An all-black input image for the digits task.
const PIXELS: [u8; 64] = [0; 64];

/// Runs a subnet with one validator and both miners behind NAT, one miner behind symmetric NAT. The
/// validator sends `--count` tasks to both miners.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    namespaces::enter(Isolation::Network)?;
    let tasks = options.rounds(10, 200);
    let mut report = Report::new("Nodes behind NAT routers");
    let mut cluster = Cluster::behind_routers(options, "nat", SIZE, positions)?;
    let validator = *cluster.all(Role::Validator).last().context("a validator")?;
    let miners = cluster.all(Role::Miner);
    let ordinary = miners[0];
    let symmetric = miners[1];
    cluster.begin()?;
    await_nat_detection(&mut cluster, &mut report, &[validator, ordinary, symmetric])?;
    await_connection(&mut cluster, &mut report, validator, ordinary, false)?;
    await_connection(&mut cluster, &mut report, validator, symmetric, true)?;
    check_tasks(&cluster, &mut report, validator, tasks)?;
    if options.long {
        await_failed_hole_punch(&mut cluster, symmetric)?;
        await_connection(&mut cluster, &mut report, validator, symmetric, true)?;
        check_tasks(&cluster, &mut report, validator, tasks)?;
    }
    check_relay_metrics(&cluster, &mut report)?;
    let mut history = History::default();
    history.poll(&cluster);
    history.audit_all(&cluster);
    report.figure("epochs certified", history.newest());
    Ok(report.end(Some(history), &mut cluster))
}

/// Puts the last validator and all miners behind NAT, and the last miner behind symmetric NAT.
fn positions(roles: &[Role]) -> Vec<Position> {
    let last = |role: Role| roles.iter().rposition(|other| *other == role);
    let position = |(at, role): (usize, &Role)| match role {
        Role::Miner if Some(at) == last(Role::Miner) => Position::SymmetricNat,
        Role::Miner => Position::Nat,
        Role::Validator if Some(at) == last(Role::Validator) => Position::Nat,
        _ => Position::Public,
    };
    roles.iter().enumerate().map(position).collect()
}

/// Waits until every node has detected its reachability, and those behind NAT have a relay
/// reservation.
fn await_nat_detection(
    cluster: &mut Cluster,
    report: &mut Report,
    hidden: &[usize],
) -> anyhow::Result<()> {
    let mut times = Vec::new();
    for at in 0..cluster.nodes.len() {
        let state = if hidden.contains(&at) { "behind_nat" } else { "public" };
        cluster.wait(at, LIMIT, &format!("the reachability {state}"), |client| {
            figure(client, &format!("ganglion_p2p_reach{{state=\"{state}\"}}")) == Some(1.0)
        })?;
    }
    for at in hidden {
        cluster.wait(*at, LIMIT, "a relay reservation", |client| {
            figure(client, "ganglion_p2p_relay_slots").is_some_and(|slots| slots >= 1.0)
        })?;
        times.push(millis(cluster.age(*at)));
    }
    note("the nodes behind routers detected NAT and have relay reservations");
    report.figure("public nodes, nodes behind routers", {
        format!("{}, {}", cluster.nodes.len() - hidden.len(), hidden.len())
    });
    report.figure("from the start to a relay reservation", spread(&times));
    Ok(())
}

/// Waits until the validator is connected to a miner, through a relay if `relayed` and otherwise
/// directly.
fn await_connection(
    cluster: &mut Cluster,
    report: &mut Report,
    validator: usize,
    miner: usize,
    relayed: bool,
) -> anyhow::Result<()> {
    let hotkey = cluster.nodes[miner].record.hotkey.clone();
    let how = if relayed { "through a relay" } else { "directly" };
    cluster.wait(validator, LIMIT, &format!("the miner {how}"), |client| {
        client.peers().is_ok_and(|peers| {
            let miner = peers.iter().find(|peer| peer.hotkey == hotkey);
            miner.is_some_and(|miner| miner.connected && miner.relayed == relayed)
        })
    })?;
    let name = if relayed { "behind a strict router" } else { "behind a router" };
    report.figure(&format!("validator behind a router to the miner {name}"), {
        format!("{how} {} ms after its start", millis(cluster.age(validator)))
    });
    Ok(())
}

/// Sends tasks to both miners, and checks that each answers all of them.
fn check_tasks(
    cluster: &Cluster,
    report: &mut Report,
    validator: usize,
    tasks: usize,
) -> anyhow::Result<()> {
    let client = cluster.client(validator)?;
    let mut latencies = Vec::new();
    let mut missing = Vec::new();
    for _ in 0..tasks {
        let call = json!({ "input": { "pixels": PIXELS.to_vec() }, "miners": 2 });
        let answers: TaskAnswers = client.post("/v1/tasks", &call)?;
        missing.extend(answers.failures.into_iter().map(|failure| failure.reason));
        for answer in answers.answers {
            latencies.push(millis(Duration::try_from_secs_f64(answer.latency_ms / 1_000.0)?));
        }
    }
    report.figure("tasks given to both miners, answers", format!("{tasks}, {}", latencies.len()));
    report.figure("from a task to its answer", spread(&latencies));
    report.require(latencies.len() == 2 * tasks && missing.is_empty(), || {
        format!("{} of {} answers arrived: {missing:?}", latencies.len(), 2 * tasks)
    });
    Ok(())
}

/// Waits until the miner behind symmetric NAT reports a failed hole punch, which takes three
/// attempts.
fn await_failed_hole_punch(cluster: &mut Cluster, symmetric: usize) -> anyhow::Result<()> {
    cluster.wait(symmetric, LIMIT, "the end of its hole punches", |client| {
        let failed = "ganglion_p2p_hole_punches_total{result=\"failed\"}";
        figure(client, failed).is_some_and(|failed| failed >= 1.0)
    })
}

/// Reports the counts of relay circuits and hole punches, and requires at least one success of
/// each.
fn check_relay_metrics(cluster: &Cluster, report: &mut Report) -> anyhow::Result<()> {
    let mut totals = [0.0; 3];
    let names = [
        "ganglion_p2p_relay_requests_total{kind=\"circuit\",result=\"accepted\"}",
        "ganglion_p2p_hole_punches_total{result=\"direct\"}",
        "ganglion_p2p_hole_punches_total{result=\"failed\"}",
    ];
    for at in 0..cluster.nodes.len() {
        let client = cluster.client(at)?;
        for (total, name) in totals.iter_mut().zip(names) {
            *total += figure(&client, name).unwrap_or(0.0);
        }
    }
    let [circuits, direct, failed] = totals;
    report.figure("circuits that relays carried", circuits);
    report.figure("hole punches, counted at both ends: direct, failed", {
        format!("{direct}, {failed}")
    });
    report.require(circuits >= 1.0, || "no relay carried anything".into());
    report.require(direct >= 1.0, || "no hole punch gave a direct connection".into());
    Ok(())
}

fn figure(client: &Client, series: &str) -> Option<f64> {
    let page = client.metrics().ok()?;
    let values = page.lines().filter_map(|line| line.strip_prefix(series)?.strip_prefix(' '));
    values.filter_map(|value| value.trim().parse().ok()).next()
}

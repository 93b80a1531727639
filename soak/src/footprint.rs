//! Measures an idle validator's memory and CPU use, and the cost of a metrics scrape.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use ganglion_testnet::spec::Role;

use crate::Options;
use crate::cluster::{Cluster, Size, note, pause};
use crate::history::History;
use crate::percentiles::{millis, spread};
use crate::process::{cpu_ms, resident_mib};
use crate::report::Report;

/// The number of validators, including the measured one. Its other peers are a bootnode and miners.
const VALIDATORS: usize = 4;
/// Long enough for 50 nodes on one machine to finish each epoch's work.
const EPOCH_MS: u64 = 30_000;
/// The number of timed `/metrics` requests.
const SCRAPES: usize = 20;
/// The limit on an idle node's resident memory, the same as under floods.
const MEMORY_MIB: u64 = 256;

/// Measures a validator with 6 peers, and then one with `--count` peers.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    let peers = options.rounds(12, 50).max(VALIDATORS);
    let watched = Duration::from_secs(if options.long { 60 } else { 10 });
    let mut report = Report::new("Resource use of an idle validator");
    let few = measure(options, &mut report, 6, watched)?;
    drop(few);
    let mut cluster = measure(options, &mut report, peers, watched)?;
    let mut history = History::default();
    history.poll(&cluster);
    history.audit_all(&cluster);
    Ok(report.end(Some(history), &mut cluster))
}

fn measure(
    options: &Options,
    report: &mut Report,
    peers: usize,
    watched: Duration,
) -> anyhow::Result<Cluster> {
    let validators = u64::try_from(VALIDATORS)?;
    let miners = u64::try_from(peers - VALIDATORS)?;
    let size = Size { validators, miners, epoch_ms: EPOCH_MS };
    let mut cluster = Cluster::new(options, &format!("footprint-{peers}"), size)?;
    cluster.begin()?;
    let at = cluster.all(Role::Validator)[0];
    let limit = Duration::from_secs(120);
    cluster.wait(at, limit, &format!("{peers} peers"), |client| {
        client.status().is_ok_and(|status| status.peers >= peers)
    })?;
    // Wait one more epoch for the load from starting the nodes to subside.
    let settled = cluster.client(at)?.status()?.epoch + 1;
    cluster.wait(at, limit, &format!("epoch {settled}"), |client| {
        client.status().is_ok_and(|status| status.epoch >= settled)
    })?;
    let pid = cluster.pid(at).context("the node is not running")?;
    note(&format!("{peers} peers, now watched for {} s", watched.as_secs()));
    let before = cpu_ms(pid);
    let began = Instant::now();
    pause(watched);
    let used = cpu_ms(pid) - before;
    let percent = (used * 1_000).checked_div(millis(began.elapsed())).unwrap_or(0);
    let memory = resident_mib(pid);
    let client = cluster.client(at)?;
    let mut bytes = 0;
    let mut times = Vec::new();
    for _ in 0..SCRAPES {
        let asked = Instant::now();
        bytes = client.metrics()?.len();
        times.push(millis(asked.elapsed()));
    }
    report.figure(
        &format!("with {peers} peers"),
        format!(
            "{memory} MiB resident, {}.{} % of one processor, epochs of {EPOCH_MS} ms; a scrape: {bytes} bytes, {}",
            percent / 10,
            percent % 10,
            spread(&times)
        ),
    );
    report.require(memory < MEMORY_MIB, || format!("{memory} MiB with {peers} peers"));
    Ok(cluster)
}

//! Unregistered peers in a separate process flood one validator of a running subnet.

pub(crate) mod attack;

use std::process::{Child, Command, Stdio};

use anyhow::Context as _;
use ganglion_testnet::spec::Role;

use self::attack::{Attack, Flood};
use crate::Options;
use crate::cluster::{Cluster, Size, note};
use crate::history::History;
use crate::percentiles::{percentile, spread};
use crate::process::{cpu_ms, peak_mib, reset_peak};
use crate::report::Report;

/// The limit on a flooded node's resident memory.
const MEMORY_MIB: u64 = 256;

/// The measurements of one period, with or without a flood.
#[derive(Debug, Default)]
struct Measurements {
    /// Milliseconds from deadline to decision, on honest nodes other than the victim.
    latencies: Vec<u64>,
    missed: u64,
    /// The CPU time of the victim and of the attacker, in milliseconds.
    victim_cpu: u64,
    attacker_cpu: u64,
    peak_mib: u64,
    /// The victim's peer count at the end of the period.
    peers: usize,
    epochs: u64,
}

/// Measures a baseline and then each kind of flood, for `--count` epochs each.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    let epochs = u64::try_from(options.rounds(3, 30))?;
    let size = if options.long {
        // Four validators, fourteen miners, a bootnode and an observer: twenty honest nodes.
        Size { validators: 4, miners: 14, epoch_ms: 6_000 }
    } else {
        Size::SMALL
    };
    let mut report = Report::new("Floods against one validator");
    let mut cluster = Cluster::new(options, "floods", size)?;
    cluster.begin()?;
    let mut history = History::default();
    let victim = cluster.all(Role::Validator)[0];
    report.figure(
        "honest nodes, epoch length",
        format!("{}, {} ms", cluster.nodes.len(), cluster.epoch_ms),
    );
    let baseline = watch(&mut cluster, &mut history, victim, epochs, None)?;
    add_figures(&mut report, "nothing", &baseline);
    for flood in Flood::EACH {
        let mut child = begin(&cluster, victim, flood, options)?;
        let measured = watch(&mut cluster, &mut history, victim, epochs, Some(child.id()));
        // Killing fails only if the attacker has already exited, which is checked below.
        let ended = child.try_wait()?;
        let _ = child.kill();
        let _ = child.wait();
        let measured = measured?;
        report.require(ended.is_none(), || {
            format!("{}: the attacker gave up: {ended:?}", flood.name())
        });
        add_figures(&mut report, flood.name(), &measured);
        check(&mut report, flood, &measured);
        note(&format!("{} is over", flood.name()));
    }
    history.audit_all(&cluster);
    Ok(report.end(Some(history), &mut cluster))
}

fn check(report: &mut Report, flood: Flood, measured: &Measurements) {
    let name = flood.name();
    report.require(measured.missed == 0, || {
        format!("{name}: {} epochs were missed", measured.missed)
    });
    report.require(measured.peak_mib < MEMORY_MIB, || {
        format!("{name}: the victim used {} MiB, the limit is {MEMORY_MIB}", measured.peak_mib)
    });
}

fn add_figures(report: &mut Report, name: &str, measured: &Measurements) {
    let Measurements { missed, victim_cpu, attacker_cpu, peak_mib, peers, epochs, .. } = measured;
    let p99 = percentile(&measured.latencies, 99).unwrap_or(0);
    report.figure(
        name,
        format!(
            "{epochs} epochs, {missed} missed; victim at most {peak_mib} MiB, {peers} peers; its processor time \
             {victim_cpu} ms, the attacker's {attacker_cpu} ms; certificates elsewhere p99 {p99} ms ({})",
            spread(&measured.latencies)
        ),
    );
}

fn begin(
    cluster: &Cluster,
    victim: usize,
    flood: Flood,
    options: &Options,
) -> anyhow::Result<Child> {
    let status = cluster.client(victim)?.status()?;
    let address = status.listen.first().context("the victim has no listen address")?;
    let attack = Attack {
        flood,
        subnet: status.subnet,
        address: address.clone(),
        api: cluster.client(victim)?.base().trim_start_matches("http://").to_owned(),
        many: if options.long { 400 } else { 60 },
        seed: options.seed,
    };
    let child = Command::new(std::env::current_exe()?)
        .arg("attack")
        .arg(serde_json::to_string(&attack)?)
        // The attacker exits when this pipe closes, so it cannot outlive the trial.
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()?;
    Ok(child)
}

/// Measures the victim for `epochs` epochs. `attacker` is the id of the flooding process, if any.
fn watch(
    cluster: &mut Cluster,
    history: &mut History,
    victim: usize,
    epochs: u64,
    attacker: Option<u32>,
) -> anyhow::Result<Measurements> {
    history.poll(cluster);
    let base = history.newest();
    let own = cluster.pid(victim).context("the victim does not run")?;
    reset_peak(own);
    let before = (cpu_ms(own), attacker.map_or(0, cpu_ms), missed(cluster)?);
    let limit = std::time::Duration::from_millis(cluster.epoch_ms * (epochs + 10));
    cluster.wait(victim, limit, "the epochs of a flood", |client| {
        client.status().is_ok_and(|status| status.epoch >= base + epochs)
    })?;
    let victim_cpu = cpu_ms(own).saturating_sub(before.0);
    let attacker_cpu = attacker.map_or(0, cpu_ms).saturating_sub(before.1);
    history.poll(cluster);
    let others = |entry: &(&(usize, u64), &u64)| entry.0.0 != victim && entry.0.1 > base;
    let latencies = history.latencies.iter().filter(others).map(|(_, latency)| *latency).collect();
    Ok(Measurements {
        latencies,
        missed: missed(cluster)?.saturating_sub(before.2),
        victim_cpu,
        attacker_cpu,
        peak_mib: peak_mib(own),
        peers: cluster.client(victim)?.status()?.peers,
        epochs: history.newest() - base,
    })
}

/// Sums the missed epochs that all nodes report.
fn missed(cluster: &Cluster) -> anyhow::Result<u64> {
    (0..cluster.nodes.len())
        .map(|at| Ok(cluster.client(at)?.status()?.missed))
        .sum::<anyhow::Result<u64>>()
}

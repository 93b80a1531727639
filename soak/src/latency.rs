//! Measures the time from an epoch's deadline to its certificate, on four nodes without faults.

use std::time::Duration;

use crate::Options;
use crate::cluster::{Cluster, Size, note};
use crate::history::History;
use crate::percentiles::{percentile, spread};
use crate::report::Report;
use ganglion_testnet::spec::Role;

/// Measures `--count` epochs.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    let epochs = u64::try_from(options.rounds(5, 200))?;
    let mut report = Report::new("Certificate latency on four local nodes");
    let mut cluster = Cluster::new(options, "latency", Size::SMALL)?;
    cluster.begin()?;
    let mut history = History::default();
    history.poll(&cluster);
    let first = history.newest();
    let end = history.newest() + epochs;
    while history.newest() < end {
        let next = history.newest() + 1;
        let limit = Duration::from_millis(cluster.epoch_ms * 10);
        cluster.wait(0, limit, &format!("epoch {next}"), |client| {
            client.get_value(&format!("/v1/epochs/{next}")).is_ok()
        })?;
        history.poll(&cluster);
        if history.newest().is_multiple_of(20) {
            note(&format!("epoch {} of {end}", history.newest()));
        }
    }
    history.audit_all(&cluster);
    let validators = cluster.all(Role::Validator);
    let measured =
        |entry: &(&(usize, u64), &u64)| validators.contains(&entry.0.0) && entry.0.1 > first;
    let latencies: Vec<u64> =
        history.latencies.iter().filter(measured).map(|(_, latency)| *latency).collect();
    let late = history.rounds.values().filter(|round| **round > 0).count();
    report.figure(
        "validators, epochs, epoch length",
        format!("{}, {epochs}, {} ms", validators.len(), cluster.epoch_ms),
    );
    report.figure("from a node's deadline to its decision", spread(&latencies));
    report.figure("epochs that needed more than one round", late);
    let median = percentile(&latencies, 50).unwrap_or(u64::MAX);
    report.require(median < cluster.epoch_ms / 2, || {
        format!("the median node decides {median} ms after the deadline, over half of an epoch")
    });
    Ok(report.end(Some(history), &mut cluster))
}

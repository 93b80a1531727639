//! Sums up the counters by role and compares them with the targets.

use std::collections::BTreeMap;
use std::fmt;

use ganglion_types::Role;
use serde::Serialize;

use super::Options;
use crate::harness::meter::{Cost, Meter, Traffic};

/// A certificate is on time within this many milliseconds of the deadline.
const ON_TIME_MS: u64 = 1_500;
const MB: f64 = 1e6;

/// The result of a run.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The options of the measurement.
    pub options: Options,
    /// The costs of validators, miners and observers, in that order.
    pub roles: [RoleCost; 3],
    /// Bytes of the tasks and answers of a validator that calls each miner directly, without framing.
    pub direct_call_bytes: u64,
    /// Share of all miners' answers that validators scored. Missing answers would understate the traffic.
    pub answers_scored: f64,
    /// The time from a node's deadline until it has the certificate, over all nodes and epochs.
    pub latency_ms: Latency,
    /// The figures that have a target.
    pub targets: [Target; 3],
}

/// The cost of one epoch for one node of a role.
#[derive(Clone, Debug, Serialize)]
pub struct RoleCost {
    /// The role.
    pub role: &'static str,
    /// Bytes received, including duplicate gossip.
    pub received_bytes: Figure,
    /// Bytes sent, assuming that a node forwards as much gossip as it receives.
    pub sent_bytes: Figure,
    /// Signature checks, including those answered by the simulator's cache.
    pub signature_checks: Figure,
    /// Checks of a signature that the node had checked before.
    pub repeated_checks: Figure,
    /// Mean bytes received and sent, by gossip topic or kind of request.
    pub bytes_by_kind: BTreeMap<&'static str, [u64; 2]>,
    /// Bytes received and sent by kind, for the node and epoch with the most traffic.
    pub busiest_by_kind: BTreeMap<&'static str, [u64; 2]>,
}

/// A quantity over all nodes of a role and all epochs.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Figure {
    /// The mean.
    pub mean: u64,
    /// The largest of any node in any epoch.
    pub max: u64,
}

/// Percentiles of the latency.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Latency {
    /// The median.
    pub p50: u64,
    /// The 95th percentile.
    pub p95: u64,
    /// The maximum.
    pub max: u64,
}

/// A figure and its limit.
#[derive(Clone, Debug, Serialize)]
pub struct Target {
    /// The figure's name, including its unit.
    pub name: &'static str,
    /// The measured value. Traffic is that of the worst node and epoch.
    pub value: f64,
    /// The limit that the value must meet.
    pub limit: f64,
    /// Whether the value is within the limit.
    pub met: bool,
}

impl Figure {
    fn of(costs: &[&Cost], value: impl Fn(&Cost) -> u64) -> Self {
        let values = || costs.iter().map(|cost| value(cost));
        let mean = values().sum::<u64>().checked_div(costs.len() as u64).unwrap_or(0);
        Self { mean, max: values().max().unwrap_or(0) }
    }
}

/// Returns the bytes received and sent, by kind. Each received copy of gossip also counts as
/// forwarded.
fn bytes(cost: &Cost, copies: f64) -> impl Iterator<Item = (&'static str, [u64; 2])> {
    let received = cost.received.iter().map(move |(traffic, bytes)| match *traffic {
        Traffic::Gossip(name) => (name, [(*bytes as f64 * copies) as u64; 2]),
        Traffic::Direct(name) => (name, [*bytes, 0]),
    });
    let sent = cost.sent.iter().map(|(traffic, bytes)| {
        let (Traffic::Gossip(name) | Traffic::Direct(name)) = *traffic;
        (name, [0, *bytes])
    });
    received.chain(sent)
}

fn total(cost: &Cost, copies: f64) -> [u64; 2] {
    bytes(cost, copies).fold([0, 0], |sum, (_, part)| [sum[0] + part[0], sum[1] + part[1]])
}

fn mean_by_kind(costs: &[&Cost], copies: f64) -> BTreeMap<&'static str, [u64; 2]> {
    let mut by_kind = BTreeMap::new();
    for (name, part) in costs.iter().flat_map(|cost| bytes(cost, copies)) {
        let sum: &mut [u64; 2] = by_kind.entry(name).or_default();
        *sum = [sum[0] + part[0], sum[1] + part[1]];
    }
    by_kind.values_mut().flatten().for_each(|sum| *sum /= costs.len() as u64);
    by_kind
}

impl RoleCost {
    fn new(role: &'static str, costs: &[&Cost], copies: f64) -> Self {
        let busiest = costs.iter().max_by_key(|cost| total(cost, copies).iter().sum::<u64>());
        Self {
            role,
            received_bytes: Figure::of(costs, |cost| total(cost, copies)[0]),
            sent_bytes: Figure::of(costs, |cost| total(cost, copies)[1]),
            signature_checks: Figure::of(costs, |cost| cost.checks),
            repeated_checks: Figure::of(costs, |cost| cost.repeated_checks),
            bytes_by_kind: mean_by_kind(costs, copies),
            busiest_by_kind: mean_by_kind(busiest.copied().as_slice(), copies),
        }
    }
}

impl Report {
    pub(super) fn new(options: &Options, meter: &Meter) -> Self {
        let costs = [Some(Role::Validator), Some(Role::Miner), None].map(|role| {
            let nodes = meter.costs.iter().enumerate().filter(|(at, _)| options.role(*at) == role);
            let epochs = nodes.flat_map(|(_, epochs)| epochs.range(..=options.epochs));
            epochs.map(|(_, cost)| cost).collect::<Vec<&Cost>>()
        });
        let roles = [(0, "validator"), (1, "miner"), (2, "observer")]
            .map(|(at, role)| RoleCost::new(role, &costs[at], options.copies));
        let answers = u64::from(options.miners) * u64::from(options.tasks);
        let direct_call_bytes = answers * u64::from(options.task_bytes + options.answer_bytes);
        let scored: u64 = costs[0].iter().map(|cost| cost.answers).sum();
        let mut latencies: Vec<u64> =
            costs.iter().flatten().filter_map(|cost| cost.latency_ms).collect();
        latencies.sort_unstable();
        let percentile = |share: usize| {
            let rank = (latencies.len() * share).div_ceil(100);
            latencies.get(rank.saturating_sub(1)).copied().unwrap_or(0)
        };
        let on_time = latencies.partition_point(|latency| *latency <= ON_TIME_MS);
        let on_time = 100.0 * on_time as f64 / latencies.len() as f64;
        let traffic = Figure::of(&costs[0], |cost| total(cost, options.copies).iter().sum()).max;
        let at_most = |name, value, limit| Target { name, value, limit, met: value <= limit };
        let targets = [
            at_most(
                "validator traffic / direct calls",
                traffic as f64 / direct_call_bytes as f64,
                3.0,
            ),
            at_most("MB received by an observer", roles[2].received_bytes.max as f64 / MB, 5.0),
            Target {
                name: "% of certificates within 1.5 s",
                value: on_time,
                limit: 95.0,
                met: on_time >= 95.0,
            },
        ];
        Self {
            options: options.clone(),
            roles,
            direct_call_bytes,
            answers_scored: scored as f64 / (answers * costs[0].len() as u64) as f64,
            latency_ms: Latency { p50: percentile(50), p95: percentile(95), max: percentile(100) },
            targets,
        }
    }

    /// Returns the report, or an error if one of its figures is NaN or infinite.
    pub(super) fn finite(self) -> Result<Self, String> {
        let targets = self.targets.iter().map(|target| (target.name, target.value));
        let mut figures = targets.chain([("answers scored", self.answers_scored)]);
        match figures.find(|(_, value)| !value.is_finite()) {
            Some((name, value)) => Err(format!("the figure \"{name}\" is {value}")),
            None => Ok(self),
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Options { validators, miners, tasks, task_bytes, answer_bytes, epochs, copies, .. } =
            self.options;
        writeln!(
            f,
            "{validators} validators, {miners} miners, {tasks} tasks of {task_bytes} B, answers of \
             {answer_bytes} B, {epochs} epochs, {copies} copies of gossip\n"
        )?;
        let row = |f: &mut fmt::Formatter<'_>, name: &str, cell: &dyn Fn(&RoleCost) -> String| {
            let [validator, miner, observer] = self.roles.each_ref().map(cell);
            writeln!(f, "{name:<32}{validator:>16}{miner:>16}{observer:>16}")
        };
        let kb = |figure: Figure| format!("{} ({})", figure.mean / 1_000, figure.max / 1_000);
        let count = |figure: Figure| format!("{} ({})", figure.mean, figure.max);
        row(f, "per epoch: mean (largest)", &|cost| cost.role.into())?;
        row(f, "KB received", &|cost| kb(cost.received_bytes))?;
        row(f, "KB sent", &|cost| kb(cost.sent_bytes))?;
        row(f, "signature checks", &|cost| count(cost.signature_checks))?;
        row(f, "  of those repeated", &|cost| count(cost.repeated_checks))?;
        writeln!(f, "\nKB received / sent")?;
        let kinds = self.roles.iter().flat_map(|cost| cost.bytes_by_kind.keys());
        for kind in kinds.collect::<std::collections::BTreeSet<_>>() {
            row(f, &format!("  {kind}"), &|cost| {
                let [received, sent] = cost.bytes_by_kind.get(kind).copied().unwrap_or_default();
                format!("{} / {}", received / 1_000, sent / 1_000)
            })?;
        }
        let Latency { p50, p95, max } = self.latency_ms;
        writeln!(f, "\ndirect calls: {} KB", self.direct_call_bytes / 1_000)?;
        writeln!(f, "answers scored: {:.2} %", 100.0 * self.answers_scored)?;
        writeln!(f, "deadline to certificate: median {p50} ms, p95 {p95} ms, largest {max} ms\n")?;
        self.targets.iter().try_for_each(|Target { name, value, limit, met }| {
            let verdict = if *met { "met" } else { "MISSED" };
            writeln!(f, "{name:<34}{value:>7.2}   target {limit}: {verdict}")
        })
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;

    #[test]
    fn empty_report_is_an_error() {
        let report = Report::new(&Options::parse_from(["size"]), &Meter::new(0));
        assert!(report.finite().is_err_and(|error| error.ends_with("is NaN")));
    }
}

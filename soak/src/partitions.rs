//! Partitions the network between real nodes, then heals it.

use std::time::{Duration, Instant};

use ganglion_testnet::spec::Role;

use crate::Options;
use crate::cluster::{Cluster, POLL_INTERVAL, Size, note, pause};
use crate::history::History;
use crate::namespaces::{self, Isolation};
use crate::percentiles::{millis, spread};
use crate::report::Report;

/// A way to partition the four validators.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Partition {
    /// Two against two, so neither side has a quorum.
    Halves,
    /// One validator is isolated from the other three.
    Isolated,
    /// One validator's outgoing packets are dropped, but incoming ones still arrive.
    OneWay,
    /// One validator is disconnected and reconnected every half second.
    Flapping,
}

impl Partition {
    const EACH: [Self; 4] = [Self::Halves, Self::Isolated, Self::OneWay, Self::Flapping];

    const fn name(self) -> &'static str {
        match self {
            Self::Halves => "2-2",
            Self::Isolated => "3-1",
            Self::OneWay => "one-way",
            Self::Flapping => "flapping",
        }
    }

    /// Returns the validators on the smaller side, which rotate with each round.
    fn minority(self, validators: &[usize], round: usize) -> Vec<usize> {
        let at = |offset: usize| validators[(round + offset) % validators.len()];
        match self {
            Self::Halves => vec![at(0), at(1)],
            Self::Isolated | Self::OneWay | Self::Flapping => vec![at(0)],
        }
    }

    /// Returns whether the remaining validators can still certify epochs.
    const fn leaves_a_quorum(self) -> bool {
        !matches!(self, Self::Halves)
    }
}

/// The measurements of one kind of partition.
#[derive(Debug, Default)]
struct Measurements {
    rounds: usize,
    /// Epochs that the majority certified during the partitions.
    epochs: u64,
    /// Milliseconds from healing the partition until every node had a new epoch.
    healed: Vec<u64>,
}

/// Runs `--count` partitions of three epochs each, cycling through the kinds.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    namespaces::enter(Isolation::Network)?;
    let rounds = options.rounds(4, 48);
    let mut report = Report::new("Partitions between real nodes");
    let mut cluster = Cluster::in_namespaces(options, "partitions", Size::SMALL)?;
    cluster.begin()?;
    let mut history = History::default();
    let mut measured: [Measurements; 4] = Default::default();
    for round in 0..rounds {
        let partition = Partition::EACH[round % Partition::EACH.len()];
        run_round(
            &mut cluster,
            &mut history,
            &mut report,
            partition,
            round,
            &mut measured[round % Partition::EACH.len()],
        )?;
        note(&format!("partition {} of {rounds}: {}", round + 1, partition.name()));
    }
    history.poll(&cluster);
    history.audit_all(&cluster);
    for (partition, measured) in
        Partition::EACH.iter().zip(&measured).filter(|(_, measured)| measured.rounds > 0)
    {
        let Measurements { rounds, epochs, healed } = measured;
        let name = partition.name();
        report.figure(
            &format!("{name}: partitions, epochs certified meanwhile"),
            format!("{rounds}, {epochs}"),
        );
        report.figure(&format!("{name}: healed to the next epoch on every node"), spread(healed));
    }
    report.figure("epochs certified", history.newest());
    Ok(report.end(Some(history), &mut cluster))
}

fn run_round(
    cluster: &mut Cluster,
    history: &mut History,
    report: &mut Report,
    partition: Partition,
    round: usize,
    measured: &mut Measurements,
) -> anyhow::Result<()> {
    let validators = cluster.all(Role::Validator);
    let minority = partition.minority(&validators, round);
    let majority: Vec<usize> =
        (0..cluster.nodes.len()).filter(|at| !minority.contains(at)).collect();
    history.poll(cluster);
    let base = history.newest();
    let until = Instant::now() + Duration::from_millis(3 * cluster.epoch_ms);
    divide(partition, &minority, &majority)?;
    while Instant::now() < until {
        if partition == Partition::Flapping {
            pause(Duration::from_millis(500));
            heal(cluster)?;
            pause(Duration::from_millis(500));
            divide(partition, &minority, &majority)?;
        } else {
            pause(POLL_INTERVAL * 10);
        }
    }
    // Allow one extra epoch, which may have been decided just before the partition.
    let last =
        |nodes: &[usize]| nodes.iter().filter_map(|at| epoch(cluster, *at)).max().unwrap_or(0);
    let minority_epoch = last(&minority);
    let majority_epoch = last(&majority);
    let halved = partition == Partition::Halves && majority_epoch.max(minority_epoch) > base + 1;
    report.require(!halved, || {
        format!(
            "round {round}: with 2-2 epoch {} was certified, {base} before",
            majority_epoch.max(minority_epoch)
        )
    });
    if partition == Partition::Isolated {
        report.require(minority_epoch <= base + 1, || {
            format!("round {round}: one of four certified epoch {minority_epoch}, {base} before")
        });
    }
    report.require(!partition.leaves_a_quorum() || majority_epoch > base, || {
        format!(
            "round {round}, {}: three of four certified nothing after epoch {base}",
            partition.name()
        )
    });
    measured.rounds += 1;
    measured.epochs += majority_epoch.saturating_sub(base);
    let healed = Instant::now();
    heal(cluster)?;
    let goal = majority_epoch.max(minority_epoch) + 1;
    for at in 0..cluster.nodes.len() {
        let limit = Duration::from_millis(cluster.epoch_ms * 20);
        cluster.wait(at, limit, &format!("epoch {goal} after the partition"), |client| {
            client.status().is_ok_and(|status| status.epoch >= goal)
        })?;
    }
    measured.healed.push(millis(healed.elapsed()));
    Ok(())
}

fn epoch(cluster: &Cluster, at: usize) -> Option<u64> {
    Some(cluster.client(at).ok()?.status().ok()?.epoch)
}

fn divide(partition: Partition, minority: &[usize], majority: &[usize]) -> anyhow::Result<()> {
    for inside in minority {
        for outside in majority {
            namespaces::block(*inside, *outside)?;
            if partition != Partition::OneWay {
                namespaces::block(*outside, *inside)?;
            }
        }
    }
    Ok(())
}

fn heal(cluster: &Cluster) -> anyhow::Result<()> {
    (0..cluster.nodes.len()).try_for_each(namespaces::unblock)
}

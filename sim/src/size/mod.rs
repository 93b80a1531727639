//! Measures the traffic, signature checks and certificate latency of a fault-free subnet of any size.
//!
//! Nodes run the production participant, runner and storage. The network and the workers are models,
//! described in `docs/TESTING.md`, "Subnet size".

mod genesis;
mod report;
mod workers;

use std::sync::Arc;

use crate::harness::{self, Link, Network, Notice};
use crate::random::Random;
use crate::simulation::GENESIS;

pub use report::{Figure, Latency, Report, RoleCost, Target};

/// The subnet and network to measure.
#[derive(Clone, Debug, clap::Parser, serde::Serialize)]
pub struct Options {
    /// Validators, with equal stake
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u16).range(1..=256))]
    pub validators: u16,
    /// Miners
    #[arg(long, value_name = "N", default_value_t = 192, value_parser = clap::value_parser!(u16).range(1..=768))]
    pub miners: u16,
    /// Nodes without a uid
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u16).range(1..=64))]
    pub observers: u16,
    /// Tasks of each validator in an epoch
    #[arg(long, value_name = "N", default_value_t = 16, value_parser = clap::value_parser!(u32).range(1..=256))]
    pub tasks: u32,
    /// Size of a task
    #[arg(long, value_name = "BYTES", default_value_t = 256, value_parser = clap::value_parser!(u32).range(1..=65_536))]
    pub task_bytes: u32,
    /// Size of an answer
    #[arg(long, value_name = "BYTES", default_value_t = 2_048, value_parser = clap::value_parser!(u32).range(1..=65_536))]
    pub answer_bytes: u32,
    /// Other validators' tasks that each validator scores; 0 for no cross-marking
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub marks: u16,
    /// Epochs to measure
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=100))]
    pub epochs: u64,
    /// Length of an epoch
    #[arg(long, value_name = "MS", default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(2_000..=3_600_000))]
    pub epoch_ms: u64,
    /// Mean round-trip time; each message varies by a fifth
    #[arg(long, value_name = "MS", default_value_t = 100, value_parser = clap::value_parser!(u64).range(..=5_000))]
    pub round_trip_ms: u64,
    /// Messages lost per thousand
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(..=500))]
    pub loss_permille: u64,
    /// Times that a node receives each gossip message, as measured on real processes
    #[arg(long, value_name = "FACTOR", default_value_t = 2.5, value_parser = copies)]
    pub copies: f64,
    /// Seed of the run
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub seed: u64,
}

fn copies(text: &str) -> Result<f64, String> {
    let copies = text.parse().ok().filter(|copies| (1.0..=100.0).contains(copies));
    copies.ok_or_else(|| "expected a number from 1 to 100".into())
}

/// Runs the subnet until every node has certified the last epoch.
///
/// # Errors
/// The options give no valid manifest, a node stopped, the epochs took three times too long, or a
/// figure is not a finite number.
pub fn measure(options: &Options) -> Result<Report, String> {
    crate::remember();
    let mut random = Random::new(options.seed);
    let nodes = (0..options.nodes()).map(harness::node).collect();
    let peers = genesis::peers(options, &mut random);
    let link = Link { round_trip_ms: options.round_trip_ms, loss_permille: options.loss_permille };
    let manifest = genesis::manifest(options);
    if let Some(violation) = manifest.violations().first() {
        return Err(format!("{} {}", violation.field, violation.rule));
    }
    let mut network = Network::new(Arc::new(manifest), (nodes, peers), link, random)?;
    let end = GENESIS + 3 * options.epochs * options.epoch_ms;
    let mut unfinished = options.nodes();
    while unfinished > 0 {
        match network.next_notice(end)? {
            Some((at, Notice::Work(job))) => {
                workers::Workers { network: &mut network, options }.work(at, job)
            }
            Some((_, Notice::Committed(committed))) => {
                unfinished -= usize::from(committed.epoch == options.epochs)
            }
            Some(_) => {}
            None => return Err(format!("{unfinished} nodes did not certify every epoch")),
        }
    }
    Report::new(options, &network.meter).finite()
}

//! The random operator on a subnet that `create`, `founder` and `launch` made: it has a package,
//! and perhaps a competition, tracks and private data.
//!
//! [`plan`] draws the steps, and [`founding`] launches the subnet on [`machine`]s. Each of the
//! [`steps`] follows the manual, and the [`checks`] come after it.

mod checks;
mod founding;
mod machine;
mod plan;
mod steps;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use self::machine::Machine;
pub(super) use self::plan::Kind;
use self::plan::{Plan, Shape};
use super::Arguments;
use super::commands::transcribe;
use crate::Options;
use crate::cluster::{Cluster, note};
use crate::namespaces::{self, Isolation};
use crate::random::Random;
use crate::report::Report;

/// The project's directory, and that of its private test set.
const PROJECT: &str = "demo";
const PRIVATE: &str = "private";

#[derive(Debug)]
struct Operator {
    shape: Shape,
    /// Only its directory and binary are used, because each machine has a home of its own.
    cluster: Cluster,
    /// The founders, then the miner, then the authors of entries.
    machines: Vec<Machine>,
    /// The founders that no relaunch has left out.
    founders: Vec<usize>,
    /// The number of homes and ports given out.
    homes: u16,
    /// The subnet's id, and those of its parents.
    subnets: Vec<String>,
    epoch_ms: u64,
    timeout: Duration,
    random: Random,
    /// Every certified cut that a node has shown, by subnet and epoch.
    cuts: BTreeMap<(String, u64), String>,
    step: usize,
    resumed: usize,
    /// With `--keep-going`, the faults of backups so far.
    tolerated: Option<Vec<String>>,
}

pub(super) fn run(options: &Options, arguments: Arguments) -> anyhow::Result<Report> {
    let plan = Plan::new(options.seed, arguments.only_launched);
    let shape = plan.shape;
    let steps: Vec<_> = plan.take(arguments.steps(options)).collect();

    let mut report = Report::new("A random operator on a launched subnet");
    report.figure(&format!("seed {}", options.seed), shape);
    let list = |report: &mut Report, count: usize| {
        for (number, step) in (1..=count).zip(&steps) {
            report.figure(&format!("step {number}"), step);
        }
    };
    if arguments.dry_run {
        list(&mut report, steps.len());
        return Ok(report);
    }

    namespaces::enter(Isolation::Network)?;
    namespaces::ip(&["link", "set", "lo", "up"])?;
    note(&format!("seed {}: {shape}", options.seed));
    let mut operator = Operator {
        shape,
        cluster: Cluster::empty(options, "operator", 0)?,
        machines: Vec::new(),
        founders: (0..shape.founders).collect(),
        homes: 0,
        subnets: Vec::new(),
        epoch_ms: 0,
        timeout: Duration::from_secs(arguments.timeout.into()),
        random: Random::new(options.seed),
        cuts: BTreeMap::new(),
        step: 0,
        resumed: 0,
        tolerated: arguments.keep_going.then(Vec::new),
    };

    let began = Instant::now();
    let outcome = operator.launch().and_then(|()| {
        steps.iter().try_for_each(|step| {
            operator.step += 1;
            operator.log(&format!("step {}: {step}", operator.step));
            operator.perform(step)?;
            operator.check()
        })
    });

    let step = operator.step;
    report.figure("steps", format!("{step} of {}", steps.len()));
    report.figure("seconds per step", began.elapsed().as_secs() / (step as u64 + 1));
    report.figure("remedy: resume a mute validator", operator.resumed);
    operator.tolerated.iter().flatten().for_each(|fault| report.failure(fault));
    if let Err(error) = outcome {
        operator.log(&format!("  VIOLATED {error:#}"));
        report.failure(format!("step {step}: {error:#}"));
        list(&mut report, step);
        report.figure("logs", operator.cluster.layout.logs().display());
    }
    operator.dismantle();
    Ok(report.end(None, &mut operator.cluster))
}

impl Operator {
    fn log(&self, line: &str) {
        note(line);
        transcribe(&self.cluster, line);
    }

    /// Passes a backup's fault on, unless the run is to continue after it.
    fn judge_backup(&mut self, outcome: anyhow::Result<()>) -> anyhow::Result<()> {
        let outcome = outcome.map_err(|error| error.context("a backup is unreliable"));
        let (Err(error), Some(faults)) = (&outcome, &mut self.tolerated) else { return outcome };
        faults.push(format!("step {}: {error:#}", self.step));
        Ok(())
    }

    /// The registered miner that stays online, and so can vouch for a sole founder.
    const fn miner(&self) -> usize {
        self.shape.founders
    }

    fn subnet(&self) -> &str {
        self.subnets.last().map_or_default(String::as_str)
    }

    fn running(&self) -> Vec<usize> {
        (0..self.machines.len()).filter(|at| self.machines[*at].is_running()).collect()
    }
}

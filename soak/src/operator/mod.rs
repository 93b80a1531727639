//! A random operator: accidents on an old subnet, each followed by the manual's procedure.
//!
//! [`plan`] draws the steps, and [`launch`] starts the nodes on a generated history. After each of
//! the [`steps`], [`settling`] applies the remedies that the nodes name, and [`checks`] compares
//! the subnet with a model of the [`copies`] that must be left. [`launched`] has other subnets and steps.

mod backups;
mod checks;
mod commands;
mod copies;
mod damage;
mod launch;
mod launched;
mod plan;
mod settling;
mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use clap::Args;

use self::backups::Backup;
use self::copies::Copies;
use self::plan::{Kind, Plan, Shape};
use crate::Options;
use crate::cluster::{Cluster, note};
use crate::random::Random;
use crate::report::Report;

/// The shortest epochs and the shortest retention that a node accepts.
const EPOCH_MS: u64 = 2_000;
const HISTORY_EPOCHS: u64 = 256;
/// About the defaults' share of the retention. As there, pruning cuts through eras.
const ERA_EPOCHS: u64 = 100;
const POLL: Duration = Duration::from_millis(400);

/// The arguments of the trial.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Args)]
pub(crate) struct Arguments {
    /// Number of steps [default: 8, or 50 with --long]
    #[arg(long, value_name = "K")]
    steps: Option<usize>,
    /// Use a subnet that `launch` made, with a package; needs python3, bubblewrap and nft
    #[arg(long, conflicts_with = "only")]
    launched: bool,
    /// With --launched, draw only steps of this kind
    #[arg(long, value_name = "KIND", requires = "launched")]
    only_launched: Option<launched::Kind>,
    /// Continue after a violation, unless the subnet has forked or a node is stuck
    #[arg(long)]
    keep_going: bool,
    /// Draw only steps of this kind
    #[arg(long, value_name = "KIND")]
    only: Option<Kind>,
    /// Print the seed's shape and steps, and start no node
    #[arg(long)]
    dry_run: bool,
    /// Time limit of each command and each wait
    #[arg(long, value_name = "SECONDS", default_value_t = 180)]
    timeout: u32,
}

impl Arguments {
    fn steps(self, options: &Options) -> usize {
        self.steps.unwrap_or_else(|| options.rounds(8, 50))
    }
}

/// The invariants after whose violation a run can continue. Any other ends it with an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Invariant {
    Paid,
    Backup,
    Noticed,
    Kept,
    Provable,
    Trust,
    Prunes,
}

impl Invariant {
    const fn violation(self) -> &'static str {
        match self {
            Self::Paid => "a miner is not paid",
            Self::Backup => "a backup is unreliable",
            Self::Noticed => "damage raises no notice",
            Self::Kept => "history is lost",
            Self::Provable => "a payout cannot be proved",
            Self::Trust => "the history cannot be verified from genesis",
            Self::Prunes => "a node does not prune",
        }
    }
}

/// The operator's records of a node, which outlast its disk.
#[derive(Debug, Default)]
struct Site {
    /// The name of the current hotkey.
    key: String,
    /// The backups that were taken without damage, oldest first.
    backups: Vec<Backup>,
    /// A copy of the last nightly backup that reported no damage.
    undamaged: String,
    copies: Copies,
    /// Further flags of `run`, which are dropped with the disk.
    flags: String,
    /// Whether it has just come back, and may know only addresses that are out of date.
    is_stale: bool,
    /// The oldest epoch on its disk if that is due for pruning, and since when.
    overdue: Option<(u64, u64)>,
}

#[derive(Debug)]
struct Operator {
    shape: Shape,
    cluster: Cluster,
    sites: Vec<Site>,
    timeout: Duration,
    /// Seeded again for each step, so that timing in one does not change the next.
    random: Random,
    /// The id of every certified cut that a node has shown.
    cuts: BTreeMap<u64, String>,
    /// The last epoch that all running nodes had.
    settled: u64,
    /// The current step's number. The launch is step 0.
    step: usize,
    remedies: BTreeMap<&'static str, usize>,
    proofs: usize,
    violated: BTreeSet<Invariant>,
    report: Report,
}

pub(crate) fn run(options: &Options, arguments: Arguments) -> anyhow::Result<Report> {
    if arguments.launched {
        return launched::run(options, arguments);
    }

    let mut plan = Plan::new(options.seed, arguments.only);
    let steps = arguments.steps(options);
    let title = if arguments.dry_run {
        "The plan of a random operator, not run"
    } else {
        "A random operator"
    };
    let mut report = Report::new(title);
    report.figure(&format!("seed {}", options.seed), plan.shape);
    if arguments.dry_run {
        list(&mut report, plan, steps);
        return Ok(report);
    }

    note(&format!("seed {}: {}", options.seed, plan.shape));
    let mut operator = Operator {
        shape: plan.shape,
        cluster: Cluster::empty(options, "operator", EPOCH_MS)?.on_own_address(),
        sites: Vec::new(),
        timeout: Duration::from_secs(arguments.timeout.into()),
        random: Random::new(options.seed),
        cuts: BTreeMap::new(),
        settled: plan.shape.epochs,
        step: 0,
        remedies: BTreeMap::new(),
        proofs: 0,
        violated: BTreeSet::new(),
        report,
    };
    operator.prepare().inspect_err(|_| operator.cluster.keep())?;

    let began = Instant::now();
    if let Err(error) = operator.follow(&mut plan, steps, arguments.keep_going) {
        operator.fail(&error);
    }

    let Operator { mut report, mut cluster, step, settled, proofs, remedies, .. } = operator;
    report.figure("steps", format!("{step} of {steps}, to epoch {settled}"));
    report.figure("seconds per step", began.elapsed().as_secs() / step.max(1) as u64);
    report.figure("proofs", proofs);
    for (remedy, count) in remedies {
        report.figure(&format!("remedy: {remedy}"), count);
    }
    if !report.passed() {
        list(&mut report, Plan::new(options.seed, arguments.only), step);
        report.figure("logs", cluster.layout.logs().display());
    }
    Ok(report.end(None, &mut cluster))
}

fn list(report: &mut Report, mut plan: Plan, steps: usize) {
    for number in 1..=steps {
        report.figure(&format!("step {number}"), plan.draw().0.describe(plan.shape));
    }
}

impl Operator {
    fn follow(&mut self, plan: &mut Plan, steps: usize, keep_going: bool) -> anyhow::Result<()> {
        self.launch()?;
        while self.step < steps && (keep_going || self.report.passed()) {
            let (step, seed) = plan.draw();
            self.step += 1;
            self.random = Random::new(seed);
            self.log(&format!(
                "step {} at epoch {}: {}",
                self.step,
                self.settled,
                step.describe(self.shape)
            ));

            let began = Instant::now();
            self.perform(&step)?;
            self.check()?;
            self.log(&format!("  took {} s", began.elapsed().as_secs()));
        }

        // A node that is late with pruning has neither passed nor failed yet.
        while (keep_going || self.report.passed())
            && !self.violated.contains(&Invariant::Prunes)
            && self.running().iter().any(|node| self.sites[*node].overdue.is_some())
        {
            self.settle()?;
            self.check_pruning();
        }
        Ok(())
    }

    fn fail(&mut self, error: &anyhow::Error) {
        self.log(&format!("  VIOLATED {error:#}"));
        self.report.failure(format!("step {}: {error:#}", self.step));
    }

    /// Records a failed check.
    fn judge(&mut self, invariant: Invariant, outcome: anyhow::Result<()>) {
        if let Err(error) = outcome {
            self.violated.insert(invariant);
            self.fail(&error.context(invariant.violation()));
        }
    }

    fn name(&self, node: usize) -> String {
        self.cluster.nodes[node].record.name.clone()
    }

    fn is_archive(&self, node: usize) -> bool {
        self.shape.archive == Some(node)
    }

    fn running(&self) -> Vec<usize> {
        (0..self.shape.nodes()).filter(|node| self.cluster.pid(*node).is_some()).collect()
    }

    fn any_running(&mut self) -> usize {
        let running = self.running();
        running[self.random.index(running.len())]
    }

    /// The newest epoch that any node has shown.
    fn newest(&self) -> u64 {
        self.cuts.last_key_value().map_or(0, |(epoch, _)| *epoch).max(self.settled)
    }
}

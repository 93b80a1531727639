//! Fault tests on the real binary: subnets of `ganglion` processes are killed, partitioned and
//! flooded.
//!
//! Each command starts its own subnet on this machine, injects faults for a number of rounds and
//! reports the result. The exit code is 0 if all checks passed, 1 if one failed, and 2 if the test
//! could not run. See `docs/TESTING.md`.

mod clocks;
mod cluster;
mod corruption;
mod disk;
mod endurance;
mod floods;
mod footprint;
mod generate;
mod history;
mod internet;
mod kills;
mod latency;
mod namespaces;
mod nat;
mod operator;
mod partitions;
mod percentiles;
mod power_loss;
mod preload;
mod process;
mod random;
mod reopen;
mod report;
mod restarts;
mod routers;
mod routing;
mod served;
mod specimen;
mod stdio_worker;

use std::io::Write as _;
use std::num::NonZero;
use std::path::PathBuf;
use std::process::{Command, ExitCode, Stdio};
use std::sync::Mutex;
use std::thread;
use std::time::Instant;

use anyhow::{Context as _, bail};
use clap::{Args, Parser, Subcommand};

use crate::cluster::note;
use crate::floods::attack::Attack;
use crate::report::Report;

/// Inject faults into real nodes and report the results.
#[derive(Debug, Parser)]
#[command(name = "ganglion-soak", version, max_term_width = 100)]
struct Cli {
    #[command(subcommand)]
    action: Action,
    #[command(flatten)]
    options: Options,
}

#[derive(Debug, Subcommand)]
enum Action {
    #[command(flatten)]
    Trial(Trial),
    /// Write the data directory of a node with a long history, for benchmarks
    Generate(generate::Arguments),
}

/// Options common to all trials.
#[derive(Clone, Debug, Args)]
struct Options {
    /// Run the long set: five minutes or more for each trial [default: the quick set of CI]
    #[arg(long, global = true)]
    long: bool,
    /// Run `endurance` for 80 epochs instead of 600, too few for pruning or a measure of growth
    #[arg(long, global = true, conflicts_with = "long")]
    short: bool,
    /// Number of fault rounds, overriding the set's default
    #[arg(long, global = true, value_name = "N")]
    count: Option<usize>,
    /// Number of trials that `all` runs in parallel; timings are meaningful only with 1
    #[arg(long, global = true, value_name = "N", default_value = "1")]
    jobs: NonZero<usize>,
    /// Seed for the choice of nodes, times and locations of faults
    #[arg(long, global = true, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Print one JSON object instead of a table
    #[arg(long, global = true)]
    json: bool,
    /// Also write the report as Markdown: to a file, or to a directory under the trial's name
    #[arg(long, global = true, value_name = "PATH")]
    out: Option<PathBuf>,
    /// The binary to test [default: the `ganglion` next to this program]
    #[arg(long, global = true, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// In `kills`, `disk`, `corruption` and `power-loss`, run only the parts that start no node
    #[arg(long, global = true)]
    offline: bool,
    /// The `ganglion-soak` of release 3beb3b8f, which generates a larger directory to migrate
    #[arg(long, global = true, value_name = "FILE")]
    release_soak: Option<PathBuf>,
    /// In `routing`, the `ganglion` of the newest release, which every second node then runs
    #[arg(long, global = true, value_name = "FILE")]
    release: Option<PathBuf>,
    /// Keep the nodes' directories here [default: a temporary one, removed on success]
    #[arg(long, global = true, value_name = "DIR")]
    dir: Option<PathBuf>,
}

impl Options {
    /// Returns `--count`, or else the number of rounds of the selected set.
    fn rounds(&self, quick: usize, long: usize) -> usize {
        self.count.unwrap_or(if self.long { long } else { quick })
    }
}

/// A fault trial or measurement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Subcommand)]
enum Trial {
    /// No faults: measure the time from an epoch's deadline to its certificate on four nodes
    Latency,
    /// Nodes are killed (SIGKILL) at random instants, as are migrations and database rewrites
    Kills,
    /// The network is partitioned: 2-2, 3-1, one way, flapping
    Partitions,
    /// Nodes behind NAT connect through relays, and by hole punching where the router allows it
    Nat,
    /// Fifteen nodes join from clouds, containers, homes and IPv6, over slow and lossy links
    Internet,
    /// Forty nodes, among which two validators reach the others only through miners
    Routing,
    /// Clocks jump and drift, on one node and on all
    Clocks,
    /// A validator's disk is full, read-only or fails; a migration has too little space
    Disk,
    /// One file of a data directory is damaged: bits, pages, lengths, names, older copies
    Corruption,
    /// Power is lost at any write recorded from a node, and unsynced data may be lost
    PowerLoss,
    /// Unregistered peers flood one validator: junk, useless items, sybils, slow readers
    Floods,
    /// Every validator is stopped (SIGTERM) and started again, one after the other, as in an upgrade
    Restarts,
    /// No faults: measure a validator's memory and CPU use with few and with many peers
    Footprint,
    /// Twenty minutes of absences, newcomers and an upgrade, without manual repair
    Endurance,
    /// A random operator has accidents on an old subnet, and follows the manual to recover
    Operator(operator::Arguments),
    /// Run every trial except `internet`, `routing`, `footprint`, `endurance` and `operator`
    All,
}

impl Trial {
    const EACH: [Self; 10] = [
        Self::Latency,
        Self::Restarts,
        Self::Kills,
        Self::Partitions,
        Self::Nat,
        Self::Clocks,
        Self::Disk,
        Self::Corruption,
        Self::PowerLoss,
        Self::Floods,
    ];

    const fn name(self) -> &'static str {
        match self {
            Self::Latency => "latency",
            Self::Kills => "kills",
            Self::Partitions => "partitions",
            Self::Nat => "nat",
            Self::Internet => "internet",
            Self::Routing => "routing",
            Self::Clocks => "clocks",
            Self::Disk => "disk",
            Self::Corruption => "corruption",
            Self::PowerLoss => "power-loss",
            Self::Floods => "floods",
            Self::Restarts => "restarts",
            Self::Footprint => "footprint",
            Self::Endurance => "endurance",
            Self::Operator(_) => "operator",
            Self::All => "all",
        }
    }

    fn run(self, options: &Options) -> anyhow::Result<Report> {
        match self {
            Self::Latency => latency::run(options),
            Self::Kills => kills::run(options),
            Self::Partitions => partitions::run(options),
            Self::Nat => nat::run(options),
            Self::Internet => internet::run(options),
            Self::Routing => routing::run(options),
            Self::Clocks => clocks::run(options),
            Self::Disk => disk::run(options),
            Self::Corruption => corruption::run(options),
            Self::PowerLoss => power_loss::run(options),
            Self::Floods => floods::run(options),
            Self::Restarts => restarts::run(options),
            Self::Footprint => footprint::run(options),
            Self::Endurance => endurance::run(options),
            Self::Operator(arguments) => operator::run(options, arguments),
            Self::All => bail!("`all` must be expanded into single trials"),
        }
    }
}

/// Runs the command line. The exit code is 0 if all checks passed, 1 if one failed, and 2 if the
/// trial could not run.
pub fn run() -> ExitCode {
    if let [_, name, argument] = std::env::args().collect::<Vec<_>>().as_slice()
        && let Some(outcome) = run_child(name, argument)
    {
        return exit_code(name, outcome.map(|()| true));
    }
    let cli = Cli::parse();
    let (name, passed) = match cli.action {
        Action::Generate(options) => ("generate", generate::run(&options).map(|()| true)),
        Action::Trial(Trial::All) => (Trial::All.name(), run_all(cli.options.jobs)),
        Action::Trial(trial) => {
            (trial.name(), run_and_report(trial, &cli.options).map(|report| report.passed()))
        }
    };
    exit_code(name, passed)
}

/// Runs an internal command that a trial started as a child process. Returns `None` for any other
/// name.
fn run_child(name: &str, argument: &str) -> Option<anyhow::Result<()>> {
    match name {
        "attack" => Some(serde_json::from_str(argument).map_err(Into::into).and_then(Attack::run)),
        endurance::worker::COMMAND => Some(endurance::worker::serve(argument)),
        internet::worker::COMMAND => Some(internet::worker::serve()),
        power_loss::rewrite::COMMAND => Some(power_loss::rewrite::write(argument.as_ref())),
        _ => None,
    }
}

fn exit_code(name: &str, passed: anyhow::Result<bool>) -> ExitCode {
    match passed {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("{name}: {error:#}");
            ExitCode::from(2)
        }
    }
}

/// Runs each trial in its own process, since some enter namespaces. Returns whether all passed.
fn run_all(jobs: NonZero<usize>) -> anyhow::Result<bool> {
    let began = Instant::now();
    let waiting = Mutex::new(Trial::EACH.into_iter());
    let worker = || {
        let mut done = Vec::new();
        // The braces release the lock before the trial starts.
        while let Some(trial) = { waiting.lock().ok().and_then(|mut trials| trials.next()) } {
            done.push((trial, run_in_child(trial)));
        }
        done
    };
    let done: Vec<_> = thread::scope(|scope| {
        let workers: Vec<_> = (0..jobs.get()).map(|_| scope.spawn(worker)).collect();
        workers.into_iter().flat_map(|worker| worker.join().unwrap_or_default()).collect()
    });
    for (trial, ended) in &done {
        if let Ok((_, seconds)) = ended {
            note(&format!("{seconds:4} s  {}", trial.name()));
        }
    }
    note(&format!("{:4} s  all", began.elapsed().as_secs()));
    if done.len() < Trial::EACH.len() {
        bail!("a trial's thread panicked");
    }
    done.into_iter().try_fold(true, |passed, (_, ended)| Ok(ended?.0 && passed))
}

/// Runs one trial in a child process. Returns whether it passed, and its duration in seconds.
fn run_in_child(trial: Trial) -> anyhow::Result<(bool, u64)> {
    let began = Instant::now();
    let substitute = |argument: String| {
        if argument == Trial::All.name() { trial.name().to_owned() } else { argument }
    };
    let arguments = std::env::args().skip(1).map(substitute);
    let output =
        Command::new(std::env::current_exe()?).args(arguments).stderr(Stdio::inherit()).output()?;
    std::io::stdout().write_all(&output.stdout)?;
    match output.status.code() {
        Some(code @ (0 | 1)) => Ok((code == 0, began.elapsed().as_secs())),
        _ => bail!("{} could not run", trial.name()),
    }
}

#[expect(clippy::print_stdout, reason = "the report is the command's output")]
fn run_and_report(trial: Trial, options: &Options) -> anyhow::Result<Report> {
    let before = report::load();
    let began = Instant::now();
    let mut report = trial.run(options)?;
    report.machine(&before, began.elapsed());
    if options.json {
        println!("{}", serde_json::to_string(&report)?);
    } else {
        println!("{report}");
    }
    if let Some(out) = &options.out {
        let path =
            if out.is_dir() { out.join(format!("{}.md", trial.name())) } else { out.clone() };
        std::fs::write(&path, report.markdown())
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(report)
}

//! `ganglion testnet`: starts, inspects and controls a local subnet.

mod export;
mod keys;
mod logs;
mod reports;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_config::paths;
use ganglion_config::settings::HostArgs;
use ganglion_testnet::control::{self, ControlError, Order};
use ganglion_testnet::layout::{Layout, Lock};
use ganglion_testnet::load::{Load, Plan};
use ganglion_testnet::observe::{Life, Observation};
use ganglion_testnet::screen::{self, Show};
use ganglion_testnet::setup::State;
use ganglion_testnet::spec::{self, Flags, Role, Spec};
use ganglion_testnet::table;
use ganglion_testnet::up::Options;
use serde::Serialize;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use crate::cli::{Global, output, signals};

/// How long `testnet down` waits for shutdown. Nodes that do not stop are killed after 5 s.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(60);
/// Time for a clean stop and the report after a signal.
const STOP_GRACE: Duration = Duration::from_secs(30);
/// Polling interval for log files and the testnet's lock.
const POLL: Duration = Duration::from_millis(250);

/// Run and inspect a complete subnet on this machine.
#[derive(Debug, Subcommand)]
pub(crate) enum TestnetCommand {
    /// Start a subnet of real nodes and show its progress until Ctrl-C
    #[command(after_help = "\
Without FILE: 1 bootnode, 4 validators with 28, 26, 24 and 22 % of the stake, 5 miners that
recognise digits with models of different strength, and 1 observer. Each is a separate process on
loopback. Every epoch the validators send the miners images, score their answers and certify the
rewards.

With FILE: your own task and workers; `ganglion create` writes such a file. Each distinct worker is
started once before the nodes, to find errors and to time genesis. For a built-in task, this also
measures accuracy on held-out tasks. After editing a worker, run `ganglion testnet restart`.

An [[event]] in FILE stops, pauses, isolates or slows nodes, adds one, or revises or upgrades the
subnet; see docs/SCENARIOS.md. With --epochs, an event that could not happen fails the run.

A [[node]] with a neuron runs an unmodified Bittensor script; `ganglion create --bittensor` writes
such a file. Epochs before its first weights do not count towards --epochs.

With --epochs N it stops after N certified epochs. The exit code is 0 only if no epoch was missed,
all nodes have the same cuts (blocks) and results, each epoch paid its budget, the supply is
conserved, miners' rewards match the quality of their answers, and every [[assert]] in FILE passes.

Examples:
  ganglion testnet up                          the default testnet
  ganglion testnet up --learner                plus a miner that learns from its rewards
  ganglion testnet up demo/testnet.toml        the project that `ganglion create demo` writes
  ganglion testnet up examples/testnet.toml    your own nodes and models
  ganglion testnet up examples/load.toml       50 random operations in each of 100 epochs
  ganglion testnet up --epochs 8 --html r.html a page with charts of scores and pay
  ganglion testnet up --epochs 8 --json        for scripts: the full report as one JSON object")]
    Up(UpArgs),
    /// Show the status of a running testnet
    Status(DirArgs),
    /// Stop a node
    Stop(StopArgs),
    /// Start a stopped node again
    Start(NameArgs),
    /// Restart nodes, so that they load edited workers
    #[command(after_help = "\
A testnet does not watch files. This stops and starts one node after the other, and each runs its
worker's command again. `ganglion testnet status` then shows whether the workers have loaded.

It does not reload the testnet file (nodes, commands, params, rules), the published package,
submissions or services. For those, stop the testnet and run `ganglion testnet up` again.

Examples:
  ganglion testnet restart
  ganglion testnet restart miner-1 miner-2")]
    Restart(RestartArgs),
    /// Add a miner with a model of your own, registered while the subnet runs
    #[command(after_help = "\
The program speaks JSON-RPC lines on standard input and output (docs/spec/worker.md).

In a testnet with Bittensor neurons, COMMAND is written like `neuron` in the testnet file. If a
miner there runs the same script, the new one also gets its processes, environment and wallet names.

Examples:
  ganglion testnet add-miner --command 'python3 examples/python/miner.py'
  ganglion testnet add-miner --command ./my-model --name mine
  ganglion testnet add-miner --command '-m neurons.miner --fast'")]
    AddMiner(AddArgs),
    /// Keep a running testnet busy with random operations (transactions), signed with its own keys
    #[command(after_help = "\
Sends thirteen kinds of operation, including some that must fail, and counts the outcomes at
the end. The subnet checks its invariants in every epoch. A [load] table in a testnet file does the
same from the first epoch on and gives a verdict; see examples/load.toml.

Examples:
  ganglion testnet load                          50 operations in each of the next 10 epochs
  ganglion testnet load --operations 50 --epochs 100 --seed 7 --json")]
    Load(LoadArgs),
    /// Show the log of a node or its neuron, or of all
    Logs(logs::LogsArgs),
    /// Stop a running testnet from another terminal
    Down(DownArgs),
    /// Write a testnet as manifests for Docker Compose or Kubernetes
    Export(export::ExportArgs),
    /// Generate a manifest, keys and addresses for a testnet that other tools start
    #[command(after_help = "\
For containers, Kubernetes and systemd: see deploy/ and docs/DEPLOYING.md. DIR receives the
manifest, a hotkey and a coldkey for every node, and the address of the bootnode, whose host name is
its node name. The keys have no password; do not use them outside this testnet.

Examples:
  ganglion testnet keys --out net
  ganglion testnet keys --out net --miners 3 --genesis-in 5m --uid 65532")]
    Keys(keys::KeysArgs),
}

#[derive(Debug, Args)]
pub(crate) struct DirArgs {
    /// Directory of the testnet
    #[arg(long, value_name = "DIR", default_value = "testnet")]
    dir: PathBuf,
}

impl DirArgs {
    fn layout(&self) -> Result<Layout, Failure> {
        Ok(Layout::new(&self.dir)?)
    }
}

#[derive(Debug, Args)]
pub(crate) struct UpArgs {
    /// TOML file with nodes, models and rules; examples/testnet.toml explains it
    file: Option<PathBuf>,
    /// Number of validators [default: 4]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=spec::VALIDATORS_MAX))]
    validators: Option<u64>,
    /// Number of miners; the five built-in models are assigned in rotation [default: 5]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(0..=spec::MINERS_MAX))]
    miners: Option<u64>,
    /// Time from one epoch to the next, 2s to 24h; replaces the file's times [default: 10s]
    #[arg(long, value_name = "DURATION", value_parser = units::parse_ms)]
    epoch_length: Option<u64>,
    /// Stop after N certified epochs, with a verdict [default: as many as the file's load needs, else
    /// none]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=100_000))]
    epochs: Option<u64>,
    /// Add a miner that starts weak and learns from its rewards
    #[arg(long)]
    learner: bool,
    /// Time from the start of the nodes to the first epoch [default: as long as the workers need, 15s or
    /// more]
    #[arg(long, value_name = "DURATION", value_parser = units::parse_ms)]
    genesis_in: Option<u64>,
    #[command(flatten)]
    reports: reports::ReportArgs,
    #[command(flatten)]
    dir: DirArgs,
    #[command(flatten)]
    host: HostArgs,
}

#[derive(Debug, Args)]
pub(crate) struct NameArgs {
    /// Name of the node, as shown by `ganglion testnet status`
    name: String,
    #[command(flatten)]
    dir: DirArgs,
}

#[derive(Debug, Args)]
pub(crate) struct StopArgs {
    /// Kill it at once, as a crash would
    #[arg(long)]
    kill: bool,
    #[command(flatten)]
    node: NameArgs,
}

#[derive(Debug, Args)]
pub(crate) struct RestartArgs {
    /// Names of running nodes [default: all running validators and miners]
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// Kill them at once, as a crash would
    #[arg(long)]
    kill: bool,
    #[command(flatten)]
    dir: DirArgs,
}

#[derive(Debug, Args)]
pub(crate) struct AddArgs {
    /// The program and its arguments, quoted as for a shell
    #[arg(long, value_name = "COMMAND", allow_hyphen_values = true)]
    command: String,
    /// Name of the miner [default: added-1, added-2, ...]
    #[arg(long)]
    name: Option<String>,
    /// Track of the miner [default: the first]
    #[arg(long, value_name = "NAME")]
    track: Option<String>,
    #[command(flatten)]
    dir: DirArgs,
}

#[derive(Debug, Args)]
pub(crate) struct LoadArgs {
    /// Operations in each epoch
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    operations: u32,
    /// Number of epochs
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    epochs: u64,
    /// Seed for the random operations
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    seed: u64,
    #[command(flatten)]
    dir: DirArgs,
}

#[derive(Debug, Args)]
pub(crate) struct DownArgs {
    /// Remove its keys, logs and data too
    #[arg(long)]
    purge: bool,
    #[command(flatten)]
    dir: DirArgs,
}

pub(crate) fn run(global: &Global, command: TestnetCommand) -> Result<(), Failure> {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    let runtime = runtime.map_err(anyhow::Error::new)?;
    let done = runtime.block_on(async {
        match command {
            TestnetCommand::Up(args) => Box::pin(start(global, args)).await,
            TestnetCommand::Status(args) => status(global, &args).await,
            TestnetCommand::Stop(args) => stop(global, args).await,
            TestnetCommand::Start(args) => start_node(global, args).await,
            TestnetCommand::Restart(args) => restart(global, args).await,
            TestnetCommand::AddMiner(args) => add_miner(global, args).await,
            TestnetCommand::Load(args) => load(global, &args),
            TestnetCommand::Logs(args) => logs::run(global, &args).await,
            TestnetCommand::Down(args) => down(global, &args).await,
            TestnetCommand::Export(args) => export::run(global, args).await,
            TestnetCommand::Keys(args) => keys::run(global, args),
        }
    });
    // Do not wait for requests to a hung node.
    runtime.shutdown_timeout(Duration::from_millis(100));
    done
}

/// Returns the file's testnet, with cross-marking fitted to its project.
async fn fitted(global: &Global, host: &HostArgs, spec: Spec) -> Result<Spec, Failure> {
    if !spec.fits_marking() {
        return Ok(spec);
    }
    let tested = super::steps::project::tested::Tested::probed(global, host, spec).await?;
    tested.note_marking();
    Ok(tested.spec)
}

/// Runs the testnet. Returns a report if it has a fixed number of epochs.
async fn up(
    global: &Global,
    args: &UpArgs,
) -> Result<Option<ganglion_testnet::report::Report>, Failure> {
    let flags = Flags {
        validators: args.validators,
        miners: args.miners,
        epoch_ms: args.epoch_length,
        learner: args.learner,
    };
    let mut spec = Spec::load(args.file.as_deref(), &flags)?;
    ganglion_testnet::set_host(&mut spec, &args.host, global.home().path())?;
    let epochs = spec.length(args.epochs);
    if args.reports.is_wanted() && epochs.is_none() {
        let message = "--junit and --html need --epochs: they are written when the testnet ends";
        return Err(Failure::input(Code::USAGE, message).with_hint("Add --epochs N."));
    }
    if global.json && epochs.is_none() {
        let message = "--json needs --epochs: it prints one object when the testnet ends";
        return Err(Failure::input(Code::TESTNET_JSON, message));
    }
    epochs.map_or(Ok(()), |epochs| spec.fits(epochs))?;
    let options = Options {
        layout: args.dir.layout()?,
        spec: fitted(global, &args.host, spec).await?,
        genesis_in: args.genesis_in.map(Duration::from_millis),
        epochs,
        show: Show::choose(global.json),
    };
    let stop = signals::intercept(STOP_GRACE);
    let stop = async { stop.requested().await.description() };
    Ok(Box::pin(ganglion_testnet::up::run(options, stop)).await?)
}

async fn start(global: &Global, args: UpArgs) -> Result<(), Failure> {
    let files = args.reports.open(args.file.as_deref())?;
    let run = up(global, &args).await;
    let Some(run) = run.transpose() else { return Ok(()) };
    let written = reports::write(files, args.file.as_deref(), &run);

    let report = run?;
    if global.json {
        output::print_json(&report)?;
    } else {
        output::print(&format!("\n{}", report.text()))?;
    }
    written?;
    match &report.failures[..] {
        [] => Ok(()),
        [only] => Err(Failure::check(Code::TESTNET_FAILED, only.as_str())),
        [first, rest @ ..] => {
            let message = format!("{first}; and {} more", rest.len());
            Err(Failure::check(Code::TESTNET_FAILED, message))
        }
    }
}

/// Sends a control command to the running testnet, and prints its notes to standard error.
async fn send_control(dir: &DirArgs, order: &Order) -> Result<Value, Failure> {
    Ok(control::give(&dir.layout()?, order, output::note).await?)
}

#[derive(Serialize)]
struct StatusReport {
    testnet: Value,
    endpoints: BTreeMap<String, String>,
}

async fn status(global: &Global, args: &DirArgs) -> Result<(), Failure> {
    let value = send_control(args, &Order::Status).await?;
    let observation: Observation =
        serde::Deserialize::deserialize(&value).map_err(anyhow::Error::new)?;
    let endpoints = args.layout()?.endpoints(&observation);
    if global.json {
        let report = StatusReport { testnet: value, endpoints };
        return output::print_json(&output::tagged("ganglion/testnet-status/1", report));
    }
    let mut text = table::render(&observation, units::now_ms(), screen::width());
    let first = observation.nodes.iter().find(|node| node.status.is_some());
    if let Some(node) = first {
        text.push_str(&ganglion_testnet::tracks_table(&observation, &node.record.api()));
        text.push_str(&format!("\nAPI of {}: {}\n", node.record.name, node.record.api()));
    }
    for (name, url) in endpoints {
        text.push_str(&format!("Subtensor endpoint of {name}: {url}\n"));
    }
    output::print(&text)
}

async fn stop(global: &Global, args: StopArgs) -> Result<(), Failure> {
    let order = Order::Stop { name: args.node.name.clone(), kill: args.kill };
    let value = send_control(&args.node.dir, &order).await?;
    if global.json {
        return output::print_json(&value);
    }
    let how = match (args.kill, value["in_order"].as_bool()) {
        (true, _) => "was killed",
        (false, Some(true)) => "is stopped",
        (false, _) => "did not stop within 5 s and was killed",
    };
    output::print(&format!("{} {how}\n", args.node.name))
}

async fn start_node(global: &Global, args: NameArgs) -> Result<(), Failure> {
    let value = send_control(&args.dir, &Order::Start { name: args.name.clone() }).await?;
    if global.json {
        return output::print_json(&value);
    }
    output::print(&format!("{} runs as process {}\n", args.name, value["pid"]))
}

#[derive(Serialize)]
struct Restarted {
    nodes: Vec<Value>,
}

async fn restart(global: &Global, args: RestartArgs) -> Result<(), Failure> {
    let names = if args.names.is_empty() { working_nodes(&args.dir).await? } else { args.names };

    let mut nodes = Vec::new();
    for name in names {
        let stop = Order::Stop { name: name.clone(), kill: args.kill };
        if send_control(&args.dir, &stop).await?["in_order"] == false && !args.kill {
            output::note(&format!("{name} did not stop within 5 s and was killed"));
        }
        let node = send_control(&args.dir, &Order::Start { name: name.clone() }).await?;
        if !global.json {
            output::print(&format!("{name} runs as process {}\n", node["pid"]))?;
        }
        nodes.push(node);
    }

    if global.json {
        let report = Restarted { nodes };
        return output::print_json(&output::tagged("ganglion/testnet-restart/1", report));
    }
    Ok(())
}

/// Returns the names of the running validators and miners. Fails if there are none.
async fn working_nodes(dir: &DirArgs) -> Result<Vec<String>, Failure> {
    let status = send_control(dir, &Order::Status).await?;
    let seen: Observation = serde_json::from_value(status).map_err(anyhow::Error::new)?;
    let working = seen.nodes.into_iter().filter(|node| {
        node.life == Life::Running && matches!(node.record.role, Role::Validator | Role::Miner)
    });

    let names: Vec<String> = working.map(|node| node.record.name).collect();
    if names.is_empty() {
        return Err(Failure::check(Code::TESTNET_REFUSED, "no validator or miner is running")
            .with_hint("Start one with `ganglion testnet start NAME`."));
    }
    Ok(names)
}

async fn add_miner(global: &Global, args: AddArgs) -> Result<(), Failure> {
    let invalid = |why: &str| {
        let message = format!("invalid miner command {:?}: it {why}", args.command);
        Failure::input(Code::COMMAND_FORM, message)
    };
    let words =
        ganglion_base::words::split(&args.command).map_err(|it| invalid(&it.to_string()))?;
    if words.is_empty() {
        return Err(invalid("is empty"));
    }
    let command = if args.dir.layout()?.runs_neurons() {
        words
    } else {
        // The testnet may run in another directory.
        let words = paths::command::expand_home(&words)?;
        paths::command::portable(&words, std::path::Path::new("."))?
    };
    let order = Order::AddMiner { command, name: args.name, track: args.track };
    let value = control::give(&args.dir.layout()?, &order, output::note).await?;
    if global.json {
        return output::print_json(&value);
    }
    let text = |key: &str| value[key].as_str().unwrap_or_default().to_owned();
    output::print(&format!(
        "{} is live with uid {}, hotkey {}\n",
        text("name"),
        value["uid"],
        text("hotkey")
    ))
}

/// Reads a testnet's state file. Fails if the directory contains no testnet.
fn read_state(layout: &Layout) -> Result<State, Failure> {
    State::read(layout)?.ok_or_else(|| {
        let message = format!("there is no testnet in {}", layout.dir().display());
        Failure::input(Code::TESTNET_MISSING, message)
    })
}

fn load(global: &Global, args: &LoadArgs) -> Result<(), Failure> {
    let layout = args.dir.layout()?;
    let plan = Plan { operations: args.operations, epochs: args.epochs, seed: args.seed };
    let report = Load::new(&layout, &read_state(&layout)?, plan)?.run(plan, output::note)?;
    if global.json {
        return output::print_json(&report);
    }
    output::print(&report.text())
}

#[derive(Serialize)]
struct Stopped {
    stopped: bool,
    purged: bool,
}

async fn down(global: &Global, args: &DownArgs) -> Result<(), Failure> {
    let layout = args.dir.layout()?;
    let ran = match control::give(&layout, &Order::Down, output::note).await {
        Ok(_) => true,
        Err(ControlError::NotRunning { .. }) if args.purge => false,
        Err(error) => return Err(error.into()),
    };
    if ran || layout.lock().exists() {
        wait_for_lock(&layout).await?;
    }
    if args.purge {
        if layout.is_foreign()? {
            let message = format!(
                "cannot purge {}: it is not empty and is not a testnet directory",
                layout.dir().display()
            );
            return Err(Failure::input(Code::TESTNET_FOREIGN, message)
                .with_hint("Name the testnet's directory with --dir."));
        }
        layout.describe_kept(&layout.purge()?).inspect(|kept| output::note(kept));
    }
    if global.json {
        return output::print_json(&Stopped { stopped: ran, purged: args.purge });
    }
    let state = if ran { "the testnet is stopped" } else { "no testnet was running" };
    let what = if layout.dir().exists() { "files were" } else { "directory was" };
    output::print(&match (ran, args.purge) {
        (true, true) => format!("{state} and its {what} removed\n"),
        (false, true) => format!("{state}; its {what} removed\n"),
        (_, false) => format!("{state}\n"),
    })
}

/// Waits until the process that ran the testnet is gone.
async fn wait_for_lock(layout: &Layout) -> Result<(), Failure> {
    let deadline = Instant::now() + SHUTDOWN_TIMEOUT;
    while Lock::take(layout)?.is_none() {
        if Instant::now() >= deadline {
            let message = "the testnet is still running after the request to stop";
            return Err(Failure::check(Code::TESTNET_LINGERS, message));
        }
        sleep(POLL).await;
    }
    Ok(())
}

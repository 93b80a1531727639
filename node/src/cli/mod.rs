//! The command line: parses the arguments, runs the command and prints its failure.
//!
//! A command is in the module of its name. Small ones share the folder of their job: `apps`, `help`,
//! `inspect`, `operate` or `wallet`. Only this module parses, asks and prints.

mod apps;
mod common;
mod create;
mod dev;
mod founder;
mod help;
mod inspect;
mod join;
mod keys;
mod launch;
mod model;
mod operate;
pub mod output;
mod package;
mod paths;
mod prize;
mod propose;
mod review;
mod service;
mod signals;
pub(crate) mod steps;
mod submission;
mod submit;
pub(crate) mod subnet;
mod testnet;
mod variables;
mod wallet;
mod worker;

use std::io::{self, IsTerminal as _};
use std::path::PathBuf;

use clap::error::{ContextKind, ErrorKind};
use clap::{ArgAction, Args, CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::{Exit, Failure};
use ganglion_base::hint_for_exhaustion;
use ganglion_config::home::Home;

use self::steps::signing::staking;

/// A node for decentralized AI subnets: no coordinator, certified rewards.
#[derive(Debug, Parser)]
#[command(name = "ganglion", version, max_term_width = 100)]
#[command(after_help = "\
First steps:
  ganglion create demo && cd demo     Create your own subnet, with Python workers
  ganglion dev                        See what each miner would earn, after every edit
  ganglion testnet up testnet.toml    Run it on real nodes, on this machine

Add -h to a command for its common options, or --help for all options and details.

Exit codes: 0 success, 1 a check failed, 2 invalid usage or input, 3 a port, lock or permission
problem, 4 the node cannot reproduce a certified epoch.")]
struct Cli {
    #[command(flatten, next_help_heading = "Global options")]
    global: Global,
    #[command(subcommand)]
    command: Option<Command>,
}

/// Options that every command accepts.
#[derive(Debug, Args)]
pub struct Global {
    /// Directory of keys and nodes [default: ~/.ganglion]
    #[arg(long, global = true, env = "GANGLION_HOME", value_name = "DIR", hide_env_values = true)]
    home: Option<PathBuf>,
    /// Print JSON for scripts
    #[arg(long, global = true)]
    pub json: bool,
    /// Log more detail; repeat for trace logs
    #[arg(short, long, global = true, action = ArgAction::Count)]
    pub verbose: u8,
    /// Log errors only
    #[arg(short, long, global = true, conflicts_with = "verbose")]
    pub quiet: bool,
}

impl Global {
    /// Returns the base directory.
    #[must_use]
    pub fn home(&self) -> Home {
        Home::new(self.home.clone())
    }
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create a subnet project, with the newest rules and recommended values
    #[command(alias = "new")]
    Create(create::CreateArgs),
    /// Run a project locally, without a network, and again after each edit
    Dev(dev::DevArgs),
    /// Become one of a new subnet's founding validators
    Founder(Box<founder::FounderArgs>),
    /// Launch a tested project as a public subnet
    Launch(Box<launch::LaunchArgs>),
    /// Try an upgrade of the subnet's code and params, and propose it
    Propose(Box<propose::ProposeArgs>),
    /// Read and vote on upgrades and new validators, or undo an upgrade
    Review(Box<review::ReviewArgs>),
    /// Create, import and list hotkeys and coldkeys
    #[command(subcommand)]
    Keys(keys::KeysCommand),
    /// Create and check manifests; show and revise a subnet's parameters
    #[command(subcommand)]
    Subnet(subnet::SubnetCommand),
    /// Join a subnet by its invitation, and mine, validate or observe
    Join(Box<join::JoinCommand>),
    /// Read the subnet's code, and allow a node to run it
    #[command(subcommand)]
    Package(package::PackageCommand),
    /// Download the subnet's language model
    #[command(subcommand)]
    Model(model::ModelCommand),
    /// Create a node's data directory
    Init(operate::init::InitArgs),
    /// Run a node
    Run(Box<operate::run::RunCommand>),
    /// Run a node as a systemd service
    #[command(subcommand)]
    Service(service::ServiceCommand),
    /// Run and control a complete subnet on this machine
    #[command(subcommand)]
    Testnet(testnet::TestnetCommand),
    /// Register a hotkey, paying with proof of work or from a balance
    Register(Box<wallet::register::RegisterCommand>),
    /// Enter a model or a program into a competition
    Submit(Box<submit::SubmitCommand>),
    /// Show a submission's status, or download it
    #[command(subcommand)]
    Submission(submission::SubmissionCommand),
    /// Publish, delete and list participants' records
    #[command(subcommand)]
    Record(wallet::record::RecordCommand),
    Payee(wallet::payee::PayeeArgs),
    /// Create, referee and check prizes in ERC-20 tokens
    #[command(subcommand)]
    Prize(prize::PrizeCommand),
    /// Move a miner to another track
    SetTrack(wallet::set_track::SetTrackArgs),
    /// Give a validator the weight vector that it publishes
    SetWeights(operate::set_weights::SetWeightsArgs),
    /// Serve the subnet to Bittensor's clients, as a chain would
    Subtensor(operate::subtensor::SubtensorArgs),
    /// Deregister a hotkey and release its uid
    Deregister(wallet::membership::DeregisterArgs),
    /// Change a hotkey's role, or renew a validator's task-seed chain
    Serve(wallet::membership::ServeArgs),
    /// Replace the hotkey of a uid
    Rotate(wallet::rotate::RotateArgs),
    /// Let a node's key act for the hotkey of a Bittensor wallet
    Link(Box<wallet::link::LinkArgs>),
    /// Show a coldkey's balance, stake and pending amounts
    Wallet(wallet::show::WalletArgs),
    /// Stake a coldkey's balance on one of its validators
    Stake(staking::StakeArgs),
    /// Return stake to its coldkey's balance
    Unstake(wallet::funds::UnstakeArgs),
    /// Transfer balance to another coldkey
    Transfer(wallet::funds::TransferArgs),
    /// Delegate stake to a validator
    Delegate(wallet::delegation::DelegateArgs),
    /// Withdraw delegated stake
    Undelegate(wallet::delegation::UndelegateArgs),
    /// Set a validator's commission on delegated stake
    Take(wallet::delegation::TakeArgs),
    /// Stake a validator's pay automatically
    Restake(wallet::seats::RestakeArgs),
    /// Approve the admission of a validator
    Admit(wallet::seats::AdmitArgs),
    /// Show whether a signed operation (a transaction) took effect
    Operation(wallet::operation::OperationArgs),
    /// Send tasks to the subnet's miners
    #[command(subcommand)]
    Task(apps::task::TaskCommand),
    Chat(apps::chat::ChatArgs),
    ApiKey(apps::api_key::ApiKeyArgs),
    /// Authorise, revoke and list the gateways that miners serve
    #[command(subcommand)]
    Gateway(apps::gateway::GatewayCommand),
    /// Verify a miner's receipt for a gateway's response
    #[command(subcommand)]
    Receipt(apps::receipt::ReceiptCommand),
    /// Show the state of a node and its subnet
    Status(inspect::status::StatusArgs),
    /// Show a node's recent scoring rounds, and why it lost score
    Rounds(inspect::rounds::RoundsArgs),
    /// Show all participants and their rewards in the last epoch
    Metagraph(inspect::metagraph::MetagraphArgs),
    /// Show each miner's score and pay, and a competition's leader and queue
    Leaderboard(inspect::leaderboard::LeaderboardArgs),
    /// List, explain, prove and replay certified epochs
    #[command(subcommand)]
    Epoch(inspect::epoch::EpochCommand),
    /// Inspect and manage the anchoring of epochs to other chains
    #[command(subcommand)]
    Anchor(operate::anchor::AnchorCommand),
    /// Show the participants registered on an external chain
    #[command(subcommand)]
    Registry(inspect::registry::RegistryCommand),
    /// Verify a proof without keys or a node of the subnet
    Verify(inspect::verify::VerifyArgs),
    /// List, export and import state snapshots
    #[command(subcommand)]
    Snapshot(operate::snapshot::SnapshotCommand),
    /// Inspect, verify, export and import a node's data
    #[command(subcommand)]
    Db(operate::db::DbCommand),
    Backup(operate::backup::BackupArgs),
    Restore(operate::restore::RestoreArgs),
    Recover(operate::recover::RecoverArgs),
    /// Diagnose node problems and suggest fixes
    Doctor(Box<operate::doctor::DoctorArgs>),
    /// Explain an error, an alert or a term, or print a page of the manual
    Explain(help::explain::ExplainArgs),
    /// List a node's peers
    Peers(inspect::peers::PeersArgs),
    /// Show the seats in the validator set, with heartbeats and admission
    Seats(inspect::seats::SeatsArgs),
    Earnings(inspect::earnings::EarningsArgs),
    /// Show the weights that counted in an epoch
    Weights(inspect::weights::WeightsArgs),
    /// Show a node's configuration
    #[command(subcommand)]
    Config(operate::config::ConfigCommand),
    /// Run and check test vectors of Yuma Consensus
    #[command(subcommand)]
    Yuma(inspect::yuma::YumaCommand),
    /// Test a model before it mines, or run a built-in worker
    Worker(worker::WorkerArgs),
    /// Print a generated reference page
    #[command(hide = true)]
    Reference(help::reference::ReferenceArgs),
    /// Print a shell completion script
    Completions(help::completions::CompletionsArgs),
}

/// Runs the command in the process arguments, prints any error, and returns the exit code.
#[must_use]
pub fn main() -> Exit {
    if let Err(cause) = ganglion_worker::launch_if_asked() {
        // Print a single line, because the node reports only the last line of a worker's output.
        output::note(&cause);
        return Exit::Environment;
    }
    let cli = match parse() {
        Ok(cli) => cli,
        Err(usage) => return report_usage_error(&usage),
    };
    let json = cli.global.json;
    install_exhaustion_hook(json);
    ganglion_worker::provide_sdk(cli.global.home().path());
    // Without the handlers, signals still end the process.
    let _ = signals::install();
    let outcome = run(cli);
    signals::exit_if_pending();
    outcome.map_or_else(|failure| report_failure(&failure, json), |()| Exit::Ok)
}

/// Returns the command tree, with the top-level help grouped by audience.
#[must_use]
pub fn program() -> clap::Command {
    paths::expand_arguments(help::flags::group(help::groups::apply(Cli::command())))
}

fn parse() -> Result<Cli, clap::Error> {
    let mut program = program();
    // Only the help changes, so it does no harm if this `-h` is an argument of a worker.
    if std::env::args_os().any(|word| word == "-h") {
        program = help::flags::shorten(program);
    }
    let mut matches = program.try_get_matches_from_mut(std::env::args_os())?;
    if let Some(words) = with_node_of_subnet(&matches) {
        matches = program.try_get_matches_from_mut(words)?;
    }
    Cli::from_arg_matches_mut(&mut matches).map_err(|error| error.format(&mut program))
}

/// Returns the command line with a node's name in place of `--node subnet-XXXXXXXX`, if that stands
/// for one. Commands that create a node take the name as it is.
fn with_node_of_subnet(matches: &clap::ArgMatches) -> Option<Vec<std::ffi::OsString>> {
    if matches!(matches.subcommand_name()?, "init" | "join" | "founder" | "launch" | "restore") {
        return None;
    }
    let last = std::iter::successors(Some(matches), |it| Some(it.subcommand()?.1)).last()?;
    let given: &String = last.try_get_one("node").ok()??;
    let name = common::node_choice::by_subnet(&Global::from_arg_matches(last).ok()?, given)?;

    let mut words: Vec<_> = std::env::args_os().collect();
    let joined = format!("--node={given}");
    if let Some(word) = words.iter_mut().find(|word| **word == *joined) {
        *word = format!("--node={name}").into();
    } else {
        let at = words.array_windows().position(|[a, b]| a == "--node" && *b == **given)?;
        words[at + 1] = name.into();
    }
    Some(words)
}

/// Installs a panic hook that reports thread or file descriptor exhaustion as an environment error.
/// Libraries panic in those cases, although they are not bugs.
fn install_exhaustion_hook(json: bool) {
    let previous_hook = std::panic::take_hook();
    let main = std::thread::current().id();
    std::panic::set_hook(Box::new(move |panic| {
        let message = panic.payload().downcast_ref::<String>();
        let Some(message) = message.filter(|text| hint_for_exhaustion(text).is_some()) else {
            return previous_hook(panic);
        };
        let exit = report_failure(&Failure::environment(Code::SYSTEM_REFUSED, message), json);
        // Unwinding would wait for threads that never started.
        if std::thread::current().id() == main {
            std::process::exit(exit as i32);
        }
    }));
}

fn report_failure(failure: &Failure, json: bool) -> Exit {
    let failure = failure.clone().or_machine_fault();
    let text = if json { failure.json() } else { failure.render() };
    if ganglion_runtime::telemetry::logs_to_journal() {
        text.lines().for_each(|line| output::note(&format!("<3>{line}")));
    } else {
        output::note(text.trim_end());
    }

    // A person may not have the `docs` folder. Scripts keep getting only the error.
    let is_for_a_person = !json && io::stderr().is_terminal();
    if is_for_a_person && let Some(page) = help::manual::page_named_in(&text) {
        output::note(&format!("  To read that page, run `ganglion explain {page}`."));
    }
    failure.exit()
}

/// Handles a clap error: prints help or the version and exits, or reports invalid usage.
fn report_usage_error(usage: &clap::Error) -> Exit {
    let plain = usage.render().to_string();
    let Some(message) = plain.strip_prefix("error: ") else { usage.exit() };
    // Parsing failed, so look for `--json` in the raw arguments.
    if std::env::args_os().any(|word| word == "--json") {
        return report_failure(&Failure::input(Code::USAGE, message.trim_end()), true);
    }
    let shown = usage.render().ansi().to_string();
    let shown = if io::stderr().is_terminal() { &shown } else { &plain };
    let named = format!("error[{}]:", Code::USAGE.name());
    output::note_usage(shown.replacen("error:", &named, 1).trim_end());
    let is_stray = usage.kind() == ErrorKind::UnknownArgument
        && usage
            .get(ContextKind::InvalidArg)
            .is_some_and(|word| !word.to_string().starts_with('-'));
    if is_stray && std::env::args_os().any(|word| word.as_encoded_bytes().starts_with(b"ganglion:"))
    {
        output::note("If the invitation was wrapped, put all of it in quotes.");
    }
    Exit::Input
}

impl Command {
    const fn reads_settings(&self) -> bool {
        matches!(
            self,
            Self::Init(_)
                | Self::Join(_)
                | Self::Founder(_)
                | Self::Launch(_)
                | Self::Run(_)
                | Self::Config(_)
                | Self::Doctor(_)
                | Self::Service(_)
        )
    }
}

#[allow(clippy::too_many_lines, reason = "one line for each command")]
fn run(cli: Cli) -> Result<(), Failure> {
    let Some(command) = cli.command else {
        // clap's `arg_required_else_help` would count a set `GANGLION_HOME` as an argument.
        return output::print(&format!("{}\n", program().render_help()));
    };
    variables::refuse_misspelt()?;
    if command.reads_settings() {
        variables::require_utf8()?;
    }
    match command {
        Command::Create(args) => create::run(&cli.global, &args),
        Command::Dev(args) => dev::run(&cli.global, &args),
        Command::Founder(args) => founder::run(&cli.global, *args),
        Command::Launch(args) => launch::run(&cli.global, *args),
        Command::Propose(args) => propose::run(&cli.global, &args),
        Command::Review(args) => review::run(&cli.global, &args),
        Command::Keys(command) => keys::run(&cli.global, command),
        Command::Package(command) => package::run(&cli.global, &command),
        Command::Subnet(command) => subnet::run(&cli.global, command),
        Command::Join(args) => join::run(&cli.global, *args),
        Command::Model(command) => model::run(&cli.global, &command),
        Command::Init(args) => operate::init::run(&cli.global, args),
        Command::Register(args) => wallet::register::run(&cli.global, &args),
        Command::Submit(args) => submit::run(&cli.global, &args),
        Command::Submission(command) => submission::run(&cli.global, &command),
        Command::Record(command) => wallet::record::run(&cli.global, &command),
        Command::Payee(args) => wallet::payee::run(&cli.global, &args),
        Command::Prize(command) => prize::run(&cli.global, &command),
        Command::Deregister(args) => wallet::membership::deregister(&cli.global, &args),
        Command::Serve(args) => wallet::membership::serve(&cli.global, &args),
        Command::Rotate(args) => wallet::rotate::run(&cli.global, &args),
        Command::Link(args) => wallet::link::run(&cli.global, &args),
        Command::Wallet(args) => wallet::show::run(&cli.global, &args),
        Command::Stake(args) => staking::stake(&cli.global, &args),
        Command::Unstake(args) => wallet::funds::unstake(&cli.global, &args),
        Command::Transfer(args) => wallet::funds::transfer(&cli.global, &args),
        Command::Delegate(args) => wallet::delegation::delegate(&cli.global, &args),
        Command::Undelegate(args) => wallet::delegation::undelegate(&cli.global, &args),
        Command::Take(args) => wallet::delegation::take(&cli.global, &args),
        Command::Operation(args) => wallet::operation::run(&cli.global, &args),
        Command::Task(command) => apps::task::run(&cli.global, command),
        Command::Chat(args) => apps::chat::run(&cli.global, &args),
        Command::ApiKey(args) => apps::api_key::run(&cli.global, args),
        Command::Gateway(command) => apps::gateway::run(&cli.global, &command),
        Command::Receipt(command) => apps::receipt::run(&cli.global, command),
        Command::Status(args) => inspect::status::run(&cli.global, &args),
        Command::Rounds(args) => inspect::rounds::run(&cli.global, &args),
        Command::Leaderboard(args) => inspect::leaderboard::run(&cli.global, &args),
        Command::Metagraph(args) => inspect::metagraph::run(&cli.global, &args),
        Command::Epoch(command) => inspect::epoch::run(&cli.global, command),
        Command::Anchor(command) => operate::anchor::run(&cli.global, &command),
        Command::Registry(command) => inspect::registry::run(&cli.global, &command),
        Command::Verify(args) => inspect::verify::run(&cli.global, &args),
        Command::Snapshot(command) => operate::snapshot::run(&cli.global, command),
        Command::Db(command) => operate::db::run(&cli.global, &command),
        Command::Backup(args) => operate::backup::run(&cli.global, &args),
        Command::Restore(args) => operate::restore::run(&cli.global, &args),
        Command::Recover(args) => operate::recover::run(&cli.global, &args),
        Command::Doctor(args) => operate::doctor::run(&cli.global, &args),
        Command::Explain(args) => help::explain::run(&cli.global, &args),
        Command::Peers(args) => inspect::peers::run(&cli.global, &args),
        Command::Subtensor(args) => operate::subtensor::run(&cli.global, args),
        Command::SetWeights(args) => operate::set_weights::run(&cli.global, &args),
        Command::SetTrack(args) => wallet::set_track::run(&cli.global, &args),
        Command::Restake(args) => wallet::seats::restake(&cli.global, &args),
        Command::Admit(args) => wallet::seats::admit(&cli.global, &args),
        Command::Earnings(args) => inspect::earnings::run(&cli.global, &args),
        Command::Seats(args) => inspect::seats::run(&cli.global, &args),
        Command::Weights(args) => inspect::weights::run(&cli.global, &args),
        Command::Service(command) => service::run(&cli.global, &command),
        Command::Run(args) => operate::run::run(&cli.global, &args),
        Command::Testnet(command) => testnet::run(&cli.global, command),
        Command::Config(command) => operate::config::run(&cli.global, command),
        Command::Yuma(command) => inspect::yuma::run(&cli.global, command),
        Command::Worker(args) => match args.project_check() {
            Some(api) => dev::run(&cli.global, &dev::DevArgs::once(api.clone())),
            None => worker::run(&cli.global, args),
        },
        Command::Reference(args) => help::reference::run(&cli.global, &args),
        Command::Completions(args) => help::completions::run(&cli.global, &args),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }

    /// clap would wrap a longer line again, leaving a word or two on a line of their own.
    #[test]
    fn help_lines_fit_100_columns() {
        let mut left = vec![Cli::command()];
        let mut seen = 0;
        while let Some(command) = left.pop() {
            let texts = [command.get_after_help(), command.get_after_long_help()];
            for text in texts.into_iter().flatten() {
                for line in text.to_string().lines() {
                    assert!(line.len() <= 100, "{}: {line}", command.get_name());
                    seen += 1;
                }
            }
            left.extend(command.get_subcommands().cloned());
        }
        assert!(seen > 100, "{seen} lines of help");
    }
}

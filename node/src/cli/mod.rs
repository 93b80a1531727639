//! The command line: one file per command.

mod common;
mod develop;
pub mod exit;
mod help;
mod inspect;
mod keys;
mod operate;
pub mod output;
mod subnet;
mod wallet;

use std::io::{self, IsTerminal as _};
use std::path::PathBuf;

use clap::{ArgAction, Args, CommandFactory as _, Parser, Subcommand};
use exit::{Exit, Failure};

use crate::diagnostics::Code;
use crate::home::Home;

/// A node for decentralized AI subnets: no coordinator, certified rewards.
#[derive(Debug, Parser)]
#[command(name = "ganglion", version, max_term_width = 100)]
#[command(after_help = "\
First steps:
  ganglion new demo                              a subnet project with Python workers
  ganglion testnet up demo/testnet.toml          that subnet, running on this machine
  ganglion keys new --role hotkey --name v1      a key for a node
  ganglion subnet new --name demo                a manifest to edit
  ganglion subnet show demo.toml                 what it means, or what is wrong with it
  ganglion init --manifest demo.toml --hotkey v1 a node's data directory

Exit codes: 0 done, 1 a check did not hold, 2 wrong usage or input, 3 port, lock or permission,
4 a node found that it cannot reproduce a certified epoch.")]
struct Cli {
    #[command(flatten, next_help_heading = "Everywhere")]
    global: Global,
    #[command(subcommand)]
    command: Option<Command>,
}

/// Flags that every command takes.
#[derive(Debug, Args)]
pub struct Global {
    /// Directory of keys and nodes [default: ~/.ganglion]
    #[arg(long, global = true, env = "GANGLION_HOME", value_name = "DIR", hide_env_values = true)]
    home: Option<PathBuf>,
    /// Print JSON for scripts
    #[arg(long, global = true)]
    pub json: bool,
    /// Log more; twice for everything
    #[arg(short, long, global = true, action = ArgAction::Count)]
    pub verbose: u8,
    /// Log errors only
    #[arg(short, long, global = true, conflicts_with = "verbose")]
    pub quiet: bool,
}

impl Global {
    /// The base directory.
    #[must_use]
    pub fn home(&self) -> Home {
        Home::new(self.home.clone())
    }
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create a subnet project: a validator, a miner and a testnet file
    New(develop::new::NewArgs),
    /// Create, import and look at hotkeys and coldkeys
    #[command(subcommand)]
    Keys(keys::KeysCommand),
    /// Manifests, and the parameters of a running subnet
    #[command(subcommand)]
    Subnet(subnet::SubnetCommand),
    /// Create a node's data directory
    Init(operate::init::InitArgs),
    /// Run a node
    Run(Box<operate::run::RunArgs>),
    /// Run a whole subnet on this machine, and look at it
    #[cfg(unix)]
    #[command(subcommand)]
    Testnet(develop::testnet::TestnetCommand),
    /// Take a uid in the subnet of a running node, paid by proof of work or out of a balance
    Register(Box<wallet::register::RegisterArgs>),
    /// Give a uid back
    Deregister(wallet::membership::DeregisterArgs),
    /// Change what a hotkey does, or give a validator a new task-seed chain
    Serve(wallet::membership::ServeArgs),
    /// Give a uid a new hotkey
    Rotate(wallet::rotate::RotateArgs),
    /// Show all that a coldkey owns, and what it waits for
    Wallet(wallet::show::WalletArgs),
    /// Move balance of a coldkey to stake on one of its validators
    Stake(wallet::funds::StakeArgs),
    /// Move stake back to the balance of its coldkey
    Unstake(wallet::funds::UnstakeArgs),
    /// Move balance to another coldkey
    Transfer(wallet::funds::TransferArgs),
    /// Put balance at stake behind somebody else's validator
    Delegate(wallet::delegation::DelegateArgs),
    /// Take delegated stake back
    Undelegate(wallet::delegation::UndelegateArgs),
    /// Set the share that a validator's owner keeps of what delegated stake earns
    Take(wallet::delegation::TakeArgs),
    /// Give tasks to the subnet's miners
    #[command(subcommand)]
    Task(develop::task::TaskCommand),
    /// Show what a node does and how its subnet is
    Status(inspect::status::StatusArgs),
    /// Show a node's recent rounds of tasks, and why it lost score
    Rounds(inspect::rounds::RoundsArgs),
    /// Show all participants with what they earned in the last epoch
    Metagraph(inspect::metagraph::MetagraphArgs),
    /// List and explain decided epochs
    #[command(subcommand)]
    Epoch(inspect::epoch::EpochCommand),
    /// Epochs on other chains: how far, what is under way, who anchored what
    #[command(subcommand)]
    Anchor(operate::anchor::AnchorCommand),
    /// Participants that another chain lists
    #[command(subcommand)]
    Registry(inspect::registry::RegistryCommand),
    /// Check a proof of one row, with no node and no keys
    Verify(inspect::verify::VerifyArgs),
    /// List, export and import snapshots of the state
    #[command(subcommand)]
    Snapshot(operate::snapshot::SnapshotCommand),
    /// Look at a node's data, check it, back it up
    #[command(subcommand)]
    Db(operate::db::DbCommand),
    Recover(operate::recover::RecoverArgs),
    /// Find what hinders a node, and how to mend it
    Doctor(Box<operate::doctor::DoctorArgs>),
    /// Say what the code of an error means, and what to do
    Explain(help::explain::ExplainArgs),
    /// Show the nodes that a node knows
    Peers(inspect::peers::PeersArgs),
    /// Show the weights that counted in an epoch
    Weights(inspect::weights::WeightsArgs),
    /// Look at a node's configuration
    #[command(subcommand)]
    Config(operate::config::ConfigCommand),
    /// Run and check vectors of the epoch function, Yuma Consensus
    #[command(subcommand)]
    Yuma(inspect::yuma::YumaCommand),
    /// Check a model before it mines, or be one of the built-in workers
    Worker(develop::worker::WorkerArgs),
    /// Print a page that is made from the program itself
    #[command(hide = true)]
    Reference(help::reference::ReferenceArgs),
    /// Print a completion script for a shell
    Completions(help::completions::CompletionsArgs),
}

/// Runs the command of this process. Prints its failure and gives its exit code.
#[must_use]
pub fn main() -> Exit {
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(usage) => return misused(&usage),
    };
    let json = cli.global.json;
    run(cli).map_or_else(|failure| ended(&failure, json), |()| Exit::Ok)
}

fn ended(failure: &Failure, json: bool) -> Exit {
    let text = if json { failure.json() } else { failure.render() };
    output::note(text.trim_end());
    failure.exit()
}

/// What the parser says instead of a command: help that was asked for, or how the command line is wrong.
fn misused(usage: &clap::Error) -> Exit {
    let plain = usage.render().to_string();
    let Some(sentence) = plain.strip_prefix("error: ") else { usage.exit() };
    // Nothing was parsed, so the flag is looked for as it is written.
    if std::env::args_os().any(|word| word == "--json") {
        return ended(&Failure::input(Code::USAGE, sentence.trim_end()), true);
    }
    let shown = usage.render().ansi().to_string();
    let shown = if io::stderr().is_terminal() { shown } else { plain };
    let named = format!("error[{}]:", Code::USAGE.name());
    output::note(shown.replacen("error:", &named, 1).trim_end());
    Exit::Input
}

fn run(cli: Cli) -> Result<(), Failure> {
    let Some(command) = cli.command else {
        // Not clap's own check: a set GANGLION_HOME would count as an argument there.
        return output::print(&format!("{}\n", Cli::command().render_help()));
    };
    match command {
        Command::New(args) => develop::new::run(&cli.global, &args),
        Command::Keys(command) => keys::run(&cli.global, command),
        Command::Subnet(command) => subnet::run(&cli.global, command),
        Command::Init(args) => operate::init::run(&cli.global, args),
        Command::Register(args) => wallet::register::run(&cli.global, &args),
        Command::Deregister(args) => wallet::membership::deregister(&cli.global, &args),
        Command::Serve(args) => wallet::membership::serve(&cli.global, &args),
        Command::Rotate(args) => wallet::rotate::run(&cli.global, &args),
        Command::Wallet(args) => wallet::show::run(&cli.global, &args),
        Command::Stake(args) => wallet::funds::stake(&cli.global, &args),
        Command::Unstake(args) => wallet::funds::unstake(&cli.global, &args),
        Command::Transfer(args) => wallet::funds::transfer(&cli.global, &args),
        Command::Delegate(args) => wallet::delegation::delegate(&cli.global, &args),
        Command::Undelegate(args) => wallet::delegation::undelegate(&cli.global, &args),
        Command::Take(args) => wallet::delegation::take(&cli.global, &args),
        Command::Task(command) => develop::task::run(&cli.global, command),
        Command::Status(args) => inspect::status::run(&cli.global, &args),
        Command::Rounds(args) => inspect::rounds::run(&cli.global, &args),
        Command::Metagraph(args) => inspect::metagraph::run(&cli.global, &args),
        Command::Epoch(command) => inspect::epoch::run(&cli.global, command),
        Command::Anchor(command) => operate::anchor::run(&cli.global, &command),
        Command::Registry(command) => inspect::registry::run(&cli.global, &command),
        Command::Verify(args) => inspect::verify::run(&cli.global, &args),
        Command::Snapshot(command) => operate::snapshot::run(&cli.global, command),
        Command::Db(command) => operate::db::run(&cli.global, &command),
        Command::Recover(args) => operate::recover::run(&cli.global, &args),
        Command::Doctor(args) => operate::doctor::run(&cli.global, &args),
        Command::Explain(args) => help::explain::run(&cli.global, &args),
        Command::Peers(args) => inspect::peers::run(&cli.global, &args),
        Command::Weights(args) => inspect::weights::run(&cli.global, &args),
        Command::Run(args) => operate::run::run(&cli.global, &args),
        #[cfg(unix)]
        Command::Testnet(command) => develop::testnet::run(&cli.global, command),
        Command::Config(command) => operate::config::run(&cli.global, command),
        Command::Yuma(command) => inspect::yuma::run(&cli.global, command),
        Command::Worker(args) => develop::worker::run(&cli.global, args),
        Command::Reference(args) => help::reference::run(&args),
        Command::Completions(args) => help::completions::run(&args),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }

    /// A longer line would be broken once more, after a word or two.
    #[test]
    fn every_line_of_every_help_fits_the_width_that_help_is_shown_in() {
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

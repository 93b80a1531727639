//! `ganglion subnet`: writes and checks manifests, and shows and revises a running subnet's parameters.

pub(crate) mod invite;
mod json;
pub(crate) mod new;
pub(crate) mod relaunch;
pub(crate) mod revise;
pub(crate) mod revisions;
mod show;

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::keys::{KeyFile, KeyKind};
use ganglion_config::manifest::{self, Genesis};
use ganglion_types::{GenesisParticipant, Hotkey, Rao, Role};
use serde::Serialize;

use self::json::ParticipantJson;
use super::common::address;
use super::common::api::ApiArgs;
use super::common::names::checked_name;
use super::common::password::PasswordArgs;
use super::steps::subnet::drafting;
use super::{Global, output};

/// Write and check manifests; show and revise a running subnet's parameters.
#[derive(Debug, Subcommand)]
pub(crate) enum SubnetCommand {
    /// Write a manifest with every setting and its description
    #[command(after_help = "\
A task that is not built in gets round format 2 (docs/spec/tasks.md), a limit of 64 KiB on each
input and answer, and an empty [task.params]. With --answer-time and --scoring-time, the command
chooses the shortest epoch that leaves those times. With --competition, it chooses an epoch long
enough for the leader and three challengers to use their whole time limit.

The manifest gets the newest rules and the public preset: the settings for a subnet that strangers
can join. For a project, `ganglion launch` is simpler.

Durations are rounded up to whole epochs. The revision delay (--notice) and --voting get at least 2
epochs, --absence 8, --immunity 14 and, with --marking, --unbonding 192.

Examples:
  ganglion subnet new --name demo --participants v1.toml --participants v2.toml --genesis-in 10m
  ganglion subnet new --name demo --task demo --package demo
  ganglion subnet new --name demo --testnet testnet.toml
  ganglion subnet new --name demo --unbonding 7d
  ganglion subnet new --name demo --marking
  ganglion subnet new --name demo --task sums --track add=0.7 --track mul=0.3
  ganglion subnet new --name demo --burn 0.25
  ganglion subnet new --name demo --external-weights --links --burn-uid 0
  ganglion subnet new --name demo --task routes --competition --time-limit 30s
  ganglion subnet new --name demo --task captions --answer-time 30s --scoring-time 60s
  ganglion subnet new --name demo --task captions --max-input-bytes 2MB --param model=org/name")]
    New(Box<drafting::NewArgs>),
    /// Check a manifest and show its schedule, stake and rules
    #[command(after_help = "\
For an invalid manifest, prints the line, the rule and a hint for every problem, and exits with 2.

Lists what can never be changed. Warns if periods are too short for a public subnet, if miners can
soon earn enough to halt it, or if cross-marking or the leader rule cannot work well. If --api or
--node names a running node of the subnet, these warnings use its current values. Everything else is
shown as it was at genesis.")]
    Show(ShowArgs),
    /// Print the subnet id of a manifest
    Id(FileArgs),
    /// Print an invitation with which others join a running subnet
    Invite(self::invite::InviteArgs),
    /// Print one participant's table for a manifest
    #[command(after_help = "\
Each genesis participant runs this and sends the output to the manifest's author. The output
contains no secrets.

Examples:
  ganglion subnet entry --role validator --hotkey v1 --coldkey treasury --stake 28
  ganglion subnet entry --role miner --hotkey m1 --coldkey 5FA9nQDVg267DEd8m1ZypXLBnvN7SFxY...")]
    Entry(EntryArgs),
    /// Show a running subnet's parameters and who can change each
    #[command(after_help = "\
Examples:
  ganglion subnet parameters
  ganglion subnet parameters --changed --json")]
    Parameters(revisions::ParametersArgs),
    /// Propose new parameters for a running subnet, as a revision (governance proposal)
    #[command(after_help = "\
If the subnet has an owner, the owner can change some parameters without a vote: kappa, and those of
bonds, weights and registration. Every other parameter needs the approval of coldkeys whose
validators hold more than 2/3 of the committee's stake. Proposing counts as approving.
`ganglion subnet parameters` shows who can change each parameter.

A revision takes effect at least revision_delay epochs after it is decided, so that everybody can
prepare. Only the owner's closing of registration comes sooner. If the subnet takes its participants
from subtensor, a validator can sign with --hotkey instead of a coldkey.

The parameter `rules` can be raised, but never lowered. Before you raise it, or revise a subnet that
has older rules, read docs/OLDER-SUBNETS.md.

--params, --param and --unset-param replace the task params, in a subnet whose manifest has
[task.params]. The owner decides that alone, or the committee as above; either way it takes effect
revision_delay epochs later at the earliest, and each node then passes the params to its worker.

--package upgrades the subnet's code, by the same rules and together with any --param. The node gets
the package before anything is signed, and must stay online until the validators have fetched it.
Unlike `ganglion propose`, this does not try the code, and keeps the params in force.

--track, --track-param and the related flags add, change and retire tracks, which always needs the
committee's vote. Tracks that you do not name stay as they are, and all shares must add up to 1.

marking.marks above 0 switches on cross-marking, in which validators check each other's scores.

payout.leader=true switches on the leader rule (winner-takes-all), after which the owner can decide
nothing alone. A competition's values can be changed, but another kind of subnet cannot become a
competition.

Examples:
  ganglion subnet revise kappa=40000 immunity_period=30 --coldkey owner
  ganglion subnet revise epoch_length=30s --effective 5000 --coldkey treasury
  ganglion subnet revise marking.marks=16 marking.tolerance=0.01 --coldkey treasury
  ganglion subnet revise payout.burn=0.25 --coldkey treasury
  ganglion subnet revise --param model=org/name --unset-param prompt --coldkey owner
  ganglion subnet revise --track big=0.7 --track small=0.3 --track-param small:size=8
  ganglion subnet revise --package demo --param noise=20 --coldkey owner
  ganglion subnet revise --params params.toml --effective 5000 --coldkey owner
  ganglion subnet revise max_validators=32 --coldkey treasury --dry-run")]
    Revise(Box<revise::ReviseArgs>),
    /// Show pending revisions (governance proposals) and the stake that has approved them
    #[command(after_help = "\
Examples:
  ganglion subnet revisions
  ganglion subnet revisions --json")]
    Revisions(revisions::RevisionsArgs),
    /// Vote for a revision (governance proposal), as a validator
    #[command(after_help = "\
Examples:
  ganglion subnet approve 3 --coldkey treasury --dry-run
  ganglion subnet approve 3 --coldkey treasury
  ganglion subnet approve 3 --hotkey v1")]
    Approve(revise::PendingArgs),
    /// Withdraw a revision (governance proposal) with the key that proposed it
    #[command(after_help = "\
Use this to take back your own proposal while the committee has not yet approved it. If you are the
subnet's owner and the revision needed no vote, you can withdraw it until two epochs before it takes
effect: for one that takes effect in epoch 100, until epoch 98.

After that, the revision is final, and only the committee can cancel it, with
`ganglion review --undo`. Older subnets may lack both commands (docs/OLDER-SUBNETS.md).

Examples:
  ganglion subnet withdraw 3 --coldkey treasury")]
    Withdraw(revise::PendingArgs),
    Relaunch(relaunch::RelaunchArgs),
    VerifySuccessor(relaunch::VerifyArgs),
    Switch(relaunch::switch::SwitchArgs),
}

#[derive(Debug, Args)]
pub(crate) struct FileArgs {
    /// The manifest
    file: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct ShowArgs {
    /// The manifest, or an invitation [default: the manifest of the local node]
    #[arg(value_name = "FILE|LINE")]
    file: Option<PathBuf>,
    #[command(flatten)]
    api: ApiArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum RoleArg {
    /// Creates tasks, scores answers and votes
    Validator,
    /// Runs a model
    Miner,
}

#[derive(Debug, Args)]
pub(crate) struct EntryArgs {
    /// Role of the participant
    #[arg(long, value_enum)]
    role: RoleArg,
    /// Name of its hotkey, or path of the file
    #[arg(long, value_name = "NAME")]
    hotkey: String,
    /// Its coldkey: an ed25519 address (Bittensor wallets are sr25519), or the name or path of a key file
    #[arg(long, value_name = "ADDRESS")]
    coldkey: String,
    /// Stake of a validator, in units
    #[arg(long, value_name = "UNITS", required_if_eq("role", "validator"))]
    stake: Option<Rao>,
    /// Track of a miner [default: the first]
    #[arg(long, value_name = "NAME", conflicts_with = "stake", value_parser = checked_name)]
    track: Option<String>,
    /// Index of the hotkey's task-seed chain
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u32).range(0..8))]
    index: u32,
    /// Accept the address of a local hotkey as the coldkey
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    password: PasswordArgs,
}

pub(crate) fn run(global: &Global, command: SubnetCommand) -> Result<(), Failure> {
    match command {
        SubnetCommand::New(args) => new::run(global, *args),
        SubnetCommand::Show(args) => show::run(global, &args),
        SubnetCommand::Id(args) => id(global, &args),
        SubnetCommand::Invite(args) => self::invite::run(global, &args),
        SubnetCommand::Entry(args) => entry(global, &args),
        SubnetCommand::Parameters(args) => revisions::parameters(global, &args),
        SubnetCommand::Revise(args) => revise::revise(global, &args),
        SubnetCommand::Revisions(args) => revisions::revisions(global, &args),
        SubnetCommand::Approve(args) => revise::approve(global, &args),
        SubnetCommand::Withdraw(args) => revise::withdraw(global, &args),
        SubnetCommand::Relaunch(args) => relaunch::relaunch(global, &args),
        SubnetCommand::VerifySuccessor(args) => relaunch::verify_successor(global, &args),
        SubnetCommand::Switch(args) => relaunch::switch::run(global, &args),
    }
}

fn id(global: &Global, args: &FileArgs) -> Result<(), Failure> {
    let id = manifest::load(&args.file)?.subnet_id();
    if global.json {
        let report = IdJson { subnet: id.to_hex() };
        return output::print_json(&output::tagged("ganglion/subnet-id/1", report));
    }
    output::print(&format!("{id}\n"))
}

#[derive(Serialize)]
struct IdJson {
    subnet: String,
}

fn entry(global: &Global, args: &EntryArgs) -> Result<(), Failure> {
    let coldkey = address::coldkey(global, &args.coldkey)?;
    address::require_spendable("coldkey", &coldkey)?;
    if !args.force && address::is_local_hotkey(global, coldkey.as_bytes()) {
        let hint = "Give a coldkey's address. To use this address anyway, add --force.";
        return Err(address::wrong_role(&coldkey.to_string(), KeyKind::Hotkey).with_hint(hint));
    }

    let (path, hotkey) = address::local_key(global, KeyKind::Hotkey, &args.hotkey)?;
    let participant = match args.role {
        RoleArg::Validator => {
            let pair = KeyFile::load(&path, KeyKind::Hotkey, &args.password.source())?;
            GenesisParticipant {
                hotkey: pair.hotkey(),
                coldkey,
                role: Role::Validator,
                stake: args.stake.unwrap_or_default(),
                seed_tail: Some(pair.seed_chain_tail(args.index)),
            }
        }
        RoleArg::Miner if args.stake.is_some() => {
            let message = "--stake is for validators: a miner has no stake";
            return Err(Failure::input(Code::MINER_STAKE, message));
        }
        RoleArg::Miner => GenesisParticipant {
            hotkey: Hotkey::new(hotkey),
            coldkey,
            role: Role::Miner,
            stake: Rao::ZERO,
            seed_tail: None,
        },
    };

    if global.json {
        let participant = ParticipantJson::new(None, &participant, args.track.as_deref());
        return output::print_json(&output::tagged(
            "ganglion/participant/1",
            EntryJson { participant },
        ));
    }
    let genesis = Genesis { participants: vec![participant], accounts: Vec::new() };
    let mut text = manifest::render_genesis(&genesis);
    text.extend(args.track.iter().map(|name| format!("track = \"{name}\"\n")));
    output::print(text.trim_start())
}

#[derive(Serialize)]
struct EntryJson<'a> {
    participant: ParticipantJson<'a>,
}

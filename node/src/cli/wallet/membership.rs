//! `ganglion serve` and `deregister`: operations that a hotkey signs for its own uid.

use clap::Args;
use ganglion_api::states::NodeRole;
use ganglion_base::exit::Failure;
use ganglion_config::keys::{KeyKind, KeyPair};
use ganglion_types::{Operation, Role};

use crate::cli::Global;
use crate::cli::common::address::given_or_only;
use crate::cli::steps::signing::balances;
use crate::cli::steps::signing::lead_warning::LeadArgs;
use crate::cli::steps::signing::role::{self, RoleFlag, SeedArgs};
use crate::cli::steps::signing::sending::{SendArgs, Sender};
use crate::cli::steps::signing::summary::{Detail, Summary};

/// Change a hotkey's role, or give a validator a new task-seed chain.
#[derive(Debug, Args)]
#[command(after_help = "\
A running validator renews its task-seed chain by itself. A validator that becomes a
miner keeps its stake, which no longer counts, and loses its permit, weights and bonds.
A miner that becomes a validator loses any lead, and with it the leader's pay.
Restart its node with the worker that the new role needs.

Examples:
  ganglion serve --hotkey m1 --role validator
  ganglion serve --hotkey v1 --role miner --dry-run")]
pub(crate) struct ServeArgs {
    /// Hotkey that signs and holds a uid: the name of a local key, or the path of its file [default,
    /// with --role: the only local hotkey]
    #[arg(long, value_name = "NAME", required_unless_present = "role")]
    hotkey: Option<String>,
    /// New role [default: the current role]
    #[arg(long, value_enum)]
    role: Option<RoleFlag>,
    #[command(flatten)]
    seed: SeedArgs,
    #[command(flatten)]
    lead: LeadArgs,
    #[command(flatten)]
    send: SendArgs,
}

/// Give up a uid. Its stake is released after the unbonding time.
#[derive(Debug, Args)]
#[command(after_help = "\
All stake on the uid, including delegated stake, returns to its owners unbonding_epochs later. The
next registration may reuse the uid. A uid must be held for at least four epochs. A leader that
leaves loses its pay from then on, so the command warns, and asks on a terminal.

Examples:
  ganglion deregister --hotkey m1 --dry-run
  ganglion deregister --hotkey m1")]
pub(crate) struct DeregisterArgs {
    /// Hotkey that signs and holds the uid: the name of a local key, or the path of its file
    // Required even in a home with one hotkey, so that the bare command cannot give up a uid.
    #[arg(long, value_name = "NAME")]
    hotkey: String,
    #[command(flatten)]
    lead: LeadArgs,
    #[command(flatten)]
    send: SendArgs,
}

pub(crate) fn serve(global: &Global, args: &ServeArgs) -> Result<(), Failure> {
    let sender = Sender::new(global, &args.send)?.confirmed(args.lead.yes);
    let name = given_or_only(global, KeyKind::Hotkey, args.hotkey.as_deref())?;
    let (signer, row) = sender.hotkey(&name)?;
    let is_validator = row.role == NodeRole::Validator;
    let now = if is_validator { Role::Validator } else { Role::Miner };
    let role = args.role.map_or(now, Role::from);
    let draft = Operation::Serve { role, seed_tail: role::draft_tail(role) };
    let seal = |hotkey: &KeyPair, _| {
        Ok(Operation::Serve { role, seed_tail: args.seed.tail(role, hotkey) })
    };
    sender.send_sealed(&signer, draft, seal, |_| {
        let next = match role {
            Role::Validator => {
                "The validator's tasks come from this seed chain from the next epoch on."
            }
            Role::Miner => "The miner can answer tasks from the next epoch on.",
        };
        Ok(Summary::new(next, Detail::Role(role.name())))
    })
}

pub(crate) fn deregister(global: &Global, args: &DeregisterArgs) -> Result<(), Failure> {
    let sender = Sender::new(global, &args.send)?.confirmed(args.lead.yes);
    let (signer, _) = sender.hotkey(&args.hotkey)?;
    let hotkey = signer.address();
    let summarise =
        |sender: &Sender<'_>| balances::of(&sender.client, &signer.coldkey, Some(&hotkey));
    sender.send(&signer, Operation::Deregister, summarise)
}

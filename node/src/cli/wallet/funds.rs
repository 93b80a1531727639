//! `ganglion stake`, `unstake` and `transfer`: moving a coldkey's funds.

use clap::Args;
use ganglion_base::exit::Failure;
use ganglion_types::{Operation, Rao};

use crate::cli::Global;
use crate::cli::common::address::coldkey;
use crate::cli::steps::signing::balances;
use crate::cli::steps::signing::receiver::{ConfirmArgs, Receiver};
use crate::cli::steps::signing::sending::{ColdkeyArgs, Sender};
use crate::cli::steps::signing::staking::{StakeMove, warn_of_fee};

/// Move stake back to the balance of its coldkey.
#[derive(Debug, Args)]
#[command(after_help = "\
The amount leaves stake at the end of an epoch, queued as with `ganglion stake`, and returns to the
balance unbonding_epochs later (`ganglion subnet parameters`). `ganglion wallet` shows pending
amounts.

Examples:
  ganglion unstake 2 --hotkey v1 --coldkey treasury")]
pub(crate) struct UnstakeArgs {
    #[command(flatten)]
    stake: StakeMove,
}

/// Move balance to another coldkey.
#[derive(Debug, Args)]
#[command(after_help = "\
The recipient must be an ed25519 coldkey. Bittensor wallets are sr25519 by default: their addresses
look the same, but they cannot sign here, and units sent to them are lost. Most of them are refused.
Before paying an address without an account, this command asks on a terminal and warns otherwise.

Transfers of one coldkey can run in parallel. If a transfer ends without knowing its outcome,
repeating it does not pay twice; see `ganglion operation --help`.

Examples:
  ganglion transfer 3 --to 5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu --coldkey treasury")]
pub(crate) struct TransferArgs {
    /// Amount, in units
    amount: Rao,
    /// Recipient: an address, or the name of a local coldkey
    #[arg(long, value_name = "ADDRESS")]
    to: String,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    sign: ColdkeyArgs,
}

pub(crate) fn unstake(global: &Global, args: &UnstakeArgs) -> Result<(), Failure> {
    args.stake.send(global, |hotkey, amount| Operation::Unstake { hotkey, amount })
}

pub(crate) fn transfer(global: &Global, args: &TransferArgs) -> Result<(), Failure> {
    let to = coldkey(global, &args.to)?;
    let send = &args.sign.send;
    let sender = Sender::new(global, send)?;
    let signer = sender.coldkey(&args.sign.coldkey(global))?;
    let receiver = Receiver::check(global, (&sender.client, send), "receiver", to)?;
    if !receiver.has_account {
        warn_of_fee(&sender.client, "a transfer to a new account");
    }
    sender.send_confirmed(
        &signer,
        Operation::Transfer { to, amount: args.amount },
        || receiver.confirm(global, send, args.confirm),
        |_, operation| Ok(operation),
        |sender| balances::of(&sender.client, &signer.coldkey, None),
    )
}

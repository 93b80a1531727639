//! `ganglion stake`, `unstake` and `transfer`: moving a coldkey's funds.

use clap::Args;
use ganglion_api::Client;
use ganglion_types::{Hotkey, Operation, Rao};

use super::balances;
use super::receiver::{ConfirmArgs, Receiver};
use super::sending::{ColdkeyArgs, Sender};
use crate::cli::common::address::{coldkey, own_hotkey};
use crate::cli::exit::Failure;
use crate::cli::{Global, output};

/// Arguments shared by the commands that move stake.
#[derive(Debug, Args)]
pub(crate) struct StakeMove {
    /// Amount, in units
    pub(crate) amount: Rao,
    /// Hotkey that holds the stake: an address, or the name of a local key [default: the only local
    /// hotkey]
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) hotkey: Option<String>,
    #[command(flatten)]
    pub(crate) sign: ColdkeyArgs,
}

/// Stake part of a coldkey's balance on one of its validators.
#[derive(Debug, Args)]
#[command(after_help = "\
The amount leaves the balance immediately and becomes stake at the end of an epoch. If more than a
tenth of the committee's stake is queued, each epoch moves a proportional part of every request.

With committee.entry_limit, a validator that is not a founder must stay below a third of the stake,
and any excess returns to your balance.

Examples:
  ganglion stake 12.5
  ganglion stake 12.5 --hotkey v1 --coldkey treasury --dry-run")]
pub(crate) struct StakeArgs {
    #[command(flatten)]
    stake: StakeMove,
}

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

pub(crate) fn stake(global: &Global, args: &StakeArgs) -> Result<(), Failure> {
    args.stake.send(global, |hotkey, amount| Operation::Stake { hotkey, amount })
}

pub(crate) fn unstake(global: &Global, args: &UnstakeArgs) -> Result<(), Failure> {
    args.stake.send(global, |hotkey, amount| Operation::Unstake { hotkey, amount })
}

impl StakeMove {
    /// Sends the operation, and reports the signer's new balance and stake.
    pub(crate) fn send(
        &self,
        global: &Global,
        operation: impl FnOnce(Hotkey, Rao) -> Operation,
    ) -> Result<(), Failure> {
        let hotkey = own_hotkey(global, self.hotkey.as_deref())?;
        let sender = Sender::new(global, &self.sign.send)?;
        let signer = sender.coldkey(&self.sign.coldkey(global))?;
        let operation = operation(hotkey, self.amount);
        super::seats::warn_of_stake(&sender.client, &operation);
        if matches!(operation, Operation::Stake { .. } | Operation::Delegate { .. }) {
            warn_of_fee(&sender.client, "your first stake on a hotkey");
        }
        sender.send(&signer, operation, |sender| {
            balances::of(&sender.client, &signer.coldkey, Some(&hotkey.to_string()))
        })
    }
}

/// Warns if the ledger is so large that opening an entry burns a fee.
fn warn_of_fee(client: &Client, opening: &str) {
    let fee = client.ledger().ok().and_then(|all| all.opening_fee_rao);
    if let Some(fee) = fee.filter(|fee| fee.0 > 0) {
        output::note(&format!(
            "Warning: the ledger is large, so about {} units of {opening} are burned.",
            Rao::new(fee.0)
        ));
    }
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

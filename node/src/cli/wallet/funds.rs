//! `ganglion stake`, `unstake` and `transfer`: moving a coldkey's funds.

use clap::Args;
use ganglion_types::{Hotkey, Operation, Rao};

use super::balances;
use super::operation::{ColdkeyArgs, Sender};
use crate::cli::Global;
use crate::cli::common::api::{coldkey, hotkey};
use crate::cli::exit::Failure;

/// How much stake moves, on which hotkey, and who signs for it.
#[derive(Debug, Args)]
pub(crate) struct StakeMove {
    /// Amount, in units
    pub(crate) amount: Rao,
    /// Hotkey that holds the stake: an address, or the name of a local key
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) hotkey: String,
    #[command(flatten)]
    pub(crate) sign: ColdkeyArgs,
}

/// Stake part of a coldkey's balance on one of its validators.
#[derive(Debug, Args)]
#[command(after_help = "\
The amount leaves the balance immediately and becomes stake at the end of an epoch. If more than a
tenth of the committee's stake is queued, each epoch moves a proportional part of every request.

Examples:
  ganglion stake 12.5 --hotkey v1 --coldkey treasury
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
Examples:
  ganglion transfer 3 --to 5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu --coldkey treasury")]
pub(crate) struct TransferArgs {
    /// Amount, in units
    amount: Rao,
    /// Recipient: an address, or the name of a local coldkey
    #[arg(long, value_name = "ADDRESS")]
    to: String,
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
    /// Sends the operation, and tells what its sender has then.
    pub(crate) fn send(
        &self,
        global: &Global,
        operation: impl FnOnce(Hotkey, Rao) -> Operation,
    ) -> Result<(), Failure> {
        let hotkey = hotkey(global, &self.hotkey)?;
        run(global, &self.sign, operation(hotkey, self.amount), Some(&hotkey.to_string()))
    }
}

pub(crate) fn transfer(global: &Global, args: &TransferArgs) -> Result<(), Failure> {
    let to = coldkey(global, &args.to)?;
    let operation = Operation::Transfer { to, amount: args.amount };
    run(global, &args.sign, operation, None)
}

/// Sends an operation of a coldkey that moves units, and tells what it has then.
fn run(
    global: &Global,
    args: &ColdkeyArgs,
    operation: Operation,
    hotkey: Option<&str>,
) -> Result<(), Failure> {
    let sender = Sender::new(global, &args.send)?;
    let signer = sender.coldkey(&args.coldkey)?;
    let ending = |sender: &Sender<'_>| balances::of(&sender.client, &signer.coldkey, hotkey);
    sender.send(&signer, operation, ending)
}

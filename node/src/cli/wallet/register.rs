//! `ganglion register`: gets a uid for a hotkey, by work or by burning.

use clap::Args;
use ganglion_base::exit::Failure;

use crate::cli::Global;
use crate::cli::steps::registering::register::{RegisterArgs, register};

#[derive(Debug, Args)]
#[command(after_help = "\
Waits while the node is syncing, like every command that signs an operation (a transaction).

The proof of work is valid only for this hotkey, coldkey and role, and for a recent cut (block). If
a newer cut arrives first, the search restarts, which does not lower the chance of success. The
validators record the registration in the current epoch, and it is active from the next. In a full
subnet, it replaces the participant that earned least, but never one that is protected, such as a
validator in the committee or, under rules 3 or later, a newcomer in its immunity period.

With --burn the coldkey pays and signs, and the hotkey signs its consent, so both key files must be
on this machine. The price rises with each paid registration and halves each epoch, down to a
minimum that grows as the subnet fills up.

Both keys must be ed25519. Bittensor wallets are sr25519 by default and cannot sign here, so rewards
paid to one would be lost.

Stake on a validator afterwards: `ganglion stake AMOUNT --hotkey V --coldkey C`.

Examples:
  ganglion register --hotkey m1 --coldkey treasury --role miner
  ganglion register --hotkey m1 --coldkey treasury --threads 1
  ganglion register --hotkey v5 --coldkey treasury --role validator --password-file pw.txt
  ganglion register --burn --max-price 0.5 --hotkey m1 --coldkey treasury --dry-run")]
pub(crate) struct RegisterCommand {
    #[command(flatten)]
    args: RegisterArgs,
}

pub(crate) fn run(global: &Global, command: &RegisterCommand) -> Result<(), Failure> {
    register(global, &command.args)
}

//! `ganglion submit`: enters a model or a program into a competition.

use clap::Args;
use ganglion_base::exit::Failure;

use super::Global;
use super::common::node_choice;
use super::steps::entering::submit::{SubmitArgs, submit};
use super::steps::prizes::payee::remind;

#[derive(Debug, Args)]
#[command(after_help = "\
Packs PATH, hands it to your running node, does a proof of work and records the submission in the
ledger. A hotkey that is not registered is registered as a miner first, with a new coldkey for its
rewards if you have none. If your nodes are in several subnets, choose one with --node.

All entries that wait play together in the next heat, and nobody can fetch yours before that forms.
The command returns once validators with over 2/3 of the stake hold the bytes. Keep the node running
until then. It also waits for a uid if the subnet is full, and for the pause after a lost heat.

If you have allowed the subnet's code and this machine has a sandbox, a test round runs first.
If the submission fails it, a terminal asks whether to go on; a script fails, unless it has --yes.

It is safe to interrupt and repeat the command, because the same files keep their record. Different
files replace your earlier submission. That is refused while the earlier one is in a heat or leads.
Only winners become public. Before rules 6, all entries are, unless the subnet has private_epochs.

Examples:
  ganglion submit model.onnx
  ganglion submit solver/ --node m1 --coldkey treasury
  ganglion submit model.onnx --home testnet --node m1 --json")]
pub(crate) struct SubmitCommand {
    #[command(flatten)]
    args: SubmitArgs,
}

pub(crate) fn run(global: &Global, SubmitCommand { args }: &SubmitCommand) -> Result<(), Failure> {
    let args = &SubmitArgs { api: node_choice::among_subnets(global, &args.api)?, ..args.clone() };
    submit(global, args)?;
    // This comes last, so that it is not lost among the lines of progress.
    if !args.dry_run
        && args.payee.is_none()
        && let Ok(client) = args.api.client(global)
    {
        remind(&client);
    }
    Ok(())
}

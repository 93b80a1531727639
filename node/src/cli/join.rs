//! `ganglion join`: from an invitation to a running, registered node.

use clap::Args;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;

use super::Global;
use super::common::key_cache;
use super::steps::joining::args::JoinArgs;
use super::steps::joining::setup::{invitation, locate, prepare, start};
use super::steps::prizes::payee::Payee;

#[derive(Debug, Args)]
#[command(after_help = "\
Fetches the manifest, checks it against the subnet id, creates keys and a node, syncs, and runs
until Ctrl-C. If you give it a role, a worker or --submit, it shows the price and registers.
Otherwise the node only observes. Repeat the command to resume: it keeps the keys and the settings,
and skips what is done. It chooses free ports. Unless the invitation is for loopback, it accepts
peers on all interfaces.

The subnet's own code runs only if you agree, on the terminal or with --allow-code.
In a competition, a terminal shows each change of your entry's status among the lines of the log.

The new hotkey is stored unencrypted, so that the node can restart unattended. The new coldkey,
which receives the rewards, gets a password from the terminal. --password-file encrypts both.

Examples:
  ganglion join LINE --mine --name 'Team Axon'
  ganglion join LINE --worker-command 'python3 my_miner.py' --coldkey 5FA9nQDVg267DEd8m1Zy... --yes
  ganglion join LINE --worker-url http://127.0.0.1:8080
  ganglion join LINE --mine --track small
  ganglion join LINE --validate --stake 100
  ganglion join LINE --submit model.onnx")]
pub(crate) struct JoinCommand {
    #[command(flatten)]
    args: JoinArgs,
}

pub(crate) fn run(global: &Global, JoinCommand { mut args }: JoinCommand) -> Result<(), Failure> {
    let mut invitation = invitation(&args.line)?;
    if let Some(path) = args.submit.clone().filter(|path| !path.exists()) {
        return Err(FileError::Missing { path }.into());
    }
    let Some(manifest) = locate(global, &mut args, &mut invitation)? else { return Ok(()) };

    // The address can be signed only once the node has synced, and knows the prize's chain.
    if matches!(args.payee, Some(Payee::Unsigned(..))) {
        key_cache::expect_coldkey();
    }
    let (hotkey, role) = prepare(global, &mut args, &invitation, &manifest)?;
    start(global, args, manifest, (hotkey, role))
}

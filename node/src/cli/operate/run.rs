//! `ganglion run`.

use clap::Args;
use ganglion_base::exit::Failure;

use crate::cli::Global;
use crate::cli::steps::running::serve::{self, RunArgs};

#[derive(Debug, Args)]
#[command(after_help = "\
The node runs until Ctrl-C, SIGTERM or SIGHUP. Its hotkey determines its role: a validator draws
tasks, scores answers, sets weights and votes; a miner answers with its worker; any other key
observes. With --json it logs JSON lines to standard error and prints one object when it stops.

Examples:
  ganglion run --node v1
  ganglion run --node m1 --worker digits-knn
  ganglion run --data-dir ./m2 --worker-command 'python3 miner.py'
  ganglion run --node m3 --worker-url http://127.0.0.1:8080
  ganglion run --init --data-dir /data --manifest subnet.toml --hotkey /run/hotkey.json")]
pub(crate) struct RunCommand {
    #[command(flatten)]
    args: RunArgs,
}

pub(crate) fn run(global: &Global, command: &RunCommand) -> Result<(), Failure> {
    serve::run(global, &command.args)
}

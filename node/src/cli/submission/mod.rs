//! `ganglion submission`: shows or downloads an entry of a competition.

pub(crate) mod download;
pub(crate) mod status;

use clap::Subcommand;
use ganglion_base::exit::Failure;

use crate::cli::Global;

#[derive(Debug, Subcommand)]
pub(crate) enum SubmissionCommand {
    Status(status::StatusArgs),
    Download(download::DownloadArgs),
}

pub(crate) fn run(global: &Global, command: &SubmissionCommand) -> Result<(), Failure> {
    match command {
        SubmissionCommand::Status(args) => status::run(global, args),
        SubmissionCommand::Download(args) => download::run(global, args),
    }
}

//! `ganglion package`: makes and reads a subnet's package, and records the consent to run it.

pub(crate) mod check;
mod consent;
pub(crate) mod download;
pub(crate) mod pack;
pub(super) mod show;

use clap::Subcommand;
use ganglion_api::Client;
use ganglion_api::package::SubnetPackages;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;

use crate::cli::Global;

#[derive(Debug, Subcommand)]
pub(crate) enum PackageCommand {
    Show(show::ShowArgs),
    Download(download::DownloadArgs),
    Allow(consent::AllowArgs),
    Withdraw(consent::WithdrawArgs),
    Pack(pack::PackArgs),
    Check(check::CheckArgs),
}

pub(crate) fn run(global: &Global, command: &PackageCommand) -> Result<(), Failure> {
    match command {
        PackageCommand::Show(args) => show::run(global, args),
        PackageCommand::Download(args) => download::run(global, args),
        PackageCommand::Allow(args) => consent::allow(global, args),
        PackageCommand::Withdraw(args) => consent::withdraw(global, args),
        PackageCommand::Pack(args) => pack::run(global, args),
        PackageCommand::Check(args) => check::run(global, args),
    }
}

/// Fetches the subnet's current and proposed packages.
fn packages(client: &Client) -> Result<SubnetPackages, Failure> {
    client.package().map_err(|error| match error.status() {
        Some(404) => Failure::check(Code::PACKAGE_UNKNOWN, "the subnet has no package")
            .with_hint("Propose one with `ganglion subnet revise --package DIR`."),
        _ => error.into(),
    })
}
